//! What the Raft configuration shows about one pod.

use std::net::IpAddr;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    fact::Fact,
    kubernetes::workload::Pod,
    names::PodName,
    observation::Observation,
    server::raft::{Membership, Peer},
};

/// Whether a blue/green upgrade is unfinished. It adds, demotes and removes members on purpose.
pub(crate) fn are_changing(observed: &Observation) -> bool {
    let cluster = observed.cluster.known();
    cluster.is_some_and(|cluster| cluster.blue_green_revisions().is_some())
}

/// Whether an initialized server is missing from the leader's Raft configuration. Returns false if
/// any member matches no pod, because that member could be this server.
pub(crate) fn is_removed(pod: &PodName, observed: &Observation) -> bool {
    let health = observed.node(pod).and_then(|node| node.health.known());
    health.is_some_and(|health| health.initialized)
        && observed.membership.known().is_some_and(|list| {
            list.peer(pod).is_none() && list.peers.iter().all(|peer| peer.pod.is_some())
        })
}

/// The host of a Raft address, if it is an IP address.
pub(crate) fn ip_of(address: &str) -> Option<IpAddr> {
    let host = address.trim_start_matches("https://").rsplit_once(':')?.0;
    host.trim_matches(['[', ']']).parse().ok()
}

pub(crate) fn has_ip(pod: &Pod, address: &str) -> bool {
    ip_of(address).is_some_and(|listed| pod.ip.as_ref().is_some_and(|it| it.parse() == Ok(listed)))
}

/// Finds the leader in its own list, if neither its ID nor its loopback address names its pod.
pub(crate) fn match_leader(list: &mut Membership, leader: &PodName) {
    if list.peer(leader).is_some() {
        return;
    }
    let mut unmatched = list
        .peers
        .iter_mut()
        .filter(|it| it.pod.is_none() && is_loopback(&it.address));
    if let Some(peer) = unmatched.next() {
        peer.pod = Some(leader.clone());
    }
}

/// Finds the pods of the members that have a generated ID and an IP address, so that neither names a pod.
pub(crate) fn match_by_ip(observed: &mut Observation) {
    let (Fact::Known(list), Fact::Known(set)) = (&mut observed.membership, &observed.voters) else {
        return;
    };
    let mut unlisted: Vec<PodName> = set
        .pod_names()
        .filter(|it| list.peer(it).is_none())
        .collect();
    let before = unlisted.len();
    for peer in list.peers.iter_mut().filter(|it| it.pod.is_none()) {
        let pod = set
            .pods
            .iter()
            .find(|it| unlisted.contains(&it.pod.name) && has_ip(it, &peer.address));
        peer.pod = pod.map(|it| it.pod.name.clone());
        unlisted.retain(|it| peer.pod.as_ref() != Some(it));
    }
    // A restarted pod has another IP. It can be identified only if no other member is left.
    let mut rest: Vec<&mut Peer> = list
        .peers
        .iter_mut()
        .filter(|it| it.pod.is_none())
        .collect();
    if let ([peer], [pod]) = (&mut rest[..], &unlisted[..])
        && before > 1
        && ip_of(&peer.address).is_some()
    {
        peer.pod = Some(pod.clone());
    }
}

/// The address that Raft lists for a pod, if it is a pod IP that the pod no longer has.
pub(crate) fn stale_address<'a>(pod: &PodName, observed: &'a Observation) -> Option<&'a str> {
    let has_pod_ip = |peer: &Peer| {
        let current = observed.pod(peer.pod.as_ref()?)?.ip.as_ref()?;
        let (listed, current): (IpAddr, IpAddr) = (ip_of(&peer.address)?, current.parse().ok()?);
        // Compare only addresses of the same IP family: a dual-stack pod can advertise its other
        // address.
        (listed.is_ipv4() == current.is_ipv4()).then_some(listed == current)
    };
    let list = observed.membership.known()?;
    let peer = list.peer(pod)?;
    // An address that differs from the pod's IP could be a Service IP, which stays valid. So call
    // it stale only if the cluster is known to use pod IPs: some other member is listed at its
    // current pod IP.
    let lists_pod_ips = list.peers.iter().any(|it| has_pod_ip(it) == Some(true));
    (lists_pod_ips && has_pod_ip(peer) == Some(false)).then_some(peer.address.as_str())
}

