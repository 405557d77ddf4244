//! One entry of a cluster's history. It holds only names, versions, flags and codes, because a message can
//! quote a secret.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    consent::Consent,
    record::{RunRecord, SnapshotRecord},
};
use crate::model::{exit_code::ExitCode, text::sanitize::sanitized, version::Version};

/// An upgrade, a restart, a repair or a restore, or a refusal of one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PastRun {
    /// The format version of the entry.
    pub(crate) v: u32,
    /// The ID of the run, absent if it was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) id: Option<String>,
    /// What the run does, such as `rolling upgrade` or `restore`.
    pub(crate) operation: String,
    /// The version before the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) from: Option<Version>,
    /// The target version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) to: Option<Version>,
    /// The target image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) image: Option<String>,
    /// Whether the last command has abandoned the target, and returns to `from`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_rolled_back: bool,
    /// The flags of every safety rule that was waived, also at a prompt.
    #[serde(default)]
    pub(crate) waivers: Vec<String>,
    /// The snapshot that the run has saved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) snapshot: Option<SnapshotFile>,
    /// The snapshot that the run restores.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) restores: Option<SnapshotFile>,
    /// The command that started the run, and each that resumed it.
    pub(crate) attempts: Vec<Attempt>,
    /// How many attempts after the first are omitted.
    #[serde(default)]
    pub(crate) omitted_attempts: usize,
}

/// A snapshot on the machine that ran the command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct SnapshotFile {
    /// The path of the file.
    pub(crate) file: String,
    /// The SHA-256 checksum of the file.
    pub(crate) sha256: String,
}

/// One command that has worked on a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Attempt {
    /// The Kubernetes user.
    pub(crate) user: String,
    /// When the command started its work, by the clock of its machine.
    pub(crate) started_at: Timestamp,
    /// The version of baoctl, absent if the command wrote no history.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) baoctl: Option<String>,
    /// How the user consented, absent if the command wrote no history.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) consent: Option<Consent>,
    /// The waivers that this command has added.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) waivers: Vec<String>,
    /// Absent while the command runs, and if it was killed or could not write its result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) end: Option<AttemptEnd>,
}

/// How a command has ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct AttemptEnd {
    /// When the command ended.
    pub(crate) at: Timestamp,
    /// What became of the run.
    pub(crate) result: RunResult,
    /// The exit code of the command.
    pub(crate) exit_code: ExitCode,
    /// The reason of a halt, or the IDs of the checks that have failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) causes: Vec<String>,
}

/// What became of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) enum RunResult {
    /// The run is complete.
    Finished,
    /// The run has stopped on request, or at a timeout or a gate.
    Paused,
    /// The run has halted.
    Halted,
    /// The run did not start.
    Refused,
    /// The run has replaced its pods, but the command has then failed.
    Failed,
}

impl From<&SnapshotRecord> for SnapshotFile {
    fn from(snapshot: &SnapshotRecord) -> Self {
        Self {
            file: sanitized(&snapshot.file, PastRun::LONGEST_TEXT),
            sha256: snapshot.sha256.clone(),
        }
    }
}

impl Attempt {
    /// An attempt of this process.
    pub(crate) fn new(user: &str, at: Timestamp, consent: Consent, waivers: Vec<String>) -> Self {
        Self {
            baoctl: Some(env!("CARGO_PKG_VERSION").to_owned()),
            consent: Some(consent),
            ..Self::earlier(user, at, waivers)
        }
    }

    /// The first attempt of a resumed run, as far as the run's record shows it.
    pub(crate) fn earlier(user: &str, started_at: Timestamp, waivers: Vec<String>) -> Self {
        Self {
            user: sanitized(user, PastRun::LONGEST_TEXT),
            started_at,
            baoctl: None,
            consent: None,
            waivers,
            end: None,
        }
    }
}

impl PastRun {
    pub(crate) const FORMAT: u32 = 1;
    pub(crate) const LONGEST_TEXT: usize = 256;

