//! Records which mounts fail when a run begins, and halts if others fail on the final leader.

use std::collections::BTreeSet;

use super::{mounts::PACE, reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        Decision,
        facts::{leadership, server_log::SETUP},
        safety::{idle, mounts},
        waiting::timeouts,
    },
    engine::{Bao, Kube, stop::unless},
    model::{
        check::CheckId,
        kubernetes::workload::Pod,
        observation::Observation,
        server::backends::{Backends, MountState},
    },
    ports::{BaoNodes as _, Clock, PortError, Workloads},
};

/// The last inspection that this process has completed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Inspected {
    #[default]
    Never,
    AtStart,
    AtEnd,
}

#[derive(Default)]
struct Inspection {
    backends: Backends,
    dead: BTreeSet<String>,
    /// The mounts that respond with an error that may be temporary.
    failing: BTreeSet<String>,
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns `decision` unchanged, unless it concludes a run that has broken a mount.
    pub(super) async fn with_leader_inspected(
        &mut self,

        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        const WHAT: &str = "the mounts of the leader";
        let probes = self.ports.nodes.without_deadline();
        let is_start = !self.resumed
            && !run_state.wrote
            && run_state.inspected == Inspected::Never
            && matches!(decision, Decision::Act(_));
        let leader = match run_state.inspected {
            _ if is_start => leadership::leader(observed).ok().map(|it| it.pod),
            Inspected::AtEnd => None,
            _ => mounts::final_leader(&decision, &self.world(run_state, observed)),
        };
        let Some(leader) = leader.cloned() else {
            return decision;
        };
        let inspection =
            Box::pin(self.inspect((!idle::cannot_write(observed)).then_some(probes), &leader));
        let Some(found) = unless(inspection, self.stop.news()).await else {
            return Decision::unseen(WHAT, "the inspection was interrupted");
        };
        if is_start {
            // After an error, every mount counts as working, so none is excused at the end.
            let found = found.unwrap_or_default();
            let paths: Vec<String> = found.dead.union(&found.failing).cloned().collect();
            if !paths.is_empty() {
                self.warn_once(
                    run_state,
                    format!(
                        "these mounts already fail on the leader: {}",
                        paths.join(", ")
                    ),
                )
                .await;
                self.run.failed_mounts = paths;
            }
            run_state.inspected = Inspected::AtStart;
            // The decision can contain the record.
            return self.apply_rules(run_state, observed);
        }
        let before = &self.run.failed_mounts;
        let halt = found.map_err(|it| it.to_string()).and_then(|found| {
            let dead: Vec<String> = found
                .dead
                .into_iter()
                .filter(|it| !before.contains(it))
                .collect();
            match found.failing.iter().find(|it| !before.contains(it)) {
                _ if !dead.is_empty() => Ok(Some(mounts::final_halt(
                    &leader.pod.name,
                    &dead,
                    &found.backends,
                ))),
                Some(path) => Err(format!("it responds with an error for {path}")),
                None => Ok(None),
            }
        });
        // A rollback has no better state to reach.
        let only_warns = mounts::is_waived(&self.run) || self.run.abandoned.is_some();
        match halt {
            Ok(None) => {}
            Ok(Some(halt)) if only_warns => self.warn_once(run_state, halt.message).await,
            Err(why) if only_warns => {
                self.warn_once(run_state, format!("{WHAT} were not checked: {why}"))
                    .await;
            }
            Ok(Some(halt)) => return self.halt_for_mounts(halt, &leader).await,
            Err(why) => {
                let why = format!(
                    "{why} (--ignore-check {} continues without them)",
                    CheckId::VersionRemovedPlugins
                );
                return timeouts::bounded(
                    Decision::unseen(WHAT, &why),
                    &self.world(run_state, observed),
                );
            }
        }
        run_state.inspected = Inspected::AtEnd;
        decision
    }

    /// Requests each mount that the token can list, and reads the log if it cannot list all.
    async fn inspect(&self, probes: Option<&B>, leader: &Pod) -> Result<Inspection, PortError> {
        let mut found = Inspection::default();
        if probes.is_some() {
            found.backends = self.ports.nodes.backends(leader).await?;
        }
        if probes.is_none() || !found.backends.is_complete() {
            let log = self.ports.kube.log_lines(leader, "").await;
            let setup = log
                .iter()
                .rposition(|it| it.contains(SETUP))
                .unwrap_or_default();
            found.dead = mounts::failed_mounts(&log[setup..]);
        }
        let Some(probes) = probes else {
            return Ok(found);
        };
        let listed = found
            .backends
            .mounted
            .iter()
            .filter(|it| mounts::is_compared(it));
        for (number, mount) in listed.enumerate() {
            if number >= PACE.0 {
                self.ports.clock.sleep(PACE.1).await;
            }
            match probes.mount_state(leader, &mount.path).await? {
                MountState::Dead | MountState::Missing => found.dead.insert(mount.path.clone()),
                MountState::Failing => found.failing.insert(mount.path.clone()),
                MountState::Loaded | MountState::Sealed | MountState::Hidden => continue,
            };
        }
        Ok(found)
    }
}
