//! A working server is stopped only if its replacement can exist. Only what is certain stops a run.

use super::{gates, verification};
use crate::{
    decide::{Decision, world::World},
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{
            CheckId,
            finding::{Finding, Verdict},
            remark::Remark,
            waiver::Waiver,
        },
        config::change::Aspect,
        kubernetes::{
            probe::Target,
            replacement::{Admission, Elsewhere, Rejection, Replacement, Running, Scheduling},
            workload::Workload,
        },
        names::{PodName, Pool},
        run::{
            action::{Action, Hold},
            record::RunRecord,
        },
    },
};

const ID: CheckId = CheckId::WorkloadReplacement;

const POD_SECURITY: &str = "violates PodSecurity";
/// The errors for an object that a pod needs, and that a proposal can still create.
const MISSING: [&str; 3] = [
    "error looking up service account",
    "no PriorityClass with name",
    "pod rejected: RuntimeClass",
];
/// The errors of validation, LimitRanges and quotas, which do not depend on who creates the pod.
const OUT_OF_RANGE: [&str; 5] = [
    "\" is invalid: ",
    " usage per Container is ",
    " usage per Pod is ",
    "limit to request ratio",
    "failed quota",
];

#[derive(Debug, Clone, Copy)]
pub(crate) struct Situation {
    pub(crate) has_spare: bool,
    pub(crate) is_proposal: bool,
}

pub(crate) fn is_waived(run: &RunRecord) -> bool {
    run.waives(&Waiver::IgnoreCheck(ID))
}

/// The pods that the run has yet to stop. One that is not Ready counts only if it is `needed`: it serves, or might
/// recover.
pub(crate) fn list_pending(set: &Workload, run: &RunRecord, needed: &[PodName]) -> Vec<PodName> {
    let old = set.pods.iter().filter(|it| {
        run.kind().replaces_pods()
            && (it.ready || needed.contains(&it.pod.name))
            && !it.terminating
            && !gates::is_new(it, set, run)
    });
    old.map(|it| it.pod.name.clone()).collect()
}

/// The pods whose replacement a decision depends on. A step-down can be irreversible, so it needs all.
pub(crate) fn to_check<'a>(
    decision: &Decision,
    world: &World<'a>,
) -> Option<(&'a Workload, Vec<PodName>)> {
    if !verification::advances(decision, world)
        || verification::is_suspended(decision, world)
        || is_waived(world.run)
    {
        return None;
    }
    let (pool, only) = match decision {
        Decision::Act(Action::Release { pool, pod, .. }) => (*pool, Some(&pod.name)),
        Decision::Act(Action::Hold {
            pool,
            hold: Hold::OnDelete,
        }) => (*pool, None),
        _ => (Pool::Voters, None),
    };
    let set = world.observed.workload(pool)?;
    let mut pods = list_pending(set, world.run, &[]);
    pods.retain(|it| only.is_none_or(|only| only == it));
    (!pods.is_empty()).then_some((set, pods))
}

/// Refuses to stop a pod that the StatefulSet would not recreate.
pub(crate) fn not_recreated(set: &Workload, pod: &PodName) -> Option<Finding> {
    let first = set.first_without_claim()?;
    let mut above = set.pods.iter().filter(|it| it.ordinal > first.ordinal);
    above.any(|it| it.pod.name == *pod).then(|| {
        let first = &first.pod.name;
        Finding::fail(
            ID,
            format!(
                "Kubernetes would not recreate {pod} before {first} is replaced, because {first} \
                 lacks a claim that StatefulSet {} has a template for",
                set.name
            ),
        )
    })
}

/// The most serious obstacle or doubt, with its pod.
pub(crate) fn worst(all: &[Replacement], situation: Situation) -> Option<(&PodName, Finding)> {
    let findings = all.iter().flat_map(|it| {
        let quota = it.exceeded_quota.as_ref().map(|why| {
            Finding::fail(
                ID,
                format!(
                    "Kubernetes would refuse the replacement of {}: {why}",
                    it.pod
                ),
            )
            .remedy("Raise the quota, or lower the pod's requests and limits")
        });
        let root = it.forbidden_root.as_ref().map(|name| {
            Finding::fail(
                ID,
                format!(
                    "the replacement of {} would not start: container {name} has runAsUser 0, and \
                     runAsNonRoot applies to it",
                    it.pod
                ),
            )
            .remedy(
                "Set runAsNonRoot to false in that container's securityContext, or use another \
                 user",
            )
        });
        [
            root,
            admission(it, situation),
            quota,
            check_scheduling(it, situation),
            probe(it),
        ]
        .into_iter()
        .flatten()
        .map(|finding| (&it.pod, finding))
    });
    findings.min_by_key(|it| (!it.1.verdict.stops(), it.1.verdict != Verdict::Warn))
}

