//! The view of a run that moves at the bottom of a terminal: its events, folded.

mod draw;
mod rows;

pub(super) use draw::fit;

use jiff::Timestamp;

use crate::{
    event::{Event, EventKind},
    model::{
        action::Action,
        blocker::Blocker,
        blue_green::{BlueGreenPhase, Colour},
        blue_green_run::BlueGreenRun,
        cluster_health::ClusterHealth,
        names::{ClusterRef, PodName},
        revision::Revision,
        version::Version,
    },
};

/// What is known of the run under way.
#[derive(Debug, Clone, Default)]
pub struct LiveView {
    cluster: Option<ClusterRef>,
    /// From which version to which.
    way: Option<(Version, Version)>,
    began: Option<Timestamp>,
    now: Option<Timestamp>,
    /// The pods that go, in their order; all there are in a blue/green run.
    pods: Vec<PodName>,
    /// The pods that are done, with the milliseconds each took.
    done: Vec<(PodName, u64)>,
    health: Option<ClusterHealth>,
    /// The pod that was let go last and is not done, and since when.
    released: Option<(PodName, Timestamp)>,
    /// The colours and the phase of a blue/green run.
    colours: Option<BlueGreenRun>,
    phase: Option<BlueGreenPhase>,
    no_return: NoReturn,
    /// What the run does or waits for, with since when and for how long at most.
    waits: Waits,
    /// The leader was asked to step down, or let go, and no other leads yet.
    moves_leader: bool,
    stopping: bool,
}

/// What is awaited.
#[derive(Debug, Clone, Default)]
struct Waits {
    what: String,
    pods: Vec<(PodName, String)>,
    for_s: u64,
    left_s: Option<u64>,
}

/// Whether the old version can lead again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum NoReturn {
    /// Always.
    #[default]
    Never,
    /// Not once a new node has led.
    Ahead,
    /// Not any more.
    Passed,
}

impl LiveView {
    /// Takes an event in.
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
                    what: super::act_wording::label(action, false),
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

    /// Whether there is a run to be seen, and no question under which it would stand.
    #[must_use]
    pub const fn is_under_way(&self) -> bool {
        self.began.is_some()
    }

    fn health_changed(&mut self, health: &ClusterHealth) {
        // Blue is gone, or green on the way back.
        let is_known = |pod: &PodName| health.versions.iter().any(|(known, _)| known == pod);
        if self.phase.is_some() {
            self.pods.retain(is_known);
        }
        // Pods that are found new already are in no plan.
        for (pod, _) in &health.versions {
            if !self.pods.contains(pod) {
                self.pods.push(pod.clone());
            }
        }
        self.health = Some(health.clone());
    }

    /// Which colour a pod is of.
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
            what: super::wording::blockers(blockers),
            pods: of_pods.collect(),
            for_s,
            left_s,
        };
    }
}

/// What a row has room for, of the waits that its other columns do not show.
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
