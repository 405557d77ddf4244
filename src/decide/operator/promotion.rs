//! Whether the promotion of green has started, which decides how an upgrade is undone.

use crate::{
    decide::run_choice::new_run::Beginning,
    model::{
        blue_green::{blue_green_run::BlueGreenRun, status::BlueGreenPhase},
        fact::Fact,
    },
};

/// Whether the stored phase shows that green's promotion has started.
pub(crate) fn is_promoting(beginning: &Beginning<'_>) -> bool {
    let status = beginning.cluster.blue_green();
    let phase = status.and_then(|status| status.phase.as_ref());
    phase.is_some_and(|phase| {
        !matches!(
            phase,
            BlueGreenPhase::Idle
                | BlueGreenPhase::DeployingGreen
                | BlueGreenPhase::JoiningMesh
                | BlueGreenPhase::Syncing
        )
    })
}

/// Whether green may have a voter: the Raft configuration shows one, or promotion has started. If
/// the configuration is unknown, the phase alone decides.
pub(crate) fn has_votes(beginning: &Beginning<'_>, colours: &BlueGreenRun) -> bool {
    let begun = is_promoting(beginning);
    let prefix = format!(
        "{}-",
        colours.green.statefulset(&beginning.cluster.reference.name)
    );
    let votes = match &beginning.observed.membership {
        Fact::Known(membership) => membership.voters().any(|peer| peer.id.starts_with(&prefix)),
        Fact::Unknown(_) => begun,
    };
    votes || begun
}
