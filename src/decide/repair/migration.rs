//! The rules that the plan, the steps and the cancellation of a migration share.

use super::{View, checks, pins};
use crate::{
    decide::{
        facts::{
            storage_advice::{self, Release},
            versions,
        },
        run_choice::Refusal,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        config::{
            server_config::Server,
            store::{Store, StoreKind},
        },
        kubernetes::workload::Workload,
        names::{ClusterRef, PodName},
        repair::{Goal, Migration, Repair, Request, Stage, Step, Volume},
        version::Version,
        version_data::VersionData,
    },
};

/// The data that a server runs on, according to the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Running {
    Down,
    Empty,
    On(StoreKind),
    /// Another cluster than the one that is migrated, or a storage without a directory.
    Other,
    Unknown,
}

pub(super) fn running(pod: &PodName, view: &View) -> Running {
    match view.health(pod) {
        None if view.foreign.contains(pod) => Running::Other,
        None if view.is_unreached(pod) => Running::Unknown,
        None => Running::Down,
        Some(health) if !health.initialized => Running::Empty,
        Some(_) if view.index(pod).is_some() => Running::On(StoreKind::Raft),
        Some(health) => health.storage.as_deref().map_or(Running::Unknown, |it| {
            StoreKind::named(it).map_or(Running::Other, Running::On)
        }),
    }
}

/// The whole mount that holds the configured storage.
pub(crate) fn volume_to_scan(view: &View) -> Option<Volume> {
    storage_advice::whole_volume(view.servers.known()?.first()?)
}

pub(super) fn release(view: &View) -> Option<Release<'_>> {
    Some(Release {
        cluster: view.observed.cluster.known()?,
        server: view.servers.known()?.first()?,
    })
}

/// Whether the server reports this type of storage, and its container has this path.
pub(super) fn runs_on(store: &Store, server: &Server, view: &View) -> bool {
    running(&server.pod, view) == Running::On(store.kind)
        && server.running.as_ref().and_then(Store::of).as_ref() == Some(store)
}

/// The steps of `migrate --use`. The server stops first, so that two stores are never able to take writes.
pub(super) fn steps_to_use(store: &Store, server: &Server, view: &View) -> Vec<Step> {
    let pod = &server.pod;
    let step = |stage| Step::Migrate {
        pod: pod.clone(),
        stage,
    };
    if runs_on(store, server, view) {
        vec![step(Stage::Select), step(Stage::Serve)]
    } else {
        vec![Step::replace(pod), step(Stage::Select), step(Stage::Serve)]
    }
}

/// The record with which an interrupted repair continues.
pub(super) fn resumed(stored: &Repair, view: &View) -> Repair {
    let mut repair = stored.clone();
    // During the interruption, the server can have started on any store.
    if let (Goal::Use { store }, Some(release)) = (&stored.goal, release(view)) {
        return Repair {
            steps: steps_to_use(store, release.server, view),
            done: 0,
            replacing: None,
            ..repair
        };
    }
    let position = |stage| stored.steps.iter().position(|it| it.is_stage(stage));
    // During the interruption, the server can have used its old files again.
    repair.done = position(Stage::CheckSource).map_or(stored.done, |it| it.min(stored.done));
    // 0.3.0 planned no lock. A copy that is still ahead sets one before Raft can start.
    if let (Some(copy), None, [volume]) = (
        position(Stage::Copy),
        position(Stage::Lock),
        &stored.volumes[..],
    ) {
        let pod = volume.pod.clone();
        let stage = Stage::Lock;
        repair
            .steps
            .insert(repair.done.max(copy + 1), Step::Migrate { pod, stage });
    }
    repair
}

