//! Remembers each temporary token until it is revoked, so that a later command can remove those that
//! remain after a crash or a failed revocation.

use std::{
    fs::{self, File},
    io::{self, Write as _},
    path::PathBuf,
};

use crate::{
    bao::TemporaryToken,
    commands::files::{created, state_directory},
    model::names::is_name,
};

/// The temporary tokens of one cluster. Each is a file that is named after its policy, and that has its
/// accessor.
pub(super) struct Unrevoked(Option<PathBuf>);

impl Unrevoked {
    pub(super) fn of(uid: &str) -> Self {
        Self(
            state_directory()
                .filter(|_| is_name(uid))
                .map(|it| it.join(".unrevoked").join(uid)),
        )
    }

    /// No other command removes the token while the returned file is open.
    pub(super) fn add(&self, token: &TemporaryToken) -> Option<File> {
        let mut file = File::create(created(self.0.clone()?)?.join(&token.policy)).ok()?;
        file.lock().ok()?;
        file.write_all(token.accessor.as_bytes()).ok()?;
        Some(file)
    }

    /// The policy and the accessor of each token whose command has ended.
    pub(super) fn list_abandoned(&self) -> Vec<(String, String)> {
        let files = self.0.iter().flat_map(fs::read_dir).flatten().flatten();
        let tokens = files.filter_map(|it| {
            let file = File::open(it.path()).ok()?;
            file.try_lock_shared().ok()?;
            Some((
                it.file_name().into_string().ok()?,
                io::read_to_string(file).ok()?,
            ))
        });
        // A file is empty until its command has locked it.
        tokens
            .filter(|(policy, accessor)| {
                policy.starts_with("baoctl-") && is_name(policy) && !accessor.is_empty()
            })
            .collect()
    }

    pub(super) fn remove(&self, policy: &str) {
        if let Some(directory) = &self.0 {
            // A file that stays only repeats the request.
            let _ = fs::remove_file(directory.join(policy));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_token_of_a_command_that_has_ended_is_abandoned() {
        let directory =
            std::env::temp_dir().join(format!("baoctl-unrevoked-{}", std::process::id()));
        let unrevoked = Unrevoked(Some(directory.clone()));
        let token = TemporaryToken {
            token: "s.secret".into(),
            accessor: "abc".to_owned(),
            policy: "baoctl-1".to_owned(),
        };
        let running = unrevoked.add(&token).expect("a file");
        assert_eq!(unrevoked.list_abandoned(), []);
        // Closing is not enough here, because a process that another test forks can share the file.
        running.unlock().expect("unlocked");
        assert_eq!(unrevoked.list_abandoned(), [(token.policy, token.accessor)]);
        fs::remove_dir_all(directory).expect("removed");
    }
}
