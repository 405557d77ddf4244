//! Lets the pending change of a chart cluster decide whether a command restarts a server.

use super::run_choice;
use crate::{
    decide::{
        facts::{leadership, pod_failure, pod_state::is_fully_ready},
        run_choice::{
            Beginning, Goal, Refusal, RunChoice,
            work::{Facts, Relabeling, Run, Work},
        },
    },
    model::{
        config::pending_change::{Doubt, Pending, PendingChange},
        kubernetes::workload::Workload,
        run::record::RunRecord,
        version::Version,
    },
};

/// The run whose checks judge a proposal. It covers every pod, even if the upgrade would restart none.
pub(crate) fn select_for_proposal(
    goal: &Goal,
    beginning: &Beginning<'_>,
    choose: impl Fn(&Goal) -> Result<RunChoice, Refusal>,
) -> Result<Work, Refusal> {
    let mut choice = choose(goal)?;
    let is_current = !matches!(choice, RunChoice::Run { .. });
    if is_current {
        choice = run_choice::new_restart(beginning).unwrap_or(choice);
    }
    if let (RunChoice::Run { run, .. }, Some(set)) =
        (&mut choice, beginning.observed.voters.known())
    {
        let current = set
            .pods
            .iter()
            .filter(|it| it.revision == set.update_revision);
        run.restarts = current.map(|it| it.pod.uid.clone()).collect();
        // A restart has the live template's image, which the proposal can revert.
        if is_current {
            run.from_image.clone_from(&set.image);
            run.target.image = set.image.clone().unwrap_or_default();
        }
    }
    Ok(Work::from(choice))
}

/// `choose` knows only the revisions.
pub(crate) fn select(
    goal: &Goal,
    facts: Facts<'_>,
    choose: impl Fn(&Goal) -> Result<RunChoice, Refusal>,
) -> Result<Work, Refusal> {
    let beginning = &facts.beginning;
    let pending = &facts.evidence.pending;

    let Some(set) = beginning.observed.voters.known() else {
        return choose(goal).map(Work::from);
    };
    let stored = beginning.observed.recorded_run();
    let restarts_for_config = stored.is_some_and(|it| it.restarts_for_config);
    let has_only_labels = stored.is_none() && pending.has_only_new_labels(set);
    let of_template = |version: Option<&Version>| {
        choose(&Goal::To {
            version: version.cloned(),
            image: None,
        })
    };
    let choice = match goal {
        Goal::Restart if has_only_labels => {
            let mut choice = of_template(None)?;
            if let RunChoice::Run { run, .. } = &mut choice {
                run.restarts = set.pods.iter().map(|it| it.pod.uid.clone()).collect();
            }
            return Ok(Work::from(choice));
        }
        // The command that has started the run must also continue it.
        Goal::SetImage { version, image }
            if restarts_for_config
                && stored.is_some_and(|it| {
                    it.target.version == *version && (image.is_none() || *image == set.image)
                }) =>
        {
            of_template(Some(version))?
        }
        _ => choose(goal)?,
    };
    let uids = |or_suspected| {
        pending
            .with_old_config(or_suspected)
            .map(|it| it.uid.clone())
            .collect::<Vec<_>>()
    };
    let (mut run, resumed) = match choice {
        RunChoice::Run { run, resumed } => (run, resumed),
        nothing if goal.may_begin() && !uids(false).is_empty() => {
            let RunChoice::Run { mut run, resumed } = run_choice::new_restart(beginning)? else {
                return Ok(Work::from(nothing));
            };
            run.restarts = uids(false);
            run.restarts_for_config = true;
            return Ok(Work::Run(Run::new(run, resumed)));
        }
        nothing => return Ok(Work::from(nothing)),
    };
    // The run replaces every pod after it has set its image.
    if !run.target.is_image(set.image.as_deref()) {
        return Ok(Work::from(RunChoice::Run { run, resumed }));
    }
    // A run would replace such a pod, although its server may only just have been unsealed.
    let awaits_probe = pod_failure::curable_voter(beginning.observed)
        .is_some_and(|it| pod_failure::fails_readiness(it, beginning.observed));
    if has_only_labels
        && pending.restarts() == 0
        && run.from == run.target.version
        && (is_fully_ready(set) || awaits_probe)
        && !set.is_rolling()
    {
        return Ok(select_for_labels(run, pending, set, beginning));
    }
    let is_requested = run.is_restart() && !restarts_for_config;
    if !is_requested {
        // After a revert, the servers that the run has not reached need no restart.
        let is_current = |uid: &String| {
            pending
                .changes()
                .any(|(pod, it)| pod.uid == *uid && *it == PendingChange::Nothing)
        };
        run.restarts.retain(|it| !is_current(it));
    }
    // With a Role that cannot compare, an unfinished run must still be able to apply its correction.
    for uid in uids(resumed && pending.lacks_permission()) {
        if !run.restarts.contains(&uid) {
            run.restarts.push(uid);
        }
    }
    run.restarts_for_config = run.is_restart() && !is_requested;
    run.cures.clear();
    Ok(Work::Run(Run::new(run, resumed)))
}

fn select_for_labels(
    run: Box<RunRecord>,
    pending: &Pending,
    set: &Workload,
    beginning: &Beginning<'_>,
) -> Work {
    match pending.doubt() {
        Some(doubt) if !matches!(doubt, Doubt::Hidden(_)) => Work::Nothing(format!(
            "{} already runs {}, and its pods keep their old labels{}",
            beginning.cluster.reference,
            run.from,
            if set.withholds_template() {
                ", so the rollout stays held"
            } else {
                ""
            }
        )),
        _ => Work::Relabel(Relabeling {
            pods: pending.labels(),
            leader: leadership::find_followed(beginning.observed),
            run,
        }),
    }
}
