//! Runs a trial. It writes only to the trial's own pod, so it needs neither the Lease nor a record.

use std::{cell::Cell, time::Duration};

use crate::{
    decide::{
        facts::pod_failure,
        trial::{
            lack::{self, Lack},
            log, probes, verdict,
        },
    },
    model::{
        advice::evidence_line::EvidenceLine,
        config::destination::Purpose,
        kubernetes::{
            probe::Target,
            workload::{ContainerState, Pod},
        },
        repair::SealKey,
        trial::{
            Assignment, Control, Coverage, Data, Mounts, Outcome, Proof, Reason, Route, Stage,
            Symptom, Witness,
        },
        version::Version,
    },
    ports::{
        Clock, PortError,
        repair::TemporaryRoot,
        trial::{Configured, END_OF_FILES, Output, TrialPod, TrialServer, TrialSource},
        within,
    },
};

const POLL: Duration = Duration::from_millis(250);
const REQUEST: Duration = Duration::from_secs(30);
/// How long to wait for the pod of another trial to end.
const OTHER_TRIAL: Duration = Duration::from_secs(180);
/// How long the server may take for a stage.
const STAGE: Duration = Duration::from_secs(45);
/// The limit for a stage that downloads plugins, or starts those of many mounts.
const LONG_STAGE: Duration = Duration::from_secs(180);
/// How long a logged failure must last. The server retries, and logs the details afterwards.
const CONFIRMED: Duration = Duration::from_secs(1);

pub(crate) struct Trial<'a, P, S, D, C> {
    pub(crate) pod: &'a P,
    pub(crate) server: &'a S,
    pub(crate) source: &'a D,
    pub(crate) clock: &'a C,
    pub(crate) assignment: &'a Assignment,
    /// Whether a node has pulled the image and started its container.
    pub(crate) has_started: Cell<bool>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    Change,
    /// The running image and configuration, up to the stage in which the change has failed.
    Control(Stage),
}

impl Subject {
    fn continues_after(self, stage: Stage) -> Result<(), Early> {
        if self == Self::Control(stage) {
            return Err(Early::Judged(Outcome::NotRun(
                "the control has passed".into(),
            )));
        }
        Ok(())
    }
}

/// Why a trial ends before its last stage.
enum Early {
    Judged(Outcome),
    Failed(Symptom),
    /// The server has neither finished this stage nor failed within this time.
    Silent(Stage, Duration),
    /// A request to Kubernetes or to the pod failed.
    Lost(PortError),
}

impl From<PortError> for Early {
    fn from(error: PortError) -> Self {
        Self::Lost(error)
    }
}

