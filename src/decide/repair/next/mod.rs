//! What the current step of a repair does next.
//!
//! The record says only which step is current. Each decision checks that step's precondition in a
//! new observation, and the step is complete when its result is observed.

mod bootstrap;
mod fresh;
mod join;
mod migrate;
mod proof;
mod recover;
mod renew;
mod restore;
mod start;
mod stop;
mod undo;

use std::time::Duration;

use super::{View, advice, checks, held_back, loss, migration, pins};
use crate::{
    decide::{
        facts::{cluster_ids, leadership, unseal, versions},
        run_choice::Refusal,
    },
    model::{
        advice::next_step::NextStep,
        assessment::ProblemId,
        kubernetes::workload::{Pod, Workload},
        names::{ClusterRef, PodName, PodRef},
        repair::{Claim, Contents, FileOperation, Goal, Options, Repair, SealKey, Step},
    },
};

/// How long to wait for an accepted request to take effect, before repeating it or failing.
const SETTLE: Duration = Duration::from_secs(60);

/// An action for the engine to perform before it observes the cluster again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Act {
    HideSelfInit,
    ShowSelfInit,
    Save {
        from: PodName,
        is_required: bool,
    },
    Files(PodName, FileOperation),
    Create(PodName),
    Delete(Vec<PodRef>),
    /// Retains the volumes of these claims, and deletes the claims and the pods that use them.
    Retire {
        server: PodName,
        claims: Vec<Claim>,
        pod: Option<PodRef>,
        is_node_off: bool,
    },
    RemovePeer {
        id: String,
    },
    Promote {
        id: String,
    },
    Join {
        pod: PodName,
        leader: PodName,
        is_voter: bool,
    },
    Initialize(PodName),
    CreateMarker,
    Upload,
    Terminate(PodName),
    /// Asks the leader to step down. If that is refused, signals its server, which has the same effect.
    HandOver,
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
    /// Like `Store`, with a warning about something that was skipped or could not be checked.
    Warn(String, Box<Repair>),
    Wait(String),
    /// Wait, and count the time towards this grace period.
    Allow(Grace, String),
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

/// The snapshot of the current data that this process takes before an upload.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Backup {
    #[default]
    Due,
    Taken,
    /// The upload itself takes it, after its slow preparations.
    Postponed,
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
    pub(crate) backup: Backup,
    /// Whether this process created the marker, which is then far from its expiry.
    pub(crate) has_marked: bool,
    /// Whether this process has given up writing the marker of a quorum recovery.
    pub(crate) cannot_mark: bool,
    /// The grace period that every decision has allowed for some time, and that time.
    pub(crate) grace: Option<(Grace, Duration)>,
    /// How long ago this process first acted in the current step.
    pub(crate) since_first_act: Option<Duration>,
    pub(crate) options: Options,
}

impl Memory {
    /// How long ago this action succeeded. `None` if it failed or was not the last action.
    fn since(&self, act: &Act) -> Option<Duration> {
        let last = self.last.as_ref();
        last.filter(|it| it.has_succeeded && it.act == *act)
            .map(|it| it.age)
    }
}

/// A wait after which a step takes another course, instead of timing out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Grace {
    /// For a state that halts the repair, to rule out that it is momentary.
    Confirmation,
    /// For a server to join through `retry_join`.
    RetryJoin,
    /// For a restarted server to reach the others.
    Reconnection,
    /// For a server to start, or for a leader to be elected.
    Startup,
    /// For autopilot to promote a server whose vote baoctl cannot read.
    Promotion,
    /// For Kubernetes to create a pod and bind its claim.
    Provisioning,
    /// For the kubelet's restart backoff, which lasts up to five minutes.
    Backoff,
    /// For any step of a cancellation with `--skip-unreachable`.
    Skip,
}

impl Grace {
    pub(crate) const fn duration(self) -> Duration {
        Duration::from_secs(match self {
            Self::Confirmation => 8,
            Self::RetryJoin => 15,
            Self::Reconnection | Self::Promotion => 30,
            Self::Startup | Self::Skip => 45,
            Self::Provisioning => 90,
            Self::Backoff => 330,
        })
    }
}

