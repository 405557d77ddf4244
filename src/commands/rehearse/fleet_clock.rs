//! Virtual time for a fleet. The clock advances whenever every task sleeps.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake, Waker},
    thread,
    time::Duration,
};

use futures::channel::oneshot;
use jiff::Timestamp;

use crate::sim::{executor::Pace, sim_time::SimTime};

/// The longest real sleep, which limits how long a signal can go unnoticed.
const NOTICE: Duration = Duration::from_millis(50);

pub(in crate::commands) struct FleetClock {
    pace: Pace,
    elapsed: Cell<Duration>,
    alarms: RefCell<BTreeMap<Duration, Vec<oneshot::Sender<()>>>>,
}

#[derive(Default)]
struct Woken(AtomicBool);

impl Wake for Woken {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::SeqCst);
    }
}

impl FleetClock {
    pub(in crate::commands) fn new(pace: Pace) -> Self {
        Self {
            pace,
            elapsed: Cell::default(),
            alarms: RefCell::default(),
        }
    }

    pub(in crate::commands) fn now(&self) -> Timestamp {
        (SimTime::default() + self.elapsed.get()).wall()
    }

    pub(in crate::commands) async fn sleep(&self, duration: Duration) {
        let (alarm, rung) = oneshot::channel();
        let at = self.elapsed.get() + duration;
        self.alarms.borrow_mut().entry(at).or_default().push(alarm);
        // `advance` wakes this task by dropping the sender.
        let _ = rung.await;
    }

    /// Runs a future that waits for nothing but this clock and signals.
    pub(in crate::commands) fn run<T>(&self, future: impl Future<Output = T>) -> T {
        let woken = Arc::new(Woken::default());
        let waker = Waker::from(Arc::clone(&woken));
        let mut future = pin!(future);
        loop {
            if let Poll::Ready(result) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
                return result;
            }
            while !woken.0.swap(false, Ordering::SeqCst) {
                self.advance();
            }
        }
    }

    fn advance(&self) {
        let mut alarms = self.alarms.borrow_mut();
        let Some(next) = alarms.first_entry() else {
            return thread::sleep(NOTICE);
        };
        let mut step = next.key().saturating_sub(self.elapsed.get());
        if let Pace::Times(times) = self.pace {
            step = step.min(NOTICE * times);
            // Sleep in real time too, so that the user can follow the output at the chosen speed.
            thread::sleep(step / times.max(1));
        }
        self.elapsed.set(self.elapsed.get() + step);
        if *next.key() <= self.elapsed.get() {
            next.remove();
        }
    }
}
