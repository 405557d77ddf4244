//! The live view at the bottom of the terminal. Its state is built from the run's events.

mod draw;
mod rows;

pub(super) use draw::fit;

use jiff::Timestamp;

use crate::{
    event::{Event, EventKind},
    model::{
        blue_green::{
            blue_green_run::BlueGreenRun,
            revision::Revision,
            status::{BlueGreenPhase, Colour},
        },
        cluster_health::ClusterHealth,
        names::{ClusterRef, PodName},
        run::{action::Action, blocker::Blocker},
        version::Version,
    },
};

/// The state of the current run, as far as its events show it.
#[derive(Debug, Clone, Default)]
pub struct LiveView {
    cluster: Option<ClusterRef>,
    /// The source and target versions.
    way: Option<(Version, Version)>,
    began: Option<Timestamp>,
    now: Option<Timestamp>,
    /// The pods in replacement order. In a blue/green run, all existing pods.
    pods: Vec<PodName>,
    /// The pods that are done, with the milliseconds each took.
    done: Vec<(PodName, u64)>,
    health: Option<ClusterHealth>,
    /// The pod that is being replaced, and when its replacement began.
    released: Option<(PodName, Timestamp)>,
    /// The blue and green revisions, in a blue/green run.
    colours: Option<BlueGreenRun>,
    phase: Option<BlueGreenPhase>,
    no_return: NoReturn,
    /// The current action or wait.
    waits: Waits,
    /// True from a step-down or the leader's eviction until a new leader is elected.
    moves_leader: bool,
    stopping: bool,
}

/// What the run is waiting for, with the elapsed seconds and the seconds until its timeout.
#[derive(Debug, Clone, Default)]
struct Waits {
    what: String,
    pods: Vec<(PodName, String)>,
    for_s: u64,
    left_s: Option<u64>,
}

/// The run's position relative to its point of no return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum NoReturn {
    /// The upgrade is reversible, so it has no such point.
    #[default]
    Never,
    /// A rollback is possible until a server on the new version becomes leader.
    Ahead,
    /// A rollback is no longer possible.
    Passed,
}

impl LiveView {
    /// Updates the view with an event.
    pub fn take(&mut self, event: &Event) {
        self.now = Some(event.at);
        match &event.event {
            EventKind::Planned { plan } => {
                self.cluster = Some(plan.cluster.clone());
                self.pods = plan
                    .steps
                    .iter()
                    .filter_map(|step| step.pod.clone())
                    .collect();
                self.colours.clone_from(&plan.colours);
                if plan.point_of_no_return.is_some() {
                    self.no_return = NoReturn::Ahead;
                }
            }
            EventKind::RunStarted { from, to, .. } => {
                self.way = Some((from.clone(), to.clone()));
                self.began = Some(event.at);
            }
            EventKind::HealthChanged { health } => self.health_changed(health),
            EventKind::ActionStarted { action } => {
                match action {
                    Action::Release { pod, .. } => {
                        self.released = Some((pod.name.clone(), event.at));
                        self.moves_leader = self.health.as_ref().is_some_and(|now| {
                            now.voters > 1 && now.leader.as_ref() == Some(&pod.name)
                        });
                    }
                    Action::StepDown { .. } => self.moves_leader = true,
                    _ => {}
                }
                self.waits = Waits {
                    what: super::action_text::label(action, false),
                    ..Waits::default()
                };
            }
            EventKind::ActionDone {
                action: Action::WritePhase { status },
                ..
            } => self.phase.clone_from(&status.phase),
            EventKind::Waiting { blockers } => self.awaits(blockers, 0, None),
            EventKind::Heartbeat {
                waiting_s,
                left_s,
                blockers,
            }
            | EventKind::WaitGoesOn {
                waiting_s,
                left_s,
                blockers,
            } => self.awaits(blockers, *waiting_s, *left_s),
            EventKind::PodDone { pod, timings, .. } => {
                self.done.retain(|(done, _)| done != pod);
                self.done.push((pod.clone(), timings.total_ms()));
                self.waits = Waits::default();
                if self.released.as_ref().is_some_and(|(name, _)| name == pod) {
                    self.released = None;
                }
            }
            EventKind::LeaderChanged { .. } => self.moves_leader = false,
            EventKind::PointOfNoReturn { .. } => self.no_return = NoReturn::Passed,
            EventKind::Stopping { .. } => self.stopping = true,
            _ => {}
        }
    }

    /// Returns true once the run has started. Before that, the view could cover the confirmation
    /// prompt.
    #[must_use]
    pub const fn is_under_way(&self) -> bool {
        self.began.is_some()
    }

