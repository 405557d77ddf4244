//! The production transport: HTTP/1.1 over a dialled stream, with TLS if the listener uses it.

use std::{error::Error, io, pin::pin, rc::Rc, sync::Arc, time::Duration};

use futures::{
    SinkExt as _, StreamExt,
    channel::mpsc,
    future::{Either, select},
    stream,
};
use http::{
    HeaderValue, Method, Request, Response, Uri,
    header::{CONTENT_LENGTH, HOST},
};
use http_body_util::{BodyExt, Full, LengthLimitError, Limited, StreamBody};
use hyper::{
    body::{Body, Bytes, Frame, Incoming},
    client::conn::http1,
};
use hyper_util::rt::TokioIo;
use rustls::{AlertDescription, CertificateError};
use rustls_pki_types::{CertificateDer, ServerName};
use tokio_rustls::{TlsConnector, client::TlsStream};

use crate::{
    bao::{
        certificate,
        connections::{self, Connection, Connections, Dialling, Outgoing},
        security::{Connector, Security},
        token_scope::{HEALTH_PATH, TokenScope},
        transport::{Chunks, PeerRoute, RepairTransport, Transport},
        trust::CaReader,
        wire::clean,
    },
    model::{
        explanation::Cause,
        kubernetes::{
            endpoint::{DEFAULT_PORT, Endpoint, Endpoints, Route},
            workload::Pod,
        },
        names::{PodName, PodRef},
        server::{
            certificate::ServerCertificate,
            connection_failure::ConnectionFailure,
            pod_client::{PodClient, PodClients},
            validity::Validity,
        },
    },
    ports::{Clock, Dial, PortError, Stream},
};

/// The size limit for a response that is read into memory. The largest expected response, the Raft
/// configuration, is a few KiB.
const LARGEST_ANSWER: usize = 4 << 20;

/// How the pods of a cluster are named in their certificates:
/// `<pod>.<headless service>.<namespace>.svc`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerNames {
    /// The name of the headless Service. The operator names it after the cluster.
    pub headless_service: String,
    /// The namespace.
    pub namespace: String,
}

impl ServerNames {
    pub(super) fn of(&self, pod: &PodName) -> String {
        format!("{pod}.{}.{}.svc", self.headless_service, self.namespace)
    }
}

/// The transport over port-forwards or sockets. It keeps one connection for each pod (by name and
/// UID), follows no redirects, and verifies every server that uses TLS.
pub struct TlsTransport<D, C> {
    dial: Rc<D>,
    clock: C,
    names: ServerNames,
    connector: Option<Rc<Connector>>,
    ca_reader: Option<Rc<CaReader>>,
    /// Whether to connect without TLS to a pod that has TLS disabled.
    allows_plain_pods: bool,
    /// Each pod's port and scheme, if known. These override what the pod's spec implies.
    endpoints: Option<Rc<Endpoints>>,
    /// The path of the certificate in a pod for which `endpoints` has none.
    certificate_file: Option<&'static str>,
    token_scope: Option<Box<TokenScope>>,
    connections: Connections,
    pub(crate) clients: PodClients,
}

