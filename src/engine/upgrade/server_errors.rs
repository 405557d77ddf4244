//! Shows a server's error while the run waits, so that the user need not wait for the timeout.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        facts::server_log,
        steps::failed_servers::{self, SYMPTOM_LASTS},
    },
    engine::{Bao, Kube},
    model::{kubernetes::workload::Pod, observation::Observation},
    ports::{Clock, Workloads as _},
};

/// The longest time between two reads of one log.
const LONGEST_PAUSE: Duration = Duration::from_secs(20);

#[derive(Debug, Default)]
pub(super) struct ServerErrors {
    /// By pod UID: since when the pod has a symptom, and when to read its log next.
    suspects: BTreeMap<String, (Duration, Duration)>,
    /// The pod UID and the cause of each warning so far.
    shown: BTreeSet<(String, &'static str)>,
}

impl ServerErrors {
    /// Notes that a logged cause is shown, and returns whether this is the first time.
    pub(super) fn is_new(&mut self, pod: &Pod, cause: &'static str) -> bool {
        self.shown.insert((pod.pod.uid.clone(), cause))
    }
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    pub(super) async fn read_server_errors(
        &self,
        run_state: &mut RunState,
        observed: &Observation,
    ) {
        let now = self.ports.clock.monotonic();
        let uids: Vec<String> = failed_servers::suspects(&self.world(run_state, observed))
            .map(|it| it.pod.uid.clone())
            .collect();
        let suspects = &mut run_state.errors.suspects;
        suspects.retain(|uid, _| uids.contains(uid));
        let mut due: Vec<&Pod> = Vec::new();
        let pods = observed.workloads().flat_map(|set| &set.pods);
        for pod in pods.filter(|it| uids.contains(&it.pod.uid)) {
            let (since, next) = suspects
                .entry(pod.pod.uid.clone())
                .or_insert((now, now + SYMPTOM_LASTS));
            if now >= *next {
                *next =
                    now + (now.saturating_sub(*since) / 4).clamp(SYMPTOM_LASTS / 2, LONGEST_PAUSE);
                due.push(pod);
            }
        }
        for pod in due {
            let log = self.ports.kube.evidence(pod, None).await.log;
            let Some(cause) = run_state.history.stranded.read_failure(pod, &log) else {
                continue;
            };
            if run_state.errors.is_new(pod, cause.what) {
                let lines = server_log::quotable(&log, cause).join(" ");
                let message = format!("{} logs that {}: {lines}", pod.pod.name, cause.what);
                self.warn_of_state(run_state, message).await;
            }
        }
    }
}
