//! The steps that return to an older version by restoring a snapshot.

use std::fmt::Display;

use crate::{
    decide::facts::versions::is_one_way,
    model::{
        advice::{command::Command, next_step::NextStep},
        names::ClusterRef,
        observation::Observation,
        run::record::{RunRecord, SnapshotRecord},
    },
};

/// Returns a copy of the run record for use in restore advice. The copy omits the snapshot if the
/// run's original version cannot restore it, because it was taken after an irreversible upgrade.
pub(crate) fn restorable(run: &RunRecord) -> RunRecord {
    let mut run = run.clone();
    let version = run.snapshot.as_ref().and_then(|it| it.version.as_ref());
    if version.is_some_and(|version| is_one_way(&run.from, version)) {
        run.snapshot = None;
    }
    run
}

/// What happens if the user asks a cluster for a lower version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Downgrade {
    /// The operator's admission policy denies it, so the restore needs a new cluster.
    Denied,
    /// Only the pod template changes.
    ChangesTemplate,
    /// Kubernetes replaces the pods, unless the rollout is held.
    ReplacesPods,
}

impl Downgrade {
    pub(crate) fn of(has_operator: bool, observed: &Observation) -> Self {
        if has_operator {
            Self::Denied
        } else if observed
            .voters
            .known()
            .is_none_or(|it| it.partition().is_some())
        {
            Self::ReplacesPods
        } else {
            Self::ChangesTemplate
        }
    }
}

/// The restore steps, starting with what data is lost. `docs/facts/openbao.md` O28 and O35 give the
/// reasons, and the real-cluster scenario `operator-way-back` tests the steps.
pub(crate) fn next_steps(
    older: &dyn Display,
    snapshot: Option<&SnapshotRecord>,
    cluster: &ClusterRef,
    downgrade: Downgrade,
) -> Vec<NextStep> {
    let (source, file) = match snapshot {
        Some(snapshot) => (
            format!(
                "this run took {} at {:.0} (index {}, SHA-256 {})",
                snapshot.file, snapshot.at, snapshot.index, snapshot.sha256
            ),
            snapshot.file.as_str(),
        ),
        None => ("use one of your own backups".to_owned(), "FILE"),
    };
    // A command would read a name that starts with a hyphen as a flag.
    let file = if file.starts_with('-') {
        format!("./{file}")
    } else {
        file.to_owned()
    };
    if downgrade != Downgrade::Denied {
        let mut steps = vec![
            NextStep::note(format!(
                "To return to {older}, restore a snapshot from before the upgrade ({source}). \
                 Everything written since that snapshot is lost"
            )),
            NextStep::run(
                format!("Set the chart's image to {older} with helm, and restart no pod. Then run"),
                Command::baoctl("restore", cluster)
                    .arg(file)
                    .arg("--reinitialize"),
            ),
        ];
        if downgrade == Downgrade::ReplacesPods {
            steps.insert(
                1,
                NextStep::run(
                    "First hold the rollout, so that Helm replaces no pod",
                    Command::baoctl("pause", cluster),
                ),
            );
        }
        return steps;
    }
    let key = format!(
        ". With the operator's default seal, first copy the data of {}-unseal-key to a new \
         Secret, and name it in spec.unseal.credentialsSecretRef. If an older operator ignores \
         that field, name the copy NEW-unseal-key",
        cluster.name
    );
    let new = ClusterRef {
        namespace: cluster.namespace.clone(),
        name: "NEW".to_owned(),
    };
    vec![
        NextStep::note(format!(
            "To return to {older}, restore a snapshot from before the upgrade into a new cluster \
             ({source}). Everything written since that snapshot is lost"
        )),
        NextStep::run(
            format!(
                "1. Do not delete {cluster} or its Secrets, which can hold the seal key. Save its \
                 current data"
            ),
            Command::baoctl("snapshot save", cluster).arg("now.snap"),
        ),
        NextStep::note(
            "2. Block the new cluster's access to your databases and cloud accounts, except the \
             seal's key service. A restored copy at once revokes leases and rotates passwords \
             that clients still use",
        ),
        NextStep::note(format!(
            "3. Create an OpenBaoCluster NEW of {older}, with the same seal and key, and wait \
             until it is Ready{key}"
        )),
        NextStep::run(
            "4. Restore the snapshot into it",
            Command::baoctl("restore", &new)
                .arg(file)
                .arg("--reinitialize"),
        ),
        NextStep::note(
            "5. Log in with a credential from the snapshot, and run the commands that the restore \
             prints for the roles in auth/jwt-operator. Until then, the operator cannot log in",
        ),
        NextStep::note(format!(
            "6. Move clients to the new cluster, stop {cluster}, and lift the block. Then revoke \
             the leases that expired during the block and the credentials issued since the \
             snapshot, and rotate the static roles"
        )),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::advice::next_step;

    fn steps_text(snapshot: Option<&SnapshotRecord>) -> String {
        let cluster = ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        };
        next_step::lines(&next_steps(&"2.6.2", snapshot, &cluster, Downgrade::Denied)).join("\n")
    }

    #[test]
    fn only_operator_clusters_get_the_operators_steps() {
        let cluster = ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        };
        for downgrade in [
            Downgrade::Denied,
            Downgrade::ChangesTemplate,
            Downgrade::ReplacesPods,
        ] {
            let has_operator = downgrade == Downgrade::Denied;
            let text = format!("{:?}", next_steps(&"2.6.2", None, &cluster, downgrade));
            assert_eq!(text.contains("pause"), downgrade == Downgrade::ReplacesPods);
            assert_eq!(text.contains("revokes leases"), has_operator);
            assert!(text.contains("--reinitialize"));
            assert_eq!(text.contains("prod-unseal-key"), has_operator);
            assert_eq!(text.contains("credentialsSecretRef"), has_operator);
            assert_eq!(text.contains("auth/jwt-operator"), has_operator);
        }
    }

    #[test]
    fn the_restore_steps_name_the_snapshot_file_with_its_index_and_checksum() {
        assert!(steps_text(None).contains("one of your own backups"));
        assert!(steps_text(None).contains("restore NEW -n vault FILE"));
        let snapshot = SnapshotRecord {
            file: "/backup/prod.snap".to_owned(),
            index: 4711,
            bytes: 1,
            sha256: "ab12".to_owned(),
            at: "2026-11-18T11:07:40Z".parse().expect("a moment"),
            version: None,
        };
        let told = steps_text(Some(&snapshot));
        assert!(
            told.contains(
                "took /backup/prod.snap at 2026-11-18T11:07:40Z (index 4711, SHA-256 ab12)"
            ),
            "{told}"
        );
        assert!(told.contains("vault /backup/prod.snap"), "{told}");
        assert!(told.contains("NEW of 2.6.2"), "{told}");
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
            let told = steps_text(Some(&snapshot));
            let command = told
                .lines()
                .nth(4)
                .and_then(|line| line.split_once(": baoctl "));
            let command = command.expect("a command").1;
            assert_eq!(shlex::split(command).expect("words")[4], argument);
        }
    }
}
