//! A leader that baoctl cannot confirm. That stops every change, but is no evidence of an outage.

use crate::{
    decide::{
        facts::{leadership, unreached},
        safety::cluster_health::cluster_health,
    },
    model::{
        assessment::{Assessment, ProblemId},
        cluster_health::ClusterHealth,
        observation::Observation,
    },
};

/// The health according to the members in the log of the only server that claims to lead.
fn logged_health(assessment: &Assessment, observed: &Observation) -> Option<ClusterHealth> {
    Some(ClusterHealth {
        leader: Some(leadership::sole_claimant(observed)?.pod.name.clone()),
        ..cluster_health(observed, Some(assessment.logged_members.as_ref()?))
    })
}

/// Why the cluster may accept writes, although too few servers respond to confirm a leader.
pub(super) fn doubt(assessment: &Assessment, observed: &Observation) -> Option<String> {
    let condition = |pod| assessment.condition_of(pod).map(|it| it.id);
    let has = |id| assessment.problem(id).is_some();
    if assessment.health.serving >= assessment.health.quorum
        || has(ProblemId::SeveralClusters)
        || has(ProblemId::NodeLost)
        || has(ProblemId::VolumeFull)
        || has(ProblemId::NotReplicating)
    {
        return None;
    }
    if let Some(claimant) = leadership::sole_claimant(observed) {
        let name = &claimant.pod.name;
        // A server that has lost its majority can claim to lead until its pending requests end.
        let may_have_quorum = logged_health(assessment, observed).map_or_else(
            || {
                observed
                    .nodes
                    .values()
                    .filter(|it| it.is_unsealed())
                    .count()
                    == 1
            },
            |it| !it.is_down(),
        );
        if may_have_quorum && condition(name).is_none() {
            return Some(format!(
                "{name} leads without a majority of the pods. Unless you are scaling up, it may \
                 be a second cluster, so keep the other volumes"
            ));
        }
    }
    let pods = observed.voters.known()?.pods.iter();
    let mut silent = pods.filter(|it| it.ready && unreached::may_run(it, observed));
    let is_unexplained = silent.all(|it| condition(&it.pod.name) == Some(ProblemId::Unavailable));
    if !is_unexplained {
        return None;
    }
    unreached::possible_quorum(observed)
}

/// Withdraws an outage that has no evidence. The other servers' problems remain. Only a report may use
/// the result, because a repair would take a second cluster for the original one.
pub(crate) fn withdraw_outage(assessment: &mut Assessment, observed: &Observation) {
    let Some(why) = assessment
        .problem(ProblemId::NoLeader)
        .and_then(|_| doubt(assessment, observed))
    else {
        return;
    };
    assessment
        .problems
        .retain(|it| it.id != ProblemId::NoLeader);
    match logged_health(assessment, observed).filter(|it| !it.is_down()) {
        Some(health) => {
            assessment.health = health;
            assessment.notes.push(why);
        }
        None => assessment.health.unseen = Some(why),
    }
}
