//! Stores the record of a repair in the annotation that normally holds an upgrade's record. Every
//! baoctl release checks that annotation, and so refuses to upgrade during the repair.

use kube::ResourceExt as _;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, wire},
        layout::RunStore,
        run_record::{self, RunWrite},
    },
    model::{fact::Fact, repair::Repair, run::record::RunRecord},
    ports::{
        Clock, PortError, WriteMode,
        repair::{RecordWrite, Recorded},
    },
};

/// The content of the run annotation: a repair, an upgrade's record, both or neither.
#[derive(Serialize, Deserialize)]
struct Envelope {
    v: u32,
    repair: Option<Repair>,
    /// The text of the upgrade's record, if any. It is restored unchanged after the repair.
    run: Option<String>,
}

impl Envelope {
    fn of(text: Option<&String>) -> Result<Self, PortError> {
        let Some(text) = text.filter(|text| run_record::is_repair(text)) else {
            return Ok(Self {
                v: Repair::FORMAT,
                repair: None,
                run: text.cloned(),
            });
        };
        let unreadable = |why: &str| {
            let name = RunRecord::ANNOTATION;
            PortError::Invalid(format!(
                "cannot read the repair in annotation {name}: {why}"
            ))
        };
        let stored: Self =
            serde_json::from_str(text).map_err(|error| unreadable(&clean(&error.to_string())))?;
        if stored.repair.as_ref().is_some_and(Repair::is_valid) {
            Ok(stored)
        } else {
            Err(unreadable("it contains an invalid name or step"))
        }
    }

