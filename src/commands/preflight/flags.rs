//! Merges the flags of one invocation into the run record.

use std::path::{Path, PathBuf};

use jiff::{SignedDuration, Timestamp};

use crate::{
    decide::safety::irreversible,
    model::{
        intent::{Intent, StepDownVia},
        names::ClusterRef,
        observation::Observation,
        record::RunRecord,
        waiver::Waiver,
    },
};

/// Whether a reversible run that began without a snapshot has a server down. If no other server leads,
/// a snapshot that is added now would wait for the server that the run has yet to replace.
pub(crate) fn continues_through_outage(run: &RunRecord, observed: &Observation) -> bool {
    let (Some(stored), Some(voters)) = (observed.recorded_run(), observed.voters.known()) else {
        return false;
    };
    let ready = voters.pods.iter().filter(|it| it.ready).count();
    // A rollback postpones its snapshot until a server leads.
    run.abandoned.is_none()
        && stored.snapshot_wanted.is_none()
        && ready < voters.replicas as usize
        && !irreversible::is_ahead(run, observed)
}

/// Adds this invocation's waivers to the run, and decides which snapshot file it needs.
///
/// A resumed run avoids an existing file, which it may have written before it was killed. So does a run
/// that only applies a configuration, because a pipeline with a fixed name must not fail for that.
pub(crate) fn apply_to_record(
    run: &mut RunRecord,
    intent: &Intent,
    avoids_existing_file: bool,
    observed: &Observation,
    now: Timestamp,
) {
    for waiver in &intent.waivers {
        if !run.waivers.contains(waiver) {
            run.waivers.push(waiver.clone());
        }
    }
    run.uses_step_down_job = intent.step_down == StepDownVia::Job;
    let stored = observed.recorded_run();
    let starts_rollback = run.abandoned.is_some() && stored.is_none_or(|it| it.abandoned.is_none());
    if starts_rollback && intent.snapshot.is_some() && !intent.waives(&Waiver::AllowNoSnapshot) {
        run.waivers.retain(|it| *it != Waiver::AllowNoSnapshot);
    }
    let snapshot = intent
        .snapshot
        .as_deref()
        .map(|it| snapshot_path(it, &intent.cluster, now));
    if let Some(taken) = &run.snapshot {
        // The run already has a snapshot. Take a new one, which includes the later writes, only if
        // the old one is over an hour old, a rollback is starting, or a new one is already pending.
        // A different `--snapshot` name (for example, with a timestamp) is not enough.
        //
        // The new snapshot goes to a new file, even with `--force`. It is skipped if it would come
        // too late: in an upgrade, once a newer version has led and no irreversible step remains.
        let is_old = now.duration_since(taken.at) > SignedDuration::from_hours(1);
        let is_due = is_old || starts_rollback || run.pending_snapshot().is_some();
        run.snapshot_wanted = match &snapshot {
            Some(file) if is_due && !irreversible::is_too_late_for_snapshot(run, observed) => Some(
                first_unused_path(file, Some(&taken.file))
                    .display()
                    .to_string(),
            ),
            _ => run.snapshot_wanted.as_ref().map(|_| taken.file.clone()),
        };
        return;
    }
    match &snapshot {
        Some(file) => {
            // Unless the run is known to be reversible, never overwrite an existing file: it may be
            // the only snapshot from before the point of no return.
            let is_protected = !irreversible::is_known_reversible(run, observed);
            let file = if is_protected || avoids_existing_file {
                first_unused_path(file, None)
            } else {
                file.clone()
            };
            run.snapshot_wanted = Some(file.display().to_string());
        }
        // No snapshot is needed, so clear the recorded path. A path stored in the cluster must not
        // decide where this machine writes.
        None if starts_rollback || run.waivers.contains(&Waiver::AllowNoSnapshot) => {
            run.snapshot_wanted = None;
        }
        None => {}
    }
}

