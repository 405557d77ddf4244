//! The result of a run, built from its events.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{
    event::{Event, EventKind, PodTimings},
    model::{
        advice::next_step::{self, NextStep},
        check::finding::{Finding, Verdict},
        cluster_health::ClusterHealth,
        exit_code::ExitCode,
        names::{ClusterRef, PodName},
        repair::Report,
        run::{action::Action, halt::Halt, intent::Order, record::SnapshotRecord},
        version::Version,
    },
};

use super::{API_VERSION, ErrorBody, Rehearsal};

/// The result of `upgrade`, `resume`, `pause`, `snapshot`, `restore` or `repair`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct UpgradeResult {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// A summary of a result other than a completed upgrade, for example that there was nothing to
    /// do or that the run stopped on request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The cluster, or null if it was not identified.
    pub cluster: Option<ClusterRef>,
    /// The id of the run, or null if no run started.
    pub run: Option<String>,
    /// Whether this invocation resumed a run that an earlier invocation started.
    pub resumed: bool,
    /// The time when the run first started, which may have been in an earlier invocation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started_at: Option<Timestamp>,
    /// The version before the run.
    pub from: Option<Version>,
    /// The target version.
    pub to: Option<Version>,
    /// The target image.
    pub image: Option<String>,
    /// The order in which the pods are replaced.
    pub order: Option<Order>,
    /// The results of the preflight checks, excluding those that passed or were skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Finding>,
    /// The pods that this invocation replaced or verified, in the order in which they finished.
    pub pods: Vec<PodResult>,
    /// The voters that this invocation replaced. Absent if baoctl could not read the pods afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced: Option<BTreeSet<PodName>>,
    /// The read replicas that this invocation replaced.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub replaced_read_replicas: BTreeSet<PodName>,
    /// Whether the run undoes an upgrade to `from`, which no server may ever have run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_rollback: bool,
    /// The number of leader changes during this invocation.
    pub leader_moves: u32,
    /// The details of each leader change.
    pub leaders: Vec<LeaderMove>,
    /// The first server that became leader on the target version of an irreversible upgrade.
    pub point_of_no_return: Option<NoReturn>,
    /// The Raft snapshot that the run took and verified, or null if there is none.
    pub snapshot: Option<SnapshotRecord>,
    /// The warnings that the command reported.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Those of the warnings that end with the run.
    #[serde(skip)]
    temporary_warnings: Vec<String>,
    /// The reason and details of the halt, or null if the run did not halt.
    pub halt: Option<Halt>,
    /// The time when the run halted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halted_at: Option<Timestamp>,
    /// The cluster's leader and quorum.
    pub health: Option<ClusterHealth>,
    /// The suggested commands to run next.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<String>,
    /// The suggested next steps, each with a description and any command to run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<NextStep>,
    /// The number of requests that baoctl sent.
    pub requests: Requests,
    /// How long this invocation took, in whole seconds.
    pub seconds: u64,
    /// The results of the simulation, if the run was a rehearsal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rehearsal: Option<Rehearsal>,
    /// The peak resident memory of the process, in KiB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peak_rss_kib: Option<u64>,
    /// Whether the run record is stored in the cluster, so that the run can be resumed.
    #[serde(skip)]
    pub recorded: bool,
    #[serde(skip)]
    began: Option<Timestamp>,
    /// The plan and the progress of `repair` or `restore`.
    #[serde(default, skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub repair: Option<Report>,
}

/// A pod that was replaced or verified, and the time that its replacement took.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PodResult {
    /// The name of the pod.
    pub pod: PodName,
    /// The total time, in milliseconds.
    pub total_ms: u64,
    /// The time spent in each phase.
    pub timings: PodTimings,
}

/// One leader change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct LeaderMove {
    /// The previous leader, if known.
    pub from: Option<PodName>,
    /// The new leader.
    pub to: PodName,
    /// Whether baoctl requested the change.
    pub planned: bool,
    /// The observed time without a leader, in milliseconds.
    pub leaderless_ms: u64,
}

