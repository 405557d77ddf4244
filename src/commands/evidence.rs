//! Gathers the evidence for a health assessment, including the parts that need an OpenBao token.

use std::{collections::BTreeMap, time::Duration};

use futures::future::join_all;

use super::connect::session::Session;
use crate::{
    bao::Transport,
    decide::{
        assessment::{Context, lagging},
        facts::{cluster_ids, server_log, storage_type},
    },
    engine,
    model::{
        assessment::Evidence,
        audit_device::AuditDevice,
        backends::{Backends, NamespaceSeals},
        dead_servers::Cleanup,
        fact::Fact,
        inventory::Inventory,
        names::PodName,
        node::NodeView,
        observation::Observation,
        repair::Repair,
        server_config::Server,
        survey::Survey,
        template_revision::TemplateRevision,
        workload::Pod,
    },
    ports::{
        BaoNodes as _, Clock, Inspection, PortError, Probes as _, Workloads as _,
        repair::RepairKube as _, within,
    },
};

/// The time limit for reading all OpenBao namespaces. Each costs two requests, and a cluster can
/// have hundreds.
const ALL_NAMESPACES: Duration = Duration::from_secs(30);

pub(super) async fn gather<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
    servers: Vec<Server>,
) -> Evidence {
    let evidence = Box::pin(engine::gather_evidence(session.ports(), observed)).await;
    let repair = Box::pin(unfinished_repair(session, observed)).await;
    let shares = async |pod: &Pod| session.nodes.read_key_shares(pod).await;
    let inventory = Box::pin(inventory(session, observed)).await;
    let (kube, clock) = (session.kubernetes.kube.as_ref(), &session.kubernetes.clock);
    let replaced_key = match inventory.deleting().next() {
        Some(_) => Box::pin(engine::replaced_key(kube, clock, observed)).await,
        None => None,
    };
    Evidence {
        inventory,
        replaced_key,
        revisions: Box::pin(revisions(session, observed, &evidence))
            .await
            .unwrap_or_default(),
        namespaces: Box::pin(namespace_seals(session, observed)).await,
        markers: Box::pin(markers(session, observed, repair.as_ref()))
            .await
            .unwrap_or_default(),
        temporary: Box::pin(engine::temporary_servers(
            observed,
            repair.as_ref(),
            &session.kubernetes.clock,
            shares,
        ))
        .await,
        has_read_only_data: (session.kubernetes.kube.server_details().iter())
            .any(|it| it.next.has_read_only_data),
        repair,
        servers,
        ..evidence
    }
}

/// Reads the history of the pod template, if that can show which newer version has led.
async fn revisions<T, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
    evidence: &Evidence,
) -> Option<Vec<TemplateRevision>> {
    Context { observed, evidence }.newer_leader()?;
    let kubernetes = &session.kubernetes;
    let read = kubernetes.kube.read_revisions(observed.voters.known()?);
    within(&kubernetes.clock, kubernetes.request_timeout, read)
        .await
        .ok()
}

pub(super) async fn inventory<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Inventory {
    let kubernetes = &session.kubernetes;
    engine::gather_inventory(kubernetes.kube.as_ref(), &kubernetes.clock, observed, None).await
}

/// Reads the configuration of a chart cluster's servers, and asks those for their storage type that
/// may not use Raft, or may be about to leave it.
pub(super) async fn chart_storage<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Option<Vec<Server>> {
    let (ports, cluster) = (session.ports(), observed.user_managed()?);
    // Only the container knows the directory that it used before the ConfigMap changed. If a
    // server does not respond, its node may be down, and the read would only delay the diagnosis.
    let inspection = if observed
        .nodes
        .values()
        .all(|it| it.health.known().is_some())
    {
        Inspection::Containers
    } else {
        Inspection::Objects
    };
    let mut servers = ports
        .kube
        .servers(cluster, observed.voters.known()?, inspection)
        .await
        .ok()?;
    for server in &mut servers {
        let health = observed.node(&server.pod).and_then(|it| it.health.known());
        let is_unclear = health.is_some_and(|it| {
            it.storage.is_none()
                && (!it.initialized || server.next.storage.as_ref().is_some_and(|it| it != "raft"))
        });
        if let Some(pod) = observed.pod(&server.pod).filter(|_| is_unclear) {
            server.reported = ports.nodes.seal_status(pod).await.ok();
        }
    }
    Some(servers)
}

async fn unfinished_repair<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Option<Repair> {
    observed
        .cluster
        .known()
        .filter(|it| it.has_unfinished_repair())?;
    let kubernetes = &session.kubernetes;
    let read = kubernetes.kube.recorded();
    let recorded = within(&kubernetes.clock, kubernetes.request_timeout, read).await;
    recorded.ok()?.repair
}

