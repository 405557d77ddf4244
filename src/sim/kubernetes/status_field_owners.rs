//! Which controller owns which part of the status (`docs/facts/operator.md`
//! P16).

use serde_json::{Map, Value};

/// A controller's part of the status.
pub(in crate::sim) struct Plane {
    /// The manager it applies under.
    pub(in crate::sim) manager: &'static str,
    /// The fields it applies.
    pub(in crate::sim) fields: &'static [&'static str],
}

/// The status controller's.
pub(in crate::sim) const STATUS: Plane = Plane {
    manager: "openbao-status-controller",
    fields: &[
        "phase",
        "activeLeader",
        "readyReplicas",
        "currentVersion",
        "lastBackupTime",
        "conditions",
        // Later generations only.
        "observedGeneration",
        "readReplicas",
    ],
};

/// The workload controller's.
pub(in crate::sim) const WORKLOAD: Plane = Plane {
    manager: "openbao-workload-controller",
    fields: &["initialized", "selfInitialized", "workload"],
};

/// That of upgrades and backups, before 0.4.
const ADMIN_OPS: Plane = Plane {
    manager: "openbao-adminops-controller",
    fields: &[
        "upgrade",
        "blueGreen",
        "backup",
        "operationLock",
        "breakGlass",
        "adminOps",
    ],
};

/// The same since 0.4 (P16).
const ADMIN_OPS_SINCE_0_4: Plane = Plane {
    manager: "openbao-adminops-controller",
    fields: &[
        "acceptedUpgradeStrategy",
        "upgrade",
        "upgradeRequests",
        "backup",
        "restore",
        "blueGreen",
        "breakGlass",
        "adminOps",
    ],
};

/// The lock has an owner of its own since 0.4.
pub(in crate::sim) const LOCK: Plane = Plane {
    manager: "openbao-operationlock-controller",
    fields: &["operationLock"],
};

/// That of upgrades and backups.
pub(in crate::sim) const fn admin_ops(since_0_4: bool) -> &'static Plane {
    if since_0_4 {
        &ADMIN_OPS_SINCE_0_4
    } else {
        &ADMIN_OPS
    }
}

/// All of them, in the order in which they first write.
pub(in crate::sim) const fn all(since_0_4: bool) -> &'static [Plane] {
    if since_0_4 {
        &[ADMIN_OPS_SINCE_0_4, LOCK, WORKLOAD, STATUS]
    } else {
        &[ADMIN_OPS, WORKLOAD, STATUS]
    }
}

/// The manager of rolling upgrades: it applies the whole status.
pub(in crate::sim) const UPGRADES: &str = "openbao-upgrade-manager";

impl Plane {
    /// Its part of a status as read.
    pub(in crate::sim) fn of(&self, status: &Map<String, Value>) -> Map<String, Value> {
        self.fields
            .iter()
            .filter_map(|field| Some(((*field).to_owned(), status.get(*field)?.clone())))
            .collect()
    }
}

/// The status of a resource as the operator reads it: what is null is absent.
pub(in crate::sim) fn status(object: &Value) -> Map<String, Value> {
    let mut status = object
        .get("status")
        .and_then(Value::as_object)
        .cloned()
        .unwrap_or_default();
    status.retain(|_, value| !value.is_null());
    status
}
