//! Tracks which servers have the right data after a cancelled restore.

use std::collections::BTreeSet;

use super::{Goal, Repair, Step};
use crate::model::names::PodName;

/// The servers that are known to have the cluster's data.
///
/// A server that a cancellation skips can return with the snapshot, and no response shows that
/// (`docs/facts/openbao.md` O51). It passes the snapshot on to each server that joins while it leads,
/// so listing only the skipped servers would not be enough.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Trusted {
    All,
    Only(BTreeSet<PodName>),
}

impl Trusted {
    pub(crate) fn contains(&self, pod: &PodName) -> bool {
        match self {
            Self::All => true,
            Self::Only(pods) => pods.contains(pod),
        }
    }

    /// Returns the trusted servers once `repair` is stored.
    pub(crate) fn after(self, repair: &Repair) -> Self {
        if !repair.differing().is_empty() {
            let kept = repair.volumes.iter().filter(|it| {
                it.has_data && !repair.undiscarded.contains(&it.pod) && self.contains(&it.pod)
            });
            return Self::Only(kept.map(|it| it.pod.clone()).collect());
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
                pods.insert(pod.clone());
                let set = pod.as_str().rsplit_once('-').map(|it| it.0);
                let is_complete = set.zip(repair.pins.as_ref()).is_some_and(|(set, pins)| {
                    (0..pins.replicas).all(|it| pods.contains(&PodName::of(set, it)))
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
