//! The flags that a person need not pass, because the plan shows their effect before it is confirmed.

use crate::{
    commands::{connect::session::Session, files},
    model::check::{CheckId, finding::Finding, missing_flag::MissingFlag},
};

/// The flag that resolves this finding, if the confirmation can stand for it. `has_snapshot` is true
/// if the user has named a file.
pub(crate) fn covered_flag<T, C>(
    finding: &Finding,
    session: &Session<T, C>,
    has_snapshot: bool,
) -> Option<MissingFlag> {
    match (finding.id, finding.missing_flags.first()?) {
        (CheckId::BaoAutoUnseal, MissingFlag::WaitForUnseal) => Some(MissingFlag::WaitForUnseal),
        (CheckId::BackupSnapshot, MissingFlag::Snapshot(_)) if !has_snapshot => {
            default_snapshot(session)
        }
        _ => None,
    }
}

/// Returns `None` if this machine has no safe and lasting place for a snapshot.
pub(crate) fn default_snapshot<T, C>(session: &Session<T, C>) -> Option<MissingFlag> {
    // A pod's files disappear with it.
    if session.is_simulated || session.kubernetes.in_cluster {
        return None;
    }
    let directory = files::private_directory(&session.cluster.reference)?;
    Some(MissingFlag::Snapshot(directory.to_str()?.to_owned()))
}
