//! Builds OpenBao responses: status, headers and JSON envelope.

use http::{
    HeaderName, HeaderValue, Response, StatusCode,
    header::{CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE, STRICT_TRANSPORT_SECURITY},
};
use hyper::body::Bytes;
use serde::Serialize;
use serde_json::{Value, json};

use super::Servers;

/// The initial header capacity, enough for most responses.
const HEADERS: usize = 6;

/// The initial body capacity in bytes, enough for most responses.
const BODY: usize = 1024;

/// The result of one attempt to handle a request.
pub(super) enum Outcome {
    /// A response, sent after a delay in this range of milliseconds.
    Answer(Response<Bytes>, (u64, u64)),
    /// The request blocks.
    Wait,
    /// The request blocks until server `on` commits this Raft entry.
    Commit {
        on: usize,
        term: u64,
        index: u64,
        answer: Response<Bytes>,
        ms: (u64, u64),
    },
}

impl Outcome {
    /// A response that is sent almost immediately.
    pub(super) const fn quick(answer: Response<Bytes>) -> Self {
        Self::Answer(answer, (0, 2))
    }
}

/// OpenBao's JSON response envelope. As in all responses, its fields are in alphabetical order.
#[derive(Serialize)]
struct Envelope<T> {
    auth: Value,
    data: T,
    lease_duration: u32,
    lease_id: &'static str,
    renewable: bool,
    request_id: String,
    warnings: (),
    wrap_info: (),
}

impl Servers {
    /// Builds a response with the standard headers and no body.
    pub(super) fn bare(&self, node: usize, status: u16) -> Response<Bytes> {
        let mut answer = Response::new(Bytes::new());
        *answer.status_mut() = StatusCode::from_u16(status).unwrap_or(StatusCode::OK);
        let headers = answer.headers_mut();
        headers.reserve(HEADERS);
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        headers.insert(
            STRICT_TRANSPORT_SECURITY,
            HeaderValue::from_static("max-age=31536000; includeSubDomains"),
        );
        set(&mut answer, "x-vault-raft-node-id", &self.nodes[node].pod);
        answer
    }

    /// Builds a response with a newline-terminated JSON body and no envelope.
    pub(super) fn native(
        &self,
        node: usize,
        status: u16,
        body: &impl Serialize,
    ) -> Response<Bytes> {
        let mut answer = self.bare(node, status);
        // Serializing a response body cannot fail.
        let mut text = Vec::with_capacity(BODY);
        let _ = serde_json::to_writer(&mut text, body);
        text.push(b'\n');
        let headers = answer.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        headers.insert(CONTENT_LENGTH, HeaderValue::from(text.len()));
        *answer.body_mut() = Bytes::from(text);
        answer
    }

    /// Builds an error response.
    pub(super) fn refuse(&self, node: usize, status: u16, text: &str) -> Response<Bytes> {
        let errors: &[&str] = if text.is_empty() { &[] } else { &[text] };
        self.native(node, status, &json!({ "errors": errors }))
    }

    /// Builds the 403 response for a valid token that lacks the required capability.
    pub(super) fn lacks(&self, node: usize) -> Response<Bytes> {
        self.refuse(
            node,
            403,
            &super::refusal::multierror(super::refusal::DENIED),
        )
    }

    /// Wraps `data` in the envelope of OpenBao's logical endpoints, which always includes every
    /// key.
    pub(super) fn logical(
        &mut self,
        node: usize,
        data: impl Serialize,
        auth: Value,
    ) -> Response<Bytes> {
        let body = Envelope {
            auth,
            data,
            lease_duration: 0,
            lease_id: "",
            renewable: false,
            request_id: self.identity(),
            warnings: (),
            wrap_info: (),
        };
        self.enveloped(node, &body)
    }

    /// Like `logical`, with the additional top-level keys in `body`.
    pub(super) fn logical_with(
        &mut self,
        node: usize,
        mut body: Value,
        data: Value,
    ) -> Response<Bytes> {
        body["request_id"] = json!(self.identity());
        body["lease_id"] = json!("");
        body["renewable"] = json!(false);
        body["lease_duration"] = json!(0);
        body["data"] = data;
        body["wrap_info"] = Value::Null;
        body["warnings"] = Value::Null;
        body["auth"] = Value::Null;
        self.enveloped(node, &body)
    }

    fn enveloped(&self, node: usize, body: &impl Serialize) -> Response<Bytes> {
        let mut answer = self.native(node, 200, body);
        if self.nodes[node].release.from(7) {
            let index = json!({
                "cluster": self.cluster_of(node).0,
                "value": self.volume(node).committed.to_string(),
            });
            set(
                &mut answer,
                "x-vault-index",
                &base64(index.to_string().as_bytes()),
            );
        }
        answer
    }

    /// Builds a 307 redirect to the active server's API address.
    pub(super) fn redirect(&self, node: usize, pod: &str, path: &str) -> Response<Bytes> {
        let mut answer = self.bare(node, 307);
        set(
            &mut answer,
            "location",
            &format!("{}{path}", self.shape.api(pod)),
        );
        set(&mut answer, "content-length", "0");
        answer
    }
}

/// Sets a header.
pub(super) fn set(answer: &mut Response<Bytes>, name: &'static str, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        answer
            .headers_mut()
            .insert(HeaderName::from_static(name), value);
    }
}

fn base64(bytes: &[u8]) -> String {
    const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut text = String::new();
    for piece in bytes.chunks(3) {
        let byte = |at: usize| u32::from(piece.get(at).copied().unwrap_or(0));
        let bits = byte(0) << 16 | byte(1) << 8 | byte(2);
        for digit in 0..4 {
            let value = bits >> (18 - 6 * digit) & 63;
            let found = ALPHABET.get(usize::try_from(value).unwrap_or(0));
            let used = digit <= piece.len();
            text.push(if used {
                found.map_or('=', |c| char::from(*c))
            } else {
                '='
            });
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn base64_is_padded() {
        assert_eq!(base64(br#"{"value":"60"}"#), "eyJ2YWx1ZSI6IjYwIn0=");
        assert_eq!(base64(b"ab"), "YWI=");
        assert_eq!(base64(b"abc"), "YWJj");
        assert_eq!(base64(b"a"), "YQ==");
    }
}
