//! Lets green's servers label their own pods. The paused operator does not add these pods to the
//! servers' Role (`docs/facts/operator.md` P60), so a Service that selects the leader would lose it
//! at the cutover.

use crate::model::{
    observation::Observation,
    run::{action::Action, record::RunRecord},
};

/// The write that adds green's pods to the servers' Role, if the Role is known to lack one.
pub(crate) fn allow_labels(run: &RunRecord, observed: &Observation) -> Option<Action> {
    let green = &run.blue_green.as_ref()?.green;
    let parts = observed.colour_parts.known()?.as_ref()?;
    let role = parts.server_role.known()?.as_ref()?;
    let cluster = &observed.cluster.known()?.reference.name;
    let is_due = run.abandoned.is_none() && !role.covers(&green.pods(cluster, run.target.replicas));
    is_due.then(|| Action::AllowLabels {
        revision: green.clone(),
    })
}
