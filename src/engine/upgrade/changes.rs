//! Derives events from the differences between consecutive observations.

use std::{collections::BTreeSet, time::Duration};

use crate::{
    decide::{facts::leadership, observed::history::History, safety::cluster_health::is_seen},
    event::EventKind,
    model::{
        kubernetes::workload::{ContainerState, Pod, Workload},
        names::{PodName, PodRef},
        observation::Observation,
        run::record::RunRecord,
        server::{node::NodeView, raft::Membership},
    },
};

/// The state needed to turn a sequence of observations into events.
#[derive(Debug, Default)]
pub(super) struct Changes {
    before: Option<Before>,
    leader: Option<(PodRef, Duration)>,
    lost: bool,
    caught_up: BTreeSet<String>,
    /// The names of the pods that have existed or were expected to exist.
    pods: BTreeSet<PodName>,
    no_return: bool,
    /// The UIDs of the pods whose release got no answer, and may have taken effect.
    pub(super) maybe_released: BTreeSet<String>,
}

impl Changes {
    /// Returns the events for what changed in this observation. `history` must already include it.
    pub(super) fn observe(
        &mut self,
        observed: &Observation,
        run: &RunRecord,
        one_way: bool,
        history: &History,
        now: Duration,
    ) -> Vec<EventKind> {
        let mut events = Vec::new();
        let asked_to_step_down = history.step_downs.last().map(|it| &it.node.name);
        self.leadership(observed, history, now, &mut events);
        if one_way && !self.no_return {
            let members = history.members.as_ref();
            self.no_return = point_of_no_return(observed, members, run, &mut events);
        }
        // The pods of a StatefulSet that could not be read would later seem new.
        let is_complete = observed.voters.known().is_some()
            && observed.read_replicas.known().is_some()
            && observed.other_colour.known().is_some();
        if !is_complete {
            return events;
        }
        if let Some(before) = &self.before {
            for now in observed.workloads() {
                // Match by name, because blue and green can swap places in the observation.
                let then = before.sets.iter().find(|then| then.name == now.name);
                for pod in &now.pods {
                    let change = PodChange {
                        pod,
                        then: then.and_then(|then| then.pod(pod.ordinal)),
                        is_first: !self.pods.contains(&pod.pod.name),
                        is_ours: history.released.contains_key(&pod.pod.uid)
                            || self.maybe_released.contains(&pod.pod.uid)
                            || pod.ordinal >= now.replicas,
                    };
                    change.emit_change(before, observed, &mut events);
                }
            }
            let seen = observed.workloads().flat_map(|set| &set.pods);
            self.pods.extend(seen.map(|pod| pod.pod.name.clone()));
        } else {
            // On the first observation, record every expected pod, so that a missing one is
            // reported as replaced when it appears. Only the pods of a later StatefulSet are
            // reported as created.
            let names = observed.workloads().flat_map(Workload::pod_names);
            self.pods = names.collect();
        }
        self.remember(observed, asked_to_step_down);
        events
    }

    fn remember(&mut self, observed: &Observation, steps_down: Option<&PodName>) {
        let before = self.before.get_or_insert_default();
        // A server that was unsealed still counts as unsealed while it steps down or does not
        // respond. The exception is an unresponsive server that has restarted, so that its next
        // unsealing is reported.
        let pods = observed.workloads().flat_map(|set| &set.pods);
        let unsealed = pods.filter(|pod| {
            let name = &pod.pod.name;
            let node = observed.node(name);
            let is_silent = node.is_none_or(|node| node.health.known().is_none());
            let then = before.pod(name);
            let is_same =
                then.is_some_and(|then| then.pod == pod.pod && then.restarts == pod.restarts);
            node.is_some_and(NodeView::is_unsealed)
                || (before.unsealed.contains(name)
                    && ((is_silent && is_same) || steps_down == Some(name)))
        });
        let unsealed = unsealed.map(|pod| pod.pod.name.clone()).collect();
        before.unsealed = unsealed;
        // Avoid the clone: in most observations the StatefulSets are unchanged.
        if !before.sets.iter().eq(observed.workloads()) {
            before.sets = observed.workloads().cloned().collect();
        }
    }

