//! Parses a raw `OpenBaoCluster` into the model.

use jiff::Timestamp;
use kube::core::DynamicObject;
use serde_json::Value;

use super::{blue_green, references, role_bindings};
use crate::{
    k8s::{
        client::{
            errors::clean,
            fields::{LONGEST, at, flag, number, raw, text, time},
        },
        names::PAUSE_REQUESTED,
        run_record,
        workload::ownership,
    },
    model::{
        cluster::{Cluster, ClusterSpec, Manager},
        fact::Fact,
        names::{ClusterRef, ResourceVersion},
        operation_lock::OperationLock,
        operator::{
            OperatorCluster, OwnershipMarks,
            profile::OperatorProfile,
            spec::{ImageFailurePolicy, OperatorSpec},
            status::{
                Backup, Condition, ControllerError, OperatorStatus, UpgradeInputs, UpgradeStatus,
            },
        },
        run::{pause::PauseRequest, record::RunRecord},
        text::sanitize::sanitized,
    },
    ports::PortError,
};

/// Parses an OpenBaoCluster. Operator releases have renamed some fields, so those are looked up
/// under each of their names.
pub(crate) fn parse(
    object: &DynamicObject,
    profile: OperatorProfile,
) -> Result<Cluster, PortError> {
    let missing = |field: &str| PortError::other(format!("the OpenBaoCluster has no {field}"));
    let meta = &object.metadata;
    let spec = object.data.get("spec").ok_or_else(|| missing("spec"))?;
    let null = Value::Null;
    let status = object.data.get("status").unwrap_or(&null);
    let known = |text: &Option<String>, field| {
        let text = text.as_ref().ok_or_else(|| missing(field))?;
        Ok::<_, PortError>(sanitized(text, LONGEST))
    };

    let annotation = |key: &str| meta.annotations.as_ref().and_then(|all| all.get(key));
    Ok(Cluster {
        reference: ClusterRef {
            namespace: known(&meta.namespace, "namespace")?,
            name: known(&meta.name, "name")?,
        },
        uid: known(&meta.uid, "uid")?,
        resource_version: ResourceVersion(known(&meta.resource_version, "resourceVersion")?),
        generation: meta.generation.unwrap_or_default(),

        created: meta.creation_timestamp.as_ref().map(|it| it.0),
        spec: parse_declared(spec).ok_or_else(|| missing("spec.version"))?,
        current_version: text(status, "/currentVersion"),
        run: annotation(RunRecord::ANNOTATION)
            .map_or(Fact::Known(None), |text| run_record::parse(text)),
        pause_requested: annotation(PAUSE_REQUESTED).map(|text| pause_of(text)),
        manager: Manager::Operator(Box::new(OperatorCluster {
            profile,
            spec: parse_spec(spec, object, profile),
            status: parse_status(status)?,
            deleting: meta.deletion_timestamp.is_some(),
            unpaused_by: ownership::unpaused_by(object),
            ownership_marks: OwnershipMarks {
                restore_hold: annotation("openbao.org/restore-hold").map(|text| clean(text)),
                restore_origin: annotation("openbao.org/restore-origin").map(|text| clean(text)),
                claimed: meta
                    .labels
                    .as_ref()
                    .and_then(|all| all.get("openbao.org/ownership-mode"))
                    .is_some_and(|mode| mode == "ClaimManaged"),
                reconciles_policies: flag(spec, "/reconcilePolicies").unwrap_or_default(),
            },

            version_owners: ownership::version_owners(object),
            foreign_managers: ownership::foreign(object),
        })),
    })
}

fn parse_declared(spec: &Value) -> Option<ClusterSpec> {
    Some(ClusterSpec {
        version: text(spec, "/version")?,
        image: text(spec, "/image"),
        replicas: number(spec, "/replicas").unwrap_or(3),
        read_replicas: number(spec, "/readReplicas/replicas").unwrap_or_default(),
        plain_http: flag(spec, "/tls/enabled") == Some(false)
            || flag(spec, "/configuration/listener/tlsDisable") == Some(true),
    })
}

