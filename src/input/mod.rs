//! Reads the files that users provide, with a size limit and in the encodings that editors and
//! PowerShell write. `docs/development/formats.md` lists the limits.

mod encoding;
mod jwt;
mod pem;

use std::{
    fmt,
    fs::File,
    io::{self, Read},
    path::Path,
};

use secrecy::SecretString;

pub(crate) use jwt::jwt_claims;
pub(crate) use pem::normalize_pem;

/// The maximum size of an input, in mebibytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Limit(usize);

impl Limit {
    pub(crate) const TOKEN: Self = Self(1);
    /// Leaves ample room for the bundle of all public certificate authorities, which is about 200
    /// KiB.
    pub(crate) const PEM: Self = Self(4);
    pub(crate) const KUBECONFIG: Self = Self(16);
    /// The output of a login plugin, or a response from an identity provider.
    pub(crate) const LOGIN_RESPONSE: Self = Self(1);
    /// One response from the API server, which can be a list. etcd stores at most 1.5 MiB per
    /// object, and a pod is usually 10 KiB.
    pub(crate) const API_RESPONSE: Self = Self(64);
    pub(crate) const SCENARIO: Self = Self(1);
    /// A fleet file. Fleet Jobs read it from a ConfigMap, which Kubernetes limits to 1 MiB.
    pub(crate) const FLEET: Self = Self(1);
    pub(crate) const VERSION_DATA: Self = Self(1);
    pub(crate) const MANIFESTS: Self = Self(16);
    pub(crate) const RECORDING: Self = Self(32);
    pub(crate) const RECORDING_LINE: Self = Self(4);

    pub(crate) const fn bytes(self) -> usize {
        self.0 << 20
    }

    pub(crate) fn exceeded(self) -> io::Error {
        let message = format!("it is larger than {self}");
        io::Error::new(io::ErrorKind::FileTooLarge, message)
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} MiB", self.0)
    }
}

/// Reads a stream to its end, or fails as soon as it exceeds the limit.
pub(crate) fn read_limited(source: impl Read, limit: Limit) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    source
        .take(limit.bytes() as u64 + 1)
        .read_to_end(&mut bytes)?;
    if bytes.len() > limit.bytes() {
        return Err(limit.exceeded());
    }
    Ok(bytes)
}

/// Reads a file or pipe. The result has no byte order mark, has LF line endings, and is converted
/// from UTF-16 if necessary. It is not checked to be valid UTF-8.
pub(crate) fn read_bytes(file: &Path, limit: Limit) -> io::Result<Vec<u8>> {
    encoding::normalize(&read_limited(File::open(file)?, limit)?)
}

/// Like [`read_bytes`], and fails unless the file is text.
pub(crate) fn read_text(file: &Path, limit: Limit) -> io::Result<String> {
    encoding::into_text(read_bytes(file, limit)?)
}

/// Like [`read_text`], for standard input.
pub(crate) fn read_stdin(limit: Limit) -> io::Result<String> {
    encoding::into_text(encoding::normalize(&read_limited(
        io::stdin().lock(),
        limit,
    )?)?)
}

/// Reads PEM certificates or a PEM key.
pub(crate) fn read_pem(file: &Path) -> io::Result<Vec<u8>> {
    read_limited(File::open(file)?, Limit::PEM).map(|bytes| normalize_pem(&bytes))
}

/// Reads a file that contains one token. The token can be empty.
pub(crate) fn read_token(file: &Path) -> io::Result<SecretString> {
    let text = read_text(file, Limit::TOKEN)?;
    let token = trim_token(&text);
    if token.contains('\n') {
        return Err(io::Error::new(
            io::ErrorKind::InvalidData,
            "it has more than one line; the file must contain only the token",
        ));
    }
    Ok(token.into())
}

/// Removes the whitespace and invisible characters that surround a copied token.
pub(crate) fn trim_token(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\u{feff}' | '\u{200b}'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_is_inclusive_and_an_endless_stream_is_refused() {
        let exact = io::repeat(b'a').take(1 << 20);
        let bytes = read_limited(exact, Limit::TOKEN).expect("within the limit");
        assert_eq!(bytes.len(), 1 << 20);
        let error = read_limited(io::repeat(b'a'), Limit::TOKEN).expect_err("endless");
        assert_eq!(error.to_string(), "it is larger than 1 MiB");
    }

    #[test]
    fn a_token_is_trimmed() {
        assert_eq!(trim_token("\u{feff} s.abc\u{a0}\r\n"), "s.abc");
    }
}
