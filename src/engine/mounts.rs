//! Holds a decision back until each new server was compared with the old leader's mounts.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{Kube, reconcile::Engine, run_state::RunState, stop::unless};
use crate::{
    decide::{Decision, safety::mounts},
    model::{
        backends::{Backends, MountState},
        observation::Observation,
        workload::Pod,
    },
    ports::{BaoNodes, Clock, MountProbe, PortError, Workloads},
};

/// How long a new server may take to get the keys of the namespaces from the leader. It took up to
/// 18 s (`docs/facts/openbao.md` O33).
const NAMESPACE_KEYS: Duration = Duration::from_secs(45);

/// The progress of the comparison in this process.
#[derive(Debug, Default)]
pub(super) struct Compared {
    /// The leader's list, once it was read.
    backends: Option<Backends>,
    /// The UIDs of the pods that have passed.
    passed: BTreeSet<String>,
    /// When each pod was first compared.
    since: BTreeMap<String, Duration>,
}

/// How one server differs from the leader.
#[derive(Default)]
struct Difference {
    broken: Vec<String>,
    sealed: Vec<String>,
    /// Some mounts could not be requested, so the server's log was searched.
    is_partial: bool,
}

impl<K: Kube, B: BaoNodes, C: Clock> Engine<'_, K, B, C> {
    /// Returns the decision, or the wait or halt that the comparison puts before it.
    pub(super) async fn with_mounts_compared(
        &self,
        probe: &dyn MountProbe,
        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let world = self.world(run_state, observed);
        let Some((leader, pods)) = mounts::to_compare(&decision, &world) else {
            return decision;
        };
        let (leader, now) = (leader.clone(), world.now);
        let is_due = |pod: &&Pod| !run_state.mounts.passed.contains(&pod.pod.uid);
        let pods: Vec<Pod> = pods.into_iter().filter(is_due).cloned().collect();
        let has_token = observed.membership.known().is_some_and(|it| !it.assumed);
        for pod in pods {
            let (name, compared) = (&pod.pod.name, &mut run_state.mounts);
            let what = format!("the mounts of {name}");
            let since = *compared.since.entry(pod.pod.uid.clone()).or_insert(now);
            let compare = self.compare(has_token.then_some(probe), compared, &leader, &pod);
            let difference = match unless(Box::pin(compare), self.stop.news()).await {
                Some(Ok(difference)) => difference,
                Some(Err(error)) => return Decision::unseen(&what, &error.to_string()),
                None => return Decision::unseen(&what, "the comparison was interrupted"),
            };
            if !difference.broken.is_empty() {
                return Decision::Halt(mounts::halt(name, &leader.pod.name, &difference.broken));
            }
            if let Some(path) = difference.sealed.first() {
                if now.saturating_sub(since) < NAMESPACE_KEYS {
                    return Decision::unseen(
                        &what,
                        &format!("the namespace of {path} is still sealed there"),
                    );
                }
                let message = format!(
                    "the namespace of {path} is sealed on {name}; its key holders must unseal it after the upgrade"
                );
                self.warn_once(run_state, message).await;
            }
            if difference.is_partial && self.run.from.line() != self.run.target.version.line() {
                let message = "not every mount could be requested from the new servers, so their logs were searched for the others";
                self.warn_once(run_state, message.to_owned()).await;
            }
            run_state.mounts.passed.insert(pod.pod.uid);
        }
        decision
    }

    async fn compare(
        &self,
        probe: Option<&dyn MountProbe>,
        compared: &mut Compared,
        leader: &Pod,
        pod: &Pod,
    ) -> Result<Difference, PortError> {
        let mut difference = Difference {
            is_partial: true,
            ..Difference::default()
        };
        if let Some(probe) = probe {
            let backends = match &compared.backends {
                Some(backends) => backends,
                None => compared
                    .backends
                    .insert(self.ports.nodes.backends(leader).await?),
            };
            difference.is_partial = !backends.denied.is_empty() || !backends.unavailable.is_empty();
            for mount in backends.mounted.iter().filter(|it| mounts::is_compared(it)) {
                let path = &mount.path;
                let new = probe.mount_state(pod, path).await?;
                if new == MountState::Loaded {
                    continue;
                }
                let old = probe.mount_state(leader, path).await?;
                if mounts::is_broken(old, new) {
                    difference.broken.push(path.clone());
                } else if (old, new) == (MountState::Loaded, MountState::Sealed) {
                    difference.sealed.push(path.clone());
                }
                difference.is_partial |= new == MountState::Hidden;
            }
        }
        if difference.is_partial && difference.broken.is_empty() {
            difference.broken = self.newly_logged(probe, leader, pod).await?;
        }
        Ok(difference)
    }

    /// The mounts that only the new server has failed to load, by the logs.
    async fn newly_logged(
        &self,
        probe: Option<&dyn MountProbe>,
        leader: &Pod,
        pod: &Pod,
    ) -> Result<Vec<String>, PortError> {
        let failed = async |pod: &Pod| -> BTreeSet<String> {
            let lines = self.ports.kube.log_lines(pod, mounts::LOAD_FAILURE).await;
            lines
                .iter()
                .filter_map(|line| mounts::failed_mount(line))
                .collect()
        };
        let new = failed(pod).await;
        if new.is_empty() {
            return Ok(Vec::new());
        }
        let mut broken = Vec::new();
        for path in new.difference(&failed(leader).await) {
            // The leader's log may have been rotated since it started.
            let old = match probe {
                Some(probe) => probe.mount_state(leader, path).await?,
                None => MountState::Hidden,
            };
            if old != MountState::Dead {
                broken.push(path.clone());
            }
        }
        Ok(broken)
    }
}
