//! The state of the rolling upgrade model.
//!
//! Time is stored only as ages, in ticks of four seconds. Each age is capped at the largest value
//! that affects a decision, so the state space is finite. Pods have no UIDs: when a pod is
//! recreated, references to the previous pod are marked as `outlived`.

use baoctl::model::run::halt::HaltReason;

/// The maximum number of voters in the model.
pub(crate) const MOST: usize = 5;

/// The cap on all ages, in ticks. 16 s exceeds the longest interval that `decide` measures (15 s).
pub(crate) const OLDEST: u8 = 4;

/// The 12 s that must pass after a step-down (R8), in ticks.
pub(crate) const SETTLED: u8 = 3;

/// The lifecycle phase of a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Phase {
    Gone,
    Starting,
    Broken,
    Sealed,
    Up,
    Terminating,
}

/// A pod and its OpenBao server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "facts that vary on their own"
)]
pub(crate) struct Pod {
    pub phase: Phase,
    /// Whether the pod has the target revision and runs the target version.
    pub new: bool,
    /// Whether the server receives Raft entries from the leader and has applied all of them.
    pub synced: bool,
    /// Whether there are committed Raft entries that the server has not applied.
    pub behind: bool,
    /// Whether the pod is down or still catching up because baoctl replaced it.
    pub ours: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Strategy {
    Partition(u8),
    OnDelete,
}

/// The spec of the StatefulSet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Set {
    pub strategy: Strategy,
    pub new_image: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Lock {
    Free,
    /// The current run holds the operation lock.
    Ours,
    /// The operation lock belongs to a run that died before it wrote its record.
    Dead,
    Foreign,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Declared {
    Old,
    Target,
    /// Another user set `spec.version` to a third version.
    Other,
}

/// The modeled fields of the `OpenBaoCluster`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Cr {
    pub paused: bool,
    pub lock: Lock,
    /// The run record, if any, reduced to whether the target version has been the leader.
    pub record: Option<bool>,
    pub version: Declared,
    /// `status.upgrade`: the partition, and a bitmask of the completed pods.
    pub upgrade: Option<(u8, u8)>,
    /// `currentVersion` is the target.
    pub current_new: bool,
    /// Whether the operator has reported that it is paused.
    pub acknowledged: bool,
}

/// The Kubernetes objects in baoctl's watch cache, which can be stale.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct View {
    pub pods: [Pod; MOST],
    /// A bitmask of the pods that were recreated since the cache was updated.
    pub outlived: u8,
    pub set: Set,
    pub controller: Set,
    pub cr: Cr,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(crate) struct Reading {
    pub mark: Mark,
    pub count: u8,
    /// Whether enough time has passed since the last in-sync observation for another one to count.
    pub old: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(crate) enum Mark {
    #[default]
    Unset,
    /// To count as in sync, the server must apply an index that is not committed yet.
    Next,
    /// The index that the server must apply has been committed.
    Reached,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct LeaderSince {
    pub pod: u8,
    pub outlived: bool,
    pub age: u8,
    pub witnessed: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Down {
    pub pod: u8,
    pub outlived: bool,
    pub age: u8,
    /// Whether the server has stepped down and no new leader is elected yet.
    pub left: bool,
    pub settled: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Refused {
    pub pod: u8,
    pub age: u8,
    pub conflict: bool,
}

/// The in-memory state of a baoctl process, which is lost on a restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "facts that vary on their own"
)]
pub(crate) struct Mem {
    /// Whether the process's copy of the run record states that the target version has led.
    pub newest: bool,
    pub begun: bool,
    pub quiet: bool,
    pub image_set: bool,
    pub published: Option<(u8, u8)>,
    pub leader_since: Option<LeaderSince>,
    pub readings: [Reading; MOST],
    pub down: Option<Down>,
    /// The number of step-down requests to each pod since it was last created.
    pub tries: [u8; MOST],
    /// The total number of step-down requests.
    pub all_tries: u8,
    /// A bitmask of the existing pods whose replacement the process has requested.
    pub released: u8,
    pub refused: Option<Refused>,
    /// Whether the process observed that another user unpaused the operator.
    pub unpaused: bool,
    /// How many times the process evicted each pod, capped at the count that halts the run.
    pub evicted: [u8; MOST],
    /// The number of ticks for which the observed objects, hashed in `fingerprint`, have not
    /// changed. Tracked only until the operator is considered idle.
    pub still: u8,
    pub fingerprint: u64,
}

/// A compact form of `Action` that can be stored in a state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Act {
    TakeLock,
    Begin,
    Record,
    Declare,
    Publish(u8, u8),
    HoldPartition(u8),
    HoldOnDelete,
    SetImage,
    StepDown(u8),
    Evict(u8),
    /// Replaces a pod (first field) by lowering the partition to an ordinal (second field).
    Lower(u8, u8),
    Unhold,
    Complete,
    Relinquish,
}

/// A write that is decided and not sent yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Pending {
    pub act: Act,
    /// Whether the pod that the write targets has been recreated since the decision.
    pub outlived: bool,
    pub cr: Cr,
    pub set: Set,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Life {
    /// The process has not started, or has crashed.
    Away,
    Running,
    /// The process is suspended while time continues to pass.
    Suspended,
    Done,
    Halted(Why),
}

/// Wraps `HaltReason` to make it hashable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Why(pub HaltReason);

impl std::hash::Hash for Why {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        std::mem::discriminant(&self.0).hash(state);
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Driver {
    pub life: Life,
    pub mem: Mem,
    pub pending: Option<Pending>,
}

/// How many more faults of each kind may happen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(crate) struct Budget {
    /// The baoctl process dies.
    pub crashes: u8,
    /// A user runs baoctl again after a halt.
    pub reruns: u8,
    /// A write request or its response is lost.
    pub answers: u8,
    /// The cluster changes between baoctl's decision and its write.
    pub races: u8,
    /// A pod is lost unexpectedly.
    pub deaths: u8,
    /// The leader changes unexpectedly, or an accepted step-down has no effect.
    pub failovers: u8,
    /// A new pod fails to start.
    pub broken: u8,
    /// A new pod's server starts sealed.
    pub sealed: u8,
    /// Another user edits the `OpenBaoCluster`.
    pub foreign: u8,
    /// A baoctl process is suspended for longer than its lease duration.
    pub suspensions: u8,
    /// One of baoctl's waits times out.
    pub slow: u8,
}

/// The last step-down that took effect, whether or not baoctl observed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Stepped {
    pub pod: u8,
    pub outlived: bool,
    pub age: u8,
}

/// A violated invariant from `docs/development/invariants.md`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Rule {
    S1,
    S2,
    S4,
    S6,
    S8,
    S15,
    R1,
    R2,
    R3,
    R5,
    R8,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct State {
    pub pods: [Pod; MOST],
    pub set: Set,
    /// The spec that the StatefulSet controller last observed.
    pub controller: Set,
    pub cr: Cr,
    pub leader: Option<u8>,
    /// The number of ticks since the leader was elected.
    pub led: u8,
    /// Whether all standbys report the current leader.
    pub agreed: bool,
    /// The leader has accepted a step-down.
    pub stepping: bool,
    /// During an election that baoctl caused: the former leader, and whether it runs the target
    /// version.
    pub asked: Option<(u8, bool)>,
    pub stepped: Option<Stepped>,
    /// Whether a server on the target version has been active.
    pub ever_new: bool,
    pub view: Option<View>,
    pub drivers: [Driver; 2],
    pub lease: Option<u8>,
    /// The number of ticks since the lease was last renewed.
    pub unrenewed: u8,
    pub budget: Budget,
    pub wrong: Option<Rule>,
}

impl Phase {
    /// Whether the pod object exists.
    pub(crate) const fn exists(self) -> bool {
        !matches!(self, Self::Gone)
    }
}

impl Mem {
    /// Invalidates what the process knows about a pod, after the pod was recreated.
    pub(crate) fn outlive(&mut self, ordinal: u8) {
        let at = usize::from(ordinal);
        self.readings[at] = Reading::default();
        self.tries[at] = 0;
        self.released &= !(1 << ordinal);
        if let Some(leader_since) = self
            .leader_since
            .as_mut()
            .filter(|leader_since| leader_since.pod == ordinal)
        {
            leader_since.outlived = true;
        }
        if let Some(down) = self.down.as_mut().filter(|down| down.pod == ordinal) {
            down.outlived = true;
        }
        if self.refused.is_some_and(|refused| refused.pod == ordinal) {
            self.refused = None;
        }
    }
}

impl State {
    /// Formats the state as one line of a trace.
    pub(crate) fn brief(&self, n: u8) -> String {
        let pods: Vec<String> = self.pods[..usize::from(n)]
            .iter()
            .enumerate()
            .map(|(i, pod)| {
                format!(
                    "{i}:{:?}{}{}{}{}",
                    pod.phase,
                    if pod.new { "+new" } else { "" },
                    if pod.synced { "" } else { "-unsynced" },
                    if pod.ours { "!" } else { "" },
                    if self.leader == Some(small_index(i)) {
                        "*"
                    } else {
                        ""
                    }
                )
            })
            .collect();
        let lives: Vec<String> = self
            .drivers
            .iter()
            .filter(|driver| driver.life != Life::Away)
            .map(|driver| {
                let mem = &driver.mem;
                format!(
                    "{:?} begun={} quiet={} published={:?} leader_since={:?} down={:?} \
                     counts={:?} pending={:?}",
                    driver.life,
                    mem.begun,
                    mem.quiet,
                    mem.published,
                    mem.leader_since.map(|leader_since| (
                        leader_since.pod,
                        leader_since.age,
                        leader_since.witnessed
                    )),
                    mem.down.map(|down| (down.pod, down.age, down.settled)),
                    &mem.readings.map(|reading| reading.count)[..usize::from(n)],
                    driver.pending.map(|pending| pending.act),
                )
            })
            .collect();
        format!(
            "[{}] led={} agreed={} stepping={} set={:?}/{} observed={} cr={:?} lease={:?}/{} {} \
             wrong={:?}",
            pods.join(" "),
            self.led,
            self.agreed,
            self.stepping,
            self.set.strategy,
            self.set.new_image,
            self.set == self.controller,
            self.cr,
            self.lease,
            self.unrenewed,
            lives.join(" | "),
            self.wrong
        )
    }

