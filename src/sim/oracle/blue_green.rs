//! Checks each write of a blue/green upgrade (G in `docs/development/invariants.md`).

use serde_json::Value;

use super::{FRESH, Left, NodeSeen, Oracle, View, WriteEffect, acts::SETTLE};
use crate::sim::sim_time::SimTime;

impl Oracle {
    /// Checks a blue/green write against the cluster state just before the write.
    pub(super) fn coloured(&mut self, effect: &WriteEffect, before: &View, now: SimTime) {
        self.named(effect, now);
        match effect {
            WriteEffect::Demote { pod } => {
                self.taken.insert(pod.clone());
            }
            WriteEffect::Promote { pod } | WriteEffect::RemovePeer { pod } => {
                self.taken.remove(pod);
            }
            _ => {}
        }
        match effect {
            WriteEffect::Promote { pod } => self.promoted(pod, before, now),
            WriteEffect::Demote { pod } => self.demoted(pod, before, now),
            WriteEffect::RemovePeer { pod } => self.removed(pod, before, now),
            WriteEffect::Select { set } => self.selected(set, before, now),
            WriteEffect::Emptied { set } => self.emptied(set, before, now),
            // Each StatefulSet must stay as the operator renders it for its revision, because it
            // serves clients now or may do so after a rollback.
            WriteEffect::Reshaped { set } => {
                self.check("G8");
                self.violated("G8", now, format!("{set} was changed in place"));
            }
            WriteEffect::Unclaimed { pod } => self.unclaimed(pod, before, now),
            _ => {}
        }
    }

    /// S12: checks that the Raft ID in a membership change is the name of a current or former pod.
    fn named(&mut self, effect: &WriteEffect, now: SimTime) {
        let (WriteEffect::Promote { pod }
        | WriteEffect::Demote { pod }
        | WriteEffect::RemovePeer { pod }) = effect
        else {
            return;
        };
        self.check("S12");
        if !self.pods.contains(pod) {
            let text = format!("{pod} is not the name of a pod: {effect:?}");
            self.violated("S12", now, text);
        }
    }

    /// G6: checks that a deleted volume does not belong to a Raft member.
    fn unclaimed(&mut self, pod: &str, before: &View, now: SimTime) {
        self.check("G6");
        if before.nodes.iter().any(|node| node.pod == pod) {
            let text = format!("the volume of {pod} was deleted while it was a Raft member");
            self.violated("G6", now, text);
        }
    }

    /// Whether a server has been unhealthy long enough for baoctl to have observed it.
    fn is_unfit_for_long(&self, node: &NodeSeen, before: &View, now: SimTime) -> bool {
        let since = self.ailing.get(&node.pod);
        !node.is_fit(before.committed) && since.is_some_and(|since| now.since(*since) > FRESH)
    }

    /// Tracks the health of all Raft members, including the non-voters that the quorum checks skip.
    pub(super) fn follow_members(&mut self, view: &View, now: SimTime) {
        for node in &view.nodes {
            if node.is_fit(view.committed) {
                self.ailing.remove(&node.pod);
            } else {
                self.ailing.entry(node.pod.clone()).or_insert(now);
            }
        }
    }

    /// Counts the healthy Raft members of a StatefulSet.
    fn fit_of(&self, set: &str, before: &View, now: SimTime) -> usize {
        let members = before.nodes.iter().filter(|node| colour(&node.pod) == set);
        let fit = members.filter(|node| !self.is_unfit_for_long(node, before, now));
        fit.count()
    }

    /// G1: checks a promotion. The server must be a member of this Raft cluster, all servers of its
    /// StatefulSet must be healthy, and the pre-promotion hook must have succeeded.
    fn promoted(&mut self, pod: &str, before: &View, now: SimTime) {
        self.check("G1");
        if !before.nodes.iter().any(|node| node.pod == pod) {
            let text = format!("{pod} was promoted but is not a Raft member");
            self.violated("G1", now, text);
            return;
        }
        if before.hook_owed && !self.back {
            let text = format!("{pod} was promoted before the hook had succeeded");
            self.violated("G1", now, text);
        }
        let fit = self.fit_of(colour(pod), before, now);
        if fit < before.replicas() {
            let text = format!(
                "{pod} was promoted while only {fit} servers of its StatefulSet were healthy"
            );
            self.violated("G1", now, text);
        }
    }

