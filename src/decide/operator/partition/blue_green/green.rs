//! Creates the green StatefulSet, making sure that its servers neither reuse leftover volumes nor
//! initialize a new cluster.

use super::sides::Sides;
use crate::{
    decide::{Decision, world::World},
    model::{
        cluster::Cluster,
        kubernetes::volume::Volume,
        run::{
            action::{Action, ColourPart},
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
    },
};

/// The next step to create green. Returns `None` once its StatefulSet exists with all its replicas,
/// and none of its pods can initialize a new cluster.
pub(super) fn create(world: &World<'_>, cluster: &Cluster, sides: &Sides<'_>) -> Option<Decision> {
    let green = &sides.rising;
    let revision = green.revision.clone();
    if let Some(set) = green.set {
        // Remove the self-init configuration again if an unpaused operator has restored it.
        // Otherwise a pod that has not started yet would initialize a new cluster
        // (`docs/facts/openbao.md` O25).
        let joined = green.names.iter().all(|pod| sides.vote(pod).is_some());
        let replicas = world.run.target.replicas;
        let is_scaled_down = set.replicas < replicas;
        if sides.parts.founds() && (!joined || is_scaled_down) {
            return Some(Decision::Act(Action::EmptySelfInit));
        }
        return is_scaled_down.then_some(Decision::Act(Action::ScaleUp { revision, replicas }));
    }
    let volumes = sides.volumes(green);
    // Existing volumes are leftovers only if no green server is a Raft member. Otherwise, only
    // green's StatefulSet was deleted, and the servers can restart with their data.
    let is_left_over = sides.members_of(green).next().is_none();
    if !volumes.is_empty() && is_left_over {
        // Never reuse leftover volumes. A server that starts on one looks healthy but is not a Raft
        // member (O26). Delete the volumes if this upgrade created them or the user allowed it, and
        // otherwise halt.
        let is_kept = |volume: &Volume| sides.run.kept_claims().contains(&volume.uid);
        let is_own = sides.status.has_deployed(&revision) && !volumes.iter().any(is_kept);
        if !sides.run.delete_leftover_volumes && !is_own {
            let names: Vec<&str> = volumes.iter().map(|volume| volume.name.as_str()).collect();
            return Some(Decision::Halt(Halt::new(
                HaltReason::VolumesLeft,
                format!(
                    "volume claims with green's name remain from an earlier run: {}",
                    names.join(", ")
                ),
            )));
        }
        if volumes.iter().all(|volume| volume.terminating) {
            return Some(Decision::wait(Blocker::VolumesGoing {
                volumes: volumes.iter().map(|volume| volume.name.clone()).collect(),
            }));
        }
        return Some(Decision::Act(Action::DeletePart {
            revision,
            part: ColourPart::Volumes,
        }));
    }
    if sides.parts.founds() {
        return Some(Decision::Act(Action::EmptySelfInit));
    }
    let wanted = sides
        .parts
        .green_text(cluster, &sides.run.blue)
        .and_then(Result::ok);
    Some(Decision::Act(match (sides.config(green), wanted) {
        (Some(config), Some(wanted)) if config.text == wanted => Action::CreateStatefulSet {
            revision,
            image: world.run.target.image.clone(),
        },
        // Delete a ConfigMap that the operator left behind from an earlier revision
        // (`docs/facts/operator.md` P31). It configures a voter, so green would join with a vote.
        (Some(_), Some(_)) => Action::DeletePart {
            revision,
            part: ColourPart::ConfigMap,
        },
        // If green's configuration cannot be derived, the action fails and reports why.
        (None, _) | (_, None) => Action::CreateConfig { revision },
    }))
}
