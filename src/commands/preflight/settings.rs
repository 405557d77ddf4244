//! Reads the OpenBao settings that only the checks of a change need.

use crate::{
    bao::Transport,
    commands::connect::session::Session,
    decide::facts::{cluster_ids, server_log},
    model::{
        check::CheckId,
        config::{audit_device::AuditDevice, server_config},
        evidence::unread,
        fact::Fact,
        kubernetes::workload::Pod,
        observation::Observation,
        run::record::RunRecord,
        server::{
            backends::Backends,
            dead_servers::Cleanup,
            reviewer_token::{Authority, ReviewerToken},
        },
        survey::Survey,
    },
    ports::{BaoNodes as _, Clock, PortError, Probes as _, Workloads as _, within},
};

/// Reads the mounts if the servers can have external plugins, which a new configuration can remove.
pub(super) async fn plugin_mounts<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Option<Fact<Backends>> {
    let mut configs = survey
        .servers()
        .iter()
        .flat_map(|it| it.running.iter().chain([&it.next]));
    configs.find(|it| it.plugin_settings.directory.is_some())?;
    let leader = leader_with_token(survey)?;
    Some(session.ports().nodes.backends(leader).await.into())
}

/// Returns the type of an external seal, and the lines about it in the leader's log.
pub(in crate::commands) async fn seal_log<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Option<(String, Vec<String>)> {
    let leader = cluster_ids::leader_for_token(observed).ok()?;
    let kind = session.nodes.external_seal()?;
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

pub(super) async fn audit_devices<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Fact<Vec<AuditDevice>> {
    match leader_with_token(survey) {
        Some(leader) => session.nodes.audit_devices(leader).await.into(),
        None => unread(),
    }
}

/// Reads the audit devices if the leader has not started with every stanza of the new pods. If the
/// token may not read them, the leader's log can show their paths.
pub(super) async fn audit_devices_if_needed<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Fact<Vec<AuditDevice>> {
    let has_new_stanza = |leader: &&Pod| {
        server_config::find(survey.servers(), &leader.pod.name).is_some_and(|server| {
            let running = server.running.as_ref();
            running.is_some_and(|old| server.next.audit.iter().any(|it| !old.audit.contains(it)))
        })
    };
    let leader = cluster_ids::leader_for_token(&survey.observed).ok();
    let Some(leader) = leader.filter(has_new_stanza) else {
        return unread();
    };
    let table = audit_devices(session, survey).await;
    let kube = session.ports().kube;
    // The server logs its setup just before its devices, and only at the same level.
    if table.known().is_some() || kube.log_lines(leader, server_log::SETUP).await.is_empty() {
        return table;
    }
    let lines = kube.log_lines(leader, server_log::AUDIT_BACKEND).await;
    Fact::Known(server_log::audit_devices(&lines))
}

/// Finds the Kubernetes auth methods of the root namespace that store a reviewer token.
pub(super) async fn reviewer_tokens<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Option<Fact<Vec<ReviewerToken>>> {
    const OWN_CA: &str = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";
    let leader = leader_with_token(survey)?;
    let nodes = &session.nodes;
    let read = async {
        let mut storing = Vec::new();
        for mount in nodes.kubernetes_logins(leader).await? {
            storing.extend(nodes.reviewer_token(leader, &mount).await?);
        }
        let kube = &session.kubernetes.kube;
        if storing
            .iter()
            .any(|it| matches!(it.authority, Authority::Stored(_)))
            && let Ok(own) = kube.exec(leader.pod.name.as_str(), &["cat", OWN_CA]).await
        {
            for token in &mut storing {
                token.authority.compare_with(&own);
            }
        }
        if storing.iter().any(ReviewerToken::may_end_with_pod) {
            let (may_review, accepted) = futures::join!(
                kube.may_review_tokens(&leader.pod.name),
                kube.stored_result::<Vec<String>>(ReviewerToken::ANNOTATION),
            );
            let (may_review, accepted) = (may_review?, accepted?.unwrap_or_default());
            for token in &mut storing {
                token.may_servers_review = may_review;
                token.is_accepted =
                    fingerprint(token, survey).is_some_and(|it| accepted.contains(&it));
            }
        }
        Ok::<_, PortError>(storing)
    };
    Some(read.await.into())
}

fn fingerprint(token: &ReviewerToken, survey: &Survey) -> Option<String> {
    let leader = survey.observed.node(&leader_with_token(survey)?.pod.name)?;
    Some(token.fingerprint(leader.health.known()?.cluster_id.as_deref()?))
}

/// Remembers the reviewer tokens that the user has accepted, so that later runs do not ask again.
pub(in crate::commands) async fn accept_reviewer_tokens<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
    run: &RunRecord,
) {
    const ID: CheckId = CheckId::BaoReviewerToken;
    let Some(Fact::Known(tokens)) = &survey.reviewer_tokens else {
        return;
    };
    let doubtful = tokens.iter().filter(|it| it.may_end_with_pod());
    let accepted: Vec<String> = doubtful.filter_map(|it| fingerprint(it, survey)).collect();
    if accepted.is_empty() || !run.accepts_doubt(ID) {
        return;
    }
    let kubernetes = &session.kubernetes;
    let store = kubernetes
        .kube
        .store_result(ReviewerToken::ANNOTATION, &accepted, |it| *it == accepted);
    if let Err(error) = within(&kubernetes.clock, kubernetes.request_timeout, store).await {
        tracing::warn!("the next run asks about the reviewer token again: {error}");
    }
}

/// Reads autopilot's settings for dead server cleanup. Returns `None` if the cluster is not known
/// to be large enough for cleanup to remove a server, if there is no leader to ask, or if the token
/// may not read the settings.
pub(super) async fn dead_server_cleanup<T: Transport, C: Clock + 'static>(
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

/// Only the keys in a snapshot show this to a token that may not read the backups themselves.
pub(super) async fn has_key_backup<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    survey: &Survey,
) -> Fact<bool> {
    let Some(leader) = leader_with_token(survey) else {
        return Fact::not_read("there is no leader that baoctl can ask with its token");
    };
    let scanned = session.nodes.scan_snapshot(leader, &|_| {}).await;
    scanned.map(|it| it.0.has_key_backup).into()
}
