//! What a migration to Raft finds on a volume, and what it records about the old storage.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    config::store::{Store, StoreKind},
    version::Version,
};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Migration {
    pub(crate) source: Store,
    /// The image tag of the version that last used the source, if that is known.
    pub(crate) tag: Option<String>,
    pub(crate) mounts: Mounts,
    /// Whether the source was found to have changed after the copy.
    pub(crate) is_outdated: bool,
    /// Whether a cancellation has left the source locked, because Raft can have newer writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) stays_locked: bool,
}

/// A store, and what is needed to lock it or the others on its volume.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MountedStore {
    pub(crate) store: Store,
    /// Where the server's container has the volume.
    pub(crate) mount: String,
    /// The time that a server reports when it exits on a lock.
    pub(crate) since: Timestamp,
}

/// The paths of a server's secrets engines and auth methods.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Mounts {
    /// Those of the root namespace. `None` if no token could list them.
    pub(crate) listed: Option<BTreeSet<String>>,
    /// Those that did not load, in any namespace. `None` if the log does not show the server's start.
    pub(crate) failed: Option<BTreeSet<String>>,
}

impl Mounts {
    /// Keeps as many of the listed mounts as safely fit into the record's annotation.
    pub(crate) fn bounded(self) -> Self {
        Self {
            listed: self.listed.map(|it| it.into_iter().take(500).collect()),
            ..self
        }
    }
}

/// The result of `FileOperation::Scan`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Scan {
    pub(crate) free_kib: u64,
    /// The stores that have been initialized.
    pub(crate) stores: Vec<FoundStore>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FoundStore {
    pub(crate) store: Store,
    pub(crate) used_kib: u64,
    /// The newest version that has used the data. `pebbledb` does not reveal it.
    pub(crate) version: Option<Version>,
    /// Whether `file` storage has OpenBao namespaces.
    pub(crate) has_namespaces: bool,
    /// Whether `file` storage has a custom issuer for identity tokens.
    pub(crate) has_issuer: bool,
    pub(crate) is_locked: bool,
    /// When a server last changed the files.
    pub(crate) written: Option<Timestamp>,
    /// When baoctl last made this the current store, by a migration to it or with `--use`.
    pub(crate) chosen: Option<Timestamp>,
}

impl Scan {
    pub(crate) fn find(&self, store: &Store) -> Option<&FoundStore> {
        self.stores.iter().find(|it| it.store == *store)
    }

    /// The store that baoctl chose last. The newest write proves nothing, because a server can have
    /// started on outdated files.
    pub(crate) fn current(&self) -> Option<&FoundStore> {
        let chosen = self.stores.iter().filter(|it| it.chosen.is_some());
        chosen.max_by_key(|it| it.chosen).filter(|it| !it.is_locked)
    }

    /// Parses the script's output for the directory `root`. Rejects output that was truncated.
    pub(crate) fn parse(output: &str, root: &str) -> Option<Self> {
        let mut parts = output.strip_suffix(";end")?.split(';');
        let free_kib = parts.next()?.parse().ok()?;
        let stores = parts.map(|part| {
            let mut words = part.split(' ');
            // A version can precede these.
            let features = || part.split(' ').skip(3);
            let time = |key| {
                let seconds = features().find_map(|it| it.strip_prefix(key))?;
                Timestamp::from_second(seconds.parse().ok()?).ok()
            };
            Some(FoundStore {
                store: Store::new(
                    StoreKind::named(words.next()?)?,
                    &format!("{root}/{}", words.next()?),
                ),
                used_kib: words.next()?.parse().ok()?,
                version: words.next().and_then(|it| it.parse().ok()),
                has_namespaces: features().any(|it| it == "namespaces"),
                has_issuer: features().any(|it| it == "issuer"),
                is_locked: features().any(|it| it == "locked"),
                written: time("written="),
                chosen: time("chosen="),
            })
        });
        Some(Self {
            free_kib,
            stores: stores.collect::<Option<_>>()?,
        })
    }
}
