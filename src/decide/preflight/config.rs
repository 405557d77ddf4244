//! Helpers for the checks of the server configuration, and the check that lists its changes.

use std::collections::BTreeSet;

use super::{Preflight, doubt, idle, lock_out, read_only};
use crate::{
    decide::{
        facts::{downtime, pending},
        safety::gates,
    },
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        config::{
            server_config::{Gap, Server, changes},
            setting::ChartCopy,
        },
        fact::Fact,
        observation::Observation,
        run::record::RunRecord,
    },
};

/// The servers whose configuration is known.
pub(super) fn servers<'a>(preflight: &Preflight<'a>) -> &'a [Server] {
    preflight.survey.servers()
}

/// The servers whose pods the run has yet to replace.
pub(in crate::decide) fn to_be_replaced<'a>(
    servers: &'a [Server],
    run: &RunRecord,
    observed: &Observation,
) -> Vec<&'a Server> {
    let is_new = |server: &Server| {
        let found = observed.pod(&server.pod).zip(observed.voters.known());
        found.is_some_and(|(pod, voters)| gates::is_new(pod, voters, run))
    };
    servers.iter().filter(|server| !is_new(server)).collect()
}

/// Evaluates `check` on the servers that are still to be replaced. `check` is not called if there
/// are none, or if their configuration could not be read.
pub(super) fn evaluate_pending(
    preflight: &Preflight<'_>,
    id: CheckId,
    check: impl FnOnce(&[&Server]) -> Finding,
) -> Finding {
    match &preflight.survey.evidence.configuration {
        Fact::Unknown(why) => {
            let gap = Gap::Unreadable(why.to_string());
            cannot_verify(preflight, id, "the server configuration", &gap)
        }
        Fact::Known(servers) => {
            match to_be_replaced(servers, preflight.run, &preflight.survey.observed).as_slice() {
                [] => Finding::skipped(id, "no pod is left to replace"),
                servers => check(servers),
            }
        }
    }
}

/// The result of a check that needs an unknown part of the configuration. The verdict is normally
/// `Unknown`, which stops the run.
///
/// The verdict is only a warning if both of these hold:
///
/// - baoctl lacks access to the configuration, the run is a rollback, or a request fails during a recovery.
/// - The run needs no downtime.
///
/// Without downtime, a wrong setting affects only one standby, because the run halts at the first
/// new pod.
fn cannot_verify(preflight: &Preflight<'_>, id: CheckId, what: &str, gap: &Gap) -> Finding {
    let message = format!("cannot verify {what}: {gap}");
    let is_tolerated = matches!(gap, Gap::Inaccessible(_))
        || matches!(gap, Gap::RequestFailed(_)) && doubt::is_recovery(preflight)
        || preflight.run.abandoned.is_some();
    if is_tolerated && !downtime::is_unavoidable(preflight.run) {
        return Finding::warn(id, message).remedy(
            "Check the setting yourself. If it is wrong, the run halts at the first new pod",
        );
    }
    Finding::unknown(id, message).remedy(format!(
        "Make the configuration readable, or check it yourself and pass --ignore-check {id}"
    ))
}

pub(super) fn report_unverified(
    preflight: &Preflight<'_>,
    id: CheckId,
    what: &str,
    gap: &Gap,
) -> Finding {
    for_gap(preflight, gap, cannot_verify(preflight, id, what, gap))
}

