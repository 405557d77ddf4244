//! Asks the servers about their seals, and about the marker of a repair.

use std::{collections::BTreeMap, time::Duration};

use futures::future::join_all;

use super::{Examiner, servers::unsealed};
use crate::{
    decide::facts::{cluster_ids, storage_type},
    engine::Kube,
    model::{
        config::server_config::Server,
        evidence::Evidence,
        explanation::Cause,
        fact::Fact,
        names::PodName,
        observation::Observation,
        repair::Repair,
        server::{
            backends::NamespaceSeals,
            node::{Health, NodeView},
        },
    },
    ports::{Clock, Probes, Workloads as _, within},
};

/// The time limit for one request. A server does not respond while it applies a snapshot.
const LOOKUP: Duration = Duration::from_secs(5);
/// The time limit for reading all OpenBao namespaces. Each costs two requests, and a cluster can
/// have hundreds.
const ALL_NAMESPACES: Duration = Duration::from_secs(30);
/// Part of the error with which an unsealed server fails `sys/seal-status` during a migration.
const MISMATCH: &str = "barrier seal type";

impl<K, B: Probes, C: Clock> Examiner<'_, K, B, C> {
    /// Reads the seal status of each server for which it can show a problem.
    pub(super) async fn read_seals(&self, observed: &Observation, evidence: &mut Evidence) {
        let known = &*evidence;
        let pods = observed.workloads().flat_map(|set| &set.pods);
        let reads = pods.map(async |pod| {
            let name = &pod.pod.name;
            let (is_suspect, is_wanted) = match &observed.node(name)?.health {
                Fact::Known(health) => (
                    may_be_temporary(health, observed, known.repair.as_ref()),
                    health.initialized && health.sealed
                        || (known.servers().iter()).any(|it| may_differ(it, health)),
                ),
                Fact::Unknown(why) => (false, why.cause() == Cause::INTERNAL_ERROR),
            };
            let read = (is_suspect || is_wanted).then(|| self.nodes.seal_report(pod))?;
            Some((
                name,
                is_suspect,
                within(self.ports.clock, LOOKUP, read).await,
            ))
        });
        for (name, is_suspect, report) in join_all(reads).await.into_iter().flatten() {
            if is_suspect {
                let is_temporary = report
                    .as_ref()
                    .map(|it| it.shares == Repair::TEMPORARY_SHARES);
                evidence.temporary.insert(name.clone(), is_temporary.into());
            }
            if report
                .as_ref()
                .is_err_and(|it| it.to_string().contains(MISMATCH))
            {
                evidence.seal_migrations.insert(name.clone(), true);
            }
            let Ok(report) = report else { continue };
            evidence
                .seal_migrations
                .insert(name.clone(), report.is_migrating);
            if let Fact::Known(configuration) = &mut evidence.configuration
                && let Some(server) = configuration.iter_mut().find(|it| it.pod == *name)
            {
                server.reported = Some(report.status);
            }
        }
    }

    pub(super) async fn markers(
        &self,
        observed: &Observation,
        repair: Option<&Repair>,
    ) -> BTreeMap<PodName, Fact<bool>> {
        let marker = repair.and_then(|it| it.marker.as_ref().or(it.recovery_marker.as_ref()));
        let lookups = unsealed(observed).map(async |pod| {
            let lookup = within(
                self.ports.clock,
                LOOKUP,
                self.nodes.has_marker(pod, marker?),
            );
            Some((pod.pod.name.clone(), lookup.await.into()))
        });
        join_all(lookups).await.into_iter().flatten().collect()
    }

    /// Reads the seals of OpenBao namespaces from the leader. The result is empty unless baoctl has a
    /// token that it may send to the leader, and the leader runs 2.6 or later.
    pub(crate) async fn namespace_seals(&self, observed: &Observation) -> NamespaceSeals {
        let has_token = match storage_type::other_than_raft(observed) {
            Some(_) => self.nodes.has_token(),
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
            let read = self.nodes.namespace_seals(leader, &mut seals.found);
            let read = within(self.ports.clock, ALL_NAMESPACES, read).await;
            seals.gap = read.err().map(Into::into);
        }
        seals
    }
}

impl<K: Kube, B, C: Clock> Examiner<'_, K, B, C> {
    /// The status endpoints look the same before a migration and after one that has failed.
    pub(super) async fn migration_logs(
        &self,
        observed: &Observation,
        evidence: &Evidence,
    ) -> BTreeMap<PodName, Vec<String>> {
        let is_due = evidence.seal_migrations.values().any(|it| *it)
            || evidence
                .servers()
                .iter()
                .any(|it| it.seal_change().is_some());
        let pods = observed
            .workloads()
            .flat_map(|set| &set.pods)
            .filter(|it| is_due && !it.has_silent_kubelet());
        let logs = pods.map(async |pod| {
            let mut log = self.ports.kube.evidence(pod, None).await.log;
            log.retain(|it| it.contains("seal migration"));
            (pod.pod.name.clone(), log)
        });
        join_all(logs).await.into_iter().collect()
    }
}

/// Whether a server may hold the temporary cluster of a cancelled restore.
fn may_be_temporary(health: &Health, observed: &Observation, repair: Option<&Repair>) -> bool {
    // No token exists for a temporary cluster, so a cluster that has accepted one is not temporary.
    let has_accepted_token = observed.membership.known().is_some_and(|it| !it.assumed)
        && cluster_ids::groups(observed).len() == 1;
    // During that restore, a server can report the temporary shares although it has the snapshot.
    !repair.is_some_and(Repair::reinitializes)
        && (health
            .keys
            .is_some_and(|it| it.needed == Repair::TEMPORARY_THRESHOLD)
            || health.initialized && !health.sealed && !has_accepted_token)
}

/// Whether the server may run with another type of storage or seal than its next pod gets.
fn may_differ(server: &Server, health: &Health) -> bool {
    let leaves_raft = server.next.storage.as_ref().is_some_and(|it| it != "raft");
    server.reported.is_none()
        && (!server.keeps_its_seal()
            || health.storage.is_none() && (!health.initialized || leaves_raft))
}