/// The pod's Raft address, if that address contains the pod's current IP and so becomes invalid
/// when the IP changes. Without a token, only the leader's address is known.
pub(crate) fn address_by_ip<'a>(pod: &Pod, observed: &'a Observation) -> Option<&'a str> {
    let name = &pod.pod.name;
    let ip = pod.ip.as_ref()?;
    let listed = observed.membership.known().and_then(|list| list.peer(name));
    let own = observed
        .node(name)
        .and_then(|node| node.leader.known()?.leader_cluster_address.as_deref());
    let address = listed
        .map(|peer| peer.address.as_str())
        .filter(|it| !it.is_empty())
        .or(own)?;
    let address = address.trim_start_matches("https://");
    let host = address.rsplit_once(':')?.0.trim_matches(['[', ']']);
    // Kubernetes also gives each pod a DNS name such as 10-0-0-7.vault.pod.cluster.local.
    let is_named_after_ip = host.split('.').next() == Some(&ip.replace(['.', ':'], "-"));
    (host == ip || is_named_after_ip).then_some(address)
}

/// Whether a server has no vote by design (`docs/facts/openbao.md` O24).
pub(crate) fn is_permanent_non_voter(pod: &PodName, observed: &Observation) -> bool {
    if are_changing(observed) {
        return false;
    }
    let Some(list) = observed.membership.known() else {
        return false;
    };
    let listed = list.peer(pod).zip(list.autopilot.as_ref());
    listed.is_some_and(|(peer, autopilot)| !peer.voter && autopilot.non_voters.contains(&peer.id))
}

/// Whether the server is a permanent non-voter in a cluster that has at least three voters, and so
/// tolerates a restart without it.
pub(crate) fn is_spare(pod: &PodName, observed: &Observation) -> bool {
    let list = observed.membership.known();
    is_permanent_non_voter(pod, observed) && list.is_some_and(|it| it.voters().count() >= 3)
}

/// The command that promotes a server. It uses the Raft ID, which can differ from the pod's name.
pub(crate) fn promotion(pod: &PodName, members: Option<&Membership>) -> NextStep {
    let peer = members.and_then(|members| members.peer(pod));
    let id = peer.map_or(pod.as_str(), |peer| &peer.id);
    // bao reads a value that starts with @ from a file, unless it is escaped.
    let escape = if id.starts_with('@') { "\\" } else { "" };
    let command = Command::new("bao", "write sys/storage/raft/promote");
    NextStep::run(
        format!("To promote {pod} to a voter"),
        command.arg(format!("server_id={escape}{id}")),
    )
}

/// The command that removes a server from Raft.
pub(crate) fn removal(id: &str) -> Command {
    let command = Command::new("bao", "operator raft remove-peer");
    command.args(id.starts_with('-').then_some("--")).arg(id)
}

/// Whether a Raft node ID has the form of those that a server generates and keeps on its volume.
pub(crate) fn is_generated_id(id: &str) -> bool {
    id.split('-').map(str::len).eq([8, 4, 4, 4, 12])
}

/// Whether a Raft address, with its port, can be reached only from the server itself.
pub(crate) fn is_loopback(address: &str) -> bool {
    ["127.", "localhost:", "[::1]"]
        .iter()
        .any(|it| address.trim_start_matches("https://").starts_with(it))
}

/// The member whose address only that server itself can reach. Any other leader would send that member's
/// entries to itself, and step down.
pub(crate) fn at_loopback(list: &Membership) -> Option<&Peer> {
    list.peers.iter().find(|it| is_loopback(&it.address))
}
