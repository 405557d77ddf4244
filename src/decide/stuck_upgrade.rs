//! Why an unfinished upgrade makes no progress, and which commands finish or undo it.

use crate::{
    decide::{
        diagnosis::another_target,
        platform,
        run_choice::{Beginning, declared},
        safety::irreversible,
    },
    model::{
        advice::next_step::NextStep,
        assessment::{Assessment, ProblemId},
        blue_green::blue_green_run::Until,
        check::waiver::Waiver,
        cluster::Cluster,
        fact::Fact,
        observation::Observation,
        run::{record::RunRecord, way_back::WayBack},
    },
};

/// What `status` reports about an upgrade that no baoctl process is running.
#[derive(Debug, Default)]
pub(crate) struct Recovery {
    /// What keeps the upgrade from finishing.
    pub problems: Vec<String>,
    /// The commands that finish or undo the upgrade, the recommended one first.
    pub next: Vec<NextStep>,
}

/// The commands that `status` prints for the recorded run, if the cluster could be observed.
pub(crate) fn of_recorded(observed: &Observation) -> Option<Vec<NextStep>> {
    observed.voters.known()?;
    let cluster = observed.cluster.known()?;
    Some(platform::advice::list_commands(
        observed.recorded_run()?,
        &begin_without_user(cluster, observed),
    ))
}

/// Whether the unfinished upgrade, of baoctl or of the operator, can still be undone.
pub(crate) fn way_back(observed: &Observation) -> Option<WayBack> {
    let cluster = observed.cluster.known()?;
    let run = match observed.recorded_run() {
        Some(run) => run.clone(),
        None => platform::advice::find_managers_upgrade(&begin_without_user(cluster, observed))?,
    };
    (run.from != *another_target::newest(&run)).then(|| way_back_of(&run, cluster, observed))
}

pub(crate) fn way_back_of(run: &RunRecord, cluster: &Cluster, observed: &Observation) -> WayBack {
    let mut colours = run.blue_green.iter().zip(cluster.blue_green());
    if irreversible::find_lockout(&run.from, run, observed).is_some()
        || colours.any(|(colours, status)| status.removes_blue(&colours.green))
    {
        return WayBack::Impossible;
    }
    if irreversible::may_have_led(run, observed).is_some() {
        return WayBack::Unknown;
    }
    WayBack::Possible {
        ends_if_elected: irreversible::newer_voters(run, observed),
    }
}

pub(crate) const fn begin_without_user<'a>(
    cluster: &'a Cluster,
    observed: &'a Observation,
) -> Beginning<'a> {
    Beginning {
        cluster,
        observed,
        user: "",
        now: observed.at,
        id: "",
    }
}

/// The command that continues the run in its present direction.
pub(crate) fn continuation(run: &RunRecord, beginning: &Beginning<'_>) -> NextStep {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let stops = run
        .blue_green
        .as_ref()
        .is_some_and(|it| it.until != Until::Done);
    let description = match run.abandoned {
        Some(_) => "To finish the rollback",
        None if stops => "To continue as far as the gate",
        None => "To finish the upgrade",
    };
    let resume = match cluster.run {
        Fact::Known(None) => declared::command_to_finish(cluster, observed),
        _ => run.resume_command(&cluster.reference),
    };
    NextStep::run(description, resume.args(snapshot_flag(run, beginning)))
}

pub(crate) fn failing_pods(assessment: &Assessment) -> impl Iterator<Item = String> {
    let problems = assessment.problems.iter();
    let failing = problems.filter(|it| {
        matches!(
            it.id,
            ProblemId::Blocked | ProblemId::StartFailing | ProblemId::CorruptData
        )
    });
    failing.map(|problem| problem.message.clone())
}

/// `--snapshot`, if preflight would refuse to continue the run without it.
pub(crate) fn snapshot_flag(run: &RunRecord, beginning: &Beginning<'_>) -> Vec<String> {
    let cluster = beginning.cluster;
    let is_required = irreversible::is_ahead(run, beginning.observed)
        || cluster.requires_snapshot() && cluster.run == Fact::Known(None);
    let is_settled = run.snapshot.is_some()
        || run.snapshot_wanted.is_some()
        || run.waives(&Waiver::AllowNoSnapshot);
    let flag = [
        "--snapshot".to_owned(),
        format!("{}.snap", cluster.reference.name),
    ];
    flag.into_iter()
        .filter(|_| is_required && !is_settled)
        .collect()
}

/// The command that continues a run that replaces its pods only by eviction.
pub(crate) fn continue_evictions(run: &RunRecord, beginning: &Beginning<'_>) -> Vec<NextStep> {
    let Beginning {
        cluster, observed, ..
    } = *beginning;
    let resume = continuation(run, beginning);
    let template = observed.voters.known().and_then(|it| it.image.as_ref());
    let is_set_back = template.is_some() && template == run.from_image.as_ref();
    if is_set_back && !irreversible::is_known_reversible(run, observed) {
        let newest = another_target::newest(run);
        let description = format!(
            "{newest} may have led, and then no older server can lead. Set the template's image \
             to {newest} again, then run"
        );
        // `status` replaces this step if the logs prove that the newer version has led.
        return vec![NextStep::run(
            description,
            run.resume_command(&cluster.reference),
        )];
    }
    if is_set_back && run.from != run.target.version && run.abandoned.is_none() {
        let description = format!(
            "To return every pod to {}, as the template has it",
            run.from
        );
        return vec![NextStep {
            description,
            ..resume
        }];
    }
    vec![resume]
}
