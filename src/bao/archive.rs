//! Verifies that a file is a complete Raft snapshot, without a server.
//!
//! If the server aborts a download, the response still ends without an error. Only the content
//! shows whether the snapshot is complete (`docs/facts/openbao.md` O27). `SHA256SUMS.sealed` is not
//! verified, because it is encrypted and only the server has the key.

use std::{
    collections::BTreeMap,
    fmt,
    io::{self, Read, Write},
};

use flate2::write::GzDecoder;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use tar::{EntryType, Header, PaxExtensions};

use crate::{
    bao::{
        state::StateScan,
        wire::{clean, parse},
    },
    model::repair::{Contents, SnapshotMember},
};

/// Why a file is not a valid snapshot.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The file could not be read.
    #[error("cannot read the file: {0}")]
    File(#[source] io::Error),
    /// The gzip stream is broken or ends early.
    #[error("the gzip stream is corrupt or truncated: {0}")]
    Gzip(String),
    /// Data follows the end of the archive.
    #[error("the archive has trailing data")]
    Trailing,
    /// The tar ends without its end marker.
    #[error("the tar archive has no end marker")]
    NoEnd,
    /// A tar header is broken.
    #[error("a tar header is invalid: {0}")]
    Header(String),
    /// The archive has an entry that a snapshot never contains.
    #[error("the archive contains the unexpected entry {0:?}")]
    Unexpected(String),
    /// The archive contains the same file twice.
    #[error("the archive contains {0} twice")]
    Repeated(Member),
    /// A required file is missing from the archive.
    #[error("the archive does not contain {0}")]
    Missing(Member),
    /// A file in the archive exceeds the size limit.
    #[error("{} is too large ({size} bytes)", member.map_or("an extended header", Member::name))]
    TooLong {
        /// The member, or `None` for a tar extended header.
        member: Option<Member>,
        /// Its size in bytes.
        size: u64,
    },
    /// `meta.json` cannot be read.
    #[error("cannot parse meta.json: {0}")]
    Meta(String),
    /// `SHA256SUMS` cannot be read.
    #[error("SHA256SUMS does not list exactly meta.json and state.bin")]
    Sums,
    /// A member's checksum does not match `SHA256SUMS`.
    #[error("the checksum of {0} does not match SHA256SUMS")]
    Digest(Member),
    /// The size of `state.bin` differs from the size in `meta.json`.
    #[error("state.bin has {found} bytes, but meta.json specifies {expected}")]
    Size {
        /// The size in `meta.json`, in bytes.
        expected: u64,
        /// The actual size, in bytes.
        found: u64,
    },
}

/// The properties of a snapshot that passed verification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verified {
    /// The last Raft index in the snapshot.
    pub index: u64,
    /// The term of that index.
    pub term: u64,
    /// The file's size.
    pub bytes: u64,
    /// SHA-256 of the whole file, hex.
    pub sha256: String,
}

/// Verifies a snapshot chunk by chunk, without holding it in memory.
pub struct Verifier {
    gzip: GzDecoder<Members>,
    whole: Sha256,
    bytes: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Meta {
    index: u64,
    term: u64,
    size: u64,
    /// A snapshot is complete without a usable list of members.
    #[serde(default)]
    configuration: serde_json::Value,
}

impl Meta {
    fn members(&self) -> Vec<SnapshotMember> {
        let servers = self.configuration["Servers"]
            .as_array()
            .into_iter()
            .flatten();
        let members = servers.filter_map(|server| {
            Some(SnapshotMember {
                id: clean(server["ID"].as_str()?),
                address: clean(server["Address"].as_str()?),
            })
        });
        members.collect()
    }
}

impl Default for Verifier {
    fn default() -> Self {
        Self::new()
    }
}

impl Verifier {
    /// Creates a verifier that has no input yet.
    #[must_use]
    pub fn new() -> Self {
        Self::scanning(StateScan::default())
    }

    /// A verifier that also keeps the entries of a skeleton.
    pub(super) fn filtering() -> Self {
        Self::scanning(StateScan::filtering())
    }

    fn scanning(scan: StateScan) -> Self {
        Self {
            gzip: GzDecoder::new(Members::new(scan)),
            whole: Sha256::new(),
            bytes: 0,
        }
    }

    /// Processes a whole file.
    pub(super) fn read(mut self, mut file: impl Read) -> Result<Self, ArchiveError> {
        let mut piece = vec![0; 64 << 10];
        loop {
            match file.read(&mut piece) {
                Ok(0) => return Ok(self),
                Ok(length) => self.push(&piece[..length])?,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(ArchiveError::File(error)),
            }
        }
    }

