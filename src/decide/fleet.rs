//! The health gate after each wave of a fleet upgrade. An upgraded cluster passes once it has been
//! healthy for the whole soak period.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use super::{
    assessment::{Gate, assess, gate},
    facts::{image_version, leadership},
};
use crate::model::{
    advice::{evidence_line, next_step::NextStep},
    assessment::Assessment,
    evidence::Evidence,
    exit_code::ExitCode,
    fact::Fact,
    fleet::ClusterId,
    kubernetes::workload::{ContainerState, Pod},
    observation::Observation,
    server::node::NodeView,
    version::Version,
};

/// How many times a disruption may restart a cluster's soak. One more fails the gate.
const SOAK_RESTARTS: u32 = 2;
/// A disruption counts as new only if it is more than this much later than the previous one. The
/// computed time of the same leader election varies slightly between observations, because a server
/// reports its time in whole seconds and responses take time to arrive.
const JITTER: SignedDuration = SignedDuration::from_secs(5);

/// Why a cluster fails the gate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Unhealthy {
    pub(crate) code: ExitCode,
    pub(crate) why: String,
    /// The evidence for the cluster's problems, as `status` prints it.
    pub(crate) evidence: Vec<String>,
    pub(crate) next_steps: Vec<NextStep>,
}

impl Unhealthy {
    pub(crate) const fn new(code: ExitCode, why: String) -> Self {
        Self {
            code,
            why,
            evidence: Vec::new(),
            next_steps: Vec::new(),
        }
    }
}

/// A cluster that is healthy and runs the target version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Healthy {
    /// When the cluster was observed.
    pub(crate) at: Timestamp,
    /// When the cluster's last disruption ended. The soak starts at this time. It comes from the
    /// cluster's state, so baoctl does not have to record when the upgrade finished.
    pub(crate) since: Timestamp,
    /// The event at `since`, such as "prod-1 became Ready".
    pub(crate) event: String,
}

/// The soak of one cluster, across observations.
#[derive(Debug, Clone)]
pub(crate) struct Soak {
    length: Duration,
    since: Option<Timestamp>,
    restarts: u32,
}

/// The state of a soak after one observation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SoakProgress {
    /// The remaining soak time. Zero if the cluster has passed.
    pub(crate) left: Duration,
    /// A disruption since the previous observation has restarted the soak.
    pub(crate) restarted: bool,
}

impl Soak {
    pub(crate) const fn new(length: Duration) -> Self {
        Self {
            length,
            since: None,
            restarts: 0,
        }
    }

    /// Updates the soak with an observation. The cluster passes once its last disruption is a whole
    /// soak period ago, and fails if disruptions restart the soak too often.
    pub(crate) fn observe(
        &mut self,
        cluster: &ClusterId,
        healthy: &Healthy,
    ) -> Result<SoakProgress, Unhealthy> {
        let elapsed = Duration::try_from(healthy.at.duration_since(healthy.since));
        let left = self.length.saturating_sub(elapsed.unwrap_or_default());
        let before = *self.since.get_or_insert(healthy.since);
        let restarted = !left.is_zero() && healthy.since.duration_since(before) > JITTER;
        if restarted {
            self.since = Some(healthy.since);
            self.restarts += 1;
        }
        if self.restarts > SOAK_RESTARTS {
            let why = format!(
                "{cluster} was disrupted {} times during its soak of {} s; most recently, {} at {}",
                self.restarts,
                self.length.as_secs(),
                healthy.event,
                healthy.since.strftime("%Y-%m-%d %H:%M:%SZ")
            );
            return Err(Unhealthy::new(ExitCode::Halted, why));
        }
        Ok(SoakProgress { left, restarted })
    }
}

/// The version that a cluster is upgraded from: the one that all voters report, or else the oldest
/// one that any server reports. Returns `None` if no server responds.
pub(crate) fn from_version(observed: &Observation) -> Option<&Version> {
    let oldest = || observed.nodes.values().filter_map(NodeView::version).min();
    image_version::of_voters(observed).or_else(oldest)
}

