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

/// Until a change of the store has reached a watcher.
const WATCH_LAG: Duration = Duration::from_millis(3);

/// Everything there is.
pub struct World {
    /// The name of the cluster under upgrade.
    pub(super) cluster: String,
    /// Its namespace.
    pub(super) namespace: String,
    /// The voters' StatefulSets: the present one, and under blue/green the one
    /// to come.
    pub(super) sets: Vec<String>,
    pub(super) keys: Keys,
    /// The image to reach.
    pub(super) target_image: String,
    /// `spec.paused` at the beginning.
    pub(super) paused_before: Option<bool>,
    pub(super) now: SimTime,
    pub(super) rng: SimRng,
    /// API server, controllers and kubelet.
    pub kubernetes: Kubernetes,
    /// The OpenBao servers.
    pub servers: Servers,
    /// The in-cluster operator.
    pub operator: Operator,
    /// Where baoctl is to die.
    pub crash: Crash,
    /// The judge.
    pub oracle: Oracle,
    /// No process of baoctl runs.
    pub(crate) unattended: bool,
    /// What is planned to go wrong.
    pub schedule: Schedule,
    pub(super) strikes: InjectedFaults,
    /// The way between baoctl and the world.
    pub(super) link: Link,
    pub(super) fault_ends: BTreeMap<(SimTime, u64), FaultEnd>,
    /// Servers that are stopped, by UID, and until when.
    pub(super) frozen: BTreeMap<String, SimTime>,
    pub(super) look: Look,
    pub(super) network: Network,
    pub(super) alarms: BTreeMap<(SimTime, u64), Waker>,
    pub(super) next_alarm: u64,
    /// Watches with nothing to read.
    pub(super) watchers: Vec<Waker>,
    /// The revision watchers have been told of, and when they are told more.
    pub(super) told: u64,
    pub(super) watches_go_on_at: Option<SimTime>,
    /// To be woken as soon as nobody holds the world.
    pub(super) woken: Vec<Waker>,
    /// Who waits for the process's death.
    pub(super) process_waker: Option<Waker>,
    /// No time passes after this.
    pub(super) horizon: SimTime,
    pub(super) still: bool,
    #[cfg(test)]
    pub(crate) repair: super::repair::Environment,
}

/// Why a process ended that did not end by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Death {
    /// Killed at the planned write.
    Killed,
    /// It waits for what never comes, or longer than anybody would.
    Standstill,
}

/// A run that takes longer than this hangs: each of its waits ends long before.
const HORIZON: Duration = Duration::from_secs(4 * 3600);

/// The world as its users hold it. All of them are on one thread; the lock
/// is there because kube's client asks for services that could be sent to
/// another.
#[derive(Clone)]
pub struct Shared(Arc<Mutex<World>>);

impl Shared {
    /// A world to be shared.
    #[must_use]
    pub fn new(world: World) -> Self {
        Self(Arc::new(Mutex::new(world)))
    }

    /// The world, for a moment.
    pub fn lock(&self) -> MutexGuard<'_, World> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Wakes the process, for it to look about.
    pub fn wake_process(&self) {
        let process = self.lock().process_waker.clone();
        process.into_iter().for_each(Waker::wake);
    }

    /// Lets the world go on until somebody has a reason to act. False when
    /// nothing will ever happen again. `by_one` goes no further than the next
    /// thing that happens, whose time has been waited for.
    pub fn go_on(&self, by_one: bool) -> bool {
        let woken = {
            let mut world = self.lock();
            while world.woken.is_empty() && !world.still {
                world.step();
                if by_one {
                    break;
                }
            }
            // Whoever is woken may be gone by now; the process itself never is.
            let process = world.process_waker.clone();
            world.woken.extend(process);
            std::mem::take(&mut world.woken)
        };
        let any = !woken.is_empty();
        woken.into_iter().for_each(Waker::wake);
        any
    }
}

/// What a world is made of.
pub struct Parts {
    /// Name and namespace of the cluster.
    pub cluster: (String, String),
    /// The voters' StatefulSets, the first being there from the beginning.
    pub sets: Vec<String>,
    /// The image to reach.
    pub target_image: String,
    /// `spec.paused` at the beginning.
    pub paused_before: Option<bool>,
    /// API server, controllers and kubelet.
    pub kubernetes: Kubernetes,
    /// The OpenBao servers.
    pub servers: Servers,
    /// The in-cluster operator.
    pub operator: Operator,
    /// The judge.
    pub oracle: Oracle,
    /// Chance.
    pub rng: SimRng,
}

impl World {
    /// A world of these parts, at its beginning.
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
            repair: super::repair::Environment::default(),
        }
    }

    /// Now.
    #[must_use]
    pub const fn now(&self) -> SimTime {
        self.now
    }

    /// When something next happens.
    #[must_use]
    pub fn due(&self) -> Option<SimTime> {
        let alarm = self.alarms.first_key_value().map(|((at, _), _)| *at);
        [
            self.network.due(),
            self.kubernetes.due(),
            self.servers.due(),
            // It has nothing to do without the API server.
            self.operator
                .due()
                .map(|at| at.max(self.link.api_down_until)),
            self.schedule.due(),
            self.fault_ends.first_key_value().map(|((at, _), _)| *at),
            // A process that stands still does nothing before it goes on.
            alarm.map(|at| at.max(self.link.suspended_until)),
            self.watches_go_on_at
                .map(|at| at.max(self.link.suspended_until)),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Time until something next happens.
    #[must_use]
    pub fn until_next(&self) -> Duration {
        self.due().map_or(Duration::ZERO, |due| due.since(self.now))
    }

    /// Goes on to the next thing that happens, and through all of that moment.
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
            self.tell_watchers();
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

    /// Goes on without a process until a moment.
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

    /// Plans faults; their time counts from now.
    pub(super) fn plan(&mut self, faults: &[Planned]) {
        self.schedule = Schedule::of(faults, self.now);
    }

    /// Everything but what is between it and baoctl.
    fn world_goes_on(&mut self) {
        let now = self.now;
        self.servers.advance(now);
        self.kubernetes.advance(now, &mut self.servers);
        self.lead_clients();
        self.judge_replacements();
        if now >= self.link.api_down_until {
            let effects = self
                .operator
                .advance(now, &mut self.kubernetes, &mut self.servers);
            // What it does to servers and pods is none of baoctl's doing.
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
        }
        self.judge();
    }

    /// The client goes where the public Service leads, where there is one.
    fn lead_clients(&mut self) {
        if self.sets.len() > 1 {
            let pods = self.kubernetes.endpoints(&self.keys.service);
            self.servers.lead_clients_to(pods, self.now);
        }
    }

    /// Watchers hear of a change a little later, and then of all there is.
    fn tell_watchers(&mut self) {
        if self.watches_go_on_at.is_some_and(|at| at <= self.now) {
            self.watches_go_on_at = None;
            self.told = self.kubernetes.revision();
            self.woken.append(&mut self.watchers);
        } else if self.watches_go_on_at.is_none() && self.kubernetes.revision() != self.told {
            self.watches_go_on_at = Some(self.now + WATCH_LAG + self.link.far);
        }
    }
}