fn parse_spec(spec: &Value, object: &DynamicObject, profile: OperatorProfile) -> OperatorSpec {
    let name = object.metadata.name.as_deref().unwrap_or_default();
    OperatorSpec {
        paused: flag(spec, "/paused"),
        profile: text(spec, "/profile"),
        acme_domain: (text(spec, "/tls/mode").as_deref() == Some("ACME"))
            .then(|| text(spec, "/tls/acme/domains/0").or_else(|| text(spec, "/tls/acme/domain")))
            .flatten(),
        proxy_protocol: text(spec, "/configuration/listener/proxyProtocolBehavior"),
        blue_green: text(spec, "/upgrade/strategy").as_deref() == Some("BlueGreen"),
        blue_green_spec: blue_green::spec(at(spec, "/upgrade/blueGreen").unwrap_or(&Value::Null)),
        pre_upgrade_snapshot: flag(spec, "/upgrade/preUpgradeSnapshot").unwrap_or_default(),
        retry_request: text(spec, "/upgrade/requests/retry"),
        backup_schedule: text(spec, "/backup/schedule"),
        executor_image: text(spec, "/upgrade/image")
            .or_else(|| text(spec, "/upgrade/executorImage")),
        jwt_role: text(spec, "/upgrade/jwtAuthRole")
            .unwrap_or_else(|| profile.default_role().to_owned()),
        role_bindings: role_bindings::of(object, profile),
        unseal: text(spec, "/unseal/type").unwrap_or_else(|| "static".to_owned()),
        verifies_images: is_verifying(spec, "/imageVerification"),
        job_image_policy: is_verifying(spec, JOB_VERIFICATION)
            .then(|| parse_failure_policy(spec, JOB_VERIFICATION)),
        references: references::of(spec, name),
    }
}

const JOB_VERIFICATION: &str = "/operatorImageVerification";

fn is_verifying(spec: &Value, section: &str) -> bool {
    match at(spec, section) {
        Some(section) => flag(section, "/enabled").unwrap_or_default(),
        None => text(spec, "/profile").as_deref() == Some("Hardened"),
    }
}

fn parse_failure_policy(spec: &Value, section: &str) -> ImageFailurePolicy {
    match text(spec, &format!("{section}/failurePolicy")).as_deref() {
        Some("Warn") => ImageFailurePolicy::Warn,
        _ => ImageFailurePolicy::Block,
    }
}

pub(crate) fn image_failure_policy(object: &DynamicObject) -> ImageFailurePolicy {
    parse_failure_policy(&object.data["spec"], "/imageVerification")
}

fn parse_status(status: &Value) -> Result<OperatorStatus, PortError> {
    let break_glass = flag(status, "/breakGlass/active").unwrap_or_default()
        && text(status, "/breakGlass/acknowledgedAt").is_none();
    Ok(OperatorStatus {
        phase: text(status, "/phase"),
        initialized: flag(status, "/initialized").unwrap_or_default(),
        active_leader: text(status, "/activeLeader"),
        upgrade: status.get("upgrade").and_then(parse_upgrade),
        operation_lock: status.get("operationLock").and_then(parse_lock),
        backup: status.get("backup").and_then(parse_backup),
        break_glass,
        blue_green: blue_green::status(status)?,
        accepted_strategy: text(status, "/acceptedUpgradeStrategy"),
        admin_ops_error: last_error(status, "adminOps"),
        workload_error: last_error(status, "workload"),
        conditions: status
            .get("conditions")
            .and_then(Value::as_array)
            .map_or_default(|all| all.iter().filter_map(parse_condition).collect()),
    })
}

fn parse_upgrade(upgrade: &Value) -> Option<UpgradeStatus> {
    if !upgrade.is_object() {
        return None;
    }
    Some(UpgradeStatus {
        target_version: text(upgrade, "/targetVersion").unwrap_or_default(),
        from_version: text(upgrade, "/fromVersion").unwrap_or_default(),
        started_at: time(upgrade, "/startedAt"),
        current_partition: number(upgrade, "/currentPartition").unwrap_or_default(),
        completed_pods: upgrade
            .get("completedPods")
            .and_then(Value::as_array)
            .map_or_default(|pods| {
                pods.iter()
                    .filter_map(|pod| u32::try_from(pod.as_u64()?).ok())
                    .collect()
            }),
        failure_reason: text(upgrade, "/failure/reason")
            .or_else(|| text(upgrade, "/lastErrorReason")),
        failure_message: raw(upgrade, "/failure/message")
            .or_else(|| raw(upgrade, "/lastErrorMessage"))
            .map(clean),
        inputs: upgrade.get("inputs").map(|it| UpgradeInputs {
            image: text(it, "/image"),
            readiness_seconds: it["readinessSeconds"].as_i64().unwrap_or_default(),
        }),
    })
}

fn parse_backup(backup: &Value) -> Option<Backup> {
    Some(Backup {
        at: time(backup, "/lastBackupTime")?,
        bytes: backup.get("lastBackupSize").and_then(Value::as_u64),
        failures: number(backup, "/consecutiveFailures").unwrap_or_default(),
        failed: raw(backup, "/lastFailureReason").map(clean),
    })
}

fn parse_lock(lock: &Value) -> Option<OperationLock> {
    Some(OperationLock {
        operation: text(lock, "/operation")?,
        holder: text(lock, "/holder").unwrap_or_default(),
        message: raw(lock, "/message").map(clean),
        renewed_at: time(lock, "/renewedAt").or_else(|| time(lock, "/acquiredAt")),
    })
}