impl<D: Dial + 'static, C: Clock> TlsTransport<D, C> {
    /// Creates a transport. Connections are opened on demand.
    ///
    /// # Errors
    ///
    /// Fails if the client certificate does not match its key.
    pub fn new(
        dial: D,
        clock: C,
        names: ServerNames,
        security: impl Into<Security>,
    ) -> Result<Self, PortError> {
        let connector = security.into().connector()?.map(Rc::new);
        Ok(Self {
            dial: Rc::new(dial),
            clock,
            names,
            connector,
            ca_reader: None,
            allows_plain_pods: false,
            endpoints: None,
            certificate_file: None,
            token_scope: None,
            connections: Connections::default(),
            clients: PodClients::default(),
        })
    }

    /// If `allowed` is true, connects without TLS to pods that have TLS disabled. An upgrade that
    /// turns TLS on or off needs this, because both kinds of pod exist while it runs.
    #[must_use]
    pub fn with_plain_pods(mut self, allowed: bool) -> Self {
        self.allows_plain_pods = allowed;
        self
    }

    pub(crate) fn with_endpoints(mut self, endpoints: Option<Rc<Endpoints>>) -> Self {
        self.endpoints = endpoints;
        self
    }

    pub(crate) const fn with_certificate_file(mut self, path: Option<&'static str>) -> Self {
        self.certificate_file = path;
        self
    }

    fn endpoint(&self, pod: &Pod) -> Endpoint {
        let by_spec = Endpoint {
            port: DEFAULT_PORT,
            is_plain: pod.plain_http,
        };
        self.endpoints.as_ref().map_or(by_spec, |it| it.of(pod))
    }

    /// Sets the conditions that a server must meet to receive a token that the user did not pass
    /// explicitly, such as the one from `bao login`.
    pub(crate) fn with_token_scope(mut self, scope: Option<Box<TokenScope>>) -> Self {
        self.token_scope = scope;
        self
    }

    /// Sets the reader that reloads the CA if a server's certificate fails verification.
    pub(crate) fn with_ca_reader(mut self, reader: Option<CaReader>) -> Self {
        self.ca_reader = reader.map(Rc::new);
        self
    }

    /// Takes the pod's idle connection from the pool, if it is still usable.
    async fn kept(&self, pod: &PodRef) -> Option<Connection> {
        let mut connection = self.connections.take(pod, self.clock.monotonic())?;
        connection.sender.ready().await.ok()?;
        Some(connection)
    }

    async fn connect(&self, pod: &Pod) -> Result<Connection, PortError> {
        let connection = self.dial_pod(pod).await?;
        self.clients.record(
            pod.pod.name.as_str(),
            self.client_in(pod, connection.certificates.first()),
        );
        Ok(connection)
    }

    /// How a client in the pod reaches the listener that has presented `certificate`.
    fn client_in(&self, pod: &Pod, certificate: Option<&CertificateDer<'_>>) -> PodClient {
        let port = self.endpoint(pod).port;
        let endpoints = self.endpoints.as_ref();
        let file = endpoints
            .and_then(|it| it.certificate_of(pod))
            .map(String::as_str);
        let scheme = certificate.map_or("http", |_| "https");
        let is_default = port == DEFAULT_PORT && certificate.is_none() == pod.plain_http;
        PodClient {
            address: Some(match endpoints.map(|it| it.route) {
                None | Some(Route::PortForward) => format!("{scheme}://127.0.0.1:{port}"),
                Some(Route::Direct) => format!("{scheme}://{}", self.authority(pod)),
            }),
            is_default_address: (is_default || endpoints.is_none()) && !pod.has_remote_client,
            certificate_file: certificate
                .and(file.or(self.certificate_file))
                .map(str::to_owned),
            server_name: certificate.map(|it| self.verified_name(pod, Some(it))),
            validity: certificate.and_then(|it| Validity::of(it)),
        }
    }

    /// baoctl accepts several names for a pod, but another client checks only the one it is given.
    fn verified_name(&self, pod: &Pod, certificate: Option<&CertificateDer<'_>>) -> String {
        let connector = self.connector.as_ref();
        let requested = connector.and_then(|it| it.server_name.clone());
        let requested = requested.unwrap_or_else(|| self.names.of(&pod.pod.name));
        let verified = connector
            .zip(certificate)
            .and_then(|(connector, it)| connector.verified_name(it, &requested));
        verified.unwrap_or(requested)
    }

    /// Dials the pod, or continues a dial that an earlier caller left pending.
    async fn dial_pod(&self, pod: &Pod) -> Result<Connection, PortError> {
        let now = self.clock.monotonic();
        if let Some(why) = self.connections.reason_not_to_dial(&pod.pod, now) {
            let text = format!("waiting to reconnect: {why}");
            return Err(PortError::NoAnswer(why.cause().because(text)));
        }
        let mut earlier = self.connections.take_dialling(&pod.pod);
        // A lost node must not slow down every observation.
        let patience = match (&mut earlier, pod.has_silent_kubelet()) {
            (None, false) => None,
            (Some(dialling), true) => Some(dialling.patience(now)),
            _ => Some(connections::AGAIN),
        };
        let mut attempt = Attempt {
            connections: &self.connections,
            pod: &pod.pod,
            dialling: earlier,
        };
        let dialling = match attempt.dialling.as_mut() {
            Some(dialling) => dialling,
            None => attempt.dialling.insert(self.begin(pod, now)?),
        };
        let Some(patience) = patience else {
            let connected = (&mut *dialling).await;
            return self.connected(attempt, connected);
        };
        let age = dialling.age(now);
        let waited = match select(&mut *dialling, pin!(self.clock.sleep(patience))).await {
            Either::Left((connected, _)) => Some(connected),
            Either::Right(_) => None,
        };
        match waited {
            Some(connected) => self.connected(attempt, connected),
            None if age >= connections::LONGEST => {
                let why = format!(
                    "the connection timed out after {} s",
                    connections::LONGEST.as_secs()
                );
                self.connected(attempt, Err(PortError::no_answer(why)))
            }
            None => Err(PortError::no_answer(format!(
                "the connection is slow, or the server hangs: still connecting after {:.1} s",
                age.as_secs_f32()
            ))),
        }
    }

    fn begin(&self, pod: &Pod, now: Duration) -> Result<Dialling, PortError> {
        let tls = match &self.connector {
            None => None,
            Some(_) if self.allows_plain_pods && self.endpoint(pod).is_plain => None,
            Some(connector) => {
                let name = connector.server_name.clone();
                let name = name.unwrap_or_else(|| self.names.of(&pod.pod.name));
                let name = ServerName::try_from(name)
                    .map_err(|error| PortError::Invalid(error.to_string()))?;
                Some(TlsTarget {
                    connector: Rc::clone(connector),
                    ca_reader: self.ca_reader.clone(),
                    name,
                })
            }
        };
        let connected = handshake(Rc::clone(&self.dial), tls, pod.clone());
        Ok(Dialling::begin(now, connected))
    }

    /// Ends a connection attempt and records its result in the pool.
    fn connected(
        &self,
        mut attempt: Attempt<'_>,
        connected: Result<Connection, PortError>,
    ) -> Result<Connection, PortError> {
        attempt.dialling = None;
        let failed = connected.as_ref().err().map(Into::into);
        let at = self.clock.monotonic();
        self.connections
            .dialled(attempt.pod, failed.map(|why| (at, why)));
        connected
    }

    /// Sends a request. Fails without sending it if `token_scope` does not allow this server to
    /// receive the request's token.
    async fn exchange_in_scope(
        &self,
        pod: &Pod,
        request: Request<Bytes>,
    ) -> Result<(Response<Incoming>, Connection), PortError> {
        let scope = self.scope_of(pod, &request).await?;
        self.exchange(pod, request, scope).await
    }

    /// If the request carries the token that `token_scope` restricts, checks the server's cluster
    /// ID and returns the scope. The caller must still check the connection's certificate.
    async fn scope_of(
        &self,
        pod: &Pod,
        request: &Request<Bytes>,
    ) -> Result<Option<&TokenScope>, PortError> {
        let scope = self.token_scope.as_deref();
        let scope = scope.filter(|scope| scope.applies_to(request));
        if let Some(scope) = scope {
            let health = async {
                let mut request = Request::new(Bytes::new());
                *request.uri_mut() = Uri::from_static(HEALTH_PATH);
                let (response, connection) = self.exchange(pod, request, None).await?;
                Ok(self.read(pod, response, connection).await?.into_body())
            };
            Box::pin(scope.check_cluster_id(health)).await?;
        }
        Ok(scope)
    }

    fn authority(&self, pod: &Pod) -> String {
        let name = self.names.of(&pod.pod.name);
        let port = self.endpoint(pod).port;
        format!("{name}:{port}")
    }

    fn host(&self, pod: &Pod) -> Result<HeaderValue, PortError> {
        HeaderValue::try_from(self.authority(pod))
            .map_err(|error| PortError::Invalid(error.to_string()))
    }

    /// Returns an idle connection, or opens a new one.
    async fn any(&self, pod: &Pod) -> Result<Connection, PortError> {
        match self.kept(&pod.pod).await {
            Some(connection) => Ok(connection),
            None => self.connect(pod).await,
        }
    }

    /// Sends a request and returns the response before its body is read. A pooled connection may
    /// have closed unnoticed, so a GET that fails on one is retried on a new connection. Other
    /// methods are not retried, because the server may have acted on them.
    async fn exchange(
        &self,
        pod: &Pod,
        mut request: Request<Bytes>,
        scope: Option<&TokenScope>,
    ) -> Result<(Response<Incoming>, Connection), PortError> {
        request.headers_mut().insert(HOST, self.host(pod)?);
        let outgoing = |request: Request<Bytes>| request.map(|it| Outgoing::Left(Full::new(it)));
        let check = |connection: &Connection| {
            scope.map_or(Ok(()), |it| it.check_connection(&connection.certificates))
        };
        if let Some(mut connection) = self.kept(&pod.pod).await {
            check(&connection)?;
            match connection
                .sender
                .send_request(outgoing(request.clone()))
                .await
            {
                Ok(response) => return Ok((response, connection)),
                Err(error) if request.method() == Method::GET && !error.is_parse() => {
                    tracing::debug!(pod = %pod.pod, "reconnecting: {}", chain(&error));
                }
                Err(error) => return Err(lost(&error)),
            }
        }
        let mut connection = self.connect(pod).await?;
        check(&connection)?;
        match connection.sender.send_request(outgoing(request)).await {
            Ok(response) => Ok((response, connection)),
            Err(error) => Err(connection.into_error().unwrap_or_else(|| lost(&error))),
        }
    }

    /// Reads the whole response, and keeps the connection for the next request.
    async fn read(
        &self,
        pod: &Pod,
        response: Response<Incoming>,
        connection: Connection,
    ) -> Result<Response<Bytes>, PortError> {
        let (head, body) = response.into_parts();
        let too_long = || {
            PortError::other(format!(
                "the response is larger than {LARGEST_ANSWER} bytes"
            ))
        };
        if body.size_hint().lower() > LARGEST_ANSWER as u64 {
            return Err(too_long());
        }
        let body = Limited::new(body, LARGEST_ANSWER)
            .collect()
            .await
            .map_err(|error| {
                if error.is::<LengthLimitError>() {
                    too_long()
                } else {
                    PortError::no_answer(clean(&chain(&*error)))
                }
            })?
            .to_bytes();
        self.connections
            .put(&pod.pod, connection, self.clock.monotonic());
        Ok(Response::from_parts(head, body))
    }
}

