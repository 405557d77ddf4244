//! Lets the steps that prepare a command share the response to a read, instead of each sending it.
//!
//! Sharing ends with the command's first write. A run writes the Lease before it evaluates any gate, so
//! no gate ever sees a shared response.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll},
    time::Duration,
};

use futures::future::BoxFuture;
use http::{Method, Request, Response, StatusCode, header::UPGRADE};
use http_body_util::{BodyExt as _, Either, Full};
use hyper::body::{Body, Bytes};
use kube::Client;
use tower::{BoxError, Layer, Service};

/// For how long after its request a response is shared. A command pauses this long before it tries again,
/// so each retry reads the cluster anew.
pub(crate) const MAX_AGE: Duration = Duration::from_secs(2);

/// Reads a monotonic clock.
type Now = Arc<dyn Fn() -> Duration + Send + Sync>;

/// The last response to one read, and when it was requested. The lock is held while a request is in flight.
type Slot = Arc<tokio::sync::Mutex<Option<(Duration, Response<Bytes>)>>>;

/// Whether the clients of one connection share responses. They do not until `begin` is called.
#[derive(Clone, Default)]
pub struct SharedReads(Arc<Mutex<Option<Now>>>);

impl SharedReads {
    pub(crate) fn begin(&self, now: impl Fn() -> Duration + Send + Sync + 'static) {
        *self.clock() = Some(Arc::new(now));
    }

    pub(crate) fn is_on(&self) -> bool {
        self.clock().is_some()
    }

    /// Requests these paths in the background, for a later step that would otherwise wait for them.
    pub(crate) fn read_ahead(&self, client: &Client, paths: impl IntoIterator<Item = String>) {
        if !self.is_on() {
            return;
        }
        for request in paths
            .into_iter()
            .flat_map(|it| Request::get(it).body(Vec::new().into()))
        {
            let client = client.clone();
            // The later step repeats a read that has failed, and reports the error.
            tokio::spawn(async move { drop(client.send(request).await) });
        }
    }

    fn clock(&self) -> MutexGuard<'_, Option<Now>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn changes_cluster<B>(request: &Request<B>) -> bool {
    let path = request.uri().path();
    let is_question =
        path.contains("/selfsubject") || path.ends_with("/token") || path.ends_with("/exec");
    let is_dry_run = request
        .uri()
        .query()
        .is_some_and(|it| it.contains("dryRun=All"));
    !request.method().is_safe() && !is_question && !is_dry_run
}

/// What identifies a read whose response may be shared.
fn key<B>(request: &Request<B>) -> Option<String> {
    let path = request.uri().path();
    let query = request
        .uri()
        .query()
        .unwrap_or_default()
        .trim_start_matches('&');
    let mut within_namespace = path.split('/').skip_while(|it| *it != "namespaces").skip(2);
    let is_private = match (within_namespace.next(), within_namespace.next()) {
        // One pod is read only to verify its UID, or for its log. A Secret must not stay in memory.
        (Some("pods"), Some(_)) | (Some("secrets"), _) => true,
        // The clock skew is measured with the time of this response.
        _ => path == "/version",
    };
    // A watch starts from a paginated list, which must be as new as every earlier response.
    let is_of_watch = query
        .split('&')
        .any(|it| it.starts_with("watch=") || it.starts_with("limit=500"));
    let is_read = request.method() == Method::GET && !request.headers().contains_key(UPGRADE);
    (is_read && !is_private && !is_of_watch).then(|| format!("{path}?{query}"))
}

impl<S> Layer<S> for SharedReads {
    type Service = Sharing<S>;

    fn layer(&self, inner: S) -> Sharing<S> {
        Sharing {
            inner,
            switch: self.clone(),
            slots: HashMap::new(),
        }
    }
}

/// The service of one client. Each has its own responses, because it can have another identity.
pub struct Sharing<S> {
    inner: S,
    switch: SharedReads,
    slots: HashMap<String, Slot>,
}

