//! Delays the next step of an upgrade until the secrets engines and auth methods (mounts) of each
//! upgraded server have been compared with those of the leader.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        Decision,
        safety::mounts::{self, Broken, Change},
        waiting::timeouts,
    },
    engine::{Bao, Kube, stop::unless},
    model::{
        check::{CheckId, remark},
        kubernetes::workload::Pod,
        observation::Observation,
        run::{halt::Halt, halt_cause::HaltCause},
        server::backends::{Backends, MountState},
    },
    ports::{BaoNodes as _, Clock, PortError, Probes, Workloads},
};

/// How long a new server may take to get the keys of the OpenBao namespaces from the leader. It
/// took up to 18 s (`docs/facts/openbao.md` O33).
const NAMESPACE_KEYS: Duration = Duration::from_secs(45);
/// The rate at which mounts are probed: how many requests are sent without a pause, and the pause
/// before each further request. A server's rate limit can block a client for minutes, and the run
/// could then not observe that server.
pub(super) const PACE: (usize, Duration) = (8, Duration::from_millis(100));

/// The progress of the comparison in this process. Pods are identified by their UID.
#[derive(Debug, Default)]
pub(super) struct Compared {
    /// The upgraded pods that passed the last comparison. The comparison is repeated whenever
    /// another pod is upgraded, to cover mounts that were enabled or loaded in the meantime.
    passed: Vec<String>,
    /// The leader's mounts, cached until the current comparison passes.
    backends: Option<Backends>,
    /// The (pod UID, mount path) pairs that have passed and need no further request.
    working: BTreeSet<(String, String)>,
    /// When each pod was first compared.
    since: BTreeMap<String, Duration>,
}

/// How one server compares with the leader.
enum MountOutcome {
    Same(Coverage),
    Broken(Broken),
    /// The namespace of this mount is sealed only on the new server.
    Sealed(String),
}

#[derive(Clone, Copy)]
enum Coverage {
    /// Requests alone were enough to compare every mount.
    Requests,
    /// The server's log was checked for the mounts that could not be requested.
    Log,
    Incomplete,
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns `decision` unchanged, unless the comparison of mounts is incomplete (a wait) or has
    /// failed (a halt).
    pub(super) async fn with_mounts_compared(
        &self,
        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let world = self.world(run_state, observed);
        let Some((leader, pods)) = mounts::to_compare(&decision, &world) else {
            return decision;
        };
        let uids: Vec<String> = pods.iter().map(|pod| pod.pod.uid.clone()).collect();
        if uids.iter().all(|it| run_state.mounts.passed.contains(it)) {
            return decision;
        }
        let (leader, pods): (Pod, Vec<Pod>) = (leader.clone(), pods.into_iter().cloned().collect());
        let has_token = observed.membership.known().is_some_and(|it| !it.assumed);
        for pod in &pods {
            let obstacle = self.obstacle(
                has_token.then_some(self.ports.nodes.without_deadline()),
                run_state,
                &leader,
                pod,
            );
            if let Some(obstacle) = Box::pin(obstacle).await {
                return timeouts::bounded(obstacle, &self.world(run_state, observed));
            }
        }
        (run_state.mounts.passed, run_state.mounts.backends) = (uids, None);
        decision
    }

    /// Compares one new server with the leader. Returns the resulting wait or halt, or `None` if
    /// the run may continue. Minor differences only cause a warning.
    async fn obstacle(
        &self,
        probe: Option<&B>,
        run_state: &mut RunState,
        leader: &Pod,
        pod: &Pod,
    ) -> Option<Decision> {
        let name = &pod.pod.name;
        let compared = &mut run_state.mounts;
        let what = format!("the mounts of {name}");
        let now = self.ports.clock.monotonic();
        let since = *compared.since.entry(pod.pod.uid.clone()).or_insert(now);
        let compare = Box::pin(self.compare(probe, compared, leader, pod));
        let Some(outcome) = unless(compare, self.stop.news()).await else {
            return Some(Decision::unseen(&what, "the comparison was interrupted"));
        };
        let is_waived = mounts::is_waived(&self.run);
        let is_patch = self.run.from.line() == self.run.target.version.line();
        let warning = match outcome {
            Ok(MountOutcome::Same(Coverage::Requests)) => return None,
            Ok(MountOutcome::Same(Coverage::Log)) if is_patch => return None,
            Ok(MountOutcome::Same(Coverage::Log)) => remark::MOUNTS_BY_LOG.to_owned(),
            Ok(MountOutcome::Same(Coverage::Incomplete)) => {
                "some mounts were not checked: they could not be requested from a new server, and \
                 its log does not show them"
                    .to_owned()
            }
            Ok(MountOutcome::Broken(broken)) if is_waived => broken.message(name, &leader.pod.name),
            Ok(MountOutcome::Broken(broken)) => {
                return Some(
                    self.halt_for_mounts(broken.halt(name, &leader.pod.name), pod)
                        .await,
                );
            }
            Ok(MountOutcome::Sealed(path)) if now.saturating_sub(since) < NAMESPACE_KEYS => {
                let why = format!("the namespace of {path} is still sealed there");
                return Some(Decision::unseen(&what, &why));
            }
            Ok(MountOutcome::Sealed(path)) => {
                format!(
                    "the namespace of {path} is sealed on {name}; its key holders may have to \
                     unseal it after the upgrade"
                )
            }
            Err(error) if is_waived => format!("{what} were not checked: {error}"),
            Err(error) => {
                let id = CheckId::VersionRemovedPlugins;
                let why = format!("{error} (--ignore-check {id} continues without them)");
                return Some(Decision::unseen(&what, &why));
            }
        };
        self.warn_once(run_state, warning).await;
        None
    }

