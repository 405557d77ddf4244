//! A cluster that the operator no longer updates, because another tool has changed the voters' version
//! (`docs/facts/operator.md` P68).

use super::publication::template_version;
use crate::{
    decide::facts::{image_version, versions::is},
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Problem, ProblemId},
        fact::Fact,
        observation::Observation,
    },
};

const ANNOTATION: &str = "openbao.org/voter-template-version";

pub(crate) fn find_problem(observed: &Observation) -> Option<Problem> {
    let cluster = observed.cluster.known()?;
    let voters = observed.voters.known()?;
    let current = cluster.current_version.as_ref()?;
    let named = template_version(voters)?;
    let is_idle = cluster.run == Fact::Known(None)
        && cluster.operator_upgrade().is_none()
        && voters.outdated().next().is_none();
    if !is_idle || is(current, &named) || !is(current, image_version::of_voters(observed)?) {
        return None;
    }
    let message = format!(
        "the operator applies no change to this cluster: the voters run {current}, but the \
         annotation {ANNOTATION} of StatefulSet {} is {named}. An upgrade by baoctl 0.9.0 leaves \
         it so",
        voters.name
    );
    // The first annotation passes the admission lock, and the operator removes it.
    let cure = Command::kubectl(&cluster.reference.namespace, "annotate statefulset")
        .arg(&voters.name)
        .words("--overwrite openbao.org/maintenance=true")
        .arg(format!("{ANNOTATION}={current}"));
    let description = "To correct it, run as an administrator. The operator then applies the \
                       spec, which can restart the pods";
    Some(
        Problem::new(ProblemId::OperatorIgnoring, message)
            .steps([NextStep::run(description, cure)]),
    )
}