    /// Records which servers are caught up, and returns an event for each that was not before.
    pub(super) fn caught_up(&mut self, pods: Vec<(&Pod, u64)>) -> Vec<EventKind> {
        let mut events = Vec::new();
        let now: BTreeSet<String> = pods.iter().map(|(pod, _)| pod.pod.uid.clone()).collect();
        for (pod, applied) in pods {
            if !self.caught_up.contains(&pod.pod.uid) {
                events.push(EventKind::NodeCaughtUp {
                    pod: pod.pod.name.clone(),
                    applied,
                });
            }
        }
        self.caught_up = now;
        events
    }

    fn leadership(
        &mut self,
        observed: &Observation,
        history: &History,
        now: Duration,
        events: &mut Vec<EventKind>,
    ) {
        // The run moves leadership by a step-down or, without a token, by replacing the leader's
        // pod.
        let is_ours = |leader: &PodRef| {
            let asked = history.step_downs.last().map(|it| &it.node.name);
            asked == Some(&leader.name) || history.released.contains_key(&leader.uid)
        };
        match (leadership::leader(observed), &self.leader) {
            (Ok(leader), before) => {
                let now_leads = &leader.pod.pod;
                // The first leader that the run observes is not a change.
                let other = before.as_ref();
                let other = other.filter(|(pod, _)| pod.name != now_leads.name);
                if let Some((from, seen)) = other {
                    events.push(EventKind::LeaderChanged {
                        planned: is_ours(from),
                        from: Some(from.name.clone()),
                        to: now_leads.name.clone(),
                        version: leader.node.version().cloned(),
                        leaderless_ms: u64::try_from(now.saturating_sub(*seen).as_millis())
                            .unwrap_or(u64::MAX),
                    });
                }
                self.lost = false;
                self.leader = Some((now_leads.clone(), now));
            }
            (Err(_), Some((from, _)))
                if !self.lost && !history.released.contains_key(&from.uid) =>
            {
                let from = &from.name;
                let nobody = observed.voters.known().is_some()
                    && leadership::claimants(observed).next().is_none();
                // A leader that cannot be observed, or briefly does not respond, may still be
                // leading.
                let answers = observed
                    .node(from)
                    .is_some_and(|node| node.leader.known().is_some());
                let is_up = observed
                    .pod(from)
                    .is_some_and(|pod| pod.ready && !pod.terminating);
                if nobody && is_seen(observed) && (answers || !is_up) {
                    self.lost = true;
                    events.push(EventKind::LeaderLost { from: from.clone() });
                }
            }
            (Err(_), _) => {}
        }
    }
}

/// The part of an observation that the next one is compared with.
#[derive(Debug, Default)]
struct Before {
    sets: Vec<Workload>,
    unsealed: BTreeSet<PodName>,
}

impl Before {
    fn pod(&self, name: &PodName) -> Option<&Pod> {
        let mut pods = self.sets.iter().flat_map(|set| &set.pods);
        pods.find(|pod| pod.pod.name == *name)
    }
}

/// Adds a `PointOfNoReturn` event and returns true if a server at the target version or newer
/// claims to lead. Call it only for an irreversible upgrade.
fn point_of_no_return(
    observed: &Observation,
    members: Option<&Membership>,
    run: &RunRecord,
    events: &mut Vec<EventKind>,
) -> bool {
    let Some(voters) = observed.voters.known() else {
        return false;
    };
    let version = |pod: &Pod| {
        observed
            .node(&pod.pod.name)
            .and_then(|node| node.version())
            .cloned()
    };
    for pod in leadership::claimants(observed) {
        if let Some(active) = version(pod).filter(|active| *active >= run.target.version) {
            events.push(EventKind::PointOfNoReturn {
                node: pod.pod.name.clone(),
                older_voters: voters
                    .pods
                    .iter()
                    .filter(|other| match version(other) {
                        Some(version) => version < active,
                        // A server that is stepping down does not respond yet, so go by its image.
                        None => other.image.as_ref() != Some(&run.target.image),
                    })
                    .filter(|other| has_vote(members, &other.pod.name))
                    .map(|other| other.pod.name.clone())
                    .collect(),
                version: active,
            });
            return true;
        }
    }
    false
}

