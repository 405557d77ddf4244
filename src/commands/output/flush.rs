//! Waits for a command's remaining output to be written before the process exits.

use std::{io, pin::pin, sync::mpsc::Receiver, time::Duration};

use futures::future::{Either, select};

use crate::{engine::Stop, ports::Clock};

/// How long to keep waiting for blocked output, such as a full pipe, after a signal or `--timeout`.
const PATIENCE: Duration = Duration::from_secs(5);

/// Waits for the output thread and returns its result. After a stop request, waits at most
/// `PATIENCE`, and returns `None` if the output is still blocked.
pub(crate) async fn read_out<C: Clock>(
    shown: Receiver<io::Result<()>>,
    stop: &Stop,
    clock: &C,
) -> Option<io::Result<()>> {
    // If the thread panicked, treat the output as closed.
    let ended = clock.beside(move || {
        let ended = shown.recv();
        ended.unwrap_or_else(|_| Err(io::ErrorKind::BrokenPipe.into()))
    });
    let given_up = async {
        stop.asked().await;
        clock.sleep(PATIENCE).await;
    };
    match select(pin!(ended), pin!(given_up)).await {
        Either::Left((ended, _)) => Some(ended.and_then(|ended| ended)),
        Either::Right(((), _)) => None,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use jiff::Timestamp;

    use super::*;
    use crate::engine::StopReason;

    /// A clock whose `sleep` returns immediately.
    struct InstantClock;

    impl Clock for InstantClock {
        fn wall(&self) -> Timestamp {
            Timestamp::UNIX_EPOCH
        }

        fn monotonic(&self) -> Duration {
            Duration::ZERO
        }

        async fn sleep(&self, _: Duration) {}
    }

    #[tokio::test]
    async fn blocked_output_does_not_prevent_the_exit_after_sigterm() {
        let (stopper, stop) = Stop::new();
        let (_screen, shown) = sync_channel(1);
        stopper.ask(StopReason::Terminated);
        assert!(read_out(shown, &stop, &InstantClock).await.is_none());
    }

    #[tokio::test]
    async fn without_a_signal_flushing_returns_the_result_of_the_output_thread() {
        let (_stopper, stop) = Stop::new();
        let (screen, shown) = sync_channel(1);
        screen.send(Ok(())).expect("room");
        let ended = read_out(shown, &stop, &InstantClock).await;
        assert!(ended.is_some_and(|ended| ended.is_ok()));
        let (screen, shown) = sync_channel::<io::Result<()>>(1);
        drop(screen);
        let ended = read_out(shown, &stop, &InstantClock).await;
        assert!(ended.is_some_and(|ended| ended.is_err()));
    }
}
