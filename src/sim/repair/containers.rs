//! What runs in containers besides Raft: helper pods, `exec`, and service registration.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    NAMESPACE, PODS, key,
    shell::{self, Output},
};
use crate::sim::{
    kubernetes::{Key, Kind, Kubernetes},
    processes::Processes as _,
    servers::recovery::Files,
    sim_time::SimTime,
    world::World,
};

const RAFT_PATH: &str = "/bao/data";
const HELPER_START: Duration = Duration::from_millis(700);

pub(super) enum Helper {
    Pending {
        starts: SimTime,
    },
    /// The command has run, but the kubelet has not reported its result.
    Running(Output),
    Finished,
}

impl World {
    pub(in crate::sim) fn run_helpers(&mut self) {
        let pods = self.kubernetes.objects(Kind::Pod, NAMESPACE);
        let helpers: Vec<(Key, String, bool)> = pods
            .filter(|(_, pod)| {
                Kubernetes::server_of(pod).is_some() && !self.kubernetes.is_stranded(pod)
            })
            .map(|(key, pod)| {
                (
                    key.clone(),
                    pod["metadata"]["uid"].to_string(),
                    pod["metadata"]["deletionTimestamp"].is_string(),
                )
            })
            .collect();
        for (key, uid, is_deleted) in helpers {
            let next = match self.repair.helpers.remove(&uid) {
                _ if is_deleted => {
                    self.kubernetes.force_delete(&key);
                    continue;
                }
                None => Helper::Pending {
                    starts: self.now + HELPER_START,
                },
                Some(Helper::Pending { starts }) if starts <= self.now => self
                    .start_helper(&key)
                    .map_or(Helper::Pending { starts }, Helper::Running),
                Some(Helper::Running(Output { code, message, .. })) => {
                    let phase = if code == 0 { "Succeeded" } else { "Failed" };
                    self.report_helper(
                        &key,
                        phase,
                        &json!({ "terminated": { "exitCode": code, "message": message } }),
                    );
                    Helper::Finished
                }
                Some(unchanged) => unchanged,
            };
            self.repair.helpers.insert(uid, next);
        }
    }

    /// Returns `None` if the pod cannot start because of its node or its claim.
    fn start_helper(&mut self, helper: &Key) -> Option<Output> {
        // Only a simulation of repairs has nodes.
        if self.repair.is_enabled {
            self.kubernetes.place_helper(helper).then_some(())?;
            self.update_disks();
        }
        let spec = self.kubernetes.object(helper)?["spec"].clone();
        let claim = spec["volumes"][0]["persistentVolumeClaim"]["claimName"].as_str();
        let container = &spec["containers"][0];
        let mount = container["volumeMounts"][0]["mountPath"].as_str();
        let server = mount.and(claim).and_then(|it| it.strip_prefix("data-"));
        let words = container["command"]
            .as_array()?
            .iter()
            .filter_map(Value::as_str);
        let command: Vec<String> = words.map(|it| it.replace("$$", "$")).collect();
        let files = server.map_or_else(Files::new, |it| self.files_of(it));
        let output = shell::run(
            &command,
            mount.unwrap_or("/volume"),
            files,
            self.now.unix_second(),
        );
        if let Some(server) = server
            && self.repair.is_enabled
        {
            self.apply_output(server, &output);
        }
        self.report_helper(helper, "Running", &json!({ "running": {} }));
        Some(output)
    }

    fn files_of(&self, pod: &str) -> Files {
        if self.repair.is_enabled {
            self.servers.files(pod)
        } else {
            self.servers.database_keys(pod)
        }
    }

    fn report_helper(&mut self, helper: &Key, phase: &str, state: &Value) {
        self.kubernetes.overwrite(helper, |pod| {
            let container = &pod["spec"]["containers"][0];
            pod["status"] = json!({ "phase": phase, "containerStatuses": [{
                "name": container["name"], "image": container["image"], "imageID": "",
                "ready": false, "restartCount": 0, "state": state,
            }] });
        });
    }

    /// Returns what a command would do in a server's container, or `None` if it is not running.
    pub(super) fn try_exec(&self, pod: &str, command: &[String]) -> Option<Output> {
        self.servers.is_active(pod)?;
        Some(shell::run(
            command,
            RAFT_PATH,
            self.files_of(pod),
            self.now.unix_second(),
        ))
    }

    /// Runs a command in a server's container, and returns its output if it succeeds.
    pub(crate) fn exec(&mut self, pod: &str, command: &[String]) -> Option<String> {
        let is_meant = |word: &mut &str| command.iter().any(|it| it == word);
        if self.repair.failing_exec.take_if(is_meant).is_some() {
            return None;
        }
        let output = self.try_exec(pod, command)?;
        self.apply_output(pod, &output);
        if output.has_signalled {
            self.servers
                .terminate(self.kubernetes.pod_uid(NAMESPACE, pod)?, self.now);
        }
        (output.code == 0).then_some(output.stdout)
    }

    fn apply_output(&mut self, pod: &str, output: &Output) {
        if output.files != self.servers.files(pod) {
            self.servers.set_files(pod, &output.files);
            let shown = output
                .files
                .iter()
                .filter(|(path, _)| path.contains("vault.db") || path.ends_with("/peers.json"));
            self.note(format!(
                "{pod} has the files {:?}",
                shown.collect::<Vec<_>>()
            ));
        }
    }

    /// Each running server labels its own pod. The label of a stopped server stays as it was.
    pub(super) fn update_active_labels(&mut self) {
        for pod in PODS {
            let key = key(Kind::Pod, pod);
            if let Some(value) = self.servers.is_active(pod).map(|it| it.to_string())
                && self
                    .kubernetes
                    .object(&key)
                    .is_some_and(|it| it["metadata"]["labels"]["openbao-active"] != value)
            {
                self.note(format!("{pod} sets openbao-active={value}"));
                self.kubernetes.overwrite(&key, |it| {
                    it["metadata"]["labels"]["openbao-active"] = value.into();
                });
            }
        }
    }
}
