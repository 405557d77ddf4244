//! Whether a cluster of a finished wave lets the next wave start.

use jiff::Timestamp;

use super::cluster_health::cluster_health;
use crate::model::{
    cluster_health::ClusterHealth, exit_code::ExitCode, fact::Fact, node::NodeView,
    observation::Observation, version::Version, workload::Pod,
};

/// Why a cluster holds the next wave back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Unhealthy {
    pub(crate) code: ExitCode,
    pub(crate) why: String,
}

/// Since when every pod has been Ready, if the cluster is healthy on the target. The soak counts
/// from then, so it needs no record of when the upgrade ended.
pub(crate) fn healthy_since(observed: &Observation, to: &Version) -> Result<Timestamp, Unhealthy> {
    let unhealthy = |code, why| Err(Unhealthy { code, why });
    let cluster = match (&observed.cluster, &observed.voters, &observed.read_replicas) {
        (Fact::Unknown(why), ..) | (_, Fact::Unknown(why), _) | (.., Fact::Unknown(why)) => {
            return unhealthy(
                ExitCode::Unreachable,
                format!("it cannot be observed: {why}"),
            );
        }
        (Fact::Known(cluster), ..) => cluster,
    };
    serving(&cluster_health(observed, None))?;
    if cluster.run != Fact::Known(None) || cluster.operator_upgrade().is_some() {
        return unhealthy(ExitCode::Halted, "an upgrade is unfinished".to_owned());
    }
    let mut since = None;
    for workload in observed.workloads() {
        for name in workload.pod_names() {
            let pod = workload.pods.iter().find(|pod| pod.pod.name == name);
            let Some(pod) = pod.filter(|pod| pod.ready && !pod.terminating) else {
                return unhealthy(ExitCode::Halted, format!("{name} is not Ready"));
            };
            match observed.node(&name).and_then(NodeView::version) {
                Some(version) if version == to => {
                    since = since.max(Some(ready_since(pod, observed)));
                }
                Some(other) => return unhealthy(ExitCode::Halted, format!("{name} runs {other}")),
                None => return unhealthy(ExitCode::Halted, format!("{name} does not respond")),
            }
        }
    }
    Ok(since.unwrap_or(observed.at))
}

/// Every voter serves, under one leader.
pub(crate) fn serving(health: &ClusterHealth) -> Result<(), Unhealthy> {
    let code = if health.unseen.is_some() {
        ExitCode::Unreachable
    } else if health.at_risk() {
        ExitCode::HaltedAtRisk
    } else if health.serving < health.voters {
        ExitCode::Halted
    } else {
        return Ok(());
    };
    let why = health.to_string();
    Err(Unhealthy { code, why })
}

/// Without a time, or with one from a clock that is ahead, the whole soak is still to come.
fn ready_since(pod: &Pod, observed: &Observation) -> Timestamp {
    pod.ready_since
        .map_or(observed.at, |at| at.min(observed.at))
}

#[cfg(test)]
mod tests {
    use jiff::SignedDuration;

    use super::*;
    use crate::decide::example::Example;

    fn at_rest() -> Example {
        let mut example = Example::three("2.7.2");
        example.cluster().run = Fact::Known(None);
        example
    }

    fn judged(example: &Example) -> Result<Timestamp, Unhealthy> {
        healthy_since(&example.observed, &Version::new(2, 7, 2))
    }

    #[test]
    fn the_soak_counts_from_the_pod_that_became_ready_last() {
        let mut example = at_rest();
        let ago = |minutes| example.observed.at - SignedDuration::from_mins(minutes);
        let times = [ago(30), ago(5), ago(20)];
        for (pod, at) in example.voters_mut().pods.iter_mut().zip(times) {
            pod.ready_since = Some(at);
        }
        assert_eq!(judged(&example), Ok(times[1]));
        example.voters_mut().pods[0].ready_since = None;
        assert_eq!(judged(&example), Ok(example.observed.at));
    }

    #[test]
    fn anything_short_of_healthy_on_the_target_holds_the_next_wave() {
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
                |it| it.observed.voters = Fact::Unknown("no".to_owned()),
                ExitCode::Unreachable,
            ),
        ];
        for (at, (change, code)) in cases.into_iter().enumerate() {
            let mut example = at_rest();
            change(&mut example);
            assert_eq!(
                judged(&example).map_err(|it| it.code),
                Err(code),
                "case {at}"
            );
        }
        let other = healthy_since(&at_rest().observed, &Version::new(2, 7, 3));
        assert!(other.is_err_and(|it| it.why.contains("runs 2.7.2")));
    }
}
