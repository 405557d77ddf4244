//! Models baoctl's upgrade loop: calls the real `decide` on model states and applies its actions.

use baoctl::{
    decide::{
        Decision,
        facts::control::is_under_way,
        observed::{broken::Broken, history::History},
        operator::idle::find_activity,
        strategy,
        world::World as Given,
    },
    model::{
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, Hold, ReleaseBy},
            blocker::Blocker,
            halt::HaltReason,
        },
    },
};

use crate::{
    mutants::Mutant,
    rules::violated_rule,
    state::{
        Act, Declared, Driver, Life, Lock, Mem, OLDEST, Pending, Phase, Pod, State, Strategy, View,
        Why,
    },
    view::{Fixed, NOW, mask, small},
};

/// The number of ticks after a lease renewal in which baoctl may write (half of the 15 s lease).
const FENCED: u8 = 2;

/// The outcome of a write request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Answer {
    Heard,
    /// The write is applied, but its response is lost.
    Lost,
    /// The write never arrives.
    Dropped,
    /// The write is applied, and then the process dies.
    Crash,
    /// The process dies between the two parts of a two-part write.
    HalfCrash,
}

/// The result of observing the cluster and deciding on the next step.
#[derive(Debug, Clone)]
pub(crate) struct Evaluation {
    /// The state after the observation has updated the process's history.
    pub state: State,
    pub kind: Kind,
}

#[derive(Debug, Clone)]
pub(crate) enum Kind {
    /// A fresh observation led to a different action, so baoctl observes again.
    Again,
    Act(Pending),
    /// baoctl waits. If the flag is set, it also commits a Raft entry to test replication.
    Wait(bool),
    Done,
    Halt(HaltReason),
}

#[derive(Debug)]
pub(crate) struct Drive {
    pub fixed: Fixed,
    pub mutant: Mutant,
}

impl Drive {
    /// Observes the model state and decides on the next step. If `patience` is set, every wait is
    /// treated as timed out.
    pub(crate) fn evaluate(&self, last: &State, d: usize, patience: bool) -> Evaluation {
        let mut state = *last;
        let view = state.view.unwrap_or_else(|| state.present());
        let mut decision = self.look(&mut state, d, &view, patience);
        if let Decision::Act(action) = &decision
            && action.is_disruptive()
            && state.view.is_some()
        {
            state.deliver();
            let again = self.look(&mut state, d, &last.present(), patience);
            if matches!(&again, Decision::Act(other) if other != action) {
                return Evaluation {
                    state,
                    kind: Kind::Again,
                };
            }
            decision = again;
        }
        if state.drivers[d].mem.quiet {
            // Once the operator is known to be idle, its acknowledgement of the pause is
            // irrelevant.
            state.cr.acknowledged = true;
            if let Some(view) = &mut state.view {
                view.cr.acknowledged = true;
            }
        }
        let kind = match decision {
            Decision::Act(action) => {
                let view = state.view.unwrap_or_else(|| state.present());
                let act = self.small(&action);
                let outlived = match act {
                    Act::Evict(pod) | Act::StepDown(pod) => view.outlived & (1 << pod) != 0,
                    _ => false,
                };
                let pending = Pending {
                    act,
                    outlived,
                    cr: view.cr,
                    set: view.set,
                };
                let begun = state.drivers[d].mem.begun;
                state.wrong = state
                    .wrong
                    .or_else(|| {
                        let world = (self.fixed.n, self.fixed.one_way);
                        violated_rule(world, &state, &view.cr, begun, act)
                    });
                Kind::Act(pending)
            }
            Decision::Wait { blockers } => Kind::Wait(blockers.iter().any(
                |blocker| matches!(blocker, Blocker::NotCaughtUp { applied, wanted, .. } if applied < wanted),
            )),
            Decision::Reached(until) => panic!("a rolling run has no {until:?}"),
            Decision::Done => Kind::Done,
            Decision::Halt(halt) => Kind::Halt(halt.reason),
        };
        Evaluation { state, kind }
    }

