//! Connects to a real cluster's API server and OpenBao servers, as the flags specify.

pub(super) mod admission_lock;
pub(super) mod api_server;
mod bao_cli;
mod ca_reload;
mod credential;
mod deleted;
mod destinations;
pub(super) mod elsewhere;
pub(super) mod first_reads;
pub(super) mod for_upgrade;
mod implicit_token;
pub(super) mod lease_holder;
mod listeners;
mod only_cluster;
pub(super) mod session;

use std::rc::Rc;

use self::{
    api_server::{ApiServer, unconfigured},
    first_reads::{FirstReads, Sharing},
    listeners::CaSource,
    only_cluster::only_cluster,
    session::{ConnectOptions, KubeSession, Session},
};
pub(super) use self::{
    credential::{GivenToken, Use},
    destinations::Destinations,
};
use super::{
    platform::{CaLookup, Conventions},
    process::clock::SystemClock,
};
use crate::{
    bao::{Security, ServerNames, TlsTransport, TokenSource, Trust},
    cli::{
        access::{AccessArgs, ConnectChoice},
        change::{LockArgs, OperatorAccount as Account},
        target::TargetArgs,
    },
    error::Error,
    k8s::{self, ClusterIdentity, Direct, Kube, OperatorAccount, PortForward},
    model::{
        check::missing_flag::MissingFlag,
        cluster::Cluster,
        exit_code::ExitCode,
        kubernetes::{
            endpoint::{Caller, DEFAULT_PORT, Endpoints, Route},
            workload::Pod,
        },
        names::ClusterRef,
        run::intent::StepDownVia,
    },
    ports::{Clock as _, Dial, PortError, Stream},
};

/// Opens streams to the pods, either by port-forward or directly.
pub(super) enum Streams {
    Forward(Box<PortForward>, Option<Rc<Endpoints>>),
    Direct(Direct, Option<Rc<Endpoints>>),
    /// The pods must not be contacted. The string is the reason.
    None(String),
}

impl Dial for Streams {
    async fn dial(&self, pod: &Pod) -> Result<Box<dyn Stream>, PortError> {
        let port = match self {
            Self::Forward(_, Some(all)) | Self::Direct(_, Some(all)) => all.of(pod).port,
            _ => DEFAULT_PORT,
        };
        self.dial_port(pod, port).await
    }
}

impl Streams {
    async fn dial_port(&self, pod: &Pod, port: u16) -> Result<Box<dyn Stream>, PortError> {
        match self {
            Self::Forward(forward, _) => forward.dial_port(pod, port).await,
            Self::Direct(direct, _) => direct.dial_port(pod, port).await,
            Self::None(why) => Err(PortError::Forbidden(why.clone())),
        }
    }
}

/// Contacts no server of a cluster that has replaced the command's own, so none receives its token.
pub(super) struct OwnServers {
    streams: Streams,
    identity: Rc<ClusterIdentity>,
}

impl Dial for OwnServers {
    async fn dial(&self, pod: &Pod) -> Result<Box<dyn Stream>, PortError> {
        if self.identity.is_replaced() {
            let why = "it was not contacted, because the cluster has a new UID";
            return Err(PortError::other(why.to_owned()));
        }
        self.streams.dial(pod).await
    }
}

/// The transport to real OpenBao servers.
pub(super) type Tls = TlsTransport<OwnServers, SystemClock>;

impl KubeSession<SystemClock> {
    /// Connects to Kubernetes and selects the named cluster, or else the namespace's only one.
    pub(super) async fn open(
        target: &TargetArgs,
        name: Option<&str>,
        lock: Option<&LockArgs>,
        first_reads: FirstReads,
    ) -> Result<Self, Error> {
        Self::open_in(&Destinations::default(), target, name, lock, first_reads).await
    }

