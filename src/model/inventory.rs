//! Everything besides the pods that can vote or hold data: the claims of a release, and their volumes.

use std::collections::BTreeMap;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    fact::Fact,
    names::PodName,
    repair::{Claim, ClaimState},
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Inventory {
    /// The claims from the templates of the voters' StatefulSet, by pod. This includes the pods that
    /// the StatefulSet no longer runs.
    pub(crate) claims: Fact<BTreeMap<PodName, Vec<Claim>>>,
    /// The bound claims that have the StatefulSet's labels, but the name of another StatefulSet.
    pub(crate) unused: Vec<String>,
    /// The PersistentVolumes that were read, by name. Any other volume is unknown.
    pub(crate) volumes: BTreeMap<String, PersistentVolume>,
    /// The servers that have a claim that is being deleted, and a helper pod that keeps it.
    pub(crate) helpers: Vec<PodName>,
    /// What precedes the pod's name in the claim that has its data, if that is known.
    pub(crate) data_prefix: Option<String>,
}

impl Default for Inventory {
    fn default() -> Self {
        Self {
            claims: Fact::not_read("the claims were not read"),
            unused: Vec::new(),
            volumes: BTreeMap::new(),
            helpers: Vec::new(),
            data_prefix: None,
        }
    }
}

impl Inventory {
    /// Returns `None` if the claims are unknown.
    pub(crate) fn claims_of(&self, pod: &PodName) -> Option<&[Claim]> {
        Some(self.claims.known()?.get(pod).map_or(&[], Vec::as_slice))
    }

    /// Every known claim, with its pod.
    pub(crate) fn all(&self) -> impl Iterator<Item = (&PodName, &Claim)> {
        let by_pod = self.claims.known().into_iter().flatten();
        by_pod.flat_map(|(pod, claims)| claims.iter().map(move |it| (pod, it)))
    }

    /// The claims that disappear with the pods that use them.
    pub(crate) fn deleting(&self) -> impl Iterator<Item = (&PodName, &Claim)> {
        self.all()
            .filter(|(_, it)| it.state == ClaimState::Deleting && it.volume.is_some())
    }

    /// Like `claims_of`, but without those that are known to hold other files, such as audit logs.
    pub(crate) fn data_claims_of(&self, pod: &PodName) -> Option<Vec<&Claim>> {
        let prefix = self.data_prefix.as_deref();
        let claims = self.claims_of(pod)?.iter();
        Some(
            claims
                .filter(|it| prefix.is_none() || it.name.strip_suffix(pod.as_str()) == prefix)
                .collect(),
        )
    }

    pub(crate) fn may_have_volume(&self, pod: &PodName) -> bool {
        self.data_claims_of(pod)
            .is_none_or(|claims| claims.iter().any(|it| it.volume.is_some()))
    }

    pub(crate) fn volume(&self, claim: &Claim) -> Option<&PersistentVolume> {
        self.volumes.get(claim.volume.as_ref()?)
    }

    /// Where a pod can run with all of its volumes.
    pub(crate) fn reach(&self, pod: &PodName) -> Reach {
        let claims = self.claims_of(pod).unwrap_or_default().iter();
        let all = claims.map(|it| self.volume(it).map_or(Reach::Unknown, |it| it.reach));
        all.min().unwrap_or(Reach::Unknown)
    }

    /// Whether a new claim on another node is certain not to get the files of this volume.
    pub(crate) fn cannot_return(&self, volume: Option<&String>) -> bool {
        volume
            .and_then(|it| self.volumes.get(it))
            .is_some_and(|it| it.reach == Reach::OneNode || it.is_dedicated)
    }

    /// Whether it is known that no claim uses the storage of this volume.
    pub(crate) fn is_unused(&self, volume: &str) -> bool {
        let differs = |claim: &Claim, old: &PersistentVolume| {
            claim.volume.is_none() || self.volume(claim).is_some_and(|it| !it.overlaps(old))
        };
        let old = self.volumes.get(volume);
        old.zip(self.claims.known())
            .is_some_and(|(old, _)| self.all().all(|(_, claim)| differs(claim, old)))
    }
}

/// The step that makes these volumes outlive their deleted claims, and bind to the next ones.
pub(crate) fn reserve<'a>(volumes: impl IntoIterator<Item = &'a String>) -> NextStep {
    let patch = serde_json::json!({ "spec": {
        "persistentVolumeReclaimPolicy": "Retain",
        "claimRef": { "uid": null, "resourceVersion": null },
    } });
    let command = Command::new(Command::KUBECTL, "patch persistentvolume").args(volumes);
    NextStep::run(
        "Restart no pod yet. To keep the volumes, and reserve them for the next claims",
        command.merge_patch(&patch),
    )
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PersistentVolume {
    pub(crate) name: String,
    pub(crate) reach: Reach,
    /// Identifies the storage, as a path. Two volumes can have the same directory.
    pub(crate) source: String,
    /// Whether the storage was created for this volume alone, so that no later claim is given it.
    pub(crate) is_dedicated: bool,
    pub(crate) is_retained: bool,
    /// Whether the object disappears once it is no longer bound.
    pub(crate) is_deleting: bool,
    pub(crate) binding: Binding,
    pub(crate) capacity: Capacity,
}

impl PersistentVolume {
    fn overlaps(&self, other: &Self) -> bool {
        let [own, other] = [self, other].map(|it| format!("{}/", it.source.trim_end_matches('/')));
        own.starts_with(&other) || other.starts_with(&own)
    }
}

/// The nodes that can mount a volume, from the fewest to the most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach {
    OneNode,
    Unknown,
    /// Any node, or any node of a zone.
    Network,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Binding {
    Free,
    /// The next claim of this name in the cluster's namespace gets the volume.
    Reserved(String),
    /// The volume is bound or released, or is reserved in another namespace.
    Taken,
}

/// What a claim requests, or what a volume offers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Capacity {
    /// `None` requests the default class. An empty name requests a volume without a class.
    pub(crate) class: Option<String>,
    pub(crate) bytes: u64,
    pub(crate) access_modes: Vec<String>,
}

/// What decides whether a new claim can be bound.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Supply {
    /// The StatefulSet's claim templates, by name.
    pub(crate) templates: BTreeMap<String, Capacity>,
    pub(crate) classes: Fact<Vec<StorageClass>>,
    /// The volumes that are not taken.
    pub(crate) volumes: Fact<Vec<PersistentVolume>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StorageClass {
    pub(crate) name: String,
    pub(crate) has_provisioner: bool,
    pub(crate) is_default: bool,
}
