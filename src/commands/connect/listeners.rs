//! Chooses the CA, server name and client certificate for the servers' listeners.

use std::{fs, path::Path, rc::Rc, time::Duration};

use secrecy::{ExposeSecret as _, SecretSlice};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    time::timeout,
};

use super::{Listeners, Streams, bao_cli::BaoCli, ca_reload::CaLocation, session::KubeSession};
use crate::{
    bao::{Identity, Security, Trust},
    cli::access::AccessArgs,
    commands::{
        platform::{CaLookup, Conventions},
        process::clock::SystemClock,
    },
    error::Error,
    input,
    model::{
        cluster::Cluster,
        exit_code::ExitCode,
        kubernetes::{
            endpoint::{Endpoint, Endpoints, Route},
            workload::Pod,
        },
        names,
    },
    ports::PortError,
};

/// Where the CA certificates come from.
pub(super) struct CaSource {
    /// The source's name in messages, such as `--ca-cert` or `Secret prod-tls-ca`.
    pub(super) name: String,
    /// Where to reload the certificates from, or `None` if they cannot be read again.
    pub(super) location: Option<CaLocation>,
}

impl CaSource {
    pub(super) const fn is_operator_secret(&self) -> bool {
        matches!(self.location, Some(CaLocation::OperatorSecret))
    }
}

/// The endpoints in the servers' configuration, or why they are unknown.
pub(super) type Found = Result<Rc<Endpoints>, PortError>;

pub(super) async fn endpoints(
    kubernetes: &KubeSession<SystemClock>,
    cluster: &mut Cluster,
    route: Route,
) -> Found {
    if !Conventions::of(cluster).has_own_listeners {
        return Err(PortError::NotFound("a listener of the user".to_owned()));
    }
    let streams = kubernetes.streams(route, None);
    let probe = async |pod: &Pod, port| probe(&streams, pod, port).await;
    let find = || Box::pin(kubernetes.kube.find_endpoints(cluster, route, &probe));
    let found = kubernetes.first_reads.read(&kubernetes.clock, find).await;
    if let Err(why) = &found {
        tracing::info!("using port 8200 and the scheme in the pod's spec: {why}");
    }
    kubernetes.kube.correct_scheme(cluster);
    found
}

/// The listener that responds on a port. A port-forward opens even if nothing listens, so this sends
/// a request. A listener with TLS rejects it with status 400.
async fn probe(streams: &Streams, pod: &Pod, port: u16) -> Option<Endpoint> {
    const REQUEST: &[u8] = b"HEAD /v1/sys/health HTTP/1.0\r\n\r\n";
    const LIMIT: Duration = Duration::from_secs(2);
    let listener = async {
        let mut stream = streams.dial_port(pod, port).await.ok()?;
        stream.write_all(REQUEST).await.ok()?;
        let mut status = [0; "HTTP/1.0 400".len()];
        stream.read_exact(&mut status).await.ok()?;
        Some(Endpoint {
            port,
            is_plain: status.starts_with(b"HTTP/") && !status.ends_with(b"400"),
        })
    };
    timeout(LIMIT, Box::pin(listener)).await.ok()?
}

/// How to connect to the listeners, and where the CA came from if they use TLS.
pub(super) async fn security(
    kubernetes: &KubeSession<SystemClock>,
    access: &AccessArgs,
    cluster: &Cluster,
    endpoints: &Found,
) -> Result<(Security, Option<CaSource>), Error> {
    if cluster.spec.plain_http && !Listeners::of(cluster).mixed_tls {
        let flags = [
            access.ca_cert.as_ref().map(|_| "--ca-cert"),
            access.tls_server_name.as_ref().map(|_| "--tls-server-name"),
            access.client_cert.as_ref().map(|_| "--client-cert"),
        ];
        super::report_unused(flags.into_iter().flatten(), "the servers do not use TLS");
        return Ok((Security::Plain, None));
    }
    let (bundle, source) = bundle(kubernetes, access, cluster, endpoints).await?;
    let mut trust = Trust::from_pem(&bundle).map_err(|error| {
        Error::new(ExitCode::Usage, "the servers' CA certificate is invalid").because(error)
    })?;
    // Accept the server name that `bao` uses in addition to the pods' own names. It must not
    // replace them, because the user's environment may be set up for another cluster.
    if let Some(name) = BaoCli::of(access).server_name()
        && !source.is_operator_secret()
    {
        trust.accept_name(&name);
    }
    // This is the only name that the operator requires of an external certificate.
    if cluster.is_reconciled() {
        trust.accept_name(&names::operator_server_name(&cluster.reference));
    }
    let named = access.tls_server_name.clone();
    let security = Security::Tls {
        trust,
        server_name: named.or_else(|| cluster.acme_domain().cloned()),
        identity: identity(access)?,
    };
    Ok((security, Some(source)))
}

