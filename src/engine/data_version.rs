//! Reads from a server's volume which version has last led. No object shows that if its pod never served.

use std::time::Duration;

use crate::{
    decide::facts::storage_advice,
    model::{
        repair::{FileOperation, Scan},
        server_config::Server,
        store::Store,
        version::Version,
        workload::Workload,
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

/// Changes no file. If this is killed, the next call removes its helper pod.
pub(crate) async fn read(
    kube: &impl RepairKube,
    clock: &impl Clock,
    set: &Workload,
    server: &Server,
) -> Option<Version> {
    let (volume, pod) = (&storage_advice::whole_volume(server)?, &server.pod);
    let task = HelperTask {
        statefulset: &set.name,
        volume,
        directory: "unused",
        operation: &FileOperation::Scan,
        image: None,
        labels: &[],
        selinux_level: None,
    };
    let scanned = within(clock, LIMIT, Box::pin(scan(kube, clock, &task))).await;
    if let Err(error) = within(clock, LIMIT, kube.delete_helper(pod, Deletion::Graceful)).await {
        tracing::warn!(%error, "could not delete pod {}", pod.helper());
    }
    let output = scanned
        .inspect_err(|error| tracing::warn!(%error, "could not read the data's version"))
        .ok()?;
    Scan::parse(&output, &volume.path)?
        .find(&Store::of(&server.next)?)?
        .version
        .clone()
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
            Some(HelperState::Failed(why)) => return Err(PortError::Other(why)),
            Some(HelperState::Pending(_) | HelperState::Running) => {}
            None => return Err(PortError::NotFound(format!("pod {}", pod.helper()))),
        }
    }
}
