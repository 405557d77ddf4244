//! Whether the Services that reached the leader before a run still work.

use crate::{
    decide::{facts::leadership, observed::history::History, world::World},
    model::{
        blue_green::revision::Revision,
        check::{CheckId, waiver::Waiver},
        fact::Fact,
        kubernetes::{
            service::{ACTIVE_LABEL, Service, TrackedService},
            workload::Pod,
        },
        names::Pool,
        observation::Observation,
        run::{blocker::Blocker, record::RunRecord},
    },
};

/// The ID of the preflight check for Service selectors. Ignoring it also turns off the checks in
/// this file.
pub(crate) const CHECK: CheckId = CheckId::ServiceSelectors;

/// Labels that identify a single pod. A Service that selects by one of them is not tracked, because
/// it does not follow the leader.
const PER_POD: [&str; 2] = [
    "statefulset.kubernetes.io/pod-name",
    "apps.kubernetes.io/pod-index",
];

/// The Services to check during the run: those that reach the leader now, each with the selector
/// labels that new pods must also have.
pub(crate) fn to_track(services: &[Service], observed: &Observation) -> Vec<TrackedService> {
    let (Ok(leader), Some(voters)) = (leadership::leader(observed), observed.voters.known()) else {
        return Vec::new();
    };
    // Take the labels only from old pods: one that was recreated from the new template may already
    // lack a label.
    let is_old =
        |pod: &&Pod| pod.revision == leader.pod.revision || pod.revision != voters.update_revision;
    let old: Vec<&Pod> = voters.pods.iter().filter(is_old).collect();
    let reaching = services.iter().filter(|service| {
        service.endpoints.contains(&leader.pod.pod)
            && !PER_POD
                .iter()
                .any(|key| service.selector.contains_key(*key))
    });
    let track = |service: &Service| {
        let mut matched = Vec::new();
        let mut present = Vec::new();
        // Ignore the revision labels, because a blue/green run changes them in the selector at the
        // cutover.
        let selector = service.selector.iter().filter(|(key, _)| {
            ![Revision::LABEL, Revision::CONTROLLER_LABEL].contains(&key.as_str())
        });
        for (key, value) in selector {
            if key == ACTIVE_LABEL {
                present.push(key.clone());
            } else if old.iter().all(|pod| pod.labels.get(key) == Some(value)) {
                matched.push(key.clone());
            } else if old.iter().all(|pod| pod.labels.contains_key(key)) {
                present.push(key.clone());
            }
        }
        TrackedService {
            name: service.name.clone(),
            matched,
            present,
        }
    };
    reaching.map(track).collect()
}

/// Whether a run has Services to verify.
pub(crate) fn are_tracked(run: &RunRecord) -> bool {
    !run.services.is_empty() && !run.waives(&Waiver::IgnoreCheck(CHECK))
}

/// Whether the run cannot finish unless the new servers label their own pods.
pub(crate) fn need_server_labels(run: &RunRecord) -> bool {
    let mut services = run.services.iter();
    are_tracked(run) && services.any(|it| it.find_server_label().is_some())
}

fn last_read(history: &History) -> Result<&[Service], Blocker> {
    let why = match &history.services {
        Some(Fact::Known(services)) => return Ok(services),
        Some(Fact::Unknown(why)) => why,
        None => "they have not been read yet",
    };
    Err(Blocker::Unseen {
        what: "the Services".to_owned(),
        why: why.to_owned(),
    })
}

/// Returns a blocker if a new pod lacks a label by which a tracked Service selected the old pods. A
/// rollback is never blocked, because it is how the user fixes this.
pub(crate) fn require_labels(
    pod: &Pod,
    run: &RunRecord,
    observed: &Observation,
    history: &History,
) -> Option<Blocker> {
    if !are_tracked(run) || run.abandoned.is_some() {
        return None;
    }
    let set = observed.set_of(&pod.pod.name)?;
    let read_replicas = observed.workload(Pool::ReadReplicas);
    if read_replicas.is_some_and(|read| read.uid == set.uid) {
        return None;
    }
    let services = match last_read(history) {
        Ok(services) => services,
        Err(unseen) => return Some(unseen),
    };
    run.services.iter().find_map(|tracked| {
        let service = services.iter().find(|it| it.name == tracked.name)?;
        let label = service.selector.iter().find_map(|(key, value)| {
            let own = pod.labels.get(key);
            if tracked.matched.contains(key) && own != Some(value) {
                Some(format!("{key}={value}"))
            } else {
                (tracked.present.contains(key) && own.is_none()).then(|| key.clone())
            }
        })?;
        Some(Blocker::NotSelected {
            pod: pod.pod.name.clone(),
            service: service.name.clone(),
            label,
        })
    })
}

/// Blocks the end of a run until every tracked Service reaches the leader.
pub(crate) fn leader_unreached(world: &World<'_>) -> Option<Blocker> {
    if !are_tracked(world.run) {
        return None;
    }
    let (leader, services) = match (leadership::leader(world.observed), last_read(world.history)) {
        (Ok(leader), Ok(services)) => (&leader.pod.pod, services),
        (Err(blocker), _) | (_, Err(blocker)) => return Some(blocker),
    };
    let reaches = |name: &String| {
        let mut services = services.iter();
        services.any(|service| service.name == *name && service.endpoints.contains(leader))
    };
    let names = world.run.services.iter().map(|tracked| &tracked.name);
    let services: Vec<String> = names.filter(|name| !reaches(name)).cloned().collect();
    (!services.is_empty()).then(|| Blocker::LeaderUnreached {
        leader: leader.name.clone(),
        services,
    })
}
