//! Fuzzes the parsers of versions, durations, names, flags and images.

use std::time::Duration;

use baoctl::{
    cli::{Cli, duration},
    k8s::OperatorAccount,
    model::version::Version,
    ui::style::printable,
};
use clap::Parser;
use proptest::{
    collection::vec,
    prelude::{Strategy, any},
};

use crate::fuzz::mutation::{ensure, feed, fit, fit_error, text};

/// The maximum length of a valid version string.
const LONGEST_VERSION: usize = 128;

/// Generates valid and almost valid version strings.
fn version() -> impl Strategy<Value = String> {
    let number = || {
        (any::<u64>(), 0..6_u8).prop_map(|(number, kind)| match kind {
            0 => number.to_string(),
            1 => u64::MAX.to_string(),
            2 => format!("0{}", number % 10),
            _ => (number % 10).to_string(),
        })
    };
    (number(), number(), number(), text(), 0..6_u8).prop_map(|(major, minor, patch, text, kind)| {
        match kind {
            0 => text,
            1 => format!("{major}.{minor}.{patch}-{text}"),
            2 => format!("{major}.{minor}.{patch}+{text}"),
            3 => format!("v{major}.{minor}.{patch}"),
            _ => format!("{major}.{minor}.{patch}"),
        }
    })
}

#[test]
fn a_version_string_round_trips_or_is_rejected() {
    feed("versions", &version(), |text| {
        match text.parse::<Version>() {
            Ok(version) => {
                let shown = version.to_string();
                fit(&shown, LONGEST_VERSION)?;
                let again = shown.parse::<Version>();
                ensure(again.as_ref() == Ok(&version), || format!("{again:?}"))
            }
            Err(error) => fit_error(&error),
        }
    });
}

#[test]
fn a_parsed_duration_is_positive_and_bounded() {
    let near = (any::<u64>(), 0..8_usize, any::<bool>()).prop_map(|(number, unit, small)| {
        let number = if small { number % 100 } else { number };
        let unit = ["s", "m", "h", "d", "ms", "h30m", " h 5 m", ""][unit];
        format!("{number}{unit}")
    });
    let strategy = (near, text(), any::<bool>());
    feed("durations", &strategy, |(near, text, any)| {
        let text = if any { text } else { near };
        if let Ok(duration) = duration::parse(&text) {
            ensure(duration > Duration::ZERO, || text.clone())?;
            ensure(duration <= Duration::from_secs(1 << 32), || {
                format!("{text} is {duration:?}")
            })?;
        }
        Ok(())
    });
}

#[test]
fn a_service_account_name_round_trips_or_is_rejected() {
    let near = vec(
        (0..7_usize).prop_map(|at| ["a", "-", ".", "/", "A", "é", "0"][at]),
        0..12,
    );
    let strategy = (near, text(), any::<bool>());
    feed("names of accounts", &strategy, |(near, text, any)| {
        let text = if any { text } else { near.concat() };
        match text.parse::<OperatorAccount>() {
            Ok(account) => {
                fit(&account.to_string(), 600)?;
                ensure(account.to_string() == text, || text.clone())
            }
            Err(error) => fit(&printable(&error), 20_000),
        }
    });
}

#[test]
fn random_command_lines_do_not_panic_the_parser() {
    const WORDS: [&str; 44] = [
        "preflight",
        "upgrade",
        "rolling",
        "status",
        "pause",
        "resume",
        "completions",
        "bash",
        "prod",
        "--to",
        "2.7.2",
        "--image",
        "openbao:2.7.2",
        "--order",
        "auto",
        "leader-last",
        "-y",
        "--timeout",
        "30m",
        "--snapshot",
        "/tmp/a",
        "--as-operator",
        "--as-operator=a/b",
        "--maintenance-override",
        "--ignore-check",
        "raft.in-sync",
        "-n",
        "vault",
        "--context",
        "--kubeconfig",
        "--as",
        "--as-group",
        "a,b",
        "--request-timeout",
        "10s",
        "-o",
        "json",
        "--step-down-via",
        "job",
        "--token-file",
        "--",
        "-v",
        "--help",
        "--reason",
    ];
    let word = (any::<u8>(), 0..WORDS.len(), text()).prop_map(|(kind, at, text)| match kind {
        0..=31 => text,
        32..=47 => format!("{}={text}", WORDS[at]),
        _ => WORDS[at].to_owned(),
    });
    feed("the command line", &vec(word, 0..9), |words| {
        let words = std::iter::once("baoctl".to_owned()).chain(words);
        if let Ok(cli) = Cli::try_parse_from(words) {
            let most = Duration::from_secs(1 << 32);
            let timeout = cli.target.request_timeout;
            ensure(timeout <= most, || format!("{timeout:?}"))?;
        }
        Ok(())
    });
}