/// The point of no return of an irreversible upgrade.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct NoReturn {
    /// The first server that became leader on the target version.
    pub node: PodName,
    /// The version of that server.
    pub version: Version,
    /// The voters that still ran an older version at that time.
    pub older_voters: Vec<PodName>,
}

/// The number of requests that baoctl sent, by destination.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Requests {
    /// The number of requests to the Kubernetes API server, by verb.
    pub api: BTreeMap<String, u64>,
    /// The number of requests to OpenBao.
    pub bao: u64,
}

impl UpgradeResult {
    /// Sets the next steps, and copies their commands to `next`.
    pub(crate) fn advise(&mut self, steps: Vec<NextStep>) {
        self.next = next_step::commands(&steps);
        self.next_steps = steps;
    }

    /// For a resumed run, returns its original start time and the seconds from then to the end of
    /// this invocation.
    #[must_use]
    pub fn begun_before(&self) -> Option<(Timestamp, u64)> {
        if !self.resumed {
            return None;
        }
        let at = self.started_at?;
        let before = self.began?.duration_since(at).as_secs();
        Some((at, u64::try_from(before).unwrap_or(0) + self.seconds))
    }

    /// Creates an empty result with the given exit code.
    #[must_use]
    pub fn new(exit_code: ExitCode) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            resource: None,
            outcome: exit_code.outcome().to_owned(),
            exit_code,
            error: None,
            message: None,
            cluster: None,
            run: None,
            resumed: false,
            started_at: None,
            from: None,
            to: None,
            image: None,
            order: None,
            findings: Vec::new(),
            pods: Vec::new(),
            replaced: None,
            replaced_read_replicas: BTreeSet::new(),
            is_rollback: false,
            leader_moves: 0,
            leaders: Vec::new(),
            point_of_no_return: None,
            snapshot: None,
            warnings: Vec::new(),
            temporary_warnings: Vec::new(),
            halt: None,
            halted_at: None,
            health: None,
            next: Vec::new(),
            next_steps: Vec::new(),
            requests: Requests::default(),
            seconds: 0,
            rehearsal: None,
            peak_rss_kib: None,
            recorded: false,
            began: None,
            repair: None,
        }
    }

    /// Sets the exit code and the outcome. If the run failed with a halt, also sets `error` from
    /// the halt.
    pub fn ended(&mut self, exit_code: ExitCode) {
        self.exit_code = exit_code;
        exit_code.outcome().clone_into(&mut self.outcome);
        if exit_code != ExitCode::Ok
            && let Some(halt) = &self.halt
        {
            self.error = Some(ErrorBody {
                code: halt.reason.code(),
                message: halt.message.clone(),
                hint: (!halt.next.is_empty()).then(|| halt.next.join("\n")),
                next_steps: halt.next_steps.to_vec(),
            });
        }
    }

    /// Updates the result from an event. Events never change the exit code.
    pub fn record(&mut self, event: &Event) {
        let began = *self.began.get_or_insert(event.at);
        self.seconds = u64::try_from(event.at.duration_since(began).as_secs()).unwrap_or(0);
        match &event.event {
            EventKind::PreflightDone { findings } => {
                self.findings.clone_from(findings);
                self.findings
                    .retain(|it| !matches!(it.verdict, Verdict::Pass | Verdict::Skipped));
            }
            EventKind::Planned { plan } => {
                self.cluster = Some(plan.cluster.clone());
                self.from = Some(plan.from.clone());
                self.to = Some(plan.to.clone());
                self.image = Some(plan.image.clone());
                self.order = Some(plan.order);
            }
            EventKind::RunStarted {
                run,
                from,
                to,
                image,
                resumed,
                started_at,
                ..
            } => {
                self.started_at = Some(*started_at);
                self.run = Some(run.clone());
                self.from = Some(from.clone());
                self.to = Some(to.clone());
                self.image = Some(image.clone());
                self.resumed = *resumed;
                self.recorded = *resumed;
            }
            EventKind::ActionDone { action, .. } => match action {
                Action::Begin { .. } => self.recorded = true,
                Action::Complete | Action::Relinquish | Action::RemoveRecord => {
                    self.recorded = false;
                }
                _ => {}
            },
            EventKind::LeaderChanged {
                from,
                to,
                planned,
                leaderless_ms,
                ..
            } => {
                self.leader_moves += 1;
                self.leaders.push(LeaderMove {
                    from: from.clone(),
                    to: to.clone(),
                    planned: *planned,
                    leaderless_ms: *leaderless_ms,
                });
            }
            EventKind::PointOfNoReturn {
                node,
                version,
                older_voters,
            } => {
                self.point_of_no_return = Some(NoReturn {
                    node: node.clone(),
                    version: version.clone(),
                    older_voters: older_voters.clone(),
                });
            }
            // The run that follows a cure reports the cured pods again.
            EventKind::PodDone { pod, timings, .. }
                if timings.total_ms() == 0 && self.pods.iter().any(|it| it.pod == *pod) => {}
            EventKind::PodDone { pod, timings, .. } => self.pods.push(PodResult {
                pod: pod.clone(),
                total_ms: timings.total_ms(),
                timings: *timings,
            }),
            EventKind::SnapshotVerified { snapshot } => self.snapshot = Some(snapshot.clone()),
            // The advice in the other lines is outdated once the run has ended.
            EventKind::Warning {
                message,
                is_temporary,
            } => {
                let line = message.lines().next().map(str::to_owned);
                self.temporary_warnings
                    .extend(line.clone().filter(|_| *is_temporary));
                self.warnings.extend(line);
            }
            EventKind::Halted { halt, health } => {
                self.halt = Some(halt.clone());
                self.halted_at = Some(event.at);
                self.health = Some(health.clone());
            }
            EventKind::Finished {
                health,
                leader_moves,
                seconds,
            } => {
                self.health = Some(health.clone());
                self.leader_moves = *leader_moves;
                self.seconds = *seconds;
                let ended = std::mem::take(&mut self.temporary_warnings);
                self.warnings.retain(|it| !ended.contains(it));
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::model::run::halt::HaltReason;

    use super::*;

    #[test]
    fn the_result_is_built_from_the_events_of_the_run() {
        let pod = |name: &str| PodName(name.into());
        let timings = PodTimings {
            start_ms: 5000,
            own_ms: 90,
            ..PodTimings::default()
        };
        let events = [
            EventKind::LeaderChanged {
                from: Some(pod("prod-0")),
                to: pod("prod-1"),
                version: None,
                planned: true,
                leaderless_ms: 700,
            },
            EventKind::PodDone {
                pod: pod("prod-2"),
                done: 1,
                of: 3,
                timings,
            },
            EventKind::Halted {
                halt: Halt::new(HaltReason::ImagePullFailed, "no such tag").next("baoctl resume"),
                health: ClusterHealth::default(),
            },
        ];
        let mut result = UpgradeResult::new(ExitCode::Ok);
        for (seq, event) in (1..).zip(events) {
            let at = Timestamp::from_second(10 * seq).expect("in range");
            let seq = u64::try_from(seq).expect("positive");
            result.record(&Event { seq, at, event });
        }
        result.ended(ExitCode::HaltedAtRisk);
        assert_eq!((result.leader_moves, result.leaders.len()), (1, 1));
        assert_eq!(result.pods[0].total_ms, 5090);
        assert_eq!(result.seconds, 20);
        assert_eq!(result.outcome, "haltedAtRisk");
        let error = result.error.expect("an error");
        assert_eq!(error.code, "ImagePullFailed");
        assert_eq!(error.hint.as_deref(), Some("baoctl resume"));
    }
}
