//! Observes the cluster and evaluates the preflight checks, retrying inconclusive ones.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    time::Duration,
};

use super::{
    flags::{apply_to_record, continues_through_outage},
    proposal::Proposal,
    reading::Reading,
    retry::Retry,
    saved_snapshot, settings, unseal_test,
};
use crate::{
    bao::Transport,
    commands::{
        connect::{first_reads::PATIENCE, session::Session},
        snapshot::check_destination,
        trial::{Planned, is_denied},
    },
    decide::{
        assessment::Context,
        facts::{
            cure, data_version, downtime, leadership, pending::changed_key, versions::consent,
        },
        preflight::{
            Invoker, Preflight, Restart, Subject, Supplement, check_with, read_only::is_read_only,
            trial,
        },
        run_choice::work::Run,
        safety::{checked_input, irreversible, replacement, services},
        steps::order_choice,
    },
    engine::{self, examine::Occasion},
    k8s::{Candidate, Rollout},
    model::{
        change::Aspect,
        check_id,
        checked_input::ConfigVersion,
        fact::Fact,
        finding::{Finding, Verdict, update},
        intent::{DriverChange, Intent, OrderChoice, StepDownVia},
        names::PodName,
        observation::Observation,
        one_way_limit::OneWayLimit,
        probe::Target,
        record::RunRecord,
        replacement::Replacement,
        run_kind::RunKind,
        server_config::ConfigChange,
        survey::Survey,
        trial::{Assignment, Proof, Reason, TrialMode},
        version_data::VersionData,
        waiver::Waiver,
        workload::Workload,
    },
    ports::{Clock, Freshness, PortError, Probes as _, of_requests, within},
};

/// The flags that the checks depend on. `upgrade` and `preflight` each build one.
pub(crate) struct Options<'a> {
    pub(crate) waivers: Vec<Waiver>,
    pub(crate) one_way_limit: Option<OneWayLimit>,
    pub(crate) image: Option<String>,
    pub(crate) order: OrderChoice,
    pub(crate) snapshot: Option<PathBuf>,
    pub(crate) existing_file: ExistingFile,
    pub(crate) step_down: StepDownVia,
    pub(crate) driver_change: DriverChange,
    pub(crate) end_pause: bool,
    /// `None` keeps the setting with which the run started.
    pub(crate) until_no_return: Option<bool>,
    pub(crate) start_timeout: Duration,
    pub(crate) versions: &'a VersionData,
    pub(crate) is_unattended: bool,
    pub(crate) subject: Subject,
    pub(crate) proposal: Option<&'a Proposal>,
    pub(crate) trial: TrialUse,
    /// Whether the user is prompted before any change.
    pub(crate) is_asked: bool,
    /// How long to retry if no check failed but some could not be evaluated.
    pub(crate) patience: Duration,
}

/// What a new run does if the file of its snapshot exists.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ExistingFile {
    Refuse,
    Avoid,
    Overwrite,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TrialUse {
    Never,
    IfNeeded,
    Forced,
}

/// The preflight checks of one run.
pub(crate) struct Checks<'a, T, C> {
    pub(crate) session: &'a Session<T, C>,
    pub(crate) options: Options<'a>,
    pub(crate) reading: &'a Reading,
    intent: Intent,
    /// Whether this continues a run that is already recorded in the cluster.
    pub(crate) resumed: bool,
    cures: Vec<PodName>,
}

pub(crate) struct Checked<'a, T, C> {
    pub(crate) checks: Checks<'a, T, C>,
    pub(crate) evaluation: Evaluation,
    /// The trial that the run needs. It has not created anything yet.
    pub(crate) trial: Option<Planned<'a, C>>,
}

