//! The problems of an operator that no longer manages its cluster, although the servers are healthy.

use crate::{
    decide::operator::reconciliation::{is_about_image, stopping_error, unpaused},
    model::{
        advice::next_step::NextStep,
        assessment::{Problem, ProblemId},
        cluster::ControllerError,
        fact::Fact,
        observation::Observation,
    },
};

/// During a run, baoctl writes the status, and the operator's errors are outdated.
pub(super) fn problems(observed: &Observation) -> Vec<Problem> {
    if unpaused(observed).is_none_or(|it| it.run != Fact::Known(None)) {
        return Vec::new();
    }
    Vec::from_iter(stopping_error(observed).map(operator_failing))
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
