//! Tests what exit code 0 means: the servers run what is declared, and the operator accepts that. An
//! unattended command also tests that the next change could be applied.

use super::{Exit, Next, Upgrade};
use crate::model::cluster::Cluster;
use crate::{
    bao::Transport,
    commands::{
        acceptance::await_operator,
        output::show::Show,
        preflight::{
            evaluation::{Evaluation, check},
            first_observation::FirstObservation,
            idle, idle_trial, pending,
            reading::Reading,
            refusal::refusal_with,
        },
    },
    decide::{
        assessment::{Context, assess},
        facts::{pending::changed_key, storage_type},
        operator::reconciliation::last_error,
        preflight::{TrialUse, idle::check_later_change, missing_flags, without_change},
        run_choice::{Goal, later_commit, next::restart_to_check, unattended},
        trial,
    },
    engine::examine::Occasion,
    error::Error,
    k8s::Comparing,
    model::{
        advice::next_step::NextStep,
        check::{CheckId, finding::Finding, waiver::Waiver},
        evidence::Evidence,
        exit_code::ExitCode,
        observation::Observation,
        run::{intent::DriverChange, record::RunRecord},
        trial::Proof,
    },
    ports::Clock,
};

/// The work that precedes the tests.
pub(super) enum Done {
    PauseEnded,
    Relabeled,
    /// This run has finished.
    Applied(Box<RunRecord>),
}

