//! The way back once a one-way door is shut: a snapshot of before the upgrade,
//! restored into another cluster.

use crate::{
    decide::facts::versions::is_one_way,
    model::{
        command::Command,
        names::ClusterRef,
        next_step::NextStep,
        record::{RunRecord, SnapshotRecord},
        record_supplement::RecordSupplement,
        version::Version,
    },
};

/// The run without its snapshot, if that was written by a version whose data the old one cannot
/// use. Advice must not offer such a snapshot as a way to return.
pub(crate) fn restorable(run: &RunRecord, supplement: &RecordSupplement) -> RunRecord {
    let mut run = run.clone();
    let version = supplement.snapshot_version(&run);
    if version.is_some_and(|version| is_one_way(&run.from, version)) {
        run.snapshot = None;
    }
    run
}

/// The first step says what is lost.
///
/// Tried on real servers (`tests/real`, scenario `restored`): a snapshot of 2.6.2
/// that was restored by force into a new cluster of 2.6.2 with the same seal
/// serves the old secrets and takes the old tokens. A standby that is sent a
/// snapshot to restore seals itself (`docs/facts/openbao.md` O28), so the leader
/// is named.
pub(crate) fn next_steps(
    older: &Version,
    snapshot: Option<&SnapshotRecord>,
    cluster: &ClusterRef,
) -> Vec<NextStep> {
    let (source, file) = match snapshot {
        Some(snapshot) => (
            format!(
                "this run took {} at {:.0} (index {}, SHA-256 {})",
                snapshot.file, snapshot.at, snapshot.index, snapshot.sha256
            ),
            snapshot.file.as_str(),
        ),
        None => (
            "use one of your own backups; this run took none before the upgrade".to_owned(),
            "FILE",
        ),
    };
    // bao would read a name that starts with a hyphen as a flag.
    let file = if file.starts_with('-') {
        format!("./{file}")
    } else {
        file.to_owned()
    };
    vec![
        NextStep::note(format!(
            "To return to {older}, restore a snapshot from before the upgrade into a new cluster \
             ({source}). Everything written since that snapshot is lost"
        )),
        NextStep::run(
            format!("1. Save the current data of {cluster}"),
            Command::new("bao", "operator raft snapshot save now.snap"),
        ),
        NextStep::note(format!(
            "2. Create a new {older} cluster with another name and the same seal and key. Wait \
             until it is initialized and unsealed"
        )),
        NextStep::run(
            format!(
                "3. Set BAO_ADDR to the leader of the new cluster. Do not use {cluster}, whose data \
                 would be overwritten, or a standby, which would seal itself. Then restore"
            ),
            Command::new("bao", "operator raft snapshot restore -force").arg(file),
        ),
        NextStep::run(
            "4. Log in with a token from the snapshot, read a secret that you know, and check the \
             members. The recovery keys are also those of the snapshot",
            Command::new("bao", "operator raft list-peers"),
        ),
        NextStep::note(format!(
            "5. Move clients to the new cluster. Delete {cluster} when its data is no longer needed"
        )),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::restore_path::steps;

    fn told(snapshot: Option<&SnapshotRecord>) -> String {
        let cluster = ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        };
        steps(&Version::new(2, 6, 2), snapshot, &cluster).join("\n")
    }

    #[test]
    fn the_snapshot_of_the_run_is_named_with_what_proves_it() {
        assert!(told(None).contains("one of your own backups"));
        assert!(told(None).contains("restore -force FILE"));
        let snapshot = SnapshotRecord {
            file: "/backup/prod.snap".to_owned(),
            index: 4711,
            bytes: 1,
            sha256: "ab12".to_owned(),
            at: "2026-11-18T11:07:40Z".parse().expect("a moment"),
        };
        let told = told(Some(&snapshot));
        assert!(
            told.contains(
                "took /backup/prod.snap at 2026-11-18T11:07:40Z (index 4711, SHA-256 ab12)"
            ),
            "{told}"
        );
        assert!(told.contains("restore -force /backup/prod.snap"), "{told}");
        assert!(told.contains("a new 2.6.2 cluster"), "{told}");
        for (file, argument) in [
            (
                "my backups/prod.snap; echo X",
                "my backups/prod.snap; echo X",
            ),
            ("-x", "./-x"),
        ] {
            let snapshot = SnapshotRecord {
                file: file.to_owned(),
                ..snapshot.clone()
            };
            let told = self::told(Some(&snapshot));
            let command = told
                .lines()
                .nth(3)
                .and_then(|line| line.split_once(": bao "));
            let command = command.expect("a command").1;
            assert_eq!(
                shlex::split(command)
                    .expect("words")
                    .last()
                    .expect("a file"),
                argument
            );
        }
    }
}