    fn look(&self, state: &mut State, d: usize, view: &View, patience: bool) -> Decision {
        let driver = state.drivers[d];
        let run = self.fixed.run(driver.mem.newest);
        let mut history = self.fixed.history(&driver);
        let mut observed = self.fixed.observed(state, view, driver.mem.quiet);
        self.mutant.bend_look(&mut observed);
        history.observe(&observed, NOW);
        if let Some(cluster) = observed.cluster.known() {
            history.begun |= is_under_way(&run, cluster);
        }
        if history.begun && !history.operator_quiet {
            let given = Given {
                run: &run,
                driver_change: baoctl::model::run::intent::DriverChange::None,
                start_timeout: baoctl::decide::facts::limits::START_TIMEOUT,
                observed: &observed,
                history: &history,
                now: NOW,
            };
            let quiet = observed
                .cluster
                .known()
                .is_some_and(|cluster| find_activity(&given, cluster).is_none());
            history.operator_quiet = quiet;
        }
        let mut decision = self.ask(&run, &observed, &history);
        if patience && let Decision::Wait { blockers } = &decision {
            history.waits = blockers
                .iter()
                .map(|blocker| (blocker.clone(), std::time::Duration::ZERO))
                .collect();
            // Also treat each failing pod as having failed for longer than its timeout.
            history.broken = Broken::default();
            if let Some(voters) = observed.voters.known() {
                let pods = voters.pods.iter();
                history.broken.observe(pods, std::time::Duration::ZERO);
            }
            decision = self.ask(&run, &observed, &history);
        }
        self.fixed
            .remember(&history, &mut state.drivers[d].mem, view);
        decision
    }

    fn ask(
        &self,
        run: &baoctl::model::run::record::RunRecord,
        observed: &Observation,
        history: &History,
    ) -> Decision {
        let mut history = history.clone();
        let mut observed = observed.clone();
        self.mutant.bend_facts(&mut observed, &mut history);
        let decision = strategy::decide(&Given {
            run,
            driver_change: baoctl::model::run::intent::DriverChange::None,
            start_timeout: baoctl::decide::facts::limits::START_TIMEOUT,
            observed: &observed,
            history: &history,
            now: NOW,
        });
        self.mutant.bend_decision(decision, &observed, run)
    }

    fn small(&self, action: &Action) -> Act {
        match action {
            Action::TakeLock { .. } => Act::TakeLock,
            Action::Begin { .. } => Act::Begin,
            Action::Record { .. } => Act::Record,
            Action::Declare { .. } => Act::Declare,
            Action::Publish {
                current_partition,
                completed_pods,
            } => Act::Publish(small(*current_partition), mask(completed_pods)),
            Action::Hold { hold, .. } => match hold {
                Hold::Partition(to) => Act::HoldPartition(small(*to)),
                Hold::OnDelete => Act::HoldOnDelete,
            },
            Action::SetImage { .. } => Act::SetImage,
            Action::StepDown { node } => Act::StepDown(self.fixed.ordinal(node)),
            Action::Release { pod, by, .. } => match by {
                ReleaseBy::Eviction | ReleaseBy::Deletion => Act::Evict(self.fixed.ordinal(pod)),
                ReleaseBy::Partition(to) => Act::Lower(self.fixed.ordinal(pod), small(*to)),
            },
            Action::Unhold { .. } => Act::Unhold,
            Action::Complete => Act::Complete,
            Action::Relinquish => Act::Relinquish,
            other => panic!("a rolling run without a snapshot does not {other}"),
        }
    }

    /// Converts a model action to an `Action`. Returns `None` if `History` does not track it.
    fn large(&self, pending: &Pending) -> Option<Action> {
        let pool = Pool::Voters;
        let fixed = &self.fixed;
        Some(match pending.act {
            Act::HoldPartition(_) | Act::HoldOnDelete => Action::Hold {
                pool,
                hold: Hold::OnDelete,
            },
            Act::Begin => Action::Begin {
                record: Box::new(fixed.run(false)),
            },
            Act::Publish(partition, done) => Action::Publish {
                current_partition: u32::from(partition),
                completed_pods: (0..8).filter(|i| done & (1 << i) != 0).collect(),
            },
            Act::SetImage => Action::SetImage {
                pool,
                image: String::new(),
            },
            Act::StepDown(pod) => Action::StepDown {
                node: fixed.pod_ref(pod, pending.outlived),
            },
            Act::Evict(pod) | Act::Lower(pod, _) => Action::Release {
                pool,
                pod: fixed.pod_ref(pod, pending.outlived),
                by: match pending.act {
                    Act::Lower(_, to) => ReleaseBy::Partition(u32::from(to)),
                    _ => ReleaseBy::Eviction,
                },
            },
            _ => return None,
        })
    }

