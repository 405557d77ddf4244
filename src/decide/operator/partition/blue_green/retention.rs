//! Keeps volume claims when their StatefulSet is scaled down and deleted.
//!
//! The garbage collector deletes a claim once the claim's owners are gone. The StatefulSet
//! controller updates the owner references to match the retention policy, but asynchronously and
//! only for pods that exist (`docs/facts/kubernetes.md` K32). So baoctl changes the policy while
//! the pods still run, and checks the claims' owners before it deletes the StatefulSet.

use serde_json::json;

use super::sides::Sides;
use crate::{
    decide::Decision,
    model::{
        advice::{command::Command, next_step::NextStep},
        blue_green::blue_green_run::BlueGreenRun,
        kubernetes::{volume::Volume, workload::Workload},
        names::ClusterRef,
        observation::Observation,
        run::{action::Action, blocker::Blocker, record::RunRecord},
    },
};

/// Whether an upgrade must change blue's retention policy to keep its claims.
pub(crate) fn must_retain(run: &BlueGreenRun, blue: &Workload) -> bool {
    !run.delete_blue_volumes && !blue.retention.retains()
}

/// Whether a claim of the outgoing StatefulSet (blue, or green in a rollback) must survive the run.
pub(crate) fn is_kept(sides: &Sides<'_>, volume: &Volume) -> bool {
    if sides.back {
        sides.run.kept_claims().contains(&volume.uid)
    } else {
        !sides.run.delete_blue_volumes
    }
}

fn keeps_any(sides: &Sides<'_>) -> bool {
    let mut volumes = sides.volumes(&sides.falling).iter();
    if sides.back {
        volumes.any(|volume| is_kept(sides, volume))
    } else {
        !sides.run.delete_blue_volumes
    }
}

/// Sets the outgoing StatefulSet's retention policy to keep its claims, if that is needed before a
/// scale-down or a deletion.
pub(crate) fn policy_change(sides: &Sides<'_>) -> Option<Decision> {
    let set = sides.falling.set?;
    (keeps_any(sides) && !set.retention.retains()).then(|| {
        Decision::Act(Action::RetainVolumes {
            revision: sides.falling.revision.clone(),
        })
    })
}

/// The step or wait that must precede deleting the outgoing StatefulSet. Returns `None` if the
/// deletion would not remove any claim that must be kept.
pub(crate) fn prepare_deletion(sides: &Sides<'_>, set: &Workload) -> Option<Decision> {
    if !keeps_any(sides) {
        return None;
    }
    if let Some(decision) = policy_change(sides) {
        return Some(decision);
    }
    let owned = list_owned_claims(set, sides.volumes(&sides.falling));
    let owned = owned.filter(|(volume, _)| is_kept(sides, volume));
    let mut volumes: Vec<String> = owned.map(|(volume, _)| volume.name.clone()).collect();
    volumes.dedup();
    if !volumes.is_empty() {
        return Some(Decision::wait(Blocker::VolumesOwned {
            statefulset: set.name.clone(),
            volumes,
        }));
    }
    // Wait until the controller has observed the new policy. Under the old one, it could still add
    // an owner reference.
    (!set.is_observed()).then(|| {
        let why = "the StatefulSet controller has not processed the latest spec";
        Decision::unseen(&format!("the owners of the claims of {}", set.name), why)
    })
}

/// Returns the claims that deleting this StatefulSet or its pods would garbage-collect, each with
/// the UID of that owner.
fn list_owned_claims<'a>(
    set: &'a Workload,
    volumes: &'a [Volume],
) -> impl Iterator<Item = (&'a Volume, &'a String)> {
    let is_removed =
        |uid: &&String| **uid == set.uid || set.pods.iter().any(|pod| pod.pod.uid == **uid);
    let kept = volumes.iter().filter(|volume| !volume.terminating);
    kept.flat_map(move |volume| {
        let owners = volume.owners.iter().filter(is_removed);
        owners.map(move |uid| (volume, uid))
    })
}

/// The commands that remove the owner references that the controller left on the outgoing
/// StatefulSet's claims.
pub(crate) fn disown_commands(
    run: &RunRecord,
    observed: &Observation,
    cluster: &ClusterRef,
) -> Vec<NextStep> {
    let outgoing = run
        .rising_and_falling()
        .map(|(_, it)| it.statefulset(&cluster.name));
    let set = observed
        .workloads()
        .find(|set| Some(&set.name) == outgoing.as_ref());
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let Some((set, parts)) = set.zip(parts) else {
        return Vec::new();
    };
    let command = |(volume, uid): (&Volume, &String)| {
        let owner = json!({ "$patch": "delete", "uid": uid });
        let patch = json!({ "metadata": { "ownerReferences": [owner] } });
        let command = Command::kubectl(&cluster.namespace, "patch pvc").arg(&volume.name);
        NextStep::run(
            "To keep the claim, remove its owner",
            command.flag("-p", patch),
        )
    };
    let volumes = match run.abandoned {
        Some(_) => &parts.green_volumes,
        None => &parts.blue_volumes,
    };
    list_owned_claims(set, volumes).map(command).collect()
}
