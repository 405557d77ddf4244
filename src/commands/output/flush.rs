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

    /// Time that passes at once.
    struct Hasty;

    impl Clock for Hasty {
        fn wall(&self) -> Timestamp {
            Timestamp::UNIX_EPOCH
        }

        fn monotonic(&self) -> Duration {
            Duration::ZERO
        }

        async fn sleep(&self, _: Duration) {}
    }

    #[tokio::test]
    async fn a_reader_that_stands_still_keeps_nobody_who_wants_it_to_end() {
        let (stopper, stop) = Stop::new();
        let (_screen, shown) = sync_channel(1);
        stopper.ask(StopReason::Terminated);
        assert!(read_out(shown, &stop, &Hasty).await.is_none());
    }

    #[tokio::test]
    async fn one_that_only_reads_slowly_is_waited_for() {
        let (_stopper, stop) = Stop::new();
        let (screen, shown) = sync_channel(1);
        screen.send(Ok(())).expect("room");
        let ended = read_out(shown, &stop, &Hasty).await;
        assert!(ended.is_some_and(|ended| ended.is_ok()));
        let (screen, shown) = sync_channel::<io::Result<()>>(1);
        drop(screen);
        let ended = read_out(shown, &stop, &Hasty).await;
        assert!(ended.is_some_and(|ended| ended.is_err()));
    }
}