/// The result of a check that a gap keeps from passing. It is `usual` unless the gap's cause is a syntax
/// error, a failed request, or a file that this user may not read.
pub(super) fn for_gap(preflight: &Preflight<'_>, gap: &Gap, usual: Finding) -> Finding {
    if syntax_error(preflight).is_some() {
        return match (gap, usual.verdict) {
            (Gap::Unreadable(_) | Gap::RequestFailed(_), Verdict::Unknown) => Finding {
                blocked_by: Some(CheckId::ConfigChanges),
                ..Finding::unknown(usual.id, usual.message)
            },
            _ => usual,
        };
    }
    if matches!(gap, Gap::RequestFailed(_)) && !doubt::is_recovery(preflight) {
        return Finding::unknown(usual.id, usual.message).into_doubt();
    }
    if matches!(gap, Gap::Inaccessible(_))
        && usual.verdict.stops()
        && preflight
            .survey
            .servers()
            .iter()
            .any(|it| it.next.has_denied_source)
    {
        // The read-only Role gets no Secret, and the upgrade repeats the check.
        return if preflight.intent.subject.has_manifests() || read_only::applies(preflight) {
            Finding::warn(usual.id, usual.message)
        } else {
            Finding::unknown(usual.id, usual.message)
                .steps([super::print_role(preflight)])
                .steps(usual.next_steps)
        };
    }
    let mut running = servers(preflight)
        .iter()
        .filter_map(|it| it.running.as_ref());
    let (Gap::Inaccessible(_), Some(config)) =
        (gap, running.find(|it| it.gap.as_ref() == Some(gap)))
    else {
        return usual;
    };
    let is_denied = config.copy == ChartCopy::Denied;
    match (preflight.intent.subject.has_manifests(), is_denied) {
        // The upgrade's Role can read a server's copy, but no more than that.
        (true, true) => Finding {
            verdict: Verdict::Skipped,
            ..usual
        },
        (true, false) => Finding {
            verdict: Verdict::Warn,
            ..usual
        },
        (false, true) if usual.verdict.stops() => {
            usual.steps([pending::print_role(&preflight.intent.cluster)])
        }
        (false, _) => usual,
    }
}

/// Why OpenBao would reject a file of the new pods, if that stops the run.
pub(super) fn syntax_error<'a>(preflight: &Preflight<'a>) -> Option<&'a String> {
    if preflight.run.abandoned.is_some() && !downtime::is_unavoidable(preflight.run) {
        return None;
    }
    preflight
        .survey
        .servers()
        .iter()
        .find_map(|it| it.next.syntax_error.as_ref())
}

/// Warns about each setting that differs in the new pods. Other checks refuse the dangerous
/// changes.
pub(super) fn differences(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::ConfigChanges;
    evaluate_pending(preflight, ID, |servers| {
        if let Some(error) = syntax_error(preflight) {
            return Finding::fail(ID, format!("a recreated pod would not start: {error}"))
                .remedy("Correct or revert the configuration before any pod restarts");
        }
        if let Some(finding) = lock_out::check(preflight) {
            return finding;
        }
        let partial = idle::partial_release(self::servers(preflight));
        if let Some(warning) = partial
            && !preflight.intent.subject.is_proposed()
        {
            return doubt::raise(preflight, warning);
        }
        let changes = changes(servers.iter().copied());
        let mut changes: Vec<String> = changes.iter().map(ToString::to_string).collect();
        let live = preflight
            .survey
            .servers()
            .first()
            .map(|it| &it.next.not_proposed);
        if let Some(live) = live.filter(|it| !it.is_empty()) {
            changes.push(format!(
                "the input lacks {}, so baoctl checked the one in the cluster",
                live.join(", ")
            ));
            return Finding::warn(ID, changes.join("; "))
                .remedy("If your change includes it, pass the whole output of helm template");
        }
        if !changes.is_empty() {
            return Finding::warn(ID, changes.join("; "));
        }
        let replacements = preflight.survey.replacements().iter();
        let others: BTreeSet<&str> = replacements
            .flat_map(|it| &it.changes)
            .map(|it| it.name.as_str())
            .collect();
        if !others.is_empty() {
            return Finding::pass(
                ID,
                format!(
                    "the new pods differ in: {}",
                    Vec::from_iter(others).join(", ")
                ),
            );
        }
        let mut configs = servers
            .iter()
            .flat_map(|it| it.running.iter().chain([&it.next]));
        match configs.find_map(|config| config.gap.as_ref()) {
            Some(gap) => Finding::skipped(ID, format!("the differences are unknown: {gap}")),
            None => Finding::pass(ID, "the new pods get the same settings"),
        }
    })
}
