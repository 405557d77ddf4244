//! A renderer that passes baoctl's events to the simulation, so that they can trigger faults. It
//! also displays faults as they are injected.

use std::{cell::RefCell, convert::Infallible, future::poll_fn, io, rc::Rc};

use jiff::Timestamp;

use crate::{
    event::{Event, EventKind},
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        exit_code::ExitCode,
        names::PodName,
        run::halt::HaltReason,
    },
    sim::{injected_faults::InjectedFault, world::Shared},
    ui::{Renderer, document::Document},
};

/// The output state of one rehearsal, shared by all of its simulated processes.
#[derive(Default)]
pub(super) struct OutputState {
    /// The renderer that displays events, or `None` if only the outcome is needed.
    pub(super) screen: Option<Box<dyn Renderer>>,
    /// The last process's result.
    pub(super) result: Option<Document>,
    /// Why the last process halted, if it did.
    pub(super) halt: Option<HaltReason>,
    /// The plan that a process showed last.
    #[cfg(test)]
    pub(super) plan: Option<crate::model::run::plan::Plan>,
    /// The warnings of all processes, with their times.
    #[cfg(test)]
    pub(super) warnings: Vec<(Timestamp, String)>,
    /// The sequence number of the last recorded event. It continues across processes.
    shown: u64,
}

impl OutputState {
    pub(super) fn on(screen: Option<Box<dyn Renderer>>) -> Self {
        Self {
            screen,
            ..Self::default()
        }
    }

    /// Whether the last process could not roll back, because the new version has been leader.
    pub(super) fn is_shut(&self) -> bool {
        let refused = |finding: &Finding| {
            finding.id == CheckId::VersionNoDowngrade && finding.verdict == Verdict::Fail
        };
        let halted = matches!(
            self.halt,
            Some(HaltReason::BeyondTheDoor | HaltReason::NoWayBack)
        );
        let result = match &self.result {
            Some(Document::UpgradeResult(result)) => Some(result),
            _ => None,
        };
        halted || result.is_some_and(|result| result.findings.iter().any(refused))
    }

    fn show(&mut self, event: &Event) -> io::Result<()> {
        #[cfg(test)]
        match &event.event {
            EventKind::Planned { plan } => self.plan = Some((**plan).clone()),
            EventKind::Warning { message, .. } => self.warnings.push((event.at, message.clone())),
            _ => {}
        }
        let Some(screen) = &mut self.screen else {
            return Ok(());
        };
        if !event.event.is_recorded() {
            return screen.event(event);
        }
        self.shown += 1;
        screen.event(&Event {
            seq: self.shown,
            ..event.clone()
        })
    }

    /// Shows the command line with which baoctl is run again.
    pub(super) fn show_command(&mut self, at: Timestamp, command: String) -> io::Result<()> {
        self.show(&Event {
            seq: 0,
            at,
            event: EventKind::Typed { command },
        })
    }

    /// Shows each fault that was injected, or that was due but could not be injected.
    pub(super) fn show_strikes(&mut self, strikes: &[InjectedFault]) -> io::Result<()> {
        strikes.iter().try_for_each(|strike| {
            self.show(&Event {
                seq: 0,
                at: strike.at.wall(),
                event: EventKind::FaultStruck {
                    fault: strike.fault.name(),
                    pod: strike.pod.clone().map(PodName),
                    message: strike.fault.text(strike.pod.as_deref()),
                    missed: strike.missed.clone(),
                },
            })
        })
    }
}

/// Shows faults as they are injected. Never completes.
pub(super) async fn show_strikes(world: &Shared, told: &Rc<RefCell<OutputState>>) -> Infallible {
    loop {
        let strikes = poll_fn(|cx| world.lock().poll_strikes(cx.waker())).await;
        if let Err(error) = told.borrow_mut().show_strikes(&strikes) {
            // Only log the failed write. The run detects the closed output at its next event.
            tracing::debug!(%error, "the screen is gone");
        }
    }
}

/// The renderer of one simulated baoctl process.
pub(super) struct EventTap {
    world: Shared,
    told: Rc<RefCell<OutputState>>,
}

impl EventTap {
    pub(super) fn new(world: &Shared, told: &Rc<RefCell<OutputState>>) -> Self {
        told.borrow_mut().halt = None;
        Self {
            world: world.clone(),
            told: Rc::clone(told),
        }
    }
}

impl Renderer for EventTap {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        self.world.lock().hear(|| name_and_pod(event));
        let mut told = self.told.borrow_mut();
        if let EventKind::Halted { halt, .. } = &event.event {
            self.world.lock().oracle.halts();
            told.halt = Some(halt.reason);
        }
        if let EventKind::Planned { .. } = &event.event {
            let mut world = self.world.lock();
            world.hear_plan();
            if told
                .halt
                .take_if(|it| *it == HaltReason::TargetChanged)
                .is_some()
            {
                world.oracle.resumes();
            }
        }
        if matches!(event.event, EventKind::LeaderChanged { planned: true, .. })
            || matches!(&event.event, EventKind::PodDone { timings, .. } if timings.total_ms() > 0)
        {
            self.world.lock().check_status(&[]);
        }
        // Before this event, show any faults that have not been shown yet.
        let strikes = self.world.lock().untold_strikes();
        told.show_strikes(&strikes)?;
        told.show(event)
    }

    /// Stores the result instead of showing it, because another process may follow.
    fn close(&mut self, result: &Document) -> io::Result<()> {
        if let Document::UpgradeResult(run) = result
            && run.exit_code == ExitCode::Paused
            && run.run.is_some()
        {
            let completed: Vec<String> = run.pods.iter().map(|it| it.pod.to_string()).collect();
            self.world.lock().check_status(&completed);
        }
        self.told.borrow_mut().result = Some(result.clone());
        Ok(())
    }
}

/// Returns an event's `type` in the JSON stream, and the pod that the event is about, if any.
fn name_and_pod(event: &Event) -> Option<(String, Option<String>)> {
    let value = serde_json::to_value(&event.event).ok()?;
    let text = |key: &str| {
        value
            .get(key)
            .and_then(|value| value.as_str())
            .map(str::to_owned)
    };
    Some((text("type")?, text("pod")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_event_name_and_pod_are_extracted_from_an_event() {
        let event = |event| Event {
            seq: 1,
            at: Timestamp::UNIX_EPOCH,
            event,
        };
        let pod = PodName::of("prod", 2);
        assert_eq!(
            name_and_pod(&event(EventKind::PodReady { pod })),
            Some(("podReady".to_owned(), Some("prod-2".to_owned())))
        );
        assert_eq!(
            name_and_pod(&event(EventKind::LeaseAcquired)),
            Some(("leaseAcquired".to_owned(), None))
        );
    }
}
