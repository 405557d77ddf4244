//! Parses a StatefulSet and its pods into the model.

use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{Container, Pod},
    },
    apimachinery::pkg::util::intstr::IntOrString,
};
use kube::ResourceExt;
use serde_json::Value;

use super::{liveness::spares_sealed, pods};
use crate::{
    k8s::{
        client::wire::MANAGER,
        names::{
            CONTAINER, MAINTENANCE, MAINTENANCE_OURS, NO_UID, OPERATOR_HOLDS, RENDERED_GENERATION,
            RENDERED_IMAGE, RENDERED_VERSION, REQUESTED_IMAGE, SAVED_STRATEGY, TEMPLATE_HASH,
            UPGRADE_ATTEMPT, is_name,
        },
    },
    model::{
        blue_green::green::CONFIG_HASH,
        cluster::Cluster,
        kubernetes::{
            retention::{ClaimPolicy, ClaimRetention},
            workload::{Rendered, UpdateStrategy, Workload},
        },
        names::{Pool, ResourceVersion},
        text::sanitize::sanitized,
    },
    ports::PortError,
};

/// The name of the voters' or the read replicas' StatefulSet. After a blue/green upgrade, the
/// voters' name keeps a revision suffix (`docs/facts/operator.md` P1).
pub(crate) fn name(cluster: &Cluster, pool: Pool) -> String {
    let base = &cluster.reference.name;
    match (pool, cluster.blue_revision()) {
        (Pool::Voters, None) => base.clone(),
        (Pool::Voters, Some(revision)) => revision.statefulset(base),
        (Pool::ReadReplicas, _) => format!("{base}-read"),
    }
}

/// Returns true if an object belongs to this cluster. Checks the object's owner reference to an
/// OpenBaoCluster or, if there is none, its cluster label. Names are ambiguous: the StatefulSet
/// `prod-read` can hold the read replicas of `prod`, or the voters of a cluster named `prod-read`.
///
/// For a Helm chart cluster, only its own StatefulSet matches.
pub(crate) fn belongs(object: &impl ResourceExt, cluster: &Cluster) -> bool {
    if cluster.chart().is_some() {
        return object.uid().as_ref() == Some(&cluster.uid);
    }
    let owner = object
        .owner_references()
        .iter()
        .find(|owner| owner.kind == "OpenBaoCluster");
    match owner {
        Some(owner) if cluster.uid == NO_UID => owner.name == cluster.reference.name,
        Some(owner) => owner.uid == cluster.uid,
        None => object.labels().get("openbao.org/cluster") == Some(&cluster.reference.name),
    }
}

/// The image of the container `openbao` in the template.
pub(crate) fn image(set: &StatefulSet) -> Option<String> {
    Some(sanitized(server(set)?.image.as_deref()?, LONGEST))
}

/// The container `openbao` of the template.
pub(crate) fn server(set: &StatefulSet) -> Option<&Container> {
    let template = set.spec.template.spec.as_ref()?;
    let mut containers = template.containers.iter();
    containers.find(|container| container.name == CONTAINER)
}

/// The maximum length of a string that is kept in full, in characters.
const LONGEST: usize = 400;
/// The maximum number of replicas that baoctl accepts, because it inspects every pod each time it
/// checks the cluster. No Raft cluster has nearly this many.
const MOST_REPLICAS: u32 = 1000;

