//! The value of `--accept-one-way`.

use std::{ffi::OsString, str::FromStr};

use clap::error::ErrorKind;

use crate::model::{
    check::{missing_flag::MissingFlag, one_way_limit::OneWayLimit},
    version::Version,
};

/// The value of a flag that was given without one.
pub(super) const SWITCHED_ON: &str = "true";

/// Which irreversible upgrades the user accepts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum OneWayConsent {
    #[default]
    None,
    Any,
    UpTo(OneWayLimit),
}

impl FromStr for OneWayConsent {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            SWITCHED_ON => Ok(Self::Any),
            "false" => Ok(Self::None),
            version => version.parse().map(Self::UpTo),
        }
    }
}

/// Rejects `--accept-one-way 2.7`, which would be a general consent and the name of a cluster.
pub(super) fn reject_detached_limit(arguments: &[OsString]) -> Result<(), clap::Error> {
    let mut pairs = arguments
        .windows(2)
        .filter(|it| it[0] == "--accept-one-way");
    let limit = pairs.find_map(|pair| {
        let word = pair[1].to_str()?;
        let of_release = || Some(OneWayLimit::of(&word.parse::<Version>().ok()?));
        word.parse().ok().or_else(of_release)
    });
    limit.map_or(Ok(()), |limit: OneWayLimit| {
        let message = format!(
            "the value of --accept-one-way must follow an equals sign; write {}\n",
            MissingFlag::AcceptOneWay(Some(limit))
        );
        Err(clap::Error::raw(ErrorKind::NoEquals, message))
    })
}

#[cfg(test)]
mod tests {
    use crate::cli::Cli;

    #[test]
    fn a_version_after_a_space_is_not_taken_for_a_cluster() {
        let parse = |line: &str| Cli::of(&line.split(' ').map(Into::into).collect::<Vec<_>>());
        for line in [
            "baoctl upgrade rolling --accept-one-way 2.7",
            "baoctl upgrade --accept-one-way 2.7",
            "baoctl preflight prod --accept-one-way 2.7.2",
        ] {
            let error = parse(line).expect_err(line).to_string();
            assert!(error.contains("write --accept-one-way=2.7\n"), "{error}");
        }
        assert!(parse("baoctl upgrade rolling --accept-one-way prod").is_ok());
    }
}
