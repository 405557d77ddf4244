//! Checks that the namespace's resource quotas allow green's pods.
//!
//! If a quota prevented a pod's creation, only the StatefulSet's events would show why. Node
//! capacity is not checked, because a green pod that cannot be scheduled does no harm, and the run
//! reports it.

use crate::model::{
    check::{CheckId, finding::Finding},
    kubernetes::room::{Limit, Room},
};

use super::{Preflight, evaluate_fact};

const ID: CheckId = CheckId::ColoursRoom;

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    evaluate_fact(
        ID,
        "the quotas",
        &preflight.survey.room,
        |room| match room {
            None => Finding::skipped(ID, "no pods need to be created"),
            Some(room) => evaluate(room, preflight.run.target.replicas.into()),
        },
    )
}

fn evaluate(room: &Room, pods: i64) -> Finding {
    let mut short = Vec::new();
    let mut counts = false;
    for quota in &room.quotas {
        let limits = quota.limits.iter();
        for limit in limits.filter(|limit| is_short(room, limit, pods)) {
            short.push(format!(
                "quota {} has {} of {} {} in use, and {pods} more pods would not fit",
                quota.name, limit.used, limit.hard, limit.resource
            ));
            counts |= !quota.scoped;
        }
    }
    if short.is_empty() {
        return Finding::pass(
            ID,
            match room.quotas.len() {
                0 => "no quotas".to_owned(),
                _ => format!("the quotas allow {pods} more pods"),
            },
        );
    }
    let text = short.join("; ");
    if !counts {
        return Finding::warn(ID, format!("{text}, if the quota's scope includes them"));
    }
    Finding::fail(ID, text).remedy("Raise the quota for the duration of the upgrade")
}

fn is_short(room: &Room, limit: &Limit, pods: i64) -> bool {
    let each = room.each.get(&limit.resource);
    each.is_some_and(|each| each.saturating_mul(pods) > limit.left)
}
