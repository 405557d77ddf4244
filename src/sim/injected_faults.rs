//! Tracks which planned faults were injected, and which never were.

use std::{
    mem,
    task::{Poll, Waker},
};

use super::{fault::Fault, scenario::When, sim_time::SimTime, world::World};

/// A record of an injected fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InjectedFault {
    /// When the fault was injected.
    pub at: SimTime,
    /// The fault that was injected.
    pub fault: Fault,
    /// The affected pod, if the fault targets one.
    pub pod: Option<String>,
    /// The reason, if the fault had no effect.
    pub missed: Option<String>,
}

/// The faults injected so far, and the task that waits to report them.
#[derive(Debug, Default)]
pub(super) struct InjectedFaults {
    all: Vec<InjectedFault>,
    told: usize,
    pub(super) listener: Option<Waker>,
}

impl World {
    /// Records an injected fault. Wakes the listener unless baoctl is suspended, because waking
    /// would let the suspended process run.
    pub(super) fn record_strike(&mut self, fault: &Fault, pod: Option<String>) {
        let at = self.now();
        self.strikes.all.push(InjectedFault {
            at,
            fault: fault.clone(),
            pod,
            missed: None,
        });
        if at >= self.link.suspended_until {
            self.woken.extend(self.strikes.listener.take());
        }
    }

    /// Records why the most recently injected fault had no effect.
    pub(super) fn missed(&mut self, why: &str) {
        if let Some(strike) = self.strikes.all.last_mut() {
            strike.missed = Some(why.to_owned());
        }
    }

    /// Returns the faults injected since the previous call.
    pub fn untold_strikes(&mut self) -> Vec<InjectedFault> {
        let told = mem::replace(&mut self.strikes.told, self.strikes.all.len());
        self.strikes.all[told..].to_vec()
    }

    /// Polls for injected faults that have not been reported yet.
    pub fn poll_strikes(&mut self, waker: &Waker) -> Poll<Vec<InjectedFault>> {
        let strikes = self.untold_strikes();
        if strikes.is_empty() {
            self.strikes.listener = Some(waker.clone());
            return Poll::Pending;
        }
        Poll::Ready(strikes)
    }

    /// All faults injected so far.
    #[must_use]
    pub fn strikes(&self) -> &[InjectedFault] {
        &self.strikes.all
    }

    /// Lists the planned faults that never took effect, each with the reason. Call this after the
    /// last process has exited.
    #[must_use]
    pub fn never_struck(&self) -> Vec<(Fault, String)> {
        let over = self.now();
        let due = self.schedule.due_later().map(|(at, fault)| {
            let why = format!("planned for {at}, but baoctl exited at {over}");
            (fault.clone(), why)
        });
        let waiting = self.schedule.waiting().map(|planned| {
            let why = self.why_not(&planned.when);
            (planned.what.clone(), why)
        });
        let missed = self.strikes.all.iter().filter_map(|strike| {
            let why = strike.missed.clone()?;
            Some((strike.fault.clone(), why))
        });
        let mut never: Vec<(Fault, String)> = due.chain(waiting).chain(missed).collect();
        never.extend(self.unused());
        never
    }

    fn why_not(&self, when: &When) -> String {
        match (&when.event, when.write) {
            (Some(event), _) => {
                let of = when.pod.as_ref().map(|pod| format!(" for {pod}"));
                format!("baoctl never emitted {event}{}", of.unwrap_or_default())
            }
            (None, Some(write)) => {
                let writes = self.crash.writes();
                format!("planned for write {write}, but baoctl sent only {writes}")
            }
            (None, None) => "its trigger never occurred".to_owned(),
        }
    }

    /// Lists the faults that still wait for a matching request. A fault that has affected some of
    /// its requests counts as injected.
    fn unused(&self) -> Vec<(Fault, String)> {
        let link = &self.link;
        let mut kinds = Vec::new();
        let latest = self.strikes.all.iter().rev().filter(|strike| {
            let kind = mem::discriminant(&strike.fault);
            let first = !kinds.contains(&kind);
            kinds.push(kind);
            first
        });
        let left = latest.filter_map(|strike| {
            let why = match &strike.fault {
                Fault::Crash { .. } if self.crash.is_pending() => {
                    "baoctl sent no further request at which to kill it"
                }
                Fault::LoseRequests { times } if link.lost_requests >= *times => {
                    "no request followed"
                }
                Fault::LoseReplies { times } if link.lost_replies >= *times => "no write followed",
                Fault::RepeatWrites { times } if link.repeated_writes >= *times => {
                    "no write followed"
                }
                Fault::Answer { .. } if self.kubernetes.refuses_writes() => {
                    "too few writes followed"
                }
                _ => return None,
            };
            Some((strike.fault.clone(), why.to_owned()))
        });
        left.collect()
    }
}

#[cfg(test)]
mod tests {
    use std::{
        sync::Arc,
        task::{Wake, Waker},
    };

    use crate::{
        model::version::Version,
        sim::{fixture, scenario::Scenario},
    };

    struct Runtime;

    #[expect(clippy::manual_noop_waker, reason = "the test counts its references")]
    impl Wake for Runtime {
        fn wake(self: Arc<Self>) {}
    }

    /// The runtime holds the `World`, so a waker left in the `World` would leak both.
    #[test]
    fn the_listener_is_released_with_the_executor() {
        let mut world = fixture::world(&Scenario::undisturbed(Version::new(2, 7, 2)), 1);
        let runtime = Arc::new(Runtime);
        assert!(
            world
                .poll_strikes(&Waker::from(Arc::clone(&runtime)))
                .is_pending()
        );
        world.forget_everybody();
        assert_eq!(Arc::strong_count(&runtime), 1);
    }
}
