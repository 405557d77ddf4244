//! Keeps baoctl from changing the objects of an operator whose protocol it does not know. After such a
//! change, that operator can ignore the cluster while its conditions stay healthy
//! (`docs/facts/operator.md` P65).

use serde_json::json;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    cluster::Cluster,
    fact::Fact,
    operator::profile::OperatorProfile,
};

pub(crate) fn is_unknown(cluster: &Cluster) -> bool {
    (cluster.operator()).is_some_and(|it| !it.profile.is_supported())
}

/// Why no upgrade or repair may change the cluster, and what works instead.
pub(crate) fn obstacle(cluster: &Cluster) -> Option<(String, Vec<NextStep>)> {
    if !is_unknown(cluster) {
        return None;
    }
    let (major, minor) = OperatorProfile::NEWEST_TESTED;
    let why = format!(
        "the operator of {} is newer than {major}.{minor}, and this baoctl does not know its \
         protocol. After an upgrade or a repair, the operator could ignore the cluster",
        cluster.reference
    );
    if cluster.run != Fact::Known(None) {
        let advice = format!(
            "To end the unfinished run, return the operator to {major}.{minor}, or use a newer \
             baoctl"
        );
        return Some((why, vec![NextStep::note(advice)]));
    }
    let save = Command::baoctl("snapshot save", &cluster.reference);
    let mut steps = vec![
        NextStep::run(
            "Use a newer baoctl, or let the operator upgrade the cluster. First save a snapshot",
            save.arg(format!("{}.snap", cluster.reference.name)),
        ),
        NextStep::note("Then set spec.version, and spec.image if you use that"),
    ];
    steps.extend((cluster.is_paused()).then(|| unpause(cluster)));
    Some((why, steps))
}

/// The step that unpauses the operator without baoctl.
pub(crate) fn unpause(cluster: &Cluster) -> NextStep {
    let patch = Command::kubectl(&cluster.reference.namespace, "patch openbaocluster")
        .arg(&cluster.reference.name)
        .merge_patch(&json!({ "spec": { "paused": false } }));
    NextStep::run(
        "To unpause the operator, which then applies the spec without baoctl's checks",
        patch,
    )
}
