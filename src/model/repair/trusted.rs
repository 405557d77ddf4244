//! Tracks which servers have the right data after a cancelled restore.

use std::collections::BTreeMap;

use super::{Goal, Repair, Step};
use crate::model::{inventory::Inventory, names::PodName};

/// The servers that are known to have the cluster's data.
///
/// A server that a cancellation skips can return with the snapshot, and no response shows that
/// (`docs/facts/openbao.md` O51). It passes the snapshot on to each server that joins while it leads,
/// so listing only the skipped servers would not be enough.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Trusted {
    #[default]
    All,
    /// Each server with the UID of the claim that has the data, if the repair recorded it.
    Only(BTreeMap<PodName, Option<String>>),
}

impl Trusted {
    pub(crate) fn contains(&self, pod: &PodName, inventory: &Inventory) -> bool {
        let Self::Only(pods) = self else {
            return true;
        };
        let claims = inventory.claims_of(pod).unwrap_or_default();
        let is_in_use = |uid: &String| claims.iter().any(|it| it.uid == *uid);
        pods.get(pod)
            .is_some_and(|uid| uid.as_ref().is_none_or(is_in_use))
    }

    /// Returns the trusted servers once `repair` is stored.
    pub(crate) fn after(mut self, repair: &Repair) -> Self {
        if let Self::Only(pods) = &mut self {
            pods.retain(|pod, _| !repair.untrusted.contains(pod));
        }
        if !repair.differing().is_empty() {
            let kept = repair.volumes.iter().filter(|it| {
                it.has_data
                    && !repair.undiscarded.contains(&it.pod)
                    && !repair.untrusted.contains(&it.pod)
            });
            return Self::Only(
                kept.map(|it| (it.pod.clone(), it.claim_uid.clone()))
                    .collect(),
            );
        }
        // The other servers are blocked by then, and stay so even if the repair is cancelled.
        if repair.has_reinitialized()
            || repair.completed().any(|it| matches!(it, Step::Lead { .. }))
        {
            return Self::All;
        }
        match (self, &repair.goal) {
            (unchanged, _) if repair.step().is_some() => unchanged,
            (_, Goal::Restore { .. }) => Self::All,
            (Self::Only(mut pods), Goal::Member { pod }) => {
                let uid = repair.volume(pod).and_then(|it| it.claim_uid.clone());
                pods.insert(pod.clone(), uid);
                let set = pod.as_str().rsplit_once('-').map(|it| it.0);
                let is_complete = set.zip(repair.pins.as_ref()).is_some_and(|(set, pins)| {
                    (0..pins.replicas).all(|it| pods.contains_key(&PodName::of(set, it)))
                });
                if is_complete {
                    Self::All
                } else {
                    Self::Only(pods)
                }
            }
            (unchanged, _) => unchanged,
        }
    }
}
