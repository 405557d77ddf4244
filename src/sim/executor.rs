//! Runs a simulated baoctl process, and advances the simulation whenever the process is waiting.

use std::{
    future::{Future, poll_fn},
    io,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};

use futures::future::{Either, select};
use tokio::runtime::{Builder, Runtime};

use super::world::{Death, Shared};

/// How fast virtual time passes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pace {
    /// As fast as the machine can.
    Max,
    /// This multiple of real time.
    Times(u32),
}

/// How often a paced rehearsal checks for an interruption by the user.
const NOTICE: Duration = Duration::from_millis(50);

/// How a simulated process ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ended<T> {
    /// The process finished with this result.
    With(T),
    /// The process was killed or hung.
    By(Death),
}

/// The single-threaded runtime that runs both baoctl and the simulation.
pub struct Executor {
    runtime: Runtime,
    world: Shared,
}

impl Executor {
    /// Creates an executor for `world`. Another thread can set `called` to interrupt a real-time
    /// wait in a paced rehearsal.
    ///
    /// # Errors
    ///
    /// Fails if the runtime cannot be built.
    pub fn new(world: Shared, pace: Pace, called: Arc<AtomicBool>) -> io::Result<Self> {
        let parked = world.clone();
        // Without I/O or relevant timers, the runtime parks exactly when every task waits for the
        // simulation, and a waker called in this callback unparks it immediately. Timers are
        // enabled only for the timeout of kube's watcher, which takes minutes of real time: longer
        // than any rehearsal.
        let runtime = Builder::new_current_thread()
            .enable_time()
            .on_thread_park(move || {
                if wait(&parked, pace, &called) {
                    parked.go_on(pace != Pace::Max);
                } else {
                    // The interrupting thread may not have woken any task, in which case the
                    // runtime would park forever.
                    parked.wake_process();
                }
            })
            .build()?;
        Ok(Self { runtime, world })
    }

    /// Runs a process until it finishes, is killed or hangs.
    pub fn play<T>(&self, process: impl Future<Output = T>) -> Ended<T> {
        let world = self.world.clone();
        self.runtime.block_on(async move {
            let process = pin!(process);
            let death = pin!(poll_fn(|cx| world.lock().poll_death(cx.waker())));
            match select(process, death).await {
                Either::Left((result, _)) => Ended::With(result),
                Either::Right((death, _)) => Ended::By(death),
            }
        })
    }
}

impl Drop for Executor {
    /// Breaks a reference cycle: the runtime holds the simulation, whose wakers hold the runtime.
    fn drop(&mut self) {
        self.world.lock().forget_everybody();
    }
}

/// Sleeps in real time until the next simulation event is due. Returns false if interrupted by
/// `called`.
fn wait(world: &Shared, pace: Pace, called: &AtomicBool) -> bool {
    let Pace::Times(times) = pace else {
        return true;
    };
    let mut left = world.lock().until_next() / times.max(1);
    loop {
        if called.swap(false, Ordering::Relaxed) {
            return false;
        }
        if left.is_zero() {
            return true;
        }
        let part = left.min(NOTICE);
        // A real sleep is intended: the user is watching the rehearsal at this pace.
        thread::sleep(part);
        left -= part;
    }
}
