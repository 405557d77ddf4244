//! Which controller owns which part of the status (`docs/facts/operator.md`
//! P16).

use serde_json::{Map, Value};

use super::Profile;

/// The part of the OpenBaoCluster's status that one controller owns.
pub(in crate::sim) struct Plane {
    /// The controller's field manager.
    pub(in crate::sim) manager: &'static str,
    /// The status fields that the controller applies.
    pub(in crate::sim) fields: &'static [&'static str],
}

/// The status fields that the status controller owns.
pub(in crate::sim) const STATUS: Plane = Plane {
    manager: "openbao-status-controller",
    fields: &[
        "phase",
        "activeLeader",
        "readyReplicas",
        "currentVersion",
        "lastBackupTime",
        "conditions",
        // Only operators from 0.4 have the following fields.
        "observedGeneration",
        "readReplicas",
    ],
};

/// The status fields that the workload controller owns.
pub(in crate::sim) const WORKLOAD: Plane = Plane {
    manager: "openbao-workload-controller",
    fields: &["initialized", "selfInitialized", "workload"],
};

/// The status fields that the upgrade and backup controller owns before operator 0.4.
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

/// The status fields that the upgrade and backup controller owns from operator 0.4 (P16).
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

/// From operator 0.8, the upgrade controller also owns the current version.
pub(in crate::sim) const ADMIN_OPS_SINCE_0_8: Plane = Plane {
    manager: "openbao-adminops-controller",
    fields: &[
        "currentVersion",
        "upgrade",
        "lastUpgrade",
        "upgradeRequests",
        "controllerState",
        "acceptedUpgradeStrategy",
        "adminOps",
    ],
};

const STATUS_SINCE_0_8: Plane = Plane {
    manager: STATUS.manager,
    fields: &[
        "phase",
        "activeLeader",
        "readyReplicas",
        "conditions",
        "observedGeneration",
        "readReplicas",
    ],
};

pub(in crate::sim) const fn of_status_controller(profile: &Profile) -> &'static Plane {
    if profile.deletes_voters {
        &STATUS_SINCE_0_8
    } else {
        &STATUS
    }
}

/// From operator 0.4, `status.operationLock` has its own field manager.
pub(in crate::sim) const LOCK: Plane = Plane {
    manager: "openbao-operationlock-controller",
    fields: &["operationLock"],
};

/// The status fields that the upgrade and backup controller owns in this operator generation.
pub(in crate::sim) const fn admin_ops(since_0_4: bool) -> &'static Plane {
    if since_0_4 {
        &ADMIN_OPS_SINCE_0_4
    } else {
        &ADMIN_OPS
    }
}

/// Every controller's part of the status, in the order in which the controllers first write.
pub(in crate::sim) const fn all(profile: &Profile) -> &'static [Plane] {
    if profile.deletes_voters {
        &[ADMIN_OPS_SINCE_0_8, LOCK, WORKLOAD, STATUS_SINCE_0_8]
    } else if profile.since_0_4 {
        &[ADMIN_OPS_SINCE_0_4, LOCK, WORKLOAD, STATUS]
    } else {
        &[ADMIN_OPS, WORKLOAD, STATUS]
    }
}

/// The field manager of the operator's rolling upgrades, which applies the whole status.
pub(in crate::sim) const UPGRADES: &str = "openbao-upgrade-manager";

impl Plane {
    /// Extracts this controller's fields from a status.
    pub(in crate::sim) fn of(&self, status: &Map<String, Value>) -> Map<String, Value> {
        self.fields
            .iter()
            .filter_map(|field| Some(((*field).to_owned(), status.get(*field)?.clone())))
            .collect()
    }
}

/// An OpenBaoCluster's status as the operator reads it, with null fields omitted.
pub(in crate::sim) fn status(object: &Value) -> Map<String, Value> {
    let mut status = object
        .get("status")
        .and_then(Value::as_object)
        .cloned()
        .unwrap_or_default();
    status.retain(|_, value| !value.is_null());
    status
}
