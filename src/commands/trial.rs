//! Connects a trial to a real cluster. `preflight`, `upgrade`, `migrate` and `snapshot verify` use it.

use std::{cell::Cell, collections::BTreeSet, time::Duration};

use jiff::SignedDuration;

use super::{
    connect::session::{AccountJwt, KubeSession, Session},
    process::input,
    tried_image,
};
use crate::{
    bao::{BaoClient, Security, ServerNames, TlsTransport, TokenSource, Transport},
    cli::{change::WaiverArgs, trial::TrialArgs},
    decide::{
        facts::{cluster_ids, storage_type},
        safety::replacement::{self, Situation},
        trial::{coverage, report, verdict, waiver},
    },
    engine::trial::Trial,
    error::Error,
    k8s::{Candidate, KubeTrial, PortForward, Rollout},
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
            waiver::Waiver,
        },
        cluster::Cluster,
        config::{seal_service::SealTest, server_config::Server},
        explanation::Explanation,
        fact::Fact,
        kubernetes::{probe::Probe, workload::Pod},
        names::{PodName, Pool},
        observation::Observation,
        run::plan::PlanStep,
        server::backends::MountState,
        trial::{
            self, Assignment, Design, Displacement, Outcome, PassedTrial, Proof, Reason, Skeleton,
            Witness,
        },
    },
    ports::{
        Checkpoints as _, Clock, Freshness, Inspection, PortError, Probes as _, Workloads as _,
        of_requests,
        trial::{TrialPod as _, TrialSource},
        within, within_or,
    },
    ui::{
        Screen,
        bar::Transfer,
        prompt::{self, Consent},
    },
};

/// The download must end well before the trial's pod does.
const DOWNLOAD: Duration = Duration::from_mins(10);

/// How long a trial that has passed stands for another one with the same inputs.
const RECENT: SignedDuration = SignedDuration::from_mins(15);

/// The waivers of a command line. `--no-trial` is stored like an ignored check.
pub(super) fn waivers(flags: &WaiverArgs, trial: TrialArgs) -> Vec<Waiver> {
    let mut waivers = flags.waivers();
    waivers.extend((trial.is_waived).then(waiver));
    waivers
}

/// Whether the user's Role may run no trial.
pub(super) async fn is_denied<C: Clock + Clone + 'static>(kubernetes: &KubeSession<C>) -> bool {
    let needs = trial::permissions(kubernetes.kube.reference());
    let answers = kubernetes.with_deadlines().review(&needs).await;
    answers.iter().any(|it| it.1 == Fact::Known(false))
}

/// A trial that is designed, and has not created anything yet.
pub(crate) struct Planned<'a, C> {
    kubernetes: &'a KubeSession<C>,
    /// `None` if the design has an obstacle.
    pod: Option<KubeTrial<'a, C>>,
    design: Design,
    assignment: Assignment,
}

