//! The helper pod, which changes the files on a server's volume even if the server cannot start.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Pod, PodSpec};
use serde_json::{Value, json};

use crate::{
    k8s::{client::errors::clean, names::CONTAINER},
    model::{
        config::store::relative_path,
        repair::{FileOperation, MountedStore, Volume},
    },
    ports::repair::{HelperState, HelperTask},
};

const SCRIPT: &str = concat!(include_str!("../common.sh"), include_str!("../files.sh"));
const MIGRATION_SCRIPT: &str = concat!(include_str!("../common.sh"), include_str!("../migrate.sh"));
/// The programs that a migration needs besides those of a scan.
const COPY_TOOLS: &str = "bao cp mkdir mv rm rmdir sha256sum sync";
/// The label of a helper pod. Its value is the name of the server whose volume the pod mounts.
pub(super) const LABEL: &str = "baoctl.openbao.org/helper";
const HELPER: &str = "helper";
/// The helper's UID if the server has no non-root `runAsUser`. This is the UID of the official
/// image's user, which the image itself specifies only by name.
pub(super) const DEFAULT_USER: i64 = 100;

/// The command that performs an operation in a container that has the volume's Raft path at `path`.
pub(super) fn command(
    operation: &FileOperation,
    volume: &Volume,
    path: &str,
    directory: &str,
) -> Vec<String> {
    let files = |name| (SCRIPT, name, String::new());
    let on_store = |name, it: &MountedStore, setting: &str| {
        let kind = it.store.kind.name();
        let [path, root] = [&it.store.path, &it.mount].map(|it| relative_path(&volume.path, it));
        // The entry that `bao operator migrate` stores in `file` storage while it runs.
        let lock = json!({ "Value": STANDARD.encode(json!({ "start": it.since }).to_string()) });
        let input = format!("{kind} {path} {root} {lock} {setting}");
        (MIGRATION_SCRIPT, name, input)
    };
    let (script, name, input) = match operation {
        FileOperation::ProbeNode => files("probe-node"),
        FileOperation::ProbeLog => files("probe-log"),
        FileOperation::Copy => files("copy"),
        FileOperation::Inspect => files("inspect"),
        FileOperation::SetAside => files("set-aside"),
        FileOperation::Discard => files("discard"),
        FileOperation::Unblock => files("unblock"),
        FileOperation::PutBack => files("put-back"),
        FileOperation::Withdraw => files("withdraw"),

        FileOperation::Recover(peers) => (SCRIPT, "recover", peers.clone()),
        FileOperation::Scan => (MIGRATION_SCRIPT, "scan", String::new()),
        FileOperation::ScanAsCopier => (MIGRATION_SCRIPT, "scan", COPY_TOOLS.to_owned()),
        FileOperation::Clean => (MIGRATION_SCRIPT, "clean", String::new()),
        FileOperation::Lock(source) => on_store("lock", source, ""),
        FileOperation::Select(store) => on_store("select", store, ""),
        FileOperation::UnlockIfCurrent(source) => on_store("unlock", source, ""),
        FileOperation::CheckSource(source) => on_store("check-source", source, ""),
        FileOperation::Migrate {
            source,
            node_id,
            cluster_address,
        } => {
            let config = json!({
                "storage_source": { source.store.kind.name(): { "path": "source" } },
                "storage_destination": { "raft": {
                    "path": "raft",
                    "node_id": node_id.as_deref().unwrap_or_default(),
                    // By default, the election before the copy takes up to 10 s.
                    "performance_multiplier": "1",
                    // The source has no limit on the size of an entry.
                    "max_entry_size": "1073741824",
                } },
                "cluster_addr": cluster_address,
            });
            on_store("migrate", source, &config.to_string())
        }
    };
    ["/bin/sh", "-c", script, "sh", name, path, directory, &input]
        .map(str::to_owned)
        .into()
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
    let mut change_policy = shared.se_linux_change_policy;
    if let Some(level) = task.selinux_level
        && labels.as_ref().is_none_or(|it| it.level.is_none())
    {
        labels.get_or_insert_default().level = Some(level.to_owned());
        // From Kubernetes 1.37, a pod with a level otherwise needs the volume mounted with that
        // level, which conflicts with the mount of a server that specifies none.
        change_policy = Some("Recursive".to_owned());
    }
    let mounted = |list: Value| (*task.operation != FileOperation::ProbeNode).then_some(list);
    // A migration runs `bao`, which needs the image and resources of the server's next pod.
    let limits = |spec| container(spec)?.resources?.limits;
    let (image, limits) = match task.operation {
        FileOperation::Migrate { .. } | FileOperation::ScanAsCopier => {
            (image, json!(limits(template).or_else(|| limits(server))))
        }
        _ => (
            task.image.map(str::to_owned).or(image),
            json!({ "cpu": "500m", "memory": "128Mi" }),
        ),
    };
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
    let mut command = command(task.operation, task.volume, &path, task.directory);
    command.push(deadline.as_second().to_string());
    let mut pod_labels = json!({ "app.kubernetes.io/managed-by": "baoctl" });
    for (key, value) in task.labels {
        pod_labels[key] = json!(value);
    }
    pod_labels[LABEL] = json!(task.volume.pod);
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": task.volume.pod.helper(),
            "labels": pod_labels,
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
                "seLinuxChangePolicy": change_policy,
                "seccompProfile": { "type": "RuntimeDefault" },
            },
            "containers": [{
                "name": HELPER,
                "image": image,
                // Escape each `$`, because the kubelet expands `$(NAME)` and reads `$$` as `$`.
                "command": command.iter().map(|word| word.replace('$', "$$")).collect::<Vec<_>>(),
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "resources": {
                    "requests": { "cpu": "0", "memory": "0" },
                    "limits": limits,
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
mod migration_tests;
#[cfg(test)]
mod tests;
