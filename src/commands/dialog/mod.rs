//! Asks a person for the access that the flags lack. The guide and the subcommands share these questions.

pub(super) mod login;
mod temporary_token;
pub(super) mod terminal;
mod unrevoked;
pub(super) mod user;

use std::cell::RefCell;

use self::{
    login::{Login, Opener, ask_to_impersonate, upgrade_purpose},
    terminal::Console,
    user::User,
};
use super::{
    connect::{
        Destinations, GivenToken, Tls, Use,
        first_reads::FirstReads,
        session::{KubeSession, Session},
    },
    process::{clock::SystemClock, signals},
};
use crate::{
    cli::{
        access::AccessArgs,
        change::{LockArgs, OperatorAccount},
        target::TargetArgs,
    },
    engine::Stop,
    error::Error,
    model::{cluster::Cluster, exit_code::ExitCode, rights::Purpose, run::intent::StepDownVia},
    ui::{Screen, prompt, questions},
};

pub(super) type RealSession = Session<Tls, SystemClock>;

/// Whether a person can see a question and answer it.
pub(super) fn has_person(screen: Screen) -> bool {
    prompt::can_ask() && screen.err.terminal
}

/// The flags with which a subcommand has opened its session.
pub(super) struct Flags<'a> {
    pub(super) target: &'a TargetArgs,
    pub(super) access: &'a AccessArgs,
    pub(super) lock: LockArgs,
    pub(super) used: Use<'a>,
    pub(super) step_down: StepDownVia,
    /// `None` for an upgrade, whose policy depends on the cluster's strategy.
    pub(super) purpose: Option<Purpose>,
}

/// The questions of a subcommand on a real cluster.
pub(super) struct Dialog<'a> {
    user: User,
    flags: Flags<'a>,
    cluster: String,
    /// The flags for the lock, with the user's answer.
    lock: RefCell<LockArgs>,
    login: Login,
}

impl Opener for Dialog<'_> {
    type Transport = Tls;
    type Clock = SystemClock;

    fn clock(&self) -> SystemClock {
        SystemClock::start()
    }

    async fn open(&self, token: Option<GivenToken>) -> Result<RealSession, Error> {
        let Flags {
            target,
            access,
            used,
            step_down,
            ..
        } = self.flags;
        let lock = self.lock.borrow().clone();
        let reads = FirstReads::patient(target.request_timeout);
        let kubernetes = KubeSession::open_in(
            &self.user.destinations,
            target,
            Some(&self.cluster),
            Some(&lock),
            reads,
        );
        let kubernetes = Box::pin(kubernetes).await?;
        let cluster = kubernetes.cluster().await?;
        let has_asked_for_token = token.is_some();
        let session = kubernetes.open_session_with(cluster, access, used, step_down, token);
        Ok(Session {
            has_asked_for_token,
            ..Box::pin(session).await?
        })
    }

    fn purpose(&self, cluster: &Cluster) -> Purpose {
        self.flags
            .purpose
            .unwrap_or_else(|| upgrade_purpose(cluster))
    }
}

impl<'a> Dialog<'a> {
    /// From here on, a signal no longer ends the process, so that a temporary token is revoked.
    /// `destinations` has opened the session, and keeps later ones on the same cluster.
    pub(super) fn begin(
        screen: Screen,
        destinations: Destinations,
        session: &RealSession,
        flags: Flags<'a>,
    ) -> Result<Self, Error> {
        let mut user = User::new(
            Box::new(Console(screen.err)),
            screen,
            signals::listen(None)?,
        );
        user.destinations = destinations;
        Ok(Self {
            user,
            cluster: session.cluster.reference.name.clone(),
            lock: RefCell::new(flags.lock.clone()),
            flags,
            login: Login::default(),
        })
    }

    pub(super) fn stop(&self) -> Stop {
        self.user.stop.clone()
    }

    /// Asks for what the session lacks, runs `work`, and revokes the temporary token. A question comes only
    /// if `is_needed` says that the command would use the answer. `objection` says why the session's login
    /// cannot do the work, if that is known.
    pub(super) async fn run<A>(
        &self,
        session: RealSession,
        objection: Option<&str>,
        is_needed: impl AsyncFn(&RealSession) -> bool,
        work: impl AsyncFnOnce(&RealSession) -> Result<A, Error>,
    ) -> Result<A, Error> {
        let ended = Box::pin(async {
            let session = Box::pin(self.ask(session, objection, is_needed))
                .await
                .map_err(|error| match error.exit_code() {
                    ExitCode::Declined => {
                        Error::new(ExitCode::Declined, "declined; nothing was changed")
                    }
                    _ => error,
                })?;
            let work = Box::pin(work(&session));
            if self.login.is_entered() {
                self.login.during(self, &session, work).await
            } else {
                work.await
            }
        })
        .await;
        self.login.revoke(&self.user, self).await;
        ended
    }

    async fn ask(
        &self,
        mut session: RealSession,
        objection: Option<&str>,
        is_needed: impl AsyncFn(&RealSession) -> bool,
    ) -> Result<RealSession, Error> {
        let user = &self.user;
        if session.kubernetes.needs_impersonation
            && session
                .leaving_no_token(Box::pin(is_needed(&session)))
                .await
        {
            ask_to_impersonate(user).await?;
            self.lock.borrow_mut().as_operator = Some(OperatorAccount::Find);
            session = user.unless_stopped(self.open(None)).await?;
        }
        if objection.is_some() {
            session = Box::pin(self.login.ask_for_token(user, self, session, objection)).await?;
        }
        let session = Box::pin(self.login.log_in(user, self, session, is_needed)).await;
        // A key that was pressed twice must not confirm the plan.
        if self.login.source::<()>().is_some() {
            questions::discard_input();
        }
        session
    }
}
