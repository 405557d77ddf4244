//! State accumulated across observations, such as each server's catch-up progress, how long
//! resources have been unchanged, and how long each wait has lasted.
//!
//! It is kept only in memory. A resumed run starts with an empty history, so it repeats its checks
//! and restarts its timeouts.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{
    broken::Broken, catch_up_progress::CatchUp, hook_seen::HookSeen, operator_idle::fingerprint,
};
pub use super::{
    caught_up::Reading,
    leader_since::LeaderSince,
    member_request::MemberRequest,
    outage_watch::OutageWatch,
    readiness::Readiness,
    recent_commits::Commits,
    refused_eviction::Refusal,
    render_window::RenderWindow,
    step_down::{StepDown, StepDownWatch},
    unpaused::Unpaused,
};
use crate::{
    decide::facts::{leadership, limits::STEP_DOWN_FORGOTTEN},
    model::{
        fact::Fact,
        kubernetes::service::Service,
        names::{PodName, PodRef, Pool},
        observation::Observation,
        run::{action::Action, blocker::Blocker, record::RunRecord},
        server::{
            node::NodeView,
            raft::{Identity, Membership},
        },
    },
};

/// What this process has observed and done so far.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent observations")]
pub struct History {
    /// The most recent agreed leader, and since when it has led.
    pub leader: Option<LeaderSince>,
    /// The most recent leader, and when it was last observed as leader.
    pub last_led: Option<(PodName, Duration)>,
    /// The last Raft configuration that an agreed leader reported. It serves as a fallback, because
    /// the configuration cannot be read without a leader. That happens during a loss of quorum, and
    /// for 14 to 370 ms in about half of the step-downs on real servers.
    pub members: Option<Membership>,
    /// The recently committed entries.
    pub commits: Commits,
    /// When the leader's committed index was last seen to change.
    pub last_commit_at: Duration,
    /// The readings that show whether each pod's server has caught up with the leader, by pod UID.
    pub readings: BTreeMap<String, Reading>,
    /// The progress of each pod that is still catching up, by UID.
    pub catch_ups: BTreeMap<String, CatchUp>,
    /// The last observed resource versions of the cluster resource and the StatefulSets, and the
    /// active Jobs.
    pub fingerprint: Vec<String>,
    /// When `fingerprint` last changed.
    pub still_since: Duration,
    /// When a pod last became Ready.
    pub readiness: Readiness,
    /// The current blockers, each with the time at which its wait began.
    pub waits: Vec<(Blocker, Duration)>,
    /// The step-downs that this process requested, oldest first.
    pub step_downs: Vec<StepDown>,
    /// The evidence needed to evict a leader whose step-down hangs.
    pub step_down_watch: StepDownWatch,
    /// The evidence that the cluster has no leader because the old version can no longer lead.
    pub stranded: OutageWatch,
    /// The pods that this process evicted or allowed a controller to replace, by UID, with the time
    /// at which it did so.
    pub released: BTreeMap<String, Duration>,
    /// The names of the pods that this process evicted or deleted, with one entry for each time.
    pub evicted: Vec<PodName>,
    /// The UIDs of the pods whose servers have shown that they can become active.
    pub could_lead: BTreeSet<String>,
    /// The UIDs of the pods whose latest probe showed that they cannot become active.
    pub could_not_lead: BTreeSet<String>,
    /// Set if another user or controller unpaused the operator while this process ran the upgrade.
    pub unpaused: Option<Unpaused>,
    /// Tracks whether this process has temporarily unpaused the operator to render the pod
    /// template, or to complete its record.
    pub rendering: RenderWindow,
    /// The latest refused eviction.
    pub refused: Option<Refusal>,
    /// The stored run record as the command first read it, or `None` if the caller did not provide
    /// it.
    pub record_before: Option<Fact<Option<RunRecord>>>,
    /// Whether this process has seen that the operator stopped working after the pause.
    pub operator_quiet: bool,
    /// Whether this process has stored its run record and, if the run requires it, paused the
    /// operator.
    pub begun: bool,
    /// The StatefulSets whose pod template this process has set to the target image.
    pub image_set: Vec<Pool>,
    /// The progress that this process last wrote to `status.upgrade`: the partition and the
    /// ordinals of the upgraded pods.
    pub published: Option<(u32, Vec<u32>)>,
    /// Whether the spec has declared the run's target since this process began the run.
    pub was_declared: bool,
    /// Whether this process has sent the write that removes the run record.
    pub is_leaving: bool,
    /// Whether this process has written the final status.
    pub completed: bool,
    /// The pods that are failing to start.
    pub broken: Broken,
    /// The latest membership change that this process requested for each pod.
    pub members_asked: BTreeMap<PodName, MemberRequest>,
    /// Whether the pre-promotion hook's Job had already failed when this process first observed it.
    pub hook: HookSeen,
    /// The Raft node ID of each new server, by pod UID; `None` if it could not be determined.
    pub identities: BTreeMap<String, Option<Identity>>,
    /// The result of the latest read of the Services, if the run checks any.
    pub services: Option<Fact<Vec<Service>>>,
    /// Whether this process was refused a change to the servers' Role that the run can do without.
    pub is_role_refused: bool,
    /// The number of leader changes observed.
    pub leader_moves: u32,
}

