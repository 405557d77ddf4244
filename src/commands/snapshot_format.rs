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
    model::{advice::command::Command, exit_code::ExitCode},
};

/// How many bytes are enough to recognize a format, even if it is compressed.
pub(super) const START: u64 = 64 * 1024;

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

/// Returns an error that names the file's format, if that is known. `start` is its first bytes.
pub(super) fn explained(start: &[u8], mut file: &File, path: &Path) -> Option<Error> {
    let is_stdin = path.as_os_str() == "-";
    let name = if is_stdin {
        "the input".to_owned()
    } else {
        path.display().to_string()
    };
    let refused = |why: String| Error::new(ExitCode::PreflightFailed, why);
    let unlike = |what: &str| refused(format!("{name} is not a snapshot, and looks like {what}"));
    let mut inner = [0; 2];
    let (how, program) = if is_other_tar(start) || is_other_tar(GzDecoder::new(start)) {
        return Some(unlike("a tar archive; extract the snapshot first"));
    } else if start.is_empty() {
        return Some(refused(format!("{name} is empty")));
    } else if start.starts_with(b"meta.json") {
        ("decompressed", "gzip")
    } else if GzDecoder::new(start).read_exact(&mut inner).is_ok() && inner == *b"\x1f\x8b" {
        ("compressed again", "gunzip")
    } else {
        let found = SIGNATURES
            .iter()
            .find(|(signature, _)| start.starts_with(signature));
        return found.map(|(_, what)| unlike(what));
    };
    if is_stdin || file.rewind().is_err() {
        let why =
            format!("{name} looks like a snapshot that was {how}, which OpenBao does not accept");
        return Some(refused(why).hint(format!("Pipe it through {program} first")));
    }
    match program {
        "gzip" => bao::verify(GzEncoder::new(file, Compression::none())).ok()?,
        _ => bao::verify(GzDecoder::new(file)).ok()?,
    };
    // With `set -C`, the shell overwrites no file.
    let command = Command::new("sh", "-c")
        .arg(format!(r#"set -C; {program} <"$1" >"$2""#))
        .arg("sh")
        .arg(&name)
        .arg(format!("{name}.converted.snap"));
    let why =
        format!("{name} holds an intact snapshot that was {how}, which OpenBao does not accept");
    Some(refused(why).run("To convert it", command))
}
