//! The value of `--accept-one-way=VERSION`.

use std::{fmt, str::FromStr};

use crate::model::version::Version;

/// The last minor version to which the user accepts an irreversible upgrade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OneWayLimit((u64, u64));

impl OneWayLimit {
    pub(crate) const fn of(version: &Version) -> Self {
        Self(version.line())
    }

    pub(crate) fn covers(self, version: &Version) -> bool {
        version.line() <= self.0
    }
}

impl FromStr for OneWayLimit {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let line = text
            .split_once('.')
            .and_then(|(major, minor)| major.parse().ok().zip(minor.parse().ok()));
        line.map(Self)
            .ok_or_else(|| "expected a minor version such as 2.7".to_owned())
    }
}

impl fmt::Display for OneWayLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0.0, self.0.1)
    }
}