async fn bundle(
    kubernetes: &KubeSession<SystemClock>,
    access: &AccessArgs,
    cluster: &Cluster,
    endpoints: &Found,
) -> Result<(Vec<u8>, CaSource), Error> {
    if let Some(file) = &access.ca_cert {
        let name = "--ca-cert".to_owned();
        let location = CaLocation::file(file.clone());
        let bundle = read(&name, file).map_err(|it| it.needs([&name]))?;
        return Ok((bundle, CaSource { name, location }));
    }
    let cli = BaoCli::of(access);
    let reads = kubernetes.first_reads;
    let clock = &kubernetes.clock;
    let kube = &kubernetes.kube;
    let message = match Conventions::of(cluster).ca {
        CaLookup::Environment => {
            if let Some(found) = ca_of_environment(cli) {
                return found;
            }
            let found = match endpoints {
                Ok(it)
                    if !it.has_tls_server
                        && !it.running.is_empty()
                        && it.certificate_file.is_none() =>
                {
                    let message =
                        "the new configuration turns TLS on, but its listener has no tls_cert_file";
                    return Err(Error::new(ExitCode::Unreachable, message)
                        .hint(
                            "Check tls_disable, and correct or revert the change before a pod \
                             restarts. If the listener uses ACME, pass --ca-cert FILE",
                        )
                        .needs(["--ca-cert"]));
                }
                Ok(endpoints) => reads.read(clock, || kube.listener_ca(endpoints)).await,
                Err(error) => Err(error.clone()),
            };
            match found {
                Ok((bundle, keys)) => {
                    let name = format!("Secret {}", keys.first().map_or("", |(secret, _)| secret));
                    let location = Some(CaLocation::SecretKeys(keys));
                    return Ok((bundle, CaSource { name, location }));
                }
                Err(error) => {
                    format!("no CA certificate is available to verify the servers: {error}")
                }
            }
        }
        CaLookup::OperatorSecret => match reads.read(clock, || kube.ca_bundle()).await {
            Ok(bundle) => {
                let name = format!("Secret {}-tls-ca", cluster.reference.name);
                let location = Some(CaLocation::OperatorSecret);
                return Ok((bundle, CaSource { name, location }));
            }
            Err(error) => match ca_of_environment(cli) {
                Some(Ok(found)) => return Ok(found),
                _ => format!("cannot read the servers' CA certificate: {error}"),
            },
        },
    };
    // Exit with `Unreachable` rather than `Usage`: a missing Secret is not a mistake on the command
    // line.
    Err(Error::new(ExitCode::Unreachable, message)
        .hint("Pass --ca-cert FILE or set BAO_CACERT")
        .needs(["--ca-cert"]))
}

/// The CA certificates that `bao` would use, and the variable that provides them.
pub(super) fn ca_of_environment(cli: BaoCli) -> Option<Result<(Vec<u8>, CaSource), Error>> {
    let (bundle, location, variable) = if let Some(file) = cli.variable("CACERT") {
        let location = CaLocation::file(file.path().to_owned());
        (read(&file.name, file.path()), location, file)
    } else if let Some(bytes) = cli.variable("CACERT_BYTES") {
        (Ok(bytes.text().into_bytes()), None, bytes)
    } else {
        let directory = cli.variable("CAPATH")?;
        let location = Some(CaLocation::Directory(directory.path().to_owned()));
        (
            read_all(&directory.name, directory.path()),
            location,
            directory,
        )
    };
    let name = variable.name;
    Some(bundle.map(|bundle| (bundle, CaSource { name, location })))
}

fn explain_unreadable(name: &str, path: &Path) -> Error {
    Error::new(
        ExitCode::Usage,
        format!("cannot read {name} {}", path.display()),
    )
}

fn read(name: &str, file: &Path) -> Result<Vec<u8>, Error> {
    input::read_pem(file).map_err(|error| explain_unreadable(name, file).because(error))
}

pub(super) fn read_all(name: &str, directory: &Path) -> Result<Vec<u8>, Error> {
    let entries = fs::read_dir(directory)
        .map_err(|error| explain_unreadable(name, directory).because(error))?;
    let mut bundle = Vec::new();
    for file in entries
        .flatten()
        .map(|it| it.path())
        .filter(|it| it.is_file())
    {
        bundle.extend(read(name, &file)?);
        bundle.push(b'\n');
        if bundle.len() > input::Limit::PEM.bytes() {
            return Err(explain_unreadable(name, directory).because(input::Limit::PEM.exceeded()));
        }
    }
    Ok(bundle)
}

/// Loads the client certificate for servers that require one.
fn identity(access: &AccessArgs) -> Result<Option<Identity>, Error> {
    if let (Some(certificate), Some(key)) = (&access.client_cert, &access.client_key) {
        return read_identity(("--client-cert", certificate), ("--client-key", key)).map(Some);
    }
    // If the client certificate from the environment is unusable, only warn. These servers may not
    // require one.
    let identity = identity_of_environment(BaoCli::of(access));
    Ok(identity.and_then(|it| it.inspect_err(|why| tracing::warn!("{why}")).ok()))
}

/// The client certificate that `bao` would present.
pub(super) fn identity_of_environment(cli: BaoCli) -> Option<Result<Identity, String>> {
    let (certificate, key) = cli
        .variable("CLIENT_CERT")
        .zip(cli.variable("CLIENT_KEY"))?;
    let identity = read_identity(
        (&certificate.name, certificate.path()),
        (&key.name, key.path()),
    );
    let unused =
        |error: Error| format!("{} is not used: {}", certificate.name, error.body().message);
    Some(identity.map_err(unused))
}

fn read_identity(certificate: (&str, &Path), key: (&str, &Path)) -> Result<Identity, Error> {
    let certificate = read(certificate.0, certificate.1)?;
    let key = SecretSlice::from(read(key.0, key.1)?);
    Identity::from_pem(&certificate, key.expose_secret()).map_err(|error| {
        Error::new(
            ExitCode::Usage,
            "the client certificate or its key is invalid",
        )
        .because(error)
    })
}
