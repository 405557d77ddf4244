//! Replaces connections to the API server that fall silent, as all do when a VPN reconnects.

use std::{pin::pin, time::Duration};

use futures::{
    StreamExt as _,
    future::{Either, select},
    stream,
};
use http::{Request, Response, header::UPGRADE};
use http_body_util::{BodyExt as _, StreamBody, combinators::UnsyncBoxBody};
use hyper::body::Bytes;
use kube::client::Body;
use tokio::sync::watch;
use tower::{BoxError, Layer as _, Service as _};

use super::{connector::Pool, count::verb, request_deadline::RequestDeadline};

/// A dead watch looks like one without events, so both are ended after this long.
const QUIET_WATCH: Duration = Duration::from_secs(30);

type ResponseBody = UnsyncBoxBody<Bytes, BoxError>;

/// A pool that gives up all its connections and watches if one request stalls. Otherwise each dead
/// connection would take another request with it.
pub(super) struct RenewingPool {
    current: watch::Sender<Pool>,
    create: Box<dyn Fn() -> Pool + Send + Sync>,
}

impl RenewingPool {
    pub(super) fn new(create: impl Fn() -> Pool + Send + Sync + 'static) -> Self {
        Self {
            current: watch::Sender::new(create()),
            create: Box::new(create),
        }
    }

    /// Sends a request once. A stalled request keeps its connection until its deadline.
    pub(super) async fn send(
        &self,
        request: Request<Body>,
        deadline: &RequestDeadline,
    ) -> Result<Response<ResponseBody>, BoxError> {
        let is_watch = verb(request.method(), request.uri()) == "watch";
        // These also stall if only the pod's node is silent.
        let needs_kubelet =
            request.headers().contains_key(UPGRADE) || request.uri().path().ends_with("/log");
        let pool = self.current.subscribe();
        // The pool accepts a request at any time, so `poll_ready` is not needed.
        let response = deadline.layer(pool.borrow().clone()).call(request);
        let response = match select(response, deadline.sleep(deadline.limit() / 2)).await {
            Either::Left((response, _)) => response?,
            Either::Right(((), response)) => {
                if !needs_kubelet && matches!(pool.has_changed(), Ok(false)) {
                    tracing::debug!(
                        "a request has stalled; replacing the connections to the API server"
                    );
                    self.current.send_replace((self.create)());
                }
                response.await?
            }
        };
        let response = response.map(ResponseBody::new);
        Ok(if is_watch {
            response.map(|body| until_silent(body, pool, deadline.clone()))
        } else {
            response
        })
    }
}

/// Ends a watch without an error, so that the watcher continues from its last event.
fn until_silent(
    body: ResponseBody,
    mut pool: watch::Receiver<Pool>,
    deadline: RequestDeadline,
) -> ResponseBody {
    // The response shows that this connection works, even if the pool was replaced meanwhile.
    pool.mark_unchanged();
    let frames = stream::unfold((body, pool), move |(mut body, mut pool)| {
        let quiet = deadline.sleep(QUIET_WATCH);
        async move {
            let frame = match select(body.frame(), select(quiet, pin!(pool.changed()))).await {
                Either::Left((frame, _)) => frame?,
                Either::Right(_) => return None,
            };
            Some((frame, (body, pool)))
        }
    });
    StreamBody::new(frames.fuse()).boxed_unsync()
}
