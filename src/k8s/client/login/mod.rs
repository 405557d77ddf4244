//! Keeps the credentials for the API server valid for the whole run.

mod credential;
mod exec_plugin;
mod oidc;
mod oidc_store;
mod source;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use http::HeaderValue;
use jiff::Timestamp;
use tokio::{sync::Mutex, time::Instant};

use self::credential::Credential;
pub(super) use self::source::Source;
use super::{connector::Connector, silence::RenewingPool};

/// The minimum time between logins if the last one failed, or returned a credential that was
/// rejected or already expired. Without this limit, every request would start the login plugin.
const COOLDOWN: Duration = Duration::from_secs(5);

/// Why there are no credentials. The text never contains a secret.
#[derive(Debug, Clone, thiserror::Error)]
#[error("cannot log in to Kubernetes: {0}")]
pub(crate) struct LoginError(String);

impl LoginError {
    /// The error for a login that has not finished within `limit`.
    pub(crate) fn still_running(limit: Duration) -> Self {
        let seconds = limit.as_secs_f64();
        Self(format!(
            "the login plugin or identity provider did not finish within {seconds} s"
        ))
    }
}

/// A credential with the connections that may use it.
pub(super) struct Login {
    credential: Credential,
    pool: Arc<RenewingPool>,
    obtained: Instant,
    /// True for a credential from a plugin or an auth provider that replaced a rejected one, until
    /// the server accepts it. If this credential is also rejected, it is not renewed until
    /// `COOLDOWN` has passed.
    is_doubtful: AtomicBool,
}

impl Login {
    pub(super) const fn authorization(&self) -> Option<&HeaderValue> {
        self.credential.authorization.as_ref()
    }

    pub(super) fn pool(&self) -> Arc<RenewingPool> {
        Arc::clone(&self.pool)
    }

    pub(super) fn mark_accepted(&self) {
        self.is_doubtful.store(false, Ordering::Relaxed);
    }

    pub(super) fn has_credential_of(&self, other: &Self) -> bool {
        self.authorization() == other.authorization()
            && self.credential.has_identity_of(&other.credential)
    }

    fn needs_renewal(&self, is_rejected: bool) -> bool {
        let is_recent = self.obtained.elapsed() < COOLDOWN;
        if is_rejected {
            return !(is_recent && self.is_doubtful.load(Ordering::Relaxed));
        }
        let expires = self.credential.expires;
        !is_recent && expires.is_some_and(|expires| expires <= Timestamp::now())
    }
}

/// The login that all requests share. At most one renewal runs at a time.
pub(super) struct Session(Arc<Mutex<State>>);

struct State {
    source: Source,
    connector: Arc<Connector>,
    current: Option<Arc<Login>>,
    failure: Option<(Instant, LoginError)>,
}

impl Session {
    pub(super) fn new(source: Source, connector: Connector) -> Self {
        Self(Arc::new(Mutex::new(State {
            source,
            connector: Arc::new(connector),
            current: None,
            failure: None,
        })))
    }

    /// Prevents the login plugin from prompting or printing. Call it before the first login: it
    /// does nothing while a login is running.
    pub(super) fn silence(&self) {
        if let Ok(mut state) = self.0.try_lock() {
            state.source.silence();
        }
    }

    /// Returns the current login, after renewing it if it has expired or is the `rejected` login.
    /// `COOLDOWN` limits how often a login is renewed.
    pub(super) async fn login(
        &self,
        rejected: Option<&Arc<Login>>,
    ) -> Result<Arc<Login>, LoginError> {
        let mut state = Arc::clone(&self.0).lock_owned().await;
        if let Some(current) = &state.current
            && !current.needs_renewal(rejected.is_some_and(|it| Arc::ptr_eq(it, current)))
        {
            return Ok(Arc::clone(current));
        }
        if let Some((at, error)) = &state.failure
            && at.elapsed() < COOLDOWN
        {
            return Err(error.clone());
        }
        let after_rejection = rejected.is_some();
        // Renew in a separate task, so that a request with a short deadline cannot cancel a slow
        // login.
        let renewal = tokio::spawn(async move { state.renew(after_rejection).await });
        let renewed = renewal.await;
        renewed.unwrap_or_else(|_| Err(LoginError("the login was cancelled".to_owned())))
    }
}

impl State {
    async fn renew(&mut self, after_rejection: bool) -> Result<Arc<Login>, LoginError> {
        let previous = self.current.clone();
        let previous_credential = previous.as_ref().map(|login| &login.credential);
        let credential = self.source.load(previous_credential, after_rejection).await;
        let credential = credential.map_err(LoginError);
        self.failure = (credential.as_ref().err()).map(|error| (Instant::now(), error.clone()));
        let credential = credential?;
        // Reuse the connections only if the client certificate is unchanged, because the server
        // reads it once per connection.
        let pool = match previous {
            Some(previous) if previous.credential.has_identity_of(&credential) => previous.pool(),
            _ => {
                let connector = Arc::clone(&self.connector);
                let identity = credential.identity.clone();
                Arc::new(RenewingPool::new(move || connector.pool(identity.clone())))
            }
        };
        let login = Arc::new(Login {
            credential,
            pool,
            obtained: Instant::now(),
            is_doubtful: AtomicBool::new(after_rejection && !self.source.is_cheap()),
        });
        self.current = Some(Arc::clone(&login));
        Ok(login)
    }
}
