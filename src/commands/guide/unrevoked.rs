//! Remembers the temporary tokens that the guide could not revoke.

use std::{fs, path::PathBuf};

use crate::{
    bao::TemporaryToken,
    commands::files::{created, state_directory},
    model::names::is_name,
};

/// The temporary tokens of one cluster that could not be revoked. Each is a file that is named after its
/// policy, and that has its accessor.
pub(super) struct Unrevoked(Option<PathBuf>);

impl Unrevoked {
    pub(super) fn of(uid: &str) -> Self {
        Self(
            state_directory()
                .filter(|_| is_name(uid))
                .map(|it| it.join(".unrevoked").join(uid)),
        )
    }

    pub(super) fn add(&self, token: &TemporaryToken) -> bool {
        self.0
            .clone()
            .and_then(created)
            .is_some_and(|it| fs::write(it.join(&token.policy), &token.accessor).is_ok())
    }

    /// Pairs of a policy and an accessor.
    pub(super) fn all(&self) -> Vec<(String, String)> {
        let files = self.0.iter().flat_map(fs::read_dir).flatten().flatten();
        let tokens = files.filter_map(|it| {
            Some((
                it.file_name().into_string().ok()?,
                fs::read_to_string(it.path()).ok()?,
            ))
        });
        tokens
            .filter(|(policy, _)| policy.starts_with("baoctl-") && is_name(policy))
            .collect()
    }

    pub(super) fn remove(&self, policy: &str) {
        if let Some(directory) = &self.0 {
            // A file that stays only repeats the request.
            let _ = fs::remove_file(directory.join(policy));
        }
    }
}