impl<P: TrialPod, S: TrialServer, D: TrialSource, C: Clock> Trial<'_, P, S, D, C> {
    /// Runs the trial, and once more if it was interrupted. The caller removes the pod.
    pub(crate) async fn run(&self) -> Outcome {
        if let Some(outcome) = &self.pod.design().obstacle {
            return outcome.clone();
        }
        let mut result = Box::pin(self.attempt(Subject::Change)).await;
        if result.as_ref().is_err_and(PortError::is_transient) {
            result = Box::pin(self.attempt(Subject::Change)).await;
        }
        let outcome = match result {
            Ok(Ok(outcome)) => outcome,
            Ok(Err(symptom)) => Box::pin(self.judge(symptom)).await,
            Err(error) => Outcome::NotRun(error.into()),
        };
        match outcome {
            Outcome::NotRun(why)
                if self.has_started.get()
                    && self.assignment.proof == Proof::Image
                    && !why.is_unanswered() =>
            {
                Outcome::Started {
                    version: None,
                    limit: Some(why.into()),
                }
            }
            outcome => outcome,
        }
    }

    /// The inner error is a failure of the server's process, which has yet to be judged.
    async fn attempt(&self, subject: Subject) -> Result<Result<Outcome, Symptom>, PortError> {
        let mut configured = Configured::default();
        Ok(
            match Box::pin(self.stages(subject, &mut configured)).await {
                Ok(coverage) => Ok(Outcome::Passed(coverage)),
                Err(Early::Judged(outcome)) => Ok(outcome),
                Err(Early::Failed(symptom)) => Err(symptom),
                Err(Early::Silent(stage, waited)) => {
                    let is_connected = self.request(self.pod.is_connected()).await?;
                    verdict::of_silence(stage, waited, is_connected, configured.has_external_seal)
                        .map_or_else(Ok, Err)
                }
                Err(Early::Lost(error)) => Ok(self.explain(error).await?),
            },
        )
    }

    async fn judge(&self, symptom: Symptom) -> Outcome {
        let server = self.ask_server(&symptom).await;
        if let Some(outcome) = verdict::of_server(&symptom, server, self.pod.design()) {
            return outcome;
        }
        let is_shared = match self.pod.switch_to_control() {
            None => false,
            Some(Control::Identical) => true,
            Some(kind) => {
                let control = Box::pin(self.attempt(Subject::Control(symptom.stage))).await;
                matches!(control, Ok(Err(control)) if verdict::is_same(&symptom, &control, kind))
            }
        };
        if is_shared {
            verdict::judge_shared_failure(symptom, server, self.pod.design(), self.assignment)
        } else {
            Outcome::Failed(symptom)
        }
    }

    /// Whether a running server has what the trial lacked.
    async fn ask_server(&self, symptom: &Symptom) -> Witness {
        let design = self.pod.design();
        match lack::of(symptom) {
            Some(Lack::Permission(path)) => self.pod.server_reads(&path).await,
            Some(Lack::SealAccess) if design.unchanged.seal => {
                verdict::credentials(self.source.leader_seal().await, design)
            }
            Some(Lack::Connection { is_to_seal, .. }) => {
                let mut server = Witness::Unknown;
                // If the trial can connect too, the service itself has failed.
                if let Some(address) = lack::address(symptom)
                    && self.pod.reaches(&address).await == Some(false)
                {
                    server = self.pod.server_reaches(&address).await;
                }
                if server == Witness::Unknown && is_to_seal && design.unchanged.seal {
                    server = self.source.leader_seal().await;
                }
                server
            }
            _ => Witness::Unknown,
        }
    }

    /// Ends the trial if only its pod is kept from a service. The server would retry for minutes.
    async fn check_connections(&self) -> Result<(), Early> {
        let design = self.pod.design();
        for reach in design
            .destinations
            .iter()
            .filter(|it| !matches!(it.destination.purpose, Purpose::Audit(_)))
        {
            // Only the server's own error shows a mistyped address.
            if (reach.server == Witness::Has || !reach.is_new)
                && let Some(outcome) = verdict::of_connection(
                    &reach.destination.to_string(),
                    Route::Network,
                    reach.server,
                    design,
                )
                && self.pod.reaches(&reach.destination.address).await == Some(false)
            {
                return Err(Early::Judged(outcome));
            }
        }
        Ok(())
    }

    /// A container that exceeds its memory limit is killed with the connection to it.
    async fn explain(&self, error: PortError) -> Result<Outcome, PortError> {
        if error.is_transient() {
            self.clock.sleep(2 * CONFIRMED).await;
            let pod = self.request(self.pod.observe()).await.ok().flatten();
            let design = self.pod.design();
            let outcome =
                pod.and_then(|it| verdict::of_pod(&it, design, Duration::ZERO, Duration::ZERO));
            if let Some(failure @ Outcome::Failed(_)) = outcome {
                return Ok(failure);
            }
        }
        Err(error)
    }

    async fn stages(
        &self,
        subject: Subject,
        configured: &mut Configured,
    ) -> Result<Coverage, Early> {
        let pod = &Box::pin(self.start_pod()).await?;
        *configured = self.request(self.pod.configure()).await?;
        if !pod.other_containers.is_empty() {
            Box::pin(self.until_pod(|it| it.other_containers.is_empty())).await?;
        }
        let limit = if configured.downloads_plugins {
            LONG_STAGE
        } else {
            STAGE
        };
        let (code, lines) = self.until_exit(Stage::Parse, STAGE).await?;
        if !lines.iter().any(|it| it.contains(END_OF_FILES)) {
            return Err(Early::Failed(log::exit(Stage::Parse, code, &lines)));
        }
        if subject == Subject::Change {
            Box::pin(self.try_kept_probes()).await?;
        }
        if self.assignment.reason == Reason::NewImage {
            subject.continues_after(Stage::Parse)?;
            let version = self.request(self.pod.version()).await?;
            self.require_version(version.as_ref())?;
            let limit = None;
            return Err(Early::Judged(Outcome::Started { version, limit }));
        }
        if let Some(why) = &configured.unusable {
            return Err(Early::Judged(Outcome::NotRun(why.clone().into())));
        }
        subject.continues_after(Stage::Parse)?;
        Box::pin(self.check_connections()).await?;
        if configured.has_local_storage {
            let (code, lines) = self.until_exit(Stage::Verify, limit).await?;
            if code != 0 {
                return Err(Early::Failed(log::exit(Stage::Verify, code, &lines)));
            }
        }
        subject.continues_after(Stage::Verify)?;
        let root = Box::pin(self.lead(pod, limit)).await?;
        subject.continues_after(Stage::Lead)?;
        let view = self
            .request(async { Ok(self.server.view(pod).await) })
            .await?;
        let version = view.version().cloned();
        self.require_version(version.as_ref())?;
        let doubtful_probes = if subject == Subject::Change {
            Box::pin(self.try_changed_probes(pod)).await?
        } else {
            Vec::new()
        };
        let data = match root.seal {
            SealKey::Same if !self.assignment.leaves_shamir => {
                Box::pin(self.load(pod, &root)).await?
            }
            SealKey::Same | SealKey::Different => Data::Shamir,
        };
        Ok(Coverage {
            version: version.map(Box::new),
            audit_devices: configured.audit_devices.iter().cloned().collect(),
            doubtful_probes,
            data,
        })
    }

    async fn try_kept_probes(&self) -> Result<(), Early> {
        for probe in &self.pod.design().kept_probes {
            if let Target::Command(command) = &probe.target
                && let Some(outcome) = probes::of_kept(
                    probe.kind,
                    &self.request(self.pod.run_probe(command)).await?,
                )
            {
                return Err(Early::Judged(outcome));
            }
        }
        Ok(())
    }

    /// Returns why the result of some probes shows nothing.
    async fn try_changed_probes(&self, pod: &Pod) -> Result<Vec<String>, Early> {
        let mut doubtful = Vec::new();
        for probe in &self.pod.design().changed_probes {
            if let Target::Command(command) = &probe.target {
                let mut run = self.request(self.pod.run_probe(command)).await?;
                // The kubelet also tolerates a slow first start of a program.
                if run.took > probe.timeout {
                    run = self.request(self.pod.run_probe(command)).await?;
                }
                doubtful.extend(probes::of_changed(probe, &run).map_err(Early::Judged)?);
            } else if let Some(failure) = self.request(self.server.request_probe(pod, probe)).await?
                // A path can need the cluster's data, or a setting that the trial omits.
                && !self.source.passes(probe).await
            {
                return Err(Early::Judged(probes::failed(&failure, Vec::new())));
            }
        }
        Ok(doubtful)
    }

    fn require_version(&self, found: Option<&Version>) -> Result<(), Early> {
        match found.zip(self.assignment.version.as_ref()) {
            Some((found, wanted)) if found != wanted => {
                Err(Early::Judged(Outcome::Failed(Symptom {
                    stage: Stage::Pod,
                    what: format!("its image contains OpenBao {found}, not {wanted}"),
                    is_about_seal: false,
                    evidence: Vec::new(),
                })))
            }
            _ => Ok(()),
        }
    }

    async fn start_pod(&self) -> Result<Pod, Early> {
        let began = self.clock.monotonic();
        while let Err(error) = self.request(self.pod.create()).await {
            match error {
                PortError::Conflict { .. } if self.since(began) < OTHER_TRIAL => {
                    self.clock.sleep(2 * POLL).await;
                }
                error if error.is_transient() => return Err(error.into()),
                error => return Err(Early::Judged(verdict::of_refused_pod(error))),
            }
        }
        self.until_pod(|it| matches!(it.container, ContainerState::Running { .. }))
            .await
    }

    /// Waits until `is_done` holds for the pod, or one of its containers has failed.
    async fn until_pod(&self, is_done: fn(&Pod) -> bool) -> Result<Pod, Early> {
        let design = self.pod.design();
        let began = self.clock.monotonic();
        let mut failing_since = None;
        loop {
            let gone = || PortError::other(format!("pod {} was deleted", design.pod));
            let pod = self.request(self.pod.observe()).await?;
            let pod = pod.filter(|it| !it.terminating).ok_or_else(gone)?;
            // The container of an image without a shell ends at once.
            if let ContainerState::Running { .. } | ContainerState::Terminated { .. } =
                pod.container
            {
                self.has_started.set(true);
            }
            if is_done(&pod) {
                return Ok(pod);
            }
            failing_since =
                pod_failure::class(&pod).map(|_| failing_since.unwrap_or(self.clock.monotonic()));
            let failing = failing_since.map_or_default(|it| self.since(it));
            if let Some(mut outcome) = verdict::of_pod(&pod, design, failing, self.since(began)) {
                if let Some((name, _)) = verdict::failed_init_container(&pod) {
                    let lines = self
                        .request(async { Ok(self.pod.init_log(name).await) })
                        .await;
                    let error = log::last_messages(&lines.unwrap_or_default()).join(" ");
                    let line = EvidenceLine::log(Some(name), &error).to_string();
                    match &mut outcome {
                        _ if error.is_empty() => {}
                        Outcome::NotRun(why) => {
                            *why = why.cause().because(format!("{why}: {line}"));
                        }
                        Outcome::Failed(symptom) => symptom.evidence.push(line),
                        Outcome::Passed(_) | Outcome::Started { .. } | Outcome::Outdated(_) => {}
                    }
                }
                return Err(Early::Judged(outcome));
            }
            self.clock.sleep(POLL).await;
        }
    }

    async fn until_exit(&self, stage: Stage, limit: Duration) -> Result<(i32, Vec<String>), Early> {
        self.request(self.pod.launch(stage)).await?;
        let began = self.clock.monotonic();
        loop {
            match self.pod.output().await? {
                Output {
                    lines,
                    exit_code: Some(code),
                } => return Ok((code, lines)),
                _ if self.since(began) > limit => return Err(Early::Silent(stage, limit)),
                _ => {}
            }
        }
    }

    /// Waits until `is_done` holds for the running server's log, or the part of it that `scope` selects
    /// shows a failure.
    async fn until(
        &self,
        stage: Stage,
        limit: Duration,
        scope: fn(&[String]) -> &[String],
        is_done: impl AsyncFn(&[String]) -> bool,
    ) -> Result<Vec<String>, Early> {
        let began = self.clock.monotonic();
        let mut failing_since = None;
        loop {
            let Output { lines, exit_code } = self.pod.output().await?;
            if let Some(code) = exit_code {
                return Err(Early::Failed(log::exit(stage, code, &lines)));
            }
            let lines = scope(&lines);
            match log::failure(stage, lines) {
                Some(symptom) => {
                    let since = *failing_since.get_or_insert(self.clock.monotonic());
                    if self.since(since) >= CONFIRMED {
                        return Err(Early::Failed(symptom));
                    }
                }
                None if is_done(lines).await => return Ok(lines.to_vec()),
                None if self.since(began) > limit => return Err(Early::Silent(stage, limit)),
                None => failing_since = None,
            }
        }
    }

    async fn leads(&self, pod: &Pod, lines: &[String]) -> bool {
        let view = async { Ok(self.server.view(pod).await) };
        log::is_set_up(lines) && self.request(view).await.is_ok_and(|it| it.is_active())
    }

    async fn lead(&self, pod: &Pod, limit: Duration) -> Result<TemporaryRoot, Early> {
        self.request(self.pod.launch(Stage::Lead)).await?;
        self.until(Stage::Lead, limit, |it| it, async |it| log::has_started(it))
            .await?;
        // From here on, an error comes from the server and not from the connection to it.
        let view = self
            .request(async { Ok(self.server.view(pod).await) })
            .await?;
        if let Some(why) = view.health.unknown() {
            return Err(PortError::other(format!("cannot connect to its server: {why}")).into());
        }
        let began = self.clock.monotonic();
        let root = match within(self.clock, STAGE, self.server.initialize_empty(pod)).await {
            Ok(root) => root,
            Err(error) => {
                let Output { lines, exit_code } = self.pod.output().await?;
                let logged = exit_code.map(|code| log::exit(Stage::Lead, code, &lines));
                return Err(
                    match (logged.or_else(|| log::failure(Stage::Lead, &lines)), error) {
                        (Some(symptom), _) => Early::Failed(symptom),
                        (None, _) if self.since(began) >= STAGE => {
                            Early::Silent(Stage::Lead, STAGE)
                        }
                        (None, error @ PortError::NoAnswer(_)) => error.into(),
                        (None, error) => Early::Failed(Symptom {
                            stage: Stage::Lead,
                            what: "it cannot be initialized with its seal".to_owned(),
                            is_about_seal: true,
                            evidence: vec![error.to_string()],
                        }),
                    },
                );
            }
        };
        self.until(
            Stage::Lead,
            STAGE,
            |it| it,
            async |it| self.leads(pod, it).await,
        )
        .await?;
        Ok(root)
    }

    /// The snapshot is taken only now that the seal is known to work. Otherwise, the download could
    /// hang the leader (`docs/facts/openbao.md` O46).
    async fn load(&self, pod: &Pod, root: &TemporaryRoot) -> Result<Data, Early> {
        let skeleton = match self.source.skeleton().await {
            Ok(skeleton) => skeleton,
            Err(why) => return Ok(Data::NotLoaded(why)),
        };
        match within(self.clock, STAGE, self.server.load(pod, &skeleton, root)).await {
            Err(error @ PortError::NoAnswer(_)) => return Err(error.into()),
            Err(error) => return Ok(Data::NotLoaded(error.into())),
            Ok(()) => {}
        }
        let is_done = async |it: &[String]| self.leads(pod, it).await;
        let lines = self
            .until(Stage::Load, LONG_STAGE, log::after_restore, is_done)
            .await?;
        let (loaded, dead) = log::mounts(&lines);
        if loaded == 0 {
            return Ok(Data::NotLoaded(
                "baoctl finds no mount in this version's log".into(),
            ));
        }
        let mut mounts = Mounts {
            loaded,
            ..Mounts::default()
        };
        for mount in dead {
            if verdict::missing_directory(&mount.error, self.pod.design()).is_some() {
                mounts.untried.push(mount.path);
            } else if !self.source.is_dead(&mount.path).await {
                mounts.dead.push(mount);
            }
        }
        Ok(Data::Loaded(mounts))
    }

    fn request<T>(
        &self,
        call: impl Future<Output = Result<T, PortError>>,
    ) -> impl Future<Output = Result<T, PortError>> {
        within(self.clock, REQUEST, call)
    }

    fn since(&self, moment: Duration) -> Duration {
        self.clock.monotonic().saturating_sub(moment)
    }
}
