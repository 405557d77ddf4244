//! Golden files, which contain the expected output of tests.

use std::{env, fs, path::Path};

/// Asserts that `text` matches the file `name` in `fixtures`. `BLESS=1` overwrites the file.
pub(crate) fn check(name: &str, text: &str) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let kept = root.join("tests/it/fixtures").join(name);
    if env::var_os("BLESS").is_some() {
        fs::create_dir_all(kept.parent().expect("a folder")).expect("a folder");
        fs::write(&kept, text).expect("written");
    }
    let expected = fs::read_to_string(&kept).unwrap_or_default();
    assert!(
        text == expected,
        "not what {} says; once it is read and right: BLESS=1 cargo test\n{text}",
        kept.display()
    );
}
