//! Finds the version, the seal, the mounts and the entries of a skeleton in a snapshot's `state.bin`
//! (`docs/facts/openbao.md` O36).
//!
//! The file is a sequence of length-prefixed protobuf messages, each with a key and a value. Keys
//! are not encrypted.

use serde::Deserialize;

use super::wire::clean;
use crate::model::{
    repair::{Contents, SnapshotMember},
    version::Version,
};

/// The number of bytes to examine at the start of each entry. The version and seal entries are
/// shorter than this.
const HEAD: usize = 512;

/// The beginnings of the keys that a skeleton has, also within a namespace. It has no tokens, leases
/// or audit devices, and none of the data of any mount.
#[rustfmt::skip]
const SKELETON: &[&str] = &[
    "core/keyring", "core/root-key", "core/master", "core/shamir-kek", "core/hsm/", "core/seal-config",
    "core/recovery-config", "core/raft/tls", "core/index-header-hmac-key", "core/cluster/local/info",
    "core/versions/", "core/namespaces/", "core/mounts", "core/local-mounts", "core/auth",
    "core/local-auth", "core/plugin-catalog/", "sys/policy/",
];
/// The limit for a skeleton, which is held in memory.
const MOST_KEPT: usize = 64 << 20;

/// Scans `state.bin` in chunks of any size, and buffers only the start of the current entry.
#[derive(Default)]
pub(super) struct StateScan {
    head: Vec<u8>,
    /// The number of bytes left in the current entry. While it is zero, `head` collects the next
    /// entry's length prefix.
    left: u64,
    contents: Contents,
    /// The entries of the skeleton so far. `None` if none is wanted, or if it is too large.
    kept: Option<Vec<u8>>,
    /// Where the current entry starts in `kept`, unless it is known not to belong there.
    start: Option<usize>,
}

impl StateScan {
    pub(super) fn filtering() -> Self {
        Self {
            kept: Some(Vec::new()),
            ..Self::default()
        }
    }

    pub(super) fn kept(&self) -> Option<&[u8]> {
        self.kept.as_deref()
    }

    /// Adds a piece of the current entry to the skeleton, and takes it back if the key is not allowed.
    fn keep(&mut self, piece: &[u8]) {
        let (Some(kept), Some(start)) = (&mut self.kept, self.start) else {
            return;
        };
        kept.extend_from_slice(piece);
        if (self.left == 0 || self.head.len() == HEAD) && !is_in_skeleton(&self.head) {
            kept.truncate(start);
            self.start = None;
        } else if kept.len() > MOST_KEPT {
            self.kept = None;
        }
    }

    pub(super) fn push(&mut self, mut input: &[u8]) {
        self.contents.bytes += input.len() as u64;
        while let Some((&byte, rest)) = input.split_first() {
            if self.left == 0 {
                input = rest;
                self.head.push(byte);
                if byte < 0x80 || self.head.len() == 10 {
                    self.left = varint(&self.head).map_or(u64::MAX, |(length, _)| length);
                    if let Some(kept) = self.kept.as_mut()
                        && self.left > 0
                    {
                        self.start = Some(kept.len());
                        kept.extend_from_slice(&self.head);
                    }
                    self.head.clear();
                }
                continue;
            }
            let used = usize::try_from(self.left).map_or(input.len(), |it| it.min(input.len()));
            let kept = used.min(HEAD - self.head.len());
            self.head.extend_from_slice(&input[..kept]);
            self.left -= used as u64;
            self.keep(&input[..used]);
            input = &input[used..];
            if self.left == 0 {
                examine(&self.head, &mut self.contents);
                self.head.clear();
            }
        }
    }

    /// Adds the Raft configuration, which is in `meta.json`.
    pub(super) fn set_members(&mut self, members: Vec<SnapshotMember>) {
        self.contents.members = members;
    }

    pub(super) fn finish(self) -> Contents {
        self.contents
    }
}

