# Source edits that inject bugs into a copy of baoctl. `rule` quotes whole lines of `file`, ignoring
# indentation, and `wrong` replaces them. added/src/bugs.rs defines `bugs::has` and describes each
# bug. If you change a quoted line in the sources, update its entry here.
- file: src/k8s/operator/status_writes.rs
  rule: |
    let kind = Patch::Apply(plane.manager());
  wrong: |
    let is_own = bugs::has(Bug::OwnsTheStatus);
    let kind = Patch::Apply(if is_own { "baoctl-status" } else { plane.manager() });

- file: src/k8s/workload/ownership.rs
  rule: |
    matches!(entry.manager.as_deref(), Some(MANAGER | UPGRADE_MANAGER))
  wrong: |
    let managers = matches!(entry.manager.as_deref(), Some(MANAGER | UPGRADE_MANAGER));
    managers && !bugs::has(Bug::LeavesOwnership)

- file: src/k8s/workload/ownership.rs
  rule: |
    .filter(|it| there(it))
  wrong: |
    .filter(|it| there(it) && !bugs::has(Bug::LeavesAnnotation))

- file: src/k8s/workload/ownership.rs
  rule: |
    match (paused, now) {
  wrong: |
    match (paused, now) {
        _ if bugs::has(Bug::LeavesPaused) => {}

- file: src/k8s/workload/statefulset_writes.rs
  rule: |
    let mut metadata = json!({ "resourceVersion": workload.resource_version.0 });
  wrong: |
    let mut metadata = json!({ "resourceVersion": workload.resource_version.0 });
    if bugs::has(Bug::Unconditional) {
        metadata = json!({});
    }

- file: src/k8s/operator/status.rs
  rule: |
    if is_there(object, "/operationLock") {
  wrong: |
    if is_there(object, "/operationLock") && !bugs::has(Bug::KeepsTheLock) {

- file: src/engine/upgrade/leaving.rs
  rule: |
    .is_some_and(|cluster| is_held_by(&self.run, cluster));
  wrong: |
    .filter(|cluster| cluster.is_paused() || !bugs::has(Bug::LeavesUnpaused))
    .is_some_and(|cluster| is_held_by(&self.run, cluster));

- file: src/engine/upgrade/pass.rs
  rule: |
    Decision::Halt(halt) => halt,
  wrong: |
    Decision::Halt(_) if bugs::has(Bug::TriesAgain) => {
        self.pause(REPOLL).await;
        return ControlFlow::Continue(Freshness::Watched);
    }
    Decision::Halt(halt) => halt,

- file: src/engine/upgrade/guarded.rs
  rule: |
    let now = clock.monotonic();
  wrong: |
    let result = match result {
        Err(_) if bugs::has(Bug::FailureForDone) => Ok(None),
        result => result,
    };
    let now = clock.monotonic();

- file: src/engine/deletion_gate.rs
  rule: |
    let _limited = self.send_by.limit(self.observed_at.get() + limit.get());
  wrong: |
    let _limited = (!bugs::has(Bug::ActsOnOldObservation)).then(|| self.send_by.limit(self.observed_at.get() + limit.get()));

- file: src/engine/upgrade/fence.rs
  rule: |
    let taken = |message: String| Claim::Another(Halt::new(HaltReason::LockLost, message));
  wrong: |
    if bugs::has(Bug::Unfenced) {
        return Claim::Ours(Box::new(cluster));
    }
    let taken = |message: String| Claim::Another(Halt::new(HaltReason::LockLost, message));

- file: src/engine/lease.rs
  rule: |
    Some(lease) => match &lease.holder {
  wrong: |
    Some(_) if bugs::has(Bug::RobsTheLease) => true,
    Some(lease) => match &lease.holder {

- file: src/engine/lease_state.rs
  rule: |
    if let Some(other) = &self.lost {
  wrong: |
    if bugs::has(Bug::Unfenced) {
        return None;
    }
    if let Some(other) = &self.lost {

- file: src/engine/lease_state.rs
  rule: |
    self.lost.is_some() || self.age(now) >= DURATION.saturating_sub(MAX_TRANSIT_TIME)
  wrong: |
    if bugs::has(Bug::Unfenced) {
        return false;
    }
    self.lost.is_some() || self.age(now) >= DURATION.saturating_sub(MAX_TRANSIT_TIME)

- file: src/engine/lease.rs
  rule: |
    if self.state.borrow().lost.is_none() {
  wrong: |
    if bugs::has(Bug::Unfenced) {
        return std::future::pending().await;
    }
    if self.state.borrow().lost.is_none() {

- file: src/decide/safety/gates.rs
  rule: |
    if active < LEADER_SETTLES {
  wrong: |
    if active < LEADER_SETTLES && !bugs::has(Bug::TakesTheResting) {

- file: src/decide/safety/gates.rs
  rule: |
    if pod.terminating {
        return vec![Blocker::PodTerminating {
  wrong: |
    if pod.terminating && bugs::has(Bug::TerminatingForGone) {
        return found;
    }
    if pod.terminating {
        return vec![Blocker::PodTerminating {

- file: src/decide/safety/gates.rs
  rule: |
    found.extend(server_blockers(pod, record, observed));
  wrong: |
    let silent = observed
        .node(name)
        .is_none_or(|node| node.leader.known().is_none());
    if silent && bugs::has(Bug::SilenceForConsent) {
        return found;
    }
    found.extend(server_blockers(pod, record, observed));

- file: src/decide/safety/gates.rs
  rule: |
    if found.is_empty() {
        found.extend(index_blockers(pod, observed, history));
  wrong: |
    if found.is_empty() && !bugs::has(Bug::IgnoresLag) {
        found.extend(index_blockers(pod, observed, history));

- file: src/decide/safety/gates.rs
  rule: |
    // Skip the leader: the other servers are measured against its index, so it cannot lag.
  wrong: |
    if bugs::has(Bug::AutopilotForLag)
        && observed.membership.known().is_some_and(|known| {
            known.autopilot.as_ref().is_some_and(|view| view.healthy)
        })
    {
        return None;
    }
    // Skip the leader: the other servers are measured against its index, so it cannot lag.

- file: src/decide/safety/gates.rs
  rule: |
    (!followed).then(|| Blocker::NotCaughtUp {
  wrong: |
    (!followed && !bugs::has(Bug::IgnoresLag)).then(|| Blocker::NotCaughtUp {

- file: src/decide/observed/caught_up.rs
  rule: |
    let Some(mark) = self.mark else {
  wrong: |
    if bugs::has(Bug::OneLook) {
        self.count = u8::from(applied + 100 >= committed.unwrap_or(u64::MAX)) * 2;
        return;
    }
    let Some(mark) = self.mark else {

- file: src/decide/waiting/timeouts.rs
  rule: |
    .iter()
    .find_map(|blocker| overdue(blocker, world))
  wrong: |
    .iter()
    .filter(|_| !bugs::has(Bug::NeverGivesUp))
    .find_map(|blocker| overdue(blocker, world))

- file: src/decide/waiting/timeouts.rs
  rule: |
    let since = match blocker {
  wrong: |
    if bugs::has(Bug::PatienceOfRun) {
        let run = world.observed.at.duration_since(world.run.started_at);
        return Duration::try_from(run).unwrap_or_default();
    }
    let since = match blocker {

- file: src/decide/waiting/timeouts.rs
  rule: |
    if waited < timeout {
  wrong: |
    let endless = reason == HaltReason::NoLeader && bugs::has(Bug::WaitsForLeader);
    if waited < timeout || endless {

- file: src/decide/preflight/version.rs
  rule: |
    if to < from {
  wrong: |
    let older = if bugs::has(Bug::VersionsAsText) {
        to.to_string() < from.to_string()
    } else {
        to < from
    };
    if older {

- file: src/decide/facts/target_reached.rs
  rule: |
    && (cluster.lock()).is_none_or(OperationLock::is_for_backup)
  wrong: |
    && (cluster.lock().is_none_or(OperationLock::is_for_backup) || bugs::has(Bug::KeepsTheLock))

- file: src/decide/operator/partition/at_rest.rs
  rule: |
    if held || workload.maintenance_ours || workload.operator_hold {
  wrong: |
    if (held || workload.maintenance_ours || workload.operator_hold) && !bugs::has(Bug::LeavesTheHold) {

- file: src/decide/steps/statefulset_step.rs
  rule: |
    if !workload.is_observed() {
        return Next::Decided(Decision::wait(Blocker::NotObserved { pool: kind }));
  wrong: |
    if !workload.is_observed() && !bugs::has(Bug::OldPodForNew) {
        return Next::Decided(Decision::wait(Blocker::NotObserved { pool: kind }));

- file: src/decide/steps/statefulset_step.rs
  rule: |
    if !workload.is_observed() {
        return Some(Decision::wait(Blocker::NotObserved { pool: kind }));
  wrong: |
    if !workload.is_observed() && !bugs::has(Bug::ActsUnobserved) {
        return Some(Decision::wait(Blocker::NotObserved { pool: kind }));

- file: src/decide/steps/statefulset_step.rs
  rule: |
    if !is_held(workload) {
        return Decision::Act(Action::Hold {
  wrong: |
    if !is_held(workload) && !bugs::has(Bug::ImageBeforeHold) {
        return Decision::Act(Action::Hold {

- file: src/decide/steps/statefulset_step.rs
  rule: |
    if !workload.is_observed() {
        return Decision::wait(Blocker::NotObserved { pool: kind });
  wrong: |
    if !workload.is_observed() && !bugs::has(Bug::ActsUnobserved) {
        return Decision::wait(Blocker::NotObserved { pool: kind });

- file: src/decide/steps/statefulset_step.rs
  rule: |
    let mut in_flight = Vec::new();
  wrong: |
    let all = matches!(
        workload.strategy,
        UpdateStrategy::RollingUpdate { partition: 0, .. }
    );
    if all && bugs::has(Bug::PartitionForDone) {
        return Next::Done;
    }
    let mut in_flight = Vec::new();

- file: src/decide/steps/statefulset_step.rs
  rule: |
    let target = pod.revision == workload.update_revision && !world.run.restarts(&pod.pod);
  wrong: |
    let let_go = world.history.released.contains_key(&pod.pod.uid);
    if (bugs::has(Bug::OldPodForNew) && let_go && pod.ready && !pod.terminating)
        || (bugs::has(Bug::TerminatingForGone) && pod.terminating)
    {
        continue;
    }
    let target = pod.revision == workload.update_revision && !world.run.restarts(&pod.pod);

- file: src/decide/operator/partition/operation_lock.rs
  rule: |
    let unpaused = world.history.unpaused.as_ref()?;
  wrong: |
    let unpaused = world.history.unpaused.as_ref()?;
    if bugs::has(Bug::LeavesUnpaused) {
        return Some(control::pause_and_halt(world.run, true, unpaused, ""));
    }

- file: src/decide/operator/pinned_target.rs
  rule: |
    let halt = |what: String| Some(Halt::new(HaltReason::TargetChanged, what));
  wrong: |
    if bugs::has(Bug::FollowsTheSpec) {
        return None;
    }
    let halt = |what: String| Some(Halt::new(HaltReason::TargetChanged, what));

- file: src/decide/operator/pinned_target.rs
  rule: |
    if declared || (expected && !has_begun(run, cluster)) {
  wrong: |
    let begun = has_begun(run, cluster) && !bugs::has(Bug::RevertForBeginning);
    if declared || (expected && !begun) {

- file: src/decide/strategy/mod.rs
  rule: |
    timeouts::bounded(next(world), world)
  wrong: |
    timeouts::bounded(crate::decide::wrong::mutate(next(world), world), world)

- file: src/decide/operator/partition/steps.rs
  rule: |
    if let Some(decision) = prepare(world, cluster) {
  wrong: |
    let untouched = world
        .observed
        .voters
        .known()
        .is_some_and(|voters| !world.run.target.is_image(voters.image.as_deref()));
    if !(untouched && bugs::has(Bug::ActsBeforeRecord))
        && let Some(decision) = prepare(world, cluster)
    {

- file: src/decide/operator/partition/published_progress.rs
  rule: |
    gates::on_target(pod, voters, world.run, world.observed)
  wrong: |
    (world.history.released.contains_key(&pod.pod.uid) && bugs::has(Bug::RecordsBeforeAct))
        || gates::on_target(pod, voters, world.run, world.observed)

- file: src/decide/safety/leader_candidates.rs
  rule: |
    if !blockers.is_empty() {
  wrong: |
    if !blockers.is_empty() && !bugs::has(Bug::TrustsTheReady) {

- file: src/decide/safety/leader_candidates.rs
  rule: |
    if gates::is_new(leader.pod, workload, world.run) {
  wrong: |
    if gates::is_new(leader.pod, workload, world.run) || bugs::has(Bug::TrustsTheReady) {

- file: src/decide/facts/leadership.rs
  rule: |
    let Some(pod) = sole_claimant(observed) else {
  wrong: |
    if bugs::has(Bug::BelievesLabels)
        && let Some(leader) = labelled(observed, workload)
    {
        return Ok(leader);
    }
    let Some(pod) = sole_claimant(observed) else {

- file: src/decide/facts/leadership.rs
  rule: |
    pod.pod.name.as_str() == label || pod.ip.as_deref().is_some_and(|ip| ip == host)
  wrong: |
    pod.pod.name.as_str() == label
        || (bugs::has(Bug::PartOfName) && address.contains(pod.pod.name.as_str()))
        || pod.ip.as_deref().is_some_and(|ip| ip == host)

- file: src/decide/facts/leadership.rs
  rule: |
    /// The pods whose servers report themselves as active, whether or not the others agree.
  wrong: |
    fn labelled<'a>(observed: &'a Observation, workload: &'a Workload) -> Option<Leader<'a>> {
        let shown = observed.cluster.known()?.operator()?.status.active_leader.as_deref()?;
        let mut pods = workload.pods.iter();
        let pod = pods.find(|pod| pod.pod.name.as_str() == shown)?;
        let node = answers(observed, pod)?;
        Some(Leader { pod, node })
    }
    /// The pods whose servers report themselves as active, whether or not the others agree.

- file: src/decide/operator/partition/steps.rs
  rule: |
    if let Some(decision) = statefulset_step::hold(world) {
  wrong: |
    if let Some(decision) =
        statefulset_step::hold(world).filter(|_| !bugs::has(Bug::ImageBeforeHold))
    {

- file: src/decide/preflight/version.rs
  rule: |
    .bad_pair(&run.from, &run.target.version)
  wrong: |
    .bad_pair(&run.from, &run.target.version)
    .filter(|_| !bugs::has(Bug::AnyPair))

- file: src/decide/safety/may_disrupt.rs
  rule: |
    if let Err(blocker) = gates::settled_leader(world.observed, world.history, world.now) {
  wrong: |
    if bugs::has(Bug::MajorityIsEnough) {
        let unwell: std::collections::BTreeSet<_> = blockers.iter().filter_map(Blocker::pod).collect();
        if workload.replicas as usize - unwell.len() >= crate::model::server::raft::quorum(workload.replicas as usize) {
            blockers.clear();
        }
    }
    if let Err(blocker) = gates::settled_leader(world.observed, world.history, world.now) {

- file: src/bao/client.rs
  rule: |
    let (answer, _) = self.send(leader, Call::put(STEP_DOWN)).await?;
  wrong: |
    let call = Call::put(STEP_DOWN);
    let call = if bugs::has(Bug::ForwardsStepDown) {
        call.forwarded()
    } else {
        call
    };
    let (answer, _) = self.send(leader, call).await?;

# Declare the modules in added/.
- file: src/lib.rs
  rule: |
    pub mod cli;
  wrong: |
    pub mod bugs;
    pub mod cli;

- file: src/decide/mod.rs
  rule: |
    pub mod world;
  wrong: |
    pub mod world;
    mod wrong;

- file: src/decide/operator/partition/blue_green/mod.rs
  rule: |
    mod unsafe_to_stop;
  wrong: |
    mod wrong;
    mod unsafe_to_stop;
    pub(crate) use self::wrong::mutate;

- file: src/decide/facts/unreached.rs
  rule: |
    pub(crate) fn may_run(pod: &Pod, observed: &Observation) -> bool {
  wrong: |
    pub(crate) fn may_run(pod: &Pod, observed: &Observation) -> bool {
        if bugs::has(Bug::UnreachedForLost) {
            return false;
        }

- file: src/decide/repair/loss.rs
  rule: |
    fn by_discarding(pod: &PodName, repair: &Repair, view: &View) -> Option<Loss> {
  wrong: |
    fn by_discarding(pod: &PodName, repair: &Repair, view: &View) -> Option<Loss> {
        if bugs::has(Bug::DiscardsServedData) {
            return None;
        }

- file: src/k8s/repair/claims.rs
  rule: |
    self.retain(&volume, mode).await?;
  wrong: |
    if !bugs::has(Bug::DeletesUnretainedVolume) {
        self.retain(&volume, mode).await?;
    }

- file: src/decide/repair/next/mod.rs
  rule: |
    fn verify(self) -> Decision {
  wrong: |
    fn verify(self) -> Decision {
        if bugs::has(Bug::SkipsLastCheck) {
            return Decision::Done;
        }

- file: src/decide/assessment/repair.rs
  rule: |
    let is_safe = whole.original_id.is_some()
  wrong: |
    let is_safe = !bugs::has(Bug::OmitsMemberRepair) && whole.original_id.is_some()

- file: src/decide/repair/advice.rs
  rule: |
    if repair.changes_files_of(&it.pod) || !inventory.is_unused(&it.volume) {
  wrong: |
    let may_be_used = repair.changes_files_of(&it.pod) || !inventory.is_unused(&it.volume);
    if may_be_used && !bugs::has(Bug::DeletesSharedDirectory) {

- file: src/decide/repair/plan/absent.rs
  rule: |
    for pod in absent_voters_to_fence(set, view) {
  wrong: |
    for pod in absent_voters_to_fence(set, view) {
        if bugs::has(Bug::LeavesAbsentVoters) {
            continue;
        }

- file: src/decide/assessment/repair.rs
  rule: |
    .chain(moves)
  wrong: |
    .chain(moves).filter(|_| !bugs::has(Bug::OmitsLosslessRemedy))

- file: src/decide/repair/loss.rs
  rule: |
    pub(super) fn by_giving_up(survivor: &PodName, view: &View) -> Vec<Loss> {
  wrong: |
    pub(super) fn by_giving_up(survivor: &PodName, view: &View) -> Vec<Loss> {
        if bugs::has(Bug::GivesUpIntactVolumes) || bugs::has(Bug::UnreachedForLost) {
            return Vec::new();
        }

- file: src/decide/repair/next/fresh.rs
  rule: |
    pub(super) fn former_voters_empty(self) -> Option<Decision> {
  wrong: |
    pub(super) fn former_voters_empty(self) -> Option<Decision> {
        if bugs::has(Bug::TrustsNewClaims) {
            return None;
        }

- file: src/decide/repair/next/fresh.rs
  rule: |
    pub(super) fn old_data_at_join(self, pod: &PodName) -> Option<Decision> {
  wrong: |
    pub(super) fn old_data_at_join(self, pod: &PodName) -> Option<Decision> {
        if bugs::has(Bug::KeepsOldFiles) {
            return None;
        }

- file: src/decide/repair/supply.rs
  rule: |
    ) -> Result<Vec<String>, Refusal> {
  wrong: |
    ) -> Result<Vec<String>, Refusal> {
        if bugs::has(Bug::IgnoresSupply) {
            return Ok(Vec::new());
        }

- file: src/decide/assessment/claims.rs
  rule: |
    ) -> Option<Problem> {
  wrong: |
    ) -> Option<Problem> {
        if bugs::has(Bug::IgnoresDeletedClaims) {
            return None;
        }

- file: src/decide/assessment/claims.rs
  rule: |
    let steps = if unsaved().next().is_some() {
  wrong: |
    let steps = if unsaved().next().is_some() && !bugs::has(Bug::RestartsBeforeRetaining) {

- file: src/decide/assessment/claims.rs
  rule: |
    } else if self.has_endangered_volume {
  wrong: |
    } else if self.has_endangered_volume && !bugs::has(Bug::RestartsBeforeRetaining) {

- file: src/decide/safety/pod_deletion.rs
  rule: |
    Some(found) if found.terminating => Risk::Terminating,
  wrong: |
    Some(found) if found.terminating && !bugs::has(Bug::DeletesPodWithClaim) => Risk::Terminating,

- file: src/decide/repair/next/mod.rs
  rule: |
    Decision::Act(Act::Delete(pods)) => pods.iter().any(|it| it.name == *pod),
  wrong: |
    Decision::Act(Act::Delete(_)) if bugs::has(Bug::DeletesPodWithClaim) => false,
    Decision::Act(Act::Delete(pods)) => pods.iter().any(|it| it.name == *pod),

- file: src/decide/repair/resume.rs
  rule: |
    if !request.options.accepts_data_loss {
  wrong: |
    if !request.options.accepts_data_loss && !bugs::has(Bug::RestoresAgain) {

- file: src/decide/repair/pins.rs
  rule: |
    if expected == now || is_mirror(expected, now) {
  wrong: |
    if expected == now || is_mirror(expected, now) || bugs::has(Bug::IgnoresNewImage) {

- file: src/decide/repair/next/bootstrap.rs
  rule: |
    fn restore_alone(self, pod: &PodName) -> Decision {
  wrong: |
    fn restore_alone(self, pod: &PodName) -> Decision {
        if bugs::has(Bug::JoinsTemporaryCluster) {
            return self.restore_on(pod);
        }

- file: src/decide/repair/next/join.rs
  rule: |
    fn send_join(self, pod: &PodName, leader: &PodName, is_voter: bool) -> Decision {
  wrong: |
    fn send_join(self, pod: &PodName, leader: &PodName, is_voter: bool) -> Decision {
        if bugs::has(Bug::JoinsTemporaryCluster) {
            return Decision::Wait(format!("{pod} has not joined yet"));
        }

- file: src/decide/repair/cancel.rs
  rule: |
    Some(Step::RemovePeer { pod }) => view.list().is_some() && view.peer(pod).is_none(),
  wrong: |
    Some(Step::RemovePeer { .. }) if bugs::has(Bug::LeavesVoterBlocked) => true,
    Some(Step::RemovePeer { pod }) => view.list().is_some() && view.peer(pod).is_none(),

- file: src/decide/repair/next/stop.rs
  rule: |
    pub(super) fn may_stop(self, pod: &PodName) -> Option<Decision> {
  wrong: |
    pub(super) fn may_stop(self, pod: &PodName) -> Option<Decision> {
        if bugs::has(Bug::StopsNeededVoter) {
            return None;
        }

- file: src/decide/repair/next/stop.rs
  rule: |
    if let Some(decision) = self.may_disturb(pod) {
  wrong: |
    if let Some(decision) = self.may_disturb(pod).filter(|_| !bugs::has(Bug::RemovesPeerUnchecked)) {

- file: src/decide/repair/next/recover.rs
  rule: |
    self.others_stopped(name)
  wrong: |
    self.others_stopped(name).filter(|_| !bugs::has(Bug::RecoversBesideQuorum))

- file: src/decide/repair/temporary.rs
  rule: |
    pub(super) fn latecomers(repair: &Repair, view: &View) -> Vec<PodName> {
  wrong: |
    pub(super) fn latecomers(repair: &Repair, view: &View) -> Vec<PodName> {
        if bugs::has(Bug::JoinsTemporaryCluster) {
            return Vec::new();
        }

- file: src/decide/chart/cure_run.rs
  rule: |
    let from = led
  wrong: |
    let of_pod = observed.pod(&pods[0]).and_then(|it| image_version::of_pod(it, observed));
    let led = of_pod.filter(|_| bugs::has(Bug::PodVersionForData)).or(led);
    let from = led

- file: src/decide/preflight/cure.rs
  rule: |
    || only_needs_consent
  wrong: |
    || only_needs_consent
    || id == crate::model::check::CheckId::WorkloadReplacement && bugs::has(Bug::CuresWithoutReplacement)

- file: src/decide/preflight/doubt.rs
  rule: |
    let gives_up_pod = (may_recover(preflight) || cures_leader(preflight))
  wrong: |
    let gives_up_pod = (may_recover(preflight) || cures_leader(preflight))
        && !bugs::has(Bug::CuresWithoutEvidence)

- file: src/decide/safety/checked_input.rs
  rule: |
    match decision {
  wrong: |
    match decision {
        _ if bugs::has(Bug::UnpinnedConfig) => false,

- file: src/k8s/server_config/sources.rs
  rule: |
    written_at: self.changed,
  wrong: |
    written_at: self.changed.filter(|_| !bugs::has(Bug::IgnoresRevertedCommit)),

- file: src/decide/preflight/waivers.rs
  rule: |
    Waiver::IgnoreCheck(_) if self.undoes_change() => true,
  wrong: |
    Waiver::IgnoreCheck(_) if self.undoes_change() || bugs::has(Bug::KeepsWaivers) => true,

- file: src/decide/preflight/doubt.rs
  rule: |
    && (!leadership::is_unknown(observed)
  wrong: |
    && (!leadership::is_unknown(observed) || bugs::has(Bug::UnknownLeaderIsRecovery)

- file: src/decide/safety/checked_input.rs
  rule: |
    disturbs && world.run.lacks_checks && leadership::find_followed(observed).is_some();
  wrong: |
    disturbs && world.run.lacks_checks && leadership::find_followed(observed).is_some()
        && !bugs::has(Bug::UnknownLeaderIsRecovery);
