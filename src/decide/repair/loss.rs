//! The losses that the confirmed plan does not cover. Each needs `--accept-data-loss`.

use super::{
    View, joined, steps, survivor,
    temporary::{self, Data},
    uncompared,
};
use crate::{
    decide::{
        facts::{held_back, unreached},
        run_choice::Refusal,
    },
    model::{
        assessment::ProblemId,
        names::{ClusterRef, PodName},
        repair::{ClaimState, Goal, Repair, Step},
        server::raft::quorum,
    },
};

/// Data that may leave the live cluster.
pub(super) struct Loss {
    pub(super) why: String,
    /// How to avoid the loss.
    pub(super) remedy: Option<String>,
    /// The record to continue with once the user has accepted the loss, if the plan must change.
    /// Only the start of a command accepts such a loss, so that one flag cannot cover a second one.
    pub(super) replanned: Option<Repair>,
}

impl Loss {
    pub(super) fn new(why: String) -> Self {
        Self {
            why,
            remedy: None,
            replanned: None,
        }
    }

    pub(super) fn remedy(self, remedy: impl Into<String>) -> Self {
        Self {
            remedy: Some(remedy.into()),
            ..self
        }
    }

    fn replanned(self, repair: Repair) -> Self {
        Self {
            replanned: Some(repair),
            ..self
        }
    }

    pub(super) fn refusal(self) -> Refusal {
        self.remedy
            .into_iter()
            .fold(Refusal::new(self.why), Refusal::hint)
    }

    /// The refusal to continue `repair`, with the command that accepts the loss.
    pub(super) fn halt(self, repair: &Repair, cluster: &ClusterRef) -> Refusal {
        let command = repair.command(cluster).arg("--accept-data-loss");
        self.refusal().run(
            "Only to give up that data, of which baoctl keeps a copy",
            command,
        )
    }
}

/// Returns what the current step of a repair would lose.
pub(super) fn pending(repair: &Repair, view: &View) -> Option<Loss> {
    let follows_discard = matches!(repair.completed().last(), Some(Step::Discard { .. }));
    match repair.step()? {
        Step::Discard { pod } | Step::Renew { pod, .. } if repair.goal == Goal::Cancel => {
            by_discarding(pod, repair, view).or_else(|| by_discarding_unread(pod, repair, view))
        }
        Step::Discard { pod } => by_discarding(pod, repair, view),
        // A server keeps its files open, and accepts writes until its pod is deleted.
        Step::Replace { pods } if follows_discard => {
            let is_up = |pod: &&PodName| {
                (view.responds(pod) || view.is_unreached(pod))
                    && view.observed.pod(pod).is_some_and(|it| !it.terminating)
            };
            pods.iter()
                .filter(is_up)
                .find_map(|pod| by_discarding(pod, repair, view))
        }
        Step::Bootstrap { pod } => {
            let is_undecidable = repair.marker.is_some()
                && !temporary::is_recognizable(repair)
                && view.responds(pod);
            let loss = match temporary::data(pod, repair, view) {
                Data::Foreign => initialized_by_another(pod),
                Data::Unknown if is_undecidable => may_have_served(pod),
                _ => return None,
            };
            Some(loss.replanned(temporary::emptied(pod, repair, view)))
        }
        Step::Join { pod, .. } if view.foreign.contains(pod) => {
            Some(initialized_by_another(pod).replanned(repair.preceded_by(steps::rejoin(pod))))
        }
        _ => by_recovering(repair, view).or_else(|| by_uploading_again(repair, view)),
    }
}

fn by_discarding(pod: &PodName, repair: &Repair, view: &View) -> Option<Loss> {
    let Some(first) = repair.temporary_server() else {
        return view
            .foreign
            .contains(pod)
            .then(|| initialized_by_another(pod));
    };
    // The other servers are discarded while they start, so only a Ready one counts.
    let may_serve = view.observed.pod(pod).is_some_and(|it| {
        !it.terminating
            && !unreached::is_starting(it, &view.observed)
            && (pod == first || it.ready && repair.was_never_blocked(pod))
    });
    if may_serve && view.is_unreached(pod) {
        let why =
            format!("{pod} does not respond but may be running, so clients may have written to it");
        return Some(Loss::new(why).remedy(format!(
            "If {pod} is starting, run this command again. Otherwise, check its node and the \
             connection to it"
        )));
    }
    if pod != first && !view.is_unsealed(pod) {
        return None;
    }
    match temporary::data(pod, repair, view) {
        Data::Nothing | Data::Temporary => None,
        Data::Foreign => Some(initialized_by_another(pod)),
        Data::Restored | Data::Unknown => Some(may_have_served(pod)),
    }
}

