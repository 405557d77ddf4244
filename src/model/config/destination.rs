//! A TCP service that a server must reach to start or to lead.

use std::{fmt, net::IpAddr};

use http::Uri;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Destination {
    pub(crate) purpose: Purpose,
    pub(crate) address: Address,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Purpose {
    Seal,
    /// The download of the plugin with this name and version.
    Plugin(String),
    /// The audit device at this path.
    Audit(String),
}

/// The host and port of a URL, whose other parts can hold credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Address {
    pub(crate) host: String,
    pub(crate) port: u16,
    /// Whether variables can send the connection through a proxy.
    pub(crate) is_http: bool,
}

impl Address {
    pub(crate) fn is_local(&self) -> bool {
        let address = self.host.parse::<IpAddr>();
        self.host == "localhost" || address.is_ok_and(|it| it.is_loopback() || it.is_unspecified())
    }

    /// Parses an HTTP URL, or `HOST:PORT`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let uri: Uri = text.parse().ok()?;
        let default = match uri.scheme_str() {
            None => None,
            Some("http") => Some(80),
            Some("https") => Some(443),
            Some(_) => return None,
        };
        let host = uri.host()?.trim_matches(['[', ']']);
        let is_plain = |c: char| c.is_ascii_alphanumeric() || ".-:".contains(c);
        let port = uri.port_u16().or(default)?;
        (!host.is_empty() && !host.starts_with('-') && host.chars().all(is_plain)).then(|| Self {
            host: host.to_owned(),
            port,
            is_http: default.is_some(),
        })
    }
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Address { host, port, .. } = &self.address;
        if host.contains(':') {
            write!(f, "[{host}]:{port} ")?;
        } else {
            write!(f, "{host}:{port} ")?;
        }
        match &self.purpose {
            Purpose::Seal => f.write_str("(the seal)"),
            Purpose::Plugin(name) => write!(f, "(plugin {name})"),
            Purpose::Audit(path) => write!(f, "(audit device {path})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_keeps_only_the_host_and_the_port() {
        for (text, expected) in [
            ("https://user:secret@kms/path?token=1", Some("kms 443")),
            ("collector.logs:9090", Some("collector.logs 9090")),
            ("http://[fd00::1]:8200", Some("fd00::1 8200")),
            ("unix:///run/agent.sock", None),
            ("/run/audit.sock", None),
            ("env://ADDRESS", None),
            ("-l:80", None),
            ("$(id):80", None),
        ] {
            let found = Address::parse(text).map(|it| format!("{} {}", it.host, it.port));
            assert_eq!(found.as_deref(), expected, "{text}");
        }
    }
}
