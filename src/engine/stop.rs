//! Requests to stop a run, either immediately or at the next safe point, where the cluster can be
//! left as it is.

use std::{future::poll_fn, pin::pin, task::Poll};

use futures::future::{Either, select};
use tokio::sync::watch;

use crate::model::{blue_green::blue_green_run::Until, exit_code::ExitCode};

/// Why a run is asked to stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StopReason {
    /// SIGINT.
    Interrupted,
    /// SIGTERM.
    Terminated,
    /// SIGHUP: the terminal was closed, or the connection to it was lost.
    HungUp,
    /// The overall `--timeout` expired.
    TimedOut,
    /// A pause request was stored in the cluster.
    Paused,
    /// A blue/green run has reached the phase that `--until` names.
    Reached(Until),
    /// The next action may let the new version lead, which is irreversible.
    AtTheDoor,
    /// The upgrade was handed over to the operator, which finishes it.
    HandedOver,
    /// The receiver of the run's events has closed, for example because the output was closed.
    Unwatched,
}

impl StopReason {
    /// The process's exit code for this reason.
    #[must_use]
    pub(crate) const fn exit_code(self) -> ExitCode {
        match self {
            Self::Interrupted | Self::Unwatched => ExitCode::Interrupted,
            Self::Terminated | Self::HungUp => ExitCode::Terminated,
            Self::TimedOut => ExitCode::TimedOut,
            Self::HandedOver => ExitCode::Ok,
            Self::Paused | Self::Reached(_) | Self::AtTheDoor => ExitCode::Paused,
        }
    }

    /// A description for the user.
    #[must_use]
    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::Interrupted => "interrupted",
            Self::Terminated => "terminated",
            Self::HungUp => "the terminal was closed",
            Self::TimedOut => "the overall timeout expired",
            Self::Paused => "a pause was requested",
            Self::Reached(Until::Ready) => "green is in sync and its servers are non-voters",
            Self::Reached(Until::Cutover | Until::Done) => {
                "green is serving and blue's servers are still running as non-voters"
            }
            Self::AtTheDoor => "the next step is irreversible",
            Self::HandedOver => "the upgrade was handed over to the operator",
            Self::Unwatched => "the output was closed",
        }
    }
}

/// The receiving end of stop requests, held by the run.
#[derive(Debug, Clone)]
pub(crate) struct Stop {
    receiver: watch::Receiver<Option<(StopReason, bool)>>,
}

/// The sending end of stop requests.
#[derive(Debug)]
pub(crate) struct Stopper {
    sender: watch::Sender<Option<(StopReason, bool)>>,
}

impl Stop {
    /// Creates a connected sender and receiver.
    #[must_use]
    pub(crate) fn new() -> (Stopper, Self) {
        let (sender, receiver) = watch::channel(None);
        (Stopper { sender }, Self { receiver })
    }

    /// The current request, if any: its reason, and whether to stop immediately.
    #[must_use]
    pub(crate) fn requested(&self) -> Option<(StopReason, bool)> {
        *self.receiver.borrow()
    }

    /// Resolves with the reason once there is a request.
    pub(crate) async fn asked(&self) -> StopReason {
        self.once(|request| request.map(|(why, _)| why)).await
    }

    /// Resolves with the reason once an immediate stop is requested.
    pub(crate) async fn insisted(&self) -> StopReason {
        self.once(|request| request.filter(|(_, now)| *now).map(|(why, _)| why))
            .await
    }

    async fn once(
        &self,
        of: impl Fn(Option<(StopReason, bool)>) -> Option<StopReason>,
    ) -> StopReason {
        let mut receiver = self.receiver.clone();
        let request = match receiver.wait_for(|request| of(*request).is_some()).await {
            Ok(request) => of(*request),
            Err(_) => None,
        };
        match request {
            Some(why) => why,
            None => std::future::pending().await,
        }
    }

    /// Resolves when the stop request changes. An existing request does not count: otherwise, a run
    /// that is continuing to a safe point would never sleep between passes.
    pub(crate) async fn news(&self) {
        self.other_than(self.requested()).await;
    }

    /// Resolves when the request differs from `before`.
    pub(super) async fn other_than(&self, before: Option<(StopReason, bool)>) {
        let mut receiver = self.receiver.clone();
        if receiver
            .wait_for(|request| *request != before)
            .await
            .is_err()
        {
            std::future::pending::<()>().await;
        }
    }
}