    /// Sends a write and handles its outcome. Returns `None` if `answer` is impossible in this
    /// state.
    pub(crate) fn send(
        &self,
        last: &State,
        d: usize,
        pending: Pending,
        answer: Answer,
    ) -> Option<State> {
        let mut s = *last;
        s.drivers[d].pending = None;
        if s.lease != Some(small(d)) && !self.mutant.is_unfenced() {
            return Some(ended(&s, d, Life::Halted(Why(HaltReason::LeaseLost))));
        }
        if s.unrenewed >= FENCED && !self.mutant.is_unfenced() {
            s.unrenewed = 0;
            return Some(s);
        }
        if answer == Answer::Dropped {
            self.unanswered(&mut s, d, &pending);
            return Some(s);
        }
        if answer == Answer::HalfCrash && pending.act != Act::Complete {
            return None;
        }
        let result = self.apply(&mut s, d, &pending, answer == Answer::HalfCrash);
        if answer != Answer::Heard && result != Sent::Applied {
            return None;
        }
        match (answer, result) {
            (Answer::Crash | Answer::HalfCrash, _) => crash(&mut s, d),
            (Answer::Lost, _) => self.unanswered(&mut s, d, &pending),
            (_, Sent::Applied) => {
                let newest = s.cr.record;
                if matches!(pending.act, Act::Record | Act::Begin)
                    && let Some(newest) = newest
                {
                    s.drivers[d].mem.newest = newest;
                }
                if let Some(action) = self.large(&pending) {
                    self.note(&mut s, d, |history| history.acted(&action, NOW));
                }
            }
            (_, refusal) => {
                if let Act::Evict(pod) = pending.act {
                    let conflict = refusal == Sent::Conflict;
                    if !(pending.outlived && s.view.is_none()) {
                        s.drivers[d].mem.refused = Some(crate::state::Refused {
                            pod,
                            age: 0,
                            conflict,
                        });
                    }
                }
            }
        }
        Some(s)
    }

    fn unanswered(&self, s: &mut State, d: usize, pending: &Pending) {
        if let Some(action) = self.large(pending) {
            self.note(s, d, |history| history.unanswered(&action, NOW));
        }
    }

    fn note(&self, s: &mut State, d: usize, note: impl FnOnce(&mut History)) {
        let mut history = self.fixed.history(&s.drivers[d]);
        note(&mut history);
        let mem = &mut s.drivers[d].mem;
        let kept = (mem.still, mem.fingerprint);
        let view = s.view.unwrap_or(View {
            pods: s.pods,
            outlived: 0,
            set: s.set,
            controller: s.controller,
            cr: s.cr,
        });
        self.fixed.remember(&history, mem, &view);
        (mem.still, mem.fingerprint) = kept;
    }

    /// Applies a write to the model state, unless the write is rejected.
    fn apply(&self, s: &mut State, d: usize, pending: &Pending, half: bool) -> Sent {
        let n = self.fixed.n;
        if s.lease != Some(small(d)) {
            s.wrong = s.wrong.or(Some(crate::state::Rule::S1));
        }
        let about_set = matches!(
            pending.act,
            Act::HoldPartition(_)
                | Act::HoldOnDelete
                | Act::SetImage
                | Act::Lower(..)
                | Act::Unhold
        );
        let about_pod = matches!(pending.act, Act::Evict(_) | Act::StepDown(_));
        if about_set && pending.set != s.set || !about_set && !about_pod && pending.cr != s.cr {
            return Sent::Conflict;
        }
        match pending.act {
            Act::TakeLock => s.cr.lock = Lock::Ours,
            Act::Begin => {
                s.cr.record = Some(s.drivers[d].mem.newest);
                s.cr.paused = true;
            }
            Act::Record => s.cr.record = Some(true),
            Act::Declare => s.cr.version = Declared::Target,
            Act::Publish(partition, done) => s.cr.upgrade = Some((partition, done)),
            Act::HoldOnDelete => s.set.strategy = Strategy::OnDelete,
            Act::SetImage => s.set.new_image = true,
            Act::HoldPartition(to) | Act::Lower(_, to) => s.set.strategy = Strategy::Partition(to),
            Act::Unhold => s.set.strategy = Strategy::Partition(0),
            Act::StepDown(pod) => {
                if pending.outlived || s.leader != Some(pod) || !s.up(n, pod) || s.stepping {
                    return Sent::Conflict;
                }
                s.stepping = true;
            }
            Act::Evict(pod) => return evict(n, s, pod, pending.outlived),
            Act::Complete => {
                s.cr.current_new = true;
                if !half {
                    s.cr.upgrade = None;
                    s.cr.lock = Lock::Free;
                }
            }
            Act::Relinquish => give_back(s),
        }
        if let Some(view) = &mut s.view {
            // The response contains the current object, which refreshes the watch cache.
            if about_set {
                (view.set, view.controller) = (s.set, s.controller);
            } else if !about_pod {
                view.cr = s.cr;
            }
        }
        Sent::Applied
    }

