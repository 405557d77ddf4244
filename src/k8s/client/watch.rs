//! Runs the watches, wakes waiters on a change, and restarts broken watches.
//!
//! No task is spawned. A watch advances only when a caller reads or waits in [`Watches::changed`];
//! until then, its data stays buffered in the connection. So everything runs on the caller's
//! thread, in an order that a simulation can repeat, and dropping the adapter stops the watches.

use std::{
    cell::{Cell, RefCell},
    future::poll_fn,
    pin::Pin,
    rc::Rc,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake, Waker},
    time::Duration,
};

use futures::{FutureExt, StreamExt, future::LocalBoxFuture, stream::LocalBoxStream};
use k8s_openapi::api::{
    apps::v1::StatefulSet, batch::v1::Job, core::v1::Pod, policy::v1::PodDisruptionBudget,
};
use kube::{
    Api, ResourceExt,
    core::DynamicObject,
    runtime::watcher::{self, Event, watcher},
};

use super::watch_cache::LocalCopy;

/// Pause before a broken watch lists again.
const RESTART_PAUSE: Duration = Duration::from_secs(1);

/// The pause before a watch restarts after a 403. The 403 may be temporary: an API server that has
/// just started returns it to every user outside system:masters until it has filled its RBAC
/// caches.
const FORBIDDEN_PAUSE: Duration = Duration::from_secs(5);

/// A reader has caught up after this many consecutive polls without an event.
const QUIET_ROUNDS: u32 = 3;
/// The maximum number of polls for catching up, in case events keep arriving.
const CATCH_UP_ROUNDS: u32 = 256;

/// Sleeps on the adapter's `Clock`.
pub(crate) type Pause = Rc<dyn Fn(Duration) -> LocalBoxFuture<'static, ()>>;

/// The watch and the cache for one kind of object.
pub(crate) struct Watch<K> {
    /// The cache that the watch updates.
    pub(crate) copy: LocalCopy<K>,
    start: Box<dyn Fn() -> LocalBoxStream<'static, watcher::Result<Event<K>>>>,
    stream: Option<LocalBoxStream<'static, watcher::Result<Event<K>>>>,
    pause: Pause,
    pausing: Option<LocalBoxFuture<'static, ()>>,
}

impl<K> Watch<K>
where
    K: ResourceExt + Clone + std::fmt::Debug + serde::de::DeserializeOwned + Send + 'static,
{
    pub(crate) fn new(api: Api<K>, config: watcher::Config, pause: Pause) -> Self {
        let start = Box::new(move || watcher(api.clone(), config.clone()).boxed_local())
            as Box<dyn Fn() -> _>;
        Self {
            copy: LocalCopy::default(),
            stream: Some(start()),
            start,
            pause,
            pausing: None,
        }
    }

    /// Applies all pending events. Returns true if something changed.
    fn advance(&mut self, cx: &mut Context<'_>) -> bool {
        let mut changed = false;
        loop {
            if let Some(pausing) = &mut self.pausing {
                if pausing.poll_unpin(cx).is_pending() {
                    return changed;
                }
                self.pausing = None;
                self.stream = Some((self.start)());
            }
            let Some(stream) = &mut self.stream else {
                return changed;
            };
            match stream.poll_next_unpin(cx) {
                Poll::Pending => return changed,
                Poll::Ready(Some(Ok(event))) => changed |= self.copy.apply(event),
                Poll::Ready(ended) => {
                    self.copy.lose();
                    self.stream = None;
                    // Until the watch restarts, reads go directly to the API server.
                    let forbidden =
                        ended.is_some_and(|result| result.is_err_and(|error| is_forbidden(&error)));
                    self.pausing = Some((self.pause)(if forbidden {
                        FORBIDDEN_PAUSE
                    } else {
                        RESTART_PAUSE
                    }));
                }
            }
        }
    }
}

fn is_forbidden(error: &watcher::Error) -> bool {
    match error {
        watcher::Error::InitialListFailed(kube::Error::Api(status))
        | watcher::Error::WatchStartFailed(kube::Error::Api(status)) => status.code == 403,
        _ => false,
    }
}

/// The watches of one cluster.
pub(crate) struct Kinds {
    /// The OpenBaoCluster.
    pub(crate) clusters: Watch<DynamicObject>,
    /// The cluster's StatefulSets.
    pub(crate) statefulsets: Watch<StatefulSet>,
    /// The cluster's pods.
    pub(crate) pods: Watch<Pod>,
    /// Disruption budgets of the namespace.
    pub(crate) budgets: Watch<PodDisruptionBudget>,
    /// The operator's Jobs for the cluster. For a chart cluster, all Jobs in the namespace.
    pub(crate) jobs: Watch<Job>,
}

