//! Gathers the data for preflight with concurrent reads, access reviews and dry runs. Its only
//! writes are a login and Raft entries that change no data, such as a token renewal.

use std::{collections::BTreeSet, path::Path};

use futures::future::join_all;

use super::{execute::Act, last_snapshot};
use crate::{
    decide::{
        facts::{cluster_ids, downtime},
        planning::permissions::{Access, permissions, to_hold_rollout},
        platform,
    },
    engine::{Kube, Ports, blue_green, emit::Events, observe::observe, stop::Stop},
    model::{
        config::server_config::Server,
        evidence::Evidence,
        fact::Fact,
        kubernetes::{room::Room, workload::Pod},
        names::PodName,
        observation::Observation,
        rights::{PATHS, PathNeed, Purpose},
        run::{intent::StepDownVia, record::RunRecord},
        server::{
            backends::Backends, certificate::ServerCertificate, node::NodeView, raft::Autopilot,
        },
        survey::{DryRun, Login, Survey},
        version_data::VersionData,
    },
    ports::{
        BaoNodes, Checkpoints, Clock, Colours, Freshness, Inspection, Leases, PortError, Workloads,
        WriteMode, dry_run_of,
    },
};

/// Gathers the data that the preflight checks evaluate.
pub(crate) async fn survey<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: Observation,
    run: &RunRecord,
    access: &Access,
) -> Survey {
    let Ports { kube, nodes, .. } = ports;
    let mut observed = observed;
    if let (Some(cluster), Some(colours)) = (observed.cluster.known(), &run.blue_green) {
        let read = blue_green::parts(ports, cluster, &colours.blue, &colours.green).await;
        observed.colour_parts = read.map(Some).into();
        observed.hook = blue_green::hook(ports, cluster, true).await.into();
    }
    let cluster = observed.cluster.known();
    let removal = downtime::removal(run, &observed);
    let mut wanted = cluster.map_or_else(Vec::new, |cluster| {
        permissions(cluster, access, run, removal)
    });
    wanted.extend(to_hold_rollout(run, &observed));
    let leader = cluster_ids::leader_for_token(&observed).cloned();
    let config = async {
        match cluster {
            Some(cluster) => kube.config(cluster).await.into(),
            None => Fact::not_read("the cluster resource could not be read"),
        }
    };
    let certified = list_certified_pods(&observed, run);
    let pods: Vec<PodName> = observed
        .workloads()
        .flat_map(|workload| &workload.pods)
        .map(|pod| pod.pod.name.clone())
        .collect();
    let hosts = observed.workloads().flat_map(|workload| &workload.pods);
    let hosts: BTreeSet<String> = hosts.filter_map(|pod| pod.node.clone()).collect();
    let hosts: Vec<String> = hosts.into_iter().collect();
    let room = room(&kube, run, &observed);
    let (
        server,
        permissions,
        dry_runs,
        config,
        token,
        lease,
        certificate,
        room,
        claims,
        kube_nodes,
        servers,
        services,
    ) = futures::join!(
        kube.server(),
        kube.review(&wanted),
        dry_runs(ports, &observed, run),
        config,
        token(ports, &observed, leader.clone(), Needs::of(run)),
        kube.lease(),
        certificate(&nodes, leader, &certified),
        room,
        kube.claims(&pods),
        kube.kube_nodes(&hosts),
        Box::pin(servers(ports, &observed)),
        kube.services(),
    );
    let (server_version, clock_skew_s) = match server {
        Ok((version, skew)) => (Fact::Known(version), skew),
        Err(error) => (Fact::Unknown((&error).into()), Fact::Unknown(error.into())),
    };
    let login_deferred = access.jwt && matches!(token.login, Err(PortError::NotFound(_)));
    let postponed = (login_deferred && Needs::of(run).backends)
        .then(|| Fact::not_read("the login is postponed"));
    let last_snapshot_bytes = run
        .pending_snapshot()
        .zip(observed.cluster.known())
        .and_then(|(file, cluster)| last_snapshot::bytes(folder_of(file), &cluster.reference));
    Survey {
        server_version,
        clock_skew_s,
        permissions,
        dry_runs,
        config,
        evidence: Evidence {
            configuration: servers,
            services: services.into(),
            ..Evidence::unread()
        },
        backends: token.backends.or(postponed),
        login_deferred,
        login: token.login.into(),
        idle_entry: token.idle_entry,
        autopilot: token.autopilot,
        forwards: token.forwards,
        lease_holder: Fact::from(lease).map(|lease| lease.and_then(|lease| lease.holder)),
        room: room.into(),
        claims: claims.into(),
        kube_nodes: kube_nodes.into(),
        free_bytes: free_bytes(run, access),
        last_snapshot_bytes,
        certificate,
        no_trust: access.no_trust.clone(),
        ..Survey::unread(observed)
    }
}

/// The results of the requests made with the OpenBao token.
struct Token {
    login: Result<Login, PortError>,
    idle_entry: Fact<bool>,
    autopilot: Fact<Option<Autopilot>>,
    forwards: Vec<(PodName, Fact<()>)>,
    backends: Option<Fact<Backends>>,
}

