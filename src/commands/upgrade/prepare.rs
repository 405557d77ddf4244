//! Chooses the next work, checks it and asks for confirmation. This replaces no pod, so it can be cancelled
//! at any point.

use super::{
    Exit, Upgrade,
    confirm::{ask_about_doubts, ask_for_consent},
    last_checks::Validity,
    perform::failed,
    plan,
};
use crate::{
    bao::Transport,
    commands::{
        connect::session::refuse_migration,
        output::show::Show,
        preflight::{
            evaluation::{Checked, check},
            first_observation::FirstObservation,
            pending,
            reading::Reading,
            standalone,
        },
        verify,
    },
    decide::{
        assessment::assess,
        facts::pending::{next_restart, print_role},
        planning::without_leader_move,
        preflight::{doubt, missing_flags::lacks_only_flags},
        run_choice::{
            is_fully_ready, unattended,
            work::{Aim, Purpose, Refused, Run, Work},
        },
        trial::waiver,
    },
    error::Error,
    model::{
        command::Command, evidence::Evidence, exit_code::ExitCode, finding, next_step::NextStep,
        observation::Observation, upgrade_line::UpgradeLine,
    },
    ports::Clock,
};

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// Returns the work that may now be performed, and the facts from which it was chosen.
    pub(super) async fn prepare(&self, show: &mut Show) -> Result<(Reading, Work), Exit> {
        let mut may_repeat = true;
        loop {
            let (reading, work) = Box::pin(self.choose(show)).await?;
            let work = match work {
                Work::Run(run) => {
                    Box::pin(self.check_and_confirm(run, &reading, may_repeat, show)).await?
                }
                work => {
                    Box::pin(self.check_without_run(&work, &reading, show)).await?;
                    Some(work)
                }
            };
            match work {
                None => may_repeat = false,
                Some(Work::EndPause(_)) if self.request.dry_run => {
                    let why = "nothing to upgrade; without --dry-run, this command ends the pause";
                    return Ok((reading, Work::Nothing(why.to_owned())));
                }
                Some(work) => return Ok((reading, work)),
            }
        }
    }

    async fn choose(&self, show: &mut Show) -> Result<(Reading, Work), Exit> {
        let (request, session) = (self.request, self.session);
        refuse_migration(&session.cluster)?;
        let purpose = if request.dry_run {
            Purpose::DryRun
        } else {
            session.kubernetes.kube.start_watches();
            Purpose::Perform
        };
        let aim = Aim {
            goal: &request.goal,
            driver_change: request.driver_change,
            policy: &self.policy,
            purpose,
        };
        let mut first = Box::pin(FirstObservation::take(session, &self.nonce)).await?;
        // The run that follows a cure shares its ID and its recording.
        first.run_id = show.result.run.clone().unwrap_or(first.run_id);
        let mut reading = Box::pin(Reading::take(session, first, aim, None)).await?;
        let mut work = reading.next_work(aim);
        if let (Ok(Work::Run(run)), Purpose::Perform) = (&work, purpose)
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
            (Ok(work @ Work::Run(_)), _) | (Ok(work), None) => Ok((reading, work)),
            (Ok(_) | Err(Refused::Invalid(_) | Refused::WithoutRaft(..)), Some(error)) => {
                Err(error.repeated().into())
            }
            (Err(refused), _) => Err(Box::pin(self.refuse(refused, &reading, show)).await),
        }
    }

    async fn refuse(&self, refused: Refused, reading: &Reading, show: &mut Show) -> Exit {
        let observed = &reading.first.observed;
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
        let (pending, cluster) = (&reading.evidence.pending, &reading.first.cluster.reference);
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

    /// Returns `None` if a pod has become Ready or the input has changed during the checks, so that other work may be due.
    async fn check_and_confirm(
        &self,
        mut run: Run,
        reading: &Reading,
        may_repeat: bool,
        show: &mut Show,
    ) -> Result<Option<Work>, Exit> {
        let (request, session, first) = (self.request, self.session, &reading.first);
        let (pending, cluster) = (&reading.evidence.pending, &first.cluster.reference);
        show.suggestions.own = Some(UpgradeLine::of(&run.record, cluster).opening_command());
        verify::record(&request.change.verify, &mut run.record, cluster)?;
        if run.record.snapshot.is_none() {
            // A cure has saved it before its first change.
            run.record.snapshot.clone_from(&show.result.snapshot);
        }
        let mut checked = Box::pin(check(
            session,
            request.options(&self.policy, session),
            reading,
            &mut run,
        ))
        .await;
        if let Some(trial) = checked.trial.as_ref().filter(|_| request.dry_run) {
            let obstacles = Box::pin(trial.obstacles()).await;
            finding::update(&mut checked.evaluation.findings, obstacles);
        }
        let mut doubts = Vec::new();
        if checked.checks.intent.is_asked {
            doubts = doubt::take_for_prompt(&mut checked.evaluation.findings);
        }
        let (findings, observed) = (
            &checked.evaluation.findings,
            &checked.evaluation.survey.observed,
        );
        let needs_flags = lacks_only_flags(findings);
        let has_started =
            !run.resumed && !are_pods_ready(&first.observed) && are_pods_ready(observed);
        if may_repeat && has_started && needs_flags && first.observed.user_managed().is_some() {
            return Ok(None);
        }
        let plan = plan::of(request, &run, &checked);
        let warning = next_restart(pending, observed, &run.record, needs_flags);
        let refused = self.preflight_error(&plan, findings, warning.clone(), show)?;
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
            ask_about_doubts(request, session, &doubts, &mut run.record).await?,
            show,
        )?;
        let given = ask_for_consent(request, session, &mut run, observed).await?;
        Exit::unless_given(given, show)?;
        let Checked {
            checks,
            evaluation,
            trial,
        } = checked;
        // The user has just accepted that the trial cannot run.
        let trial = trial.filter(|_| !doubts.iter().any(|it| it.waiver() == waiver()));
        let last_checks = self.run_last_checks(
            (&checks, evaluation, trial.as_ref()),
            (&mut run.record, &plan),
            may_repeat,
            show,
        );
        if Box::pin(last_checks).await? == Validity::Outdated {
            return Ok(None);
        }
        let role = pending.lacks_permission().then(|| print_role(cluster));
        show.result.advise(Vec::from_iter(role));
        Ok(Some(Work::Run(run)))
    }
}

fn are_pods_ready(observed: &Observation) -> bool {
    observed.voters.known().is_some_and(is_fully_ready)
}
