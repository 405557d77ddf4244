//! Collects the evidence of why the cluster has no leader. `no_old_leader` and `failed_servers` act
//! on it.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    decide::facts::{
        leadership, pod_failure,
        server_log::{self, Logged},
    },
    model::{log_cause::LogCause, node::NodeView, observation::Observation, workload::Pod},
};

/// What this process has observed of the current outage.
#[derive(Debug, Clone, Default)]
pub struct OutageWatch {
    /// Since when no server has claimed to be active.
    pub(crate) leaderless_since: Option<Duration>,
    /// Since when every voter has been unsealed during this outage.
    pub(crate) unsealed_since: Option<Duration>,
    /// When the logs were last searched during this outage.
    pub(crate) logs_read_at: Option<Duration>,
    /// Whether a server logged that a newer version has been leader.
    pub(crate) confirmed: bool,
    /// By pod UID, the servers whose log shows a failure that another configuration could end.
    pub(crate) failing: BTreeMap<String, Failing>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Failing {
    /// The server exits, or stays sealed.
    ToStart,
    /// The server is elected, and its setup fails.
    AsLeader,
}

impl OutageWatch {
    pub(crate) fn observe(&mut self, observed: &Observation, now: Duration) {
        if leadership::claimants(observed).next().is_some() {
            *self = Self::default();
        } else {
            self.leaderless_since.get_or_insert(now);
            let since = self.unsealed_since.unwrap_or(now);
            self.unsealed_since = are_all_unsealed(observed).then_some(since);
        }
    }

    /// Records the failure that a server's log shows, and returns its cause.
    pub(crate) fn read_failure<'a>(&mut self, pod: &Pod, log: &'a [String]) -> Option<Logged<'a>> {
        let cause = server_log::failure(log);
        let failing = cause.and_then(|it| match it.cause {
            LogCause::TooOldToLead => None,
            cause if cause.is_setup_failure() => Some(Failing::AsLeader),
            LogCause::UnsealFailed | LogCause::SealKeyMissing => Some(Failing::ToStart),
            _ => pod_failure::has_exited(pod).then_some(Failing::ToStart),
        });
        self.failing.remove(&pod.pod.uid);
        self.failing
            .extend(failing.map(|it| (pod.pod.uid.clone(), it)));
        cause
    }

    /// Records the result of searching the logs for [`server_log::NEWER_HAS_LED`].
    pub(crate) fn read_logs(&mut self, lines: &[String], now: Duration) {
        self.logs_read_at = Some(now);
        self.confirmed = lines
            .iter()
            .any(|line| server_log::shows_newer_leader(line));
    }
}

fn are_all_unsealed(observed: &Observation) -> bool {
    observed.voters.known().is_some_and(|voters| {
        let mut nodes = voters.pods.iter().map(|pod| observed.node(&pod.pod.name));
        voters.pods.len() == voters.replicas as usize
            && nodes.all(|node| node.is_some_and(NodeView::is_unsealed))
    })
}
