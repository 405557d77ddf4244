//! Whether a run has a trial, and what that trial must show.

use super::{Preflight, audit, doubt, missing_flags::needs_consent, plugins, seal, without_raft};
use crate::{
    decide::{
        facts::{cure, leadership},
        safety::mounts,
        trial,
    },
    model::{
        check::{CheckId, finding::Finding},
        config::{
            change::Aspect,
            server_config::{SHAMIR, Server},
            setting::SealSecret,
        },
        names::PodName,
        server::node::NodeView,
        trial::{Assignment, Proof, Reason, TrialMode},
    },
};

/// Returns the run's trial, or why it has none.
pub(crate) fn assignment(
    preflight: &Preflight<'_>,
    proof: Proof,
) -> Result<Assignment, &'static str> {
    let run = preflight.run;
    let devices = audit::compare(preflight).unwrap_or_default();
    let observed = &preflight.survey.observed;
    let versions = &preflight.intent.versions;
    let may_recover = doubt::may_recover(preflight);
    let retries_seal = preflight.intent.is_unattended
        && !cure::lacking_secret(observed, preflight.survey.servers()).is_empty();
    let mode = match preflight.intent.trial_mode() {
        TrialMode::IfNeeded if may_recover && !run.accepts_doubt(CheckId::TrialServer) => {
            TrialMode::Forced
        }
        mode => mode,
    };
    let of_configuration = seal::is_migrated(preflight)
        .then_some(Reason::Irreversible)
        .or((!devices.new.is_empty()).then_some(Reason::NewAuditDevice))
        .or(preflight.has_changed_key().then_some(Reason::ChangedKey))
        .or(retries_seal.then_some(Reason::UnwatchedSeal))
        .or(changes_setting(preflight).then_some(Reason::ChangedSetting));
    let has_other_reason = of_configuration.is_some();
    let reason = trial::reason(mode, run, observed, versions, of_configuration)?;
    let is_of_version =
        matches!(reason, Reason::Irreversible | Reason::UnknownVersion) && !has_other_reason;
    if is_of_version
        && mode == TrialMode::IfNeeded
        && proof == Proof::None
        && serves_recorded_target(preflight)
    {
        return Err(
            "the unfinished run has passed its checks, and a server already runs its target",
        );
    }
    let mut required_devices = audit::must_be_tried(preflight, &devices);
    if proof != Proof::None {
        required_devices.clone_from(&devices.new);
    }

    if run.accepts_doubt(CheckId::ConfigAudit) {
        required_devices.clear();
    }
    Ok(Assignment {
        reason: if may_recover && reason == Reason::Requested {
            Reason::MayRecover
        } else {
            reason
        },
        has_spare: doubt::has_spare(preflight),
        version: Some(run.target.version.clone()),
        new_devices: devices.new,
        required_devices,
        leaves_shamir: seal::type_change(preflight).is_some_and(|it| it.0 == SHAMIR),
        tolerates_dead_mounts: mounts::is_waived(run),
        tolerates_untested: run.accepts_doubt(CheckId::ConfigUntested),
        proof,
        is_recovery: doubt::is_recovery(preflight),
    })
}

/// Whether the run continues with the target that it has started with, and a server is up with that.
fn serves_recorded_target(preflight: &Preflight<'_>) -> bool {
    let observed = &preflight.survey.observed;
    let target = &preflight.run.target;
    let serves = |it: &NodeView| it.is_unsealed() && it.version() == Some(&target.version);
    !preflight.run.lacks_checks
        && observed
            .recorded_run()
            .is_some_and(|it| it.target == *target)
        && observed.nodes.values().any(serves)
}

/// What the trial must show before the run stops a server. A run that lacks consent stops no server.
pub(crate) fn proof(preflight: &Preflight<'_>, findings: &[Finding]) -> Proof {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let lacks_consent = findings
        .iter()
        .any(|it| it.verdict.stops() && needs_consent(it));
    if lacks_consent || without_raft::storage(preflight).is_some() {
        return Proof::None;
    }
    // Even a recovery must not delete the last copy of the key.
    let is_unsealed = |pod: &PodName| observed.node(pod).is_some_and(NodeView::is_unsealed);
    if preflight.has_changed_key() && preflight.run.cures.iter().any(is_unsealed) {
        return Proof::Key;
    }
    if doubt::is_recovery(preflight) {
        return Proof::None;
    }
    if plugins::are_mounts_unread(preflight) {
        return Proof::Mounts;
    }
    if doubt::stops_needed_server(preflight) {
        // A container that restarts reads its variables again, so a crashing one holds no key in them.
        let may_hold_key = |it: &Server| {
            it.next.has_key_only_in_pod()
                || preflight.run.cures.is_empty() && it.next.seal_secret() == SealSecret::HiddenKey
        };
        // An empty server leads with any key of an external seal.
        let may_change_key = |it: &Server| {
            it.next.seal_secret() == SealSecret::Credential
                && it.running.as_ref().is_some_and(|old| {
                    !old.is_partial() && old.seal_settings != it.next.seal_settings
                })
        };
        let mut servers = preflight.survey.servers().iter();
        if preflight.has_changed_key() || servers.any(|it| may_hold_key(it) || may_change_key(it)) {
            return Proof::Key;
        }
        return Proof::Start;
    }
    if changes_setup_of_leader(preflight) {
        return Proof::Lead;
    }
    // Green starts before any voter stops.
    if run.kind().replaces_pods() && trial::has_untried_image(run, observed) {
        return Proof::Image;
    }
    Proof::None
}

/// Whether the change has a part that only a leader sets up, so that a standby shows nothing about it.
fn changes_setup_of_leader(preflight: &Preflight<'_>) -> bool {
    let leader = leadership::find_followed(&preflight.survey.observed);
    let of_leader = preflight
        .survey
        .replacements()
        .iter()
        .filter(|it| Some(&it.pod) == leader.as_ref());
    of_leader
        .flat_map(|it| &it.changes)
        .any(|it| it.aspect == Aspect::Leader)
        || audit::compare(preflight).is_some_and(|it| !it.new.is_empty())
}

/// Whether the change has a part that a trial can fail with, and that no earlier command has checked.
fn changes_setting(preflight: &Preflight<'_>) -> bool {
    let was_checked = preflight.resuming && !preflight.run.lacks_checks;
    let mut changes = preflight
        .survey
        .replacements()
        .iter()
        .flat_map(|it| &it.changes);
    preflight.intent.trial_mode() == TrialMode::IfNeeded
        && preflight.run.kind().has_user_template()
        && !was_checked
        && changes.any(|it| it.aspect.is_tried())
}

/// The finding before the trial has run. The checks themselves create nothing.
pub(crate) fn report_pending(assignment: &Result<Assignment, &str>) -> Finding {
    let message = match assignment {
        Ok(it) => format!("the trial is a step of the plan, because {}", it.reason),
        Err(why) => (*why).to_owned(),
    };
    Finding::skipped(CheckId::TrialServer, message)
}

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    report_pending(&assignment(preflight, Proof::None))
}
