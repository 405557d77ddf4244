//! Finds a login, or creates a temporary token.

use std::{cell::Cell, time::Duration};

use secrecy::{ExposeSecret as _, SecretString};

use super::{
    Guide, POLL,
    environment::{Environment, SessionOf},
    unrevoked::Unrevoked,
};
use crate::{
    bao::{TemporaryToken, TokenSource},
    commands::{preflight::strategy_of, process::run_id::nonce},
    decide::facts::{cluster_ids::leader_for_token, unseal},
    engine,
    error::Error,
    input,
    model::{
        advice::{command::Command, next_step::NextStep},
        check::missing_flag::MissingFlag,
        exit_code::ExitCode,
        fleet::FleetStrategy,
        kubernetes::workload::Pod,
        rights::{Purpose, policy_json, policy_needs},
    },
    ports::{Clock as _, Freshness, PortError, within, within_or},
    ui::wording::sentence,
};

const PLAIN_HTTP: MissingFlag = MissingFlag::AllowPlainHttp;

/// The limit for the requests that classify, create or revoke a token.
const REQUESTS: Duration = Duration::from_secs(20);

/// The token that replaces the one which baoctl would find.
#[derive(Default)]
pub(super) enum Token {
    #[default]
    Found,
    Entered(SecretString),
    /// With the place that records it if it cannot be revoked.
    Temporary(TemporaryToken, Unrevoked),
}

impl Token {
    pub(super) fn source<J>(&self) -> Option<TokenSource<J>> {
        let (token, source) = match self {
            Self::Found => return None,
            Self::Entered(token) => (token, "the prompt"),
            Self::Temporary(it, _) => (&it.token, "this command (temporary)"),
        };
        Some(TokenSource::Given {
            token: token.clone(),
            source: source.to_owned(),
        })
    }
}

