//! Whether the new pods can exist, and which of their changes nothing tests.

use super::{Preflight, Supplement, doubt};
use crate::{
    decide::{
        safety::replacement::{self, Situation},
        trial::coverage,
    },
    model::{
        check_id::WORKLOAD_REPLACEMENT as ID,
        fact::Fact,
        finding::{Finding, Verdict},
    },
};

pub(super) fn check(preflight: &Preflight<'_>, supplement: &Supplement) -> Finding {
    let situation = Situation {
        has_spare: doubt::has_spare(preflight, supplement),
        is_proposal: supplement.subject.is_proposed(),
    };
    match (&supplement.failed_probe, &supplement.replacements) {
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
            if finding.verdict.stops() || !doubt::stops_needed_server(preflight, supplement) {
                return finding;
            }
            let warning = all.iter().find_map(|it| replacement::doubt(it, situation));
            warning.map_or(finding, Finding::into_doubt)
        }
        (_, None) => replacement::finding(&[], situation),
    }
}

/// The finding without a trial. The design of a trial replaces it.
pub(super) fn untested(preflight: &Preflight<'_>, supplement: &Supplement) -> Finding {
    let all = supplement
        .replacements
        .iter()
        .filter_map(Fact::known)
        .flatten();
    let changes = all
        .filter(|_| preflight.run.abandoned.is_none())
        .flat_map(|it| &it.changes);
    let finding = coverage::finding(changes, doubt::has_spare(preflight, supplement), None);
    if finding.verdict == Verdict::Pass {
        return finding;
    }
    doubt::raise(preflight, supplement, finding)
}
