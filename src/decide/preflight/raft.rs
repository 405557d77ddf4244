//! Checks of the Raft cluster.

use super::{Preflight, Problems, evaluate_fact, per_pod};
use crate::{
    decide::{
        facts::{downtime, leadership, members},
        safety::{gates, quorum},
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        kubernetes::workload::{Pod, Workload},
        names::PodName,
        observation::Observation,
        run::blocker::Blocker,
        server::{
            node::NodeView,
            raft::{self, Membership, may_lose_voter},
        },
    },
};

/// How many entries a standby may lag behind the leader. Its index and the leader's are read up to
/// a second apart, so this tolerates 1,000 writes per second.
const LAG: u64 = 1000;

pub(super) fn one_leader(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftOneLeader;
    let problems = &Problems::new(preflight);
    match leadership::leader(&preflight.survey.observed) {
        Ok(leader) => Finding::pass(ID, leader.pod.pod.name.to_string()),
        Err(blocker @ Blocker::Unseen { .. }) => Finding::unknown(ID, blocker.to_string()),
        Err(Blocker::NoLeader) if unheard(&preflight.survey.observed).next().is_some() => {
            let unheard = no_response(&preflight.survey.observed);
            Finding::unknown(ID, format!("{}, and {unheard}", Blocker::NoLeader))
        }
        Err(blocker) => problems.fail_or(ID, || {
            Finding::fail(ID, blocker.to_string())
                .remedy("An election may be in progress, so try again")
        }),
    }
}

/// The Ready pods whose servers did not respond, with the reason. They may or may not be serving.
fn unheard(observed: &Observation) -> impl Iterator<Item = (String, String)> {
    let voters = observed.voters.known().into_iter();
    voters
        .flat_map(|workload| &workload.pods)
        .filter_map(|pod| {
            let node = observed.node(&pod.pod.name)?;
            if !pod.ready {
                return None;
            }
            let why = node.health.unknown()?;
            Some((pod.pod.name.to_string(), why.to_owned()))
        })
}

fn no_response(observed: &Observation) -> String {
    let errors = per_pod::merged(unheard(observed)).unwrap_or_default();
    format!("baoctl cannot reach {errors}")
}

pub(super) fn addresses(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftAddresses;
    let problems = &Problems::new(preflight);
    let observed = &preflight.survey.observed;
    evaluate_fact(ID, "the StatefulSet", &observed.voters, |workload| {
        let foreign: Vec<&str> = workload
            .pods
            .iter()
            .filter_map(|pod| observed.node(&pod.pod.name)?.leader.known())
            .filter(|answer| leadership::pod_named_by(answer, observed).is_none())
            .filter_map(|answer| {
                answer
                    .leader_cluster_address
                    .as_ref()
                    .or(answer.leader_address.as_ref())
            })
            .map(String::as_str)
            .collect();
        // Standbys keep reporting a deleted pod as the leader until another is elected.
        if !foreign.is_empty() && !observed.nodes.values().any(NodeView::is_active) {
            let gone = foreign.join(", ");
            return Finding::unknown(
                ID,
                format!("no pod is the leader, and the standbys still report {gone} as the leader"),
            );
        }
        if !foreign.is_empty() {
            let foreign = foreign.join(", ");
            let message = format!(
                "the leader is advertised as {foreign}, which does not match any pod of the \
                 cluster"
            );
            return problems.fail_or(ID, || {
                Finding::fail(ID, message).remedy("Set cluster_addr to each pod's own DNS name")
            });
        }
        let loopback: Vec<&str> = observed
            .membership
            .known()
            .into_iter()
            .flat_map(|membership| &membership.peers)
            .map(|peer| peer.address.as_str())
            .filter(|address| members::is_loopback(address))
            .collect();
        if loopback.is_empty() {
            short_lived(preflight, problems, workload)
                .or_else(|| problems.stop_new_run(ID))
                .unwrap_or_else(|| Finding::pass(ID, "each address matches its pod"))
        } else {
            problems.fail_or(ID, || {
                Finding::fail(
                    ID,
                    format!(
                        "these Raft addresses are loopback addresses: {}",
                        loopback.join(", ")
                    ),
                )
            })
        }
    })
}

