//! The helper pod, which changes the files on a server's volume even if the server cannot start.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Pod, PodSpec};
use serde_json::{Value, json};

use crate::{
    k8s::{client::errors::clean, names::CONTAINER},
    model::{names::PodName, repair::FileOperation},
    ports::repair::{HelperState, HelperTask},
};

pub(super) const SCRIPT: &str = include_str!("../files.sh");
/// The label of a helper pod. Its value is the name of the server whose volume the pod mounts.
pub(super) const LABEL: &str = "baoctl.openbao.org/helper";
const HELPER: &str = "helper";
/// The helper's UID if the server has no non-root `runAsUser`. This is the UID of the official
/// image's user, which the image itself specifies only by name.
pub(super) const DEFAULT_USER: i64 = 100;

/// Returns the name of a server's helper pod. The name is fixed, so if a killed baoctl process left
/// a helper behind, that helper must be deleted before a new one can be created. This keeps the old
/// helper from changing the files later.
pub(super) fn name(server: &PodName) -> String {
    format!("baoctl-{server}")
}

/// The script's name for an operation, and the content of `peers.json`.
pub(super) fn arguments(operation: &FileOperation) -> (&'static str, &str) {
    match operation {
        FileOperation::ProbeNode => ("probe-node", ""),
        FileOperation::ProbeLog => ("probe-log", ""),
        FileOperation::Copy => ("copy", ""),
        FileOperation::Inspect => ("inspect", ""),
        FileOperation::SetAside => ("set-aside", ""),
        FileOperation::Discard => ("discard", ""),
        FileOperation::Unblock => ("unblock", ""),
        FileOperation::PutBack => ("put-back", ""),
        FileOperation::Recover(peers) => ("recover", peers.as_str()),
        FileOperation::Withdraw => ("withdraw", ""),
    }
}

/// Builds the helper pod, which does nothing if it starts after `deadline`.
/// `template` is the StatefulSet's pod spec. `server` is the spec of the
/// server's pod. If that does not exist, it is another server's without a node, or else the template.
pub(super) fn manifest(
    task: &HelperTask<'_>,
    server: &PodSpec,
    template: &PodSpec,
    deadline: Timestamp,
) -> Value {
    let container = |spec: &PodSpec| {
        let mut all = spec.containers.iter();
        all.find(|it| it.name == CONTAINER).cloned()
    };
    let image = container(template).and_then(|it| it.image);
    let own = container(server).and_then(|it| it.security_context);
    let own = own.unwrap_or_default();
    let shared = server.security_context.clone().unwrap_or_default();
    let user = own.run_as_user.or(shared.run_as_user);
    let mut labels = own.se_linux_options.or(shared.se_linux_options);
    if let Some(level) = task.selinux_level {
        labels
            .get_or_insert_default()
            .level
            .get_or_insert_with(|| level.to_owned());
    }
    let mounted = |list: Value| (*task.operation != FileOperation::ProbeNode).then_some(list);
    let (operation, peers) = arguments(task.operation);
    // Only pods on one node can share a ReadWriteOnce volume. Unlike `nodeName`, an affinity lets the
    // scheduler make room.
    let affinity = server.node_name.as_ref().map(|node| {
 let term = json!({ "matchFields": [{ "key": "metadata.name", "operator": "In", "values": [node] }] });
 json!({ "nodeAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": { "nodeSelectorTerms": [term] } } })
});
    // The node may have been cordoned since the server was scheduled.
    let cordon = affinity
        .as_ref()
        .map(|_| json!({ "operator": "Exists", "effect": "NoSchedule" }));
    let tolerations: Vec<Value> = server
        .tolerations
        .iter()
        .flatten()
        .map(|it| json!(it))
        .chain(cordon)
        .collect();
    let path = format!("/volume/{}", task.volume.directory);
    let command = [
        "/bin/sh",
        "-c",
        SCRIPT,
        "sh",
        operation,
        &path,
        task.directory,
        peers,
        &deadline.as_second().to_string(),
    ];
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": name(&task.volume.pod),
            "labels": { "app.kubernetes.io/managed-by": "baoctl", LABEL: task.volume.pod },
            "annotations": { "sidecar.istio.io/inject": "false", "linkerd.io/inject": "disabled" },
        },
        "spec": {
            "restartPolicy": "Never",
            "affinity": affinity,
            "nodeSelector": server.node_selector,
            "tolerations": tolerations,
            "priorityClassName": server.priority_class_name,
            "imagePullSecrets": template.image_pull_secrets,
            "serviceAccountName": server.service_account_name,
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "securityContext": {
                "runAsNonRoot": true,
                "runAsUser": user.filter(|id| *id != 0),
                "runAsGroup": own.run_as_group.or(shared.run_as_group),
                "fsGroup": shared.fs_group,
                "fsGroupChangePolicy": "OnRootMismatch",
                "supplementalGroups": shared.supplemental_groups,
                // Use the server's SELinux labels. With other labels, the server would lose access
                // to its files.
                "seLinuxOptions": labels,
                "seccompProfile": { "type": "RuntimeDefault" },
            },
            "containers": [{
                "name": HELPER,
                "image": task.image.map(str::to_owned).or(image),
                // Escape each `$`, because the kubelet expands `$(NAME)` and reads `$$` as `$`.
                "command": command.map(|word| word.replace('$', "$$")),
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "resources": {
                    "requests": { "cpu": "0", "memory": "0" },
                    "limits": { "cpu": "500m", "memory": "128Mi" },
                },
                "securityContext": {
                    "allowPrivilegeEscalation": false,
                    "readOnlyRootFilesystem": true,
                    "capabilities": { "drop": ["ALL"] },
                },
                "volumeMounts": mounted(json!([{ "name": "data", "mountPath": "/volume" }])),
            }],
            "volumes": mounted(json!([{ "name": "data", "persistentVolumeClaim": { "claimName": task.volume.claim } }])),
        },
    })
}

pub(super) fn state(pod: Pod) -> HelperState {
    let status = pod.status.unwrap_or_default();
    let mut containers = status.container_statuses.into_iter().flatten();
    let container = containers.find(|it| it.name == HELPER);
    let state = container.and_then(|it| it.state).unwrap_or_default();
    let text = |parts: [Option<String>; 2]| {
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        clean(parts.join(": ").trim())
    };
    match (state.terminated, state.running, state.waiting) {
        (Some(end), ..) if end.exit_code == 0 => HelperState::Succeeded(text([None, end.message])),
        (Some(end), ..) => HelperState::Failed(text([end.reason, end.message])),
        // The kubelet rejected or evicted the pod.
        _ if status.phase.as_deref() == Some("Failed") => {
            HelperState::Failed(text([status.reason, status.message]))
        }
        (_, Some(_), _) => HelperState::Running,
        (.., Some(waiting)) => HelperState::Pending(text([waiting.reason, waiting.message])),
        _ => {
            let mut conditions = status.conditions.into_iter().flatten();
            let why = conditions.find_map(|it| it.message.filter(|_| it.status == "False"));
            HelperState::Pending(why.map_or("no node has started it".to_owned(), |it| clean(&it)))
        }
    }
}

#[cfg(test)]
mod tests;
