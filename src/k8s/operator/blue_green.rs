//! Parses `status.blueGreen` and `spec.upgrade.blueGreen` of the OpenBaoCluster, and writes the
//! status back.

use std::time::Duration;

use jiff::SignedDuration;
use serde_json::{Map, Value, json};

use super::status::stamp;
use crate::{
    k8s::client::{
        errors::clean,
        fields::{at, flag, number, raw, text, time},
    },
    model::{
        blue_green::{
            revision::Revision,
            status::{AutoRollback, BlueGreenPhase, BlueGreenSpec, BlueGreenStatus, PromotionHook},
        },
        fact::Fact,
    },
    ports::PortError,
};

/// Parses `status.blueGreen`. Fails if a revision is not valid in an object name, because baoctl
/// cannot operate on such a cluster.
pub(crate) fn status(status: &Value) -> Result<Option<BlueGreenStatus>, PortError> {
    let Some(found) = status.get("blueGreen").filter(|found| found.is_object()) else {
        return Ok(None);
    };
    let revision = |field: &str| {
        let Some(text) = raw(found, &format!("/{field}")) else {
            return Ok(None);
        };
        Revision::named(text).map(Some).ok_or_else(|| {
            PortError::other(clean(&format!(
                "status.blueGreen.{field} {text:?} is not valid in a resource name"
            )))
        })
    };
    Ok(Some(BlueGreenStatus {
        phase: text(found, "/phase").map(|phase| BlueGreenPhase::named(&phase)),
        blue_revision: revision("blueRevision")?
            .or_else(|| Revision::unrevisioned(raw(found, "/blueControllerRevision")?)),
        blue_image: text(found, "/blueImage"),
        green_revision: revision("greenRevision")?,
        start_time: time(found, "/startTime"),
        job_failure_count: number(found, "/jobFailureCount"),
        last_job_failure: text(found, "/lastJobFailure"),
        rollback_reason: raw(found, "/rollbackReason").map(clean),
        rollback_start_time: time(found, "/rollbackStartTime"),
    }))
}

/// Sets `blueGreen` in `plane`, which holds the status fields that the caller will apply. A field
/// is rewritten only if its parsed value differs from the wanted one. Unknown fields from newer
/// operators are preserved.
pub(crate) fn write(
    plane: &mut Map<String, Value>,
    wanted: &BlueGreenStatus,
) -> Result<(), PortError> {
    let present = status(&Value::Object(plane.clone()))?.unwrap_or_default();
    let stored = plane.entry("blueGreen").or_insert_with(|| json!({}));
    if !stored.is_object() {
        *stored = json!({});
    }
    if let Some(fields) = stored.as_object_mut() {
        if wanted.green_revision.is_none() {
            forget_attempt(fields);
        } else if present.green_revision.is_none() {
            // The count dates from the previous upgrade, and an unpaused operator would scale blue
            // to it. Without one, the operator reads it from blue's StatefulSet.
            fields.remove("blueReplicas");
        }
    }
    let present = values(&present);
    for ((field, value), (_, old)) in values(wanted).into_iter().zip(present) {
        if value == old {
            continue;
        }
        match (value, stored.as_object_mut()) {
            (Some(value), _) => stored[field] = value,
            (None, Some(fields)) => drop(fields.remove(field)),
            (None, None) => {}
        }
    }
    Ok(())
}

/// Removes what the operator has recorded about an upgrade that has ended (`docs/facts/operator.md`
/// P64). It would publish a leftover `greenVersion` as the version that the cluster runs, and mistake
/// the finished Jobs of a leftover `operationID` for those of its next attempt.
fn forget_attempt(fields: &mut Map<String, Value>) {
    for field in [
        "greenVersion",
        "greenImage",
        "greenReplicas",
        "manualPromotionRequired",
    ] {
        fields.remove(field);
    }
    // The operator removes the record of its hook together with the Job, unless it has lost track
    // of that Job. It then reports an error for as long as the record exists.
    let hook = fields.get("validationHook");
    if hook.is_none_or(|it| it["stage"] == "Unknown") {
        fields.remove("validationHook");
        fields.remove("operationID");
    }
}

