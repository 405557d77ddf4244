//! Checks each of baoctl's writes against the invariants.

use std::time::Duration;

use super::{FRESH, Oracle, View, WriteEffect};
use crate::sim::sim_time::SimTime;

/// The longest time between the final observation before a disruptive write and the arrival of that
/// write. It covers two requests and one poll of all servers.
pub(super) const MAX_TRANSIT_TIME: Duration = Duration::from_millis(250);

/// The minimum time from a step-down to the next step-down, or to the replacement of that pod (R8).
/// Slightly below the rule's 12 s, because the requests arrive with different latencies.
pub(super) const SETTLE: Duration = Duration::from_millis(11_900);

impl Oracle {
    /// Checks a write that took effect at `now` against the cluster state just before the write.
    pub fn wrote(&mut self, effect: &WriteEffect, conditional: bool, before: &View, now: SimTime) {
        self.verdict.judged += 1;
        let text = format!("baoctl: {effect:?}");
        self.note(now, &text);
        for id in ["S1", "S10"] {
            self.check(id);
        }
        if before.selected.is_none() {
            self.check("S13");
        }
        self.goes_on(effect, now);
        self.safeguarded(effect, before, now);
        self.follow_claims(effect, now);
        if !conditional {
            self.violated("S10", now, format!("unconditional: {effect:?}"));
        }
        match &before.lease {
            Some((holder, left)) if *left > 0 && self.holder.as_ref() == Some(holder) => {}
            Some((holder, left)) => {
                self.violated(
                    "S1",
                    now,
                    format!("wrote while {holder} held the lease for another {left} s: {effect:?}"),
                );
            }
            None => self.violated("S1", now, format!("wrote without the lease: {effect:?}")),
        }
        let towards = matches!(
            effect,
            WriteEffect::Release { .. }
                | WriteEffect::StepDown { .. }
                | WriteEffect::Template { .. }
        );
        let shut = self
            .shut_since
            .is_some_and(|since| now.since(since) > MAX_TRANSIT_TIME);
        if self.back && towards {
            self.check("R6");
        }
        if self.back && shut && towards {
            self.violated(
                "R6",
                now,
                format!("rolled back after the point of no return: {effect:?}"),
            );
        }
        if let WriteEffect::Release { pod, .. } | WriteEffect::StepDown { pod } = effect {
            let moves_leader = matches!(effect, WriteEffect::StepDown { .. });
            self.on_checked_input(pod, moves_leader, before, now);
        }
        match effect {
            WriteEffect::Release { pod, uid } => self.released(pod, uid, before, now),
            WriteEffect::Partition { from, to } => self.partition(*from, *to, before, now),
            WriteEffect::Template { version } => self.template(version, before, now),
            WriteEffect::Declaration { version } => self.declared(version, before, now),
            WriteEffect::Recorded { ordinals } => self.recorded(ordinals, before, now),
            WriteEffect::StepDown { pod } => self.step_down(pod, before, now),
            WriteEffect::Success { version } => self.success(version, before, now),
            WriteEffect::Deletion { what } => {
                self.violated("S13", now, format!("deleted {what}"));
            }
            WriteEffect::Other { .. } => {}
            _ => self.coloured(effect, before, now),
        }
    }

    /// Records a violation of S10: a duplicated write took effect twice.
    pub fn changed_twice(&mut self, what: &str, now: SimTime) {
        self.violated(
            "S10",
            now,
            format!("a repeated write took effect twice: {what}"),
        );
    }

    fn template(&mut self, version: &str, before: &View, now: SimTime) {
        if self.by_template {
            self.declared(version, before, now);
        } else {
            self.intended(before, now);
        }
        if version != self.tag {
            // The template left the target version. After the point of no return, this violates R6.
            let invariant = if self.door_shut { "R6" } else { "S9" };
            let text = format!("the template changed to {version}");
            self.violated(invariant, now, text);
        }
        self.check("R1");
        self.check("R7");
        let held = before.set.on_delete || before.set.partition >= before.set.replicas;
        if !held || !before.set.observed {
            self.violated(
                "R1",
                now,
                format!("the template changed to {version} before the lock was observed"),
            );
        }
    }

