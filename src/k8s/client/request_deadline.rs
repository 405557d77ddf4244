//! The deadline of each request to the API server.

use std::{
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};

use futures::{
    FutureExt,
    future::{BoxFuture, Either, select},
};
use http::{Request, Response, header::UPGRADE};
use http_body::{Body, Frame, SizeHint};
use tower::{BoxError, Layer, Service};

use super::count::verb;

/// Sleeps for the given duration.
type Sleep = Arc<dyn Fn(Duration) -> BoxFuture<'static, ()> + Send + Sync>;

/// The time limit for a request, which keeps a half-open connection from blocking it forever
/// (kube#1798). A healthy API server responds in milliseconds.
///
/// The limit includes reading the response body, except for a watch or a log. Port-forwards and
/// execs are exempt from the limit.
#[derive(Clone)]
pub struct RequestDeadline {
    limit: Duration,
    sleep: Sleep,
}

/// The request timed out. The API server may still have applied it.
#[derive(Debug, thiserror::Error)]
#[error("timed out after {} s", .0.as_secs_f64())]
pub(crate) struct Overdue(Duration);

impl RequestDeadline {
    /// Creates a deadline of `limit`, measured with `sleep`.
    pub fn new(
        limit: Duration,
        sleep: impl Fn(Duration) -> BoxFuture<'static, ()> + Send + Sync + 'static,
    ) -> Self {
        Self {
            limit,
            sleep: Arc::new(sleep),
        }
    }

    pub(super) fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        (self.sleep)(duration)
    }

    /// The time limit, which also applies to setting up a connection.
    pub(crate) const fn limit(&self) -> Duration {
        self.limit
    }
}

impl<S> Layer<S> for RequestDeadline {
    type Service = WithRequestDeadline<S>;

    fn layer(&self, inner: S) -> Self::Service {
        WithRequestDeadline {
            inner,
            deadline: self.clone(),
        }
    }
}

/// A service whose requests have a deadline.
#[derive(Clone)]
pub struct WithRequestDeadline<S> {
    inner: S,
    deadline: RequestDeadline,
}

impl<S, B, R> Service<Request<B>> for WithRequestDeadline<S>
where
    S: Service<Request<B>, Response = Response<R>>,
    S::Error: Into<BoxError>,
    S::Future: Send + 'static,
{
    type Response = Response<WithDeadline<R>>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.inner.poll_ready(cx).map_err(Into::into)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let RequestDeadline { limit, sleep } = &self.deadline;
        // Set no deadline on a connection upgrade, such as a port-forward. The caller sets its own
        // deadline, which also covers the handshakes that follow.
        let opens_a_stream = request.headers().contains_key(UPGRADE);
        let passed = (!opens_a_stream).then(|| sleep(*limit));
        let limit = *limit;
        let is_long = is_long(&request);
        let answer = Box::pin(self.inner.call(request));
        Box::pin(async move {
            let (answer, passed) = match passed {
                None => (answer.await, None),
                Some(passed) => match select(answer, passed).await {
                    Either::Left((answer, passed)) => (answer, (!is_long).then_some(passed)),
                    Either::Right(_) => return Err(Overdue(limit).into()),
                },
            };
            let answer = answer.map_err(Into::into)?;
            Ok(answer.map(|inner| WithDeadline {
                inner,
                limit,
                passed,
            }))
        })
    }
}

/// Whether the response body is exempt from the deadline. A watch continues for as long as it is
/// read, and a log can have megabytes.
fn is_long<B>(request: &Request<B>) -> bool {
    let uri = request.uri();
    verb(request.method(), uri) == "watch" || uri.path().ends_with("/log")
}

/// A response body that must finish within the deadline of its request.
pub struct WithDeadline<B> {
    inner: B,
    limit: Duration,
    passed: Option<BoxFuture<'static, ()>>,
}

impl<B> Body for WithDeadline<B>
where
    B: Body + Unpin,
    B::Error: Into<BoxError>,
{
    type Data = B::Data;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, BoxError>>> {
        if let Poll::Ready(frame) = Pin::new(&mut self.inner).poll_frame(cx) {
            return Poll::Ready(frame.map(|frame| frame.map_err(Into::into)));
        }
        let Some(passed) = &mut self.passed else {
            return Poll::Pending;
        };
        ready!(passed.poll_unpin(cx));
        self.passed = None;
        Poll::Ready(Some(Err(Overdue(self.limit).into())))
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}
