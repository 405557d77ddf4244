//! Whether a command also checks and applies a commit that arrives while it runs.

use super::policy::Policy;
use crate::model::{
    config::server_config::{Server, config_written_at},
    observation::Observation,
    run::{
        halt::{Halt, HaltReason},
        record::RunRecord,
    },
};

/// Whether the cluster has been neither recreated nor scaled since the run started.
pub(super) fn has_same_servers(run: &RunRecord, observed: &Observation) -> bool {
    observed.cluster.known().is_some_and(|it| {
        it.uid == run.target.cluster_uid && it.spec.replicas == run.target.replicas
    })
}

/// Whether the consent for `run` covers the present template. Only standing consent covers another image.
fn is_covered(policy: &Policy, run: &RunRecord, observed: &Observation) -> bool {
    let set = observed.user_template();
    has_same_servers(run, observed)
        && set.is_some_and(|it| policy.is_unattended() || run.target.is_image(it.image.as_deref()))
}

fn has_new_template(run: &RunRecord, observed: &Observation) -> bool {
    let set = observed.voters.known();
    set.is_some_and(|it| run.target.revision.as_ref() != Some(&it.update_revision))
}

/// Whether a new template has halted the run, so that the next one applies both changes.
pub(crate) fn follows_halt(
    policy: &Policy,
    halt: &Halt,
    run: &RunRecord,
    observed: &Observation,
) -> bool {
    halt.reason == HaltReason::TargetChanged
        && has_new_template(run, observed)
        && is_covered(policy, run, observed)
}

/// Whether a commit has arrived after the last pod of a finished run has stopped.
pub(crate) fn follows_run(
    policy: &Policy,
    run: &RunRecord,
    observed: &Observation,
    servers: &[Server],
) -> bool {
    is_covered(policy, run, observed)
        && (has_new_template(run, observed)
            || run.target.config_written_at != config_written_at(servers))
}
