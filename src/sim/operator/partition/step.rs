//! One step of the operator's rolling upgrade: the next pod, the highest ordinal
//! first (`docs/facts/operator.md` P26, P30).

use std::time::Duration;

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    catch_up,
    catch_up::Subject,
    entry::SOON,
    executor::{Executor, Outcome, outcome},
    limits,
    pass::Pass,
    voters::Voters,
};
use crate::sim::{
    kubernetes::{Key, Kind, PodTruth},
    manifests::CLUSTER_UID,
    operator::client::Client,
    scenario::Shape,
    servers::Servers,
};

/// The deadline for all step-downs, in seconds from the start of the upgrade (P26).
const BUDGET_S: i64 = 60;

/// Takes the next step of the rolling upgrade.
pub(in crate::sim::operator) fn step(
    client: &mut Client<'_>,
    shape: &Shape,
    servers: &mut Servers,
    pass: &mut Pass,
    generation: i64,
) {
    let since_0_4 = shape.profile().since_0_4;
    if since_0_4 && !can_continue(client, shape, pass, generation) {
        pass.again = Some(SOON);
        return;
    }
    let partition = pass
        .upgrade()
        .and_then(|upgrade| upgrade["currentPartition"].as_u64())
        .and_then(|partition| u32::try_from(partition).ok())
        .unwrap_or(shape.replicas);
    let Some(target) = partition.checked_sub(1) else {
        finalise(client, shape, pass);
        return;
    };
    let pod = format!("{}-{target}", shape.name);
    let done = since_0_4 && is_on_target(client, shape, &pod);
    let leader = servers.active_pod();
    let is_guarded = shape.profile().guards_voters;
    let has_no_successor = is_guarded && shape.replicas == 1;
    let must_step_down = !done && !has_no_successor && leader.is_none_or(|leader| leader == pod);
    if must_step_down && !step_down(client, shape, pass, &pod) {
        return;
    }
    let subject = if done {
        Subject::After(target)
    } else {
        Subject::Before(target)
    };
    if is_guarded && catch_up::check(client, servers, subject) != Ok(true) {
        pass.again = Some(SOON);
        return;
    }
    pass.partition = Some(target);
    // Operators before 0.4 mistake the old pod, which is still Ready, for its replacement.
    let replaced = if since_0_4 {
        done
    } else {
        pods(client, shape).any(|seen| seen.key.name == pod && seen.ready)
    };
    if !replaced {
        pass.again = Some(SOON);
        return;
    }
    let mut completed = pass
        .upgrade()
        .and_then(|upgrade| upgrade["completedPods"].as_array().cloned())
        .unwrap_or_default();
    completed.push(json!(target));
    pass.note("currentPartition", json!(target));
    pass.note("completedPods", Value::Array(completed));
    pass.again = Some(Duration::from_millis(100));
    if target == 0 && !since_0_4 {
        finalise(client, shape, pass);
    }
}

/// Creates or checks the Job that makes the leader step down. Always returns false, because only a
/// later reconciliation sees the new leader.
fn step_down(client: &mut Client<'_>, shape: &Shape, pass: &mut Pass, pod: &str) -> bool {
    let now = client.now;
    let age = pass
        .text("upgrade/startedAt")
        .and_then(|since| since.parse::<Timestamp>().ok())
        .map(|since| now.wall().as_second() - since.as_second());
    if !shape.profile().since_0_4 && age.is_some_and(|age| age > BUDGET_S) {
        pass.failed(shape, "step-down timeout: exceeded 1m0s", now);
        return false;
    }
    let executor = Executor {
        namespace: &shape.namespace,
        cluster: &shape.name,
        pod,
    };
    let found = client.kubernetes.object(&executor.key()).map(outcome);
    match found {
        Some(Outcome::Failed) => pass.failed(shape, "step-down Job failed", now),
        // The operator does not check whether the Job ran for this leadership term or an earlier
        // one.
        Some(Outcome::Succeeded | Outcome::Running) => pass.again = Some(SOON),
        None => match client.create(
            &executor.path(),
            &executor.job(CLUSTER_UID, shape.profile()),
        ) {
            Ok(()) => {
                let effect = format!("operator: step-down Job for {pod}");
                client.told.effects.push(effect);
                let at = now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
                pass.note("lastStepDownTime", json!(at));
                pass.again = Some(SOON);
            }
            Err(refused) => pass.error = Some(refused.message),
        },
    }
    false
}

