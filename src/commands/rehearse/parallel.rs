//! Runs many rehearsals in parallel, one on each core, and reports them in list order.
//!
//! Each has its own simulation and clock and runs on a single thread. They share no state, so the
//! report is the same on any number of cores.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    num::NonZero,
    rc::Rc,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, Receiver, Sender},
    },
    thread,
    time::{Duration, Instant},
};

use tracing::subscriber::NoSubscriber;

use crate::{
    commands::shown,
    engine::{Stop, StopReason},
    error::Error,
    model::{advice::command::Command, exit_code::ExitCode, run::halt::HaltReason},
    sim::{executor::Pace, scenario::Scenario},
    ui::{
        Screen,
        bar::Bar,
        document::{Document, RehearsalReport},
    },
};

use super::{
    calls,
    event_tap::OutputState,
    play::{Performance, Rehearsed, play},
    variation::Variation,
};

/// The input of one rehearsal.
#[derive(Debug)]
pub(super) struct Billing {
    pub(super) scenario: Scenario,
    pub(super) variation: Variation,
    pub(super) seed: u64,
    /// The command that reproduces this rehearsal.
    pub(super) repeat: Command,
    /// Whether to run baoctl again after a failed preflight, as a user would.
    pub(super) patient: bool,
}

/// The rehearsals to run. They are generated lazily, because a range of seeds may not fit in
/// memory.
pub(super) struct List<I> {
    pub(super) length: u64,
    /// The progress bar's word for a finished rehearsal, such as "crashed".
    pub(super) done: &'static str,
    /// No rehearsal starts after this duration.
    pub(super) within: Option<Duration>,
    pub(super) rehearsals: I,
}

/// A finished rehearsal.
pub(super) struct Played {
    pub(super) billing: Billing,
    pub(super) rehearsed: Rehearsed,
    /// The result of the last simulated baoctl process.
    pub(super) result: Option<Document>,
}

impl Played {
    /// Why the last process halted, if it did.
    pub(super) fn halt(&self) -> Option<HaltReason> {
        match &self.result {
            Some(Document::UpgradeResult(result)) => Some(result.halt.as_ref()?.reason),
            _ => None,
        }
    }
}

/// Runs one rehearsal on the current thread.
pub(super) fn perform(billing: Billing, screen: Screen) -> Result<Played, Error> {
    let told = Rc::new(RefCell::new(OutputState::default()));
    // Use a stop signal that never fires: a stop request ends the list, but must not interrupt a
    // running rehearsal.
    let (_stopper, unheard) = Stop::new();
    let performance = Performance {
        seed: billing.seed,
        repeat: billing.repeat.clone(),
        pace: Pace::Max,
        screen,
        stop: &unheard,
        called: Arc::new(AtomicBool::new(false)),
        patient: billing.patient,
    };
    let rehearsed = play(&billing.scenario, billing.variation, performance, &told)?;
    let result = told.take().result;
    Ok(Played {
        billing,
        rehearsed,
        result,
    })
}

/// Runs the list, calls `take` to add each result to the report, and prints the report. After a
/// stop request, the running rehearsals finish, but no new ones start.
pub(super) fn perform_all(
    list: List<impl Iterator<Item = Billing> + Send>,
    mut report: RehearsalReport,
    screen: Screen,
    mut take: impl FnMut(&mut RehearsalReport, &Played),
) -> Result<ExitCode, Error> {
    let (stopper, stop) = Stop::new();
    calls::listen(stopper, Arc::new(AtomicBool::new(false)))?;
    report.planned = list.length;
    report.wordy = screen.wordy;
    let mut bar = Bar::of(list.length, list.done, screen.err);
    let began = Instant::now();
    let mut left = None;
    each(list.rehearsals, screen, |played| {
        take(&mut report, played);
        bar.advance();
        left = stop.requested().map(|(reason, _)| reason);
        if left.is_none() && list.within.is_some_and(|span| began.elapsed() >= span) {
            left = Some(StopReason::TimedOut);
        }
        left.is_none()
    })?;
    // Ignore a stop request or timeout if every rehearsal ran anyway.
    left = if report.runs < report.planned {
        left
    } else {
        None
    };
    bar.end();
    report.seconds = began.elapsed().as_secs_f64();
    // A failure determines the exit code even if the list was stopped early.
    let code = match left {
        _ if report.failed > 0 => ExitCode::Unexpected,
        Some(reason) => reason.exit_code(),
        None => ExitCode::Ok,
    };
    report.ended(code);
    let document = Document::RehearsalReport(Box::new(report));
    shown(screen.present(&document), code)
}

/// The maximum number of rehearsals that have started but are not yet reported. Results are
/// reported in order, so this limits how many are held in memory while an earlier rehearsal runs.
const AHEAD: usize = 256;

/// The stack size of a worker. It equals that of the main thread, which also runs whole rehearsals.
pub(super) const STACK: usize = 8 << 20;

/// Runs the list on all cores, and passes the results to `go_on` in list order. Starts no more
/// rehearsals once `go_on` returns false.
fn each(
    list: impl Iterator<Item = Billing> + Send,
    screen: Screen,
    mut go_on: impl FnMut(&Played) -> bool,
) -> Result<(), Error> {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let list = Mutex::new(list.enumerate());
    let enough = AtomicBool::new(false);
    let (send, receive) = mpsc::channel();
    let (allow, allowed) = mpsc::channel();
    for _ in 0..AHEAD {
        // This cannot fail, because the receiver is still in scope.
        let _ = allow.send(());
    }
    let allowed = Mutex::new(allowed);
    thread::scope(|scope| {
        // Move the sender here so that every return drops it, which releases waiting workers.
        let allow = allow;
        for _ in 0..cores {
            let list = (&list, &allowed);
            let enough = &enough;
            let send = send.clone();
            thread::Builder::new()
                .stack_size(STACK)
                .spawn_scoped(scope, move || work(list, enough, screen, &send))
                .map_err(|error| {
                    Error::new(ExitCode::Unexpected, "failed to start a worker thread")
                        .because(error)
                })?;
        }
        drop(send);
        let mut early = BTreeMap::new();
        let mut next = 0;
        for (number, played) in receive {
            early.insert(number, played);
            while let Some(played) = early.remove(&next) {
                next += 1;
                // Let another rehearsal start. Ignore the result, because the workers may already
                // have exited.
                let _ = allow.send(());
                match played {
                    Ok(played) if go_on(&played) => {}
                    Ok(_) => enough.store(true, Ordering::Relaxed),
                    Err(error) => {
                        enough.store(true, Ordering::Relaxed);
                        return Err(error);
                    }
                }
            }
        }
        Ok(())
    })
}

/// Runs rehearsals from the list until it is empty or `enough` is set.
fn work(
    (list, allowed): (
        &Mutex<impl Iterator<Item = (usize, Billing)>>,
        &Mutex<Receiver<()>>,
    ),
    enough: &AtomicBool,
    screen: Screen,
    send: &Sender<(usize, Result<Played, Error>)>,
) {
    // Disable logging, because a warning would not identify which rehearsal it came from.
    let _silent = tracing::subscriber::set_default(NoSubscriber::default());
    while !enough.load(Ordering::Relaxed) {
        let may = allowed
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .recv();
        if may.is_err() {
            return;
        }
        let next = list.lock().unwrap_or_else(PoisonError::into_inner).next();
        let Some((number, billing)) = next else {
            return;
        };
        if send.send((number, perform(billing, screen))).is_err() {
            return;
        }
    }
}
