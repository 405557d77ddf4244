//! The plan of `migrate`.

use super::Draft;
use crate::{
    decide::{
        facts::{
            startup,
            storage_advice::{self, Release},
            storage_type, versions,
        },
        repair::{
            checks, limits,
            migration::{self, Running},
        },
        run_choice::{Refusal, swap_tag},
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        config::{
            server_config::{Gap, Server},
            store::{Store, StoreKind},
        },
        image,
        kubernetes::chart_hold::switch_to_on_delete,
        repair::{FoundStore, Goal, Migration, Scan, Stage, Step, Volume},
        version::Version,
        version_data::VersionData,
    },
};

pub(super) const IN_HA_MODE: &str =
    "With server.ha.enabled, put that stanza in server.ha.raft.config instead";
const THEN: &str = "Then migrate";

impl<'a> Draft<'a> {
    pub(super) fn migrate(&mut self) -> Result<Vec<Step>, Refusal> {
        let view = self.view;
        let release = self.standalone()?;
        let server = release.server;
        let pod = &release.server.pod;
        let running = migration::running(pod, view);
        // Only the volume shows which Raft directory is current, and a guess could start an older one.
        if view.scan.is_none()
            && view
                .assessment
                .problems
                .iter()
                .any(crate::model::assessment::Problem::is_locked)
        {
            let pod = pod.clone();
            let stage = Stage::Search;
            return Ok(vec![Step::Migrate { pod, stage }]);
        }
        if running == Running::Unknown {
            return Err(self.status(format!(
                "{pod} may be running, but does not report which storage it uses"
            )));
        }
        let source = view
            .scan
            .as_ref()
            .map(|scan| self.source(server, running, scan))
            .transpose()?;
        if running == Running::On(StoreKind::Raft) {
            return Err(Refusal::new(format!("{pod} already uses Raft storage")));
        }
        if let Some(setting) = view.server(pod).and_then(|it| it.next.raft_conflict) {
            return Err(Refusal::new(format!(
                "the configuration of {pod} has {setting}, with which it cannot start on Raft"
            ))
            .hint("Remove that setting from the Helm values, and run this command again"));
        }
        if let Some(source) = source {
            self.check_contents(server, source)?;
        }
        let destination = self.destination(release);
        if let Some((source, scan)) = source.zip(view.scan.as_ref()) {
            let migration = self.migration_from(server, source);
            self.check_version(release, source, &migration);
            self.check(limits::check_space_to_migrate(source, scan));
            self.migration = Some(migration);
        }
        self.check_start(server, running);
        self.check(self.check_known_faults(release));
        let (Some(destination), Some(root)) = (destination, migration::volume_to_scan(view)) else {
            if let [refusal] = &mut self.obstacles[..] {
                *refusal = refusal
                    .clone()
                    .run(THEN, self.request.command(&self.cluster.reference));
            }
            // The obstacles name the missing configuration, which every step depends on.
            return Ok(Vec::new());
        };
        self.volumes.push(Volume {
            directory: server
                .next
                .data_location()
                .map_or_default(|it| it.directory),
            path: destination.path,
            has_data: false,
            ..root
        });
        self.warnings.push(format!(
            "{pod} is down from the deletion of its pod until it is unsealed again. Raft rejects \
             new entries above its max_entry_size, 1 MiB by default"
        ));
        let mut steps = [
            Stage::Block,
            Stage::Lock,
            Stage::Copy,
            Stage::Start,
            Stage::CheckSource,
            Stage::CheckServer,
        ]
        .map(|stage| Step::Migrate {
            pod: pod.clone(),
            stage,
        })
        .to_vec();
        // A server reads the lock only when it starts, so locking adds no downtime.
        steps.insert(2, Step::replace(pod));
        Ok(steps)
    }

