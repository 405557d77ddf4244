//! Whether the new pods can exist, and which of their changes nothing tests.

use super::{Preflight, doubt};
use crate::{
    decide::{
        safety::replacement::{self, Situation},
        trial::coverage,
    },
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        fact::Fact,
    },
};

const ID: CheckId = CheckId::WorkloadReplacement;

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    let situation = Situation {
        has_spare: doubt::has_spare(preflight),
        is_proposal: preflight.intent.subject.is_proposed(),
    };
    match (
        preflight
            .survey
            .failed_probe
            .known()
            .and_then(Option::as_ref),
        &preflight.survey.replacements,
    ) {
        (Some(failure), _) => Finding::fail(
            ID,
            format!("no server is spare, and the new pod would fail {failure}"),
        )
        .remedy("Correct the probe in the pod template"),
        (_, Some(Fact::Unknown(why))) => Finding::unknown(
            ID,
            format!("cannot check that the pods can be replaced: {why}"),
        ),
        (_, Some(Fact::Known(all))) => {
            let finding = replacement::finding(all, situation);
            if finding.verdict.stops() || !doubt::stops_needed_server(preflight) {
                return finding;
            }
            let warning = all.iter().find_map(|it| replacement::doubt(it, situation));
            warning.map_or(finding, Finding::into_doubt)
        }
        (_, None) => replacement::finding(&[], situation),
    }
}

/// The finding without a trial. The design of a trial replaces it.
pub(super) fn untested(preflight: &Preflight<'_>) -> Finding {
    let is_rollback = preflight.run.abandoned.is_some();
    let all = if is_rollback {
        &[]
    } else {
        preflight.survey.replacements()
    };
    let changes = all.iter().flat_map(|it| &it.changes);
    let finding = coverage::finding(changes, doubt::has_spare(preflight), None);
    if finding.verdict == Verdict::Pass {
        return finding;
    }
    doubt::raise(preflight, finding)
}
