//! S17: a claim is deleted only because of a flag, or by the rollback of the upgrade that created it.

use std::collections::BTreeSet;

use super::{Oracle, WriteEffect, blue_green::colour};
use crate::sim::sim_time::SimTime;

/// Tracks which PersistentVolumeClaims baoctl may delete and which must survive.
#[derive(Debug, Default)]
pub(super) struct Claims {
    /// StatefulSets whose claims the run was asked to delete.
    disposable: Vec<String>,
    /// Green's claims existed before the upgrade.
    are_earlier: bool,
    /// StatefulSets and pods that baoctl removed, and whose claims must survive that.
    protected: BTreeSet<String>,
}

impl Oracle {
    /// Sets the StatefulSets whose claims the next write may delete.
    pub(in crate::sim) fn allow_discarding(&mut self, sets: Vec<String>) {
        self.claims.disposable = sets;
    }

    /// Green's claims exist before the upgrade, so only a flag may delete them.
    pub(in crate::sim) const fn protect_green_claims(&mut self) {
        self.claims.are_earlier = true;
    }

    pub(in crate::sim) const fn protects_green_claims(&self) -> bool {
        self.claims.are_earlier
    }

    /// Checks a write that can delete claims, directly or through the garbage collector.
    pub(super) fn follow_claims(&mut self, effect: &WriteEffect, now: SimTime) {
        let (removed, set) = match effect {
            WriteEffect::Emptied { set } => (set, set.as_str()),
            WriteEffect::Release { pod, .. } | WriteEffect::Unclaimed { pod } => (pod, colour(pod)),
            _ => return,
        };
        self.check("S17");
        if self.claims.disposable.iter().any(|other| other == set) {
            self.claims.protected.remove(removed);
        } else if matches!(effect, WriteEffect::Unclaimed { .. }) {
            let text = format!("baoctl deleted the claim of {removed} without being asked to");
            self.violated("S17", now, text);
        } else {
            self.claims.protected.insert(removed.clone());
        }
    }

    /// The garbage collector deleted a claim with its owner.
    pub(in crate::sim) fn claim_collected(&mut self, claim: &str, now: SimTime) {
        let pod = claim.split_once('-').map_or(claim, |(_, pod)| pod);
        let protected = &self.claims.protected;
        if protected.contains(pod) || protected.contains(colour(pod)) {
            let text = format!("claim {claim} was deleted with an owner that baoctl removed");
            self.violated("S17", now, text);
        }
    }
}
