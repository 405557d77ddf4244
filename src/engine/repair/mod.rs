//! Runs a repair: it observes, asks `decide::repair` for the current step's next write, and records
//! each completed step in the cluster. It can be stopped at any point.

mod act;
mod helper;
mod inspect;
mod migrate;
mod prepare;
mod upload;
mod view;

use std::{
    cell::{Cell, RefCell},
    fs::File,
    pin::pin,
    time::Duration,
};

use futures::future::{Either, select};

pub(crate) use self::prepare::Prepared;
use super::{
    Events, Kube, Ports, Stop, StopReason, deletion_gate::DeletionGate, lease::Ownership,
    lease_state::Fence, observe::observe_with_nodes_off, stop::unless,
};
use crate::{
    decide::{
        diagnosis::stall,
        facts::unseal,
        repair::{Act, Attempt, Backup, Decision, Memory, View, containment, next},
        run_choice::Refusal,
    },
    event::EventKind,
    model::{
        advice::next_step::NextStep,
        fact::Fact,
        observation::Observation,
        repair::{Event, FileOperation, Goal, Repair, Request, SMALL_SNAPSHOT, Scan, Step},
        run::{halt::Halt, record::RunRecord},
    },
    ports::{
        BaoNodes, Clock, Freshness, PortError, of_requests,
        repair::{RecordWrite, RepairNodes, TRANSFER, TemporaryRoot},
        within,
    },
};

const POLL: Duration = Duration::from_millis(500);
/// The pause after a write that failed.
const RETRY: Duration = Duration::from_secs(2);
/// How long to retry a failed write of the repair record before the repair halts.
const RECORD_TIMEOUT: Duration = Duration::from_secs(60);

/// Why a repair did not finish.
#[derive(Debug)]
pub(crate) enum Failure {
    /// A check failed, or a step could not be completed.
    Refused(Refusal),
    Port(PortError),
    /// The OpenBao credential cannot do what the repair needs.
    Login(Box<Self>),
    /// Two independent checks failed.
    Both(Box<(Self, Self)>),
    Lease(Halt),
    Stopped(StopReason),
}

impl Failure {
    fn and(self, other: Self) -> Self {
        Self::Both(Box::new((self, other)))
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<PortError> for Failure {
    fn from(error: PortError) -> Self {
        Self::Port(error)
    }
}

/// The settings of one invocation.
pub(crate) struct Settings<'a> {
    pub(crate) request: &'a Request,
    /// The verified snapshot of a restore.
    pub(crate) file: Option<&'a File>,
    pub(crate) helper_image: Option<&'a str>,
    pub(crate) helper_labels: &'a [(String, String)],
    pub(crate) step_timeout: Duration,
    pub(crate) request_timeout: Duration,
    pub(crate) on_event: &'a dyn Fn(Event),
}

pub(crate) struct Repairer<'a, K, B, C> {
    kube: &'a K,
    nodes: &'a B,
    clock: &'a C,
    settings: Settings<'a>,
    gate: DeletionGate,
    /// The repair record as last read from or written to the cluster.
    stored: RefCell<Option<Repair>>,
    /// The record of the upgrade that this repair interrupts, if any.
    run: RefCell<Fact<Option<RunRecord>>>,
    /// What a search of the volume has found, until the next plan uses it.
    found: RefCell<Option<Scan>>,
    root: RefCell<Option<TemporaryRoot>>,
    /// The last write of the repair record was not confirmed, so `stored` may be outdated.
    is_unsure: Cell<bool>,
    has_saved: Cell<bool>,
    has_marked: Cell<bool>,
    /// How many more times to try writing the marker of a quorum recovery, which needs no token.
    marker_attempts: Cell<u8>,
    warnings: RefCell<Vec<String>>,
}

