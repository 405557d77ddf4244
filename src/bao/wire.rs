//! OpenBao's response bodies, and their conversion to model types.
//!
//! The fields differ between 2.4 and 2.7 (`docs/facts/openbao.md`), so only those that identify the
//! kind of response are required.

use jiff::Timestamp;
use serde::{Deserialize, de::DeserializeOwned};

use crate::model::{
    config::server_config::{SHAMIR, SealStatus},
    server::node::{Health, LeaderAnswer, UnsealKeys},
    text::{redact::redacted, sanitize::is_hostile},
};

/// The number of characters after which text from a server is truncated.
const LONGEST_TEXT: usize = 300;

/// Makes text from a server safe to print: joins its lines, removes control and bidirectional
/// characters, and truncates it.
pub(super) fn clean(text: &str) -> String {
    // Fast path for names, addresses and versions, which make up nearly all input.
    if text.len() <= LONGEST_TEXT && text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return text.to_owned();
    }
    let mut line = String::new();
    for word in text.split(|c: char| c.is_whitespace() || is_hostile(c)) {
        if !line.is_empty() && !word.is_empty() {
            line.push(' ');
        }
        line.push_str(word);
        if line.chars().count() > LONGEST_TEXT {
            let mut cut: String = line.chars().take(LONGEST_TEXT).collect();
            cut.push('…');
            return cut;
        }
    }
    line
}

/// Parses a JSON response. The error gives only the position, because serde's message would quote
/// the content, and some responses contain a token.
pub(super) fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, String> {
    serde_json::from_slice(body).map_err(|error| {
        let line = error.line();
        let column = error.column();
        match error.classify() {
            serde_json::error::Category::Data => {
                format!("the JSON has an unexpected structure (at {line}:{column})")
            }
            _ => format!("the content is not valid JSON (at {line}:{column})"),
        }
    })
}

/// The body of every error (`docs/facts/openbao.md` O21).
#[derive(Deserialize)]
pub(super) struct Errors {
    errors: Vec<String>,
}

impl Errors {
    /// Returns true if an error message contains one of `texts`, ignoring case. `texts` must be
    /// lowercase. This searches the original messages, because the `text` method may redact the
    /// matching part.
    pub(super) fn mentions(&self, texts: &[&str]) -> bool {
        let all = self.errors.join("; ").to_lowercase();
        texts.iter().any(|text| all.contains(text))
    }

    /// The errors as one line, without credentials or go-multierror's bullets.
    pub(super) fn text(&self) -> String {
        clean(&redacted(&self.errors.join("; ")))
            .replace("1 error occurred: * ", "")
            .trim()
            .to_owned()
    }
}

/// The JSON object in which most endpoints wrap their result (O21).
#[derive(Deserialize)]
pub(super) struct Envelope<T> {
    pub(super) data: T,
}

/// The response of `sys/health` (O13).
#[derive(Deserialize)]
pub(super) struct HealthBody {
    initialized: bool,
    sealed: bool,
    standby: bool,
    version: Option<String>,
    cluster_id: Option<String>,
    server_time_utc: Option<i64>,
}

impl From<HealthBody> for Health {
    fn from(body: HealthBody) -> Self {
        Self {
            initialized: body.initialized,
            sealed: body.sealed,
            standby: body.standby,
            version: body.version.and_then(|version| version.parse().ok()),
            cluster_id: present(body.cluster_id),
            server_time: body
                .server_time_utc
                .and_then(|seconds| Timestamp::from_second(seconds).ok()),
            keys: None,
            storage: None,
            node_id: None,
        }
    }
}

/// The response of `sys/seal-status` (O15).
#[derive(Deserialize)]
pub(super) struct SealBody {
    #[serde(rename = "type")]
    pub(super) kind: String,
    t: u32,
    /// The number of unseal or recovery keys.
    #[serde(default)]
    pub(super) n: u32,
    progress: u32,
    #[serde(default)]
    pub(super) migration: bool,
    #[serde(default)]
    recovery_seal: bool,
    storage_type: Option<String>,
}

impl SealBody {
    /// Returns the progress of a manual (Shamir) unseal, or `None` with auto-unseal.
    pub(super) fn keys(&self) -> Option<UnsealKeys> {
        // Check `recovery_seal` too: up to 2.3, a server with auto-unseal also reports the type
        // `shamir`.
        (self.kind == SHAMIR && !self.recovery_seal).then_some(UnsealKeys {
            given: self.progress,
            needed: self.t,
        })
    }
}

