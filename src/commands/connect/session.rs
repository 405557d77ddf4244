//! The connections to one real or simulated cluster, and the initial reads that commands share.

use std::{cell::RefCell, env, future::Future, path::PathBuf, rc::Rc, time::Duration};

use futures::future::{Either, select};
use secrecy::SecretString;

use super::{
    api_server::ApiServer,
    deleted,
    destinations::{check_identity, while_ok},
    elsewhere,
    first_reads::FirstReads,
};
use crate::{
    bao::{BaoClient, Jwt, TokenSource, Transport, UnrevokedToken},
    decide::{
        operator::{login::create_account, migration},
        planning::permissions::Access,
        preflight::Intent,
    },
    engine,
    engine::{WithDeadlines, examine::Examiner},
    error::Error,
    input, k8s,
    k8s::{Kube, OperatorAccount, RequestCounts},
    model::{
        advice::{command::Command, next_step::NextStep},
        check::missing_flag::MissingFlag,
        cluster::Cluster,
        exit_code::ExitCode,
        kubernetes::{endpoint::Caller, runner::Runner},
        names::Pool,
        platform::ApiGroup,
        rights::ClusterKind,
        run::intent::StepDownVia,
        server::pod_client::PodClients,
        trial::PassedTrial,
    },
    ports::{
        BaoNodes as _, Checkpoints, Clock, Freshness, PortError, Workloads as _, of_requests,
        within, within_or,
    },
    ui::Screen,
};

/// Supplies the JWT for an OpenBao login.
pub(crate) struct AccountJwt<C> {
    pub(crate) kube: Rc<Kube<C>>,
    pub(crate) origin: JwtOrigin,
    /// The audience to request for the JWT. `None` selects the API server's default audience.
    pub(crate) audience: Option<String>,
}

pub(crate) enum JwtOrigin {
    /// The operator's ServiceAccount for upgrades, which a run creates if necessary.
    UpgradeAccount,
    /// A ServiceAccount in the cluster's namespace.
    Account(String),
    /// A file, which is read for each login.
    File(PathBuf),
}

impl<C: Clock + 'static> Jwt for AccountJwt<C> {
    async fn jwt(&self) -> Result<SecretString, PortError> {
        let audience = self.audience.as_deref();
        match &self.origin {
            JwtOrigin::UpgradeAccount => self.kube.login_token(audience.unwrap_or_default()).await,
            JwtOrigin::Account(name) => self.kube.account_token(name, audience).await,
            JwtOrigin::File(file) => input::read_token(file).map_err(|error| {
                PortError::Invalid(format!("cannot read {}: {error}", file.display()))
            }),
        }
    }

    fn source(&self) -> String {
        match &self.origin {
            JwtOrigin::UpgradeAccount => {
                format!(
                    "TokenRequest for {}-upgrade-serviceaccount",
                    self.kube.reference().name
                )
            }
            JwtOrigin::Account(name) => format!("TokenRequest for {name}"),
            JwtOrigin::File(file) => format!("the JWT in {}", file.display()),
        }
    }
}

/// The connection to Kubernetes for one cluster.
pub(crate) struct KubeSession<C> {
    pub(crate) kube: Rc<Kube<C>>,
    /// The kind of object that the cluster's name refers to, if `--kind` was passed.
    pub(crate) kind: Option<ClusterKind>,
    /// The API group of the OpenBaoCluster, if `--api-group` was passed.
    pub(crate) api_group: Option<ApiGroup>,
    pub(crate) server: ApiServer,
    pub(crate) clock: C,
    pub(crate) counts: RequestCounts,
    /// Whether baoctl uses the in-cluster configuration of the pod that it runs in.
    pub(crate) in_cluster: bool,
    /// A client with the user's own identity, which does not impersonate the operator.
    pub(crate) own: k8s::Client,
    pub(crate) operator: Option<OperatorAccount>,
    /// Whether only `--as-operator` would pass the operator's admission lock, and the user may use it.
    pub(crate) needs_impersonation: bool,
    /// How long one request to the API server may take.
    pub(crate) request_timeout: Duration,
    pub(crate) first_reads: FirstReads,
}

