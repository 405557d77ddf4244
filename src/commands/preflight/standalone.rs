//! Checks the pending change of a server without Raft, which only its user restarts.

use super::{Extras, refusal::refusal, report};
use crate::{
    bao::Transport,
    cli::trial::TrialArgs,
    commands::{connect::session::Session, output::suggestions::Suggestions, request::Request},
    decide::preflight::restart_offer,
    error::Error,
    model::{check_id, finding::Finding, next_step::NextStep},
    ports::Clock,
    ui::document::Document,
};

/// `with_trial` has no effect if the request waives the trial.
pub(in crate::commands) async fn check<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    request: &Request,
    with_trial: bool,
) -> Result<Vec<Finding>, Error> {
    let has_trial = with_trial && request.change.supplement.trial != TrialArgs::Waived;
    let extras = Extras {
        trial: if has_trial {
            TrialArgs::Forced
        } else {
            TrialArgs::Waived
        },
        screen: Some(request.screen),
        one_way_limit: request.change.supplement.standing.one_way_limit,
        ..Extras::default()
    };
    let arguments = request.as_preflight();
    let checked = report(session, &arguments, extras, &request.versions, |_| {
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
    warning: Option<NextStep>,
) -> Result<Option<Error>, Error> {
    let mut findings = check(session, request, false).await?;
    // A trial creates a pod, which needs consent.
    if restart_offer(&findings).is_some() && request.change.run.yes && !request.dry_run {
        findings = check(session, request, true).await?;
    }
    findings.sort_by_key(|it| it.id == check_id::WORKLOAD_STORAGE);
    let suggestions = Suggestions::default().within(session);
    for finding in &mut findings {
        finding.next_steps = suggestions.steps(&finding.next_steps);
    }
    let is_faulty = restart_offer(&findings).is_none();
    Ok(refusal(&findings).map(|it| it.steps(warning.filter(|_| is_faulty))))
}
