//! `baoctl upgrade` without a subcommand.

use std::ffi::OsString;

use clap::{CommandFactory as _, Subcommand as _};

use super::{
    Cli, Command,
    typed::{self, Typed},
    upgrade::UpgradeCommand,
};
use crate::model::advice::command;

/// The flags that answer a question in advance, or that waive a check. The others, such as
/// `--dry-run`, ask for something else than the guided upgrade does.
const ANSWERS: &[&str] = &[
    "--to",
    "--image",
    "--snapshot",
    "--allow-no-snapshot",
    "--allow-downtime",
    "--wait-for-unseal",
    "--accept-one-way",
    "--ignore-check",
    "--take-over",
    "--no-trial",
    "--log-file",
];

/// Whether `upgrade rolling` has this flag, and the guide does not.
pub(crate) fn lacks(flag: &str) -> bool {
    let rolling = command::Command::new(command::Command::BAOCTL, "upgrade rolling");
    typed::accepts(&rolling, flag) && !Typed::default().with(flag).only_selects_access_or(ANSWERS)
}

/// Parses the command line as if it had the subcommand `rolling`, so that its flags mean the same as there.
/// Returns `None` if it is no guided upgrade.
pub(super) fn parse(arguments: &[OsString]) -> Option<Cli> {
    // A flag's value can also be this word.
    let mut positions = (1..arguments.len()).filter(|at| {
        arguments[*at] == "upgrade" && arguments.get(at + 1).is_none_or(|it| it != "rolling")
    });
    positions.find_map(|at| {
        let mut words = arguments.to_vec();
        words.insert(at + 1, "rolling".into());
        let cli = Cli::of_subcommand(&words).ok()?;
        let Command::Upgrade(UpgradeCommand::Rolling(rolling)) = cli.command else {
            return None;
        };
        let is_written = |name: &&String| arguments.iter().any(|it| it == name.as_str());
        let name = rolling.cluster.as_ref().filter(is_written);
        let is_guided = cli.typed.only_selects_access_or(ANSWERS)
            && !rolling.change.run.yes
            && !rolling.unattended.unattended
            && !name.is_some_and(|it| resembles_subcommand(it));
        is_guided.then_some(Cli {
            command: Command::Guide(rolling),
            ..cli
        })
    })
}

/// A misspelled subcommand must get its usage error, and not be taken for a cluster's name.
fn resembles_subcommand(word: &str) -> bool {
    let upgrade = UpgradeCommand::augment_subcommands(clap::Command::default());
    let root = Cli::command();
    let mut subcommands = upgrade.get_subcommands();
    word == "help"
        || root.find_subcommand(word).is_some()
        || subcommands.any(|it| strsim::damerau_levenshtein(word, it.get_name()) <= 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn guided(line: &str) -> Option<Cli> {
        parse(&line.split(' ').map(OsString::from).collect::<Vec<_>>())
    }

    #[test]
    fn a_cluster_and_answers_can_be_given_in_advance() {
        for (line, namespace, name) in [
            ("baoctl upgrade", None, None),
            ("baoctl -n upgrade upgrade", Some("upgrade"), None),
            ("baoctl upgrade prod --ca-cert ca.pem", None, Some("prod")),
            (
                "baoctl upgrade vault/rolling --to 2.7.2 --allow-downtime",
                Some("vault"),
                Some("rolling"),
            ),
        ] {
            let mut cli = guided(line).expect(line);
            assert_eq!(cli.target.namespace.as_deref(), namespace, "{line}");
            assert_eq!(
                cli.command.cluster_mut().map(|it| it.as_str()),
                name,
                "{line}"
            );
        }
    }

    #[test]
    fn a_flag_that_would_be_ignored_or_a_misspelled_subcommand_starts_no_guide() {
        for rest in [
            "--dry-run",
            "--restart",
            "--yes",
            "--unattended",
            "--to 2.7.2 --set-image",
            "--verify true",
            "--no-token",
            "--snapshot a --force",
            "--until-point-of-no-return",
            "--help",
            "rolling --unknown",
            "roling",
            "blue-green",
            "rollback --to 2.7.2",
            "status",
        ] {
            assert!(
                guided(&format!("baoctl upgrade {rest}")).is_none(),
                "{rest}"
            );
        }
        assert!(guided("baoctl fleet upgrade").is_none());
    }
}
