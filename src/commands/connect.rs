//! The real ports of one cluster, from what was typed.

use std::{env, path::Path, rc::Rc};

use secrecy::{ExposeSecret, SecretSlice, SecretString};

use crate::{
    bao::{Identity, Security, ServerNames, TlsTransport, TokenSource, Trust},
    cli::{
        access::{AccessArgs, ConnectChoice},
        change::{LockArgs, OperatorAccount as Account, WaiverArgs},
        target::TargetArgs,
    },
    error::Error,
    input,
    k8s::{self, Direct, Kube, OperatorAccount, PortForward},
    model::{
        cluster::Cluster, exit_code::ExitCode, intent::StepDownVia, names::ClusterRef,
        waiver::Waiver, workload::Pod,
    },
    ports::{Dial, PortError, Stream},
};

use super::{
    api_server::{ApiServer, logged_in, unconfigured},
    clock::SystemClock,
    first_reads::FirstReads,
    only_cluster::only_cluster,
    reach::{AccountJwt, Reach, Side, Way},
};

/// Streams to the pods, by the way that was chosen.
pub(super) enum Streams {
    Forward(Box<PortForward>),
    Direct(Direct),
    /// There is no way, for this reason.
    None(String),
}

impl Dial for Streams {
    async fn dial(&self, pod: &Pod) -> Result<Box<dyn Stream>, PortError> {
        match self {
            Self::Forward(forward) => forward.dial(pod).await,
            Self::Direct(direct) => direct.dial(pod).await,
            Self::None(why) => Err(PortError::Forbidden(why.clone())),
        }
    }
}

/// The way to real nodes.
pub(super) type Tls = TlsTransport<Streams, SystemClock>;

impl Side<SystemClock> {
    /// Connects to Kubernetes and finds the cluster meant.
    pub(super) async fn open(
        target: &TargetArgs,
        name: Option<&str>,
        lock: Option<&LockArgs>,
        first_reads: FirstReads,
    ) -> Result<Self, Error> {
        let connection = logged_in(target, first_reads.login_timeout).await?;
        let client = connection.client().map_err(unconfigured)?;
        let clock = SystemClock::start();
        let server = ApiServer::of(&connection);
        let namespace = target
            .namespace
            .clone()
            .unwrap_or_else(|| connection.default_namespace().to_owned());
        let kind = target.kind.map(Into::into);
        let name = if let Some(name) = name {
            name.to_owned()
        } else {
            let reads = (clock, first_reads);
            only_cluster(
                &client,
                (&namespace, kind, target.api_group),
                reads,
                &server,
            )
            .await?
        };
        let operator = match lock.and_then(|lock| lock.as_operator.as_ref()) {
            None => None,
            Some(Account::Named { namespace, name }) => Some(OperatorAccount {
                namespace: namespace.clone(),
                name: name.clone(),
            }),
            Some(Account::Find) => Some(
                first_reads
                    .read(&clock, || k8s::find_operator(&client))
                    .await
                    .map_err(|error| {
                        server.unread(error).hint(
                            "Specify the operator's ServiceAccount with \
                                 --as-operator=NAMESPACE/NAME",
                        )
                    })?,
            ),
        };
        let locked = operator
            .as_ref()
            .map(|account| connection.impersonating(account))
            .transpose()
            .map_err(unconfigured)?;
        let maintenance = lock.is_some_and(|lock| lock.maintenance_override);
        let kube = Kube::new(
            ClusterRef { namespace, name },
            k8s::Access {
                own: client.clone(),
                locked,
                maintenance_override: maintenance,
            },
            Rc::new(clock),
        )
        .map_err(|error| Error::new(ExitCode::Usage, error.to_string()))?;
        if let Some(account) = &operator {
            kube.trust_operator(account.clone());
        }
        Ok(Self {
            kube: Rc::new(kube),
            kind,
            api_group: target.api_group,
            server,
            clock,
            counts: connection.counts().clone(),
            in_cluster: connection.is_in_cluster(),
            own: client,
            operator,
            maintenance,
            request_timeout: target.request_timeout,
            first_reads,
        })
    }