impl<D: Dial + 'static, C: Clock> Transport for TlsTransport<D, C> {
    async fn prepare(&self, pod: &Pod) {
        let turn = self.connections.turn(&pod.pod);
        let _asking = turn.lock().await;
        if !self
            .connections
            .is_unconnected(&pod.pod, self.clock.monotonic())
        {
            return;
        }
        let mut attempt = Attempt {
            connections: &self.connections,
            pod: &pod.pod,
            dialling: self.begin(pod, self.clock.monotonic()).ok(),
        };
        if let Some(dialling) = &mut attempt.dialling
            && dialling.finish().await
        {
            let took = dialling.age(self.clock.monotonic());
            if took > connections::SLOW {
                let name = &pod.pod.name;
                let seconds = took.as_secs_f32();
                tracing::warn!("the connection to {name} is slow: it took {seconds:.1} s to open");
            }
        }
    }

    async fn send(&self, pod: &Pod, request: Request<Bytes>) -> Result<Response<Bytes>, PortError> {
        let turn = self.connections.turn(&pod.pod);
        let _asking = turn.lock().await;
        let (response, connection) = self.exchange_in_scope(pod, request).await?;
        self.read(pod, response, connection).await
    }

    async fn open(
        &self,
        pod: &Pod,
        request: Request<Bytes>,
    ) -> Result<Response<Chunks>, PortError> {
        let (response, connection) = self.exchange_in_scope(pod, request).await?;
        // The stream owns the connection, which is not returned to the pool, so that a finished
        // download leaves nothing open.
        Ok(response.map(|body| stream::unfold(Some((body, connection)), next_chunk).boxed_local()))
    }

    async fn certificate(
        &self,
        pod: &Pod,
        pods: &[PodName],
    ) -> Result<ServerCertificate, PortError> {
        let Some(connector) = &self.connector else {
            return Err(PortError::other("the server's listener does not use TLS"));
        };
        // If all servers share one TLS name, do not check the pod names. The handshake has already
        // verified the shared name.
        let pods = if connector.server_name.is_some() {
            &[]
        } else {
            pods
        };
        let turn = self.connections.turn(&pod.pod);
        let _asking = turn.lock().await;
        // An open connection keeps the certificate from before a reload.
        let last = self.clients.of(pod.pod.name.as_str()).validity;
        let connection = if last.is_some_and(|it| it.is_near_end(self.clock.wall())) {
            self.connect(pod).await?
        } else {
            self.any(pod).await?
        };
        let presented = connection.certificates.first().cloned();
        self.connections
            .put(&pod.pod, connection, self.clock.monotonic());
        presented
            .and_then(|certificate| certificate::read(&certificate, pods, &self.names))
            .ok_or_else(|| PortError::other("cannot parse the server's certificate"))
    }
}

