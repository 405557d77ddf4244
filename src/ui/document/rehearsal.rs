//! What rehearsals came to.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, de::Error as _};

use crate::model::exit_code::ExitCode;

use super::{API_VERSION, ErrorBody};

/// The rehearsal's part of a run's result.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Rehearsal {
    /// The scenario's name.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// How often baoctl was killed and run again.
    pub killed: u32,
    /// The number of simulated states that were checked.
    pub judged: u64,
    /// The number of client writes that the cluster acknowledged.
    pub acknowledged: u64,
    /// The number of acknowledged writes that were lost.
    pub lost: u64,
    /// The longest time without an acknowledged write, in milliseconds.
    pub longest_gap_ms: u64,
    /// The operator was unpaused while baoctl was not running and could not hold the pods. The
    /// pods that the operator then replaced are not checked.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exposed: bool,
    /// The planned faults.
    pub faults: Faults,
    /// People are told of each invariant.
    #[serde(skip)]
    pub wordy: bool,
    /// The invariants and their results.
    pub invariants: Vec<Invariant>,
    /// Invariants that did not hold.
    pub violations: Vec<String>,
}

/// The planned faults of one rehearsal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Faults {
    /// The faults that were injected.
    pub struck: Vec<StruckFault>,
    /// The faults that were not injected or had no effect.
    pub never: Vec<NeverStruck>,
}

/// A fault that was injected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct StruckFault {
    /// Its name in a scenario file.
    pub fault: String,
    /// The time of the injection.
    pub at: Timestamp,
    /// The fault's ids and description.
    pub message: String,
}

/// A fault that was not injected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct NeverStruck {
    /// Its name in a scenario file.
    pub fault: String,
    /// The fault's ids and description.
    pub message: String,
    /// The reason why it was not injected.
    pub why: String,
}

/// The counts for one kind of fault in a series of rehearsals.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct FaultTally {
    /// The number that were injected.
    pub struck: u64,
    /// The number that were planned but were not injected or had no effect.
    pub never: u64,
}

/// The summary of a series of rehearsals.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct RehearsalReport {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// What went wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The scenario's name.
    pub scenario: String,
    /// The number of rehearsals requested.
    pub planned: u64,
    /// The number of rehearsals completed. It is lower if the series was stopped early.
    pub runs: u64,
    /// How many ended with each exit code.
    #[serde(deserialize_with = "counts_by_exit_code")]
    pub exits: BTreeMap<u8, u64>,
    /// How many halted for each reason.
    pub halts: BTreeMap<String, u64>,
    /// The first 100 seeds that halted for each reason.
    pub halted_seeds: BTreeMap<String, BTreeSet<u64>>,
    /// Rehearsals that hung, violated an invariant, or ended unexpectedly.
    pub failed: u64,
    /// The first 100 failures.
    pub failures: Vec<SeedFailure>,
    /// People are told of each invariant.
    #[serde(skip)]
    pub wordy: bool,
    /// The invariants and their results over all rehearsals.
    #[serde(default)]
    pub invariants: Vec<Invariant>,
    /// How often each fault was injected, by its name in a scenario file.
    #[serde(default)]
    pub faults: BTreeMap<String, FaultTally>,
    /// The results of `--crashes`, if it was passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crashes: Option<CrashTally>,
    /// The number of rehearsals in which the operator was unpaused while baoctl was not running
    /// and could not hold the pods.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub exposed: u64,
    /// Processes that were killed.
    pub killed: u64,
    /// The number of simulated states that were checked.
    pub judged: u64,
    /// The number of client writes that the clusters acknowledged.
    pub acknowledged: u64,
    /// The longest time without an acknowledged write, in milliseconds.
    pub longest_gap_ms: u64,
    /// The longest run, in simulated seconds.
    pub longest_s: u64,
    /// The highest number of leader changes in one run.
    pub most_leader_moves: u32,
    /// The duration of the series, in real seconds.
    pub seconds: f64,
}

/// JSON keys are strings, and serde does not convert them to numbers inside a tagged enum.
fn counts_by_exit_code<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<u8, u64>, D::Error> {
    #[derive(Deserialize, PartialEq, Eq, PartialOrd, Ord)]
    #[serde(untagged)]
    enum Key {
        Number(u8),
        Text(String),
    }
    let counts = BTreeMap::<Key, u64>::deserialize(deserializer)?.into_iter();
    counts
        .map(|(key, count)| match key {
            Key::Number(code) => Ok((code, count)),
            Key::Text(code) => Ok((code.parse().map_err(D::Error::custom)?, count)),
        })
        .collect()
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "the signature that serde asks for"
)]
const fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// Crashes of baoctl at single writes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct CrashTally {
    /// The number of writes in a run without a crash.
    pub writes: u64,
    /// The number of crash points. Each write has three: before the request, before the response
    /// and after the response.
    pub points: u64,
    /// The number of crashes that led to the same final state as a run without a crash.
    pub same: u64,
    /// Only exit codes were compared, because the state after a rollback depends on how far the
    /// upgrade had progressed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_only: bool,
    /// The number of crashes after which the first rerun refused to start and a later one
    /// continued.
    pub refused_first: u64,
}

/// Most failures that are kept: a range of seeds may be without end.
const KEPT: usize = 100;

/// A rehearsal that failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SeedFailure {
    /// Its seed.
    pub seed: u64,
    /// The reason for the failure.
    pub message: String,
    /// The command that reproduces the failure.
    pub repeat: String,
}

impl RehearsalReport {
    /// Of no rehearsal yet.
    #[must_use]
    pub fn new(scenario: String) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            outcome: ExitCode::Ok.outcome().to_owned(),
            exit_code: ExitCode::Ok,
            error: None,
            scenario,
            planned: 0,
            runs: 0,
            exits: BTreeMap::new(),
            halts: BTreeMap::new(),
            halted_seeds: BTreeMap::new(),
            failed: 0,
            failures: Vec::new(),
            wordy: false,
            invariants: Vec::new(),
            faults: BTreeMap::new(),
            crashes: None,
            exposed: 0,
            killed: 0,
            judged: 0,
            acknowledged: 0,
            longest_gap_ms: 0,
            longest_s: 0,
            most_leader_moves: 0,
            seconds: 0.0,
        }
    }

    /// Adds what one of them was judged by.
    pub fn judged(&mut self, invariants: Vec<Invariant>) {
        for one in invariants {
            let mut known = self.invariants.iter_mut();
            match known.find(|known| known.id == one.id) {
                Some(known) => known.add(&one),
                None => self.invariants.push(one),
            }
        }
    }

    /// One more that halted.
    pub fn halted(&mut self, reason: &str, seed: u64) {
        *self.halts.entry(reason.to_owned()).or_default() += 1;
        let seeds = self.halted_seeds.entry(reason.to_owned()).or_default();
        if seeds.len() < KEPT {
            seeds.insert(seed);
        }
    }

    /// Takes note of one that failed.
    pub fn failed(&mut self, failure: SeedFailure) {
        self.failed += 1;
        if self.failures.len() < KEPT {
            self.failures.push(failure);
        }
    }

    /// Takes note of how it ended.
    pub fn ended(&mut self, code: ExitCode) {
        self.exit_code = code;
        code.outcome().clone_into(&mut self.outcome);
    }
}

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
    fn add(&mut self, other: &Self) {
        self.checks += other.checks;
        self.outcome = self.outcome.max(other.outcome);
    }
}
