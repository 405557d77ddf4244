//! The questions about access: whether to impersonate the operator, and which token to use.

use std::{
    cell::{Cell, RefCell},
    time::Duration,
};

use secrecy::{ExposeSecret as _, SecretString};

use super::{
    temporary_token::{Temporary, is_administrator},
    user::{User, declined},
};
use crate::{
    bao::{TokenSource, Transport},
    commands::{
        connect::session::{AccountJwt, Session},
        platform::strategy_of,
    },
    decide::facts::cluster_ids::leader_for_token,
    engine,
    error::Error,
    input,
    model::{
        check::missing_flag::MissingFlag, cluster::Cluster, fleet::FleetStrategy,
        kubernetes::workload::Pod, rights::Purpose,
    },
    ports::{Clock, Freshness, PortError},
    ui::wording::sentence,
};

/// How often to observe the cluster while waiting for the user or for a leader.
pub(in crate::commands) const POLL: Duration = Duration::from_secs(2);

pub(in crate::commands) type SessionOf<O> = Session<<O as Opener>::Transport, <O as Opener>::Clock>;

/// Connects to a command's cluster again, with the user's answers.
pub(in crate::commands) trait Opener {
    type Transport: Transport;
    type Clock: Clock + Clone + 'static;

    fn clock(&self) -> Self::Clock;

    /// `token` replaces the credential that the flags would select.
    async fn open(
        &self,
        token: Option<TokenSource<AccountJwt<Self::Clock>>>,
    ) -> Result<SessionOf<Self>, Error>;

    /// Selects the policy of a temporary token.
    fn purpose(&self, cluster: &Cluster) -> Purpose {
        upgrade_purpose(cluster)
    }

    /// The server that may receive a token.
    async fn find_leader(&self, session: &SessionOf<Self>) -> Result<Option<Pod>, Error> {
        let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        Ok(leader_for_token(&observed).ok().cloned())
    }
}

pub(super) fn upgrade_purpose(cluster: &Cluster) -> Purpose {
    match strategy_of(cluster) {
        FleetStrategy::Rolling => Purpose::Rolling,
        FleetStrategy::BlueGreen => Purpose::BlueGreen,
    }
}

/// Fails unless the user allows `--as-operator`.
pub(in crate::commands) async fn ask_to_impersonate(user: &User) -> Result<(), Error> {
    let consequence = "The operator's admission policy denies your writes, so baoctl would send \
                       those as the operator's ServiceAccount.";
    user.require(consequence, "Impersonate the operator?").await
}

/// The token that replaces the one which baoctl would find.
#[derive(Default)]
enum Token {
    #[default]
    Found,
    Entered(SecretString),
    Temporary(Temporary),
}

/// The token of one command.
#[derive(Default)]
pub(in crate::commands) struct Login {
    token: RefCell<Token>,
    /// Whether a leader has told whether the token is an administrator's.
    is_classified: Cell<bool>,
    /// Whether the user has chosen to continue with the token that baoctl has found, or without one.
    is_settled: Cell<bool>,
}

impl Login {
    pub(in crate::commands) fn source<J>(&self) -> Option<TokenSource<J>> {
        match &*self.token.borrow() {
            Token::Found => None,
            Token::Entered(token) => Some(TokenSource::Given {
                token: token.clone(),
                source: "the prompt".to_owned(),
            }),
            Token::Temporary(it) => Some(it.source()),
        }
    }

    pub(super) fn is_entered(&self) -> bool {
        matches!(*self.token.borrow(), Token::Entered(_))
    }

    /// Returns a session with a limited token, if the user has or can create one. Before the first
    /// question, `is_needed` says whether the command would use the answer.
    pub(in crate::commands) async fn log_in<O: Opener>(
        &self,
        user: &User,
        opener: &O,
        mut session: SessionOf<O>,
        is_needed: impl AsyncFn(&SessionOf<O>) -> bool,
    ) -> Result<SessionOf<O>, Error> {
        let is_needed = async |session: &SessionOf<O>| {
            let asked = async { Ok(self.is_entered() || Box::pin(is_needed(session)).await) };
            session.leaving_no_token(user.unless_stopped(asked)).await
        };
        loop {
            let has_token = session.nodes.token_source().is_some();
            // Otherwise, the token is waived, or no server would receive one.
            let lacks_token = session.missing_flags == [MissingFlag::TokenFile];
            if self.is_settled.get() || !(has_token || lacks_token) {
                return Ok(session);
            }
            let why = match user.unless_stopped(opener.find_leader(&session)).await? {
                _ if !has_token => None,
                None => return Ok(session),
                Some(leader) => match is_administrator::<O>(&session, &leader).await {
                    Ok(true)
                        if is_needed(&session).await?
                            && self.offer_exchange::<O>(user, &session).await? =>
                    {
                        let token = Box::pin(Temporary::create(opener, session, &leader)).await?;
                        self.token.replace(Token::Temporary(token));
                        self.is_classified.set(true);
                        return user.unless_stopped(opener.open(self.source())).await;
                    }
                    Err(PortError::Forbidden(why) | PortError::Invalid(why)) => Some(why),
                    // The checks report any other failure.
                    answer => {
                        self.is_classified.set(answer.is_ok());
                        return Ok(session);
                    }
                },
            };
            if !is_needed(&session).await? {
                return Ok(session);
            }
            session = Box::pin(self.ask_for_token(user, opener, session, why.as_deref())).await?;
        }
    }