impl<D: Dial + 'static, C: Clock> RepairTransport for TlsTransport<D, C> {
    async fn upload(
        &self,
        pod: &Pod,
        mut request: Request<Bytes>,
        size: u64,
        pieces: impl futures::Stream<Item = io::Result<Bytes>>,
    ) -> Result<Response<Bytes>, PortError> {
        let scope = self.scope_of(pod, &request).await?;
        let mut connection = self.any(pod).await?;
        scope.map_or(Ok(()), |it| it.check_connection(&connection.certificates))?;
        request.headers_mut().insert(HOST, self.host(pod)?);
        request.headers_mut().insert(CONTENT_LENGTH, size.into());
        let (mut sender, receiver) = mpsc::channel(1);
        let request = request.map(|_| Outgoing::Right(StreamBody::new(receiver)));
        let feed = async move {
            let mut pieces = pin!(pieces);
            while let Some(piece) = pieces.next().await
                && sender.send(piece.map(Frame::data)).await.is_ok()
            {}
        };
        // Stop sending as soon as a response arrives: a server that refuses the request does not
        // read the body.
        let response = match select(pin!(connection.sender.send_request(request)), pin!(feed)).await
        {
            Either::Left((response, _)) => response,
            Either::Right(((), response)) => response.await,
        };
        self.read(pod, response.map_err(|error| lost(&error))?, connection)
            .await
    }

    fn flags_in(&self, pod: &PodName) -> Vec<String> {
        self.clients.flags(pod.as_str())
    }

    async fn route_to(&self, pod: &Pod) -> Result<PeerRoute, PortError> {
        let connection = self.any(pod).await?;
        let certificate = connection.certificates.first().cloned();
        self.connections
            .put(&pod.pod, connection, self.clock.monotonic());
        let scheme = certificate.as_ref().map_or("http", |_| "https");
        Ok(PeerRoute {
            address: format!("{scheme}://{}", self.authority(pod)),
            server_name: self.verified_name(pod, certificate.as_ref()),
            certificate,
        })
    }
}

