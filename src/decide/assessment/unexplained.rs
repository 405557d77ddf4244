//! The evidence for a problem whose cause no rule has named.

use jiff::SignedDuration;

use super::servers::Context;
use crate::{
    decide::facts::{pod_failure, pod_state, server_log},
    model::{
        advice::evidence_line::EvidenceLine, kubernetes::warning::Warning, names::PodName,
        server::node::NodeView,
    },
};

/// How many Kubernetes warnings to show.
const WARNINGS: usize = 3;
/// Raft repeats a lasting error within this time.
const RECENT: SignedDuration = SignedDuration::from_mins(2);

impl Context<'_> {
    /// What Kubernetes reports about a pod now, and the latest errors in the log of its server, or of
    /// the container that keeps the server from starting.
    pub(crate) fn unexplained(self, name: &PodName) -> Vec<EvidenceLine> {
        let Some(pod) = self.observed.pod(name) else {
            // Only the StatefulSet's events show why a pod cannot be created.
            let of_set = self.observed.set_of(name).map(|it| &it.warnings);
            let warnings = self.evidence.warnings.get(name).or(of_set);
            return events(warnings.into_iter().flatten()).collect();
        };
        let state = if pod.terminating {
            pod_state::kept_by(pod)
        } else if pod_failure::from_events(pod).is_none() {
            pod_state::detail(pod)
        } else {
            None
        };
        let warnings = self.evidence.warnings.get(name).unwrap_or(&pod.warnings);
        let current = warnings
            .iter()
            .filter(|it| pod_failure::is_current(it, pod));
        let other = pod_failure::to_blame(pod).map(|it| it.name.as_str());
        let log = self.evidence.logs.get(name).map_or(&[][..], Vec::as_slice);
        let is_serving = self.observed.node(name).is_some_and(NodeView::is_unsealed);
        let lines = server_log::latest_errors(log, other.is_some() || !is_serving).into_iter();
        (state.map(EvidenceLine::PodState).into_iter())
            .chain(events(current))
            .chain(lines.map(|it| EvidenceLine::log(other, it)))
            .collect()
    }

    /// The latest errors of a server that is not itself the subject of the problem.
    pub(super) fn errors_of(self, name: &PodName) -> impl Iterator<Item = EvidenceLine> {
        let recent = server_log::since(self.log(name), self.observed.at - RECENT);
        let lines = server_log::latest_errors(recent, false).into_iter();
        lines.map(move |it| EvidenceLine::log(Some(name.as_str()), it))
    }
}

fn events<'a>(
    warnings: impl IntoIterator<Item = &'a Warning>,
) -> impl Iterator<Item = EvidenceLine> {
    let newest = warnings.into_iter().take(WARNINGS);
    newest.map(|it| EvidenceLine::Other(format!("event: {it}")))
}
