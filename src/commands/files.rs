//! Where baoctl keeps confidential files that the user has not named.

use std::{
    env, fs,
    os::unix::fs::DirBuilderExt as _,
    path::{Path, PathBuf},
};

use rustix::fs::{Access, access};

use crate::model::names::ClusterRef;

pub(super) fn state_directory() -> Option<PathBuf> {
    let configured = env::var_os("XDG_STATE_HOME")
        .map(PathBuf::from)
        .filter(|it| it.is_absolute());
    Some(
        configured
            .or_else(|| Some(env::home_dir()?.join(".local/state")))?
            .join("baoctl"),
    )
}

pub(super) fn created(directory: PathBuf) -> Option<PathBuf> {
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

/// The default directory for confidential files, which is empty for the current one. Returns `None` if
/// there is no safe place. `owner` is the namespace or the fleet that the files belong to.
pub(super) fn directory(owner: &str) -> Option<PathBuf> {
    let is_usable = |it: &Path| !is_published(it) && access(it, Access::WRITE_OK).is_ok();
    if env::current_dir().is_ok_and(|it| is_usable(&it)) {
        return Some(PathBuf::new());
    }
    let state = state_directory()?;
    // Some users keep their home directory in Git.
    if is_published(&state) {
        fs::write(created(state.clone())?.join(".gitignore"), "*\n").ok()?;
    }
    Some(state.join(owner))
}

/// The absolute path of a cluster's default directory, which this creates.
pub(super) fn private_directory(cluster: &ClusterRef) -> Option<PathBuf> {
    let directory = created(directory(&cluster.namespace)?)?;
    Some(
        std::path::absolute(directory.join("."))
            .ok()?
            .components()
            .collect(),
    )
}

/// The default path of a confidential file, in a directory that exists.
pub(super) fn private(cluster: &ClusterRef, name: &str) -> Option<PathBuf> {
    Some(created(directory(&cluster.namespace)?)?.join(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_directory_of_a_chart_or_a_work_tree_is_published() {
        let root = env::temp_dir().join(format!("baoctl-files-{}", std::process::id()));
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