    /// Processes the next chunk of the file.
    ///
    /// # Errors
    ///
    /// Fails if the input so far is not the start of a valid snapshot.
    pub fn push(&mut self, mut piece: &[u8]) -> Result<(), ArchiveError> {
        self.whole.update(piece);
        self.bytes += piece.len() as u64;
        while !piece.is_empty() {
            match self.gzip.write(piece) {
                // The decoder accepts no input after the gzip trailer.
                Ok(0) => return Err(ArchiveError::Trailing),
                Ok(used) => piece = &piece[used..],
                Err(error) => return Err(self.failure(&error)),
            }
        }
        Ok(())
    }

    /// Completes the verification after the last chunk.
    ///
    /// # Errors
    ///
    /// Fails if the snapshot is incomplete or corrupt.
    pub fn finish(self) -> Result<Verified, ArchiveError> {
        self.finish_with_scan().map(|(verified, _)| verified)
    }

    pub(super) fn finish_with_scan(mut self) -> Result<(Verified, StateScan), ArchiveError> {
        if let Err(error) = self.gzip.try_finish() {
            return Err(self.failure(&error));
        }
        let (members, mut scan) = match self.gzip.finish() {
            Ok(members) => members.finish()?,
            Err(error) => return Err(ArchiveError::Gzip(clean(&error.to_string()))),
        };
        let member = |member| members.get(&member).ok_or(ArchiveError::Missing(member));
        let [meta, state, sums] = [
            member(Member::Meta)?,
            member(Member::State)?,
            member(Member::Sums)?,
        ];
        member(Member::SealedSums)?;
        for (of, listed) in listed(&sums.text).ok_or(ArchiveError::Sums)? {
            if member(of)?.digest != listed {
                return Err(ArchiveError::Digest(of));
            }
        }
        let meta = read_meta(meta)?;
        scan.set_members(meta.members());
        let Meta {
            index, term, size, ..
        } = meta;
        if state.size != size {
            return Err(ArchiveError::Size {
                expected: size,
                found: state.size,
            });
        }
        let verified = Verified {
            index,
            term,
            bytes: self.bytes,
            sha256: hex::encode(self.whole.finalize()),
        };
        Ok((verified, scan))
    }

    fn failure(&mut self, error: &io::Error) -> ArchiveError {
        self.gzip
            .get_mut()
            .failure()
            .unwrap_or_else(|| ArchiveError::Gzip(clean(&error.to_string())))
    }
}

/// Verifies a snapshot from a reader, chunk by chunk.
///
/// # Errors
///
/// Fails if the snapshot is incomplete or corrupt, or cannot be read.
pub fn verify(file: impl Read) -> Result<Verified, ArchiveError> {
    inspect(file).map(|(verified, _)| verified)
}

/// Like [`verify`], and also returns what the unencrypted parts of the snapshot reveal.
pub(crate) fn inspect(file: impl Read) -> Result<(Verified, Contents), ArchiveError> {
    let (verified, scan) = Verifier::new().read(file)?.finish_with_scan()?;
    Ok((verified, scan.finish()))
}

fn read_meta(meta: &Content) -> Result<Meta, ArchiveError> {
    parse(&meta.text).map_err(ArchiveError::Meta)
}

/// Parses the two lines of `SHA256SUMS`, in any order. Returns `None` unless it lists exactly
/// `meta.json` and `state.bin`.
fn listed(sums: &[u8]) -> Option<[(Member, &str); 2]> {
    let mut lines = std::str::from_utf8(sums)
        .ok()?
        .strip_suffix('\n')?
        .split('\n');
    let mut line = || {
        let (digest, name) = lines.next()?.split_once("  ")?;
        let member = [Member::Meta, Member::State]
            .into_iter()
            .find(|member| member.name() == name)?;
        let is_digest = digest.len() == 64
            && digest
                .bytes()
                .all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        is_digest.then_some((member, digest))
    };
    let both = [line()?, line()?];
    (both[0].0 != both[1].0 && lines.next().is_none()).then_some(both)
}

const BLOCK: usize = 512;

/// Every entry except `state.bin` must have fewer bytes than this (`docs/facts/openbao.md` O27).
const SMALL: u64 = 8192;

/// A file in a snapshot archive. A snapshot has each of these exactly once, and no others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Member {
    /// `meta.json`: the snapshot's index, term and size.
    Meta,
    /// `state.bin`: the state, encrypted.
    State,
    /// `SHA256SUMS`: the digests of `meta.json` and `state.bin`.
    Sums,
    /// `SHA256SUMS.sealed`: the same digests, encrypted with the server's key.
    SealedSums,
}

