//! Gives confirmed work to the engine, and adds its outcome to the result.

use jiff::Timestamp;

use super::{Exit, Next, Upgrade, after_stop, success::Done};
use crate::{
    bao::Transport,
    commands::{
        output::show::Show,
        pause,
        pause::end_pause,
        preflight::{first_observation::FirstObservation, reading::Reading},
    },
    decide::{
        diagnosis::restore_path::restorable,
        facts::leadership,
        platform,
        run_choice::{
            Goal, later_commit,
            work::{Relabeling, Run, Work},
        },
    },
    engine::{End, Engine, Outcome, data_version, unrecorded, unrecorded::Failure},
    error::Error,
    event::EventKind,
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        exit_code::ExitCode,
        kubernetes::workload::Pod,
        names::PodName,
        observation::Observation,
        run::{
            halt_cause::HaltCause,
            past_run::{AttemptEnd, RunResult},
            pause::PauseRequest,
            record::RunRecord,
        },
        server::backends::NamespaceSeal,
    },
    ports::{Clock, WriteMode, within},
};

/// How a run has ended, if its command continues.
enum RunEnd {
    Finished(Box<RunRecord>),
    /// Its input has changed, and it has written nothing.
    BeforeStart,
    /// Its input has changed, and its record remains.
    Halfway,
}

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    pub(super) async fn perform(
        &self,
        work: Work,
        reading: &Reading,
        show: &mut Show,
    ) -> Result<Next, Exit> {
        let first = &reading.first;
        match work {
            Work::Run(run) => return Box::pin(self.perform_run(run, first, show)).await,
            Work::Nothing(why) => show.result.message = show.result.run.is_none().then_some(why),
            Work::EndPause(_) if self.request.dry_run => {
                let why = "nothing to upgrade; without --dry-run, this command ends the pause";
                show.result.message = Some(why.to_owned());
            }
            Work::EndPause(pause) => {
                let has_pending_spec = self.has_pending_spec(first);
                show.result.message = Some(self.end_pause(&pause, &first.observed).await?);
                // The operator now restarts the pods for that change, so their state says nothing.
                if has_pending_spec {
                    let waivers = self.request.change.waivers.waivers();
                    self.require_acceptance("the pause has ended", &waivers, show)
                        .await?;
                } else {
                    self.verify_after(Done::PauseEnded, show).await?;
                }
            }
            Work::Relabel(relabeling) => {
                let update = Box::pin(self.relabel(&first.cluster, &relabeling));
                show.result.message = Some(show.during(update).await?);
                self.verify_after(Done::Relabeled, show).await?;
            }
        }
        Ok(Next::Finish)
    }

    /// Removes the pods that an interrupted command has created to read a volume.
    pub(super) async fn remove_helper_pods(&self, reading: &Reading) {
        let observed = &reading.first.observed;
        if self.request.dry_run || !observed.has_user_template() {
            return;
        }
        let kubernetes = &self.session.kubernetes;
        if let Some(set) = observed.voters.known() {
            data_version::remove_leftovers(kubernetes.kube.as_ref(), &kubernetes.clock, set).await;
        }
    }

    async fn perform_run(
        &self,
        run: Run,
        first: &FirstObservation,
        show: &mut Show,
    ) -> Result<Next, Exit> {
        let is_cure = run.record.is_cure();
        let earlier = show.result.run.clone();
        let namespaces = Box::pin(self.namespaces_to_await(&run, &first.observed)).await;
        let next = match Box::pin(self.run_engine(run, first, &namespaces, show)).await? {
            RunEnd::BeforeStart => {
                show.result.run = earlier;
                return Ok(Next::Choose);
            }
            _ if is_cure => return Ok(Next::Choose),
            RunEnd::Finished(run) => {
                let done = format!("every server runs {}", run.target.version);
                self.require_acceptance(&done, &run.all_waivers(), show)
                    .await?;
                self.verify_after(Done::Applied(run), show).await?
            }
            RunEnd::Halfway => Next::Choose,
        };
        if next == Next::Choose {
            self.refusal_code.set(ExitCode::Halted);
        }
        Ok(next)
    }

    async fn run_engine(
        &self,
        run: Run,
        first: &FirstObservation,
        namespaces: &[NamespaceSeal],
        show: &mut Show,
    ) -> Result<RunEnd, Exit> {
        let flags = &self.request.change.run;
        let session = self.session;

        self.begun.notify_one();
        show.trace.expect(self.describe(&run.record, first));
        let pause = first.cluster.pause_requested.clone();
        let suggestions = show.suggestions.clone();
        let engine = Engine {
            ports: session.ports(),
            events: self.events.shared(),
            stop: self.stop.clone(),
            run: *run.record,
            record_before: first.cluster.run.clone(),
            resumed: run.resumed,
            repeats_failed_step_down: matches!(self.request.goal, Goal::Resume { .. }),
            driver_change: self.request.driver_change,
            start_timeout: flags.start_timeout,
            answers: pause.filter(|it| it.is_for(&first.user, flags.end_pause)),
            step_down: flags.step_down_via.into(),
            nonce: self.nonce.clone(),
            step_down_timeout: flags.step_down_timeout,
            checked: run.checked,
            cleanup: session.nodes.known_cleanup(),
            examiner: session.examiner(),
            complete: &|it| suggestions.command(it),
        };
        let mut outcome = show
            .during(Box::pin(engine.run(self.verifier.take())))
            .await;
        self.verifier.set(outcome.verifier.take());
        show.trace
            .note_engine_end(attempt_end(&outcome, session.kubernetes.clock.wall()));
        let overtaken = match &outcome.end {
            End::Halted(halt) => Some(halt).filter(|it| {
                it.cause == Some(HaltCause::OutdatedChecks)
                    || later_commit::follows_halt(&self.policy, it, &outcome.run, &outcome.last)
            }),
            End::Finished | End::Stopped { .. } => None,
        };

        if outcome.begun {
            report_replaced(&outcome.run.cures, &first.observed, &outcome.last, show);
        }
        let mut sealed = None;
        if outcome.end == End::Finished && session.nodes.may_list_namespaces() {
            sealed = Box::pin(self.await_namespaces(namespaces, show))
                .await
                .err();
        }
        // The flag must not end a later pause. The report adds it again for one that is in effect.
        if outcome.last.cluster.known().is_some() {
            show.suggestions.typed = show.suggestions.typed.clone().without("--end-pause");
        }
        after_stop::complete_result(&mut show.result, &outcome, &session.cluster, &first.user);
        if outcome.exit_code == ExitCode::Ok {
            show.result.warnings.extend(self.loose_ends(&outcome.run));
        }
        if outcome.end == End::Finished
            && let Some(step) = Box::pin(self.delete_old_claims(&outcome.run)).await
        {
            show.result.advise(vec![step]);
        }
        // If this invocation took no snapshot, report the one that an earlier invocation has recorded.
        show.result.snapshot = show.result.snapshot.take().or(outcome.run.snapshot.clone());
        show.result.is_rollback = outcome.run.abandoned.is_some();
        show.result.leader_moves = outcome.leader_moves;
        show.result.health = Some(outcome.health);

        if let Some(halt) = overtaken {
            (show.result.halt, show.result.halted_at) = (None, None);
            show.result.advise(Vec::new());
            let message = format!("{}, so baoctl runs its checks again", halt.message);
            self.emit(EventKind::Warning {
                message,
                is_temporary: false,
            })
            .await;
            return Ok(if outcome.begun {
                RunEnd::Halfway
            } else {
                RunEnd::BeforeStart
            });
        }
        match (outcome.exit_code, sealed) {
            (ExitCode::Ok, None) => Ok(RunEnd::Finished(Box::new(outcome.run))),
            (ExitCode::Ok, Some(error)) => Err(error.into()),
            (code, _) => Err(Exit::With(code)),
        }
    }

    /// The command that deletes the claims that this blue/green run and earlier ones have kept.
    async fn delete_old_claims(&self, run: &RunRecord) -> Option<NextStep> {
        let (current, _) = run.rising_and_falling()?;
        let kubernetes = &self.session.kubernetes;
        let read = kubernetes.kube.claims_of_other_revisions(current);
        let claims = within(&kubernetes.clock, kubernetes.request_timeout, read)
            .await
            .ok()?;
        let delete = Command::kubectl(&self.session.cluster.reference.namespace, "delete pvc");
        (!claims.is_empty()).then(|| {
            NextStep::run(
                "No server uses these claims, which keep old Raft data. When you no longer need it",
                delete.args(claims),
            )
        })
    }

    /// What a finished run leaves to the user.
    fn loose_ends(&self, run: &RunRecord) -> Vec<String> {
        let cluster = &self.session.cluster;
        let kube = &self.session.kubernetes.kube;
        let is_useless = restorable(run).snapshot.is_none();
        let late = if is_useless {
            run.snapshot.as_ref().map(|it| {
                format!(
                    "{} was saved after {} had led, so {} cannot restore it",
                    it.file, run.target.version, run.from
                )
            })
        } else {
            None
        };
        let rollout =
            platform::plan::warn_of_later_rollout(run, cluster, kube.image_failure_policy());
        rollout
            .into_iter()
            .chain(kube.spec_changed_in_pause().warning())
            .chain(late)
            .collect()
    }

    /// Whether the spec has a change that the operator applies once it is unpaused.
    fn has_pending_spec(&self, first: &FirstObservation) -> bool {
        let voters = first.observed.voters.known();
        !self
            .session
            .kubernetes
            .kube
            .pending_spec(&[])
            .fields
            .is_empty()
            || voters.is_some_and(|it| it.replicas != first.cluster.spec.replicas)
    }

    /// Returns the result's message.
    async fn end_pause(
        &self,
        pause: &PauseRequest,
        observed: &Observation,
    ) -> Result<String, Error> {
        // The status of a paused operator can still name a leader that is gone.
        let accepts_spec = self.request.waives_pending_spec() || !leadership::is_claimed(observed);
        Box::pin(end_pause(&self.session.kubernetes, pause, accepts_spec)).await?;
        let cluster = &self.session.cluster;
        let ended = pause::describe_end(cluster);
        Ok(if self.request.goal.may_begin() {
            format!(
                "{} already runs {}; {ended}",
                cluster.reference, cluster.spec.version
            )
        } else {
            ended.to_owned()
        })
    }

    /// Updates the labels, and ends the cluster's pause as a run would. Returns the result's message.
    async fn relabel(&self, cluster: &Cluster, relabeling: &Relabeling) -> Result<String, Error> {
        let kubernetes = &self.session.kubernetes;
        let run = &relabeling.run;
        let revision = run.target.revision.as_deref().unwrap_or_default();
        let updated = unrecorded::relabel(
            self.session.ports(),
            (&self.events, &self.nonce),
            (cluster, relabeling),
            async |pod, labels| {
                let write = kubernetes
                    .kube
                    .relabel(pod, labels, revision, WriteMode::Real);
                within(&kubernetes.clock, kubernetes.request_timeout, write).await
            },
        );
        Box::pin(updated)
            .await
            .map_err(|it| failed("update the labels of the pods", it))?;
        let mut message = format!(
            "{} already runs {}; updated {}",
            cluster.reference,
            run.from,
            relabeling.describe()
        );
        if let Some(pause) = &cluster.pause_requested {
            Box::pin(end_pause(kubernetes, pause, false)).await?;
            message.push_str(", and ended the pause");
        }
        Ok(message)
    }
}

