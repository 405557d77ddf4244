//! Converts a command's checks and progress into test cases, for the JUnit and Markdown reports.

use crate::{
    event::{Event, EventKind},
    model::{
        advice::{evidence_line, next_step},
        check::finding::{Finding, Verdict},
        exit_code::ExitCode,
        fleet::{MemberReport, MemberState},
        names::PodName,
    },
};

use super::document::{Document, FleetReport, UpgradeResult};

/// The prefix of the suite name for a fleet wave.
pub(super) const WAVE: &str = "wave ";

/// Collects from a command's events what a report needs but the result document lacks: the checks
/// that passed, and the pods that were planned.
#[derive(Debug, Clone, Default)]
pub struct Report {
    findings: Vec<Finding>,
    planned: Vec<PodName>,
}

/// A test case: one check, one pod, one cluster of a fleet, or the command itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Case {
    /// The test suite: the check's category, `pods`, `wave NAME` in a fleet, or `baoctl`.
    pub suite: String,
    /// The check's id, the pod's or cluster's name, or the kind of command, such as `upgrade`.
    pub name: String,
    /// The outcome.
    pub end: End,
    /// What was observed.
    pub message: String,
    /// The evidence and next steps, one on each line.
    pub advice: String,
    /// The duration in milliseconds, if known.
    pub ms: Option<u64>,
}

/// The outcome of a case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    /// Passed, possibly with a warning.
    Passed,
    /// Failed, with a stable code for the reason.
    Failed(String),
    /// Could not be evaluated.
    Unknown,
    /// Does not apply, was waived, or was not reached.
    Skipped,
}

impl End {
    /// Returns true if the case failed or could not be evaluated.
    #[must_use]
    pub const fn is_bad(&self) -> bool {
        matches!(self, Self::Failed(_) | Self::Unknown)
    }
}

impl Report {
    /// Records the findings or the planned pods from an event.
    pub fn record(&mut self, event: &Event) {
        match &event.event {
            EventKind::PreflightDone { findings } => self.findings.clone_from(findings),
            EventKind::Planned { plan } => {
                let pods = plan.steps.iter().filter_map(|step| step.pod.as_ref());
                self.planned.clear();
                for pod in pods {
                    if !self.planned.contains(pod) {
                        self.planned.push(pod.clone());
                    }
                }
            }
            _ => {}
        }
    }

    /// Returns all cases: the checks, then the pods or clusters, then the command itself.
    #[must_use]
    pub fn cases(&self, document: &Document) -> Vec<Case> {
        let findings = match document {
            Document::PreflightReport(report) => &report.findings,
            Document::UpgradePlan(plan) => &plan.findings,
            _ => &self.findings,
        };
        let warnings_fail = document.exit_code() == ExitCode::PreflightWarned;
        let checks = findings.iter().map(|finding| check(finding, warnings_fail));
        let mut cases: Vec<Case> = checks.collect();
        if let Document::UpgradeResult(result) = document {
            cases.extend(self.pods(result));
        }
        if let Document::FleetReport(report) = document {
            cases.extend(report.clusters.iter().map(|it| cluster(report, it)));
        }
        let told = cases.iter().any(|case| case.end.is_bad());
        cases.push(command(document, told));
        cases
    }

    /// Returns a case for each pod, in the planned order.
    fn pods(&self, result: &UpgradeResult) -> Vec<Case> {
        let halted = result.halt.as_ref().and_then(|halt| halt.pod.as_ref());
        let mut names: Vec<&PodName> = self.planned.iter().collect();
        for pod in result.pods.iter().map(|pod| &pod.pod).chain(halted) {
            if !names.contains(&pod) {
                names.push(pod);
            }
        }
        let cases = names.into_iter().map(|name| {
            let case = Case::new("pods", name.as_str());
            if let Some(halt) = result.halt.as_ref()
                && halted == Some(name)
            {
                let evidence = evidence_line::texts(&halt.evidence);
                let advice = evidence.iter().chain(&halt.next);
                let advice: Vec<&str> = advice.map(String::as_str).collect();
                return Case {
                    end: End::Failed(halt.reason.code()),
                    message: halt.message.clone(),
                    advice: advice.join("\n"),
                    ..case
                };
            }
            match result.pods.iter().find(|pod| pod.pod == *name) {
                Some(done) => Case {
                    ms: Some(done.total_ms),
                    ..case
                },
                None => Case {
                    end: End::Skipped,
                    message: "not reached".to_owned(),
                    ..case
                },
            }
        });
        cases.collect()
    }
}

