//! `baoctl preflight`: runs the checks and the trial of an upgrade, and changes no server.

pub(super) mod check_ids;
mod command;
pub(super) mod confirmed;
pub(super) mod early_snapshot;
pub(super) mod evaluation;
pub(super) mod first_observation;
pub(super) mod idle;
pub(super) mod idle_trial;
pub(super) mod pending;
pub(super) mod proposal;
pub(super) mod reading;
pub(super) mod refusal;
mod retry;
mod saved_snapshot;
pub(super) mod settings;
pub(super) mod snapshot_files;
pub(super) mod standalone;
mod targets;
pub(super) mod unseal_test;

use std::{collections::BTreeSet, time::Duration};

pub(super) use self::command::run;
use self::{
    evaluation::{Checked, Options, check},
    first_observation::FirstObservation,
    proposal::Proposal,
    reading::Reading,
    refusal::{has_warning, refusal},
};
use super::{
    connect::session::Session,
    platform::strategy_of,
    process::run_id::nonce,
    snapshot,
    trial::{self, LeaderAccess, Planned},
};
use crate::{
    bao::Transport,
    cli::preflight::{FailOn, PreflightArgs, StrategyArg},
    decide::{
        assessment::assess,
        facts::storage_type,
        preflight::{
            self, GivenWaivers, Intent, Restart, Subject, TrialUse, read_only::is_read_only,
        },
        run_choice::{
            Beginning, ColourGoal, ColourOptions, Goal,
            next::restart_to_check,
            policy::Policy,
            unattended,
            work::{Aim, Purpose, Refused, Run, Work},
        },
        safety::irreversible,
        trial::report::after_refused_seal,
    },
    engine::examine::Occasion,
    error::Error,
    k8s::Manifests,
    model::{
        check::{
            CheckId,
            finding::{self, Finding},
            missing_flag::MissingFlag,
            remark::Remark,
            waiver::Waiver,
        },
        cluster::Cluster,
        evidence::Evidence,
        exit_code::ExitCode,
        fact::Fact,
        fleet::FleetStrategy,
        observation::Observation,
        run::{
            intent::DriverChange,
            record::{PinnedTarget, RunRecord},
        },
        trial::{Assignment, Reason},
        version::Version,
        version_data::VersionData,
    },
    ports::Clock,
    ui::{
        Screen,
        document::{Document, PreflightReport},
    },
};

/// How long to retry checks that could not be evaluated. It is long enough for a server to restart,
/// and short enough for a user who is waiting for the report.
const PATIENCE: Duration = Duration::from_secs(6);

/// What the caller of the checks provides besides flags.
#[derive(Clone, Copy, Default)]
pub(super) struct ReportContext<'a> {
    pub(super) manifests: Option<&'a Manifests>,

    /// Shows the progress of a trial. Without it, the checks create nothing.
    pub(super) screen: Option<Screen>,
    /// Whether the upgrade follows, and asks for confirmation. A template that is yet to be applied
    /// then gets the upgrade's trial as soon as the other checks pass.
    pub(super) is_guided: bool,
    /// See `Intent::has_person`. The guide adds the flags that this stands for itself.
    pub(super) has_person: bool,
    pub(super) takes_over: bool,
}

