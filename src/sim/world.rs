//! The whole simulation: its components and its virtual time.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::Waker,
    time::Duration,
};

use super::{
    crash::Crash, fault_end::FaultEnd, ground_truth::Keys, injected_faults::InjectedFaults,
    kubernetes::Kubernetes, link::Link, look::Look, network::Network, operator::Operator,
    oracle::Oracle, rng::SimRng, scenario::Planned, schedule::Schedule, servers::Servers,
    sim_time::SimTime,
};

/// The delay between a change to an object and its watch event.
const WATCH_LAG: Duration = Duration::from_millis(3);

/// The complete state of the simulation.
pub struct World {
    /// The name of the cluster under upgrade.
    pub(super) cluster: String,
    /// The cluster's namespace.
    pub(super) namespace: String,
    /// The voters' StatefulSets: the original one and, for blue/green, the future green one.
    pub(super) sets: Vec<String>,
    pub(super) keys: Keys,
    /// The target image of the upgrade.
    pub(super) target_image: String,
    /// The initial value of `spec.paused`.
    pub(super) paused_before: Option<bool>,
    pub(super) now: SimTime,
    pub(super) rng: SimRng,
    /// API server, controllers and kubelet.
    pub kubernetes: Kubernetes,
    /// The OpenBao servers.
    pub servers: Servers,
    /// The in-cluster operator.
    pub operator: Operator,
    /// Decides when baoctl crashes.
    pub crash: Crash,
    /// Checks the invariants in every simulated state.
    pub oracle: Oracle,
    /// True while no baoctl process is running.
    pub(crate) unattended: bool,
    /// The faults that have yet to be injected.
    pub schedule: Schedule,
    pub(super) strikes: InjectedFaults,
    /// The network link between baoctl and the cluster.
    pub(super) link: Link,
    pub(super) fault_ends: BTreeMap<(SimTime, u64), FaultEnd>,
    /// When each frozen server resumes, by pod UID.
    pub(super) frozen: BTreeMap<String, SimTime>,
    pub(super) look: Look,
    pub(super) network: Network,
    pub(super) alarms: BTreeMap<(SimTime, u64), Waker>,
    pub(super) next_alarm: u64,
    /// The wakers of watches that are waiting for events.
    pub(super) watchers: Vec<Waker>,
    /// The latest store revision delivered to watches. The next delivery is at `watches_go_on_at`.
    pub(super) told: u64,
    pub(super) watches_go_on_at: Option<SimTime>,
    /// The tasks to wake once the lock on the `World` is released.
    pub(super) woken: Vec<Waker>,
    /// The waker of the task that waits for baoctl to be killed or to hang.
    pub(super) process_waker: Option<Waker>,
    /// The time limit of the simulation.
    pub(super) horizon: SimTime,
    pub(super) still: bool,
    /// Whether the servers label their pods.
    #[cfg(test)]
    pub(super) registers: bool,
    #[cfg(test)]
    pub(crate) repair: super::repair::Environment,
}

/// Why a simulated process did not finish normally.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Death {
    /// Killed at the planned write.
    Killed,
    /// The process hung: it can make no progress, or exceeded the limit on time or writes.
    Standstill,
}

/// A run that takes longer than this counts as hung, because all its timeouts are much shorter.
const HORIZON: Duration = Duration::from_hours(4);

/// A shared handle to the simulation. Only one thread uses it, but kube's client requires `Send`
/// services, so it needs a mutex.
#[derive(Clone)]
pub struct Shared(Arc<Mutex<World>>);

impl Shared {
    /// Wraps a simulation in a shared handle.
    #[must_use]
    pub fn new(world: World) -> Self {
        Self(Arc::new(Mutex::new(world)))
    }

    /// Locks the simulation. Hold the guard only briefly.
    pub fn lock(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Wakes the baoctl process so that its futures are polled again.
    pub fn wake_process(&self) {
        let process = self.lock().process_waker.clone();
        process.into_iter().for_each(Waker::wake);
    }

    /// Advances the simulation until a task can run. Returns false if no task will ever run again.
    /// With `by_one`, stops after the next event, which the caller has waited for in real time.
    pub fn go_on(&self, by_one: bool) -> bool {
        let woken = {
            let mut world = self.lock();
            while world.woken.is_empty() && !world.still {
                world.step();
                if by_one {
                    break;
                }
            }
            // Always wake the main task too, because the other tasks may have been dropped.
            let process = world.process_waker.clone();
            world.woken.extend(process);
            std::mem::take(&mut world.woken)
        };
        let any = !woken.is_empty();
        woken.into_iter().for_each(Waker::wake);
        any
    }
}

/// The components from which a simulation is built.
pub struct Parts {
    /// Name and namespace of the cluster.
    pub cluster: (String, String),
    /// The voters' StatefulSets. The first exists from the start.
    pub sets: Vec<String>,
    /// The target image of the upgrade.
    pub target_image: String,
    /// The initial value of `spec.paused`.
    pub paused_before: Option<bool>,
    /// API server, controllers and kubelet.
    pub kubernetes: Kubernetes,
    /// The OpenBao servers.
    pub servers: Servers,
    /// The in-cluster operator.
    pub operator: Operator,
    /// Checks the invariants in every simulated state.
    pub oracle: Oracle,
    /// The seeded random number generator.
    pub rng: SimRng,
}

impl World {
    /// Builds a simulation at time zero.
    #[must_use]
    pub fn new(parts: Parts) -> Self {
        let (cluster, namespace) = parts.cluster;
        Self {
            keys: Keys::of(parts.operator.key(), parts.sets.first().unwrap_or(&cluster)),
            sets: parts.sets,
            cluster,
            namespace,
            target_image: parts.target_image,
            paused_before: parts.paused_before,
            now: SimTime::START,
            told: parts.kubernetes.revision(),
            kubernetes: parts.kubernetes,
            servers: parts.servers,
            operator: parts.operator,
            crash: Crash::default(),
            oracle: parts.oracle,
            unattended: false,
            schedule: Schedule::default(),
            strikes: InjectedFaults::default(),
            link: Link::default(),
            fault_ends: BTreeMap::new(),
            frozen: BTreeMap::new(),
            look: Look::default(),
            rng: parts.rng,
            network: Network::default(),
            alarms: BTreeMap::new(),
            next_alarm: 0,
            watchers: Vec::new(),
            watches_go_on_at: None,
            woken: Vec::new(),
            process_waker: None,
            horizon: SimTime::START + HORIZON,
            still: false,
            #[cfg(test)]
            registers: false,
            #[cfg(test)]
            repair: super::repair::Environment::default(),
        }
    }