impl Member {
    /// All members.
    pub const ALL: [Self; 4] = [Self::Meta, Self::State, Self::Sums, Self::SealedSums];

    /// Its name in the archive.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Meta => "meta.json",
            Self::State => "state.bin",
            Self::Sums => "SHA256SUMS",
            Self::SealedSums => "SHA256SUMS.sealed",
        }
    }
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// What is kept of a member after it has been read.
struct Content {
    /// The size in bytes.
    size: u64,
    /// Its SHA-256, hex.
    digest: String,
    /// The member's bytes. Empty for `state.bin`.
    text: Vec<u8>,
}

/// An incremental tar parser that accepts chunks of any size.
struct Members {
    state: State,
    /// The size of the next member, from a PAX header. A plain header cannot hold a size above 8
    /// GiB.
    next_size: Option<u64>,
    done: BTreeMap<Member, Content>,
    scan: StateScan,
    failure: Option<ArchiveError>,
}

enum State {
    /// Collecting a header.
    Header(Vec<u8>),
    /// In an entry's content.
    Content(Box<Entry>),
    /// In the padding after an entry, with this many bytes left.
    Padding(usize),
    /// In the second of the two zero blocks that end a tar, with this many bytes left.
    Ending(usize),
    /// After the end.
    Ended,
}

struct Entry {
    /// `None` for a PAX header.
    member: Option<Member>,
    size: u64,
    left: u64,
    digest: Sha256,
    text: Vec<u8>,
}

impl Members {
    const fn new(scan: StateScan) -> Self {
        Self {
            scan,
            state: State::Header(Vec::new()),
            next_size: None,
            done: BTreeMap::new(),
            failure: None,
        }
    }

    /// Takes the error that caused the last write to fail.
    const fn failure(&mut self) -> Option<ArchiveError> {
        self.failure.take()
    }

    /// Returns the members, or an error if the tar had no end marker.
    fn finish(self) -> Result<(BTreeMap<Member, Content>, StateScan), ArchiveError> {
        match self.state {
            State::Ended => Ok((self.done, self.scan)),
            _ => Err(ArchiveError::NoEnd),
        }
    }

    fn feed(&mut self, mut input: &[u8]) -> Result<(), ArchiveError> {
        while !input.is_empty() {
            let used = match &mut self.state {
                State::Header(block) => {
                    let used = input.len().min(BLOCK - block.len());
                    block.extend_from_slice(&input[..used]);
                    if block.len() == BLOCK {
                        let block = std::mem::take(block);
                        self.state = self.begin(&block)?;
                    }
                    used
                }
                State::Content(entry) => {
                    let used = entry.take(input, &mut self.scan);
                    if entry.left == 0 {
                        self.end()?;
                    }
                    used
                }
                State::Padding(left) => {
                    let used = input.len().min(*left);
                    *left -= used;
                    if *left == 0 {
                        self.state = State::Header(Vec::new());
                    }
                    used
                }
                State::Ending(left) => {
                    let used = input.len().min(*left);
                    if input[..used].iter().any(|byte| *byte != 0) {
                        return Err(ArchiveError::NoEnd);
                    }
                    *left -= used;
                    if *left == 0 {
                        self.state = State::Ended;
                    }
                    used
                }
                State::Ended => return Err(ArchiveError::Trailing),
            };
            input = &input[used..];
        }
        Ok(())
    }

    /// Parses a header block and returns the next state.
    fn begin(&mut self, block: &[u8]) -> Result<State, ArchiveError> {
        if block.iter().all(|byte| *byte == 0) {
            return Ok(State::Ending(BLOCK));
        }
        let header = Header::from_byte_slice(block);
        let broken = |error: io::Error| ArchiveError::Header(clean(&error.to_string()));
        if header.cksum().map_err(broken)? != checksum(block) {
            return Err(ArchiveError::Header(
                "its checksum does not match".to_owned(),
            ));
        }
        let size = header.entry_size().map_err(broken)?;
        let (member, size) = match header.entry_type() {
            EntryType::XHeader => (None, size),
            EntryType::Regular => {
                let name = header.path_bytes();
                let member = Member::ALL
                    .into_iter()
                    .find(|member| member.name().as_bytes() == &*name)
                    .ok_or_else(|| {
                        ArchiveError::Unexpected(clean(&String::from_utf8_lossy(&name)))
                    })?;
                if self.done.contains_key(&member) {
                    return Err(ArchiveError::Repeated(member));
                }
                (Some(member), self.next_size.take().unwrap_or(size))
            }
            _ => {
                let name = String::from_utf8_lossy(&header.path_bytes()).into_owned();
                return Err(ArchiveError::Unexpected(clean(&name)));
            }
        };
        if member != Some(Member::State) && size >= SMALL {
            return Err(ArchiveError::TooLong { member, size });
        }
        self.state = State::Content(Box::new(Entry {
            member,
            size,
            left: size,
            digest: Sha256::new(),
            text: Vec::new(),
        }));
        if size == 0 {
            self.end()?;
        }
        Ok(std::mem::replace(&mut self.state, State::Ended))
    }

