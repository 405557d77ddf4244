//! Models baoctl's upgrade loop: calls the real `decide` on model states and applies its actions.

use baoctl::{
    decide::{Decision, facts::limits::START_TIMEOUT, strategy, world::World as Given},
    model::run::{
        action::{Action, ColourPart, MemberChange},
        halt::HaltReason,
    },
};

use super::{
    mutants::Mutant,
    rules::violated_rule,
    state::{Act, Down, Member, Part, Phase, Set, State},
    view::Fixed,
    world::World,
};
use crate::view::NOW;

/// The outcome of a write request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Answer {
    Heard,
    /// The write is applied, but its response is lost.
    Lost,
    /// The write never arrives, which baoctl cannot distinguish from a lost response.
    Dropped,
}

/// The result of observing the cluster and deciding on the next step.
#[derive(Debug, Clone)]
pub(crate) struct Evaluation {
    /// The state after the observation has updated the process's history.
    pub state: State,
    pub kind: Kind,
}

#[derive(Debug, Clone)]
pub(crate) enum Kind {
    Act(Act),
    Wait,
    Done,
    Halt(HaltReason),
}

#[derive(Debug)]
pub(crate) struct Drive {
    world: World,
    fixed: Fixed,
    mutant: Mutant,
}

impl Drive {
    pub(crate) fn new(world: World, mutant: Mutant) -> Self {
        Self {
            world,
            fixed: Fixed::new(mutant.bend_world(world)),
            mutant,
        }
    }

    /// Observes the model state and decides on the next step.
    pub(crate) fn evaluate(&self, last: &State) -> Evaluation {
        let mut state = *last;
        let decision = self.look(&mut state);
        let kind = match decision {
            Decision::Act(action) => {
                let act = self.small(&action);
                state.wrong = state
                    .wrong
                    .or_else(|| violated_rule(self.world, &state, act));
                Kind::Act(act)
            }
            Decision::Wait { .. } => Kind::Wait,
            Decision::Reached(until) => panic!("it was to go on: {until:?}"),
            Decision::Done => Kind::Done,
            Decision::Halt(halt) => Kind::Halt(halt.reason),
        };
        Evaluation { state, kind }
    }

    fn look(&self, state: &mut State) -> Decision {
        let mut observed = self.fixed.observed(state);
        let mut history = self.fixed.history(state, &observed);
        history.observe(&observed, NOW);
        self.fixed.remember(&history, &mut state.mem);
        self.mutant.bend_facts(&mut observed, &mut history);
        // The process keeps its in-memory copy of the run record after the stored one is removed.
        let record = state.record.unwrap_or(super::state::Record {
            newest: state.green_led,
            cut_over: true,
            abandoned: state.current == baoctl::model::blue_green::status::Colour::Blue,
        });
        let run = self.fixed.run(record);
        let decision = strategy::decide(&Given {
            run: &run,
            driver_change: baoctl::model::run::intent::DriverChange::None,
            start_timeout: START_TIMEOUT,
            observed: &observed,
            history: &history,
            now: NOW,
        });
        self.mutant
            .bend_decision(decision, state, (self.world, &self.fixed))
    }

    fn small(&self, action: &Action) -> Act {
        let fixed = &self.fixed;
        match action {
            Action::Record { record } => {
                let (newest, cut_over) = fixed.learned(record);
                Act::Record { newest, cut_over }
            }
            Action::Declare { version, .. } => Act::Declare(fixed.declared(version)),
            Action::WritePhase { status } => Act::WritePhase(fixed.status(status)),
            Action::ChangeMember { member, change, .. } => {
                Act::Change(fixed.index(member), *change)
            }
            Action::StepDown { node } => Act::StepDown(fixed.index(&node.name)),
            Action::MoveService { revision } => Act::MoveService(fixed.colour(revision)),
            Action::ScaleToNone { revision } => Act::Scale(fixed.colour(revision)),
            Action::DeletePart { revision, part } => {
                let part = match part {
                    ColourPart::StatefulSet => Part::Set,
                    ColourPart::ConfigMap => Part::Config,
                    ColourPart::Volumes => Part::Volumes,
                };
                Act::Delete(fixed.colour(revision), part)
            }
            Action::Complete => Act::Complete,
            Action::Relinquish => Act::Relinquish,
            other => panic!("a run with green ready does not {other}"),
        }
    }

    /// Sends a write and handles its outcome. Returns `None` if `answer` is impossible in this
    /// state.
    pub(crate) fn send(&self, last: &State, act: Act, answer: Answer) -> Option<State> {
        let mut s = *last;
        s.pending = None;
        let applied = answer != Answer::Dropped && self.apply(&mut s, act);
        if answer == Answer::Lost && !applied {
            return None;
        }
        // Without a response, baoctl assumes that the write succeeded if a retry could do harm.
        if applied || answer == Answer::Dropped {
            note(&mut s, act, answer == Answer::Heard);
        }
        Some(s)
    }

    /// Applies a write to the model state. Returns false if the write is rejected.
    fn apply(&self, s: &mut State, act: Act) -> bool {
        match act {
            Act::Record { newest, cut_over } => {
                if let Some(record) = &mut s.record {
                    (record.newest, record.cut_over) = (newest, cut_over);
                }
            }
            Act::Declare(colour) => s.declared = colour,
            Act::WritePhase(status) => s.status = status,
            Act::Change(i, change) => return Self::change(s, i, change),
            Act::StepDown(i) => {
                if s.leader != Some(i) || s.stepping {
                    return false;
                }
                s.stepping = true;
            }
            Act::MoveService(colour) => s.front = colour,
            Act::Scale(colour) => {
                s.parts_of(colour).set = Set::Empty;
                for i in self.world.of(colour) {
                    s.node_mut(i).phase = Phase::Gone;
                }
            }
            Act::Delete(colour, part) => {
                let parts = s.parts_of(colour);
                match part {
                    Part::Set => parts.set = Set::Gone,
                    Part::Config => parts.config = false,
                    Part::Volumes => parts.volumes = false,
                }
            }
            Act::Complete => {
                s.current = s.declared;
                s.locked = false;
            }
            Act::Relinquish => s.record = None,
        }
        true
    }

    fn change(s: &mut State, i: u8, change: MemberChange) -> bool {
        // Servers forward membership changes to the leader, so the request fails without one.
        if s.leader.is_none() || s.stepping {
            return false;
        }
        let node = s.node_mut(i);
        let listed = node.is_permanent_non_voter();
        match change {
            MemberChange::Remove => {
                node.member = Member::Out;
                node.asked = false;
                true
            }
            // OpenBao returns an error if autopilot's non-voter list already reflects the change.
            MemberChange::Promote | MemberChange::Demote
                if listed == (change == MemberChange::Demote) =>
            {
                false
            }
            MemberChange::Promote | MemberChange::Demote => {
                node.asked = !node.asked;
                true
            }
        }
    }
}

/// Records an action in the process's history, as `History::acted` does.
fn note(s: &mut State, act: Act, accepted: bool) {
    match act {
        Act::Change(i, change) if change != MemberChange::Remove => {
            let wanted = change == MemberChange::Promote;
            let open = s.node(i).votes() != wanted;
            s.mem.asked[usize::from(i)] = open.then_some((wanted, false));
        }
        Act::StepDown(node) => {
            s.mem.down = Some(Down {
                node,
                accepted,
                left: false,
                settled: false,
                old: false,
            });
            s.mem.tries += 1;
        }
        _ => {}
    }
}
