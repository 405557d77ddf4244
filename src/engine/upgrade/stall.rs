//! Examines the cluster while a wait makes no progress, and shows the cause and its remedy.

use std::{pin::pin, time::Duration};

use futures::future::select;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        assessment::assess,
        diagnosis::stall::{Causes, INTERVAL, is_stalled},
    },
    engine::{Bao, Kube, examine::Occasion, stop::unless},
    event::EventKind,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::Problem,
        observation::Observation,
    },
    ports::{Checkpoints as _, Clock, Freshness, Workloads as _},
};

/// The time limit for an examination that delays a run. Finding that a server hangs takes 10 s.
pub(super) const EXAMINATION: Duration = Duration::from_secs(15);

#[derive(Debug, Default)]
pub(super) struct Stall {
    next: Duration,
    causes: Causes,
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns whether an examination has taken the place of the wait's pause.
    pub(super) async fn examine_stall(
        &self,
        run_state: &mut RunState,
        observed: &Observation,
        left: Option<Duration>,
    ) -> bool {
        let clock = self.ports.clock;
        if clock.monotonic() < run_state.stall.next
            || !is_stalled(&self.world(run_state, observed), left)
        {
            return false;
        }
        let edited = pin!(self.edited(observed));
        let stopped = pin!(self.stop.other_than(self.stop.requested()));
        let timeout = pin!(clock.sleep(EXAMINATION));
        let examined = self.examiner.examine(observed, Occasion::Run(None));
        let evidence = unless(examined, select(select(edited, stopped), timeout)).await;
        run_state.stall.next = clock.monotonic() + INTERVAL;
        if let Some(evidence) = evidence {
            for mut problem in run_state.stall.causes.news(assess(observed, &evidence)) {
                let pod = problem.pods.first().and_then(|it| observed.pod(it));
                if pod
                    .zip(problem.logged)
                    .is_some_and(|(pod, (_, cause))| !run_state.errors.is_new(pod, cause))
                {
                    problem.evidence.clear();
                }
                let message = warning(&problem, self.complete);

                self.emit(EventKind::Warning {
                    message,
                    is_temporary: true,
                })
                .await;
            }
        }
        true
    }

    /// Resolves when the cluster's spec changes. The run must react at once if the operator is unpaused.
    async fn edited(&self, observed: &Observation) {
        let before = observed.cluster.known().map(|it| it.generation);
        loop {
            self.ports.kube.changed().await;
            let now = self.ports.kube.cluster(Freshness::Watched).await;
            if now.ok().map(|it| it.generation) != before {
                return;
            }
        }
    }
}

/// A problem as text, with each piece of evidence and each command on a line of its own.
fn warning(problem: &Problem, complete: &dyn Fn(Command) -> Command) -> String {
    let mut commands = problem
        .next_steps
        .iter()
        .filter_map(|it| it.command.as_ref());
    let stop = commands
        .any(|it| it.program == Command::BAOCTL)
        .then(|| NextStep::note("Stop this run before you start a repair"));
    let mut lines = vec![problem.message.clone()];
    for NextStep {
        description,
        command,
        ..
    } in problem.advice().chain(stop)
    {
        lines.push(match command {
            Some(command) => format!("{description}:\n  {}", complete(command)),
            None => description,
        });
    }
    lines.join("\n")
}