fn attempt_end(outcome: &Outcome, at: Timestamp) -> AttemptEnd {
    let (result, cause) = match &outcome.end {
        End::Finished => (RunResult::Finished, None),
        End::Stopped { .. } => (RunResult::Paused, None),
        End::Halted(halt) => (RunResult::Halted, Some(halt.reason.code())),
    };
    AttemptEnd {
        at,
        result,
        exit_code: outcome.exit_code,
        causes: Vec::from_iter(cause),
    }
}

/// Notes the pods that were replaced between the two observations, and says which of them were `cures`.
fn report_replaced(cures: &[PodName], before: &Observation, after: &Observation, show: &mut Show) {
    let Some((old, _)) = before.voters.known().zip(after.voters.known()) else {
        return;
    };
    let is_replaced = |old: &&Pod| {
        let new = after.pod(&old.pod.name);
        !old.terminating && new.is_none_or(|it| it.pod != old.pod || it.terminating)
    };
    if let (Some(Some(old)), Some(_)) = (before.read_replicas.known(), after.read_replicas.known())
    {
        let replaced = old.pods.iter().filter(is_replaced);
        show.result
            .replaced_read_replicas
            .extend(replaced.map(|it| it.pod.name.clone()));
    }
    let replaced = old.pods.iter().filter(is_replaced);
    let mut replaced: Vec<PodName> = replaced.map(|it| it.pod.name.clone()).collect();
    replaced.sort();
    show.result
        .replaced
        .get_or_insert_default()
        .extend(replaced.iter().cloned());
    replaced.retain(|it| cures.contains(it));
    if replaced.is_empty() {
        return;
    }
    let names: Vec<&str> = replaced.iter().map(PodName::as_str).collect();
    let without = if leadership::find_followed(before).is_some() {
        ""
    } else {
        "; without a leader, no snapshot could be taken"
    };
    let it = if names.len() == 1 { "it" } else { "them" };
    let warning = format!(
        "{} did not serve, so baoctl has replaced {it} first{without}",
        names.join(", ")
    );
    show.result.warnings.push(warning);
}

pub(super) fn failed(operation: &str, failure: Failure) -> Error {
    let (code, why) = match failure {
        Failure::Lease(halt) => (halt.reason.exit_code(), halt.message),
        Failure::Request(error) => (ExitCode::Unreachable, error.to_string()),
    };
    Error::new(code, format!("cannot {operation}: {why}"))
        .hint("No server was restarted. Run this command again")
}
