//! The invariant checker's observations of the simulation. A rehearsal makes thousands, so
//! unchanged state is not read again.

use std::time::Duration;

use super::{
    ground_truth::tag,
    oracle::{NodeSeen, PodSeen, View},
    servers::Process,
    sim_time::SimTime,
    world::World,
};

/// How often the invariants are checked while Kubernetes objects do not change.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The invariant checker's most recent observation.
#[derive(Default)]
pub(super) struct Look {
    at: SimTime,
    /// The change counters of the Kubernetes store and of the servers at that time.
    of: (u64, u64),
    view: View,
}

impl World {
    /// Checks the invariants if the state has changed or `POLL_INTERVAL` has passed.
    pub(super) fn check_invariants(&mut self) {
        let now = self.now;
        let of = (self.kubernetes.revision(), self.servers.generation());
        if of == self.look.of && now.since(self.look.at) < POLL_INTERVAL {
            return;
        }
        let last = std::mem::take(&mut self.look);
        let mut view = last.view;
        // Compare the pods too: while the API server is unreachable, they change without a new
        // store revision.
        if of.0 == last.of.0 && self.has_pods(&view.pods) {
            if let Some((_, left)) = &mut view.lease {
                *left -= now.unix_second() - last.at.unix_second();
            }
            self.add_servers(&mut view);
            debug_assert_eq!(view, self.view(), "the oracle would judge what is over");
        } else {
            view = self.view();
        }
        self.oracle.judge(&view, now);
        self.look = Look { at: now, of, view };
    }

    /// Compares the status with what baoctl has just printed.
    pub(crate) fn check_status(&mut self, completed: &[String]) {
        if let Some(resource) = self.kubernetes.object(&self.keys.resource) {
            self.oracle.reported_progress(resource, completed, self.now);
        }
    }

    /// Builds a view of the cluster's actual current state.
    pub(super) fn view(&mut self) -> View {
        let set = self.set_seen();
        let (selected, wanted) = if self.sets.len() > 1 {
            (self.selected(), self.replicas())
        } else {
            (None, set.replicas)
        };
        let mut pods = Vec::new();
        for set in &self.sets {
            let first = pods.len();
            pods.extend(self.kubernetes.pods_of(set).map(|pod| PodSeen {
                name: pod.name.to_owned(),
                uid: pod.uid.to_owned(),
                ordinal: pod.ordinal,
                version: tag(pod.image),
                ready: pod.ready,
                terminating: pod.terminating,
                ran: false,
            }));
            pods[first..].sort_by(|one, other| one.name.cmp(&other.name));
        }
        let mut view = View {
            set,
            pods,
            lease: self.lease_seen(),
            wanted,
            selected,
            declared: self.declared(),
            ..View::default()
        };
        self.add_servers(&mut view);
        view
    }

    /// Whether `seen` still matches the current pods and their state.
    fn has_pods(&self, seen: &[PodSeen]) -> bool {
        let sets = self.sets.iter();
        let mut pods = sets.flat_map(|set| self.kubernetes.pods_of(set));
        let same = pods.try_fold(0, |count, pod| {
            let state = (pod.ordinal, pod.ready, pod.terminating, pod.uid);
            seen.iter()
                .any(|seen| (seen.ordinal, seen.ready, seen.terminating, &*seen.uid) == state)
                .then_some(count + 1)
        });
        same == Some(seen.len())
    }

    /// Updates `view` with the current state of the OpenBao servers.
    fn add_servers(&mut self, view: &mut View) {
        for pod in &mut view.pods {
            pod.ran = pod.ran || self.servers.has_run(&pod.uid);
        }
        let truth = self.servers.truth_view();
        view.committed = truth.committed;
        view.door_is_shut = truth.door_is_shut;
        let members = truth.members();
        view.nodes.resize_with(members.len(), NodeSeen::default);
        for (node, member) in view.nodes.iter_mut().zip(members) {
            let process = truth.process(&member.id);
            // Reuse the strings' allocations.
            let NodeSeen {
                mut pod,
                mut version,
                ..
            } = std::mem::take(node);
            pod.clone_from(&member.id);
            // A server that is being replaced counts as having the version of its new pod.
            match (view.pods.iter().find(|seen| seen.name == pod), &process) {
                (Some(seen), _) => version.clone_from(&seen.version),
                (None, Some(process)) => version = process.release.to_string(),
                (None, None) => version.clear(),
            }
            let is = |what: fn(&Process) -> bool| process.as_ref().is_some_and(what);
            *node = NodeSeen {
                pod,
                voter: member.voter,
                serving: is(|process| process.serving),
                reached: is(|process| process.reached),
                in_touch: is(|process| process.in_touch),
                version,
                active: is(|process| process.active),
                cannot_lead: is(|process| process.cannot_lead),
                hangs: is(|process| process.hangs),
                applied: process.as_ref().map_or(0, |process| process.applied),
            };
        }
    }
}
