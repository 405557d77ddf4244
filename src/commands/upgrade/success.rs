//! The tests of `Success::Verified`: the servers run what is declared, and the next change could be applied.

use super::{Exit, Next, Upgrade};
use crate::{
    bao::Transport,
    commands::{
        output::show::Show,
        preflight::{
            evaluation::{Options, TrialUse, check},
            first_observation::FirstObservation,
            idle_trial, pending,
            reading::Reading,
            refusal::refusal_with,
        },
    },
    decide::{
        assessment::Context,
        facts::{pending::changed_key, storage_type},
        preflight::missing_flags,
        run_choice::{
            Goal, choose_on_any_storage,
            policy::Success,
            unattended::{self, Commit},
            work::{Run, Work},
        },
    },
    error::Error,
    k8s::Comparing,
    model::{
        evidence::Evidence, exit_code::ExitCode, intent::DriverChange, next_step::NextStep,
        trial::Proof,
    },
    ports::Clock,
};

/// The work that precedes the tests.
pub(super) enum Done {
    PauseEnded,
    Relabeled,
    /// A run has applied this commit.
    Applied(Option<Commit>),
}

/// What is left to test.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Tests {
    All,
    /// A run has just passed the checks.
    OnlyApplied,
}

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// Tests a cluster that has nothing to apply.
    pub(super) async fn verify_idle(&self, reading: &Reading, show: &mut Show) -> Result<(), Exit> {
        let verified = Box::pin(self.verify(reading, Tests::All)).await;
        self.remove_own_account().await;
        verified.map_err(|error| match show.refuse(&error) {
            code if show.result.run.is_none() => Exit::With(code),
            _ => Exit::With(ExitCode::Halted),
        })
    }

    /// Tests the cluster after some work, if the policy requires that.
    pub(super) async fn verify_after(&self, done: Done, show: &mut Show) -> Result<Next, Exit> {
        if self.policy.success == Success::Performed {
            return Ok(Next::Finish);
        }
        let kubernetes = &self.session.kubernetes;
        let verified = async {
            let first = Box::pin(FirstObservation::take(self.session, &self.nonce)).await?;
            let read = pending::read_with_retries(kubernetes, &first.observed, Comparing::ToApply);
            let pending = Box::pin(read).await?;
            let tests = match &done {
                Done::Applied(it)
                    if *it != Commit::of(&first.observed, &kubernetes.kube.server_details()) =>
                {
                    return Ok(Next::Choose);
                }
                Done::Applied(_) => Tests::OnlyApplied,
                Done::PauseEnded | Done::Relabeled => Tests::All,
            };
            Box::pin(self.verify(&Reading::new(first, pending), tests)).await?;
            Ok(Next::Finish)
        };
        let verified = Box::pin(verified).await;
        self.remove_own_account().await;
        verified.map_err(|error: Error| {
            let code = show.refuse(&error);
            // The other codes say that nothing was changed.
            Exit::With(match done {
                Done::PauseEnded if show.result.run.is_none() => code,
                _ => ExitCode::Halted,
            })
        })
    }

    /// A run does this when it removes its record.
    async fn remove_own_account(&self) {
        let kube = &self.session.kubernetes.kube;
        if kube.created_account().is_some() {
            Box::pin(kube.remove_unmarked_account()).await;
        }
    }

    async fn verify(&self, reading: &Reading, tests: Tests) -> Result<(), Error> {
        let (session, first, pending) = (self.session, &reading.first, &reading.evidence.pending);
        let (beginning, observed) = (&first.beginning(), &first.observed);
        let unapplied = unattended::unapplied(
            beginning,
            pending,
            &session.kubernetes.kube.server_details(),
        );
        let mut proof = Proof::None;
        // The checks explain better why a server could not be compared.
        if tests == Tests::All {
            match choose_on_any_storage(&Goal::Restart, DriverChange::None, beginning)
                .map(Work::from)
            {
                Ok(Work::Run(run)) => {
                    proof = Box::pin(self.check_next_change(run, reading)).await?;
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
                Box::pin(idle_trial::try_changed(
                    self.request,
                    session,
                    first,
                    changed,
                ))
                .await
            }
            None if tests == Tests::All => {
                Box::pin(idle_trial::try_restart(self.request, session, first, proof)).await
            }
            None => Ok(()),
        }
    }

    /// Runs the checks of a restart, so that a wrong login or Role shows before a change needs it. Returns
    /// what the trial of that restart must show.
    async fn check_next_change(&self, mut run: Run, reading: &Reading) -> Result<Proof, Error> {
        let observed = &reading.first.observed;
        let options = Options {
            trial: TrialUse::Never,
            ..self.request.options(&self.policy, self.session)
        };
        let checked = Box::pin(check(self.session, options, reading, &mut run)).await;
        let mut evaluation = checked.evaluation;
        if evaluation.survey.login_deferred && !self.request.dry_run {
            self.session.kubernetes.kube.allow_account_creation();
            let again = checked
                .checks
                .evaluate_after_login(&run.record, &mut evaluation.survey);
            evaluation.findings = Box::pin(again).await;
        }
        let servers = evaluation
            .survey
            .servers
            .known()
            .map_or(&[][..], Vec::as_slice);
        let has_raft = storage_type::in_use(observed, servers).is_none();
        let mut findings = missing_flags::against_next_change(&evaluation.findings, has_raft);
        unattended::sort_by_cause(&mut findings, observed);
        let mut last = Vec::from_iter(unattended::scaling(observed));
        last.push(NextStep::note(idle_trial::NOT_DUE));
        let proof = evaluation.trial.map_or(Proof::None, |it| it.proof);
        refusal_with(&findings, last).map_or(Ok(proof), Err)
    }
}
