//! Replaces clap's suggestion for an unknown subcommand if the most similar name is not what the
//! user meant. During an incident, users are likely to run the suggestion without checking it.

use std::ffi::OsString;

use clap::{
    Error,
    error::{ContextKind, ContextValue, ErrorKind},
};

/// The subcommands of `upgrade`, which users may try as top-level commands.
const OF_UPGRADE: [&str; 5] = ["rolling", "bluegreen", "promote", "abort", "rollback"];

/// The subcommands that start an upgrade. They ask for confirmation, so they are safe to suggest.
const BEGINS: [&str; 2] = ["rolling", "bluegreen"];

/// Returns the error with a better suggestion, if there is one.
pub(super) fn corrected(mut error: Error, arguments: &[OsString]) -> Error {
    let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidSubcommand) else {
        return error;
    };
    if error.kind() != ErrorKind::InvalidSubcommand {
        return error;
    }
    let word = word.clone();
    let at = arguments.iter().position(|it| it.to_str() == Some(&word));
    let before = at.and_then(|at| arguments.get(at.checked_sub(1)?));
    let begins = match error.get(ContextKind::SuggestedSubcommand) {
        Some(ContextValue::Strings(tips)) => tips.iter().any(|tip| BEGINS.contains(&tip.as_str())),
        _ => false,
    };
    let meant = if before.is_some_and(|it| it == "upgrade") && !begins {
        // Treat the word as a cluster name (`upgrade prod`), not as a misspelling of `promote`.
        format!("rolling {word}")
    } else if OF_UPGRADE.contains(&word.as_str()) {
        format!("upgrade {word}")
    } else {
        return error;
    };
    error.insert(
        ContextKind::SuggestedSubcommand,
        ContextValue::String(meant),
    );
    error
}

#[cfg(test)]
mod tests {
    use crate::cli::Cli;

    fn tip(line: &str) -> String {
        let words: Vec<_> = line.split(' ').map(Into::into).collect();
        let text = Cli::of(&words).expect_err("no command").to_string();
        let tip = text.lines().find(|line| line.contains("tip:"));
        tip.unwrap_or_default().trim().to_owned()
    }

    #[test]
    fn a_mistyped_command_suggests_the_intended_one() {
        for (typed, meant) in [
            ("baoctl upgrade prod --to 2.7.2", "'rolling prod'"),
            ("baoctl rollback prod", "'upgrade rollback'"),
            ("baoctl abort prod -n vault", "'upgrade abort'"),
            ("baoctl upgrade rolinng prod", "'rolling'"),
            ("baoctl statsu prod", "'status'"),
        ] {
            let tip = tip(typed);
            assert!(tip.ends_with(meant), "{typed}: {tip}");
        }
    }
}
