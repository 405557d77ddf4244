//! Observes the cluster and evaluates the preflight checks, retrying inconclusive ones.

use std::{borrow::Cow, path::Path, time::Duration};

use super::{
    confirmed::covered_flag, proposal::Proposal, reading::Reading, retry::Retry, saved_snapshot,
    settings, snapshot_files::LocalFiles, unseal_test,
};
use crate::{
    bao::Transport,
    commands::{
        connect::{first_reads::PATIENCE, session::Session},
        snapshot::check_destination,
        trial::{Planned, is_denied},
    },
    decide::{
        facts::{data_version, downtime, leadership},
        preflight::{
            self, ExistingFile, GivenWaivers, Intent, Report, Restart, TrialUse,
            read_only::is_read_only, record, trial, waivers::Declared,
        },
        run_choice::work::Run,
        safety::{irreversible, replacement},
    },
    engine::{self, examine::Occasion},
    k8s::{Candidate, Rollout},
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict, update},
            missing_flag::MissingFlag,
            waiver::Waiver,
        },
        config::{change::Aspect, server_config::Server},
        fact::Fact,
        kubernetes::{probe::Target, replacement::Replacement, workload::Workload},
        observation::Observation,
        run::record::RunRecord,
        survey::Survey,
        trial::{Assignment, Proof, Reason},
    },
    ports::{
        Clock, Freshness, Inspection, PortError, Probes as _, Workloads as _, of_requests, within,
    },
};

/// How a command runs the checks.
#[derive(Clone)]
pub(crate) struct Options<'a> {
    pub(crate) intent: Intent,
    pub(crate) waivers: GivenWaivers,
    pub(crate) proposal: Option<&'a Proposal>,
    /// How long to retry if no check failed but some could not be evaluated.
    pub(crate) patience: Duration,
}

/// The preflight checks of one run.
pub(crate) struct Checks<'a, T, C> {
    pub(crate) session: &'a Session<T, C>,
    pub(crate) intent: Intent,
    pub(crate) proposal: Option<&'a Proposal>,
    pub(crate) reading: &'a Reading,
    /// Whether this continues a run that is already recorded in the cluster.
    pub(crate) resumed: bool,
}

pub(crate) struct Checked<'a, T, C> {
    pub(crate) checks: Checks<'a, T, C>,
    pub(crate) evaluation: Evaluation,
    /// The trial that the run needs. It has not created anything yet.
    pub(crate) trial: Option<Planned<'a, C>>,
}

/// Completes the run's record, and checks the run. Every command checks its work here.
pub(crate) async fn check<'a, T: Transport, C: Clock + Clone + 'static>(
    session: &'a Session<T, C>,
    mut options: Options<'a>,
    reading: &'a Reading,
    run: &mut Run,
) -> Checked<'a, T, C> {
    let unchecked = run.record.clone();
    let checked = Box::pin(check_once(session, options.clone(), reading, run)).await;
    let intent = &mut options.intent;
    if !intent.has_person {
        return checked;
    }
    let findings = checked.evaluation.findings.iter();
    let flags: Vec<MissingFlag> = findings
        .filter_map(|it| covered_flag(it, session, intent.snapshot.is_some()))
        .collect();
    if flags.is_empty() {
        return checked;
    }
    for flag in flags {
        match flag {
            MissingFlag::Snapshot(directory) => intent.snapshot = Some(directory.into()),
            _ => options.waivers.flags.push(Waiver::WaitForUnseal),
        }
    }
    // Further checks apply with these flags, such as those of the disk and of the liveness probe.
    run.record = unchecked;
    Box::pin(check_once(session, options, reading, run)).await
}

async fn check_once<'a, T: Transport, C: Clock + Clone + 'static>(
    session: &'a Session<T, C>,
    options: Options<'a>,
    reading: &'a Reading,
    run: &mut Run,
) -> Checked<'a, T, C> {
    let first = &reading.first.observed;
    if options.intent.existing_file == ExistingFile::Overwrite {
        session.nodes.allow_overwriting();
    }
    Box::pin(engine::learn_from_logs(
        &session.ports().kube,
        first,
        &mut run.record,
    ))
    .await;
    let servers = Box::pin(read_declared(session, reading, &options.waivers)).await;
    let declared = Declared {
        servers: &servers,
        pending_spec: session.kubernetes.kube.pending_spec(&[]).fields,
    };
    let checks = Checks {
        session,
        intent: record::apply_intent(
            run,
            options.intent,
            options.waivers,
            reading.facts(),
            &declared,
            &LocalFiles,
        ),
        proposal: options.proposal,
        reading,
        resumed: run.resumed,
    };
    let mut evaluation = Box::pin(checks.evaluate(run, options.patience)).await;
    record::mark_checked(run, first, reading.compared.as_deref(), &evaluation.survey);
    let trial = Box::pin(checks.plan_trial(&run.record, &mut evaluation)).await;
    Checked {
        checks,
        evaluation,
        trial,
    }
}

