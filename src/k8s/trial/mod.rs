//! Implements `TrialPod`: creates the pod of a trial, configures it and runs its server.

mod admission;
mod design;
mod labels;
mod launcher;
mod manifest;
mod memory;
mod network;
mod probes;
mod scheduler;
mod shell;
mod volumes;

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    time::Duration,
};

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use serde_json::{Value, json};
use tokio::sync::Mutex;

pub(crate) use self::design::Candidate;
use self::{
    admission::Purpose,
    launcher::Launcher,
    manifest::{DIRECTORY, LABEL},
    shell::{Shell, word},
};
use super::{
    adapter::Kube,
    client::{
        errors::{clean, one_line},
        wire,
    },
    names::core_path,
    server_config::{CHART_COPY, CHART_PLACEHOLDERS, ConfigInput, RealConfig, Source},
    workload::pods,
};
use crate::{
    model::{
        config::{
            audit_device::AuditDevice, destination::Address, setting::Digest, storage::innermost,
        },
        kubernetes::{
            other_container::{ContainerKind, OtherContainer},
            probe::{ProbeRun, Target},
            workload::{self, ContainerState},
        },
        names::PodName,
        text::{
            redact::{REDACTED, redacted, without_audit_entries},
            sanitize::without_escapes,
        },
        trial::{self, Control, Design, Stage, Witness},
        version::Version,
    },
    ports::{
        Clock, PortError, WriteMode,
        trial::{Configured, Output, TrialPod},
        within,
    },
};

/// How long the pod of another trial may stay Pending. Its owner would have given up by then.
const ABANDONED: Duration = Duration::from_secs(30);
/// How long to wait until the deleted pod no longer counts against a quota.
const REMOVAL: Duration = Duration::from_secs(20);
const LONGEST_LINE: usize = 1200;

pub(crate) struct KubeTrial<'a, C> {
    kube: &'a Kube<C>,
    design: Design,
    change: Variant,
    control: Option<(Control, Variant)>,
    runs_control: Cell<bool>,
    /// Whether the scheduler has put the pod with the change on the node of the running server.
    ran_beside_server: Cell<bool>,
    has_had_pod: Cell<bool>,
    /// Whether a quota has left the last pod less than the template's memory limit.
    has_less_memory: Cell<bool>,
    growths: Vec<scheduler::Growth>,
    vantage: network::Vantage,
    /// The ConfigMaps and Secrets as they were when the trial was designed.
    sources: BTreeMap<Source, Option<Digest>>,
    like: PodName,
    /// The paths of the new audit devices. `None` leaves every device out.
    new_devices: Option<BTreeSet<String>>,
    api_devices: Vec<AuditDevice>,
    session: RefCell<Option<Rc<Mutex<Shell>>>>,
    prepared: RefCell<Rc<Prepared>>,
}

/// The pod and the configuration of the change, or of the control.
struct Variant {
    /// The pod without requests, and with those of the template.
    manifests: [Value; 2],
    /// The pod's labels without those of the server.
    own_labels: Value,
    /// The template's annotations.
    annotations: BTreeMap<String, String>,
    inputs: Vec<ConfigInput>,
    launcher: Launcher,
}

/// What the later stages need from the real configuration.
#[derive(Default)]
struct Prepared {
    /// The names of the real files.
    names: Vec<String>,
    join_files: Vec<String>,
    credentials: Vec<String>,
    /// The port of each real listener, and the one that it has in the trial.
    ports: Vec<(u16, u16)>,
}

impl<C: Clock + 'static> Kube<C> {
    async fn trial_pod(&self) -> Result<Option<Pod>, PortError> {
        let name = trial::pod_name(&self.reference);
        let path = core_path(&self.reference.namespace, "pods", &name);
        wire::get(&self.own, &format!("pod {name}"), &path).await
    }

    async fn delete_trial_pod(&self, uid: &str) -> Result<(), PortError> {
        let name = trial::pod_name(&self.reference);
        let path = core_path(&self.reference.namespace, "pods", &name);
        match wire::delete(
            &self.own,
            &format!("pod {name}"),
            &path,
            uid,
            WriteMode::Real,
        )
        .await
        {
            Err(PortError::NotFound(_) | PortError::Conflict { .. }) => Ok(()),
            result => result,
        }
    }

    /// Deletes the pod that this process has created for a trial, if there is one.
    pub(crate) async fn end_trial(&self) {
        let Some(uid) = self.trial_uid.take() else {
            return;
        };
        let removal = async {
            self.delete_trial_pod(&uid).await?;
            while self
                .trial_pod()
                .await?
                .is_some_and(|it| it.uid().as_ref() == Some(&uid))
            {
                self.clock.sleep(Duration::from_millis(200)).await;
            }
            Ok(())
        };
        if let Err(error) = within(self.clock.as_ref(), REMOVAL, removal).await {
            let name = trial::pod_name(&self.reference);
            tracing::warn!("pod {name} stops automatically, but was not removed: {error}");
        }
    }
}

