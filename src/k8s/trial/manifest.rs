//! Builds the trial's pod from a pod template. Every field is copied by an allowlist, so the pod has
//! no claim, hook, probe or port, and none of the labels that select a server. Its sidecars run no code.

use k8s_openapi::api::core::v1::{Container, PodSpec, PodTemplateSpec, Volume, VolumeMount};
use serde_json::{Map, Value, json};

use super::labels::Labels;
use crate::{
    k8s::{
        client::errors::clean,
        names::CONTAINER,
        replacement::{manifest::named, stored::whole},
    },
    model::{
        config::storage::innermost,
        trial::{Design, Route},
    },
};

/// The label of a trial's pod. Its value is the cluster's name.
pub(super) const LABEL: &str = "baoctl.openbao.org/trial";
/// The temporary volume with the trial's configuration and storage.
pub(super) const DIRECTORY: &str = "/baoctl-trial";
const VOLUME: &str = "baoctl-trial";
/// The command of an *inert* container. It does not exist, so the kubelet pulls the image and resolves the
/// variables and mounts, and then fails to start it.
pub(super) const NO_PROGRAM: &str = "/baoctl-trial-runs-no-code";
/// The longest life of the pod, if the end of its connection goes unnoticed.
const DEADLINE_SECONDS: u32 = 15 * 60;
/// How long the container waits for baoctl to connect.
const CONNECT_SECONDS: u32 = 20;

#[rustfmt::skip]
const POD_FIELDS: &[&str] = &[
    "automountServiceAccountToken", "dnsConfig", "dnsPolicy", "enableServiceLinks", "hostAliases",
    "hostUsers", "imagePullSecrets", "nodeSelector", "os", "priorityClassName", "runtimeClassName",
    "schedulerName", "securityContext", "serviceAccountName", "tolerations",
];
#[rustfmt::skip]
const CONTAINER_FIELDS: &[&str] = &[
    "env", "envFrom", "image", "imagePullPolicy", "name", "securityContext", "volumeMounts", "workingDir",
];
/// The beginnings of the labels and annotations that give a pod its cloud identity.
#[rustfmt::skip]
const IDENTITY: &[&str] = &[
    "aadpodidbinding", "azure.workload.identity/", "eks.amazonaws.com/", "iam.amazonaws.com/",
    "pod-identity.alibabacloud.com/",
];

/// What the server's configuration names in its pod.
#[derive(Default)]
pub(super) struct Paths {
    /// The files and directories that it reads.
    pub(super) read: Vec<String>,
    /// The directories that it reads or writes.
    pub(super) directories: Vec<String>,
}

/// What the trial takes from a template.
pub(super) struct Selection<'a> {
    template: &'a PodTemplateSpec,
    spec: &'a PodSpec,
    /// The same spec, with the fields that our types lack.
    whole: Value,
    directories: Vec<String>,
    pub(super) server: &'a Container,
    /// The volumes of a server's pod, including its claims.
    volumes: &'a [Volume],
    init_containers: Vec<&'a Container>,
}

/// Whether the trial can mount the volume itself without changing what a server reads from it.
fn is_harmless(volume: &Volume) -> bool {
    volume.config_map.is_some()
        || volume.secret.is_some()
        || volume.projected.is_some()
        || volume.downward_api.is_some()
        || volume.empty_dir.is_some()
        || volume.image.is_some()
        || volume
            .csi
            .as_ref()
            .is_some_and(|it| it.read_only == Some(true))
}

fn mounts(container: &Container, volume: &str) -> bool {
    container
        .volume_mounts
        .iter()
        .flatten()
        .any(|it| it.name == volume)
}

fn is_sidecar(container: &Container) -> bool {
    container.restart_policy.as_deref() == Some("Always")
}

pub(super) fn is_inert(container: &Value) -> bool {
    container["command"][0] == NO_PROGRAM
}

fn picked(object: &impl serde::Serialize, fields: &[&str]) -> Value {
    let mut object = json!(object).as_object().cloned().unwrap_or_default();
    object.retain(|key, _| fields.contains(&key.as_str()));
    object.into()
}

