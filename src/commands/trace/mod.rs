//! Leaves a trace of a command in the cluster: Events, and an entry of the history. The writes run beside the
//! command's work, which never waits for one and does not learn its result.

use std::{cell::RefCell, pin::pin, rc::Rc, time::Duration};

use futures::future::{Either, join, select};
use jiff::Timestamp;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::connect::session::Session;
use crate::{
    event::{Event, EventKind},
    model::{
        exit_code::ExitCode,
        run::{
            notice::Notice,
            past_run::{AttemptEnd, PastRun, RunResult},
        },
    },
    ports::{Clock, PortError, within, within_or},
};

/// How long a command that has printed its result waits for the last writes.
const LAST_WRITES: Duration = Duration::from_secs(3);
const HISTORY_ATTEMPTS: u32 = 3;

/// The default value writes nothing.
#[derive(Clone, Default)]
pub(super) struct Trace(Rc<RefCell<State>>);

#[derive(Default)]
struct State {
    queues: Option<Queues>,
    /// The run that the command is about to start or to refuse.
    expected: Option<PastRun>,
    current: Option<PastRun>,
    /// How the engine has ended `current`. The command can still continue that run, or fail.
    engine_end: Option<AttemptEnd>,
    failed_checks: Vec<String>,
}

struct Queues {
    notices: UnboundedSender<(Timestamp, Notice)>,
    runs: UnboundedSender<PastRun>,
}

impl Trace {
    /// Writes what `work` tells this trace. A rehearsal and a dry run leave none.
    pub(super) async fn during<A, T, C: Clock + 'static>(
        &self,
        session: &Session<T, C>,
        is_dry_run: bool,
        work: impl Future<Output = A>,
    ) -> A {
        if is_dry_run || session.is_simulated {
            return work.await;
        }
        let (notices, new_notices) = unbounded_channel();
        let (runs, new_runs) = unbounded_channel();
        self.0.borrow_mut().queues = Some(Queues { notices, runs });
        let writes = Box::pin(join(
            publish(session, new_notices),
            store(session, new_runs),
        ));
        match select(pin!(work), writes).await {
            Either::Left((ended, writes)) => {
                self.0.borrow_mut().queues = None;
                let overdue =
                    |why| tracing::warn!("the cluster's history may lack this result: {why}");
                within_or(
                    &session.kubernetes.clock,
                    LAST_WRITES,
                    async {
                        writes.await;
                    },
                    overdue,
                )
                .await;
                ended
            }
            Either::Right((_, work)) => work.await,
        }
    }

    pub(super) fn expect(&self, run: PastRun) {
        self.0.borrow_mut().expected = Some(run);
    }

    /// Starts the expected run. Call this once the process holds the Lease.
    pub(super) fn start(&self, at: Timestamp) {
        let state = &mut *self.0.borrow_mut();
        let Some(mut run) = state.expected.take() else {
            return;
        };
        if let Some(current) = state.current.take_if(|it| it.id == run.id) {
            // The rest of a change follows its cure, in the same attempt.
            run.attempts.clear();
            run = run.after(current);
        } else {
            if let Some(end) = state.engine_end.clone() {
                state.close(end);
            }
            state.notify(at, Notice::of_start(&run));
        }
        state.engine_end = None;
        state.failed_checks.clear();
        state.save(&run);
        state.current = Some(run);
    }

    pub(super) fn note(&self, at: Timestamp, reason: &'static str, what: &str) {
        let state = self.0.borrow();
        if let Some(run) = &state.current {
            state.notify(at, Notice::during(run, reason, what));
        }
    }

    /// Changes the entry of the run that has started.
    pub(super) fn update(&self, change: impl FnOnce(&mut PastRun)) {
        let state = &mut *self.0.borrow_mut();
        if let Some(mut run) = state.current.take() {
            change(&mut run);
            state.save(&run);
            state.current = Some(run);
        }
    }

    /// Takes an event of an upgrade.
    pub(super) fn observe(&self, event: &Event) {
        let at = event.at;
        match &event.event {
            EventKind::PreflightDone { findings } => {
                let failed = findings
                    .iter()
                    .filter(|it| it.verdict.stops() && it.blocked_by.is_none());
                self.0.borrow_mut().failed_checks = failed.map(|it| it.id.to_string()).collect();
            }
            EventKind::LeaseAcquired => self.start(at),
            EventKind::SnapshotVerified { snapshot } => {
                self.update(|run| run.snapshot = Some(snapshot.into()));
            }
            EventKind::PodReplaced { pod, .. } => {
                self.note(at, "PodReplaced", &format!("Pod {pod} was replaced"));
            }
            EventKind::PodCreated { pod, .. } => {
                self.note(at, "PodCreated", &format!("Pod {pod} was created"));
            }
            EventKind::LeaderChanged { to, planned, .. } => {
                let how = if *planned { "at" } else { "without" };
                self.note(
                    at,
                    "LeaderChanged",
                    &format!("{to} became the leader {how} baoctl's request"),
                );
            }
            EventKind::PointOfNoReturn { node, version, .. } => {
                let what =
                    format!("{node} has led with {version}, so no older server can lead again");
                self.note(at, "PointOfNoReturn", &what);
            }
            _ => {}
        }
    }

    /// An engine that has not acquired the Lease has started no run.
    pub(super) fn note_engine_end(&self, end: AttemptEnd) {
        let state = &mut *self.0.borrow_mut();
        if state.expected.take().is_none() {
            state.engine_end = Some(end);
        }
    }

    /// Ends the run that has started, or else records the refusal of the expected one.
    pub(super) fn end(&self, at: Timestamp, exit_code: ExitCode) {
        let state = &mut *self.0.borrow_mut();
        let causes = std::mem::take(&mut state.failed_checks);
        let mut end = AttemptEnd {
            at,
            result: RunResult::Failed,
            exit_code,
            causes,
        };
        if state.current.is_some() {
            end = state
                .engine_end
                .take()
                .filter(|it| it.exit_code == exit_code && end.causes.is_empty())
                .unwrap_or(end);
        } else if (exit_code == ExitCode::PreflightFailed || !end.causes.is_empty())
            && let Some(mut run) = state.expected.take()
        {
            run.id = None;
            run.attempts.drain(..run.attempts.len().saturating_sub(1));
            state.current = Some(run);
            end.result = RunResult::Refused;
        }
        state.close(end);
    }
}

