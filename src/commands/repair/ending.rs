//! The result and the next steps of a repair that has succeeded, was refused or has halted.

use super::invocation::{Ending, Invocation};
use crate::{
    bao::RepairTransport,
    cli::typed::Typed,
    commands::acceptance,
    decide::{
        operator::{login::rebind_roles, reconciliation::last_error},
        repair::{
            View, after_cancellation, after_migration, after_success, check_same_source, continues,
            remaining_problems, report, restart_read_replicas, to_continue,
        },
    },
    engine::{Stop, repair::Failure},
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::ProblemId,
        check::missing_flag::MissingFlag,
        exit_code::ExitCode,
        kubernetes::chart_hold::ChartHold,
        repair::{Goal, Repair},
        run::halt::HaltReason,
        server::node::NodeView,
    },
    ports::{BaoNodes as _, Clock, PortError},
    ui::document::UpgradeResult,
};

impl<T: RepairTransport, C: Clock + Clone + 'static> Invocation<'_, T, C> {
    /// If the restore has erased the user's token, suggests a command that undoes it without one.
    pub(super) async fn replace_erased_token(&self, result: &mut UpgradeResult) {
        let has_restored = self.request.snapshot.is_some()
            && self.request.goal.needs_token()
            && result.error.is_none()
            && !self.arguments.dry_run
            && !self.session.has_asked_for_token;
        if !has_restored
            || self
                .engine
                .view(None)
                .await
                .observed
                .membership
                .known()
                .is_some()
        {
            return;
        }
        let mut steps = vec![NextStep::note(
            "Your token does not work with the restored data. Log in again, or use a token that \
             is older than the snapshot",
        )];
        steps.extend(result.next_steps.drain(..).map(|step| NextStep {
            command: step.command.map(|it| {
                let is_restore = it.args.first().is_some_and(|it| it == "restore");
                it.args(is_restore.then_some("--reinitialize"))
            }),
            ..step
        }));
        result.advise(steps);
        self.drop_flag("--token-file");
    }

    /// The ending of a command whose plan was refused.
    pub(super) async fn refused(&self, failure: Failure, view: &View, has_goal: bool) -> Ending {
        if !has_goal {
            self.try_token(view).await;
        }
        let mut missing = self.find_missing_flags(view).await;
        let typed = self.suggestions.borrow().typed.clone();
        self.suggestions.borrow_mut().typed = missing.iter().fold(typed, Typed::with);
        missing.retain(|_| has_goal);
        let goal = &self.request.goal;
        let stored = self.engine.unfinished().await;
        let is_continued = |it: &Repair| {
            continues(it, goal)
                && check_same_source(self.request, it, &self.session.cluster.reference).is_ok()
        };
        let stored = stored.filter(|it| has_goal && (*goal == Goal::Cancel || is_continued(it)));
        let result = match &stored {
            Some(_) if *goal != Goal::Cancel => Box::pin(self.halted(failure, &missing)).await.0,
            _ => {
                let mut result = failed(
                    &self
                        .error(failure, &missing)
                        .hint("This command changed nothing"),
                );
                result.advise(
                    stored
                        .iter()
                        .flat_map(|it| self.steps_to_end(it, &result))
                        .collect(),
                );
                result
            }
        };
        Ending {
            result,
            report: report(stored.as_ref(), view),
            shows_plan: true,
        }
    }

    /// The commands that end an unfinished repair, after this command has failed.
    fn steps_to_end(&self, repair: &Repair, result: &UpgradeResult) -> Vec<NextStep> {
        let cluster = &self.session.cluster.reference;
        // The record already says which volumes are replaced, and the flag cannot change that.
        if self.request.goal != Goal::Cancel {
            self.drop_flag("--new-volume");
        }
        let mut repair = repair.clone();
        if let Some(snapshot) = &self.request.snapshot {
            repair.file = Some(snapshot.record.file.clone());
        }
        let mut steps = to_continue(&repair, cluster);
        if self.request.goal == Goal::Cancel {
            // Do not suggest the cancellation that was just refused.
            steps.truncate(1);
            let command = Goal::Cancel.command(cluster, "").arg("--skip-unreachable");
            let skip = NextStep::run("If baoctl cannot reach or restart a server", command);
            // If the error offers to replace a server's volume, that server cannot be skipped.
            let offered = result.error.iter().flat_map(|it| &it.next_steps);
            let may_skip = !offered
                .filter_map(|it| it.command.as_ref())
                .any(|it| it.has_flag("--node-off") || it.has_flag("--new-volume"));
            // Until the cancellation of a migration has begun, only the Helm values stand in its way.
            steps.extend(
                (may_skip
                    && !self.request.options.skips_unreachable
                    && repair.goal != Goal::Migrate)
                    .then_some(skip),
            );
        }
        steps
    }

