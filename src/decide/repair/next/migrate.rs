//! The steps of a migration, and of its cancellation.

use super::{Act, Decision, Pass, files, store};
use crate::{
    decide::{
        repair::{
            migration::{self, Running},
            pins,
        },
        run_choice::Refusal,
    },
    model::{
        config::store::{Store, StoreKind},
        kubernetes::workload::{ContainerState, Pod},
        names::PodName,
        repair::{FileOperation, Goal, Migration, MountedStore, Stage, Step},
    },
};

impl Pass<'_> {
    pub(super) fn migrate(self, pod: &PodName, stage: Stage) -> Decision {
        if let Goal::Use { store } = &self.repair.goal {
            return self.use_store(pod, store, stage);
        }
        let Some(migration) = &self.repair.migration else {
            return Decision::Fail(Refusal::new("the record does not name the old storage"));
        };
        match (stage, migration::running(pod, self.view)) {
            (Stage::Block, Running::Unknown) => self.wait_for(pod),
            (Stage::Block, _) => files(pod, FileOperation::SetAside),
            (Stage::Lock, _) => files(pod, FileOperation::Lock(self.mounted(&migration.source))),
            (Stage::Unlock, running) => self.unlock(pod, migration, running),
            (Stage::Return, _) if migration.stays_locked => Decision::Done,
            (Stage::Copy, running) => self.copy(pod, migration, running),
            (Stage::Search | Stage::Select | Stage::Serve, _)
            | (Stage::Start | Stage::Return, Running::On(_) | Running::Other) => Decision::Done,
            (Stage::Start, running) => self.end_backoff(pod, running),
            (Stage::CheckServer | Stage::CheckSource, Running::Empty) => {
                self.end_backoff(pod, Running::Empty)
            }
            (Stage::CheckServer | Stage::CheckSource, _) if !self.serves_from_raft(pod) => {
                self.wait_for(pod)
            }
            (Stage::CheckServer, _) => self.compare_mounts(pod, migration),
            (Stage::CheckSource, _) => files(
                pod,
                FileOperation::CheckSource(self.mounted(&migration.source)),
            ),
            (Stage::Clean, _) => files(pod, FileOperation::Clean),
            (Stage::Return, running) => {
                match migration::may_cancel(self.repair, self.set, self.view) {
                    Ok(()) => self.end_backoff(pod, running),
                    Err(refusal) => Decision::Fail(refusal),
                }
            }
        }
    }

    fn use_store(self, pod: &PodName, wanted: &Store, stage: Stage) -> Decision {
        match (stage, migration::running(pod, self.view)) {
            (Stage::Serve, Running::On(kind)) if kind == wanted.kind => {
                let serves = self.view.is_unsealed(pod)
                    && (kind != StoreKind::Raft
                        || self.serves_from_raft(pod) && self.view.condition(pod).is_none());
                if serves {
                    Decision::Done
                } else {
                    self.wait_for(pod)
                }
            }
            (Stage::Serve, running) => self.end_backoff(pod, running),
            (_, Running::On(kind)) if kind != wanted.kind => Decision::Fail(Refusal::new(format!(
                "{pod} has started on {} storage again",
                kind.name()
            ))),
            _ => files(pod, FileOperation::Select(self.mounted(wanted))),
        }
    }

    fn mounted(self, store: &Store) -> MountedStore {
        let root = migration::volume_to_scan(self.view);
        MountedStore {
            store: store.clone(),
            mount: root.map_or_else(|| store.path.clone(), |it| it.path),
            since: self.repair.started_at,
        }
    }

    /// A cancellation gives up the writes to Raft only with consent, or if the server has left Raft.
    fn unlock(self, pod: &PodName, migration: &Migration, running: Running) -> Decision {
        let source = self.mounted(&migration.source);
        let returns = match running {
            Running::On(kind) => kind == source.store.kind,
            Running::Down | Running::Empty => self.memory.options.accepts_data_loss,
            Running::Other | Running::Unknown => false,
        };
        if returns {
            files(pod, FileOperation::Select(source))
        } else {
            files(pod, FileOperation::UnlockIfCurrent(source))
        }
    }

    fn copy(self, name: &PodName, migration: &Migration, running: Running) -> Decision {
        let view = self.view;
        // The helper must run on the node of the server, which also attaches the volume.
        let pod = view
            .observed
            .pod(name)
            .filter(|it| !it.terminating && it.node.is_some());
        let (Some(pod), Some(server)) = (pod, view.server(name)) else {
            return self.wait_for(name);
        };
        // A blocked server appears to run for a moment, but cannot write to the source.
        let has_raft = server
            .running
            .as_ref()
            .is_some_and(|it| it.storage == server.next.storage);
        match running {
            Running::Unknown if !has_raft => self.wait_for(name),
            Running::Empty if !has_raft => store(self.repair.preceded_by([Step::replace(name)])),
            _ if pins::is_outdated(pod, view) => {
                store(self.repair.preceded_by([Step::replace(name)]))
            }
            _ => files(
                name,
                FileOperation::Migrate {
                    source: Box::new(self.mounted(&migration.source)),
                    node_id: server.next.node_id.clone(),
                    cluster_address: server.next.cluster_address.clone().unwrap_or_default(),
                },
            ),
        }
    }

    /// Replaces the pod once, if its server is empty or waits for its next restart.
    fn end_backoff(self, name: &PodName, running: Running) -> Decision {
        let is_stuck = |pod: &&Pod| {
            !pod.terminating
                && (running == Running::Empty
                    || !matches!(pod.container, ContainerState::Running { .. }))
        };
        match self
            .old_pods(std::slice::from_ref(name))
            .map(|old| old.into_iter().find(is_stuck))
        {
            Err(decision) => decision,
            Ok(Some(pod)) => Decision::Act(Act::Delete(vec![pod.pod.clone()])),
            Ok(None) => self.wait_for(name),
        }
    }

    /// A server with another cluster ID is foreign, and so is never the leader of the view.
    fn serves_from_raft(self, pod: &PodName) -> bool {
        let view = self.view;
        migration::running(pod, view) == Running::On(StoreKind::Raft)
            && view.leader().is_some_and(|it| it.ready && !it.terminating)
            && view
                .health(pod)
                .is_some_and(|it| it.cluster_id.is_some() && !it.standby)
    }

    fn compare_mounts(self, pod: &PodName, migration: &Migration) -> Decision {
        let old = &migration.mounts;
        let new = &self.view.mounts;
        let lists = old.listed.as_ref().zip(new.listed.as_ref());
        let missing = lists.into_iter().flat_map(|(old, new)| old.difference(new));
        let failed = new
            .failed
            .iter()
            .flatten()
            .filter(|it| old.failed.as_ref().is_none_or(|old| !old.contains(*it)));
        let broken: Vec<&str> = missing.chain(failed).map(String::as_str).collect();
        if !broken.is_empty() {
            return self.halt_if_lasting(
                Refusal::new(format!(
                    "{pod} runs on Raft, but does not serve these mounts: {}",
                    broken.join(", ")
                ))
                .run(
                    "To end the migration without stopping the server, and print how to return to \
                     the old storage",
                    Goal::Cancel.command(self.cluster, ""),
                ),
            );
        }
        let mounts = if new.failed.is_some() {
            "its log shows no mount that failed to load"
        } else {
            "its log does not show whether every mount has loaded"
        };
        let warning = match (&self.repair.cluster_id, lists) {
            (None, _) => format!(
                "The cluster ID and the mounts of {pod} could not be compared, because it did not \
                 serve its data before. It has unsealed that data, and {mounts}"
            ),
            (_, None) => format!(
                "{pod} has the same cluster ID, and {mounts}. The lists of mounts were not \
                 compared, which needs a token that can read sys/mounts and sys/auth"
            ),
            _ if new.failed.is_none() => {
                format!("{pod} has the same cluster ID and mounts, but {mounts}")
            }
            _ => return Decision::Done,
        };
        Decision::Warn(warning, Box::new(self.repair.advanced()))
    }
}
