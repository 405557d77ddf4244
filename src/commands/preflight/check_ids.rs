//! Validates and lists the IDs of preflight checks.

use crate::{
    cli::{Command, change::WaiverArgs},
    commands::shown,
    error::Error,
    model::{
        advice::command,
        check::{CheckId, finding::Finding},
        exit_code::ExitCode,
        text::nearest::nearest,
    },
    ui::{
        Screen,
        document::{Check, CheckList, Document},
    },
};

fn all_ids() -> impl Iterator<Item = &'static str> {
    CheckId::ALL.iter().map(|it| it.as_str())
}

/// Rejects unknown check IDs before the cluster is contacted. A mistyped `--ignore-check` would
/// waive nothing, and a mistyped `--only` would give an empty report that passes.
pub(crate) fn reject_unknown(command: &Command) -> Result<(), Error> {
    let is_id = |id: &str| all_ids().any(|check| check == id);
    let (waivers, only): (Option<&WaiverArgs>, &[String]) = match command {
        Command::Preflight(typed) => (Some(&typed.waivers), &typed.only),
        Command::Upgrade(typed) => (Some(&typed.change().waivers), &[]),
        Command::Resume(typed) => (Some(&typed.change.waivers), &[]),
        Command::Rehearse(typed) => (Some(&typed.arguments().waivers), &[]),
        Command::Guide(typed) => (Some(&typed.change.waivers), &[]),
        Command::Status(_)
        | Command::Recovery(_)
        | Command::Fleet(_)
        | Command::Pause(_)
        | Command::SupportBundle(_)
        | Command::Rbac(_)
        | Command::Replay(_)
        | Command::Report(_)
        | Command::Completions(_)
        | Command::Version => (None, &[]),
    };
    let ignored = waivers.map_or(&[][..], |waivers| &waivers.ignore_check);
    if let Some(id) = ignored.iter().find(|id| !is_id(id)) {
        return Err(unknown_id_error("--ignore-check", id));
    }
    let is_category = |id: &str| CheckId::ALL.iter().any(|it| it.category() == id);
    let wrong = only.iter().find(|id| !is_id(id) && !is_category(id));
    wrong.map_or(Ok(()), |id| Err(unknown_id_error("--only", id)))
}

/// Returns an error message if `id`, from a fleet file, is not the ID of a check.
pub(crate) fn why_unknown(id: CheckId) -> Option<String> {
    let CheckId::Other(id) = id else {
        return None;
    };
    let guess = nearest(id, all_ids()).map(|check| format!("; did you mean {check}?"));
    Some(format!(
        "there is no check {id:?}{}",
        guess.unwrap_or_default()
    ))
}

/// Whether `--only` selects this check, by its ID or its category. Without `--only`, every check is
/// selected.
pub(crate) fn is_selected(check: CheckId, only: &[String]) -> bool {
    only.is_empty()
        || only
            .iter()
            .any(|id| id == check.as_str() || id == check.category())
}

/// Fails if an ID in `--only` matches no finding, because an empty report would pass.
pub(crate) fn require_findings(findings: &[Finding], only: &[String]) -> Result<(), Error> {
    let is_there = |id: &String| {
        let id = std::slice::from_ref(id);
        findings.iter().any(|one| is_selected(one.id, id))
    };
    only.iter().find(|id| !is_there(id)).map_or(Ok(()), |id| {
        let message = format!("--only: check {id} does not apply to this kind of upgrade");
        Err(Error::new(ExitCode::Usage, message).hint("Select the kind of upgrade with --strategy"))
    })
}

/// `baoctl preflight --list-checks`.
pub(crate) fn list(screen: Screen) -> Result<ExitCode, Error> {
    let checks = CheckId::ALL.iter().map(|id| Check {
        id: id.to_string(),
        asks: id.rules().description.to_owned(),
    });
    let document = Document::CheckList(Box::new(CheckList::new(checks.collect())));
    shown(screen.present(&document), ExitCode::Ok)
}

fn unknown_id_error(flag: &str, id: &str) -> Error {
    let error = Error::new(ExitCode::Usage, format!("{flag}: there is no check {id:?}"));
    let error = match nearest(id, all_ids()) {
        Some(check) => error.hint(format!("Did you mean {check}?")),
        None => error,
    };
    let list = command::Command::new(command::Command::BAOCTL, "preflight --list-checks");
    error.run("To list the checks", list)
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use crate::cli::Cli;

    use super::*;

    fn refused(line: &str) -> Option<String> {
        let cli = Cli::try_parse_from(line.split(' ')).expect(line);
        reject_unknown(&cli.command).err().map(|error| {
            assert_eq!(error.exit_code(), ExitCode::Usage);
            let body = error.body();
            format!("{}; {}", body.message, body.hint.unwrap_or_default())
        })
    }

    #[test]
    fn ignore_check_rejects_an_unknown_check_id_in_every_command() {
        for line in [
            "baoctl preflight prod --to 2.7.2",
            "baoctl upgrade rolling prod --to 2.7.2",
            "baoctl upgrade promote prod",
            "baoctl resume prod",
            "baoctl rehearse rolling --to 2.7.2",
        ] {
            assert_eq!(
                refused(&format!("{line} --ignore-check raft.in-sync")),
                None
            );
            let wrong = refused(&format!("{line} --ignore-check raft.insync")).expect(line);
            assert!(wrong.contains("Did you mean raft.in-sync?"), "{wrong}");
            // A category is rejected, because it would waive checks that the user has not reviewed.
            assert!(refused(&format!("{line} --ignore-check raft")).is_some());
        }
    }

    #[test]
    fn the_only_flag_accepts_a_category_or_a_check_id() {
        let line = "baoctl preflight prod --to 2.7.2 --only";
        assert_eq!(refused(&format!("{line} raft")), None);
        assert_eq!(refused(&format!("{line} raft.in-sync")), None);
        assert!(refused(&format!("{line} rafts")).is_some());
        let only = ["raft".to_owned(), "bao.tls".to_owned()];
        assert!(is_selected("raft.in-sync".into(), &only));
        assert!(is_selected("bao.tls".into(), &only));
        assert!(!is_selected("bao.unsealed".into(), &only));
    }
}
