//! Which restart this is: a new one, or the unfinished one.

use crate::model::{
    cluster::Cluster,
    command::Command,
    intent::DriverChange,
    names::Pool,
    node::NodeView,
    observation::Observation,
    record::RunRecord,
    version::Version,
    workload::{Pod, Workload},
};

use super::{
    choice::RunChoice,
    new_run::Beginning,
    refusal::{Refusal, parse, unfinished_run},
    unfinished,
};

/// Begins one where nothing else is under way and every pod is as its template has it: a pod
/// that is behind would come back with more than a new process.
pub(super) fn chosen(
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let reference = &cluster.reference;
    if let Some(run) = stored {
        return if !run.is_restart() {
            Err(unfinished_run(run, reference))
        } else if has_become_an_upgrade(run, observed) {
            let why = format!(
                "the template of {reference} has changed since the restart started, so finishing it \
                 would also apply that change"
            );
            Err(Refusal::new(why).run(
                "To apply the current template",
                Command::baoctl("resume", reference),
            ))
        } else {
            unfinished::chosen(DriverChange::None, false, stored, beginning)
        };
    }
    if let Some(why) = not_at_rest(cluster, observed) {
        let (description, subcommand) = match cluster.chart {
            Some(_) => (
                "To apply the template, which also restarts the pods",
                "upgrade rolling",
            ),
            None => ("To see the operator's progress", "status"),
        };
        return Err(Refusal::new(why).run(description, Command::baoctl(subcommand, reference)));
    }
    let voters = observed.workload(Pool::Voters).ok_or_else(|| {
        let why = observed.voters.unknown().unwrap_or_default();
        Refusal::new(format!(
            "the StatefulSet of {reference} cannot be read: {why}"
        ))
    })?;
    let asked = &cluster.spec.version;
    let running = cluster.status.current_version.as_ref().unwrap_or(asked);
    // An image that goes by its digest does not say it, and its server does.
    let told = observed.nodes.values().find_map(NodeView::version);
    let version = match (running.parse::<Version>(), told) {
        (Err(_), Some(told)) => told.clone(),
        (Ok(_), Some(told)) if cluster.chart.is_some() => told.clone(),
        _ => parse("the running version", running)?,
    };
    let image = cluster.spec.image.clone().or_else(|| voters.image.clone());
    let mut run = beginning.run(version.clone(), version, image.unwrap_or_default());
    run.target.admitted_image = voters
        .image
        .clone()
        .filter(|image| *image != run.target.image);
    if cluster.chart.is_some() {
        run.target.revision = Some(voters.update_revision.clone());
    }
    run.restarts = pods(observed).map(|(_, pod)| pod.pod.uid.clone()).collect();
    if !run.is_restart() {
        return Err(Refusal::new(format!("{reference} has no pod to restart")));
    }
    Ok(RunChoice::Run {
        run: Box::new(run),
        resumed: false,
    })
}

/// The run follows a template that is another one by now.
fn has_become_an_upgrade(run: &RunRecord, observed: &Observation) -> bool {
    let voters = observed.workload(Pool::Voters);
    let is_other =
        |voters: &Workload| run.target.revision.as_ref() != Some(&voters.update_revision);
    // Somebody may have gone on with it as that already.
    run.follows_template() && (run.from != run.target.version || voters.is_some_and(is_other))
}

fn pods(observed: &Observation) -> impl Iterator<Item = (&Workload, &Pod)> {
    [Pool::ReadReplicas, Pool::Voters]
        .into_iter()
        .filter_map(|pool| observed.workload(pool))
        .flat_map(|workload| workload.pods.iter().map(move |pod| (workload, pod)))
}

/// What is under way already, or was never finished.
fn not_at_rest(cluster: &Cluster, observed: &Observation) -> Option<String> {
    if let Some(upgrade) = &cluster.status.upgrade {
        let (from, to) = (&upgrade.from_version, &upgrade.target_version);
        return Some(format!(
            "the operator's upgrade from {from} to {to} is unfinished"
        ));
    }
    let colours = cluster.status.blue_green.as_ref();
    if colours.is_some_and(|colours| !colours.is_idle()) {
        return Some("a blue/green upgrade is unfinished".to_owned());
    }
    let behind = |(workload, pod): &(&Workload, &Pod)| {
        !workload.is_observed() || pod.revision != workload.update_revision
    };
    let (workload, pod) = pods(observed).find(behind)?;
    Some(format!(
        "{} does not match the template of StatefulSet {}, so a restart would also apply that change",
        pod.pod.name, workload.name
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::example::Example;

    fn begun(world: &Example) -> Result<RunChoice, Refusal> {
        let beginning = world.beginning();
        let stored = beginning.cluster.run.known().and_then(Option::as_ref);
        chosen(stored, &beginning)
    }

    #[test]
    fn every_pod_that_is_there_is_to_go() {
        let world = Example::three("2.7.2");
        let Ok(RunChoice::Run { run, resumed }) = begun(&world) else {
            panic!("no run");
        };
        assert!(!resumed);
        assert_eq!((&run.from, run.restarts.len()), (&run.target.version, 3));
        let voters = world.observed.voters.known().expect("voters");
        assert!(voters.pods.iter().all(|pod| run.restarts(&pod.pod)));
        assert!(run.target.is_image(voters.image.as_deref()));
    }

    #[test]
    fn a_server_says_its_version_where_its_image_does_not() {
        let mut world = Example::three("2.7.2");
        world.cluster().status.current_version = Some("unknown".to_owned());
        let Ok(RunChoice::Run { run, .. }) = begun(&world) else {
            panic!("no run");
        };
        assert_eq!(run.target.version.to_string(), "2.7.2");
    }

    #[test]
    fn a_pod_behind_its_template_would_come_back_with_more_than_a_new_process() {
        let mut world = Example::three("2.7.2");
        world.voters_mut().pods[1].revision = "older".to_owned();
        let refusal = begun(&world).expect_err("a refusal");
        assert!(refusal.message.contains("prod-1"), "{refusal:?}");
    }

    #[test]
    fn what_the_operator_has_left_unfinished_comes_first() {
        let mut world = Example::three("2.7.2");
        let mut other = Example::under_way("2.6.2", crate::model::intent::Order::LeaderLast);
        world.cluster().status.upgrade = other.cluster().status.upgrade.take();
        let refusal = begun(&world).expect_err("a refusal");
        assert!(refusal.message.contains("is unfinished"), "{refusal:?}");
    }
}