/// Checks that the cluster is healthy, has no unfinished upgrade, and that every pod is Ready and
/// runs version `to`. On success, returns when the last disruption ended.
pub(crate) fn health(
    observed: &Observation,
    evidence: &Evidence,
    to: &Version,
) -> Result<Healthy, Unhealthy> {
    let unhealthy = |code, why| Err(Unhealthy::new(code, why));
    let cluster = match (&observed.cluster, &observed.voters, &observed.read_replicas) {
        (Fact::Unknown(why), ..) | (_, Fact::Unknown(why), _) | (.., Fact::Unknown(why)) => {
            return unhealthy(
                ExitCode::Unreachable,
                format!("it cannot be observed: {why}"),
            );
        }
        (Fact::Known(cluster), ..) => cluster,
    };
    healthy(&assess(observed, evidence))?;
    if cluster.run != Fact::Known(None) || cluster.operator_upgrade().is_some() {
        return unhealthy(ExitCode::Halted, "an upgrade is unfinished".to_owned());
    }
    let mut events = Vec::new();
    for workload in observed.workloads() {
        for name in workload.pod_names() {
            let pod = workload.pods.iter().find(|pod| pod.pod.name == name);
            let Some(pod) = pod.filter(|pod| pod.ready && !pod.terminating) else {
                return unhealthy(ExitCode::Halted, format!("{name} is not Ready"));
            };
            match observed.node(&name).and_then(NodeView::version) {
                Some(version) if version == to => events.push(pod_event(pod, observed)),
                Some(other) => return unhealthy(ExitCode::Halted, format!("{name} runs {other}")),
                None => return unhealthy(ExitCode::Halted, format!("{name} does not respond")),
            }
        }
    }
    let (since, event) = events.into_iter().fold(leader_event(observed)?, Ord::max);
    Ok(Healthy {
        at: observed.at,
        // If a clock in the cluster is ahead and `since` is in the future, count the soak from now.
        since: since.min(observed.at),
        event,
    })
}

/// Checks that every voter serves under one leader, and that no problem stops a fleet.
pub(super) fn healthy(assessment: &Assessment) -> Result<(), Unhealthy> {
    let health = &assessment.health;
    let problems = assessment.problems.iter();
    let problems: Vec<_> = problems
        .filter(|it| gate(it.id).0 != Gate::Passes)
        .collect();
    let code = if health.unseen.is_some() {
        ExitCode::Unreachable
    } else if assessment.is_at_risk() {
        ExitCode::HaltedAtRisk
    } else if health.serving < health.voters || !problems.is_empty() {
        ExitCode::Halted
    } else {
        return Ok(());
    };
    let messages = problems.iter().map(|it| it.message.clone());
    let why = messages
        .chain([health.to_string()])
        .collect::<Vec<_>>()
        .join("; ");
    let mut unhealthy = Unhealthy::new(code, why);
    for problem in problems {
        unhealthy
            .evidence
            .extend(evidence_line::texts(&problem.evidence));
        unhealthy
            .next_steps
            .extend(problem.next_steps.iter().cloned());
    }
    Err(unhealthy)
}

/// When and how a pod's server last became available. This also checks the container's start time,
/// because a quick restart may leave the pod Ready.
fn pod_event(pod: &Pod, observed: &Observation) -> (Timestamp, String) {
    let name = &pod.pod.name;
    match (pod.ready_since, &pod.container) {
        (None, _) => (observed.at, format!("{name} had no time of readiness")),
        (Some(ready), ContainerState::Running { since: Some(start) }) if *start > ready => {
            (*start, format!("{name} restarted"))
        }
        (Some(ready), _) => (ready, format!("{name} became Ready")),
    }
}

