//! Whether quorum is lost, and which server a recovery may continue from.

use super::{View, advice, checks, held_back, joined, new_volume, uncompared};
use crate::{
    decide::{
        assessment::{is_lost, ways_to_keep},
        facts::{absent_servers, cluster_ids, leadership, unreached},
        run_choice::Refusal,
        safety::irreversible,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::ProblemId,
        names::{ClusterRef, PodName},
        repair::{Goal, Repair},
    },
};

const CHECK_CONNECTION: &str = "Check the connection to the other pods, or try another value of \
                                --connect. If their node is off, wait until Kubernetes marks them \
                                as not Ready";

/// Refuses a quorum recovery if the cluster has a leader, or may have one that baoctl cannot reach.
pub(super) fn check_lost(view: &View) -> Result<(), Refusal> {
    match leadership::claimants(&view.observed).next() {
        Some(leader) => Err(Refusal::new(format!(
            "{} is the leader, so quorum is not lost",
            leader.pod.name
        ))),
        None => check_reached(view),
    }
}

fn check_reached(view: &View) -> Result<(), Refusal> {
    match unreached::possible_quorum(&view.observed) {
        Some(why) => {
            Err(Refusal::new(format!("quorum may not be lost: {why}")).hint(CHECK_CONNECTION))
        }
        None => Ok(()),
    }
}

/// Whether a leader could exist that baoctl does not see. It cannot if every other member that the
/// survivor lists is known to have no usable data.
pub(crate) fn may_have_unseen_leader(repair: &Repair, view: &View) -> bool {
    let is_ruled_out = |pod: &PodName| {
        repair.recovers(pod)
            || matches!(
                view.condition(pod),
                Some(ProblemId::Empty | ProblemId::CorruptData)
            )
    };
    repair.survivor_index.is_some()
        && !view.list().is_some_and(|list| {
            list.peers
                .iter()
                .all(|it| it.pod.as_ref().is_some_and(is_ruled_out))
        })
}

/// Refuses a quorum recovery if the survivor has received entries since the plan was made.
pub(crate) fn check_standstill(repair: &Repair, view: &View) -> Result<(), Refusal> {
    let Goal::Quorum { survivor, .. } = &repair.goal else {
        return Ok(());
    };
    match repair.survivor_index.zip(view.last_index(survivor)) {
        Some((before, now)) if now > before => Err(Refusal::new(format!(
            "the Raft index of {survivor} has advanced from {before} to {now}, so the cluster has \
             had a leader"
        ))
        .hint(CHECK_CONNECTION)),
        _ => Ok(()),
    }
}

/// Builds the error for `repair quorum` without `--survivor`, the flag that names the server whose
/// data is kept. The error suggests a suitable server if there is one, but baoctl leaves the choice
/// to the user.
pub(crate) fn survivor_choice(view: &View, cluster: &ClusterRef) -> Refusal {
    if let Err(refusal) = checks::uses_raft(view) {
        return refusal;
    }
    if view.whole.original_id.is_none() && cluster_ids::groups(&view.observed).len() > 1 {
        return Refusal::new("it is unknown which servers have the original data")
            .steps(ways_to_keep(&view.observed));
    }
    let status = Command::baoctl("status", cluster);
    let mut leaders = leadership::claimants(&view.observed).map(|it| &it.pod.name);
    let has_our_data = |pod: &PodName| {
        !matches!(
            view.condition(pod),
            Some(ProblemId::SeveralClusters | ProblemId::Empty)
        )
    };
    if let Some(leader) = leaders.find(|it| has_our_data(it)) {
        let refusal = Refusal::new(format!("{leader} is the leader, so quorum is not lost"))
            .steps(view.remedies())
            .run("To see the problems", status);
        let is_damaged = |pod: &PodName| is_lost(view.condition(pod));
        let mut damaged: Vec<PodName> =
            view.observed.possible_voters().filter(is_damaged).collect();
        if damaged.is_empty() {
            damaged.push(PodName("POD".to_owned()));
        }
        return damaged.into_iter().fold(refusal, |refusal, pod| {
            let command = Goal::Member { pod: pod.clone() }.command(cluster, "");
            let step = new_volume::with_nodes_off(command.clone(), &[pod], view);
            refusal
                .steps([step
                    .unwrap_or_else(|| NextStep::run("To replace a server that is down", command))])
        });
    }
    if let Err(refusal) = check_reached(view) {
        return refusal;
    }
    let voters: Vec<PodName> = view.observed.possible_voters().collect();
    let candidates = voters
        .iter()
        .filter(|pod| view.index(pod).is_some() && has_our_data(pod));
    // Prefer the highest index. On a tie, prefer the oldest version that can still lead, which
    // keeps a rollback possible.
    let rank = |pod: &&PodName| {
        let observed = &view.observed;
        let version = view.health(pod).and_then(|it| it.version.as_ref());
        let newer = observed
            .recorded_run()
            .zip(version)
            .and_then(|(run, it)| irreversible::find_lockout(it, run, observed));
        (
            (view.index(pod), view.last_index(pod)),
            newer.is_none(),
            std::cmp::Reverse(version),
        )
    };
    let Some(survivor) = candidates.max_by_key(rank).cloned() else {
        return no_survivor(view, cluster);
    };
    if let Some(pod) = uncompared::unexplained(view) {
        return Refusal::new(format!(
            "{pod} is down, but nothing shows that its data is lost, and that data may be newer"
        ))
        .steps(view.remedies())
        .run(format!("Fix {pod} first. To see the evidence"), status)
        .hint(
            "Only if it cannot return, name the survivor with --survivor, and the other voters \
             with --lost",
        );
    }
    suggest(survivor, view, cluster)
}

