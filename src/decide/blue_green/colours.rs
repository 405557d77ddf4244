//! The two colours as one pass sees them: which rises, which falls.

use crate::{
    decide::{Decision, facts::leadership, world::World},
    model::{
        blocker::Blocker,
        blue_green::{BlueGreenStatus, PromotionHook},
        blue_green_run::BlueGreenRun,
        cluster::Cluster,
        colour_parts::ColourParts,
        config_file::ConfigFile,
        fact::Fact,
        names::PodName,
        raft::{Membership, Peer},
        revision::Revision,
        volume::Volume,
        workload::{Pod, Workload},
    },
};

/// Both, with what belongs to them.
pub(super) struct Colours<'a> {
    /// The run's own part of the record.
    pub run: &'a BlueGreenRun,
    /// The colour that is to serve in the end.
    pub rising: Side<'a>,
    /// The colour that is to go.
    pub falling: Side<'a>,
    /// It is the way back: blue rises.
    pub back: bool,
    /// `status.blueGreen` as it is.
    pub status: BlueGreenStatus,
    /// What has to succeed before green gets a vote, as the resource has it now:
    /// it may be repaired while the run stands.
    pub hook: Option<PromotionHook>,
    /// What belongs to them beside their StatefulSets.
    pub parts: &'a ColourParts,
    /// The members by the leader's list.
    pub members: &'a Membership,
    /// UIDs of green's claims that existed before the upgrade, and must not be deleted.
    pub kept_claims: &'a [String],
    /// Ids that autopilot gives no vote, and takes it from where they have one.
    non_voters: &'a [String],
}

/// It has yet to stop leading, and is not asked for its list until then.
fn steps_down(world: &World<'_>, leader: &Pod) -> bool {
    let pending = world.history.pending_step_down();
    pending.is_some_and(|asked| asked.node == leader.pod)
}

/// One colour.
pub(super) struct Side<'a> {
    /// Its revision.
    pub revision: &'a Revision,
    /// Its StatefulSet, if there is one.
    pub set: Option<&'a Workload>,
    /// The names of its pods, whether they exist or not.
    pub names: Vec<PodName>,
}

impl<'a> Colours<'a> {
    /// Both; or the wait for what could not be seen.
    pub(super) fn of(
        world: &World<'a>,
        cluster: &Cluster,
        run: &'a BlueGreenRun,
        kept_claims: &'a [String],
    ) -> Result<Self, Decision> {
        let observed = world.observed;
        if let Fact::Unknown(why) = &observed.voters {
            return Err(Decision::unseen("the voters' StatefulSet", why));
        }
        if let Fact::Unknown(why) = &observed.other_colour {
            return Err(Decision::unseen("the other blue/green StatefulSet", why));
        }
        let parts = match &observed.colour_parts {
            Fact::Known(Some(parts)) => parts,
            Fact::Known(None) => {
                return Err(Decision::unseen(
                    "the blue/green resources",
                    "they were not read",
                ));
            }
            Fact::Unknown(why) => return Err(Decision::unseen("the blue/green resources", why)),
        };
        // Only the active node's list counts; without one that is the reason.
        let members = match &observed.membership {
            Fact::Known(members) => members,
            Fact::Unknown(why) => {
                return Err(match leadership::leader(observed) {
                    Err(blocker) => Decision::wait(blocker),
                    Ok(leader) if steps_down(world, leader.pod) => {
                        let node = leader.pod.pod.name.clone();
                        Decision::wait(Blocker::SteppingDown { node })
                    }
                    Ok(_) => Decision::unseen("the Raft configuration", why),
                });
            }
        };
        // The configuration alone does not tell which of the votes stay.
        let Some(autopilot) = &members.autopilot else {
            return Err(Decision::unseen("the autopilot state", "it was not read"));
        };
        let Some((rising, falling)) = world.run.rising_and_falling() else {
            return Err(Decision::unseen(
                "the run's blue and green revisions",
                "they are missing from the run record",
            ));
        };
        Ok(Self {
            run,
            rising: Side::of(world, cluster, rising),
            falling: Side::of(world, cluster, falling),
            back: world.run.abandoned.is_some(),
            status: cluster.status.blue_green.clone().unwrap_or_default(),
            hook: cluster.spec.blue_green_spec.pre_promotion_hook.clone(),
            parts,
            members,
            kept_claims,
            non_voters: &autopilot.non_voters,
        })
    }

    /// The configuration of a colour.
    pub(super) fn config(&self, side: &Side<'_>) -> Option<&'a ConfigFile> {
        if *side.revision == self.run.green {
            self.parts.green_config.as_ref()
        } else {
            self.parts.blue_config.as_ref()
        }
    }

    /// The volumes of a colour, those that are going included.
    pub(super) fn volumes(&self, side: &Side<'_>) -> &'a [Volume] {
        if *side.revision == self.run.green {
            &self.parts.green_volumes
        } else {
            &self.parts.blue_volumes
        }
    }

    /// The members that are pods of this colour.
    pub(super) fn members_of<'s>(
        &'s self,
        side: &'s Side<'_>,
    ) -> impl Iterator<Item = &'a Peer> + 's {
        // By id: a pod that is gone is a member all the same.
        self.members
            .peers
            .iter()
            .filter(|peer| side.names.iter().any(|name| peer.id == name.as_str()))
    }

    /// Whether a pod votes; `None` when it is no member.
    pub(super) fn vote(&self, pod: &PodName) -> Option<bool> {
        let mut peers = self.members.peers.iter();
        peers
            .find(|peer| peer.id == pod.as_str())
            .map(|peer| peer.voter)
    }

    /// Whether a pod that votes is to lose its vote with one of autopilot's next rounds: a
    /// leader not before it has stepped down, however long ago somebody asked for it
    /// (`docs/facts/openbao.md` O24).
    pub(super) fn is_to_lose_vote(&self, pod: &PodName) -> bool {
        let mut non_voters = self.non_voters.iter();
        non_voters.any(|id| id == pod.as_str()) && self.vote(pod) == Some(true)
    }

    /// Whether any pod of this colour votes.
    pub(super) fn votes(&self, side: &Side<'_>) -> bool {
        self.members_of(side).any(|peer| peer.voter)
    }
}

impl<'a> Side<'a> {
    /// The colour of this revision, with the StatefulSet that was seen of it.
    pub(super) fn of(world: &World<'a>, cluster: &Cluster, revision: &'a Revision) -> Self {
        let name = &cluster.reference.name;
        let set = revision.statefulset(name);
        Self {
            revision,
            set: world
                .observed
                .workloads()
                .find(|workload| workload.name == set),
            names: revision.pods(name, world.run.target.replicas),
        }
    }

    /// Its pods.
    pub(super) fn pods(&self) -> &'a [Pod] {
        self.set.map_or(&[], |set| &set.pods)
    }

    /// Whether a pod is one of its.
    pub(super) fn owns(&self, pod: &PodName) -> bool {
        self.names.contains(pod)
    }
}
