//! The template guard of operator 0.6.3. Before the operator applies the voters' template, it
//! restores its update strategy, and then either blocks pod replacement or postpones the template.

use serde_json::{Value, json};

use super::voters::{
    DEFERRED, MANAGER, OBSERVATION, REPAIR, RETRY_HOLD, TEMPLATE, Voters, build_strategy,
    is_available,
};
use crate::sim::operator::client::{Client, PLAIN, Refused};

/// Whether the rendered StatefulSet can be applied now.
pub(in crate::sim::operator) fn admits(
    client: &mut Client<'_>,
    resource: &Value,
    rendered: &mut Value,
) -> Result<bool, Refused> {
    let Some(voters) = Voters::read(client) else {
        return Ok(true);
    };
    restore_strategy(client, resource, &voters)?;
    // The operator does not read the StatefulSet again. If the strategy was just patched, the
    // guard still sees the old one, and a patch by the guard conflicts until the next pass.
    let marker = &rendered["metadata"]["annotations"][TEMPLATE];
    let Some(hash) = marker.as_str().map(str::to_owned) else {
        return Ok(true);
    };
    let marker = marker_for(
        client,
        resource,
        &voters,
        &rendered["spec"]["template"],
        hash,
    )?;
    let is_admitted = marker.is_some();
    rendered["metadata"]["annotations"][TEMPLATE] = json!(marker);
    Ok(is_admitted)
}

/// Whether `spec.version` differs from the version that the status reports.
pub(in crate::sim::operator) fn is_version_pending(resource: &Value) -> bool {
    let current = resource["status"]["currentVersion"].as_str();
    current.is_some_and(|current| resource["spec"]["version"] != current)
}

/// Restores the operator's update strategy. `OnDelete` is kept only while the operator's repair or
/// retry annotation requires it.
fn restore_strategy(
    client: &mut Client<'_>,
    resource: &Value,
    voters: &Voters,
) -> Result<(), Refused> {
    let is_upgrading = resource["status"]["upgrade"].is_object();
    let is_held = voters.annotation(REPAIR).is_some()
        || (is_upgrading && voters.annotation(RETRY_HOLD).is_some());
    let all = voters.replicas();
    let partition = if voters.is_on_delete() && is_held {
        None
    } else if !is_upgrading && is_version_pending(resource) {
        Some(all).filter(|all| *all != voters.partition())
    } else if voters.is_on_delete() {
        Some(if voters.has_mixed_revisions() { all } else { 0 })
    } else {
        None
    };
    partition.map_or(Ok(()), |partition| {
        voters.patch(client, PLAIN, Some(build_strategy(partition)), json!({}))
    })
}

/// The value of the template annotation to apply, or `None` to postpone the template.
fn marker_for(
    client: &mut Client<'_>,
    resource: &Value,
    voters: &Voters,
    template: &Value,
    hash: String,
) -> Result<Option<String>, Refused> {
    let previous = voters.annotation(TEMPLATE).unwrap_or_default();
    let deferred = previous.strip_prefix(DEFERRED);
    let repair = voters.annotation(REPAIR);
    // The guard compares hashes, so it does not notice another client's edit of the template.
    if deferred.unwrap_or(previous) == hash {
        if repair.is_some_and(|repair| repair != hash) {
            voters.hold(client, REPAIR, &hash)?;
            return Ok(Some(hash));
        }
        return Ok(Some(previous.to_owned()));
    }
    let upgrade = &resource["status"]["upgrade"];
    if upgrade["failure"].is_object() {
        voters.hold(client, RETRY_HOLD, "true")?;
        return Ok(Some(hash));
    }
    if upgrade.is_object() {
        return Ok(None);
    }
    // The operator intends this case for a switch from blue/green to rolling upgrades, when pods
    // can be older than their template.
    if voters.is_on_delete()
        && voters.has_mixed_revisions()
        && repair
            .or(deferred)
            .or(voters.annotation(RETRY_HOLD))
            .is_none()
        && is_contained(template, &voters.set["spec"]["template"])
    {
        return Ok(Some(format!("{DEFERRED}{hash}")));
    }
    if !previous.is_empty() && !voters.is_observed() {
        return Ok(None);
    }
    if repair.is_some() || voters.has_mixed_revisions() {
        return admit_correction(client, resource, voters, hash);
    }
    let strategy = build_strategy(voters.replicas());
    voters.patch(
        client,
        MANAGER,
        Some(strategy),
        json!({ OBSERVATION: null }),
    )?;
    Ok(Some(hash))
}

/// A new template interrupts an unfinished rollout only if that rollout cannot finish.
fn admit_correction(
    client: &mut Client<'_>,
    resource: &Value,
    voters: &Voters,
    hash: String,
) -> Result<Option<String>, Refused> {
    let previous = voters.annotation(TEMPLATE).unwrap_or_default();
    let deferred = previous.strip_prefix(DEFERRED);
    if is_version_pending(resource) {
        if let Some(published) = deferred {
            voters.hold(client, REPAIR, published)?;
        }
        return Ok(None);
    }
    // The operator checks the pods in order, and stops at the first missing one.
    let mut present = (0..)
        .zip(&voters.pods)
        .take_while(|(at, pod)| pod.ordinal == *at);
    let is_broken = present.any(|(_, pod)| !is_available(pod));
    if !is_broken && voters.annotation(REPAIR).or(deferred).is_none() {
        return Ok(None);
    }
    voters.hold(client, REPAIR, &hash)?;
    Ok(Some(hash))
}

/// Whether `live` has every field of `rendered`. It can have more, such as defaults.
fn is_contained(rendered: &Value, live: &Value) -> bool {
    match rendered {
        Value::Object(fields) => fields.iter().all(|(key, it)| is_contained(it, &live[key])),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .all(|(at, it)| is_contained(it, &live[at])),
        _ => rendered == live,
    }
}