impl<'a> Selection<'a> {
    /// `stored` is the template as the API server has it.
    pub(super) fn new(
        template: &'a PodTemplateSpec,
        stored: &Value,
        volumes: &'a [Volume],
        needed: &Paths,
    ) -> Option<Self> {
        let spec = template.spec.as_ref()?;
        let server = spec.containers.iter().find(|it| it.name == CONTAINER)?;
        let variables = server.env.iter().flatten();
        let variables = variables.filter(|it| !["HOME", "TMPDIR"].contains(&it.name.as_str()));
        let values =
            variables.filter_map(|it| Some(it.value.as_deref()?.trim_start_matches("file://")));
        let paths = needed
            .read
            .iter()
            .map(String::as_str)
            .chain(values.filter(|it| it.starts_with('/')));
        let mut selection = Self {
            template,
            spec,
            whole: whole(template, stored)["spec"].take(),
            directories: needed.directories.clone(),
            server,
            volumes,
            init_containers: Vec::new(),
        };
        let of_variables = server.env.iter().flatten().filter_map(|it| {
            selection.volume(&it.value_from.as_ref()?.file_key_ref.as_ref()?.volume_name)
        });
        let needed = paths
            .filter_map(|it| selection.volume_of(it))
            .chain(of_variables);
        let needed: Vec<&Volume> = needed.filter(|it| it.empty_dir.is_some()).collect();
        let supplies = |it: &&Container| {
            !is_sidecar(it) && needed.iter().any(|volume| mounts(it, &volume.name))
        };
        selection.init_containers = spec
            .init_containers
            .iter()
            .flatten()
            .filter(supplies)
            .collect();
        Some(selection)
    }