    pub(super) fn use_store(&mut self, store: &Store) -> Result<Vec<Step>, Refusal> {
        let view = self.view;
        let release = self.standalone()?;
        let Server { pod, next, .. } = release.server;
        let found = view.scan.as_ref().map(|it| it.find(store));
        if found == Some(None) {
            return Err(
                Refusal::new(format!("the volume of {pod} has no {store}")).run(
                    "To see which storage it has",
                    Goal::Migrate.command(&self.cluster.reference, ""),
                ),
            );
        }
        let tag = found
            .flatten()
            .and_then(|it| self.migration_from(release.server, it).tag);
        let changes = migration::revert("To use that storage", store, tag.as_deref(), view);
        let (Some(root), []) = (migration::volume_to_scan(view), &changes[..]) else {
            return Err(Refusal::new(format!(
                "the Helm values would not start {pod} on the {store} with the version that last \
                 used it"
            ))
            .steps(changes)
            .run("Then", self.request.command(&self.cluster.reference))
            .hint(IN_HA_MODE));
        };
        self.volumes.push(Volume {
            directory: next.data_location().map_or_default(|it| it.directory),
            path: store.path.clone(),
            ..root
        });
        let current = view.scan.as_ref().and_then(Scan::current);
        if current.is_none_or(|it| it.store != *store) {
            self.warnings.push(format!(
                "The {store} lacks what was written to any other storage, so tokens that were \
                 revoked there work again"
            ));
        }
        if !migration::runs_on(store, release.server, view) {
            self.check(checks::gets_template(pod, self.set));
            // This is no obstacle, because the seal may have changed since that store was last used.
            if self.changes_seal(release.server, migration::running(pod, view)) {
                self.warnings.push(format!(
                    "{pod} restarts with other settings of its seal. It stays sealed unless those \
                     last opened the {store}"
                ));
            }
        }
        Ok(migration::steps_to_use(store, release.server, view))
    }

