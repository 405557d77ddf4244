//! Builds a request to one server, and maps error responses to port errors.

use std::cell::Cell;

use http::{HeaderName, HeaderValue, Method, Request, Response, StatusCode, header::CONTENT_TYPE};
use hyper::body::Bytes;
use secrecy::{ExposeSecret, SecretString};
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    bao::{
        transport::{Chunks, Transport},
        wire::{Envelope, Errors, clean, parse},
    },
    model::{explanation::Cause, kubernetes::workload::Pod},
    ports::PortError,
};

const REQUEST: HeaderName = HeaderName::from_static("x-vault-request");
const NO_FORWARDING: HeaderName = HeaderName::from_static("x-vault-no-request-forwarding");
pub(super) const TOKEN: HeaderName = HeaderName::from_static("x-vault-token");
const WRAP_TTL: HeaderName = HeaderName::from_static("x-vault-wrap-ttl");

/// A path that baoctl reads for two checks (`docs/facts/openbao.md` O2, O22):
///
/// - Whether a token is valid. The path needs no token, but rejects an invalid one.
/// - Whether a standby can become active. If so, it serves this read instead of forwarding it.
pub(super) const MOUNTS: &str = "sys/internal/ui/mounts";

/// An OpenBao API request. Does not implement `Debug`, because a login's body contains a token.
#[derive(Clone)]
pub(super) struct Call {
    method: Method,
    path: String,
    forwarded: bool,
    wrapped: Option<&'static str>,
    body: Option<Bytes>,
}

impl Call {
    /// A GET with forwarding disabled. A server that would have to forward it responds with 307
    /// instead (`docs/facts/openbao.md` O20).
    pub(super) fn read(path: &str) -> Self {
        Self {
            method: Method::GET,
            path: ["/v1/", path].concat(),
            forwarded: false,
            wrapped: None,
            body: None,
        }
    }

    /// A GET of a whole path, which a standby may forward.
    pub(super) fn probe(path: &str) -> Self {
        Self {
            path: path.to_owned(),
            ..Self::read("").forwarded()
        }
    }

    /// A PUT with forwarding disabled, so that only the addressed server can act on it.
    pub(super) fn put(path: &str) -> Self {
        Self {
            method: Method::PUT,
            ..Self::read(path)
        }
    }

    /// A POST that a standby may forward to the active server.
    pub(super) fn post(path: &str, body: Option<&impl Serialize>) -> Result<Self, PortError> {
        let body = body
            .map(serde_json::to_vec)
            .transpose()
            .map_err(|error| PortError::other(error.to_string()))?;
        Ok(Self {
            method: Method::POST,
            forwarded: true,
            body: body.map(Bytes::from),
            ..Self::read(path)
        })
    }

    /// A DELETE that a standby may forward to the active server.
    pub(super) fn delete(path: &str) -> Self {
        Self {
            method: Method::DELETE,
            ..Self::read(path).forwarded()
        }
    }

    /// Sets the JSON body.
    pub(super) fn with(self, body: &impl Serialize) -> Result<Self, PortError> {
        let body = serde_json::to_vec(body).map_err(|error| PortError::other(error.to_string()))?;
        Ok(Self {
            body: Some(Bytes::from(body)),
            ..self
        })
    }

    /// Allows a standby to forward the request.
    pub(super) fn forwarded(self) -> Self {
        Self {
            forwarded: true,
            ..self
        }
    }

    /// Requests response wrapping with this TTL.
    pub(super) fn wrapped_for(self, ttl: &'static str) -> Self {
        Self {
            wrapped: Some(ttl),
            ..self
        }
    }

    pub(super) fn request(self, token: Option<&SecretString>) -> Result<Request<Bytes>, PortError> {
        let mut request = Request::builder()
            .method(self.method)
            .uri(self.path)
            .header(REQUEST, HeaderValue::from_static("true"));
        if !self.forwarded {
            request = request.header(NO_FORWARDING, HeaderValue::from_static("1"));
        }
        if let Some(token) = token {
            let mut value = HeaderValue::from_str(token.expose_secret()).map_err(|_| {
                PortError::Invalid(
                    "the token contains characters that are not valid in an HTTP header".to_owned(),
                )
            })?;
            value.set_sensitive(true);
            request = request.header(TOKEN, value);
        }
        if let Some(ttl) = self.wrapped {
            request = request.header(WRAP_TTL, ttl);
        }
        if self.body.is_some() {
            request = request.header(CONTENT_TYPE, "application/json");
        }
        request
            .body(self.body.unwrap_or_default())
            .map_err(|error| PortError::Invalid(error.to_string()))
    }
}

/// Sends calls and counts them.
pub(super) struct Caller<T> {
    pub(super) transport: T,
    sent: Cell<u64>,
}

impl<T: Transport> Caller<T> {
    pub(super) const fn new(transport: T) -> Self {
        Self {
            transport,
            sent: Cell::new(0),
        }
    }

    /// Requests sent so far.
    pub(super) fn sent(&self) -> u64 {
        self.sent.get()
    }

