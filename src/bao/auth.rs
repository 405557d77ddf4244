//! Obtains, renews and revokes OpenBao tokens.

use std::{
    cell::{Cell, OnceCell, RefCell},
    path::PathBuf,
    rc::Rc,
    time::Duration,
};

use http::StatusCode;
use secrecy::{ExposeSecret, SecretString};

use crate::{
    bao::{
        call::{Call, Caller, MOUNTS, data, refusal, whole},
        login::{NoToken, log_in_or_fall_back},
        transport::Transport,
        wire::{LoginBody, LookupBody, clean},
    },
    input,
    model::{
        kubernetes::workload::Pod, rights::login::OPERATORS_ROLE,
        server::login_failure::LoginFailure,
    },
    ports::{Clock, PortError},
};

/// A user-supplied token is renewed only once it has at most this much time left.
const RENEWAL_MARGIN: Duration = Duration::from_secs(600);
/// The TTL, in seconds, to request when renewing a user-supplied token whose original TTL is short.
const EXTENSION_S: u64 = 3600;
/// The delay before the next login, if a request was denied again with a newly obtained token.
const BETWEEN_LOGINS: Duration = Duration::from_secs(60);

/// Provides a fresh JWT for each login.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Jwt {
    /// A JWT for the login role.
    async fn jwt(&self) -> Result<SecretString, PortError>;

    /// Describes the JWT's source for messages, such as `TokenRequest for prod-upgrade-...`.
    fn source(&self) -> String;
}

/// Where the token comes from.
pub enum TokenSource<J> {
    /// The user supplied the token. It is renewed if possible, and never revoked.
    Given {
        /// The token.
        token: SecretString,
        /// The token's source for messages, such as `--token-file`.
        source: String,
    },
    /// The user supplied the token in a file. It is treated like `Given`, but the file is read
    /// again when the token is denied or due for renewal.
    File {
        /// The token that the file held at the start.
        token: SecretString,
        /// The file.
        file: PathBuf,
    },
    /// No token is sent. The string gives the reason.
    Withheld(String),
    /// The user passed `--no-token`. The Raft configuration cannot be read, so the members are
    /// assumed from the pods.
    None,
    /// baoctl logs in with a JWT, and logs in again before the token expires. It revokes the tokens
    /// when it finishes, if their policy allows that.
    Jwt {
        /// The JWT's source.
        jwt: J,
        /// The auth method's mount path, such as `jwt-operator`.
        mount: String,
        /// The role to log in with.
        role: String,
    },
}

/// A token in use. Does not implement `Debug`, to keep the token out of logs.
pub(super) struct Session {
    pub(super) token: SecretString,
    /// The token's policies. Empty if the user supplied a token that lacks permission for
    /// `lookup-self`.
    pub(super) policies: Vec<String>,
    /// The token's TTL in seconds when it was obtained. 0 if the token does not expire, or lacks
    /// permission for `lookup-self`.
    pub(super) ttl_s: u64,
    /// The requests that a given token could still make when it was looked up, if it has a limit.
    pub(super) uses_left: Option<u64>,
    /// Whether the token may read the Raft configuration. `None` until that is known.
    pub(super) reads_configuration: Cell<Option<bool>>,
    /// The request to use for committing a no-op Raft entry. If OpenBao refuses that request for
    /// this token, the field advances to the next `EntryMethod`.
    pub(super) entry_method: Cell<EntryMethod>,
    /// Until this time, a denial does not cause another login.
    kept_until: Cell<Duration>,
    /// The TTL in seconds to request on renewal. Set only if the token's original TTL is short.
    increment: Option<u64>,
    /// When to renew the token and when it expires, on the monotonic clock. `None` if it does not
    /// expire.
    lease: Option<Lease>,
}

/// A login token that could not be revoked. Does not implement `Debug`, to keep the token out of
/// logs.
pub(crate) struct UnrevokedToken(Rc<Session>);

/// Requests that commit a Raft entry and change no data, cheapest first
/// (`docs/facts/openbao.md` O22).
#[derive(Clone, Copy, Default)]
pub(super) enum EntryMethod {
    #[default]
    Renewal,
    /// Wraps an empty value for one second.
    Wrap,
    /// Reads the autopilot state as a response that is wrapped for one second. This needs only the
    /// permission to read that state. A login is not used instead, because it would create a token
    /// that baoctl may be unable to revoke.
    WrappedRead,
}

