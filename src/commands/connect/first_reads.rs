//! Retries a command's initial reads while the API server is unavailable or overloaded.

use std::{future::Future, time::Duration};

use crate::ports::{Clock, PortError, of_requests, within};

/// How long a command keeps retrying before its first write. This applies to failed reads and to
/// preflight checks that could not be evaluated. It is long enough for an API server restart, which
/// was measured at 17 s.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

/// The delay before a failed request or preflight evaluation is retried.
pub(crate) const PAUSE: Duration = crate::k8s::MAX_SHARED_AGE;

/// The timeouts and retry policy of the initial reads.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FirstReads {
    /// How long a read may take, with all its requests.
    read: Duration,
    /// How long a failed read is retried.
    patience: Duration,
    /// How long the Kubernetes login before the reads may take. `None` means no limit.
    pub(crate) login_timeout: Option<Duration>,
    pub(crate) sharing: Sharing,
}

/// Whether a command's steps share the responses to their reads, and which reads it sends at once.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sharing {
    /// For a command that polls without writing.
    Off,
    /// None is sent ahead, because the Role of `pause` must be enough.
    Responses,
    /// The reads of an observation.
    Observation,
    /// Also those of an examination.
    Examination,
}

impl FirstReads {
    pub(crate) const fn with_sharing(mut self, sharing: Sharing) -> Self {
        self.sharing = sharing;
        self
    }

    /// Does not retry. A read-only command fails immediately, and the user can run it again.
    pub(crate) const fn once(request_timeout: Duration) -> Self {
        Self {
            read: of_requests(request_timeout),
            patience: Duration::ZERO,
            login_timeout: None,
            sharing: Sharing::Off,
        }
    }

    /// Retries for `PATIENCE`. A command such as `resume`, especially in a pipeline, should succeed
    /// even while the API server restarts.
    pub(crate) const fn patient(request_timeout: Duration) -> Self {
        Self {
            read: of_requests(request_timeout),
            patience: PATIENCE,
            login_timeout: None,
            sharing: Sharing::Off,
        }
    }

    /// Applies the command's `--timeout` to the login.
    pub(crate) const fn with_login_timeout(mut self, timeout: Option<Duration>) -> Self {
        self.login_timeout = timeout;
        self
    }

    /// Runs `call`, retrying temporary errors. Logs one warning at the first retry.
    pub(crate) async fn read<T, C, F>(self, clock: &C, call: impl Fn() -> F) -> Result<T, PortError>
    where
        C: Clock,
        F: Future<Output = Result<T, PortError>>,
    {
        let began = clock.monotonic();
        let mut told = false;
        loop {
            let error = match within(clock, self.read, call()).await {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            let waited = clock.monotonic().saturating_sub(began);
            if !error.may_pass(told) || waited + PAUSE > self.patience {
                return Err(error);
            }
            if !told {
                tracing::warn!(
                    "the API server is unavailable ({error}); retrying for {} s",
                    self.patience.as_secs()
                );
                told = true;
            }
            clock.sleep(PAUSE).await;
        }
    }
}