/// What the cancellation of `--reinitialize` may lose on a server that was free to start empty, and is
/// now stopped, starting or sealed. It can have accepted writes in between.
fn by_discarding_unread(pod: &PodName, repair: &Repair, view: &View) -> Option<Loss> {
    let first = repair.temporary_server()?;
    if view.is_sealed(pod) {
        let shares = view.shares.get(pod)?;
        return (Some(*shares) != repair.temporary_shares).then(|| {
            Loss::new(format!(
                "{pod} is sealed, and has data that clients may have written to"
            ))
        });
    }
    let has_volume = view
        .claim(pod)
        .is_some_and(|it| it.state != ClaimState::Pending);
    // The log of a blocked server shows that only once it has exited. Until then, the record decides.
    let changes = repair
        .completed()
        .filter(|it| it.changes_files_of() == Some(pod));
    let is_still_blocked = !matches!(changes.last(), Some(Step::Unblock { .. }))
        && view
            .observed
            .pod(pod)
            .is_some_and(|it| it.restarts == 0 || unreached::is_starting(it, &view.observed));
    let could_start = if pod == first {
        !is_still_blocked
    } else {
        repair.was_never_blocked(pod) && has_volume
    };
    if !could_start || view.responds(pod) || view.condition(pod) == Some(ProblemId::Blocked) {
        return None;
    }
    let why = format!(
        "{pod} is stopped or starting, so baoctl cannot tell whether clients have written to it \
         since it was emptied"
    );
    Some(Loss::new(why).remedy(format!("Run this command again once {pod} responds")))
}

fn may_have_served(pod: &PodName) -> Loss {
    Loss::new(format!(
        "{pod} may have served the snapshot, and what clients wrote to it since would be lost"
    ))
}

fn initialized_by_another(pod: &PodName) -> Loss {
    Loss::new(format!(
        "another client has initialized {pod}, and may have written to that new cluster"
    ))
    .remedy(
        "Suspend the job, sidecar or hook that initializes empty servers. If it stores unseal \
         keys, recover the previous ones now, because the old data and its snapshots need them",
    )
}

/// What a quorum recovery would lose by stopping the other servers.
fn by_recovering(repair: &Repair, view: &View) -> Option<Loss> {
    let Goal::Quorum { survivor, lost } = &repair.goal else {
        return None;
    };
    let is_ahead = repair
        .remaining()
        .skip(1)
        .any(|it| matches!(it, Step::Recover { .. }));
    // If quorum has returned, the step itself fails, and no flag overrides that.
    if !is_ahead || !view.is_unsealed(survivor) || survivor::check_lost(view).is_err() {
        return None;
    }
    if let Err(refusal) = survivor::check_standstill(repair, view) {
        let loss = Loss::new(format!(
            "{}, and the other servers may have later writes",
            refusal.message
        ));
        return Some(loss.replanned(Repair {
            survivor_index: view.last_index(survivor),
            ..repair.clone()
        }));
    }
    let is_deleted = |name: &PodName| {
        let pod = view.observed.pod(name);
        repair
            .replacing
            .as_ref()
            .is_some_and(|old| pod.is_none_or(|it| it.terminating || !old.contains(&it.pod)))
    };
    // A blocked server's new pod appears to run for a moment, but cannot open the old data.
    let is_stopped = |pod: &PodName| {
        matches!(repair.step(), Some(Step::Replace { pods }) if pods.contains(pod))
            && is_deleted(pod)
            && !view.responds(pod)
    };
    let others: Vec<PodName> = lost.iter().filter(|it| !is_stopped(it)).cloned().collect();
    let losses = by_choosing(survivor, &others, repair.volumes.len(), view);
    losses
        .into_iter()
        .next()
        .filter(|_| !lost.iter().all(is_deleted))
}

