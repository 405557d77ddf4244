//! The simulated environment of `repair` and `restore`: containers that run real shell commands,
//! interruptions, changes to the cluster, and a checker. It exists only in tests.

mod advice;
mod change;
mod checker;
mod containers;
mod installation;
mod requests;
mod shell;
mod transport;
mod volumes;

use std::{collections::BTreeMap, time::Duration};

pub(crate) use self::{
    change::Change,
    checker::{Checker, Invariant, Violation},
    installation::{Damage, Installation},
    requests::{Interruption, Moment},
    shell::Scratch,
    volumes::Access,
};
use super::{
    kubernetes::{Key, Kind},
    sim_time::SimTime,
    world::World,
};

pub(crate) const PODS: [&str; 3] = ["prod-0", "prod-1", "prod-2"];
pub(crate) const OLD_VERSION: &str = "2.6.2";
pub(crate) const NEW_VERSION: &str = "2.7.2";
const NAMESPACE: &str = "vault";
const RECORD: &str = "baoctl.openbao.org/run";

#[derive(Default)]
pub(crate) struct Environment {
    pub(super) is_enabled: bool,
    /// Whether an upgrade can read the data's version from a volume, without the rest of this environment.
    pub(crate) scans_volumes: bool,
    /// The interruption that has yet to happen.
    pub(crate) interruption: Option<Interruption>,
    /// An argument of the next command in a server's container that fails.
    pub(crate) failing_exec: Option<&'static str>,
    /// The writes of the current baoctl process, named like `delete-prod-1#2`.
    pub(crate) writes: Vec<String>,
    pub(crate) transcript: Vec<String>,
    /// The helper pods by UID.
    helpers: BTreeMap<String, containers::Helper>,
    /// The changes that are still in effect, and when each began.
    changes: Vec<(Change, SimTime)>,
    /// Whether a failure hit a healthy cluster, and baoctl has only cleaned up since then.
    is_change_late: bool,
    access: Access,
    advice: advice::Advice,
    next_tick: SimTime,
    next_client_write: SimTime,
    /// The pods that the StatefulSet was already about to start when the template changed.
    starting_at_change: Vec<&'static str>,
    /// The writes that stopped or removed a voter that the quorum depended on.
    disruptions: Vec<String>,
}

impl Environment {
    /// Lengthens the pause between two polls, because observations take most of a test's time.
    pub(super) fn sleep_time(&self, requested: Duration) -> Duration {
        if self.is_enabled && requested == Duration::from_millis(500) {
            Duration::from_millis(2500)
        } else {
            requested
        }
    }
}

fn key(kind: Kind, name: &str) -> Key {
    Key::new(kind, NAMESPACE, name)
}

fn claim_of(pod: &str) -> Key {
    key(Kind::PersistentVolumeClaim, &format!("data-{pod}"))
}

impl World {
    pub(crate) fn note(&mut self, line: impl std::fmt::Display) {
        self.repair.transcript.push(format!("{}  {line}", self.now));
    }

    pub(super) fn advance_repair_environment(&mut self) {
        self.update_disks();
        if self.now >= self.repair.next_tick {
            self.repair.next_tick = self.now + Duration::from_millis(100);
            self.kubernetes.sync_nodes();
            self.run_helpers();
            self.update_active_labels();
            self.continue_changes();
        }
    }

    /// The pods within the StatefulSet's replica count.
    fn wanted_pods(&self) -> &'static [&'static str] {
        let set = self.kubernetes.set(&key(Kind::StatefulSet, "prod"));
        &PODS[..set.map_or(0, |it| it.replicas as usize)]
    }

    fn record_holder(&self) -> Key {
        match self.resource() {
            Some(_) => self.operator.key().clone(),
            None => key(Kind::Lease, "baoctl-prod"),
        }
    }

    pub(crate) fn repair_record(&self) -> Option<&str> {
        self.kubernetes.object(&self.record_holder())?["metadata"]["annotations"][RECORD].as_str()
    }

    pub(crate) fn set_repair_record(&mut self, text: &str) {
        self.kubernetes.overwrite(&self.record_holder(), |it| {
            it["metadata"]["annotations"][RECORD] = text.into();
        });
    }
}
