//! Turns signals and `--timeout` into stop requests.

use std::{
    pin::pin,
    process::{Command, Stdio},
    sync::Arc,
    time::Duration,
};

use futures::future::{Either, select};
use tokio::{
    signal::unix::{SignalKind, signal},
    sync::Notify,
};

use crate::{
    engine::{Stop, StopReason, Stopper},
    error::Error,
    model::exit_code::ExitCode,
};

/// Listens for SIGINT, SIGTERM and SIGHUP, and for `--timeout` to expire. A second SIGINT or
/// SIGTERM requests an immediate exit. SIGHUP is ignored under `nohup`.
pub(crate) fn listen(timeout: Option<Duration>) -> std::io::Result<Stop> {
    let begun = Arc::new(Notify::new());
    begun.notify_one();
    listen_from(begun, timeout)
}

/// Like `listen`, but the timeout starts only when `begun` is notified.
pub(crate) fn listen_from(begun: Arc<Notify>, timeout: Option<Duration>) -> std::io::Result<Stop> {
    let (stopper, stop) = Stop::new();
    let stopper = Arc::new(stopper);
    for (kind, reason) in stop_signals() {
        on(kind, reason, &stopper)?;
    }
    tokio::spawn(async move {
        match timeout {
            Some(timeout) => {
                begun.notified().await;
                tokio::time::sleep(timeout).await;
                stopper.ask(StopReason::TimedOut);
            }
            // Without a timeout, only signals request a stop.
            None => std::future::pending::<()>().await,
        }
        drop(stopper);
    });
    Ok(stop)
}

/// Runs work that does not change the cluster, and cancels it if a signal arrives. The caller must
/// clean up.
pub(crate) async fn unless_stopped(
    work: impl Future<Output = Result<ExitCode, Error>>,
) -> Result<ExitCode, Error> {
    let stop = listen(None)?;
    match select(pin!(work), pin!(stop.asked())).await {
        Either::Left((ended, _)) => ended,
        Either::Right((why, _)) => {
            let told = format!("{} before the command finished", why.text());
            Err(Error::new(why.exit_code(), told))
        }
    }
}

/// The signals that are requests to stop.
pub(crate) fn stop_signals() -> impl Iterator<Item = (SignalKind, StopReason)> {
    [
        (SignalKind::interrupt(), StopReason::Interrupted),
        (SignalKind::terminate(), StopReason::Terminated),
        (SignalKind::hangup(), StopReason::HungUp),
    ]
    .into_iter()
    .filter(|(kind, _)| *kind != SignalKind::hangup() || !is_hangup_ignored())
}

fn on(kind: SignalKind, reason: StopReason, stopper: &Arc<Stopper>) -> std::io::Result<()> {
    let mut signals = signal(kind)?;
    let stopper = Arc::clone(stopper);
    tokio::spawn(async move {
        while signals.recv().await.is_some() {
            stopper.ask(reason);
        }
    });
    Ok(())
}

/// Whether the parent process set SIGHUP to be ignored, as `nohup` does. Installing a handler
/// would override that setting.
fn is_hangup_ignored() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status
        .lines()
        .find_map(|line| line.strip_prefix("SigIgn:"))
        .and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    match mask {
        Some(mask) => mask >> (SignalKind::hangup().as_raw_value() - 1) & 1 == 1,
        // macOS has no `/proc`, and `sigaction` requires unsafe code.
        None => survives_hangup(&mut Command::new("/bin/sh")),
    }
}

/// A child process inherits ignored signals, so a shell survives SIGHUP only if its parent would.
fn survives_hangup(shell: &mut Command) -> bool {
    let shell = shell
        .args(["-c", "kill -HUP $$"])
        .env_clear()
        .stdin(Stdio::null());
    shell.output().is_ok_and(|it| it.status.success())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_shell_survives_sighup_only_under_nohup() {
        // With a handler, children get the default action even if the tests run under `nohup`.
        let _handler = signal(SignalKind::hangup()).expect("a handler");
        assert!(!survives_hangup(&mut Command::new("/bin/sh")));
        assert!(survives_hangup(Command::new("nohup").arg("/bin/sh")));
    }
}
