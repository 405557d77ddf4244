//! The state of one reconciliation (a pass) of the upgrade manager: the status that it read, and
//! the changes that it has yet to write.

use std::time::Duration;

use serde_json::{Map, Value, json};

use crate::sim::{scenario::Shape, sim_time::SimTime};

/// One reconciliation of the upgrade manager.
#[derive(Debug)]
pub(in crate::sim::operator) struct Pass {
    /// The status as read at the start of the reconciliation. It may be stale when it is written.
    pub(in crate::sim::operator) status: Map<String, Value>,
    /// The partition to set on the StatefulSet.
    pub(in crate::sim::operator) partition: Option<u32>,
    /// Whether the upgrade manager has status changes to write.
    pub(in crate::sim::operator) progress: bool,
    /// The error message, if the reconciliation failed.
    pub(in crate::sim::operator) error: Option<String>,
    /// The delay after which the controller requeues the cluster.
    pub(in crate::sim::operator) again: Option<Duration>,
}

impl Pass {
    pub(in crate::sim::operator) fn of(status: Map<String, Value>) -> Self {
        Self {
            status,
            partition: None,
            progress: false,
            error: None,
            again: None,
        }
    }

    pub(in crate::sim::operator) fn upgrade(&self) -> Option<&Value> {
        self.status.get("upgrade")
    }

    /// The string at a path in the status, such as `upgrade/targetVersion`.
    pub(in crate::sim::operator) fn text(&self, pointer: &str) -> Option<&str> {
        let (field, rest) = match pointer.split_once('/') {
            Some((field, rest)) => (field, format!("/{rest}")),
            None => (pointer, String::new()),
        };
        self.status.get(field)?.pointer(&rest)?.as_str()
    }

    /// Sets a field of `status.upgrade`.
    pub(in crate::sim::operator) fn note(&mut self, field: &str, value: Value) {
        if let Some(Value::Object(upgrade)) = self.status.get_mut("upgrade") {
            upgrade.insert(field.to_owned(), value);
            self.progress = true;
        }
    }

    /// Records that an upgrade step failed. The operator uses the reason `UpgradeFailed` for every
    /// failure (`docs/facts/operator.md` P27).
    pub(in crate::sim::operator) fn failed(&mut self, shape: &Shape, message: &str, now: SimTime) {
        let at = json!(now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string());
        if shape.profile().since_0_4 {
            let failure = json!({ "reason": "UpgradeFailed", "message": message, "at": at });
            self.note("failure", failure);
        } else {
            self.note("lastErrorReason", json!("UpgradeFailed"));
            self.note("lastErrorMessage", json!(message));
            self.note("lastErrorAt", at);
        }
        self.error = Some(message.to_owned());
    }
}
