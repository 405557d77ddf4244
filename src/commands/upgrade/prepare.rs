//! The steps before a run starts: observe, run preflight, plan and confirm.

use std::time::Duration;

use jiff::Timestamp;
use tokio::sync::Notify;

use super::{
    confirm::ask_for_consent,
    in_place, last_checks,
    refused::{command_with_version, preflight_error, unapplied_config_warning},
    unattended::Unattended,
};
use crate::{
    bao::Transport,
    cli::trial::TrialArgs,
    commands::{
        connect::{
            first_reads::PATIENCE,
            session::{Session, refuse_migration},
        },
        output::show::Show,
        preflight::{
            evaluation::{Checks, Evaluation},
            first_observation::FirstObservation,
            flags::apply_to_record,
            pending,
            refusal::{refusal, refusal_with},
            standalone,
        },
        request::Request,
        trial::{self, Planned},
        verify,
    },
    decide::{
        assessment::Context,
        facts::{
            pending::{changed_key, next_restart, print_role},
            versions::{consent, may_be_one_way},
        },
        operator::hand_over,
        planning::outline::outline_with,
        preflight::{Invoker, Subject, missing_flags::lacks_only_flags},
        run_choice::{
            Goal, RunChoice, choose_on_any_storage, is_fully_ready, pause_to_end,
            pending::{Relabeling, Selection},
            require_raft,
            unattended::only_waits,
        },
        safety::verification,
    },
    engine::{Events, StopReason, learn_from_logs},
    error::Error,
    event::EventKind,
    model::{
        check_id,
        cluster::Cluster,
        command::Command,
        evidence::Evidence,
        exit_code::ExitCode,
        fact::Fact,
        finding::{self, Finding, Verdict},
        intent::{DriverChange, Intent},
        next_step::NextStep,
        observation::Observation,
        pause::PauseRequest,
        pending_change::Pending,
        plan::{Plan, PlanStep},
        record::RunRecord,
        remark::UNCHANGED,
        server_details::config_written_at,
        survey::Survey,
        upgrade_line::UpgradeLine,
    },
    ports::Clock,
    ui::{
        document::{Document, UpgradePlan},
        prompt::{self, Consent},
    },
};

/// The outcome of preflight and confirmation.
pub(super) enum Prepared {
    /// The run is confirmed and can start.
    Run(Box<Ready>),
    /// There is no upgrade to run, only this pause to end.
    EndPause(PauseRequest),
    /// Only the labels of this cluster's pods change.
    InPlace(Box<Cluster>, Relabeling),
    /// A pod has become Ready during the checks, so another choice may now apply.
    Again,
    /// No run starts. The command's result explains why.
    Over(ExitCode),
    /// This is a dry run, and the document is its plan.
    Planned(Box<Document>),
    /// A signal arrived before the run could start.
    Stopped(StopReason),
}

/// A run that may begin.
pub(super) struct Ready {
    pub(super) run: RunRecord,
    /// The run record that the cluster had when this run was chosen.
    pub(super) record_before: Fact<Option<RunRecord>>,
    pub(super) resumed: bool,
    /// The pause, if any, that ends when this run starts.
    pub(super) answers: Option<PauseRequest>,
    pub(super) user: String,
}

/// What the steps before a run share.
pub(super) struct Preparing<'a, T, C> {
    pub(super) request: &'a Request,
    pub(super) session: &'a Session<T, C>,
    pub(super) events: &'a Events,
    pub(super) nonce: &'a str,
    pub(super) begun: &'a Notify,
    /// Whether the result may be `Prepared::Again`.
    pub(super) may_repeat: bool,
}