fn parse_condition(condition: &Value) -> Option<Condition> {
    Some(Condition {
        kind: text(condition, "/type")?,
        status: text(condition, "/status")?,
        reason: text(condition, "/reason").unwrap_or_default(),
        message: raw(condition, "/message").map_or_default(clean),
        observed_generation: condition.get("observedGeneration").and_then(Value::as_i64),
    })
}

fn last_error(status: &Value, plane: &str) -> Option<ControllerError> {
    let error = status.get(plane)?.get("lastError")?;
    if !error.is_object() {
        return None;
    }
    Some(ControllerError {
        reason: clean(raw(error, "/reason").unwrap_or(ControllerError::UNNAMED)),
        message: raw(error, "/message").map_or_default(clean),
    })
}

/// Parses a pause request. An unreadable request is still honoured, because stopping is safe.
pub(crate) fn pause_of(text: &str) -> PauseRequest {
    match serde_json::from_str::<PauseRequest>(text) {
        Ok(request) => PauseRequest {
            by: clean(&request.by),
            reason: request.reason.as_deref().map(clean),
            ..request
        },
        Err(_) => PauseRequest {
            by: "unknown".to_owned(),
            at: Timestamp::UNIX_EPOCH,
            reason: Some(clean(text)),
            paused_before: None,
        },
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn cluster(status: &Value, annotations: &Value) -> Result<Cluster, PortError> {
        let object = json!({
            "apiVersion": "openbao.org/v1alpha1", "kind": "OpenBaoCluster",
            "metadata": { "name": "prod", "namespace": "vault", "uid": "1",
                "resourceVersion": "1", "annotations": annotations },
            "spec": { "version": "2.6.2" },
            "status": status,
        });
        parse(
            &serde_json::from_value(object).expect("an object"),
            OperatorProfile::default(),
        )
    }

    #[test]
    fn a_revision_that_is_not_valid_in_an_object_name_is_rejected() {
        let revision = |text: &str| {
            cluster(
                &json!({ "blueGreen": { "blueRevision": text } }),
                &json!({}),
            )
        };
        let found = revision("abc").expect("a cluster");
        assert_eq!(found.config_map(), "prod-config-abc");
        for text in ["x/../../../secrets/a", "x?dryRun=All", "A", "x\n"] {
            assert!(revision(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn status_and_annotation_text_is_sanitized_and_truncated() {
        let found = cluster(
            &json!({ "phase": "\u{1b}[2J", "activeLeader": "x".repeat(9000),
                "conditions": [{ "type": "A", "status": "True", "message": "a\nb" }] }),
            &json!({
                RunRecord::ANNOTATION: format!("{{\"v\":1,\"id\":\"1\",\"order\":\"\\u001b{}\"}}", "x".repeat(9000)),
                PAUSE_REQUESTED: "{\"by\":\"\\u001bjane\",\"at\":\"2026-11-23T10:00:00Z\"}",
            }),
        )
        .expect("a cluster");
        assert_eq!(
            found
                .operator()
                .expect("an operator")
                .status
                .phase
                .as_deref(),
            Some("\u{fffd}[2J")
        );
        let leader = found
            .operator()
            .expect("an operator")
            .status
            .active_leader
            .clone()
            .expect("a text");
        assert_eq!(leader.chars().count(), LONGEST);
        assert_eq!(
            found.operator().expect("an operator").status.conditions[0].message,
            "a b"
        );
        let why = found.run.unknown().expect("no record");
        assert!(
            why.chars().count() < 500 && !why.contains('\u{1b}'),
            "{why}"
        );
        assert_eq!(found.pause_requested.expect("a request").by, "jane");
    }

    #[test]
    fn the_backup_status_and_restore_annotations_are_parsed() {
        let found = cluster(
            &json!({ "backup": {
                "lastBackupTime": "2026-11-23T03:00:00Z", "lastBackupSize": 1_048_576,
                "consecutiveFailures": 2, "lastFailureReason": "upload\nfailed",
            } }),
            &json!({ "openbao.org/restore-hold": "vault/r1" }),
        )
        .expect("a cluster");
        let backup = found
            .operator()
            .expect("an operator")
            .status
            .backup
            .clone()
            .expect("a backup");
        assert_eq!(backup.at.to_string(), "2026-11-23T03:00:00Z");
        assert_eq!((backup.bytes, backup.failures), (Some(1_048_576), 2));
        assert!(backup.failed.is_some_and(|why| !why.contains('\n')));
        let marks = &found.operator().expect("an operator").ownership_marks;
        assert_eq!(marks.restore_hold.as_deref(), Some("vault/r1"));
        assert_eq!(
            (marks.restore_origin.as_ref(), marks.claimed),
            (None, false)
        );
    }
}
