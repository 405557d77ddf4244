//! Reads the namespace's quotas, and how much of them one server pod uses.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::core::v1::{Container, PersistentVolumeClaim, Pod, ResourceQuota, ResourceRequirements},
    apimachinery::pkg::api::resource::Quantity,
};
use kube::ResourceExt;

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, quantity},
    },
    model::{
        kubernetes::room::{Limit, Quota, Room},
        names::PodName,
    },
    ports::{Clock, Freshness, PortError},
};

pub(in crate::k8s) type Amounts = BTreeMap<String, i64>;

impl<C: Clock + 'static> Kube<C> {
    /// Reads the namespace's remaining quota, and estimates how much of it one new pod would use.
    /// `like` names an existing pod to base the estimate on, so that the estimate includes anything
    /// that admission controllers add.
    pub(crate) async fn read_quota(&self, like: &PodName) -> Result<Room, PortError> {
        let (quotas, _) = self.list::<ResourceQuota>("resourcequotas", "").await?;
        if quotas.is_empty() {
            return Ok(Room::default());
        }
        let pods = self.pods(Freshness::Fresh).await?;
        let pod = pods.iter().find(|pod| pod.name_any() == like.as_str());
        let pod = pod.ok_or_else(|| PortError::NotFound(format!("pod {like}")))?;
        let (claims, _) = self
            .list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
            .await?;
        let mounted = claims.iter().filter(|claim| mounts(pod, &claim.name_any()));
        let mounted: Vec<&PersistentVolumeClaim> = mounted.map(AsRef::as_ref).collect();
        Ok(Room {
            quotas: quotas
                .iter()
                .map(|found| quota(found))
                .collect::<Result<_, _>>()?,
            each: each(pod, &mounted)?,
        })
    }
}

pub(in crate::k8s) fn mounts(pod: &Pod, claim: &str) -> bool {
    let volumes = pod
        .spec
        .iter()
        .flat_map(|spec| spec.volumes.iter().flatten());
    let mut claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
    claims.any(|mounted| mounted.claim_name == claim)
}

pub(in crate::k8s) fn thousandths(quantity: &Quantity) -> Result<i64, PortError> {
    quantity::thousandths(&quantity.0).ok_or_else(|| {
        PortError::other(format!("{:?} is not a valid quantity", clean(&quantity.0)))
    })
}

pub(in crate::k8s) fn quota(found: &ResourceQuota) -> Result<Quota, PortError> {
    let spec = found.spec.as_ref();
    let scoped = spec.is_some_and(|spec| {
        spec.scope_selector.is_some() || spec.scopes.as_ref().is_some_and(|all| !all.is_empty())
    });
    let status = found.status.as_ref();
    let hard = status.and_then(|status| status.hard.as_ref());
    let used = status.and_then(|status| status.used.as_ref());
    let limits = hard.into_iter().flatten().map(|(resource, hard)| {
        let none = Quantity("0".to_owned());
        let used = used.and_then(|used| used.get(resource)).unwrap_or(&none);
        Ok(Limit {
            resource: clean(resource),
            left: thousandths(hard)?.saturating_sub(thousandths(used)?),
            hard: clean(&hard.0),
            used: clean(&used.0),
        })
    });
    Ok(Quota {
        name: clean(&found.name_any()),
        scoped,
        limits: limits.collect::<Result<_, PortError>>()?,
    })
}

/// The quota usage of a pod and its claims, in thousandths.
pub(in crate::k8s) fn each(
    pod: &Pod,
    claims: &[&PersistentVolumeClaim],
) -> Result<Amounts, PortError> {
    let mut each = Amounts::new();
    let mut count = |name: &str, amount: i64| {
        let sum = each.entry(name.to_owned()).or_default();
        *sum = sum.saturating_add(amount);
    };
    count("pods", 1000);
    count("count/pods", 1000);
    for (resource, asked) in requests(pod)? {
        // In a quota, these legacy names without a prefix mean requests.
        if matches!(resource.as_str(), "cpu" | "memory" | "ephemeral-storage") {
            count(&resource, asked);
        }
        count(&format!("requests.{resource}"), asked);
    }
    for (resource, asked) in limits(pod)? {
        count(&format!("limits.{resource}"), asked);
    }
    for claim in claims {
        let spec = claim.spec.as_ref();
        let requests = spec
            .and_then(|spec| spec.resources.as_ref()?.requests.as_ref())
            .and_then(|requests| requests.get("storage"));
        let storage = requests.map(thousandths).transpose()?.unwrap_or_default();
        count("persistentvolumeclaims", 1000);
        count("count/persistentvolumeclaims", 1000);
        count("requests.storage", storage);
        if let Some(class) = spec.and_then(|spec| spec.storage_class_name.as_deref()) {
            let of_class = format!("{class}.storageclass.storage.k8s.io");
            count(&format!("{of_class}/persistentvolumeclaims"), 1000);
            count(&format!("{of_class}/requests.storage"), storage);
        }
    }
    Ok(each)
}

pub(in crate::k8s) fn requests(pod: &Pod) -> Result<Amounts, PortError> {
    let mut sum = effective(pod, |it| it.requests.as_ref())?;
    add(&mut sum, overhead(pod))?;
    Ok(sum)
}

