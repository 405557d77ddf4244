//! Logins and their tokens (`docs/facts/openbao.md` O22).
//!
//! Tokens live in the log like everything else, so a lagging standby does not
//! know the newest.

use std::time::Duration;

use http::Request;
use hyper::body::Bytes;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    Servers,
    answer::Outcome,
    ask::Asked,
    log::Entry,
    mounts::{AUTH, CATALOG, NAMESPACES, SECRETS},
};
use crate::sim::sim_time::SimTime;

/// The lifetime that the operator's roles give a token (`docs/facts/operator.md` P8).
const TTL: Duration = Duration::from_secs(3600);
/// A token created by an administrator, for clusters that baoctl does not log in to with a role.
pub const GIVEN: &str = "s.given00000000000000000000";
/// The TTL of the administrator's token, which is OpenBao's default maximum.
const GIVEN_TTL: Duration = Duration::from_hours(768);
/// The prefix of the JWTs that the simulated Kubernetes issues.
const JWT: &str = "sim-jwt.";

/// An OpenBao token, as stored in the Raft log.
#[derive(Debug, Clone)]
pub(super) struct Token {
    id: String,
    accessor: String,
    entity: String,
    created: SimTime,
    ttl: Duration,
}

#[derive(Deserialize)]
struct Login {
    #[serde(default)]
    role: String,
    #[serde(default)]
    jwt: String,
}

#[derive(Deserialize)]
struct Paths {
    #[serde(default)]
    paths: Vec<String>,
}

impl Servers {
    /// Returns a token and its expiry, if it is valid according to this server's committed log.
    pub(super) fn token(&self, node: usize, of: &str, at: SimTime) -> Option<(Token, SimTime)> {
        let volume = self.volume(node);
        let mut expires = None;
        for (_, entry) in volume.log.newest(volume.committed) {
            match entry {
                Entry::Revoked { id } if id == of => return None,
                Entry::Renewed { id, expires: to } if id == of && expires.is_none() => {
                    expires = Some(*to);
                }
                Entry::Token(token) if token.id == of => {
                    let end = expires.unwrap_or(token.created + token.ttl);
                    return (end > at).then(|| (token.clone(), end));
                }
                _ => {}
            }
        }
        None
    }

    /// Creates the administrator's token, [`GIVEN`].
    pub fn give_token(&mut self, at: SimTime) {
        if let Some(node) = self.serving() {
            self.give_token_on(node, at);
        }
    }

    pub(super) fn give_token_on(&mut self, node: usize, at: SimTime) {
        let token = Token {
            id: GIVEN.to_owned(),
            accessor: "given".to_owned(),
            entity: String::new(),
            created: at,
            ttl: GIVEN_TTL,
        };
        self.commit(node, Entry::Token(token), at);
    }

    /// Lists the tokens issued by logins, and whether each is still valid, according to the active
    /// server.
    #[must_use]
    pub fn tokens(&self, at: SimTime) -> Vec<(String, bool)> {
        let Some(node) = self.serving() else {
            return Vec::new();
        };
        let volume = self.volume(node);
        let newest = volume.log.newest(volume.committed);
        let ids = newest.filter_map(|(_, entry)| match entry {
            Entry::Token(token) if token.id != GIVEN => Some(token.id.clone()),
            _ => None,
        });
        ids.map(|id| {
            let valid = self.token(node, &id, at).is_some();
            (id, valid)
        })
        .collect()
    }

    /// Whether the active server would authorize a write. Without an active server, any write
    /// may take effect.
    #[must_use]
    pub fn lets_in(&self, request: &Request<Bytes>, at: SimTime) -> bool {
        let Some(node) = self.serving() else {
            return true;
        };
        let token = request.headers().get("x-vault-token");
        let token = token.and_then(|token| token.to_str().ok());
        let path = request.uri().path().trim_start_matches("/v1/");
        token.is_some_and(|token| self.knows_token(node, token, at))
            && self.capabilities(path).contains(&"update")
    }

