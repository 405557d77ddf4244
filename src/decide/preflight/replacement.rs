//! Whether the new pods can exist, and which of their changes nothing tests.

use super::{Preflight, doubt, is_irreversible};
use crate::{
    decide::{
        safety::{
            gates,
            replacement::{self, Situation},
        },
        steps::chart_partition,
        trial::coverage,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{
            CheckId,
            finding::{Finding, Verdict},
            waiver::Waiver,
        },
        fact::Fact,
        kubernetes::{replacement::Replacement, workload::Pod},
    },
};

const ID: CheckId = CheckId::WorkloadReplacement;

/// A run replaces the pods that lack a claim from the lowest ordinal up, and moves the leader out of the way. This
/// refuses a run that cannot use that order.
fn check_order(preflight: &Preflight<'_>) -> Option<Finding> {
    let (run, observed) = (preflight.run, &preflight.survey.observed);
    let set = observed
        .voters
        .known()
        .filter(|_| run.kind().replaces_pods())?;
    let is_due = |it: &&Pod| !gates::is_new(it, set, run);
    let last = set.pods.iter().rfind(is_due)?;
    let finding = replacement::not_recreated(set, &last.pod.name)?;
    let remedy = if chart_partition::applies(run, set) {
        "Set server.updateStrategyType to OnDelete, so that baoctl can choose the order".to_owned()
    } else if is_irreversible(preflight) {
        format!(
            "The leader cannot go last in that order, so keep {} until every pod has the claim",
            run.from
        )
    } else if run.waives(&Waiver::NoToken) {
        "Pass a token, so that baoctl can move the leader before its pod's turn".to_owned()
    } else if set.pods.iter().any(|it| it.lacks_claim && !is_due(&it)) {
        "Mount the claim in the pod template, or pass --restart, so that every pod is replaced"
            .to_owned()
    } else {
        return None;
    };
    Some(finding.remedy(remedy))
}

/// A claim that waits for its pod looks like one that nothing will ever bind, and a Role cannot read StorageClasses.
/// Once a pod has its claim, that shows that the class works.
fn unbound_claim(preflight: &Preflight<'_>, all: &[Replacement]) -> Option<Finding> {
    let survey = preflight.survey;
    let (pod, name) = all
        .iter()
        .find_map(|it| Some((&it.pod, it.claim_of_new_class.as_ref()?)))?;
    let prefix = name.strip_suffix(pod.as_str())?;
    let claims = survey.evidence.inventory.claims.known();
    let claims = claims.into_iter().flat_map(|it| it.values().flatten());
    let (pending, bound): (Vec<_>, Vec<_>) = claims
        .filter(|it| it.name.starts_with(prefix))
        .partition(|it| it.volume.is_none());
    if !bound.is_empty() {
        return None;
    }
    let deletion = Command::kubectl(&preflight.intent.cluster.namespace, "delete pvc")
        .args(pending.iter().map(|it| &it.name));
    let correction = NextStep::run(
        "A claim keeps its class. After you correct the class, delete the unbound claims, which \
         have no data",
        deletion,
    );
    let warning = Finding::warn(
        ID,
        format!(
            "the new claim {name} has another StorageClass than the data, and {pod} stays down if \
             that provides no volume"
        ),
    )
    .remedy("Check that the StorageClass exists")
    .steps((!pending.is_empty()).then_some(correction));
    Some(doubt::raise(preflight, warning))
}

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    if let Some(finding) = check_order(preflight) {
        return finding;
    }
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
            if !finding.verdict.stops()
                && let Some(doubt) = unbound_claim(preflight, all)
            {
                return doubt;
            }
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
pub(super) fn report_untested(preflight: &Preflight<'_>) -> Finding {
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
