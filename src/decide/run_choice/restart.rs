//! Chooses the restart run: a new one, or the unfinished one.

use super::{
    declared::awaits_restart,
    new_run::Beginning,
    pause::declared_upgrade,
    refusal::{Refusal, parse_version, unfinished_run},
};
use crate::{
    decide::facts::versions::is,
    model::{
        advice::next_step::NextStep,
        cluster::{Cluster, RollingUpgrade},
        kubernetes::workload::{Pod, Workload},
        names::{ClusterRef, Pool},
        observation::Observation,
        run::record::RunRecord,
        server::node::NodeView,
        version::Version,
    },
};

/// Refuses `--restart` while an upgrade is unfinished.
pub(crate) fn refuse_during_upgrade(run: &RunRecord, cluster: &ClusterRef) -> Result<(), Refusal> {
    if run.is_restart() {
        Ok(())
    } else {
        Err(unfinished_run(run, cluster))
    }
}

/// Builds the record of a new restart. It must not apply a change that belongs to an upgrade or to the
/// operator; `if_changed` is the next step to suggest then. If `version` is given, it is used instead of
/// the version in the status.
pub(crate) fn new_record(
    beginning: &Beginning<'_>,
    version: Option<&Version>,
    if_changed: NextStep,
) -> Result<RunRecord, Refusal> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let reference = &cluster.reference;
    if let Some(why) = describe_unfinished_rollout(cluster, observed) {
        return Err(Refusal::new(why).steps([if_changed]));
    }
    let voters = observed.workload(Pool::Voters).ok_or_else(|| {
        let why = observed.voters.unknown().unwrap_or_default();
        Refusal::new(format!(
            "the StatefulSet of {reference} cannot be read: {why}"
        ))
    })?;
    let asked = &cluster.spec.version;
    let running = cluster.current_version.as_ref().unwrap_or(asked);
    // An image pinned by digest does not show its version, so fall back to what a server reports.
    let told = observed.nodes.values().find_map(NodeView::version);
    let version = match (version, running.parse::<Version>(), told) {
        (Some(version), ..) | (_, Err(_), Some(version)) => version.clone(),
        _ => parse_version("the running version", running)?,
    };
    if cluster.is_reconciled() && !is(asked, &version) {
        let why = format!(
            "the spec declares {asked}, but the servers run {version}. No pod has been restarted"
        );
        return Err(Refusal::new(why)
            .run(
                "To upgrade, which also restarts every server",
                declared_upgrade(cluster),
            )
            .hint("Or revert spec.version, and run this command again"));
    }
    let image = cluster.spec.image.clone().or_else(|| voters.image.clone());
    let mut run = beginning.run(version.clone(), version, image.unwrap_or_default());
    run.target.admitted_image = voters
        .image
        .clone()
        .filter(|image| *image != run.target.image);
    run.restarts = all_pods(observed)
        .map(|(_, pod)| pod.pod.uid.clone())
        .collect();
    if !run.is_restart() {
        return Err(Refusal::new(format!("{reference} has no pod to restart")));
    }
    Ok(run)
}

fn all_pods(observed: &Observation) -> impl Iterator<Item = (&Workload, &Pod)> {
    [Pool::ReadReplicas, Pool::Voters]
        .into_iter()
        .filter_map(|pool| observed.workload(pool))
        .flat_map(|workload| workload.pods.iter().map(move |pod| (workload, pod)))
}

/// Describes the upgrade or rollout that is in progress or unfinished, if there is one.
fn describe_unfinished_rollout(cluster: &Cluster, observed: &Observation) -> Option<String> {
    if let Some(RollingUpgrade { from, to }) = cluster.rolling_upgrade() {
        return Some(format!(
            "the operator's upgrade from {from} to {to} is unfinished"
        ));
    }
    let colours = cluster.blue_green();
    if colours.is_some_and(|colours| !colours.is_idle()) {
        return Some("a blue/green upgrade is unfinished".to_owned());
    }
    let behind = |(workload, pod): &(&Workload, &Pod)| {
        !workload.is_observed()
            || pod.revision != workload.update_revision && !awaits_restart(observed, workload)
    };
    let (workload, pod) = all_pods(observed).find(behind)?;
    Some(format!(
        "{} does not match the template of StatefulSet {}, so a restart would also apply that \
         change",
        pod.pod.name, workload.name
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::{
        example::Example,
        run_choice::{Goal, RunChoice, choose},
    };

    fn new_record(world: &Example) -> Result<RunChoice, Refusal> {
        choose(&Goal::Restart, &world.beginning())
    }

    #[test]
    fn a_restart_covers_every_pod_and_keeps_the_version_and_image() {
        let world = Example::three("2.7.2");
        let Ok(RunChoice::Run { run, resumed }) = new_record(&world) else {
            panic!("no run");
        };
        assert!(!resumed);
        assert_eq!((&run.from, run.restarts.len()), (&run.target.version, 3));
        let voters = world.observed.voters.known().expect("voters");
        assert!(voters.pods.iter().all(|pod| run.restarts(&pod.pod)));
        assert!(run.target.is_image(voters.image.as_deref()));
    }

    #[test]
    fn a_restart_uses_the_server_version_if_the_status_version_is_unknown() {
        let mut world = Example::three("2.7.2");
        world.cluster().current_version = Some("unknown".to_owned());
        let Ok(RunChoice::Run { run, .. }) = new_record(&world) else {
            panic!("no run");
        };
        assert_eq!(run.target.version.to_string(), "2.7.2");
    }

    #[test]
    fn a_restart_is_refused_if_the_spec_declares_another_version() {
        let mut world = Example::three("2.6.2");
        world.cluster().spec.version = "2.7.2".to_owned();
        let refusal = new_record(&world).expect_err("a refusal");
        assert!(refusal.message.contains("declares 2.7.2"), "{refusal:?}");
    }

    #[test]
    fn a_restart_is_refused_if_a_pod_has_an_outdated_revision() {
        let mut world = Example::three("2.7.2");
        world.voters_mut().pods[1].revision = "older".to_owned();
        let refusal = new_record(&world).expect_err("a refusal");
        assert!(refusal.message.contains("prod-1"), "{refusal:?}");
    }

    #[test]
    fn a_restart_is_refused_during_an_unfinished_operator_upgrade() {
        let mut world = Example::three("2.7.2");
        let mut other = Example::under_way("2.6.2", crate::model::run::intent::Order::LeaderLast);
        world.operator().status.upgrade = other.operator().status.upgrade.take();
        let refusal = new_record(&world).expect_err("a refusal");
        assert!(refusal.message.contains("is unfinished"), "{refusal:?}");
    }
}