/// Cures the servers that are down, chooses the run, evaluates preflight and asks for confirmation. It
/// does not start the run, so it can be cancelled at any point.
pub(super) async fn prepare<T: Transport, C: Clock + Clone + 'static>(
    preparing: &Preparing<'_, T, C>,
    show: &mut Show,
) -> Result<Prepared, Error> {
    let Preparing {
        request,
        session,
        nonce,
        ..
    } = *preparing;
    refuse_migration(&session.cluster)?;
    if !request.dry_run {
        session.kubernetes.kube.start_watches();
    }
    let mut first = Box::pin(FirstObservation::take(session, nonce)).await?;
    let unattended = Unattended::of(request, session, nonce);
    if let Some(unattended) = &unattended {
        Box::pin(unattended.admit(&mut first)).await?;
    }
    if request.driver_change == DriverChange::None
        && unapproved_pause(request, &first.cluster, &first.user).is_none()
        && let Some(end) = Box::pin(preparing.cure(&mut first, show)).await?
    {
        return Ok(end);
    }
    let (selection, pending) = Box::pin(select_action(request, session, &first)).await?;
    let cluster = &first.cluster;
    if !matches!(
        selection,
        Selection::Chosen(RunChoice::Nothing(_) | RunChoice::EndPause(_))
    ) && let Some(pause) = unapproved_pause(request, cluster, &first.user)
    {
        return Ok(report_pause(show, cluster, pause));
    }
    if selection.has_run()
        && let Err(no_raft) = require_raft(&first.beginning())
    {
        let warning = selection
            .run()
            .and_then(|it| next_restart(&pending, &first.observed, it, false));
        return Err(Box::pin(standalone::refuse(session, request, warning))
            .await?
            .unwrap_or(no_raft.into()));
    }
    if let Some(unattended) = &unattended
        && (matches!(selection, Selection::Chosen(RunChoice::Nothing(_)))
            || only_waits(&selection, &first.observed))
    {
        return Ok(Box::pin(unattended.conclude_idle(selection, &first, &pending, show)).await);
    }
    // A run has a trial and checks of its own, and so has the end of an unattended command.
    if !selection.has_run() && !request.is_unattended() {
        Box::pin(warn_about_mounted_files(
            session,
            &first.observed,
            &pending,
            show,
        ))
        .await;
    }
    let for_config = matches!(selection, Selection::Configure { .. });
    let (run, resumed, otherwise) = match selection {
        Selection::Chosen(RunChoice::Run { run, resumed }) => (run, resumed, None),
        Selection::Configure {
            run,
            resumed,
            otherwise,
        } => (run, resumed, otherwise.filter(|_| !request.is_unattended())),
        Selection::Chosen(nothing) => {
            if !request.dry_run {
                Box::pin(pending::record_comparison(&session.kubernetes, &pending)).await;
            }
            let unknown = pending::unknown_change_warning(&pending, &cluster.reference);
            return Ok(finish_without_run(request, show, cluster, nothing, unknown));
        }
        Selection::Relabel(relabeling) => {
            return prepare_relabeling(request, first, relabeling, &pending, show);
        }
    };
    let role = pending
        .lacks_permission()
        .then(|| print_role(&cluster.reference));
    let prepared = Box::pin(check_and_confirm(
        preparing,
        show,
        (first, &pending),
        (*run, resumed, otherwise),
    ))
    .await?;
    if matches!(prepared, Prepared::Run(_)) {
        let kube = &session.kubernetes.kube;
        let mut supplement = kube.supplement.borrow_mut();
        supplement.restarts_for_config = for_config;
        supplement.config_written_at = config_written_at(&kube.server_details());
        show.result.advise(Vec::from_iter(role));
    }
    Ok(prepared)
}

fn prepare_relabeling(
    request: &Request,
    first: FirstObservation,
    relabeling: Relabeling,
    pending: &Pending,
    show: &mut Show,
) -> Result<Prepared, Error> {
    pause_to_end(&first.cluster, &first.user, request.change.run.end_pause)?;
    show.result
        .warnings
        .extend(pending.doubt().map(|it| it.to_string()));
    Ok(if request.dry_run {
        report_plan(
            request,
            in_place::plan(&first.cluster, &relabeling),
            Vec::new(),
            None,
        )
    } else {
        Prepared::InPlace(Box::new(first.cluster), relabeling)
    })
}

/// Reports the seal key and the certificate, which change without a commit.
async fn warn_about_mounted_files<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
    pending: &Pending,
    show: &mut Show,
) {
    if let Some((warning, trial)) = changed_key(pending, observed) {
        show.warn(warning, vec![trial]);
    }
    let evidence = &Evidence {
        certificates: session.examiner().certificates(observed).await,
        ..Evidence::unread()
    };
    let context = Context { observed, evidence };
    let expired = observed
        .possible_voters()
        .find_map(|it| context.expired_certificate(&it));
    for problem in expired.into_iter().chain(context.expiring_certificate()) {
        show.warn(problem.message, problem.next_steps);
    }
}

