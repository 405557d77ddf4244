//! Checks the writes that let a pod be replaced: an eviction, a deletion or a lowered partition.
//! Also checks for pods that are replaced without such a write.

use std::time::Duration;

use super::{FRESH, NodeSeen, Oracle, PodSeen, View, acts::SETTLE};
use crate::sim::sim_time::SimTime;

/// How many times one process may replace the same pod: once for the upgrade, once if that pod is
/// lost during the run, and once more.
const MOST_RELEASES: u32 = 3;

/// The longest election after a leader was killed (`docs/facts/openbao.md` O8).
const ELECTION: Duration = Duration::from_millis(15_200);

impl Oracle {
    #[expect(clippy::too_many_lines, reason = "one check for each invariant")]
    pub(super) fn released(&mut self, pod: &str, uid: &str, before: &View, now: SimTime) {
        self.check("S2");
        self.check("S3");
        self.check("S4");
        self.check("S5");
        self.check("S9");
        self.check("L1");
        let lasting =
            |since: Option<&SimTime>| since.is_some_and(|since| now.since(*since) > FRESH);
        // A pod whose server never started takes no part in elections, so replacing it is safe even
        // without a leader.
        let carries = before.nodes.iter().any(NodeSeen::leads) || !before.never_ran(pod);
        let blocks_election = self.blocks_election(pod, before, now);
        let carries = carries && !blocks_election && !self.is_stranded(pod, before, now);
        // S2: all other voters must be healthy, to keep the quorum while this pod is down.
        let unfit: Vec<String> = before
            .nodes
            .iter()
            .filter(|node| node.voter && node.pod != pod && lasting(self.unfit.get(&node.pod)))
            .map(|node| node.pod.clone())
            .collect();
        if carries && !unfit.is_empty() {
            let text = format!(
                "{pod} was released while {} could not form a quorum",
                unfit.join(", ")
            );
            self.violated("S2", now, text);
        }
        let unproven: Vec<&str> = self
            .unproven(before, now)
            .filter(|other| *other != pod)
            .collect();
        if carries && !unproven.is_empty() {
            let text = format!(
                "{pod} was released before {} was observed in sync twice",
                unproven.join(", ")
            );
            self.violated("S2", now, text);
        }
        // S2: no further pod moves to a version that cannot lead. A server that is still to be
        // replaced does not count: a rollback is the remedy for it, and cannot wait for it.
        let mut barred = self.barred(pod, before, now);
        let runs_target = |node: &NodeSeen, pod: &str| node.pod == pod && node.version == self.tag;
        barred.retain(|pod| before.nodes.iter().any(|node| runs_target(node, pod)));
        if !barred.is_empty() && before.active().is_some_and(|node| node.version != self.tag) {
            let text = format!(
                "{pod} was released while {} could not lead",
                barred.join(", ")
            );
            self.violated("S2", now, text);
        }
        // S3: baoctl must replace one pod at a time.
        let others: Vec<String> = self
            .released
            .iter()
            .filter(|(other, _)| *other != pod)
            .map(|(other, _)| other.clone())
            .collect();
        if !others.is_empty() {
            let text = format!(
                "{pod} was released before {} had recovered",
                others.join(", ")
            );
            self.violated("S3", now, text);
        }
        // S5: the cluster must have a leader.
        let leaderless = self.leaderless;
        if carries && leaderless.is_some_and(|since| now.since(since) > FRESH) {
            self.violated(
                "S5",
                now,
                format!("{pod} was released while there was no leader"),
            );
        }
        // S4, S6: baoctl must not replace the active server's pod.
        let voters = before.voters_that_run();
        let mut others = before.pods.iter().filter(|other| other.name != pod);
        let is_new = |pod: &PodSeen| pod.version == self.tag && !self.restarts.contains(&pod.uid);
        let is_last = self.tokenless && others.all(is_new);
        if let Some((active, since)) = &self.active
            && active == pod
            && voters > 1
            && before.active().is_some_and(|node| node.pod == *pod)
            && now.since(*since) > FRESH
            && !is_last
            && !blocks_election
        {
            let text = format!("{pod} was released while it was the active server");
            self.violated("S4", now, text);
        }
        if self.stepped_down.as_ref().is_some_and(|(of, _)| of == pod) {
            self.check("R8");
        }
        if let Some((stepped, at)) = &self.stepped_down
            && stepped == pod
            && now.since(*at) < SETTLE
        {
            let text = format!(
                "{pod} was released {} ms after its step-down",
                now.since(*at).as_millis()
            );
            self.violated("R8", now, text);
        }
        if self.is_otherwise_declared(before, now) {
            let text = format!(
                "{pod} was released while spec.version is {}",
                before.declared
            );
            self.violated("S9", now, text);
        }
        self.released.insert(pod.to_owned(), uid.to_owned());
        let times = self.times_released.entry(pod.to_owned()).or_default();
        *times += 1;
        if *times > MOST_RELEASES + u32::from(self.has_second_rollout) {
            let text = format!("{pod} was released {times} times");
            self.violated("L1", now, text);
        }
    }

