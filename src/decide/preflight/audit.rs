//! Whether the new servers can set up the cluster's audit devices. One that cannot does not lead
//! (`docs/facts/openbao.md` O50).

use std::collections::BTreeSet;

use super::{Preflight, config::for_gap, is_irreversible, print_policy};
use crate::{
    decide::{
        facts::{downtime, leadership},
        platform,
        trial::report,
    },
    model::{
        advice::command::Command,
        check::{CheckId, finding::Finding},
        config::audit_device::AuditDevice,
        version_data::Feature,
    },
};

/// Checks for audit formats that the target removes. A server without a working audit device cannot
/// become leader.
pub(super) fn removed_format(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionRemovedAudit;
    let from = &preflight.run.from;
    let to = &preflight.run.target.version;
    let removed = preflight
        .intent
        .versions
        .removed(Feature::AuditFormat, from, to);
    if removed.is_empty() {
        return Finding::pass(ID, "the target version removes no audit format");
    }
    let mut configured = preflight
        .survey
        .servers()
        .iter()
        .flat_map(|it| &it.next.audit_formats);
    if let Some(format) = configured.find(|it| removed.contains(&it.as_str())) {
        let message =
            format!("{to} does not include the audit format {format}, which an audit stanza uses");
        return Finding::fail(ID, message)
            .remedy("Replace that audit device with one that writes json");
    }
    Finding::warn(
        ID,
        format!(
            "{to} no longer includes these audit formats: {}",
            removed.join(", ")
        ),
    )
    .run(
        "Check the audit devices that were enabled through the API",
        Command::new("bao", "audit list -detailed"),
    )
}

/// How the audit stanzas of the new pods compare with the devices that the cluster has.
#[derive(Default)]
pub(super) struct Comparison {
    /// The paths of the devices that the cluster is known to lack.
    pub(super) new: BTreeSet<String>,
    /// What OpenBao would reject, or why that is unknown.
    obstacle: Option<Finding>,
}

/// Only a leader stores its stanzas, so only the leader's configuration shows what is stored.
pub(super) fn compare(preflight: &Preflight<'_>) -> Option<Comparison> {
    const ID: CheckId = CheckId::ConfigAudit;
    let leader = leadership::find_followed(&preflight.survey.observed)?;
    let server = preflight
        .survey
        .evidence
        .configuration
        .known()?
        .iter()
        .find(|it| it.pod == leader)?;
    let running = server.running.as_ref()?;
    let gap = if server.changed_since_start.is_empty() {
        None
    } else {
        running.gap.as_ref()
    };
    let declared = gap.is_none().then_some(&running.audit);
    let table = preflight.survey.audit_table.known();
    let mut comparison = Comparison::default();
    for device in &server.next.audit {
        let path = &device.path;
        let find =
            |all: Option<&Vec<AuditDevice>>| all?.iter().find(|it| it.path == *path).cloned();
        let obstacle = match (find(declared), find(table), gap) {
            (Some(old), ..) | (None, Some(old), Some(_))
                if !device.differences(&old).is_empty() =>
            {
                let settings = device.differences(&old).join(", ");
                let message = format!(
                    "audit device {path} changes its {settings}, which OpenBao rejects, so no new \
                     server could lead"
                );
                Finding::fail(ID, message).remedy(
                    "Restore that stanza. To change a device, declare it at another path instead",
                )
            }
            (None, Some(_), None) => {
                let message = format!(
                    "audit device {path} was created through the API, so OpenBao rejects a stanza \
                     at that path, and no new server could lead"
                );
                Finding::fail(ID, message).remedy(
                    "Declare the device at another path, and disable the old one afterwards",
                )
            }
            (None, stored, Some(gap))
                if stored
                    .as_ref()
                    .map_or(table.is_none(), |it| it.settings.is_none()) =>
            {
                let usual = Finding::warn(
                    ID,
                    format!(
                        "cannot verify that audit device {path} exists and stays the same: {gap}"
                    ),
                )
                .remedy("If this change adds or alters the device, apply that separately")
                .steps([print_policy()]);
                for_gap(preflight, gap, usual)
            }
            (None, None, _) => {
                comparison.new.insert(path.clone());
                continue;
            }
            _ => continue,
        };
        if comparison
            .obstacle
            .as_ref()
            .is_none_or(|it| !it.verdict.stops())
        {
            comparison.obstacle = Some(obstacle);
        }
    }
    Some(comparison)
}

/// The new devices that a leader would first create when the old version may no longer lead.
pub(super) fn must_be_tried(
    preflight: &Preflight<'_>,
    comparison: &Comparison,
) -> BTreeSet<String> {
    if !is_irreversible(preflight) {
        return BTreeSet::new();
    }
    comparison.new.clone()
}

pub(super) fn devices(preflight: &Preflight<'_>) -> Finding {
    platform::checks::check_unrendered(preflight, of_stanzas(preflight))
}

fn of_stanzas(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::ConfigAudit;
    let has_trial = preflight.has_trial();
    let Some(comparison) = compare(preflight) else {
        return Finding::skipped(ID, "there is no leader whose configuration is known");
    };
    let untried = must_be_tried(preflight, &comparison);
    let new = comparison.new.into_iter().collect::<Vec<_>>().join(", ");
    match comparison.obstacle {
        Some(obstacle) if obstacle.verdict.stops() => obstacle,
        _ if !untried.is_empty() && !has_trial => report::untried_devices(&untried),
        Some(obstacle) => obstacle,
        None if new.is_empty() => Finding::pass(ID, "no audit device is added or changed"),
        None if preflight.survey.audit_table.known().is_none()
            && downtime::is_unavoidable(preflight.run) =>
        {
            let message = format!(
                "audit device {new} is new, and the server cannot lead if a device at that path \
                 was created through the API"
            );
            Finding::warn(ID, message).run(
                "Check the existing devices",
                Command::new("bao", "audit list"),
            )
        }
        None if has_trial => Finding::pass(
            ID,
            format!("audit device {new} is new, so the trial creates it first"),
        ),
        None => Finding::warn(
            ID,
            format!("audit device {new} is new, and only a leader shows whether it works"),
        ),
    }
}
