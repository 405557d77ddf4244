//! Implements the `Clock` port with virtual time.

use std::{
    future::Future,
    io,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};

use jiff::Timestamp;

use super::{sim_time::SimTime, world::Shared};
use crate::ports::Clock;

/// The virtual clock of one simulated baoctl process.
#[derive(Clone)]
pub struct VirtualClock {
    world: Shared,
    started: SimTime,
}

impl VirtualClock {
    /// Creates the clock for a process that starts now.
    #[must_use]
    pub fn start(world: &Shared) -> Self {
        Self {
            world: world.clone(),
            started: world.lock().now(),
        }
    }
}

impl Clock for VirtualClock {
    fn wall(&self) -> Timestamp {
        self.world.lock().now().wall()
    }

    fn monotonic(&self) -> Duration {
        self.world.lock().now().since(self.started)
    }

    async fn sleep(&self, duration: Duration) {
        #[cfg(test)]
        let duration = self.world.lock().repair.sleep_time(duration);
        let until = self.world.lock().now() + duration;
        Sleep {
            world: self.world.clone(),
            until,
            alarm: None,
        }
        .await;
    }

    /// Runs `work` inline. On another thread, the virtual time it takes would depend on the
    /// machine.
    async fn beside<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        Ok(work())
    }
}

struct Sleep {
    world: Shared,
    until: SimTime,
    alarm: Option<(SimTime, u64)>,
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = &mut *self;
        let mut world = this.world.lock();
        if world.now() >= this.until {
            return Poll::Ready(());
        }
        // Reuse the timer, because every deadline is polled whenever the process receives any
        // response.
        match this.alarm.and_then(|alarm| world.alarms.get_mut(&alarm)) {
            Some(waker) => waker.clone_from(cx.waker()),
            None => this.alarm = Some(world.alarm(this.until, cx.waker().clone())),
        }
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(alarm) = self.alarm.take() {
            self.world.lock().silence(alarm);
        }
    }
}