    /// Stores the completed entry and moves on to its padding.
    fn end(&mut self) -> Result<(), ArchiveError> {
        let State::Content(entry) = std::mem::replace(&mut self.state, State::Ended) else {
            return Ok(());
        };
        let over = usize::try_from(entry.size % BLOCK as u64).unwrap_or(0);
        self.state = match over {
            0 => State::Header(Vec::new()),
            over => State::Padding(BLOCK - over),
        };
        match entry.member {
            Some(member) => {
                let content = Content {
                    size: entry.size,
                    digest: hex::encode(entry.digest.finalize()),
                    text: entry.text,
                };
                self.done.insert(member, content);
            }
            None => self.next_size = Some(pax_size(&entry.text)?),
        }
        Ok(())
    }
}

impl Entry {
    /// Consumes the input up to the end of this entry, and returns the number of bytes used.
    fn take(&mut self, input: &[u8], scan: &mut StateScan) -> usize {
        let used = usize::try_from(self.left).map_or(input.len(), |left| left.min(input.len()));
        let taken = &input[..used];
        self.digest.update(taken);
        if self.member == Some(Member::State) {
            scan.push(taken);
        } else {
            self.text.extend_from_slice(taken);
        }
        self.left -= used as u64;
        used
    }
}

impl Write for Members {
    fn write(&mut self, input: &[u8]) -> io::Result<usize> {
        match self.feed(input) {
            Ok(()) => Ok(input.len()),
            Err(failure) => {
                let error = io::Error::other(failure.to_string());
                self.failure = Some(failure);
                Err(error)
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The tar header checksum: the sum of all bytes, with the checksum field counted as spaces.
fn checksum(block: &[u8]) -> u32 {
    block
        .iter()
        .enumerate()
        .map(|(at, byte)| {
            u32::from(if (148..156).contains(&at) {
                b' '
            } else {
                *byte
            })
        })
        .sum()
}

/// Reads the size from a PAX header. Snapshots use these headers only for sizes, so any other field
/// except a timestamp is an error.
fn pax_size(records: &[u8]) -> Result<u64, ArchiveError> {
    let mut size = None;
    for record in PaxExtensions::new(records) {
        let record = record.map_err(|error| ArchiveError::Header(clean(&error.to_string())))?;
        match (record.key(), record.value()) {
            (Ok("size"), Ok(value)) => size = value.parse().ok(),
            (Ok("mtime" | "atime" | "ctime"), _) => {}
            _ => {
                return Err(ArchiveError::Header(
                    "an extended header has an unsupported field".to_owned(),
                ));
            }
        }
    }
    size.ok_or_else(|| ArchiveError::Header("an extended header has no size".to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksum_file_must_list_both_archive_files_once_in_any_order() {
        let digest = "0123456789abcdef".repeat(4);
        let sums = |names: &[&str]| -> String {
            let lines = names
                .iter()
                .map(|name| [&digest, "  ", name, "\n"].concat());
            lines.collect()
        };
        for (names, expected) in [
            (&["meta.json", "state.bin"][..], true),
            (&["state.bin", "meta.json"], true),
            (&["meta.json"], false),
            (&["meta.json", "meta.json"], false),
            (&["meta.json", "state.bin", "state.bin"], false),
            (&["meta.json", "x"], false),
        ] {
            assert_eq!(
                listed(sums(names).as_bytes()).is_some(),
                expected,
                "{names:?}"
            );
        }
        let text = sums(&["meta.json", "state.bin"]);
        assert!(listed(&text.as_bytes()[1..]).is_none());
        assert!(listed(text.trim_end().as_bytes()).is_none());
    }
}
