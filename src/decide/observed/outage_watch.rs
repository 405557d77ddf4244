//! Collects the evidence of why the cluster has no leader. `no_old_leader` and `failed_servers` act
//! on it.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    decide::facts::{
        leadership, pod_failure,
        server_log::{self, Logged},
    },
    model::{
        kubernetes::workload::Pod, log_cause::LogCause, names::PodRef, observation::Observation,
        server::node::NodeView,
    },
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
    remedy: Option<Box<Remedy>>,
}

/// A server that fails as leader claims to be active for less than this.
const SERVING: Duration = Duration::from_secs(10);

/// The replacement of a pod that was decided during this outage, and has not happened yet.
#[derive(Debug, Clone)]
struct Remedy {
    pod: PodRef,
    /// The evidence for that decision.
    evidence: OutageWatch,
    last_leaderless: Duration,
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
        let mut remedy = self.remedy.take().filter(|it| {
            let pod = observed.pod(&it.pod.name);
            observed.voters.known().is_none()
                || pod.is_some_and(|pod| pod.pod == it.pod && !pod.terminating)
        });
        if leadership::claimants(observed).next().is_some() {
            *self = Self::default();
            remedy = remedy.filter(|it| now.saturating_sub(it.last_leaderless) < SERVING);
        } else {
            if let Some(remedy) = &mut remedy {
                remedy.last_leaderless = now;
                if self.leaderless_since.is_none() {
                    *self = remedy.evidence.clone();
                }
                self.unsealed_since = remedy.evidence.unsealed_since.or(self.unsealed_since);
            }
            self.leaderless_since.get_or_insert(now);
            let since = self.unsealed_since.unwrap_or(now);
            self.unsealed_since = are_all_unsealed(observed).then_some(since);
        }
        self.remedy = remedy;
    }

    /// Keeps the evidence for replacing this pod until that has happened. Otherwise, a failed request
    /// would wait for it again, and each failed election would restart that wait.
    pub(crate) fn decided(&mut self, pod: &PodRef, now: Duration) {
        if self.leaderless_since.is_some() {
            self.remedy = None;
            self.remedy = Some(Box::new(Remedy {
                pod: pod.clone(),
                evidence: self.clone(),
                last_leaderless: now,
            }));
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
        // A crash loop shows a failure even if baoctl does not know the error.
        let is_unexplained = cause.is_none()
            && pod_failure::classify_server(pod) == Some(pod_failure::Class::CrashLoop);
        let failing = failing.or(is_unexplained.then_some(Failing::ToStart));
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
