//! Tries a static seal's key while the servers still run, because a wrong key shows only at the next restart.

use std::{collections::BTreeSet, fs, path::PathBuf, time::Duration};

use crate::{
    bao::Transport,
    cli::trial::TrialArgs,
    commands::{
        connect::session::Session,
        output::recording,
        preflight::{self, first_observation::FirstObservation, refusal::refusal_with},
        request::Request,
        trial::Planned,
    },
    decide::facts::storage_type,
    error::Error,
    model::{
        check_id,
        exit_code::ExitCode,
        finding::{Finding, Verdict},
        names::is_name,
        next_step::NextStep,
        trial::{Assignment, Reason},
    },
    ports::Clock,
};

/// A trial downloads a snapshot and starts a pod, which is too much for every run of a timer.
const TRIAL_INTERVAL: Duration = Duration::from_secs(3600);

/// Returns `None` if this command may run no trial.
async fn trial<T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    session: &Session<T, C>,
    first: &FirstObservation,
    reason: Reason,
) -> Result<Option<Vec<Finding>>, Error> {
    if request.dry_run
        || session.is_simulated
        || request.change.supplement.trial == TrialArgs::Waived
    {
        return Ok(None);
    }
    let devices = BTreeSet::new();
    let planned = Planned::of_template(
        &session.kubernetes,
        &first.cluster,
        Some(&devices),
        Assignment::new(reason),
    );
    let planned = Box::pin(planned).await?;
    let findings = preflight::run_trial(request.screen, session, &first.observed, planned);
    Ok(Some(Box::pin(findings).await))
}

fn incomplete(findings: &[Finding]) -> Option<&Finding> {
    findings
        .iter()
        .find(|it| it.id == check_id::TRIAL_SERVER && it.verdict != Verdict::Pass)
}

/// A key file also gets a new time if its key is rotated correctly or restored, which only a trial shows.
pub(in crate::commands) async fn try_changed<T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    session: &Session<T, C>,
    first: &FirstObservation,
    (warning, step): (String, NextStep),
) -> Result<(), Error> {
    let untried = |step| Error::new(ExitCode::PreflightFailed, &warning).steps([step]);
    let Some(findings) = trial(request, session, first, Reason::ChangedKey).await? else {
        return Err(untried(step));
    };
    let restore = NextStep::note(format!("Restore the key: {warning}"));
    if let Some(error) = refusal_with(&findings, vec![restore]) {
        return Err(error);
    }
    match incomplete(&findings) {
        Some(it) => Err(untried(NextStep::note(&it.message)).steps([step])),
        None => Ok(()),
    }
}

/// Nothing shows that the Secret behind a variable has changed, so its key is tried at intervals.
pub(in crate::commands) async fn try_variable<T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    session: &Session<T, C>,
    first: &FirstObservation,
) -> Result<(), Error> {
    let details = session.kubernetes.kube.server_details();
    let has_key = details.iter().any(|it| it.next.has_variable_key())
        && first.observed.user_managed().is_some()
        && storage_type::other_than_raft(&first.observed).is_none();
    let marker = marker(first);
    let age = |file: &PathBuf| file.metadata().ok()?.modified().ok()?.elapsed().ok();
    if !has_key
        || marker
            .as_ref()
            .and_then(age)
            .is_some_and(|it| it < TRIAL_INTERVAL)
    {
        return Ok(());
    }
    let Some(findings) = trial(request, session, first, Reason::VariableKey).await? else {
        return Ok(());
    };
    let restore = "Restart no server. If the Secret with the seal's key has changed, restore it";
    if let Some(error) = refusal_with(&findings, vec![NextStep::note(restore)]) {
        return Err(error);
    }
    if let Some(file) = marker {
        // Without the file, the next run only repeats the trial.
        let _ = file.parent().map(fs::create_dir_all);
        let _ = fs::write(file, "\n");
    }
    Ok(())
}

/// The file whose time is that of the last trial that has not failed.
fn marker(first: &FirstObservation) -> Option<PathBuf> {
    let uid = Some(first.cluster.uid.as_str()).filter(|it| is_name(it))?;
    Some(recording::folder()?.with_file_name(".key-tried").join(uid))
}