    /// The current virtual time.
    #[must_use]
    pub const fn now(&self) -> SimTime {
        self.now
    }

    /// When the next simulation event is due.
    #[must_use]
    pub fn due(&self) -> Option<SimTime> {
        let alarm = self.alarms.first_key_value().map(|((at, _), _)| *at);
        [
            self.network.due(),
            self.kubernetes.due(),
            self.servers.due(),
            // The operator cannot act while the API server is down.
            self.operator
                .due()
                .map(|at| at.max(self.link.api_down_until)),
            self.schedule.due(),
            self.fault_ends.first_key_value().map(|((at, _), _)| *at),
            // The timers and watches of a suspended process wait until it resumes.
            alarm.map(|at| at.max(self.link.suspended_until)),
            self.watches_go_on_at
                .map(|at| at.max(self.link.suspended_until)),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// The time until the next simulation event.
    #[must_use]
    pub fn until_next(&self) -> Duration {
        self.due().map_or(Duration::ZERO, |due| due.since(self.now))
    }

    /// Advances to the next event, and processes everything that is due at that time.
    fn step(&mut self) {
        let Some(due) = self.due().filter(|due| *due <= self.horizon) else {
            self.still = true;
            self.woken.extend(self.process_waker.take());
            return;
        };
        self.now = self.now.max(due);
        self.world_goes_on();
        let now = self.now;
        while let Some(message) = self.network.arrived(now) {
            self.arrive(message);
        }
        self.operator.notice(now, &self.kubernetes);
        self.collect_answers();
        if now >= self.link.suspended_until {
            self.notify_watchers();
            while let Some(entry) = self.alarms.first_entry() {
                if entry.key().0 > now {
                    break;
                }
                self.woken.push(entry.remove());
            }
        }
        if self.crash.struck() {
            self.woken.extend(self.process_waker.take());
        }
    }

    /// Advances the simulation to `until` with no baoctl process running.
    pub fn go_on_alone(&mut self, until: SimTime) {
        self.operator.notice(self.now, &self.kubernetes);
        while let Some(due) = self.due().filter(|due| *due <= until) {
            self.now = self.now.max(due);
            self.world_goes_on();
            while self.network.arrived(self.now).is_some() {}
            self.alarms.clear();
            self.watches_go_on_at = None;
        }
        self.now = until;
    }

    /// Replaces the fault schedule. Delays count from now.
    pub(super) fn plan(&mut self, faults: &[Planned]) {
        self.schedule = Schedule::of(faults, self.now);
    }

    /// Advances every component except the network between baoctl and the cluster.
    fn world_goes_on(&mut self) {
        let now = self.now;
        self.servers.advance(now);
        self.kubernetes.advance(now, &mut self.servers);
        #[cfg(test)]
        if self.registers {
            self.label_pods();
        }
        self.lead_clients();
        self.check_replacements();
        if now >= self.link.api_down_until {
            let effects = self
                .operator
                .advance(now, &mut self.kubernetes, &mut self.servers);
            // Record the operator's actions as faults, so that they are not attributed to baoctl.
            for effect in effects {
                self.oracle.fault(now, &effect);
            }
        }
        self.carry_out_jobs();
        while let Some(fault) = self.schedule.take(now) {
            self.strike(&fault);
        }
        while let Some(entry) = self.fault_ends.first_entry() {
            if entry.key().0 > now {
                break;
            }
            let end = entry.remove();
            self.end_fault(&end);
        }
        self.operator.notice(now, &self.kubernetes);
        #[cfg(test)]
        if self.repair.is_enabled {
            return self.advance_repair_environment();
        } else if self.repair.scans_volumes {
            self.run_helpers();
        }
        self.check_invariants();
    }

    /// Routes simulated client traffic to the public Service's endpoints in a blue/green cluster.
    fn lead_clients(&mut self) {
        if self.sets.len() > 1 {
            let pods = self.kubernetes.endpoints(&self.keys.service);
            self.servers.lead_clients_to(pods, self.now);
        }
    }

    /// Delivers all pending watch events, a short delay after the first change.
    fn notify_watchers(&mut self) {
        if self.watches_go_on_at.is_some_and(|at| at <= self.now) {
            self.watches_go_on_at = None;
            self.told = self.kubernetes.revision();
            self.woken.append(&mut self.watchers);
        } else if self.watches_go_on_at.is_none() && self.kubernetes.revision() != self.told {
            self.watches_go_on_at = Some(self.now + WATCH_LAG + self.link.far);
        }
    }
}
