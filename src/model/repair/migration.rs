//! What a migration to Raft finds on a volume, and what it records about the old storage.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::model::{
    store::{Store, StoreKind},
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
    /// The newest version that has used the data. Only `file` storage reveals it.
    pub(crate) version: Option<Version>,
    /// Whether `file` storage has OpenBao namespaces.
    pub(crate) has_namespaces: bool,
    /// Whether `file` storage has a custom issuer for identity tokens.
    pub(crate) has_issuer: bool,
}

impl Scan {
    /// Parses the script's output for the directory `root`. Rejects output that was truncated.
    pub(crate) fn parse(output: &str, root: &str) -> Option<Self> {
        let mut parts = output.strip_suffix(";end")?.split(';');
        let free_kib = parts.next()?.parse().ok()?;
        let stores = parts.map(|part| {
            let mut words = part.split(' ');
            Some(FoundStore {
                store: Store::new(
                    StoreKind::named(words.next()?)?,
                    &format!("{root}/{}", words.next()?),
                ),
                used_kib: words.next()?.parse().ok()?,
                version: words.next().and_then(|it| it.parse().ok()),
                has_namespaces: words.clone().any(|it| it == "namespaces"),
                has_issuer: words.any(|it| it == "issuer"),
            })
        });
        Some(Self {
            free_kib,
            stores: stores.collect::<Option<_>>()?,
        })
    }
}
