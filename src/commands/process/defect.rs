//! A defect of baoctl's own, told like any other error: what it means for the cluster
//! and how to go on.

use std::{
    env,
    panic::{self, AssertUnwindSafe, PanicHookInfo},
    sync::Mutex,
};

use crate::{
    error::Error,
    model::{command::Command, exit_code::ExitCode},
};

/// Where the last panic was, and what it said.
static LAST: Mutex<Option<String>> = Mutex::new(None);

/// Has panics told by `caught` alone, and by Rust itself too where a backtrace is
/// asked for.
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

/// Does some work; a panic in it becomes an error.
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
    fn a_panic_ends_as_an_error_that_says_how_to_go_on() {
        let error = caught::<()>(|| panic!("a rule was broken")).expect_err("an error");
        assert_eq!(error.exit_code(), ExitCode::Unexpected);
        let hint = error.body().hint.expect("hints");
        assert!(hint.contains("baoctl support-bundle"), "{hint}");
        assert_eq!(caught(|| Ok(7)).expect("no error"), 7);
    }
}