    fn volume(&self, name: &str) -> Option<&'a Volume> {
        self.volumes.iter().find(|it| it.name == name)
    }

    /// The volume that holds a path in the server's container.
    pub(super) fn volume_of(&self, path: &str) -> Option<&'a Volume> {
        let all = self.server.volume_mounts.iter().flatten();
        let (name, _) = innermost(path, all.map(|it| (&it.name, it.mount_path.as_str(), "")))?;
        self.volume(name)
    }

    /// Whether a path is on a volume that the trial replaces with an empty one.
    pub(super) fn is_replaced(&self, path: &str) -> bool {
        self.volume_of(path).is_some_and(|it| !is_harmless(it))
    }

    /// Whether a path is on such a volume, and no other container could create it there.
    pub(super) fn keeps_contents(&self, path: &str) -> bool {
        let others = self
            .spec
            .init_containers
            .iter()
            .flatten()
            .chain(&self.spec.containers);
        let mut others = others.filter(|it| it.name != CONTAINER);
        self.volume_of(path).is_some_and(|volume| {
            !is_harmless(volume) && !others.any(|it| mounts(it, &volume.name))
        })
    }

    pub(super) fn replaced_volumes(&self) -> impl Iterator<Item = &'a Volume> {
        self.volumes.iter().filter(|it| !is_harmless(it))
    }

    /// Whether the pod template has this volume, which then does not come from a claim template.
    pub(super) fn declares(&self, volume: &Volume) -> bool {
        self.spec.volumes.iter().flatten().any(|it| it == volume)
    }

    fn omitted_containers(&self) -> impl Iterator<Item = &'a Container> {
        let all = self
            .spec
            .init_containers
            .iter()
            .flatten()
            .chain(&self.spec.containers);
        all.filter(|it| it.name != CONTAINER && !self.init_containers.contains(it))
    }

    /// Whether the trial has an empty directory where a server's pod may have a file. The runtime cannot mount that over
    /// a file of the image, such as `/etc/localtime`.
    fn may_be_file(&self, mount: &VolumeMount) -> bool {
        let mut parts = [&mount.sub_path, &mount.sub_path_expr]
            .into_iter()
            .flatten();
        let is_part = parts.any(|it| !it.is_empty());
        self.volume(&mount.name)
            .is_some_and(|volume| match &volume.host_path {
                Some(host) => {
                    is_part
                        || !host
                            .type_
                            .as_ref()
                            .is_some_and(|it| it.starts_with("Directory"))
                }
                None if volume.empty_dir.is_some() => {
                    is_part
                        && !self
                            .init_containers
                            .iter()
                            .any(|it| mounts(it, &volume.name))
                        && self.omitted_containers().any(|it| mounts(it, &volume.name))
                }
                None => is_part && !is_harmless(volume),
            })
    }

    /// Whether the server is known to use a volume as a directory. The chart's start script writes to `/tmp`.
    fn is_used_as_directory(&self, volume: &str) -> bool {
        let mut directories = self.directories.iter().map(String::as_str).chain(["/tmp"]);
        directories.any(|it| self.volume_of(it).is_some_and(|it| it.name == volume))
    }

    /// The allowed fields of a container.
    fn copy_of(&self, container: &Container) -> Value {
        let mut lists = ["containers", "initContainers"].into_iter();
        let mut copy = picked(
            &lists.find_map(|it| named(&self.whole[it], &container.name)),
            CONTAINER_FIELDS,
        );
        let runs = container.name == CONTAINER || self.init_containers.contains(&container);
        let mut is_kept = container
            .volume_mounts
            .iter()
            .flatten()
            .map(|it| !self.may_be_file(it) || runs && self.is_used_as_directory(&it.name));
        if let Some(Value::Array(mounts)) = copy.get_mut("volumeMounts") {
            mounts.retain(|_| is_kept.next() == Some(true));
        }
        // The init container that writes such a file may not run.
        if let Some(Value::Array(variables)) = copy.get_mut("env") {
            variables.retain(|it| runs || it["valueFrom"]["fileKeyRef"].is_null());
        }
        copy
    }

    pub(super) fn has_start_hook(&self) -> bool {
        self.server
            .lifecycle
            .as_ref()
            .is_some_and(|it| it.post_start.is_some())
    }

    /// The directories that a volume or an omitted container fills in a server's pod.
    fn empty_directories(&self) -> Vec<String> {
        let is_empty = |volume: &Volume| {
            !is_harmless(volume)
                || volume.empty_dir.is_some()
                    && self.omitted_containers().any(|it| mounts(it, &volume.name))
        };
        let all = self.server.volume_mounts.iter().flatten();
        let all = all.filter(|it| self.volume(&it.name).is_some_and(is_empty));
        all.map(|it| clean(&it.mount_path)).collect()
    }

    /// Whether an init container lacks something that it has in a server's pod.
    fn is_incomplete(&self, container: &Container) -> bool {
        let earlier = self
            .spec
            .init_containers
            .iter()
            .flatten()
            .take_while(|it| *it != container);
        let mut omitted = earlier.filter(|it| !self.init_containers.contains(it));
        self.replaced_volumes()
            .any(|it| mounts(container, &it.name))
            || omitted.any(|it| is_sidecar(it) || self.share_directory(it, container))
    }

    fn share_directory(&self, one: &Container, other: &Container) -> bool {
        self.volumes
            .iter()
            .any(|it| it.empty_dir.is_some() && mounts(one, &it.name) && mounts(other, &it.name))
    }

    fn omitted(&self) -> Vec<String> {
        let containers = self
            .omitted_containers()
            .map(|it| format!("the code of container {}", clean(&it.name)));
        let hook = self
            .has_start_hook()
            .then(|| "the postStart hook".to_owned());
        containers.chain(hook).collect()
    }

    /// The ways to a service that a server's pod has, and the trial's lacks.
    fn isolation(&self) -> Vec<(Route, String)> {
        let runs_alongside = |it: &&Container| is_sidecar(it) || self.spec.containers.contains(it);
        let sidecars = self.omitted_containers().filter(runs_alongside);
        let sidecars = sidecars.map(|it| format!("it lacks sidecar {}", clean(&it.name)));
        let on_host = self
            .volumes
            .iter()
            .filter(|it| it.host_path.is_some() && mounts(self.server, &it.name));
        let on_host = on_host.map(|it| format!("it lacks hostPath volume {}", clean(&it.name)));
        let network = (self.spec.host_network == Some(true))
            .then(|| "it is not on the node's network".to_owned());
        let local = sidecars.chain(on_host).map(|it| (Route::Local, it));
        local.chain(network.map(|it| (Route::Any, it))).collect()
    }

    /// The part of the design that follows from the template alone.
    pub(super) fn design(&self, placement: &Placement<'_>) -> Design {
        let program = self.server.command.iter().flatten().next();
        Design {
            pod: placement.name.to_owned(),
            init_containers: self
                .init_containers
                .iter()
                .map(|it| clean(&it.name))
                .collect(),
            incomplete_init_containers: self
                .init_containers
                .iter()
                .filter(|it| self.is_incomplete(it))
                .map(|it| clean(&it.name))
                .collect(),
            omitted_supplier: self
                .omitted_containers()
                .find(|it| self.share_directory(it, self.server))
                .map(|it| clean(&it.name)),
            empty_directories: self.empty_directories(),
            isolation: self.isolation(),
            omitted: self.omitted(),
            uses_shell: program.is_some_and(|it| it == "/bin/sh"),
            node: placement.node.map(str::to_owned),
            ..Design::default()
        }
    }

    pub(super) fn annotations(&self) -> Labels {
        let metadata = self.template.metadata.as_ref();
        metadata
            .and_then(|it| it.annotations.clone())
            .unwrap_or_default()
    }

    /// `kept` are labels of the server.
    pub(super) fn labels(&self, cluster: &str, kept: &Labels) -> Value {
        let metadata = self.template.metadata.as_ref();
        let mut labels = json!(kept).as_object().cloned().unwrap_or_default();
        labels.extend(identity(metadata.and_then(|it| it.labels.as_ref())));
        labels.insert("app.kubernetes.io/managed-by".to_owned(), json!("baoctl"));
        labels.insert(LABEL.to_owned(), json!(cluster));
        labels.into()
    }

    pub(super) fn manifest(&self, placement: &Placement<'_>, requests: Requests) -> Value {
        let container = |it: &Container| {
            let mut container = self.copy_of(it);
            container["resources"] = picked(&it.resources, &["limits", "requests"]);
            if requests == Requests::None {
                container["resources"]["requests"] = json!({ "cpu": "0", "memory": "0" });
            }
            // Service registration labels the pod that `BAO_K8S_POD_NAME` names.
            for variable in container["env"].as_array_mut().into_iter().flatten() {
                if variable["valueFrom"]["fieldRef"]["fieldPath"] == "metadata.name"
                    && !variable["name"]
                        .as_str()
                        .is_some_and(|it| it.ends_with("K8S_POD_NAME"))
                {
                    *variable = json!({ "name": variable["name"], "value": placement.like });
                }
            }
            container
        };
        let init_containers = self.init_containers.iter().map(|it| {
            let mut init = container(it);
            (init["command"], init["args"]) = (json!(it.command), json!(it.args));
            init
        });
        let mut server = container(self.server);
        let script = format!(
            "trap 'exit 0' TERM; sleep {CONNECT_SECONDS} & wait; [ -e {DIRECTORY}/held ] || exit \
             0; sleep {DEADLINE_SECONDS} & wait"
        );
        (server["image"], server["command"]) =
            (json!(placement.image), json!(["/bin/sh", "-c", script]));
        let own_mount = json!({ "name": VOLUME, "mountPath": DIRECTORY });
        let mounts = server["volumeMounts"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        server["volumeMounts"] = mounts.into_iter().chain([own_mount]).collect();
        let mut spec = picked(&self.whole, POD_FIELDS);
        // An init container that fails would end the pod, so each inert one runs beside the server.
        let inert = self.omitted_containers().map(|it| {
            let mut inert = container(it);
            inert["command"] = json!([NO_PROGRAM]);
            inert
        });
        // The server comes last, because it waits only briefly for baoctl, and the others' pulls take time.
        spec["containers"] = inert.chain([server]).collect();
        spec["initContainers"] = init_containers.collect();
        spec["volumes"] = self.pod_volumes();
        spec["affinity"] = json!({
            "nodeAffinity": self.node_affinity(placement.node),
            "podAffinity": self.spec.affinity.as_ref().map(|it| &it.pod_affinity),
        });
        // Without their selectors, these only require that a node has their labels.
        let spreading = self.spec.topology_spread_constraints.iter().flatten();
        spec["topologySpreadConstraints"] = spreading
            .map(|it| picked(it, &["maxSkew", "topologyKey", "whenUnsatisfiable"]))
            .collect();
        spec["hostname"] = json!(placement.like);
        spec["restartPolicy"] = json!("Never");
        spec["activeDeadlineSeconds"] = json!(DEADLINE_SECONDS);
        spec["terminationGracePeriodSeconds"] = json!(1);
        let mut annotations = identity(
            self.template
                .metadata
                .as_ref()
                .and_then(|it| it.annotations.as_ref()),
        );
        annotations.insert("sidecar.istio.io/inject".to_owned(), json!("false"));
        annotations.insert("linkerd.io/inject".to_owned(), json!("disabled"));
        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": { "name": placement.name, "labels": self.labels(placement.cluster, placement.labels), "annotations": annotations },
            "spec": spec,
        })
    }

    fn pod_volumes(&self) -> Value {
        let empty = |name: &str| json!({ "name": name, "emptyDir": {} });
        let containers = || {
            self.spec
                .init_containers
                .iter()
                .flatten()
                .chain(&self.spec.containers)
        };
        // A claim template hides a later volume of the same name.
        let is_first = |it: &&Volume| self.volume(&it.name) == Some(it);
        let used = self.volumes.iter().filter(is_first);
        let used = used.filter(|volume| containers().any(|it| mounts(it, &volume.name)));
        let volumes = used.map(|it| {
            if is_harmless(it) {
                named(&self.whole["volumes"], &it.name).map_or_else(|| json!(it), Value::clone)
            } else {
                empty(&it.name)
            }
        });
        volumes.chain([empty(VOLUME)]).collect()
    }

    fn node_affinity(&self, node: Option<&str>) -> Value {
        let own = self
            .spec
            .affinity
            .as_ref()
            .and_then(|it| it.node_affinity.as_ref());
        let mut affinity = picked(&own, &["requiredDuringSchedulingIgnoredDuringExecution"]);
        if let Some(node) = node {
            let fields = json!([{ "key": "metadata.name", "operator": "In", "values": [node] }]);
            affinity["preferredDuringSchedulingIgnoredDuringExecution"] =
                json!([{ "weight": 100, "preference": { "matchFields": fields } }]);
        }
        affinity
    }
}