/// Holds a pending dial while one caller waits for it. If the caller times out, dropping this guard
/// stores the dial in the pool for the next caller.
struct Attempt<'a> {
    connections: &'a Connections,
    pod: &'a PodRef,
    dialling: Option<Dialling>,
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        if let Some(dialling) = self.dialling.take() {
            self.connections.keep_dialling(self.pod, dialling);
        }
    }
}

type Download = Option<(Incoming, Connection)>;

/// Returns the next chunk of a body. The stream ends after an error.
async fn next_chunk(download: Download) -> Option<(Result<Bytes, PortError>, Download)> {
    let (mut body, connection) = download?;
    loop {
        match body.frame().await? {
            Ok(frame) => {
                if let Ok(data) = frame.into_data() {
                    return Some((Ok(data), Some((body, connection))));
                }
            }
            Err(error) => return Some((Err(lost(&error)), None)),
        }
    }
}

/// Maps the error of a broken connection to a port error.
fn lost(error: &hyper::Error) -> PortError {
    if let Some(demanded) = demands_certificate(error) {
        return demanded;
    }
    let first: &(dyn Error + 'static) = error;
    let mut kinds = std::iter::successors(Some(first), |it| (*it).source())
        .filter_map(|it| it.downcast_ref().map(io::Error::kind));
    let cause = if kinds.any(|it| it == io::ErrorKind::ConnectionRefused) {
        Cause::Connection(ConnectionFailure::PortClosed)
    } else {
        Cause::Failed
    };
    PortError::NoAnswer(cause.because(clean(&chain(error))))
}

/// Formats an error with its causes, which hyper's own message omits.
fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text.push_str(": ");
        text.push_str(&error.to_string());
        cause = error.source();
    }
    text
}

/// How to verify one server.
struct TlsTarget {
    connector: Rc<Connector>,
    ca_reader: Option<Rc<CaReader>>,
    name: ServerName<'static>,
}

