//! The connection pool. It keeps at most one connection for each pod. A recreated pod has a new UID
//! and counts as a different pod.

use std::{
    cell::RefCell,
    collections::HashMap,
    future::Future,
    io,
    pin::Pin,
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake, Waker},
    time::Duration,
};

use futures::{FutureExt, channel::mpsc, future::LocalBoxFuture, task::AtomicWaker};
use http_body_util::{Either, Full, StreamBody};
use hyper::{
    body::{Bytes, Frame},
    client::conn::http1::SendRequest,
};
use rustls_pki_types::CertificateDer;
use tokio::{sync::Mutex, task::JoinHandle};

use crate::{
    model::{
        explanation::Explanation,
        names::{PodName, PodRef},
    },
    ports::PortError,
};

/// How long to wait after a failed dial before dialling the same pod again. Each port-forward is a
/// request to the API server, and the engine polls every pod on each pass.
const DIAL_PAUSE: Duration = Duration::from_secs(1);

/// An idle connection is not used after this time, because it may have died unnoticed. Its server
/// would then seem to be down.
const LONGEST_IDLE: Duration = Duration::from_secs(30);

/// The body of a request: in memory, or streamed.
pub(super) type Outgoing =
    Either<Full<Bytes>, StreamBody<mpsc::Receiver<io::Result<Frame<Bytes>>>>>;

/// One HTTP/1.1 connection to a pod. Dropping it closes the connection.
pub(super) struct Connection {
    /// Sends requests on this connection.
    pub(super) sender: SendRequest<Outgoing>,
    /// The server's certificate and its intermediates; empty without TLS.
    pub(super) certificates: Vec<CertificateDer<'static>>,
    driver: Driver,
}

impl Connection {
    /// A connection whose protocol is run by `driver`.
    pub(super) fn new(
        sender: SendRequest<Outgoing>,
        certificates: Vec<CertificateDer<'static>>,
        driver: JoinHandle<Option<PortError>>,
    ) -> Self {
        Self {
            sender,
            certificates,
            driver: Driver(driver),
        }
    }

    /// Returns the error that closed the connection, if its cause is recognized. This error is more
    /// useful than hyper's: if no request was pending, hyper reports only "closed", even if the
    /// cause is a closed port or a missing client certificate.
    pub(super) fn into_error(mut self) -> Option<PortError> {
        let error = (&mut self.driver.0).now_or_never()?.ok()??;
        error.cause().connection_failure().map(|_| error)
    }

    /// Returns true if the connection is known to be closed.
    fn is_closed(&self) -> bool {
        self.sender.is_closed() || self.driver.0.is_finished()
    }
}

/// The task that drives a connection. It is aborted on drop, so that an abandoned request does not
/// keep a socket open.
struct Driver(JoinHandle<Option<PortError>>);

impl Drop for Driver {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// The connection state of the pod with this UID.
struct Slot {
    uid: String,
    turn: Rc<Mutex<()>>,
    idle: Option<Connection>,
    idle_since: Duration,
    dialling: Option<Dialling>,
    failed: Option<(Duration, Explanation)>,
}

impl Slot {
    fn has_usable(&self, now: Duration) -> bool {
        now.saturating_sub(self.idle_since) < LONGEST_IDLE
            && self.idle.as_ref().is_some_and(|it| !it.is_closed())
    }
}

/// The idle connections. A request takes its connection out of the pool, so cancelling the request
/// closes the connection.
#[derive(Default)]
pub(super) struct Connections {
    slots: RefCell<HashMap<PodName, Slot>>,
}

impl Connections {
    /// Returns the lock that serializes requests to this pod. A concurrent request would need a
    /// second connection. Opening one takes 0.1 s on a busy API server, which is longer than
    /// waiting for the first request to finish.
    pub(super) fn turn(&self, pod: &PodRef) -> Rc<Mutex<()>> {
        self.with(pod, |slot| Rc::clone(&slot.turn))
    }

    /// Takes the idle connection to this pod, if it is still open.
    pub(super) fn take(&self, pod: &PodRef, now: Duration) -> Option<Connection> {
        self.with(pod, |slot| {
            let is_usable = slot.has_usable(now);
            slot.idle.take().filter(|_| is_usable)
        })
    }

    /// Returns a connection to the pool. Its last response must have been read completely.
    pub(super) fn put(&self, pod: &PodRef, connection: Connection, now: Duration) {
        let mut slots = self.slots.borrow_mut();
        // If the slot has another UID, the pod was recreated and this connection is dropped.
        if let Some(slot) = slots.get_mut(&pod.name).filter(|slot| slot.uid == pod.uid)
            && !connection.is_closed()
        {
            slot.idle = Some(connection);
            slot.idle_since = now;
        }
    }

    /// Returns the error of the last dial if it is too recent to try again.
    pub(super) fn reason_not_to_dial(&self, pod: &PodRef, now: Duration) -> Option<Explanation> {
        self.with(pod, |slot| match &slot.failed {
            Some((at, why)) if now.saturating_sub(*at) < DIAL_PAUSE => Some(why.clone()),
            _ => None,
        })
    }

