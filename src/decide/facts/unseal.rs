//! Waiting for the people who hold the keys of a seal.

use std::time::Duration;

use crate::model::{command::Command, names::PodName, record::RunRecord, waiver::Waiver};

/// How long they are waited for at each pod, where a start is given no longer.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Whether a sealed node of this run is one that waits for people.
pub(crate) fn is_by_people(run: &RunRecord) -> bool {
    run.waivers.contains(&Waiver::WaitForUnseal)
}

/// The command that submits one unseal key.
pub(crate) fn command(pod: &PodName, namespace: Option<&str>) -> Command {
    let kubectl = Command::new(Command::KUBECTL, "").optional("-n", namespace);
    kubectl
        .words("exec -it")
        .arg(pod)
        .words("-- bao operator unseal")
}