/// Suggests a recovery from `survivor`, after the steps that could make it unnecessary.
fn suggest(survivor: PodName, view: &View, cluster: &ClusterRef) -> Refusal {
    let voters: Vec<PodName> = view.observed.possible_voters().collect();
    let description = format!(
        "{survivor} has the highest index. To continue with its data, and set that of the others \
         aside"
    );
    let awaits_keys = |pod: &&PodName| {
        view.condition(pod) == Some(ProblemId::Sealed) && !view.has_temporary_shares(pod)
    };
    let sealed = joined(voters.iter().filter(awaits_keys));
    let unseal = (!sealed.is_empty()).then(|| {
        NextStep::note(format!(
            "First unseal {sealed}, which can bring the quorum back"
        ))
    });
    let start = voters
        .iter()
        .any(|pod| view.is_withheld(pod))
        .then(|| held_back::remedy(cluster));
    // The flag would also waive the check of the key.
    let consent =
        (uncompared::exist(view) && view.replaced_key.is_none()).then_some("--accept-data-loss");
    let key = view.replaced_key.as_ref().map(|key| {
        NextStep::note(format!(
            "First check that {key} has the key that {survivor} started with. It has changed \
             since, so {survivor} may not unseal again"
        ))
    });
    let lost: Vec<PodName> = voters.into_iter().filter(|pod| *pod != survivor).collect();
    let is_blocked = |pod: &&PodName| view.condition(pod) == Some(ProblemId::Blocked);
    let blocked: Vec<PodName> = lost.iter().filter(is_blocked).cloned().collect();
    let command = Goal::Quorum {
        survivor,
        lost: lost.clone(),
    }
    .command(cluster, "")
    .args(consent);
    let recovery = match new_volume::with_nodes_off(command.clone(), &lost, view) {
        Some(step) => NextStep {
            description: format!("{description}. {}", step.description),
            ..step
        },
        None => NextStep::run(description, command),
    };
    Refusal::usage("name the survivor with --survivor, and the other voters with --lost")
        .steps(view.remedies())
        .steps(Vec::from_iter(start))
        .steps(Vec::from_iter(unseal))
        .steps(Vec::from_iter(key))
        .steps(Vec::from_iter(left_by_cancellation(&blocked, cluster)))
        .hint(
            "Recover only if the other voters cannot return. A former leader can have the highest \
             index and still lack writes",
        )
        .steps([recovery])
}

/// Suggests a restore only if every volume is known to lack usable data.
fn no_survivor(view: &View, cluster: &ClusterRef) -> Refusal {
    let refusal = Refusal::new("no server is unsealed and has data, so none can be the survivor")
        .steps(view.remedies());
    let is_lost = |pod: &PodName| {
        matches!(
            view.condition(pod),
            Some(ProblemId::Empty | ProblemId::CorruptData | ProblemId::Blocked)
        ) || view.has_temporary_shares(pod)
            || view.observed.pod(pod).is_none() && view.lacks_data_claim(pod)
    };
    let Some(pod) = view.observed.possible_voters().find(|pod| !is_lost(pod)) else {
        if !refusal.next_steps.is_empty() {
            return refusal;
        }
        // The members in a log can be outdated, so they rule out no claim here.
        let scale = absent_servers::scale_back(&view.observed, &view.inventory, None);
        let others: Vec<NextStep> = scale.into_iter().chain(set_aside(view, cluster)).collect();
        let description = if others.is_empty() {
            "No server has usable data. To restore a snapshot"
        } else {
            "Only if your data is not there, restore a snapshot"
        };
        let restore = Command::baoctl("restore", cluster).words("FILE --reinitialize");
        return refusal.steps(others).run(description, restore);
    };
    let is_away = |pod: PodName| {
        is_lost(&pod)
            || matches!(
                view.condition(&pod),
                Some(ProblemId::NodeLost | ProblemId::VolumeUnavailable)
            )
    };
    if view.observed.possible_voters().all(is_away) {
        return refusal.hint(format!(
            "Bring the node or volume of {pod} back. If none can return, keep these claims, and \
             restore a snapshot into a new release"
        ));
    }
    match held_back::reason(&pod, &view.observed) {
        Some(why) => refusal.hint(why).steps([held_back::remedy(cluster)]),
        None => refusal.run(
            format!("{pod} may have intact data, so start and unseal it first. To see its problem"),
            Command::baoctl("status", cluster),
        ),
    }
}

/// Points to the data that a cancelled repair may have left on the volumes. It can be newer than any
/// snapshot.
fn set_aside(view: &View, cluster: &ClusterRef) -> Vec<NextStep> {
    let mut steps = Vec::new();
    let mut emptied = Vec::new();
    for pod in view.observed.possible_voters() {
        let is_temporary = view.has_temporary_shares(&pod);
        if is_temporary && view.is_sealed(&pod) {
            steps.push(NextStep::note(format!(
                "First try your unseal keys on {pod}, because it may have received the snapshot"
            )));
        }
        let is_emptied = matches!(
            view.condition(&pod),
            Some(ProblemId::Empty | ProblemId::Blocked)
        );
        match checks::volume(&pod, view) {
            Ok(volume) if is_temporary => {
                steps.extend(advice::return_from_temporary(cluster, &volume));
            }
            _ if is_temporary || is_emptied => emptied.push(pod),
            _ => {}
        }
    }
    steps.extend(left_by_cancellation(&emptied, cluster));
    steps
}

fn left_by_cancellation(pods: &[PodName], cluster: &ClusterRef) -> Option<NextStep> {
    (!pods.is_empty()).then(|| {
        NextStep::note(format!(
            "If you have cancelled a repair, your newest data can be in its backup, by default \
             {}-before-ID.snap, or in a directory baoctl-ID in the Raft path of {}",
            cluster.name,
            joined(pods)
        ))
    })
}
