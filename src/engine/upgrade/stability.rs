//! Watches the containers of the new pods, and requests their probes before the kubelet does.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        Decision,
        safety::stability::{self, FirstSeen},
        waiting::timeouts,
        world::World,
    },
    engine::{Bao, Kube},
    model::{
        config::server_config::{self, Server},
        kubernetes::{
            probe::{Probe, ProbeKind},
            workload::Pod,
        },
        observation::Observation,
        run::{
            halt::{Halt, HaltReason},
            halt_cause::HaltCause,
        },
    },
    ports::{Clock, PortError, Probes, Replacements, within},
};

/// How long a probe must keep failing. A server that has just started can fail a correct one.
const CONFIRMED: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(15);

/// What is known about the new pods, by UID.
#[derive(Debug, Default)]
pub(super) struct Stability {
    first_seen: BTreeMap<String, FirstSeen>,
    passed_probes: BTreeSet<String>,
    failing_since: BTreeMap<String, Duration>,
}

impl Stability {
    /// Returns a halt, or a wait that applies if the next step counts on the new pods.
    async fn objection(
        &mut self,
        kube: &impl Kube,
        servers: &impl Probes,
        world: &World<'_>,
        checked: &[Server],
        is_needed: bool,
    ) -> Result<Option<Decision>, PortError> {
        let pods = stability::to_watch(world);
        let mut found = Vec::new();
        for (_, pod) in pods.iter().filter(|it| it.1.ready) {
            let exits = &pod.exits;
            let seen = self
                .first_seen
                .entry(pod.pod.uid.clone())
                .or_insert_with(|| FirstSeen::new(exits, world.now));
            if is_needed {
                found.extend(exits.iter().filter_map(|it| {
                    seen.objection(&pod.pod.name, it, world.now, world.observed.at)
                }));
            }
        }
        for (set, pod) in pods {
            if !self.passed_probes.contains(&pod.pod.uid) {
                let probes = kube
                    .probes(set, server_config::find(checked, &pod.pod.name))
                    .await?;
                found.extend(Box::pin(self.probe(servers, pod, probes, world.now)).await?);
            }
        }
        Ok(found
            .into_iter()
            .min_by_key(|it| !matches!(it, Decision::Halt(_))))
    }

    /// Returns a wait that has its own end, so no timeout applies to it.
    async fn liveness_wait(
        &self,
        kube: &impl Replacements,
        world: &World<'_>,
        checked: &[Server],
    ) -> Result<Option<Decision>, PortError> {
        let pods = stability::to_watch(world);
        let Some((set, _)) = pods.iter().find(|(set, _)| set.outdated().next().is_some()) else {
            return Ok(None);
        };
        let seen = pods
            .iter()
            .filter_map(|(_, it)| Some((&it.pod.name, self.first_seen.get(&it.pod.uid)?)));
        let window = kube.liveness_window(set, checked).await?;
        Ok(window.and_then(|it| stability::outlive_probe(seen, it, world.now)))
    }

    async fn probe(
        &mut self,
        servers: &impl Probes,
        pod: &Pod,
        mut probes: Vec<Probe>,
        now: Duration,
    ) -> Result<Option<Decision>, PortError> {
        let name = &pod.pod.name;
        let uid = pod.pod.uid.clone();
        probes.retain(|it| it.kind == ProbeKind::Liveness || !pod.ready);
        let since = self.failing_since.remove(&uid).unwrap_or(now);
        let Some(failure) = servers.failed_probe(pod, &probes).await? else {
            self.passed_probes.insert(uid);
            return Ok(None);
        };
        self.failing_since.insert(uid, since);
        Ok(Some(if now.saturating_sub(since) < CONFIRMED {
            Decision::unseen(
                &format!("whether {name} stays up"),
                &format!("it fails {failure}"),
            )
        } else {
            Decision::Halt(
                Halt::new(
                    HaltReason::PodNotReady,
                    format!("the new pod {name} fails {failure}"),
                )
                .about(name),
            )
        }))
    }
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns `decision` unchanged, unless a new pod has not stayed up, or will not.
    pub(super) async fn with_new_pods_watched(
        &self,

        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let is_needed = stability::is_needed(&decision, &self.world(run_state, observed));
        let is_idle = matches!(decision, Decision::Wait { .. })
            && run_state.history.pending_step_down().is_none();
        if !is_needed && !is_idle {
            return decision;
        }
        let mut state = std::mem::take(&mut run_state.stability);
        let world = self.world(run_state, observed);
        let kube = self.ports.kube.without_deadline();
        let servers = self.ports.nodes.without_deadline();
        let mut liveness_wait = None;
        let read = async {
            let found = state
                .objection(kube, servers, &world, &self.checked.servers, is_needed)
                .await?;
            if is_needed && found.is_none() {
                liveness_wait = state
                    .liveness_wait(kube, &world, &self.checked.servers)
                    .await?;
            }
            Ok(found)
        };
        let found = within(self.ports.clock, TIMEOUT, read).await;
        let found = found.unwrap_or_else(|error| {
            Some(Decision::unseen(
                "whether the new pods stay up",
                &error.to_string(),
            ))
        });
        let decision = match found {
            Some(halt @ Decision::Halt(_)) => halt.caused_by(HaltCause::Unstable),
            Some(wait) if is_needed => timeouts::bounded(wait, &world),
            _ => liveness_wait.unwrap_or(decision),
        };
        run_state.stability = state;
        decision
    }
}