impl State {
    fn close(&mut self, end: AttemptEnd) {
        let Some(mut run) = self.current.take() else {
            return;
        };
        let at = end.at;
        if let Some(own) = run.attempts.last_mut() {
            own.end = Some(end);
        }
        self.save(&run);
        if let Some(notice) = Notice::of_end(&run) {
            self.notify(at, notice);
        }
    }

    // A queue is closed if the Role does not allow its writes.
    fn notify(&self, at: Timestamp, notice: Notice) {
        if let Some(queues) = &self.queues {
            let _ = queues.notices.send((at, notice));
        }
    }

    fn save(&self, run: &PastRun) {
        if let Some(queues) = &self.queues {
            let _ = queues.runs.send(run.clone());
        }
    }
}

async fn publish<T, C: Clock + 'static>(
    session: &Session<T, C>,
    mut notices: UnboundedReceiver<(Timestamp, Notice)>,
) {
    let kubernetes = &session.kubernetes;
    while let Some((at, notice)) = notices.recv().await {
        let write = kubernetes
            .kube
            .write_event(&session.cluster.uid, at, &notice);
        match within(&kubernetes.clock, kubernetes.request_timeout, write).await {
            Ok(()) => {}
            Err(error @ (PortError::Forbidden(_) | PortError::Denied { .. })) => {
                tracing::warn!("this command writes no Kubernetes Events: {error}");
                return;
            }
            Err(error) => tracing::debug!(%error, "cannot write the Event {}", notice.reason),
        }
    }
}

/// Each write has the whole attempt, so a later one makes up for one that has failed.
async fn store<T, C: Clock + 'static>(
    session: &Session<T, C>,
    mut runs: UnboundedReceiver<PastRun>,
) {
    let kubernetes = &session.kubernetes;
    let mut failure = None;
    while let Some(run) = runs.recv().await {
        for _ in 0..HISTORY_ATTEMPTS {
            let write = kubernetes.kube.store_run(&run);
            failure = within(&kubernetes.clock, kubernetes.request_timeout, write)
                .await
                .err();
            if !failure.as_ref().is_some_and(PortError::is_transient) {
                break;
            }
        }
    }
    if let Some(error) = failure {
        tracing::warn!("the cluster's history lacks this result: {error}");
    }
}

#[cfg(test)]
mod tests;