impl<'a, C: Clock + Clone + 'static> Planned<'a, C> {
    pub(super) async fn new(
        kubernetes: &'a KubeSession<C>,
        candidate: Candidate<'_>,
        assignment: Assignment,
    ) -> Self {
        let limit = of_requests(kubernetes.request_timeout);
        let pod = within(
            &kubernetes.clock,
            limit,
            kubernetes.kube.design_trial(candidate),
        )
        .await;
        let design = match &pod {
            Ok(pod) => pod.design().clone(),
            Err(error) => Design {
                pod: trial::pod_name(kubernetes.kube.reference()),
                obstacle: Some(Outcome::NotRun(error.into())),
                ..Design::default()
            },
        };
        Self {
            kubernetes,
            pod: pod.ok(),
            design,
            assignment,
        }
    }

    /// Designs a trial of the cluster's current template.
    pub(super) async fn of_template(
        kubernetes: &'a KubeSession<C>,
        cluster: &Cluster,
        new_devices: Option<&BTreeSet<String>>,
        assignment: Assignment,
    ) -> Result<Self, PortError> {
        let kube = kubernetes.with_deadlines();
        let workload = kube
            .workload(cluster, Pool::Voters, Freshness::Fresh)
            .await?;
        let workload = &workload.ok_or_else(|| {
            PortError::NotFound(format!("the StatefulSet of {}", cluster.reference))
        })?;
        let servers = kube
            .servers(cluster, workload, Inspection::Containers)
            .await?;
        let candidate = Candidate {
            cluster,
            rollout: Rollout::live(workload, &servers),
            has_spare: workload.replicas > 2,
            audit_table: None,
            new_devices,
        };
        let assignment = Assignment {
            has_spare: candidate.has_spare,
            ..assignment
        };
        Ok(Self::new(kubernetes, candidate, assignment).await)
    }

    /// The findings that are known before the trial runs.
    pub(super) fn forecast(&self) -> Vec<Finding> {
        report::forecast(
            &self.design,
            &self.assignment,
            self.kubernetes.kube.reference(),
        )
    }

    /// Says what the trial does, where, and whom it affects.
    pub(super) fn description(&self, purpose: &str) -> String {
        report::description(purpose, &self.design, &self.assignment.reason)
    }

    /// The text of the trial's step in a plan.
    pub(super) fn step(&self) -> String {
        self.description(match self.assignment.reason {
            Reason::NewImage => "try the image",
            _ => "try the change",
        })
    }

    /// The step of an upgrade's plan.
    pub(super) fn plan_step(&self) -> PlanStep {
        PlanStep::writing(
            &self.step(),
            format!("pod/{} creation and deletion", self.design.pod),
        )
    }

    /// Runs the trial and removes its pod. If this is cancelled, call `Kube::end_trial`.
    pub(super) async fn outcome(&self, source: &impl TrialSource) -> Outcome {
        let KubeSession {
            kube, clock, own, ..
        } = self.kubernetes;
        let namespace = &kube.reference().namespace;
        let names = ServerNames {
            headless_service: self.design.pod.clone(),
            namespace: namespace.clone(),
        };
        // The server listens only on loopback, so even `--connect direct` needs a port-forward.
        let forward = PortForward::new(own.clone(), namespace).with_port(trial::PORT);
        let transport = TlsTransport::new(forward, clock.clone(), names, Security::Plain);
        let (pod, transport) = match (&self.pod, transport) {
            (Some(pod), Ok(transport)) => (pod, transport),
            (_, transport) => {
                let why = transport.err().map_or_default(|it| it.to_string());
                return self
                    .design
                    .obstacle
                    .clone()
                    .unwrap_or(Outcome::NotRun(why.into()));
            }
        };
        let trial = Trial {
            pod,
            server: &BaoClient::new(transport, clock.clone(), TokenSource::<AccountJwt<C>>::None),
            source,
            clock,
            assignment: &self.assignment,
            has_started: Cell::default(),
        };
        let mut outcome = Box::pin(trial.run()).await;
        if pod.has_less_memory() {
            outcome = verdict::with_less_memory(outcome);
        }
        Box::pin(kube.end_trial()).await;
        self.unless_outdated(outcome).await
    }

    /// Asks the scheduler whether a server that is not spare could return.
    async fn displacement(&self, outcome: &Outcome) -> Result<Option<Displacement>, PortError> {
        let Assignment {
            has_spare,
            proof,
            reason,
            ..
        } = &self.assignment;
        let would_stop_cluster = !has_spare
            && !matches!(reason, Reason::UnwatchedSeal | Reason::NextChange)
            && matches!(
                (outcome, proof),
                (Outcome::Passed(_), _) | (Outcome::NotRun(_), Proof::None)
            );
        if !would_stop_cluster {
            return Ok(None);
        }
        let Some(pod) = self.pod.as_ref() else {
            return Ok(None);
        };
        let question = async {
            match pod.displacement().await? {
                None => pod.lack_of_room().await,
                found => Ok(found),
            }
        };
        let limit = of_requests(self.kubernetes.request_timeout);
        let found = within(&self.kubernetes.clock, limit, Box::pin(question)).await;
        Box::pin(self.kubernetes.kube.end_trial()).await;
        found
    }

    /// The findings of a trial that could not start now. This creates nothing.
    pub(super) async fn obstacles(&self) -> Vec<Finding> {
        let refusal = async { self.pod.as_ref()?.refusal().await };
        let clock = &self.kubernetes.clock;
        let limit = of_requests(self.kubernetes.request_timeout);
        let refusal = within_or(clock, limit, Box::pin(refusal), |_| None).await;
        let outcome = self
            .design
            .obstacle
            .clone()
            .or(refusal.map(verdict::of_refused_pod));
        let cluster = self.kubernetes.kube.reference();
        outcome.map_or_else(Vec::new, |it| {
            report::findings(&it, &self.design, &self.assignment, cluster)
        })
    }

    async fn unless_outdated(&self, outcome: Outcome) -> Outcome {
        let clock = &self.kubernetes.clock;
        let limit = of_requests(self.kubernetes.request_timeout);
        let changed = async { self.pod.as_ref()?.changed_source().await };
        match within_or(clock, limit, Box::pin(changed), |_| None).await {
            Some(source) if !matches!(outcome, Outcome::Failed(_)) => Outcome::Outdated(source),
            _ => outcome,
        }
    }

    /// The outcome of a recent trial that had the same inputs.
    pub(super) fn earlier<T>(&self, session: &Session<T, C>) -> Option<Outcome> {
        let stored =
            || tried_image::load(&session.cluster.uid).filter(|_| self.assignment.has_spare);
        let last = session.last_trial.borrow().clone().or_else(stored)?;
        let is_recent = self.kubernetes.clock.wall().duration_since(last.at) < RECENT;
        let is_enough = matches!(last.outcome, Outcome::Passed(_))
            || self.assignment.reason == Reason::NewImage;
        (is_recent && is_enough && self.pod.as_ref()?.inputs()? == last.inputs)
            .then_some(last.outcome)
    }

    /// Like `reported`, but also prints that the trial begins, and does not repeat a recent one.
    pub(super) async fn announced<T: Transport>(
        &self,
        screen: Screen,
        session: &Session<T, C>,
        observed: &Observation,
        access: LeaderAccess,
    ) -> Tried {
        if let Some(outcome) = self.earlier(session) {
            let outcome = self.unless_outdated(outcome).await;
            let findings = report::findings(
                &outcome,
                &self.design,
                &self.assignment,
                &session.cluster.reference,
            );
            return Tried {
                findings,
                falls_short: false,
                is_outdated: matches!(outcome, Outcome::Outdated(_)),
            };
        }
        // A failed write to stderr cannot be reported.
        let _ = screen.note(&format!("trial: starting pod {}", self.design.pod));
        self.reported(screen, session, observed, access).await
    }

    /// Like `findings`, but also prints what a trial that passes has shown.
    pub(super) async fn reported<T: Transport>(
        &self,
        screen: Screen,
        session: &Session<T, C>,
        observed: &Observation,
        access: LeaderAccess,
    ) -> Tried {
        let tried = self.findings(screen, session, observed, access).await;
        for finding in tried
            .findings
            .iter()
            .filter(|it| it.verdict == Verdict::Pass)
        {
            let _ = screen.note(&format!("trial: {}", finding.message));
        }
        tried
    }

    /// Runs the trial with the cluster's own keys and mounts. The first finding is the trial's.
    async fn findings<T: Transport>(
        &self,
        screen: Screen,
        session: &Session<T, C>,
        observed: &Observation,
        access: LeaderAccess,
    ) -> Tried {
        let leader = match storage_type::other_than_raft(observed) {
            Some(storage) => Err(format!("{storage} storage has no snapshots")),
            None => cluster_ids::leader_for_token(observed),
        };
        let has_snapshots =
            leader.is_ok() && access != LeaderAccess::None && session.nodes.has_token();
        let mut outcome = self
            .outcome(&RunningCluster {
                screen,
                session,
                leader,
                access,
            })
            .await;
        match self.displacement(&outcome).await {
            Ok(Some(displacement)) => {
                return Tried {
                    findings: vec![report::displaced(&displacement)],
                    ..Tried::default()
                };
            }
            Err(error) if self.assignment.proof != Proof::None => {
                outcome = Outcome::NotRun(error.cause().because(format!(
                    "it cannot ask whether a node accepts the new pod ({error})"
                )));
            }
            // The warning of `workload.replacement` stands.
            Ok(None) | Err(_) => {}
        }
        if matches!(outcome, Outcome::Passed(_)) && coverage::proves_seal(&self.design) {
            session.nodes.note_working_seal();
        }
        let falls_short = report::falls_short(&outcome, &self.design, has_snapshots);
        let is_complete = !falls_short
            && match outcome {
                Outcome::Passed(_) => has_snapshots,
                Outcome::Started { .. } => self.assignment.reason == Reason::NewImage,
                _ => false,
            };
        let inputs = if is_complete {
            self.pod.as_ref().and_then(KubeTrial::inputs)
        } else {
            None
        };
        session.last_trial.replace(inputs.map(|inputs| PassedTrial {
            inputs,
            at: self.kubernetes.clock.wall(),
            outcome: outcome.clone(),
        }));
        tried_image::store(&session.cluster.uid, session.last_trial.borrow().as_ref());
        Tried {
            findings: report::findings(
                &outcome,
                &self.design,
                &self.assignment,
                &session.cluster.reference,
            ),
            falls_short,
            is_outdated: matches!(outcome, Outcome::Outdated(_)),
        }
    }
}

