//! Chooses what a command does next. `upgrade`, its dry run, `preflight` and `status` all ask [`next_work`].

use super::{
    Beginning, Goal, Refusal, choose_on_any_storage, pause_to_end, require_raft, unattended,
    work::{Aim, Facts, Purpose, Refused, Run, Work},
};
use crate::{decide::platform, model::run::intent::DriverChange};

pub(crate) fn next_work(aim: Aim<'_>, facts: Facts<'_>) -> Result<Work, Refused> {
    let beginning = &facts.beginning;
    let cure = platform::run_choice::choose_cure(aim, facts);
    let sealed = unattended::to_retry(aim.policy, facts);
    if aim.policy.is_unattended() {
        let has_new_attempt = !sealed.is_empty() || matches!(&cure, Ok(Some(run)) if !run.resumed);
        unattended::admit(aim.policy, facts, has_new_attempt)?;
    }

    let work = match cure? {
        Some(run) => Ok(Work::Run(run)),
        None => platform::run_choice::choose_work(aim, facts),
    };
    if matches!(aim.purpose, Purpose::Check | Purpose::CheckProposal) {
        return Ok(work?);
    }
    let mut work = refuse_unless_performable(aim, work, beginning)?;
    if aim.policy.is_unattended()
        && let Work::Run(run) = &mut work
    {
        unattended::replace_again(&mut run.record, sealed, beginning.observed);
        if unattended::only_waits(run, beginning.observed) {
            let cluster = beginning.cluster;
            let why = format!(
                "{} already runs {}",
                cluster.reference, cluster.spec.version
            );
            return Ok(Work::Nothing(why));
        }
    }
    Ok(work)
}

/// The restart whose checks show whether the next change could be applied. It is never performed.
pub(crate) fn restart_to_check(
    driver_change: DriverChange,
    beginning: &Beginning<'_>,
) -> Result<Option<Run>, Refusal> {
    match Work::from(choose_on_any_storage(
        &Goal::Restart,
        driver_change,
        beginning,
    )?) {
        Work::Run(run) => Ok(Some(run)),
        _ => Ok(None),
    }
}

/// Refuses the work that the storage or a pause rules out.
fn refuse_unless_performable(
    aim: Aim<'_>,
    work: Result<Work, Refusal>,
    beginning: &Beginning<'_>,
) -> Result<Work, Refused> {
    let cluster = beginning.cluster;
    let storage = require_raft(beginning);
    let applies_without_raft = match (aim.goal, &work) {
        (Goal::To { .. }, work) => work.is_ok(),
        (Goal::Restart, work) => matches!(work, Ok(Work::Run(_))),
        _ => false,
    };
    if !applies_without_raft {
        storage.clone()?;
    }
    // Preflight refuses a run during the pause of another user.
    let unapproved = cluster.pause_requested.as_ref().filter(|it| {
        let is_ended = it.by == beginning.user || matches!(work, Ok(Work::EndPause(_)));
        is_ended && !aim.policy.own_pause.allows(it)
    });
    match (work?, unapproved, storage) {
        (nothing @ Work::Nothing(_), ..) => Ok(nothing),
        (_, Some(pause), _) => Err(Refused::Paused(pause.clone())),
        (Work::Run(run), _, Err(refusal)) => Err(Refused::WithoutRaft(refusal, run.record)),
        (relabel @ Work::Relabel(_), ..) => {
            pause_to_end(cluster, beginning.user, aim.policy.ends_any_pause)?;
            Ok(relabel)
        }
        (work, ..) => Ok(work),
    }
}
