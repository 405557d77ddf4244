//! The trials of an unattended command that has nothing to apply. A wrong key, or a trial that cannot run, would otherwise
//! show only at the next restart.

use std::{collections::BTreeSet, fs, path::PathBuf, time::Duration};

use crate::{
    bao::Transport,
    commands::{
        connect::session::Session,
        output::recording,
        preflight::{self, first_observation::FirstObservation, refusal::refusal_with},
        request::Request,
        trial::{self, Planned},
    },
    decide::trial::{idle, waiver},
    error::Error,
    model::{
        advice::next_step::NextStep,
        check::finding::Verdict,
        config::setting::SealSecret,
        names::is_name,
        trial::{Assignment, Proof},
    },
    ports::{Clock, within_or},
};

pub(in crate::commands) const NOT_DUE: &str =
    "No restart is due, but this would stop the next change";

/// Returns `None` if this command may run no trial.
async fn plan<'a, T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    session: &'a Session<T, C>,
    first: &FirstObservation,
    assignment: Assignment,
) -> Result<Option<Planned<'a, C>>, Error> {
    let waivers = trial::waivers(&request.change.waivers, request.change.trial);
    if request.dry_run || session.is_simulated || waivers.contains(&waiver()) {
        return Ok(None);
    }
    let devices = BTreeSet::new();
    let planned = Planned::of_template(
        &session.kubernetes,
        &first.cluster,
        Some(&devices),
        assignment,
    );
    Ok(Some(Box::pin(planned).await?))
}

/// Shows that a server could restart, if that is due. `proof` is what the trial of the next change must show.
pub(in crate::commands) async fn try_restart<T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    session: &Session<T, C>,
    first: &FirstObservation,
    proof: Proof,
    secret: SealSecret,
) -> Result<(), Error> {
    let kubernetes = &session.kubernetes;
    let observed = &first.observed;
    let marker = marker(first);
    let age = |file: &PathBuf| file.metadata().ok()?.modified().ok()?.elapsed().ok();
    let age = marker.as_ref().and_then(age).unwrap_or(Duration::MAX);
    let mut follows_commit = false;
    if kubernetes.in_cluster && idle::can_change(secret) {
        let read = kubernetes.kube.runs_once();
        follows_commit = within_or(&kubernetes.clock, kubernetes.request_timeout, read, |_| {
            false
        })
        .await;
    }
    let Some((reason, interval)) = idle::schedule(secret, proof, follows_commit) else {
        return Ok(());
    };
    let is_due = age >= interval;
    if proof == Proof::None && (!is_due || trial::is_denied(kubernetes).await) {
        return Ok(());
    }
    let assignment = Assignment {
        proof,
        ..Assignment::new(reason)
    };
    let Some(planned) = plan(request, session, first, assignment).await? else {
        return Ok(());
    };
    let findings = if is_due {
        Box::pin(preflight::run_trial(
            request.screen,
            session,
            observed,
            planned,
        ))
        .await
    } else {
        Box::pin(planned.obstacles()).await
    };
    let has_failed = findings.iter().any(|it| it.verdict == Verdict::Fail);
    let last = if has_failed && idle::can_change(secret) {
        "Restart no server. If the seal's key or credential has changed, restore it"
    } else {
        NOT_DUE
    };
    let refusal = refusal_with(&findings, vec![NextStep::note(last)]);
    // Without the file, the next run repeats the trial.
    match (&refusal, marker) {
        (Some(_), Some(file)) => drop(fs::remove_file(file)),
        (None, Some(file)) if is_due => {
            let _ = file.parent().map(fs::create_dir_all);
            let _ = fs::write(file, "\n");
        }
        _ => {}
    }
    refusal.map_or(Ok(()), Err)
}

/// The file whose time is that of the last trial, unless that has failed.
fn marker(first: &FirstObservation) -> Option<PathBuf> {
    let uid = Some(first.cluster.uid.as_str()).filter(|it| is_name(it))?;
    Some(recording::folder()?.with_file_name(".key-tried").join(uid))
}
