//! The containers of a pod that should keep running, and how they last exited.

use k8s_openapi::api::core::v1::{Container, Pod};

use super::liveness;
use crate::{
    k8s::{client::errors::clean, names::CONTAINER},
    model::kubernetes::workload::LastExit,
};

/// The server and its sidecars.
pub(super) fn long_running(pod: &Pod) -> impl Iterator<Item = &Container> {
    pod.spec.iter().flat_map(|spec| {
        let init = spec.init_containers.iter().flatten();
        let sidecars = init.filter(|it| it.restart_policy.as_deref() == Some("Always"));
        spec.containers.iter().chain(sidecars)
    })
}

/// The termination message of a server that a repair has stopped.
pub(in crate::k8s) const STOPPED_BY_REPAIR: &str = "stopped by a repair of baoctl";

/// Returns `None` if a repair has stopped the container, because that exit will not repeat.
pub(super) fn last_exit(container: &Container, pod: &Pod) -> Option<LastExit> {
    let status = pod.status.as_ref()?;
    let all = [&status.container_statuses, &status.init_container_statuses];
    let status = all
        .into_iter()
        .flatten()
        .flatten()
        .find(|it| it.name == container.name)?;
    let mut latest = [&status.state, &status.last_state].into_iter().flatten();
    let ended = latest.find_map(|it| it.terminated.as_ref())?;
    if ended.message.as_deref().map(str::trim) == Some(STOPPED_BY_REPAIR) {
        return None;
    }
    let running = status.state.as_ref().and_then(|it| it.running.as_ref());
    Some(LastExit {
        container: clean(&container.name),
        is_server: container.name == CONTAINER,
        // The kubelet counts a restart only once the container runs again.
        count: status.restart_count.unsigned_abs() + u32::from(running.is_none()),
        code: ended.exit_code,
        is_out_of_memory: ended.reason.as_deref() == Some("OOMKilled"),
        started: ended.started_at.as_ref()?.0,
        ended: ended.finished_at.as_ref()?.0,
        running_since: running.and_then(|it| Some(it.started_at.as_ref()?.0)),
        probe: liveness::describe(container),
    })
}