/// Stores the flags in the run's record, and checks the run. Every command checks its work here.
pub(crate) async fn check<'a, T: Transport, C: Clock + Clone + 'static>(
    session: &'a Session<T, C>,
    options: Options<'a>,
    reading: &'a Reading,
    run: &mut Run,
) -> Checked<'a, T, C> {
    let (first, cures) = (&reading.first, run.record.cures.clone());
    let avoids_file = match options.existing_file {
        ExistingFile::Refuse => {
            run.resumed || run.record.restarts_for_config || run.record.is_cure()
        }
        ExistingFile::Avoid => true,
        ExistingFile::Overwrite => {
            session.nodes.allow_overwriting();
            false
        }
    };
    let record = &mut *run.record;
    Box::pin(engine::learn_from_logs(
        &session.ports().kube,
        &first.observed,
        record,
    ))
    .await;
    let accepted = consent(options.versions, options.one_way_limit, record);
    let is_recovery = !cures.is_empty() || continues_through_outage(record, &first.observed);
    let can_save = !is_recovery || leadership::followed(&first.observed).is_some();
    let intent = Intent {
        cluster: first.cluster.reference.clone(),
        version: record.target.version.clone(),
        image: options.image.clone(),
        order: options.order,
        waivers: options.waivers.iter().cloned().chain(accepted).collect(),
        snapshot: options.snapshot.clone().filter(|_| can_save),
        step_down: options.step_down,
        take_over: options.driver_change.takes_over(),
        end_pause: options.end_pause,
    };
    if intent.waives(&Waiver::AcceptOneWay) && !run.resumed {
        data_version::drop_guess(record, &cures, &first.observed, &reading.evidence);
    }
    apply_to_record(record, &intent, avoids_file, &first.observed, first.now);
    record.until_no_return = options.until_no_return.unwrap_or(record.until_no_return);
    let checks = Checks {
        session,
        options,
        reading,
        intent,
        resumed: run.resumed,
        cures,
    };
    let mut evaluation = Box::pin(checks.evaluate(record)).await;
    if record.kind().is_on_chart() {
        // The first read counts, so that a commit between two reads is checked again.
        let first_read = reading
            .compared
            .as_deref()
            .unwrap_or(evaluation.survey.servers());
        run.checked.config = ConfigVersion::of(first_read);
        record.target.config_written_at = run.checked.config.written_at();
        run.checked.was_down = !leadership::is_claimed(&first.observed);
    }
    run.checked.servers = evaluation.survey.servers().to_vec();
    run.checked.had_old_pod = record.kind().replaces_pods()
        && !run.resumed
        && !record.took_over
        && checked_input::has_old_pod(record, &first.observed);
    let trial = Box::pin(checks.plan_trial(record, &mut evaluation)).await;
    Checked {
        checks,
        evaluation,
        trial,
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
    /// The changes to the pod template and to the keys of the configuration.
    pub(crate) changes: Vec<ConfigChange>,
}

