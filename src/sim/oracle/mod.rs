//! The invariant checker. It checks baoctl's actions against the simulation's actual state, and
//! shares no code with baoctl's decision logic.
//!
//! The invariants and their numbers are those of `docs/development/invariants.md`. A condition counts only once
//! it has lasted for two seconds, because baoctl may not have observed it earlier.

mod acts;
mod blue_green;
mod claims;
mod input;
mod release;
mod repetition;
mod reported;
mod rollout;
mod rules;
mod safeguard;
mod shown_status;
mod success;
mod verdict;
mod view;
mod write_effect;

#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    fmt,
    time::Duration,
};

use super::sim_time::SimTime;

pub use input::InputSeen;
pub use repetition::Ending;
pub use rules::Rule;
pub(super) use safeguard::SavedSnapshot;
pub use safeguard::SnapshotSeen;
pub use verdict::{Left, Traffic};
pub use view::{NodeSeen, PodSeen, SetSeen, View};
pub use write_effect::WriteEffect;

/// The maximum age of an observation that baoctl may act on (S4).
const FRESH: Duration = Duration::from_secs(2);

/// The minimum time between the two observations that must show a server in sync. It equals
/// autopilot's state update interval (`docs/facts/openbao.md` O29).
const BETWEEN_READINGS: Duration = Duration::from_secs(2);

/// The holder identity of the simulated second run that takes over the lease (F4).
pub const STRANGER: &str = "baoctl/somebody/other";

/// The number of recent events to include in the report of a violation.
const LATELY: usize = 12;

/// An invariant that did not hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The ID of the invariant, such as `S2`.
    pub invariant: &'static str,
    /// The simulated time of the violation.
    pub at: SimTime,
    /// A description of the violation.
    pub what: String,
    /// The events that preceded the violation, oldest first.
    pub lately: Vec<String>,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}: {}", self.invariant, self.at, self.what)
    }
}

/// The result of checking the invariants over a whole simulation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Verdict {
    /// The number of states and writes that were checked.
    pub judged: u64,
    /// The number of checks of each invariant.
    pub checks: BTreeMap<&'static str, u64>,
    /// The first violation of each invariant.
    pub violations: Vec<Violation>,
    /// The number of client writes that OpenBao acknowledged.
    pub acknowledged: u64,
    /// Whether the operator was unpaused while nothing could block its rollout and no baoctl
    /// process was able to pause it again.
    pub exposed: bool,
    /// The number of acknowledged writes that were lost.
    pub lost: u64,
    /// The longest time without an acknowledged write, in milliseconds.
    pub longest_gap_ms: u64,
    /// The number of client requests through the public Service that failed and were retried.
    pub failed: u64,
    /// The number of client requests that a server outside the Raft cluster responded to.
    pub misled: u64,
    /// The number of leader changes.
    pub leader_moves: u32,
}