/// The optional uses of the token in this run: listing mounts, and changing the Raft membership.
#[derive(Clone, Copy)]
struct Needs {
    backends: bool,
    membership_changes: bool,
}

impl Needs {
    fn of(run: &RunRecord) -> Self {
        Self {
            backends: !VersionData::built_in()
                .removed_plugins(&run.from, &run.target.version)
                .is_empty(),
            membership_changes: run.kind().changes_membership(),
        }
    }

    /// The OpenBao paths whose permissions are checked. Omits writes that this run does not make,
    /// because a check can be a real request, and a denied `remove-peer` in the audit log of a
    /// rolling upgrade would be alarming.
    fn paths(self) -> Vec<&'static str> {
        let is_wanted = |need: &&PathNeed| {
            self.membership_changes
                || need.purposes.contains(&Purpose::Rolling)
                || need.capabilities == ["read"]
        };
        let wanted = PATHS.iter().filter(is_wanted);
        wanted.map(|need| need.path).collect()
    }
}

/// Each voter's configuration, together with what its server reports.
async fn servers<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Fact<Vec<Server>> {
    let (Some(cluster), Some(voters)) = (observed.cluster.known(), observed.voters.known()) else {
        return Fact::not_read("the StatefulSet could not be read");
    };
    let responds = |pod: &&Pod| {
        let node = observed.node(&pod.pod.name);
        node.is_some_and(|node| node.health.known().is_some())
    };
    let reports = voters
        .pods
        .iter()
        .filter(responds)
        .map(|pod| async move { (&pod.pod.name, ports.nodes.seal_status(pod).await.ok()) });
    let (servers, reports) = futures::join!(
        ports.kube.servers(cluster, voters, Inspection::Containers),
        join_all(reports),
    );
    Fact::from(servers).map(|mut servers| {
        for (pod, report) in reports {
            if let Some(server) = servers.iter_mut().find(|server| server.pod == *pod) {
                server.reported = report;
            }
        }
        servers
    })
}

/// Logs in and tests the token with real requests. Checking its capabilities is not enough: a batch
/// token cannot renew itself even if its policy allows that.
async fn token<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
    leader: Result<Pod, String>,
    needs: Needs,
) -> Token {
    let leader = match leader {
        Ok(leader) => leader,
        Err(why) => {
            return Token {
                login: Err(PortError::other(why.clone())),
                idle_entry: Fact::not_read(why.clone()),
                autopilot: Fact::not_read(why),
                forwards: Vec::new(),
                backends: None,
            };
        }
    };
    let login = ports.nodes.login(&leader, &needs.paths()).await;
    let idle_entry = match &login {
        // Preflight rejects a root token, so write nothing with it.
        Ok(login) if login.is_root() => Fact::not_read("the token is a root token"),
        Ok(_) => match ports.nodes.touch(&leader).await {
            Ok(()) => Fact::Known(true),
            Err(PortError::Forbidden(_) | PortError::Invalid(_)) => Fact::Known(false),
            Err(error) => Fact::Unknown(error.into()),
        },
        Err(error) => Fact::Unknown(error.into()),
    };
    let autopilot = match &login {
        Ok(login) if !login.is_root() => match ports.nodes.autopilot(&leader).await {
            Ok(autopilot) => Fact::Known(Some(autopilot)),
            Err(PortError::Forbidden(_)) => Fact::Known(None),
            Err(error) => Fact::Unknown(error.into()),
        },
        Ok(_) => Fact::not_read("the token is a root token"),
        Err(error) => Fact::Unknown(error.into()),
    };
    let forwards = match idle_entry {
        Fact::Known(true) => forwards(&ports.nodes, observed, &leader).await,
        Fact::Known(false) | Fact::Unknown(_) => Vec::new(),
    };
    let backends = match &login {
        Ok(login) if needs.backends && !login.is_root() => {
            Some(ports.nodes.backends(&leader).await.into())
        }
        _ => None,
    };
    Token {
        login,
        idle_entry,
        autopilot,
        forwards,
        backends,
    }
}

/// Sends a write through each unsealed standby, to test request forwarding.
async fn forwards<B: BaoNodes>(
    nodes: &B,
    observed: &Observation,
    leader: &Pod,
) -> Vec<(PodName, Fact<()>)> {
    let pods = observed.workloads().flat_map(|workload| &workload.pods);
    let answers = |pod: &&Pod| {
        let node = observed.node(&pod.pod.name);
        pod.pod != leader.pod && node.is_some_and(NodeView::is_unsealed)
    };
    join_all(pods.filter(answers).map(|pod| async move {
        let forwarded = Box::pin(forward(nodes, pod, leader)).await;
        (pod.pod.name.clone(), forwarded.into())
    }))
    .await
}

/// A write that gets no response is the standby's fault only if it repeats, and the standby answers other requests.
async fn forward(nodes: &impl BaoNodes, standby: &Pod, leader: &Pod) -> Result<(), PortError> {
    nodes.connect(standby).await;
    let first = nodes.forward(standby, leader).await;
    if !matches!(first, Err(PortError::NoAnswer(_))) {
        return first;
    }
    nodes.connect(standby).await;
    if !nodes.probe(standby).await.is_unsealed() {
        return first;
    }
    nodes
        .forward(standby, leader)
        .await
        .map_err(|error| match error {
            PortError::NoAnswer(_) => PortError::other(error.to_string()),
            error => error,
        })
}

