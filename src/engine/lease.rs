//! Acquires, renews and releases the Kubernetes Lease that allows only one run at a time to write
//! to a cluster (invariant S1).

use std::{
    cell::{Cell, RefCell},
    time::Duration,
};

use tokio::sync::Notify;

use crate::{
    event::EventKind,
    model::run::halt::{Halt, HaltReason},
    ports::{Clock, Lease, Leases, PortError, WriteMode, within},
};

use super::{
    emit::Events,
    lease_state::{DURATION, Fence, LeaseState},
};

/// How long to retry acquiring the Lease while the API server is busy or unavailable.
const PATIENCE: Duration = Duration::from_secs(60);

/// The timeout for one request. A timeout closes the connection, so the next request needs three round
/// trips, and must have time for them on a slow link.
const REQUEST: Duration = Duration::from_secs(4);

/// How many times to try releasing the Lease.
const RELEASES: u32 = 3;

/// If another holder's Lease has a longer duration than this, baoctl fails instead of waiting for
/// it to expire.
const LONGEST: Duration = Duration::from_secs(120);

/// The interval between renewals.
const RENEW: Duration = Duration::from_secs(5);

/// This process's hold on the Lease. The holder name ends in a suffix unique to the process, so two
/// processes that resume the same run are distinct holders.
#[derive(Debug)]
pub(super) struct Ownership {
    holder: String,
    state: RefCell<LeaseState>,
    /// How many writes were sent whose outcome is not known yet.
    writing: Cell<u32>,
    /// Notified when the Lease is lost.
    lost: Notify,
}

impl Ownership {
    /// Acquires the Lease. If another process holds it, watches the Lease: a renewal makes this
    /// call fail, and a holder that does not renew for the Lease's whole duration is considered
    /// dead. That time is measured locally, so the clocks of different machines are never compared.
    pub(super) async fn acquire<L: Leases, C: Clock>(
        kube: &L,
        clock: &C,
        events: &Events,
        holder: String,
    ) -> Result<Self, Halt> {
        let mut watched: Option<(Lease, Duration)> = None;
        let mut unread = None;
        let mut unwritten = None;
        loop {
            let sent = clock.monotonic();
            let current = match kube.lease().await {
                Ok(current) => current,
                Err(error) if error.may_pass(unread.is_some()) && is_young(&mut unread, sent) => {
                    clock.sleep(Duration::from_secs(1)).await;
                    continue;
                }
                Err(error) => {
                    return Err(Halt::new(
                        HaltReason::LeaseUnavailable,
                        format!("cannot read the Lease: {error}"),
                    ));
                }
            };
            unread = None;
            let free = match &current {
                None => true,
                Some(lease) => match &lease.holder {
                    None => true,
                    // An earlier write succeeded, but its response was lost.
                    Some(other) if *other == holder => true,
                    // baoctl never sets such a long duration, so fail instead of waiting for it to
                    // expire.
                    Some(other) if lease.duration > LONGEST => {
                        return Err(Halt::new(
                            HaltReason::LeaseLost,
                            format!(
                                "{other} holds the Lease with a duration of {} s, which is longer \
                                 than baoctl ever sets",
                                lease.duration.as_secs()
                            ),
                        ));
                    }
                    Some(other) => match &watched {
                        Some((seen, _)) if seen.resource_version != lease.resource_version => {
                            return Err(Self::taken(other));
                        }
                        Some((_, since)) => {
                            sent.saturating_sub(*since) > lease.duration.max(DURATION)
                        }
                        None => {
                            // The checks have read the Lease too. If it is unchanged, their time counts.
                            let since = kube.first_seen(lease).map_or(sent, |it| it.min(sent));
                            let limit = lease.duration.max(DURATION);
                            let has_expired = sent.saturating_sub(since) > limit;
                            if !has_expired {
                                let message = format!(
                                    "the Lease was last held by {other}; waiting up to {} s to \
                                     check whether that run is still active",
                                    limit.as_secs()
                                );
                                let warning = EventKind::Warning {
                                    message,
                                    is_temporary: true,
                                };
                                events.emit(clock.wall(), warning).await;
                            }
                            watched = Some((lease.clone(), since));
                            has_expired
                        }
                    },
                },
            };
            if !free {
                clock.sleep(Duration::from_millis(500)).await;
                continue;
            }
            let write = kube.write_lease(
                current.as_ref(),
                Some(&holder),
                DURATION,
                clock.wall(),
                WriteMode::Real,
            );
            match write.await {
                Ok(lease) => {
                    events.emit(clock.wall(), EventKind::LeaseAcquired).await;
                    return Ok(Self {
                        holder,
                        state: RefCell::new(LeaseState::taken(lease, sent)),
                        writing: Cell::new(0),
                        lost: Notify::new(),
                    });
                }
                // Another process wrote first, or the API server was briefly unavailable. Read the
                // Lease again.
                Err(error)
                    if error.may_pass(unwritten.is_some()) && is_young(&mut unwritten, sent) =>
                {
                    clock.sleep(Duration::from_millis(500)).await;
                }
                Err(error) => {
                    return Err(Halt::new(
                        HaltReason::LeaseUnavailable,
                        format!("cannot write the Lease: {error}"),
                    ));
                }
            }
        }
    }