impl<C: Clock + 'static> KubeTrial<'_, C> {
    /// Names a ConfigMap or Secret that has changed since the trial was designed.
    pub(crate) async fn changed_source(&self) -> Option<String> {
        let now = self.kube.source_digests(&self.change.manifests[0]).await;
        let has_changed = |(source, old): &(&Source, &Option<Digest>)| {
            now.get(source).is_some_and(|it| it != *old)
        };
        Some(self.sources.iter().find(has_changed)?.0.to_string())
    }

    pub(crate) fn has_less_memory(&self) -> bool {
        self.has_less_memory.get()
    }

    fn variant(&self) -> &Variant {
        match &self.control {
            Some((_, control)) if self.runs_control.get() => control,
            _ => &self.change,
        }
    }

    fn shell(&self) -> Result<Rc<Mutex<Shell>>, PortError> {
        let shell = self.session.borrow().clone();
        shell.ok_or_else(|| PortError::other("the trial's pod is not configured"))
    }

    async fn run(&self, script: &str) -> Result<(String, i32), PortError> {
        self.shell()?
            .lock()
            .await
            .run(script, self.kube.clock.as_ref())
            .await
    }

    /// The lines of a program's output, without credentials.
    fn printable(&self, mut text: String) -> Vec<String> {
        let prepared = self.prepared.borrow();
        for credential in &prepared.credentials {
            text = text.replace(credential, REDACTED);
        }
        for (number, name) in prepared.names.iter().enumerate() {
            text = text.replace(&launcher::real_file(number), name);
        }
        let text = without_escapes(&redacted(&without_audit_entries(&text)));
        let lines = text.lines().map(|it| one_line(it, LONGEST_LINE));
        lines.filter(|it| !it.is_empty()).collect()
    }

    async fn create_from(&self, manifests: &[Value; 2], purpose: Purpose) -> Result<(), PortError> {
        let kube = self.kube;
        let what = format!("pod {}", self.design.pod);
        self.session.take();
        if let Some(other) = kube.trial_pod().await? {
            self.make_room(&other).await?;
            return Err(PortError::Conflict { what });
        }
        let path = format!("/api/v1/namespaces/{}/pods", kube.reference.namespace);
        let body = Box::pin(self.admitted(manifests, purpose)).await?;
        let created = wire::create::<Pod>(&kube.own, &what, &path, &body, WriteMode::Real).await?;
        self.has_had_pod.set(true);
        kube.trial_uid.replace(created.uid());
        Ok(())
    }

    /// Removes the pod of an earlier trial, unless another process may still use it.
    async fn make_room(&self, other: &Pod) -> Result<(), PortError> {
        if !other.labels().contains_key(LABEL) {
            let name = &self.design.pod;
            return Err(PortError::Invalid(format!(
                "pod {name} exists, and baoctl did not create it"
            )));
        }
        let uid = other.uid().unwrap_or_default();
        let age = other
            .creation_timestamp()
            .map(|it| self.kube.clock.wall().duration_since(it.0));
        let is_in_use = match other.status.as_ref().and_then(|it| it.phase.as_deref()) {
            Some("Running") => true,
            // With CRI-O, the inert containers keep the pod Pending while its server runs.
            Some("Pending") => {
                age.is_some_and(|it| it.unsigned_abs() < ABANDONED)
                    || pods::parse_as(other, 0)
                        .is_some_and(|it| matches!(it.container, ContainerState::Running { .. }))
            }
            _ => false,
        };
        let is_ours = self.kube.trial_uid.borrow().as_ref() == Some(&uid);
        if other.metadata.deletion_timestamp.is_none() && (is_ours || !is_in_use) {
            self.kube.delete_trial_pod(&uid).await?;
        }
        Ok(())
    }