/// If `--snapshot` names a directory, returns a new file in it.
pub(crate) fn snapshot_path(path: &Path, cluster: &ClusterRef, now: Timestamp) -> PathBuf {
    if !path.is_dir() && !path.as_os_str().as_encoded_bytes().ends_with(b"/") {
        return path.to_owned();
    }
    let time = now.strftime("%Y%m%dT%H%M%SZ");
    first_unused_path(
        &path.join(format!(
            "{}_{}_{time}.snap",
            cluster.namespace, cluster.name
        )),
        None,
    )
}

/// Returns the first of `file`, `file.2`, `file.3`, ... that does not exist and is not the
/// `recorded` name. The recorded snapshot may exist on another machine.
pub(crate) fn first_unused_path(file: &Path, recorded: Option<&str>) -> PathBuf {
    let numbered = |number: u32| {
        let mut name = file.as_os_str().to_owned();
        name.push(format!(".{number}"));
        PathBuf::from(name)
    };
    std::iter::once(file.to_owned())
        .chain((2..u32::MAX).map(numbered))
        .find(|file| !file.exists() && file.to_str() != recorded)
        .unwrap_or_else(|| file.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::{
            intent::{OrderChoice, StepDownVia},
            record::SnapshotRecord,
        },
    };

    #[test]
    fn the_snapshot_flag_retakes_a_days_old_snapshot_but_keeps_a_recent_one() {
        let at = |text: &str| text.parse::<Timestamp>().expect("a time");
        let kept = |now: &str, snapshot: Option<&str>| {
            let mut world = Example::three("2.6.2");
            let run = &mut world.run;
            run.snapshot = Some(SnapshotRecord {
                file: "monday.snap".to_owned(),
                index: 7,
                bytes: 1,
                sha256: String::new(),
                at: at("2026-11-16T08:00:00Z"),
                version: None,
            });
            let intent = Intent {
                cluster: world
                    .observed
                    .cluster
                    .known()
                    .expect("it")
                    .reference
                    .clone(),
                version: run.target.version.clone(),
                image: None,
                order: OrderChoice::Auto,
                waivers: Vec::new(),
                snapshot: snapshot.map(PathBuf::from),
                step_down: StepDownVia::Direct,
                take_over: false,
                end_pause: false,
            };
            apply_to_record(run, &intent, false, &world.observed, at(now));
            assert!(run.snapshot.is_some());
            run.pending_snapshot().is_none()
        };
        let friday = "2026-11-20T08:00:00Z";
        assert!(!kept(friday, Some("friday.snap")));
        assert!(kept(friday, None), "nobody asked for one");
        assert!(!kept(friday, Some("monday.snap")), "its file is elsewhere");
        let typed_again = kept("2026-11-16T08:20:00Z", Some("monday.snap"));
        assert!(typed_again);
        assert!(kept("2026-11-16T08:20:00Z", Some("monday-0820.snap")));
    }

    #[test]
    fn a_snapshot_is_retaken_on_a_newer_leader_only_if_an_irreversible_step_remains() {
        let mut world = Example::three("2.6.2");
        world.run.from = "2.6.1".parse().expect("a version");
        assert!(irreversible::can_refresh_snapshot(
            &world.run,
            &world.observed
        ));
        world.run.target.version = "2.6.2".parse().expect("a version");
        assert!(!irreversible::can_refresh_snapshot(
            &world.run,
            &world.observed
        ));
    }

    #[test]
    fn a_snapshot_file_name_gets_a_numeric_suffix_if_the_file_exists() {
        let folder = std::env::temp_dir().join(format!("baoctl-flags-{}", std::process::id()));
        std::fs::create_dir_all(&folder).expect("a folder");
        let file = folder.join("prod.snap");
        assert_eq!(first_unused_path(&file, None), file);
        std::fs::write(&file, "").expect("a file");
        assert_eq!(first_unused_path(&file, None), folder.join("prod.snap.2"));
        std::fs::remove_dir_all(&folder).expect("removed");
    }
}
