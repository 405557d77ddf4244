//! How operator 0.6.3 prepares the retry of a failed upgrade: under `OnDelete`, it replaces each
//! outdated or unready voter in turn, without a step-down.

use serde_json::{Value, json};

use super::{
    catch_up,
    catch_up::Subject,
    voters::{MANAGER, RETRY_HOLD, RETRY_RESET, Voters, build_strategy},
};
use crate::sim::{
    kubernetes::PodTruth,
    operator::client::{Client, Refused},
    servers::Servers,
};

/// Takes the next step, and returns whether every voter is ready for the retry.
pub(in crate::sim::operator) fn advance(
    client: &mut Client<'_>,
    servers: &mut Servers,
    request: &str,
    generation: i64,
) -> Result<bool, Refused> {
    let Some(voters) = Voters::read(client).filter(|it| it.replicas() > 1) else {
        return Ok(true);
    };
    let revision = &voters.set["status"]["updateRevision"];
    let context = json!({ "request": request, "revision": revision });
    let plan = voters.annotation(RETRY_RESET).unwrap_or_default();
    let mut plan: Value = serde_json::from_str(plan).unwrap_or_default();
    let is_planned = plan["context"] == context;
    if is_planned && plan["complete"] == true {
        return Ok(true);
    }
    if !voters.is_on_delete() || voters.annotation(RETRY_HOLD).is_none() {
        return voters.hold(client, RETRY_HOLD, "true").map(|()| false);
    }
    if !voters.is_observed() || !voters.is_rendered_from(generation) {
        return Ok(false);
    }
    let entry = |pod: &PodTruth| json!({ "name": pod.key.name, "uid": pod.uid });
    let mut stale = voters
        .pods
        .iter()
        .rev()
        .filter(|pod| !(pod.ready && voters.is_updated(pod)));
    if !is_planned {
        let pods: Vec<Value> = stale.map(entry).collect();
        let plan = json!({ "version": 1, "context": context, "pods": pods });
        voters.patch(
            client,
            MANAGER,
            None,
            json!({ RETRY_RESET: plan.to_string() }),
        )?;
        return Ok(false);
    }
    // A replacement has a new UID, so a slow pod is not deleted twice.
    let planned = plan["pods"].as_array().cloned().unwrap_or_default();
    if let Some(pod) = stale.find(|pod| planned.contains(&entry(pod))) {
        if !pod.terminating && catch_up::check(client, servers, Subject::Before(pod.ordinal))? {
            client.delete_pod(&pod.key.name)?;
            client
                .told
                .effects
                .push(format!("operator: deleted {} for a retry", pod.key.name));
        }
        return Ok(false);
    }
    if !catch_up::check(client, servers, Subject::All)? {
        return Ok(false);
    }
    plan["complete"] = json!(true);
    let annotations = json!({ RETRY_HOLD: null, RETRY_RESET: plan.to_string() });
    voters.patch(client, MANAGER, Some(build_strategy(0)), annotations)?;
    Ok(true)
}