    /// Like `open`, for a command that connects more than once.
    pub(super) async fn open_in(
        destinations: &Destinations,
        target: &TargetArgs,
        name: Option<&str>,
        lock: Option<&LockArgs>,
        first_reads: FirstReads,
    ) -> Result<Self, Error> {
        let connection = destinations
            .logged_in(target, first_reads.login_timeout)
            .await?;
        let client = connection.client().map_err(unconfigured)?;
        let clock = SystemClock::start();
        if first_reads.sharing != Sharing::Off {
            connection.shared_reads().begin(move || clock.monotonic());
        }
        let server = ApiServer::of(&connection);
        let namespace = target
            .namespace
            .clone()
            .unwrap_or_else(|| connection.default_namespace().to_owned());
        let kind = target.kind.map(Into::into);
        let name = if let Some(name) = name {
            name.to_owned()
        } else {
            only_cluster(
                &client,
                &namespace,
                kind,
                target.api_group,
                clock,
                first_reads,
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

        let mut kube = Kube::new(
            ClusterRef { namespace, name },
            k8s::Access {
                own: client.clone(),
                locked,
                maintenance_override: lock.is_some_and(|lock| lock.maintenance_override),
            },
            Rc::new(clock),
        )
        .map_err(|error| Error::new(ExitCode::Usage, error.to_string()))?;
        let cluster = kube.reference().clone();
        kube.identity =
            destinations.identity((cluster, server.clone(), target.kind, target.api_group));
        if let Some(account) = &operator {
            kube.trust_operator(account.clone());
        }
        if first_reads.sharing >= Sharing::Observation {
            kube.shared_reads = connection.shared_reads().clone();
            kube.read_ahead_for_observation();
        }
        if first_reads.sharing == Sharing::Examination {
            kube.read_ahead_for_examination();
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
            needs_impersonation: false,
            request_timeout: target.request_timeout,
            first_reads,
        })
    }

    /// Opens a session for a read-only command, which does not retry its initial reads.
    pub(super) async fn open_to_read(
        destinations: &Destinations,
        target: &TargetArgs,
        name: Option<&str>,
    ) -> Result<Self, Error> {
        Self::open_in(
            destinations,
            target,
            name,
            None,
            FirstReads::once(target.request_timeout),
        )
        .await
    }

    /// Keeps a command with `--yes` from asking whether a stored token belongs to this cluster.
    pub(super) fn forgo_questions(&self) {
        self.kube.identity.owns_stored_token.set(Some(false));
    }

    /// Sets up the connection to the OpenBao servers.
    ///
    /// If the TLS settings cannot be loaded, the session still opens: `no_trust` holds the error,
    /// and no server is contacted. The exception is if the user passed `--ca-cert` or
    /// `--client-cert`, in which case the error is returned.
    pub(super) async fn open_session(
        self,
        cluster: Cluster,
        access: &AccessArgs,
        used: Use<'_>,
        step_down: StepDownVia,
    ) -> Result<Session<Tls, SystemClock>, Error> {
        self.open_session_with(cluster, access, used, step_down, None)
            .await
    }

    /// Like `open_session`. `token` replaces the credential that the flags would select.
    pub(super) async fn open_session_with(
        mut self,
        mut cluster: Cluster,
        access: &AccessArgs,
        used: Use<'_>,
        step_down: StepDownVia,
        token: Option<GivenToken>,
    ) -> Result<Session<Tls, SystemClock>, Error> {
        let route = if forwards(access, self.in_cluster) {
            Route::PortForward
        } else {
            Route::Direct
        };
        Box::pin(self.kube.remember_claims(&cluster)).await;
        if !matches!(used, Use::Read) {
            Box::pin(self.prepare_for_lock(&cluster)).await;
        }
        let found = Box::pin(listeners::endpoints(&self, &mut cluster, route)).await;
        let endpoints = found.clone().ok();
        // A commit that has turned TLS on without a certificate has no CA either, and its revert needs none.
        let needs_ca = endpoints.as_ref().is_none_or(|it| {
            it.has_tls_server || !it.next.is_plain && matches!(used, Use::Upgrade(_) | Use::Repair)
        });
        let untrusted = || (Security::from(Trust::nobody()), None);
        let (streams, (security, ca), no_trust) =
            match Box::pin(listeners::security(&self, access, &cluster, &found)).await {
                Ok(security) => (self.streams(route, endpoints.clone()), security, None),
                Err(error) if access.ca_cert.is_some() || access.client_cert.is_some() => {
                    return Err(error);
                }
                Err(_) if !needs_ca && Listeners::of(&cluster).mixed_tls => {
                    (self.streams(route, endpoints.clone()), untrusted(), None)
                }
                Err(error) => (
                    Streams::None(error.body().message),
                    untrusted(),
                    Some(error),
                ),
            };
        let has_certificate = matches!(
            security,
            Security::Tls {
                identity: Some(_),
                ..
            }
        );
        let Listeners { names, mixed_tls } = Listeners::of(&cluster);
        let identity = Rc::clone(&self.kube.identity);
        let servers = OwnServers { streams, identity };
        let transport =
            TlsTransport::new(servers, self.clock, names, security)?.with_plain_pods(mixed_tls);
        let credential = Box::pin(credential::choose(
            access, used, token, route, &self, &cluster,
        ))
        .await?;
        let scope = credential.scope.as_ref();
        // `token_conditions` tells the user at startup which servers may receive the `bao` CLI's
        // token. Omit it if that token is only a fallback for the login.
        let token_conditions = if credential.spare.is_none() {
            scope.and_then(|scope| scope.conditions())
        } else {
            None
        };
        let ca_reader = ca
            .as_ref()
            .and_then(|ca| Some(ca.location.clone()?.into_reader(ca.name.clone(), &self)));
        let transport = transport
            .with_endpoints(endpoints)
            .with_certificate_file((Conventions::of(&cluster).certificate_file)(&cluster))
            .with_token_scope(credential.scope)
            .with_ca_reader(ca_reader);
        let way = ConnectOptions {
            forward: route == Route::PortForward,
            ca_from_secret: ca.as_ref().is_some_and(CaSource::is_operator_secret)
                || (no_trust.is_some() && Conventions::of(&cluster).ca == CaLookup::OperatorSecret),
            is_simulated: false,
            step_down,
        };
        let clients = transport.clients.clone();
        let mut session = self.with_nodes(cluster, transport, credential.source, way);
        session.clients = clients;
        session.caller = Caller {
            route,
            has_certificate,
        };
        session.access.has_spare_token =
            matches!(credential.spare, Some(TokenSource::Given { .. }));
        session.token_conditions = token_conditions;
        session.nodes.keep_spare(credential.spare);
        session.missing_flags = Vec::from_iter(no_trust.as_ref().map(|_| MissingFlag::CaCert));
        session.missing_flags.extend(credential.missing_flags);
        session.ca_source = ca.map(|ca| ca.name);
        session.access.no_trust = no_trust.as_ref().map(|error| error.body().message);
        session.no_trust = no_trust;
        Ok(session)
    }

    fn streams(&self, route: Route, endpoints: Option<Rc<Endpoints>>) -> Streams {
        let reference = self.kube.reference();
        match route {
            Route::PortForward => {
                let forward = PortForward::new(self.own.clone(), &reference.namespace);
                Streams::Forward(Box::new(forward), endpoints)
            }
            Route::Direct => Streams::Direct(Direct::new(reference.clone()), endpoints),
        }
    }
}

/// How the servers of a cluster are addressed.
struct Listeners {
    names: ServerNames,
    /// Whether some of the pods use TLS and others do not.
    mixed_tls: bool,
}

impl Listeners {
    fn of(cluster: &Cluster) -> Self {
        let reference = &cluster.reference;

        Self {
            names: ServerNames {
                headless_service: cluster.headless_service().clone(),
                namespace: reference.namespace.clone(),
            },
            mixed_tls: cluster.chart().is_some_and(|it| it.mixed_tls),
        }
    }
}

/// Warns about each flag that has no effect. It is not an error, because earlier releases accept
/// these flags.
pub(super) fn report_unused<'a>(flags: impl IntoIterator<Item = &'a str>, because: &str) {
    for flag in flags {
        tracing::warn!("{flag} is not used, because {because}");
    }
}

/// Whether to reach the servers by port-forward through the API server.
fn forwards(access: &AccessArgs, in_cluster: bool) -> bool {
    match access.connect {
        ConnectChoice::PortForward => true,
        ConnectChoice::Direct => false,
        // `in_cluster` is false in a pod that was given a kubeconfig, because that kubeconfig may
        // point to another Kubernetes cluster.
        ConnectChoice::Auto => !in_cluster,
    }
}