/// Parses a StatefulSet. `pods` may include pods of other owners.
pub(crate) fn parse<'a>(
    set: &StatefulSet,
    pods: impl IntoIterator<Item = &'a Pod>,
) -> Result<Workload, PortError> {
    let name = set.name_any();
    // Validate the name, because it is used in URLs.
    if !is_name(&name) {
        return Err(PortError::other(
            "the API server returned a statefulset with an invalid name",
        ));
    }
    let missing = |field: &str| PortError::other(format!("statefulset {name} has no {field}"));
    let uid = set.uid().ok_or_else(|| missing("uid"))?;
    let spec = &set.spec;
    let replicas = spec
        .replicas
        .and_then(|count| u32::try_from(count).ok())
        .unwrap_or(1);
    if replicas > MOST_REPLICAS {
        return Err(PortError::other(format!(
            "statefulset {name} has {replicas} replicas, but baoctl supports at most \
             {MOST_REPLICAS}"
        )));
    }
    // Reject unknown strategies: Kubernetes 1.37 added one that replaces all pods at once.
    let kind = spec.update_strategy.as_ref();
    let kind = kind.and_then(|strategy| strategy.type_.as_deref());
    if let Some(kind) = kind.filter(|kind| !matches!(*kind, "RollingUpdate" | "OnDelete")) {
        return Err(PortError::other(format!(
            "statefulset {name} has the unsupported update strategy {}",
            sanitized(kind, LONGEST)
        )));
    }
    let status = set.status.as_ref();
    let template = spec.template.spec.as_ref();
    let mut pods: Vec<_> = pods
        .into_iter()
        .filter_map(|pod| {
            let mut parsed = pods::parse(pod, &name, &uid, &spec.selector)?;
            parsed.lacks_claim = lacks_claim(set, pod);
            Some(parsed)
        })
        .collect();
    pods.sort_by_key(|pod| pod.ordinal);
    Ok(Workload {
        resource_version: ResourceVersion(
            set.resource_version()
                .map(|version| sanitized(&version, LONGEST))
                .ok_or_else(|| missing("resourceVersion"))?,
        ),
        generation: set.metadata.generation.unwrap_or_default(),
        observed_generation: status
            .and_then(|status| status.observed_generation)
            .unwrap_or_default(),
        replicas,
        strategy: strategy(spec.update_strategy.as_ref()),
        ordered_ready: spec.pod_management_policy.as_deref() != Some("Parallel"),
        retention: (spec.persistent_volume_claim_retention_policy.as_ref()).map_or_default(
            |policy| ClaimRetention {
                when_scaled: ClaimPolicy::parse(policy.when_scaled.as_deref()),
                when_deleted: ClaimPolicy::parse(policy.when_deleted.as_deref()),
            },
        ),
        image: image(set),
        current_revision: status
            .and_then(|status| status.current_revision.as_deref())
            .map_or_default(|revision| sanitized(revision, LONGEST)),
        update_revision: status
            .and_then(|status| status.update_revision.as_deref())
            .map_or_default(|revision| sanitized(revision, LONGEST)),
        template_by: template_by(set),
        is_managed_by_baoctl: is_managed_by_baoctl(set),
        grace_seconds: template
            .and_then(|template| template.termination_grace_period_seconds)
            .unwrap_or(30),
        min_ready_seconds: spec
            .min_ready_seconds
            .and_then(|seconds| u32::try_from(seconds).ok())
            .unwrap_or_default(),
        spares_sealed: spares_sealed(server(set)),
        config_hash: config_hash(set),
        rendered: parse_rendered(set),
        operator_hold: OPERATOR_HOLDS
            .iter()
            .any(|key| set.annotations().contains_key(*key)),
        startup_seconds: server(set).and_then(startup_seconds).unwrap_or_default(),
        probe_seconds: server(set).map_or(0, probe_seconds),
        maintenance_ours: set.annotations().contains_key(MAINTENANCE_OURS),
        maintenance: set
            .annotations()
            .get(MAINTENANCE)
            .is_some_and(|value| value == "true"),
        uid: sanitized(&uid, LONGEST),
        name,
        pods,
        warnings: Vec::new(),
    })
}

/// A chart cluster's hold does not count, because a run takes this as a sign that it has set the image.
fn is_managed_by_baoctl(set: &StatefulSet) -> bool {
    let is_held = set.annotations().contains_key(SAVED_STRATEGY);
    set.managed_fields().iter().any(|entry| {
        let template = entry
            .fields_v1
            .as_ref()
            .and_then(|it| it.0.pointer("/f:spec/f:template"));
        entry.manager.as_deref() == Some(MANAGER) && (!is_held || template.is_some())
    })
}