impl<'a, K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'a, K, B, C> {
    pub(crate) fn new(kube: &'a K, nodes: &'a B, clock: &'a C, settings: Settings<'a>) -> Self {
        Self {
            kube,
            nodes,
            clock,
            settings,
            gate: DeletionGate::new(kube.send_by()),
            stored: RefCell::default(),
            run: RefCell::new(Fact::Known(None)),
            found: RefCell::default(),
            root: RefCell::default(),
            is_unsure: Cell::new(false),
            has_saved: Cell::new(false),
            has_marked: Cell::new(false),
            marker_attempts: Cell::new(3),
            warnings: RefCell::default(),
        }
    }

    /// Returns the record of an unfinished repair, if one remains in the cluster.
    pub(crate) async fn unfinished(&self) -> Option<Repair> {
        if self.is_unsure.get()
            && let Ok(recorded) = self.api(self.kube.recorded()).await
        {
            return recorded.repair;
        }
        self.stored.borrow().clone()
    }

    /// Whether `run` has only searched the volume, and found a migration that the user must confirm.
    pub(crate) fn has_found_migration(&self) -> bool {
        self.found.borrow().is_some()
    }

    pub(crate) fn interrupted_run(&self) -> Option<RunRecord> {
        self.run.borrow().known()?.clone()
    }

