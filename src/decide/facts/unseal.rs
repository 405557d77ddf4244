//! Support for servers that are unsealed manually.

use std::time::Duration;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    check::waiver::Waiver,
    names::PodName,
    observation::Observation,
    run::record::RunRecord,
};

/// How long to wait for each pod to be unsealed, unless the start timeout is longer.
pub(crate) const TIMEOUT: Duration = Duration::from_mins(30);

/// Whether the run waits for manual unsealing (`--wait-for-unseal`).
pub(crate) fn is_manual(run: &RunRecord) -> bool {
    run.waives(&Waiver::WaitForUnseal)
}

/// The command that submits one unseal key.
pub(crate) fn command(pod: &PodName, namespace: Option<&str>) -> Command {
    let kubectl = Command::new(Command::KUBECTL, "").optional("-n", namespace);
    kubectl
        .words("exec -it")
        .arg(pod)
        .words("-- bao operator unseal")
}

/// The commands that unseal the servers which wait for keys.
pub(crate) fn steps(observed: &Observation, namespace: &str) -> Vec<NextStep> {
    let waiting = observed.nodes.iter().filter(|(_, node)| {
        let health = node.health.known();
        health.is_some_and(|it| it.initialized && it.sealed && it.keys.is_some())
    });
    let step = |(pod, _)| {
        let description = format!("To unseal {pod}, run this once for each key");
        NextStep::run(description, command(pod, Some(namespace)))
    };
    waiting.map(step).collect()
}
