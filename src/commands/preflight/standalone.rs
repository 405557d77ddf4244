//! Checks the pending change of a server without Raft, which only its user restarts.

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::{ReportContext, reading::Reading, refusal::refusal, report};
use crate::{
    bao::Transport,
    cli::trial::TrialArgs,
    commands::{connect::session::Session, output::suggestions::Suggestions, request::Request},
    decide::{preflight::restart_offer, run_choice::unattended::Commit},
    error::Error,
    model::{
        advice::{command::Command, evidence_line::before_container_log, next_step::NextStep},
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        names::ClusterRef,
    },
    ports::{Clock, within},
    ui::document::Document,
};

/// `with_trial` has no effect if the request waives the trial.
pub(in crate::commands) async fn check<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    request: &Request,
    with_trial: bool,
) -> Result<Vec<Finding>, Error> {
    let has_trial = with_trial && !request.change.trial.is_waived;
    let context = ReportContext {
        screen: Some(request.screen),
        ..ReportContext::default()
    };
    let mut arguments = request.as_preflight();
    arguments.trial = if has_trial {
        TrialArgs::FORCED
    } else {
        TrialArgs::WAIVED
    };
    let checked = report(session, &arguments, context, &request.versions, |_| {
        request.goal.clone()
    });
    Ok(match Box::pin(checked).await? {
        Document::PreflightReport(report) => report.findings,
        _ => Vec::new(),
    })
}

/// The error of an upgrade: the faults of the change, or else the ways to apply it. `warning` says what a
/// restart would do with a faulty change.
pub(in crate::commands) async fn refuse<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    request: &Request,
    reading: &Reading,
    warning: Option<NextStep>,
) -> Result<Option<Error>, Error> {
    let mut findings = check(session, request, false).await?;
    // A trial creates a pod, which needs consent.
    if restart_offer(&findings).is_some() && request.change.run.yes && !request.dry_run {
        findings = Box::pin(try_unless_recent(session, request, reading)).await?;
    }
    findings.sort_by_key(|it| it.id == CheckId::WorkloadStorage);
    let suggestions = Suggestions::default().within(session);
    for finding in &mut findings {
        finding.next_steps = suggestions.steps(&finding.next_steps);
    }
    let warning = if restart_offer(&findings).is_none() {
        warning
    } else {
        None
    };
    Ok(refusal(&findings).map(|it| it.steps(warning)))
}

/// The checks that have failed in the last trial of an unattended command.
#[derive(Serialize, Deserialize)]
struct LastTrial {
    commit: Commit,
    at: Timestamp,
    findings: Vec<Finding>,
}

impl LastTrial {
    const ANNOTATION: &str = "baoctl.openbao.org/last-trial";

    /// A fault can be outside the commit, such as a missing Secret, so a failed trial is repeated sooner.
    fn is_recent(&self, now: Timestamp) -> bool {
        let hours = restart_offer(&self.findings).map_or(1, |_| 24);
        now.duration_since(self.at) < SignedDuration::from_hours(hours)
    }
}

/// A timer finds the same commit until a person applies it. The trial's result only chooses the advice.
async fn try_unless_recent<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    request: &Request,
    reading: &Reading,
) -> Result<Vec<Finding>, Error> {
    let kube = &session.kubernetes.kube;
    let clock = &session.kubernetes.clock;
    let is_repeated = request.policy().is_unattended() && !request.change.trial.is_waived;
    if !is_repeated {
        return check(session, request, true).await;
    }
    let Some(commit) = Commit::of(&reading.first.observed, reading.servers()) else {
        return check(session, request, true).await;
    };
    let limit = session.kubernetes.request_timeout;
    let stored = kube.stored_result::<LastTrial>(LastTrial::ANNOTATION);
    if let Ok(Some(last)) = within(clock, limit, stored).await
        && last.commit == commit
        && last.is_recent(clock.wall())
    {
        return Ok(last.findings);
    }
    let mut findings = check(session, request, true).await?;
    let at = Timestamp::from_second(clock.wall().as_second()).unwrap_or_default();
    date_advice(&mut findings, at, &session.cluster.reference);
    let last = LastTrial {
        commit,
        at,
        findings,
    };
    let store = kube.store_result(LastTrial::ANNOTATION, &last, |_| false);
    if let Err(error) = within(clock, limit, store).await {
        tracing::debug!(%error, "could not store the trial's result");
    }
    Ok(last.findings)
}

/// Keeps only the failed checks, without the output of containers. Their advice says how old the trial is and
/// what it has shown, because a Secret or an image can change meanwhile.
fn date_advice(findings: &mut Vec<Finding>, at: Timestamp, cluster: &ClusterRef) {
    for finding in &mut *findings {
        finding.message = before_container_log(&finding.message).to_owned();
    }
    let is_limit = |it: &&Finding| {
        !it.verdict.stops()
            && (it.id == CheckId::TrialServer
                || it.id == CheckId::ConfigUntested && it.verdict == Verdict::Warn)
    };
    let limits = findings.iter().filter(is_limit);
    let limits = limits.map(|it| NextStep::note(format!("{}: {}", it.id, it.message)));
    let again = NextStep::run(
        format!("The trial ran at {at}. To repeat it now, after a fix or before a restart"),
        Command::baoctl("preflight", cluster).arg("--trial"),
    );
    let steps: Vec<NextStep> = limits.chain([again]).collect();
    findings.retain(|it| it.verdict.stops());
    findings.sort_by_key(|it| it.id == CheckId::WorkloadStorage);
    if let Some(first) = findings.first_mut() {
        first.next_steps.splice(0..0, steps);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_released_trial_parses_without_loss_and_counts_for_a_day() {
        let lease = std::fs::read_to_string("tests/it/fixtures/released/a4db724/result-lease.json");
        let lease: Value = serde_json::from_str(&lease.expect("the fixture")).expect("JSON");
        let text = lease["metadata"]["annotations"][LastTrial::ANNOTATION].as_str();
        let stored: Value = text.expect("the annotation").parse().expect("JSON");
        let trial = LastTrial::deserialize(&stored).expect("a trial");
        assert_eq!(json!(trial), stored);
        assert!(trial.is_recent(trial.at + SignedDuration::from_hours(23)));
        assert!(!trial.is_recent(trial.at + SignedDuration::from_hours(24)));
    }
}
