//! Converts the run record to and from the text of its annotation. Other baoctl releases read and
//! write the same annotation.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    k8s::client::errors::clean,
    model::{
        explanation::Cause,
        fact::Fact,
        names::is_name,
        repair::Repair,
        run::{pause::PauseRequest, record::RunRecord},
        text::sanitize::sanitized,
    },
    ports::PortError,
};

/// A change to the stored run record or pause request.
#[derive(Clone, Copy)]
pub(super) enum RunWrite<'a> {
    /// Stores the record at the start of a run. If `answered` is set, also removes that pause
    /// request.
    Begin {
        record: &'a RunRecord,
        answered: Option<&'a PauseRequest>,
    },
    Record(&'a RunRecord),
    Remove {
        paused_before: Option<bool>,
    },
    RequestPause(&'a PauseRequest),
    /// Removes the pause request. `paused` is the value to restore in `spec.paused`, if any.
    #[expect(clippy::option_option, reason = "the value can be absent")]
    ClearPause {
        paused: Option<Option<bool>>,
    },
}

pub(super) fn pause_text(request: &PauseRequest) -> Result<String, PortError> {
    serde_json::to_string(request).map_err(|error| PortError::other(error.to_string()))
}

/// The maximum length of a string in a run record. A record contains file names, so this is Linux's
/// `PATH_MAX`.
const LONGEST_IN_RECORD: usize = 4096;

/// Parses a run record. Text that cannot be parsed gives `Unknown` rather than "no record", because
/// a run may be unfinished.
pub(super) fn parse(text: &str) -> Fact<Option<RunRecord>> {
    #[derive(Deserialize)]
    struct Format {
        v: u32,
    }
    if is_repair(text) {
        return Fact::Unknown(Cause::UnfinishedRepair.because(Repair::UNFINISHED));
    }
    // The version is read first, because the fields of a newer format may not parse.
    let cause = match serde_json::from_str(text) {
        Ok(Format { v: 0 }) => "has the invalid format 0".to_owned(),
        Ok(Format { v })
            if v > RunRecord::FORMAT_UNREVISIONED && v != RunRecord::FORMAT_ON_DELETE =>
        {
            format!(
                "was written by a newer baoctl (format {v}; this version reads format {})",
                RunRecord::FORMAT_ON_DELETE
            )
        }
        _ => match serde_json::from_str(text) {
            Ok(record) => return Fact::Known(Some(sanitized_record(record))),
            Err(error) => format!("cannot be read: {}", clean(&error.to_string())),
        },
    };
    Fact::invalid(format!("annotation {} {cause}", RunRecord::ANNOTATION))
}

/// Whether the annotation holds the record of a repair instead of an upgrade.
pub(super) fn is_repair(text: &str) -> bool {
    let stored = serde_json::from_str::<Value>(text);
    stored.is_ok_and(|it| Repair::FORMATS.iter().any(|v| it["v"] == *v) && it["repair"].is_object())
}

/// Sanitizes the record's strings for display. Values that baoctl wrote are unchanged.
fn sanitized_record(mut record: RunRecord) -> RunRecord {
    let snapshot = record.snapshot.as_mut();
    let texts = [
        &mut record.id,
        &mut record.user,
        &mut record.target.image,
        &mut record.target.cluster_uid,
    ]
    .into_iter()
    .chain(&mut record.from_image)
    .chain(&mut record.target.admitted_image)
    .chain(&mut record.target.cluster_id)
    .chain(&mut record.target.revision)
    .chain(&mut record.snapshot_wanted)
    .chain(
        snapshot
            .into_iter()
            .flat_map(|snapshot| [&mut snapshot.file, &mut snapshot.sha256]),
    );
    for text in texts {
        *text = sanitized(text, LONGEST_IN_RECORD);
    }
    if let Some(halt) = &mut record.last_halt {
        halt.reason = clean(&halt.reason);
        halt.message = sanitized(&halt.message, LONGEST_IN_RECORD);
    }
    if !record.cures.iter().all(|it| is_name(it.as_str())) {
        record.cures.clear();
    }
    record
}

/// The text to store in place of the `stored` record.
pub(super) fn to_text(record: &RunRecord, stored: Option<&String>) -> String {
    let mut value = json!(record);
    if let Some(stored) = stored {
        keep_unknown_fields(record, stored, &mut value);
    }
    value.to_string()
}

/// Adds the fields of the `stored` record that [`RunRecord`] does not have, if both describe the
/// same run.
fn keep_unknown_fields(record: &RunRecord, stored: &str, value: &mut Value) -> Option<()> {
    let mut stored: Value = serde_json::from_str(stored).ok()?;
    let known = RunRecord::deserialize(&stored).ok();
    let known = known.filter(|known| known.id == record.id)?;
    // If the snapshot has changed, drop the stored fields about the old one.
    if known.snapshot != record.snapshot {
        stored.as_object_mut()?.remove("snapshot");
    }
    copy_unknown(&stored, &json!(known), value);
    Some(())
}

/// Copies the fields that this baoctl release does not know from `stored` to `record`. `known` is
/// `stored` after parsing and serializing it again, so it lacks those fields.
fn copy_unknown(stored: &Value, known: &Value, record: &mut Value) {
    let (Value::Object(stored), Value::Object(record)) = (stored, record) else {
        return;
    };
    for (name, value) in stored {
        match (known.get(name), record.get_mut(name)) {
            (Some(known), Some(field)) => copy_unknown(value, known, field),
            (None, None) => {
                record.insert(name.clone(), value.clone());
            }
            // This write sets or clears the field, so do not copy the stored value.
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored_record() -> Value {
        json!({
            "v": 1, "id": "1", "user": "ci", "startedAt": "2026-12-01T10:00:00Z",
            "from": "2.6.2", "order": "leader-last", "untilNoReturn": true, "tookOver": false,
            "target": { "version": "2.7.2", "image": "i", "replicas": 3, "clusterUid": "u" },
            "snapshot": { "file": "a", "index": 1, "bytes": 1, "sha256": "", "at": "2026-12-01T10:00:00Z" },
        })
    }

    fn rewrite(stored: &Value, change: fn(&mut RunRecord)) -> Value {
        let text = stored.to_string();
        let Fact::Known(Some(mut record)) = parse(&text) else {
            panic!("cannot read {text}")
        };
        change(&mut record);
        serde_json::from_str(&to_text(&record, Some(&text))).expect("JSON")
    }

    #[test]
    fn a_write_keeps_what_it_does_not_change_and_can_end_a_cure() {
        let mut stored = stored_record();
        stored["failedMounts"] = json!(["ldap/"]);
        stored["lastHalt"] =
            json!({ "reason": "Future", "message": "m", "at": "2026-12-01T10:00:00Z" });
        stored["snapshot"]["version"] = json!("2.6.2");
        stored["cures"] = json!(["prod-1"]);
        assert_eq!(rewrite(&stored, |_| {}), stored);
        assert_eq!(rewrite(&stored, |it| it.cures.clear()).get("cures"), None);
    }

    #[test]
    fn a_malformed_optional_field_is_ignored() {
        let plain = parse(&stored_record().to_string());
        for (field, value) in [
            ("cures", json!(["not a name"])),
            ("cures", json!(1)),
            ("failedMounts", json!({})),
            ("hasStoppedEarly", json!("yes")),
            ("lastHalt", json!({ "reason": 1 })),
            ("restartsForConfig", json!(null)),
            ("usesStepDownJob", json!([])),
        ] {
            let mut stored = stored_record();
            stored[field] = value;
            stored["snapshot"]["version"] = json!("latest");
            assert_eq!(parse(&stored.to_string()), plain, "{stored}");
        }
    }

    #[test]
    fn unknown_fields_stay_with_the_run_and_snapshot_they_describe() {
        let mut stored = stored_record();
        stored["future"] = json!(1);
        stored["snapshot"]["future"] = json!(2);
        let rewritten = |change: fn(&mut RunRecord)| -> Value {
            let mut record = RunRecord::deserialize(&stored).expect("a record");
            change(&mut record);
            let text = to_text(&record, Some(&stored.to_string()));
            assert_eq!(parse(&text), Fact::Known(Some(record)));
            let written: Value = serde_json::from_str(&text).expect("JSON");
            json!([written["future"], written["snapshot"]["future"]])
        };
        assert_eq!(rewritten(|run| run.until_no_return = false), json!([1, 2]));
        assert_eq!(rewritten(|run| run.took_over = true), json!([1, 2]));
        assert_eq!(rewritten(|run| run.snapshot = None), json!([1, null]));
        let retaken = rewritten(|run| run.snapshot.as_mut().expect("a snapshot").index = 2);
        assert_eq!(retaken, json!([1, null]));
        assert_eq!(rewritten(|run| run.id.push('2')), json!([null, null]));
    }
}