/// Whether a server is a voter. Assumes that it is if the Raft configuration is unknown.
fn has_vote(members: Option<&Membership>, pod: &PodName) -> bool {
    members.is_none_or(|list| list.peer(pod).is_some_and(|peer| peer.voter))
}

/// A pod's state in the current and the previous observation.
struct PodChange<'a> {
    pod: &'a Pod,
    then: Option<&'a Pod>,
    /// The run has not seen or expected a pod of this name before.
    is_first: bool,
    /// If the pod terminates, this run is the cause: it triggered the pod's replacement, or the
    /// StatefulSet was scaled down.
    is_ours: bool,
}

impl PodChange<'_> {
    fn emit_change(&self, before: &Before, observed: &Observation, events: &mut Vec<EventKind>) {
        let pod = self.pod;
        let name = &pod.pod.name;
        let same = self.then.filter(|then| then.pod.uid == pod.pod.uid);
        if same.is_none() && self.is_first {
            events.push(EventKind::PodCreated {
                pod: name.clone(),
                revision: pod.revision.clone(),
            });
        } else if same.is_none() {
            events.push(EventKind::PodReplaced {
                pod: name.clone(),
                revision: pod.revision.clone(),
            });
        }
        if pod.terminating && !same.is_some_and(|then| then.terminating) {
            events.push(EventKind::PodTerminating {
                pod: name.clone(),
                ours: self.is_ours,
            });
        }
        let runs = |pod: &Pod| matches!(pod.container, ContainerState::Running { .. });
        if runs(pod) && !same.is_some_and(runs) {
            events.push(EventKind::PodStarted {
                pod: name.clone(),
                node: pod.node.clone(),
            });
        }
        let unsealed = observed.node(name).is_some_and(NodeView::is_unsealed);
        if unsealed && !(same.is_some() && before.unsealed.contains(name)) {
            events.push(EventKind::NodeUnsealed {
                pod: name.clone(),
                version: observed.node(name).and_then(|node| node.version()).cloned(),
            });
        }
        match (same.is_some_and(|then| then.ready), pod.ready) {
            (false, true) => events.push(EventKind::PodReady { pod: name.clone() }),
            (true, false) => events.push(EventKind::PodUnready { pod: name.clone() }),
            (false, false) | (true, true) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{decide::example::Example, model::fact::Fact};

    /// The old voters that the `PointOfNoReturn` event lists. `prod-1` is demoted before `prod-0`
    /// steps down, and `prod-2` then claims leadership before the servers agree on it.
    fn reported_old_voters() -> Vec<PodName> {
        let mut changes = Changes::default();
        let mut world = Example::three("2.6.2");
        world.replace(2);
        if let Fact::Known(members) = &mut world.observed.membership {
            members.peers[1].voter = false;
        }
        let mut history = History::default();
        let mut observe = |world: &Example| {
            history.observe(&world.observed, Duration::ZERO);
            changes.observe(&world.observed, &world.run, true, &history, Duration::ZERO)
        };
        observe(&world);
        world.lead(2);
        world.observed.membership = Fact::not_read("no leader is agreed on");
        let events = observe(&world);
        let older = events.into_iter().find_map(|event| match event {
            EventKind::PointOfNoReturn { older_voters, .. } => Some(older_voters),
            _ => None,
        });
        older.expect("the point of no return")
    }

    #[test]
    fn a_demoted_server_is_not_listed_as_an_old_voter_while_the_leader_is_disputed() {
        assert_eq!(reported_old_voters(), [PodName("prod-0".to_owned())]);
    }

    #[test]
    fn an_api_server_outage_produces_no_pod_events() {
        let mut changes = Changes::default();
        let history = History::default();
        let seen = Example::three("2.6.2");
        let mut blind = seen.clone();
        let away = || "connection refused".to_owned();
        blind.observed.voters = Fact::not_read(away());
        blind.observed.read_replicas = Fact::not_read(away());
        blind.observed.other_colour = Fact::not_read(away());
        for world in [&blind, &seen, &blind, &seen] {
            let events =
                changes.observe(&world.observed, &world.run, false, &history, Duration::ZERO);
            assert_eq!(events, []);
        }
    }
}