    /// Whether the pod's server hangs in baoctl's step-down, and the others have a quorum.
    pub(super) fn blocks_election(&self, pod: &str, before: &View, now: SimTime) -> bool {
        let asked = self.stepped_down.as_ref().is_some_and(|(of, _)| of == pod);
        let hangs = before.nodes.iter().any(|it| it.pod == pod && it.hangs);
        let voters = || before.nodes.iter().filter(|node| node.voter);
        let others = || voters().filter(|node| node.pod != pod);
        let is_up = |node: &&NodeSeen| {
            let since = self.silent.get(&node.pod);
            since.is_none_or(|since| now.since(*since) <= FRESH)
        };
        asked && hangs && others().filter(is_up).count() > voters().count() / 2
    }

    /// Whether all voters are up but none is active, and replacing `pod` can end that. Either the
    /// setup of its own server failed, or the voters of the old version can keep winning elections
    /// although they can no longer lead. A single one can hang after it wins (O1), which only time
    /// distinguishes from an election.
    ///
    /// A voter from outside the StatefulSet has no server and cannot end the outage, so it is
    /// ignored. A missing pod of the StatefulSet returns, so baoctl must wait for it.
    fn is_stranded(&self, pod: &str, before: &View, now: SimTime) -> bool {
        let has_all_pods = before.pods.len() >= before.set.replicas as usize;
        let is_foreign = |node: &NodeSeen| has_all_pods && node.version.is_empty();
        let voters = || before.nodes.iter().filter(|it| it.voter && !is_foreign(it));
        let old = voters().filter(|node| node.version != self.tag).count();
        let has_lasted = self.leaderless.is_some_and(|it| now.since(it) > ELECTION);
        let enough = if has_lasted { 1 } else { 2 };
        let own = voters().find(|node| node.pod == pod && node.cannot_lead);
        let can_end = if before.door_is_shut {
            let is_new = own.is_some_and(|node| node.version == self.tag);
            !self.back && (is_new || old >= voters().count().min(enough))
        } else {
            own.is_some()
        };
        can_end && voters().all(|node| node.serving && !node.active)
    }

    pub(super) fn partition(&mut self, from: u32, to: u32, before: &View, now: SimTime) {
        let let_go = before
            .pods
            .iter()
            .filter(|pod| (to..from).contains(&pod.ordinal) && pod.version != self.tag)
            .count();
        // Raising the partition cancels the replacement of pods that are not terminating yet.
        for pod in &before.pods {
            let taken_back = (from..to).contains(&pod.ordinal) && !pod.terminating;
            if taken_back && self.released.get(&pod.name) == Some(&pod.uid) {
                self.released.remove(&pod.name);
            }
        }
        // Raising the partition replaces no pod, so it may precede the write of `spec.version`.
        if to < from {
            self.intended(before, now);
        }
        if to < from && let_go > 0 {
            self.falls(from, to, before, now);
        }
        if let_go > 1 {
            self.violated(
                "R2",
                now,
                format!("the partition was lowered from {from} to {to}"),
            );
        }
    }

    /// Checks a lowered partition: the pods at or above the previous partition must run the target
    /// (R3), and all pods must be Ready (R4).
    fn falls(&mut self, from: u32, to: u32, before: &View, now: SimTime) {
        for id in ["R2", "R3", "R4"] {
            self.check(id);
        }
        let above = before.pods.iter().filter(|pod| pod.ordinal >= from);
        let older = above.filter(|pod| pod.version != self.tag);
        let older: Vec<&str> = older.map(|pod| pod.name.as_str()).collect();
        if !older.is_empty() {
            let text = format!(
                "the partition was lowered to {to} while {} runs another version",
                older.join(", ")
            );
            self.violated("R3", now, text);
        }
        let unready = before.pods.iter().filter(|pod| {
            let since = self.away.get(&pod.name);
            // A rollback is the remedy for a broken pod, so it cannot wait for that pod.
            let is_rolled_back = self.back && pod.ordinal == to;
            !is_rolled_back && since.is_some_and(|since| now.since(*since) > FRESH)
        });
        let unready: Vec<&str> = unready.map(|pod| pod.name.as_str()).collect();
        if !unready.is_empty() {
            let text = format!(
                "the partition was lowered to {to} while {} is not Ready",
                unready.join(", ")
            );
            self.violated("R4", now, text);
        }
    }

    /// Records that a user unpaused the operator while baoctl could not pause it again, because
    /// baoctl was killed, disconnected or waiting for the previous lease to expire.
    ///
    /// Under `OnDelete`, nothing then stops the operator's rollout. A partition cannot replace
    /// `OnDelete` while a missing pod must be recreated on the new version
    /// (`docs/facts/operator.md` P20).
    pub fn unpaused_alone(&mut self, view: &View) {
        let old_leads = !view.is_led_by(&self.tag);
        // Blue/green StatefulSets always use `OnDelete`, but their templates never change, so there
        // is no rollout to start.
        let coloured = view.selected.is_some();
        self.verdict.exposed |= !coloured && view.set.on_delete && old_leads;
    }

    /// R7: checks that the StatefulSet controller replaces only pods that baoctl selected. Until
    /// the new version leads, any other replacement could take down the leader or break the quorum.
    pub fn taken(&mut self, pod: &str, uid: &str, view: &View, now: SimTime) {
        self.note(now, &format!("the controller replaces {pod}"));
        let ours = self.released.get(pod).is_some_and(|let_go| let_go == uid);
        let new_leads = view.is_led_by(&self.tag);
        if self.verdict.exposed {
            return;
        }
        if !ours && !new_leads && self.declared {
            let text = format!("{pod} was replaced without being released");
            self.violated("R7", now, text);
        }
    }
}
