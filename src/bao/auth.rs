//! The token: where it comes from, how long it is good, and its end.

use std::{
    cell::{Cell, RefCell},
    path::PathBuf,
    rc::Rc,
    time::Duration,
};

use http::StatusCode;
use secrecy::{ExposeSecret, SecretString};
use serde::Serialize;

use crate::{
    bao::{
        call::{Call, Caller, data, refusal, whole},
        transport::Transport,
        wire::{LoginBody, LookupBody, clean},
    },
    input,
    model::workload::Pod,
    ports::{Clock, PortError},
};

/// A given token is renewed when it has less than this left.
const RENEWAL_MARGIN: Duration = Duration::from_secs(600);
/// The lifetime that such a renewal asks for.
const EXTENSION_S: u64 = 3600;

/// Obtains the JWT a login presents, a fresh one every time it is asked.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Jwt {
    /// A JWT for the login role.
    async fn jwt(&self) -> Result<SecretString, PortError>;

    /// Where it comes from, for people: `TokenRequest for prod-upgrade-...`.
    fn source(&self) -> String;
}

/// Where the token comes from.
pub enum TokenSource<J> {
    /// It was given. It is renewed if possible, and never revoked.
    Given {
        /// The token.
        token: SecretString,
        /// Where it came from, for people: `--token-file`.
        source: String,
    },
    /// Like `Given`, and the file is read again when the token is denied.
    File {
        /// The token that the file held at the start.
        token: SecretString,
        /// The file.
        file: PathBuf,
    },
    /// None is sent, for this reason.
    Withheld(String),
    /// None is used, by the user's own word: what only a token may ask is assumed.
    None,
    /// A login with a JWT, repeated when the token comes to its end. The
    /// tokens are revoked when the work is done.
    Jwt {
        /// The JWT's source.
        jwt: J,
        /// The auth method's mount, `jwt-operator`.
        mount: String,
        /// The role to log in with.
        role: String,
    },
}

/// A token in use. Not `Debug`.
pub(super) struct Session {
    /// The token.
    pub(super) token: SecretString,
    /// Its policies.
    pub(super) policies: Vec<String>,
    /// Seconds it lived when it was obtained; 0 without end.
    pub(super) ttl_s: u64,
    /// Whether it may read the raft configuration, once that is known.
    pub(super) reads_configuration: Cell<Option<bool>>,
    /// The increment for renewals, if the token's own TTL is too short to rely on.
    increment: Option<u64>,
    /// Moments of the monotonic clock; `None` for a token without end.
    lease: Option<Lease>,
}

impl Session {
    /// The request that renews it.
    pub(super) fn renewal(&self) -> Result<Call, PortError> {
        let call = Call::put("auth/token/renew-self");
        match self.increment {
            Some(seconds) => call.with(&serde_json::json!({ "increment": seconds })),
            None => Ok(call),
        }
    }
}

#[derive(Clone, Copy)]
struct Lease {
    renew_at: Duration,
    ends_at: Duration,
}

/// The tokens of one run.
pub(super) struct Tokens<J, C> {
    first: TokenSource<J>,
    /// Replaces `first` if that is refused before it has ever worked.
    pub(super) spare: Option<TokenSource<J>>,
    choice: Cell<Choice>,
    /// The last token that was tried is a root token.
    pub(super) is_root: Cell<bool>,
    clock: C,
    current: RefCell<Option<Rc<Session>>>,
    /// Own tokens that were replaced and are still to be revoked.
    replaced: RefCell<Vec<Rc<Session>>>,
    /// One login at a time: a second would leave a token nobody revokes.
    turn: tokio::sync::Mutex<()>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Choice {
    Open,
    First,
    Spare,
}

#[derive(Serialize)]
struct LoginRequest<'a> {
    role: &'a str,
    jwt: &'a str,
}

impl<J: Jwt, C: Clock> Tokens<J, C> {
    /// No token obtained yet.
    pub(super) fn new(source: TokenSource<J>, clock: C) -> Self {
        Self {
            first: source,
            spare: None,
            choice: Cell::new(Choice::Open),
            is_root: Cell::new(false),
            clock,
            current: RefCell::default(),
            replaced: RefCell::default(),
            turn: tokio::sync::Mutex::default(),
        }
    }

    /// The clock, which the rest of the client shares.
    pub(super) const fn clock(&self) -> &C {
        &self.clock
    }

    fn chosen(&self) -> &TokenSource<J> {
        let spare = self
            .spare
            .as_ref()
            .filter(|_| self.choice.get() == Choice::Spare);
        spare.unwrap_or(&self.first)
    }

