//! The evidence for an assessment, with the parts that need the session's token.

use std::time::Duration;

use super::connect::session::Session;
use crate::{
    bao::Transport,
    decide::facts::cluster_ids,
    engine,
    model::{
        assessment::Evidence, backends::NamespaceSeal, node::NodeView, observation::Observation,
    },
    ports::{Clock, within},
};

/// Each namespace costs two requests, and a cluster can have hundreds.
const ALL_NAMESPACES: Duration = Duration::from_secs(30);

pub(super) async fn gather<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Evidence {
    let evidence = Box::pin(engine::gather_evidence(session.ports(), observed)).await;
    Evidence {
        namespaces: Box::pin(namespace_seals(session, observed)).await,
        ..evidence
    }
}

/// Empty if they cannot be read.
pub(super) async fn namespace_seals<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Vec<NamespaceSeal> {
    let has_token = observed.membership.known().is_some_and(|it| !it.assumed);
    let leader = cluster_ids::leader_for_token(observed)
        .ok()
        .filter(|leader| {
            let version = observed.node(&leader.pod.name).and_then(NodeView::version);
            has_token && version.is_some_and(|it| it.line() >= (2, 6))
        });
    let Some(leader) = leader else {
        return Vec::new();
    };
    let read = session.nodes.namespace_seals(leader);
    let read = within(&session.kubernetes.clock, ALL_NAMESPACES, read).await;
    read.unwrap_or_else(|error| {
        tracing::warn!("could not check the seals of the namespaces: {error}");
        Vec::new()
    })
}
