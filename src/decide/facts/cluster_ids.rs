//! Which OpenBao cluster each server belongs to.

use std::collections::BTreeMap;

use super::leadership;
use crate::model::{
    kubernetes::workload::Pod,
    names::PodName,
    observation::Observation,
    server::{node::NodeView, raft::quorum},
};

pub(crate) fn of(node: &NodeView) -> Option<&str> {
    node.health.known()?.cluster_id.as_deref()
}

/// The pods by the cluster ID that their servers report.
pub(crate) fn groups(observed: &Observation) -> BTreeMap<&str, Vec<&PodName>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (pod, node) in &observed.nodes {
        if let Some(id) = of(node) {
            groups.entry(id).or_default().push(pod);
        }
    }
    groups
}

/// The OpenBao cluster ID that the unfinished run recorded when it started.
pub(crate) fn recorded(observed: &Observation) -> Option<&str> {
    observed.recorded_run()?.target.cluster_id.as_deref()
}

/// A disputed leader that may get the token, because a majority of the pods report its cluster ID, and
/// none reports another.
pub(crate) fn claimant_for_token(observed: &Observation) -> Option<&Pod> {
    let claimant = leadership::sole_claimant(observed)?;
    let groups = groups(observed);
    let set = observed.voters.known()?;
    let own = groups.get(of(observed.node(&claimant.pod.name)?)?)?;
    let same = set.pod_names().filter(|it| own.contains(&it)).count();
    (groups.len() == 1 && same >= quorum(set.replicas as usize)).then_some(claimant)
}

/// Returns the leader's pod if it is safe to send the token there. If the servers report different
/// cluster IDs, the leader's ID must be the one that the run recorded. Any other cluster may not be
/// the one that issued the token.
pub(crate) fn leader_for_token(observed: &Observation) -> Result<&Pod, String> {
    let leader = leadership::leader(observed).map_err(|blocker| blocker.to_string())?;
    if groups(observed).len() > 1 && of(leader.node) != recorded(observed) {
        return Err("the servers belong to several clusters, so none received a token".to_owned());
    }
    Ok(leader.pod)
}
