//! Reads from the servers' volumes which version has last led. This changes no file, and takes no lock.

use std::time::Duration;

use futures::future::join_all;

use crate::{
    decide::facts::storage_advice,
    model::{
        config::{server_config::Server, store::Store},
        kubernetes::workload::{ContainerState, Pod, Workload},
        names::PodName,
        observation::Observation,
        repair::{FileOperation, Scan, Volume},
        version::Version,
    },
    ports::{
        Clock, PortError, WriteMode,
        repair::{Deletion, HelperState, HelperTask, RepairKube},
        within,
    },
};

/// The server is down meanwhile.
const LIMIT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(500);
/// A scan sets no files aside.
const NO_DIRECTORY: &str = "unused";

/// Reads the volumes of the containers that run, which needs no pod.
pub(crate) async fn in_containers(
    kube: &impl RepairKube,
    clock: &impl Clock,
    observed: &Observation,
    servers: &[Server],
) -> Option<Version> {
    let runs = |pod: &Pod| {
        matches!(pod.container, ContainerState::Running { .. }) && !pod.has_silent_kubelet()
    };
    let reads = servers.iter().map(async |server| {
        observed.pod(&server.pod).filter(|it| runs(it))?;
        let volume = storage_advice::whole_volume(server)?;
        let scan = kube.run_in_server(&volume, NO_DIRECTORY, &FileOperation::Scan);
        version_in(within(clock, LIMIT, scan).await, &volume, server)
    });
    join_all(reads).await.into_iter().flatten().max()
}

/// Reads each volume with a helper pod. The caller holds the Lease.
pub(super) async fn with_helpers(
    kube: &impl RepairKube,
    clock: &impl Clock,
    set: &Workload,
    servers: &[&Server],
) -> Option<Version> {
    let reads = servers.iter().map(async |server| {
        let volume = &storage_advice::whole_volume(server)?;
        let task = HelperTask {
            statefulset: &set.name,
            volume,
            directory: NO_DIRECTORY,
            operation: &FileOperation::Scan,
            image: None,
            labels: &[],
            selinux_level: None,
        };
        let output = within(clock, LIMIT, Box::pin(scan(kube, clock, &task))).await;
        remove_helper(kube, clock, &server.pod).await;
        version_in(output, volume, server)
    });
    join_all(reads).await.into_iter().flatten().max()
}

/// Removes the finished helper pods that a killed command has left.
pub(crate) async fn remove_leftovers(kube: &impl RepairKube, clock: &impl Clock, set: &Workload) {
    join_all(set.pod_names().map(async |pod| {
        if let Ok(Some(HelperState::Succeeded(_) | HelperState::Failed(_))) =
            within(clock, LIMIT, kube.helper(&pod)).await
        {
            remove_helper(kube, clock, &pod).await;
        }
    }))
    .await;
}

async fn remove_helper(kube: &impl RepairKube, clock: &impl Clock, pod: &PodName) {
    if let Err(error) = within(clock, LIMIT, kube.delete_helper(pod, Deletion::Graceful)).await {
        tracing::warn!(%error, "could not delete pod {}", pod.helper());
    }
}

fn version_in(
    output: Result<String, PortError>,
    volume: &Volume,
    server: &Server,
) -> Option<Version> {
    let output = output
        .inspect_err(|error| tracing::info!(%error, "could not read the data's version"))
        .ok()?;
    let scan = Scan::parse(&output, &volume.path)?;
    let mut configs = [&server.next].into_iter().chain(&server.running);
    configs.find_map(|it| scan.find(&Store::of(it)?)?.version.clone())
}

async fn scan(
    kube: &impl RepairKube,
    clock: &impl Clock,
    task: &HelperTask<'_>,
) -> Result<String, PortError> {
    let pod = &task.volume.pod;
    while let Some(earlier) = kube.helper(pod).await? {
        if !matches!(earlier, HelperState::Running) {
            kube.delete_helper(pod, Deletion::Graceful).await?;
        }
        clock.sleep(POLL).await;
    }
    kube.start_helper(task, WriteMode::Real).await?;
    loop {
        clock.sleep(POLL).await;
        match kube.helper(pod).await? {
            Some(HelperState::Succeeded(output)) => return Ok(output),
            Some(HelperState::Failed(why)) => return Err(PortError::other(why)),
            Some(HelperState::Pending(_) | HelperState::Running) => {}
            None => return Err(PortError::NotFound(format!("pod {}", pod.helper()))),
        }
    }
}