/// Runs the checks and returns the report. `goal` chooses which upgrade to check, given the
/// cluster's state.
pub(super) async fn report<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    arguments: &PreflightArgs,
    context: ReportContext<'_>,
    versions: &VersionData,
    goal: impl FnOnce(&Beginning<'_>) -> Goal,
) -> Result<Document, Error> {
    let mut first = Box::pin(FirstObservation::take(session, &nonce())).await?;
    let mut proposal = Proposal::of(arguments, context.manifests, &first.observed)?;
    let mut proposed = None;
    if let Some(proposal) = &mut proposal {
        proposal.check_version(arguments, &first.observed)?;
        proposed = Some(Box::pin(proposal.compare(&session.kubernetes, &first.observed)).await?);
        proposal.apply(&mut first.observed);
    }
    let has_trial = context.screen.is_some() && arguments.trial.is_forced;
    let goal = goal(&first.beginning());
    let aim = Aim {
        goal: &goal,
        driver_change: if context.takes_over {
            DriverChange::FromOperator
        } else {
            goal.driver_change()
        },
        policy: &Policy::default(),
        purpose: if proposed.is_some() {
            Purpose::CheckProposal
        } else {
            Purpose::Check
        },
    };
    let reading = Box::pin(Reading::take(session, first, aim, proposed)).await?;
    let cluster = &reading.first.cluster;
    let document = |findings, from, to| build_report(arguments, cluster, findings, from, to);
    let waivers = trial::waivers(&arguments.waivers, arguments.trial);
    let mut run = match Box::pin(run_to_check(session, &reading, aim, context.is_guided)).await? {
        Ok(run) => run,
        Err(evidence) => {
            let findings =
                check_idle_cluster(session, &reading, &evidence, &waivers, arguments, context);
            let findings = Box::pin(findings).await?;
            // The cluster already runs the target.
            let version = arguments.to.clone().or(cluster.spec.version.parse().ok());
            return Ok(document(findings, version.clone(), version));
        }
    };
    let intent = Intent {
        one_way_limit: arguments.waivers.one_way_limit(),
        snapshot: arguments.snapshot.clone(),
        take_over: context.takes_over,
        end_pause: arguments.end_pause,
        versions: versions.clone(),
        subject: match &proposal {
            Some(proposal) => Box::pin(proposal.subject(&session.kubernetes)).await,
            None => Subject::Applied,
        },
        trial: if has_trial {
            TrialUse::Forced
        } else {
            TrialUse::IfNeeded
        },
        is_asked: context.is_guided,
        has_person: context.has_person,
        ..session.intent()
    };
    let options = Options {
        intent,
        waivers: GivenWaivers {
            flags: waivers,
            ..GivenWaivers::default()
        },
        proposal: proposal.as_ref(),
        patience: PATIENCE,
    };
    let checked = Box::pin(check(session, options, &reading, &mut run)).await;
    let halt = if context.is_guided {
        None
    } else {
        kept_halt(&reading, &run, aim)
    };
    let findings = complete_findings(checked, &run.record, halt, arguments, context);
    let mut findings = Box::pin(findings).await;
    if context.has_person {
        postpone_consent(&mut findings);
    }
    check_ids::require_findings(&findings, &arguments.only)?;
    Ok(document(
        findings,
        Some(run.record.from),
        Some(run.record.target.version),
    ))
}

/// Returns the run, or else the evidence about a cluster that needs none.
async fn run_to_check<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    reading: &Reading,
    aim: Aim<'_>,
    is_guided: bool,
) -> Result<Result<Run, Evidence>, Error> {
    if let Work::Run(run) = reading.next_work(aim).map_err(Refused::into_refusal)? {
        return Ok(Ok(run));
    }
    let observed = &reading.first.observed;
    let evidence = session.examiner().examine(observed, Occasion::Report).await;
    // The guide asks for the flags of a restart before it migrates such a server.
    let migrates = is_guided && storage_type::in_use(observed, evidence.servers()).is_some();
    Ok(
        match restart_to_check(aim.driver_change, &reading.first.beginning()) {
            Ok(Some(run)) if migrates => Ok(run),
            _ => Err(evidence),
        },
    )
}

/// A person is asked to accept an irreversible upgrade once the other checks pass, and needs no flag.
fn postpone_consent(findings: &mut [Finding]) {
    let lacks_consent = |it: &Finding| it.missing_flags.iter().any(MissingFlag::is_one_way);
    if findings
        .iter()
        .any(|it| it.verdict.stops() && !lacks_consent(it))
    {
        for finding in findings.iter_mut().filter(|it| lacks_consent(it)) {
            *finding = Finding::warn(finding.id, &finding.message).remark(Remark::OneWayToConfirm);
        }
    }
}

