//! Logs in with the shared questions. Unlike a subcommand, the guide can wait for a leader first.

use super::{
    Guide, POLL,
    environment::{Environment, SessionOf, TokenOf},
};
use crate::{
    commands::dialog::login::{Opener, ask_to_impersonate},
    decide::facts::{cluster_ids::leader_for_token, unseal},
    engine,
    error::Error,
    model::{
        advice::command::Command, check::missing_flag::MissingFlag, exit_code::ExitCode,
        kubernetes::workload::Pod,
    },
    ports::{Clock as _, Freshness},
};

impl<E: Environment> Opener for Guide<'_, E> {
    type Transport = E::Transport;
    type Clock = E::Clock;

    fn clock(&self) -> E::Clock {
        self.environment.clock()
    }

    async fn open(&self, token: Option<TokenOf<E>>) -> Result<SessionOf<E>, Error> {
        self.connect(token).await
    }

    /// If there is no leader while servers wait for their keys, waits for the user to unseal them.
    async fn find_leader(&self, session: &SessionOf<E>) -> Result<Option<Pod>, Error> {
        let mut busy = None;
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
                return Err(
                    Error::new(ExitCode::PreflightFailed, message).run("To see the cause", status)
                );
            }
            session.kubernetes.clock.sleep(POLL).await;
        }
    }
}

impl<E: Environment> Guide<'_, E> {
    /// Opens a session that has a token, if the servers can accept one.
    pub(super) async fn log_in(&mut self) -> Result<SessionOf<E>, Error> {
        let mut session = self.open_with_token().await?;
        if session.kubernetes.needs_impersonation {
            ask_to_impersonate(&self.user).await?;
            self.answer(MissingFlag::AsOperator);
            session = self.open_with_token().await?;
        }
        Box::pin(self.login.log_in(&self.user, self, session, async |_| true)).await
    }

    pub(super) async fn open_with_token(&mut self) -> Result<SessionOf<E>, Error> {
        if !self.is_confirmed {
            let consequence =
                "It is not in your current namespace, and it will receive your token.";
            let question = format!("Continue with {}?", self.cluster);
            self.user.require(consequence, &question).await?;
            self.is_confirmed = true;
        }
        self.user
            .unless_stopped(self.connect(self.login.source()))
            .await
    }

    pub(super) async fn revoke_token(&self) {
        self.login.revoke(&self.user, self).await;
    }
}
