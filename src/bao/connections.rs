//! The kept connections, at most one for each incarnation of a pod.

use std::{
    cell::RefCell,
    collections::HashMap,
    future::Future,
    io,
    pin::Pin,
    rc::Rc,
    task::{Context, Poll},
    time::Duration,
};

use futures::{FutureExt, channel::mpsc, future::LocalBoxFuture};
use http_body_util::{Either, Full, StreamBody};
use hyper::{
    body::{Bytes, Frame},
    client::conn::http1::SendRequest,
};
use rustls_pki_types::CertificateDer;
use tokio::{sync::Mutex, task::JoinHandle};

use crate::{
    model::{
        connection_failure::ConnectionFailure,
        names::{PodName, PodRef},
    },
    ports::PortError,
};

/// How long after a failed dial the same incarnation is not dialled again: a
/// port-forward costs the API server a request, and every pass of the engine
/// asks every pod.
const DIAL_PAUSE: Duration = Duration::from_secs(1);

/// The body of a request: in memory, or streamed.
pub(super) type Outgoing =
    Either<Full<Bytes>, StreamBody<mpsc::Receiver<io::Result<Frame<Bytes>>>>>;

/// One HTTP/1.1 connection to one incarnation of a pod. Dropping it closes it.
pub(super) struct Connection {
    /// The end requests go into.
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

    /// The error that closed the connection, if its cause is known. If no request was pending, hyper
    /// reports only that it is closed, which hides a closed port or a required client certificate.
    pub(super) fn into_error(mut self) -> Option<PortError> {
        let error = (&mut self.driver.0).now_or_never()?.ok()??;
        ConnectionFailure::in_error(&error.to_string()).map(|_| error)
    }

    /// Whether it is known to be unusable.
    fn is_closed(&self) -> bool {
        self.sender.is_closed() || self.driver.0.is_finished()
    }
}

/// The task that runs a connection, ended with it: a request whose answer
/// nobody waits for any more must not linger on a socket.
struct Driver(JoinHandle<Option<PortError>>);

impl Drop for Driver {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// What is remembered of one incarnation.
struct Slot {
    uid: String,
    turn: Rc<Mutex<()>>,
    idle: Option<Connection>,
    dialling: Option<Dialling>,
    failed: Option<(Duration, String)>,
}

/// The connections not in use. One in use is not in here, so that a request
/// abandoned half-way takes its connection with it.
#[derive(Default)]
pub(super) struct Connections {
    slots: RefCell<HashMap<PodName, Slot>>,
}

impl Connections {
    /// Whose turn it is to ask this incarnation. Two questions at once would need two
    /// connections, and one of those costs more (0.1 s on a busy API server) than waiting
    /// for an answer.
    pub(super) fn turn(&self, pod: &PodRef) -> Rc<Mutex<()>> {
        self.with(pod, |slot| Rc::clone(&slot.turn))
    }

    /// Takes the idle connection to this incarnation, if there is one.
    pub(super) fn take(&self, pod: &PodRef) -> Option<Connection> {
        self.with(pod, |slot| slot.idle.take())
            .filter(|connection| !connection.is_closed())
    }

    /// Keeps a connection whose last answer was read to its end.
    pub(super) fn put(&self, pod: &PodRef, connection: Connection) {
        let mut slots = self.slots.borrow_mut();
        // No slot of this UID: a newer incarnation has taken the name.
        if let Some(slot) = slots.get_mut(&pod.name).filter(|slot| slot.uid == pod.uid)
            && !connection.is_closed()
        {
            slot.idle = Some(connection);
        }
    }

    /// Why this incarnation is not to be dialled now, if it is not.
    pub(super) fn reason_not_to_dial(&self, pod: &PodRef, now: Duration) -> Option<String> {
        self.with(pod, |slot| match &slot.failed {
            Some((at, why)) if now.saturating_sub(*at) < DIAL_PAUSE => Some(why.clone()),
            _ => None,
        })
    }

    /// Whether this incarnation has no connection, none on its way, and no failed attempt.
    pub(super) fn is_unconnected(&self, pod: &PodRef) -> bool {
        self.with(pod, |slot| {
            slot.idle.as_ref().is_none_or(Connection::is_closed)
                && slot.dialling.is_none()
                && slot.failed.is_none()
        })
    }

    /// Takes the connection that is on its way to this incarnation, if one is.
    pub(super) fn take_dialling(&self, pod: &PodRef) -> Option<Dialling> {
        self.with(pod, |slot| slot.dialling.take())
    }

    /// Keeps a connection on its way that nobody waits for now.
    pub(super) fn keep_dialling(&self, pod: &PodRef, dialling: Dialling) {
        let mut slots = self.slots.borrow_mut();
        if let Some(slot) = slots.get_mut(&pod.name).filter(|slot| slot.uid == pod.uid) {
            slot.dialling = Some(dialling);
        }
    }

    /// Notes how dialling went; `None` for success.
    pub(super) fn dialled(&self, pod: &PodRef, failed: Option<(Duration, String)>) {
        self.with(pod, |slot| slot.failed = failed);
    }

    /// The slot of this incarnation; that of an earlier one is dropped.
    fn with<R>(&self, pod: &PodRef, act: impl FnOnce(&mut Slot) -> R) -> R {
        let mut slots = self.slots.borrow_mut();
        let fresh = || Slot {
            uid: pod.uid.clone(),
            turn: Rc::default(),
            idle: None,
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

/// How long a connection may take. This is twice what a single observation allows, because during
/// a run a connection makes progress only while a pass waits for it.
pub(super) const LONGEST: Duration = Duration::from_secs(20);

/// A connection that takes longer than this to open is reported as slow.
pub(super) const SLOW: Duration = Duration::from_secs(2);

/// How long a later caller waits for a connection that an earlier one did not
/// see done. Every pass of the engine asks every pod, and a node that hangs
/// must not slow down each.
pub(super) const AGAIN: Duration = Duration::from_millis(300);

/// A connection on its way. It goes on only while it is polled; what the
/// other side sends meanwhile waits in the socket.
pub(super) struct Dialling {
    began: Duration,
    connected: LocalBoxFuture<'static, Result<Connection, PortError>>,
}

impl Dialling {
    /// Begins at this time of the monotonic clock.
    pub(super) fn begin(
        began: Duration,
        connect: impl Future<Output = Result<Connection, PortError>> + 'static,
    ) -> Self {
        Self {
            began,
            connected: connect.boxed_local(),
        }
    }

    /// Waits for the result and keeps it for the next caller. Returns whether it is a connection.
    pub(super) async fn finish(&mut self) -> bool {
        let result = (&mut self.connected).await;
        let is_open = result.is_ok();
        self.connected = std::future::ready(result).boxed_local();
        is_open
    }

    /// How long it has been on its way.
    pub(super) fn age(&self, now: Duration) -> Duration {
        now.saturating_sub(self.began)
    }
}

impl Future for Dialling {
    type Output = Result<Connection, PortError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        self.connected.poll_unpin(context)
    }
}
