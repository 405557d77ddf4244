//! When a cluster that has nothing to apply gets a trial.

use std::time::Duration;

use crate::{
    decide::facts::storage_type,
    model::{
        config::{server_config::Server, setting::SealSecret},
        observation::Observation,
        trial::{Proof, Reason},
    },
};

/// A trial downloads a snapshot and starts a pod, which is too much for every run of a timer.
const HOUR: Duration = Duration::from_secs(3600);
const DAY: Duration = Duration::from_hours(24);

/// The secret that a trial can check. That needs a snapshot.
pub(crate) fn secret(observed: &Observation, servers: &[Server]) -> SealSecret {
    match servers.first().map(|it| it.next.seal_secret()) {
        _ if storage_type::other_than_raft(observed).is_some() => SealSecret::Declared,
        // The operator keeps its key in an immutable Secret.
        Some(SealSecret::WatchedKey) if !observed.has_user_template() => SealSecret::Declared,
        secret => secret.unwrap_or(SealSecret::Declared),
    }
}

pub(crate) fn can_change(secret: SealSecret) -> bool {
    secret != SealSecret::Declared
}

/// Why trials are needed, and how long each stays valid. A run that `follows_commit` precedes the kubelet's
/// update of a file, and no other run follows it.
pub(crate) const fn schedule(
    secret: SealSecret,
    proof: Proof,
    follows_commit: bool,
) -> Option<(Reason, Duration)> {
    match (secret, proof) {
        (SealSecret::HiddenKey | SealSecret::Credential | SealSecret::WatchedKey, _)
            if follows_commit =>
        {
            Some((Reason::UnwatchedSeal, Duration::ZERO))
        }
        (SealSecret::HiddenKey | SealSecret::Credential, _) => Some((Reason::UnwatchedSeal, HOUR)),
        (_, Proof::None) => None,
        _ => Some((Reason::NextChange, DAY)),
    }
}
