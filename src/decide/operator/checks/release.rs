//! Checks that baoctl knows the operator, and that the operator manages the cluster.

use crate::{
    decide::{
        operator::{migration, problems::operator_failing, reconciliation},
        preflight::{Preflight, doubt},
    },
    model::{
        check::{CheckId, finding::Finding},
        cluster::Cluster,
        operator::{OperatorCluster, profile::OperatorProfile},
    },
};

pub(crate) fn no_migration(
    _: &Preflight<'_>,
    cluster: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    match migration::obstacle(cluster) {
        Some((message, steps)) => Finding::fail(migration::CHECK, message).steps(steps),
        None => Finding::pass(migration::CHECK, operator.profile.group.name()),
    }
}

pub(crate) fn release(
    preflight: &Preflight<'_>,
    _: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    const ID: CheckId = CheckId::OperatorRelease;
    let (major, minor) = OperatorProfile::NEWEST_TESTED;
    let tested = format!("{major}.{minor}");
    let Some((major, minor)) = operator.profile.untested_release else {
        return Finding::pass(ID, format!("nothing shows a release after {tested}"));
    };
    let message = format!(
        "the init image shows operator {major}.{minor}, but this baoctl is tested only up to \
         {tested}. A later operator may not accept the result of the run"
    );
    let warning = Finding::warn(ID, message).remedy("Use a newer baoctl, if there is one");
    doubt::raise(preflight, warning)
}

pub(crate) fn check_reconciled(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::OperatorReconciled;
    let observed = &preflight.survey.observed;
    let error = reconciliation::stopping_error(observed);
    let Some(error) = error.filter(|it| !reconciliation::may_end_with_run(it)) else {
        return Finding::pass(ID, "none");
    };
    let problem = operator_failing(error);
    let warning = Finding::warn(ID, problem.message).steps(problem.next_steps);
    // A paused operator keeps its error after the spec is corrected, and an unfinished run must end.
    if reconciliation::find_unpaused(observed).is_none()
        || preflight.resuming
        || preflight.intent.take_over
    {
        return warning;
    }
    doubt::raise(preflight, warning)
}