/// Returns the result of `work`, or cancels it and returns `None` if `other` completes first.
pub(super) async fn unless<T, U>(
    work: impl Future<Output = T>,
    other: impl Future<Output = U>,
) -> Option<T> {
    match select(pin!(work), pin!(other)).await {
        Either::Left((done, _)) => Some(done),
        Either::Right(_) => None,
    }
}

/// Polls `work` while `holds` is true, checking before each poll. Returns `None` once it is false.
pub(super) async fn as_long_as<T>(
    holds: impl Fn() -> bool,
    work: impl Future<Output = T>,
) -> Option<T> {
    let mut work = pin!(work);
    poll_fn(|context| {
        if holds() {
            work.as_mut().poll(context).map(Some)
        } else {
            Poll::Ready(None)
        }
    })
    .await
}

impl Stopper {
    /// Requests a stop at the next safe point. A further SIGINT or SIGTERM requests an immediate
    /// stop.
    ///
    /// SIGHUP never counts towards an immediate stop. When a terminal closes, the shell and the
    /// kernel both send it within a millisecond, and service managers send SIGTERM and SIGHUP
    /// together, in either order.
    pub(crate) fn ask(&self, reason: StopReason) {
        let insists = matches!(reason, StopReason::Interrupted | StopReason::Terminated);
        self.sender.send_if_modified(|request| {
            let before = *request;
            *request = match before {
                None => Some((reason, false)),
                Some((StopReason::HungUp, _)) if insists => Some((reason, false)),
                Some((first, now)) => Some((first, now || insists)),
            };
            *request != before
        });
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::FutureExt;
    use tokio::sync::oneshot;

    use super::*;

    #[test]
    fn only_a_new_stop_request_wakes_a_waiter() {
        let (stopper, stop) = Stop::new();
        stopper.ask(StopReason::Interrupted);
        let mut news = Box::pin(stop.news());
        assert!(news.as_mut().now_or_never().is_none(), "it stands already");
        stopper.ask(StopReason::Interrupted);
        assert!(news.now_or_never().is_some(), "now it is insisted on");
    }

    #[test]
    fn an_earlier_stop_request_does_not_interrupt_later_work() {
        let (stopper, stop) = Stop::new();
        stopper.ask(StopReason::Interrupted);
        let before = stop.requested();
        assert!(stop.other_than(before).now_or_never().is_none());
        stopper.ask(StopReason::Interrupted);
        assert!(stop.other_than(before).now_or_never().is_some());
    }

    #[test]
    fn sighup_never_forces_an_immediate_stop() {
        use StopReason::{HungUp, Terminated};
        for (signals, reason) in [
            ([HungUp, HungUp], HungUp),
            ([HungUp, Terminated], Terminated),
            ([Terminated, HungUp], Terminated),
        ] {
            let (stopper, stop) = Stop::new();
            for signal in signals {
                stopper.ask(signal);
            }
            assert_eq!(stop.requested(), Some((reason, false)), "{signals:?}");
            stopper.ask(Terminated);
            assert_eq!(stop.requested(), Some((Terminated, reason == Terminated)));
        }
    }

    /// The response to the first of two requests arrives after the machine was suspended.
    #[test]
    fn guarded_work_sends_no_more_requests_once_its_condition_is_false() {
        let held = Cell::new(true);
        let sent = Cell::new(0);
        let (answer, answered) = oneshot::channel();
        let act = async {
            sent.set(1);
            answered.await.expect("an answer");
            sent.set(2);
        };
        let mut act = pin!(as_long_as(|| held.get(), act));
        assert!(act.as_mut().now_or_never().is_none());
        held.set(false);
        answer.send(()).expect("somebody waits");
        assert_eq!(act.now_or_never(), Some(None));
        assert_eq!(sent.get(), 1);
    }

    #[test]
    fn a_second_stop_request_forces_an_immediate_stop() {
        let (stopper, stop) = Stop::new();
        assert_eq!(stop.asked().now_or_never(), None);
        stopper.ask(StopReason::TimedOut);
        assert_eq!(stop.asked().now_or_never(), Some(StopReason::TimedOut));
        assert_eq!(stop.insisted().now_or_never(), None);
        stopper.ask(StopReason::Terminated);
        assert_eq!(stop.insisted().now_or_never(), Some(StopReason::TimedOut));
    }
}
