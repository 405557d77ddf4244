//! Handles OpenBao's logical API paths on the server that a request was routed to.

use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    Event, Servers,
    answer::{Outcome, set},
    ask::{Asked, MOUNTS, Verb},
    membership::Change,
    mounts::{AUTH, CATALOG, NAMESPACES, SECRETS},
    refusal,
};

/// The time from a step-down request to its 204 response (O9).
const QUEUED_MS: (u64, u64) = (2, 27);
/// The time from a step-down request until the leader starts stepping down (O9).
const TAKEN_UP_MS: (u64, u64) = (10, 30);

#[derive(Deserialize)]
struct ServerId {
    #[serde(default)]
    server_id: String,
}

impl Servers {
    /// Handles a logical API request on the server that it was routed to.
    pub(super) fn operate(&mut self, node: usize, asked: &Asked<'_>) -> Outcome {
        #[cfg(test)]
        if let Some(outcome) = self.scripted_failure(node, asked) {
            return outcome;
        }
        if let Some(rest) = asked.path.strip_prefix("auth/")
            && let Some(mount) = rest.strip_suffix("/login")
        {
            return if mount == self.shape.mount && asked.verb == Verb::Update {
                self.log_in(node, asked)
            } else {
                Outcome::quick(self.refuse(node, 403, refusal::DENIED))
            };
        }
        // This path needs no token (O46).
        if asked.path == "sys/storage/raft/bootstrap/challenge" && asked.verb == Verb::Update {
            return Outcome::quick(self.logical(node, json!({ "challenge": "" }), Value::Null));
        }
        let token = asked
            .token()
            .and_then(|token| self.token(node, token, asked.at));
        // This path needs no token, but refuses an invalid one (O22).
        if asked.path == MOUNTS
            && asked.verb == Verb::Read
            && token.is_some() == asked.token().is_some()
        {
            let shown = json!({ "auth": {}, "secret": {} });
            return Outcome::quick(self.logical(node, shown, Value::Null));
        }
        let Some((token, end)) = token else {
            return Outcome::quick(self.refuse(node, 403, refusal::DENIED));
        };
        if asked.is_help() {
            return self.mount_help(node, asked.path);
        }
        let wanted = match asked.verb {
            Verb::Read => "read",
            Verb::Update => "update",
            Verb::Other if asked.path == "sys/step-down" => {
                return Outcome::quick(self.refuse(node, 405, ""));
            }
            Verb::Other => "",
        };
        if asked.path == "sys/step-down" && asked.verb == Verb::Read {
            return Outcome::quick(self.refuse(node, 405, ""));
        }
        if !self.capabilities(asked.path).contains(&wanted) {
            return Outcome::quick(self.lacks(node));
        }
        let data = match asked.path {
            "auth/token/lookup-self" => self.look_up(&token, end, asked.at),
            "auth/token/renew-self" => return self.renew(node, &token, asked.at),
            "sys/wrapping/wrap" => return self.wrap(node, asked.at),
            "auth/token/revoke-self" => return self.revoke(node, &token, asked.at),
            "sys/capabilities-self" => return self.capabilities_self(node, asked),
            AUTH | SECRETS | CATALOG | NAMESPACES => return self.list_mounts(node, asked.path),
            "sys/storage/raft/configuration" => self.raft_configuration(node),
            "sys/storage/raft/autopilot/state" if asked.is_wrapped() => {
                return self.wrap(node, asked.at);
            }
            "sys/storage/raft/autopilot/state" => {
                let state = self.autopilot_state(node);
                return Outcome::quick(self.logical(node, state, Value::Null));
            }
            "sys/storage/raft/snapshot" => return self.send_snapshot(node, asked),
            "sys/step-down" => {
                self.within(asked.at, TAKEN_UP_MS, Event::StepDown(node));
                return Outcome::Answer(self.bare(node, 204), QUEUED_MS);
            }
            _ => return self.change(node, asked),
        };
        Outcome::quick(self.logical(node, data, Value::Null))
    }

    /// Builds the `sys/storage/raft/configuration` data from this server's own log.
    fn raft_configuration(&self, node: usize) -> Value {
        let leader = if self.nodes[node].leads() {
            Some(self.nodes[node].pod.as_str())
        } else if self.nodes[node].contact {
            let mut nodes = 0..self.nodes.len();
            let leader =
                nodes.find(|leader| self.nodes[*leader].leads() && self.follows(*leader, node));
            leader.map(|leader| self.nodes[leader].pod.as_str())
        } else {
            None
        };
        let list = self.volume(node).log.configuration();
        let members = list.map_or_default(|list| list.members.as_slice());
        let servers: Vec<Value> = members
            .iter()
            .map(|member| {
                json!({
                    "node_id": member.id,
                    "address": self.shape.raft(&member.id),
                    "leader": leader == Some(member.id.as_str()),
                    "protocol_version": "3",
                    "voter": member.voter,
                })
            })
            .collect();
        // The index is 0 in every reply (O16).
        json!({ "config": { "servers": servers, "index": 0 } })
    }

    fn change(&mut self, node: usize, asked: &Asked<'_>) -> Outcome {
        let body: Result<ServerId, _> = serde_json::from_slice(asked.request.body());
        let id = body.map_or_default(|body| body.server_id);
        if id.is_empty() {
            return Outcome::quick(self.refuse(node, 400, "no server id provided"));
        }
        let change = match asked.path {
            "sys/storage/raft/promote" => self.promote(node, &id, asked.at),
            "sys/storage/raft/demote" => self.demote(node, &id, asked.at),
            "sys/storage/raft/remove-peer" => self.remove_peer(node, &id, asked.at),
            _ => return Outcome::quick(self.refuse(node, 404, "")),
        };
        match change {
            Change::Stored(term, index) => Outcome::Commit {
                on: node,
                term,
                index,
                answer: self.bare(node, 204),
                ms: (3, 12),
            },
            Change::Nothing => Outcome::quick(self.bare(node, 204)),
            Change::Refused(text) => {
                Outcome::quick(self.refuse(node, 500, &refusal::multierror(&text)))
            }
            Change::Hangs => Outcome::Wait,
        }
    }

    fn send_snapshot(&mut self, node: usize, asked: &Asked<'_>) -> Outcome {
        let archive = self.snapshot(node, asked.at);
        let length = archive.len() as u64;
        let mut answer = self.bare(node, 200);
        set(&mut answer, "content-type", "application/gzip");
        set(&mut answer, "content-disposition", "attachment");
        *answer.body_mut() = archive;
        // The download time is based on a real 59 MB snapshot, which took 0.24-0.63 s (O27).
        let ms = 20 + length / 100_000;
        let until = asked.at + Duration::from_millis(ms);
        self.download(asked.ticket, node, until);
        Outcome::Answer(answer, (ms, ms))
    }
}