    /// Checks a demotion. All servers of the other StatefulSet must be voters (G3), and the
    /// remaining healthy voters must be a quorum of the current voters (G2).
    fn demoted(&mut self, pod: &str, before: &View, now: SimTime) {
        self.check("G2");
        self.check("G3");
        let voters = before.nodes.iter().filter(|node| node.voter);
        let fit: Vec<&NodeSeen> = voters
            .clone()
            .filter(|node| node.pod != pod && !self.is_unfit_for_long(node, before, now))
            .collect();
        let others = fit.iter().filter(|node| colour(&node.pod) != colour(pod));
        let others = others.count();
        // A single-server cluster has two voters here, and no failure tolerance to preserve. The
        // voter that remains commits the change alone.
        let quorum = match before.replicas() {
            1 => 1,
            _ => voters.count() / 2 + 1,
        };
        if others < before.replicas() {
            let text = format!(
                "{pod} was demoted while only {others} servers of the other StatefulSet were \
                 voters"
            );
            self.violated("G3", now, text);
        }
        if fit.len() < quorum {
            let text = format!(
                "{pod} was demoted while only {} other voters were healthy",
                fit.len()
            );
            self.violated("G2", now, text);
        }
    }

    /// G7: checks that a rollback moves leadership only to a StatefulSet whose servers all vote.
    pub(super) fn led_back(&mut self, pod: &str, before: &View, now: SimTime) {
        if !self.back || before.selected.is_none() {
            return;
        }
        self.check("G7");
        let voters = before.nodes.iter().filter(|node| node.voter);
        let others = voters.filter(|node| colour(&node.pod) != colour(pod));
        let others = others.count();
        if others < before.replicas() {
            let text = format!(
                "{pod} stepped down while only {others} servers of the other StatefulSet were \
                 voters"
            );
            self.violated("G7", now, text);
        }
    }

    /// G9: checks that no voter has a pending demotion, which autopilot would apply later.
    pub(super) fn left_to_vote(&mut self, view: &View, now: SimTime) {
        self.check("G9");
        let mut voters = view.nodes.iter().filter(|node| node.voter);
        if let Some(node) = voters.find(|node| self.taken.contains(&node.pod)) {
            let text = format!("{} is still a voter but is due to be demoted", node.pod);
            self.violated("G9", now, text);
        }
    }

    /// Checks that a removed peer is neither a voter nor the leader (G5). In a rollback, it must
    /// not belong to the leader's StatefulSet either (G7).
    fn removed(&mut self, pod: &str, before: &View, now: SimTime) {
        self.check("G5");
        let member = before.nodes.iter().find(|node| node.pod == pod);
        if let Some(node) = member.filter(|node| node.voter || node.leads()) {
            let what = if node.leads() {
                "was the leader"
            } else {
                "was a voter"
            };
            self.violated("G5", now, format!("{pod} was removed while it {what}"));
        }
        let mut leading = before.nodes.iter().filter(|node| node.leads());
        if self.back
            && let Some(leader) = leading.find(|node| colour(&node.pod) == colour(pod))
        {
            let text = format!("{pod} was removed while {} was the leader", leader.pod);
            self.violated("G7", now, text);
        }
    }

    /// G4: checks that traffic moves only to a StatefulSet that has the leader and is fully Ready.
    fn selected(&mut self, set: &str, before: &View, now: SimTime) {
        self.check("G4");
        let mut leading = before.nodes.iter().filter(|node| node.leads());
        let elsewhere = leading.find(|node| colour(&node.pod) != set);
        // A leader that has accepted a step-down no longer serves clients, even if a download
        // delays the step-down (`docs/facts/openbao.md` O10).
        let lets_go = |pod: &String, since: SimTime| {
            let asked = self.stepped_down.as_ref();
            asked.is_some_and(|(node, at)| node == pod && *at >= since && now.since(*at) < SETTLE)
        };
        if let Some(leader) = elsewhere {
            let lately = self.active.as_ref().filter(|(pod, _)| *pod == leader.pod);
            let lately = lately.filter(|(pod, since)| !lets_go(pod, *since));
            if lately.is_some_and(|(_, since)| now.since(*since) > FRESH) {
                let text = format!("traffic went to {set} while {} was the leader", leader.pod);
                self.violated("G4", now, text);
            }
        }
        // The members need not be in sync. One that the leader briefly cannot reach is still Ready,
        // and delaying the switch would leave clients on standbys without a leader.
        let members = before.nodes.iter().filter(|node| colour(&node.pod) == set);
        // baoctl cannot know that a server stopped responding after the last observation.
        let lately = |pod: &String| {
            let since = self.silent.get(pod);
            since.is_none_or(|since| now.since(*since) <= FRESH)
        };
        let serving = members.filter(|node| node.serving || lately(&node.pod));
        let serving = serving.count();
        if serving < before.replicas() {
            let text = format!("traffic went to {set}, which had only {serving} serving members");
            self.violated("G4", now, text);
        }
        let away = before.pods.iter().filter(|pod| colour(&pod.name) == set);
        let away = away.filter(|pod| {
            let since = self.away.get(&pod.name);
            since.is_some_and(|since| now.since(*since) > FRESH)
        });
        if let Some(pod) = away.map(|pod| pod.name.clone()).next() {
            let text = format!("traffic went to {set} while {pod} is not Ready");
            self.violated("G4", now, text);
        }
    }

