//! Explains a file that has failed verification as a snapshot.

use std::{
    fs::File,
    io::{Read, Seek as _},
    path::Path,
};

use flate2::{
    Compression,
    read::{GzDecoder, GzEncoder},
};

use crate::{
    bao,
    error::Error,
    model::{command::Command, exit_code::ExitCode},
};

/// The first bytes of the formats in which backups are often stored, or which a failed download leaves.
const SIGNATURES: [(&[u8], &str); 11] = [
    (b"\x28\xb5\x2f\xfd", "zstd data; decompress it first"),
    (b"\xfd7zXZ", "xz data; decompress it first"),
    (b"BZh", "bzip2 data; decompress it first"),
    (b"PK\x03\x04", "a ZIP archive; extract the snapshot first"),
    (b"H4sI", "Base64 text; decode it first"),
    (b"age-encryption.org/", "an age file; decrypt it first"),
    (b"-----BEGIN ", "encrypted text; decrypt it first"),
    (b"Salted__", "an OpenSSL file; decrypt it first"),
    (
        b"version https://git-lfs",
        "a Git LFS pointer; fetch the file first",
    ),
    (b"{", "JSON, perhaps the error of a failed download"),
    (b"<", "HTML or XML, perhaps the error of a failed download"),
];

/// A snapshot is a tar archive too, but always starts with `meta.json`.
fn is_other_tar(mut data: impl Read) -> bool {
    let mut header = [0; 262];
    data.read_exact(&mut header).is_ok()
        && header.ends_with(b"ustar")
        && !header.starts_with(b"meta.json")
}

/// Returns an error that names the file's format, if that is known and the file can be read again.
pub(super) fn explained(mut file: &File, path: &Path) -> Option<Error> {
    let path = if path.as_os_str() == "-" {
        Path::new("FILE")
    } else {
        path
    };
    let name = path.display();
    let refused = |why: String| Error::new(ExitCode::PreflightFailed, why);
    let convertible = |how: &str, program: &str| {
        // With `set -C`, the shell overwrites no file.
        let script = format!(r#"set -C; {program} <"$1" >"$2""#);
        let command = Command::new("sh", "-c")
            .arg(script)
            .arg("sh")
            .arg(&name)
            .arg(format!("{name}.converted.snap"));
        refused(format!(
            "{name} holds an intact snapshot that was {how}, which OpenBao does not accept"
        ))
        .run("To convert it", command)
    };
    let mut start = Vec::new();
    file.rewind().ok()?;
    file.take(32).read_to_end(&mut start).ok()?;
    file.rewind().ok()?;
    let is_archive =
        is_other_tar(file) || file.rewind().is_ok() && is_other_tar(GzDecoder::new(file));
    file.rewind().ok()?;
    if is_archive {
        Some(refused(format!(
            "{name} is not a snapshot, and looks like a tar archive; extract the snapshot first"
        )))
    } else if start.starts_with(b"\x1f\x8b") {
        bao::verify(GzDecoder::new(file)).ok()?;
        Some(convertible("compressed again", "gunzip"))
    } else if start.starts_with(b"meta.json") {
        bao::verify(GzEncoder::new(file, Compression::none())).ok()?;
        Some(convertible("decompressed", "gzip"))
    } else if start.is_empty() {
        Some(refused(format!("{name} is empty")))
    } else {
        let (_, what) = SIGNATURES
            .iter()
            .find(|(signature, _)| start.starts_with(signature))?;
        Some(refused(format!(
            "{name} is not a snapshot, and looks like {what}"
        )))
    }
}