    fn step_down(&mut self, pod: &str, before: &View, now: SimTime) {
        for id in ["S2", "S6", "R8", "L4"] {
            self.check(id);
        }
        let node = before.nodes.iter().find(|node| node.pod == pod);
        let heirs = before
            .nodes
            .iter()
            .filter(|node| node.voter && node.pod != pod);
        if heirs.count() == 0 {
            let text = format!("{pod} stepped down with no server able to take over");
            self.violated("S2", now, text);
        }
        self.led_back(pod, before, now);
        let barred = self.barred(pod, before, now);
        if !barred.is_empty() {
            let text = format!(
                "{pod} stepped down while {} could not lead",
                barred.join(", ")
            );
            self.violated("S2", now, text);
        }
        let older = before.older_voters(&self.tag);
        // Skip this check in a rollback: the other voters are newer, and R6 covers the point of no
        // return.
        if let Some(node) = node
            && !self.back
            && node.active
            && node.version == self.tag
            && !older.is_empty()
        {
            let text = format!(
                "{pod} runs {} and steps down before {}",
                node.version,
                older.join(", ")
            );
            self.violated("S6", now, text);
        }
        if let Some((_, at)) = &self.stepped_down
            && now.since(*at) < SETTLE
        {
            let text = format!("two step-downs within {} ms", now.since(*at).as_millis());
            self.violated("R8", now, text);
        }
        self.steps_down_again(pod, now);
        self.stepped_down = Some((pod.to_owned(), now));
    }

    /// Returns the voters other than `pod` that would fail to become active if they were elected.
    pub(super) fn barred<'v>(&self, pod: &str, before: &'v View, now: SimTime) -> Vec<&'v str> {
        let others = before.nodes.iter();
        others
            .filter(|other| other.voter && other.pod != pod && other.cannot_lead)
            .map(|other| other.pod.as_str())
            .filter(|other| {
                let since = self.barred.get(*other);
                since.is_some_and(|since| now.since(*since) > FRESH)
            })
            .collect()
    }

    /// Whether `spec.version` differs from the target. A change made while the write was in flight
    /// does not count.
    pub(super) fn is_otherwise_declared(&self, before: &View, now: SimTime) -> bool {
        before.declared != self.target
            && self
                .otherwise_declared
                .is_none_or(|since| now.since(since) > MAX_TRANSIT_TIME)
    }

    /// S11: checks that `spec.version` is the target before baoctl changes anything else.
    pub(super) fn intended(&mut self, before: &View, now: SimTime) {
        self.check("S11");
        // A blue/green rollback restores blue first: an operator that finds the old version in
        // the spec deletes green at once.
        let restores_blue = self.back && before.selected.is_some();
        if self.is_otherwise_declared(before, now) && !restores_blue {
            let text = format!("made a change while spec.version is {}", before.declared);
            self.violated("S11", now, text);
        }
    }

    fn declared(&mut self, version: &str, before: &View, now: SimTime) {
        self.check("S9");
        // baoctl may set `spec.version` only once. If another user changes it, the run must stop.
        if self.declared || version != self.target {
            let text = format!("spec.version went from {} to {version}", before.declared);
            self.violated("S9", now, text);
        }
        self.declared = true;
    }

    fn recorded(&mut self, ordinals: &[u32], before: &View, now: SimTime) {
        self.check("S7");
        for pod in before
            .pods
            .iter()
            .filter(|pod| ordinals.contains(&pod.ordinal))
        {
            let since = self.unfit.get(&pod.name);
            let unfit = since.is_some_and(|since| now.since(*since) > FRESH);
            let unproven = self.unproven(before, now).any(|other| other == pod.name);
            // Ignore a pod that another client deleted while the write was in flight.
            let ours = self.released.get(&pod.name) == Some(&pod.uid);
            let away = self.away.get(&pod.name);
            let long = away.is_some_and(|at| now.since(*at) > MAX_TRANSIT_TIME);
            let going = pod.terminating && (ours || long);
            if pod.version != self.tag || going || unfit || unproven {
                let text = format!("{} was recorded as done too early", pod.name);
                self.violated("S7", now, text);
            }
        }
    }

    /// L5: checks that a write of the lease does not take it from a holder whose lease is valid.
    pub fn leased(&mut self, holder: Option<&str>, before: &View, now: SimTime) {
        let Some(holder) = holder else { return };
        self.check("L5");
        if let Some((other, left)) = &before.lease
            && *left > 0
            && other != holder
        {
            let text = format!("{holder} took the lease from {other} with {left} s remaining");
            self.violated("L5", now, text);
        }
        if self.holder.as_deref() != Some(holder) {
            // The limits apply per process, so a new lease holder starts from zero.
            self.times_released.clear();
            self.in_vain = 0;
        }
        self.holder = Some(holder.to_owned());
        self.driver = Some(holder.to_owned());
    }

    /// Records that a new baoctl process started. It must acquire the lease before it writes.
    pub fn begun_again(&mut self) {
        self.driver = None;
        self.halted = false;
    }

    /// Whether the current baoctl process has acquired the lease.
    #[must_use]
    pub const fn is_driven(&self) -> bool {
        self.driver.is_some()
    }
}
