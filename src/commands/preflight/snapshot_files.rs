//! Names the files of snapshots.

use std::path::{Path, PathBuf};

use jiff::Timestamp;

use crate::{decide::preflight::record::SnapshotFiles, model::names::ClusterRef};

/// The file system of this machine.
pub(super) struct LocalFiles;

impl SnapshotFiles for LocalFiles {
    fn path(&self, path: &Path, cluster: &ClusterRef, now: Timestamp) -> PathBuf {
        snapshot_path(path, cluster, now)
    }

    fn first_unused(&self, file: &Path, recorded: Option<&str>) -> PathBuf {
        first_unused_path(file, recorded)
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
        decide::{
            example::Example,
            preflight::{GivenWaivers, Intent, record::apply_intent},
            run_choice::{
                Beginning,
                work::{Facts, Run},
            },
            safety::irreversible,
        },
        model::{evidence::Evidence, run::record::SnapshotRecord},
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
            let cluster = world.observed.cluster.known().expect("a cluster");
            let intent = Intent {
                snapshot: snapshot.map(PathBuf::from),
                ..Intent::new(cluster.reference.clone())
            };
            let beginning = Beginning {
                cluster,
                observed: &world.observed,
                user: "",
                now: at(now),
                id: "",
            };
            let facts = Facts {
                beginning,
                evidence: &Evidence::unread(),
                released_at: None,
            };
            let mut run = Run::new(Box::new(run.clone()), false);
            apply_intent(
                &mut run,
                intent,
                GivenWaivers::default(),
                facts,
                &crate::decide::preflight::waivers::Declared {
                    servers: &[],
                    pending_spec: [].into(),
                },
                &LocalFiles,
            );
            assert!(run.record.snapshot.is_some());
            run.record.pending_snapshot().is_none()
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
