//! The upgrades that operators from 0.6 refuse or abandon.

use jiff::Timestamp;
use serde_json::Value;

use super::pass::Pass;
use crate::{
    model::version::Version,
    sim::{
        operator::{
            client::Client,
            rendering::{STARTUP_FAILURES, STARTUP_PERIOD, startup_failures},
        },
        scenario::Shape,
    },
};

/// The default time limit of a whole rolling upgrade, in seconds.
const TIME_LIMIT: u64 = 600;

/// Why the operator refuses to go from the current version to `spec.version`.
pub(in crate::sim::operator) fn incompatibility(shape: &Shape, resource: &Value) -> Option<String> {
    let version = |value: &Value| value.as_str()?.parse::<Version>().ok();
    let from = version(&resource["status"]["currentVersion"])?;
    let to = version(&resource["spec"]["version"])?;
    let crosses = from.line() < (2, 6) && to.line() >= (2, 6);
    (shape.profile().refuses_crossing_2_6 && crosses).then(|| {
        format!("{from} cannot be upgraded to {to}: its servers cannot forward to a new leader")
    })
}

/// The time limit of an upgrade, in seconds. A longer startup probe extends it.
pub(in crate::sim::operator) fn time_limit(shape: &Shape, spec: &Value) -> u64 {
    match startup_failures(spec).saturating_sub(STARTUP_FAILURES) {
        0 => TIME_LIMIT,
        extra => {
            let pods = u64::from(shape.replicas + shape.read_replicas);
            (TIME_LIMIT + extra * STARTUP_PERIOD) * pods
        }
    }
}

/// Marks the upgrade as failed if it has exceeded its time limit, and returns whether it has.
/// The time counts from `startedAt`, so it includes any time that the operator was paused.
pub(in crate::sim::operator) fn fail_if_overdue(
    client: &Client<'_>,
    shape: &Shape,
    pass: &mut Pass,
) -> bool {
    if !shape.profile().guards_voters {
        return false;
    }
    let Some(resource) = client.resource() else {
        return false;
    };
    let limit = time_limit(shape, &resource["spec"]);
    let started = pass
        .text("upgrade/startedAt")
        .and_then(|at| at.parse::<Timestamp>().ok());
    let age = started.and_then(|at| u64::try_from(client.now.unix_second() - at.as_second()).ok());
    let is_overdue = age > Some(limit);
    if is_overdue {
        pass.failed(
            shape,
            &format!("the pods were not ready within {limit}s"),
            client.now,
        );
    }
    is_overdue
}