impl From<SealBody> for SealStatus {
    fn from(body: SealBody) -> Self {
        // With auto-unseal, a reported type of `shamir` describes the recovery keys and not the
        // seal. In that case, leave the seal type unknown.
        let is_recovery = body.recovery_seal && body.kind == SHAMIR;
        Self {
            seal: if is_recovery {
                None
            } else {
                present(Some(body.kind))
            },
            storage: present(body.storage_type),
        }
    }
}

/// The response of `sys/leader` (O14).
#[derive(Deserialize)]
pub(super) struct LeaderBody {
    /// OpenBao always sends this field, so requiring it rejects JSON from any other source.
    pub(super) ha_enabled: bool,
    #[serde(default)]
    is_self: bool,
    active_time: Option<String>,
    leader_address: Option<String>,
    leader_cluster_address: Option<String>,
    raft_committed_index: Option<u64>,
    raft_applied_index: Option<u64>,
}

impl From<LeaderBody> for LeaderAnswer {
    fn from(body: LeaderBody) -> Self {
        Self {
            is_self: body.is_self,
            leader_address: present(body.leader_address),
            leader_cluster_address: present(body.leader_cluster_address),
            // Ignore Go's zero time (the year 1), which 2.4 and 2.5 report on standbys.
            active_time: body
                .active_time
                .and_then(|time| time.parse::<Timestamp>().ok())
                .filter(|time| *time > Timestamp::UNIX_EPOCH),
            committed_index: body.raft_committed_index,
            applied_index: body.raft_applied_index,
        }
    }
}

/// The response to a login (O22). Does not implement `Debug`, because it contains a token.
#[derive(Deserialize)]
pub(super) struct LoginBody {
    pub(super) auth: Option<AuthBody>,
}

/// The `auth` part of a login response. Does not implement `Debug`, because it contains the token.
#[derive(Deserialize)]
pub(super) struct AuthBody {
    /// The token. Empty if the login requires a second factor.
    #[serde(default)]
    pub(super) client_token: String,
    #[serde(default)]
    pub(super) policies: Vec<String>,
    /// The token's TTL in seconds, or 0 if it does not expire.
    #[serde(default)]
    pub(super) lease_duration: u64,
}

/// The response of `auth/token/lookup-self` (O22).
#[derive(Deserialize)]
pub(super) struct LookupBody {
    /// The token's policies.
    pub(super) policies: Vec<String>,
    /// The remaining TTL in seconds, or 0 if the token does not expire.
    #[serde(default)]
    pub(super) ttl: u64,
    /// The TTL in seconds when the token was created.
    #[serde(default)]
    pub(super) creation_ttl: u64,
    /// The requests that remain, or 0 without a limit. It is negative after the last one.
    #[serde(default)]
    pub(super) num_uses: i64,
    #[serde(default)]
    pub(super) renewable: bool,
}

fn present(text: Option<String>) -> Option<String> {
    text.map(|text| clean(&text))
        .filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_text_is_sanitized_and_truncated_to_one_line() {
        assert_eq!(clean("a\n\tb\u{1b}[31mc\u{202e}d"), "a b [31mc d");
        assert_eq!(clean(&"x".repeat(5000)).chars().count(), LONGEST_TEXT + 1);
    }

    #[test]
    fn a_parse_error_does_not_quote_the_response() {
        let error = parse::<LookupBody>(br#"{"policies":"s.secret","ttl":1}"#).err();
        assert_eq!(
            error.as_deref(),
            Some("the JSON has an unexpected structure (at 1:22)")
        );
    }

    #[test]
    fn multierror_bullets_are_removed() {
        let errors = Errors {
            errors: vec!["1 error occurred:\n\t* permission denied\n\n".to_owned()],
        };
        assert_eq!(errors.text(), "permission denied");
    }

    #[test]
    fn the_leader_response_of_openbao_2_4_is_parsed() {
        let leader: LeaderAnswer = parse::<LeaderBody>(
            br#"{"ha_enabled":true,"is_self":false,"active_time":"0001-01-01T00:00:00Z","leader_address":"","raft_applied_index":812}"#,
        )
        .expect("an answer")
        .into();
        assert_eq!(leader.active_time, None);
        assert_eq!(leader.leader_address, None);
        assert_eq!(leader.applied_index, Some(812));
        assert!(!leader.is_self);
    }

    #[test]
    fn an_error_is_redacted_for_display_only() {
        let errors = Errors {
            errors: vec!["password=PLANTED; cannot store secret: Vault is sealed".to_owned()],
        };
        assert!(errors.text().starts_with("password=REDACTED; cannot"));
        assert!(errors.mentions(&["vault is sealed"]));
    }
}