/// Observes the cluster again and makes the requests that need an OpenBao token. The survey
/// postpones these requests if the ServiceAccount for the login does not exist yet.
pub(crate) async fn catch_up<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    survey: &mut Survey,
) {
    // Keep the planned blue/green resources: no run record names them yet, so a new observation
    // would omit them.
    let before = &survey.observed;
    let read = before.colour_parts.clone();
    let hook = before.hook.clone();
    survey.observed = observe(ports, Freshness::Fresh).await;
    survey.observed.colour_parts = read;
    survey.observed.hook = hook;
    let leader = cluster_ids::leader_for_token(&survey.observed).cloned();
    let needs = Needs {
        backends: survey.backends.is_some(),
        membership_changes: survey.observed.colour_parts != Fact::Known(None),
    };
    let token = token(ports, &survey.observed, leader, needs).await;
    survey.backends = token.backends.or(survey.backends.take());
    survey.login = token.login.into();
    survey.idle_entry = token.idle_entry;
    survey.autopilot = token.autopilot;
    survey.forwards = token.forwards;
    survey.login_deferred = false;
}

/// The resource quota left for green, if green has not been created yet.
async fn room<K: Colours>(
    kube: &K,
    run: &RunRecord,
    observed: &Observation,
) -> Result<Option<Room>, PortError> {
    let (Some(planned), Some(cluster)) = (&run.blue_green, observed.cluster.known()) else {
        return Ok(None);
    };
    // Skip the check once green exists: the estimate is based on one of blue's pods, which may be
    // gone by then.
    if run.abandoned.is_some() || observed.has_green(&planned.green) {
        return Ok(None);
    }
    match planned.blue.pods(&cluster.reference.name, 1).first() {
        Some(like) => kube.room(like).await.map(Some),
        None => Ok(None),
    }
}

fn folder_of(file: &str) -> &Path {
    match Path::new(file).parent() {
        Some(folder) if !folder.as_os_str().is_empty() => folder,
        _ => Path::new("."),
    }
}

/// The free disk space for the snapshot, if one is still to be taken and written to disk.
fn free_bytes(run: &RunRecord, access: &Access) -> Fact<Option<u64>> {
    if !access.keeps_files {
        return Fact::Known(None);
    }
    let Some(file) = run.pending_snapshot() else {
        return Fact::Known(None);
    };
    let folder = folder_of(file);
    // With the dot, this also fails for a regular file.
    match rustix::fs::access(folder.join("."), rustix::fs::Access::WRITE_OK)
        .and_then(|()| rustix::fs::statvfs(folder))
    {
        Ok(disk) => Fact::Known(Some(disk.f_bavail.saturating_mul(disk.f_frsize))),
        Err(error) => Fact::Unknown(format!("{file}: {error}").into()),
    }
}

/// The pods to look for in the certificate: green's, and one of blue's to compare with. Empty unless it
/// is a blue/green run that has not been abandoned.
fn list_certified_pods(observed: &Observation, run: &RunRecord) -> Vec<PodName> {
    match (&run.blue_green, observed.cluster.known()) {
        (Some(colours), Some(cluster)) if run.abandoned.is_none() => {
            let name = &cluster.reference.name;
            let mut pods = colours.green.pods(name, run.target.replicas);
            pods.push(colours.blue.pod(name, 0));
            pods
        }
        _ => Vec::new(),
    }
}

async fn certificate<B: BaoNodes>(
    nodes: &B,
    leader: Result<Pod, String>,
    pods: &[PodName],
) -> Fact<ServerCertificate> {
    match leader {
        Ok(leader) => nodes.certificate(&leader, pods).await,
        Err(why) => Fact::not_read(why),
    }
}

/// Tries every planned write with `dryRun=All`, using the same code as the real run.
async fn dry_runs<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
    run: &RunRecord,
) -> Vec<(crate::model::run::action::Action, DryRun)> {
    let (events, _receiver) = Events::channel();
    let (_stopper, stop) = Stop::new();
    let act = Act {
        ports,
        events: &events,
        step_down: StepDownVia::Direct,
        ownership: None,
        stop: &stop,
        answers: observed
            .cluster
            .known()
            .and_then(|cluster| cluster.pause_requested.as_ref()),
    };
    join_all(
        platform::plan::list_writes(run, observed)
            .into_iter()
            .map(|action| {
                let act = &act;
                async move {
                    let result = act
                        .perform(&action, observed, run, WriteMode::DryRun)
                        .await
                        .map(drop);
                    let answer = match result {
                        // The disruption budget or another writer blocked the write for the moment,
                        // but the write itself is allowed.
                        Err(PortError::TooManyRequests(_) | PortError::Conflict { .. }) => {
                            DryRun::Accepted
                        }
                        result => dry_run_of(result),
                    };
                    (action, answer)
                }
            }),
    )
    .await
}