/// Checks the invariants in every simulated state.
#[derive(Debug, Default)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "what has happened, each by itself"
)]
pub struct Oracle {
    verdict: Verdict,
    lately: VecDeque<String>,
    /// The update strategy that a chart cluster must end with, unless it is `OnDelete`.
    strategy: Option<serde_json::Value>,
    /// The target version, as it appears in images and server responses.
    target: String,
    /// The tag of the target image, which distinguishes upgraded pods and servers from old ones.
    tag: String,
    /// The identity of the baoctl process that last wrote the lease.
    holder: Option<String>,
    /// The lease holder's identity, if the current process has written the lease.
    driver: Option<String>,
    /// Whether the target version has been written to the spec.
    declared: bool,
    /// Whether the run sets its target in the pod template instead of `spec.version`.
    by_template: bool,
    /// Whether `spec.version` has been the target. In a take-over, another user has written it.
    has_seen_target: bool,
    /// When `spec.version` changed from the target to another version.
    otherwise_declared: Option<SimTime>,
    /// The start of the current period in which no server reports itself as active.
    leaderless: Option<SimTime>,
    /// When each voter was first healthy and in sync, by pod UID.
    first_fit: BTreeMap<String, SimTime>,
    /// When each unhealthy voter stopped counting towards the quorum.
    unfit: BTreeMap<String, SimTime>,
    /// When each unhealthy Raft member, voter or not, became unhealthy.
    ailing: BTreeMap<String, SimTime>,
    /// When each unavailable pod stopped being Ready or started terminating.
    away: BTreeMap<String, SimTime>,
    /// When each stopped or sealed Raft member stopped serving.
    silent: BTreeMap<String, SimTime>,
    /// The voters that cannot become active, each with the time at which that began.
    barred: BTreeMap<String, SimTime>,
    /// The server that last reported itself as active, and when it became active.
    active: Option<(String, SimTime)>,
    /// Whether a server on the target version has been the leader.
    door_shut: bool,
    /// Whether the run is a rollback.
    back: bool,
    /// Whether baoctl handed the upgrade over to the operator.
    handed_over: bool,
    /// Whether another user requested a pause, which the run must leave in place.
    asked_to_pause: bool,
    /// Whether the run has no OpenBao token.
    tokenless: bool,
    /// When an irreversible upgrade passed the point of no return, after which old servers cannot
    /// lead.
    shut_since: Option<SimTime>,
    /// The UIDs of the pods that a rolling restart must replace.
    restarts: BTreeSet<String>,
    /// The name and UID of each pod that baoctl is replacing and whose replacement is not Ready
    /// yet.
    released: BTreeMap<String, String>,
    /// How many times the current process has replaced each pod, by name.
    times_released: BTreeMap<String, u32>,
    /// The pod and time of baoctl's last step-down request.
    stepped_down: Option<(String, SimTime)>,
    /// The number of step-down requests since the leader last changed.
    in_vain: u32,
    /// Whether the current process has reported a halt.
    halted: bool,
    /// The members that baoctl demoted and has not promoted or removed since.
    taken: BTreeSet<String>,
    claims: claims::Claims,
    inputs: input::Inputs,
    snapshots: safeguard::Snapshots,
    /// The run may replace every pod a second time, for the operator's template.
    has_second_rollout: bool,
    /// Once the last process has exited: the pods that it left for the operator to replace.
    left_to_operator: Option<BTreeSet<String>>,
    /// The names of all pods seen so far.
    pods: BTreeSet<String>,
    /// The time of the last injected fault.
    last_fault: Option<SimTime>,
    faults: u32,
}

impl Oracle {
    /// Records an event to show as context if an invariant is violated.
    pub fn note(&mut self, at: SimTime, what: &str) {
        if self.lately.len() == LATELY {
            self.lately.pop_front();
        }
        self.lately.push_back(format!("{at}: {what}"));
    }

    /// Records an injected fault.
    pub fn fault(&mut self, at: SimTime, what: &str) {
        self.last_fault = Some(at);
        self.faults += 1;
        self.note(at, what);
    }

    /// Checks the current cluster state, and tracks server health and leadership.
    pub fn judge(&mut self, view: &View, now: SimTime) {
        self.verdict.judged += 1;
        if view.door_is_shut {
            self.shut_since.get_or_insert(now);
            self.snapshots.last_old_index.get_or_insert(view.committed);
        }
        self.follow_fitness(view, now);
        self.follow_members(view, now);
        self.follow_leader(view, now);
        if view.declared == self.target {
            (self.has_seen_target, self.otherwise_declared) = (true, None);
        } else if self.declared || self.has_seen_target {
            self.otherwise_declared.get_or_insert(now);
        }
        self.released.retain(|pod, uid| {
            !view.pods.iter().filter(|it| it.name == *pod).any(|seen| {
                if seen.uid == *uid {
                    // Like a raised partition, `OnDelete` cancels a replacement that has not begun.
                    view.set.on_delete && !seen.terminating
                } else {
                    seen.ready
                }
            })
        });
    }

    /// Counts one check of an invariant.
    fn check(&mut self, invariant: &'static str) {
        *self.verdict.checks.entry(invariant).or_default() += 1;
    }