pub(crate) fn next(step: &Step, repair: &Repair, view: &View, memory: &Memory) -> Decision {
    let observed = &view.observed;
    let (cluster, set) = match (observed.cluster.known(), observed.voters.known()) {
        (Some(cluster), Some(set)) if observed.read_replicas.known().is_some() => (cluster, set),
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
    if cluster.is_reconciled() && !cluster.is_paused() {
        let by = cluster.unpaused_by().unwrap_or("another client");
        let refusal = Refusal::new(format!("{by} has unpaused the operator"));
        return Decision::Fail(refusal.hint("Suspend the tool that manages the OpenBaoCluster"));
    }
    if let Some(why) = pins::unknown(repair, set, view) {
        return Decision::Wait(why);
    }
    let pass = Pass {
        repair,
        view,
        memory,
        cluster: &cluster.reference,
        set,
    };
    if let Some(loss) = loss::pending(repair, view)
        && (loss.replanned.is_some() || !memory.options.accepts_data_loss)
    {
        return pass.halt_if_lasting(loss.halt(repair, pass.cluster));
    }
    if repair.goal == Goal::Cancel {
        return pass.unless_claim_is_deleted(pass.cancelling(step));
    }
    // A server that is blocked again cannot start, whatever the pod template is.
    let is_discarding = matches!(step, Step::Discard { .. }) || pass.follows_discard();
    let pinned = if is_discarding {
        pins::members(repair, set, view)
    } else {
        migration::check_storage(repair, view)
            .and_then(|()| pins::refuse_if_changed(repair, set, view))
    };
    let decision = match (pinned, pass.divergence()) {
        (Err(refusal), _) => Decision::Fail(refusal),
        (_, Some(refusal)) => pass.halt_if_lasting(refusal),
        _ => match held_back::deadlock(repair, &view.observed) {
            Some(pod) => pass.create(&pod),
            None => pass
                .deposed()
                .or_else(|| pass.mark_recovery())
                .unwrap_or_else(|| pass.step(step)),
        },
    };
    pass.unless_claim_is_deleted(decision)
}

fn store(repair: Repair) -> Decision {
    Decision::Store(Box::new(repair))
}

/// The helper checks the result of each operation on the volume, and fails if it is wrong.
fn files(pod: &PodName, operation: FileOperation) -> Decision {
    Decision::Finish(Act::Files(pod.clone(), operation))
}

#[derive(Clone, Copy)]
struct Pass<'a> {
    repair: &'a Repair,
    view: &'a View,
    memory: &'a Memory,
    cluster: &'a ClusterRef,
    set: &'a Workload,
}

impl<'a> Pass<'a> {
    fn step(self, step: &Step) -> Decision {
        // A helper on a lost node would not start, and would hold the claim.
        if let Some(node) = step
            .needs_nodes_of()
            .find_map(|pod| self.view.lost_node(pod))
        {
            let why = format!("node {node} is not Ready, so baoctl cannot change the server there");
            let end = advice::abandon_node(self.repair, self.cluster, |it| self.view.lost_node(it));
            return self.halt_if_lasting(Refusal::new(why).steps([end]));
        }
        if let Some(pod) = step
            .changes_files_of()
            .filter(|it| self.view.reserved.contains(it))
        {
            return self.without_claim(step, pod);
        }
        match step {
            Step::HideSelfInit => Decision::Finish(Act::HideSelfInit),
            Step::ShowSelfInit => Decision::Finish(Act::ShowSelfInit),
            Step::Save => self.save(),
            Step::TrySave { pod } => Decision::Finish(Act::Save {
                from: pod.clone(),
                is_required: false,
            }),
            Step::SetAside { pod } => self.set_aside(pod),
            Step::Discard { pod } => self.discard(pod),
            Step::Replace { pods } => self.replace(pods),
            Step::RemovePeer { pod } => self.remove_peer(pod),
            Step::CatchUp { pod } => self.catch_up(pod),
            Step::Unblock { pod } => self.unblock(pod),
            Step::Join { pod, is_voter } => self.join(pod, *is_voter),
            Step::Upload => self.upload(),
            Step::Replicate {
                index,
                previous_cluster_id,
            } => self.replicate(*index, previous_cluster_id),
            Step::RollingRestart => self.restart(),
            Step::Bootstrap { pod } => self.bootstrap(pod),
            Step::Unseal { pod } => self.unseal(pod),
            Step::Recover { pod, address } => self.recover(pod, address),
            Step::Lead { pod, restart } => self.lead(pod, *restart),
            Step::Verify => self.verify(),
            Step::PutBack { pod } => self.put_back(pod),
            Step::Withdraw { pod } => files(pod, FileOperation::Withdraw),
            Step::Revive { pods } => self.revive(pods),
            Step::Reload { pod, restart } => self.reload(pod, *restart),
            Step::Start { pods } => self.start(pods),
            Step::Renew { pod, claims } => self.renew(pod, claims),
            Step::Compare => self.compare(),
            Step::Migrate { pod, stage } => self.migrate(pod, *stage),
        }
    }