/// Dials a pod and performs the TLS and HTTP handshakes. Without TLS, the server's identity is not
/// verified.
async fn handshake<D: Dial>(
    dial: Rc<D>,
    tls: Option<TlsTarget>,
    pod: Pod,
) -> Result<Connection, PortError> {
    let stream = dial.dial(&pod).await?;
    let Some(TlsTarget {
        connector,
        ca_reader,
        name,
    }) = tls
    else {
        return over(stream, Vec::new()).await;
    };
    let connect = |config, stream| TlsConnector::from(config).connect(name.clone(), stream);
    let config = connector.config();
    let stream = match (connect(Arc::clone(&config), stream).await, ca_reader) {
        (Err(mut error), Some(reader)) if another_ca_may_help(&error) => {
            let source = &reader.source;
            let trust = (reader.read)().await.map_err(|why| {
                let failure = ConnectionFailure::CaUnreadable;
                let why = clean(&why);
                PortError::Other(failure.because(format!(
                    "{}; {failure} from {source}: {why}",
                    no_tls(&error)
                )))
            })?;
            if connector.add_trust(trust) {
                tracing::warn!(
                    "the CA in {source} has changed; trusting both the new and the previous CA"
                );
            }
            // Retry if a CA has been added since this handshake began, either just above or by a
            // concurrent handshake.
            if !Arc::ptr_eq(&config, &connector.config()) {
                let stream = dial.dial(&pod).await?;
                match connect(connector.config(), stream).await {
                    Ok(stream) => return over_tls(stream).await,
                    Err(again) if another_ca_may_help(&again) => error = again,
                    Err(other) => return Err(no_tls(&other)),
                }
            }
            let error = no_tls(&error);
            let text = format!("{error}; the current CA in {source} does not verify it");
            return Err(PortError::Other(error.cause().because(text)));
        }
        (result, _) => result.map_err(|error| no_tls(&error))?,
    };
    over_tls(stream).await
}

/// Returns true if the handshake rejected a certificate that a different CA might verify. Returns
/// false for a name mismatch: names are checked only after the CA has verified the chain.
fn another_ca_may_help(error: &io::Error) -> bool {
    use CertificateError::{NotValidForName, NotValidForNameContext};
    matches!(refused(error), Some(rustls::Error::InvalidCertificate(why))
        if !matches!(why, NotValidForName | NotValidForNameContext { .. }))
}

async fn over_tls(stream: TlsStream<Box<dyn Stream>>) -> Result<Connection, PortError> {
    let presented = stream.get_ref().1.peer_certificates();
    let certificates = presented.unwrap_or_default().to_vec();
    over(stream, certificates).await
}

/// Starts HTTP/1.1 on a stream, with or without TLS.
async fn over<S: Stream + 'static>(
    stream: S,
    certificates: Vec<CertificateDer<'static>>,
) -> Result<Connection, PortError> {
    let (sender, connection) = http1::handshake(TokioIo::new(stream))
        .await
        .map_err(|error| lost(&error))?;
    let driver = tokio::spawn(async move {
        let error = connection.await.err()?;
        tracing::debug!("the connection closed: {}", chain(&error));
        Some(lost(&error))
    });
    Ok(Connection::new(sender, certificates, driver))
}

const ALGORITHMS: ConnectionFailure = ConnectionFailure::UnsupportedAlgorithm;

/// Maps a failed TLS handshake to a port error. A problem with a certificate, an algorithm or the
/// protocol becomes `Other`. Any other failure becomes `NoAnswer`, because a retry may fix it.
fn no_tls(error: &io::Error) -> PortError {
    if let Some(demanded) = demands_certificate(error) {
        return demanded;
    }
    match refused(error) {
        Some(rustls::Error::InvalidCertificate(why)) => {
            let way = match why {
                CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                    let failure = ConnectionFailure::ExpiredCertificate;
                    return PortError::Other(
                        failure.because(clean(&format!("{failure}: {error}"))),
                    );
                }
                CertificateError::NotValidForName
                | CertificateError::NotValidForNameContext { .. } => {
                    "; if all servers share one certificate, pass its name with --tls-server-name \
                     NAME"
                }
                CertificateError::UnsupportedSignatureAlgorithmContext { .. }
                | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
                    return PortError::Other(ALGORITHMS.because(format!(
                        "the server's certificate is signed with an unsupported algorithm; \
                         {ALGORITHMS}"
                    )));
                }
                CertificateError::Other(other)
                    if other.to_string().contains("CaUsedAsEndEntity") =>
                {
                    "; if it is self-signed, pass the certificate itself with --ca-cert FILE"
                }
                _ => "",
            };
            let seen = clean(&format!(
                "{}: {error}",
                ConnectionFailure::InvalidCertificate
            ));
            PortError::Other(ConnectionFailure::InvalidCertificate.because(format!("{seen}{way}")))
        }
        // List all possible causes, because the server sends the same alert for each.
        Some(rustls::Error::AlertReceived(AlertDescription::HandshakeFailure)) => {
            PortError::Other(ConnectionFailure::HandshakeRefused.because(format!(
                "{}: baoctl does not support the key exchange CurveP521 (add X25519 to the \
                 listener's tls_key_exchange_preferences), or CBC cipher suites; the server's log \
                 shows which applies",
                ConnectionFailure::HandshakeRefused
            )))
        }
        Some(rustls::Error::InvalidMessage(_)) => {
            let failure = ConnectionFailure::NoTls;
            PortError::Other(failure.because(clean(&format!("{failure}: {error}"))))
        }
        _ if error.kind() == io::ErrorKind::ConnectionRefused => {
            PortError::NoAnswer(ConnectionFailure::PortClosed.because(clean(&error.to_string())))
        }
        _ => PortError::no_answer(clean(&format!("the TLS handshake failed: {error}"))),
    }
}

