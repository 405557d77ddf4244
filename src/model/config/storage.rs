//! Which volume holds a path in a container.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A volume mount.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Mount {
    /// `mountPath`.
    pub path: String,
    /// `subPath`; empty for the root of the volume.
    pub sub_path: String,
    /// The mounted volume.
    pub backing: Backing,
}

/// The storage behind a volume mount.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Backing {
    /// The `PersistentVolumeClaim` of this name.
    Claim(String),
    /// This directory on the node. It outlives the pod, but is not available on another node.
    HostPath(String),
    /// Network storage that the pod references without a claim, with a description.
    External(String),
    /// Storage that is deleted with the pod, with a description.
    Ephemeral(String),
}

impl Backing {
    pub(crate) const fn is_persistent(&self) -> bool {
        !matches!(self, Self::Ephemeral(_))
    }
}

impl fmt::Display for Backing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Claim(name) => write!(f, "PersistentVolumeClaim {name}"),
            Self::HostPath(path) => write!(f, "hostPath {path}"),
            Self::External(what) | Self::Ephemeral(what) => f.write_str(what),
        }
    }
}

/// A directory on a volume.
#[derive(Debug, Clone)]
pub(crate) struct DataLocation {
    /// The path in the container.
    pub(crate) path: String,
    pub(crate) backing: Backing,
    /// The path from the root of the volume.
    pub(crate) directory: String,
}

impl DataLocation {
    /// Returns true if both locations are the same directory of the same volume, even if their
    /// mount paths differ.
    pub(crate) fn is_same_as(&self, other: &Self) -> bool {
        self.backing == other.backing && self.directory == other.directory
    }
}

impl fmt::Display for DataLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on {}", self.path, self.backing)?;
        if self.backing.is_persistent() && !self.directory.is_empty() {
            write!(f, " (directory {})", self.directory)?;
        }
        Ok(())
    }
}

/// The components of a path, with `.` and `..` resolved.
pub(crate) fn components(path: &str) -> Vec<&str> {
    let mut components = Vec::new();
    for component in path.split('/') {
        match component {
            "" | "." => {}
            ".." => drop(components.pop()),
            name => components.push(name),
        }
    }
    components
}

/// Returns the innermost mount that contains `path`, and the path relative to that mount's volume.
/// Each item of `mounts` is the value to return, the `mountPath` and the `subPath`.
pub(crate) fn innermost<'a, T>(
    path: &str,
    mounts: impl IntoIterator<Item = (T, &'a str, &'a str)>,
) -> Option<(T, String)> {
    let path = components(path);
    let containing = mounts.into_iter().filter_map(|(mount, at, sub_path)| {
        let rest = path.strip_prefix(components(at).as_slice())?;
        Some((mount, sub_path, rest))
    });
    let (mount, sub_path, rest) = containing.min_by_key(|(.., rest)| rest.len())?;
    Some((mount, [&components(sub_path), rest].concat().join("/")))
}

fn locate(path: &str, mounts: &[Mount]) -> DataLocation {
    let mounts = mounts
        .iter()
        .map(|mount| (&mount.backing, mount.path.as_str(), mount.sub_path.as_str()));
    let (backing, directory) = match innermost(path, mounts) {
        Some((backing, directory)) => (backing.clone(), directory),
        None => (
            Backing::Ephemeral("the container's filesystem".to_owned()),
            String::new(),
        ),
    };
    DataLocation {
        path: path.to_owned(),
        backing,
        directory,
    }
}

/// Returns the location of the Raft storage at `path`. If `path` is persistent but its subdirectory
/// `raft`, which holds the Raft log, is on an ephemeral mount, returns the location of that
/// subdirectory instead.
pub(crate) fn locate_raft(path: &str, mounts: &[Mount]) -> DataLocation {
    let data = locate(path, mounts);
    let log = locate(&format!("{path}/raft"), mounts);
    if data.backing.is_persistent() && !log.backing.is_persistent() {
        log
    } else {
        data
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mount(path: &str, sub_path: &str, backing: Backing) -> Mount {
        Mount {
            path: path.to_owned(),
            sub_path: sub_path.to_owned(),
            backing,
        }
    }

    fn claim(path: &str, sub_path: &str) -> Mount {
        mount(path, sub_path, Backing::Claim("data-0".to_owned()))
    }

    #[test]
    fn a_path_is_persistent_only_below_a_persistent_mount() {
        let scratch = |path| mount(path, "", Backing::Ephemeral("an emptyDir".to_owned()));
        let mounts = [
            scratch("/openbao"),
            claim("/openbao/data/", ""),
            scratch("/openbao/data/tmp"),
            scratch("/openbao/data/split/raft"),
        ];
        for (path, persistent) in [
            ("/openbao/data", true),
            ("/openbao//data/./raft/", true),
            ("/openbao/data2", false),
            ("/openbao/data/../other", false),
            ("/openbao/data/tmp/x", false),
            ("/openbao/data/split", false),
            ("/vault/data", false),
        ] {
            let found = locate_raft(path, &mounts);
            assert_eq!(found.backing.is_persistent(), persistent, "{path}");
        }
    }

    #[test]
    fn locations_are_compared_within_the_volume() {
        let before = locate_raft("/a/raft", &[claim("/a", "")]);
        assert!(before.is_same_as(&locate_raft("/b/raft", &[claim("/b", "")])));
        assert!(before.is_same_as(&locate_raft("/b", &[claim("/b", "raft")])));
        assert!(!before.is_same_as(&locate_raft("/a", &[claim("/a", "")])));
        assert!(!before.is_same_as(&locate_raft("/a/raft", &[claim("/a", "new")])));
        let other = mount("/a", "", Backing::Claim("audit-0".to_owned()));
        assert!(!before.is_same_as(&locate_raft("/a/raft", &[other])));
    }
}
