//! Where the guide keeps its files.

use std::{
    env, fs,
    os::unix::fs::DirBuilderExt as _,
    path::{Path, PathBuf},
};

use crate::{
    bao::TemporaryToken,
    model::names::{ClusterRef, is_name},
};

fn state_directory() -> Option<PathBuf> {
    let configured = env::var_os("XDG_STATE_HOME")
        .map(PathBuf::from)
        .filter(|it| it.is_absolute());
    Some(
        configured
            .or_else(|| Some(env::home_dir()?.join(".local/state")))?
            .join("baoctl"),
    )
}

fn created(directory: PathBuf) -> Option<PathBuf> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(&directory)
        .ok()?;
    Some(directory)
}

/// Helm stores every file of a chart in the release's Secret, and `git add` can commit any file.
fn is_published(directory: &Path) -> bool {
    directory
        .ancestors()
        .any(|it| it.join(".git").exists() || it.join("Chart.yaml").exists())
}

/// The default path of a file with confidential contents. Returns `None` if there is no safe place.
pub(super) fn private(cluster: &ClusterRef, name: &str) -> Option<PathBuf> {
    if env::current_dir().is_ok_and(|it| !is_published(&it)) {
        return Some(name.into());
    }
    Some(created(state_directory()?.join(&cluster.namespace))?.join(name))
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_directory_of_a_chart_or_a_work_tree_is_published() {
        let root = env::temp_dir().join(format!("baoctl-guide-files-{}", std::process::id()));
        let inner = created(root.join("values")).expect("a directory");
        // In a linked work tree, `.git` is a file.
        for marker in [".git", "Chart.yaml"] {
            assert_eq!(is_published(&inner), is_published(&env::temp_dir()));
            fs::write(root.join(marker), "").expect("a file");
            assert!(is_published(&inner), "{marker}");
            fs::remove_file(root.join(marker)).expect("removed");
        }
        fs::remove_dir_all(root).expect("removed");
    }
}