    /// Checks that a removed StatefulSet has no voter (G8) and receives no traffic (G4).
    fn emptied(&mut self, set: &str, before: &View, now: SimTime) {
        self.check("G4");
        self.check("G8");
        let mut voters = before.nodes.iter().filter(|node| node.voter);
        if let Some(node) = voters.find(|node| colour(&node.pod) == set) {
            let text = format!("{set} was removed while {} was a voter", node.pod);
            self.violated("G8", now, text);
        }
        if before.selected.as_deref() == Some(set) {
            self.violated(
                "G4",
                now,
                format!("{set} was removed while it received traffic"),
            );
        }
    }

    /// Lists how the final state differs from the state that the operator leaves after its own
    /// blue/green upgrade (`docs/facts/operator.md` P6).
    pub(super) fn unfinished_blue_green(view: &View, left: &Left<'_>) -> Vec<String> {
        let mut wrong: Vec<String> = Vec::new();
        let selected = view.selected.as_deref().unwrap_or_default();
        let status = left.cluster.pointer("/status/blueGreen");
        let says = |field: &str| status.and_then(|status| status[field].as_str());
        if !matches!(says("phase"), None | Some("Idle")) || says("greenRevision").is_some() {
            wrong.push(format!("status.blueGreen is {status:?}"));
        }
        if let Some(blue) = says("blueRevision")
            && !selected.ends_with(&format!("-{blue}"))
        {
            wrong.push(format!(
                "blue is {blue}, but the Service selects {selected}"
            ));
        }
        let replicas = left.set.pointer("/spec/replicas").and_then(Value::as_u64);
        let strategy = left.set.pointer("/spec/updateStrategy/type");
        if replicas != Some(view.wanted.into()) || strategy.is_none_or(|kind| kind != "OnDelete") {
            wrong.push(format!(
                "{selected} is left with {replicas:?} pods and {strategy:?}"
            ));
        }
        let sets = left.beside.iter();
        wrong.extend(sets.map(|set| format!("{set} still exists")));
        // Read replicas are neither blue nor green.
        let read = selected
            .rsplit_once('-')
            .map(|(cluster, _)| format!("{cluster}-read"));
        let elsewhere =
            |pod: &&str| colour(pod) != selected && Some(colour(pod)) != read.as_deref();
        // Ignore Raft members whose names lack a pod ordinal: baoctl does not manage them.
        let is_pod = |name: &&str| {
            let ordinal = name.rsplit_once('-').map_or("", |(_, ordinal)| ordinal);
            !ordinal.is_empty() && ordinal.bytes().all(|byte| byte.is_ascii_digit())
        };
        let members = view.nodes.iter().map(|node| node.pod.as_str());
        let members = members.filter(is_pod).filter(elsewhere);
        wrong.extend(members.map(|pod| format!("{pod} is still a member")));
        let pods = view.pods.iter().map(|pod| pod.name.as_str());
        let pods = pods.filter(elsewhere);
        wrong.extend(pods.map(|pod| format!("{pod} still runs")));
        wrong
    }
}

/// Returns the name of the StatefulSet that a pod belongs to.
pub(super) fn colour(pod: &str) -> &str {
    pod.rsplit_once('-').map_or("", |(set, _)| set)
}

impl View {
    /// The desired number of servers in each of the blue and green StatefulSets.
    fn replicas(&self) -> usize {
        usize::try_from(self.wanted).unwrap_or(usize::MAX)
    }
}