fn build_report(
    arguments: &PreflightArgs,
    cluster: &Cluster,
    mut findings: Vec<Finding>,
    from: Option<Version>,
    to: Option<Version>,
) -> Document {
    findings.retain(|finding| check_ids::is_selected(finding.id, &arguments.only));
    let refused = refusal(&findings);
    let code = match &refused {
        Some(error) => error.exit_code(),
        None if arguments.fail_on == FailOn::Warn && has_warning(&findings) => {
            ExitCode::PreflightWarned
        }
        None => ExitCode::Ok,
    };
    let mut report = PreflightReport::new(code, findings);
    report.cluster = Some(cluster.reference.clone());
    (report.from, report.to) = (from, to);
    report.error = refused.map(|error| error.body());
    Document::PreflightReport(Box::new(report))
}

/// Fails the checks of a halted run while the cause of its halt remains, unless they are about a correction.
fn kept_halt(reading: &Reading, run: &Run, aim: Aim<'_>) -> Option<Finding> {
    let stored = reading.first.observed.recorded_run()?;
    // The halt has its own time of the configuration, which a record of 0.8.0 has too.
    let target = PinnedTarget {
        config_written_at: stored.target.config_written_at,
        ..run.record.target.clone()
    };
    if aim.purpose != Purpose::Check || !run.resumed || target != stored.target {
        return None;
    }
    let refusal = unattended::refuse_if_still_halted(reading.facts())?;
    Some(
        Finding::fail(CheckId::ClusterUnfinishedUpgrade, refusal.message).steps(refusal.next_steps),
    )
}

/// Adds what an upgrade does after its confirmation: the checks that need a new login, and the trial.
/// `halt` is the result of [`kept_halt`].
async fn complete_findings<T: Transport, C: Clock + Clone + 'static>(
    Checked {
        checks,
        evaluation,
        trial: planned,
    }: Checked<'_, T, C>,
    run: &RunRecord,
    halt: Option<Finding>,
    arguments: &PreflightArgs,
    context: ReportContext<'_>,
) -> Vec<Finding> {
    let session = checks.session;
    let mut findings = evaluation.findings;
    let mut survey = evaluation.survey;
    let is_selected = |id: CheckId| check_ids::is_selected(id, &arguments.only);
    let passes = |all: &[Finding]| {
        !all.iter()
            .any(|it| it.verdict.stops() && is_selected(it.id) && !preflight::recreates_set(it))
    };
    // The guide's upgrade follows at once, and does all this after its own confirmation.
    let may_create = context.screen.is_some()
        && !is_read_only(&survey)
        && (!context.is_guided || checks.proposal.is_some());
    if survey.login_deferred && may_create && passes(&findings) {
        session.kubernetes.kube.allow_account_creation();
        let mut later = Box::pin(checks.evaluate_after_login(run, &mut survey)).await;
        // The design of the trial has refined these.
        later.retain(|it| ![CheckId::TrialServer, CheckId::ConfigUntested].contains(&it.id));
        finding::update(&mut findings, later);
    }
    finding::update(&mut findings, Vec::from_iter(halt));
    let survey = &survey;
    let migrates_seal = evaluation.restart == Restart::ByUser && !context.is_guided;
    let is_needed = (evaluation.restart == Restart::ByRun || context.is_guided)
        && may_create
        && is_selected(CheckId::TrialServer)
        && passes(&findings);
    if let Some((screen, planned)) = context.screen.zip(planned)
        && (is_needed || checks.intent.trial == TrialUse::Forced)
    {
        let mut tried = match after_refused_seal(&findings) {
            Some(skipped) if !migrates_seal => vec![skipped],
            _ => Box::pin(run_trial(screen, session, &survey.observed, planned)).await,
        };
        tried.extend(preflight::withdrawn_offer(&findings, &tried));
        finding::update(&mut findings, tried);
    }
    let precedes_irreversible_step = checks.proposal.is_some()
        && !context.is_guided
        && irreversible::needs_consent(&checks.intent.versions, run, &survey.observed);
    if let Some((screen, path)) = context.screen.zip(checks.intent.snapshot.as_deref())
        && precedes_irreversible_step
        && may_create
        && is_selected(CheckId::BackupSnapshot)
        && passes(&findings)
    {
        let saved = Box::pin(early_snapshot::check(session, screen, path)).await;
        finding::update(&mut findings, vec![saved]);
    }
    preflight::withhold_recreation(&mut findings);
    if migrates_seal {
        preflight::seal_migration::add_steps(
            &mut findings,
            run,
            survey,
            context.manifests.is_some(),
        );
    }
    findings
}