    /// Returns the names and contents of the real files, with the chart's placeholders replaced. A
    /// file that cannot be read has the error instead, which the server then reports itself.
    async fn real_files(&self) -> Result<Vec<(String, Result<String, String>)>, PortError> {
        let mut files = Vec::new();
        for input in &self.variant().inputs {
            let mut found = Vec::new();
            if let Some(given) = &input.files {
                found.extend(
                    given
                        .iter()
                        .map(|(name, text)| (name.clone(), Ok(text.clone()))),
                );
            } else {
                let path = word(&input.path);
                let list = format!(
                    r#"[ -d {path} ] || {{ echo {path}; exit; }}
                    for f in {path}/*.hcl {path}/*.json; do [ ! -f "$f" ] || echo "$f"; done"#
                );
                for name in self.run(&list).await?.0.lines() {
                    let (text, code) = self.run(&format!("cat {}", word(name))).await?;
                    found.push((
                        name.to_owned(),
                        if code == 0 { Ok(text) } else { Err(text) },
                    ));
                }
            }
            if input.has_placeholders {
                for name in &CHART_PLACEHOLDERS {
                    let value = match *name {
                        "HOSTNAME" => self.like.to_string(),
                        _ => self.run(&format!(r#"printf %s "${name}""#)).await?.0,
                    };
                    let texts = found.iter_mut().filter_map(|(_, it)| it.as_mut().ok());
                    if !value.is_empty() {
                        for text in texts {
                            *text = text.replace(name, &value);
                        }
                    }
                }
            }
            files.extend(found);
        }
        Ok(files)
    }
}

/// The runtime's error for a container that it could not start.
fn start_error(pod: &Pod, name: &str) -> Option<String> {
    let statuses = pod.status.as_ref()?.container_statuses.as_ref()?;
    let state = statuses.iter().find(|it| it.name == name)?.state.as_ref()?;
    let ended = state.terminated.as_ref()?;
    matches!(
        ended.reason.as_deref()?,
        "StartError" | "ContainerCannotRun"
    )
    .then(|| ended.message.clone())?
}

/// Whether an inert container has yet to get as far as its command. CRI-O looks for that before it starts
/// one. If the runtime has failed earlier, for example at a limit, `container` gets that error.
fn is_unresolved(container: &mut OtherContainer, pod: &Pod) -> bool {
    let names_program = |message: &String| message.contains(manifest::NO_PROGRAM);
    if let Some(error) = start_error(pod, &container.name).filter(|it| !names_program(it)) {
        container.state = ContainerState::Waiting {
            reason: "StartError".to_owned(),
            message: Some(clean(&error)),
        };
    }
    container.kind != ContainerKind::Sidecar
        || match &container.state {
            ContainerState::Terminated { .. } => false,
            ContainerState::Waiting { message, .. } => !message.as_ref().is_some_and(names_program),
            ContainerState::Absent | ContainerState::Running { .. } => true,
        }
}

fn write_file(path: &str, text: &str) -> String {
    format!("printf %s {} >{path}\n", word(text))
}

impl<C: Clock + 'static> TrialPod for KubeTrial<'_, C> {
    fn design(&self) -> &Design {
        &self.design
    }

    async fn create(&self) -> Result<(), PortError> {
        self.create_from(&self.variant().manifests, Purpose::Server)
            .await
    }

    async fn observe(&self) -> Result<Option<workload::Pod>, PortError> {
        let pod = self.kube.trial_pod().await?;
        let ours = pod.filter(|it| it.uid() == *self.kube.trial_uid.borrow());
        let Some((mut pod, object)) = ours.and_then(|it| Some((pods::parse_as(&it, 0)?, it)))
        else {
            return Ok(None);
        };
        if pod.node == self.design.node && !self.runs_control.get() {
            self.ran_beside_server.set(true);
        }
        pod.other_containers
            .retain_mut(|it| is_unresolved(it, &object));
        if !pod.container_ready {
            pod.warnings = self.kube.warnings_about(&pod.pod.uid).await;
        }
        Ok(Some(pod))
    }

    async fn init_log(&self, container: &str) -> Vec<String> {
        self.kube.log(&self.design.pod, container, false).await
    }

    async fn configure(&self) -> Result<Configured, PortError> {
        let mut shell = Shell::open(&self.kube.api(), &self.design.pod).await?;
        shell.hold_pod().await?;
        self.session.replace(Some(Rc::new(Mutex::new(shell))));
        let mut real = RealConfig::default();
        let mut names = Vec::new();
        let mut unusable = None;
        let mut script = format!("set -e; umask 022; mkdir -m 777 {DIRECTORY}/raft\n");
        for (number, (name, text)) in self.real_files().await?.into_iter().enumerate() {
            if let Ok(text) = &text {
                script.push_str(&write_file(&launcher::real_file(number), text));
            }
            if let Err(why) = text.and_then(|it| real.merge(&it)) {
                unusable = Some(one_line(
                    &redacted(&format!("baoctl cannot read {name}: {why}")),
                    LONGEST_LINE,
                ));
            }
            names.push(name);
        }
        for device in &self.api_devices {
            let path = json!(device.path.trim_end_matches('/'));
            let file = json!(device.file);
            let stanza =
                format!("audit \"file\" {path} {{\n options {{\n file_path = {file}\n }}\n}}\n");
            unusable = unusable.or(real.merge(&stanza).err());
        }
        let keeps = |it: &AuditDevice| match &self.new_devices {
            None => false,
            Some(new) if new.contains(&it.path) => !self.runs_control.get(),
            Some(_) => !it.is_sink(),
        };
        let mut probes = self.design.changed_probes.iter();
        let has_listeners = probes.any(|it| matches!(it.target, Target::Command(_)));
        let (leading, audit_devices) =
            real.to_lead(&format!("{DIRECTORY}/raft"), keeps, has_listeners);
        script.push_str(&write_file(&launcher::file(Stage::Lead), &leading));
        script.push_str(&write_file(
            &launcher::file(Stage::Verify),
            &real.to_verify(),
        ));
        // These exist on a server's own volume.
        let empty = || {
            self.design
                .empty_directories
                .iter()
                .map(|it| ((), it.as_str(), ""))
        };
        for directory in real.directories().into_iter().filter(|it| {
            innermost(it, empty()).is_some() && !self.design.missing_files.contains(it)
        }) {
            script.extend(["mkdir -p -m 777 ", &word(&directory), " || true\n"]);
        }
        let (error, code) = self.run(&script).await?;
        if code != 0 {
            let error = one_line(&redacted(&error), LONGEST_LINE);
            return Err(PortError::Invalid(format!(
                "cannot write the trial's configuration: {error}"
            )));
        }
        self.prepared.replace(Rc::new(Prepared {
            names,
            join_files: real.join_files(),
            credentials: real.credentials(),
            ports: real.moved_ports(),
        }));
        Ok(Configured {
            unusable,
            has_local_storage: real.has_local_storage(),
            has_external_seal: real.has_external_seal(),
            downloads_plugins: real.downloads_plugins(),
            audit_devices,
        })
    }

    async fn version(&self) -> Result<Option<Version>, PortError> {
        // It prints, for example, `OpenBao v2.6.2 (COMMIT), built DATE`.
        let (text, _) = self.run("bao version").await?;
        let word = text
            .lines()
            .find_map(|it| it.strip_prefix("OpenBao ")?.split([' ', ',']).next());
        Ok(word.and_then(|it| it.parse().ok()))
    }

    async fn launch(&self, stage: Stage) -> Result<(), PortError> {
        let prepared = self.prepared.borrow().clone();
        let mut script =
            self.variant()
                .launcher
                .script(stage, prepared.names.len(), &prepared.join_files);
        if stage == Stage::Parse && self.variant().inputs.iter().any(|it| it.has_placeholders) {
            // The chart's start script exits if it cannot write this copy of the configuration.
            script.insert_str(
                0,
                &format!(
                    "true >{CHART_COPY} || exit 1
"
                ),
            );
        }
        self.shell()?.lock().await.start(&script).await
    }

    async fn output(&self) -> Result<Output, PortError> {
        let shell = self.shell()?;
        let (text, exit_code) = shell.lock().await.poll(self.kube.clock.as_ref()).await?;
        Ok(Output {
            lines: self.printable(text),
            exit_code,
        })
    }

    async fn run_probe(&self, command: &[String]) -> Result<ProbeRun, PortError> {
        Box::pin(self.run_beside_server(command)).await
    }

    fn switch_to_control(&self) -> Option<Control> {
        self.runs_control.set(true);
        self.control.as_ref().map(|it| it.0)
    }

    async fn reaches(&self, address: &Address) -> Option<bool> {
        network::connects(self.kube, &self.design.pod, address).await
    }

    async fn server_reaches(&self, address: &Address) -> Witness {
        self.vantage.test(self.kube, address).await
    }

    async fn server_reads(&self, path: &str) -> Witness {
        let command = ["/bin/sh", "-c", r#"[ -f "$1" ] && : <"$1""#, "sh", path];
        self.kube
            .exec(self.like.as_str(), &command)
            .await
            .map_or(Witness::Unknown, |_| Witness::Has)
    }

    async fn is_connected(&self) -> Result<bool, PortError> {
        let command = ["/bin/sh", "-c", "cat /proc/net/tcp /proc/net/tcp6; true"];
        Ok(network::has_connection(
            &self.kube.exec(&self.design.pod, &command).await?,
        ))
    }
}