fn limits(pod: &Pod) -> Result<Amounts, PortError> {
    let mut sum = effective(pod, |it| it.limits.as_ref())?;
    // A resource without a limit stays unlimited.
    let limited: Vec<_> = overhead(pod)
        .filter(|(it, _)| sum.contains_key(*it))
        .collect();
    add(&mut sum, limited)?;
    Ok(sum)
}

/// The resources that the pod's RuntimeClass adds.
fn overhead(pod: &Pod) -> impl Iterator<Item = (&String, &Quantity)> {
    pod.spec.iter().flat_map(|it| &it.overhead).flatten()
}

fn add<'a>(
    sum: &mut Amounts,
    amounts: impl IntoIterator<Item = (&'a String, &'a Quantity)>,
) -> Result<(), PortError> {
    for (resource, amount) in amounts {
        let total = sum.entry(resource.clone()).or_default();
        *total = total.saturating_add(thousandths(amount)?);
    }
    Ok(())
}

/// A pod's requests or limits without its overhead: the pod-level value, or else the highest sum
/// over the containers that run at the same time.
fn effective(
    pod: &Pod,
    select: fn(&ResourceRequirements) -> Option<&BTreeMap<String, Quantity>>,
) -> Result<Amounts, PortError> {
    let Some(spec) = &pod.spec else {
        return Ok(Amounts::new());
    };
    let include = |sum: &mut Amounts, container: &Container| {
        add(sum, container.resources.iter().filter_map(select).flatten())
    };
    let mut sum = Amounts::new();
    let mut during_init = Vec::new();
    for container in spec.init_containers.iter().flatten() {
        let mut running = sum.clone();
        include(&mut running, container)?;
        if container.restart_policy.as_deref() == Some("Always") {
            sum = running;
        } else {
            during_init.extend(running);
        }
    }
    for container in &spec.containers {
        include(&mut sum, container)?;
    }
    for (resource, amount) in during_init {
        let most = sum.entry(resource).or_default();
        *most = amount.max(*most);
    }
    for (resource, amount) in spec.resources.iter().filter_map(select).flatten() {
        sum.insert(resource.clone(), thousandths(amount)?);
    }
    Ok(sum)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn read<T: serde::de::DeserializeOwned>(value: Value) -> T {
        serde_json::from_value(value).expect("an object")
    }

    #[test]
    fn quota_usage_includes_the_containers_and_volumes_of_a_pod() {
        let pod: Pod = read(json!({ "spec": {
            "initContainers": [{ "name": "init", "resources": { "requests": { "cpu": "2", "memory": "16Mi" } } }],
            "containers": [
                { "name": "openbao", "resources": {
                    "requests": { "cpu": "500m", "memory": "256Mi" }, "limits": { "memory": "1Gi" } } },
                { "name": "agent", "resources": { "requests": { "cpu": "100m" } } },
            ],
        } }));
        let claim: PersistentVolumeClaim = read(json!({ "spec": {
            "storageClassName": "fast", "resources": { "requests": { "storage": "10Gi" } } } }));
        let each = each(&pod, &[&claim]).expect("amounts");
        let mib = 1_048_576_000;
        for (resource, expected) in [
            ("pods", 1000),
            ("requests.cpu", 2000),
            ("cpu", 2000),
            ("requests.memory", 256 * mib),
            ("limits.memory", 1024 * mib),
            ("persistentvolumeclaims", 1000),
            ("requests.storage", 10_240 * mib),
            (
                "fast.storageclass.storage.k8s.io/requests.storage",
                10_240 * mib,
            ),
        ] {
            assert_eq!(each.get(resource), Some(&expected), "{resource}");
        }
        assert_eq!(each.get("limits.cpu"), None);
    }

    #[test]
    fn the_remaining_quota_is_the_hard_limit_minus_usage() {
        let found: ResourceQuota = read(json!({
            "metadata": { "name": "compute" },
            "spec": { "scopes": ["NotTerminating"] },
            "status": { "hard": { "requests.cpu": "4", "pods": "5" }, "used": { "requests.cpu": "3500m" } },
        }));
        let quota = quota(&found).expect("a quota");
        assert!(quota.scoped);
        let left: Vec<(&str, i64)> = quota
            .limits
            .iter()
            .map(|limit| (limit.resource.as_str(), limit.left))
            .collect();
        assert_eq!(left, [("pods", 5000), ("requests.cpu", 500)]);
        let odd: ResourceQuota = read(json!({ "status": { "hard": { "pods": "many" } } }));
        assert!(super::quota(&odd).is_err());
    }

    #[test]
    fn overhead_sidecars_and_pod_level_resources_count_towards_the_quota() {
        let cpu = |it: &str| json!({ "requests": { "cpu": it } });
        let pod: Pod = read(json!({ "spec": {
        "overhead": { "cpu": "250m", "memory": "1" },
        "resources": { "limits": { "memory": "8" } },
        "initContainers": [
            { "name": "proxy", "restartPolicy": "Always", "resources": cpu("100m") },
            { "name": "init", "resources": cpu("2") },
        ],
        "containers": [{ "name": "openbao", "resources": cpu("1") }],
    } }));
        let each = each(&pod, &[]).expect("amounts");
        assert_eq!((each["requests.cpu"], each["limits.memory"]), (2350, 9000));
        assert_eq!(each.get("limits.cpu"), None);
    }
}
