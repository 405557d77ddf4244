//! The problems of an operator that no longer manages its cluster, although the servers are healthy.

use crate::{
    decide::{
        facts::{image_version, versions::is},
        operator::reconciliation::{find_unpaused, is_about_image, stopping_error},
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Problem, ProblemId},
        cluster::Cluster,
        fact::Fact,
        observation::Observation,
        operator::status::ControllerError,
        version::Version,
    },
};

/// During a run, baoctl writes the status, and the operator's errors are outdated.
pub(crate) fn problems(observed: &Observation) -> Vec<Problem> {
    let is_idle = |it: &&Cluster| it.is_reconciled() && it.run == Fact::Known(None);
    let Some(cluster) = observed.cluster.known().filter(is_idle) else {
        return Vec::new();
    };
    let error = find_unpaused(observed).and(stopping_error(observed));
    let failing = error.map(operator_failing).into_iter();
    failing.chain(version_differs(cluster, observed)).collect()
}

fn version_differs(cluster: &Cluster, observed: &Observation) -> Option<Problem> {
    let recorded: Version = cluster.current_version.as_ref()?.parse().ok()?;
    let running = image_version::of_voters(observed)?;
    let is_upgrading = cluster.operator_upgrade().is_some() || cluster.is_locked_for_upgrade();
    (!is_upgrading && running.release() != recorded.release()).then(|| {
        let message = format!("the voters run {running}, but status.currentVersion is {recorded}");
        let is_declared = is(&cluster.spec.version, running);
        let step = if is_declared && recorded < *running && !cluster.uses_blue_green() {
            let upgrade = Command::baoctl("upgrade rolling", &cluster.reference);
            NextStep::run("To correct the status without a restart", upgrade)
        } else {
            NextStep::note(format!(
                "Make sure that spec.version and spec.image both name {running}, and then let the \
                 operator run"
            ))
        };
        Problem::new(ProblemId::VersionDiffers, message).steps([step])
    })
}

pub(crate) fn operator_failing(error: &ControllerError) -> Problem {
    let message = format!("the operator does not apply the spec, and reports {error}");
    let remedy = if is_about_image(error) {
        "Set spec.image to an image whose tag is exactly spec.version, or add the image's digest"
    } else {
        "Correct that cause, usually in the OpenBaoCluster's spec. The operator's log has the \
         details"
    };
    Problem::new(ProblemId::OperatorFailing, message).steps([NextStep::note(remedy)])
}