/// When the leader became active. This makes the soak after a blue/green upgrade start at the
/// cutover. Pod readiness alone would start it too early, because green pods can be Ready for hours
/// before they serve a request.
fn leader_event(observed: &Observation) -> Result<(Timestamp, String), Unhealthy> {
    let leader = leadership::leader(observed)
        .map_err(|blocker| Unhealthy::new(ExitCode::Halted, blocker.to_string()))?;
    let since = observed
        .at
        .checked_sub(leader.active_for().unwrap_or_default());
    let event = format!("{} became the leader", leader.pod.pod.name);
    Ok((since.unwrap_or(observed.at), event))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{decide::example::Example, model::names::ClusterRef};

    fn at_rest() -> Example {
        let mut example = Example::three("2.7.2");
        example.cluster().run = Fact::Known(None);
        let start = example.observed.at - SignedDuration::from_hours(1);
        for pod in &mut example.voters_mut().pods {
            pod.ready_since = Some(start);
            pod.container = ContainerState::Running { since: Some(start) };
        }
        example
    }

    fn healthy_since(example: &Example) -> Result<Timestamp, Unhealthy> {
        health(
            &example.observed,
            &Evidence::unread(),
            &Version::new(2, 7, 2),
        )
        .map(|it| it.since)
    }

    #[test]
    fn the_soak_counts_from_the_pod_that_became_ready_last() {
        let mut example = at_rest();
        let ago = |minutes| example.observed.at - SignedDuration::from_mins(minutes);
        let times = [ago(30), ago(5), ago(20)];
        for (pod, at) in example.voters_mut().pods.iter_mut().zip(times) {
            pod.ready_since = Some(at);
        }
        assert_eq!(healthy_since(&example), Ok(times[1]));
        example.voters_mut().pods[0].ready_since = None;
        assert_eq!(healthy_since(&example), Ok(example.observed.at));
    }

    #[test]
    fn the_soak_counts_from_a_restart_that_left_the_pod_ready() {
        let mut example = at_rest();
        let since = example.observed.at - SignedDuration::from_mins(2);
        example.voters_mut().pods[1].container = ContainerState::Running { since: Some(since) };
        assert_eq!(healthy_since(&example), Ok(since));
    }

    #[test]
    fn the_soak_counts_from_the_cutover_by_the_leaders_own_clock() {
        let mut example = at_rest();
        let server_time = example.observed.at - SignedDuration::from_hours(3);
        let leads_for = SignedDuration::from_mins(1);
        for node in example.observed.nodes.values_mut() {
            if let (Fact::Known(health), Fact::Known(leader)) = (&mut node.health, &mut node.leader)
            {
                health.server_time = Some(server_time);
                leader.active_time = leader.is_self.then_some(server_time - leads_for);
            }
        }
        assert_eq!(healthy_since(&example), Ok(example.observed.at - leads_for));
    }

    #[test]
    fn a_disruption_restarts_the_soak_twice_and_then_fails_it() {
        let mut soak = Soak::new(Duration::from_secs(600));
        let cluster = ClusterId {
            context: None,
            cluster: ClusterRef {
                namespace: "vault".to_owned(),
                name: "prod".to_owned(),
            },
        };
        let mut observe = |since, at| {
            let time = |second| Timestamp::from_second(second).expect("a time");
            let healthy = Healthy {
                at: time(at),
                since: time(since),
                event: "prod-1 restarted".to_owned(),
            };
            let progress = soak.observe(&cluster, &healthy);
            progress.map(|it| (it.left.as_secs(), it.restarted))
        };
        assert_eq!(observe(0, 100), Ok((500, false)));
        assert_eq!(observe(1, 600), Ok((1, false)), "rounding is no disruption");
        assert_eq!(observe(590, 601), Ok((589, true)));
        assert_eq!(observe(1100, 1190), Ok((510, true)));
        let why = observe(1650, 1700).expect_err("a third disruption").why;
        assert!(
            why.starts_with("vault/prod was disrupted 3 times") && why.contains("prod-1 restarted")
        );
    }

    #[test]
    fn the_version_to_upgrade_from_is_the_one_that_servers_report() {
        let mut example = Example::three("2.6.1");
        example.cluster().current_version = Some("2.7.2".to_owned());
        let reported = Version::new(2, 6, 1);
        for silent in 0..3 {
            assert_eq!(from_version(&example.observed), Some(&reported));
            example.silent(silent);
        }
        assert_eq!(from_version(&example.observed), None);
    }

    #[test]
    fn an_unhealthy_or_wrong_version_cluster_blocks_the_next_wave() {
        type Change = fn(&mut Example);
        let cases: [(Change, ExitCode); 5] = [
            (|it| it.silent(1), ExitCode::Halted),
            (|it| it.voters_mut().pods[2].ready = false, ExitCode::Halted),
            (
                |it| it.cluster().run = Fact::Known(Some(it.run.clone())),
                ExitCode::Halted,
            ),
            (
                |it| (0..3).for_each(|at| it.silent(at)),
                ExitCode::Unreachable,
            ),
            (
                |it| it.observed.voters = Fact::not_read("no"),
                ExitCode::Unreachable,
            ),
        ];
        for (at, (change, code)) in cases.into_iter().enumerate() {
            let mut example = at_rest();
            change(&mut example);
            assert_eq!(
                healthy_since(&example).map_err(|it| it.code),
                Err(code),
                "case {at}"
            );
        }
        let other = health(
            &at_rest().observed,
            &Evidence::unread(),
            &Version::new(2, 7, 3),
        );
        assert!(other.is_err_and(|it| it.why.contains("runs 2.7.2")));
    }
}