impl EntryMethod {
    pub(super) const fn next(self) -> Option<Self> {
        match self {
            Self::Renewal => Some(Self::Wrap),
            Self::Wrap => Some(Self::WrappedRead),
            Self::WrappedRead => None,
        }
    }
}

impl Session {
    fn new(token: SecretString, policies: &[String], ttl_s: u64) -> Self {
        Self {
            token,
            policies: policies.iter().map(|policy| clean(policy)).collect(),
            ttl_s,
            uses_left: None,
            reads_configuration: Cell::default(),
            entry_method: Cell::default(),
            kept_until: Cell::default(),
            increment: None,
            lease: None,
        }
    }

    pub(super) fn has_policy(&self, name: &str) -> bool {
        self.policies.iter().any(|policy| policy == name)
    }

    /// Builds the request that renews the token.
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
    /// A fallback source. It is used only if OpenBao refuses `first` before `first` has provided
    /// any token.
    pub(super) spare: Option<TokenSource<J>>,
    /// Whether no token may be used yet, because another one may replace it.
    pub(super) is_withheld: Cell<bool>,
    /// Takes the place of both sources.
    pub(super) replacement: OnceCell<TokenSource<J>>,
    choice: Cell<Choice>,
    /// Whether the user has been told that the spare token is being tried.
    is_spare_reported: Cell<bool>,
    /// Whether the last login fell back to the role of an earlier operator.
    uses_operators_role: Cell<bool>,
    /// Whether the last token that was tried is a root token.
    pub(super) is_root: Cell<bool>,
    /// Whether the user has allowed a root token.
    pub(super) allows_root: Cell<bool>,
    /// Why the last attempt gave no token, or why the spare token is in use.
    pub(super) failure: RefCell<Option<LoginFailure>>,
    clock: C,
    current: RefCell<Option<Rc<Session>>>,
    /// Tokens that were replaced and have not been revoked yet.
    replaced: RefCell<Vec<Rc<Session>>>,
    /// Serializes logins. Two concurrent logins would create two tokens, and one of them would
    /// never be revoked.
    turn: tokio::sync::Mutex<()>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Choice {
    Open,
    First,
    Spare,
}

impl<J: Jwt, C: Clock> Tokens<J, C> {
    pub(super) fn new(source: TokenSource<J>, clock: C) -> Self {
        Self {
            first: source,
            spare: None,
            is_withheld: Cell::new(false),
            replacement: OnceCell::new(),
            choice: Cell::new(Choice::Open),
            is_spare_reported: Cell::new(false),
            is_root: Cell::new(false),
            uses_operators_role: Cell::new(false),
            allows_root: Cell::new(false),
            failure: RefCell::default(),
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

    pub(super) fn chosen(&self) -> &TokenSource<J> {
        let spare = if self.choice.get() == Choice::Spare {
            self.spare.as_ref()
        } else {
            None
        };
        self.replacement.get().or(spare).unwrap_or(&self.first)
    }

    /// Describes the token's source for messages.
    pub(super) fn source(&self) -> Option<String> {
        match self.chosen() {
            TokenSource::Given { source, .. } => Some(source.clone()),
            TokenSource::File { .. } => Some("--token-file".to_owned()),
            TokenSource::Withheld(_) | TokenSource::None => None,
            TokenSource::Jwt { jwt, mount, role } => {
                let role = if self.uses_operators_role.get() {
                    OPERATORS_ROLE
                } else {
                    role
                };
                Some(format!("{}, login at auth/{mount} as {role}", jwt.source()))
            }
        }
    }

    /// Returns true if the user passed `--no-token`.
    pub(super) const fn are_given_up(&self) -> bool {
        matches!(self.first, TokenSource::None)
    }

    pub(super) fn come_from_logins(&self) -> bool {
        matches!(self.chosen(), TokenSource::Jwt { .. })
    }

    /// Reads the token file again. Skips anything but a regular file, because a pipe can be read
    /// only once.
    fn reread(&self) -> Option<SecretString> {
        let TokenSource::File { file, .. } = self.chosen() else {
            return None;
        };
        let token = file.is_file().then(|| input::read_token(file).ok())??;
        (!token.expose_secret().is_empty()).then_some(token)
    }

    /// Returns the token to use now. If there is none or it is due for renewal, obtains one first.
    /// A token from a login is due after two thirds of its TTL.
    pub(super) async fn session<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
    ) -> Result<Rc<Session>, PortError> {
        if self.is_withheld.get() {
            return Err(PortError::no_answer("the token has not been checked yet"));
        }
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
                // The refresh failed, but the current token has not expired yet.
                (Err(_), Some(session)) if lease.is_some_and(|lease| now < lease.ends_at) => {
                    Ok(session)
                }
                (Err(error), _) => Err(error),
            },
        }
    }