    /// `why` says what is wrong with the present token.
    pub(in crate::commands) async fn ask_for_token<O: Opener>(
        &self,
        user: &User,
        opener: &O,
        session: SessionOf<O>,
        why: Option<&str>,
    ) -> Result<SessionOf<O>, Error> {
        if self.is_settled.get() {
            return Ok(session);
        }
        session.forget_token().await;
        let need = why.map_or_else(
            || "baoctl needs an OpenBao token.".to_owned(),
            |why| format!("{} baoctl needs another token.", sentence(why)),
        );
        user.begin(&format!(
            "{need} With a root or administrator's token, it only creates a limited one, and \
             revokes that at the end. If you have none, press Enter."
        ));
        let cluster = session
            .kubernetes
            .server
            .describe_briefly(&session.cluster.reference);
        let token = user
            .ask(|it| it.secret(format!("Token for {cluster}:")))
            .await?;
        let token = SecretString::from(input::trim_token(token.expose_secret()));
        if token.expose_secret().is_empty() {
            self.is_settled.set(true);
            return Ok(session);
        }
        self.revoke(user, opener).await;
        self.token.replace(Token::Entered(token));
        self.is_classified.set(false);
        user.unless_stopped(opener.open(self.source())).await
    }

    /// The prompt for a token has already announced the exchange.
    async fn offer_exchange<O: Opener>(
        &self,
        user: &User,
        session: &SessionOf<O>,
    ) -> Result<bool, Error> {
        if self.is_entered() {
            return Ok(true);
        }
        user.begin(&format!(
            "The token from {} is an administrator's, so baoctl would use it only to create a \
             limited one, and revoke that at the end.",
            session.nodes.token_source().unwrap_or_default()
        ));
        let is_accepted = user
            .ask(|it| it.confirm("Create a temporary token?".to_owned()))
            .await?;
        if !is_accepted && session.nodes.has_refused_root_token() {
            return Err(declined());
        }
        self.is_settled.set(!is_accepted);
        self.is_classified.set(true);
        Ok(is_accepted)
    }

    /// Runs `work` with the session `run`. If no leader has classified the user's token, `work` gets a
    /// token only once one has, because it can be an administrator's.
    pub(in crate::commands) async fn during<O: Opener, A>(
        &self,
        opener: &O,
        run: &SessionOf<O>,
        work: impl Future<Output = Result<A, Error>>,
    ) -> Result<A, Error> {
        if self.is_classified.get() || run.access.jwt || run.nodes.token_source().is_none() {
            return work.await;
        }
        run.nodes.withhold_token();
        let own = Box::pin(opener.open(self.source())).await?;
        let is_running = Cell::new(true);
        let work = async {
            let ended = work.await;
            is_running.set(false);
            ended
        };
        let login = async {
            match Box::pin(exchange_later(opener, own, &is_running)).await {
                Ok(Some(token)) => {
                    run.nodes.release_token(Some(token.source()));
                    self.token.replace(Token::Temporary(token));
                }
                Ok(None) => run.nodes.release_token(None),
                Err(error) => tracing::warn!("{error}"),
            }
        };
        futures::join!(Box::pin(work), Box::pin(login)).0
    }

    /// Revokes the temporary token, if there is one.
    pub(in crate::commands) async fn revoke(&self, user: &User, opener: &impl Opener) {
        if let Token::Temporary(token) = self.token.take() {
            let session = opener.open(Some(token.source()));
            Box::pin(token.revoke(user, opener, session)).await;
        }
    }
}

/// Waits for a leader. Returns a temporary token if the session's own is an administrator's.
async fn exchange_later<O: Opener>(
    opener: &O,
    own: SessionOf<O>,
    is_running: &Cell<bool>,
) -> Result<Option<Temporary>, Error> {
    while is_running.get() {
        let observed = Box::pin(engine::observe(own.ports(), Freshness::Fresh)).await;
        if let Ok(leader) = leader_for_token(&observed) {
            match is_administrator::<O>(&own, leader).await {
                Ok(true) => return Temporary::create(opener, own, leader).await.map(Some),
                Ok(false) | Err(PortError::Forbidden(_) | PortError::Invalid(_)) => break,
                Err(_) => {}
            }
        }
        own.kubernetes.clock.sleep(POLL).await;
    }
    Ok(None)
}
