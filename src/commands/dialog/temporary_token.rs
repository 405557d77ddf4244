//! Exchanges an administrator's token for a limited one, and revokes that.

use std::{fs::File, time::Duration};

use super::{
    login::{Opener, SessionOf},
    unrevoked::Unrevoked,
    user::User,
};
use crate::{
    bao::{TemporaryToken, TokenSource},
    commands::process::run_id::nonce,
    decide::facts::cluster_ids::leader_for_token,
    engine,
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        exit_code::ExitCode,
        kubernetes::workload::Pod,
        rights::policy_json,
    },
    ports::{Freshness, PortError, within, within_or},
};

/// The limit for the requests that classify, create or revoke a token.
const REQUESTS: Duration = Duration::from_secs(20);

pub(super) struct Temporary {
    token: TemporaryToken,
    unrevoked: Unrevoked,
    /// The token's entry there, if it could be written.
    entry: Option<File>,
}

fn name_policy() -> String {
    format!("baoctl-{}", nonce())
}

/// Whether the session's token can create a temporary one.
pub(super) async fn is_administrator<O: Opener>(
    session: &SessionOf<O>,
    leader: &Pod,
) -> Result<bool, PortError> {
    let policy = name_policy();
    let asked = session.nodes.has_administrator_token(leader, &policy);
    within(&session.kubernetes.clock, REQUESTS, Box::pin(asked)).await
}

impl Temporary {
    /// First removes the tokens that earlier commands have left.
    pub(super) async fn create<O: Opener>(
        opener: &O,
        session: SessionOf<O>,
        leader: &Pod,
    ) -> Result<Self, Error> {
        let clock = &session.kubernetes.clock;
        let unrevoked = Unrevoked::of(&session.cluster.uid);
        for (policy, accessor) in unrevoked.list_abandoned() {
            let removed = session
                .nodes
                .remove_temporary_token(leader, &policy, &accessor);
            if within(clock, REQUESTS, Box::pin(removed)).await.is_ok() {
                unrevoked.remove(&policy);
            }
        }
        let policy = name_policy();
        let rules = policy_json(opener.purpose(&session.cluster).policy_needs());
        let created = session.nodes.create_temporary_token(leader, &policy, rules);
        // A signal must not cancel this, or baoctl would not know what to revoke.
        let created = within(clock, REQUESTS, Box::pin(created)).await;
        created
            .map(|token| Self {
                entry: unrevoked.add(&token),
                token,
                unrevoked,
            })
            .map_err(|error| {
                let message = format!("cannot create a temporary token: {error}");
                Error::new(ExitCode::Unreachable, message).hint(format!(
                    "If the policy {policy} remains, delete it. To use a token of your own, pass \
                     --token-file FILE"
                ))
            })
    }

    pub(super) fn source<J>(&self) -> TokenSource<J> {
        TokenSource::Given {
            token: self.token.token.clone(),
            source: "this command (temporary)".to_owned(),
        }
    }

    /// Revokes the token with a session that has it, or else says what remains of it.
    pub(super) async fn revoke<O: Opener>(
        self,
        user: &User,
        opener: &O,
        session: impl Future<Output = Result<SessionOf<O>, Error>>,
    ) {
        let Self {
            token,
            unrevoked,
            entry,
        } = self;
        let work = async {
            let session = session.await.map_err(|it| it.body().message)?;
            let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
            let leader = leader_for_token(&observed)?;
            match session
                .nodes
                .revoke_temporary_token(leader, &token.policy)
                .await
            {
                // The token has expired, or a restore has erased it with its policy.
                Ok(()) | Err(PortError::Forbidden(_)) => Ok(()),
                Err(error) => Err(error.to_string()),
            }
        };
        let silent = |_| Err("the cluster did not respond".to_owned());
        let Err(why) = within_or(&opener.clock(), REQUESTS, Box::pin(work), silent).await else {
            unrevoked.remove(&token.policy);
            return user.say("The temporary token is revoked.");
        };
        let later = if entry.is_some() {
            ", or when baoctl creates another one"
        } else {
            ""
        };
        user.begin(&format!(
            "The temporary token could not be revoked: {why}. It expires within {} hours{later}.",
            TemporaryToken::HOURS
        ));
        let steps = [
            NextStep::run(
                "Revoke the token",
                Command::new("bao", "token revoke -accessor").arg(&token.accessor),
            ),
            NextStep::run(
                "Delete its policy",
                Command::new("bao", "policy delete").arg(&token.policy),
            ),
        ];
        user.advise("To remove it sooner", &steps);
    }
}