impl<E: Environment> Guide<'_, E> {
    /// Opens a session that has a token, if the servers can accept one.
    pub(super) async fn log_in(&mut self) -> Result<SessionOf<E>, Error> {
        loop {
            let session = self.open_with_token().await?;
            if session.missing_flags.contains(&PLAIN_HTTP) {
                let consequence = "The servers do not use TLS, so others on their network may be \
                                   able to read the token.";
                let question = "Send tokens over plain HTTP?";
                self.user.require(consequence, question).await?;
                self.answer(PLAIN_HTTP);
                continue;
            }
            let is_waived =
                session.nodes.token_source().is_none() && session.missing_flags.is_empty();
            let Some(leader) = self.leader(&session).await?.filter(|_| !is_waived) else {
                if session.missing_flags.is_empty() {
                    return Ok(session);
                }
                self.ask_for_token(None).await?;
                continue;
            };
            let policy = format!("baoctl-{}", nonce());
            let asked = session.nodes.has_administrator_token(&leader, &policy);
            let is_administrator =
                within(&session.kubernetes.clock, REQUESTS, Box::pin(asked)).await;
            self.has_checked_token = is_administrator.is_ok();
            match is_administrator {
                Ok(true) => self.create_token(session, &leader, &policy).await?,
                Err(PortError::Forbidden(_)) if session.nodes.token_source().is_none() => {
                    self.ask_for_token(None).await?;
                }
                Err(PortError::Forbidden(why) | PortError::Invalid(why)) => {
                    self.ask_for_token(Some(&why)).await?;
                }
                // The checks report any other failure.
                Ok(false) | Err(_) => return Ok(session),
            }
        }
    }

    pub(super) async fn open_with_token(&mut self) -> Result<SessionOf<E>, Error> {
        if !self.is_confirmed {
            let consequence =
                "It is not in your current namespace, and it will receive your token.";
            let question = format!("Continue with {}?", self.cluster);
            self.user.require(consequence, &question).await?;
            self.is_confirmed = true;
        }
        let session = self.open(self.token.source());
        self.user.unless_stopped(session).await
    }

    /// Returns the server that may receive a token. If there is none while servers wait for their
    /// keys, waits for the user to unseal them.
    async fn leader(&self, session: &SessionOf<E>) -> Result<Option<Pod>, Error> {
        let mut busy = None;
        let work = async {
            loop {
                let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
                let why = match leader_for_token(&observed) {
                    Ok(leader) => return Ok(Some(leader.clone())),
                    Err(why) => why,
                };
                let steps = unseal::steps(&observed, &self.cluster.namespace);
                let steps = self.user.suggestions.clone().within(session).steps(&steps);
                // An unfinished run can bring the leader back.
                let may_continue =
                    session.missing_flags.is_empty() || observed.recorded_run().is_some();
                if busy.is_none() && !steps.is_empty() {
                    self.user.advise("A login needs a leader", &steps);
                    busy = Some(self.user.busy("waiting for a leader; press Ctrl-C to stop"));
                } else if busy.is_none() && may_continue {
                    return Ok(None);
                } else if busy.is_none() {
                    let message = format!("no token can be created, because {why}");
                    let status = Command::baoctl("status", &self.cluster);
                    return Err(Error::new(ExitCode::PreflightFailed, message)
                        .run("To see the cause", status));
                }
                session.kubernetes.clock.sleep(POLL).await;
            }
        };
        self.user.unless_stopped(work).await
    }

    /// `why` says what is wrong with the present token.
    pub(super) async fn ask_for_token(&mut self, why: Option<&str>) -> Result<(), Error> {
        self.user.begin(&format!(
            "{} With a root or administrator's token, it only creates a limited one, and revokes \
             that at the end.",
            why.map_or_else(
                || "baoctl needs a token.".to_owned(),
                |why| format!("{} baoctl needs another token.", sentence(why))
            )
        ));
        let question = match &self.context {
            Some(context) => format!("Token for {} (context {context}):", self.cluster),
            None => format!("Token for {}:", self.cluster),
        };
        let token = self.user.ask(|it| it.secret(question));
        let token = input::trim_token(token.await?.expose_secret()).into();
        self.revoke_token().await;
        self.token = Token::Entered(token);
        Ok(())
    }

    async fn create_token(
        &mut self,
        session: SessionOf<E>,
        leader: &Pod,
        policy: &str,
    ) -> Result<(), Error> {
        if !matches!(self.token, Token::Entered(_)) {
            let consequence = format!(
                "The token from {} is an administrator's, so baoctl would use it only to create a \
                 limited one, and revoke that at the end.",
                session.nodes.token_source().unwrap_or_default()
            );
            let question = "Create a temporary token?";
            self.user.require(&consequence, question).await?;
        }
        self.token = Self::temporary_token(session, leader, policy).await?;
        Ok(())
    }

    /// If there is no leader to classify the user's token, keeps the run from using it, and returns a
    /// session for [`Self::log_in_later`].
    pub(super) async fn withhold_token(
        &self,
        run: &SessionOf<E>,
    ) -> Result<Option<SessionOf<E>>, Error> {
        if self.has_checked_token
            || matches!(self.token, Token::Temporary(..))
            || run.access.jwt
            || run.nodes.token_source().is_none()
        {
            return Ok(None);
        }
        run.nodes.withhold_token();
        self.open(self.token.source()).await.map(Some)
    }

    /// Gives the run its token as soon as there is a leader. Returns the temporary one, if any.
    pub(super) async fn log_in_later(
        own: SessionOf<E>,
        run: &SessionOf<E>,
        is_running: &Cell<bool>,
    ) -> Option<Token> {
        let clock = &run.kubernetes.clock;
        let policy = format!("baoctl-{}", nonce());
        let mut token = None;
        while is_running.get() {
            let observed = Box::pin(engine::observe(own.ports(), Freshness::Fresh)).await;
            if let Ok(leader) = leader_for_token(&observed) {
                match within(
                    clock,
                    REQUESTS,
                    Box::pin(own.nodes.has_administrator_token(leader, &policy)),
                )
                .await
                {
                    Ok(true) => {
                        let created = Self::temporary_token(own, leader, &policy).await;
                        token = Some(
                            created
                                .inspect_err(|error| tracing::warn!("{error}"))
                                .ok()?,
                        );
                        break;
                    }
                    Ok(false) | Err(PortError::Forbidden(_) | PortError::Invalid(_)) => break,
                    Err(_) => {}
                }
            }
            clock.sleep(POLL).await;
        }
        run.nodes
            .release_token(token.as_ref().and_then(Token::source));
        token
    }

    async fn temporary_token(
        session: SessionOf<E>,
        leader: &Pod,
        policy: &str,
    ) -> Result<Token, Error> {
        let unrevoked = Unrevoked::of(&session.cluster.uid);
        for (policy, accessor) in unrevoked.all() {
            let removed = session
                .nodes
                .remove_temporary_token(leader, &policy, &accessor);
            if within(&session.kubernetes.clock, REQUESTS, Box::pin(removed))
                .await
                .is_ok()
            {
                unrevoked.remove(&policy);
            }
        }
        let purpose = match strategy_of(&session.cluster) {
            FleetStrategy::Rolling => Purpose::Rolling,
            FleetStrategy::BlueGreen => Purpose::BlueGreen,
        };
        let rules = policy_json(policy_needs(purpose));
        let created = session.nodes.create_temporary_token(leader, policy, rules);
        // A signal must not cancel this, or baoctl would not know what to revoke.
        let created = within(&session.kubernetes.clock, REQUESTS, Box::pin(created)).await;
        created
            .map(|it| Token::Temporary(it, unrevoked))
            .map_err(|error| {
                let message = format!("cannot create a temporary token: {error}");
                Error::new(ExitCode::Unreachable, message).hint(format!(
                    "If the policy {policy} remains, delete it. To use a token of your own, pass \
                     --token-file FILE"
                ))
            })
    }

    /// Revokes the temporary token, if there is one, or else says what remains of it.
    pub(super) async fn revoke_token(&mut self) {
        let source = self.token.source();
        let Token::Temporary(token, unrevoked) = std::mem::take(&mut self.token) else {
            return;
        };
        let work = async {
            let session = self.open(source).await.map_err(|it| it.body().message)?;
            let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
            let leader = leader_for_token(&observed)?;
            let revoked = session.nodes.revoke_temporary_token(leader, &token.policy);
            revoked.await.map_err(|it| it.to_string())
        };
        let silent = |_| Err("the cluster did not respond".to_owned());
        let Err(why) = within_or(&self.environment.clock(), REQUESTS, Box::pin(work), silent).await
        else {
            return self.user.say("The temporary token is revoked.");
        };
        let later = if unrevoked.add(&token) {
            ", or when the guide creates another one"
        } else {
            ""
        };
        self.user.begin(&format!(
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
        self.user.advise("To remove it sooner", &steps);
    }
}