/// The configuration of a chart cluster. It is read again only if waivers of an earlier run may depend on it.
async fn read_declared<'a, T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    reading: &'a Reading,
    waivers: &GivenWaivers,
) -> Cow<'a, [Server]> {
    let observed = &reading.first.observed;
    let follows_run = waivers.first_run.is_some() || observed.recorded_run().is_some();
    match observed.with_user_template().zip(observed.voters.known()) {
        Some((cluster, set)) if follows_run && reading.servers().is_empty() => {
            let kube = session.ports().kube;
            let read = kube.servers(cluster, set, Inspection::Objects);
            read.await.unwrap_or_default().into()
        }
        _ => reading.servers().into(),
    }
}

/// The findings of the checks, and the survey of the cluster that they are based on.
pub(crate) struct Evaluation {
    pub(crate) survey: Survey,
    pub(crate) findings: Vec<Finding>,
    /// Why this pod order was chosen.
    pub(crate) order_reason: String,
    pub(crate) restart: Restart,
    /// What the run's trial must show, if it has one.
    pub(crate) trial: Option<Assignment>,
}

impl<'a, T: Transport, C: Clock + Clone + 'static> Checks<'a, T, C> {
    /// Evaluates the checks, and repeats them for up to `patience` while they are inconclusive.
    async fn evaluate(&self, run: &mut Run, patience: Duration) -> Evaluation {
        let session = self.session;
        let mut observed = self.reading.first.observed.clone();
        let mut retry = Retry::new(&session.kubernetes.clock, patience);
        loop {
            let mut survey = Box::pin(self.survey(&mut run.record, observed)).await;
            let order_reason = record::apply_survey(run, &self.intent, &survey);
            let Report {
                findings,
                restart,
                trial,
            } = Box::pin(self.evaluate_once(&run.record, &mut survey)).await;
            if !retry.pause_for_retry(&findings, &survey).await {
                return Evaluation {
                    survey,
                    findings,
                    order_reason,
                    restart,
                    trial,
                };
            }
            observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        }
    }

    /// Reads what does not depend on the order of the pods or on a later login.
    async fn survey(&self, run: &mut RunRecord, observed: Observation) -> Survey {
        let session = self.session;
        let mut survey = Box::pin(engine::survey(
            session.ports(),
            observed,
            run,
            &session.access,
        ))
        .await;
        survey.evidence.pending = self.reading.evidence.pending.clone();
        if let Some(proposal) = self.proposal {
            proposal.apply(&mut survey.observed);
            Box::pin(proposal.replace_configuration(session, &mut survey)).await;
        }
        if survey.backends.is_none() {
            survey.backends = Box::pin(settings::plugin_mounts(session, &survey)).await;
        }
        if let Err(error) = Box::pin(find_earlier_claims(session, run, &survey.observed)).await {
            // Without this, the run could delete a claim of unknown origin.
            survey.observed.colour_parts = Fact::Unknown(error.into());
        }
        survey
    }

    /// Evaluates the checks again after the user has confirmed. Only then is baoctl allowed to
    /// create the ServiceAccount that it needs to log in.
    pub(crate) async fn evaluate_after_login(
        &self,
        record: &RunRecord,
        survey: &mut Survey,
    ) -> Vec<Finding> {
        // Without a leader there is no new login, and the missing account would still be blamed.
        self.session.nodes.forget_login_failure();
        let mut retry = Retry::new(&self.session.kubernetes.clock, PATIENCE);
        loop {
            Box::pin(engine::catch_up(self.session.ports(), survey)).await;
            let findings = Box::pin(self.evaluate_once(record, survey)).await.findings;
            if !retry.pause_for_retry(&findings, survey).await {
                return findings;
            }
        }
    }

    async fn evaluate_once(&self, run: &RunRecord, survey: &mut Survey) -> Report {
        Box::pin(self.complete_survey(run, survey)).await;
        let mut report = preflight::check(&self.intent, run, self.resumed, survey);
        let needs_keys =
            |it: &Finding| it.id == CheckId::BaoAutoUnseal && it.verdict == Verdict::Warn;
        if report.findings.iter().any(needs_keys) {
            let failure = Box::pin(unseal_test::check_connection(
                self.session,
                &survey.observed,
            ))
            .await;
            update(&mut report.findings, Vec::from_iter(failure));
        }
        report
    }

    /// Reads the rest of the survey, which a new login can change.
    async fn complete_survey(&self, run: &RunRecord, survey: &mut Survey) {
        let session = self.session;
        let known = &self.reading.evidence;
        let examiner = session.examiner();
        let (mut evidence, replacements) = futures::join!(
            examiner.examine(&survey.observed, Occasion::Preflight(&survey.evidence)),
            Box::pin(self.read_replacements(run, survey))
        );
        evidence.volume_version.clone_from(&known.volume_version);
        if evidence.revisions.known().is_none() {
            evidence.revisions.clone_from(&known.revisions);
        }
        survey.data_version = data_version::known(&survey.observed, &evidence)
            .or_else(|| data_version::known(&survey.observed, known));
        survey.evidence = evidence;
        survey.replacements = replacements;
        survey.failed_probe = Box::pin(self.test_changed_probes(run, survey)).await;
        survey.pending_spec = session.kubernetes.kube.pending_spec(survey.servers());
        survey.cleanup = Box::pin(settings::dead_server_cleanup(session, &survey.observed)).await;
        survey.seal_log = Box::pin(settings::seal_log(session, &survey.observed)).await;
        survey.audit_table = Box::pin(settings::audit_devices_if_needed(session, survey)).await;
        survey.reviewer_tokens = Box::pin(settings::reviewer_tokens(session, survey)).await;
        if preflight::affects_key_backups(&self.intent, run, self.resumed) {
            survey.has_key_backup = Box::pin(settings::has_key_backup(session, survey)).await;
        }
        survey.snapshot_file = self
            .check_saved_snapshot(run, &survey.observed)
            .or_else(|| self.check_snapshot_file(run));
        survey.image_failure_policy = session.kubernetes.kube.image_failure_policy();
        survey.login_failure = session.nodes.login_failure();
    }

    fn rollout<'r>(
        &'r self,
        run: &'r RunRecord,
        workload: &'r Workload,
        survey: &'r Survey,
    ) -> Rollout<'r> {
        Rollout {
            workload,
            servers: survey.servers(),
            image: Some(run.target.image.as_str()).filter(|it| !it.is_empty()),
            proposed: self.proposal.and_then(Proposal::objects),
        }
    }

    async fn read_replacements(
        &self,
        run: &RunRecord,
        survey: &Survey,
    ) -> Option<Fact<Vec<Replacement>>> {
        let kubernetes = &self.session.kubernetes;
        let set = survey.observed.voters.known()?;
        // The active server still serves if only a sidecar keeps its pod from being Ready.
        let leader = leadership::sole_claimant(&survey.observed).map(|it| it.pod.name.clone());
        let needed: Vec<_> = run.cures.iter().cloned().chain(leader).collect();
        let pods =
            Some(replacement::list_pending(set, run, &needed)).filter(|it| !it.is_empty())?;
        let read = kubernetes
            .kube
            .read_replacements(self.rollout(run, set, survey), &pods);
        Some(
            within(
                &kubernetes.clock,
                of_requests(kubernetes.request_timeout),
                read,
            )
            .await
            .into(),
        )
    }

    /// Without a spare server, a new one would show a wrong probe too late, so ask the running ones.
    async fn test_changed_probes(&self, run: &RunRecord, survey: &Survey) -> Fact<Option<String>> {
        let kubernetes = &self.session.kubernetes;
        let is_due = downtime::is_unavoidable(run) && !self.resumed;
        for it in survey
            .replacements()
            .iter()
            .filter(|it| is_due && it.changes.iter().any(|it| it.aspect == Aspect::Probe))
        {
            // The new configuration can enable the web interface.
            let mut probes = it.probes.clone();
            if it.changes.iter().any(|it| it.aspect == Aspect::Server) {
                probes.retain(|it| !matches!(&it.target, Target::Path(path) if path == "/" || path.starts_with("/ui")));
            }
            let Some(pod) = survey.observed.pod(&it.pod) else {
                continue;
            };
            let request = self.session.nodes.failed_probe(pod, &probes);
            match within(&kubernetes.clock, kubernetes.request_timeout, request).await {
                Ok(None) => {}
                result => return result.into(),
            }
        }
        Fact::Known(None)
    }

    /// Returns a failure if the run could not create the file of its snapshot.
    fn check_snapshot_file(&self, run: &RunRecord) -> Option<Finding> {
        let hint = "Pass another name or a directory with --snapshot, or upgrade with --force to \
                    overwrite it";
        let file = self.intent.snapshot.as_ref().and(run.pending_snapshot())?;
        let error = check_destination(
            Path::new(file),
            self.intent.existing_file == ExistingFile::Overwrite,
            hint,
        )
        .err()?
        .body();
        let finding = Finding::fail(CheckId::BackupSnapshot, error.message).steps(error.next_steps);
        if !Path::new(file).is_file() {
            return Some(finding);
        }
        // With a directory, a pipeline can repeat the command.
        let directory = file.rsplit_once('/').map_or(".", |it| it.0);
        Some(finding.needs(MissingFlag::Snapshot(format!("{directory}/"))))
    }

    /// Reports a snapshot that was lost during an interruption, while the run can still stop.
    fn check_saved_snapshot(&self, run: &RunRecord, observed: &Observation) -> Option<Finding> {
        let takes_another = self.intent.snapshot.is_some() && run.pending_snapshot().is_some();
        // The runs of a rehearsal do not keep their files.
        if takes_another || self.session.is_simulated || !irreversible::is_ahead(run, observed) {
            return None;
        }
        let is_waived = run.waives(&Waiver::AllowNoSnapshot);
        saved_snapshot::check(run.snapshot.as_ref()?, is_waived)
    }

    /// Designs the trial of the checked run, without creating anything, and adds what that shows.
    async fn plan_trial(
        &self,
        run: &RunRecord,
        evaluation: &mut Evaluation,
    ) -> Option<Planned<'a, C>> {
        let assignment = evaluation.trial.clone();
        if self.intent.trial == TrialUse::Never {
            return None;
        }
        let assignment = assignment?;
        let survey = &evaluation.survey;
        if self.intent.trial != TrialUse::Forced && is_read_only(survey) {
            return None;
        }
        // A Role from `rbac --no-trial` accepts the risks that a standby can take.
        let is_optional = matches!(assignment.reason, Reason::ChangedSetting | Reason::NewImage)
            && matches!(assignment.proof, Proof::None | Proof::Image);
        if is_optional && is_denied(&self.session.kubernetes).await {
            let skipped = trial::report_pending(&Err(
                "you may not run a trial, so a standby tries the change first"
            ));
            update(&mut evaluation.findings, vec![skipped]);
            return None;
        }
        let (cluster, workload) = survey
            .observed
            .cluster
            .known()
            .zip(survey.observed.voters.known())?;
        let table = Box::pin(settings::audit_devices(self.session, survey)).await;
        let candidate = Candidate {
            cluster,
            rollout: self.rollout(run, workload, survey),
            has_spare: assignment.has_spare,
            audit_table: table.known().map(Vec::as_slice),
            new_devices: Some(&assignment.new_devices),
        };
        let planned = Box::pin(Planned::new(
            &self.session.kubernetes,
            candidate,
            assignment.clone(),
        ))
        .await;
        let mut forecast = planned.forecast();
        forecast.retain(|new| {
            !evaluation
                .findings
                .iter()
                .any(|it| it.id == new.id && it.verdict.stops())
        });
        update(&mut evaluation.findings, forecast);
        Some(planned)
    }
}

/// Lists the claims that have the names of green's but may be left over from before a blue/green upgrade,
/// unless its record has them.
async fn find_earlier_claims<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    run: &mut RunRecord,
    observed: &Observation,
) -> Result<(), PortError> {
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let (Some(cluster), Some(colours), Some(parts)) =
        (observed.cluster.known(), &mut run.blue_green, parts)
    else {
        return Ok(());
    };
    let is_recorded = observed.recorded_run().is_some();
    if is_recorded && colours.earlier_claims.is_some() {
        return Ok(());
    }
    let volumes = &parts.green_volumes;
    colours.earlier_claims = Some(if (is_recorded || run.took_over) && !volumes.is_empty() {
        session
            .kubernetes
            .kube
            .earlier_claims(cluster, colours, volumes)
            .await?
    } else {
        volumes.iter().map(|volume| volume.uid.clone()).collect()
    });
    Ok(())
}
