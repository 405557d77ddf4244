//! The servers that the StatefulSet no longer runs, but that can vote again when it is scaled up.

use std::collections::BTreeSet;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    cluster::Cluster,
    inventory::Inventory,
    kubernetes::workload::Workload,
    names::PodName,
    observation::Observation,
    platform::ApiGroup,
    server::raft::{Membership, Peer},
};

/// The pods beyond the replica count whose claims still have a volume.
pub(crate) fn with_volumes(set: &Workload, inventory: &Inventory) -> BTreeSet<PodName> {
    let bound = inventory.all().filter(|(_, it)| it.volume.is_some());
    bound
        .map(|(pod, _)| pod)
        .filter(|pod| pod.ordinal_in(&set.name) >= Some(set.replicas))
        .cloned()
        .collect()
}

/// The pod of this StatefulSet that a member ran in, even if that pod no longer exists.
pub(crate) fn pod_of(peer: &Peer, set: &Workload) -> Option<PodName> {
    let host = peer.address.split(['.', ':']).next().unwrap_or_default();
    let mut named = [&peer.id, host]
        .into_iter()
        .map(|it| PodName(it.to_owned()));
    let own = named.find(|it| it.ordinal_in(&set.name).is_some());
    peer.pod.clone().or(own)
}

/// The pods beyond the replica count that are voters in this list.
pub(crate) fn find_listed(set: &Workload, members: &Membership) -> Vec<PodName> {
    let pods = members.voters().filter_map(|it| pod_of(it, set));
    pods.filter(|it| it.ordinal_in(&set.name) >= Some(set.replicas))
        .collect()
}

/// Those of [`with_volumes`] that may be voters. Only a list of the members can rule one out.
pub(crate) fn voters(
    set: &Workload,
    inventory: &Inventory,
    members: Option<&Membership>,
) -> BTreeSet<PodName> {
    let mut pods = with_volumes(set, inventory);
    if let Some(members) = members {
        // A member that is listed by its IP address could be any of them.
        pods.retain(|pod| {
            members
                .voters()
                .any(|it| pod_of(it, set).is_none_or(|it| it == *pod))
        });
    }
    pods
}

/// Warns if the servers that are no longer members outnumber the voters. baoctl cannot tell whether
/// they know that they were removed.
pub(crate) fn scale_up_warning(observed: &Observation, inventory: &Inventory) -> Option<NextStep> {
    let set = observed.voters.known()?;
    let members = observed.membership.known().filter(|it| !it.assumed)?;
    let removed = &with_volumes(set, inventory) - &voters(set, inventory, Some(members));
    let names: Vec<&str> = removed.iter().map(PodName::as_str).collect();
    (names.len() > members.voters().count()).then(|| {
        NextStep::note(format!(
            "Before you scale up, make sure that the claims of {} are empty. With old data, these \
             former members could elect a leader and discard later writes",
            names.join(", ")
        ))
    })
}

/// The command that sets the replicas of a StatefulSet.
pub(crate) fn scale(cluster: &Cluster, set: &Workload, replicas: u32) -> Command {
    let kubectl = |words| Command::kubectl(&cluster.reference.namespace, words).arg(&set.name);
    // Operator 0.7.1 denies `scale`, which earlier ones allow without `--as-operator`.
    if cluster.api_group() == Some(ApiGroup::KubeBao) {
        kubectl("patch statefulset")
            .merge_patch(&serde_json::json!({ "spec": { "replicas": replicas } }))
    } else {
        kubectl("scale statefulset").arg(format!("--replicas={replicas}"))
    }
}

/// The command that starts the absent voters again, if there are any.
pub(crate) fn scale_back(
    observed: &Observation,
    inventory: &Inventory,
    members: Option<&Membership>,
) -> Option<NextStep> {
    let cluster = observed.cluster.known()?;
    let set = observed.voters.known()?;
    let mut pods = voters(set, inventory, members);
    pods.extend(members.into_iter().flat_map(|it| find_listed(set, it)));
    let last = pods
        .iter()
        .filter_map(|it| it.ordinal_in(&set.name))
        .max()?;
    let replicas = last.saturating_add(1);
    let command = if cluster.is_reconciled() && cluster.spec.replicas < replicas {
        Command::kubectl(&cluster.reference.namespace, "patch openbaocluster")
            .arg(&cluster.reference.name)
            .merge_patch(&serde_json::json!({ "spec": { "replicas": replicas } }))
    } else {
        scale(cluster, set, replicas)
    };
    let names: Vec<&str> = pods.iter().map(PodName::as_str).collect();
    // After `kubectl scale`, Helm 4 reports a conflict when the values change the replica count.
    let values = if cluster.has_user_template() {
        format!(
            ", set server.ha.replicas to {replicas} in your Helm values and apply them. If they \
             already have that number, run"
        )
    } else {
        String::new()
    };
    let description = format!(
        "The StatefulSet was scaled down. To start {} again{values}",
        names.join(", ")
    );
    Some(NextStep::run(description, command))
}
