//! Keeps the end of the `--verify` command's output, limited in size and safe to display.

use std::collections::VecDeque;

use crate::model::text::{
    redact::redacted_as,
    sanitize::{sanitized, without_escapes},
};

const KEPT_BYTES: usize = 16 * 1024;
const SHOWN_LINES: usize = 20;
const LINE_WIDTH: usize = 300;
const REDACTED: &str = "[redacted]";

/// The last bytes that a command wrote.
#[derive(Debug, Default)]
pub(super) struct Tail {
    bytes: VecDeque<u8>,
    is_truncated: bool,
}

impl Tail {
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend(bytes);
        let surplus = self.bytes.len().saturating_sub(KEPT_BYTES);
        self.bytes.drain(..surplus);
        self.is_truncated |= surplus > 0;
    }

    /// The last lines, without control characters, recognizable credentials or any of `secrets`.
    pub(super) fn lines(&mut self, secrets: &[String]) -> Vec<String> {
        let text = String::from_utf8_lossy(self.bytes.make_contiguous());
        // Drop a partial word at the start: a truncated token would escape redaction.
        let is_cut = |c: char| self.is_truncated && is_token_char(c);
        let without_secrets = |text: String| {
            let secrets = secrets.iter().filter(|secret| !secret.is_empty());
            secrets.fold(text, |text, secret| text.replace(secret, REDACTED))
        };
        let text = without_secrets(text.trim_start_matches(is_cut).replace('\t', " "));
        // Search for the secrets again, because a color code may have split one.
        let text = without_secrets(without_escapes(&redacted_as(&text, REDACTED)));
        let lines = text
            .split(['\n', '\r'])
            .filter(|line| !line.trim().is_empty());
        let last = lines.rev().take(SHOWN_LINES);
        let mut shown: Vec<String> = last.map(|line| sanitized(line, LINE_WIDTH)).collect();
        shown.reverse();
        shown
    }
}

fn is_token_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_end_of_a_long_output_is_kept() {
        let mut tail = Tail::default();
        for number in 0..10_000 {
            tail.push(format!("{number} {}\n", "x ".repeat(200)).as_bytes());
        }
        assert_eq!(tail.bytes.len(), KEPT_BYTES);
        let lines = tail.lines(&[]);
        assert_eq!(lines.len(), SHOWN_LINES);
        assert!(lines[SHOWN_LINES - 1].starts_with("9999 "));
        assert_eq!(lines[0].chars().count(), LINE_WIDTH);
    }

    #[test]
    fn tokens_and_control_characters_are_removed() {
        let mut tail = Tail::default();
        tail.push(b"token=s.Ab3dEf6hIj9lMn2pQr5tUv8x, hunter2\r\n\x1b[1mhvs.CAESIAb3dEf6hIj9lMn2pQr5tUv8x\n");
        tail.push(b"GET https://me:PLANTED@bao\n");
        tail.push(b"jwt eyJhbGc.eyJzdWI.c2ln for pods.vault.svc\t\xff");
        assert_eq!(
            tail.lines(&["hunter2".to_owned(), String::new()]),
            [
                "token=[redacted], [redacted]",
                "[redacted]",
                "GET https://[redacted]@bao",
                "jwt [redacted] for pods.vault.svc \u{fffd}"
            ]
        );
    }
}
