//! Injected bugs that the model checker must detect. Each alters the input or the output of the
//! real `decide`.

use std::time::Duration;

use baoctl::{
    decide::{Decision, observed::history::History},
    model::{
        blue_green::status::Colour,
        fact::Fact,
        names::PodName,
        observation::Observation,
        run::action::{Action, MemberChange},
    },
};

use super::{
    state::{Member, Record, Set, State, at},
    view::Fixed,
    world::World,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mutant {
    /// No bug is injected.
    None,
    /// Treats a lagging green server as in sync.
    IgnoresCatchUp,
    /// Treats an unresponsive server as healthy.
    TakesSilenceForHealth,
    /// Ignores the pending promotions and demotions of a previous process.
    ForgetsEarlierVotes,
    /// Demotes blue as soon as the first green server is a voter.
    DemotesEarly,
    /// Steps down the leader before the other blue servers are demoted.
    StepsDownEarly,
    /// Switches client traffic to green as soon as green is promoted.
    MovesServiceEarly,
    /// Removes a Raft member that is still a voter.
    RemovesVoters,
    /// Removes blue's Raft members during a rollback.
    RemovesBlue,
    /// Scales a StatefulSet to zero before its Raft members are removed.
    ScalesEarly,
    /// Rolls back after the point of no return.
    IgnoresTheDoor,
    /// Records the upgrade as complete before blue is removed.
    CompletesEarly,
    /// Never switches client traffic.
    NeverMovesService,
}

impl Mutant {
    /// Alters the cluster parameters that `decide` sees, according to the injected bug.
    pub(crate) fn bend_world(self, world: World) -> World {
        World {
            one_way: world.one_way && self != Self::IgnoresTheDoor,
            ..world
        }
    }

    /// Alters the observation and the history that `decide` receives, according to the injected
    /// bug.
    pub(crate) fn bend_facts(self, observed: &mut Observation, history: &mut History) {
        match self {
            Self::IgnoresCatchUp => {
                for reading in history.readings.values_mut() {
                    reading.count = 2;
                }
                for node in observed.nodes.values_mut() {
                    if let Fact::Known(answer) = &mut node.leader {
                        answer.applied_index = answer.committed_index;
                    }
                }
            }
            Self::ForgetsEarlierVotes => {
                if let Some(leader_since) = &mut history.leader {
                    leader_since.since = Duration::ZERO;
                }
            }
            Self::TakesSilenceForHealth => {
                let standby = |node: &&baoctl::model::server::node::NodeView| {
                    node.is_unsealed() && !node.is_active()
                };
                let Some(well) = observed.nodes.values().find(standby).cloned() else {
                    return;
                };
                for node in observed.nodes.values_mut() {
                    if !node.is_unsealed() {
                        *node = well.clone();
                    }
                }
            }
            _ => {}
        }
    }

    /// Alters the result of `decide`, according to the injected bug.
    pub(crate) fn bend_decision(
        self,
        decision: Decision,
        s: &State,
        (world, fixed): (World, &Fixed),
    ) -> Decision {
        let Some(rising) = s.record.map(Record::rising) else {
            return decision;
        };
        let falling = rising.other();
        let name = |i: u8| fixed.pod_ref(i).name;
        let change = |member: PodName, change: MemberChange| {
            let leader = fixed.pod_ref(s.leader.unwrap_or_default());
            Decision::Act(Action::ChangeMember {
                leader,
                member,
                change,
            })
        };
        let voters = |colour| world.of(colour).filter(|i| s.node(*i).votes());
        let revision = |colour| fixed.revision_of(colour);
        let asked = match &decision {
            Decision::Act(Action::ChangeMember { change, .. }) => Some(*change),
            _ => None,
        };
        let bent = match (self, asked) {
            (Self::DemotesEarly, Some(MemberChange::Promote))
                if voters(rising).next().is_some() =>
            {
                let mut standbys = voters(falling).filter(|i| s.leader != Some(*i));
                standbys
                    .next()
                    .map(|i| change(name(i), MemberChange::Demote))
            }
            (Self::StepsDownEarly, Some(MemberChange::Demote)) => s
                .leader
                .filter(|leader| world.colour(*leader) == falling)
                .map(|leader| {
                    Decision::Act(Action::StepDown {
                        node: fixed.pod_ref(leader),
                    })
                }),
            (Self::MovesServiceEarly, Some(MemberChange::Demote)) if s.front != rising => {
                Some(Decision::Act(Action::MoveService {
                    revision: revision(rising),
                }))
            }
            (Self::RemovesVoters, Some(MemberChange::Demote)) => {
                let mut standbys = voters(falling).filter(|i| s.leader != Some(*i));
                standbys
                    .next()
                    .map(|i| change(name(i), MemberChange::Remove))
            }
            (Self::RemovesBlue, Some(MemberChange::Remove)) if rising == Colour::Blue => {
                let mut members = world
                    .of(rising)
                    .filter(|i| s.node(*i).member != Member::Out);
                members
                    .next()
                    .map(|i| change(name(i), MemberChange::Remove))
            }
            (Self::ScalesEarly, Some(MemberChange::Remove))
                if s.parts[at(falling)].set == Set::Full =>
            {
                Some(Decision::Act(Action::ScaleToNone {
                    revision: revision(falling),
                }))
            }
            (Self::CompletesEarly, Some(MemberChange::Remove)) => {
                Some(Decision::Act(Action::Complete))
            }
            (Self::NeverMovesService, _)
                if matches!(decision, Decision::Act(Action::MoveService { .. })) =>
            {
                Some(Decision::Wait {
                    blockers: Vec::new(),
                })
            }
            _ => None,
        };
        bent.unwrap_or(decision)
    }
}
