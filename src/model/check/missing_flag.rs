//! The flags that can resolve a finding.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::check::{CheckId, one_way_limit::OneWayLimit};

/// A flag that a command lacks, with a suggested value if it takes one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum MissingFlag {
    AcceptOneWay(Option<OneWayLimit>),
    AllowDowntime,
    AllowPlainHttp,
    AllowRootToken,
    AsOperator,
    CaCert,
    EndPause,
    IgnoreCheck(CheckId),
    Snapshot(String),
    TokenFile,
    WaitForUnseal,
    /// From the recording of another release.
    Other(String),
}

impl MissingFlag {
    /// The flag without its value.
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::AcceptOneWay(_) => "--accept-one-way",
            Self::AllowDowntime => "--allow-downtime",
            Self::AllowPlainHttp => "--allow-plain-http",
            Self::AllowRootToken => "--allow-root-token",
            Self::AsOperator => "--as-operator",
            Self::CaCert => "--ca-cert",
            Self::EndPause => "--end-pause",
            Self::IgnoreCheck(_) => "--ignore-check",
            Self::Snapshot(_) => "--snapshot",
            Self::TokenFile => "--token-file",
            Self::WaitForUnseal => "--wait-for-unseal",
            Self::Other(text) => text,
        }
    }

    /// Whether the flag consents to stopping a server.
    pub(crate) const fn allows_restart(&self) -> bool {
        matches!(self, Self::AllowDowntime | Self::WaitForUnseal)
    }

    pub(crate) const fn is_one_way(&self) -> bool {
        matches!(self, Self::AcceptOneWay(_))
    }

    pub(crate) const fn is_snapshot(&self) -> bool {
        matches!(self, Self::Snapshot(_))
    }
}

impl fmt::Display for MissingFlag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())?;
        match self {
            Self::AcceptOneWay(Some(limit)) => write!(f, "={limit}"),
            Self::CaCert | Self::TokenFile => f.write_str(" FILE"),
            Self::IgnoreCheck(id) => write!(f, " {id}"),
            Self::Snapshot(path) => write!(f, " {path}"),
            _ => Ok(()),
        }
    }
}

impl From<MissingFlag> for String {
    fn from(flag: MissingFlag) -> Self {
        flag.to_string()
    }
}

impl From<String> for MissingFlag {
    fn from(text: String) -> Self {
        let value = text.split_once([' ', '=']).map_or("", |it| it.1);
        let candidates = [
            Self::AcceptOneWay(value.parse().ok()),
            Self::AllowDowntime,
            Self::AllowPlainHttp,
            Self::AllowRootToken,
            Self::AsOperator,
            Self::CaCert,
            Self::EndPause,
            Self::Snapshot(value.to_owned()),
            Self::TokenFile,
            Self::WaitForUnseal,
        ];
        if let Some(id) = text.strip_prefix("--ignore-check ") {
            return Self::IgnoreCheck(id.into());
        }
        let known = candidates.into_iter().find(|it| it.to_string() == text);
        known.unwrap_or(Self::Other(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recorded_flag_is_read_and_written_unchanged() {
        for text in [
            "--accept-one-way",
            "--accept-one-way=2.7",
            "--ignore-check workload.statefulset",
            "--snapshot my backups/",
            "--token-file FILE",
            "--wait-for-unseal",
        ] {
            let flag = MissingFlag::from(text.to_owned());
            assert!(!matches!(flag, MissingFlag::Other(_)), "{text}");
            assert_eq!(flag.to_string(), text);
        }
        assert_eq!(
            MissingFlag::from("--later 1".to_owned()).to_string(),
            "--later 1"
        );
    }
}