/// Refuses a `--from` that names another store than the unfinished migration copies.
pub(crate) fn check_same_source(
    request: &Request,
    stored: &Repair,
    cluster: &ClusterRef,
) -> Result<(), Refusal> {
    match (&request.options.source, &stored.migration) {
        (Some(wanted), Some(Migration { source, .. })) if wanted != source => {
            let same = Goal::Migrate
                .command(cluster, "")
                .flag("--from", source.argument());
            let why = format!("the unfinished migration copies the {source}, not the {wanted}");
            Err(Refusal::new(why).run("To finish that migration", same).run(
                "To cancel it, before you migrate other data",
                Goal::Cancel.command(cluster, ""),
            ))
        }
        _ => Ok(()),
    }
}

/// Refuses to continue if the server has, or would get, other data than the current step expects.
pub(super) fn check_storage(repair: &Repair, view: &View) -> Result<(), Refusal> {
    if let (Goal::Use { store }, Some(Release { server, .. })) = (&repair.goal, release(view))
        && Store::of(&server.next).as_ref() != Some(store)
    {
        let why = format!(
            "the configuration of {} no longer has the {store}",
            server.pod
        );
        return Err(Refusal::new(why));
    }
    let (Some(migration), Some(Release { cluster, server })) = (&repair.migration, release(view))
    else {
        return Ok(());
    };
    let has_stopped = repair.reached().any(|it| {
        matches!(
            it,
            Step::Migrate {
                stage: Stage::Copy,
                ..
            }
        )
    });
    let expected = if has_stopped {
        StoreKind::Raft
    } else {
        migration.source.kind
    };
    let pod = &server.pod;
    let why = match running(pod, view) {
        _ if migration.is_outdated => format!(
            "the {} changed after the copy, so Raft can lack its latest writes",
            migration.source
        ),
        Running::Other => {
            format!("{pod} reports another cluster ID or storage than it had before the migration")
        }
        Running::On(kind) if kind != expected => format!(
            "{pod} has started on {} storage during the migration, and the copy would lack its \
             writes",
            kind.name()
        ),
        _ if server.next.storage.as_deref() != Some("raft") => {
            format!("the configuration of {pod} no longer has Raft storage")
        }
        _ => return Ok(()),
    };
    Err(Refusal::new(why).run(
        "Cancel this migration before you start another",
        Goal::Cancel.command(&cluster.reference, ""),
    ))
}

/// A chart bump brings such a version, and any restart would start it. It removes no plugin.
pub(super) fn is_later_patch(old: &Version, next: &Version) -> bool {
    old.line() == next.line() && versions::is_reversible(VersionData::built_in(), old, next)
}

/// The image tag, if the pod template has neither that version nor a later patch of it.
fn tag_to_restore<'a>(tag: &'a str, view: &View) -> Option<&'a str> {
    let set = view.observed.voters.known()?;
    let is_kept = set.image.as_ref()?.ends_with(&format!(":{tag}"))
        || checks::next_version(set, view)
            .is_some_and(|it| tag.parse().is_ok_and(|old| is_later_patch(&old, &it)));
    (!is_kept).then_some(tag)
}

/// The changes to the values that a server needs to start on a store. Empty if it needs none.
pub(super) fn revert(
    purpose: &str,
    store: &Store,
    tag: Option<&str>,
    view: &View,
) -> Vec<NextStep> {
    let tag = tag.and_then(|it| tag_to_restore(it, view));
    let release = release(view)
        .filter(|it| tag.is_some() || Store::of(&it.server.next).as_ref() != Some(store));
    release.map_or_default(|it| it.configure(purpose, store, tag))
}

/// The steps that run the server on the source. They also work while it exits on a lock.
pub(super) fn to_return(purpose: &str, migration: &Migration, view: &View) -> Vec<NextStep> {
    let Some(Release { cluster, server }) = release(view) else {
        return Vec::new();
    };
    let store = migration.source.clone();
    let mut steps = revert(purpose, &store, migration.tag.as_deref(), view);
    let action = if runs_on(&store, server, view) {
        "lock all other storage"
    } else {
        "restart the server on it. It lacks what was written to other storage"
    };
    steps.push(NextStep::run(
        format!("{purpose}, {action}"),
        Goal::Use { store }.command(&cluster.reference, ""),
    ));
    steps
}