async fn markers<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
    repair: Option<&Repair>,
) -> Option<BTreeMap<PodName, bool>> {
    let kubernetes = &session.kubernetes;
    let (clock, timeout) = (&kubernetes.clock, kubernetes.request_timeout);
    let marker = repair.filter(|it| !it.reinitializes())?.marker.as_ref()?;
    let lookups = observed
        .workloads()
        .flat_map(|set| &set.pods)
        .map(async |pod| {
            let name = &pod.pod.name;
            observed.node(name).filter(|it| it.is_unsealed())?;
            let is_comparable =
                marker.pod.as_ref() == Some(name) || lagging(observed).all(|it| it != pod);
            let has_marker = within(clock, timeout, session.nodes.look_up_marker(pod, marker))
                .await
                .ok()?;
            is_comparable.then(|| (name.clone(), has_marker))
        });
    Some(join_all(lookups).await.into_iter().flatten().collect())
}

/// Reads the seals of OpenBao namespaces from the leader. The result is empty unless baoctl has a
/// token that it may send to the leader, and the leader runs 2.6 or later.
pub(super) async fn namespace_seals<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> NamespaceSeals {
    let has_token = match storage_type::other_than_raft(observed) {
        Some(_) => session.nodes.token_source().is_some(),
        None => observed.membership.known().is_some_and(|it| !it.assumed),
    };
    let leader = cluster_ids::leader_for_token(observed)
        .ok()
        .filter(|leader| {
            let version = observed.node(&leader.pod.name).and_then(NodeView::version);
            has_token && version.is_some_and(|it| it.line() >= (2, 6))
        });
    let mut seals = NamespaceSeals::default();
    if let Some(leader) = leader {
        let read = session.nodes.find_namespace_seals(leader, &mut seals.found);
        let read = within(&session.kubernetes.clock, ALL_NAMESPACES, read).await;
        seals.gap = read.err().map(|error| error.to_string());
    }
    seals
}

/// Reads the mounts if the servers can have external plugins, which a new configuration can remove.
pub(super) async fn plugin_mounts<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Option<Fact<Backends>> {
    let details = session.kubernetes.kube.server_details();
    let mut configs = details
        .iter()
        .flat_map(|it| it.running.iter().chain([&it.next]));
    configs.find(|it| it.plugins.directory.is_some())?;
    let leader = leader_with_token(survey)?;
    Some(session.ports().nodes.backends(leader).await.into())
}

/// Returns the type of an external seal, and the lines about it in the leader's log.
pub(super) async fn seal_log<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Option<(String, Vec<String>)> {
    let (leader, kind) = (
        cluster_ids::leader_for_token(observed).ok()?,
        session.nodes.external_seal()?,
    );
    Some((
        kind,
        session
            .ports()
            .kube
            .log_lines(leader, server_log::SEAL_HEALTH)
            .await,
    ))
}

fn leader_with_token(survey: &Survey) -> Option<&Pod> {
    survey.login.known().filter(|it| !it.is_root())?;
    cluster_ids::leader_for_token(&survey.observed).ok()
}

/// Reads the audit devices if the leader has not started with every stanza of the new pods. If the
/// token may not read them, the leader's log can show their paths.
pub(super) async fn audit_table<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Option<Vec<AuditDevice>> {
    let leader = cluster_ids::leader_for_token(&survey.observed).ok()?;
    let details = session.kubernetes.kube.server_details();
    let details = details.iter().find(|it| it.pod == leader.pod.name)?;
    let running = &details.running.as_ref()?.audit;
    details.next.audit.iter().find(|it| !running.contains(it))?;
    if leader_with_token(survey).is_some()
        && let Ok(table) = session.nodes.audit_devices(leader).await
    {
        return Some(table);
    }
    let kube = session.ports().kube;
    // The server logs this just before its devices, and only at the same level.
    kube.log_lines(leader, server_log::SETUP).await.first()?;
    Some(server_log::audit_devices(
        &kube.log_lines(leader, server_log::AUDIT_BACKEND).await,
    ))
}

/// Finds the Kubernetes auth methods of the root namespace that store a reviewer token.
pub(super) async fn reviewer_tokens<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Option<Fact<Vec<String>>> {
    let (leader, nodes) = (leader_with_token(survey)?, &session.nodes);
    let read = async {
        let mut storing = Vec::new();
        for mount in nodes.kubernetes_logins(leader).await? {
            if nodes.stores_reviewer_token(leader, &mount).await? {
                storing.push(mount);
            }
        }
        Ok::<_, PortError>(storing)
    };
    Some(read.await.into())
}

/// Reads autopilot's settings for dead server cleanup. Returns `None` if the cluster is not known
/// to be large enough for cleanup to remove a server, if there is no leader to ask, or if the token
/// may not read the settings.
pub(super) async fn cleanup<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Option<Fact<Cleanup>> {
    observed
        .membership
        .known()
        .filter(|list| Cleanup::is_possible(list))?;
    let read = session
        .nodes
        .read_cleanup(cluster_ids::leader_for_token(observed).ok()?);
    let kubernetes = &session.kubernetes;
    match within(&kubernetes.clock, kubernetes.request_timeout, read).await {
        Err(PortError::Forbidden(_)) => None,
        read => Some(read.into()),
    }
}
