//! Connects the real `kube::Client` to the simulated API server.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};

use futures::future::BoxFuture;
use http::{Request, Response};
use http_body::{Body, Frame};
use http_body_util::BodyExt;
use hyper::body::Bytes;
use kube::Client;
use tower::{Service, ServiceBuilder};

use super::{
    answer::Answer,
    clock::VirtualClock,
    gateway::WatchRead,
    kubernetes::{Caller, Watching},
    network::Reply,
    world::Shared,
};
use crate::{
    k8s::{RequestCounts, RequestDeadline, SharedReads},
    ports::Clock as _,
};

/// Creates a client that calls the simulated API server as `caller`. Requests time out after
/// `limit`.
#[must_use]
pub fn client(
    world: &Shared,
    caller: Caller,
    namespace: &str,
    counts: &RequestCounts,
    shared: &SharedReads,
    limit: Duration,
) -> Client {
    let clock = VirtualClock::start(world);
    let deadline = RequestDeadline::new(limit, move |limit| {
        let clock = clock.clone();
        Box::pin(async move { clock.sleep(limit).await })
    });
    let service = ServiceBuilder::new()
        .layer(shared)
        .layer(counts)
        .layer(deadline)
        .service(ApiServer {
            world: world.clone(),
            caller,
        });
    Client::new(service, namespace)
}

/// The tower service that passes requests to the simulated API server.
#[derive(Clone)]
struct ApiServer {
    world: Shared,
    caller: Caller,
}

impl Service<Request<kube::client::Body>> for ApiServer {
    type Response = Response<ApiBody>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<Response<ApiBody>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<kube::client::Body>) -> Self::Future {
        let world = self.world.clone();
        let caller = self.caller.clone();
        Box::pin(async move {
            let (head, body) = request.into_parts();
            let bytes = body.collect().await.map_err(io::Error::other)?.to_bytes();
            let request = Request::from_parts(head, bytes);
            let ticket = world.lock().ask_api(request, caller);
            match Answer::to(world.clone(), ticket).await {
                Reply::Whole(response) => Ok(response.map(|body| ApiBody::Whole(Some(body)))),
                Reply::Watch(watching) => {
                    let epoch = world.lock().epoch();
                    Ok(Response::new(ApiBody::Watch(WatchBody {
                        world,
                        watching,
                        epoch,
                        ended: false,
                    })))
                }
                Reply::Broken(why) => Err(io::Error::new(io::ErrorKind::ConnectionReset, why)),
                Reply::Replaced => Err(io::Error::other("not a pod")),
            }
        })
    }
}

/// The body of an API server response.
enum ApiBody {
    Whole(Option<Bytes>),
    Watch(WatchBody),
}

/// The streaming body of a watch, with one event per line.
struct WatchBody {
    world: Shared,
    watching: Watching,
    epoch: u64,
    ended: bool,
}

impl Body for ApiBody {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        match self.get_mut() {
            Self::Whole(body) => Poll::Ready(body.take().map(|body| Ok(Frame::data(body)))),
            Self::Watch(watch) if watch.ended => Poll::Ready(None),
            Self::Watch(watch) => {
                let watching = &mut watch.watching;
                let epoch = watch.epoch;
                match watch.world.lock().read_watch(watching, epoch, cx.waker()) {
                    WatchRead::Lines(lines) if lines.is_empty() => Poll::Pending,
                    WatchRead::Lines(lines) => {
                        Poll::Ready(Some(Ok(Frame::data(Bytes::from(lines.concat())))))
                    }
                    WatchRead::Gone(line) => {
                        watch.ended = true;
                        Poll::Ready(Some(Ok(Frame::data(line))))
                    }
                    WatchRead::Broken => {
                        watch.ended = true;
                        Poll::Ready(Some(Err(io::ErrorKind::ConnectionReset.into())))
                    }
                }
            }
        }
    }
}