    /// Whether a token can revoke itself.
    pub(in crate::sim) const fn allows_revocation(&self) -> bool {
        self.shape.rights.has_default_policy()
    }

    /// The role and its policy, for tests that change them as an administrator would.
    #[cfg(test)]
    pub(crate) const fn shape_mut(&mut self) -> &mut super::ServersShape {
        &mut self.shape
    }

    /// Whether a token is valid in this server's log. A standby forwards requests with an unknown
    /// token to the active server.
    pub(super) fn knows_token(&self, node: usize, token: &str, at: SimTime) -> bool {
        self.token(node, token, at).is_some()
    }

    fn policies(&self) -> Value {
        let mut policies = vec![self.shape.role.as_str()];
        policies.extend(self.shape.rights.has_default_policy().then_some("default"));
        policies.sort_unstable();
        json!(policies)
    }

    fn auth(&self, token: &Token) -> Value {
        json!({
            "client_token": token.id,
            "accessor": token.accessor,
            "policies": self.policies(),
            "token_policies": self.policies(),
            "metadata": { "role": self.shape.role },
            "lease_duration": token.ttl.as_secs(),
            "renewable": true,
            "entity_id": token.entity,
            "token_type": "service",
            "orphan": true,
            "mfa_requirement": null,
            "num_uses": 0,
        })
    }

    /// Handles `auth/<mount>/login`.
    pub(super) fn log_in(&mut self, node: usize, asked: &Asked<'_>) -> Outcome {
        let Ok(login) = serde_json::from_slice::<Login>(asked.request.body()) else {
            return Outcome::quick(self.refuse(node, 400, "failed to parse JSON input"));
        };
        let account = format!("{}-upgrade-serviceaccount", self.shape.cluster);
        let text = if login.role.is_empty() {
            Some("missing role".to_owned())
        } else if login.role != self.shape.role {
            Some(format!("role \"{}\" could not be found", login.role))
        } else if login.jwt.is_empty() {
            Some("missing token".to_owned())
        } else if login.jwt.len() <= JWT.len() || !login.jwt.starts_with(JWT) {
            let why = "error verifying token signature: no known key successfully validated";
            Some(format!("error validating token: {why} the token signature"))
        } else if login.jwt[JWT.len()..].split('.').next() != Some(&account) {
            Some("error validating token: invalid subject (sub) claim".to_owned())
        } else {
            None
        };
        if let Some(text) = text {
            return Outcome::quick(self.refuse(node, 400, &text));
        }
        let token = Token {
            id: format!(
                "s.{:016x}{:08x}",
                self.rng.number(),
                self.rng.number() >> 32
            ),
            accessor: format!("{:024x}", self.rng.number()),
            entity: self.identity(),
            created: asked.at,
            ttl: TTL,
        };
        let auth = self.auth(&token);
        let (term, index) = self.commit(node, Entry::Token(token), asked.at);
        Outcome::Commit {
            on: node,
            term,
            index,
            answer: self.logical(node, Value::Null, auth),
            ms: (5, 24),
        }
    }

    /// Builds the response data for `auth/token/lookup-self`.
    pub(super) fn look_up(&self, token: &Token, end: SimTime, at: SimTime) -> Value {
        let subject = format!(
            "{}-system:serviceaccount:{}:{}-upgrade-serviceaccount",
            self.shape.mount, self.shape.namespace, self.shape.cluster
        );
        json!({
            "accessor": token.accessor,
            "creation_time": token.created.wall().as_second(),
            "creation_ttl": token.ttl.as_secs(),
            "display_name": subject,
            "entity_id": token.entity,
            "expire_time": end.wall().to_string(),
            "explicit_max_ttl": 0,
            "id": token.id,
            "issue_time": token.created.wall().to_string(),
            "meta": { "role": self.shape.role },
            "num_uses": 0,
            "orphan": true,
            "path": format!("auth/{}/login", self.shape.mount),
            "policies": self.policies(),
            "renewable": true,
            "ttl": end.since(at).as_secs(),
            "type": "service",
        })
    }

