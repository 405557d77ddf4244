//! Parses a pod into the model.

use super::containers::{last_exit, long_running};
use jiff::Timestamp;
use k8s_openapi::{
    api::core::v1::{
        Container, ContainerState as State, ContainerStatus, Pod, PodCondition, PodStatus,
    },
    apimachinery::pkg::apis::meta::v1::LabelSelector,
};
use kube::{
    ResourceExt,
    core::{Selector, SelectorExt},
};

use crate::{
    k8s::{
        client::errors::{capped, clean},
        names::CONTAINER,
    },
    model::{
        kubernetes::{
            other_container::{ContainerKind, OtherContainer},
            workload::{self, ContainerState, Disruption},
        },
        names::{PodName, PodRef},
        text::sanitize::sanitized,
    },
};

/// The maximum length of a string that is kept in full, in characters.
const LONGEST: usize = 400;
/// The scheduler lists a reason for each group of nodes, and the rules need all of them.
const LONGEST_OF_SCHEDULER: usize = 16_000;

/// Parses the pod. Returns `None` if it does not belong to this StatefulSet.
pub(crate) fn parse(
    pod: &Pod,
    set: &str,
    set_uid: &str,
    selector: &LabelSelector,
) -> Option<workload::Pod> {
    if !is_owned(pod, set_uid) && !is_adoptable(pod, selector) {
        return None;
    }
    let name = pod.name_any();
    let ordinal = name.strip_prefix(set)?.strip_prefix('-')?.parse().ok()?;
    // Reject a name such as `prod-01`. Its suffix parses as an ordinal, but the StatefulSet
    // controller never creates such a name.
    if PodName::of(set, ordinal).as_str() != name {
        return None;
    }
    parse_as(pod, ordinal)
}

/// The kubelet first sets the condition together with the start time, which can be long after the creation.
/// If it has not changed since, the pod has never been Ready. Both times come from the node's clock.
fn ready_since(pod: &Pod) -> Option<Timestamp> {
    let status = pod.status.as_ref();
    let ready = condition(status, "Ready")?;
    let changed = ready.last_transition_time.as_ref()?.0;
    let started = status.and_then(|it| it.start_time.as_ref());
    let is_first = started.is_some_and(|it| changed.duration_since(it.0).as_secs() <= 1);
    match pod.creation_timestamp() {
        Some(created) if is_first && ready.status != "True" => Some(created.0),
        _ => Some(changed),
    }
}

/// Parses a pod regardless of its owner.
pub(crate) fn parse_as(pod: &Pod, ordinal: u32) -> Option<workload::Pod> {
    let text = |text: &String| sanitized(text, LONGEST);
    let status = pod.status.as_ref();
    let ready = condition(status, "Ready");
    let container = status
        .and_then(|status| status.container_statuses.as_ref())
        .and_then(|all| all.iter().find(|container| container.name == CONTAINER));
    let mut containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let server = containers.find(|container| container.name == CONTAINER);
    Some(workload::Pod {
        ordinal,
        revision: pod
            .labels()
            .get("controller-revision-hash")
            .map_or_default(text),
        created: pod.creation_timestamp().map(|time| time.0),
        terminating: pod.metadata.deletion_timestamp.is_some(),
        ready: ready.is_some_and(|ready| ready.status == "True"),
        ready_since: ready_since(pod),
        unschedulable: condition(status, "PodScheduled")
            .filter(|scheduled| scheduled.status == "False")
            .map(|it| {
                capped(
                    it.message.as_deref().unwrap_or("no reason given"),
                    LONGEST_OF_SCHEDULER,
                )
            }),
        image: server.and_then(|server| server.image.as_ref()).map(text),
        labels: pod.labels().clone().into(),
        plain_http: server.is_some_and(is_plain),
        has_remote_client: server.is_some_and(has_remote_client),
        exits: long_running(pod)
            .filter_map(|it| last_exit(it, pod))
            .collect(),
        needs_own_node: needs_own_node(pod),
        lacks_claim: false,
        has_sidecar: long_running(pod).count() > 1,
        container: container
            .and_then(|container| container.state.as_ref())
            .map_or(ContainerState::Absent, container_state),
        container_ready: container.is_some_and(|container| container.ready),
        restarts: container.map_or_default(restarts),
        other_containers: other_containers(pod),
        unmet_gates: unmet_gates(pod),
        disruption: condition(status, "DisruptionTarget")
            .filter(|disrupted| disrupted.status == "True")
            .map(|disrupted| Disruption {
                reason: clean(disrupted.reason.as_deref().unwrap_or_default()),
                message: clean(disrupted.message.as_deref().unwrap_or_default()),
            }),
        finalizers: pod.finalizers().iter().map(text).collect(),
        warnings: Vec::new(),
        node: pod
            .spec
            .as_ref()
            .and_then(|spec| spec.node_name.as_ref())
            .map(text),
        ip: status.and_then(|status| status.pod_ip.as_ref()).map(text),
        pod: PodRef {
            uid: pod.uid().as_ref().map(text)?,
            name: PodName(pod.name_any()),
        },
    })
}

