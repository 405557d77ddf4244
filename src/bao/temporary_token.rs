//! Creates a limited token with an administrator's token, and revokes it.

use http::StatusCode;
use secrecy::SecretString;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{
    auth::{Jwt, TokenSource},
    call::{Call, refusal, whole},
    client::BaoClient,
    transport::Transport,
    wire::clean,
};
use crate::{
    model::kubernetes::workload::Pod,
    ports::{BaoNodes as _, Clock, PortError},
};

const CREATE: &str = "auth/token/create";

/// A token with its own policy. Does not implement `Debug`, to keep the token out of logs.
pub(crate) struct TemporaryToken {
    pub(crate) token: SecretString,
    /// Identifies the token to an administrator, and cannot be used as a token.
    pub(crate) accessor: String,
    pub(crate) policy: String,
}

#[derive(Deserialize)]
struct Created {
    auth: CreatedAuth,
}

#[derive(Deserialize)]
struct CreatedAuth {
    client_token: String,
    accessor: String,
}

impl TemporaryToken {
    /// The token and its policy expire after this time, even if baoctl is killed.
    pub(crate) const HOURS: u32 = 4;
}

fn policy_path(name: &str) -> String {
    format!("sys/policies/acl/{name}")
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Whether the user's token can create a policy with this name, and a token that has it.
    pub(crate) async fn has_administrator_token(
        &self,
        leader: &Pod,
        policy: &str,
    ) -> Result<bool, PortError> {
        let path = policy_path(policy);
        let login = self.login(leader, &[&path, CREATE]).await?;
        let may = |path: &str, capability: &str| {
            let mut paths = login.capabilities.iter();
            paths.any(|(it, granted)| it == path && granted.iter().any(|it| it == capability))
        };
        Ok(login.is_root()
            || !login.is_repeated
                && (may(&path, "create") || may(&path, "update"))
                && may(CREATE, "update")
                && may(CREATE, "sudo"))
    }

    /// Sends no token until `release_token`. Only a leader can tell whether it is an administrator's.
    pub(crate) fn withhold_token(&self) {
        self.tokens.is_withheld.set(true);
    }

    pub(crate) fn release_token(&self, replacement: Option<TokenSource<J>>) {
        if let Some(source) = replacement {
            self.tokens.replacement.get_or_init(|| source);
        }
        self.tokens.is_withheld.set(false);
    }

    /// Removes the token of an earlier command, as an administrator. Like `create_temporary_token`, which
    /// must follow, this lets the client use a root token.
    pub(crate) async fn remove_temporary_token(
        &self,
        leader: &Pod,
        policy: &str,
        accessor: &str,
    ) -> Result<(), PortError> {
        self.allow_root_token();
        let revocation = Call::post(
            "auth/token/revoke-accessor",
            Some(&json!({ "accessor": accessor })),
        )?;
        // This fails if the token has expired. Without its policy, the token is useless in any case.
        let _ = self.change_as_user(leader, revocation).await;
        self.change_as_user(leader, Call::delete(&policy_path(policy)))
            .await
    }

    /// Creates the policy and its token. The client is consumed, because it would now accept a root
    /// token for any request.
    pub(crate) async fn create_temporary_token(
        self,
        leader: &Pod,
        policy: &str,
        mut rules: Value,
    ) -> Result<TemporaryToken, PortError> {
        self.allow_root_token();
        let path = policy_path(policy);
        let ttl = format!("{}h", TemporaryToken::HOURS);
        // The token removes its own policy, so that the administrator's token need not be kept.
        rules["path"][&path] = json!({ "capabilities": ["delete"] });
        let body = json!({ "policy": rules.to_string(), "ttl": ttl });
        self.change_as_user(leader, Call::post(&path, Some(&body))?)
            .await?;
        // Without a parent, the token does not end with the administrator's login.
        let body = json!({
            "policies": [policy],
            "ttl": ttl,
            "explicit_max_ttl": ttl,
            "no_parent": true,
            "display_name": policy,
        });
        let answer = self.send(leader, Call::post(CREATE, Some(&body))?).await;
        match answer.and_then(|(answer, _)| whole::<Created>(&answer)) {
            Ok(Created { auth }) => Ok(TemporaryToken {
                token: auth.client_token.into(),
                accessor: clean(&auth.accessor),
                policy: policy.to_owned(),
            }),
            Err(error) => {
                // The caller names the policy in any case.
                let _ = self.change_as_user(leader, Call::delete(&path)).await;
                Err(error)
            }
        }
    }

    /// Deletes the policy of the client's token, and revokes the token. OpenBao's `default` policy
    /// allows the second request.
    pub(crate) async fn revoke_temporary_token(
        &self,
        leader: &Pod,
        policy: &str,
    ) -> Result<(), PortError> {
        let deletion = Call::delete(&policy_path(policy));
        let deleted = self.change_as_user(leader, deletion).await;
        let revocation = Call::post("auth/token/revoke-self", None::<&()>)?;
        deleted.and(self.change_as_user(leader, revocation).await)
    }

    async fn change_as_user(&self, leader: &Pod, call: Call) -> Result<(), PortError> {
        let (answer, _) = self.send(leader, call).await?;
        match answer.status() {
            StatusCode::OK | StatusCode::NO_CONTENT => Ok(()),
            status => Err(refusal(status, answer.body())),
        }
    }
}
