//! What the current step of a repair does next.

use std::time::Duration;

use serde_json::json;

use super::{View, checks, plan};
use crate::{
    decide::{
        facts::{cluster_ids, leadership, unseal, versions},
        run_choice::Refusal,
    },
    model::{
        assessment::ProblemId,
        names::{PodName, PodRef},
        next_step::NextStep,
        raft::quorum,
        repair::{Contents, FileOperation, Goal, Repair, Restart, SealKey, Step},
        workload::{ContainerState, Pod},
    },
};

/// How long to wait for an accepted request to take effect, before repeating it or failing.
const SETTLE: Duration = Duration::from_secs(60);
/// The maximum number of attempts to initialize an empty server. Each failed attempt leaves its
/// files on the volume.
const BOOTSTRAPS: usize = 8;

/// An action for the engine to perform before it observes the cluster again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Act {
    HideSelfInit,
    ShowSelfInit,
    Save { from: PodName, is_required: bool },
    Files(PodName, FileOperation),
    Delete(Vec<PodRef>),
    RemovePeer { id: String },
    Promote { id: String },
    Join { pod: PodName, is_voter: bool },
    Initialize(PodName),
    CreateMarker,
    Upload,
    Terminate(PodName),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Decision {
    /// The step is complete.
    Done,
    /// Perform this action. The step is complete if it succeeds.
    Finish(Act),
    Act(Act),
    /// Store this record, and continue with it.
    Store(Box<Repair>),
    Wait(String),
    /// Wait for the key holders to unseal a server. This may take longer than `--step-timeout`.
    WaitForKeys(String, NextStep),
    Fail(Refusal),
}

/// The last action of the current step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Attempt {
    pub(crate) act: Act,
    pub(crate) has_succeeded: bool,
    pub(crate) age: Duration,
}

/// State that is not stored in the record, and is lost if another process continues the repair.
#[derive(Debug, Clone, Default)]
pub(crate) struct Memory {
    pub(crate) last: Option<Attempt>,
    /// Set while this process holds the root token of the temporary cluster, which it initialized
    /// on an empty server to restore the snapshot. The value says whether that cluster has the
    /// snapshot's seal key.
    pub(crate) temporary: Option<SealKey>,
    /// The leader's Raft index at the previous poll.
    pub(crate) committed: Option<u64>,
    pub(crate) contents: Contents,
    /// Whether this process has saved a snapshot of the current data.
    pub(crate) has_saved: bool,
    /// Whether to skip a step whose operation on a volume's files failed (`--skip-unreachable`).
    pub(crate) skips_unreachable: bool,
}

impl Memory {
    /// How long ago this action succeeded. `None` if it failed or was not the last action.
    fn since(&self, act: &Act) -> Option<Duration> {
        let last = self.last.as_ref();
        last.filter(|it| it.has_succeeded && it.act == *act)
            .map(|it| it.age)
    }
}