    /// Sets up the way to the nodes.
    pub(super) async fn reach(
        self,
        access: &AccessArgs,
        waivers: Option<&WaiverArgs>,
        step_down: StepDownVia,
    ) -> Result<Reach<Tls, SystemClock>, Error> {
        let cluster = self.cluster().await?;
        let security = self.security(access, &cluster).await?;
        let streams = self.streams(access);
        self.reached(cluster, (access, waivers), step_down, (streams, security))
    }

    /// The same for a command that only shows: without the nodes' CA no node is
    /// asked, and the rest is shown.
    pub(super) async fn reach_if_possible(
        self,
        cluster: Cluster,
        (access, waivers): (&AccessArgs, Option<&WaiverArgs>),
        step_down: StepDownVia,
    ) -> Result<Reach<Tls, SystemClock>, Error> {
        let (way, no_trust) = match self.security(access, &cluster).await {
            Ok(security) => ((self.streams(access), security), None),
            Err(error) if access.ca_cert.is_some() || access.client_cert.is_some() => {
                return Err(error);
            }
            Err(error) => {
                let why = error.body().message;
                let nobody = Trust::nobody().into();
                ((Streams::None(why.clone()), nobody), Some(why))
            }
        };
        let mut reach = self.reached(cluster, (access, waivers), step_down, way)?;
        reach.access.no_trust = no_trust;
        Ok(reach)
    }

    fn reached(
        self,
        cluster: Cluster,
        (access, waivers): (&AccessArgs, Option<&WaiverArgs>),
        step_down: StepDownVia,
        (streams, security): (Streams, Security),
    ) -> Result<Reach<Tls, SystemClock>, Error> {
        let transport =
            TlsTransport::new(streams, self.clock, self.server_names(&cluster), security)?
                .with_plain_pods(has_mixed_tls(&cluster));
        let source = token((access, waivers), &self, &cluster)?;
        let way = Way {
            forward: forwards(access, self.in_cluster),
            ca_from_secret: access.ca_cert.is_none() && !cluster.spec.plain_http,
            keeps_files: true,
            step_down,
        };
        Ok(self.with_nodes(cluster, transport, source, way))
    }

    /// How the servers' listeners are spoken to.
    async fn security(&self, access: &AccessArgs, cluster: &Cluster) -> Result<Security, Error> {
        if cluster.spec.plain_http && !has_mixed_tls(cluster) {
            return Ok(Security::Plain);
        }
        let named = access.tls_server_name.clone();
        Ok(Security::Tls {
            trust: self.trust(access, cluster).await?,
            server_name: named.or_else(|| cluster.spec.acme_domain.clone()),
            identity: identity(access)?,
        })
    }

    fn streams(&self, access: &AccessArgs) -> Streams {
        let reference = self.kube.reference();
        if forwards(access, self.in_cluster) {
            let forward = PortForward::new(self.own.clone(), &reference.namespace);
            Streams::Forward(Box::new(forward))
        } else {
            Streams::Direct(Direct::new(reference.clone()))
        }
    }

    /// Whom the nodes are verified against.
    async fn trust(&self, access: &AccessArgs, cluster: &Cluster) -> Result<Trust, Error> {
        let bundle = match &access.ca_cert {
            Some(file) => read("--ca-cert", file)?,
            None if cluster.chart.is_some() => ca_from_environment()?,
            None => self
                .first_reads
                .read(&self.clock, || self.kube.ca_bundle())
                .await
                .map_err(|error| {
                    // A cluster without that Secret is not the command line's fault.
                    let message = format!("cannot read the servers' CA certificate: {error}");
                    Error::new(ExitCode::Unreachable, message)
                        .hint("Pass --ca-cert FILE, or grant permission to read that Secret")
                })?,
        };
        Trust::from_pem(&bundle).map_err(|error| {
            Error::new(ExitCode::Usage, "the servers' CA certificate is invalid").because(error)
        })
    }

    fn server_names(&self, cluster: &Cluster) -> ServerNames {
        let reference = self.kube.reference();
        let chart = cluster.chart.as_ref();
        ServerNames {
            headless_service: chart
                .map_or(&reference.name, |chart| &chart.headless_service)
                .clone(),
            namespace: reference.namespace.clone(),
        }
    }
}

fn has_mixed_tls(cluster: &Cluster) -> bool {
    cluster.chart.as_ref().is_some_and(|chart| chart.mixed_tls)
}

