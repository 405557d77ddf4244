//! Builds the changes that baoctl makes to the OpenBaoCluster's status. Each of the operator's
//! controllers owns one part of the status, called a plane.
//!
//! baoctl force-applies a whole plane under the field manager of the controller that owns it.
//! baoctl therefore owns no status fields itself, so a run that dies cannot cause ownership
//! conflicts for the operator once it is unpaused (`docs/facts/operator.md` P16).

use jiff::Timestamp;
use kube::core::DynamicObject;
use serde_json::{Map, Value, json};

use crate::{
    k8s::operator::schema::Schema,
    model::{operator::status::UpgradingReason, run::halt::Halt, version::Version},
    ports::Progress,
};

/// A time as Kubernetes writes it: whole seconds.
pub(crate) fn stamp(at: Timestamp) -> Value {
    let whole = Timestamp::from_second(at.as_second()).unwrap_or(at);
    Value::String(whole.to_string())
}

/// Sets the operation lock in the plane. Keeps `acquiredAt` if the holder is unchanged.
pub(crate) fn lock(
    plane: &mut Map<String, Value>,
    held: Option<&Value>,
    holder: &str,
    message: &str,
    now: Timestamp,
) {
    let acquired = held
        .filter(|lock| lock.get("holder").and_then(Value::as_str) == Some(holder))
        .and_then(|lock| lock.get("acquiredAt").cloned())
        .unwrap_or_else(|| stamp(now));
    plane.insert(
        "operationLock".to_owned(),
        json!({
            "operation": "Upgrade",
            "holder": holder,
            "message": message,
            "acquiredAt": acquired,
            "renewedAt": stamp(now),
        }),
    );
}

/// The keys of `status.upgrade` that hold a failure. Which of them exist depends on the operator's
/// release.
const FAILURE: [&str; 4] = [
    "failure",
    "lastErrorReason",
    "lastErrorMessage",
    "lastErrorAt",
];

/// Returns a merge patch that removes the failure fields and `startedAt` from `status.upgrade`.
/// These fields prevent an operator older than 0.4 from continuing its upgrade.
pub(crate) fn failure_and_beginning() -> Value {
    let fields = FAILURE.iter().chain(&["startedAt"]);
    let nulls = fields.map(|key| ((*key).to_owned(), Value::Null));
    json!({ "upgrade": nulls.collect::<Map<_, _>>() })
}

/// Writes the progress to `upgrade` in the status fields `plane`, and removes any failure from it.
pub(crate) fn progress(plane: &mut Map<String, Value>, progress: &Progress) {
    let upgrade = plane.entry("upgrade").or_insert_with(|| json!({}));
    let Some(upgrade) = upgrade.as_object_mut() else {
        return;
    };
    for key in FAILURE {
        upgrade.remove(key);
    }
    let fields = [
        ("fromVersion", json!(progress.from)),
        ("targetVersion", json!(progress.target)),
        ("startedAt", stamp(progress.started_at)),
        ("currentPartition", json!(progress.current_partition)),
        ("completedPods", json!(progress.completed_pods)),
    ];
    for (key, value) in fields {
        upgrade.insert(key.to_owned(), value);
    }
}

/// Records a failure in `upgrade`, in each form that the schema supports. Returns false, without a
/// change, if the status has no `upgrade`. If baoctl added that field, the operator would try to
/// resume an upgrade once it is unpaused.
pub(crate) fn failure(
    plane: &mut Map<String, Value>,
    halt: &Halt,
    schema: Schema,
    now: Timestamp,
) -> bool {
    let Some(upgrade) = plane.get_mut("upgrade").and_then(Value::as_object_mut) else {
        return false;
    };
    let reason = halt.reason.code();
    if schema.failure {
        upgrade.insert(
            "failure".to_owned(),
            json!({ "reason": reason, "message": halt.message, "at": stamp(now) }),
        );
    }
    if schema.last_error {
        upgrade.insert("lastErrorReason".to_owned(), json!(reason));
        upgrade.insert("lastErrorMessage".to_owned(), json!(halt.message));
        upgrade.insert("lastErrorAt".to_owned(), stamp(now));
    }
    true
}

/// Sets the phase and conditions for a run in progress.
pub(crate) fn set_running(
    object: &DynamicObject,
    plane: &mut Map<String, Value>,
    progress: &Progress,
    now: Timestamp,
) {
    let message = format!(
        "Rolling upgrade from {} to {} (partition={})",
        progress.from, progress.target, progress.current_partition
    );
    set_upgrading(object, plane, UpgradingReason::InProgress, &message, now);
}

pub(crate) fn set_upgrading(
    object: &DynamicObject,
    plane: &mut Map<String, Value>,
    reason: UpgradingReason,
    message: &str,
    now: Timestamp,
) {
    plane.insert("phase".to_owned(), json!("Upgrading"));
    condition(
        object,
        plane,
        ["Upgrading", "True", reason.as_str(), message],
        now,
    );
    not_degraded(object, plane, now);
}

/// Sets the conditions for a halted run.
pub(crate) fn set_halted(
    object: &DynamicObject,
    plane: &mut Map<String, Value>,
    halt: &Halt,
    now: Timestamp,
) {
    let reason = halt.reason.code();
    condition(
        object,
        plane,
        ["Degraded", "True", &reason, &halt.message],
        now,
    );
    condition(
        object,
        plane,
        ["Upgrading", "False", &reason, &halt.message],
        now,
    );
}