pub(crate) fn next(step: &Step, repair: &Repair, view: &View, memory: &Memory) -> Decision {
    let observed = &view.observed;
    let cluster = match (observed.cluster.known(), observed.voters.known()) {
        (Some(cluster), Some(_)) if observed.read_replicas.known().is_some() => cluster,
        _ => {
            let why = [
                observed.cluster.unknown(),
                observed.voters.unknown(),
                observed.read_replicas.unknown(),
            ];
            let why = why.into_iter().flatten().next().unwrap_or_default();
            return Decision::Wait(format!("cannot read the cluster: {why}"));
        }
    };
    if cluster.chart.is_none() && cluster.spec.paused != Some(true) {
        let by = cluster.unpaused_by.as_deref().unwrap_or("another client");
        let refusal = Refusal::new(format!("{by} has unpaused the operator"));
        return Decision::Fail(refusal.hint("Suspend the tool that manages the OpenBaoCluster"));
    }
    let pass = Pass {
        repair,
        view,
        memory,
    };
    let files = |pod: &PodName, operation| Decision::Finish(Act::Files(pod.clone(), operation));
    let has_failed = |it: &Attempt| matches!(it.act, Act::Files(..)) && !it.has_succeeded;
    if memory.skips_unreachable && memory.last.as_ref().is_some_and(has_failed) {
        let mut repair = repair.clone();
        repair.steps.remove(repair.done);
        return store(repair);
    }
    match step {
        Step::HideSelfInit => Decision::Finish(Act::HideSelfInit),
        Step::ShowSelfInit => Decision::Finish(Act::ShowSelfInit),
        Step::Save => match plan::may_upload(view) {
            Ok(leader) => Decision::Finish(Act::Save {
                from: leader.pod.name.clone(),
                is_required: true,
            }),
            Err(why) => Decision::Wait(why),
        },
        Step::TrySave { pod } => Decision::Finish(Act::Save {
            from: pod.clone(),
            is_required: false,
        }),
        Step::SetAside { pod } => pass
            .may_disturb(pod)
            .unwrap_or_else(|| files(pod, FileOperation::SetAside)),
        Step::Discard { pod } => files(pod, FileOperation::Discard),
        Step::PutBack { pod } => files(pod, FileOperation::PutBack),
        Step::Withdraw { pod } => files(pod, FileOperation::Withdraw),
        Step::Replace { pods } => pass.replace(pods),
        Step::Revive { pods } => {
            let pods = pods.iter().filter_map(|name| observed.pod(name));
            let stopped = pods.filter(|it| !matches!(it.container, ContainerState::Running { .. }));
            Decision::Finish(Act::Delete(stopped.map(|it| it.pod.clone()).collect()))
        }
        Step::RemovePeer { pod } => pass.remove_peer(pod),
        Step::Unblock { pod } => pass.unblock(pod),
        Step::Join { pod, is_voter } => pass.join(pod, *is_voter),
        Step::Upload => pass.upload(),
        Step::Replicate {
            index,
            previous_cluster_id,
        } => pass.replicate(*index, previous_cluster_id),
        Step::RollingRestart => pass.restart(),
        Step::Bootstrap { pod } => pass.bootstrap(pod),
        Step::Unseal { pod } => match view.health(pod).and_then(|it| it.cluster_id.clone()) {
            Some(id) => store(Repair {
                cluster_id: Some(id),
                ..repair.advanced()
            }),
            None => pass.wait_for(pod),
        },
        Step::Recover { pod, address } => pass.recover(pod, address),
        Step::Lead { pod, restart } => pass.lead(pod, *restart),
        Step::Verify => pass.verify(),
    }
}

fn store(repair: Repair) -> Decision {
    Decision::Store(Box::new(repair))
}

#[derive(Clone, Copy)]
struct Pass<'a> {
    repair: &'a Repair,
    view: &'a View,
    memory: &'a Memory,
}

impl<'a> Pass<'a> {
    /// Replaces the current step in the record with `step`, to store values found while it runs.
    fn with_step(self, step: Step) -> Decision {
        let mut repair = self.repair.clone();
        repair.steps[repair.done] = step;
        store(repair)
    }

    /// Waits for a server. If its pod does not exist because a pod with a lower ordinal is not
    /// Ready, waits for that pod instead.
    fn wait_for(self, pod: &PodName) -> Decision {
        let observed = &self.view.observed;
        let set = observed.set_of(pod).filter(|_| observed.pod(pod).is_none());
        let pod = set
            .and_then(|set| set.held_up_by(pod))
            .map_or(pod, |it| &it.pod.name);
        if let Some(keys) = self.view.health(pod).and_then(|it| it.keys) {
            let namespace = observed
                .cluster
                .known()
                .map(|it| it.reference.namespace.as_str());
            let why = format!(
                "{pod} is sealed, and has {} of {} unseal keys",
                keys.given, keys.needed
            );
            let description = match self.repair.goal {
                Goal::Restore { .. } => "Run this once for each key of the snapshot",
                _ => "Run this once for each key",
            };
            return Decision::WaitForKeys(
                why,
                NextStep::run(description, unseal::command(pod, namespace)),
            );
        }
        let mut problems = self.view.assessment.problems.iter();
        let problem = problems.find(|it| it.pods.contains(pod));
        Decision::Wait(
            problem.map_or_else(|| format!("{pod} is not Ready"), |it| it.message.clone()),
        )
    }