/// `otherwise` is the choice of a command that cannot restart a server, if it may then succeed.
async fn check_and_confirm<T: Transport, C: Clock + Clone + 'static>(
    &Preparing {
        nonce,
        request,
        session,
        events,
        may_repeat,
        ..
    }: &Preparing<'_, T, C>,
    show: &mut Show,
    (first, pending): (FirstObservation, &Pending),
    (mut record, resumed, otherwise): (RunRecord, bool, Option<RunChoice>),
) -> Result<Prepared, Error> {
    let (observed, cluster, user) = (first.observed, first.cluster, first.user);
    show.suggestions.own = Some(UpgradeLine::of(&record, &cluster.reference).opening_command());
    let kube = session.ports().kube;
    Box::pin(learn_from_logs(&kube, &observed, &mut record)).await;
    let keeps_file = resumed || otherwise.is_some() || request.is_unattended();
    let intent = apply_flags(
        request,
        session,
        (&mut record, keeps_file),
        (&cluster, &observed),
        first.now,
    )?;
    let checks = checks_of(request, session, &intent, resumed, pending, &user);
    let was_starting = !resumed && !are_pods_ready(&observed) && observed.user_managed().is_some();
    let mut evaluation =
        Box::pin(checks.evaluate(observed, &mut record, retry_duration(session))).await;
    if may_repeat
        && was_starting
        && are_pods_ready(&evaluation.survey.observed)
        && lacks_only_flags(&evaluation.findings, true)
    {
        return Ok(Prepared::Again);
    }
    // After a hand-over, the operator replaces the pods.
    if request.driver_change == DriverChange::ToOperator {
        evaluation.trial = None;
    }
    let trial = Box::pin(checks.plan_trial(&record, &mut evaluation)).await;
    let mut plan = build_plan(request, session, &record, &evaluation);
    let (mut survey, findings) = (evaluation.survey, evaluation.findings);
    add_first_steps(
        &mut plan,
        request,
        trial.as_ref().filter(|it| it.earlier(session).is_none()),
    );
    let needs_flags = lacks_only_flags(&findings, true);
    let warning = next_restart(pending, &survey.observed, &record, needs_flags);
    let refused = preflight_error(request, session, &plan, &findings, warning.clone(), show)?;
    let has_consent = request.dry_run || request.change.run.yes || checks.invoker.asked;
    if let Some(nothing) = otherwise
        && (refused.is_some() || !has_consent)
        && lacks_only_flags(&findings, session.nodes.token_source().is_some())
    {
        let mut unapplied = unapplied_config_warning(request, session, &plan, &findings);
        unapplied.1.extend(warning);
        return Ok(finish_without_run(
            request,
            show,
            &cluster,
            nothing,
            Some(unapplied),
        ));
    }
    if request.dry_run {
        if refused.is_none() {
            show.suggestions.own = None;
        }
        return Ok(report_plan(request, plan, findings, refused));
    }
    emit_findings(events, session, &findings, &plan).await;
    if let Some(error) = refused {
        let saved = match Unattended::of(request, session, nonce) {
            Some(it) => {
                Box::pin(it.save_before_restart(&record, &survey.observed, &findings)).await
            }
            None => None,
        };
        show.result.error = Some(error.steps(saved).body());
        return Ok(Prepared::Over(ExitCode::PreflightFailed));
    }
    // Finish printing the findings and the plan before the prompt appears.
    show.settle();
    if ask_for_consent(request, session, &mut record, resumed, &survey.observed).await?
        == Consent::Declined
    {
        return Ok(report_declined(show));
    }
    let confirmed = Confirmed {
        request,
        checks: &checks,
        record: &record,
        plan: &plan,
        events,
    };
    if let Some(end) =
        Box::pin(confirmed.run_last_checks(trial.as_ref(), &mut survey, findings, show)).await?
    {
        return Ok(end);
    }
    let answers = cluster.pause_requested;
    Ok(Prepared::Run(Box::new(Ready {
        run: record,
        record_before: cluster.run,
        resumed,
        answers: answers.filter(|request| request.is_for(&user, intent.end_pause)),
        user,
    })))
}