/// The connections to Kubernetes and to the OpenBao servers of one cluster.
pub(crate) struct Session<T, C> {
    pub(crate) kubernetes: KubeSession<C>,
    pub(crate) nodes: BaoClient<T, AccountJwt<C>, C>,
    pub(crate) access: Access,
    pub(crate) is_simulated: bool,
    /// The cluster as it was read when the session was opened.
    pub(crate) cluster: Cluster,
    /// Where the CA certificates came from.
    pub(crate) ca_source: Option<String>,
    /// A message that tells the user which servers may receive the token that was picked up from
    /// the `bao` CLI.
    pub(crate) token_conditions: Option<String>,
    /// The error from loading the servers' CA, if that failed. No server is contacted in that case.
    pub(crate) no_trust: Option<Error>,
    /// The flags that the user must add before baoctl can reach the servers or send them a token.
    pub(crate) missing_flags: Vec<MissingFlag>,
    /// Whether the token is the result of a question, so that the user knows its source.
    pub(crate) has_asked_for_token: bool,
    pub(crate) clients: PodClients,
    pub(crate) caller: Caller,
    /// The sessions of a guided upgrade share this.
    pub(crate) last_trial: Rc<RefCell<Option<PassedTrial>>>,
}

/// The connection settings that a session records in its `Access`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ConnectOptions {
    /// Whether the servers are reached by port-forward through the API server.
    pub(crate) forward: bool,
    /// Whether the CA comes from the operator's Secret `CLUSTER-tls-ca`.
    pub(crate) ca_from_secret: bool,
    /// A simulated cluster has no trial, and its snapshot files are deleted.
    pub(crate) is_simulated: bool,
    pub(crate) step_down: StepDownVia,
}