fn is_in_skeleton(entry: &[u8]) -> bool {
    let key = field(entry, 1).and_then(|(key, _)| str::from_utf8(key).ok());
    let key = key.unwrap_or_default();
    let in_namespace = key
        .strip_prefix("namespaces/")
        .and_then(|it| it.split_once('/'));
    let key = in_namespace.map_or(key, |(_, key)| key);
    SKELETON.iter().any(|it| key.starts_with(it))
}

fn examine(entry: &[u8], contents: &mut Contents) -> Option<()> {
    #[derive(Deserialize)]
    struct SealConfig {
        r#type: String,
    }
    let (key, rest) = field(entry, 1)?;
    if key == b"core/seal-config" {
        let seal: SealConfig = serde_json::from_slice(field(rest, 2)?.0).ok()?;
        contents.seal = Some(clean(&seal.r#type));
    }
    let key = str::from_utf8(key).ok()?;
    contents.mounts.add_key(key);
    contents.has_key_backup |=
        ["core/unseal-keys-backup", "core/recovery-keys-backup"].contains(&key);
    let version: Version = key.strip_prefix("core/versions/")?.parse().ok()?;
    contents.version = contents.version.take().max(Some(version));
    Some(())
}

/// If the input starts with the length-delimited protobuf field `number`, returns its bytes and the
/// remaining input.
fn field(input: &[u8], number: u8) -> Option<(&[u8], &[u8])> {
    let (length, rest) = varint(input.strip_prefix(&[number << 3 | 2])?)?;
    rest.split_at_checked(length.try_into().ok()?)
}

fn varint(input: &[u8]) -> Option<(u64, &[u8])> {
    let last = input.iter().take(9).position(|byte| *byte < 0x80)?;
    let (bytes, rest) = input.split_at(last + 1);
    let add = |value: u64, byte: &u8| value << 7 | u64::from(byte & 0x7f);
    Some((bytes.iter().rev().fold(0, add), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn real_snapshots_name_their_version_seal_mounts_and_members() {
        for version in ["2.6.2", "2.7.2"] {
            let root = env!("CARGO_MANIFEST_DIR");
            let path = format!("{root}/tests/it/fixtures/openbao/{version}/snapshot-leader.snap");
            let file = std::fs::File::open(path).expect("a fixture");
            let (_, contents) = crate::bao::inspect(file).expect("a snapshot");
            assert_eq!(contents.version, version.parse().ok());
            assert_eq!(contents.seal.as_deref(), Some("static"));
            let system = contents.mounts.engines.len();
            assert!(
                system >= 3 && !contents.mounts.auth_methods.is_empty(),
                "{contents:?}"
            );
            assert!(
                contents.members.iter().any(|it| it.id == "openbao-0"),
                "{contents:?}"
            );
        }
    }

    #[test]
    fn the_newest_version_and_the_skeleton_are_found_with_any_chunk_size() {
        let entry = |key: &str, value: &[u8]| {
            let length = u8::try_from(key.len()).expect("a short key");
            let body = [&[0x0a, length], key.as_bytes(), value].concat();
            let prefix = [body.len() % 128 + 128, body.len() / 128];
            [
                prefix.map(|it| u8::try_from(it).expect("a byte")).to_vec(),
                body,
            ]
            .concat()
        };
        let state = [
            entry("core/versions/2.10.0", &[0xff; 700]),
            entry("core/versions/2.9.1", b""),
            entry("logical/x", &entry("core/versions/3.0.0", b"")),
            entry("namespaces/a/core/mounts/b", &[1; 900]),
            entry("namespaces/a/logical/b/core/mounts", &[1; 900]),
            entry("sys/expire/id/database/creds/a", b""),
            vec![0xff; 9],
        ];
        for size in [1, 7, 4096] {
            let mut scan = StateScan::filtering();
            state.concat().chunks(size).for_each(|it| scan.push(it));
            assert_eq!(
                scan.kept(),
                Some(&*[0, 1, 3].map(|it| &*state[it]).concat())
            );
            assert_eq!(scan.finish().version, Some(Version::new(2, 10, 0)));
        }
    }
}
