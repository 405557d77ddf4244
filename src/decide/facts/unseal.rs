//! Support for servers that are unsealed manually.

use std::time::Duration;

use crate::model::{command::Command, names::PodName, record::RunRecord, waiver::Waiver};

/// How long to wait for each pod to be unsealed, unless the start timeout is longer.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Whether the run waits for manual unsealing (`--wait-for-unseal`).
pub(crate) fn is_manual(run: &RunRecord) -> bool {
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
