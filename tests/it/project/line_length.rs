//! rustfmt leaves an expression alone if it cannot wrap it, so `cargo fmt --check` accepts any length.

use std::{fs, path::Path};

use crate::project::layering::sources;

const COLUMNS: usize = 140;

/// Whether the line holds a string that cannot be wrapped, such as a recorded log line.
fn is_literal(line: &str) -> bool {
    line.trim_start().starts_with('"') || line.contains("r#\"") || line.contains("\\n")
}

#[test]
fn no_line_of_code_is_too_long() {
    let mut long = Vec::new();
    for (_, file, _) in sources() {
        let text = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(&file))
            .expect("a source file");
        for (index, line) in text.lines().enumerate() {
            if line.chars().count() > COLUMNS && !is_literal(line) {
                long.push(format!("{file}:{}", index + 1));
            }
        }
    }
    assert!(long.is_empty(), "wrap these lines: {long:#?}");
}
