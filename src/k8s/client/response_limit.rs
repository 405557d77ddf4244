//! Limits the size of responses from the API server, which kube reads into memory.

use std::{
    pin::Pin,
    task::{Context, Poll, ready},
};

use http::{Response, request::Parts};
use http_body::{Body, Frame};
use http_body_util::{BodyExt as _, combinators::UnsyncBoxBody};
use hyper::body::Bytes;
use tower::BoxError;

use super::count::verb;
use crate::input::Limit;

/// Makes the body fail as soon as it exceeds the limit. A watch has no end, so there the limit
/// applies to each event.
pub(super) fn apply<B>(
    request: &Parts,
    response: Response<B>,
) -> Response<UnsyncBoxBody<Bytes, BoxError>>
where
    B: Body<Data = Bytes, Error = BoxError> + Send + Unpin + 'static,
{
    let per_line = verb(&request.method, &request.uri) == "watch" && response.status().is_success();
    response.map(|inner| {
        let limited = Limited {
            inner,
            per_line,
            size: 0,
        };
        limited.boxed_unsync()
    })
}

struct Limited<B> {
    inner: B,
    per_line: bool,
    size: usize,
}

impl<B: Body<Data = Bytes, Error = BoxError> + Unpin> Body for Limited<B> {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let frame = ready!(Pin::new(&mut self.inner).poll_frame(cx));
        if let Some(data) = frame.as_ref().and_then(|it| it.as_ref().ok()?.data_ref()) {
            let newline = || data.iter().rev().position(|byte| *byte == b'\n');
            let last_line = self.per_line.then(newline).flatten();
            self.size = last_line.unwrap_or(self.size + data.len());
            if self.size > Limit::API_RESPONSE.bytes() {
                let message = format!("the response is larger than {}", Limit::API_RESPONSE);
                return Poll::Ready(Some(Err(message.into())));
            }
        }
        Poll::Ready(frame)
    }
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, stream};
    use http::Request;
    use http_body_util::StreamBody;

    use super::*;

    /// Whether a response of 65 chunks of 1 MiB is accepted.
    fn accepts(uri: &str, status: u16, filler: u8) -> bool {
        let chunk = Bytes::from(vec![filler; 1 << 20]);
        let chunks = (0..65).map(move |_| Ok(Frame::data(chunk.clone())));
        let body = StreamBody::new(stream::iter(chunks));
        let response = Response::builder().status(status).body(body);
        let (head, ()) = Request::get(uri).body(()).expect("valid").into_parts();
        let body = apply(&head, response.expect("valid")).collect();
        body.now_or_never().expect("ready").is_ok()
    }

    #[test]
    fn only_a_successful_watch_is_limited_per_event() {
        assert!(accepts("/api/v1/pods?watch=true", 200, b'\n'));
        assert!(!accepts("/api/v1/pods?watch=true", 200, b' '));
        assert!(!accepts("/api/v1/pods?watch=true", 500, b'\n'));
        assert!(!accepts("/api/v1/pods", 200, b'\n'));
    }
}
