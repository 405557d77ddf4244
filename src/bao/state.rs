//! Finds the version and the seal in a snapshot's `state.bin` (`docs/facts/openbao.md` O36).
//!
//! The file is a sequence of length-prefixed protobuf messages, each with a key and a value. Keys
//! are not encrypted.

use serde::Deserialize;

use super::wire::clean;
use crate::model::{repair::Contents, version::Version};

/// The number of bytes to examine at the start of each entry. The version and seal entries are
/// shorter than this.
const HEAD: usize = 512;

/// Scans `state.bin` in chunks of any size, and buffers only the start of the current entry.
#[derive(Default)]
pub(super) struct StateScan {
    head: Vec<u8>,
    /// The number of bytes left in the current entry. While it is zero, `head` collects the next
    /// entry's length prefix.
    left: u64,
    contents: Contents,
}

impl StateScan {
    pub(super) fn push(&mut self, mut input: &[u8]) {
        self.contents.bytes += input.len() as u64;
        while let Some((&byte, rest)) = input.split_first() {
            if self.left == 0 {
                input = rest;
                self.head.push(byte);
                if byte < 0x80 || self.head.len() == 10 {
                    self.left = varint(&self.head).map_or(u64::MAX, |(length, _)| length);
                    self.head.clear();
                }
                continue;
            }
            let used = usize::try_from(self.left).map_or(input.len(), |it| it.min(input.len()));
            let kept = used.min(HEAD - self.head.len());
            self.head.extend_from_slice(&input[..kept]);
            input = &input[used..];
            self.left -= used as u64;
            if self.left == 0 {
                examine(&self.head, &mut self.contents);
                self.head.clear();
            }
        }
    }

    pub(super) fn finish(self) -> Contents {
        self.contents
    }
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
    let version = str::from_utf8(key.strip_prefix(b"core/versions/")?).ok()?;
    let version: Version = version.parse().ok()?;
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
    fn real_snapshots_name_their_version_and_seal() {
        for version in ["2.6.2", "2.7.2"] {
            let root = env!("CARGO_MANIFEST_DIR");
            let path = format!("{root}/tests/it/fixtures/openbao/{version}/snapshot-leader.snap");
            let file = std::fs::File::open(path).expect("a fixture");
            let (_, contents) = crate::bao::inspect(file).expect("a snapshot");
            assert_eq!(contents.version, version.parse().ok());
            assert_eq!(contents.seal.as_deref(), Some("static"));
        }
    }

    #[test]
    fn the_newest_version_is_found_with_any_chunk_size() {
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
            vec![0xff; 30],
        ];
        for size in [1, 7, 4096] {
            let mut scan = StateScan::default();
            state.concat().chunks(size).for_each(|it| scan.push(it));
            assert_eq!(scan.finish().version, Some(Version::new(2, 10, 0)));
        }
    }
}