/// The name and JSON value of each field, as the OpenBaoCluster stores it.
fn values(status: &BlueGreenStatus) -> [(&'static str, Option<Value>); 10] {
    let text = |text: &Option<String>| text.as_ref().map(|text| json!(text));
    let revision = |revision: &Option<Revision>| revision.as_ref().map(|text| json!(text));
    let unrevisioned = status
        .blue_revision
        .as_ref()
        .and_then(Revision::controller_revision);
    [
        (
            "phase",
            status.phase.as_ref().map(|phase| json!(phase.as_str())),
        ),
        (
            "blueRevision",
            revision(&status.blue_revision).filter(|_| unrevisioned.is_none()),
        ),
        ("blueControllerRevision", unrevisioned.map(|it| json!(it))),
        ("blueImage", text(&status.blue_image)),
        ("greenRevision", revision(&status.green_revision)),
        ("startTime", status.start_time.map(stamp)),
        (
            "jobFailureCount",
            status.job_failure_count.map(|count| json!(count)),
        ),
        ("lastJobFailure", text(&status.last_job_failure)),
        ("rollbackReason", text(&status.rollback_reason)),
        ("rollbackStartTime", status.rollback_start_time.map(stamp)),
    ]
}

/// Parses `spec.upgrade.blueGreen`.
pub(crate) fn spec(found: &Value) -> BlueGreenSpec {
    let defaults = BlueGreenSpec::default();
    BlueGreenSpec {
        auto_promote: flag(found, "/autoPromote").unwrap_or(defaults.auto_promote),
        pre_upgrade_snapshot: flag(found, "/preUpgradeSnapshot")
            .unwrap_or(defaults.pre_upgrade_snapshot),
        max_job_failures: number(found, "/maxJobFailures").unwrap_or(defaults.max_job_failures),
        min_sync_duration: raw(found, "/verification/minSyncDuration")
            .map_or(defaults.min_sync_duration, duration),
        pre_promotion_hook: at(found, "/verification/prePromotionHook").and_then(hook),
        auto_rollback: rollback(found),
    }
}

/// Parses a duration in Go's format, such as `10s`, `1h30m` or `0`.
fn duration(text: &str) -> Fact<Duration> {
    let parsed = match text {
        "0" => Some(Duration::ZERO),
        text => text
            .parse::<SignedDuration>()
            .ok()
            .and_then(|duration| Duration::try_from(duration).ok()),
    };
    parsed.map_or_else(
        || {
            Fact::invalid(clean(&format!(
                "minSyncDuration {text:?} is not a valid duration"
            )))
        },
        Fact::Known,
    )
}

fn hook(hook: &Value) -> Option<PromotionHook> {
    // Do not sanitize the command and arguments: they are passed to a container, not displayed.
    let words = |pointer: &str| {
        let all = at(hook, pointer).and_then(Value::as_array);
        let texts = all.into_iter().flatten().filter_map(Value::as_str);
        texts.map(str::to_owned).collect()
    };
    Some(PromotionHook {
        image: text(hook, "/image")?,
        command: words("/command"),
        args: words("/args"),
        timeout: number(hook, "/timeoutSeconds").map_or(PromotionHook::TIMEOUT, |seconds| {
            Duration::from_secs(seconds.into())
        }),
    })
}

fn rollback(spec: &Value) -> AutoRollback {
    let says = |pointer: &str| flag(spec, pointer).unwrap_or(true);
    AutoRollback {
        enabled: says("/autoRollback/enabled"),
        on_job_failure: says("/autoRollback/onJobFailure"),
        on_validation_failure: says("/autoRollback/onValidationFailure"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_aborted_upgrade_leaves_nothing_of_green() {
        let mut status = json!({ "blueGreen": {
            "greenRevision": "25b560d2a1bef429", "greenVersion": "2.7.2", "greenImage": "i",
            "greenReplicas": 3, "blueReplicas": 3, "manualPromotionRequired": true,
            "operationID": "bg-v2-1", "validationHook": { "stage": "Unknown" },
        }});
        let plane = status.as_object_mut().expect("an object");
        write(plane, &BlueGreenStatus::default()).expect("written");
        assert_eq!(status, json!({ "blueGreen": { "blueReplicas": 3 } }));
    }

    #[test]
    fn the_record_of_a_hook_stays_for_the_operator_to_delete_its_job() {
        let left = json!({ "blueGreen": {
            "operationID": "bg-v2-1", "validationHook": { "stage": "TerminalObserved" },
        }});
        let mut status = left.clone();
        let plane = status.as_object_mut().expect("an object");
        write(plane, &BlueGreenStatus::default()).expect("written");
        assert_eq!(status, left);
    }

    #[test]
    fn a_new_upgrade_drops_the_replica_count_of_the_previous_one() {
        let mut status = json!({ "blueGreen": { "blueReplicas": 3 } });
        let wanted = BlueGreenStatus {
            green_revision: Revision::named("g2"),
            ..BlueGreenStatus::default()
        };
        write(status.as_object_mut().expect("an object"), &wanted).expect("written");
        assert_eq!(status, json!({ "blueGreen": { "greenRevision": "g2" } }));
    }

    #[test]
    fn omitted_fields_get_the_crd_defaults() {
        assert_eq!(spec(&Value::Null), BlueGreenSpec::default());
        let said = spec(&json!({
            "autoPromote": false, "maxJobFailures": 2,
            "autoRollback": { "enabled": true, "onValidationFailure": false },
            "verification": {
                "minSyncDuration": "1m30s",
                "prePromotionHook": { "image": "i", "command": ["sh"], "args": ["-c", "true"] },
            },
        }));
        assert!(!said.auto_promote && !said.pre_upgrade_snapshot);
        assert_eq!(said.max_job_failures, 2);
        assert_eq!(said.min_sync_duration, Fact::Known(Duration::from_secs(90)));
        let hook = said.pre_promotion_hook.expect("a hook");
        assert_eq!(hook.timeout, Duration::from_secs(300));
        assert_eq!(hook.args, ["-c", "true"]);
        assert!(said.auto_rollback.on_job_failure);
        assert!(!said.auto_rollback.on_validation_failure);
    }

    #[test]
    fn an_invalid_duration_is_unknown_instead_of_zero() {
        for text in ["10", "soon", "-5s", "\u{1b}[2J"] {
            assert!(duration(text).known().is_none(), "{text:?}");
        }
        for (text, millis) in [("0", 0), ("0s", 0), ("1.5h", 5_400_000), ("150ms", 150)] {
            let duration = duration(text);
            assert_eq!(
                duration.known(),
                Some(&Duration::from_millis(millis)),
                "{text}"
            );
        }
    }
}