    fn no_leader(self) -> Decision {
        let pods = self.view.all_pods();
        let sealed = pods.iter().find(|pod| self.view.is_sealed(pod));
        sealed.map_or_else(
            || Decision::Wait("the cluster has no leader".to_owned()),
            |pod| self.wait_for(pod),
        )
    }

    /// Sends a request, or waits if the same one was accepted less than `SETTLE` ago.
    fn request(self, act: Act, waiting: String) -> Decision {
        match self.memory.since(&act) {
            Some(age) if age < SETTLE => Decision::Wait(waiting),
            _ => Decision::Act(act),
        }
    }

    /// Checks again that this server may be stopped or removed. Returns `None` if so, and otherwise
    /// the decision to wait or fail.
    fn may_disturb(self, pod: &PodName) -> Option<Decision> {
        match &self.repair.goal {
            Goal::Member { .. } => plan::may_remove(pod, self.view).err().map(Decision::Wait),
            Goal::Quorum { survivor, .. } => {
                match leadership::claimants(&self.view.observed).next() {
                    Some(leader) => {
                        let why = format!(
                            "{} has become the leader, so quorum is no longer lost",
                            leader.pod.name
                        );
                        Some(Decision::Fail(Refusal::new(why)))
                    }
                    None => (!self.view.is_unsealed(survivor)).then(|| self.wait_for(survivor)),
                }
            }
            Goal::Restore { .. } | Goal::Cancel => None,
        }
    }