    /// Halts with the commands that save a volume, instead of an action that would fail or destroy it.
    fn unless_claim_is_deleted(self, decision: Decision) -> Decision {
        let is_affected = |pod: &PodName| match &decision {
            Decision::Act(Act::Delete(pods)) => pods.iter().any(|it| it.name == *pod),
            Decision::Finish(Act::Files(name, _)) => name == pod,
            // Every server must restart after a restore.
            _ => self.repair.step() == Some(&Step::Upload),
        };
        checks::keeps_claims(self.repair, self.view, is_affected)
            .map_or_else(Decision::Fail, |()| decision)
    }

    /// Waits for the reason `why` until the grace period is over, and then decides with `then`.
    fn after(self, grace: Grace, why: String, then: impl FnOnce() -> Decision) -> Decision {
        match self.memory.grace {
            Some((current, waited)) if current == grace && waited >= grace.duration() => then(),
            _ => Decision::Allow(grace, why),
        }
    }

    fn halt_if_lasting(self, refusal: Refusal) -> Decision {
        self.after(Grace::Confirmation, refusal.message.clone(), || {
            Decision::Fail(refusal)
        })
    }

    fn follows_discard(self) -> bool {
        matches!(self.repair.completed().last(), Some(Step::Discard { .. }))
    }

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
        let set = if observed.pod(pod).is_none() {
            observed.set_of(pod)
        } else {
            None
        };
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
        let problem = self.view.assessment.condition_of(pod);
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

    /// The pods that the current step has yet to replace. On the first call, this instead returns
    /// `Err` with a decision that stores the current pods in the repair record. Later calls use
    /// that list to tell the old pods from their replacements. A replacement that was created
    /// from another template also counts as old.
    fn old_pods(self, names: &[PodName]) -> Result<Vec<&'a Pod>, Decision> {
        let pods = names.iter().filter_map(|name| self.view.observed.pod(name));
        if let Some(old) = &self.repair.replacing {
            Ok(pods
                .filter(|it| old.contains(&it.pod) || pins::is_outdated(it, self.view))
                .collect())
        } else {
            let replacing = Some(pods.map(|it| it.pod.clone()).collect());
            Err(store(Repair {
                replacing,
                ..self.repair.clone()
            }))
        }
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
            .condition_of(pod)
            .is_some_and(|it| !is_expected(it.id));
        view.observed
            .pod(pod)
            .is_some_and(|it| it.ready && !it.terminating)
            && view.is_unsealed(pod)
            && !has_problem
            && self.memory.committed.is_some()
            && view.index(pod) >= self.memory.committed
    }

    fn verify(self) -> Decision {
        let view = self.view;
        if let Some(pod) = view.foreign.first() {
            return Decision::Fail(Refusal::new(format!("{pod} belongs to another cluster")));
        }
        if let Some(decision) = self.correct_image() {
            return decision;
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
        if let Some(decision) = self.lacks_marker(&pods) {
            return decision;
        }
        let is_restored = |pod: &&PodName| view.has_marker(pod) == Some(false);
        match pods
            .iter()
            .find(|pod| self.repair.marker.is_some() && !is_restored(pod))
        {
            Some(pod) => Decision::Wait(format!("{pod} does not serve the restored data")),
            None => self
                .repair
                .completed()
                .find_map(|step| match step {
                    Step::Join { pod, is_voter } => {
                        Some(self.membership(pod, *is_voter)).filter(|it| *it != Decision::Done)
                    }
                    _ => None,
                })
                .unwrap_or_else(|| self.await_marker_reports(&pods)),
        }
    }
}
