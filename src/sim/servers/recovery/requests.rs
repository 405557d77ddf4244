//! The API paths that only repairs use.

use serde_json::{Value, json};

use super::bootstrap::INITIALIZATION_MS;
use crate::sim::{
    servers::{
        Servers,
        answer::Outcome,
        ask::{Asked, Verb},
        node::{Phase, Writer},
        refusal,
    },
    sim_time::SimTime,
};

const SNAPSHOT: &str = "sys/storage/raft/snapshot";
const FORCE: &str = "sys/storage/raft/snapshot-force";
const WRAP: &str = "sys/wrapping/wrap";

impl Servers {
    /// Returns `None` if the request is handled as it is during an upgrade.
    pub(in crate::sim::servers) fn answer_recovery(
        &mut self,
        node: usize,
        asked: &Asked<'_>,
    ) -> Option<Outcome> {
        let server = &self.nodes[node];
        if !self.recovery.is_enabled || server.writer != Writer::None || server.wedged {
            return None;
        }
        if self.recovery.fails_seal_status && asked.path == "sys/seal-status" {
            return Some(Outcome::quick(self.refuse(node, 500, "internal error")));
        }
        if asked.verb != Verb::Update {
            let is_idle = server.started > SimTime::START && !server.contact && !server.leads();
            return (asked.path == SNAPSHOT && is_idle)
                .then(|| Outcome::quick(self.refuse(node, 500, "nothing new to snapshot")));
        }
        let body: Value = serde_json::from_slice(asked.request.body()).unwrap_or_default();
        match asked.path {
            "sys/init" => Some(self.answer_init(node, &body, asked.at)),
            "sys/unseal" => Some(self.answer_unseal(node, &body, asked.at)),
            "sys/storage/raft/join" => Some(self.answer_join(node, &body, asked.at)),
            _ if server.phase == Phase::Unsealed => self.answer_unsealed(node, &body, asked),
            _ => None,
        }
    }

    fn answer_unsealed(&mut self, node: usize, body: &Value, asked: &Asked<'_>) -> Option<Outcome> {
        let data = self.volume(node).applied_data()?;
        let is_authorized = asked.token().is_some_and(|token| {
            data.root_token.as_deref() == Some(token) || self.knows_token(node, token, asked.at)
        });
        let response = match asked.path {
            "sys/wrapping/lookup" => match data.markers.get(body["token"].as_str()?) {
                Some(expiry) if *expiry > asked.at.unix_second() => {
                    self.native(node, 200, &json!({ "data": {} }))
                }
                _ => self.refuse(node, 400, "wrapping token is not valid or does not exist"),
            },
            SNAPSHOT | FORCE | WRAP if self.nodes[node].active.is_none() => {
                match self.volume(node).leader() {
                    Some(leader) => self.redirect(node, leader, asked.request.uri().path()),
                    None => self.refuse(node, 500, refusal::NO_LEADER),
                }
            }
            SNAPSHOT | FORCE | WRAP if !is_authorized => self.refuse(node, 403, refusal::DENIED),
            SNAPSHOT | FORCE => return Some(self.accept_upload(node, asked)),
            WRAP => return self.create_marker(node, asked),
            path if path.ends_with("/login") && !data.has_clients => {
                self.refuse(node, 403, refusal::DENIED)
            }
            _ => return None,
        };
        Some(Outcome::quick(response))
    }

    fn create_marker(&mut self, node: usize, asked: &Asked<'_>) -> Option<Outcome> {
        let ttl = asked
            .request
            .headers()
            .get("x-vault-wrap-ttl")?
            .to_str()
            .ok()?;
        let ttl = ttl.parse::<jiff::SignedDuration>().ok()?.as_secs();
        let mut data = self.volume(node).logged_data()?.clone();
        let token = format!("s.wrapping{}", self.serial());
        let answer = self.native(
            node,
            200,
            &json!({ "wrap_info": { "token": token, "ttl": ttl } }),
        );
        data.markers.insert(token, asked.at.unix_second() + ttl);
        let (term, index) = self.store(node, data, asked.at);
        Some(Outcome::Commit {
            on: node,
            term,
            index,
            answer,
            ms: (2, 10),
        })
    }

    fn answer_init(&mut self, node: usize, body: &Value, at: SimTime) -> Outcome {
        let (kind, field) = if self.is_shamir() {
            ("secret", "keys")
        } else {
            ("recovery", "recovery_keys")
        };
        let [count, threshold] =
            ["shares", "threshold"].map(|it| body[format!("{kind}_{it}")].as_u64().unwrap_or(0));
        if !(1..=255).contains(&count) || !(count.min(2)..=count).contains(&threshold) {
            return Outcome::quick(self.refuse(node, 400, "invalid seal configuration"));
        }
        match self.initialize(node, (count, threshold), at) {
            Ok(key) => {
                let keys: Vec<String> = (0..count).map(|share| format!("{key}-{share}")).collect();
                let body = json!({ field: keys, "root_token": format!("s.root{key}") });
                Outcome::Answer(
                    self.native(node, 200, &body),
                    (INITIALIZATION_MS + 10, INITIALIZATION_MS + 100),
                )
            }
            Err(why) => Outcome::quick(self.refuse(node, 400, why)),
        }
    }

    fn answer_unseal(&mut self, node: usize, body: &Value, at: SimTime) -> Outcome {
        let share = body["key"].as_str().unwrap_or_default();
        let data = self.volume(node).applied_data();
        if data.is_none_or(|it| !share.starts_with(&format!("{}-", it.seal_key))) {
            return Outcome::quick(self.refuse(node, 400, "invalid key"));
        }
        self.nodes[node]
            .loaded
            .given_shares
            .insert(share.to_owned());
        self.unseal(node, at);
        let sealed = self.nodes[node].phase != Phase::Unsealed;
        Outcome::quick(self.native(node, 200, &json!({ "sealed": sealed })))
    }

    fn answer_join(&mut self, node: usize, body: &Value, at: SimTime) -> Outcome {
        let address = body["leader_api_addr"].as_str().unwrap_or_default();
        let pod = address
            .trim_start_matches("https://")
            .split('.')
            .next()
            .unwrap_or_default();
        let response = match self.request_join(node, pod, body["non_voter"] != true, at) {
            Ok(()) => self.native(node, 200, &json!({ "joined": true })),
            Err(why) => self.refuse(node, 500, why),
        };
        Outcome::Answer(response, (60, 300))
    }
}