    fn standalone(&self) -> Result<Release<'a>, Refusal> {
        let view = self.view;
        let name = &self.cluster.reference;
        let storage = storage_type::in_use(
            &view.observed,
            view.servers.known().map_or(&[], Vec::as_slice),
        );
        if let Some(storage) = storage.filter(|it| StoreKind::named(it).is_none()) {
            return Err(self.status(format!(
                "{name} uses {storage} storage, and baoctl migrates only file and pebbledb"
            )));
        }
        if storage_advice::migrate(&view.observed).is_none() {
            return Err(self.status(format!(
                "baoctl migrates only a Helm chart cluster with one replica and no unfinished \
                 upgrade, and {name} is not one"
            )));
        }
        let release = migration::release(view).ok_or_else(|| {
            Refusal::new(format!(
                "cannot read the configuration: {}",
                view.servers.unknown().unwrap_or_default()
            ))
        })?;
        let Server {
            pod, running, next, ..
        } = release.server;
        let why = match (storage_advice::data_mount(next), &next.gap) {
            (None, Some(gap)) | (_, Some(gap @ (Gap::Unreadable(_) | Gap::RequestFailed(_)))) => {
                format!("cannot read the configuration of {pod}: {gap}")
            }
            (None, None) => {
                format!("the configured storage of {pod} is not on a PersistentVolumeClaim")
            }
            (Some((mount, claim)), _)
                if running
                    .as_ref()
                    .is_some_and(|it| !it.mounts.contains(mount)) =>
            {
                format!("the pod template changes where {pod} mounts claim {claim}")
            }
            _ => return Ok(release),
        };
        Err(Refusal::new(why)
            .hint("The old and the new storage must be on the same claim, at the same mount path"))
    }

    /// Checks for data that OpenBao copies without an error, but cannot read from Raft.
    fn check_contents(&mut self, server: &Server, source: &FoundStore) -> Result<(), Refusal> {
        if source.has_namespaces {
            let is_configured = Store::of(&server.next).as_ref() == Some(&source.store)
                && checks::next_version(self.set, self.view) == self.version_of(server, source);
            let back = (!is_configured).then(|| {
                migration::to_return(
                    "To stay on that storage",
                    &self.migration_from(server, source),
                    self.view,
                )
            });
            let why = format!(
                "the {} has OpenBao namespaces. OpenBao converts their mount tables incorrectly, \
                 so on Raft it would lose their mounts, or crash at its second start",
                source.store
            );
            return Err(Refusal::new(why).steps(back.into_iter().flatten()).hint(
                "To migrate, export the contents of the namespaces through the API, delete the \
                 namespaces, and create them again on Raft",
            ));
        }
        if source.has_issuer {
            self.loses_issuer();
        }
        Ok(())
    }

    /// Without the issuer, other systems reject the cluster's identity tokens, so `--yes` alone is no consent.
    fn loses_issuer(&mut self) {
        let why = "OpenBao loses the issuer of identity tokens in the migration. Note the issuer \
                   in identity/oidc/config, and write it again afterwards"
            .to_owned();
        let options = &self.request.options;
        if options.accepts_data_loss || options.is_prompted || options.previews_values {
            return self.warnings.push(why);
        }
        let command = self.request.command(&self.cluster.reference);
        self.obstacles.push(
            Refusal::new(why).run("When you have noted it", command.arg("--accept-data-loss")),
        );
    }

    /// The version that last used a store.
    fn version_of(&self, server: &Server, source: &FoundStore) -> Option<Version> {
        let runs_on_source = match source.store.kind {
            // A volume can hold several Raft stores.
            StoreKind::Raft => migration::runs_on(&source.store, server, self.view),
            kind => migration::running(&server.pod, self.view) == Running::On(kind),
        };
        if !runs_on_source {
            return source.version.clone();
        }
        // A sealed server may have a version that has never opened the data.
        let reported = self
            .view
            .health(&server.pod)
            .filter(|it| !it.sealed && !it.standby || source.version.is_none())
            .and_then(|it| it.version.clone());
        reported.or_else(|| source.version.clone())
    }

    pub(super) fn migration_from(&self, server: &Server, source: &FoundStore) -> Migration {
        let view = self.view;
        let pod = &server.pod;
        let tag = self.version_of(server, source).map(|version| {
            let own = || {
                view.health(pod)
                    .filter(|it| it.version.as_ref() == Some(&version))?;
                view.observed.pod(pod)?.image.clone()
            };
            let image = own().or_else(|| {
                swap_tag(
                    self.set.image.as_ref()?,
                    &checks::next_version(self.set, view)?,
                    &version,
                )
            });
            let tag = image
                .as_ref()
                .and_then(|it| it.strip_prefix(image::repository(it))?.strip_prefix(':'));
            // A tag such as `latest` may no longer have this version.
            tag.filter(|it| it.contains(&version.release().to_string()))
                .map_or_else(|| version.to_string(), str::to_owned)
        });
        Migration {
            source: source.store.clone(),
            tag,
            mounts: view.mounts.clone().bounded(),
            is_outdated: false,
            stays_locked: false,
        }
    }

    /// The configured Raft directory, if the data can be copied into it.
    fn destination(&mut self, release: Release<'_>) -> Option<Store> {
        let Server { pod, next, .. } = release.server;
        let found = self.view.scan.as_ref().map_or(&[][..], |it| &it.stores);
        let overlaps = |new: &Store, old: &Store| {
            let own: &[&str] = match old.kind {
                StoreKind::File => &Store::FILE_DIRECTORIES,
                StoreKind::Raft => &["raft"],
                StoreKind::PebbleDb => &[],
            };
            new.contains(&old.path)
                || own.iter().any(|it| {
                    Store::new(old.kind, &format!("{}/{it}", old.path)).contains(&new.path)
                })
        };
        let why = match Store::of(next).filter(|it| it.kind == StoreKind::Raft) {
            None => format!("the configuration of {pod} does not have Raft storage yet"),
            Some(new) => match found.iter().find(|it| overlaps(&new, &it.store)) {
                Some(old) => format!(
                    "the configured Raft path {} is not a new directory, because of the {}",
                    new.path, old.store
                ),
                None => return Some(new),
            },
        };
        let proposed = storage_advice::new_raft_store(next, found);
        if self.request.options.previews_values && proposed.is_some() {
            return proposed;
        }
        let steps = proposed.map(|it| release.configure("To prepare the migration", &it, None));
        let rolls = self.set.partition() == Some(0);
        let restart = rolls.then(|| {
            NextStep::run(
                "With RollingUpdate, the Helm step can stop the server. To prevent that",
                Command::baoctl("pause", &self.cluster.reference),
            )
        });
        // The new values can also change the template, which the pause would withhold from the server.
        let let_through = (steps.is_some() && self.set.partition().is_some())
            .then(|| switch_to_on_delete(&self.cluster.reference));
        self.obstacles.push(
            Refusal::new(why)
                .steps(restart)
                .steps(steps.into_iter().flatten())
                .steps(let_through)
                .hint(IN_HA_MODE)
                .hint(
                    "If the server restarts before the migration, it is empty or does not start. \
                     Do not initialize it",
                ),
        );
        None
    }

    fn check_version(&mut self, release: Release<'_>, source: &FoundStore, migration: &Migration) {
        let old = self.version_of(release.server, source);
        let next = checks::next_version(self.set, self.view);
        if old.is_some() && old == next {
            return;
        }
        let can_keep = old
            .as_ref()
            .is_none_or(|it| VersionData::built_in().bad_migration(it).is_none());
        let image = self.set.image.as_deref().unwrap_or_default();
        let why = match &old {
            Some(old) => {
                format!("the pod template has {image}, but the data was last used by {old}")
            }
            None => format!(
                "the pod template has {image}, and the version that last used the data is unknown"
            ),
        };
        let keep = if can_keep {
            migration.tag.as_ref().map(|it| {
                release.select_version(
                    "To keep the version, and upgrade later with every check",
                    it,
                )
            })
        } else {
            None
        };
        let again = NextStep::run(THEN, self.request.command(&self.cluster.reference));
        let keep = keep.into_iter().flat_map(|it| [it, again.clone()]);
        let is_patch = old
            .as_ref()
            .zip(next.as_ref())
            .is_some_and(|(old, next)| migration::is_later_patch(old, next));
        // pebbledb storage first appeared in 2.7.
        let oldest =
            old.or((source.store.kind == StoreKind::PebbleDb).then(|| Version::new(2, 7, 0)));
        if next
            .zip(oldest)
            .is_some_and(|(next, oldest)| versions::is_one_way(&next, &oldest))
        {
            self.obstacles
                .push(Refusal::new(format!("{why}. That image is too old for it")).steps(keep));
        } else if is_patch || self.request.options.accepts_new_version {
            self.warnings.push(why);
        } else {
            let accept = self
                .request
                .command(&self.cluster.reference)
                .arg("--accept-new-version");
            self.obstacles.push(Refusal::new(why).steps(keep).run(
                "Alternatively, to migrate and start that image, without the checks of an upgrade",
                accept,
            ));
        }
    }

    fn check_known_faults(&self, release: Release<'_>) -> Result<(), Refusal> {
        let next = checks::next_version(self.set, self.view);
        let Some(fault) = next.and_then(|it| VersionData::built_in().bad_migration(&it)) else {
            return Ok(());
        };
        let migrate = self.request.command(&self.cluster.reference);
        Err(Refusal::new(&*fault.problem)
            .steps([
                release.select_version("To use a version that can", &fault.fixed_in.to_string())
            ])
            .run(
                "Then migrate with that version",
                migrate.arg("--accept-new-version"),
            ))
    }

    fn changes_seal(&self, server: &Server, running: Running) -> bool {
        matches!(running, Running::On(_))
            && (checks::keeps_seal(&server.pod, self.view).is_err()
                || server.running.as_ref().is_some_and(|it| {
                    it.gap.is_none() && server.next.gap.is_none() && it.seal != server.next.seal
                }))
    }

    /// Checks that the next pod can start, unseal and lead.
    fn check_start(&mut self, server: &Server, running: Running) {
        let view = self.view;
        let pod = &server.pod;
        let mut on_raft = server.clone();
        on_raft.next.storage = Some("raft".to_owned());
        let fault = checks::next_version(self.set, view)
            .and_then(|version| startup::template_fault(&on_raft, &version, &view.observed));
        let changes_seal = self.changes_seal(server, running);
        let is_stable = |it: &str| !it.contains("POD_IP") && !it.contains(['$', '<', '{']);
        let has_identity = server
            .next
            .cluster_address
            .as_deref()
            .is_some_and(is_stable)
            && server.next.node_id.as_deref().is_none_or(is_stable);
        let refusals = [
            fault.map(|(why, _)| {
                Refusal::new(format!("{pod} would not start: {why}"))
                    .hint("Correct the Helm values, or keep the current version")
            }),
            changes_seal.then(|| {
                Refusal::new(format!(
                    "{pod} would restart with other settings of its seal"
                ))
                .hint("Undo that change until the migration is complete")
            }),
            (!has_identity).then(|| {
                Refusal::new(format!(
                    "Raft stores the cluster address and the node ID of {pod}, which are not \
                     known to survive a restart"
                ))
                .hint("Remove server.ha.clusterAddr and node_id, so that the defaults apply")
            }),
            checks::gets_template(pod, self.set).is_err().then(|| {
                Refusal::new(format!(
                    "the StatefulSet's partition keeps {pod} on an earlier pod template"
                ))
                .steps([switch_to_on_delete(&self.cluster.reference)])
                .run(THEN, self.request.command(&self.cluster.reference))
            }),
        ];
        self.obstacles.extend(refusals.into_iter().flatten());
        self.warnings.extend(
            server
                .next
                .gap
                .as_ref()
                .map(|gap| format!("Part of the configuration was not checked: {gap}")),
        );
    }
}
