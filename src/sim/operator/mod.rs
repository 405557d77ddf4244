//! The simulated operator: its controllers, and what triggers them (`docs/facts/operator.md` P23).

mod client;
mod conditions;
mod on_delete;
pub(super) mod partition;
mod queue;
mod refusal;
pub(in crate::sim) mod rendering;
mod status;
mod workload;

#[cfg(test)]
mod tests;

use serde_json::Value;

use self::{
    client::{Client, Told},
    partition::rolling::Rolling,
    status::Status,
    workload::Workload,
};
use super::{
    kubernetes::{Key, Kubernetes, status_field_owners},
    rng::SimRng,
    scenario::Shape,
    servers::Servers,
    sim_time::SimTime,
};

/// The simulated operator, which manages one cluster.
#[derive(Debug)]
pub struct Operator {
    shape: Shape,
    key: Key,
    rng: SimRng,
    runs: bool,
    /// The store revision and the OpenBaoCluster's resourceVersion that the operator last observed.
    looked: (u64, String),
    seen: Seen,
    status: Status,
    protocol: Controllers,
    told: Told,
}

/// The controllers that change the workload.
#[derive(Debug)]
enum Controllers {
    Partition(Workload, Box<Rolling>),
    OnDelete(on_delete::Controller),
}

/// The OpenBaoCluster fields that the operator's controllers watch.
#[derive(Debug, Default, PartialEq)]
struct Seen {
    generation: i64,
    /// The labels, annotations and finalizers.
    marks: [Value; 3],
    /// `status.upgrade` and `status.blueGreen`.
    progress: [Value; 2],
    /// The `lastError` of `status.workload` and of `status.adminOps`.
    errors: [Value; 2],
}

impl Seen {
    fn of(object: &Value) -> Self {
        let at = |pointer: &str| object.pointer(pointer).cloned().unwrap_or_default();
        Self {
            generation: object["metadata"]["generation"].as_i64().unwrap_or(0),
            marks: [
                at("/metadata/labels"),
                at("/metadata/annotations"),
                at("/metadata/finalizers"),
            ],
            progress: [at("/status/upgrade"), at("/status/blueGreen")],
            errors: [
                at("/status/workload/lastError"),
                at("/status/adminOps/lastError"),
            ],
        }
    }
}

impl Operator {
    /// Creates the operator for a cluster.
    #[must_use]
    pub fn new(shape: &Shape, rng: SimRng) -> Self {
        Self {
            shape: shape.clone(),
            key: Key::new(shape.cluster_kind(), &shape.namespace, &shape.name),
            rng,
            runs: shape.is_reconciled(),
            looked: (0, String::new()),
            seen: Seen::default(),
            status: Status::default(),
            protocol: if shape.profile().deletes_voters {
                Controllers::OnDelete(on_delete::Controller::default())
            } else {
                Controllers::Partition(Workload::default(), Box::default())
            },
            told: Told::default(),
        }
    }

    /// The OpenBaoCluster that owns the workload.
    pub(super) const fn key(&self) -> &Key {
        &self.key
    }

    /// Stops or resumes the operator, keeping its in-memory state.
    pub(crate) const fn set_running(&mut self, runs: bool) {
        self.runs = runs;
    }

    /// Kills the operator's process. A reconciliation in progress is lost, and a restart reconciles
    /// everything.
    pub(crate) fn kill(&mut self) {
        *self = Self::new(&self.shape, self.rng.split());
        self.runs = false;
    }

    /// When the operator's next task is due.
    #[must_use]
    pub fn due(&self) -> Option<SimTime> {
        if !self.runs {
            return None;
        }
        let others = match &self.protocol {
            Controllers::Partition(workload, rolling) => [workload.due(), rolling.due()],
            Controllers::OnDelete(controller) => [controller.due(), None],
        };
        others
            .into_iter()
            .chain([self.status.due()])
            .flatten()
            .min()
    }

    /// Runs the controllers that are due, and checks for changes. Returns descriptions of the
    /// operator's actions on servers and pods.
    pub fn advance(
        &mut self,
        now: SimTime,
        kubernetes: &mut Kubernetes,
        servers: &mut Servers,
    ) -> Vec<String> {
        if !self.runs {
            return Vec::new();
        }
        if self.due().is_some_and(|due| due <= now) {
            let mut client = Client {
                kubernetes: &mut *kubernetes,
                key: &self.key,
                now,
                told: &mut self.told,
            };
            let shape = &self.shape;
            let rng = &mut self.rng;
            let plane = status_field_owners::of_status_controller(shape.profile());
            self.status
                .advance(&mut client, plane, servers.active_pod(), rng);
            match &mut self.protocol {
                Controllers::Partition(workload, rolling) => {
                    workload.advance(&mut client, shape, servers);
                    rolling.advance(&mut client, shape, servers, rng);
                }
                Controllers::OnDelete(controller) => {
                    controller.advance(&mut client, shape, servers);
                }
            }
        }
        self.notice(now, kubernetes);
        std::mem::take(&mut self.told.effects)
    }

    /// Queues each controller whose watched OpenBaoCluster fields have changed.
    pub(super) fn notice(&mut self, now: SimTime, kubernetes: &Kubernetes) {
        if !self.runs || kubernetes.revision() == self.looked.0 {
            return;
        }
        self.looked.0 = kubernetes.revision();
        let Some(object) = kubernetes.object(&self.key) else {
            return;
        };
        let revision = object["metadata"]["resourceVersion"]
            .as_str()
            .unwrap_or_default();
        if revision == self.looked.1 {
            return;
        }
        revision.clone_into(&mut self.looked.1);
        let new = Seen::of(object);
        let old = std::mem::replace(&mut self.seen, new);
        let rng = &mut self.rng;
        let main = old.generation != self.seen.generation || old.marks != self.seen.marks;
        let [upgrade, blue_green] =
            [0, 1].map(|it| main || old.progress[it] != self.seen.progress[it]);
        match &mut self.protocol {
            Controllers::Partition(workload, rolling) => {
                if blue_green {
                    workload.notice(now, rng);
                }
                if upgrade {
                    rolling.notice(now, rng);
                }
            }
            Controllers::OnDelete(controller) if upgrade => controller.notice(now, rng),
            Controllers::OnDelete(_) => {}
        }
        if main || old.progress != self.seen.progress || old.errors != self.seen.errors {
            self.status.notice(object, now, rng);
        }
    }

    /// How many of the operator's applies failed because another manager owns a field.
    #[must_use]
    pub const fn conflicts(&self) -> u64 {
        self.told.conflicts
    }
}
