//! Keeps a command on the API servers and clusters that it first connected to.

use std::{cell::RefCell, future::poll_fn, rc::Rc, time::Duration};

use super::api_server::{ApiServer, unconfigured};
use crate::{
    cli::{kind::KindArg, target::TargetArgs},
    error::Error,
    k8s::{self, ClusterIdentity, Connection, LoginError, RequestDeadline, ResolvedContexts},
    model::{advice::command::Command, exit_code::ExitCode, names::ClusterRef, platform::ApiGroup},
};

/// Everything that selects one cluster.
type Address = (ClusterRef, ApiServer, Option<KindArg>, Option<ApiGroup>);

/// A command that connects more than once must use the same value each time.
#[derive(Default)]
pub(crate) struct Destinations {
    contexts: ResolvedContexts,
    clusters: RefCell<Vec<(Address, Rc<ClusterIdentity>)>>,
}

impl Destinations {
    /// Configures the connection to the API server that `target` selects. Sends no request.
    pub(crate) fn connection(&self, target: &TargetArgs) -> Result<Connection, Error> {
        let deadline = RequestDeadline::new(target.request_timeout, |limit| {
            Box::pin(tokio::time::sleep(limit))
        });
        let target = k8s::Target {
            kubeconfig: target.kubeconfig.clone(),
            context: target.context.clone(),
            user: target.as_user.clone(),
            groups: target.as_group.clone(),
        };
        let opened = Connection::open_in(&self.contexts, &target, deadline);
        opened.map_err(unconfigured)
    }

    /// Opens the connection and logs in to Kubernetes. `timeout`, the command's `--timeout`, limits the
    /// login.
    pub(crate) async fn logged_in(
        &self,
        target: &TargetArgs,
        timeout: Option<Duration>,
    ) -> Result<Connection, Error> {
        let connection = self.connection(target)?;
        let limit = timeout.unwrap_or(Duration::MAX);
        let (code, error) = match tokio::time::timeout(limit, connection.log_in()).await {
            Ok(Ok(())) => return Ok(connection),
            Ok(Err(error)) => (ExitCode::Unreachable, error),
            Err(_) => (ExitCode::TimedOut, LoginError::still_running(limit)),
        };
        Err(Error::new(code, error.to_string())
            .hint("Nothing was changed")
            .run(
                "To check your login",
                Command::new(Command::KUBECTL, "auth whoami"),
            ))
    }

    pub(super) fn identity(&self, address: Address) -> Rc<ClusterIdentity> {
        let mut clusters = self.clusters.borrow_mut();
        if let Some((_, identity)) = clusters.iter().find(|it| it.0 == address) {
            return Rc::clone(identity);
        }
        let identity = Rc::default();
        clusters.push((address, Rc::clone(&identity)));
        identity
    }

    /// Runs work that can be abandoned at any point, until it finds that a cluster was replaced.
    pub(crate) async fn unless_replaced<T>(
        &self,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let check = || {
            self.clusters
                .borrow()
                .iter()
                .try_for_each(|((cluster, ..), it)| check_identity(cluster, it))
        };
        while_ok(check, work).await
    }
}

pub(super) fn check_identity(
    cluster: &ClusterRef,
    identity: &ClusterIdentity,
) -> Result<(), Error> {
    if !identity.is_replaced() {
        return Ok(());
    }
    let message =
        format!("{cluster} has a new UID, so it is not the cluster that this command started with");
    Err(Error::new(ExitCode::Unreachable, message)
        .hint("If you recreated it on purpose, run the command again"))
}

/// Abandons `work` as soon as it has made `check` fail.
pub(super) fn while_ok<T>(
    check: impl Fn() -> Result<(), Error>,
    work: impl Future<Output = Result<T, Error>>,
) -> impl Future<Output = Result<T, Error>> {
    let mut work = Box::pin(work);
    poll_fn(move |context| {
        let polled = work.as_mut().poll(context);
        check()?;
        polled
    })
}
