//! An API server outage. The controllers and the scheduler stop. The kubelet continues with its
//! last known state, and reports changes afterwards.

use std::time::Duration;

use http::Request;
use hyper::body::Bytes;

use super::{
    Kubernetes,
    answer::{Answer, Handled},
    caller::Caller,
    pod::{Ending, Stage},
    status_body::Refusal,
    timers::Task,
};
use crate::sim::sim_time::SimTime;

/// How long the kubelet takes to reconnect after the API server recovers.
const KUBELET: [Duration; 2] = [Duration::from_millis(200), Duration::from_millis(1200)];
/// How long the scheduler and the controllers take to reconnect. They list all objects first.
const CONTROLLERS: [Duration; 2] = [Duration::from_millis(800), Duration::from_millis(2500)];

/// When the kubelet and the controllers reconnect to the API server.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ApiOutage {
    kubelet: SimTime,
    controllers: SimTime,
}

impl Kubernetes {
    /// The 403 response of an API server that has not loaded its RBAC rules yet
    /// (`docs/facts/kubernetes.md` K31).
    pub fn forbid(request: &Request<Bytes>, caller: &Caller, now: SimTime) -> Handled {
        let user = &caller.user;
        let path = request.uri().path();
        let text = format!(
            "forbidden: User {user:?} cannot {} path {path:?}",
            request.method()
        );
        let refusal = Refusal::new(403, text);
        Handled::Whole(Answer::refusal(&refusal).response(now))
    }

    /// Starts an API server outage that lasts until the given time.
    pub fn be_away(&mut self, until: SimTime) {
        let kubelet = self.rng.between(KUBELET[0], KUBELET[1]);
        let controllers = self.rng.between(CONTROLLERS[0], CONTROLLERS[1]);
        self.api_outage = ApiOutage {
            kubelet: until + kubelet,
            controllers: until + controllers,
        };
    }

    /// When the kubelet reconnects to the API server, or `None` if it is connected.
    pub(super) fn kubelet_is_back(&self) -> Option<SimTime> {
        Some(self.api_outage.kubelet).filter(|back| *back > self.now)
    }

    /// Returns the task if it can run now. During an outage, a task that needs the API server is
    /// postponed until its controller or the kubelet reconnects.
    pub(super) fn while_away(&mut self, task: Task) -> Option<Task> {
        let back = match &task {
            Task::Set(_) | Task::Budget(_) | Task::Job(_) | Task::Claim(_) | Task::Slice(_) => {
                self.api_outage.controllers
            }
            Task::Pod(uid) if self.is_scheduling(uid) => self.api_outage.controllers,
            Task::Pod(uid) if self.asks_the_server(uid) => self.api_outage.kubelet,
            Task::Pod(_) | Task::Relist | Task::Report(_) => return Some(task),
        };
        if back <= self.now {
            return Some(task);
        }
        if let Task::Pod(uid) = &task
            && let Some(pod) = self.pods.get_mut(uid)
            && pod.next <= self.now
        {
            pod.next = back;
        }
        self.timers.add(back, task);
        None
    }

    fn is_scheduling(&self, uid: &str) -> bool {
        let pod = self.pods.get(uid);
        pod.is_some_and(|pod| !pod.terminating() && pod.stage == Stage::Pending)
    }

    /// Whether the kubelet's next step needs the API server, either to learn of the pod's deletion
    /// or to remove the pod.
    fn asks_the_server(&self, uid: &str) -> bool {
        let ending = self.pods.get(uid).and_then(|pod| pod.ending);
        matches!(ending, Some((Ending::Asked | Ending::Ended, _)))
    }
}