/// Whether a required anti-affinity of the pod selects the pod itself.
fn needs_own_node(pod: &Pod) -> bool {
    let affinity = pod.spec.iter().flat_map(|it| &it.affinity);
    let terms = affinity
        .flat_map(|it| &it.pod_anti_affinity)
        .flat_map(|it| &it.required_during_scheduling_ignored_during_execution)
        .flatten();
    let mut selectors = terms.filter_map(|it| Selector::try_from(it.label_selector.clone()?).ok());
    selectors.any(|it| it.matches(pod.labels()))
}

/// Whether the StatefulSet owns the pod. Labels are not enough, because the pods of the operator's
/// upgrade Jobs have the same labels (`docs/facts/operator.md` P29).
fn is_owned(pod: &Pod, set_uid: &str) -> bool {
    let mut owners = pod.owner_references().iter();
    owners.any(|owner| owner.uid == set_uid)
}

/// Returns true if the StatefulSet will adopt this pod, because the pod has no controller and
/// matches the selector. The pod keeps running while it waits for adoption, so it must not count as
/// missing (`docs/facts/kubernetes.md` K25).
fn is_adoptable(pod: &Pod, selector: &LabelSelector) -> bool {
    let mut owners = pod.owner_references().iter();
    let mut labels = selector.match_labels.iter().flatten();
    selector.match_labels.is_some()
        && selector.match_expressions.is_none()
        && !owners.any(|owner| owner.controller == Some(true))
        && labels.all(|(key, value)| pod.labels().get(key) == Some(value))
}

fn restarts(container: &ContainerStatus) -> u32 {
    u32::try_from(container.restart_count).unwrap_or_default()
}

/// Returns the unhealthy containers other than OpenBao's: init containers that have not succeeded,
/// and other containers that are not ready. An init container with `restartPolicy: Always` is a
/// sidecar.
fn other_containers(pod: &Pod) -> Vec<OtherContainer> {
    let Some(status) = &pod.status else {
        return Vec::new();
    };
    // Use the pod's spec to tell sidecars from regular init containers. Their statuses look alike,
    // because both report `started`.
    let is_sidecar = |name: &str| {
        let specs = pod.spec.iter().filter_map(|it| it.init_containers.as_ref());
        specs
            .flatten()
            .any(|it| it.name == name && it.restart_policy.as_deref() == Some("Always"))
    };
    let other = |container: &ContainerStatus, kind| OtherContainer {
        name: sanitized(&container.name, LONGEST),
        kind,
        state: container
            .state
            .as_ref()
            .map_or(ContainerState::Absent, container_state),
        restarts: restarts(container),
    };
    let init = status.init_container_statuses.iter().flatten();
    let ended_well = |container: &&ContainerStatus| {
        let ended = container.state.as_ref().and_then(|s| s.terminated.as_ref());
        ended.is_some_and(|ended| ended.exit_code == 0)
            || (container.started == Some(true) && container.ready)
    };
    let beside = status.container_statuses.iter().flatten();
    init.filter(|container| !ended_well(container))
        .map(|container| {
            if is_sidecar(&container.name) {
                other(container, ContainerKind::Sidecar)
            } else {
                other(container, ContainerKind::Init)
            }
        })
        .chain(
            beside
                .filter(|container| container.name != CONTAINER && !container.ready)
                .map(|container| other(container, ContainerKind::Sidecar)),
        )
        .collect()
}

/// The unmet readiness gates, which keep a pod unready even if all its containers are ready.
fn unmet_gates(pod: &Pod) -> Vec<String> {
    let gates = pod.spec.iter().flat_map(|spec| spec.readiness_gates.iter());
    gates
        .flatten()
        .filter(|gate| {
            condition(pod.status.as_ref(), &gate.condition_type)
                .is_none_or(|condition| condition.status != "True")
        })
        .map(|gate| sanitized(&gate.condition_type, LONGEST))
        .collect()
}