    /// The last of the `attempts` is that of this process.
    pub(crate) fn new(id: Option<&str>, operation: &str, attempts: Vec<Attempt>) -> Self {
        Self {
            v: Self::FORMAT,
            id: id.map(str::to_owned),
            operation: operation.to_owned(),
            from: None,
            to: None,
            image: None,
            is_rolled_back: false,
            waivers: attempts.iter().flat_map(|it| it.waivers.clone()).collect(),
            snapshot: None,
            restores: None,
            attempts,
            omitted_attempts: 0,
        }
    }

    /// `stored` is the record in the cluster before this command, if there was one.
    pub(crate) fn of_upgrade(
        run: &RunRecord,
        stored: Option<&RunRecord>,
        mut attempt: Attempt,
    ) -> Self {
        let flags = |run: &RunRecord| {
            run.all_waivers()
                .iter()
                .map(ToString::to_string)
                .collect::<Vec<_>>()
        };
        let first = stored
            .filter(|it| it.id == run.id)
            .map(|it| Attempt::earlier(&it.user, it.started_at, flags(it)));
        attempt.waivers.splice(0..0, flags(run));
        if let Some(first) = &first {
            attempt.waivers.retain(|it| !first.waivers.contains(it));
        }
        let to = run.abandoned.as_ref().unwrap_or(&run.target.version);
        let operation = if run.kind().changes_membership() {
            "blue/green upgrade"
        } else if *to == run.from {
            "restart"
        } else {
            "rolling upgrade"
        };
        let is_rolled_back = run.abandoned.is_some();
        Self {
            from: Some(run.from.clone()),
            to: Some(to.clone()),
            image: (!is_rolled_back).then(|| sanitized(&run.target.image, Self::LONGEST_TEXT)),
            is_rolled_back,
            snapshot: run.snapshot.as_ref().map(Into::into),
            ..Self::new(
                Some(&run.id),
                operation,
                first.into_iter().chain([attempt]).collect(),
            )
        }
    }

    /// Whether both are the same run, or refusals of the same change.
    pub(crate) fn continues(&self, earlier: &Self) -> bool {
        self.id == earlier.id
            && (self.id.is_some()
                || (&self.operation, &self.to, &self.image)
                    == (&earlier.operation, &earlier.to, &earlier.image))
    }

    /// Returns the `earlier` entry with this process's attempt, and with what it knows.
    pub(crate) fn after(mut self, mut earlier: Self) -> Self {
        if let Some(own) = self.attempts.pop() {
            earlier
                .attempts
                .pop_if(|it| it.started_at == own.started_at && it.user == own.user);
            earlier.attempts.push(own);
        }
        // A refusal does not keep its waivers for the next command.
        if self.id.is_some() {
            self.waivers.retain(|it| !earlier.waivers.contains(it));
            self.waivers.splice(0..0, earlier.waivers);
        }
        // The cancellation of a repair has that repair's ID.
        let operation = if self.to.is_some() {
            self.operation
        } else {
            earlier.operation
        };
        Self {
            operation,
            from: earlier.from.or(self.from),
            image: self.image.or(earlier.image),
            snapshot: self.snapshot.or(earlier.snapshot),
            restores: self.restores.or(earlier.restores),
            attempts: earlier.attempts,
            omitted_attempts: earlier.omitted_attempts,
            ..self
        }
    }

    pub(crate) fn end(&self) -> Option<&AttemptEnd> {
        self.attempts.last()?.end.as_ref()
    }
}

impl fmt::Display for PastRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_rolled_back {
            f.write_str(if self.to.is_some() {
                "rollback of the "
            } else {
                "cancellation of the "
            })?;
        }
        f.write_str(&self.operation)?;
        match (&self.from, &self.to) {
            (Some(from), Some(to)) if from == to => write!(f, " on {to}"),
            (Some(from), Some(to)) => write!(f, " from {from} to {to}"),
            _ => Ok(()),
        }
    }
}

impl fmt::Display for AttemptEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.result {
            RunResult::Finished => f.write_str("finished")?,
            RunResult::Paused => f.write_str("paused")?,
            RunResult::Halted => f.write_str("halted")?,
            RunResult::Refused => f.write_str("refused")?,
            RunResult::Failed => write!(f, "failed with exit code {}", self.exit_code.number())?,
        }
        if self.causes.is_empty() {
            return Ok(());
        }
        write!(f, " ({})", self.causes.join(", "))
    }
}