/// The checks of a run that this command is about to start or continue.
pub(super) fn checks_of<'a, T, C>(
    request: &'a Request,
    session: &'a Session<T, C>,
    intent: &'a Intent,
    resumed: bool,
    pending: &'a Pending,
    user: &'a str,
) -> Checks<'a, T, C> {
    Checks {
        session,
        intent,
        resumed,
        overwrites: request.change.run.force,
        start_timeout: request.change.run.start_timeout,
        versions: &request.versions,
        one_way_limit: request.change.supplement.standing.one_way_limit,
        subject: Subject::Run,
        proposal: None,
        pending,
        is_trial_forced: request.change.supplement.trial == TrialArgs::Forced,
        invoker: invoker(request, user),
    }
}

fn are_pods_ready(observed: &Observation) -> bool {
    observed.voters.known().is_some_and(is_fully_ready)
}

pub(super) fn report_declined(show: &mut Show) -> Prepared {
    show.result.message = Some(format!(
        "declined; nothing was changed{}",
        show.besides_cures()
    ));
    Prepared::Over(ExitCode::Declined)
}

/// A run whose plan the user has confirmed.
struct Confirmed<'a, T, C> {
    request: &'a Request,
    checks: &'a Checks<'a, T, C>,
    record: &'a RunRecord,
    plan: &'a Plan,
    events: &'a Events,
}

impl<T: Transport, C: Clock + Clone + 'static> Confirmed<'_, T, C> {
    /// Runs the checks that needed the confirmation. Returns `None` if the run may start.
    async fn run_last_checks(
        &self,
        trial: Option<&Planned<'_, C>>,
        survey: &mut Survey,
        mut findings: Vec<Finding>,
        show: &mut Show,
    ) -> Result<Option<Prepared>, Error> {
        let Self {
            request,
            checks,
            record,
            plan,
            events,
        } = *self;
        let session = checks.session;
        session.kubernetes.kube.allow_account_creation();
        let (mut later, mut falls_short) = (Vec::new(), false);
        if survey.login_deferred {
            later = Box::pin(checks.evaluate_after_login(record, survey)).await;
        }
        let run = (record, &survey.observed);
        if refusal(&later).is_none() {
            let tried = Box::pin(last_checks::run_trial_and_seal_test(
                session,
                trial,
                run,
                (request.screen, show),
            ))
            .await;
            falls_short = tried.falls_short;
            finding::update(&mut later, tried.findings);
        }
        if refusal(&later).is_none() {
            report_late_findings(events, session, show, &findings, later.clone()).await;
            if falls_short && checks.invoker.asked {
                show.settle();
                session.forget_token().await;
                if trial::consent_without(request.screen, false).await? == Consent::Declined {
                    return Ok(Some(report_declined(show)));
                }
            }
            if !checks.resumed && (trial.is_some() || checks.invoker.asked) {
                later.extend(Box::pin(last_checks::check_plan_is_current(session, run)).await);
            }
        }
        let mut last = vec![NextStep::note(UNCHANGED)];
        last.extend(next_restart(
            checks.pending,
            &survey.observed,
            record,
            false,
        ));
        let Some(error) = refusal_with(&later, last) else {
            return Ok(None);
        };
        finding::update(&mut findings, later);
        emit_findings(events, session, &findings, plan).await;
        show.result.error = Some(error.body());
        show.result.message = session.kubernetes.kube.created_account();
        Ok(Some(Prepared::Over(ExitCode::PreflightFailed)))
    }
}

/// Stores the command's flags in the run's record.
fn apply_flags<T: Transport, C: Clock + 'static>(
    request: &Request,
    session: &Session<T, C>,
    (record, avoids_existing_file): (&mut RunRecord, bool),
    (cluster, observed): (&Cluster, &Observation),
    now: Timestamp,
) -> Result<Intent, Error> {
    verify::record(
        &request.change.supplement.verify,
        record,
        &cluster.reference,
    )?;
    let intent = build_intent(request, cluster, record);
    let overwrites = request.change.run.force;
    if overwrites {
        session.nodes.allow_overwriting();
    }
    apply_to_record(
        record,
        &intent,
        avoids_existing_file && !overwrites,
        observed,
        now,
    );
    if let Some(stops) = request.until_no_return {
        record.until_no_return = stops;
    }
    Ok(intent)
}

fn prepare_end_of_pause(
    request: &Request,
    show: &mut Show,
    cluster: &Cluster,
    pause: PauseRequest,
) -> Prepared {
    if request.dry_run {
        let message = "nothing to upgrade; without --dry-run, this command ends the pause";
        show.result.message = Some(message.to_owned());
        Prepared::Over(ExitCode::Ok)
    } else if request.ends_pause.allows(&pause) {
        Prepared::EndPause(pause)
    } else {
        report_pause(show, cluster, &pause)
    }
}