fn condition<'a>(status: Option<&'a PodStatus>, kind: &str) -> Option<&'a PodCondition> {
    status?
        .conditions
        .as_ref()?
        .iter()
        .find(|condition| condition.type_ == kind)
}

fn container_state(state: &State) -> ContainerState {
    if let Some(running) = &state.running {
        let since: Option<Timestamp> = running.started_at.as_ref().map(|time| time.0);
        return ContainerState::Running { since };
    }
    if let Some(terminated) = &state.terminated {
        return ContainerState::Terminated {
            exit_code: terminated.exit_code,
            reason: terminated.reason.as_deref().map(clean),
        };
    }
    if let Some(waiting) = &state.waiting {
        return ContainerState::Waiting {
            reason: clean(waiting.reason.as_deref().unwrap_or_default()),
            message: waiting.message.as_deref().map(clean),
        };
    }
    ContainerState::Absent
}

/// The last of several variables with one name applies, and `BAO_ADDR` outranks `VAULT_ADDR`.
fn has_remote_client(server: &Container) -> bool {
    let last = |name: &str| server.env.iter().flatten().rfind(|it| it.name == name);
    last("BAO_ADDR").or(last("VAULT_ADDR")).is_some_and(|it| {
        let address = it.value.as_deref().unwrap_or_default();
        !["://127.0.0.1:", "://localhost:", "://[::1]:"]
            .iter()
            .any(|it| address.contains(it))
    })
}