    /// Uses the token as the recovery will, to learn whether baoctl accepts it.
    async fn try_token(&self, view: &View) {
        let observed = &view.observed;
        let is_unsealed = |pod| observed.node(pod).is_some_and(NodeView::is_unsealed);
        let mut pods = observed.workloads().flat_map(|set| &set.pods);
        let is_one_cluster =
            !(view.whole.problems.iter()).any(|it| it.id == ProblemId::SeveralClusters);
        if let Some(pod) = pods.find(|it| is_one_cluster && is_unsealed(&it.pod.name)) {
            let _ = self.session.ports().nodes.own_members(pod, &[]).await;
        }
    }

    async fn find_missing_flags(&self, view: &View) -> Vec<MissingFlag> {
        let session = self.session;

        let mut flags = Vec::new();
        if view.leader().is_some() && self.request.goal.needs_token() {
            flags.extend(session.missing_flags.iter().cloned());
        }
        let is_root = session.nodes.has_refused_root_token();
        flags.extend(is_root.then_some(MissingFlag::AllowRootToken));
        if session.cluster.platform().has_admission_lock()
            && !session.as_operator()
            && matches!(
                self.engine.check_deletion(view).await,
                Err(PortError::Denied { .. })
            )
        {
            flags.push(MissingFlag::AsOperator);
        }
        flags
    }

    /// Converts a failure to an error. If flags were `missing`, one of its commands has all of them.
    fn error(&self, failure: Failure, missing: &[MissingFlag]) -> Error {
        let error = self.explained(failure);
        let suggestions = self.suggestions.borrow();
        let is_own =
            |it: &Command| (suggestions.own.iter()).any(|own| it.args.starts_with(&own.args));
        let steps = error.body().next_steps;
        if missing.is_empty()
            || steps
                .iter()
                .filter_map(|it| it.command.as_ref())
                .any(is_own)
        {
            return error;
        }
        let flags: Vec<String> = missing.iter().map(ToString::to_string).collect();
        let description = format!("To repeat this command with {}", flags.join(" "));
        error.run(description, self.repeated())
    }

    pub(super) fn explained(&self, failure: Failure) -> Error {
        let session = self.session;
        match failure {
            Failure::Both(both) => {
                let first = self.explained(both.0);
                let second = self.explained(both.1).body();
                let known = first.body().next_steps;
                let reason = NextStep::note(format!("Also, {}", second.message));
                let steps = [reason].into_iter().chain(second.next_steps);
                first.steps(steps.filter(|it| !known.contains(it)))
            }
            Failure::Login(failure) => match *failure {
                // A policy would not help a token that is not sent.
                Failure::Port(error)
                    if session.nodes.has_refused_root_token()
                        || !session.missing_flags.is_empty() =>
                {
                    Error::from(error)
                }
                failure => self.explained(failure).steps(self.without_login()),
            },
            Failure::Refused(refusal) => Error::from(refusal),
            Failure::Port(error @ PortError::Denied { .. })
                if session.cluster.platform().has_admission_lock() =>
            {
                Error::from(error)
                    .hint(
                        "If this is the operator's admission lock, you need its maintenance \
                         permission, or --as-operator",
                    )
                    .run(
                        "To print a Role with that permission",
                        Command::baoctl("rbac", &session.cluster.reference)
                            .flag("--for", self.role.get()),
                    )
            }
            Failure::Port(error @ PortError::Forbidden(_)) => {
                let rbac = Command::baoctl("rbac", &session.cluster.reference)
                    .flag("--for", self.role.get());
                Error::from(error).run(
                    "To print the Kubernetes permissions. Add --openbao-policy for the token's",
                    rbac,
                )
            }
            Failure::Port(error) => Error::from(error),
            Failure::Lease(halt) if halt.reason == HaltReason::LeaseLost => {
                Error::new(ExitCode::Locked, halt.message)
            }
            Failure::Lease(halt) => Error::new(ExitCode::Unreachable, halt.message),
            Failure::Stopped(why) => Error::new(why.exit_code(), why.text()),
        }
    }