    /// Handles `auth/token/renew-self`, which commits one Raft entry.
    pub(super) fn renew(&mut self, node: usize, token: &Token, at: SimTime) -> Outcome {
        let id = token.id.clone();
        let expires = at + token.ttl;
        let (term, index) = self.commit(node, Entry::Renewed { id, expires }, at);
        let auth = self.auth(token);
        Outcome::Commit {
            on: node,
            term,
            index,
            answer: self.logical(node, Value::Null, auth),
            ms: (2, 8),
        }
    }

    /// A wrapped response commits five entries on 2.6.2 and 2.7.2. The entries of its expiry are
    /// not simulated.
    pub(super) fn wrap(&mut self, node: usize, at: SimTime) -> Outcome {
        for _ in 1..5 {
            self.commit(node, Entry::Wrapped, at);
        }
        let (term, index) = self.commit(node, Entry::Wrapped, at);
        Outcome::Commit {
            on: node,
            term,
            index,
            answer: self.logical(node, Value::Null, Value::Null),
            ms: (2, 10),
        }
    }

    /// Handles `auth/token/revoke-self`.
    pub(super) fn revoke(&mut self, node: usize, token: &Token, at: SimTime) -> Outcome {
        let id = token.id.clone();
        let (term, index) = self.commit(node, Entry::Revoked { id }, at);
        Outcome::Commit {
            on: node,
            term,
            index,
            answer: self.bare(node, 204),
            ms: (2, 10),
        }
    }

    /// Revokes every token in the active server's log, as an administrator could.
    pub(super) fn revoke_all(&mut self, node: usize, at: SimTime) {
        let volume = self.volume(node);
        let ids: Vec<String> = volume
            .log
            .newest(volume.committed)
            .filter_map(|(_, entry)| match entry {
                Entry::Token(token) => Some(token.id.clone()),
                _ => None,
            })
            .collect();
        for id in ids {
            self.commit(node, Entry::Revoked { id }, at);
        }
    }

    /// The upgrade role's capabilities on a path.
    pub(super) fn capabilities(&self, path: &str) -> &'static [&'static str] {
        let rights = self.shape.rights;
        match path {
            #[cfg(test)]
            "sys/storage/raft/snapshot" | "sys/storage/raft/snapshot-force"
                if self.recovery.is_enabled =>
            {
                &["read", "update"]
            }
            "sys/step-down" if rights.steps_down => &["sudo", "update"],
            "sys/storage/raft/snapshot" if rights.takes_snapshots => &["read"],
            "sys/storage/raft/configuration" if rights.reads_configuration => &["read"],
            "sys/storage/raft/remove-peer"
            | "sys/storage/raft/promote"
            | "sys/storage/raft/demote"
                if rights.changes_members =>
            {
                &["update"]
            }
            "sys/storage/raft/autopilot/state" | "sys/health" => &["read"],
            "auth/token/lookup-self" if rights.has_default_policy() => &["read"],
            AUTH | SECRETS | CATALOG | NAMESPACES if self.mounts.is_some() => &["read"],
            "auth/token/renew-self" if rights.renews => &["update"],
            "sys/wrapping/wrap" if rights.wraps => &["update"],
            "auth/token/revoke-self" | "sys/capabilities-self" if rights.has_default_policy() => {
                &["update"]
            }
            _ => &["deny"],
        }
    }

    /// Handles `sys/capabilities-self`. The response lists each path both at the top level and
    /// under `data`.
    pub(super) fn capabilities_self(&mut self, node: usize, asked: &Asked<'_>) -> Outcome {
        let asked: Result<Paths, _> = serde_json::from_slice(asked.request.body());
        let paths = asked.map_or_default(|asked| asked.paths);
        if paths.is_empty() {
            return Outcome::quick(self.refuse(node, 400, "paths must be supplied"));
        }
        let mut data = json!({});
        for path in &paths {
            data[path] = json!(self.capabilities(path));
        }
        if let [path] = paths.as_slice() {
            data["capabilities"] = json!(self.capabilities(path));
        }
        Outcome::quick(self.logical_with(node, data.clone(), data))
    }
}
