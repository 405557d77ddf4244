//! The checks of a cluster that has nothing to apply. `preflight` and `upgrade` share them, so that exit
//! code 0 means the same for both: every server runs what is declared.

use std::collections::BTreeSet;

use super::{reading::Reading, run_trial};
use crate::{
    bao::Transport,
    commands::{connect::session::Session, trial::Planned},
    decide::{facts::pending::changed_key, preflight::idle},
    error::Error,
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
            waiver::Waiver,
        },
        config::server_config::Server,
        trial::{Assignment, Reason},
    },
    ports::Clock,
    ui::Screen,
};

/// The doubt that the servers run the declared release and configuration, if there is one.
pub(crate) fn check_applied(
    reading: &Reading,
    servers: &[Server],
    waivers: &[Waiver],
) -> Option<Finding> {
    let cluster = &reading.first.cluster.reference;
    let warning = idle::partial_release(servers).or_else(|| {
        idle::warn_of_uncompared(cluster, &reading.evidence.pending, reading.servers())
    })?;
    Some(idle::into_doubt(warning, waivers))
}

/// Checks a key file of the seal that has changed since its server started. The file also gets a new time
/// if the key is rotated correctly or restored, which only a trial shows. `trial` shows the progress of
/// that trial, and is `None` if the command may run none.
pub(crate) async fn check_changed_key<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    reading: &Reading,
    trial: Option<Screen>,
) -> Result<Vec<Finding>, Error> {
    let first = &reading.first;
    let Some((message, step)) = changed_key(&reading.evidence.pending, &first.observed) else {
        return Ok(Vec::new());
    };
    let untried = Finding::unknown(CheckId::ConfigSeal, &message);
    if session.is_simulated {
        return Ok(vec![untried.steps([step])]);
    }
    let Some(screen) = trial else {
        return Ok(vec![untried.steps([step])]);
    };
    let devices = BTreeSet::new();
    let assignment = Assignment::new(Reason::ChangedKey);
    let planned = Planned::of_template(
        &session.kubernetes,
        &first.cluster,
        Some(&devices),
        assignment,
    );
    let planned = Box::pin(planned).await?;
    let findings = Box::pin(run_trial(screen, session, &first.observed, planned)).await;
    let conclude = |finding: Finding| match finding.verdict {
        verdict if verdict.stops() => finding.remedy(format!("Restore the key: {message}")),
        Verdict::Warn if finding.id == CheckId::TrialServer => untried
            .clone()
            .remedy(finding.message)
            .steps([step.clone()]),
        _ => finding,
    };
    Ok(findings.into_iter().map(conclude).collect())
}