    /// The restore for an operator cluster, which may have no credential that can upload a snapshot.
    fn without_login(&self) -> Option<NextStep> {
        (!self.session.cluster.platform().has_root_token() && self.request.snapshot.is_some()).then(
            || {
                NextStep::run(
                    "To restore without a token, with an outage, and keep the old files",
                    self.repeated().arg("--reinitialize"),
                )
            },
        )
    }

    /// The message and the next steps of a finished repair. `before` is the view that it was planned with.
    async fn describe_success(&self, repair: &Repair, before: &View) -> (String, Vec<NextStep>) {
        let cluster = &self.session.cluster;
        let hold = self.session.kubernetes.kube.chart_hold();
        if let Some(migration) = &repair.migration {
            let view = self.engine.view(Some(repair)).await;
            return after_migration(repair, migration, cluster, &view);
        }
        let (message, mut steps) = after_success(
            repair,
            &cluster.reference,
            self.engine.interrupted_run().as_ref(),
            &Box::pin(self.engine.inventory(repair, before)).await,
        );
        if let Some(snapshot) = &self.request.snapshot {
            steps.splice(0..0, rebind_roles(&snapshot.contents, cluster, before));
        }
        steps.extend(restart_read_replicas(repair, before).into_iter().flatten());
        if repair.goal == Goal::Cancel {
            let left = self.engine.view(Some(repair)).await;
            steps.extend(after_cancellation(repair, &cluster.reference, &left));
        } else if repair.goal == Goal::Start {
            steps.extend(remaining_problems(&self.engine.view(None).await));
        }
        let resume = Command::baoctl("resume", &cluster.reference);
        let has_run = self.engine.interrupted_run().is_some() && !repair.has_reinitialized();
        if matches!(hold, ChartHold::Set { .. }) && !has_run {
            steps.push(NextStep::run(
                "To end the pause, and restore the update strategy",
                resume,
            ));
        }

        (message, steps)
    }

    /// The result of a finished repair. It fails if the repair has given the operator a new error.
    pub(super) async fn finished(
        &self,
        repair: &Repair,
        before: &View,
        stop: &Stop,
    ) -> UpgradeResult {
        let (message, steps) = Box::pin(self.describe_success(repair, before)).await;
        let mut result = UpgradeResult::new(ExitCode::Ok);
        // A cancellation promises no working cluster.
        if repair.goal != Goal::Cancel {
            let done = format!("the {} has finished", repair.goal.noun());
            let known = last_error(&self.session.cluster);
            match Box::pin(acceptance::await_operator(self.session, stop, &done, known)).await {
                Ok(warning) => result.warnings.extend(warning),
                Err(error) => result = failed(&error),
            }
        }
        result.message = Some(message);
        result.advise(steps);
        result
    }

    pub(super) async fn halted(
        &self,
        failure: Failure,
        missing: &[MissingFlag],
    ) -> (UpgradeResult, Option<Repair>) {
        let keeps_code = matches!(failure, Failure::Lease(_) | Failure::Stopped(_));
        let hint = match &failure {
            Failure::Lease(halt) if halt.reason == HaltReason::LeaseLost => {
                "No repair is recorded now. Another process may have finished or cancelled it"
            }
            _ => "The cluster's data is unchanged",
        };
        let error = self.error(failure, missing);
        let Some(repair) = self.engine.unfinished().await else {
            return (failed(&error.hint(hint)), None);
        };
        let health = self.engine.view(Some(&repair)).await.whole;
        let code = match health.is_at_risk() {
            _ if keeps_code && error.exit_code() != ExitCode::Unreachable => error.exit_code(),
            true => ExitCode::HaltedAtRisk,
            false => ExitCode::Halted,
        };
        let mut result = failed(&error.with_exit_code(code));
        let step = repair
            .step()
            .map_or_else(|| "Remove the record".to_owned(), ToString::to_string);
        result.message = Some(format!(
            "the {} stopped at step {}: {step}",
            repair.goal.noun(),
            repair.done + 1
        ));
        result.advise(self.steps_to_end(&repair, &result));
        result.recorded = true;
        if repair.migration.is_none() {
            result.health = Some(health.health);
        } else if health.health.is_down() {
            result
                .message
                .get_or_insert_default()
                .push_str(". The server does not serve requests");
        }
        (result, Some(repair))
    }
}

pub(super) fn failed(error: &Error) -> UpgradeResult {
    let mut result = UpgradeResult::new(error.exit_code());
    result.error = Some(error.body());
    result
}