    /// Commits a Raft entry. Servers that the leader does not replicate to fall behind.
    pub(crate) fn commit(&self, s: &mut State) {
        for pod in &mut s.pods[..usize::from(self.fixed.n)] {
            pod.behind |= pod.phase == Phase::Up && !pod.synced;
        }
        for driver in &mut s.drivers {
            for reading in &mut driver.mem.readings {
                if reading.mark == crate::state::Mark::Next {
                    reading.mark = crate::state::Mark::Reached;
                }
            }
        }
    }

    /// Starts a baoctl process. Returns `None` if the lease is held and has not expired.
    pub(crate) fn start(last: &State, d: usize) -> Option<State> {
        if last.lease.is_some() && last.unrenewed < OLDEST {
            return None;
        }
        let mut s = *last;
        s.deliver();
        if s.cr.record.is_none() && s.cr.current_new && s.cr.upgrade.is_none() {
            s.lease = None;
            s.unrenewed = 0;
            return Some(ended(&s, d, Life::Done));
        }
        s.lease = Some(small(d));
        s.unrenewed = 0;
        let leads_new = s.leader.is_some_and(|leader| s.pod(leader).new);
        s.drivers[d] = Driver {
            life: Life::Running,
            mem: Mem {
                newest: s.cr.record.unwrap_or(leads_new),
                ..Mem::default()
            },
            pending: None,
        };
        for reading in &mut s.drivers[d].mem.readings {
            reading.old = true;
        }
        if s.cr.record.is_none() && s.cr.lock == Lock::Ours {
            s.cr.lock = Lock::Dead;
        }
        Some(s)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Sent {
    Applied,
    Conflict,
    TooMany,
}

fn evict(n: u8, s: &mut State, pod: u8, outlived: bool) -> Sent {
    let phase = s.pod(pod).phase;
    if outlived || phase == Phase::Gone {
        return Sent::Conflict;
    }
    if phase == Phase::Terminating {
        return Sent::Applied;
    }
    // The PodDisruptionBudget rejects the eviction while any other pod is down.
    let others = (0..n).all(|i| i == pod || s.up(n, i));
    if n > 1 && phase == Phase::Up && !others {
        return Sent::TooMany;
    }
    s.pods[usize::from(pod)] = Pod {
        phase: Phase::Terminating,
        ours: true,
        ..*s.pod(pod)
    };
    Sent::Applied
}

fn give_back(s: &mut State) {
    s.cr.record = None;
    s.cr.paused = false;
    s.cr.acknowledged = false;
}

/// Kills a process without releasing its lease.
pub(crate) fn crash(s: &mut State, d: usize) {
    s.drivers[d] = Driver {
        life: Life::Away,
        mem: Mem::default(),
        pending: None,
    };
}

/// Returns the state after a process exits normally and releases its lease.
pub(crate) fn ended(last: &State, d: usize, life: Life) -> State {
    let mut s = *last;
    let begun = s.drivers[d].mem.begun;
    if s.lease == Some(small(d)) {
        s.lease = None;
        s.unrenewed = 0;
    }
    s.drivers[d] = Driver {
        life,
        mem: Mem::default(),
        pending: None,
    };
    if let Life::Halted(Why(reason)) = life
        && begun
        && matches!(reason, HaltReason::LeaderNotFirst | HaltReason::NoLeader)
        && s.cr.version == Declared::Old
        && s.cr.upgrade.is_none()
        && s.cr.lock == Lock::Ours
    {
        s.cr.lock = Lock::Free;
        give_back(&mut s);
    }
    s
}
