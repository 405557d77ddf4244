//! Replaces clap's suggestion for an unknown subcommand if the most similar name is not what the
//! user meant. During an incident, users are likely to run the suggestion without checking it.

use std::ffi::OsString;

use clap::{
    Error,
    error::{ContextKind, ContextValue, ErrorKind},
};

use super::typed;
use crate::model::advice::command::Command;

/// The subcommands of `upgrade`, which users may try as top-level commands.
const OF_UPGRADE: [&str; 5] = ["rolling", "bluegreen", "promote", "abort", "rollback"];

/// The subcommands that start an upgrade. They ask for confirmation, so they are safe to suggest.
const BEGINS: [&str; 2] = ["rolling", "bluegreen"];

/// Tasks whose commands have other names.
const TASKS: [(&str, &str); 2] = [
    ("restart", "upgrade rolling --restart"),
    ("backup", "snapshot save"),
];

/// Whether `upgrade` has no subcommand, and `upgrade rolling` would accept this flag.
fn lacks_subcommand(flag: &str, arguments: &[OsString]) -> bool {
    let has = |word: &str| arguments.iter().any(|it| it == word);
    let rolling = Command::new(Command::BAOCTL, "upgrade rolling");
    has("upgrade")
        && !has("fleet")
        && !OF_UPGRADE.into_iter().any(has)
        && (flag == "-y" || typed::accepts(&rolling, flag))
}

/// Returns the error with a better suggestion, if there is one.
pub(super) fn corrected(mut error: Error, arguments: &[OsString]) -> Error {
    if let Some(ContextValue::String(flag)) = error.get(ContextKind::InvalidArg)
        && error.kind() == ErrorKind::UnknownArgument
        && lacks_subcommand(flag, arguments)
    {
        let tip = "these flags need a subcommand, such as 'upgrade rolling'";
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
        error.remove(ContextKind::SuggestedArg);
        return error;
    }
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
    if before.is_some_and(|it| it == "upgrade") && !begins {
        // Treat the word as a cluster name (`upgrade prod`), not as a misspelling of `promote`.
        let word = word.escape_debug();
        return Error::raw(
            ErrorKind::InvalidSubcommand,
            format!(
                "without a subcommand, 'upgrade' only asks questions, and does not take these \
                 arguments\n\n  tip: use 'upgrade rolling {word}'\n"
            ),
        );
    }
    let meant = if OF_UPGRADE.contains(&word.as_str()) {
        format!("upgrade {word}")
    } else if let Some((_, command)) = TASKS.iter().find(|it| it.0 == word) {
        (*command).to_owned()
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
            ("baoctl upgrade prod --yes", "'upgrade rolling prod'"),
            ("baoctl rollback prod", "'upgrade rollback'"),
            ("baoctl abort prod -n vault", "'upgrade abort'"),
            ("baoctl upgrade rolinng prod", "'rolling'"),
            ("baoctl restart prod", "'upgrade rolling --restart'"),
            ("baoctl backup", "'snapshot save'"),
            ("baoctl upgrade --dry-run", "'upgrade rolling'"),
            (
                "baoctl upgrade -n vault --to 2.7.2 --yes",
                "'upgrade rolling'",
            ),
            ("baoctl statsu prod", "'status'"),
        ] {
            let tip = tip(typed);
            assert!(tip.ends_with(meant), "{typed}: {tip}");
        }
    }
}
