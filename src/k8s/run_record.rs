//! The run record as the text of an annotation, which other releases also read and write.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    k8s::client::errors::clean,
    model::{fact::Fact, record::RunRecord, sanitize::sanitized, waiver::Waiver},
};

/// The longest text taken over as it is from a run record, which has file
/// names: `PATH_MAX` on Linux.
const LONGEST_IN_RECORD: usize = 4096;

/// Reads a record. An unreadable one is unknown rather than absent: a run may be unfinished.
pub(super) fn parse(text: &str) -> Fact<Option<RunRecord>> {
    #[derive(Deserialize)]
    struct Format {
        v: u32,
    }
    // The version is read first, because the fields of a newer format may not parse.
    let cause = match serde_json::from_str(text) {
        Ok(Format { v: 0 }) => "has the invalid format 0".to_owned(),
        Ok(Format { v }) if v > RunRecord::FORMAT_UNREVISIONED => format!(
            "was written by a newer baoctl (format {v}; this version reads format {})",
            RunRecord::FORMAT_UNREVISIONED
        ),
        _ => match serde_json::from_str(text) {
            Ok(record) => return Fact::Known(Some(sanitized_record(record))),
            Err(error) => format!("cannot be read: {}", clean(&error.to_string())),
        },
    };
    Fact::Unknown(format!("annotation {} {cause}", RunRecord::ANNOTATION))
}

/// The record with nothing in its texts that was not meant to be read. What
/// baoctl wrote stays as it is.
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
    )
    .chain(record.waivers.iter_mut().filter_map(|waiver| match waiver {
        Waiver::IgnoreCheck(id) => Some(id),
        _ => None,
    }));
    for text in texts {
        *text = sanitized(text, LONGEST_IN_RECORD);
    }
    record
}

/// Returns the record `text` with the fields of the `stored` record that this release does not
/// know, if both describe the same run.
pub(super) fn with_unknown_fields(text: String, stored: Option<&String>) -> String {
    stored
        .and_then(|stored| merged(&text, stored))
        .unwrap_or(text)
}

/// Returns `None` if there is nothing to add.
fn merged(text: &str, stored: &str) -> Option<String> {
    let mut record: Value = serde_json::from_str(text).ok()?;
    let mut stored: Value = serde_json::from_str(stored).ok()?;
    let known = json!(RunRecord::deserialize(&stored).ok()?);
    if known == stored || known["id"] != record["id"] {
        return None;
    }
    // What was recorded about one snapshot does not describe its replacement.
    if known["snapshot"] != record["snapshot"] {
        stored.as_object_mut()?.remove("snapshot");
    }
    copy_unknown(&stored, &known, &mut record);
    Some(record.to_string())
}

/// Copies each field of `stored` that did not survive parsing into `known`.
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
            // This write sets or clears a known field.
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_fields_stay_with_the_run_and_snapshot_they_describe() {
        let mut stored = json!({
            "v": 1, "id": "1", "user": "ci", "startedAt": "2026-12-01T10:00:00Z",
            "from": "2.6.2", "order": "leader-last", "untilNoReturn": true, "tookOver": false,
            "target": { "version": "2.7.2", "image": "i", "replicas": 3, "clusterUid": "u" },
            "snapshot": { "file": "a", "index": 1, "bytes": 1, "sha256": "", "at": "2026-12-01T10:00:00Z" },
        });
        stored["future"] = json!(1);
        stored["snapshot"]["future"] = json!(2);
        let rewritten = |change: fn(&mut RunRecord)| -> Value {
            let mut record = RunRecord::deserialize(&stored).expect("a record");
            change(&mut record);
            let text = with_unknown_fields(json!(record).to_string(), Some(&stored.to_string()));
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
