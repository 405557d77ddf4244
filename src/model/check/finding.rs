//! The outcome of one preflight check.

use serde::{Deserialize, Serialize};

use crate::model::{
    advice::{
        command::Command,
        next_step::{self, NextStep},
    },
    check::{CheckId, missing_flag::MissingFlag, remark::Remark, waiver::Waiver},
    text::lenient,
};

/// The result of one preflight check. Check ids are stable, and `--only` and `--ignore-check`
/// accept them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Finding {
    /// The id of the check, in the form `category.name`, such as `raft.in-sync`.
    #[cfg_attr(test, schemars(with = "String"))]
    pub id: CheckId,
    /// The outcome of the check.
    pub verdict: Verdict,
    /// What the check found.
    pub message: String,
    /// How to resolve the finding, if any action is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
    /// The remedy as a list of steps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<NextStep>,
    /// If this check could not be evaluated, the id of the check that reports the cause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub blocked_by: Option<CheckId>,
    /// The command-line flags that would resolve this finding, with a suggested value if a flag
    /// takes one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub missing_flags: Vec<MissingFlag>,
    /// Whether the finding is a doubt: the change may cause an outage, a loss or an irreversible step,
    /// or may not take effect. It stops the command, unless a person accepts it or a flag waives it.
    #[serde(default, rename = "doubt", skip_serializing_if = "std::ops::Not::not")]
    pub is_doubt: bool,
    /// Whether the check could not be evaluated because a request got no response, so that it may pass next time.
    #[serde(
        default,
        rename = "unanswered",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub is_unanswered: bool,
    /// What human output needs to know to shorten the finding.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub remark: Option<Remark>,
}

/// The outcome of a preflight check.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Verdict {
    /// The check passed.
    Pass,
    /// The check found something that needs attention, but does not block an upgrade.
    Warn,
    /// The check failed, which blocks an upgrade.
    Fail,
    /// The check could not be evaluated, which blocks an upgrade.
    Unknown,
    /// The check failed or could not be evaluated, but the user waived it.
    Ignored,
    /// The check does not apply to this cluster.
    Skipped,
}

impl Verdict {
    /// Returns true if this verdict blocks an upgrade.
    #[must_use]
    pub const fn stops(self) -> bool {
        matches!(self, Self::Fail | Self::Unknown)
    }
}

impl Finding {
    /// A check that passed.
    pub fn pass(id: CheckId, message: impl Into<String>) -> Self {
        Self::new(id, Verdict::Pass, message)
    }

    /// A check that warns.
    pub fn warn(id: CheckId, message: impl Into<String>) -> Self {
        Self::new(id, Verdict::Warn, message)
    }

    /// A check that failed.
    pub fn fail(id: CheckId, message: impl Into<String>) -> Self {
        Self::new(id, Verdict::Fail, message)
    }

    /// A check that could not be evaluated.
    pub fn unknown(id: CheckId, message: impl Into<String>) -> Self {
        Self::new(id, Verdict::Unknown, message)
    }

    /// A check that does not apply.
    pub fn skipped(id: CheckId, message: impl Into<String>) -> Self {
        Self::new(id, Verdict::Skipped, message)
    }

    /// A check with a given result.
    pub fn new(id: CheckId, verdict: Verdict, message: impl Into<String>) -> Self {
        Self {
            id,
            verdict,
            message: message.into(),
            remedy: None,
            next_steps: Vec::new(),
            blocked_by: None,
            missing_flags: Vec::new(),
            is_doubt: false,
            is_unanswered: false,
            remark: None,
        }
    }

    /// The message, with the number of checks that this finding blocks.
    pub(crate) fn message_blocking(&self, blocked: usize) -> String {
        match blocked {
            0 => self.message.clone(),
            1 => format!("{} (blocks 1 other check)", self.message),
            _ => format!("{} (blocks {blocked} other checks)", self.message),
        }
    }

    /// Adds each line of `text` to the remedy.
    #[must_use]
    pub fn remedy(self, text: impl Into<String>) -> Self {
        self.steps(text.into().lines().map(NextStep::note))
    }

    /// Adds a flag, with its value, that resolves the finding.
    #[must_use]
    pub(crate) fn needs(mut self, flag: MissingFlag) -> Self {
        self.missing_flags.push(flag);
        self
    }

    #[must_use]
    pub(crate) const fn remark(mut self, remark: Remark) -> Self {
        self.remark = Some(remark);
        self
    }

    /// Makes this finding a doubt. Call it last, because the waiver must follow the remedies.
    #[must_use]
    pub(crate) fn into_doubt(mut self) -> Self {
        if !self.verdict.stops() {
            self.verdict = Verdict::Fail;
        }
        self.is_doubt = true;
        let flag = self.waiver();
        self.remedy(format!("To accept the risk this time, pass {flag}"))
    }

    /// The waiver of only this check.
    pub(crate) fn waiver(&self) -> Waiver {
        Waiver::IgnoreCheck(self.id)
    }

    /// Adds a command to the remedy.
    #[must_use]
    pub(crate) fn run(self, description: impl Into<String>, command: Command) -> Self {
        self.steps([NextStep::run(description, command)])
    }

    /// Adds steps to the remedy.
    #[must_use]
    pub(crate) fn steps(mut self, steps: impl IntoIterator<Item = NextStep>) -> Self {
        self.next_steps.extend(steps);
        self.remedy = next_step::paragraph(&self.next_steps);
        self
    }
}

/// Replaces the findings that a later check has evaluated again.
pub(crate) fn update(findings: &mut Vec<Finding>, later: Vec<Finding>) {
    for finding in later {
        match findings.iter_mut().find(|it| it.id == finding.id) {
            Some(earlier) => *earlier = finding,
            None => findings.push(finding),
        }
    }
}

/// Returns the findings to show to the user, each with the number of other findings that it blocks.
///
/// A finding that is blocked by another one is normally omitted, because its cause is shown
/// instead. It is still shown in two cases: its cause is not in `findings`, or it stops the upgrade
/// while its cause does not.
pub(crate) fn reported(findings: &[Finding]) -> Vec<(&Finding, usize)> {
    let explains = |cause: &Finding, finding: &Finding| {
        finding.blocked_by == Some(cause.id) && (cause.verdict.stops() || !finding.verdict.stops())
    };
    findings
        .iter()
        .filter(|finding| !findings.iter().any(|cause| explains(cause, finding)))
        .map(|cause| {
            let blocked = findings.iter().filter(|finding| explains(cause, finding));
            (cause, blocked.count())
        })
        .collect()
}
