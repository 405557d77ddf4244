//! Receives real signals while a simulation runs in virtual time.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
};

use futures::future::join_all;
use tokio::{runtime::Builder, signal::unix::signal};

use crate::{commands::process::signals, engine::Stopper};

/// Starts a thread that turns each signal into a stop request and sets `called`. The thread runs
/// until the process exits.
pub(super) fn listen(stopper: Stopper, called: Arc<AtomicBool>) -> io::Result<()> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    let mut stop_signals = Vec::new();
    {
        let _inside = runtime.enter();
        for (kind, reason) in signals::stop_signals() {
            stop_signals.push((signal(kind)?, reason));
        }
    }
    thread::Builder::new()
        .name("signals".to_owned())
        .spawn(move || {
            let ask = |reason| {
                stopper.ask(reason);
                called.store(true, Ordering::Relaxed);
            };
            let each = stop_signals.iter_mut().map(|(signals, reason)| async move {
                while signals.recv().await.is_some() {
                    ask(*reason);
                }
            });
            runtime.block_on(join_all(each));
        })?;
    Ok(())
}