#[derive(Default)]
pub(super) struct Tried {
    pub(super) findings: Vec<Finding>,
    /// Whether the trial has covered less than the confirmed plan said.
    pub(super) falls_short: bool,
    /// Whether a ConfigMap or Secret of the pod has changed since the checks.
    pub(super) is_outdated: bool,
}

/// Asks again after a trial that fell short, if the user confirmed the plan at a terminal.
pub(super) async fn consent_without(screen: Screen, yes: bool) -> Result<Consent, Error> {
    let question = "The trial covered less than planned. Continue?".to_owned();
    Ok(input::consent(question, None, yes || !prompt::can_ask(), screen.err).await?)
}

/// Whether the running pods could be recreated from the current template. An upgrade has its own check.
pub(super) async fn replacement<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    observed: &Observation,
    servers: &[Server],
) -> Option<Finding> {
    let workload = observed.voters.known()?;
    let pods: Vec<PodName> = workload.pod_names().collect();
    let read = kubernetes
        .kube
        .read_replacements(Rollout::live(workload, servers), &pods);
    Some(
        match within(
            &kubernetes.clock,
            of_requests(kubernetes.request_timeout),
            read,
        )
        .await
        {
            Ok(all) => replacement::finding(
                &all,
                Situation {
                    has_spare: workload.replicas > 2,
                    is_proposal: false,
                },
            ),
            Err(error) => Finding::unknown(
                CheckId::WorkloadReplacement,
                format!("cannot check that the pods can be replaced: {error}"),
            ),
        },
    )
}

