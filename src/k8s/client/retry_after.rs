//! Remembers which requests the API server has asked not to repeat yet.

use std::{
    collections::HashMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use http::{Method, Response, StatusCode, header::RETRY_AFTER, request::Parts};
use http_body_util::Full;
use hyper::body::Bytes;
use serde_json::json;
use tokio::time::Instant;

/// The upper limit for a `Retry-After` delay. API Priority and Fairness asks for at most 32 s.
/// Without a limit, a gateway that asks for an hour would keep a run from noticing that the API
/// server is back.
const MAX_SECONDS: u64 = 32;

type Delays = HashMap<(Method, String), (Instant, StatusCode)>;

/// The pending `Retry-After` delays. They are kept by method and path, so that a throttled list
/// request does not delay the renewal of the Lease.
#[derive(Default)]
pub(super) struct RetryAfter(Mutex<Delays>);

/// The remaining time of a delay, and the status of the response that asked for it.
#[derive(Clone, Copy)]
pub(super) struct Delay {
    pub(super) duration: Duration,
    status: StatusCode,
}

impl RetryAfter {
    /// Records and returns the delay that a response asks for.
    pub(super) fn note<B>(&self, request: &Parts, response: &Response<B>) -> Option<Duration> {
        let status = response.status();
        if status != StatusCode::TOO_MANY_REQUESTS && !status.is_server_error() {
            return None;
        }
        let seconds = response.headers().get(RETRY_AFTER)?.to_str().ok()?;
        let delay = Duration::from_secs(seconds.parse::<u64>().ok()?.clamp(1, MAX_SECONDS));
        // Do not delay later evictions. Their 429 means that the disruption budget allows none, and
        // the engine reads the budget itself.
        if !request.uri.path().ends_with("/eviction") {
            let until = Instant::now() + delay;
            self.delays().insert(key(request), (until, status));
        }
        Some(delay)
    }

    pub(super) fn remaining(&self, request: &Parts) -> Option<Delay> {
        let now = Instant::now();
        let mut delays = self.delays();
        delays.retain(|_, (until, _)| *until > now);
        delays.get(&key(request)).map(|&(until, status)| Delay {
            duration: until - now,
            status,
        })
    }

    fn delays(&self) -> MutexGuard<'_, Delays> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn key(request: &Parts) -> (Method, String) {
    (request.method.clone(), request.uri.path().to_owned())
}

/// Builds the response for a request that baoctl does not send because a `Retry-After` delay is
/// pending. The status is 429, so the engine knows that the request had no effect.
pub(super) fn refusal(delay: Delay) -> Response<Full<Bytes>> {
    let message = format!(
        "the API server responded with {} and a Retry-After that has not passed yet",
        delay.status
    );
    let status = json!({ "status": "Failure", "code": 429, "message": message });
    let mut response = Response::new(Full::from(status.to_string()));
    *response.status_mut() = StatusCode::TOO_MANY_REQUESTS;
    response
}