    /// Returns true if this pod has no open idle connection and no pending dial, and its last dial
    /// did not fail.
    pub(super) fn is_unconnected(&self, pod: &PodRef, now: Duration) -> bool {
        self.with(pod, |slot| {
            !slot.has_usable(now) && slot.dialling.is_none() && slot.failed.is_none()
        })
    }

    /// Takes the pending dial to this pod, if any.
    pub(super) fn take_dialling(&self, pod: &PodRef) -> Option<Dialling> {
        self.with(pod, |slot| slot.dialling.take())
    }

    /// Stores a pending dial whose caller stopped waiting, so that the next caller can continue it.
    pub(super) fn keep_dialling(&self, pod: &PodRef, dialling: Dialling) {
        let mut slots = self.slots.borrow_mut();
        if let Some(slot) = slots.get_mut(&pod.name).filter(|slot| slot.uid == pod.uid) {
            slot.dialling = Some(dialling);
        }
    }

    /// Records the time and error of a failed dial, or `None` after a success.
    pub(super) fn dialled(&self, pod: &PodRef, failed: Option<(Duration, Explanation)>) {
        self.with(pod, |slot| slot.failed = failed);
    }

    /// Calls `act` with this pod's slot. The slot of an earlier pod with the same name is
    /// discarded.
    fn with<R>(&self, pod: &PodRef, act: impl FnOnce(&mut Slot) -> R) -> R {
        let mut slots = self.slots.borrow_mut();
        let fresh = || Slot {
            uid: pod.uid.clone(),
            turn: Rc::default(),
            idle: None,
            idle_since: Duration::ZERO,
            dialling: None,
            failed: None,
        };
        let slot = slots.entry(pod.name.clone()).or_insert_with(fresh);
        if slot.uid != pod.uid {
            *slot = fresh();
        }
        act(slot)
    }
}

/// The maximum age of a pending dial. The next caller that waits for an older dial abandons it.
///
/// The limit is twice the engine's timeout for connecting, because during a run a dial makes no
/// progress while no caller is waiting for it.
pub(super) const LONGEST: Duration = Duration::from_secs(20);

/// A connection that takes longer than this to open is reported as slow.
pub(super) const SLOW: Duration = Duration::from_secs(2);

/// How long a caller waits for a dial that an earlier caller left pending. It is short because the
/// engine polls every pod on each pass, and one hung server must not slow down every pass.
pub(super) const AGAIN: Duration = Duration::from_millis(300);

/// No caller waits for a dial to a lost node that has made no progress for this long.
const SILENT: Duration = Duration::from_secs(1);

/// Records that a dial can make progress, even while no caller is waiting for it.
#[derive(Default)]
struct Activity {
    has_woken: AtomicBool,
    caller: AtomicWaker,
}

impl Wake for Activity {
    fn wake(self: Arc<Self>) {
        self.has_woken.store(true, Ordering::Relaxed);
        self.caller.wake();
    }
}

/// A connection that is being opened. The attempt makes progress only while it is polled. Between
/// polls, data from the server stays in the socket's buffer.
pub(super) struct Dialling {
    began: Duration,
    activity: Arc<Activity>,
    active_at: Duration,
    connected: LocalBoxFuture<'static, Result<Connection, PortError>>,
}

impl Dialling {
    /// Wraps a connection attempt that starts at `began` on the monotonic clock.
    pub(super) fn begin(
        began: Duration,
        connect: impl Future<Output = Result<Connection, PortError>> + 'static,
    ) -> Self {
        Self {
            began,
            activity: Arc::default(),
            active_at: began,
            connected: connect.boxed_local(),
        }
    }

    /// Waits for the result and keeps it for the next caller. Returns true if the dial succeeded.
    pub(super) async fn finish(&mut self) -> bool {
        let result = (&mut *self).await;
        let is_open = result.is_ok();
        self.connected = std::future::ready(result).boxed_local();
        is_open
    }

    /// How long to wait for this pending dial to a lost node.
    pub(super) fn patience(&mut self, now: Duration) -> Duration {
        if self.activity.has_woken.swap(false, Ordering::Relaxed) {
            self.active_at = now;
        }
        if now.saturating_sub(self.active_at) < SILENT {
            AGAIN
        } else {
            Duration::ZERO
        }
    }

    /// The time since the dial began.
    pub(super) fn age(&self, now: Duration) -> Duration {
        now.saturating_sub(self.began)
    }
}

impl Future for Dialling {
    type Output = Result<Connection, PortError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        self.activity.caller.register(context.waker());
        let waker = Waker::from(Arc::clone(&self.activity));
        self.connected.poll_unpin(&mut Context::from_waker(&waker))
    }
}

#[cfg(test)]
mod tests {
    use futures::channel::oneshot;

    use super::*;

    #[test]
    fn a_silent_dial_gets_no_wait_until_the_server_responds() {
        let (server, response) = oneshot::channel();
        let connect = response.map(|_| Err(PortError::other("refused")));
        let mut dial = Dialling::begin(Duration::ZERO, connect);
        assert_eq!(dial.finish().now_or_never(), None);
        assert_eq!(dial.patience(SILENT / 2), AGAIN);
        assert_eq!(dial.patience(SILENT), Duration::ZERO);
        server.send(()).expect("the dial is open");
        assert_eq!(dial.patience(SILENT * 5), AGAIN);
    }
}