/// What a restore into running servers would lose by repeating an upload whose outcome is unknown.
fn by_uploading_again(repair: &Repair, view: &View) -> Option<Loss> {
    let marker = repair.marker.as_ref()?;
    let leader = &view.leader()?.pod.name;
    let is_restore = matches!(repair.goal, Goal::Restore { .. }) && !repair.reinitializes();
    let is_unknown = !marker.is_applied && marker.expires <= view.observed.at;
    if !is_restore || !is_unknown || view.has_marker(leader)? {
        return None;
    }
    // Count the first upload as complete, so that the first backup remains the old data.
    let first = (!repair.has_uploaded()).then_some(Step::Upload);
    let past: Vec<Step> = repair.completed().cloned().chain(first).collect();
    let again = Repair {
        done: past.len(),
        steps: [past, steps::upload_steps(leader, view)].concat(),
        replacing: None,
        marker: None,
        ..repair.clone()
    };
    let why = "the marker has expired, so it is unknown whether the snapshot was restored. \
               Restoring it now would discard what clients wrote since the first attempt";
    let remedy = "Check which data the cluster serves. To keep that data, cancel the restore";
    Some(Loss::new(why.to_owned()).remedy(remedy).replanned(again))
}

/// The reasons to expect that the `lost` servers have data that the survivor lacks, or that they
/// can restore the quorum.
pub(super) fn by_choosing(
    survivor: &PodName,
    lost: &[PodName],
    voters: usize,
    view: &View,
) -> Vec<Loss> {
    let mut all: Vec<Loss> = lost
        .iter()
        .filter_map(|pod| compare(pod, survivor, view))
        .collect();
    let unsealed = 1 + lost.iter().filter(|pod| view.is_unsealed(pod)).count();
    if unsealed >= quorum(voters) {
        let why =
            format!("{unsealed} of {voters} voters are unsealed, which is enough for an election");
        all.push(
            Loss::new(why).remedy(
                "An election can take 20 seconds. If it takes longer, read the servers' logs",
            ),
        );
    }
    all
}

/// What the voters that baoctl cannot compare may hold. Only a new plan needs this: a server that
/// stays down receives no further writes.
pub(super) fn by_giving_up(survivor: &PodName, view: &View) -> Vec<Loss> {
    let pods = uncompared::pods(view);
    let mut all = Vec::new();
    if !pods.is_empty() {
        let loss = Loss::new(format!(
            "the data of {} may be intact, and newer than that of {survivor}",
            joined(&pods)
        ));
        let is_withheld = pods
            .iter()
            .any(|it| held_back::holder(it, &view.observed).is_some());
        all.push(if is_withheld {
            loss.remedy("Try `baoctl repair start` first")
        } else {
            loss
        });
    }
    all.extend(uncompared::outsiders(view).into_iter().map(|peer| {
        Loss::new(format!(
            "the voter {} at {} is not a pod of this StatefulSet, so baoctl can neither compare \
             nor stop it",
            peer.id, peer.address
        ))
        .remedy("Make sure that it never starts again with its data")
    }));
    all
}

fn compare(pod: &PodName, survivor: &PodName, view: &View) -> Option<Loss> {
    // Applied entries are committed, so they count first. A longer log alone can hold either
    // acknowledged writes or the uncommitted entries of a former leader.
    let applied = view.index(survivor);
    let log_end = view.last_index(survivor);
    let longer = view.last_index(pod).filter(|it| Some(*it) > log_end);
    let ahead = match view.index(pod) {
        other if other > applied => other,
        other => longer.filter(|_| other == applied),
    };
    Some(if let Some(ahead) = ahead {
        Loss::new(format!(
            "{pod} is at Raft index {ahead}, ahead of {survivor}"
        ))
        .remedy(format!("Name {pod} as the survivor"))
    } else if longer.is_some() {
        Loss::new(format!(
            "{pod} has applied less than {survivor} but has a longer log, so their logs may have \
             diverged"
        ))
    } else if view.is_sealed(pod) {
        Loss::new(format!("{pod} is sealed, so it may be ahead of {survivor}")).remedy(format!(
            "Unseal {pod}, which can also bring the quorum back"
        ))
    } else if view.is_unreached(pod) && view.lost_node(pod).is_none() {
        // A lost node needs `--node-off` instead.

        Loss::new(format!(
            "{pod} does not respond but may be running, so it may be ahead of {survivor}"
        ))
        .remedy(format!("Check the node of {pod}, and the connection to it"))
    } else {
        return None;
    })
}
