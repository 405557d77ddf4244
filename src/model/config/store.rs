//! A storage backend that keeps its data in a directory.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::model::config::{server_config::ServerConfig, storage::components};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum StoreKind {
    File,
    PebbleDb,
    Raft,
}

impl StoreKind {
    /// The label of the `storage` stanza.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::File => "file",
            Self::PebbleDb => "pebbledb",
            Self::Raft => "raft",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        [Self::File, Self::PebbleDb, Self::Raft]
            .into_iter()
            .find(|it| it.name() == name)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Store {
    pub(crate) kind: StoreKind,
    /// The absolute, normalized path in the server's container.
    pub(crate) path: String,
}

impl Store {
    /// The directories in which `file` storage keeps secrets.
    pub(crate) const FILE_DIRECTORIES: [&str; 5] = ["auth", "core", "logical", "namespaces", "sys"];

    pub(crate) fn new(kind: StoreKind, path: &str) -> Self {
        Self {
            kind,
            path: format!("/{}", components(path).join("/")),
        }
    }

    pub(crate) fn of(config: &ServerConfig) -> Option<Self> {
        Some(Self::new(
            StoreKind::named(config.storage.as_deref()?)?,
            config.path.as_deref()?,
        ))
    }

    /// Whether the path needs no quoting in a configuration file or in a list of words.
    pub(crate) fn has_plain_path(&self) -> bool {
        self.path
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "/._-".contains(it))
    }

    pub(crate) fn contains(&self, path: &str) -> bool {
        components(path).starts_with(&components(&self.path))
    }

    /// The value of `--from` or `--storage`.
    pub(crate) fn argument(&self) -> String {
        format!("{}:{}", self.kind.name(), self.path)
    }

    pub(crate) fn stanza(&self) -> String {
        format!(
            "storage {:?} {{ path = {:?} }}",
            self.kind.name(),
            self.path
        )
    }
}

/// The relative path from one directory to another.
pub(crate) fn relative_path(from: &str, to: &str) -> String {
    let from = components(from);
    let to = components(to);
    let shared = to.iter().zip(&from).take_while(|(a, b)| a == b).count();
    [&["."][..], &vec![".."; from.len() - shared], &to[shared..]]
        .concat()
        .join("/")
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} storage in {}", self.kind.name(), self.path)
    }
}

impl FromStr for Store {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (kind, path) = text
            .split_once(':')
            .filter(|(_, path)| path.starts_with('/'))
            .ok_or("expected a type and an absolute path, such as file:/openbao/data")?;
        let store = Self::new(
            StoreKind::named(kind).ok_or("the type must be file, pebbledb or raft")?,
            path,
        );
        Some(store)
            .filter(Self::has_plain_path)
            .ok_or("the path may contain only letters, digits and /._-")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_normalized_and_compared_by_component() {
        let store: Store = "file:/data//old/.".parse().expect("a store");
        assert_eq!(store.argument(), "file:/data/old");
        assert!(store.contains("/data/old/raft") && !store.contains("/data/older"));
        assert_eq!(relative_path("/data/old/raft/", &store.path), "./..");
        assert_eq!(relative_path("/data/new/raft", &store.path), "./../../old");
    }

    #[test]
    fn invalid_arguments_are_rejected() {
        for text in [
            "",
            "file",
            "file:data",
            "consul:/data",
            "raft:/a b",
            "raft:/a\"}",
        ] {
            assert!(text.parse::<Store>().is_err(), "{text}");
        }
    }
}