impl History {
    /// Updates the history with one observation.
    pub fn observe(&mut self, observed: &Observation, now: Duration) {
        self.observe_leader(observed, now);
        self.stranded.observe(observed, now);
        self.readiness.observe(observed, now);
        if let Some(members) = observed.membership.known()
            && self.members.as_ref() != Some(members)
        {
            self.members = Some(members.clone());
        }
        let committed = |history: &Self| history.commits.last.map(|(index, _)| index);
        let before = committed(self);
        self.observe_indexes(observed, now);
        if committed(self) != before {
            self.last_commit_at = now;
        }
        if observed
            .cluster
            .known()
            .is_some_and(|it| self.rendering.observe(it))
        {
            // The operator was just paused again after rendering the template. Wait for it to
            // finish its reconciliation. Also write `status.upgrade` again, to remove the failure
            // that baoctl put there to keep the operator from replacing pods.
            (self.operator_quiet, self.published) = (false, None);
        }
        // If someone else unpaused the operator, remember that even after it is paused again. The
        // effects of what the operator did meanwhile may appear only later.
        if self.begun && self.unpaused.is_none() && !self.rendering.is_open() {
            self.unpaused = Unpaused::seen(observed);
        }
        self.hook.observe(&observed.hook);
        let fingerprint = fingerprint(observed);
        if fingerprint != self.fingerprint {
            self.fingerprint = fingerprint;
            self.still_since = now;
        }
    }

    fn observe_leader(&mut self, observed: &Observation, now: Duration) {
        if let Some(step_down) = self.step_downs.last_mut() {
            let node = observed.node(&step_down.node.name);
            let answer = node.and_then(|node| node.leader.known());
            step_down.left |= answer.is_some_and(|answer| !answer.is_self);
            self.step_down_watch.observe(&step_down.node, observed, now);
        }
        let Ok(leader) = leadership::leader(observed) else {
            return;
        };
        let pod = leader.pod.pod.clone();
        let same = self
            .leader
            .as_ref()
            .is_some_and(|leader_since| leader_since.pod == pod);
        let by_its_clock = self
            .leader
            .as_ref()
            .is_some_and(|leader_since| leader_since.has_begun_again(&leader));
        let has_left = self
            .pending_step_down()
            .is_some_and(|step_down| step_down.left && step_down.node == pod);
        let renewed = same && (has_left || by_its_clock);
        // A server that still responds as leader long after accepting a step-down has dropped the
        // request. One that is still stepping down would not respond.
        if let Some(step_down) = self.step_downs.last_mut()
            && !step_down.settled
            && step_down.node == pod
            && now.saturating_sub(step_down.at) > STEP_DOWN_FORGOTTEN
        {
            step_down.settled = true;
        }
        if !same || renewed {
            let witnessed = self.leader.is_some();
            if witnessed {
                self.leader_moves += 1;
            }
            if let Some(step_down) = self.step_downs.last_mut() {
                (step_down.left, step_down.settled) = (true, true);
            }
            self.leader = Some(LeaderSince::seen(&leader, now, witnessed));
        } else if let Some(leader_since) = &mut self.leader {
            leader_since.seen_again(&leader);
        }
        self.last_led = Some((leader.pod.pod.name.clone(), now));
    }