/// Reports the servers that are still to be replaced and whose Raft address is a pod IP. Raft never
/// updates a member's address, so the leader cannot reach a server that restarts with another IP. A
/// single server needs no address.
fn short_lived(
    preflight: &Preflight<'_>,
    problems: &Problems,
    workload: &Workload,
) -> Option<Finding> {
    const ID: CheckId = CheckId::RaftAddresses;
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    if workload.replicas < 2 || !run.kind().replaces_pods() {
        return None;
    }
    let replaced = workload
        .pods
        .iter()
        .filter(|pod| !gates::is_new(pod, workload, run));
    let found = replaced.filter_map(|pod| {
        Some(format!(
            "{} ({})",
            pod.pod.name,
            members::address_by_ip(pod, observed)?
        ))
    });
    let found: Vec<String> = found.collect();
    if found.is_empty() {
        return None;
    }
    let message = format!(
        "Raft reaches these servers by their pod IP: {}",
        found.join(", ")
    );
    if preflight
        .survey
        .servers()
        .iter()
        .any(|it| it.uses_host_network)
    {
        let message = format!("{message}; a pod that moves to another node is cut off");
        return problems
            .stop_new_run(ID)
            .or_else(|| Some(Finding::warn(ID, message)));
    }
    if let Some(finding) = problems.finding(ID, Verdict::Fail) {
        return Some(finding);
    }
    let finding = Finding::fail(
        ID,
        format!("{message}; a new pod gets another IP, and is cut off"),
    );
    Some(finding.steps([
        NextStep::note(
            "Set cluster_addr to the pod's DNS name. In the Helm chart, remove \
             server.ha.clusterAddr",
        ),
        NextStep::note(
            "Raft keeps the old addresses, so each server must then join again. Save a snapshot \
             first. Then, for one standby at a time, and only while all other voters are healthy: \
             remove it with `bao operator raft remove-peer`, delete its volume claim and its pod, \
             which deletes its copy of the data, and wait until it is a voter. Before the \
             leader's turn, run `bao operator step-down`",
        ),
        NextStep::note(format!(
            "If your pods keep their IP addresses, pass --ignore-check {ID}"
        )),
    ]))
}

pub(super) fn voters_are_pods(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftVotersArePods;
    let problems = &Problems::new(preflight);
    if preflight.resuming && preflight.run.kind().changes_membership() {
        return Finding::skipped(ID, "the run manages the voters during a blue/green upgrade");
    }
    listed(preflight, ID, |membership, workload| {
        compare(preflight, problems, membership, workload)
    })
}

/// Evaluates a check on the Raft configuration and the StatefulSet, if both could be read.
fn listed(
    preflight: &Preflight<'_>,
    id: CheckId,
    question: impl FnOnce(&Membership, &Workload) -> Finding,
) -> Finding {
    let observed = &preflight.survey.observed;
    evaluate_fact(
        id,
        "the Raft configuration",
        &observed.membership,
        |membership| {
            evaluate_fact(id, "the StatefulSet", &observed.voters, |workload| {
                question(membership, workload)
            })
        },
    )
}

fn compare(
    preflight: &Preflight<'_>,
    problems: &Problems,
    membership: &Membership,
    workload: &Workload,
) -> Finding {
    const ID: CheckId = CheckId::RaftVotersArePods;
    let is_spare = |name: &PodName| {
        preflight.run.kind().replaces_pods() && members::is_spare(name, &preflight.survey.observed)
    };
    let (spare, missing): (Vec<PodName>, Vec<PodName>) = workload
        .pod_names()
        .filter(|name| !problems.cures.contains(name))
        .filter(|name| !membership.peer(name).is_some_and(|peer| peer.voter))
        .partition(is_spare);
    if missing.is_empty() {
        if let Some(finding) = problems.permanent(ID) {
            return finding;
        }
        let voters = format!("{} voters", membership.voters().count());
        let spare: Vec<&str> = spare.iter().map(PodName::as_str).collect();
        return Finding::pass(
            ID,
            match spare.as_slice() {
                [] => voters,
                spare => format!(
                    "{voters}, and these permanent non-voters: {}",
                    spare.join(", ")
                ),
            },
        );
    }
    if let Some(finding) = problems.finding(ID, Verdict::Fail) {
        return finding;
    }
    let names: Vec<&str> = missing.iter().map(PodName::as_str).collect();
    Finding::fail(
        ID,
        format!("these pods are not Raft voters: {}", names.join(", ")),
    )
    .run(
        "To list the members",
        Command::new("bao", "operator raft list-peers"),
    )
}

