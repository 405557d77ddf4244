//! Finds out which capabilities the token has.

use std::{collections::BTreeMap, rc::Rc};

use http::StatusCode;
use serde::Serialize;

use crate::{
    bao::{
        auth::{Jwt, Session},
        call::{Call, data, refusal},
        client::{AUTOPILOT, BaoClient, CONFIGURATION},
        membership_changes::Change,
        transport::Transport,
        wire::clean,
    },
    model::{
        kubernetes::workload::Pod,
        rights::{CAPABILITIES_SELF, line},
    },
    ports::{Clock, PortError},
};

/// Capabilities by path. A path is absent if it could not be checked.
type Capabilities = Vec<(String, Vec<String>)>;

#[derive(Serialize)]
struct CapabilitiesRequest<'a> {
    paths: &'a [&'a str],
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Asks OpenBao for the token's capabilities. If the token may not use `sys/capabilities-self`,
    /// sends a harmless request to each path instead. Paths without a harmless request are left
    /// out.
    pub(super) async fn capabilities(
        &self,
        leader: &Pod,
        paths: &[&str],
    ) -> Result<(Capabilities, Rc<Session>), PortError> {
        let (listed, session) = self.listed_capabilities(leader, paths).await?;
        let found = match listed {
            Some(listed) => listed,
            None => self.tried_capabilities(leader, paths, &session).await?,
        };
        Ok((found, session))
    }

    /// Returns false if the token is known to lack permission to read the Raft configuration, as a
    /// token of the rolling-upgrade role does.
    pub(super) async fn reads_configuration(&self, leader: &Pod) -> Result<bool, PortError> {
        let mut session = self.tokens.session(&self.caller, leader).await?;
        if session.reads_configuration.get().is_none() && session.has_policy("default") {
            (_, session) = self.listed_capabilities(leader, &[CONFIGURATION]).await?;
        }
        // If it is still unknown, assume that the token may read it. A denied request corrects
        // this.
        let reads = session.reads_configuration.get().unwrap_or(true);
        session.reads_configuration.set(Some(reads));
        Ok(reads)
    }

    /// Reads the capabilities from `sys/capabilities-self`. They are `None` if the token may not
    /// use that path.
    async fn listed_capabilities(
        &self,
        leader: &Pod,
        paths: &[&str],
    ) -> Result<(Option<Capabilities>, Rc<Session>), PortError> {
        let body = CapabilitiesRequest { paths };
        let call = Call::post(CAPABILITIES_SELF, Some(&body))?;
        let (answer, session) = self.send(leader, call).await?;
        if answer.status() == StatusCode::FORBIDDEN {
            return Ok((None, session));
        }
        let found: BTreeMap<String, Vec<String>> = data(&answer)?;
        if let Some(capabilities) = found.get(CONFIGURATION) {
            let reads = capabilities.iter().any(|may| may == "read");
            session.reads_configuration.set(Some(reads));
        }
        let of_path = |path: &&str| {
            let capabilities = found.get(*path).into_iter().flatten();
            let capabilities = capabilities.map(|may| clean(may)).collect();
            ((*path).to_owned(), capabilities)
        };
        Ok((Some(paths.iter().map(of_path).collect()), session))
    }

    async fn tried_capabilities(
        &self,
        leader: &Pod,
        paths: &[&str],
        session: &Session,
    ) -> Result<Capabilities, PortError> {
        let mut found = vec![(CAPABILITIES_SELF.to_owned(), vec!["deny".to_owned()])];
        for &path in paths {
            let (call, capability, if_allowed) = if [AUTOPILOT, CONFIGURATION].contains(&path) {
                (Call::read(path), "read", StatusCode::OK)
            } else if Change::ALL.iter().any(|change| change.path() == path) {
                // Send an empty change. OpenBao checks the policy first, so 400 (no server named)
                // means that the path is allowed (O22).
                let call = Call::put(path).with(&serde_json::json!({}))?;
                (call, "update", StatusCode::BAD_REQUEST)
            } else {
                // Skip the other paths: a step-down would take effect, and a snapshot holds the
                // leader's state lock.
                continue;
            };
            let answer = self.caller.send(leader, call, Some(&session.token)).await?;
            let capability = match answer.status() {
                status if status == if_allowed => capability,
                StatusCode::FORBIDDEN => "deny",
                status => return Err(refusal(status, answer.body())),
            };
            found.push((path.to_owned(), vec![capability.to_owned()]));
        }
        Ok(found)
    }
}

/// If `error` is a permission error, appends the policy rule that would allow `path`.
pub(super) fn name_missing_rule(path: &str, error: PortError) -> PortError {
    match error {
        PortError::Forbidden(text) => PortError::Forbidden(format!(
            "{text}; use an OpenBao token whose policy has this rule: {}",
            line(path)
        )),
        error => error,
    }
}
