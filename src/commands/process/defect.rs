//! Reports a panic as an ordinary error, with its effect on the cluster and the next steps.

use std::{
    env,
    panic::{self, AssertUnwindSafe, PanicHookInfo},
    sync::Mutex,
};

use crate::{
    error::Error,
    model::{advice::command::Command, exit_code::ExitCode},
};

/// The location and message of the last panic.
static LAST: Mutex<Option<String>> = Mutex::new(None);

/// Installs a panic hook that saves the message for `caught` to report. Rust's default output is
/// printed only if `RUST_BACKTRACE` is set.
pub fn tell_panics_as_errors() {
    let usual = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if env::var_os("RUST_BACKTRACE").is_some() {
            usual(panic);
        }
        if let Ok(mut last) = LAST.lock() {
            *last = Some(line(panic));
        }
    }));
}

/// Runs `work`, and converts a panic into an error.
pub(crate) fn caught<T>(work: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    panic::catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|_| {
        let last = LAST.lock().ok().and_then(|mut last| last.take());
        let place = last.unwrap_or_else(|| "unknown location".to_owned());
        Err(Error::new(
            ExitCode::Unexpected,
            format!("internal error in baoctl: {place}"),
        )
        .hint("Progress is stored in the cluster. To continue, run the same command again")
        .run(
            "To check the cluster",
            Command::new(Command::BAOCTL, "status CLUSTER -n NAMESPACE"),
        )
        .hint("Please report this bug, and include this output and a support bundle")
        .run(
            "To create the support bundle",
            Command::new(Command::BAOCTL, "support-bundle CLUSTER -n NAMESPACE"),
        ))
    })
}

fn line(panic: &PanicHookInfo<'_>) -> String {
    let text = panic.to_string();
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_becomes_an_error_that_suggests_a_support_bundle() {
        let error = caught::<()>(|| panic!("a rule was broken")).expect_err("an error");
        assert_eq!(error.exit_code(), ExitCode::Unexpected);
        let hint = error.body().hint.expect("hints");
        assert!(hint.contains("baoctl support-bundle"), "{hint}");
        assert_eq!(caught(|| Ok(7)).expect("no error"), 7);
    }
}
