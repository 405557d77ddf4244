//! A scripted HTTPS server on the loopback that stands in for an API server or identity provider.

use std::{
    fs,
    io::{self, BufRead as _, BufReader, Read, Write},
    net::{SocketAddr, TcpListener},
    sync::{Arc, Mutex},
    thread,
};

use rustls::{
    DigitallySignedStruct, DistinguishedName, Error, ServerConfig, ServerConnection,
    SignatureScheme, StreamOwned,
    client::danger::HandshakeSignatureValid,
    crypto::aws_lc_rs,
    server::danger::{ClientCertVerified, ClientCertVerifier},
};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use serde_json::{Value, json};

#[derive(Debug, Clone, Default)]
pub(crate) struct Request {
    /// The method and path, such as `GET /version`.
    pub(crate) line: String,
    pub(crate) authorization: String,
    pub(crate) bao_token: String,
    pub(crate) certificate: Option<Vec<u8>>,
    pub(crate) body: String,
}

pub(crate) enum Reply {
    Json(Value),
    Status(u16),
    RetryAfter(u16, u32),
    Endless,
}

pub(crate) struct MockApi {
    pub(crate) address: SocketAddr,
    pub(crate) ca: String,
    /// Contains `ca.pem` and the files of the test.
    pub(crate) directory: String,
    requests: Arc<Mutex<Vec<Request>>>,
}

impl MockApi {
    pub(crate) fn start(
        name: &str,
        script: impl Fn(&Request) -> Reply + Send + Sync + 'static,
    ) -> Self {
        let (config, ca) = tls();
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let mock = Self {
            address: listener.local_addr().expect("an address"),
            ca,
            directory: format!("{}/mock-api-{name}", env!("CARGO_TARGET_TMPDIR")),
            requests: Arc::default(),
        };
        let _ = fs::remove_dir_all(&mock.directory);
        fs::create_dir_all(&mock.directory).expect("a directory");
        mock.write("ca.pem", &mock.ca);
        let requests = Arc::clone(&mock.requests);
        let script = Arc::new(move |request: Request| {
            requests.lock().expect("no panic").push(request.clone());
            script(&request)
        });
        thread::spawn(move || {
            for socket in listener.incoming().flatten() {
                let config = Arc::clone(&config);
                let script = Arc::clone(&script);
                thread::spawn(move || serve(socket, config, &*script));
            }
        });
        mock
    }

    /// Writes a file into the directory and returns its path.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        let path = format!("{}/{name}", self.directory);
        fs::write(&path, content).expect("written");
        path
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(format!("{}/{name}", self.directory)).expect(name)
    }

    /// Writes the file `config` for this user and returns its path.
    pub(crate) fn kubeconfig(&self, user: &str) -> String {
        let text = format!(
            "# A comment\ncurrent-context: c\n\
             contexts: [{{name: c, context: {{cluster: c, user: u}}}}]\n\
             clusters:\n- name: c\n  cluster:\n    server: https://{}\n    \
             tls-server-name: localhost\n    certificate-authority: ca.pem\n\
             users: [{{name: u, user: {user}}}]\n",
            self.address
        );
        self.write("config", text)
    }

    pub(crate) fn requests(&self) -> Vec<Request> {
        self.requests.lock().expect("no panic").clone()
    }

    pub(crate) fn authorizations(&self) -> Vec<String> {
        let requests = self.requests().into_iter();
        requests.map(|request| request.authorization).collect()
    }
}

/// A server configuration for `localhost` and `127.0.0.1`, and its CA certificate.
pub(crate) fn tls() -> (Arc<ServerConfig>, String) {
    let authority = crate::support::bao_server::authority();
    let key = rcgen::KeyPair::generate().expect("a key");
    let names = ["localhost", "127.0.0.1"].map(str::to_owned);
    let mut params = rcgen::CertificateParams::new(names).expect("names");
    params.distinguished_name = rcgen::DistinguishedName::new();
    let certificate = params.signed_by(&key, &authority).expect("a certificate");
    let key = PrivateKeyDer::try_from(key.serialize_der()).expect("a key");
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_client_cert_verifier(Arc::new(AnyClient))
        .with_single_cert(vec![certificate.der().clone()], key);
    (Arc::new(config.expect("a configuration")), authority.pem())
}

/// Serves the requests of one connection.
pub(crate) fn serve(
    socket: impl Read + Write,
    config: Arc<ServerConfig>,
    script: &dyn Fn(Request) -> Reply,
) -> io::Result<()> {
    let connection = ServerConnection::new(config).map_err(io::Error::other)?;
    let mut reader = BufReader::new(StreamOwned::new(connection, socket));
    loop {
        let mut request = Request::default();
        let mut length = 0;
        for line in (&mut reader).lines() {
            let line = line?;
            match line.split_once(": ") {
                None if line.is_empty() => break,
                None => request.line = line.replace(" HTTP/1.1", ""),
                Some(("authorization", value)) => value.clone_into(&mut request.authorization),
                Some(("x-vault-token", value)) => value.clone_into(&mut request.bao_token),
                Some(("content-length", value)) => length = value.parse().expect("a length"),
                Some(_) => {}
            }
        }
        if request.line.is_empty() {
            return Ok(());
        }
        (&mut reader)
            .take(length)
            .read_to_string(&mut request.body)?;
        let stream = reader.get_mut();
        request.certificate = stream.conn.peer_certificates().map(|all| all[0].to_vec());
        respond(stream, script(request))?;
    }
}

fn respond(stream: &mut impl Write, reply: Reply) -> io::Result<()> {
    let failure = |code| json!({ "status": "Failure", "code": code, "message": "scripted" });
    let (code, header, body) = match reply {
        Reply::Json(body) => (200, String::new(), body),
        Reply::Status(code) => (code, String::new(), failure(code)),
        Reply::RetryAfter(code, wait) => (code, format!("retry-after: {wait}\r\n"), failure(code)),
        Reply::Endless => {
            stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
            loop {
                stream.write_all(&[b' '; 16 << 10])?;
            }
        }
    };
    let body = body.to_string();
    let head = format!(
        "HTTP/1.1 {code} X\r\n{header}content-length: {}",
        body.len()
    );
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())?;
    stream.flush()
}

/// Like an API server, requests a certificate and leaves the decision to the handler.
#[derive(Debug)]
struct AnyClient;

impl ClientCertVerifier for AnyClient {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let provider = aws_lc_rs::default_provider();
        provider
            .signature_verification_algorithms
            .supported_schemes()
    }
}
