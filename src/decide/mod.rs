//! What to do next, as a function of values.

pub(crate) mod assessment;
pub mod blue_green;
pub(crate) mod diagnosis;
pub(crate) mod facts;
pub(crate) mod fleet;
pub(crate) mod observed;
pub(crate) mod operator;
pub(crate) mod planning;
pub mod preflight;
pub(crate) mod recovery;
mod released;
pub(crate) mod repair;
pub mod run_choice;
pub(crate) mod safety;
pub(crate) mod steps;
pub(crate) mod strategy;
pub(crate) mod waiting;
pub mod world;

#[cfg(test)]
pub(crate) mod example;
#[cfg(test)]
mod example_parts;
#[cfg(test)]
mod tests;

#[doc(hidden)]
pub use self::released::*;
use crate::model::{action::Action, blocker::Blocker, blue_green_run::Until, halt::Halt};

/// What a pass comes to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Perform this, then look again.
    Act(Action),
    /// Nothing may be done now. [`requeue::after`] says when to look again.
    Wait {
        /// All the reasons.
        blockers: Vec<Blocker>,
    },
    /// A blue/green run has come as far as it was asked to go by itself.
    Reached(Until),
    /// The upgrade is complete and the resource is the operator's again.
    Done,
    /// Stop and say why.
    Halt(Halt),
}

impl Decision {
    /// Waits for one thing.
    #[must_use]
    pub fn wait(blocker: Blocker) -> Self {
        Self::Wait {
            blockers: vec![blocker],
        }
    }

    /// Waits for something that could not be seen.
    #[must_use]
    pub fn unseen(what: &str, why: &str) -> Self {
        Self::wait(Blocker::Unseen {
            what: what.to_owned(),
            why: why.to_owned(),
        })
    }
}