/// Returns an error with advice if the server requires a client certificate. With TLS 1.3, the
/// server reports this only after the handshake, in response to the first request.
fn demands_certificate(error: &(dyn Error + 'static)) -> Option<PortError> {
    let mut next = Some(error);
    while let Some(cause) = next {
        let demanded = cause.downcast_ref().and_then(refused);
        if let Some(rustls::Error::AlertReceived(
            AlertDescription::CertificateRequired | AlertDescription::BadCertificate,
        )) = demanded
        {
            let failure = ConnectionFailure::ClientCertificateRequired;
            let text = format!("{failure}; pass --client-cert FILE --client-key FILE");
            return Some(PortError::Other(failure.because(text)));
        }
        next = cause.source();
    }
    None
}

fn refused(error: &io::Error) -> Option<&rustls::Error> {
    error.get_ref()?.downcast_ref()
}

#[cfg(test)]
mod tests {
    use rustls::{client::danger::ServerCertVerifier as _, crypto::aws_lc_rs};
    use rustls_pki_types::{UnixTime, pem::PemObject as _};

    use super::*;
    use crate::bao::{pod_names::PodNameVerifier, trust::Trust};

    #[test]
    fn a_p521_authority_is_accepted() {
        let pem = include_str!("../../tests/it/fixtures/p521-ca-and-server.pem");
        let (authority, server) = pem.split_at(pem.rfind("-----BEGIN").expect("two certificates"));
        let verifier = PodNameVerifier {
            trust: Trust::from_pem(authority.as_bytes()).expect("a CA"),
            is_exact: true,
            algorithms: aws_lc_rs::default_provider().signature_verification_algorithms,
        };
        let server = CertificateDer::from_pem_slice(server.as_bytes()).expect("a certificate");
        let name = ServerName::try_from("bao").expect("a name");
        let in_2030 = UnixTime::since_unix_epoch(Duration::from_secs(1_900_000_000));
        let result = verifier.verify_server_cert(&server, &[], &name, &[], in_2030);
        assert_eq!(result.map(drop), Ok(()));
    }

    #[test]
    fn an_expired_certificate_is_named_as_the_cause() {
        let at = |seconds| UnixTime::since_unix_epoch(Duration::from_secs(seconds));
        let dated = CertificateError::ExpiredContext {
            time: at(2),
            not_after: at(1),
        };
        for why in [CertificateError::Expired, dated] {
            let error = no_tls(&io::Error::other(rustls::Error::from(why)));
            assert_eq!(
                error.cause().connection_failure(),
                Some(ConnectionFailure::ExpiredCertificate)
            );
        }
    }

    #[test]
    fn a_refused_handshake_names_the_possible_causes() {
        let alert = rustls::Error::AlertReceived(AlertDescription::HandshakeFailure);
        let error = no_tls(&io::Error::other(alert));
        let message = clean(&error.to_string());
        for cause in ["tls_key_exchange_preferences", "CBC", "which applies"] {
            assert!(message.contains(cause), "{message}");
        }
        let failure = error.cause().connection_failure();
        assert!(failure.is_some_and(ConnectionFailure::is_permanent));
    }
}