    /// Sends a call and reads the whole response, whatever its status.
    pub(super) async fn send(
        &self,
        pod: &Pod,
        call: Call,
        token: Option<&SecretString>,
    ) -> Result<Response<Bytes>, PortError> {
        let request = call.request(token)?;
        self.sent.set(self.sent.get() + 1);
        self.transport.send(pod, request).await
    }

    /// Sends a call and streams the response body.
    pub(super) async fn open(
        &self,
        pod: &Pod,
        call: Call,
        token: Option<&SecretString>,
    ) -> Result<Response<Chunks>, PortError> {
        let request = call.request(token)?;
        self.sent.set(self.sent.get() + 1);
        self.transport.open(pod, request).await
    }
}

/// Parses the `data` field of a successful response.
pub(super) fn data<U: DeserializeOwned>(response: &Response<Bytes>) -> Result<U, PortError> {
    let envelope: Envelope<U> = whole(response)?;
    Ok(envelope.data)
}

/// Parses the whole body of a successful response.
pub(super) fn whole<U: DeserializeOwned>(response: &Response<Bytes>) -> Result<U, PortError> {
    if response.status() != StatusCode::OK {
        return Err(refusal(response.status(), response.body()));
    }
    parse(response.body()).map_err(PortError::other)
}

/// Error messages that mean that the server is not active and changed nothing (O20).
const NOT_ACTIVE: [&str; 8] = [
    "vault is sealed",
    "local node not active",
    "no active vault instance found",
    "node is not active",
    "node is not the leader",
    "not the leader",
    "leadership transfer in progress",
    "raft storage autopilot is not initialized",
];

/// Error messages that mean that the server lost leadership during the request. A write may have
/// been committed.
const LEADERSHIP_LOST: [&str; 3] = [
    "leadership lost while committing log",
    "raft is already shutdown",
    "active context canceled after getting state lock",
];

/// Checks that a change was accepted. An unrecognized error becomes `NoAnswer` (outcome unknown),
/// because the change may have been stored or queued before the error occurred.
pub(super) fn accepted(status: StatusCode, body: &[u8]) -> Result<(), PortError> {
    if status == StatusCode::NO_CONTENT {
        return Ok(());
    }
    match refusal(status, body) {
        PortError::Other(text) => Err(PortError::no_answer(text)),
        error => Err(error),
    }
}

/// Maps an unsuccessful response to a port error (O20, O21).
pub(super) fn refusal(status: StatusCode, body: &[u8]) -> PortError {
    let errors = parse::<Errors>(body).ok();
    let text = errors.as_ref().map_or_default(Errors::text);
    let says = |texts: &[&str]| errors.as_ref().is_some_and(|it| it.mentions(texts));
    let code = status.as_u16();
    let described = if text.is_empty() {
        format!("status {code}")
    } else {
        format!("status {code}: {text}")
    };
    match status {
        _ if status.is_redirection() => not_active(),
        StatusCode::FORBIDDEN if text.is_empty() => PortError::Forbidden(described),
        StatusCode::FORBIDDEN => PortError::Forbidden(text),
        StatusCode::NOT_FOUND => PortError::NotFound("the API path".to_owned()),
        StatusCode::TOO_MANY_REQUESTS => PortError::TooManyRequests(described),
        _ if status.is_client_error() => PortError::Invalid(described),
        _ if status.is_server_error() && says(&LEADERSHIP_LOST) => {
            PortError::NoAnswer(Cause::Status(code).because(described))
        }
        _ if status.is_server_error() && says(&NOT_ACTIVE) => not_active(),
        _ => PortError::Other(Cause::Status(code).because(clean(&described))),
    }
}

/// The error for a request to a server that is not, or is no longer, active.
pub(super) fn not_active() -> PortError {
    PortError::Conflict {
        what: "the active server".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(status: u16, text: &str) -> PortError {
        let body = serde_json::json!({ "errors": [text] }).to_string();
        refusal(
            StatusCode::from_u16(status).expect("a status"),
            body.as_bytes(),
        )
    }

    #[test]
    fn error_responses_are_classified_by_status_and_message() {
        for (status, text) in [
            (307, ""),
            (
                500,
                "local node not active but active cluster node not found",
            ),
            (503, "Vault is sealed"),
            (503, "no active Vault instance found"),
        ] {
            assert_eq!(refused(status, text), not_active(), "{status} {text}");
        }
        assert_eq!(
            refused(500, "leadership lost while committing log"),
            PortError::NoAnswer(
                Cause::INTERNAL_ERROR.because("status 500: leadership lost while committing log")
            )
        );
        assert_eq!(
            refused(403, "1 error occurred:\n\t* permission denied\n\n"),
            PortError::Forbidden("permission denied".to_owned())
        );
        assert!(matches!(refused(429, ""), PortError::TooManyRequests(_)));
        assert!(matches!(
            refused(400, "missing role"),
            PortError::Invalid(_)
        ));
        assert!(matches!(refused(500, "disk full"), PortError::Other(_)));
        assert_eq!(
            refusal(StatusCode::BAD_GATEWAY, b"<html>"),
            PortError::Other(Cause::Status(502).because("status 502"))
        );
    }
}