pub(in crate::k8s) fn has_claim(pod: &Pod, template: &str) -> bool {
    let volumes = pod.spec.as_ref().and_then(|it| it.volumes.as_ref());
    volumes.is_none_or(|all| {
        all.iter()
            .any(|it| it.name == template && it.persistent_volume_claim.is_some())
    })
}

fn lacks_claim(set: &StatefulSet, pod: &Pod) -> bool {
    (set.spec.volume_claim_templates.iter().flatten()).any(|it| !has_claim(pod, &it.name_any()))
}

fn config_hash(set: &StatefulSet) -> Option<String> {
    let template = set.spec.template.metadata.as_ref()?;
    Some(sanitized(
        template.annotations.as_ref()?.get(CONFIG_HASH)?,
        LONGEST,
    ))
}

fn parse_rendered(set: &StatefulSet) -> Option<Rendered> {
    let annotations = set.annotations();
    let generation = annotations.get(RENDERED_GENERATION);
    Some(Rendered {
        image: sanitized(annotations.get(RENDERED_IMAGE)?, LONGEST),
        generation: generation
            .and_then(|it| it.parse().ok())
            .unwrap_or_default(),
        is_deferred: (annotations.get(TEMPLATE_HASH)).is_some_and(|it| it.starts_with("deferred:")),
        version: annotations
            .get(RENDERED_VERSION)
            .map(|it| sanitized(it, LONGEST)),
        requested_image: annotations
            .get(REQUESTED_IMAGE)
            .map(|it| sanitized(it, LONGEST)),
        is_for_upgrade: annotations.contains_key(UPGRADE_ATTEMPT),
    })
}

fn startup_seconds(server: &Container) -> Option<u32> {
    let probe = server.startup_probe.as_ref()?;
    let failures = probe.failure_threshold.unwrap_or(3);
    let probing = failures.saturating_mul(probe.period_seconds.unwrap_or(10));
    let delay = probe.initial_delay_seconds.unwrap_or_default();
    probing.saturating_add(delay).try_into().ok()
}

/// The kubelet runs each probe periodically, and ignores it until its initial delay has passed.
fn probe_seconds(server: &Container) -> u32 {
    let probes = server.startup_probe.iter().chain(&server.readiness_probe);
    let delays = probes.map(|it| {
        let half_period = it.period_seconds.unwrap_or(10) / 2;
        it.initial_delay_seconds
            .unwrap_or_default()
            .saturating_add(half_period)
    });
    delays
        .max()
        .and_then(|it| it.try_into().ok())
        .unwrap_or_default()
}

/// The field manager, other than baoctl, that last changed the pod template, with the fields that
/// it owns. This shows what made the pods outdated, such as a reloader or `kubectl rollout
/// restart`.
fn template_by(set: &StatefulSet) -> Option<String> {
    let entries = set.metadata.managed_fields.iter().flatten();
    let written = entries.filter_map(|entry| {
        let manager = entry.manager.as_deref().filter(|name| *name != MANAGER)?;
        let fields = entry.fields_v1.as_ref()?.0.pointer("/f:spec/f:template")?;
        Some((entry.time.as_ref().map(|time| time.0), manager, fields))
    });
    let (_, manager, fields) = written.max_by_key(|(time, ..)| *time)?;
    let mut paths = Vec::new();
    leaves(fields, "", &mut paths);
    let more = if paths.len() > SHOWN { ", …" } else { "" };
    paths.truncate(SHOWN);
    let text = format!("{manager} ({}{more})", paths.join(", "));
    Some(sanitized(&text, LONGEST))
}

/// How many of a manager's fields are shown.
const SHOWN: usize = 3;

/// Collects the paths of the leaf fields in a `FieldsV1` set. This runs whenever a StatefulSet is
/// parsed, so it stops early, at `SHOWN + 1` paths. The extra path tells the caller that there are
/// more than it shows.
fn leaves(fields: &Value, path: &str, found: &mut Vec<String>) {
    let below = fields.as_object().into_iter().flatten();
    let mut any = false;
    for (key, field) in below.filter(|(key, _)| *key != ".") {
        any = true;
        if found.len() > SHOWN {
            return;
        }
        let name = key.split_once(':').map_or(key.as_str(), |(_, name)| name);
        let dot = if path.is_empty() { "" } else { "." };
        leaves(field, &format!("{path}{dot}{name}"), found);
    }
    if !any && !path.is_empty() {
        found.push(path.to_owned());
    }
}