    /// Whether the pod with this ordinal is up, in a cluster of `n` pods.
    pub(crate) fn up(&self, n: u8, ordinal: u8) -> bool {
        ordinal < n && self.pods[usize::from(ordinal)].phase == Phase::Up
    }

    /// The pod at an ordinal.
    pub(crate) fn pod(&self, ordinal: u8) -> &Pod {
        &self.pods[usize::from(ordinal)]
    }

    /// Returns the contents of an up-to-date watch cache.
    pub(crate) fn present(&self) -> View {
        View {
            pods: self.pods,
            outlived: 0,
            set: self.set,
            controller: self.controller,
            cr: self.cr,
        }
    }

    /// Brings the watch cache up to date.
    pub(crate) fn deliver(&mut self) {
        let Some(view) = self.view else { return };
        for ordinal in (0..8).filter(|ordinal| view.outlived & (1 << ordinal) != 0) {
            for driver in &mut self.drivers {
                driver.mem.outlive(ordinal);
            }
        }
        self.view = Some(self.present());
    }

    /// Marks the references to a pod as stale, after the pod was recreated.
    pub(crate) fn made_anew(&mut self, ordinal: u8) {
        if let Some(view) = &mut self.view {
            view.outlived |= 1 << ordinal;
        }
        let lags = self.view.is_some();
        for driver in &mut self.drivers {
            if !lags {
                driver.mem.outlive(ordinal);
            }
            if let Some(pending) = &mut driver.pending
                && matches!(pending.act, Act::Evict(pod) | Act::StepDown(pod) if pod == ordinal)
            {
                pending.outlived = true;
            }
        }
        if let Some(stepped) = self.stepped.as_mut().filter(|last| last.pod == ordinal) {
            stepped.outlived = true;
        }
    }
}

fn small_index(index: usize) -> u8 {
    u8::try_from(index).unwrap_or(u8::MAX)
}
