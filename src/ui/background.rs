//! Runs a renderer on its own thread, so that a suspended terminal (Ctrl-S) or a blocked pipe
//! cannot stop a run from renewing its lease.

use std::{
    io,
    sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel},
    thread,
};

use super::{Renderer, document::Document};
use crate::event::Event;

/// The capacity of the event queue. A run has a few hundred events, so a full queue means that the
/// output is no longer being read. The run then stops at its next safe point.
const WAITING: usize = 4096;

/// A renderer that passes events to the rendering thread.
pub struct Background {
    /// The queue to the rendering thread. `close` drops it, which tells the thread to finish.
    parts: Option<SyncSender<Part>>,
    result: SyncSender<Document>,
}

enum Part {
    Event(Box<Event>),
    /// A flush marker. The thread drops the sender once it has rendered all earlier events.
    Settled(SyncSender<()>),
}

impl Background {
    /// Starts the rendering thread. The returned receiver yields the thread's result once
    /// everything is rendered. If the process exits before that, the queued output is lost.
    ///
    /// # Errors
    /// Fails if the thread cannot be spawned.
    pub fn new(renderer: Box<dyn Renderer + Send>) -> io::Result<(Self, Receiver<io::Result<()>>)> {
        let (parts, given) = sync_channel(WAITING);
        let (result, closing) = sync_channel(1);
        let (tell, ended) = sync_channel(1);
        thread::Builder::new()
            .name("screen".to_owned())
            .spawn(move || {
                // The receiver is gone if the command has stopped waiting for it.
                let _ = tell.send(show(renderer, &given, &closing));
            })?;
        let parts = Some(parts);
        Ok((Self { parts, result }, ended))
    }
}

fn show(
    mut renderer: Box<dyn Renderer + Send>,
    given: &Receiver<Part>,
    closing: &Receiver<Document>,
) -> io::Result<()> {
    for part in given {
        match part {
            Part::Event(event) => renderer.event(&event)?,
            Part::Settled(asked) => drop(asked),
        }
    }
    match closing.try_recv() {
        Ok(result) => renderer.close(&result),
        // There is no result, because the command failed with an error that is printed elsewhere.
        Err(_) => Ok(()),
    }
}

impl Renderer for Background {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        let Some(parts) = &self.parts else {
            return Err(io::ErrorKind::BrokenPipe.into());
        };
        match parts.try_send(Part::Event(Box::new(event.clone()))) {
            Ok(()) => Ok(()),
            Err(TrySendError::Full(_)) => Err(io::ErrorKind::TimedOut.into()),
            Err(TrySendError::Disconnected(_)) => Err(io::ErrorKind::BrokenPipe.into()),
        }
    }

    fn settle(&mut self) {
        let (asked, settled) = sync_channel(0);
        if let Some(parts) = &self.parts
            && parts.send(Part::Settled(asked)).is_ok()
        {
            // Returns when the rendering thread drops the sender.
            let _ = settled.recv();
        }
    }

    /// Returns without waiting for the output to be written. If it waited, a blocked pipe or
    /// terminal would keep the command from handling a request to exit.
    fn close(&mut self, result: &Document) -> io::Result<()> {
        // The channel has capacity for the only result that is ever sent.
        let _ = self.result.try_send(result.clone());
        self.parts = None;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{Sender, channel};

    use super::*;
    use crate::{event::EventKind, model::exit_code::ExitCode, ui::document::UpgradeResult};

    /// A renderer that blocks on each event until the test unblocks it.
    struct Held {
        let_go: Receiver<()>,
        shown: Sender<u64>,
    }

    impl Renderer for Held {
        fn event(&mut self, event: &Event) -> io::Result<()> {
            self.let_go
                .recv()
                .map_err(|_| io::Error::from(io::ErrorKind::BrokenPipe))?;
            let _ = self.shown.send(event.seq);
            Ok(())
        }

        fn close(&mut self, _: &Document) -> io::Result<()> {
            let _ = self.shown.send(0);
            Ok(())
        }
    }

    type Ended = Receiver<io::Result<()>>;

    fn held() -> ((Background, Ended), Sender<()>, Receiver<u64>) {
        let (key, let_go) = channel();
        let (shown, seen) = channel();
        let held = Box::new(Held { let_go, shown });
        (Background::new(held).expect("a thread"), key, seen)
    }

    fn event(seq: u64) -> Event {
        Event {
            seq,
            at: jiff::Timestamp::UNIX_EPOCH,
            event: EventKind::LeaseAcquired,
        }
    }

    fn result() -> Document {
        Document::UpgradeResult(Box::new(UpgradeResult::new(ExitCode::Ok)))
    }

    #[test]
    fn a_blocked_renderer_does_not_block_the_caller_and_loses_no_events() {
        let ((mut screen, ended), key, seen) = held();
        for seq in 1..=100 {
            screen.event(&event(seq)).expect("room");
        }
        screen.close(&result()).expect("given");
        assert!(seen.try_recv().is_err(), "nothing was let go");
        for _ in 1..=100 {
            key.send(()).expect("a screen");
        }
        ended.recv().expect("it ends").expect("all is shown");
        assert!(seen.try_iter().eq((1..=100).chain([0])));
    }

    #[test]
    fn a_renderer_that_stays_blocked_causes_a_timeout_error() {
        let ((mut screen, _ended), _key, _seen) = held();
        let full = (0..).find_map(|seq| screen.event(&event(seq)).err());
        assert_eq!(
            full.map(|error| error.kind()),
            Some(io::ErrorKind::TimedOut)
        );
    }

    #[test]
    fn a_closed_pipe_is_reported_on_the_next_event_and_on_exit() {
        let ((mut screen, ended), key, _seen) = held();
        drop(key);
        screen.event(&event(1)).expect("nobody knows yet");
        screen.settle();
        let gone = screen.event(&event(2)).expect_err("nobody is there");
        assert_eq!(gone.kind(), io::ErrorKind::BrokenPipe);
        screen.close(&result()).expect("nobody waits for it");
        let ended = ended.recv().expect("it ends").expect_err("nobody is there");
        assert_eq!(ended.kind(), io::ErrorKind::BrokenPipe);
    }
}