    /// Describes a wait that has lasted `for_s` seconds. A brief wait for a finished pod is a
    /// routine recheck. A longer one means that the pod has fallen behind.
    pub(super) fn describe(&self, blockers: &[Blocker], for_s: u64) -> String {
        const ROUTINE_S: u64 = 10;
        let is_routine = for_s < ROUTINE_S;
        let is_starting = |pod: &&PodName| {
            let mut own = blockers.iter().filter(|it| it.pod() == Some(pod));
            is_routine && own.all(|it| self.is_start_of(pod, it))
        };
        let describe = |blocker: &Blocker| match blocker.pod().filter(is_starting) {
            Some(pod) => format!("{pod} is starting"),
            None => super::wording::blockers_after(std::slice::from_ref(blocker), |pod| {
                is_routine && self.is_finished(pod)
            }),
        };
        let mut parts: Vec<String> = blockers.iter().map(describe).collect();
        parts.dedup();
        parts.join("; ")
    }

    /// Whether every pod that a run creates passes through this state. Only a green one starts empty.
    fn is_start_of(&self, pod: &PodName, blocker: &Blocker) -> bool {
        let is_green = self.colour(pod) == Some(Colour::Green)
            && matches!(
                self.phase,
                Some(BlueGreenPhase::DeployingGreen | BlueGreenPhase::JoiningMesh)
            );
        let is_new = is_green || self.released.as_ref().is_some_and(|(it, _)| it == pod);
        match blocker {
            Blocker::NodeEmpty { .. } => is_green,
            Blocker::PodNotReady { trouble: None, .. }
            | Blocker::NodeSealed { keys: None, .. }
            | Blocker::NodeSilent { .. } => is_new,
            _ => false,
        }
    }

    /// Whether a pod is done, and has not been released again or returned on another version.
    fn is_finished(&self, pod: &PodName) -> bool {
        let target = self.way.as_ref().map(|(_, to)| to.to_string());
        let mut versions = self.health.iter().flat_map(|health| &health.versions);
        let has_reverted =
            versions.any(|(it, version)| it == pod && version.is_some() && *version != target);
        let is_released = self.released.as_ref().is_some_and(|(it, _)| it == pod);
        !has_reverted && !is_released && self.done.iter().any(|(it, _)| it == pod)
    }

    fn health_changed(&mut self, health: &ClusterHealth) {
        // In a blue/green run, drop the pods that were removed: blue, or green after a rollback.
        let is_known = |pod: &PodName| health.versions.iter().any(|(known, _)| known == pod);
        if self.phase.is_some() {
            self.pods.retain(is_known);
        }
        // Add the pods that are not in the plan, such as those that were already upgraded.
        for (pod, _) in &health.versions {
            if !self.pods.contains(pod) {
                self.pods.push(pod.clone());
            }
        }
        self.health = Some(health.clone());
    }

    /// Returns whether a pod is blue or green, based on its name.
    fn colour(&self, pod: &PodName) -> Option<Colour> {
        let colours = self.colours.as_ref()?;
        let is_of = |revision: &Revision| pod.as_str().contains(&format!("-{revision}-"));
        if is_of(&colours.green) {
            return Some(Colour::Green);
        }
        let is_voter = !pod.as_str().contains("-read-");
        let is_unrevisioned = is_voter && colours.blue.controller_revision().is_some();
        (is_unrevisioned || is_of(&colours.blue)).then_some(Colour::Blue)
    }

    fn awaits(&mut self, blockers: &[Blocker], for_s: u64, left_s: Option<u64>) {
        let of_pods = blockers
            .iter()
            .filter_map(|blocker| Some((blocker.pod()?.clone(), of_pod(blocker)?)));
        self.waits = Waits {
            what: self.describe(blockers, for_s),
            pods: of_pods.collect(),
            for_s,
            left_s,
        };
    }
}

/// Returns a short text for the row of a pod that the run is waiting for, or `None` if the other
/// columns already show the reason.
fn of_pod(blocker: &Blocker) -> Option<String> {
    match blocker {
        Blocker::NotCaughtUp {
            applied, wanted, ..
        } if applied < wanted => Some(format!("{} entries behind", wanted - applied)),
        Blocker::NotCaughtUp { readings, .. } => Some(format!("in sync, check {readings} of 2")),
        Blocker::NodeSealed { .. } => Some("sealed".to_owned()),
        Blocker::NodeEmpty { .. } => Some("empty".to_owned()),
        _ => None,
    }
}