impl<'a, T: Transport, C: Clock + Clone + 'static> Checks<'a, T, C> {
    /// Evaluates the checks. For a new run, also fills in the record's pod order and the Services
    /// to track.
    async fn evaluate(&self, record: &mut RunRecord) -> Evaluation {
        let (session, mut observed) = (self.session, self.reading.first.observed.clone());
        let mut retry = Retry::new(&session.kubernetes.clock, self.options.patience);
        let is_blue_green = record.kind() == RunKind::BlueGreen;
        let mut order_reason = "chosen when the run started".to_owned();
        loop {
            let survey = engine::survey(session.ports(), observed, record, &session.access);
            let mut survey = Box::pin(survey).await;
            if let Some(proposal) = self.options.proposal {
                proposal.apply(&mut survey.observed);
                Box::pin(proposal.replace_configuration(session, &mut survey)).await;
            }
            if survey.backends.is_none() {
                survey.backends = Box::pin(settings::plugin_mounts(session, &survey)).await;
            }
            if let Err(error) =
                Box::pin(find_earlier_claims(session, record, &survey.observed)).await
            {
                // The green PVCs that predate the run could not be identified. Mark the blue/green
                // objects as unknown, so that the run cannot delete a PVC of unknown origin.
                if is_blue_green {
                    survey.observed.colour_parts = Fact::Unknown(error.to_string());
                }
            }
            if !self.resumed && !is_blue_green {
                (record.order, order_reason) =
                    order_choice::choose(self.intent.order, record, &survey);
            }
            if !self.resumed
                && let Some(all) = survey.services.known()
            {
                record.services = services::to_track(all, &survey.observed);
            }
            let (findings, restart, trial, changes) = self.evaluate_once(record, &survey).await;
            let has_login_failure = session.nodes.login_failure().is_some();
            if !retry
                .pause_for_retry(&findings, &survey, has_login_failure)
                .await
            {
                return Evaluation {
                    survey,
                    findings,
                    order_reason,
                    restart,
                    trial,
                    changes,
                };
            }
            observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        }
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
            let (findings, ..) = self.evaluate_once(record, survey).await;
            let has_login_failure = self.session.nodes.login_failure().is_some();
            if !retry
                .pause_for_retry(&findings, survey, has_login_failure)
                .await
            {
                return findings;
            }
        }
    }

    async fn evaluate_once(
        &self,
        run: &RunRecord,
        survey: &Survey,
    ) -> (Vec<Finding>, Restart, Option<Assignment>, Vec<ConfigChange>) {
        let session = self.session;
        let (examiner, known) = (session.examiner(), &self.reading.evidence);
        let is_trial_forced = self.options.trial == TrialUse::Forced;
        let (mut evidence, replacements) = futures::join!(
            examiner.examine(
                &survey.observed,
                Occasion::Preflight(survey, &known.pending)
            ),
            Box::pin(self.read_replacements(run, survey)),
        );
        evidence.volume_version.clone_from(&known.volume_version);
        if evidence.revisions.known().is_none() {
            evidence.revisions.clone_from(&known.revisions);
        }
        let mut survey = survey.clone();
        if let Fact::Known(servers) = &mut survey.servers {
            let context = Context {
                observed: &survey.observed,
                evidence: &evidence,
            };
            for server in servers {
                context.drop_disproved(server);
            }
        }
        let survey = &survey;
        let preflight = Preflight {
            intent: &self.intent,
            run,
            // If baoctl takes over an upgrade from the operator, apply the same checks as for a
            // resumed run.
            resuming: self.resumed || run.took_over,
            survey,
            as_operator: session.as_operator(),
            maintenance: session.maintenance(),
            invoker: Invoker {
                user: &self.reading.first.user,
                asked: self.options.is_asked,
            },
        };
        let found = replacements
            .as_ref()
            .and_then(Fact::known)
            .map_or(&[][..], Vec::as_slice);
        let changes = distinct_changes(found);
        let supplement = Supplement {
            failed_probe: Box::pin(self.test_changed_probes(run, survey, found)).await,
            replacements,
            lacks_plain_http_consent: session.missing_flags == ["--allow-plain-http"],
            pending_spec: session.kubernetes.kube.pending_spec(survey.servers()),
            cleanup: Box::pin(settings::dead_server_cleanup(session, &survey.observed)).await,
            seal_log: Box::pin(settings::seal_log(session, &survey.observed)).await,
            audit_table: Box::pin(settings::audit_devices_if_needed(session, survey)).await,
            reviewer_tokens: Box::pin(settings::reviewer_tokens(session, survey)).await,
            trial: match (session.is_simulated, is_trial_forced) {
                (true, _) => TrialMode::Unavailable,
                (false, true) => TrialMode::Forced,
                (false, false) => TrialMode::IfNeeded,
            },
            start_timeout: self.options.start_timeout,
            versions: self.options.versions.clone(),
            one_way_limit: self.options.one_way_limit,
            is_unattended: self.options.is_unattended,
            caller: session.caller,
            subject: self.options.subject.clone(),
            restart: Restart::of(
                &preflight,
                &self.options.subject,
                &known.pending,
                is_trial_forced,
            ),
            cures: self.cures.clone(),
            has_earlier_template: cure::has_earlier_template(
                &self.cures,
                &survey.observed,
                evidence.revisions.known().map_or(&[], Vec::as_slice),
            ),
            data_version: data_version::known(&survey.observed, &evidence)
                .or_else(|| data_version::known(&survey.observed, known)),
            snapshot_file: self
                .check_saved_snapshot(run, &survey.observed)
                .or_else(|| self.check_snapshot_file(run)),
            has_changed_key: changed_key(&known.pending, &survey.observed).is_some(),
            chart_hold: session.kubernetes.kube.chart_hold(),
            image_failure_policy: session.kubernetes.kube.image_failure_policy(),
            login_failure: session.nodes.login_failure(),
        };
        let mut findings = check_with(&preflight, &supplement, &evidence);
        let is_seal = |it: &&Finding| it.id == check_id::BAO_AUTO_UNSEAL;
        if (findings.iter().filter(is_seal)).any(|it| it.verdict == Verdict::Warn) {
            let failure = Box::pin(unseal_test::check_connection(session, &survey.observed)).await;
            update(&mut findings, Vec::from_iter(failure));
        }
        let proof = trial::proof(&preflight, &supplement, &findings);
        let trial = trial::assignment(&preflight, &supplement, proof).ok();
        let trial = trial.filter(|_| supplement.restart != Restart::None);
        (findings, supplement.restart, trial, changes)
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
            proposed: self.options.proposal.and_then(Proposal::objects),
        }
    }

    async fn read_replacements(
        &self,
        run: &RunRecord,
        survey: &Survey,
    ) -> Option<Fact<Vec<Replacement>>> {
        let (kubernetes, set) = (&self.session.kubernetes, survey.observed.voters.known()?);
        let pods = Some(replacement::pending(set, run, &self.cures)).filter(|it| !it.is_empty())?;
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
    async fn test_changed_probes(
        &self,
        run: &RunRecord,
        survey: &Survey,
        found: &[Replacement],
    ) -> Option<String> {
        let kubernetes = &self.session.kubernetes;
        let is_due = downtime::is_unavoidable(run) && !self.resumed;
        for it in found
            .iter()
            .filter(|it| is_due && it.changes.iter().any(|it| it.aspect == Aspect::Probe))
        {
            // The new configuration can enable the web interface.
            let mut probes = it.probes.clone();
            if it.changes.iter().any(|it| it.aspect == Aspect::Server) {
                probes.retain(|it| !matches!(&it.target, Target::Path(path) if path == "/" || path.starts_with("/ui")));
            }
            let request = self
                .session
                .nodes
                .failed_probe(survey.observed.pod(&it.pod)?, &probes);
            if let Ok(Some(failure)) =
                within(&kubernetes.clock, kubernetes.request_timeout, request).await
            {
                return Some(failure);
            }
        }
        None
    }

    /// Returns a failure if the run could not create the file of its snapshot.
    fn check_snapshot_file(&self, run: &RunRecord) -> Option<Finding> {
        let hint = "Pass another name or a directory with --snapshot, or upgrade with --force to \
                    overwrite it";
        let file = self.intent.snapshot.as_ref().and(run.pending_snapshot())?;
        let error = check_destination(
            Path::new(file),
            self.options.existing_file == ExistingFile::Overwrite,
            hint,
        )
        .err()?
        .body();
        let finding =
            Finding::fail(check_id::BACKUP_SNAPSHOT, error.message).steps(error.next_steps);
        if !Path::new(file).is_file() {
            return Some(finding);
        }
        // With a directory, a pipeline can repeat the command.
        let directory = file.rsplit_once('/').map_or(".", |it| it.0);
        Some(finding.needs(&format!("--snapshot {directory}/")))
    }

    /// Reports a snapshot that was lost during an interruption, while the run can still stop.
    fn check_saved_snapshot(&self, run: &RunRecord, observed: &Observation) -> Option<Finding> {
        let takes_another = self.intent.snapshot.is_some() && run.pending_snapshot().is_some();
        // The runs of a rehearsal do not keep their files.
        if takes_another || self.session.is_simulated || !irreversible::is_ahead(run, observed) {
            return None;
        }
        let waiver = Waiver::AllowNoSnapshot;
        let is_waived = self.intent.waives(&waiver) || run.waivers.contains(&waiver);
        saved_snapshot::check(run.snapshot.as_ref()?, is_waived)
    }

    /// Designs the trial of the checked run, without creating anything, and adds what that shows.
    async fn plan_trial(
        &self,
        run: &RunRecord,
        evaluation: &mut Evaluation,
    ) -> Option<Planned<'a, C>> {
        let assignment = evaluation.trial.clone();
        let assignment = assignment.filter(|_| self.options.trial != TrialUse::Never)?;
        let survey = &evaluation.survey;
        if self.options.trial != TrialUse::Forced && is_read_only(survey) {
            return None;
        }
        // A Role from `rbac --no-trial` accepts the risks that a standby can take.
        let is_optional = matches!(assignment.reason, Reason::ChangedSetting | Reason::NewImage)
            && matches!(assignment.proof, Proof::None | Proof::Image);
        if is_optional && is_denied(&self.session.kubernetes).await {
            let skipped = trial::pending(&Err(
                "you may not run a trial, so a standby tries the change first",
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
            audit_table: table.as_deref(),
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

/// Lists each changed setting once, although every pod has it.
fn distinct_changes(replacements: &[Replacement]) -> Vec<ConfigChange> {
    let mut seen = BTreeSet::new();
    let changes = replacements
        .iter()
        .flat_map(|it| it.changes.iter().map(|change| change.in_plan(&it.pod)));
    changes
        .filter(|it| seen.insert(it.setting.clone()))
        .collect()
}