/// Parses the update strategy. Outside an upgrade, the operator sets only the type, which means
/// partition 0 (P3).
fn strategy(
    strategy: Option<&k8s_openapi::api::apps::v1::StatefulSetUpdateStrategy>,
) -> UpdateStrategy {
    let kind = strategy.and_then(|strategy| strategy.type_.as_deref());
    if kind == Some("OnDelete") {
        return UpdateStrategy::OnDelete;
    }
    let rolling = strategy.and_then(|strategy| strategy.rolling_update.as_ref());
    UpdateStrategy::RollingUpdate {
        partition: rolling
            .and_then(|rolling| rolling.partition)
            .and_then(|partition| u32::try_from(partition).ok())
            .unwrap_or_default(),
        max_unavailable_above_one: rolling
            .and_then(|rolling| rolling.max_unavailable.as_ref())
            // A percentage can amount to more than one pod, so treat every value except the integer
            // 1 as above one.
            .is_some_and(|most| *most != IntOrString::Int(1)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn set(name: &str, replicas: i32) -> Result<Workload, PortError> {
        let set = json!({
            "metadata": { "name": name, "uid": "1", "resourceVersion": "1" },
            "spec": { "replicas": replicas, "serviceName": "prod", "selector": {},
                "template": { "spec": { "containers": [] } } },
        });
        parse(&serde_json::from_value(set).expect("a set"), [])
    }

    #[test]
    fn an_excessive_replica_count_is_rejected() {
        assert_eq!(set("prod", 1000).expect("a workload").replicas, 1000);
        let error = set("prod", i32::MAX).expect_err("too many").to_string();
        assert!(error.contains("2147483647 replicas"), "{error}");
    }

    #[test]
    fn an_unknown_update_strategy_is_rejected() {
        let with = |kind: &str| {
            let set = json!({
                "metadata": { "name": "prod", "uid": "1", "resourceVersion": "1" },
                "spec": { "serviceName": "prod", "selector": {}, "updateStrategy": { "type": kind },
                    "template": { "spec": { "containers": [] } } },
            });
            parse(&serde_json::from_value(set).expect("a set"), [])
        };
        assert!(with("OnDelete").is_ok());
        let error = with("Recreate").expect_err("another").to_string();
        assert!(error.contains("Recreate"), "{error}");
    }

    #[test]
    fn the_last_other_manager_of_the_template_is_reported_with_its_fields() {
        let entry = |manager: &str, minute: u32, template: Value| {
            json!({ "manager": manager, "operation": "Update", "time": format!("2026-11-23T10:{minute:02}:00Z"),
                "fieldsV1": { "f:spec": { "f:template": template } } })
        };
        let restarted = json!({ "f:metadata": { "f:annotations": {
            ".": {}, "f:kubectl.kubernetes.io/restartedAt": {} } } });
        let image = json!({ "f:spec": { "f:containers": { "k:{\"name\":\"openbao\"}": { "f:image": {} } } } });
        let set = json!({
            "metadata": { "name": "prod", "managedFields": [
                entry("openbao-operator", 1, image.clone()), entry("kubectl-rollout", 3, restarted),
                entry(MANAGER, 5, image) ] },
            "spec": { "serviceName": "prod", "selector": {}, "template": {} },
        });
        let set = serde_json::from_value(set).expect("a set");
        assert_eq!(
            template_by(&set).as_deref(),
            Some("kubectl-rollout (metadata.annotations.kubectl.kubernetes.io/restartedAt)")
        );
    }

    #[test]
    fn a_name_with_path_traversal_is_rejected() {
        assert!(set("prod/../../secrets", 3).is_err());
    }
}