/// Refuses a cancellation that would leave the server without its data.
pub(super) fn may_cancel(repair: &Repair, set: &Workload, view: &View) -> Result<(), Refusal> {
    let (Some(migration), Some(Release { cluster, server })) = (&repair.migration, release(view))
    else {
        return Ok(());
    };
    if migration.stays_locked
        || matches!(running(&server.pod, view), Running::On(_) | Running::Other)
    {
        return Ok(());
    }
    let steps = revert(
        "To return to the old storage",
        &migration.source,
        migration.tag.as_deref(),
        view,
    );
    if steps.is_empty() {
        return pins::old_seal(repair, set, view);
    }
    Err(Refusal::new(format!(
        "{} does not serve its data, and the Helm values would not start it on {}",
        server.pod, migration.source
    ))
    .steps(steps)
    .run(
        "Then cancel the migration",
        Goal::Cancel.command(&cluster.reference, ""),
    ))
}

/// The message and the next steps after a migration or its cancellation.
pub(crate) fn after_migration(
    repair: &Repair,
    migration: &Migration,
    cluster: &Cluster,
    view: &View,
) -> (String, Vec<NextStep>) {
    const RETURN: &str = "Only to return to the old storage";
    let name = &cluster.reference;
    let source = &migration.source;
    let volume = &repair.volumes[0];
    let pod = &volume.pod;
    let status = NextStep::run(
        "To see the state of the server",
        Command::baoctl("status", name),
    );
    if repair.goal == Goal::Cancel {
        let (state, mut steps) = match running(pod, view) {
            Running::On(kind) if kind == source.kind => (
                format!("runs on {source}"),
                revert(
                    "So that a restart returns to this storage",
                    source,
                    migration.tag.as_deref(),
                    view,
                ),
            ),
            Running::On(StoreKind::Raft) if migration.is_outdated => (
                "runs on a Raft copy that can lack the latest writes to the old files".to_owned(),
                to_return(
                    "To return to those writes before you migrate again",
                    migration,
                    view,
                ),
            ),
            Running::On(kind) => (
                format!("runs on {} storage, which was not checked", kind.name()),
                to_return(RETURN, migration, view),
            ),
            _ if migration.stays_locked => {
                let copy = Migration {
                    source: Store::new(StoreKind::Raft, &volume.path),
                    tag: None,
                    ..migration.clone()
                };
                (
                    format!(
                        "does not serve its data. The {source} stays locked, because Raft can \
                         have newer writes"
                    ),
                    [
                        to_return("To keep those writes", &copy, view),
                        to_return(RETURN, migration, view),
                    ]
                    .concat(),
                )
            }
            _ => (
                "does not serve its data".to_owned(),
                to_return("To return to the old storage", migration, view),
            ),
        };
        steps.push(status);
        return (
            format!("the migration of {name} is cancelled, and {pod} {state}"),
            steps,
        );
    }
    let resume = cluster.pause_requested.as_ref().map(|_| {
        NextStep::run(
            "If you do not upgrade now, end the pause, which also restores the update strategy",
            Command::baoctl("resume", name),
        )
    });
    let store = source.clone();
    let mut steps = vec![NextStep::run("To upgrade", Command::guided_upgrade(name))];
    steps.extend(resume);
    steps.push(NextStep::run(
        format!(
            "{RETURN}, which lacks later writes. This first names any change that your values need"
        ),
        Goal::Use { store }.command(name, ""),
    ));
    (
        format!(
            "{pod} serves the data of {name} from Raft storage in {}. The {source} is kept and \
             locked, so your Helm values must keep `{}`",
            volume.path,
            Store::new(StoreKind::Raft, &volume.path).stanza()
        ),
        steps,
    )
}