/// Sets the phase, version and conditions of an idle cluster, with the operator's own wording.
pub(crate) fn set_idle(
    object: &DynamicObject,
    plane: &mut Map<String, Value>,
    version: &str,
    now: Timestamp,
) {
    // If the spec names the same version with a different spelling, use that spelling: the operator
    // compares the two as strings.
    let spelled = object
        .data
        .pointer("/spec/version")
        .and_then(Value::as_str)
        .filter(|spec| spec.parse::<Version>().ok() == version.parse::<Version>().ok())
        .unwrap_or(version);
    plane.insert("currentVersion".to_owned(), json!(spelled));
    show_idle(object, plane, now);
}

/// Sets only the phase and the conditions of an idle cluster.
pub(crate) fn show_idle(object: &DynamicObject, plane: &mut Map<String, Value>, now: Timestamp) {
    plane.insert("phase".to_owned(), json!("Running"));
    let idle = "No upgrade is currently in progress";
    condition(object, plane, ["Upgrading", "False", "Idle", idle], now);
    not_degraded(object, plane, now);
}

/// Sets `Degraded` as the operator would if no upgrade were running (P5). Leaves the condition
/// unchanged if it reports a stored root token or break-glass mode, which an upgrade neither causes
/// nor fixes.
fn not_degraded(object: &DynamicObject, plane: &mut Map<String, Value>, now: Timestamp) {
    let reason = plane
        .get("conditions")
        .and_then(Value::as_array)
        .and_then(|all| all.iter().find(|c| c["type"] == "Degraded"))
        .and_then(|degraded| degraded["reason"].as_str());
    if matches!(reason, Some("RootTokenStored" | "BreakGlassRequired")) {
        return;
    }
    let workload = object.data.pointer("/status/workload/lastError");
    let words = match workload {
        Some(error) if error.is_object() => [
            "Degraded",
            "True",
            error["reason"].as_str().unwrap_or("Error"),
            error["message"].as_str().unwrap_or_default(),
        ],
        _ => [
            "Degraded",
            "False",
            "Reconciling",
            "No degradation has been recorded by the controller",
        ],
    };
    condition(object, plane, words, now);
}

/// Sets one condition. Keeps the transition time if the condition's status is unchanged.
fn condition(
    object: &DynamicObject,
    plane: &mut Map<String, Value>,
    [kind, status, reason, message]: [&str; 4],
    now: Timestamp,
) {
    let conditions = plane.entry("conditions").or_insert_with(|| json!([]));
    let Some(conditions) = conditions.as_array_mut() else {
        return;
    };
    let found = conditions.iter().position(|c| c["type"] == kind);
    let since = found
        .map(|index| &conditions[index])
        .filter(|condition| condition["status"] == status)
        .and_then(|condition| condition.get("lastTransitionTime").cloned())
        .unwrap_or_else(|| stamp(now));
    let condition = json!({
        "type": kind,
        "status": status,
        "reason": reason,
        "message": message,
        "lastTransitionTime": since,
        "observedGeneration": object.metadata.generation.unwrap_or_default(),
    });
    match found {
        Some(index) => conditions[index] = condition,
        None => conditions.push(condition),
    }
}

/// A merge patch that removes what a finished upgrade leaves in the status, or `None` if there is
/// nothing to remove.
pub(crate) fn leftovers(object: &DynamicObject) -> Option<Value> {
    let mut nulls = obstacles(object).unwrap_or_else(|| json!({}));
    if is_there(object, "/upgrade") {
        nulls["upgrade"] = Value::Null;
    }
    nulls
        .as_object()
        .is_some_and(|nulls| !nulls.is_empty())
        .then_some(nulls)
}

/// A merge patch that removes the lock and the error that block the operator from continuing an
/// upgrade, or `None` if neither is set.
pub(crate) fn obstacles(object: &DynamicObject) -> Option<Value> {
    let mut nulls = Map::new();
    if is_there(object, "/operationLock") {
        nulls.insert("operationLock".to_owned(), Value::Null);
    }
    if is_there(object, "/adminOps/lastError") {
        nulls.insert("adminOps".to_owned(), json!({ "lastError": null }));
    }
    (!nulls.is_empty()).then_some(Value::Object(nulls))
}

fn is_there(object: &DynamicObject, pointer: &str) -> bool {
    let status = object.data.get("status");
    status
        .and_then(|status| status.pointer(pointer))
        .is_some_and(|value| !value.is_null())
}

/// A merge patch that removes the fields that are in `present` but not in `wanted`, or `None` if
/// there are none.
pub(crate) fn removals(wanted: &Value, present: &Value) -> Option<Value> {
    let wanted = wanted.as_object()?;
    let present = present.as_object()?;
    let mut nulls = Map::new();
    for (key, value) in present {
        match wanted.get(key) {
            None => {
                nulls.insert(key.clone(), Value::Null);
            }
            Some(inner) => {
                if let Some(inner) = removals(inner, value) {
                    nulls.insert(key.clone(), inner);
                }
            }
        }
    }
    (!nulls.is_empty()).then_some(Value::Object(nulls))
}
