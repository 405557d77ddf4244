//! Pure functions that decide what to do next from the observed state.

pub(crate) mod assessment;
pub(crate) mod chart;
pub(crate) mod diagnosis;
pub mod facts;
pub(crate) mod fleet;
pub mod observed;
pub mod operator;
pub(crate) mod planning;
pub(crate) mod platform;
pub mod preflight;
pub(crate) mod repair;
pub mod run_choice;
pub(crate) mod safety;
pub(crate) mod steps;
pub mod strategy;
pub(crate) mod stuck_upgrade;
pub(crate) mod trial;
pub(crate) mod waiting;
pub mod world;

#[cfg(test)]
pub(crate) mod example;
#[cfg(test)]
mod example_parts;
#[cfg(test)]
mod tests;

use crate::model::{
    blue_green::blue_green_run::Until,
    run::{action::Action, blocker::Blocker, halt::Halt, halt_cause::HaltCause},
};

/// The result of one pass of the decision loop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Perform this action, then observe again.
    Act(Action),
    /// No action is safe now. `requeue::after` returns how long to wait before observing again.
    Wait {
        /// Every reason for the wait.
        blockers: Vec<Blocker>,
    },
    /// A blue/green run has reached the point at which it was asked to stop.
    Reached(Until),
    /// The run is complete, and baoctl has given up control of the cluster.
    Done,
    /// Stop and report the reason.
    Halt(Halt),
}

impl Decision {
    /// A wait with a single blocker.
    #[must_use]
    pub fn wait(blocker: Blocker) -> Self {
        Self::Wait {
            blockers: vec![blocker],
        }
    }

    /// Gives the cause to a halt, and leaves any other decision as it is.
    pub(crate) fn caused_by(self, cause: HaltCause) -> Self {
        match self {
            Self::Halt(halt) => Self::Halt(halt.caused_by(cause)),
            other => other,
        }
    }

    /// A wait for something that could not be observed.
    #[must_use]
    pub fn unseen(what: &str, why: &str) -> Self {
        Self::wait(Blocker::Unseen {
            what: what.to_owned(),
            why: why.to_owned(),
        })
    }
}