/// Whether the server uses plain HTTP. Without TLS, the chart names the port `http` and sets
/// `BAO_ADDR` to an `http://` address (`docs/facts/chart.md` H6).
pub(crate) fn is_plain(server: &Container) -> bool {
    let mut ports = server.ports.iter().flatten();
    let mut variables = server.env.iter().flatten();
    ports.any(|port| port.name.as_deref() == Some("http"))
        || variables.any(|one| {
            let value = one.value.as_deref();
            one.name == "BAO_ADDR" && value.is_some_and(|value| value.starts_with("http://"))
        })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pod(name: &str, image: &str) -> Option<workload::Pod> {
        let pod = json!({
            "metadata": { "name": name, "uid": "1", "ownerReferences": [
                { "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "prod", "uid": "set" },
            ] },
            "spec": { "containers": [{ "name": CONTAINER, "image": image }] },
        });
        let pod: Pod = serde_json::from_value(pod).expect("a pod");
        parse(&pod, "prod", "set", &LabelSelector::default())
    }

    #[test]
    fn a_long_message_of_the_scheduler_keeps_its_last_reason() {
        let message = "1 node(s) had an untolerated taint, ".repeat(40) + "1 Insufficient cpu";
        let pod = json!({
            "metadata": { "name": "prod-0", "uid": "1" },
            "spec": { "containers": [{ "name": CONTAINER, "image": "a" }] },
            "status": { "conditions": [
                { "type": "PodScheduled", "status": "False", "message": message },
            ] },
        });
        let pod = parse_as(&serde_json::from_value(pod).expect("a pod"), 0);
        assert_eq!(pod.expect("a server").unschedulable, Some(message));
    }

    /// Pods are orphaned if their StatefulSet is deleted with `--cascade=orphan` and recreated.
    #[test]
    fn an_orphaned_pod_belongs_to_the_statefulset_whose_selector_matches() {
        let selector: LabelSelector =
            serde_json::from_value(json!({ "matchLabels": { "app": "bao" } })).expect("a selector");
        let is_of_the_set = |labels: serde_json::Value, owners: serde_json::Value| {
            let pod: Pod = serde_json::from_value(json!({
                "metadata": {
                    "name": "prod-1", "uid": "1", "labels": labels, "ownerReferences": owners,
                },
                "spec": { "containers": [{ "name": CONTAINER, "image": "a" }] },
            }))
            .expect("a pod");
            parse(&pod, "prod", "set", &selector).is_some()
        };
        let job = json!([{
            "apiVersion": "batch/v1", "kind": "Job", "name": "a", "uid": "job", "controller": true,
        }]);
        assert!(is_of_the_set(
            json!({ "app": "bao", "more": "a" }),
            json!([])
        ));
        assert!(!is_of_the_set(json!({ "app": "bao" }), job));
        assert!(!is_of_the_set(json!({ "app": "other" }), json!([])));
    }

    #[test]
    fn a_pod_name_must_end_in_a_canonical_ordinal() {
        assert_eq!(pod("prod-1", "a").map(|pod| pod.ordinal), Some(1));
        for name in ["prod-01", "prod-+1", "prod-", "prod-4294967296"] {
            assert_eq!(pod(name, "a"), None, "{name}");
        }
    }

    #[test]
    fn control_characters_in_an_image_are_replaced() {
        let image = pod("prod-1", "a\u{1b}[2J:1").and_then(|pod| pod.image);
        assert_eq!(image.as_deref(), Some("a\u{fffd}[2J:1"));
    }

    /// Parses a pod that has the fields in `more` in addition to the required ones.
    fn with(mut more: serde_json::Value) -> workload::Pod {
        more["metadata"]["name"] = json!("prod-1");
        more["metadata"]["uid"] = json!("1");
        more["metadata"]["ownerReferences"] = json!([
            { "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "prod", "uid": "set" },
        ]);
        more["spec"]["containers"] = json!([{ "name": CONTAINER, "image": "a" }]);
        let pod: Pod = serde_json::from_value(more).expect("a pod");
        parse(&pod, "prod", "set", &LabelSelector::default()).expect("a pod of the set")
    }

    fn status(name: &str, ready: bool, state: &serde_json::Value) -> serde_json::Value {
        json!({
            "name": name, "image": "a", "imageID": "", "ready": ready, "restartCount": 3,
            "started": ready, "state": state, "lastState": {},
        })
    }

    #[test]
    fn init_containers_and_sidecars_are_listed_only_if_they_keep_the_pod_unready() {
        let running = json!({ "running": { "startedAt": "2026-11-23T09:00:00Z" } });
        let done = json!({ "terminated": { "exitCode": 0, "reason": "Completed" } });
        let failing = json!({ "waiting": { "reason": "CrashLoopBackOff" } });
        let mut slow = status("fetch", false, &running);
        slow["started"] = json!(true);
        let spec = json!({ "initContainers": [
            { "name": "fetch" },
            { "name": "agent", "restartPolicy": "Always" },
        ] });
        let pod = with(json!({ "spec": spec, "status": {
            "initContainerStatuses": [
                status("done", false, &done),
                status("mesh-init", false, &failing),
                status("agent-ready", true, &running),
                slow,
                status("agent", false, &failing),
            ],
            "containerStatuses": [
                status(CONTAINER, true, &running),
                status("mesh-proxy", false, &running),
                status("exporter", true, &running),
            ],
        } }));
        let told: Vec<_> = pod
            .other_containers
            .iter()
            .map(|other| (other.name.as_str(), other.kind, other.restarts))
            .collect();
        assert_eq!(
            told,
            [
                ("mesh-init", ContainerKind::Init, 3),
                ("fetch", ContainerKind::Init, 3),
                ("agent", ContainerKind::Sidecar, 3),
                ("mesh-proxy", ContainerKind::Sidecar, 3),
            ]
        );
        assert!(pod.container_ready);
        assert!(!pod.ready, "no condition says so");
    }

    #[test]
    fn gates_finalizers_and_a_disruption_are_read() {
        let pod = with(json!({
            "metadata": { "finalizers": ["example.com/drain"] },
            "spec": { "readinessGates": [
                { "conditionType": "example.com/met" },
                { "conditionType": "example.com/unmet" },
                { "conditionType": "example.com/unsaid" },
            ] },
            "status": { "conditions": [
                { "type": "example.com/met", "status": "True" },
                { "type": "example.com/unmet", "status": "False" },
                { "type": "DisruptionTarget", "status": "True", "reason": "DeletionByTaintManager",
                  "message": "Taint manager: deleting due to NoExecute taint" },
            ] },
        }));
        assert_eq!(pod.unmet_gates, ["example.com/unmet", "example.com/unsaid"]);
        assert_eq!(pod.finalizers, ["example.com/drain"]);
        let disruption = pod.disruption.expect("a disruption");
        assert!(disruption.is_by_taint() && !disruption.is_an_eviction());
        assert_eq!(
            disruption.message,
            "Taint manager: deleting due to NoExecute taint"
        );
    }
}
