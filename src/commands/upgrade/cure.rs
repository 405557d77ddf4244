//! Replaces the servers that do not serve and whose replacement would differ, before a run is chosen.
//! Nothing is recorded: after a kill, the next command finds the servers that are still down.

use std::time::Duration;

use super::{
    prepare::{Prepared, Preparing, build_intent, emit_findings, report_declined, report_plan},
    refused::preflight_error,
};
use crate::{
    bao::Transport,
    cli::trial::TrialArgs,
    commands::{
        connect::first_reads::PAUSE,
        output::show::Show,
        preflight::{
            cure::{self, Cure, Purpose},
            evaluation::Checks,
            first_observation::FirstObservation,
            flags::apply_to_record,
        },
        process::input,
        snapshot,
        trial::{LeaderAccess, Planned},
    },
    decide::{
        assessment::assess,
        facts::{
            cure::{Progress, needs_trial, progress},
            leadership, unseal,
        },
        preflight::{Invoker, Subject},
        safety::{irreversible, pod_deletion::ClaimAtRisk},
    },
    engine::{
        self,
        examine::{Examine as _, Occasion},
        learn_from_logs,
        unrecorded::{self, Failure},
    },
    error::Error,
    event::EventKind,
    model::{
        exit_code::ExitCode,
        finding::{self, Finding},
        names::{PodName, PodRef},
        plan::{Plan, PlanStep},
        record::RunRecord,
    },
    ports::{Clock, Freshness, Replacements as _},
    ui::prompt::Consent,
};

/// How often the cluster may change between the checks and the deletion.
const RETRIES: u32 = 3;

impl<T: Transport, C: Clock + Clone + 'static> Preparing<'_, T, C> {
    /// Leaves a new observation in `first`. Returns `None` if the command continues with it.
    pub(super) async fn cure(
        &self,
        first: &mut FirstObservation,
        show: &mut Show,
    ) -> Result<Option<Prepared>, Error> {
        let (mut retries, mut unfinished) = (0, None);
        let purpose = if self.request.dry_run {
            Purpose::Check(None)
        } else {
            Purpose::Replace
        };
        while retries < RETRIES
            && let Some(mut cure) =
                Box::pin(cure::find(self.session, first, &self.request.goal, purpose)).await?
            && let Some(pod) = cure
                .pods
                .iter()
                .find(|it| !show.replaced.contains(&it.name))
                .cloned()
        {
            if let Some(end) = Box::pin(self.check_cure(&mut cure, &pod.name, first, show)).await? {
                return Ok(Some(end));
            }
            self.begun.notify_one();
            if show
                .during(Box::pin(self.delete(first, &cure.run, &pod)))
                .await?
            {
                show.replaced.push(pod.name.clone());
                let unseal = unseal::command(&pod.name, Some(&first.cluster.reference.namespace));
                let unseal = show.suggestions.command(unseal).to_string();
                match show
                    .during(Box::pin(self.await_replacement(&pod, &cure.run, &unseal)))
                    .await
                {
                    Progress::Serves => {}
                    Progress::AwaitsKeys | Progress::Withheld => unfinished = Some(pod.name),
                    Progress::Starting | Progress::Failing(_) => {
                        return Ok(Some(Box::pin(self.report_unserved(&pod.name, show)).await));
                    }
                }
            } else {
                retries += 1;
            }
            *first = Box::pin(FirstObservation::take(self.session, self.nonce)).await?;
        }
        Ok(match unfinished {
            Some(pod) => Some(Box::pin(self.report_unserved(&pod, show)).await),
            None => None,
        })
    }

    /// Runs the checks that still apply, asks for confirmation, and saves the snapshot that an
    /// irreversible upgrade needs. Returns `None` if the pod may be replaced.
    async fn check_cure(
        &self,
        Cure { run, pending, .. }: &mut Cure,
        pod: &PodName,
        first: &FirstObservation,
        show: &mut Show,
    ) -> Result<Option<Prepared>, Error> {
        let (request, session, observed) = (self.request, self.session, &first.observed);
        Box::pin(learn_from_logs(&session.ports().kube, observed, run)).await;
        let mut intent = build_intent(request, &first.cluster, run);
        if !irreversible::is_ahead(run, observed) || !leadership::is_claimed(observed) {
            intent.snapshot = None;
        }
        apply_to_record(run, &intent, true, observed, first.now);
        let checks = Checks {
            session,
            intent: &intent,
            resumed: false,
            overwrites: false,
            start_timeout: request.change.run.start_timeout,
            versions: &request.versions,
            one_way_limit: request.change.supplement.standing.one_way_limit,
            subject: Subject::Cure,
            proposal: None,
            pending,
            is_trial_forced: request.change.supplement.trial != TrialArgs::Waived
                && needs_trial(pod, observed),
            invoker: Invoker {
                user: &first.user,
                asked: false,
            },
        };
        let mut evaluation = Box::pin(checks.evaluate(observed.clone(), run, Duration::ZERO)).await;
        if !checks.is_trial_forced {
            evaluation.trial = None;
        }
        let trial = Box::pin(checks.plan_trial(run, &mut evaluation)).await;
        let (mut findings, mut plan) = (evaluation.findings, plan(first, run, pod));
        plan.steps
            .splice(0..0, trial.as_ref().map(Planned::plan_step));
        let refuse = async |error: Error, findings: &[Finding], show: &mut Show| {
            emit_findings(self.events, session, findings, &plan).await;
            show.result.error = Some(error.body());
            Ok(Some(Prepared::Over(ExitCode::PreflightFailed)))
        };
        let refused = preflight_error(request, session, &plan, &findings, None, show)?;
        if request.dry_run {
            return Ok(Some(report_plan(request, plan, findings, refused)));
        }
        if let Some(error) = refused {
            return refuse(error, &findings, show).await;
        }
        let cluster = session.kubernetes.server.describe(&first.cluster.reference);
        let question = format!("Replace {pod} of {cluster}, which does not serve?");
        show.settle();
        if input::consent(question, None, request.change.run.yes, request.screen.err).await?
            == Consent::Declined
        {
            return Ok(Some(report_declined(show)));
        }
        if let Some(trial) = trial {
            let tried = trial.announced(request.screen, session, observed, LeaderAccess::None);
            finding::update(&mut findings, Box::pin(tried).await.findings);
            if let Some(error) = preflight_error(request, session, &plan, &findings, None, show)? {
                return refuse(error, &findings, show).await;
            }
        }
        if show.result.snapshot.is_none()
            && let Some(file) = run.pending_snapshot()
        {
            let saved =
                Box::pin(snapshot::download(session, request.screen, file.as_ref())).await?;
            show.result.snapshot = saved.snapshot;
        }
        Ok(None)
    }