impl Case {
    fn new(suite: &str, name: &str) -> Self {
        Self {
            suite: suite.to_owned(),
            name: name.to_owned(),
            end: End::Passed,
            message: String::new(),
            advice: String::new(),
            ms: None,
        }
    }
}

fn check(finding: &Finding, warnings_fail: bool) -> Case {
    let category = finding.id.category();
    Case {
        end: match finding.verdict {
            Verdict::Warn if warnings_fail => End::Failed("warn".to_owned()),
            Verdict::Pass | Verdict::Warn => End::Passed,
            Verdict::Fail => End::Failed("fail".to_owned()),
            Verdict::Unknown => End::Unknown,
            Verdict::Ignored | Verdict::Skipped => End::Skipped,
        },
        message: finding.message.clone(),
        advice: finding.remedy.clone().unwrap_or_default(),
        ..Case::new(category, finding.id.as_str())
    }
}

fn cluster(report: &FleetReport, member: &MemberReport) -> Case {
    let findings = member
        .findings
        .iter()
        .filter(|it| matches!(it.verdict, Verdict::Fail | Verdict::Unknown));
    let failure = report
        .failures
        .iter()
        .filter(|it| it.cluster == member.cluster);
    let advice: Vec<String> = findings
        .map(|it| format!("{}: {}", it.id, it.message))
        .chain(failure.flat_map(|it| it.evidence.clone()))
        .chain(next_step::paragraph(&member.next_steps))
        .collect();
    Case {
        end: match member.state {
            MemberState::Pending if report.started => End::Skipped,
            MemberState::Pending | MemberState::UpToDate | MemberState::Upgraded => End::Passed,
            _ => End::Failed(member.exit_code.outcome().to_owned()),
        },
        message: member
            .message
            .clone()
            .unwrap_or_else(|| report.words(member.state).to_owned()),
        advice: advice.join("\n"),
        ms: member.seconds.map(|seconds| seconds * 1000),
        ..Case::new(
            &format!("{WAVE}{}", member.wave),
            &member.cluster.to_string(),
        )
    }
}

/// The case for the command itself. If another case already reports the failure (`from_events`), this one
/// is skipped, so that the failure counts once.
fn command(document: &Document, told: bool) -> Case {
    let code = document.exit_code();
    let error = document.error();
    let (name, said, ms) = match document {
        Document::PreflightReport(_) | Document::CheckList(_) | Document::TargetList(_) => {
            ("preflight", None, None)
        }
        Document::UpgradePlan(_) => ("plan", None, None),
        Document::UpgradeResult(result) => (
            "upgrade",
            result.message.clone(),
            Some(result.seconds * 1000),
        ),
        Document::UpgradeStatus(_) | Document::ClusterList(_) => ("status", None, None),
        Document::RehearsalReport(_) => ("rehearse", None, None),
        Document::RunHistory(_) => ("report", None, None),
        Document::SupportBundle(_) => ("support-bundle", None, None),
        Document::FleetReport(report) => {
            ("fleet", Some(report.summary()), Some(report.seconds * 1000))
        }
        Document::VersionInfo(_) => ("version", None, None),
    };
    Case {
        end: match code {
            ExitCode::Ok => End::Passed,
            // The user chose to pause or to decline the prompt, so without an error this is not a
            // failure.
            ExitCode::Paused | ExitCode::Declined if error.is_none() => End::Skipped,
            _ if told => End::Skipped,
            _ => End::Failed(error.map_or(code.outcome(), |error| &error.code).to_owned()),
        },
        message: error
            .map(|error| error.message.clone())
            .or(said)
            .unwrap_or_else(|| code.meaning().to_owned()),
        advice: error
            .and_then(|error| error.hint.clone())
            .unwrap_or_default(),
        ms,
        ..Case::new("baoctl", name)
    }
}