impl<C: Clock + Clone + 'static> KubeSession<C> {
    /// Returns the Kubernetes client with the request timeout applied to each call.
    pub(crate) fn with_deadlines(&self) -> WithDeadlines<'_, Kube<C>, C> {
        WithDeadlines::new(&self.kube, &self.clock, self.request_timeout)
    }

    /// Runs work that can be abandoned at any point, until it finds that the cluster was replaced.
    pub(crate) fn unless_replaced<T>(
        &self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> impl Future<Output = Result<T, Error>> {
        while_ok(
            || check_identity(self.kube.reference(), &self.kube.identity),
            work,
        )
    }

    /// Reads the OpenBaoCluster. If it is missing or forbidden, tries the Helm chart's StatefulSet
    /// of that name, unless `--kind` or `--api-group` rules that out.
    pub(crate) async fn cluster(&self) -> Result<Cluster, Error> {
        let ahead = Box::pin(self.kube.read_ahead_for_chart());
        match select(ahead, Box::pin(self.unless_replaced(self.find_cluster()))).await {
            Either::Left(((), find)) => find.await,
            Either::Right((found, _)) => found,
        }
    }

    async fn find_cluster(&self) -> Result<Cluster, Error> {
        if self.kind == Some(ClusterKind::StatefulSet) {
            return self.statefulset().await;
        }
        let kube = &self.kube;
        let read = self.first_reads.read(&self.clock, || async {
            kube.discover_operator(self.api_group).await?;
            kube.cluster(Freshness::Fresh).await
        });
        let error = match Box::pin(read).await {
            Ok(cluster) => return Ok(cluster),
            Err(error) => error,
        };
        // Also try the Helm chart after `Forbidden`, because its users need no permission on
        // OpenBaoClusters.
        let may_be_chart = matches!(error, PortError::NotFound(_) | PortError::Forbidden(_));
        if may_be_chart && (self.kind, self.api_group) == (None, None) {
            match Box::pin(self.first_reads.read(&self.clock, || kube.go_by_chart())).await {
                Ok(Some(cluster)) => return Ok(cluster),
                // A StatefulSet that could not be read may exist.
                Err(unread) if unread.is_transient() => return Err(self.server.unread(unread)),
                Ok(None) | Err(_) => {}
            }
        }
        Err(match error {
            PortError::NotFound(_) => self.not_found().await,
            _ => self.server.unread(error),
        })
    }

    /// Reads the cluster for a command that changes it. Fails while the OpenBaoCluster is being
    /// migrated to another API group.
    pub(crate) async fn cluster_to_change(&self) -> Result<Cluster, Error> {
        let cluster = self.cluster().await?;
        refuse_migration(&cluster)?;
        Ok(cluster)
    }

    /// Reads a Helm chart cluster without looking for an OpenBaoCluster first.
    async fn statefulset(&self) -> Result<Cluster, Error> {
        let read = self
            .first_reads
            .read(&self.clock, || self.kube.go_by_chart());
        let reference = self.kube.reference();
        match read.await {
            Ok(Some(cluster)) => Ok(cluster),
            Ok(None) => {
                if let Some(error) = self.remains().await {
                    return Err(error);
                }
                let what = format!("Helm chart StatefulSet {reference}");
                Err(Error::from(PortError::NotFound(what)).run(
                    "To list the StatefulSets",
                    Command::kubectl(&reference.namespace, "get statefulsets"),
                ))
            }
            Err(error) => Err(self.server.unread(error)),
        }
    }

    /// Reads the cluster as a Helm chart cluster. Returns `None` if that fails.
    pub(crate) async fn by_chart(&self) -> Option<Cluster> {
        let chart = self.kube.go_by_chart();
        within(&self.clock, of_requests(self.request_timeout), chart)
            .await
            .ok()?
    }

    /// Builds a placeholder for an OpenBaoCluster that could not be read, using only the cluster's
    /// name. Returns `None` unless the cluster's StatefulSet is found.
    pub(crate) async fn by_name(&self) -> Option<Cluster> {
        let cluster = self.kube.go_by_name().ok()?;
        let kube = self.with_deadlines();
        let voters = kube.workload(&cluster, Pool::Voters, Freshness::Fresh);
        voters.await.ok().flatten().map(|_| cluster)
    }

    async fn remains(&self) -> Option<Error> {
        let cluster = self.kube.reference();
        deleted::remains(
            &self.own,
            &self.clock,
            self.request_timeout,
            &cluster.namespace,
            Some(&cluster.name),
        )
        .await
    }

    /// Builds the error for a cluster that was not found, with hints on the likely cause.
    async fn not_found(&self) -> Error {
        let reference = self.kube.reference();
        let namespace = &reference.namespace;
        let charts = self
            .first_reads
            .read(&self.clock, || k8s::chart_clusters(&self.own, namespace));
        let mut charts = charts.await.unwrap_or_default();
        if !charts.contains(&reference.name)
            && let Some(error) = self.remains().await
        {
            return error;
        }
        charts.retain(|name| *name != reference.name);
        if !charts.is_empty() {
            let message = format!(
                "cluster {reference} was not found, but namespace {namespace} has {}",
                charts.join(", ")
            );
            return Error::new(ExitCode::Unreachable, message)
                .hint("A Helm chart cluster is named after its StatefulSet, not its release");
        }
        let missing = format!("namespace {namespace} has no cluster {}", reference.name);
        let error = Box::pin(elsewhere::not_found(
            &self.own,
            &self.clock,
            self.first_reads,
            namespace,
            missing,
        ))
        .await;
        let runner = self.kube.runner();
        let runner = within_or(&self.clock, self.request_timeout, runner, |_| {
            Runner::default()
        })
        .await;
        let chart = "baoctl's chart is installed here for that cluster. Install it in the \
                     cluster's own namespace";
        error
            .steps(runner.timer.map(|_| NextStep::note(chart)))
            .steps(
                self.api_group
                    .map(|_| NextStep::note("Also check --api-group")),
            )
    }

    /// Returns the current user's name, as the API server reports it.
    pub(crate) async fn user(&self) -> Result<String, Error> {
        let user = self.first_reads.read(&self.clock, || k8s::user(&self.own));
        match user.await {
            Ok(user) => Ok(user),
            // Fail if the API server did not respond or the error is unrecognized. For any other
            // error, fall back to `$USER`, because Kubernetes before 1.28 has no SelfSubjectReview
            // API.
            Err(error @ (PortError::NoAnswer(_) | PortError::Other(_))) => {
                Err(self.server.unread(error))
            }
            Err(_) => Ok(env::var("USER").unwrap_or_else(|_| "unknown".to_owned())),
        }
    }

    /// Adds an OpenBao client to make a full session.
    pub(crate) fn with_nodes<T: Transport>(
        self,
        cluster: Cluster,
        transport: T,
        source: TokenSource<AccountJwt<C>>,
        way: ConnectOptions,
    ) -> Session<T, C> {
        let jwt = matches!(&source, TokenSource::Jwt { jwt, .. } if matches!(jwt.origin, JwtOrigin::UpgradeAccount));
        Session {
            nodes: BaoClient::new(transport, self.clock.clone(), source),
            access: Access {
                as_operator: self
                    .operator
                    .as_ref()
                    .map(|account| (account.namespace.clone(), account.name.clone())),
                port_forward: way.forward,
                jwt,
                ca_from_secret: way.ca_from_secret,
                step_down_job: way.step_down == StepDownVia::Job,
                keeps_files: !way.is_simulated,
                no_trust: None,
                has_spare_token: false,
            },
            is_simulated: way.is_simulated,
            cluster,
            kubernetes: self,
            ca_source: None,
            token_conditions: None,
            no_trust: None,
            missing_flags: Vec::new(),
            has_asked_for_token: false,
            clients: PodClients::default(),
            caller: Caller::default(),
            last_trial: Rc::default(),
        }
    }

    /// Returns a token source that logs in as the cluster's upgrade ServiceAccount.
    pub(crate) fn login(
        &self,
        audience: &str,
        mount: &str,
        role: &str,
    ) -> TokenSource<AccountJwt<C>> {
        TokenSource::Jwt {
            jwt: AccountJwt {
                kube: Rc::clone(&self.kube),
                origin: JwtOrigin::UpgradeAccount,
                audience: Some(audience.to_owned()),
            },
            mount: mount.to_owned(),
            role: role.to_owned(),
        }
    }
}