    async fn delete(
        &self,
        first: &FirstObservation,
        run: &RunRecord,
        pod: &PodRef,
    ) -> Result<bool, Error> {
        let (session, name) = (self.session, &pod.name);
        let deleted = unrecorded::delete_if_down(
            session.ports(),
            (self.events, self.nonce),
            (&first.cluster, run),
            pod,
            session.kubernetes.kube.send_by(),
        );
        let failed = |code, why: String| {
            Error::new(code, format!("cannot replace {name}: {why}")).hint("Run this command again")
        };
        let is_gone = Box::pin(deleted).await.map_err(|failure| match failure {
            Failure::Lease(halt) => failed(halt.reason.exit_code(), halt.message),
            Failure::Request(error) => failed(ExitCode::Unreachable, error.to_string()),
            Failure::Claim(risk) => Error::new(ExitCode::PreflightFailed, risk.message())
                .steps(ClaimAtRisk::remedy(&first.cluster.reference)),
        })?;
        if is_gone {
            self.warn(format!(
                "{name} did not serve, so baoctl has replaced it first"
            ))
            .await;
        }
        Ok(is_gone)
    }

    async fn warn(&self, message: String) {
        let now = self.session.kubernetes.clock.wall();
        self.events.emit(now, EventKind::Warning { message }).await;
    }

    /// Returns the state of the new pod once waiting can no longer change it.
    async fn await_replacement(&self, old: &PodRef, run: &RunRecord, unseal: &str) -> Progress {
        let clock = &self.session.kubernetes.clock;
        let mut deadline = clock.monotonic() + self.request.change.run.start_timeout;
        let (mut failing, mut has_asked, mut has_served) = (None, false, false);
        loop {
            let observed = Box::pin(engine::observe(self.session.ports(), Freshness::Fresh)).await;
            let (state, now) = (progress(old, &observed), clock.monotonic());
            match state {
                Progress::Starting => {}
                Progress::Failing(limit) => match failing {
                    Some((earlier, since)) if earlier == limit && now >= since + limit => {
                        return state;
                    }
                    Some((earlier, _)) if earlier == limit => {}
                    _ => failing = Some((limit, now)),
                },
                Progress::AwaitsKeys if has_asked => {}
                Progress::AwaitsKeys if unseal::is_manual(run) => {
                    (deadline, has_asked) = (now + unseal::TIMEOUT, true);
                    self.warn(format!(
                        "to unseal {}, run this once for each key: {unseal}",
                        old.name
                    ))
                    .await;
                }
                // The disruption budget counts the new pod only a moment later.
                Progress::Serves if !has_served => has_served = true,
                Progress::AwaitsKeys | Progress::Withheld | Progress::Serves => return state,
            }
            if now >= deadline {
                return state;
            }
            clock.sleep(PAUSE).await;
        }
    }

    async fn report_unserved(&self, pod: &PodName, show: &mut Show) -> Prepared {
        let observed = Box::pin(engine::observe(self.session.ports(), Freshness::Fresh)).await;
        let evidence = self
            .session
            .examiner()
            .examine(&observed, Occasion::Run(Some(pod)))
            .await;
        let assessment = assess(&observed, &evidence);
        let code = if assessment.is_at_risk() {
            ExitCode::HaltedAtRisk
        } else {
            ExitCode::Halted
        };
        let mut error = Error::new(
            code,
            format!("baoctl has replaced {pod}, but it does not serve yet"),
        );
        for problem in &assessment.problems {
            error = error.hint(&problem.message).steps(problem.advice());
        }
        let error = error
            .hint("No other server was restarted. Once that is resolved, run this command again");
        show.result.error = Some(error.body());
        show.result.health = Some(assessment.health);
        Prepared::Over(code)
    }
}

fn plan(first: &FirstObservation, run: &RunRecord, pod: &PodName) -> Plan {
    let save = run
        .pending_snapshot()
        .map(|it| format!("save a snapshot to {it}"));
    let steps = save.into_iter().chain([
        format!("replace {pod}, which does not serve"),
        "check the cluster again, and apply any remaining change".to_owned(),
    ]);
    let leader = leadership::followed(&first.observed);
    Plan::without_record(
        &first.cluster.reference,
        run,
        leader,
        "a server that does not serve comes first",
        steps.map(PlanStep::says).collect(),
    )
}
