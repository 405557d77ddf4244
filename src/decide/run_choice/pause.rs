//! Decides whether a command may end a pause when no run is unfinished.

use crate::{
    decide::run_choice::{declared::downtime_flag, refusal::Refusal, upgrade_subcommand},
    model::{advice::command::Command, cluster::Cluster, run::pause::PauseRequest},
};

/// Returns the pause that `resume` ends if no upgrade is unfinished.
///
/// Only the user who requested the pause may end it. The pause must also stay while a client other
/// than the operator holds the operation lock, because that client relies on the pause. `by_name`
/// (`--end-pause`) overrides both rules.
///
/// # Errors
/// If another user requested the pause, or another operation holds the lock.
pub fn pause_to_end(
    cluster: &Cluster,
    user: &str,
    by_name: bool,
) -> Result<Option<PauseRequest>, Refusal> {
    let Some(request) = &cluster.pause_requested else {
        return Ok(None);
    };
    let command = |subcommand| Command::baoctl(subcommand, &cluster.reference);
    let anyway = |refusal: Refusal| {
        refusal.run(
            "To end the pause anyway",
            command("resume").arg("--end-pause"),
        )
    };
    if !request.is_for(user, by_name) {
        let refusal = Refusal::new(format!("the cluster was paused by {request}"));
        return Err(anyway(refusal.hint("Ask that user to end the pause")));
    }
    let lock = cluster.lock();
    match lock.filter(|lock| !lock.is_operators() && !by_name) {
        None => Ok(Some(request.clone())),
        Some(lock) => Err(anyway(
            Refusal::new(format!(
                "{} holds the operation lock for {}. If the pause ended, the operator would \
                 change the cluster at the same time",
                lock.holder, lock.operation
            ))
            .run(
                "Wait until that operation has finished. For details",
                command("status"),
            ),
        )),
    }
}

/// The command that upgrades to what the spec declares.
pub(crate) fn declared_upgrade(cluster: &Cluster) -> Command {
    let command = if cluster.operator_upgrade().is_some() || cluster.is_locked_for_upgrade() {
        Command::baoctl("resume", &cluster.reference).arg("--take-over")
    } else {
        Command::baoctl(upgrade_subcommand(cluster), &cluster.reference)
    };
    command.args(downtime_flag(cluster))
}
