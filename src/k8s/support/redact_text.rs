//! Redacts the text of a support bundle, including credentials that were found in the cluster's
//! objects.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::model::text::{
    redact::{REDACTED, redacted, without_audit_entries},
    sanitize::is_hostile,
};

/// The minimum length of a credential that is searched for in texts. A shorter value would also
/// match ordinary words and numbers.
const SHORTEST_TRACKED: usize = 8;

/// Redacts known credentials, and text that has the form of one. Not `Debug`, because it holds
/// credentials.
#[derive(Default)]
pub(crate) struct Redactor {
    known: BTreeSet<String>,
}

impl Redactor {
    /// Adds a credential to redact from all texts, because a server can quote its settings in an
    /// error.
    pub(super) fn track(&mut self, value: &str) {
        if value.trim().len() >= SHORTEST_TRACKED {
            self.known.insert(value.trim().to_owned());
        }
    }

    pub(crate) fn text(&self, text: &str) -> String {
        let mut text = text.to_owned();
        // Replace the longest credential first, because it can contain a shorter one.
        let mut longest_first: Vec<&String> = self.known.iter().collect();
        longest_first.sort_by_key(|known| std::cmp::Reverse(known.len()));
        for known in longest_first {
            text = text.replace(known, REDACTED);
        }
        redacted(&text).replace(|c| c != '\n' && c != '\t' && is_hostile(c), " ")
    }

    pub(crate) fn log(&self, text: &str) -> String {
        self.text(&without_audit_entries(text))
    }

    /// Redacts each string separately, so that the document stays valid.
    pub(crate) fn value(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.text(text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.value(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.value(field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn tokens_and_control_characters_are_replaced() {
        let text = Redactor::default().text("hvs.PLANTED-0123456789_abcdefg\u{1b}[2J");
        assert_eq!(text, "REDACTED [2J");
    }

    #[test]
    fn a_known_credential_is_replaced_in_any_context() {
        let mut redactor = Redactor::default();
        for value in ["PLANTED1", "PLANTED1-and-more\n", "Before-PLANTED1", "raft"] {
            redactor.track(value);
        }
        let text = redactor.text("raft: rejected PLANTED1-and-more, Before-PLANTED1, PLANTED1");
        assert_eq!(text, "raft: rejected REDACTED, REDACTED, REDACTED");
    }

    #[test]
    fn audit_entries_are_removed_from_a_log() {
        let log = "one\n@cee: {\"time\":\"1\",\"type\":\"response\",\"data\":\"PLANTED\"}\ntwo\n";
        assert_eq!(Redactor::default().log(log), "one\ntwo\n");
    }

    #[test]
    fn the_logs_of_real_servers_stay_intact() {
        let directory = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/tests/it/fixtures/healthy-logs"
        );
        let files: Vec<_> = fs::read_dir(directory).expect("the fixtures").collect();
        assert!(!files.is_empty());
        for file in files {
            let log = fs::read_to_string(file.expect("a file").path()).expect("a log");
            let redacted = Redactor::default().log(&log);
            assert_eq!(redacted.lines().count(), log.lines().count());
            for (redacted, line) in redacted.lines().zip(log.lines()) {
                assert_eq!(redacted, line);
            }
        }
    }
}
