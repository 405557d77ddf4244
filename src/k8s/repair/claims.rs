//! The volume claims of a server.

use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::PersistentVolumeClaim};
use kube::ResourceExt as _;

use crate::model::{
    names::PodName,
    repair::{Claim, ClaimState},
};

pub(super) const KIND: &str = "persistentvolumeclaim";

/// The name of each claim template, and that of the pod's claim.
pub(super) fn names(set: &StatefulSet, pod: &PodName) -> Vec<(String, String)> {
    let templates = set
        .spec
        .iter()
        .flat_map(|it| it.volume_claim_templates.iter().flatten());
    templates
        .map(|it| (it.name_any(), format!("{}-{pod}", it.name_any())))
        .collect()
}

pub(super) fn parse(claim: PersistentVolumeClaim) -> Claim {
    let (name, spec) = (claim.name_any(), claim.spec.unwrap_or_default());
    let volume = spec.volume_name.filter(|it| !it.is_empty());
    let mut modes = spec.access_modes.iter().flatten();
    let state = if claim.metadata.deletion_timestamp.is_some() {
        ClaimState::Deleting
    } else if modes.any(|mode| mode == "ReadWriteOncePod") {
        ClaimState::Exclusive
    } else if volume.is_none() {
        ClaimState::Pending
    } else {
        ClaimState::Bound
    };
    Claim {
        name,
        uid: claim.metadata.uid.unwrap_or_default(),
        volume,
        state,
    }
}
