//! The operations that a fleet upgrade performs on its clusters, whether real or simulated, and
//! their results.

use std::time::Duration;

use jiff::Timestamp;

use super::member::{Member, Selected, Selection};
use crate::{
    commands::platform::LoginDefaults,
    decide::fleet::{Healthy, Unhealthy},
    engine::Stop,
    error::Error,
    event::EventKind,
    model::{
        advice::next_step::NextStep,
        check::finding::{Finding, Verdict},
        exit_code::ExitCode,
        fleet::{ClusterId, FleetStrategy, MemberReport, MemberState},
        run::pause::PauseRequest,
        version::Version,
    },
    ui::document::{Document, UpgradeResult},
};

/// Receives the events of one cluster's upgrade.
pub(in crate::commands) type EventSink = Box<dyn Fn(Timestamp, &EventKind)>;

/// Runs the single-cluster commands on the members of a fleet.
pub(in crate::commands) trait Clusters {
    fn now(&self) -> Timestamp;

    async fn sleep(&self, duration: Duration);

    /// Lists the clusters that a selector matches, sorted. `line` is the selector's line in the
    /// fleet file.
    async fn select(&self, selection: &Selection<'_>, line: usize) -> Result<Vec<Selected>, Error>;

    /// Reads the cluster's Kubernetes object.
    async fn read(&self, member: &Member) -> Result<Found, Error>;

    /// Reads the cluster, and runs its upgrade with `--dry-run`.
    async fn check(&self, member: &Member) -> Result<Checked, Error>;

    /// Runs the member's upgrade. `approved` is the cluster's state when the user approved the
    /// plan, and determines the strategy. The upgrade may end the pause that is recorded in
    /// `approved`, but no other pause.
    async fn upgrade(
        &self,
        member: &Member,
        approved: &Found,
        events: EventSink,
        stop: &Stop,
    ) -> Document;

    /// Checks whether the cluster is healthy and runs the target version.
    async fn health(&self, member: &Member) -> Result<Healthy, Unhealthy>;
}

/// The state of a cluster as it was read before its upgrade.
#[derive(Debug, Clone)]
pub(in crate::commands) struct Found {
    /// The UID of the cluster's object, used to detect two contexts that select the same cluster.
    pub(in crate::commands) uid: String,
    /// The API server and the context, for the confirmation prompt.
    pub(super) server: String,
    pub(super) login: &'static LoginDefaults,
    pub(super) strategy: FleetStrategy,
    /// The pause request that existed when the cluster was read. The upgrade may end only this
    /// pause.
    pub(super) pause: Option<PauseRequest>,
    pub(super) unfinished: Option<UnfinishedRun>,
}

/// An unfinished upgrade or rollback that is recorded on a cluster.
#[derive(Debug, Clone)]
pub(super) struct UnfinishedRun {
    pub(super) to: Version,
    pub(super) started_at: Timestamp,
    /// Whether the run was started by the same Kubernetes user as this command.
    pub(super) is_own: bool,
    /// The version being rolled back from, if the run is a rollback.
    pub(super) abandoned: Option<Version>,
    /// The command that finishes this run without the fleet.
    pub(super) resume: NextStep,
}

impl UnfinishedRun {
    pub(super) fn notice(&self) -> String {
        let kind = self
            .abandoned
            .as_ref()
            .map_or("an upgrade", |_| "a rollback");
        let time = self.started_at.strftime("%Y-%m-%d %H:%M:%SZ");
        format!(
            "{kind} to {} is unfinished; its run started at {time}",
            self.to
        )
    }

    /// Returns a failed result if this run is a rollback, because a fleet upgrade would undo that
    /// rollback.
    pub(super) fn refusal(&self, cluster: &ClusterId) -> Option<Document> {
        let message = format!(
            "{cluster} is being rolled back from {}, and a fleet does not reverse a rollback. The \
             cluster was not changed",
            self.abandoned.as_ref()?
        );
        let error = Error::new(ExitCode::PreflightFailed, message);
        let mut body = error.body();
        body.next_steps = vec![self.resume.clone()];
        Some(failure(&error).with_error(body))
    }
}

/// What a dry run found.
pub(in crate::commands) struct Checked {
    pub(in crate::commands) found: Found,
    pub(super) from: Option<Version>,
    pub(super) document: Document,
}

impl Checked {
    pub(in crate::commands) const fn has_plan(&self) -> bool {
        matches!(self.document, Document::UpgradePlan(_))
    }
}

/// The result of a command that ended with an error.
pub(in crate::commands) fn failure(error: &Error) -> Document {
    let result = UpgradeResult::new(error.exit_code());
    Document::UpgradeResult(Box::new(result)).with_error(error.body())
}

/// Copies the result of a member's dry run into its report.
pub(super) fn record_check(report: &mut MemberReport, document: &Document) {
    record(report, document);
    report.state = match document {
        _ if report.exit_code != ExitCode::Ok => MemberState::Blocked,
        Document::UpgradePlan(_) => MemberState::Pending,
        _ => MemberState::UpToDate,
    };
}

/// Copies the result of a member's upgrade into its report.
pub(super) fn record_upgrade(report: &mut MemberReport, document: &Document) {
    record(report, document);
    if report.exit_code == ExitCode::Ok
        && matches!(document, Document::UpgradeResult(result) if result.run.is_none())
    {
        report.state = MemberState::UpToDate;
        return;
    }
    report.state = match report.exit_code {
        ExitCode::Ok => MemberState::Upgraded,
        ExitCode::Paused | ExitCode::TimedOut | ExitCode::Interrupted | ExitCode::Terminated => {
            MemberState::Stopped
        }
        _ => MemberState::Failed,
    };
    if let Document::UpgradeResult(result) = document {
        report.seconds = Some(result.seconds);
        report.snapshot = result.snapshot.as_ref().map(|it| it.file.clone());
    }
}

fn record(report: &mut MemberReport, document: &Document) {
    let error = document.error();
    report.exit_code = document.exit_code();
    report.message = error.map(|error| error.message.clone());
    report.next_steps = error.map_or_default(|it| it.next_steps.clone());
    let findings: &[Finding] = match document {
        Document::UpgradePlan(plan) => &plan.findings,
        Document::UpgradeResult(result) => {
            report.message = report.message.take().or_else(|| result.message.clone());
            if let Some(halt) = &result.halt {
                report.message = Some(format!("{}: {}", halt.reason.code(), halt.message));
                report.next_steps = halt.next_steps.to_vec();
            }
            report.next_steps.extend(result.next_steps.iter().cloned());
            report.warnings.clone_from(&result.warnings);
            &result.findings
        }
        _ => &[],
    };
    let is_notable = |it: &&Finding| !matches!(it.verdict, Verdict::Pass | Verdict::Skipped);
    report.findings = findings.iter().filter(is_notable).cloned().collect();
}
