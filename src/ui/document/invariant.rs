//! What the oracle of a rehearsal judges by.

use serde::{Deserialize, Serialize};

/// One invariant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Invariant {
    /// The invariant's id, such as `S1`.
    pub id: String,
    /// The rule that the invariant states.
    pub says: String,
    /// The result of checking it.
    pub outcome: Judgement,
    /// The number of times it was checked.
    pub checks: u64,
    /// The reason why it is not checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
}

/// The result of checking an invariant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Judgement {
    /// The simulator does not check this invariant.
    NotJudged,
    /// Nothing in the rehearsal exercised this invariant.
    NoOccasion,
    /// The invariant held.
    Held,
    /// The invariant was violated.
    Violated,
}

impl Invariant {
    /// Adds what came of it elsewhere: the worst counts.
    pub(super) fn add(&mut self, other: &Self) {
        self.checks += other.checks;
        self.outcome = self.outcome.max(other.outcome);
    }
}