    pub(super) async fn halt_for_mounts(&self, mut halt: Halt, pod: &Pod) -> Decision {
        halt.evidence = mounts::errors(&self.ports.kube.evidence(pod, None).await.log);
        Decision::Halt(halt.caused_by(HaltCause::Mount))
    }

    async fn compare(
        &self,
        probe: Option<&B>,
        compared: &mut Compared,
        leader: &Pod,
        pod: &Pod,
    ) -> Result<MountOutcome, PortError> {
        let Some(probe) = probe else {
            return self.compare_logs(None, false, leader, pod).await;
        };
        let backends = match &compared.backends {
            Some(backends) => backends,
            None => compared
                .backends
                .insert(self.ports.nodes.backends(leader).await?),
        };
        let is_list_complete = backends.is_complete();
        let mut is_partial = !is_list_complete;
        let mut broken = Vec::new();
        let mut sealed = None;
        let mut requests = 0;
        for mount in backends.mounted.iter().filter(|it| mounts::is_compared(it)) {
            let key = (pod.pod.uid.clone(), mount.path.clone());
            if compared.working.contains(&key) {
                continue;
            }
            requests += 1;
            if requests > PACE.0 {
                self.ports.clock.sleep(PACE.1).await;
            }
            match change_of(probe, &mount.path, leader, pod).await? {
                Change::None => drop(compared.working.insert(key)),
                Change::Broken => broken.push(key.1),
                Change::Sealed => sealed = Some(key.1),
                Change::Hidden => is_partial = true,
                Change::Unclear => {
                    return Err(PortError::other(format!(
                        "a server responds with an error for {}",
                        key.1
                    )));
                }
            }
        }
        if !broken.is_empty() {
            return Ok(MountOutcome::Broken(Broken::ByRequest(broken)));
        }
        let rest = if is_partial {
            self.compare_logs(Some(probe), is_list_complete, leader, pod)
                .await?
        } else {
            MountOutcome::Same(Coverage::Requests)
        };
        Ok(match (rest, sealed) {
            (MountOutcome::Same(_), Some(path)) => MountOutcome::Sealed(path),
            (rest, _) => rest,
        })
    }

    /// Searches the logs for mounts that the new server failed to load but the leader did not.
    async fn compare_logs(
        &self,
        probe: Option<&B>,
        is_list_complete: bool,
        leader: &Pod,
        pod: &Pod,
    ) -> Result<MountOutcome, PortError> {
        let log = self.ports.kube.log_lines(pod, "").await;
        let mut failed = mounts::failed_mounts(&log);
        if !failed.is_empty() {
            let before = mounts::failed_mounts(&self.ports.kube.log_lines(leader, "").await);
            failed.retain(|path| !before.contains(path));
        }
        let mut broken = Vec::new();
        for path in failed {
            // Ignore the logged failure if a request shows that the mount is loaded on the new
            // server, or that it is broken on the leader too. Trust a loaded mount only if all
            // namespaces were listed, because the log line could refer to the same path in an
            // unlisted namespace.
            let is_settled = match probe {
                Some(probe) => {
                    is_list_complete && probe.mount_state(pod, &path).await? == MountState::Loaded
                        || probe.mount_state(leader, &path).await? == MountState::Dead
                }
                None => false,
            };
            if !is_settled {
                broken.push(path);
            }
        }
        Ok(match (broken.is_empty(), mounts::shows_setup(&log)) {
            (false, _) => MountOutcome::Broken(Broken::ByLog(broken)),
            (true, true) => MountOutcome::Same(Coverage::Log),
            (true, false) => MountOutcome::Same(Coverage::Incomplete),
        })
    }
}

async fn change_of(
    probe: &impl Probes,
    path: &str,
    leader: &Pod,
    pod: &Pod,
) -> Result<Change, PortError> {
    Ok(match probe.mount_state(pod, path).await? {
        MountState::Loaded => Change::None,
        new => mounts::change(probe.mount_state(leader, path).await?, new),
    })
}
