//! The planned faults that have not been injected yet.

use super::{
    fault::Fault,
    scenario::{Planned, When},
    sim_time::SimTime,
};

/// The faults that have not been injected yet.
#[derive(Debug, Clone, Default)]
pub struct Schedule {
    waiting: Vec<Planned>,
    /// The faults whose injection time is known, earliest first.
    due: Vec<(SimTime, Fault)>,
}

impl Schedule {
    /// Schedules a scenario's faults, with delays counted from `now`.
    #[must_use]
    pub fn of(planned: &[Planned], now: SimTime) -> Self {
        let mut schedule = Self::default();
        for planned in planned {
            match planned.when {
                When {
                    event: None,
                    write: None,
                    after,
                    ..
                } => schedule.at(now + after.unwrap_or_default(), planned.what.clone()),
                _ => schedule.waiting.push(planned.clone()),
            }
        }
        schedule
    }

    /// Schedules a fault for the given time.
    pub fn at(&mut self, moment: SimTime, fault: Fault) {
        // Faults with the same time keep the order in which they were scheduled.
        let place = self.due.partition_point(|(at, _)| *at <= moment);
        self.due.insert(place, (moment, fault));
    }

    /// Schedules the faults that this baoctl event triggers.
    pub fn event(&mut self, kind: &str, pod: Option<&str>, now: SimTime) {
        self.moved(now, |when| {
            when.event.as_deref() == Some(kind)
                && (when.pod.is_none() || when.pod.as_deref() == pod)
        });
    }

    /// Schedules the faults that baoctl's write with this number triggers.
    pub fn write(&mut self, number: u64, now: SimTime) {
        self.moved(now, |when| when.write == Some(number));
    }

    /// Whether any fault is waiting for a baoctl event.
    #[must_use]
    pub fn listens(&self) -> bool {
        self.waiting
            .iter()
            .any(|planned| planned.when.event.is_some())
    }

    /// When the next fault is due.
    #[must_use]
    pub fn due(&self) -> Option<SimTime> {
        self.due.first().map(|(at, _)| *at)
    }

    /// Removes and returns the next fault that is due by `now`.
    pub fn take(&mut self, now: SimTime) -> Option<Fault> {
        if self.due()? > now {
            return None;
        }
        let (_, fault) = self.due.remove(0);
        Some(fault)
    }

    /// The faults scheduled for a future time.
    pub(super) fn due_later(&self) -> impl Iterator<Item = &(SimTime, Fault)> {
        self.due.iter()
    }

    /// The faults still waiting for their triggering event or write.
    pub(super) fn waiting(&self) -> impl Iterator<Item = &Planned> {
        self.waiting.iter()
    }

    fn moved(&mut self, now: SimTime, is: impl Fn(&When) -> bool) {
        let mut at = 0;
        while at < self.waiting.len() {
            if is(&self.waiting[at].when) {
                let planned = self.waiting.remove(at);
                self.at(now + planned.when.after.unwrap_or_default(), planned.what);
            } else {
                at += 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn an_event_triggers_its_fault_once_after_the_configured_delay() {
        let planned = Planned {
            when: When {
                event: Some("podReplaced".to_owned()),
                pod: Some("prod-2".to_owned()),
                after: Some(Duration::from_millis(500)),
                ..When::default()
            },
            what: Fault::Unpause {},
        };
        let mut schedule = Schedule::of(&[planned], SimTime::START);
        let at = SimTime::START + Duration::from_secs(9);
        schedule.event("podReplaced", Some("prod-1"), at);
        assert_eq!(schedule.due(), None);
        schedule.event("podReplaced", Some("prod-2"), at);
        schedule.event("podReplaced", Some("prod-2"), at);
        let due = at + Duration::from_millis(500);
        assert_eq!(schedule.due(), Some(due));
        assert_eq!(schedule.take(at), None);
        assert_eq!(schedule.take(due), Some(Fault::Unpause {}));
        assert_eq!(schedule.take(due), None);
    }
}
