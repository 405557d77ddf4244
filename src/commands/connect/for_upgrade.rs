//! Opens the session of an upgrade, for a command, a fleet or the guide.

use super::{
    Destinations, GivenToken, Tls, Use,
    first_reads::{FirstReads, Sharing},
    session::{KubeSession, Session},
};
use crate::{
    commands::{process::clock::SystemClock, request::Request},
    error::Error,
};

/// Connects to the request's cluster. The caller handles output and signals itself.
pub(crate) async fn connect(
    destinations: &Destinations,
    request: &Request,
) -> Result<Session<Tls, SystemClock>, Error> {
    let kubernetes = open(destinations, request, sharing(request)).await?;
    let session = open_session(request, kubernetes, None).await?;
    session.announce_credentials(request.screen);
    Ok(session)
}

pub(crate) const fn sharing(request: &Request) -> Sharing {
    if request.goal.may_begin() {
        Sharing::Examination
    } else {
        Sharing::Responses
    }
}

/// Connects without a message. `token` replaces the credential that the request would select.
pub(crate) async fn connect_with(
    destinations: &Destinations,
    request: &Request,
    token: Option<GivenToken>,
) -> Result<Session<Tls, SystemClock>, Error> {
    open_session(
        request,
        open(destinations, request, Sharing::Off).await?,
        token,
    )
    .await
}

pub(crate) async fn open(
    destinations: &Destinations,
    request: &Request,
    sharing: Sharing,
) -> Result<KubeSession<SystemClock>, Error> {
    let timeout = request.target.request_timeout;
    let first_reads = if request.dry_run {
        FirstReads::once(timeout)
    } else {
        FirstReads::patient(timeout)
    };
    let first_reads = first_reads
        .with_login_timeout(request.change.run.timeout)
        .with_sharing(sharing);
    let lock = Some(&request.change.lock);
    KubeSession::open_in(
        destinations,
        &request.target,
        request.cluster.as_deref(),
        lock,
        first_reads,
    )
    .await
}

pub(crate) async fn open_session(
    request: &Request,
    kubernetes: KubeSession<SystemClock>,
    token: Option<GivenToken>,
) -> Result<Session<Tls, SystemClock>, Error> {
    let step_down = request.change.run.step_down_via.into();
    let waivers = Use::Upgrade(&request.change.waivers);
    let cluster = kubernetes.cluster().await?;
    if request.change.run.yes {
        kubernetes.forgo_questions();
    }
    kubernetes
        .open_session_with(cluster, &request.change.access, waivers, step_down, token)
        .await
}