fn invoker<'a>(request: &Request, user: &'a str) -> Invoker<'a> {
    let asked = !request.dry_run && !request.change.run.yes && prompt::can_ask();
    Invoker { user, asked }
}

/// Returns this user's pause request if it was made after the run was approved. The run must not
/// end such a pause. Pauses by other users are handled by preflight, which refuses the run.
fn unapproved_pause<'a>(
    request: &Request,
    cluster: &'a Cluster,
    user: &str,
) -> Option<&'a PauseRequest> {
    let pause = cluster.pause_requested.as_ref();
    pause.filter(|pause| pause.by == user && !request.ends_pause.allows(pause))
}

fn report_pause(show: &mut Show, cluster: &Cluster, pause: &PauseRequest) -> Prepared {
    show.result.message = Some(format!(
        "the cluster was not changed, because it was paused after this upgrade was approved (by \
         {pause})"
    ));
    let resume = Command::baoctl("resume", &cluster.reference);
    show.result
        .advise(vec![NextStep::run("To end the pause", resume)]);
    Prepared::Over(ExitCode::Paused)
}

/// Reports the warnings of the checks that ran after the confirmation, and what a trial has shown.
async fn report_late_findings<T, C: Clock>(
    events: &Events,
    session: &Session<T, C>,
    show: &mut Show,
    shown: &[Finding],
    later: Vec<Finding>,
) {
    let warns = |finding: &Finding| finding.verdict == Verdict::Warn;
    for finding in later {
        if warns(&finding) && !shown.iter().any(|it| it.id == finding.id && warns(it)) {
            let message = format!("{}: {}", finding.id, finding.message);
            let now = session.kubernetes.clock.wall();
            events.emit(now, EventKind::Warning { message }).await;
            show.result.findings.push(finding);
        } else if finding.id == check_id::TRIAL_SERVER && finding.verdict == Verdict::Pass {
            show.result.findings.push(finding);
        }
    }
}

/// Adds what precedes the first change: a warning about an unknown version, and the trial.
fn add_first_steps<C: Clock + Clone + 'static>(
    plan: &mut Plan,
    request: &Request,
    trial: Option<&Planned<'_, C>>,
) {
    let unknown = may_be_one_way(&request.versions, &plan.from, &plan.to).then(|| {
        PlanStep::says(format!(
            "treat the upgrade as possibly irreversible, because baoctl knows nothing about {}",
            plan.to
        ))
    });
    let steps: Vec<PlanStep> = unknown
        .into_iter()
        .chain(trial.map(Planned::plan_step))
        .collect();
    plan.point_of_no_return = plan.point_of_no_return.map(|step| step + steps.len());
    plan.steps.splice(0..0, steps);
}

/// Decides whether to start a run, resume one, update labels or do nothing.
///
/// If the servers' CA is missing and there is no run to check, fails with the CA error. If there is
/// a run, that error is reported after preflight instead, together with the other failed checks.
async fn select_action<T, C: Clock + 'static>(
    request: &Request,
    session: &Session<T, C>,
    first: &FirstObservation,
) -> Result<(Selection, Pending), Error> {
    let choose =
        |goal: &Goal| match choose_on_any_storage(goal, request.driver_change, &first.beginning())?
        {
            RunChoice::Nothing(why) if request.change.run.end_pause => {
                let pause = pause_to_end(&first.cluster, &first.user, true)?;
                Ok(pause.map_or(RunChoice::Nothing(why), RunChoice::EndPause))
            }
            choice => Ok(choice),
        };
    let (selection, pending) =
        pending::select(&session.kubernetes, first, &request.goal, choose).await?;
    let selection = match selection {
        Ok(it) if !it.has_run() && matches!(request.goal, Goal::To { .. }) => Ok(it),
        Ok(it)
            if it.has_run()
                && matches!(request.goal, Goal::To { .. } | Goal::Restart)
                && session.no_trust.is_none() =>
        {
            Ok(it)
        }
        other => require_raft(&first.beginning()).and(other),
    };
    match (selection, &session.no_trust) {
        (Ok(it), _) if it.has_run() => Ok((it, pending)),
        (Ok(it), None) => Ok((it, pending)),
        (_, Some(error)) => Err(error.repeated()),
        (Err(mut refusal), None) => {
            for step in &mut refusal.next_steps {
                step.command = step.command.take().map(|it| request.typed.protect(it));
            }
            Err(refusal.into())
        }
    }
}