    fn ports(&self) -> Ports<'a, K, B, C> {
        Ports::new(
            self.kube,
            self.nodes,
            self.clock,
            self.settings.request_timeout,
        )
    }

    async fn observe(&self) -> Observation {
        let nodes_off = &self.settings.request.options.nodes_off;
        observe_with_nodes_off(self.ports(), Freshness::Fresh, nodes_off).await
    }

    fn api<T>(
        &self,
        call: impl Future<Output = Result<T, PortError>>,
    ) -> impl Future<Output = Result<T, PortError>> {
        within(self.clock, of_requests(self.settings.request_timeout), call)
    }

    fn notify(&self, event: Event) {
        (self.settings.on_event)(event);
    }

    fn warn(&self, warning: String) {
        self.warnings.borrow_mut().push(warning.clone());
        self.notify(Event::Warning(warning));
    }

    /// Returns the warnings that arose after the plan was shown.
    pub(crate) fn take_warnings(&self) -> Vec<String> {
        self.warnings.take()
    }

    /// Takes the Lease, and performs the plan that the user has confirmed. Returns the record of
    /// the completed repair.
    pub(crate) async fn run(
        &self,
        confirmed: &Repair,
        holder: String,
        stop: &Stop,
    ) -> Result<Repair, Failure> {
        let kube = self.ports().kube;
        let lease = match select(Box::pin(self.acquire(holder)), pin!(stop.asked())).await {
            Either::Left((lease, _)) => lease.map_err(Failure::Lease)?,
            Either::Right((why, _)) => return Err(Failure::Stopped(why)),
        };
        let work = Box::pin(async {
            let repair = Box::pin(self.begin(confirmed, &lease)).await?;
            match Box::pin(self.perform(repair, |_| false, &lease)).await {
                Ok(repair) => self.finish(repair, &lease).await,
                Err(failure) => {
                    Box::pin(self.contain(&lease)).await;
                    Err(failure)
                }
            }
        });
        let ended = async {
            unless(lease.loss(), lease.keep(&kube, self.clock)).await;
        };
        let result = match select(pin!(unless(work, ended)), pin!(stop.asked())).await {
            Either::Left((Some(result), _)) => result,
            Either::Left((None, _)) => {
                // The new holder may have finished or cancelled the repair.
                self.is_unsure.set(true);
                match lease.fenced(self.clock) {
                    Some(Fence::Lost(halt)) => Err(Failure::Lease(halt)),
                    _ => Err(PortError::other("the Lease was lost").into()),
                }
            }
            Either::Right((why, _)) => Err(Failure::Stopped(why)),
        };
        if result.is_err() {
            self.recall_helpers(confirmed, &lease).await;
        }
        lease.release(&kube, self.clock).await;
        // If every step is done and the record is gone, report success even after an error: the
        // final write may have succeeded although its response was lost.
        let complete = self
            .stored
            .borrow()
            .clone()
            .filter(|it| it.step().is_none());
        match complete {
            Some(repair) if self.unfinished().await.is_none() => Ok(repair),
            _ => result,
        }
    }

    async fn acquire(&self, holder: String) -> Result<Ownership, Halt> {
        let (events, mut received) = Events::channel();
        let kube = self.ports().kube;
        let acquire = async move { Ownership::acquire(&kube, self.clock, &events, holder).await };
        let forward = async {
            while let Some(event) = received.recv().await {
                if let EventKind::Warning { message, .. } = event.event {
                    self.notify(Event::Warning(message));
                }
            }
        };
        futures::join!(acquire, forward).0
    }

    /// Sends a write only if the Lease is held and was renewed recently.
    async fn guarded<T>(
        &self,
        lease: &Ownership,
        write: impl Future<Output = Result<T, PortError>>,
    ) -> Result<T, PortError> {
        match lease.fenced(self.clock) {
            None => lease.while_writing(write).await,
            Some(_) => Err(PortError::other("the Lease could not be renewed")),
        }
    }

    async fn write_record(
        &self,
        write: RecordWrite<'_>,
        lease: &Ownership,
    ) -> Result<(), PortError> {
        let previous = self.stored.borrow().clone();
        let began = self.clock.monotonic();
        self.is_unsure.set(true);
        loop {
            let request = self.api(self.kube.write_repair(previous.as_ref(), write));
            match self.guarded(lease, request).await {
                Ok(()) => break,
                Err(error) if error.is_transient() && self.since(began) < RECORD_TIMEOUT => {
                    self.clock.sleep(POLL).await;
                }
                Err(error) => return Err(error),
            }
        }
        tracing::debug!("wrote: the record");
        self.is_unsure.set(false);
        self.stored.replace(match write {
            RecordWrite::Store(repair) => Some(repair.clone()),
            RecordWrite::Finish | RecordWrite::FinishWithRun => None,
        });
        Ok(())
    }

    fn since(&self, moment: Duration) -> Duration {
        self.clock.monotonic().saturating_sub(moment)
    }

    /// Stops a temporary cluster that a failed restore would leave serving clients.
    async fn contain(&self, lease: &Ownership) {
        let stored = self.stored.borrow().clone();
        let Some(stored) = stored.filter(|it| it.temporary_server().is_some()) else {
            return;
        };
        let is_stopped = |step: &Step| matches!(step, Step::Unblock { .. });
        if let Some(repair) = containment(&stored, &self.view(Some(&stored)).await)
            && self.perform(repair, is_stopped, lease).await.is_err()
        {
            self.warn(
                "baoctl could not stop the empty temporary cluster, which may receive client \
                 requests"
                    .to_owned(),
            );
        }
    }

    /// Performs the remaining steps, up to the first for which `is_end` is true.
    async fn perform(
        &self,
        mut repair: Repair,
        is_end: fn(&Step) -> bool,
        lease: &Ownership,
    ) -> Result<Repair, Failure> {
        let mut shown = None;
        loop {
            // Storing the record also pauses the operator again, if it was unpaused in the
            // meantime.
            self.write_record(RecordWrite::Store(&repair), lease)
                .await?;
            let Some(step) = repair.step().filter(|it| !is_end(it)).cloned() else {
                return Ok(repair);
            };
            let number = repair.done + 1;
            let of = repair.steps.len();
            let current = Some((number, step.to_string()));
            if shown != current {
                shown = current;
                self.notify(Event::Step {
                    number,
                    of,
                    step: step.clone(),
                });
            }
            repair = Box::pin(self.step(&step, &repair, lease)).await?;
        }
    }

    async fn finish(&self, repair: Repair, lease: &Ownership) -> Result<Repair, Failure> {
        for volume in &repair.volumes {
            self.guarded(lease, self.remove_helper(volume)).await?;
        }
        let write = if repair.has_reinitialized() {
            RecordWrite::FinishWithRun
        } else {
            RecordWrite::Finish
        };
        self.write_record(write, lease).await?;
        Ok(repair)
    }

    /// Observes, decides and acts until the step completes or changes the repair record. Returns
    /// the new record, which the caller stores.
    async fn step(
        &self,
        step: &Step,
        repair: &Repair,
        lease: &Ownership,
    ) -> Result<Repair, Failure> {
        let snapshot = self.settings.request.snapshot.as_ref();
        let contents = snapshot.map_or_default(|it| it.contents.clone());
        let mut memory = Memory {
            contents,
            backup: match snapshot {
                Some(it) if it.record.bytes > SMALL_SNAPSHOT.into() => Backup::Postponed,
                _ if self.has_saved.get() => Backup::Taken,
                _ => Backup::Due,
            },
            has_marked: self.has_marked.get(),
            options: self.settings.request.options.clone(),
            ..Memory::default()
        };
        let mut deadline = self.clock.monotonic() + self.settings.step_timeout;
        let mut acted = self.clock.monotonic();
        let mut key_deadline = None;
        let mut first_act = None;
        let mut grace = None;
        if !matches!(step, Step::Bootstrap { .. }) {
            self.root.take();
        }
        loop {
            // An upload adds its backup to the record.
            let stored = self.stored.borrow().clone();
            let repair = stored.as_ref().unwrap_or(repair);
            let view = self.gate.observe(self.clock, self.view(Some(repair))).await;
            memory.temporary = self.root.borrow().as_ref().map(|it| it.seal);
            if let Some(last) = &mut memory.last {
                last.age = self.since(acted);
            }
            memory.cannot_mark = self.marker_attempts.get() == 0;
            memory.since_first_act = first_act.map(|it| self.since(it));
            memory.grace = grace.map(|(kind, began)| (kind, self.since(began)));
            let decision = next(step, repair, &view, &memory);
            grace = match (&decision, grace) {
                (Decision::Allow(kind, _), Some((current, _))) if *kind == current => grace,
                (Decision::Allow(kind, _), _) => Some((*kind, self.clock.monotonic())),
                _ => None,
            };
            memory.committed = view
                .leader()
                .and_then(|it| view.observed.node(&it.pod.name)?.applied_index());
            let is_last = matches!(decision, Decision::Finish(_));
            let (why, advice) = match decision {
                Decision::Done => return Ok(repair.advanced()),
                Decision::Store(repair) => return Ok(*repair),
                Decision::Fail(refusal) => return Err(refusal.into()),
                Decision::Warn(warning, repair) => {
                    self.warn(warning);
                    return Ok(*repair);
                }
                Decision::Wait(why) | Decision::Allow(_, why) => (
                    why,
                    stall::of_repair(&view.assessment, &view.observed, self.since(acted)),
                ),
                Decision::WaitForKeys(why, advice) => {
                    // While waiting for unseal keys, keep extending the deadline so that the step
                    // has its full timeout afterwards. Never extend it beyond `limit`.
                    let now = self.clock.monotonic();
                    let limit = *key_deadline.get_or_insert(now + unseal::TIMEOUT * 3);
                    deadline = deadline.max(limit.min(now + self.settings.step_timeout));
                    (why, vec![advice])
                }
                Decision::Act(act) | Decision::Finish(act) => {
                    tracing::debug!("starting: {act:?}");
                    let began = self.clock.monotonic();
                    let result = Box::pin(self.act(&act, repair, &view, &memory, lease)).await?;
                    tracing::debug!("wrote: {act:?}, {:?}", result.as_ref().map(drop));
                    acted = self.clock.monotonic();
                    // A transfer has its own timeouts, and can take longer than a step.
                    if matches!(act, Act::Save { .. } | Act::Upload) {
                        deadline += self.since(began);
                    }
                    // The marker of a recovery is not an action of the current step.
                    if act != Act::CreateMarker {
                        first_act.get_or_insert(acted);
                    }
                    let attempt = Attempt {
                        act: act.clone(),
                        has_succeeded: result.is_ok(),
                        age: Duration::ZERO,
                    };
                    // If a file operation failed with a transient error, leave it out of
                    // `memory.last` so that it is retried. With `--skip-unreachable`, a failure in
                    // `memory.last` would skip the step.
                    let may_pass = matches!(act, Act::Files(..))
                        && result.as_ref().is_err_and(PortError::is_transient);
                    memory.last = (!may_pass).then_some(attempt);
                    match result {
                        Ok(changed) if is_last => {
                            return Ok(changed.as_ref().unwrap_or(repair).advanced());
                        }
                        Ok(Some(changed)) => return Ok(changed),
                        Ok(None) => continue,
                        Err(error) => (
                            self.after_error(&act, error, repair, &view, lease).await?,
                            Vec::new(),
                        ),
                    }
                }
            };
            // If a short timeout ended a grace period, every new attempt would stop at the same point.
            let allowed = grace.filter(|(_, began)| *began <= deadline);
            let end = allowed.map(|(kind, began)| began + kind.duration() + POLL);
            self.wait(why, advice, deadline.max(end.unwrap_or_default()))
                .await?;
        }
    }

    async fn wait(
        &self,
        why: String,
        advice: Vec<NextStep>,
        deadline: Duration,
    ) -> Result<(), Failure> {
        if self.clock.monotonic() > deadline {
            return Err(Refusal::timed_out(&why, advice).into());
        }
        self.notify(Event::Waiting { why, advice });
        self.clock.sleep(POLL).await;
        Ok(())
    }

    /// Handles a failed write. Returns the reason to wait if the step continues, or the failure
    /// that ends the repair.
    async fn after_error(
        &self,
        act: &Act,
        error: PortError,
        repair: &Repair,
        view: &View,
        lease: &Ownership,
    ) -> Result<String, Failure> {
        if *act == Act::CreateMarker && matches!(repair.goal, Goal::Quorum { .. }) {
            let left = if error.is_transient() {
                self.marker_attempts.get() - 1
            } else {
                0
            };
            self.marker_attempts.set(left);
            if left == 0 {
                self.warn(format!(
                    "baoctl cannot write a marker to prove that the servers have the same data, \
                     so it checks only that they joined empty and reach the leader's Raft index: \
                     {error}"
                ));
            }
            return Ok(error.to_string());
        }
        let is_refused = matches!(error, PortError::Invalid(_) | PortError::Forbidden(_));
        let may_retry = match act {
            // Always retry: meanwhile, the user can fix the cause or join the server manually.
            Act::Join { .. } | Act::Initialize(_) => true,
            Act::Files(..) | Act::Terminate(_) | Act::Create(_)
                if self.settings.request.options.skips_unreachable && !error.is_transient() =>
            {
                self.warn(error.to_string());
                true
            }
            // Repeat a snapshot transfer only after a conflict, which means that the leader changed
            // or the pod is gone.
            Act::Save { .. } | Act::Upload => matches!(error, PortError::Conflict { .. }),
            _ => error.is_transient(),
        };
        if may_retry {
            self.clock.sleep(RETRY).await;
            return Ok(error.to_string());
        }
        // A restore into running servers changes nothing until the snapshot is accepted. If it
        // fails before that, remove the record, because there is nothing to resume.
        let is_unchanged = match repair.step() {
            Some(Step::Save) => repair.done == 0,
            Some(Step::Upload) => is_refused && Box::pin(self.still_has_marker(repair, view)).await,
            _ => false,
        };
        if is_unchanged && !repair.has_uploaded() {
            self.write_record(RecordWrite::Finish, lease).await?;
        }
        Err(match act {
            Act::Upload => match &error {
                PortError::Invalid(why) => Refusal::upload_failed(why).into(),
                _ => Refusal::upload_failed(&error.to_string()).into(),
            },
            Act::Files(_, FileOperation::Migrate { .. })
                if matches!(error, PortError::Invalid(_)) =>
            {
                Refusal::copy_failed(&error.to_string()).into()
            }
            _ => error.into(),
        })
    }

    async fn still_has_marker(&self, repair: &Repair, view: &View) -> bool {
        match (&repair.marker, view.leader()) {
            (Some(marker), Some(leader)) => {
                self.api(self.nodes.has_marker(leader, marker)).await == Ok(true)
            }
            (marker, _) => marker.is_none(),
        }
    }
}