/// The watches of a cluster. Empty until they are started.
#[derive(Default)]
pub(crate) struct Watches {
    kinds: RefCell<Option<Kinds>>,
    wakers: Arc<Wakers>,
    dirty: Cell<bool>,
}

impl Watches {
    /// Starts the watches. A second call does nothing.
    pub(crate) fn start(&self, kinds: impl FnOnce() -> Kinds) {
        let mut slot = self.kinds.borrow_mut();
        if slot.is_none() {
            *slot = Some(kinds());
            self.wakers.called.store(true, Ordering::Release);
            self.wakers.wake_all();
        }
    }

    /// Resolves when something changed since the last call.
    pub(crate) async fn changed(&self) {
        poll_fn(|cx| {
            self.wakers.register(cx.waker());
            self.drain();
            if self.dirty.replace(false) {
                Poll::Ready(())
            } else {
                Poll::Pending
            }
        })
        .await;
    }

    /// Applies the events that have already arrived to the caches, in at most `CATCH_UP_ROUNDS`
    /// polls. It yields between polls, because a connection delivers one chunk at a time, and only
    /// when its own task runs.
    pub(crate) async fn catch_up(&self) {
        let mut quiet = 0;
        for _ in 0..CATCH_UP_ROUNDS {
            if self.kinds.borrow().is_none() || quiet == QUIET_ROUNDS {
                return;
            }
            quiet = if self.drain() { 0 } else { quiet + 1 };
            tokio::task::yield_now().await;
        }
    }

    /// Applies pending events and reads from the caches. Returns `None` if the watches have not
    /// started.
    pub(crate) fn read<T>(&self, look: impl FnOnce(&Kinds) -> Option<T>) -> Option<T> {
        if self.drain() {
            self.wakers.wake_all();
        }
        self.kinds.borrow().as_ref().and_then(look)
    }

    /// Updates the caches with the response to one of baoctl's own requests.
    pub(crate) fn update_caches(&self, tell: impl FnOnce(&mut Kinds)) {
        if let Some(kinds) = self.kinds.borrow_mut().as_mut() {
            tell(kinds);
        }
    }

    /// Applies pending events. The streams are always polled with the same waker, which wakes every
    /// waiter, so that a read cannot steal the wake-up from a concurrent `changed`.
    fn drain(&self) -> bool {
        // If no stream has woken the waker since the last poll, no event is pending. A later
        // wake-up sets `called` again.
        if !self.wakers.called.swap(false, Ordering::AcqRel) {
            return false;
        }
        let waker = Waker::from(Arc::clone(&self.wakers));
        let mut cx = Context::from_waker(&waker);
        let mut slot = self.kinds.borrow_mut();
        let Some(kinds) = slot.as_mut() else {
            return false;
        };
        let mut changed = kinds.clusters.advance(&mut cx);
        changed |= kinds.statefulsets.advance(&mut cx);
        changed |= kinds.pods.advance(&mut cx);
        changed |= kinds.budgets.advance(&mut cx);
        changed |= kinds.jobs.advance(&mut cx);
        if changed {
            self.dirty.set(true);
        }
        changed
    }
}

/// The wakers of the tasks that wait in `changed`.
#[derive(Default)]
struct Wakers {
    waiting: Mutex<Vec<Waker>>,
    /// Whether a stream has signalled a wake-up since the last poll.
    called: AtomicBool,
}

impl Wakers {
    fn register(&self, waker: &Waker) {
        let mut wakers = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        if !wakers.iter().any(|known| known.will_wake(waker)) {
            wakers.push(waker.clone());
        }
    }

    fn wake_all(&self) {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        let wakers = std::mem::take(&mut *waiting);
        drop(waiting);
        for waker in wakers {
            waker.wake();
        }
    }
}

impl Wake for Wakers {
    fn wake(self: Arc<Self>) {
        self.called.store(true, Ordering::Release);
        self.wake_all();
    }
}

/// Creates a `Pause` that sleeps on `clock`.
pub(crate) fn pause_with<C: crate::ports::Clock + 'static>(clock: &Rc<C>) -> Pause {
    let clock = Rc::clone(clock);
    Rc::new(move |pause| {
        let clock = Rc::clone(&clock);
        Box::pin(async move { clock.sleep(pause).await }) as Pin<Box<dyn Future<Output = ()>>>
    })
}