    fn observe_indexes(&mut self, observed: &Observation, now: Duration) {
        let pods = || observed.workloads().flat_map(|workload| &workload.pods);
        self.broken.observe(pods(), now);
        let committed = leadership::leader(observed)
            .ok()
            .and_then(|leader| leader.node.leader.known()?.committed_index);
        self.commits.look(committed, now);
        let mut seen = BTreeMap::new();
        let mut before = std::mem::take(&mut self.catch_ups);
        for pod in pods() {
            let mut reading = self.readings.remove(&pod.pod.uid).unwrap_or_default();
            let node = observed.node(&pod.pod.name);
            match node.and_then(|node| node.applied_index().filter(|_| node.is_unsealed())) {
                Some(applied) => reading.note(applied, committed, now),
                // A server that does not respond may be restarting, so reset its readings.
                None => reading = Reading::default(),
            }
            let applied = node.and_then(NodeView::applied_index);
            if let (Some(applied), Some(committed)) = (applied, committed)
                && reading.count < 2
            {
                let lag = committed.saturating_sub(applied);
                let known = before.remove(&pod.pod.uid);
                let mut catch_up = known.unwrap_or_else(|| CatchUp::begin(lag, now));
                catch_up.observe(lag, now);
                self.catch_ups.insert(pod.pod.uid.clone(), catch_up);
            } else if reading.count < 2 {
                // A server that falls silent and returns has made no progress.
                self.catch_ups.extend(before.remove_entry(&pod.pod.uid));
            }
            seen.insert(pod.pod.uid.clone(), reading);
        }
        self.readings = seen;
    }

    /// How many times (at most 2) this pod's server was observed to have caught up, and the index
    /// that it must apply for the next observation to count.
    #[must_use]
    pub fn readings(&self, pod: &PodRef) -> (u8, Option<u64>) {
        self.readings
            .get(&pod.uid)
            .map_or((0, None), |reading| (reading.count, reading.mark))
    }

    /// The progress of a pod that is still catching up.
    #[must_use]
    pub fn catch_up(&self, pod: &PodRef) -> Option<&CatchUp> {
        self.catch_ups.get(&pod.uid)
    }

    /// How many times this process evicted or deleted a pod with this name.
    #[must_use]
    pub fn times_replaced(&self, name: &PodName) -> usize {
        let same = self.evicted.iter().filter(|evicted| *evicted == name);
        same.count()
    }

    /// How long the cluster resource, the StatefulSets and the set of active Jobs have been
    /// unchanged.
    #[must_use]
    pub fn still_for(&self, now: Duration) -> Duration {
        now.saturating_sub(self.still_since)
    }

    /// How long the agreed leader has been active. If it was elected before this process first
    /// observed it, this also uses the leader's own clock.
    #[must_use]
    pub fn active_for(&self, leader: &leadership::Leader<'_>, now: Duration) -> Duration {
        let same = |leader_since: &&LeaderSince| leader_since.pod == leader.pod.pod;
        match self.leader.as_ref().filter(same) {
            Some(leader_since) if leader_since.witnessed => now.saturating_sub(leader_since.since),
            Some(leader_since) => leader
                .active_for()
                .unwrap_or_default()
                .max(now.saturating_sub(leader_since.since)),
            None => Duration::ZERO,
        }
    }

    /// The latest step-down, if its outcome is not yet known.
    #[must_use]
    pub fn pending_step_down(&self) -> Option<&StepDown> {
        self.step_downs.last().filter(|last| !last.settled)
    }