impl<T: Transport, C: Clock + 'static> Session<T, C> {
    /// Prints where the token and the CA come from, unless the user cannot be in doubt about the token.
    pub(crate) fn announce_credentials(&self, screen: Screen) {
        if (self.access.jwt || self.has_asked_for_token) && !screen.err.is_verbose() {
            return;
        }
        let token = self
            .nodes
            .token_source()
            .map(|source| format!("token: {source}"));
        let ca = self
            .ca_source
            .as_ref()
            .map(|source| format!("CA: {source}"));
        let parts: Vec<String> = token.into_iter().chain(ca).collect();
        if !parts.is_empty() && self.no_trust.is_none() {
            // A failed write to stderr cannot be reported.
            let _ = screen.note(&parts.join("; "));
            if let Some(conditions) = &self.token_conditions {
                let _ = screen.note(conditions);
            }
        }
    }

    /// The step that creates the account of the default login, if that login has failed without it.
    pub(crate) fn step_to_create_account(&self) -> Option<NextStep> {
        let failure = self.nodes.login_failure().filter(|_| self.access.jwt)?;
        create_account(&failure, &self.cluster)
    }

    /// Revokes the tokens that this session obtained by logging in, if their policy allows it. A
    /// later request logs in again.
    pub(crate) async fn forget_token(&self) {
        self.ports().nodes.revoke().await;
    }

    /// Runs `work`, then revokes the session's login tokens even if `work` failed. Read-only work
    /// needs this too: an observation, a failed preflight and a dry run all log in. Also removes the
    /// pod of an interrupted trial.
    pub(crate) async fn leaving_no_token<A>(&self, work: impl Future<Output = A>) -> A {
        let ended = work.await;
        Box::pin(self.kubernetes.kube.end_trial()).await;
        self.forget_token().await;
        ended
    }

    /// Like `leaving_no_token`, for work that is repeated on one cluster. If a token cannot be
    /// revoked, it is left in `token`, and the next repetition uses it instead of logging in.
    pub(crate) async fn reusing_token<A>(
        &self,
        token: &mut Option<UnrevokedToken>,
        work: impl Future<Output = A>,
    ) -> A {
        if let Some(token) = token.take() {
            self.nodes.reuse_token(token);
        }
        let ended = self.leaving_no_token(work).await;
        *token = self.nodes.take_unrevoked_token();
        ended
    }
}

impl<T, C> Session<T, C> {
    /// Returns the engine's ports: Kubernetes, OpenBao and the clock.
    pub(crate) fn ports(&self) -> engine::Ports<'_, Kube<C>, BaoClient<T, AccountJwt<C>, C>, C> {
        let KubeSession {
            kube,
            clock,
            request_timeout,
            ..
        } = &self.kubernetes;
        engine::Ports::new(kube.as_ref(), &self.nodes, clock, *request_timeout)
    }

    pub(crate) fn examiner(&self) -> Examiner<'_, Kube<C>, BaoClient<T, AccountJwt<C>, C>, C>
    where
        C: Clock,
    {
        let kubernetes = &self.kubernetes;
        Examiner::new(
            kubernetes.kube.as_ref(),
            &self.nodes,
            &kubernetes.clock,
            kubernetes.request_timeout,
        )
        .with_clients(&self.clients)
    }

    /// Whether baoctl impersonates the operator for writes that the operator's admission policy
    /// would otherwise deny.
    pub(crate) const fn as_operator(&self) -> bool {
        self.kubernetes.operator.is_some()
    }

    /// The intent of a command that has only the flags of this connection.
    pub(crate) fn intent(&self) -> Intent {
        Intent {
            as_operator: self.as_operator(),
            needs_impersonation: self.kubernetes.needs_impersonation,
            caller: self.caller,
            lacks_plain_http_consent: self.missing_flags == [MissingFlag::AllowPlainHttp],
            is_simulated: self.is_simulated,
            ..Intent::new(self.cluster.reference.clone())
        }
    }
}

pub(crate) fn refuse_migration(cluster: &Cluster) -> Result<(), Error> {
    let obstacle = migration::obstacle(cluster);
    obstacle.map_or(Ok(()), |(message, steps)| {
        let error = Error::new(ExitCode::PreflightFailed, message).steps(steps);
        Err(error.steps([NextStep::unchanged("")]))
    })
}