fn identity(entries: Option<&Labels>) -> Map<String, Value> {
    let entries = entries.into_iter().flatten();
    let kept = entries.filter(|(key, _)| IDENTITY.iter().any(|it| key.starts_with(it)));
    kept.map(|(key, value)| (key.clone(), json!(value)))
        .collect()
}

/// The names, the image and the node of one trial.
pub(super) struct Placement<'a> {
    pub(super) name: &'a str,
    pub(super) cluster: &'a str,
    pub(super) image: &'a str,
    pub(super) labels: &'a Labels,
    /// The server whose name the containers see, because a configuration can name a file after it.
    pub(super) like: &'a str,
    /// The preferred node. The server's next pod then finds its image there.
    pub(super) node: Option<&'a str>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Requests {
    /// The pod fits on a full node, and preempts no other pod.
    None,
    /// For a namespace that demands requests.
    OfTemplate,
}

/// What admission has added to the pod that a trial must not have.
pub(super) fn forbidden_addition(requested: &Value, admitted: &PodSpec) -> Option<String> {
    let asked = |field: &str, name: &str| {
        let mut containers = requested["spec"][field].as_array().into_iter().flatten();
        containers.any(|it| it["name"] == name)
    };
    let is_requested_claim = |volume: &Volume| {
        let mut all = requested["spec"]["volumes"]
            .as_array()
            .into_iter()
            .flatten();
        let claim = volume.persistent_volume_claim.as_ref();
        claim.is_some_and(|claim| {
            all.any(|it| {
                it["name"] == volume.name
                    && it["persistentVolumeClaim"]["claimName"] == claim.claim_name
            })
        })
    };
    let init = admitted.init_containers.iter().flatten();
    let mut added = (admitted
        .containers
        .iter()
        .filter(|it| !asked("containers", &it.name)))
    .chain(init.filter(|it| !asked("initContainers", &it.name)));
    let mut volumes = admitted.volumes.iter().flatten();
    let container = added
        .next()
        .map(|it| format!("container {}", clean(&it.name)));
    container.or_else(|| {
        volumes
            .find(|it| !is_harmless(it) && !is_requested_claim(it))
            .map(|it| format!("volume {}", clean(&it.name)))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;

    fn template() -> (PodTemplateSpec, Vec<Volume>) {
        let mount = |name: &str| json!({ "name": name, "mountPath": format!("/{name}") });
        let name = json!({ "fieldRef": { "fieldPath": "metadata.name" } });
        let template = json!({
            "metadata": {
                "labels": { "component": "server", "azure.workload.identity/use": "true" },
                "annotations": { "vault.hashicorp.com/agent-inject": "true" },
            },
            "spec": {
                "hostNetwork": true,
                "serviceAccountName": "prod",
                "shareProcessNamespace": true,
                "affinity": { "podAntiAffinity": {} },
                "initContainers": [
                    { "name": "download", "command": ["get"], "volumeMounts": [mount("plugins"), mount("data")] },
                    { "name": "chown", "volumeMounts": [mount("data"), mount("home")] },
                    { "name": "proxy", "restartPolicy": "Always", "volumeMounts": [mount("plugins")] },
                ],
                "containers": [{
                    "name": CONTAINER,
                    "image": "old",
                    "args": ["bao server"],
                    "env": [
                        { "name": "HOME", "value": "/home" },
                        { "name": "HOSTNAME", "valueFrom": name },
                        { "name": "BAO_K8S_POD_NAME", "valueFrom": name },
                    ],
                    "ports": [{ "containerPort": 8200 }],
                    "lifecycle": { "postStart": { "exec": { "command": ["init"] } } },
                    "readinessProbe": { "exec": { "command": ["status"] } },
                    "resources": { "requests": { "memory": "8Gi" }, "limits": { "memory": "8Gi" } },
                    "volumeMounts": (["data", "plugins", "home", "seal", "hsm"].map(mount)),
                }, { "name": "unsealer", "volumeMounts": [mount("keys")] }],
            },
        });
        let volumes = json!([
            { "name": "data", "persistentVolumeClaim": { "claimName": "data-prod-0" } },
            { "name": "data", "emptyDir": { "medium": "Memory" } },
            { "name": "plugins", "emptyDir": {} },
            { "name": "home", "emptyDir": {} },
            { "name": "seal", "secret": { "secretName": "seal" } },
            { "name": "hsm", "hostPath": { "path": "/dev/hsm" } },
            { "name": "keys", "secret": { "secretName": "unseal-keys" } },
        ]);
        (
            from_value(template).expect("a template"),
            from_value(volumes).expect("volumes"),
        )
    }

    fn reading(files: &[&str]) -> Paths {
        Paths {
            read: files.iter().map(ToString::to_string).collect(),
            ..Paths::default()
        }
    }

    #[test]
    fn a_mount_that_can_be_a_file_is_omitted_and_unknown_fields_are_kept() {
        let mounts = json!([{ "name": "time", "mountPath": "/etc/localtime" }, { "name": "logs", "mountPath": "/logs" }]);
        let variables = json!([{ "name": "A", "valueFrom": { "laterRef": { "key": "a" } } }]);
        let containers = [CONTAINER, "agent"]
            .map(|it| json!({ "name": it, "volumeMounts": mounts, "env": variables }));
        let volumes =
            ["time", "logs"].map(|it| json!({ "name": it, "hostPath": { "path": "/host" } }));
        let stored = json!({ "spec": { "containers": containers, "volumes": volumes } });
        let template = from_value(stored.clone()).expect("a template");
        let volumes: Vec<Volume> = from_value(json!(volumes)).expect("volumes");
        let paths = Paths {
            directories: vec!["/logs/audit".to_owned()],
            ..Paths::default()
        };
        let pod = pod(&Selection::new(&template, &stored, &volumes, &paths).expect("a server"));
        let containers = &pod["spec"]["containers"];
        assert_eq!(containers[0]["volumeMounts"], json!([]));
        assert_eq!(containers[1]["volumeMounts"][0], mounts[1]);
        assert_eq!(containers[1]["env"], variables);
    }

    fn pod(selection: &Selection<'_>) -> Value {
        let placement = Placement {
            name: "baoctl-prod-trial",
            cluster: "prod",
            image: "new",
            labels: &Labels::new(),
            like: "prod-0",
            node: None,
        };
        selection.manifest(&placement, Requests::None)
    }

    #[test]
    fn the_pod_has_nothing_that_could_touch_or_stand_in_for_a_server() {
        let (template, volumes) = template();
        let selection = Selection::new(&template, &Value::Null, &volumes, &reading(&["/plugins"]))
            .expect("a server");
        let pod = pod(&selection);
        let text = pod.to_string();
        for word in [
            "persistentVolumeClaim",
            "hostPath",
            "hostNetwork",
            "shareProcessNamespace",
            "podAntiAffinity",
            "component",
            "agent-inject",
            "restartPolicy\":\"Always",
            "postStart",
            "readinessProbe",
            "containerPort",
            "bao server",
            "Memory",
            "ownerReferences",
        ] {
            assert!(!text.contains(word), "{word}: {text}");
        }
        let spec = &pod["spec"];
        let (server, others) = spec["containers"]
            .as_array()
            .and_then(|it| it.split_last())
            .expect("containers");
        assert_eq!(others.iter().filter(|it| is_inert(it)).count(), 3, "{text}");
        assert!(others.len() == 3 && text.contains("unseal-keys"), "{text}");
        assert_eq!(
            [&spec["serviceAccountName"], &server["image"]],
            ["prod", "new"]
        );
        assert_eq!(spec["initContainers"][0]["command"], json!(["get"]));
        assert_eq!(
            pod["metadata"]["labels"]["azure.workload.identity/use"],
            "true"
        );
        assert_eq!(server["env"][1]["value"], "prod-0");
        assert!(server["env"][2]["value"].is_null());
        assert_eq!(server["resources"]["requests"]["memory"], "0");
        assert_eq!(
            selection.empty_directories(),
            ["/data", "/plugins", "/home", "/hsm"]
        );
        assert_eq!(selection.isolation().len(), 4);
    }

    #[test]
    fn no_init_container_runs_unless_the_server_reads_a_file_that_it_can_supply() {
        let (template, volumes) = template();
        let selection = Selection::new(
            &template,
            &Value::Null,
            &volumes,
            &reading(&["/data/plugins", "/seal/key"]),
        )
        .expect("a server");
        assert!(selection.init_containers.is_empty());
    }

    #[test]
    fn a_container_or_claim_that_admission_adds_is_found() {
        let (template, volumes) = template();
        let requested = pod(
            &Selection::new(&template, &Value::Null, &volumes, &reading(&[])).expect("a server"),
        );
        let with = |field: &str, item: Value| {
            let mut spec = requested["spec"].clone();
            spec[field].as_array_mut().expect(field).push(item);
            forbidden_addition(&requested, &from_value(spec).expect("a spec"))
        };
        assert_eq!(
            with("volumes", json!({ "name": "token", "projected": {} })),
            None
        );
        assert!(
            with(
                "volumes",
                json!({ "name": "x", "hostPath": { "path": "/" } })
            )
            .is_some()
        );
        assert!(with("containers", json!({ "name": "agent" })).is_some());
        assert!(with("initContainers", json!({ "name": "agent" })).is_some());
    }
}