/// What is left to test.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Tests {
    All,
    /// A run has just passed the checks.
    OnlyApplied,
}

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// Whether the command has a target. `resume` has none if it only ends a pause.
    fn has_target(&self, show: &Show) -> bool {
        self.request.goal.may_begin() || show.result.run.is_some()
    }

    /// Tests a cluster that has nothing to apply.
    pub(super) async fn verify_idle(&self, reading: &Reading, show: &mut Show) -> Result<(), Exit> {
        if !self.has_target(show) {
            return Ok(());
        }
        let verified = Box::pin(self.verify(reading, Tests::All, show)).await;
        self.remove_own_account().await;
        verified.map_err(|error| match show.refuse(&error) {
            code if show.result.run.is_none() => Exit::With(code),
            _ => Exit::With(ExitCode::Halted),
        })
    }

    /// Fails unless the operator accepts what the command has left. `done` says what that is.
    pub(super) async fn require_acceptance(
        &self,
        done: &str,
        waivers: &[Waiver],
        show: &mut Show,
    ) -> Result<(), Exit> {
        let waiver = Waiver::IgnoreCheck(CheckId::OperatorReconciled);
        let known = last_error(&self.session.cluster).filter(|_| waivers.contains(&waiver));
        let accepted = Box::pin(await_operator(self.session, &self.stop, done, known)).await;
        show.result.warnings.extend(accepted?);
        Ok(())
    }

    /// Tests the cluster after some work.
    pub(super) async fn verify_after(&self, done: Done, show: &mut Show) -> Result<Next, Exit> {
        // A run under the operator has pinned all that it applies, and has tested each server.
        let is_known = matches!(&done, Done::Applied(run) if !run.kind().has_user_template())
            && !self.policy.is_unattended();
        if is_known || !self.has_target(show) {
            return Ok(Next::Finish);
        }
        let kubernetes = &self.session.kubernetes;
        let verified = async {
            let first = Box::pin(FirstObservation::take(self.session, &self.nonce)).await?;
            let read = pending::read_with_retries(kubernetes, &first.observed, Comparing::ToApply);
            let comparison = Box::pin(read).await?;
            let reading = Reading::new(first, comparison);
            let tests = match &done {
                // With `--restart`, the next run would restart every server again.
                Done::Applied(run)
                    if !matches!(self.request.goal, Goal::Restart)
                        && later_commit::follows_run(
                            &self.policy,
                            run,
                            &reading.first.observed,
                            reading.servers(),
                        ) =>
                {
                    return Ok(Next::Choose);
                }
                Done::Applied(_) => Tests::OnlyApplied,
                Done::PauseEnded | Done::Relabeled => Tests::All,
            };
            Box::pin(self.verify(&reading, tests, show)).await?;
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

    async fn verify(&self, reading: &Reading, tests: Tests, show: &mut Show) -> Result<(), Error> {
        let session = self.session;
        let request = self.request;
        let observed = &reading.first.observed;
        let pending = &reading.evidence.pending;
        let waivers = request.change.waivers.waivers();
        let mut proof = Proof::None;
        let mut secret = trial::idle::secret(observed, reading.servers());
        let mut evidence = None;
        // A problem of a server explains better why it could not be compared.
        if tests == Tests::All && self.policy.is_unattended() && !keeps_older_pods(observed) {
            if let Some(evaluation) = Box::pin(self.check_next_change(reading)).await? {
                secret = trial::idle::secret(observed, evaluation.survey.servers());
                proof = evaluation.trial.map_or(Proof::None, |it| it.proof);
            }
        } else if tests == Tests::All {
            let read = session.examiner().examine(observed, Occasion::Report).await;
            require(&without_change(&assess(observed, &read), &waivers))?;
            evidence = Some(read);
        }
        let servers = evidence.as_ref().unwrap_or(&reading.evidence).servers();
        let unapplied = idle::check_applied(reading, servers, &waivers);
        let changed = check_later_change(observed, pending);
        require(unapplied.or(changed).as_slice())?;
        Box::pin(self.check_certificates(reading, show)).await?;
        if changed_key(pending, observed).is_some() {
            let may_try = !request.dry_run && !request.change.trial.is_waived;
            let tried =
                idle::check_changed_key(session, reading, may_try.then_some(request.screen));
            return require(&Box::pin(tried).await?);
        }
        if tests == Tests::All && self.policy.is_unattended() {
            return Box::pin(idle_trial::try_restart(
                request,
                session,
                &reading.first,
                proof,
                secret,
            ))
            .await;
        }
        Ok(())
    }

    /// A certificate that is near its end does not affect this change, but would stop a later one.
    async fn check_certificates(&self, reading: &Reading, show: &mut Show) -> Result<(), Error> {
        let observed = &reading.first.observed;
        let evidence = &Evidence {
            certificates: self.session.examiner().certificates(observed).await,
            ..Evidence::unread()
        };
        let Some(problem) = (Context { observed, evidence }).expiring_certificate() else {
            return Ok(());
        };
        if self.policy.is_unattended() {
            let error = Error::new(ExitCode::PreflightFailed, problem.message);
            return Err(error.steps(problem.next_steps));
        }
        show.warn(problem.message, problem.next_steps);
        Ok(())
    }

    /// Runs the checks of a restart, so that a wrong login or Role shows before a change needs it. Returns
    /// `None` if no restart could be chosen.
    async fn check_next_change(&self, reading: &Reading) -> Result<Option<Evaluation>, Error> {
        let observed = &reading.first.observed;
        let mut run = match restart_to_check(DriverChange::None, &reading.first.beginning()) {
            Ok(Some(run)) => run,
            Err(refusal) if check_later_change(observed, &reading.evidence.pending).is_none() => {
                return Err(refusal.into());
            }
            _ => return Ok(None),
        };
        let mut options = self.request.options(&self.policy, self.session);
        options.intent.trial = TrialUse::Never;
        let checked = Box::pin(check(self.session, options, reading, &mut run)).await;
        let mut evaluation = checked.evaluation;
        if evaluation.survey.login_deferred && !self.request.dry_run {
            self.session.kubernetes.kube.allow_account_creation();
            let again = checked
                .checks
                .evaluate_after_login(&run.record, &mut evaluation.survey);
            evaluation.findings = Box::pin(again).await;
        }
        let servers = evaluation.survey.servers();
        let has_raft = storage_type::in_use(observed, servers).is_none();
        let mut findings = missing_flags::against_next_change(&evaluation.findings, has_raft);
        unattended::sort_by_cause(&mut findings, observed);
        let mut last = Vec::from_iter(unattended::remark_on_scaling(observed));
        last.push(NextStep::note(idle_trial::NOT_DUE));
        refusal_with(&findings, last).map_or(Ok(Some(evaluation)), Err)
    }
}

/// After a blue/green upgrade, the operator renders the template again, and leaves the pods until the next
/// one. A restart is not the next change of such a cluster, and its checks can refuse a healthy one.
fn keeps_older_pods(observed: &Observation) -> bool {
    let is_blue_green = observed
        .cluster
        .known()
        .is_some_and(Cluster::uses_blue_green);
    is_blue_green
        && (observed.voters.known())
            .is_some_and(|it| !it.is_observed() || it.outdated().next().is_some())
}

fn require(findings: &[Finding]) -> Result<(), Error> {
    refusal_with(findings, Vec::new()).map_or(Ok(()), Err)
}
