//! The helper pod, which changes the files on a server's volume even if the server cannot start.

use k8s_openapi::api::core::v1::{Pod, PodSpec};
use serde_json::{Value, json};

use crate::{
    k8s::{client::errors::clean, names::CONTAINER},
    model::{names::PodName, repair::FileOperation},
    ports::repair::{HelperState, HelperTask},
};

const SCRIPT: &str = include_str!("files.sh");
/// The label of a helper pod. Its value is the name of the server whose volume the pod mounts.
pub(super) const LABEL: &str = "baoctl.openbao.org/helper";
const HELPER: &str = "helper";
/// The helper's UID if the server has no non-root `runAsUser`. This is the UID of the official
/// image's user, which the image itself specifies only by name.
const DEFAULT_USER: i64 = 100;

/// Returns the name of a server's helper pod. The name is fixed, so if a killed baoctl process left
/// a helper behind, that helper must be deleted before a new one can be created. This keeps the old
/// helper from changing the files later.
pub(super) fn name(server: &PodName) -> String {
    format!("baoctl-{server}")
}

/// Builds the helper pod. `template` is the StatefulSet's pod spec. `server` is the spec of the
/// server's pod, or also the template if that pod does not exist.
pub(super) fn manifest(task: &HelperTask<'_>, server: &PodSpec, template: &PodSpec) -> Value {
    let container = |spec: &PodSpec| {
        let mut all = spec.containers.iter();
        all.find(|it| it.name == CONTAINER).cloned()
    };
    let image = container(template).and_then(|it| it.image);
    let own = container(server).and_then(|it| it.security_context);
    let own = own.unwrap_or_default();
    let shared = server.security_context.clone().unwrap_or_default();
    let user = own.run_as_user.or(shared.run_as_user);
    let (operation, peers) = match task.operation {
        FileOperation::Inspect => ("inspect", ""),
        FileOperation::SetAside => ("set-aside", ""),
        FileOperation::Discard => ("discard", ""),
        FileOperation::Unblock => ("unblock", ""),
        FileOperation::PutBack => ("put-back", ""),
        FileOperation::Recover(peers) => ("recover", peers.as_str()),
        FileOperation::Withdraw => ("withdraw", ""),
    };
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
            // Run on the server's node, because only pods on one node can share a ReadWriteOnce
            // volume.
            "nodeName": server.node_name,
            "nodeSelector": template.node_selector,
            "tolerations": server.tolerations,
            "imagePullSecrets": template.image_pull_secrets,
            "serviceAccountName": server.service_account_name,
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "securityContext": {
                "runAsNonRoot": true,
                "runAsUser": user.filter(|id| *id != 0).unwrap_or(DEFAULT_USER),
                "runAsGroup": own.run_as_group.or(shared.run_as_group),
                "fsGroup": shared.fs_group,
                "fsGroupChangePolicy": "OnRootMismatch",
                "supplementalGroups": shared.supplemental_groups,
                // Use the server's SELinux labels. With other labels, the server would lose access
                // to its files.
                "seLinuxOptions": own.se_linux_options.or(shared.se_linux_options),
                "seccompProfile": { "type": "RuntimeDefault" },
            },
            "containers": [{
                "name": HELPER,
                "image": task.image.map(str::to_owned).or(image),
                // Escape each `$`, because the kubelet expands `$(NAME)` and reads `$$` as `$`.
                "command": command.map(|word| word.replace('$', "$$")),
                "terminationMessagePolicy": "FallbackToLogsOnError",
                "resources": {
                    "requests": { "cpu": "10m", "memory": "32Mi" },
                    "limits": { "cpu": "500m", "memory": "128Mi" },
                },
                "securityContext": {
                    "allowPrivilegeEscalation": false,
                    "readOnlyRootFilesystem": true,
                    "capabilities": { "drop": ["ALL"] },
                },
                "volumeMounts": [{ "name": "data", "mountPath": "/volume" }],
            }],
            "volumes": [{ "name": "data", "persistentVolumeClaim": { "claimName": task.volume.claim } }],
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
mod tests {
    use std::{fs, path::Path, process::Command};

    use super::*;

    struct Scratch(std::path::PathBuf);

    impl Drop for Scratch {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    /// A Raft path with the files of a server.
    fn volume(name: &str) -> Scratch {
        let root =
            Scratch(std::env::temp_dir().join(format!("baoctl-{name}-{}", std::process::id())));
        fs::create_dir_all(root.0.join("raft")).expect("a directory");
        for name in ["vault.db", "raft/raft.db", "node-id", "audit.log"] {
            fs::write(root.0.join(name), name).expect("a file");
        }
        root
    }

    /// Runs each operation twice, as a resumed repair can.
    fn run(root: &Path, operations: &[&str]) {
        for operation in operations.iter().flat_map(|it| [it, it]) {
            let status = Command::new("sh")
                .args(["-c", &SCRIPT.replace("sync\n", "true\n"), "sh", operation])
                .arg(root)
                .args(["old", "[$(peers)]"])
                .env("RESULT", root.join(".result"))
                .status();
            assert!(status.expect("a shell").success(), "{operation}");
        }
    }

    fn read(root: &Path, name: &str) -> Option<String> {
        fs::read_to_string(root.join(name)).ok()
    }

    #[test]
    fn a_blocked_server_keeps_its_files_and_then_starts_empty() {
        let volume = volume("blocked");
        let root = &volume.0;
        run(root, &["inspect", "set-aside"]);
        assert!(read(root, ".result").is_some_and(|it| it.ends_with(" node-id\n")));
        assert!(root.join("vault.db").is_dir());
        fs::create_dir(root.join("raft")).expect("what a starting server leaves");
        run(root, &["inspect", "unblock"]);
        for name in ["vault.db", "raft/raft.db", "node-id"] {
            assert_eq!(read(&root.join("old"), name).as_deref(), Some(name));
            assert!(!root.join(name).exists(), "{name}");
        }
        assert!(!root.join("raft").exists() && root.join("audit.log").exists());
        fs::write(root.join("vault.db"), "new").expect("a file");
        run(root, &["unblock"]);
        assert_eq!(read(root, "vault.db").as_deref(), Some("new"));
    }

    #[test]
    fn the_original_files_return_after_an_unfinished_restore() {
        let volume = volume("put-back");
        let root = &volume.0;
        run(root, &["set-aside", "unblock"]);
        fs::write(root.join("vault.db"), "temporary").expect("a file");
        run(root, &["discard", "put-back"]);
        for name in ["vault.db", "raft/raft.db", "node-id"] {
            assert_eq!(read(root, name).as_deref(), Some(name));
        }
        let kept = read(root, "old-unfinished/vault.db");
        assert_eq!(kept.as_deref(), Some("temporary"));
    }

    #[test]
    fn a_survivor_gets_its_peers_file_only_once() {
        let volume = volume("survivor");
        let root = &volume.0;
        run(root, &["recover"]);
        assert_eq!(
            read(root, "raft/peers.json").as_deref(),
            Some("[$(peers)]\n")
        );
        assert!(read(root, "old/raft/raft.db").is_some() && read(root, "vault.db").is_some());
        run(root, &["withdraw", "recover"]);
        assert_eq!(read(root, "raft/peers.json"), None);
    }
}