    /// Where the token comes from, for people.
    pub(super) fn source(&self) -> Option<String> {
        match self.chosen() {
            TokenSource::Given { source, .. } => Some(source.clone()),
            TokenSource::File { .. } => Some("--token-file".to_owned()),
            TokenSource::Withheld(_) | TokenSource::None => None,
            TokenSource::Jwt { jwt, mount, role } => {
                Some(format!("{}, login at auth/{mount} as {role}", jwt.source()))
            }
        }
    }

    /// Whether the work is done without any.
    pub(super) const fn are_given_up(&self) -> bool {
        matches!(self.first, TokenSource::None)
    }

    pub(super) fn come_from_logins(&self) -> bool {
        matches!(self.chosen(), TokenSource::Jwt { .. })
    }

    /// What the token file holds now. A pipe can be read only once.
    fn reread(&self) -> Option<SecretString> {
        let TokenSource::File { file, .. } = self.chosen() else {
            return None;
        };
        let token = file.is_file().then(|| input::read_token(file).ok())??;
        (!token.expose_secret().is_empty()).then_some(token)
    }

    /// The token to use now; logs in when there is none, or when two thirds of
    /// its lease have passed.
    pub(super) async fn session<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
    ) -> Result<Rc<Session>, PortError> {
        let _turn = self.turn.lock().await;
        let current = self.current.borrow().clone();
        let now = self.clock.monotonic();
        let lease = current.as_ref().and_then(|session| session.lease);
        match current {
            Some(session) if lease.is_none_or(|lease| now < lease.renew_at) => Ok(session),
            current => match (self.begin(caller, pod).await, current) {
                (Ok(session), before) => {
                    let session = Rc::new(session);
                    self.replaced.borrow_mut().extend(before);
                    *self.current.borrow_mut() = Some(Rc::clone(&session));
                    Ok(session)
                }
                // The old one is good for a while yet.
                (Err(_), Some(session)) if lease.is_some_and(|lease| now < lease.ends_at) => {
                    Ok(session)
                }
                (Err(error), _) => Err(error),
            },
        }
    }

    /// Whether a denied token is no longer valid, in which case it is forgotten.
    /// A valid token that was denied lacks a capability, and another login would
    /// not change that.
    pub(super) async fn is_gone<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
        denied: &Rc<Session>,
    ) -> bool {
        let is_replaced = self
            .reread()
            .is_some_and(|it| it.expose_secret() != denied.token.expose_secret());
        let gone = is_replaced || {
            let lookup = Call::read("auth/token/lookup-self").forwarded();
            let answer = caller.send(pod, lookup, Some(&denied.token)).await;
            answer.is_ok_and(|answer| answer.status() == StatusCode::FORBIDDEN)
        };
        if gone {
            let mut current = self.current.borrow_mut();
            if current.as_ref().is_some_and(|now| Rc::ptr_eq(now, denied)) {
                // Where it may not look itself up it has not ended.
                self.replaced.borrow_mut().extend(current.take());
            }
        }
        gone
    }

    /// Revokes what was obtained by login. Failures are logged: the tokens
    /// also end by themselves.
    pub(super) async fn revoke<T: Transport>(&self, caller: &Caller<T>, pod: &Pod) {
        let current = self.current.borrow_mut().take();
        let obtained = self.replaced.take().into_iter().chain(current);
        if !self.come_from_logins() {
            return;
        }
        let now = self.clock.monotonic();
        for session in obtained {
            // An entry on an idle cluster may have renewed it until it was replaced.
            let renewed = Duration::from_secs(session.ttl_s);
            if session
                .lease
                .is_some_and(|lease| lease.ends_at + renewed <= now)
            {
                continue;
            }
            let answer = match Call::post("auth/token/revoke-self", None::<&()>) {
                Ok(call) => caller.send(pod, call, Some(&session.token)).await,
                Err(error) => Err(error),
            };
            match answer {
                Ok(answer) if answer.status().is_success() => {}
                Ok(answer) => {
                    let error = refusal(answer.status(), answer.body());
                    tracing::debug!("could not revoke the token: {error}");
                }
                Err(error) => tracing::debug!("could not revoke the token: {error}"),
            }
        }
    }

    async fn begin<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
    ) -> Result<Session, PortError> {
        let is_open = self.choice.get() == Choice::Open;
        match self.obtain(caller, pod).await {
            Ok(session) if is_open => {
                self.choice.set(Choice::First);
                Ok(session)
            }
            Err(refused @ (PortError::Forbidden(_) | PortError::Invalid(_)))
                if is_open && self.spare.is_some() =>
            {
                self.choice.set(Choice::Spare);
                let source = self.source().unwrap_or_default();
                match self.obtain(caller, pod).await {
                    Ok(session) => {
                        tracing::warn!(
                            "the login failed ({refused}); using the token from {source}"
                        );
                        Ok(session)
                    }
                    // The login may work on the next attempt, and its error is the one to fix.
                    Err(error) => {
                        tracing::info!("the token from {source} does not work either: {error}");
                        self.choice.set(Choice::Open);
                        self.is_root.set(false);
                        Err(refused)
                    }
                }
            }
            result => result,
        }
    }

    async fn obtain<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
    ) -> Result<Session, PortError> {
        self.is_root.set(false);
        let session = match self.chosen() {
            TokenSource::Given { token, .. } | TokenSource::File { token, .. } => {
                let token = self.reread().unwrap_or_else(|| token.clone());
                self.look_up(caller, pod, token).await.map_err(|error| match error {
                    PortError::Forbidden(_) => PortError::Forbidden(format!(
                        "the token ({}) is invalid, has expired, or lacks permission to look itself up",
                        self.source().unwrap_or_default()
                    )),
                    error => error,
                })?
            }
            TokenSource::Withheld(why) => return Err(PortError::Forbidden(why.clone())),
            TokenSource::None => {
                return Err(PortError::Forbidden("no token is used (--no-token)".into()));
            }
            TokenSource::Jwt { jwt, mount, role } => {
                self.log_in(caller, pod, &jwt.jwt().await?, mount, role)
                    .await?
            }
        };
        if session.policies.iter().any(|policy| policy == "root") {
            self.is_root.set(true);
            return Err(PortError::Forbidden(
                "baoctl does not accept a root token; use a token with the upgrade policy"
                    .to_owned(),
            ));
        }
        Ok(session)
    }

    async fn log_in<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
        jwt: &SecretString,
        mount: &str,
        role: &str,
    ) -> Result<Session, PortError> {
        let asked_at = self.clock.monotonic();
        let body = LoginRequest {
            role,
            jwt: jwt.expose_secret(),
        };
        let path = format!("auth/{}/login", mount.trim_matches('/'));
        let answer = caller
            .send(pod, Call::post(&path, Some(&body))?, None)
            .await?;
        let auth = whole::<LoginBody>(&answer)?
            .auth
            .filter(|auth| !auth.client_token.is_empty())
            .ok_or_else(|| {
                PortError::Forbidden(
                    "the login returned no token; check whether it requires multi-factor \
                     authentication"
                        .into(),
                )
            })?;
        let ttl = Duration::from_secs(auth.lease_duration);
        Ok(Session {
            token: SecretString::from(auth.client_token),
            policies: cleaned(&auth.policies),
            ttl_s: auth.lease_duration,
            reads_configuration: Cell::default(),
            increment: None,
            lease: (!ttl.is_zero()).then(|| Lease {
                renew_at: asked_at.saturating_add(ttl / 3 * 2),
                ends_at: asked_at.saturating_add(ttl),
            }),
        })
    }

    /// Looks a given token up, and renews it if it is about to expire.
    async fn look_up<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
        token: SecretString,
    ) -> Result<Session, PortError> {
        let asked_at = self.clock.monotonic();
        let lookup = Call::read("auth/token/lookup-self").forwarded();
        let found: LookupBody = data(&caller.send(pod, lookup, Some(&token)).await?)?;
        let is_short = |seconds: u64| (1..=RENEWAL_MARGIN.as_secs()).contains(&seconds);
        let mut session = Session {
            token,
            policies: cleaned(&found.policies),
            ttl_s: found.ttl,
            reads_configuration: Cell::default(),
            // A renewal without an increment resets the TTL to the original one.
            increment: is_short(found.creation_ttl).then_some(EXTENSION_S),
            lease: None,
        };
        if is_short(found.ttl) && found.renewable && !found.policies.iter().any(|it| it == "root") {
            let answer = caller
                .send(pod, session.renewal()?.forwarded(), Some(&session.token))
                .await?;
            // If it is refused, the token keeps the time that it has.
            if let Some(auth) = whole::<LoginBody>(&answer).ok().and_then(|it| it.auth) {
                session.ttl_s = auth.lease_duration.max(1);
            }
        }
        let ttl = Duration::from_secs(session.ttl_s);
        session.lease = (!ttl.is_zero()).then(|| Lease {
            renew_at: asked_at.saturating_add(ttl.saturating_sub(RENEWAL_MARGIN).max(ttl / 2)),
            ends_at: asked_at.saturating_add(ttl),
        });
        Ok(session)
    }
}

fn cleaned(texts: &[String]) -> Vec<String> {
    texts.iter().map(|text| clean(text)).collect()
}