/// Which requests a trial may send to the cluster's leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LeaderAccess {
    /// Another process may move the leader, and a download would block its step-down.
    None,
    Snapshot,
    /// Also the test of the seal, which can hang. Only a command that changes the cluster may send it.
    SnapshotAndSealTest,
}

struct RunningCluster<'a, T, C> {
    screen: Screen,
    session: &'a Session<T, C>,
    leader: Result<&'a Pod, String>,
    access: LeaderAccess,
}

impl<T: Transport, C: Clock + 'static> TrialSource for RunningCluster<'_, T, C> {
    async fn skeleton(&self) -> Result<Skeleton, Explanation> {
        let leader = self.leader.clone()?;
        if self.access == LeaderAccess::None {
            return Err("a snapshot could block the upgrade that is running".into());
        }
        let bar = Transfer::new(self.screen, "read for the trial", None);
        let progress = |bytes| bar.reached(bytes);
        let download = self.session.nodes.download_skeleton(leader, &progress);
        let skeleton = within(&self.session.kubernetes.clock, DOWNLOAD, download).await;
        skeleton.map_err(|error| {
            error
                .cause()
                .because(format!("no snapshot was taken: {error}"))
        })
    }

    async fn leader_seal(&self) -> Witness {
        match (&self.leader, self.access) {
            (Err(_), _) => Witness::Unknown,
            (Ok(_), LeaderAccess::None | LeaderAccess::Snapshot) => Witness::NotAsked,
            (Ok(leader), LeaderAccess::SnapshotAndSealTest) => {
                match self.session.nodes.test_seal(leader).await {
                    SealTest::Passed => Witness::Has,
                    SealTest::Failed(_) | SealTest::Hung => Witness::Lacks,
                    SealTest::Inconclusive(_) => Witness::Unknown,
                }
            }
        }
    }

    async fn passes(&self, probe: &Probe) -> bool {
        match &self.leader {
            Ok(leader) => {
                let request = self
                    .session
                    .nodes
                    .failed_probe(leader, std::slice::from_ref(probe));
                request.await == Ok(None)
            }
            Err(_) => false,
        }
    }

    async fn is_dead(&self, path: &str) -> bool {
        match &self.leader {
            Ok(leader) => {
                self.session.nodes.mount_state(leader, path).await == Ok(MountState::Dead)
            }
            Err(_) => false,
        }
    }
}

/// The skeleton of a snapshot file, which has no cluster to be compared with.
pub(super) struct FromFile(pub(super) Result<Skeleton, String>);

impl TrialSource for FromFile {
    async fn skeleton(&self) -> Result<Skeleton, Explanation> {
        Ok(self.0.clone()?)
    }

    async fn leader_seal(&self) -> Witness {
        Witness::Unknown
    }

    async fn passes(&self, _: &Probe) -> bool {
        false
    }

    async fn is_dead(&self, _: &str) -> bool {
        false
    }
}
