//! Assembles the HTTP client for the API server.

use std::{sync::Arc, time::Duration};

use http::{Request, Response, StatusCode, header::AUTHORIZATION, request::Parts};
use http_body_util::{BodyExt as _, combinators::UnsyncBoxBody};
use hyper::body::Bytes;
use kube::{
    Client, Config,
    client::{Body, ConfigExt},
};
use tokio::time::{Instant, sleep, timeout};
use tower::{BoxError, ServiceBuilder, service_fn};

use super::{
    count::{RequestCounts, verb},
    login::{Login, LoginError, Session},
    request_deadline::RequestDeadline,
    response_limit,
    retry_after::{self, RetryAfter},
    shared_reads::SharedReads,
};

type Outcome = Result<Response<UnsyncBoxBody<Bytes, BoxError>>, BoxError>;

/// What all clients of a connection share.
pub(super) struct Sender {
    pub(super) session: Session,
    pub(super) deadline: RequestDeadline,
    pub(super) retry_after: RetryAfter,
}

/// Builds a client with baoctl's own HTTP stack, because kube's cannot renew credentials after a
/// 401 or set `TCP_NODELAY`.
pub(super) fn client(
    config: &Config,
    counts: &RequestCounts,
    shared: &SharedReads,
    sender: Arc<Sender>,
) -> kube::Result<Client> {
    let send = service_fn(move |request| Arc::clone(&sender).send(request));
    let service = ServiceBuilder::new()
        .layer(shared)
        .layer(counts)
        .layer(config.base_uri_layer())
        .layer(config.extra_headers_layer()?)
        .service(send);
    Ok(Client::new(service, config.default_namespace.clone()))
}

impl Sender {
    /// Sends a request, honouring `Retry-After`. A read waits for the delay and is retried. A write
    /// fails instead, so that the engine checks again whether the write is still safe
    /// (`docs/facts/kubernetes.md` K19).
    async fn send(self: Arc<Self>, request: Request<Body>) -> Outcome {
        let (head, body) = request.into_parts();
        let body = body.collect_bytes().await?;
        let mut patience = if head.method.is_safe() {
            self.deadline.limit()
        } else {
            Duration::ZERO
        };
        if let Some(delay) = self.retry_after.remaining(&head) {
            if delay.duration > patience {
                let response = retry_after::refusal(delay);
                return Ok(response.map(|body| body.map_err(BoxError::from).boxed_unsync()));
            }
            patience -= delay.duration;
            sleep(delay.duration).await;
        }
        loop {
            let response = self.send_authenticated(&head, &body).await?;
            match self.retry_after.note(&head, &response) {
                Some(delay) if delay <= patience => {
                    drop(response);
                    patience -= delay;
                    sleep(delay).await;
                }
                _ => return Ok(response),
            }
        }
    }

    /// Sends a request. After a 401, renews the credentials and, if they changed, repeats the
    /// request once. That is safe even for a write, because the server has not acted on the
    /// rejected request.
    async fn send_authenticated(&self, head: &Parts, body: &Bytes) -> Outcome {
        let login = self.login(None).await?;
        let response = self.send_once(&login, head, body).await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }
        let renewed = self.login(Some(&login)).await?;
        if renewed.has_credential_of(&login) {
            return Ok(response);
        }
        self.send_once(&renewed, head, body).await
    }

    /// Waits for credentials, up to the request deadline. After a timeout, the login continues in
    /// the background.
    async fn login(&self, rejected: Option<&Arc<Login>>) -> Result<Arc<Login>, LoginError> {
        let limit = self.deadline.limit();
        let login = timeout(limit, self.session.login(rejected)).await;
        login.unwrap_or_else(|_| Err(LoginError::still_running(limit)))
    }

    async fn send_once(&self, login: &Login, head: &Parts, body: &Bytes) -> Outcome {
        let mut request = Request::from_parts(head.clone(), Body::from(body.clone()));
        if let Some(header) = login.authorization() {
            request.headers_mut().insert(AUTHORIZATION, header.clone());
        }
        let began = Instant::now();
        let response = login.pool().send(request, &self.deadline).await;
        // The rest of the query is omitted, because that of an exec contains a whole script.
        let mut query = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
        let selector = query.find(|it| it.0 == "labelSelector");
        tracing::debug!(
            verb = verb(&head.method, &head.uri),
            path = head.uri.path(),
            selector = selector.as_ref().map(|it| &*it.1),
            status = response.as_ref().ok().map(|it| it.status().as_u16()),
            ms = u64::try_from(began.elapsed().as_millis()).ok(),
            "API request"
        );
        let response = response?;
        if response.status() != StatusCode::UNAUTHORIZED {
            login.mark_accepted();
        }
        Ok(response_limit::apply(head, response))
    }
}
