//! Whether the addresses that Raft lists still lead to the servers.

use super::{clusters::joined, servers::Context};
use crate::{
    decide::facts::{leadership, members},
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Problem, ProblemId},
        names::PodName,
        repair::Goal,
        server::raft::{Membership, quorum},
    },
};

/// `logged` is the list of members in the servers' logs.
pub(super) fn problem(context: Context<'_>, logged: Option<&Membership>) -> Option<Problem> {
    context
        .observed
        .voters
        .known()
        .filter(|it| it.replicas > 1)?;
    missing_service(context, logged).or_else(|| former_pod_ips(context, logged?))
}

/// Open connections outlive the Service's DNS records, so nothing fails until a server restarts.
fn missing_service(context: Context<'_>, logged: Option<&Membership>) -> Option<Problem> {
    let Context { observed, evidence } = context;
    let cluster = observed.cluster.known()?;
    let services = evidence.services.known()?;
    let name = cluster.headless_service();
    let listed = observed
        .membership
        .known()
        .into_iter()
        .chain(logged)
        .flat_map(|it| &it.peers)
        .map(|it| &it.address);
    let named = observed
        .nodes
        .values()
        .filter_map(|it| it.leader.known()?.leader_cluster_address.as_ref());
    // The host is POD.SERVICE, possibly followed by a domain.
    listed
        .chain(named)
        .find(|it| it.trim_start_matches("https://").split(['.', ':']).nth(1) == Some(name))?;
    let fault = match services.iter().find(|it| it.name == *name) {
        None => "does not exist".to_owned(),
        Some(service) => {
            // A selector can change together with the template, and the new pods then match it.
            let set = observed.voters.known()?;
            let current = set
                .pods
                .iter()
                .filter(|it| it.revision == set.update_revision);
            let omitted: Vec<&PodName> = current
                .filter(|it| !service.selects(&it.labels))
                .map(|it| &it.pod.name)
                .collect();
            omitted.first()?;
            format!("does not select {}", joined(&omitted))
        }
    };
    let message = format!(
        "the headless Service {name} {fault}, so the others cannot reach a server that restarts"
    );
    let restore = if cluster.has_user_template() {
        context.apply_values(
            "Restart no pod. To restore the Service, take the current values of the Helm release",
        )
    } else {
        NextStep::note(
            "Restart no pod. The operator restores the Service, unless it is stopped or paused. \
             During a run, create the Service again yourself",
        )
    };
    Some(Problem::new(ProblemId::ServiceMissing, message).steps([restore]))
}

/// Without a leader, nothing can update the addresses, so only a recovery helps.
fn former_pod_ips(context: Context<'_>, logged: &Membership) -> Option<Problem> {
    let observed = context.observed;
    let cluster = observed.cluster.known()?;
    let set = observed.voters.known()?;
    // An address that no pod has could belong to a Service, unless the servers advertise their pod IPs.
    context.evidence.servers().iter().find(|server| {
        let address = server
            .running
            .as_ref()
            .and_then(|it| it.cluster_address.as_deref());
        address.is_some_and(|it| it.contains("//POD_IP:"))
    })?;
    let addresses = logged.voters().map(|it| it.address.as_str());
    let former: Vec<&str> = addresses
        .filter(|it| {
            members::ip_of(it).is_some() && !set.pods.iter().any(|pod| members::has_ip(pod, it))
        })
        .collect();
    let voters = logged.voters().count();
    let all_respond = set.pod_names().all(|it| context.responds(&it));
    (all_respond && !leadership::is_claimed(observed) && voters - former.len() < quorum(voters))
        .then(|| {
            let message = format!(
                "Raft lists its voters at pod IPs that they no longer have: {}",
                former.join(", ")
            );
            Problem::new(ProblemId::StaleAddress, message).steps([
                context.apply_values(
                    "To use the pods' DNS names, remove server.ha.clusterAddr from your values",
                ),
                // A recovery restarts the survivor in its pod, where it would keep its address.
                NextStep::run(
                    "If the values keep the running version, recreate the pods",
                    context.kubectl("delete pod").args(set.pod_names()),
                ),
                NextStep::run(
                    "Then rebuild the list of members, which needs --accept-data-loss because \
                     they all run. To see what each server has",
                    Command::baoctl("repair quorum", &cluster.reference),
                ),
            ])
        })
}

/// Raft keeps the address with which a server was initialized, whatever its configuration says later.
pub(super) fn loopback(context: Context<'_>, logged: Option<&Membership>) -> Option<Problem> {
    let observed = context.observed;
    let cluster = &observed.cluster.known()?.reference;
    let peer = members::at_loopback(observed.membership.known().or(logged)?)?;
    let name = peer.pod.as_ref().map_or(peer.id.as_str(), PodName::as_str);
    let message = format!(
        "Raft lists {name} at {}, where no other server can reach it",
        peer.address
    );
    let mut configured = context
        .evidence
        .servers()
        .iter()
        .filter_map(|it| it.next.cluster_address.as_deref());
    let values = configured.any(members::is_loopback).then(|| {
        context.apply_values(
            "To use the pods' DNS names, remove server.ha.clusterAddr from your values",
        )
    });
    let leader = leadership::sole_claimant(observed).map(|it| &it.pod.name);
    let repair = match (&peer.pod, leader) {
        (Some(pod), Some(leader)) if pod == leader => {
            let lost: Vec<PodName> = observed.possible_voters().filter(|it| it != pod).collect();
            let effect = if lost.is_empty() {
                "restarts the server"
            } else {
                "restarts the server and rebuilds the others from it. Do not move the leadership \
                 before that"
            };
            NextStep::run(
                format!("To store its configured cluster address, which {effect}"),
                Goal::Quorum {
                    survivor: pod.clone(),
                    lost,
                }
                .command(cluster, ""),
            )
        }
        // Any other leader sends entries to itself at that address, and so deposes itself at once.
        _ => NextStep::run(
            "Rebuild the list of members, which needs --accept-data-loss if they all run. To see \
             what each server has",
            Command::baoctl("repair quorum", cluster),
        ),
    };
    Some(
        Problem::new(ProblemId::LoopbackAddress, message)
            .steps(values)
            .steps([repair]),
    )
}
