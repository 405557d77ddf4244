//! The additional steps of `--unattended`: what it leaves alone, and the tests before it reports success.

use std::path::PathBuf;

use super::{
    prepare::{Prepared, build_intent, checks_of, retry_duration},
    seal_key,
};
use crate::{
    bao::Transport,
    commands::{
        connect::{first_reads::PAUSE, session::Session},
        output::show::Show,
        preflight::{
            first_observation::FirstObservation, flags::apply_to_record, pending,
            refusal::refusal_with,
        },
        request::Request,
        snapshot,
    },
    decide::{
        assessment::{Context, assess},
        facts::{pending::changed_key, storage_type},
        preflight::missing_flags,
        run_choice::{Goal, RunChoice, choose_on_any_storage, pending::Selection, unattended},
        safety::irreversible,
    },
    error::Error,
    k8s::Comparing,
    model::{
        evidence::Evidence, exit_code::ExitCode, finding::Finding, intent::DriverChange,
        next_step::NextStep, observation::Observation, pending_change::Pending, record::RunRecord,
    },
    ports::{Clock, Inspection, Leases as _, of_requests, within},
};

pub(super) struct Unattended<'a, T, C> {
    request: &'a Request,
    session: &'a Session<T, C>,
    nonce: &'a str,
}

impl<'a, T: Transport, C: Clock + Clone + 'static> Unattended<'a, T, C> {
    /// Returns `None` without the flag.
    pub(super) fn of(
        request: &'a Request,
        session: &'a Session<T, C>,
        nonce: &'a str,
    ) -> Option<Self> {
        request.is_unattended().then_some(Self {
            request,
            session,
            nonce,
        })
    }

    /// Waits for pods that are only starting, and refuses a cluster that needs a person.
    pub(super) async fn admit(&self, first: &mut FirstObservation) -> Result<(), Error> {
        let (kubernetes, change) = (&self.session.kubernetes, &self.request.change);
        let (kube, limit) = (&kubernetes.kube, of_requests(kubernetes.request_timeout));
        let deadline = kubernetes.clock.monotonic() + unattended::SETTLES.unsigned_abs();
        loop {
            if first.observed.recorded_run().is_some() {
                within(
                    &kubernetes.clock,
                    limit,
                    kube.load_supplement(&first.cluster),
                )
                .await?;
            }
            let stored = kube.supplement.borrow().clone();
            if let Some(refusal) = unattended::work_of_a_person(
                &first.beginning(),
                &stored,
                change.run.end_pause,
                change.waivers.wait_for_unseal,
            ) {
                return Err(Error::from(refusal).with_exit_code(ExitCode::Paused));
            }
            if first.cluster.has_unfinished_repair()
                || !unattended::is_settling(&first.observed)
                || kubernetes.clock.monotonic() >= deadline
            {
                break;
            }
            kubernetes.clock.sleep(PAUSE).await;
            *first = Box::pin(FirstObservation::take(self.session, self.nonce)).await?;
        }
        let observed = &first.observed;
        if let Some((cluster, set)) = observed.user_managed().zip(observed.voters.known()) {
            let read = || kube.read_servers_with(cluster, set, Inspection::Objects, None);
            let servers = Box::pin(kubernetes.first_reads.read(&kubernetes.clock, read)).await?;
            if let Some(refusal) = unattended::half_of_a_release(&servers, &kube.server_details()) {
                return Err(refusal.into());
            }
        }
        if observed.recorded_run().is_none() {
            return Ok(());
        }
        let lease = kubernetes.with_deadlines().lease().await?;
        let released_at = lease
            .filter(|it| it.holder.is_none())
            .and_then(|it| it.renewed_at);
        let halt = kube.supplement.borrow().last_halt.clone();
        let Some(refusal) = unattended::kept_halt(
            &first.beginning(),
            halt.as_ref(),
            released_at,
            &kube.server_details(),
        ) else {
            return Ok(());
        };
        let code = if assess(observed, &Evidence::unread()).is_at_risk() {
            ExitCode::HaltedAtRisk
        } else {
            ExitCode::Halted
        };
        Err(Error::from(refusal).with_exit_code(code))
    }

    /// Ends a command that has nothing to apply.
    pub(super) async fn conclude_idle(
        &self,
        selection: Selection,
        first: &FirstObservation,
        pending: &Pending,
        show: &mut Show,
    ) -> Prepared {
        if !self.request.dry_run {
            Box::pin(pending::record_comparison(
                &self.session.kubernetes,
                pending,
            ))
            .await;
        }
        if let Err(error) = Box::pin(self.verify(first, pending, Tests::All)).await {
            show.result.error = Some(error.body());
            return Prepared::Over(error.exit_code());
        }
        let cluster = &first.cluster;
        show.result.message = Some(match selection {
            Selection::Chosen(RunChoice::Nothing(why)) => why,
            _ => format!(
                "{} already runs {}",
                cluster.reference, cluster.spec.version
            ),
        });
        Prepared::Over(ExitCode::Ok)
    }

    /// Returns the exit code of a command that has applied a change.
    pub(super) async fn conclude_change(&self, tests: Tests, show: &mut Show) -> ExitCode {
        let verified = async {
            let first = Box::pin(FirstObservation::take(self.session, self.nonce)).await?;
            let read = pending::read_with_retries(
                &self.session.kubernetes,
                &first.observed,
                Comparing::ToApply,
            );
            Box::pin(self.verify(&first, &Box::pin(read).await?, tests)).await
        };
        match Box::pin(verified).await {
            Ok(()) => ExitCode::Ok,
            Err(error) => {
                show.result.error = Some(error.body());
                // The other codes say that nothing was changed.
                ExitCode::Halted
            }
        }
    }

    async fn verify(
        &self,
        first: &FirstObservation,
        pending: &Pending,
        tests: Tests,
    ) -> Result<(), Error> {
        let (session, observed) = (self.session, &first.observed);
        let unapplied = unattended::unapplied(
            &first.beginning(),
            pending,
            &session.kubernetes.kube.server_details(),
        );
        // The checks explain better why a server could not be compared.
        if tests == Tests::All {
            match choose_on_any_storage(&Goal::Restart, DriverChange::None, &first.beginning()) {
                Ok(RunChoice::Run { run, .. }) => {
                    Box::pin(self.check_next_change(*run, first, pending)).await?;
                }
                Err(refusal) if unapplied.is_none() => return Err(refusal.into()),
                _ => {}
            }
        }
        if let Some(refusal) = unapplied {
            return Err(refusal.into());
        }
        let evidence = &Evidence {
            certificates: session.examiner().certificates(observed).await,
            ..Evidence::unread()
        };
        if let Some(problem) = (Context { observed, evidence }).expiring_certificate() {
            return Err(
                Error::new(ExitCode::PreflightFailed, problem.message).steps(problem.next_steps)
            );
        }
        match changed_key(pending, observed) {
            Some(changed) => {
                Box::pin(seal_key::try_changed(self.request, session, first, changed)).await
            }
            None if tests == Tests::All => {
                Box::pin(seal_key::try_variable(self.request, session, first)).await
            }
            None => Ok(()),
        }
    }

    /// Runs the checks of a restart, so that a wrong login or Role shows before a change needs it.
    async fn check_next_change(
        &self,
        mut run: RunRecord,
        first: &FirstObservation,
        pending: &Pending,
    ) -> Result<(), Error> {
        let (request, session, observed) = (self.request, self.session, &first.observed);
        let intent = build_intent(request, &first.cluster, &run);
        apply_to_record(&mut run, &intent, true, observed, first.now);
        let checks = checks_of(request, session, &intent, false, pending, &first.user);
        let evaluation =
            Box::pin(checks.evaluate(observed.clone(), &mut run, retry_duration(session))).await;
        let servers = evaluation
            .survey
            .servers
            .known()
            .map_or(&[][..], Vec::as_slice);
        let has_raft = storage_type::in_use(observed, servers).is_none();
        let mut findings = missing_flags::against_next_change(&evaluation.findings, has_raft);
        unattended::sort_by_cause(&mut findings, observed);
        let mut last = Vec::from_iter(unattended::scaling(observed));
        last.push(NextStep::note(
            "No restart is due, but this would stop the next change",
        ));
        refusal_with(&findings, last).map_or(Ok(()), Err)
    }

    /// Any restart can make an irreversible upgrade that was only not accepted, so this saves its snapshot.
    pub(super) async fn save_before_restart(
        &self,
        run: &RunRecord,
        observed: &Observation,
        findings: &[Finding],
    ) -> Option<NextStep> {
        let (request, cluster) = (self.request, &self.session.cluster.reference);
        if !irreversible::is_ahead(run, observed) || !missing_flags::lacks_only_consent(findings) {
            return None;
        }
        let mut file: PathBuf = request.change.run.snapshot.clone()?;
        // Each later run finds this name again, until the StatefulSet changes.
        if file.is_dir() {
            let generation = observed.voters.known()?.generation;
            file.push(format!(
                "{}_{}_before-{}_{generation}.snap",
                cluster.namespace, cluster.name, run.target.version
            ));
        }
        if file.exists() {
            return Some(NextStep::note(format!(
                "baoctl has kept the snapshot {}",
                file.display()
            )));
        }
        Some(NextStep::note(
            match Box::pin(snapshot::download(self.session, request.screen, &file)).await {
                Ok(_) => format!(
                    "baoctl has saved a snapshot of {} to {}",
                    run.from,
                    file.display()
                ),
                Err(error) => format!("Also fix this: {error}"),
            },
        ))
    }
}

/// What is left to test before an unattended command succeeds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tests {
    All,
    /// A run has just passed the checks.
    OnlyApplied,
}
