//! The blue and green StatefulSets in one observation, by role: incoming (`rising`) or outgoing
//! (`falling`). Green is incoming in an upgrade, and blue in a rollback.

use crate::{
    decide::{Decision, facts::leadership, world::World},
    model::{
        blue_green::{
            blue_green_run::BlueGreenRun,
            colour_parts::ColourParts,
            config_file::ConfigFile,
            revision::Revision,
            status::{BlueGreenStatus, PromotionHook},
        },
        cluster::Cluster,
        fact::Fact,
        kubernetes::{
            volume::Volume,
            workload::{Pod, Workload},
        },
        names::PodName,
        run::blocker::Blocker,
        server::raft::{Membership, Peer},
    },
};

/// Both sides of a blue/green run, with their related resources.
pub(super) struct Sides<'a> {
    /// The blue/green part of the run record.
    pub run: &'a BlueGreenRun,
    /// The incoming side, which serves when the run finishes.
    pub rising: Side<'a>,
    /// The outgoing side, which the run removes.
    pub falling: Side<'a>,
    /// Whether this is a rollback, in which blue is the incoming side.
    pub back: bool,
    /// The observed `status.blueGreen`.
    pub status: BlueGreenStatus,
    /// The hook that must succeed before green is promoted. It comes from the current spec, because
    /// the user may fix it while the run is stopped.
    pub hook: Option<PromotionHook>,
    /// The ConfigMaps, volume claims and public Service of the two sides.
    pub parts: &'a ColourParts,
    /// The Raft configuration, as the leader reports it.
    pub members: &'a Membership,
    /// The IDs of the servers that autopilot keeps as non-voters. It demotes any of them that is
    /// currently a voter.
    non_voters: &'a [String],
}

/// Whether the leader has a pending step-down. baoctl does not read the Raft configuration during a
/// step-down.
fn steps_down(world: &World<'_>, leader: &Pod) -> bool {
    let pending = world.history.pending_step_down();
    pending.is_some_and(|asked| asked.node == leader.pod)
}

/// One side of a blue/green run: blue or green.
pub(super) struct Side<'a> {
    pub revision: &'a Revision,
    /// Its StatefulSet, if there is one.
    pub set: Option<&'a Workload>,
    /// The names of its pods, whether they exist or not.
    pub names: Vec<PodName>,
}

impl<'a> Sides<'a> {
    /// Builds both sides, or returns a wait if part of the state could not be read.
    pub(super) fn of(
        world: &World<'a>,
        cluster: &Cluster,
        run: &'a BlueGreenRun,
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
        // Only the leader's Raft configuration is used. If it is unknown because there is no
        // leader, report the missing leader as the blocker.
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
        // Also require the autopilot state: the Raft configuration alone does not show which voters
        // are about to be demoted.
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
            status: cluster.blue_green().cloned().unwrap_or_default(),
            hook: cluster.pre_promotion_hook().cloned(),
            parts,
            members,
            non_voters: &autopilot.non_voters,
        })
    }

    /// The server configuration in this side's ConfigMap.
    pub(super) fn config(&self, side: &Side<'_>) -> Option<&'a ConfigFile> {
        if *side.revision == self.run.green {
            self.parts.green_config.as_ref()
        } else {
            self.parts.blue_config.as_ref()
        }
    }

    /// The volume claims of this side, including those that are terminating.
    pub(super) fn volumes(&self, side: &Side<'_>) -> &'a [Volume] {
        if *side.revision == self.run.green {
            &self.parts.green_volumes
        } else {
            &self.parts.blue_volumes
        }
    }

    /// The Raft members that belong to this side.
    pub(super) fn members_of<'s>(
        &'s self,
        side: &'s Side<'_>,
    ) -> impl Iterator<Item = &'a Peer> + 's {
        // Match by ID: a server remains a member after its pod is deleted.
        self.members
            .peers
            .iter()
            .filter(|peer| side.names.iter().any(|name| peer.id == name.as_str()))
    }

    /// Whether a pod is a voter; `None` if it is not a Raft member.
    pub(super) fn vote(&self, pod: &PodName) -> Option<bool> {
        let mut peers = self.members.peers.iter();
        peers
            .find(|peer| peer.id == pod.as_str())
            .map(|peer| peer.voter)
    }

    /// Whether autopilot is about to demote this voter. A leader is demoted only after it steps
    /// down, however long ago the demotion was requested (`docs/facts/openbao.md` O24).
    pub(super) fn is_to_lose_vote(&self, pod: &PodName) -> bool {
        let mut non_voters = self.non_voters.iter();
        non_voters.any(|id| id == pod.as_str()) && self.vote(pod) == Some(true)
    }

    /// Whether any pod of this side is a voter.
    pub(super) fn votes(&self, side: &Side<'_>) -> bool {
        self.members_of(side).any(|peer| peer.voter)
    }
}

impl<'a> Side<'a> {
    /// The side with this revision, and its observed StatefulSet.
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

    pub(super) fn pods(&self) -> &'a [Pod] {
        self.set.map_or(&[], |set| &set.pods)
    }

    /// Whether the pod belongs to this side.
    pub(super) fn owns(&self, pod: &PodName) -> bool {
        self.names.contains(pod)
    }
}