impl<S, B, R> Service<Request<B>> for Sharing<S>
where
    S: Service<Request<B>, Response = Response<R>> + Clone + Send + 'static,
    S::Error: Into<BoxError>,
    S::Future: Send,
    B: Send + 'static,
    R: Body<Data = Bytes> + Send + 'static,
    R::Error: Into<BoxError>,
{
    type Response = Response<Either<R, Full<Bytes>>>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        self.inner.poll_ready(cx).map_err(Into::into)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        if changes_cluster(&request) {
            *self.switch.clock() = None;
        }
        let clock = self.switch.clock().clone();
        if clock.is_none() {
            self.slots.clear();
        }
        let Some((now, key)) = clock.zip(key(&request)) else {
            let response = self.inner.call(request);
            return Box::pin(
                async move { Ok(response.await.map_err(Into::into)?.map(Either::Left)) },
            );
        };
        let slot = Arc::clone(self.slots.entry(key).or_default());
        let mut inner = self.inner.clone();
        Box::pin(async move {
            let asked_at = now();
            let mut last = slot.lock().await;
            if let Some((at, response)) = &*last
                && asked_at < *at + MAX_AGE
            {
                return Ok(response.clone().map(|it| Either::Right(it.into())));
            }
            let at = now();
            let (head, body) = inner.call(request).await.map_err(Into::into)?.into_parts();
            let body = body.collect().await.map_err(Into::into)?.to_bytes();
            let response = Response::from_parts(head, body);
            let is_final = matches!(
                response.status(),
                StatusCode::OK | StatusCode::FORBIDDEN | StatusCode::NOT_FOUND
            );
            *last = is_final.then(|| (at, response.clone()));
            Ok(response.map(|it| Either::Right(it.into())))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::{
        convert::Infallible,
        sync::atomic::{AtomicU64, Ordering::Relaxed},
    };

    use tower::service_fn;

    use super::*;

    const PODS: &str = "GET /api/v1/namespaces/vault/pods";
    const FAILING: &str = "GET /apis/failing";

    /// How many of these requests reach the API server. The line `wait` lets `MAX_AGE` pass.
    async fn sent(lines: &[&str]) -> u64 {
        let (count, waits) = (Arc::new(AtomicU64::new(0)), Arc::new(AtomicU64::new(0)));
        let counted = Arc::clone(&count);
        let server = service_fn(move |request: Request<()>| {
            counted.fetch_add(1, Relaxed);
            let status = if FAILING.ends_with(request.uri().path()) {
                500
            } else {
                200
            };
            let response = Response::builder()
                .status(status)
                .body(Full::<Bytes>::default());
            async { Ok::<_, Infallible>(response.expect("a response")) }
        });
        let shared = SharedReads::default();
        let waited = Arc::clone(&waits);
        shared.begin(move || Duration::from_secs(waited.load(Relaxed)));
        let mut client = shared.layer(server);
        for line in lines {
            let Some((method, uri)) = line.split_once(' ') else {
                waits.fetch_add(MAX_AGE.as_secs(), Relaxed);
                continue;
            };
            let request = Request::builder().method(method).uri(uri).body(());
            client
                .call(request.expect("a request"))
                .await
                .expect("a response");
        }
        count.load(Relaxed)
    }

    #[tokio::test]
    async fn a_response_is_shared_until_it_is_old_or_the_command_writes() {
        assert_eq!(sent(&[PODS, PODS, &format!("{PODS}?")]).await, 1);
        assert_eq!(sent(&[PODS, "wait", PODS, PODS]).await, 2);
        assert_eq!(sent(&[PODS, "PUT /lease?dryRun=All", PODS]).await, 2);
        assert_eq!(sent(&[PODS, "PUT /lease", PODS, PODS]).await, 4);
    }

    #[tokio::test]
    async fn failures_secrets_single_pods_and_watches_are_never_shared() {
        let watch = format!("{PODS}?&watch=true");
        let start_of_watch = format!(
            "{PODS}?&limit={}",
            kube::runtime::watcher::Config::default()
                .page_size
                .expect("a size")
        );
        let secret = "GET /api/v1/namespaces/vault/secrets/key";
        for read in [
            FAILING,
            secret,
            &format!("{PODS}/prod-0"),
            &watch,
            &start_of_watch,
        ] {
            assert_eq!(sent(&[read, read]).await, 2, "{read}");
        }
    }
}