/// How long preflight retries. It does not retry if a flag is missing, because waiting cannot fix
/// that.
pub(super) fn retry_duration<T, C>(session: &Session<T, C>) -> Duration {
    if session.missing_flags.is_empty() {
        PATIENCE
    } else {
        Duration::ZERO
    }
}

fn build_plan<T, C>(
    request: &Request,
    session: &Session<T, C>,
    record: &RunRecord,
    Evaluation {
        survey,
        order_reason,
        changes,
        ..
    }: &Evaluation,
) -> Plan {
    let plan = outline_with(
        record,
        survey,
        order_reason,
        &session.kubernetes.kube.supplement.borrow(),
    );
    let mut plan = hand_over::plan(plan, request.driver_change);
    plan.config_changes.extend(changes.iter().cloned());
    if request.driver_change == DriverChange::ToOperator {
        hand_over::add_rendering(&mut plan, record, &survey.observed);
    }
    if request.change.supplement.verify.verify.is_some() {
        verification::add_to_plan(&mut plan, record);
    }
    plan
}

fn finish_without_run(
    request: &Request,
    show: &mut Show,
    cluster: &Cluster,
    choice: RunChoice,
    warning: Option<(String, Vec<NextStep>)>,
) -> Prepared {
    if let Some((message, steps)) = warning {
        show.suggestions.own =
            Some(Command::baoctl("upgrade rolling", &cluster.reference).arg("--restart"));
        // A restart takes no target.
        show.suggestions.typed = request
            .typed
            .clone()
            .without("--to")
            .without("--image")
            .without("--set-image")
            .without("--until-point-of-no-return");
        show.warn(message, steps);
    }
    match choice {
        RunChoice::EndPause(pause) => return prepare_end_of_pause(request, show, cluster, pause),
        RunChoice::Nothing(why) => show.result.message = Some(why),
        RunChoice::Run { .. } => {}
    }
    Prepared::Over(ExitCode::Ok)
}

/// Collects the request's options and the run's target version into an `Intent`, which preflight
/// checks.
pub(super) fn build_intent(request: &Request, cluster: &Cluster, record: &RunRecord) -> Intent {
    let supplement = &request.change.supplement;
    let mut waivers = trial::waivers(&request.change.waivers, supplement.trial);
    waivers.extend(consent(supplement.standing.one_way_limit, record));
    Intent {
        cluster: cluster.reference.clone(),
        version: record.target.version.clone(),
        image: None,
        order: request.order,
        waivers,
        snapshot: request.change.run.snapshot.clone(),
        step_down: request.change.run.step_down_via.into(),
        take_over: request.driver_change.takes_over(),
        end_pause: request.change.run.end_pause,
    }
}

/// Emits the findings, and the plan if they allow the run.
pub(super) async fn emit_findings<T, C: Clock>(
    events: &Events,
    session: &Session<T, C>,
    findings: &[Finding],
    plan: &Plan,
) {
    let now = session.kubernetes.clock.wall();
    let may_run = !findings.iter().any(|finding| finding.verdict.stops());
    let findings = findings.to_vec();
    events
        .emit(now, EventKind::PreflightDone { findings })
        .await;
    if may_run {
        let plan = Box::new(plan.clone());
        events.emit(now, EventKind::Planned { plan }).await;
    }
}

pub(super) fn report_plan(
    request: &Request,
    plan: Plan,
    findings: Vec<Finding>,
    refused: Option<Error>,
) -> Prepared {
    let code = refused.as_ref().map_or(ExitCode::Ok, Error::exit_code);
    let next = command_with_version(request, &plan)
        .without("--dry-run")
        .again(&plan.cluster);
    let plan = refused.is_none().then_some(plan);
    let mut document = UpgradePlan::new(code, plan, findings);
    if refused.is_none() && request.goal.may_begin() {
        document.advise(vec![NextStep::run("To run this plan", next)]);
    }
    document.error = refused.map(|error| error.body());
    Prepared::Planned(Box::new(Document::UpgradePlan(Box::new(document))))
}