    /// Records that an action succeeded.
    pub fn acted(&mut self, action: &Action, now: Duration) {
        match action {
            Action::StepDown { node } => {
                self.step_downs.push(StepDown::accepted(node.clone(), now));
                let caught_up = self.readings.iter().filter(|(_, it)| it.count >= 2);
                self.step_down_watch
                    .start(caught_up.map(|(uid, _)| uid.clone()).collect());
            }
            Action::Release { pod, by, .. } => {
                self.released.insert(pod.uid.clone(), now);
                self.refused = None;
                if by.is_direct() {
                    self.evicted.push(pod.name.clone());
                }
            }
            Action::ClearFailure { pod } => drop(self.released.insert(pod.uid.clone(), now)),
            // Raising the partition or setting `OnDelete` stops Kubernetes from replacing the pods
            // that a lower partition had released.
            Action::Hold { .. } => self.released.clear(),
            Action::Begin { .. } => self.begun = true,
            Action::SetImage { pool, .. } => self.image_set.push(*pool),
            Action::Complete => self.completed = true,
            Action::Unpause => self.rendering.open(),
            Action::Delegate { task } => {
                self.rendering.task = Some(*task);
                self.rendering.open();
            }
            Action::Relinquish => self.is_leaving = true,
            Action::Publish {
                current_partition,
                completed_pods,
            } => self.published = Some((*current_partition, completed_pods.clone())),
            Action::ChangeMember { member, change, .. } => {
                MemberRequest::note(&mut self.members_asked, member, *change, now);
            }
            Action::TakeLock { .. }
            | Action::WritePhase { .. }
            | Action::EmptySelfInit
            | Action::CreateConfig { .. }
            | Action::AllowLabels { .. }
            | Action::WriteVoterConfig { .. }
            | Action::WriteReplicaConfig { .. }
            | Action::CreateStatefulSet { .. }
            | Action::RunHook { .. }
            | Action::DeleteHook { .. }
            | Action::MoveService { .. }
            | Action::RetainVolumes { .. }
            | Action::ScaleToNone { .. }
            | Action::ScaleUp { .. }
            | Action::DeletePart { .. }
            | Action::PublishHalt { .. }
            | Action::CommitEntry { .. }
            | Action::TakeSnapshot { .. }
            | Action::Record { .. }
            | Action::Declare { .. }
            | Action::ResetProgress
            | Action::RequestRetry { .. }
            | Action::HoldUpgrade
            | Action::DisownTemplate
            | Action::Unhold { .. }
            | Action::HandOver { .. }
            | Action::RemoveRecord => {}
        }
    }

    /// Records an action whose response was lost. A step-down, `Hold`, membership change or unpause
    /// is assumed to have succeeded.
    ///
    /// A wrong assumption is corrected by later observations. After a failed step-down, the server
    /// keeps responding as leader until the request is treated as dropped. After a failed `Hold`,
    /// the StatefulSet's partition still shows which pods Kubernetes may replace.
    pub fn unanswered(&mut self, action: &Action, now: Duration) {
        if matches!(
            action,
            Action::StepDown { .. }
                | Action::Hold { .. }
                | Action::ChangeMember { .. }
                | Action::Unpause
                | Action::Delegate { .. }
                | Action::Relinquish
        ) {
            self.acted(action, now);
        }
        if let (Action::StepDown { .. }, Some(last)) = (action, self.step_downs.last_mut()) {
            last.accepted = false;
        }
    }

    /// Replaces the current blockers. A wait that continues keeps its start time.
    pub fn wait(&mut self, blockers: &[Blocker], now: Duration) {
        let before = std::mem::take(&mut self.waits);
        self.waits = blockers
            .iter()
            .map(|blocker| {
                let since = before
                    .iter()
                    .find(|(other, _)| other.same_wait(blocker))
                    .map_or(now, |(_, since)| *since);
                (blocker.clone(), since)
            })
            .collect();
    }

    /// How long a wait has lasted already.
    #[must_use]
    pub fn waited(&self, blocker: &Blocker, now: Duration) -> Duration {
        self.waits(now)
            .find(|(other, _)| other.same_wait(blocker))
            .map_or(Duration::ZERO, |(_, waited)| waited)
    }

    /// The current blockers, each with how long its wait has lasted.
    pub fn waits(&self, now: Duration) -> impl Iterator<Item = (&Blocker, Duration)> {
        self.waits
            .iter()
            .map(move |(blocker, since)| (blocker, now.saturating_sub(*since)))
    }
}
