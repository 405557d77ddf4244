//! The result of the last unattended command. It is kept in the cluster, because Flux and Argo CD keep no reason.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{advice::next_step::NextStep, exit_code::ExitCode};

/// The result of the last unattended upgrade.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct LastResult {
    /// When a run first had this result. Later runs with the same result write nothing.
    pub(crate) since: Timestamp,
    /// The exit code of the run.
    pub(crate) exit_code: ExitCode,
    /// Why the run has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<String>,
    /// What the run has advised.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) next_steps: Vec<NextStep>,
    /// Whether the cluster or the Job has changed since, so that the next run can have another result.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_outdated: bool,
}

/// The result as it is stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredResult {
    #[serde(flatten)]
    pub(crate) result: LastResult,
    /// What a run that failed has left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) objects: Option<Objects>,
}

/// The objects that the advice of a run is about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Objects {
    /// That of the StatefulSet.
    pub(crate) generation: i64,
    pub(crate) config_version: String,
    pub(crate) pod_uids: BTreeSet<String>,
    /// The annotations that baoctl's lock has, such as a pause and the record of a run.
    #[serde(default)]
    pub(crate) lock_annotations: BTreeSet<String>,
}

pub(crate) const SYNC_AGAIN: &str = "Unless you fix this with a commit, also sync the Application \
                                     again. Until then, Argo CD shows a failed sync, and does not \
                                     self-heal";

impl LastResult {
    pub(crate) fn outdate(&mut self) {
        self.is_outdated = true;
        self.next_steps.retain(|it| it.description == SYNC_AGAIN);
    }
}

impl StoredResult {
    pub(crate) const ANNOTATION: &str = "baoctl.openbao.org/last-result";

    pub(crate) fn repeats(&self, earlier: &Self) -> bool {
        let mut earlier = earlier.clone();
        earlier.result.since = self.result.since;
        *self == earlier
    }

    /// Advice for other objects can be harmful, such as a restart that no trial has preceded.
    pub(crate) fn for_objects(self, now: Option<&Objects>) -> LastResult {
        let mut result = self.result;
        if self
            .objects
            .as_ref()
            .zip(now)
            .is_some_and(|it| it.0 != it.1)
        {
            result.outdate();
        }
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::advice::evidence_line::EvidenceLine;
    use crate::model::advice::evidence_line::before_container_log;

    const STORED: &str = r#"{"since":"2027-01-04T18:16:05Z","exitCode":3,"reason":"file storage",
        "nextSteps":[{"description":"Restart","command":{"program":"kubectl","args":["delete","pod","prod-0"]}}],
        "objects":{"generation":2,"configVersion":"412","podUids":["a"]}}"#;

    fn stored(from: &str, to: &str) -> StoredResult {
        serde_json::from_str(&STORED.replace(from, to)).expect("a result")
    }

    #[test]
    fn a_released_result_parses_without_loss() {
        let lease = std::fs::read_to_string("tests/it/fixtures/released/a4db724/result-lease.json");
        let lease: serde_json::Value =
            serde_json::from_str(&lease.expect("the fixture")).expect("JSON");
        let text = lease["metadata"]["annotations"][StoredResult::ANNOTATION].as_str();
        let stored: serde_json::Value = text.expect("the annotation").parse().expect("JSON");
        let result = StoredResult::deserialize(&stored).expect("a result");
        assert_eq!(result.result.exit_code, ExitCode::PreflightFailed);
        assert_eq!(serde_json::json!(result), stored);
    }

    #[test]
    fn only_another_time_repeats_a_result() {
        let first = stored("", "");
        assert!(stored("18:16", "18:21").repeats(&first));
        for (from, to) in [
            (":3,", ":5,"),
            ("file", "no"),
            ("prod-0", "prod-1"),
            ("412", "413"),
        ] {
            assert!(!stored(from, to).repeats(&first), "{to}");
        }
    }

    #[test]
    fn the_output_of_another_container_is_not_stored() {
        let line = EvidenceLine::log(Some("plug"), "+ wget --header 'X-Api: 9f8e'").to_string();
        assert_eq!(before_container_log(&line), "");
        assert_eq!(
            before_container_log(&format!("plug exits with code 1: {line}")),
            "plug exits with code 1"
        );
        for text in [
            "log: unknown storage type",
            "Read the log of prod-0: it has the cause",
        ] {
            assert_eq!(before_container_log(text), text);
        }
    }

    #[test]
    fn advice_is_omitted_once_its_objects_have_changed() {
        let steps =
            |now: Option<Objects>| stored("", "").for_objects(now.as_ref()).next_steps.len();
        assert_eq!(steps(stored("", "").objects), 1);
        assert_eq!(steps(None), 1, "nothing is known to have changed");
        for (from, to) in [(":2,", ":3,"), ("412", "413"), (r#"["a"]"#, r#"["b"]"#)] {
            assert_eq!(steps(stored(from, to).objects), 0, "{to}");
        }
    }
}