    /// The pods that the current step has yet to replace. On the first call, this instead returns
    /// `Err` with a decision that stores the current pods in the repair record. Later calls use
    /// that list to tell the old pods from their replacements.
    fn old_pods(self, names: &[PodName]) -> Result<Vec<&'a Pod>, Decision> {
        let pods = names.iter().filter_map(|name| self.view.observed.pod(name));
        if let Some(old) = &self.repair.replacing {
            Ok(pods.filter(|it| old.contains(&it.pod)).collect())
        } else {
            let replacing = Some(pods.map(|it| it.pod.clone()).collect());
            Err(store(Repair {
                replacing,
                ..self.repair.clone()
            }))
        }
    }

    fn replace(self, names: &[PodName]) -> Decision {
        let old = match self.old_pods(names) {
            Ok(old) => old,
            Err(decision) => return decision,
        };
        let running: Vec<PodRef> = old
            .iter()
            .filter(|it| !it.terminating)
            .map(|it| it.pod.clone())
            .collect();
        let is_recovered = self
            .repair
            .completed()
            .any(|it| matches!(it, Step::Recover { .. }));
        match (old.first(), running.first()) {
            (Some(pod), None) if !self.memory.skips_unreachable => {
                Decision::Wait(format!("{} is terminating", pod.pod.name))
            }
            (_, None) => Decision::Done,
            // Check again that the server may be stopped. Although its Raft files were moved aside,
            // it still has them open and keeps running, so it counts towards quorum.
            (_, Some(pod)) => {
                let obstacle = self.may_disturb(&pod.name).filter(|_| !is_recovered);
                obstacle.unwrap_or(Decision::Act(Act::Delete(running)))
            }
        }
    }

    fn remove_peer(self, pod: &PodName) -> Decision {
        if let Some(decision) = self.may_disturb(pod) {
            return decision;
        }
        // Match by node ID only if no other pod uses that ID, because a copied volume can hold the
        // ID of another pod's server.
        let id = self.repair.volume(pod).and_then(|it| it.node_id.as_ref());
        let mut peers = self.view.list().into_iter().flat_map(|list| &list.peers);
        let peer = peers.find(|peer| match &peer.pod {
            Some(name) => name == pod,
            None => Some(&peer.id) == id && !self.is_another_pod(&peer.id, pod),
        });
        // Do not remove a server that has already rejoined. That can happen if its volume was new,
        // because the repair then did not block it from starting and joining.
        let has_rejoined = self.view.is_unsealed(pod) && self.view.peer(pod).is_some();
        match peer.filter(|_| !has_rejoined) {
            Some(peer) => self.request(
                Act::RemovePeer {
                    id: peer.id.clone(),
                },
                format!("Raft still lists {pod}"),
            ),
            None => Decision::Done,
        }
    }

    fn is_another_pod(self, id: &str, pod: &PodName) -> bool {
        let mut others = self.view.all_pods().into_iter().filter(|it| it != pod);
        others.any(|other| self.view.peer(&other).is_some_and(|peer| peer.id == id))
    }

    fn unblock(self, name: &PodName) -> Decision {
        let view = self.view;
        if let Some(why) = view.servers.unknown().or(view.has_self_init.unknown()) {
            return Decision::Wait(format!("cannot read the configuration: {why}"));
        }
        if view
            .details(name)
            .is_some_and(|it| it.next.initializes_itself)
        {
            return Decision::Fail(checks::initializes_itself(name));
        }
        // Wait until the pod is scheduled, because the helper pod must run on the same node.
        let Some(pod) = view
            .observed
            .pod(name)
            .filter(|it| it.node.is_some() && !it.terminating)
        else {
            return self.wait_for(name);
        };
        // The operator has restored its `initialize` stanzas in the meantime, so this pod may have
        // them. Hide them again, and replace the pod.
        if pod.ordinal == 0 && view.has_self_init.known() == Some(&true) {
            let again = [
                Step::HideSelfInit,
                Step::Replace {
                    pods: vec![name.clone()],
                },
            ];
            return store(self.repair.preceded_by(again));
        }
        Decision::Finish(Act::Files(name.clone(), FileOperation::Unblock))
    }

    /// Whether a server is Ready and unsealed, has no unexpected problem, and has reached the Raft
    /// index that the leader had at the previous poll.
    fn is_healthy(self, pod: &PodName) -> bool {
        let view = self.view;
        // Tolerate a server whose version is too old to lead: the unfinished upgrade replaces it.
        let version = |pod: &PodName| view.health(pod)?.version.as_ref();
        let pair = version(pod).zip(view.leader().and_then(|it| version(&it.pod.name)));
        let awaits_upgrade = pair.is_some_and(|(own, leader)| versions::is_one_way(own, leader));
        let is_expected =
            |id| id == ProblemId::NonVoter || id == ProblemId::CannotLead && awaits_upgrade;
        let has_problem = view
            .assessment
            .problems
            .iter()
            .any(|it| it.pods.contains(pod) && !is_expected(it.id));
        view.observed
            .pod(pod)
            .is_some_and(|it| it.ready && !it.terminating)
            && view.is_unsealed(pod)
            && !has_problem
            && self.memory.committed.is_some()
            && view.index(pod) >= self.memory.committed
    }

    fn join(self, pod: &PodName, is_voter: bool) -> Decision {
        let view = self.view;
        if view.foreign.contains(pod) {
            let refusal = Refusal::new(format!(
                "{pod} has created or joined another cluster, and clients can reach it"
            ));
            return Decision::Fail(refusal.hint("Remove its initialize stanzas. Then cancel this repair, and repair the member again"));
        }
        if view.leader().is_none() {
            return self.no_leader();
        }
        match view.health(pod) {
            Some(health) if !health.initialized => {
                let waiting = format!("{pod} has not joined yet");
                return if view.details(pod).is_some_and(|it| it.next.joins_itself) {
                    Decision::Wait(format!("{waiting} through retry_join"))
                } else {
                    self.request(
                        Act::Join {
                            pod: pod.clone(),
                            is_voter,
                        },
                        waiting,
                    )
                };
            }
            Some(health) if !health.sealed => {}
            _ => return self.wait_for(pod),
        }
        let Some(list) = view.list() else {
            let why = view.observed.membership.unknown().unwrap_or_default();
            return Decision::Wait(format!(
                "neither the token nor the leader's log shows the voters: {why}"
            ));
        };
        let Some(peer) = view.peer(pod) else {
            return Decision::Wait(format!("the leader does not list {pod} yet"));
        };
        if is_voter && !peer.voter {
            let waiting = format!("autopilot has not promoted {pod} yet");
            // Promote the server explicitly if its ID is on autopilot's list of permanent
            // non-voters, because autopilot never promotes those. An ID stays on that list even
            // after its server is removed (`docs/facts/openbao.md` O24).
            let is_held = list
                .autopilot
                .as_ref()
                .is_some_and(|it| it.non_voters.contains(&peer.id));
            return if is_held {
                self.request(
                    Act::Promote {
                        id: peer.id.clone(),
                    },
                    waiting,
                )
            } else {
                Decision::Wait(waiting)
            };
        }
        if self.is_healthy(pod) {
            Decision::Done
        } else {
            self.wait_for(pod)
        }
    }

    fn is_forced(self) -> bool {
        matches!(
            self.repair.goal,
            Goal::Restore {
                seal: SealKey::Different,
                ..
            }
        )
    }

    /// Whether a quorum of the voters is sealed after a restore with another seal key. That shows
    /// the restore succeeded, because a server seals itself when it applies such a snapshot.
    fn is_sealed_by_restore(self) -> bool {
        let voters: Vec<PodName> = self.view.observed.possible_voters().collect();
        let sealed = voters.iter().filter(|pod| self.view.is_sealed(pod)).count();
        self.is_forced() && self.repair.marker.is_some() && sealed >= quorum(voters.len())
    }

    /// Whether a server still has the marker, a token created before the restore, and so has not
    /// applied the snapshot. `None` if that is unknown, or if the repair has no unexpired marker.
    fn has_marker(self, pod: &PodName) -> Option<bool> {
        let marker = self
            .repair
            .marker
            .as_ref()
            .filter(|it| it.expires > self.view.observed.at);
        marker.and(self.view.markers.get(pod)?.known().copied())
    }

    /// Creates a marker, uploads the snapshot, and waits until the marker is gone, which shows that
    /// the leader has applied the snapshot.
    fn restore_on(self, leader: &PodName) -> Decision {
        let is_marked = self
            .repair
            .marker
            .as_ref()
            .is_some_and(|it| it.expires > self.view.observed.at);
        match (self.has_marker(leader), self.memory.since(&Act::Upload)) {
            _ if !is_marked => Decision::Act(Act::CreateMarker),
            (Some(false), _) => Decision::Done,
            (Some(true), None) => Decision::Act(Act::Upload),
            (Some(true), Some(age)) if age > SETTLE => {
                let why = format!("{leader} accepted the snapshot, but still has the old data");
                Decision::Fail(
                    Refusal::new(why).hint(format!("Read the log of {leader} for the cause")),
                )
            }
            _ => Decision::Wait(format!("{leader} has not applied the snapshot yet")),
        }
    }

    fn upload(self) -> Decision {
        if self.is_sealed_by_restore() {
            return Decision::Done;
        }
        let Some(leader) = self.view.leader() else {
            return match self.memory.since(&Act::Upload) {
                Some(age) if age < SETTLE => {
                    Decision::Wait("the leader is applying the snapshot".to_owned())
                }
                _ => self.no_leader(),
            };
        };
        match (
            self.restore_on(&leader.pod.name),
            plan::may_upload(self.view),
        ) {
            (Decision::Act(_), Err(why)) => Decision::Wait(why),
            // Take a fresh backup before the upload if this process has not taken one. The cluster
            // may have accepted writes since an earlier process took the last one.
            (Decision::Act(_), _) if !self.memory.has_saved => store(Repair {
                marker: None,
                ..self.repair.preceded_by([Step::Save])
            }),
            (decision, _) => decision,
        }
    }

    fn replicate(self, index: Option<u64>, previous_cluster_id: &str) -> Decision {
        let (view, pods) = (self.view, self.view.all_pods());
        // Replaces the rolling restart with a restart of all pods at once. A snapshot of another
        // cluster brings its own Raft TLS key, so a restarted server could not reach those that
        // still use the old key (`docs/facts/openbao.md` O35).
        let together = || {
            let mut repair = self.repair.advanced();
            for step in repair
                .steps
                .iter_mut()
                .filter(|it| **it == Step::RollingRestart)
            {
                *step = Step::Replace { pods: pods.clone() };
            }
            store(repair)
        };
        if self.is_sealed_by_restore() {
            return together();
        }
        let Some(leader) = view.leader().map(|it| &it.pod.name) else {
            return self.no_leader();
        };
        let Some(index) = index else {
            let previous_cluster_id = previous_cluster_id.to_owned();
            return match view.index(leader) {
                index @ Some(_) => self.with_step(Step::Replicate {
                    index,
                    previous_cluster_id,
                }),
                None => self.wait_for(leader),
            };
        };
        if let Some(pod) = pods.iter().find(|pod| view.index(pod) < Some(index)) {
            return if view.is_unsealed(pod) {
                Decision::Wait(format!("{pod} has not received the snapshot yet"))
            } else {
                self.wait_for(pod)
            };
        }
        if cluster_ids::groups(&view.observed)
            .keys()
            .all(|id| *id == previous_cluster_id)
        {
            Decision::Done
        } else {
            together()
        }
    }

    fn restart(self) -> Decision {
        let names = self.view.all_pods();
        let old = match self.old_pods(&names) {
            Ok(old) => old,
            Err(decision) => return decision,
        };
        if old.is_empty() {
            return Decision::Done;
        }
        let Some(leader) = self.view.leader() else {
            return self.no_leader();
        };
        // A server that has not restarted yet only needs to be unsealed, so that it can vote. It
        // may serve requests incorrectly, but its restart fixes that.
        let is_old = |name: &PodName| old.iter().any(|it| it.pod.name == *name && !it.terminating);
        let is_up =
            |name: &&PodName| self.is_healthy(name) || is_old(name) && self.view.is_unsealed(name);
        if let Some(pod) = names.iter().find(|name| !is_up(name)) {
            return self.wait_for(pod);
        }
        let next = old
            .iter()
            .find(|it| it.pod != leader.pod)
            .unwrap_or(&leader);
        Decision::Act(Act::Delete(vec![next.pod.clone()]))
    }

    fn bootstrap(self, pod: &PodName) -> Decision {
        let (view, memory) = (self.view, self.memory);
        let Some(health) = view.health(pod) else {
            return self.wait_for(pod);
        };
        if let Some(Err(refusal)) = health
            .version
            .as_ref()
            .map(|it| checks::version_fits(it, &memory.contents))
        {
            return Decision::Fail(refusal);
        }
        let is_forced = self.is_forced() || memory.temporary == Some(SealKey::Different);
        let has_sealed_itself =
            is_forced && view.is_sealed(pod) && memory.since(&Act::Upload).is_some();
        if has_sealed_itself || self.has_marker(pod) == Some(false) {
            return Decision::Done;
        }
        let is_leader = view.leader().is_some_and(|it| it.pod.name == *pod);
        let initialize = Act::Initialize(pod.clone());
        let has_failed = memory
            .last
            .as_ref()
            .is_some_and(|it| it.act == initialize && !it.has_succeeded);
        // An earlier process may already have restored the snapshot, and clients may be using the
        // restored data. So keep the data until the marker shows whether the restore happened. The
        // exception is a server that is waiting for unseal keys, whose marker cannot be checked.
        let may_be_restored =
            self.repair.marker.is_some() && self.has_marker(pod).is_none() && health.keys.is_none();
        match memory.temporary {
            Some(_) if is_leader => self.restore_on(pod),
            Some(_) => Decision::Wait(format!("{pod} is not the leader yet")),
            // Initialize the server only if the last attempt did not fail. An interrupted
            // initialization leaves a server that is uninitialized but refuses to be initialized,
            // so it must be emptied again.
            None if !health.initialized && !has_failed => Decision::Act(initialize),
            None if health.initialized && may_be_restored && !self.is_forced() => {
                self.wait_for(pod)
            }
            None => self.start_again(pod),
        }
    }

    /// Discards the temporary cluster, which is unusable without its root token, and empties the
    /// server for another attempt.
    fn start_again(self, pod: &PodName) -> Decision {
        let discard = Step::Discard { pod: pod.clone() };
        if self
            .repair
            .steps
            .iter()
            .filter(|it| **it == discard)
            .count()
            >= BOOTSTRAPS
        {
            let why = format!("baoctl could not initialize {pod} in {BOOTSTRAPS} attempts");
            return Decision::Fail(
                Refusal::new(why).hint(format!("Read the log of {pod} for the cause")),
            );
        }
        let again = [
            discard,
            Step::Replace {
                pods: vec![pod.clone()],
            },
            Step::Unblock { pod: pod.clone() },
        ];
        store(Repair {
            marker: None,
            ..self.repair.preceded_by(again)
        })
    }

    fn recover(self, pod: &PodName, address: &str) -> Decision {
        match self.repair.volume(pod).and_then(|it| it.node_id.as_ref()) {
            Some(id) => {
                let peers = json!([{ "id": id, "address": address, "non_voter": false }]);
                Decision::Finish(Act::Files(
                    pod.clone(),
                    FileOperation::Recover(peers.to_string()),
                ))
            }
            None => Decision::Fail(Refusal::new(format!("the node ID of {pod} is unknown"))),
        }
    }

    fn lead(self, name: &PodName, restart: Restart) -> Decision {
        let view = self.view;
        let decided = |restart| {
            self.with_step(Step::Lead {
                pod: name.clone(),
                restart,
            })
        };
        let waiting = format!("{name} is not the leader yet");
        match (
            restart,
            view.observed.pod(name).filter(|_| view.is_unsealed(name)),
        ) {
            (Restart::Undecided, _) if view.health(name).is_some_and(|it| it.keys.is_some()) => {
                decided(Restart::NotNeeded)
            }
            (_, None) => self.wait_for(name),
            (Restart::Undecided, Some(pod)) => decided(Restart::After(pod.restarts)),
            // Restart the process instead of deleting the pod. The StatefulSet would not recreate
            // the pod while one with a lower ordinal is not Ready.
            (Restart::After(before), Some(pod)) if before == pod.restarts => {
                self.request(Act::Terminate(name.clone()), waiting)
            }
            _ if view.leader().is_some_and(|it| it.pod.name == *name) => Decision::Done,
            _ => Decision::Wait(waiting),
        }
    }

    fn verify(self) -> Decision {
        let view = self.view;
        if let Some(pod) = view.foreign.first() {
            return Decision::Fail(Refusal::new(format!("{pod} belongs to another cluster")));
        }
        let pods = view.all_pods();
        if let Some(pod) = pods.iter().find(|pod| !view.is_unsealed(pod)) {
            return self.wait_for(pod);
        }
        if let Err(why) = leadership::leader(&view.observed) {
            return Decision::Wait(why.to_string());
        }
        if cluster_ids::groups(&view.observed).len() != 1 {
            return Decision::Wait("the servers report different cluster IDs".to_owned());
        }
        if let Some(pod) = pods.iter().find(|pod| !self.is_healthy(pod)) {
            return self.wait_for(pod);
        }
        let is_restored =
            |pod: &&PodName| view.markers.get(*pod).and_then(|it| it.known()) == Some(&false);
        match pods
            .iter()
            .find(|pod| self.repair.marker.is_some() && !is_restored(pod))
        {
            Some(pod) => Decision::Wait(format!("{pod} does not serve the restored data")),
            None => Decision::Done,
        }
    }
}
