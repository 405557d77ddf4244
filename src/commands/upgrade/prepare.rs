//! Chooses the next work, checks it and asks for confirmation. This replaces no pod, so it can be cancelled
//! at any point.

use std::time::Duration;

use super::{
    Exit, Upgrade,
    confirm::{ask_about_doubts, ask_for_consent},
    key_files,
    last_checks::Validity,
    perform::failed,
    plan,
};
use crate::{
    bao::Transport,
    commands::{
        connect::{first_reads::PAUSE, session::refuse_migration},
        output::show::Show,
        preflight::{
            evaluation::{Checked, Evaluation, check},
            first_observation::FirstObservation,
            pending,
            reading::Reading,
            standalone,
        },
        verify,
    },
    decide::{
        assessment::assess,
        facts::{
            pending::{next_restart, print_role},
            pod_state::is_fully_ready,
        },
        operator::{operator_work, operator_work::OperatorWork},
        planning::without_leader_move,
        preflight::{doubt, missing_flags::lacks_only_flags},
        run_choice::{
            unattended,
            work::{Aim, Purpose, Refused, Run, Work},
        },
        trial::waiver,
    },
    error::Error,
    event::EventKind,
    model::{
        advice::{command::Command, next_step::NextStep},
        check::finding,
        evidence::Evidence,
        exit_code::ExitCode,
        observation::Observation,
        run::{past_run::PastRun, upgrade_line::UpgradeLine},
    },
    ports::Clock,
};

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// Returns the work that may now be performed, and the facts from which it was chosen.
    pub(super) async fn prepare(&self, show: &mut Show) -> Result<(Reading, Work), Exit> {
        let mut may_repeat = true;
        loop {
            let mut reading = Box::pin(self.read(show)).await?;
            let mut work = Box::pin(self.choose(&mut reading, show)).await?;
            let Work::Run(run) = &mut work else {
                Box::pin(self.check_without_run(&work, &reading, show)).await?;
                return Ok((reading, work));
            };
            let checked = Box::pin(self.check(run, &reading, show)).await?;
            show.trace
                .expect(self.describe(&run.record, &reading.first));
            let is_outdated = may_repeat && has_pod_started(run, &reading, &checked.evaluation);
            if !is_outdated
                && Box::pin(self.confirm(run, checked, may_repeat, show)).await?
                    == Validity::Current
            {
                return Ok((reading, work));
            }
            may_repeat = false;
        }
    }

    fn aim(&self) -> Aim<'_> {
        Aim {
            goal: &self.request.goal,
            driver_change: self.request.driver_change,
            policy: &self.policy,
            purpose: if self.request.dry_run {
                Purpose::DryRun
            } else {
                Purpose::Perform
            },
        }
    }

    async fn read(&self, show: &mut Show) -> Result<Reading, Error> {
        let session = self.session;
        refuse_migration(&session.cluster)?;

        let mut first = show.during(Box::pin(self.observe_idle_operator())).await?;
        // The run that follows a cure shares its ID and its recording.
        first.run_id = show.result.run.clone().unwrap_or(first.run_id);
        Box::pin(Reading::take(session, first, self.aim(), None)).await
    }

    /// Observes the cluster, and before a new run waits for as long as the operator's own work progresses.
    async fn observe_idle_operator(&self) -> Result<FirstObservation, Error> {
        let request = self.request;
        let clock = &self.session.kubernetes.clock;
        let waits =
            !request.dry_run && request.goal.may_begin() && !request.driver_change.takes_over();
        let mut last: Option<(OperatorWork, Duration)> = None;
        loop {
            let first = Box::pin(FirstObservation::take(self.session, &self.nonce)).await?;
            let Some(work) = operator_work::under_way(&first.observed).filter(|_| waits) else {
                return Ok(first);
            };
            match &last {
                Some((old, since)) if *old == work => {
                    if clock.monotonic().saturating_sub(*since) >= work.patience {
                        return Ok(first);
                    }
                }
                _ => {
                    if last.is_none_or(|(old, _)| old.description != work.description) {
                        let message = format!("waiting for the operator to {}", work.description);
                        self.emit(EventKind::Warning {
                            message,
                            is_temporary: true,
                        })
                        .await;
                    }
                    last = Some((work, clock.monotonic()));
                }
            }
            clock.sleep(PAUSE).await;
        }
    }

    /// Two facts need a write before they can be read, so a dry run chooses without them.
    async fn choose(&self, reading: &mut Reading, show: &mut Show) -> Result<Work, Exit> {
        let session = self.session;
        let aim = self.aim();
        let may_write = aim.purpose == Purpose::Perform;
        if may_write && Box::pin(key_files::refresh(&session.kubernetes, reading)).await {
            Box::pin(reading.read(session, aim, None)).await?;
        }
        let mut work = reading.next_work(aim);
        if may_write && !matches!(work, Ok(Work::Nothing(_))) {
            session.kubernetes.kube.start_watches();
        }
        if may_write
            && let Ok(Work::Run(run)) = &work
            && reading.lacks_data_version(run)
        {
            let read = reading.read_volumes(session, (&self.events, &self.nonce), run);
            let read = show.during(Box::pin(read)).await;
            read.map_err(|it| failed("read the data's version", it))?;
            work = reading.next_work(aim);
        }
        if !unattended::to_retry(&self.policy, reading.facts()).is_empty() {
            self.refusal_code.set(ExitCode::HaltedAtRisk);
        }
        match (work, &session.no_trust) {
            // The checks of a run report a missing CA, together with any other failure.
            (Ok(work @ Work::Run(_)), _) | (Ok(work), None) => Ok(work),
            (Ok(_) | Err(Refused::Invalid(_) | Refused::WithoutRaft(..)), Some(error)) => {
                Err(error.repeated().into())
            }
            (Err(refused), _) => Err(Box::pin(self.refuse(refused, reading, show)).await),
        }
    }

    async fn refuse(&self, refused: Refused, reading: &Reading, show: &mut Show) -> Exit {
        let observed = &reading.first.observed;
        show.trace.expect(PastRun::new(
            None,
            "upgrade",
            vec![self.attempt(&reading.first)],
        ));
        Exit::Error(match refused {
            Refused::Invalid(mut refusal) => {
                for step in &mut refusal.next_steps {
                    step.command = step.command.take().map(|it| self.request.typed.protect(it));
                }
                refusal.into()
            }
            Refused::WithoutRaft(refusal, run) => {
                let warning = next_restart(&reading.evidence.pending, observed, &run, false);
                match Box::pin(standalone::refuse(
                    self.session,
                    self.request,
                    reading,
                    warning,
                ))
                .await
                {
                    Ok(None) => refusal.into(),
                    Ok(Some(error)) | Err(error) => error,
                }
            }
            Refused::LeftAlone(refusal) => Error::from(refusal).with_exit_code(ExitCode::Paused),
            Refused::StillHalted(refusal) if assess(observed, &Evidence::unread()).is_at_risk() => {
                Error::from(refusal).with_exit_code(ExitCode::HaltedAtRisk)
            }
            Refused::StillHalted(refusal) => Error::from(refusal).with_exit_code(ExitCode::Halted),
            Refused::Paused(pause) => {
                show.result.message = Some(format!(
                    "the cluster was not changed, because it was paused after this upgrade was \
                     approved (by {pause})"
                ));
                let resume = Command::baoctl("resume", &reading.first.cluster.reference);
                show.result
                    .advise(vec![NextStep::run("To end the pause", resume)]);
                return Exit::With(ExitCode::Paused);
            }
        })
    }

    async fn check_without_run(
        &self,
        work: &Work,
        reading: &Reading,
        show: &mut Show,
    ) -> Result<(), Exit> {
        let pending = &reading.evidence.pending;
        let cluster = &reading.first.cluster.reference;
        if let Work::Relabel(relabeling) = work {
            show.result
                .warnings
                .extend(pending.doubt().map(|it| it.to_string()));
            if self.request.dry_run {
                let plan = without_leader_move::of_relabeling(cluster, relabeling);
                return Err(plan::report(self.request, plan, Vec::new(), None));
            }
            return Ok(());
        }
        if !self.request.dry_run {
            Box::pin(pending::record_comparison(
                &self.session.kubernetes,
                pending,
            ))
            .await;
        }
        if let Work::Nothing(_) = work {
            return Box::pin(self.verify_idle(reading, show)).await;
        }
        Ok(())
    }

    async fn check<'r>(
        &'r self,
        run: &mut Run,
        reading: &'r Reading,
        show: &mut Show,
    ) -> Result<Checked<'r, T, C>, Error> {
        let request = self.request;
        let cluster = &reading.first.cluster.reference;
        show.suggestions.own = Some(UpgradeLine::of(&run.record, cluster).opening_command());
        verify::record(&request.change.verify, &mut run.record, cluster)?;
        run.keep_snapshot_of_cure(show.result.snapshot.as_ref());
        let mut options = request.options(&self.policy, self.session);
        options.waivers.first_run = self.first_run.get().cloned();
        let mut checked = Box::pin(check(self.session, options, reading, run)).await;
        self.first_run.get_or_init(|| run.record.clone());
        if request.dry_run
            && let Some(trial) = &checked.trial
        {
            let obstacles = Box::pin(trial.obstacles()).await;
            finding::update(&mut checked.evaluation.findings, obstacles);
        }
        Ok(checked)
    }

    /// Shows the findings and the plan, asks for consent, and runs the checks that need it.
    async fn confirm(
        &self,
        run: &mut Run,
        mut checked: Checked<'_, T, C>,
        may_repeat: bool,
        show: &mut Show,
    ) -> Result<Validity, Exit> {
        let request = self.request;
        let reading = checked.checks.reading;
        let pending = &reading.evidence.pending;
        let mut doubts = Vec::new();
        if checked.checks.intent.is_asked {
            doubts = doubt::take_for_prompt(&mut checked.evaluation.findings);
        }
        let findings = &checked.evaluation.findings;
        let observed = &checked.evaluation.survey.observed;
        let plan = plan::of(request, run, &checked);
        let warning = next_restart(pending, observed, &run.record, lacks_only_flags(findings));
        let refused = self.preflight_error(&plan, findings, warning, show)?;
        if request.dry_run {
            if refused.is_none() {
                show.suggestions.own = None;
            }
            return Err(plan::report(
                request,
                plan,
                checked.evaluation.findings,
                refused,
            ));
        }
        self.emit_findings(findings, &plan).await;
        if let Some(error) = refused {
            let saved = Box::pin(self.save_before_restart(&run.record, observed, findings)).await;
            return Err(Exit::With(show.refuse(&error.steps(saved))));
        }
        // Finish printing the findings and the plan before the prompt appears.
        show.settle();
        Exit::unless_given(
            ask_about_doubts(request, self.session, &doubts, run).await?,
            show,
        )?;
        Exit::unless_given(
            ask_for_consent(request, self.session, run, observed, findings).await?,
            show,
        )?;
        if doubts.iter().any(|it| it.waiver() == waiver()) {
            // The user has just accepted that the trial cannot run.
            checked.trial = None;
        }
        let validity =
            Box::pin(self.run_last_checks(checked, run, &plan, may_repeat, show)).await?;
        if validity == Validity::Current {
            let role = pending
                .lacks_permission()
                .then(|| print_role(&plan.cluster));
            show.result.advise(Vec::from_iter(role));
        }
        Ok(validity)
    }
}

/// Whether a pod of a chart cluster has become Ready during the checks, so that other work may be due.
fn has_pod_started(run: &Run, reading: &Reading, evaluation: &Evaluation) -> bool {
    let before = &reading.first.observed;
    !run.resumed
        && before.has_user_template()
        && !are_pods_ready(before)
        && are_pods_ready(&evaluation.survey.observed)
        && lacks_only_flags(&evaluation.findings)
}

fn are_pods_ready(observed: &Observation) -> bool {
    observed.voters.known().is_some_and(is_fully_ready)
}
