//! The reads without which nothing begins, made again while the API server is
//! away or busy.

use std::{future::Future, time::Duration};

use crate::ports::{Clock, PortError, of_requests, within};

/// How long what could not be read or evaluated is tried again before the first
/// write: an API server that restarted was away for 17 s.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

/// Between two tries.
pub(crate) const PAUSE: Duration = Duration::from_secs(2);

/// How the first reads are made.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FirstReads {
    /// How long a read may take, with all its requests.
    read: Duration,
    /// How long it is tried again.
    patience: Duration,
    /// How long the login before the reads may take.
    pub(crate) login_timeout: Option<Duration>,
}

impl FirstReads {
    /// One try each: a command that only shows something fails at once, and is
    /// typed again.
    pub(crate) const fn once(request_timeout: Duration) -> Self {
        Self {
            read: of_requests(request_timeout),
            patience: Duration::ZERO,
            login_timeout: None,
        }
    }

    /// For a command that changes the cluster: whoever resumes a run while the
    /// API server restarts, a pipeline above all, wants it resumed.
    pub(crate) const fn patient(request_timeout: Duration) -> Self {
        Self {
            read: of_requests(request_timeout),
            patience: PATIENCE,
            login_timeout: None,
        }
    }

    /// Applies the command's `--timeout` to the login.
    pub(crate) const fn with_login_timeout(mut self, timeout: Option<Duration>) -> Self {
        self.login_timeout = timeout;
        self
    }

    /// Reads, and says so once if that takes more than one try.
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