/// Fails if a Raft voter has no pod. Such a voter counts towards quorum but never responds, so
/// waiting cannot help.
pub(super) fn no_orphaned_voters(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftNoStrangers;
    let problems = &Problems::new(preflight);
    listed(preflight, ID, |_, _| {
        problems
            .finding(ID, Verdict::Fail)
            .unwrap_or_else(|| Finding::pass(ID, "every Raft voter has a matching pod"))
    })
}

pub(super) fn quorum_margin(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftQuorumMargin;
    let observed = &preflight.survey.observed;
    evaluate_fact(ID, "the StatefulSet", &observed.voters, |workload| {
        // Prefer the Raft configuration, because a voter without a pod also counts.
        let voters = observed
            .membership
            .known()
            .map(|membership| membership.voters().count())
            .filter(|count| *count > 0)
            .unwrap_or(workload.replicas as usize);
        let is_unsealed = |pod: &&Pod| {
            let node = observed.node(&pod.pod.name);
            node.is_some_and(NodeView::is_unsealed)
        };
        // Count the serving voters from the Raft configuration, because during a blue/green upgrade
        // they can be in either StatefulSet.
        let serving = match observed.membership.known() {
            Some(members) if members.voters().next().is_some() => {
                quorum::alive(members, observed).count()
            }
            _ => workload.pods.iter().filter(is_unsealed).count(),
        };
        let needed = raft::quorum(voters);
        if voters == 1 {
            return Finding::skipped(ID, "one voter");
        }
        if (voters, serving) == (2, 2) && downtime::is_unavoidable(preflight.run) {
            return Finding::skipped(ID, "two voters; see workload.downtime");
        }
        if (voters, serving) == (2, 2)
            && workload.replicas == 2
            && preflight.run.kind().changes_membership()
        {
            return Finding::skipped(ID, "two voters, and blue/green restarts neither");
        }
        if may_lose_voter(voters, serving) {
            Finding::pass(
                ID,
                format!("{serving} of {voters} voters are serving, and quorum requires {needed}"),
            )
        } else if preflight.resuming {
            Finding::warn(
                ID,
                format!(
                    "{serving} of {voters} voters are serving, and quorum requires {needed}; the \
                     run waits for the others"
                ),
            )
        } else if may_lose_voter(voters, serving + unheard(observed).count()) {
            Finding::unknown(ID, no_response(observed))
        } else {
            Finding::fail(
                ID,
                format!(
                    "{serving} of {voters} voters are serving, and quorum requires {needed}, so \
                     no voter can be restarted"
                ),
            )
            .remedy(
                if serving == voters && voters >= workload.replicas as usize {
                    "Add a third voter before you upgrade"
                } else {
                    "Bring every voter back online before you upgrade"
                },
            )
        }
    })
}

pub(super) fn in_sync(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftInSync;
    let problems = &Problems::new(preflight);
    if let Some(finding) = problems.stop_new_run(ID) {
        return finding;
    }
    let observed = &preflight.survey.observed;
    let Ok(leader) = leadership::leader(observed) else {
        return Finding::unknown(ID, "there is no agreed leader to compare with");
    };
    let Some(committed) = leader
        .node
        .leader
        .known()
        .and_then(|answer| answer.committed_index)
    else {
        return Finding::unknown(ID, "the leader does not report its committed index");
    };
    let mut behind = Vec::new();
    let mut worst = 0;
    for (name, node) in &observed.nodes {
        match node.applied_index() {
            Some(applied) => {
                let lag = committed.saturating_sub(applied);
                worst = worst.max(lag);
                if lag > LAG {
                    behind.push(format!("{name} by {lag} entries"));
                }
            }
            None if preflight.resuming => {}
            None => {
                return Finding::unknown(ID, format!("{name} does not report its applied index"));
            }
        }
    }
    match (behind.is_empty(), preflight.resuming) {
        (true, _) => Finding::pass(
            ID,
            format!("committed index {committed}, maximum lag {worst}"),
        ),
        (false, true) => Finding::warn(
            ID,
            format!("these servers are behind the leader: {}", behind.join(", ")),
        ),
        (false, false) => Finding::fail(
            ID,
            format!("these servers are behind the leader: {}", behind.join(", ")),
        )
        .remedy("Wait for the servers to catch up"),
    }
}
