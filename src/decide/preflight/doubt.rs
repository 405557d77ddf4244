//! The one rule for doubts. A doubt is a finding that the change may cause an outage, a loss or an
//! irreversible step, or may not take effect. It stops the command, unless a person accepts it at the
//! prompt or a flag waives it. It never stops a recovery.

use super::{Preflight, Subject};
use crate::{
    decide::{
        facts::{cure, downtime, leadership},
        safety::irreversible,
    },
    model::{
        assessment::{Problem, ProblemId, Severity},
        check::finding::{Finding, Verdict, reported},
        server::node::NodeView,
    },
};

/// Whether a cure replaces a pod that has served, and so may serve again if it is left alone.
pub(super) fn may_recover(preflight: &Preflight<'_>) -> bool {
    let mut pods = preflight.run.cures.iter();
    pods.any(|it| cure::has_served_on_other_template(it, &preflight.survey.observed))
}

/// Whether the broken pod still has the active server, as beside a crashing sidecar.
fn cures_leader(preflight: &Preflight<'_>) -> bool {
    let mut nodes = preflight
        .run
        .cures
        .iter()
        .filter_map(|it| preflight.survey.observed.node(it));
    nodes.any(NodeView::is_active)
}

/// Whether there is no leader, and waiting would not bring one.
fn is_known_down(preflight: &Preflight<'_>) -> bool {
    let observed = &preflight.survey.observed;
    let is_cause = |it: &Problem| {
        it.severity != Severity::Warning
            && !matches!(
                it.id,
                ProblemId::NoLeader | ProblemId::NoEndpoint | ProblemId::Unavailable
            )
    };
    !leadership::is_claimed(observed)
        && (!leadership::is_unknown(observed)
            || preflight.assessment.problems.iter().any(is_cause)
            || irreversible::needs_new_leader(preflight.run, observed))
}

/// Whether the change undoes another one, or the cluster is already down and cannot recover without it.
pub(super) fn is_recovery(preflight: &Preflight<'_>) -> bool {
    // A proposal has no revision yet that would show a revert, and it stops no pod.
    let gives_up_pod = (may_recover(preflight) || cures_leader(preflight))
        && !preflight.has_earlier_template()
        && !preflight.intent.subject.is_proposed();
    let is_down = preflight.run.is_cure() || is_known_down(preflight);
    preflight.run.abandoned.is_some()
        || matches!(&preflight.intent.subject, Subject::Manifests(set) if set.is_revert)
        || is_down && !gives_up_pod
}

/// Whether the cluster serves without the pod that the run stops next.
pub(super) fn has_spare(preflight: &Preflight<'_>) -> bool {
    let is_needed_for_quorum =
        may_recover(preflight) && !leadership::is_claimed(&preflight.survey.observed);
    !downtime::is_unavoidable(preflight.run) && !is_needed_for_quorum
}

/// Makes a warning a doubt, unless the change is a recovery.
pub(crate) fn raise(preflight: &Preflight<'_>, warning: Finding) -> Finding {
    if is_recovery(preflight) {
        return warning;
    }
    warning.into_doubt()
}

/// Whether the run stops a server without which the cluster is down, so that a wrong guess is an outage.
pub(super) fn stops_needed_server(preflight: &Preflight<'_>) -> bool {
    !has_spare(preflight) && preflight.survey.replacements.is_some() && !is_recovery(preflight)
}

/// If only doubts stop the command, turns them into the warnings that precede the prompt, and returns them.
pub(crate) fn take_for_prompt(findings: &mut [Finding]) -> Vec<Finding> {
    let mut causes = reported(findings).into_iter().map(|it| it.0);
    if causes.any(|it| it.verdict.stops() && !it.is_doubt) {
        return Vec::new();
    }
    let mut doubts = Vec::new();
    for finding in findings {
        if finding.is_doubt && finding.verdict.stops() {
            doubts.push(finding.clone());
            finding.verdict = Verdict::Warn;
        }
    }
    doubts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_person_is_asked_only_if_nothing_but_doubts_stops_the_command() {
        let doubt = Finding::warn("operator.spec".into(), "").into_doubt();
        let mut findings = [doubt.clone(), Finding::fail("raft.in-sync".into(), "")];
        assert_eq!(take_for_prompt(&mut findings), []);
        assert_eq!(findings[0], doubt);
        assert_eq!(take_for_prompt(&mut findings[..1]), [doubt]);
        assert_eq!(findings[0].verdict, Verdict::Warn);
    }
}