    fn taken(holder: &str) -> Halt {
        Halt::new(
            HaltReason::LeaseLost,
            format!("another run is in progress: {holder}"),
        )
    }

    /// Why no write may begin now; `None` if one may. A write can be slow, so more than half of the
    /// Lease's duration must remain.
    pub(super) fn fenced<C: Clock>(&self, clock: &C) -> Option<Fence> {
        self.state.borrow().fenced(clock.monotonic())
    }

    /// Whether the Lease is lost, or could expire before a request sent now arrives.
    pub(super) fn may_be_anothers<C: Clock>(&self, clock: &C) -> bool {
        self.state.borrow().may_be_anothers(clock.monotonic())
    }

    /// Whether the Lease expired so long ago that an action in progress must be abandoned.
    pub(super) fn is_long_over<C: Clock>(&self, clock: &C) -> bool {
        self.state.borrow().is_long_over(clock.monotonic())
    }

    /// Renews the Lease periodically until it is lost. The future never completes, even after the
    /// loss.
    pub(super) async fn keep<L: Leases, C: Clock>(&self, kube: &L, clock: &C) {
        loop {
            let pause = if self.fenced(clock).is_some() {
                Duration::from_secs(1)
            } else {
                RENEW
            };
            clock.sleep(pause).await;
            if self.state.borrow().lost.is_some() {
                return std::future::pending().await;
            }
            // Retry at once if the renewal conflicted with an earlier write of this process.
            if self.renew(kube, clock).await {
                self.renew(kube, clock).await;
            }
        }
    }

    /// Renews the Lease. Returns true if the write conflicted but this process still holds it.
    async fn renew<L: Leases, C: Clock>(&self, kube: &L, clock: &C) -> bool {
        let current = self.state.borrow().lease.clone();
        let sent = clock.monotonic();
        let write = kube.write_lease(
            Some(&current),
            Some(&self.holder),
            DURATION,
            clock.wall(),
            WriteMode::Real,
        );
        match within(clock, REQUEST, write).await {
            Ok(lease) => {
                self.state.replace(LeaseState::taken(lease, sent));
            }
            Err(PortError::Conflict { .. } | PortError::NotFound(_)) => {
                // Either another run took the Lease, or an earlier renewal succeeded and its
                // response was lost. Read the Lease to find out which.
                match within(clock, REQUEST, kube.lease()).await {
                    Ok(Some(lease)) if lease.holder.as_deref() == Some(self.holder.as_str()) => {
                        let mut state = self.state.borrow_mut();
                        state.lease = lease;
                        "the renewal failed with a conflict".clone_into(&mut state.why);
                        state.failed(sent);
                        return true;
                    }
                    Ok(Some(lease)) => {
                        self.lose(
                            lease
                                .holder
                                .unwrap_or_else(|| "it has no holder".to_owned()),
                        );
                    }
                    Ok(None) => {
                        self.lose("the Lease was deleted".to_owned());
                    }
                    Err(error) => {
                        tracing::debug!(%error, "could not read the Lease");
                        let mut state = self.state.borrow_mut();
                        state.why = error.to_string();
                        state.failed(sent);
                    }
                }
            }
            Err(error) => {
                tracing::debug!(%error, "could not renew the Lease");
                let mut state = self.state.borrow_mut();
                state.why = error.to_string();
                state.failed(sent);
            }
        }
        false
    }