    fn violated(&mut self, invariant: &'static str, at: SimTime, what: String) {
        self.verdict.checks.entry(invariant).or_insert(1);
        let known = |violation: &Violation| violation.invariant == invariant;
        // Keep only the first violation of each invariant, which is the most useful for debugging.
        if !self.verdict.violations.iter().any(known) {
            self.verdict.violations.push(Violation {
                invariant,
                at,
                what,
                lately: self.lately.iter().cloned().collect(),
            });
        }
    }

    fn follow_fitness(&mut self, view: &View, now: SimTime) {
        for pod in &view.pods {
            if !self.pods.contains(&pod.name) {
                self.pods.insert(pod.name.clone());
            }
            if pod.ready && !pod.terminating {
                self.away.remove(&pod.name);
            } else {
                self.away.entry(pod.name.clone()).or_insert(now);
            }
        }
        for node in &view.nodes {
            if node.serving {
                self.silent.remove(&node.pod);
            } else {
                self.silent.entry(node.pod.clone()).or_insert(now);
            }
        }
        for node in view.nodes.iter().filter(|node| !node.voter && node.serving) {
            self.unfit.remove(&node.pod);
        }
        for node in view.nodes.iter().filter(|node| node.voter) {
            if node.cannot_lead {
                self.barred.entry(node.pod.clone()).or_insert(now);
            } else {
                self.barred.remove(&node.pod);
            }
            if node.is_fit(view.committed) {
                self.unfit.remove(&node.pod);
                if let Some(uid) = view.uid(&node.pod)
                    && !self.first_fit.contains_key(uid)
                {
                    self.first_fit.insert(uid.to_owned(), now);
                }
            } else {
                self.unfit.entry(node.pod.clone()).or_insert(now);
            }
        }
    }

    /// Returns the voters that became healthy too recently for baoctl to have observed them in sync
    /// twice. The leader is exempt, because the others are measured against it.
    fn unproven<'a>(&'a self, view: &'a View, now: SimTime) -> impl Iterator<Item = &'a str> {
        let proven = move |uid: &str| {
            let first = self.first_fit.get(uid);
            first.is_some_and(|first| now.since(*first) >= BETWEEN_READINGS)
        };
        view.nodes
            .iter()
            .filter(|node| node.voter && !node.active)
            .map(|node| node.pod.as_str())
            .filter(move |pod| view.uid(pod).is_some_and(|uid| !proven(uid)))
    }

    fn follow_leader(&mut self, view: &View, now: SimTime) {
        let Some(active) = view.active() else {
            self.leaderless.get_or_insert(now);
            return;
        };
        self.leaderless = None;
        if self
            .active
            .as_ref()
            .is_some_and(|(pod, _)| *pod == active.pod)
        {
            return;
        }
        let before = self.active.replace((active.pod.clone(), now));
        self.in_vain = 0;
        if before.is_none() {
            return;
        }
        self.verdict.leader_moves += 1;
        let text = format!("{} ({}) became active", active.pod, active.version);
        self.note(now, &text);
        if active.version != self.tag || self.back {
            return;
        }
        if !self.door_shut {
            self.check("R5");
        }
        let stepped = self.stepped_down.as_ref().map(|(pod, _)| pod.as_str());
        let mut older = view.older_voters(&self.tag);
        // Exempt the former leader, which is upgraded last. All other voters must run the target.
        older.retain(|pod| Some(pod.as_str()) != stepped);
        if !self.door_shut && !older.is_empty() && self.is_our_doing(now) {
            self.violated(
                "R5",
                now,
                format!(
                    "{} is the first of {} to lead, after a step-down by baoctl, while {} still \
                     run another version",
                    active.pod,
                    self.target,
                    older.join(", ")
                ),
            );
        }
        self.door_shut = true;
    }

    /// Whether baoctl caused the leader change: it recently requested a step-down, and no fault was
    /// injected since.
    fn is_our_doing(&self, now: SimTime) -> bool {
        self.stepped_down.as_ref().is_some_and(|(_, at)| {
            now.since(*at) < Duration::from_secs(25)
                && self.last_fault.is_none_or(|fault| fault < *at)
        })
    }
}