pub(crate) fn finding(all: &[Replacement], situation: Situation) -> Finding {
    match worst(all, situation) {
        Some((_, finding)) => finding,
        None if all.is_empty() => Finding::skipped(ID, "no running pod is to be replaced"),
        None if all.iter().any(|it| it.admission != Admission::Accepted) => Finding::pass(
            ID,
            "a node accepts each replacement pod; admission cannot be tested as your user",
        ),
        None => Finding::pass(ID, "admission and a node accept each replacement pod"),
    }
}

/// The evidence that a replacement may not exist. A drain has its own check, and ends without a commit.
pub(crate) fn doubt(replacement: &Replacement, situation: Situation) -> Option<Finding> {
    let is_rejected = matches!(&replacement.scheduling, Scheduling::Rejected { why, .. } if *why != Rejection::Cordoned);
    let refused = admission(replacement, situation);
    if refused.is_none() && is_rejected {
        return check_scheduling(replacement, situation);
    }
    refused
}

/// A policy that refuses the running template too may exempt the StatefulSet controller, so its
/// refusal of this user's dry run is only a warning.
fn admission(replacement: &Replacement, situation: Situation) -> Option<Finding> {
    let Admission::Refused { error, running } = &replacement.admission else {
        return None;
    };
    let says = |texts: &[&str]| texts.iter().any(|it| error.contains(it));
    let pod = &replacement.pod;
    let doubt = match running {
        _ if says(&MISSING) => situation
            .is_proposal
            .then_some("your change creates that object"),
        _ if says(&OUT_OF_RANGE) => None,
        Running::TemplateAccepted => None,
        Running::PodRefused(own) if own.contains(POD_SECURITY) && says(&[POD_SECURITY]) => None,
        Running::OnlyPodAccepted if replacement.changes.is_empty() => return None,
        _ => Some(
            "this rule, which also refuses the running template, exempts the StatefulSet \
             controller",
        ),
    };
    Some(match doubt {
        Some(doubt) => Finding::warn(
            ID,
            format!("Kubernetes refuses a dry run of the replacement of {pod}: {error}"),
        )
        .remedy(format!("Check that {doubt}")),
        None => Finding::fail(
            ID,
            format!("Kubernetes would refuse the replacement of {pod}: {error}"),
        )
        .remedy("Correct the pod template, or the object or policy that the error names"),
    })
}

/// Without a change, the running pod shows that something answers its probes.
fn probe(replacement: &Replacement) -> Option<Finding> {
    replacement.probes.iter().find_map(|it| match &it.target {
        Target::Unserved(why) if !replacement.changes.is_empty() => {
            let message = format!(
                "the replacement of {} would fail its {} probe: {why}",
                replacement.pod, it.kind
            );
            Some(Finding::fail(ID, message).remedy("Correct the probe or the listener"))
        }
        _ => None,
    })
}