/// Handles a retry request. Clears the failure, deletes the step-down Jobs so that old results are
/// not mistaken for new ones, and deletes every pod that is not Ready on the target revision.
pub(in crate::sim::operator) fn retry(
    client: &mut Client<'_>,
    shape: &Shape,
    pass: &mut Pass,
    asked: &str,
) {
    if let Some(Value::Object(upgrade)) = pass.status.get_mut("upgrade") {
        upgrade.remove("failure");
        if shape.profile().guards_voters {
            // A retry resets the upgrade's time limit.
            let now = client.now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
            upgrade.insert("startedAt".to_owned(), json!(now));
        }
    }
    let handled = pass.status.entry("upgradeRequests");
    handled.or_insert_with(|| json!({}))["lastHandledRetry"] = json!(asked);
    pass.progress = true;
    for ordinal in 0..shape.replicas {
        let pod = format!("{}-{ordinal}", shape.name);
        let executor = Executor {
            namespace: &shape.namespace,
            cluster: &shape.name,
            pod: &pod,
        };
        let job = executor.key();
        if client.kubernetes.object(&job).is_some() {
            // Ignore the error if the Job was already deleted.
            let _ = client.delete(&format!("{}/{}", executor.path(), job.name));
        }
        if !is_on_target(client, shape, &pod) && client.delete_pod(&pod).is_ok() {
            let effect = format!("operator: deleted {pod} for a retry");
            client.told.effects.push(effect);
        }
    }
}

fn finalise(client: &Client<'_>, shape: &Shape, pass: &mut Pass) {
    if shape.profile().since_0_4 && !is_converged(client, shape, &shape.name) {
        pass.again = Some(SOON);
        return;
    }
    let version = client
        .resource()
        .map_or_default(|object| object["spec"]["version"].clone());
    pass.status.remove("upgrade");
    pass.status.insert("currentVersion".to_owned(), version);
    pass.progress = true;
    pass.again = Some(SOON);
}

fn pods<'a>(client: &Client<'_>, shape: &'a Shape) -> impl Iterator<Item = PodTruth> + use<'a> {
    let pods = client.kubernetes.pods().into_iter();
    pods.filter(|pod| pod.set.name == shape.name)
}

/// Whether the voters' template was rendered from this generation of the OpenBaoCluster (P30).
pub(in crate::sim::operator) fn is_rendered(
    client: &Client<'_>,
    shape: &Shape,
    generation: i64,
) -> bool {
    Voters::read(client).is_some_and(|voters| {
        voters.is_rendered_from(generation)
            && (voters.is_observed() || !shape.profile().guards_voters)
    })
}

/// Whether the upgrade can continue with the voters. The read replicas are upgraded first (P30),
/// and the time limit is not checked until they are done.
fn can_continue(client: &Client<'_>, shape: &Shape, pass: &mut Pass, generation: i64) -> bool {
    if shape.read_replicas > 0 && !is_converged(client, shape, &format!("{}-read", shape.name)) {
        return false;
    }
    let has_pods_left = pass.upgrade().is_some_and(|it| it["currentPartition"] != 0);
    let is_overdue = has_pods_left && limits::fail_if_overdue(client, shape, pass);
    !is_overdue && is_rendered(client, shape, generation)
}

/// Whether all pods of a StatefulSet are Ready and on its update revision.
pub(in crate::sim::operator) fn is_converged(
    client: &Client<'_>,
    shape: &Shape,
    name: &str,
) -> bool {
    let key = Key::new(Kind::StatefulSet, &shape.namespace, name);
    let Some(set) = client.kubernetes.set(&key) else {
        return false;
    };
    let done = client
        .kubernetes
        .pods()
        .iter()
        .filter(|pod| pod.set == key && pod.ready && !pod.terminating)
        .filter(|pod| pod.revision == set.update_revision)
        .count();
    done == set.replicas as usize
}

/// Whether a pod is on the update revision, Ready and not terminating.
fn is_on_target(client: &Client<'_>, shape: &Shape, pod: &str) -> bool {
    let key = Key::new(Kind::StatefulSet, &shape.namespace, &shape.name);
    let Some(set) = client.kubernetes.set(&key) else {
        return false;
    };
    pods(client, shape).any(|seen| {
        seen.key.name == pod
            && seen.revision == set.update_revision
            && seen.ready
            && !seen.terminating
    })
}