    /// Returns the annotation's text after `write`, or `None` to remove the annotation. Fails if
    /// another process has changed the stored repair.
    fn after(
        self,
        previous: Option<&Repair>,
        write: RecordWrite<'_>,
    ) -> Result<Option<String>, PortError> {
        let next = match write {
            RecordWrite::Store(repair) => Some(repair),
            RecordWrite::Finish | RecordWrite::FinishWithRun => None,
        };
        // The stored repair must equal `previous`. It may also equal `next`, if an earlier attempt
        // at this write succeeded but its response was lost.
        if ![previous, next].contains(&self.repair.as_ref()) {
            let why = "another process changed the record of the repair";
            return Err(PortError::Invalid(why.to_owned()));
        }
        Ok(match write {
            RecordWrite::Store(repair) => Some(
                json!(Self {
                    v: repair.format(),
                    repair: Some(repair.clone()),
                    ..self
                })
                .to_string(),
            ),
            RecordWrite::Finish => self.run,
            RecordWrite::FinishWithRun => None,
        })
    }
}

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn read_recorded(&self) -> Result<Recorded, PortError> {
        let annotations = match self.layout().store {
            RunStore::Resource => Some(self.read_object().await?.annotations().clone()),
            RunStore::Lease => self
                .stored_lease()
                .await?
                .map(|it| it.annotations().clone()),
        };
        let stored = Envelope::of(annotations.unwrap_or_default().get(RunRecord::ANNOTATION))?;
        Ok(Recorded {
            repair: stored.repair,
            run: stored
                .run
                .map_or(Fact::Known(None), |text| run_record::parse(&text)),
        })
    }

    pub(super) async fn write_recorded(
        &self,
        previous: Option<&Repair>,
        write: RecordWrite<'_>,
    ) -> Result<(), PortError> {
        let key = RunRecord::ANNOTATION;
        let mode = WriteMode::Real;
        if let RunStore::Lease = self.layout().store {
            let what = self.lease_what();
            let lease = self.stored_lease().await?;
            let mut lease = lease.ok_or_else(|| PortError::NotFound(what.clone()))?;
            let notes = lease.annotations_mut();
            match Envelope::of(notes.get(key))?.after(previous, write)? {
                Some(text) => notes.insert(key.to_owned(), text),
                None => notes.remove(key),
            };
            lease.metadata.managed_fields = None;
            let stored =
                wire::replace(&self.own, &what, &self.lease_path(), &json!(lease), mode).await?;
            self.saw_notes(Some(&stored));
            return Ok(());
        }
        let object = self.read_object().await?;
        let cluster = self.model(&object)?;
        let Some(text) = Envelope::of(object.annotations().get(key))?.after(previous, write)?
        else {
            let paused_before = previous.and_then(|it| it.paused_before);
            return self
                .write_to_resource(&cluster, RunWrite::Remove { paused_before }, mode)
                .await;
        };
        let paused = match write {
            RecordWrite::Store(_) => Some(true),
            _ => previous.map_or(cluster.paused(), |it| it.paused_before),
        };
        let annotations = json!({ key: text });
        let spec = json!({ "paused": paused });
        self.patch_main(&cluster, Some(annotations), Some(spec), mode)
            .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::explanation::Cause;

    /// A repair record in the earliest version of its format.
    const STORED: &str = r#"{"v":3,"run":"{\"v\":1,\"future\":true}","repair":{"id":"0a1b2c3d","user":"ci",
        "startedAt":"2026-12-01T10:00:00Z","goal":{"kind":"member","pod":"prod-2"},"clusterId":"c",
        "volumes":[{"pod":"prod-2","claim":"data-prod-2","directory":"","path":"/openbao/data","hasData":true}],
        "steps":[{"step":"setAside","pod":"prod-2"},{"step":"replace","pods":["prod-2"]},
        {"step":"removePeer","pod":"prod-2"},{"step":"unblock","pod":"prod-2"},
        {"step":"join","pod":"prod-2","isVoter":true}],"done":1}}"#;

    fn stored(text: &str) -> Result<Envelope, PortError> {
        Envelope::of(Some(&text.to_owned()))
    }

    #[test]
    fn an_upgrades_record_survives_a_repair_unchanged() {
        let first = stored(STORED).expect("a record").repair.expect("a repair");
        let run = r#"{ "v": 2, "future": [1] }"#;
        let write = |text: &str, previous, write| stored(text)?.after(previous, write);
        let begun = write(run, None, RecordWrite::Store(&first));
        let begun = begun.expect("accepted").expect("a record");
        let unfinished = Fact::Unknown(Cause::UnfinishedRepair.because(Repair::UNFINISHED));
        assert_eq!(run_record::parse(&begun), unfinished);
        let finished = write(&begun, Some(&first), RecordWrite::Finish);
        assert_eq!(finished, Ok(Some(run.to_owned())));
        let dropped = write(&begun, Some(&first), RecordWrite::FinishWithRun);
        assert_eq!(dropped, Ok(None));
        // A process with an outdated record cannot move the repair back.
        let second = first.advanced();
        let third = first.advanced().advanced();
        assert!(write(&begun, Some(&second), RecordWrite::Store(&third)).is_err());
        assert!(write(&begun, None, RecordWrite::Store(&second)).is_err());
    }

    /// Whether `outer` has every value of `inner`.
    fn includes(outer: &serde_json::Value, inner: &serde_json::Value) -> bool {
        match (inner.as_object(), inner.as_array()) {
            (Some(fields), _) => fields.iter().all(|(name, it)| includes(&outer[name], it)),
            (_, Some(items)) => items
                .iter()
                .enumerate()
                .all(|(at, it)| includes(&outer[at], it)),
            _ => outer == inner,
        }
    }

    #[test]
    fn released_records_keep_every_field_when_they_are_rewritten() {
        let root = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/fixtures/released");
        for kind in ["member", "quorum", "restore", "reinitialize", "cancel"] {
            let text =
                std::fs::read_to_string(format!("{root}/dbdf47b/repairs/{kind}.json")).expect(kind);
            let envelope = stored(&text).expect(kind);
            let repair = envelope.repair.clone().expect(kind);
            let written = envelope.after(Some(&repair), RecordWrite::Store(&repair));
            let [old, new] = [text, written.expect(kind).expect(kind)]
                .map(|it| serde_json::from_str::<serde_json::Value>(&it).expect(kind));
            assert!(includes(&new["repair"], &old["repair"]), "{kind}: {new}");
            assert_eq!(new["v"], Repair::FORMAT);
        }
    }

    #[test]
    fn a_record_with_an_unsafe_name_is_refused() {
        for (good, bad) in [
            ("0a1b2c3d", "../x"),
            ("data-prod-2", "a/b"),
            (r#""directory":"""#, r#""directory":"a/../..""#),
            (r#""done":1"#, r#""done":6"#),
            ("unblock", "erase"),
        ] {
            assert!(stored(&STORED.replace(good, bad)).is_err(), "{bad}");
        }
    }
}