/// If the pod's volumes can move, an autoscaler may add a node for it, so the lack of a node is
/// usually only a warning.
fn check_scheduling(replacement: &Replacement, situation: Situation) -> Option<Finding> {
    let pod = &replacement.pod;
    let (node, why, elsewhere) = match &replacement.scheduling {
        Scheduling::Possible => return None,
        Scheduling::NotPermitted(objects) => {
            let message = format!(
                "baoctl cannot check that a node accepts the new pods, because you may not read \
                 {objects}"
            );
            let moves = replacement
                .changes
                .iter()
                .any(|it| it.aspect == Aspect::Placement);
            let message = if moves {
                message
            } else {
                format!("{message}; their requests and node rules stay the same")
            };
            let verdict = if moves || !situation.has_spare {
                Verdict::Warn
            } else {
                Verdict::Skipped
            };
            let remedy = NextStep::note(
                "To check that, use a ClusterRole that can get and list nodes, persistentvolumes \
                 and pods",
            );
            let finding = Finding {
                remark: (!moves).then_some(Remark::Minor),
                ..Finding::new(ID, verdict, message)
            };
            return Some(finding.steps((verdict == Verdict::Warn).then_some(remedy)));
        }
        Scheduling::Rejected {
            node,
            why,
            elsewhere,
        } => (node, why, elsewhere),
    };
    let certain = |rest: &str| {
        Finding::fail(
            ID,
            format!("the replacement of {pod} cannot be scheduled: node {node} {why}, and {rest}"),
        )
    };
    let finding = match elsewhere {
        Elsewhere::Never { claim } => certain(&format!(
            "the volume of claim {claim} cannot move to a node that accepts it"
        )),
        Elsewhere::OnlyNamedNodes => {
            certain("no node that the pod selects by name accepts it and its volumes")
        }
        Elsewhere::OnLargerNode if !situation.has_spare => certain("no node is large enough"),
        Elsewhere::OnLargerNode | Elsewhere::OnNewNode => Finding::warn(
            ID,
            format!(
                "the replacement of {pod} stays Pending unless a node is added: node {node} \
                 {why}, and no other node accepts it"
            ),
        ),
        Elsewhere::Unknown => Finding::warn(
            ID,
            format!(
                "the replacement of {pod} needs another node, because node {node} {why}; baoctl \
                 cannot check that it can move"
            ),
        ),
    };
    Some(finding.steps([match why {
        Rejection::Cordoned => NextStep::run(
            "When the node's maintenance is over",
            Command::new("kubectl", "uncordon").arg(node),
        ),
        Rejection::Taint(_) => {
            NextStep::note("Remove the taint, or add a toleration to the pod template")
        }
        Rejection::Labels(_) | Rejection::Neighbor(_) => {
            NextStep::note("Correct that rule in the pod template, or the labels of the nodes")
        }
        Rejection::TooSmall(_) | Rejection::Full(_) => {
            NextStep::note("Lower the pod's requests, or add capacity first")
        }
    }]))
}

#[cfg(test)]
mod tests {
    use Verdict::{Fail, Pass, Skipped, Warn};

    use super::*;

    /// The verdicts with and without a spare server.
    fn verdicts(admission: Admission, scheduling: Scheduling, is_proposal: bool) -> [Verdict; 2] {
        let all = [Replacement {
            pod: PodName::of("prod", 0),
            changes: Vec::new(),
            is_tied_to_node: false,
            claim_of_new_class: None,
            probes: Vec::new(),
            exceeded_quota: None,
            forbidden_root: None,
            admission,
            scheduling,
        }];
        [true, false].map(|has_spare| {
            finding(
                &all,
                Situation {
                    has_spare,
                    is_proposal,
                },
            )
            .verdict
        })
    }

    #[test]
    fn a_refused_dry_run_stops_a_run_only_if_the_controller_would_be_refused_too() {
        let refused = |error: &str| Running::PodRefused(error.to_owned());
        for (error, running, is_proposal, expected) in [
            ("webhook denied", Running::TemplateAccepted, false, Fail),
            ("webhook denied", refused("webhook denied"), false, Warn),
            (POD_SECURITY, Running::OnlyPodAccepted, false, Pass),
            (POD_SECURITY, refused(POD_SECURITY), false, Fail),
            (
                "Pod \"prod-0\" is invalid: spec",
                refused("the same"),
                false,
                Fail,
            ),
            (MISSING[0], refused(MISSING[0]), false, Fail),
            (MISSING[0], Running::TemplateAccepted, true, Warn),
        ] {
            let admission = Admission::Refused {
                error: error.to_owned(),
                running,
            };
            assert_eq!(
                verdicts(admission.clone(), Scheduling::Possible, is_proposal),
                [expected; 2],
                "{admission:?}"
            );
        }
    }

    #[test]
    fn a_pod_that_a_new_node_could_run_only_causes_a_warning() {
        let rejected = |elsewhere| Scheduling::Rejected {
            node: "a".to_owned(),
            why: Rejection::Cordoned,
            elsewhere,
        };
        for (scheduling, expected) in [
            (
                rejected(Elsewhere::Never {
                    claim: "data".to_owned(),
                }),
                [Fail, Fail],
            ),
            (rejected(Elsewhere::OnLargerNode), [Warn, Fail]),
            (rejected(Elsewhere::OnNewNode), [Warn, Warn]),
            (rejected(Elsewhere::Unknown), [Warn, Warn]),
            (Scheduling::NotPermitted("nodes"), [Skipped, Warn]),
        ] {
            assert_eq!(
                verdicts(Admission::Accepted, scheduling.clone(), false),
                expected,
                "{scheduling:?}"
            );
        }
    }
}