    fn lose(&self, to: String) {
        self.state.borrow_mut().lost = Some(to);
        self.lost.notify_waiters();
    }

    /// Resolves once the Lease is known to be lost.
    pub(super) async fn loss(&self) {
        let told = self.lost.notified();
        if self.state.borrow().lost.is_none() {
            told.await;
        }
    }

    /// Marks a write as in flight while it runs. If it is cancelled, the mark remains, because the
    /// write may still arrive.
    pub(super) async fn while_writing<T>(&self, write: impl Future<Output = T>) -> T {
        self.writing.update(|it| it + 1);
        let result = write.await;
        self.writing.update(|it| it - 1);
        result
    }

    /// Releases the Lease, if this process still holds it and no write is in flight. On failure,
    /// the next run only has to wait for it to expire.
    pub(super) async fn release<L: Leases, C: Clock>(&self, kube: &L, clock: &C) {
        for _ in 0..RELEASES {
            let current = self.state.borrow().lease.clone();
            if self.state.borrow().lost.is_some() || self.writing.get() > 0 {
                return;
            }
            let write = kube.write_lease(
                Some(&current),
                None,
                DURATION,
                clock.wall(),
                WriteMode::Real,
            );
            let Err(error) = within(clock, REQUEST, write).await else {
                return;
            };
            tracing::debug!(%error, "could not release the Lease");
            // Read the Lease before retrying. A renewal may have been in flight when the run ended,
            // so the stored Lease may be newer than our copy.
            match within(clock, REQUEST, kube.lease()).await {
                Ok(Some(lease)) if lease.holder.as_deref() == Some(self.holder.as_str()) => {
                    self.state.borrow_mut().lease = lease;
                }
                Ok(_) => return,
                Err(_) => clock.sleep(Duration::from_secs(1)).await,
            }
        }
    }
}

/// Records when a failure began, and returns whether that was less than `PATIENCE` ago.
fn is_young(since: &mut Option<Duration>, now: Duration) -> bool {
    now.saturating_sub(*since.get_or_insert(now)) < PATIENCE
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, channel::oneshot};

    use super::*;
    use crate::model::names::ResourceVersion;

    #[test]
    fn overlapping_writes_leave_none_in_flight() {
        let lease = Lease {
            holder: None,
            renewed_at: None,
            duration: DURATION,
            annotations: std::collections::BTreeMap::new(),
            resource_version: ResourceVersion("1".to_owned()),
        };
        let ownership = Ownership {
            holder: String::new(),
            state: RefCell::new(LeaseState::taken(lease, Duration::ZERO)),
            writing: Cell::new(0),
            lost: Notify::new(),
        };
        let (answers, mut writes): (Vec<_>, Vec<_>) = (0..2)
            .map(|_| oneshot::channel::<()>())
            .map(|(answer, write)| (answer, Box::pin(ownership.while_writing(write))))
            .unzip();
        assert!(writes.iter_mut().all(|it| it.now_or_never().is_none()));
        drop(answers);
        assert!(writes.iter_mut().all(|it| it.now_or_never().is_some()));
        assert_eq!(ownership.writing.get(), 0);
    }
}