/// The findings of a cluster that has nothing to upgrade. A trial then tries a plain restart.
async fn check_idle_cluster<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    reading: &Reading,
    evidence: &Evidence,
    waivers: &[Waiver],
    arguments: &PreflightArgs,
    context: ReportContext<'_>,
) -> Result<Vec<Finding>, Error> {
    let FirstObservation {
        cluster, observed, ..
    } = &reading.first;
    let pending = &reading.evidence.pending;
    let mut findings = preflight::without_change(&assess(observed, evidence), waivers);
    // A restart can make a cluster with a problem worse.
    if findings.is_empty() {
        findings.extend(idle::check_applied(reading, evidence.servers(), waivers));
        findings.extend(
            pending
                .changes_template()
                .then(|| preflight::without_restart(pending)),
        );
    }
    let screen = if arguments.trial.is_waived {
        None
    } else {
        context.screen
    };
    if !arguments.trial.is_forced {
        findings.extend(Box::pin(idle::check_changed_key(session, reading, screen)).await?);
    } else if let Some(screen) = screen {
        let assignment = Assignment::new(Reason::Requested);
        let new_devices = BTreeSet::new();
        let planned =
            Planned::of_template(&session.kubernetes, cluster, Some(&new_devices), assignment);
        let planned = Box::pin(planned).await?;
        let replacement = Box::pin(trial::replacement(
            &session.kubernetes,
            observed,
            evidence.servers(),
        ))
        .await;
        findings.extend(replacement.filter(|it| !waivers.contains(&Waiver::IgnoreCheck(it.id))));
        findings.extend(Box::pin(run_trial(screen, session, observed, planned)).await);
    }
    Ok(findings)
}

pub(super) async fn run_trial<T: Transport, C: Clock + Clone + 'static>(
    screen: Screen,
    session: &Session<T, C>,
    observed: &Observation,
    planned: Planned<'_, C>,
) -> Vec<Finding> {
    let is_idle = Box::pin(snapshot::upgrader(session)).await == Fact::Known(None)
        && session.cluster.operator_upgrade().is_none();
    let access = if is_idle {
        LeaderAccess::Snapshot
    } else {
        LeaderAccess::None
    };
    // There is no plan that could name the init containers and the audit sinks.
    let _ = screen.note(&format!("trial: baoctl will {}", planned.step()));
    Box::pin(planned.reported(screen, session, observed, access))
        .await
        .findings
}

/// Returns the upgrade to check. `--strategy` selects rolling or blue/green. Without that flag, the
/// strategy comes from the cluster's unfinished run or spec.
pub(super) fn goal(arguments: &PreflightArgs, cluster: &Cluster) -> Goal {
    // On a chart cluster, the image is part of the proposed template.
    let image = if cluster.has_user_template() {
        None
    } else {
        arguments.image.clone()
    };
    let version = arguments.to.clone();
    match (arguments.strategy, strategy_of(cluster)) {
        (Some(StrategyArg::BlueGreen), _) | (None, FleetStrategy::BlueGreen) => {
            Goal::Colours(ColourGoal::upgrade(version, image, ColourOptions::DEFAULT))
        }
        _ => Goal::To { version, image },
    }
}
