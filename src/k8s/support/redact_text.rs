//! Removes credentials from free text, such as logs and error messages.

use std::{collections::BTreeSet, sync::LazyLock};

use regex::Regex;
use serde_json::Value;

use crate::model::sanitize::is_hostile;

pub(super) const REDACTED: &str = "REDACTED";
/// A shorter value would also match ordinary words and numbers.
const SHORTEST_TRACKED: usize = 8;
/// How the name of a credential ends. In a log, a plain `key` is usually a storage path.
const SENSITIVE: &str = r"(?:token|secret|secret_?id|password|passwd|passphrase|pin|credentials?|signature|sig|(?:[?&]|(?:access|account|api|current|previous|private|secret|unseal)[_-]?)key)";

static SENSITIVE_NAME: LazyLock<Regex> =
    LazyLock::new(|| pattern(&format!(r"(?i)(?:{SENSITIVE}|key(?:_?\d+)?)$")));

/// The group `keep` matches the text before the credential.
static CREDENTIALS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let quoted = r#"(?:\\"[^"]*"|"(?:[^"\\\n]|\\.)*"|'[^'\n]*')"#;
    [
        r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*PRIVATE KEY-----|\z)",
        // OpenBao tokens, JWTs and AWS access key IDs.
        r"\b(?:hv[sbr]\.[\w-]{20,}|[sbr]\.(?:[\w-]{64,}|[A-Za-z0-9]{24,}))",
        r"\beyJ[\w-]+\.[\w-]+\.[\w-]*",
        r"\b(?:AKIA|ASIA)[A-Z0-9]{16}\b",
        r#"(?<keep>://)[^/\s"]+(?<after>@)"#,
        r"(?i)(?<keep>\b(?:bearer|authorization: basic) |(?:unseal|recovery) key ?\d*: ?|(?:root |x-vault-)token: ?)[\w+/=.~-]+",
        &format!(r#"(?i)(?<keep>{SENSITIVE}(?: ?= ?|\\?": ?|: )){quoted}"#),
        &format!(r#"(?i)(?<keep>{SENSITIVE}=)[^\s"&,]+"#),
    ]
    .map(pattern)
    .into()
});

/// An audit device can write to the container's output, and its entries describe requests.
static AUDIT_ENTRY: LazyLock<Regex> =
    LazyLock::new(|| pattern(r#"(?m)^.*"type": ?"(?:request|response)".*\n?"#));

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the patterns are constant and tested")
}

pub(super) fn is_sensitive(name: &str) -> bool {
    SENSITIVE_NAME.is_match(name)
}

/// Replaces known credentials, and text that has the form of one. Not `Debug`.
#[derive(Default)]
pub(crate) struct Redactor {
    known: BTreeSet<String>,
}

impl Redactor {
    /// Remembers a credential, because a server can quote its settings in an error.
    pub(super) fn track(&mut self, value: &str) {
        if value.trim().len() >= SHORTEST_TRACKED {
            self.known.insert(value.trim().to_owned());
        }
    }

    pub(crate) fn text(&self, text: &str) -> String {
        let mut text = text.to_owned();
        // A value sorts after its prefixes, so this replaces the longer one first.
        for known in self.known.iter().rev() {
            text = text.replace(known, REDACTED);
        }
        let replacement = format!("${{keep}}{REDACTED}${{after}}");
        for pattern in CREDENTIALS.iter() {
            text = pattern.replace_all(&text, &replacement).into_owned();
        }
        text.replace(|c| c != '\n' && c != '\t' && is_hostile(c), " ")
    }

    pub(crate) fn log(&self, text: &str) -> String {
        self.text(&AUDIT_ENTRY.replace_all(text, ""))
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
    fn text_in_the_form_of_a_credential_is_replaced() {
        let redactor = Redactor::default();
        for (text, redacted) in [
            ("used s.PLANTED0123456789abcdefg.", "used REDACTED."),
            ("hvs.PLANTED-0123456789_abcdefg", "REDACTED"),
            ("jwt eyJhbGc.PLANTED.sig-1 expired", "jwt REDACTED expired"),
            ("AKIAPLANTED012345678", "REDACTED"),
            ("https://me:PLAN@TED@proxy/a", "https://REDACTED@proxy/a"),
            (
                "Authorization: Bearer PLANTED",
                "Authorization: Bearer REDACTED",
            ),
            ("api_key=PLANTED key=core/a", "api_key=REDACTED key=core/a"),
            ("Unseal Key 1: PLANTED+/=", "Unseal Key 1: REDACTED"),
            (
                "Initial Root Token: PLANTED",
                "Initial Root Token: REDACTED",
            ),
            ("a=1 password=PLANTED b=2", "a=1 password=REDACTED b=2"),
            ("?sig=PLANTED&a=1", "?sig=REDACTED&a=1"),
            (r#"pin = "PLAN \" TED" a"#, "pin = REDACTED a"),
            (r#"{"secret_id":"PLANTED"}"#, r#"{"secret_id":REDACTED}"#),
            (
                r#"e="{\"token\":\"PLANTED\"}""#,
                r#"e="{\"token\":REDACTED}""#,
            ),
            ("a\n-----BEGIN EC PRIVATE KEY-----\nPLANTED", "a\nREDACTED"),
            ("a\u{1b}[2J", "a [2J"),
        ] {
            assert_eq!(redactor.text(text), redacted);
        }
    }

    #[test]
    fn a_known_credential_is_replaced_in_any_context() {
        let mut redactor = Redactor::default();
        for value in ["PLANTED1", "PLANTED1-and-more\n", "raft"] {
            redactor.track(value);
        }
        let text = redactor.text("raft: rejected PLANTED1-and-more, PLANTED1");
        assert_eq!(text, "raft: rejected REDACTED, REDACTED");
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