/// The CA bundle that the `bao` CLI would use.
fn ca_from_environment() -> Result<Vec<u8>, Error> {
    for variable in ["BAO_CACERT", "VAULT_CACERT"] {
        if let Some(file) = env::var_os(variable).filter(|file| !file.is_empty()) {
            return read(variable, Path::new(&file));
        }
    }
    let message = "no CA certificate is available to verify the servers";
    Err(Error::new(ExitCode::Unreachable, message).hint("Pass --ca-cert FILE or set BAO_CACERT"))
}

fn read(flag: &str, file: &Path) -> Result<Vec<u8>, Error> {
    input::read_pem(file).map_err(|error| {
        Error::new(
            ExitCode::Usage,
            format!("cannot read {flag} {}", file.display()),
        )
        .because(error)
    })
}

/// What is presented to servers that demand a certificate.
fn identity(access: &AccessArgs) -> Result<Option<Identity>, Error> {
    let (Some(certificate), Some(key)) = (&access.client_cert, &access.client_key) else {
        return Ok(None);
    };
    let certificate = read("--client-cert", certificate)?;
    let key = SecretSlice::from(read("--client-key", key)?);
    Identity::from_pem(&certificate, key.expose_secret())
        .map(Some)
        .map_err(|error| {
            Error::new(
                ExitCode::Usage,
                "the client certificate or its key is invalid",
            )
            .because(error)
        })
}

/// Whether the nodes are reached through the API server.
fn forwards(access: &AccessArgs, in_cluster: bool) -> bool {
    match access.connect {
        ConnectChoice::PortForward => true,
        ConnectChoice::Direct => false,
        // A pod that was given a kubeconfig may look at another cluster's pods.
        ConnectChoice::Auto => !in_cluster,
    }
}

/// A token given, by file or environment, or else a login. Commands that can do without
/// any say by their waivers whether they are to.
fn token(
    (access, waivers): (&AccessArgs, Option<&WaiverArgs>),
    side: &Side<SystemClock>,
    cluster: &Cluster,
) -> Result<TokenSource<AccountJwt<SystemClock>>, Error> {
    if waivers.is_some_and(|waivers| waivers.no_token) {
        if cluster.chart.is_some() {
            return Ok(TokenSource::None);
        }
        let message = "--no-token is supported only for Helm chart clusters";
        return Err(Error::new(ExitCode::Usage, message).hint(
            "Omit --no-token. On operator clusters, baoctl logs in with the upgrade \
                 ServiceAccount",
        ));
    }
    let withheld = |why: &str| {
        // What was said once need not be said again.
        let stored = cluster.run.known().and_then(Option::as_ref);
        let said = stored.is_some_and(|run| run.waivers.contains(&Waiver::NoToken));
        match waivers {
            Some(_) if said => TokenSource::None,
            Some(_) => TokenSource::Withheld(format!(
                "{why}; to continue without a token, pass --no-token"
            )),
            None => TokenSource::Withheld(why.to_owned()),
        }
    };
    if cluster.spec.plain_http && !access.allow_plain_http {
        return Ok(withheld(
            "the servers do not use TLS, so sending them a token requires --allow-plain-http",
        ));
    }
    if let Some(file) = &access.token_file {
        let text = input::read_token(file).map_err(|error| {
            Error::new(
                ExitCode::Usage,
                format!("cannot read --token-file {}", file.display()),
            )
            .because(error)
        })?;
        return given(&text, "--token-file");
    }
    if let Ok(text) = env::var("BAO_TOKEN")
        && !text.trim().is_empty()
    {
        return given(&SecretString::from(text), "BAO_TOKEN");
    }
    if cluster.chart.is_some() {
        return Ok(withheld(
            "no token was provided with --token-file or BAO_TOKEN",
        ));
    }
    let role = &cluster.spec.jwt_role;
    Ok(side.login(&access.jwt_audience, &access.auth_mount, role))
}

fn given(text: &SecretString, source: &str) -> Result<TokenSource<AccountJwt<SystemClock>>, Error> {
    let token = input::trim_token(text.expose_secret());
    if token.is_empty() {
        return Err(Error::new(
            ExitCode::Usage,
            format!("the token from {source} is empty"),
        ));
    }
    Ok(TokenSource::Given {
        token: SecretString::from(token),
        source: source.to_owned(),
    })
}
