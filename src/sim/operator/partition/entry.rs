//! The preconditions that the operator checks on every reconciliation of a rolling upgrade
//! (`docs/facts/operator.md` P24).

use std::time::Duration;

use serde_json::{Map, json};

use super::{limits, pass::Pass};
use crate::{
    model::version::Version,
    sim::{
        kubernetes::status_field_owners,
        manifests::CLUSTER_UID,
        operator::client::{Client, Manner},
        scenario::Shape,
        servers::Servers,
        sim_time::SimTime,
    },
};

/// The holder name with which the operator takes the operation lock (P18).
const HOLDER: &str = "openbaocluster/upgrade";

/// The operator's short requeue interval (P23).
pub(in crate::sim::operator) const SOON: Duration = Duration::from_secs(5);

/// Whether the operator holds the operation lock.
pub(in crate::sim::operator) fn holds_lock(pass: &Pass) -> bool {
    pass.text("operationLock/holder") == Some(HOLDER)
}

/// The holder of the operation lock, unless it is the operator's upgrade manager.
pub(in crate::sim::operator) fn foreign_holder(pass: &Pass) -> Option<&str> {
    let holder = pass.text("operationLock/holder");
    holder.filter(|holder| *holder != HOLDER)
}

/// Takes the operation lock and checks the preconditions. The error is the reason why the upgrade
/// cannot continue. If another holder has the lock before the upgrade has started, requeues instead
/// of failing.
pub(in crate::sim::operator) fn enter(
    client: &mut Client<'_>,
    shape: &Shape,
    servers: &mut Servers,
    pass: &mut Pass,
    version: &str,
) -> Result<(), String> {
    if let Some(holder) = pass.text("operationLock/holder")
        && holder != HOLDER
    {
        let message = format!("operation lock is held by {holder}");
        if pass.upgrade().is_some() {
            // Record the failure in memory only. The adminops controller stores it, not the upgrade
            // manager.
            pass.failed(shape, &message, client.now);
            pass.progress = false;
            return Err(message);
        }
        pass.again = Some(SOON);
        return Ok(());
    }
    lock(client, shape, pass, version)?;
    if pass
        .text("upgrade/targetVersion")
        .is_some_and(|target| target != version)
    {
        pass.status.remove("upgrade");
    }
    account(client, shape)?;
    if pass.upgrade().is_none() {
        let parse = |text: &str| text.parse::<Version>().ok();
        let current = pass.text("currentVersion").and_then(parse);
        let Some(wanted) = parse(version) else {
            return Err(format!("{version:?} is no version"));
        };
        if current.is_some_and(|current| current > wanted) {
            return Err("downgrades are not supported".to_owned());
        }
    }
    // From 0.6, the pod that is being replaced does not have to be Ready.
    let partition = pass
        .upgrade()
        .and_then(|it| it["currentPartition"].as_u64());
    let replaced = partition.and_then(|partition| partition.checked_sub(1));
    let replaced = if shape.profile().guards_voters {
        replaced
    } else {
        None
    };
    healthy(client, shape, servers, replaced).inspect_err(|_| {
        limits::fail_if_overdue(client, shape, pass);
    })
}

fn lock(
    client: &mut Client<'_>,
    shape: &Shape,
    pass: &mut Pass,
    version: &str,
) -> Result<(), String> {
    let progress = if pass.upgrade().is_some() {
        " (in progress)"
    } else {
        ""
    };
    take_lock(
        client,
        shape,
        pass,
        &format!("upgrade to {version}{progress}"),
    )
}

/// Acquires or renews the operation lock.
pub(in crate::sim::operator) fn take_lock(
    client: &mut Client<'_>,
    shape: &Shape,
    pass: &mut Pass,
    message: &str,
) -> Result<(), String> {
    let now = json!(client.now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string());
    let since = pass
        .text("operationLock/acquiredAt")
        .map_or_else(|| now.clone(), |since| json!(since));
    let lock = json!({
        "operation": "Upgrade",
        "holder": HOLDER,
        "message": message,
        "acquiredAt": since,
        "renewedAt": now,
    });
    let done = if shape.profile().since_0_4 {
        let plane = Map::from_iter([("operationLock".to_owned(), lock.clone())]);
        client.apply_status(status_field_owners::LOCK.manager, &plane, Manner::Forcing)
    } else {
        client.merge_status(&json!({ "operationLock": lock }))
    };
    done.map_err(|refused| refused.message)?;
    pass.status.insert("operationLock".to_owned(), lock);
    Ok(())
}

/// Applies the ServiceAccount of the upgrade Jobs, which remains after the upgrade.
fn account(client: &mut Client<'_>, shape: &Shape) -> Result<(), String> {
    let name = format!("{}-upgrade-serviceaccount", shape.name);
    let path = format!(
        "/api/v1/namespaces/{}/serviceaccounts/{name}",
        shape.namespace
    );
    let mut object = json!({
        "apiVersion": "v1",
        "kind": "ServiceAccount",
        "metadata": {
            "name": name,
            "namespace": shape.namespace,
            "labels": { "openbao.org/cluster": shape.name },
        },
    });
    if shape.profile().marks_owner {
        object["metadata"]["annotations"] = json!({ "openbao.org/owner-uid": CLUSTER_UID });
    }
    client
        .apply(&path, &object)
        .map_err(|refused| refused.message)
}

/// Checks that all pods except the one being replaced are Ready, that a quorum responds, and that
/// there is a leader.
fn healthy(
    client: &Client<'_>,
    shape: &Shape,
    servers: &mut Servers,
    replaced: Option<u64>,
) -> Result<(), String> {
    let wanted = shape.replicas as usize;
    let ready = client
        .kubernetes
        .pods()
        .iter()
        // A terminating pod counts as Ready until its server exits, so the operator continues to
        // the next pod (P28).
        .filter(|pod| pod.set.name == shape.name && pod.ready)
        .filter(|pod| replaced != Some(pod.ordinal.into()))
        .count();
    if ready + usize::from(replaced.is_some()) != wanted {
        return Err(format!("not all replicas are ready ({ready}/{wanted})"));
    }
    let truth = servers.truth();
    let members = &truth.members.members;
    let serving = members
        .iter()
        .filter(|member| member.voter)
        .filter(|member| {
            truth
                .nodes
                .iter()
                .any(|node| node.pod == member.id && node.running && !node.sealed && !node.paused)
        })
        .count();
    let needed = wanted / 2 + 1;
    if serving < needed {
        return Err(format!(
            "cluster has lost quorum ({serving}/{wanted} healthy, need {needed})"
        ));
    }
    if servers.active_pod().is_none() {
        return Err("no leader found in cluster".to_owned());
    }
    Ok(())
}

/// Starts an upgrade. The operator raises the partition before it records the upgrade in the
/// status.
pub(in crate::sim::operator) fn start(shape: &Shape, pass: &mut Pass, version: &str, now: SimTime) {
    let from = pass.text("currentVersion").unwrap_or_default().to_owned();
    let mut upgrade = json!({
        "fromVersion": from,
        "targetVersion": version,
        "startedAt": now.wall().strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
        "currentPartition": shape.replicas,
    });
    if shape.profile().schema_0_6 {
        upgrade["executionID"] = json!(format!(
            "00000000-0000-4000-8000-{:012x}",
            now.unix_second()
        ));
    }
    pass.status.insert("upgrade".to_owned(), upgrade);
    pass.partition = Some(shape.replicas);
    pass.progress = true;
    pass.again = Some(Duration::from_millis(100));
}
