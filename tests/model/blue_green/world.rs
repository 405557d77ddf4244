//! The state transitions that baoctl does not cause: Raft, autopilot, time and faults.

use baoctl::model::{blue_green::status::Colour, server::raft::quorum};

use super::{
    state::{Member, Phase, Rule, State},
    view::CLEANUP,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Step {
    Revive(u8),
    Sync(u8),
    /// Autopilot applies one pending promotion or demotion.
    CarryOut(u8),
    /// The leader steps down.
    Yield,
    Elect(u8),
    LoseQuorum,
    /// The Service's endpoints are updated to match its selector.
    Follow,
    /// The clock advances by 15 s.
    Tick,
    Die(u8),
    Failover,
    ForgetStepDown,
    ForgetChange(u8),
    /// Another baoctl process starts a rollback.
    TurnBack,
}

/// The number of servers per StatefulSet, and whether the upgrade is irreversible.
#[derive(Debug, Clone, Copy)]
pub(crate) struct World {
    pub n: u8,
    pub one_way: bool,
    /// Whether autopilot's reported state, which is refreshed every 2 s, omits pending requests.
    pub late_state: bool,
}

impl World {
    pub(crate) fn colour(self, i: u8) -> Colour {
        if i < self.n {
            Colour::Blue
        } else {
            Colour::Green
        }
    }

    /// Returns the indexes of the blue or green servers.
    pub(crate) fn of(self, colour: Colour) -> std::ops::Range<u8> {
        match colour {
            Colour::Blue => 0..self.n,
            Colour::Green => self.n..2 * self.n,
        }
    }

    /// Adds the steps that the cluster takes automatically, in an order that starves none of them.
    pub(crate) fn natural(self, s: &State, steps: &mut Vec<Step>) {
        for i in 0..2 * self.n {
            let node = s.node(i);
            match node.phase {
                Phase::Down => steps.push(Step::Revive(i)),
                Phase::Behind if s.leader.is_some() && node.member != Member::Out => {
                    steps.push(Step::Sync(i));
                }
                _ => {}
            }
            if Self::is_open(s, i) {
                steps.push(Step::CarryOut(i));
            }
        }
        if s.stepping {
            steps.push(Step::Yield);
        }
        if s.leader.is_none() {
            let all = 0..2 * self.n;
            steps.extend(all.filter(|i| self.electable(s, *i)).map(Step::Elect));
        } else if !self.quorum(s) {
            steps.push(Step::LoseQuorum);
        }
        if s.endpoints != s.front {
            steps.push(Step::Follow);
        }
    }

    /// Adds the faults and user actions that the fault budget still allows.
    pub(crate) fn misfortune(self, s: &State, steps: &mut Vec<Step>) {
        let budget = &s.budget;
        for i in 0..2 * self.n {
            if budget.deaths > 0 && s.node(i).phase == Phase::Up {
                steps.push(Step::Die(i));
            }
            if budget.lost > 0 && s.node(i).asked {
                steps.push(Step::ForgetChange(i));
            }
        }
        if budget.failovers > 0 && s.leader.is_some() {
            steps.push(if s.stepping {
                Step::ForgetStepDown
            } else {
                Step::Failover
            });
        }
        let open = s.record.is_some_and(|record| !record.abandoned);
        // The rollback command refuses to start once cleanup has begun.
        let over = s.status.phase == CLEANUP || s.status.blue == Colour::Green;
        if budget.turns > 0 && open && !over {
            steps.push(Step::TurnBack);
        }
    }

    /// Whether autopilot can apply the pending change of server `i`. It neither demotes the current
    /// leader nor promotes a server that is down.
    pub(crate) fn is_open(s: &State, i: u8) -> bool {
        let node = s.node(i);
        let able = if node.votes() {
            s.leader != Some(i)
        } else {
            node.alive()
        };
        node.asked && able && s.leader.is_some()
    }

    /// Whether a majority of the voters responds.
    fn quorum(self, s: &State) -> bool {
        let voters = (0..2 * self.n).filter(|i| s.node(*i).votes());
        let alive = voters.clone().filter(|i| s.node(*i).alive()).count();
        alive >= quorum(voters.count())
    }

    /// Whether server `i` can become active. After the point of no return, blue servers never can.
    pub(crate) fn may_lead(self, s: &State, i: u8) -> bool {
        !(self.one_way && s.green_led && self.colour(i) == Colour::Blue)
    }

    fn electable(self, s: &State, i: u8) -> bool {
        let stands = |i: u8| s.node(i).votes() && s.rests != Some(i) && self.may_lead(s, i);
        let complete = |i: u8| s.node(i).phase == Phase::Up && stands(i);
        let nobody = !(0..2 * self.n).any(complete);
        self.quorum(s) && (complete(i) || nobody && s.node(i).alive() && stands(i))
    }

    /// Returns the state after a step, or `None` if the step changes nothing.
    pub(crate) fn after(self, last: &State, step: Step) -> Option<State> {
        let mut s = *last;
        match step {
            Step::Revive(i) => s.node_mut(i).phase = Phase::Behind,
            Step::Sync(i) => s.node_mut(i).phase = Phase::Up,
            Step::CarryOut(i) => carry_out(&mut s, i),
            Step::Yield => {
                s.after = s.leader;
                s.rests = s.leader;
                lead_nobody(&mut s);
            }
            Step::Elect(i) => self.elect(&mut s, i),
            Step::LoseQuorum => lead_nobody(&mut s),
            Step::Follow => s.endpoints = s.front,
            Step::Tick => {
                // A tick lasts 1.5 autopilot intervals, so pending changes are applied before it.
                if (0..2 * self.n).any(|i| Self::is_open(&s, i)) {
                    return None;
                }
                tick(&mut s);
            }
            Step::Die(i) => {
                s.budget.deaths -= 1;
                s.node_mut(i).phase = Phase::Down;
                if s.leader == Some(i) {
                    lead_nobody(&mut s);
                }
            }
            Step::Failover => {
                s.budget.failovers -= 1;
                lead_nobody(&mut s);
            }
            Step::ForgetStepDown => {
                s.budget.failovers -= 1;
                s.stepping = false;
            }
            Step::ForgetChange(i) => {
                s.budget.lost -= 1;
                s.node_mut(i).asked = false;
            }
            Step::TurnBack => {
                s.budget.turns -= 1;
                s.forget();
                s.record.as_mut()?.abandoned = true;
            }
        }
        (s != *last).then_some(s)
    }

    fn elect(self, s: &mut State, i: u8) {
        if let Some(from) = s.after.take() {
            let rising = s.record.map(super::state::Record::rising);
            let same = self.colour(i) == self.colour(from) && Some(self.colour(i)) != rising;
            if same && i != from {
                s.wrong = s.wrong.or(Some(Rule::Heir));
            }
        }
        s.leader = Some(i);
        s.settled = false;
        s.green_led |= self.colour(i) == Colour::Green;
        s.node_mut(i).phase = Phase::Up;
    }
}

fn carry_out(s: &mut State, i: u8) {
    let node = s.node_mut(i);
    node.asked = false;
    node.member = match node.member {
        Member::Voter => Member::NonVoter,
        _ => Member::Voter,
    };
    let votes = node.votes();
    // Forget the completed request, because it no longer affects any decision.
    let asked = &mut s.mem.asked[usize::from(i)];
    *asked = asked.filter(|(wanted, _)| *wanted != votes);
}

fn lead_nobody(s: &mut State) {
    s.leader = None;
    s.settled = false;
    s.stepping = false;
}

fn tick(s: &mut State) {
    s.settled = s.leader.is_some();
    s.rests = None;
    for (_, old) in s.mem.asked.iter_mut().flatten() {
        *old = true;
    }
    if let Some(leader_since) = &mut s.mem.leader_since {
        leader_since.old = true;
    }
    if let Some(down) = &mut s.mem.down {
        down.old = true;
    }
}
