//! A flag that a hint tells the user to pass must exist in the command that the hint is printed for.

use std::{fs, path::Path, sync::LazyLock};

use regex::Regex;

use crate::{
    cli::typed::accepts,
    model::advice::command::Command,
    ui::document::{Document, ErrorBody},
};

/// The flags in a hint, except those in a quoted command and those that the user must not pass.
fn advised(hint: &str) -> impl Iterator<Item = &str> {
    static FLAG: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"`[^`]*`|(?:[Oo]mit|without|\.) --[a-z-]+|(--[a-z][a-z-]+)").expect("a pattern")
    });
    FLAG.captures_iter(hint)
        .filter_map(|it| Some(it.get(1)?.as_str()))
}

/// Called for every command that a test runs on the simulated cluster.
pub(super) fn assert_accepted(
    words: &[String],
    result: Option<&Document>,
    refusal: Option<&ErrorBody>,
) {
    let typed = Command::new(Command::BAOCTL, "").args(&words[1..]);
    let errors = result
        .and_then(Document::error)
        .into_iter()
        .chain(refusal)
        .flat_map(|it| &it.next_steps);
    let halts = result
        .and_then(Document::halt)
        .into_iter()
        .flat_map(|it| &it.next_steps);
    for step in errors.chain(halts) {
        let command = step
            .command
            .as_ref()
            .filter(|it| it.program == Command::BAOCTL)
            .unwrap_or(&typed);
        for flag in advised(&step.description) {
            assert!(
                accepts(command, flag),
                "`{command}` rejects {flag}: {}",
                step.description
            );
        }
    }
}

#[test]
fn every_command_that_runs_the_checks_has_the_flags_that_their_hints_name() {
    let hint = Regex::new(r#"(?s)(?:remedy|note)\(\s*(?:format!\(\s*)?"((?:[^"\\]|\\.)*)""#)
        .expect("a pattern");
    let folders = ["preflight", "trial", "safety"].map(|it| {
        Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("src/decide")
            .join(it)
    });
    let files = folders.iter().flat_map(fs::read_dir).flatten().flatten();
    let mut checked = 0;
    for source in files.flat_map(|it| fs::read_to_string(it.path())) {
        for found in hint.captures_iter(&source) {
            for flag in advised(&found[1]) {
                for words in [
                    "preflight",
                    "resume",
                    "upgrade rolling",
                    "upgrade bluegreen",
                    "upgrade rollback",
                ] {
                    assert!(
                        accepts(&Command::new(Command::BAOCTL, words), flag),
                        "`{words}` rejects {flag}: {}",
                        &found[1]
                    );
                }
                checked += 1;
            }
        }
    }
    assert!(checked > 15, "only {checked} flags were found");
}