    /// Checks whether a token that was just denied must be replaced. If the token is no longer
    /// valid, or the token file now holds a different token, forgets it and returns true.
    ///
    /// Returns false for a valid token: it lacks a capability, and a new login would not help.
    pub(super) async fn is_gone<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
        denied: &Rc<Session>,
    ) -> bool {
        let is_replaced = self
            .reread()
            .is_some_and(|it| it.expose_secret() != denied.token.expose_secret());
        let gone = is_replaced
            || (self.clock.monotonic() >= denied.kept_until.get()
                && is_valid(caller, pod, &denied.token).await == Ok(false));
        if gone {
            let mut current = self.current.borrow_mut();
            current.take_if(|current| Rc::ptr_eq(current, denied));
        }
        gone
    }

    /// Prevents another login for `BETWEEN_LOGINS`. Call this if a request is denied again with a
    /// new token. Without the delay, a role that issues unusable tokens (for example, tokens bound
    /// to another address) would cause one login per request.
    pub(super) fn keep(&self, session: &Session) {
        let until = self.clock.monotonic().saturating_add(BETWEEN_LOGINS);
        session.kept_until.set(until);
    }

    /// Revokes the tokens that baoctl obtained by logging in. Failures are only logged, because the
    /// tokens also expire. If the current token may not revoke itself, it stays in use, so that
    /// later work needs no login.
    pub(super) async fn revoke<T: Transport>(&self, caller: &Caller<T>, pod: &Pod) {
        let current = self.current.borrow_mut().take();
        let replaced = self.replaced.take();
        if !self.come_from_logins() {
            return;
        }
        let now = self.clock.monotonic();
        for session in replaced.iter().chain(&current) {
            // `commit_entry` may have renewed the token without updating `ends_at`. So skip the
            // token as expired only after one more TTL has passed.
            let renewed = Duration::from_secs(session.ttl_s);
            if session
                .lease
                .is_some_and(|lease| lease.ends_at + renewed <= now)
            {
                continue;
            }
            if let Err(error) = revoke_self(caller, pod, &session.token).await {
                tracing::debug!("could not revoke the token: {error}");
                let is_current = current.as_ref().is_some_and(|it| Rc::ptr_eq(it, session));
                if is_current && matches!(error, PortError::Forbidden(_)) {
                    self.current.replace(Some(Rc::clone(session)));
                }
            }
        }
    }

    /// Takes the token that `revoke` could not revoke, if any.
    pub(super) fn take_unrevoked(&self) -> Option<UnrevokedToken> {
        self.current.take().map(UnrevokedToken)
    }

    /// Adopts another client's token, and logs in only once OpenBao stops accepting that token. The
    /// expiry time is not copied, because each client has its own monotonic clock. Does nothing if
    /// the user supplied a token.
    pub(super) fn reuse(&self, UnrevokedToken(other): UnrevokedToken) {
        if self.come_from_logins() {
            let session = Session::new(other.token.clone(), &other.policies, other.ttl_s);
            self.current.replace(Some(Rc::new(session)));
        }
    }

    async fn begin<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
    ) -> Result<Session, PortError> {
        let choice = self.choice.get();
        let NoToken { error, failure } = match self.obtain(caller, pod).await {
            Ok(session) => {
                if choice != Choice::Spare {
                    self.choice.set(Choice::First);
                    self.failure.take();
                }
                return Ok(session);
            }
            Err(no_token) => no_token,
        };
        self.failure.replace(failure.map(|failure| *failure));
        let is_refused = matches!(error, PortError::Forbidden(_) | PortError::Invalid(_));
        if !is_refused || choice != Choice::Open || self.spare.is_none() {
            return Err(error);
        }
        self.choice.set(Choice::Spare);
        let source = self.source().unwrap_or_default();
        if !self.is_spare_reported.replace(true) {
            if let TokenSource::Withheld(why) = self.chosen() {
                tracing::warn!("the login failed, and {why}");
            } else {
                tracing::warn!("the login failed ({error}); trying the token from {source}");
            }
        }
        match self.obtain(caller, pod).await {
            Ok(session) => {
                tracing::warn!("using the token from {source} instead of the login");
                Ok(session)
            }
            // Return the login's error, which is the one to fix, and try the login again next time.
            Err(NoToken { error: spare, .. }) => {
                tracing::info!("the spare token does not work either: {spare}");
                self.choice.set(Choice::Open);
                self.is_root.set(false);
                Err(error)
            }
        }
    }

    async fn obtain<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
    ) -> Result<Session, NoToken> {
        self.is_root.set(false);
        let refuse = |why: &str| Err(PortError::Forbidden(why.to_owned()).into());
        let session = match self.chosen() {
            TokenSource::Given { token, .. } | TokenSource::File { token, .. } => {
                let token = self.reread().unwrap_or_else(|| token.clone());
                self.look_up(caller, pod, token).await?
            }
            TokenSource::Withheld(why) => return refuse(why),
            TokenSource::None => return refuse("no token is used (--no-token)"),
            TokenSource::Jwt { jwt, mount, role } => {
                let asked_at = self.clock.monotonic();
                let (auth, is_former) =
                    Box::pin(log_in_or_fall_back(caller, pod, jwt, mount, role)).await?;
                self.uses_operators_role.set(is_former);
                let ttl = Duration::from_secs(auth.lease_duration);
                let token = SecretString::from(auth.client_token);
                Session {
                    lease: (!ttl.is_zero()).then(|| Lease {
                        renew_at: asked_at.saturating_add(ttl / 3 * 2),
                        ends_at: asked_at.saturating_add(ttl),
                    }),
                    ..Session::new(token, &auth.policies, auth.lease_duration)
                }
            }
        };
        if session.has_policy("root") && !self.allows_root.get() {
            self.is_root.set(true);
            return refuse(
                "baoctl does not accept a root token; use a token with the policy from `baoctl \
                 rbac`",
            );
        }
        Ok(session)
    }

    /// Looks up a user-supplied token, and renews it if it is renewable and about to expire.
    async fn look_up<T: Transport>(
        &self,
        caller: &Caller<T>,
        pod: &Pod,
        token: SecretString,
    ) -> Result<Session, NoToken> {
        let asked_at = self.clock.monotonic();
        let lookup = Call::read("auth/token/lookup-self").forwarded();
        let answer = caller.send(pod, lookup, Some(&token)).await?;
        if answer.status() == StatusCode::FORBIDDEN {
            // Accept a valid token that lacks permission for `lookup-self`. It cannot be a root
            // token, because a root token has every permission.
            if is_valid(caller, pod, &token).await? {
                return Ok(Session::new(token, &[], 0));
            }
            let source = self.source().unwrap_or_default();
            let failure = LoginFailure::InvalidToken { source };
            return Err(NoToken::because(failure, PortError::Forbidden));
        }
        let found: LookupBody = data(&answer)?;
        let is_short = |seconds: u64| (1..=RENEWAL_MARGIN.as_secs()).contains(&seconds);
        let mut session = Session {
            // Request a longer TTL if the original one is short, because a renewal without an
            // increment only resets the TTL to the original.
            increment: is_short(found.creation_ttl).then_some(EXTENSION_S),
            uses_left: (found.num_uses != 0).then(|| found.num_uses.try_into().unwrap_or(0)),
            ..Session::new(token, &found.policies, found.ttl)
        };
        if is_short(found.ttl) && found.renewable && !session.has_policy("root") {
            let answer = caller
                .send(pod, session.renewal()?.forwarded(), Some(&session.token))
                .await?;
            // If the renewal is refused, the token keeps its remaining TTL.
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

/// Returns true if OpenBao accepts the token as valid. Unlike `lookup-self`, this check needs no
/// permission (`docs/facts/openbao.md` O22).
async fn is_valid<T: Transport>(
    caller: &Caller<T>,
    pod: &Pod,
    token: &SecretString,
) -> Result<bool, PortError> {
    // Reject an empty token here: OpenBao would treat the request as one without a token, which
    // succeeds on this path.
    if token.expose_secret().is_empty() {
        return Ok(false);
    }
    let call = Call::read(MOUNTS).forwarded();
    let answer = caller.send(pod, call, Some(token)).await?;
    match answer.status() {
        StatusCode::OK => Ok(true),
        StatusCode::FORBIDDEN => Ok(false),
        status => Err(refusal(status, answer.body())),
    }
}

async fn revoke_self<T: Transport>(
    caller: &Caller<T>,
    pod: &Pod,
    token: &SecretString,
) -> Result<(), PortError> {
    let call = Call::post("auth/token/revoke-self", None::<&()>)?;
    let answer = caller.send(pod, call, Some(token)).await?;
    if answer.status().is_success() {
        return Ok(());
    }
    Err(refusal(answer.status(), answer.body()))
}
