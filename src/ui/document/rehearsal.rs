//! The results of rehearsals.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, de::Error as _};

use crate::model::exit_code::ExitCode;

use super::{API_VERSION, ErrorBody};

/// The details that a rehearsal adds to the result of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Rehearsal {
    /// The scenario's name.
    pub scenario: String,
    /// The random seed of the simulation.
    pub seed: u64,
    /// The number of times that baoctl was killed and run again.
    pub killed: u32,
    /// The number of simulated cluster states that were checked against the invariants.
    pub judged: u64,
    /// The number of client writes that the cluster acknowledged.
    pub acknowledged: u64,
    /// The number of acknowledged writes that were lost.
    pub lost: u64,
    /// The longest time without an acknowledged write, in milliseconds.
    pub longest_gap_ms: u64,
    /// Whether the operator was free to replace pods without baoctl. This happens if the operator
    /// is unpaused while baoctl is down or disconnected, and no StatefulSet partition protects the
    /// pods. The pod replacements that follow are not checked against the invariants.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exposed: bool,
    /// The planned faults, split by whether they took effect.
    pub faults: Faults,
    /// Whether human-readable output lists every invariant.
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
    /// The fault's name in a scenario file.
    pub fault: String,
    /// The time of the injection.
    pub at: Timestamp,
    /// The fault's ids, such as `F25`, followed by its description.
    pub message: String,
}

/// A planned fault that was not injected or had no effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct NeverStruck {
    /// The fault's name in a scenario file.
    pub fault: String,
    /// The fault's ids, such as `F25`, followed by its description.
    pub message: String,
    /// The reason why the fault was not injected or had no effect.
    pub why: String,
}

/// The counts for one kind of fault in a series of rehearsals.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct FaultTally {
    /// The number of faults that were injected.
    pub struck: u64,
    /// The number of faults that were planned but were not injected or had no effect.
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
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The scenario's name.
    pub scenario: String,
    /// The number of rehearsals requested.
    pub planned: u64,
    /// The number of rehearsals completed, which is less than `planned` if the series stopped
    /// early.
    pub runs: u64,
    /// The number of rehearsals for each exit code.
    #[serde(deserialize_with = "counts_by_exit_code")]
    pub exits: BTreeMap<u8, u64>,
    /// The number of rehearsals for each halt reason.
    pub halts: BTreeMap<String, u64>,
    /// The first 100 seeds that halted for each reason.
    pub halted_seeds: BTreeMap<String, BTreeSet<u64>>,
    /// The number of rehearsals that hung, violated an invariant, or ended unexpectedly.
    pub failed: u64,
    /// The first 100 failures.
    pub failures: Vec<SeedFailure>,
    /// Whether human-readable output lists every invariant.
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
    /// The number of rehearsals in which the operator was free to replace pods without baoctl. This
    /// happens if the operator is unpaused while baoctl is down or disconnected, and no StatefulSet
    /// partition protects the pods.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub exposed: u64,
    /// The number of times that baoctl was killed.
    pub killed: u64,
    /// The number of simulated cluster states that were checked against the invariants.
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

/// Deserializes a map whose keys are exit codes. JSON keys are strings, and serde does not convert
/// them to numbers inside a tagged enum.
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

/// The results of `rehearse --crashes`, which kills baoctl at each of its write requests in turn.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct CrashTally {
    /// The number of write requests that baoctl sends in a run without a crash.
    pub writes: u64,
    /// The number of crash points, three for each write: before the request, before the response
    /// and after the response.
    pub points: u64,
    /// The number of crashes after which the final state was the same as in a run without a crash.
    /// If `endsOnly` is true, only the exit code has to be the same.
    pub same: u64,
    /// Whether only exit codes were compared. Final states are not compared for a rollback, because
    /// its final state depends on how far the upgrade had progressed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_only: bool,
    /// The number of crashes after which baoctl had to be run more than once, for example because
    /// the first rerun failed preflight.
    pub refused_first: u64,
}

/// The maximum number of failures, and of seeds per halt reason, to keep. A range of seeds can be
/// unbounded.
const KEPT: usize = 100;

/// A rehearsal that failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SeedFailure {
    /// The random seed of the rehearsal.
    pub seed: u64,
    /// The reason for the failure.
    pub message: String,
    /// The command that reproduces the failure.
    pub repeat: String,
}

impl RehearsalReport {
    /// Creates a report with no rehearsals.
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

    /// Merges the invariant results of one rehearsal into the report.
    pub fn judged(&mut self, invariants: Vec<Invariant>) {
        for one in invariants {
            let mut known = self.invariants.iter_mut();
            match known.find(|known| known.id == one.id) {
                Some(known) => known.add(&one),
                None => self.invariants.push(one),
            }
        }
    }

    /// Records a rehearsal that halted.
    pub fn halted(&mut self, reason: &str, seed: u64) {
        *self.halts.entry(reason.to_owned()).or_default() += 1;
        let seeds = self.halted_seeds.entry(reason.to_owned()).or_default();
        if seeds.len() < KEPT {
            seeds.insert(seed);
        }
    }

    /// Records a rehearsal that failed.
    pub fn failed(&mut self, failure: SeedFailure) {
        self.failed += 1;
        if self.failures.len() < KEPT {
            self.failures.push(failure);
        }
    }

    /// Sets the exit code and the matching outcome.
    pub fn ended(&mut self, code: ExitCode) {
        self.exit_code = code;
        code.outcome().clone_into(&mut self.outcome);
    }
}

/// A safety rule that the simulator checks, with its result.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Invariant {
    /// The invariant's id, such as `S1`.
    pub id: String,
    /// The rule that the invariant states.
    pub says: String,
    /// The result of checking the invariant.
    pub outcome: Judgement,
    /// The number of times that the invariant was checked.
    pub checks: u64,
    /// The reason why the invariant is not checked.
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
    /// Merges another result for the same invariant, and keeps the worse outcome.
    fn add(&mut self, other: &Self) {
        self.checks += other.checks;
        self.outcome = self.outcome.max(other.outcome);
    }
}
