//! Whether a snapshot is from the cluster whose data it would replace.
//!
//! A shared seal key opens the snapshots of both clusters, and a snapshot's cluster ID is encrypted.

use super::{View, checks};
use crate::model::{
    assessment::ProblemId,
    repair::{Contents, CurrentMounts, Volume},
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Origin {
    Own,
    /// The cluster is new, so it has no data to lose.
    Unneeded,
    /// The evidence that the snapshot is another cluster's.
    Foreign(String),
    /// Why baoctl cannot tell.
    Unknown(String),
}

pub(crate) fn of(snapshot: &Contents, view: &View) -> Origin {
    let is_own = match &view.current_mounts {
        CurrentMounts::Stored(it) | CurrentMounts::Listed(it) if it.overlaps(&snapshot.mounts) => {
            true
        }
        CurrentMounts::Stored(it) if it.are_initial() => return Origin::Unneeded,
        CurrentMounts::Stored(_) | CurrentMounts::Listed(_) => {
            return Origin::Foreign(
                "they share no mount, so they were initialized separately".to_owned(),
            );
        }
        CurrentMounts::Unknown(_) if is_uninitialized(view) => return Origin::Unneeded,
        CurrentMounts::Unknown(_) => snapshot.mounts.is_empty() && shares_node_id(snapshot, view),
    };
    // A cluster that was restored from another one has the same mounts, but keeps its own addresses.
    if let Some(domain) = other_domain(snapshot, view) {
        return Origin::Foreign(format!("this cluster's Raft addresses are in {domain}"));
    }
    match &view.current_mounts {
        CurrentMounts::Unknown(why) if !is_own => Origin::Unknown(why.clone()),
        _ => Origin::Own,
    }
}

/// Names the cluster that saved the snapshot.
pub(super) fn describe(snapshot: &Contents) -> String {
    match snapshot.members.first() {
        Some(it) => format!("a cluster with the Raft member {} at {}", it.id, it.address),
        None => "a cluster whose members it does not list".to_owned(),
    }
}

/// The volume whose database shows which data a restore replaces.
pub(crate) fn volume_to_compare(view: &View) -> Option<Volume> {
    let leader = view.leader().map(|it| it.pod.name.clone());
    let mut pods = leader.into_iter().chain(view.all_pods());
    let pod = pods.find(|it| view.health(it).is_some_and(|it| it.initialized))?;
    checks::volume(&pod, view).ok()
}

fn is_uninitialized(view: &View) -> bool {
    view.all_pods().iter().all(|pod| match view.health(pod) {
        Some(health) => !health.initialized,
        None => view.lacks_data_claim(pod) || view.condition(pod) == Some(ProblemId::Empty),
    })
}

/// Only this identifies a snapshot that stores all its mounts under one key, as those of Vault do.
fn shares_node_id(snapshot: &Contents, view: &View) -> bool {
    let listed = view
        .list()
        .into_iter()
        .flat_map(|it| &it.peers)
        .map(|it| &it.id);
    let configured = view.servers.known().into_iter().flatten();
    let mut ids = listed.chain(configured.filter_map(|it| it.next.node_id.as_ref()));
    ids.any(|id| snapshot.members.iter().any(|it| it.id == *id))
}

/// Returns the domain of the cluster's Raft addresses, if the snapshot has only other ones. The pod's
/// name does not count, because a blue/green upgrade changes it.
fn other_domain<'a>(snapshot: &Contents, view: &'a View) -> Option<&'a str> {
    let listed = view
        .list()
        .into_iter()
        .flat_map(|it| &it.peers)
        .map(|it| &it.address);
    let configured = view.servers.known().into_iter().flatten();
    let own = listed.chain(configured.filter_map(|it| it.next.cluster_address.as_ref()));
    let own: Vec<&str> = own.filter_map(|it| domain(it)).collect();
    let saved: Vec<&str> = snapshot
        .members
        .iter()
        .filter_map(|it| domain(&it.address))
        .collect();
    // A search domain can complete either name.
    let is_same = |a: &str, b: &str| a.split('.').zip(b.split('.')).all(|(a, b)| a == b);
    if saved.is_empty() || own.iter().any(|a| saved.iter().any(|b| is_same(a, b))) {
        return None;
    }
    own.first().copied()
}

/// The part of a DNS name that follows the pod's name. An IP address or a placeholder has none.
fn domain(address: &str) -> Option<&str> {
    let address = address.split_once("://").map_or(address, |(_, rest)| rest);
    let (host, _) = address.split_once(':').unwrap_or((address, ""));
    let (_, domain) = host.split_once('.')?;
    let is_name = domain.contains(|it: char| it.is_ascii_lowercase())
        && domain
            .chars()
            .all(|it| matches!(it, 'a'..='z' | '0'..='9' | '-' | '.'));
    is_name.then_some(domain)
}
