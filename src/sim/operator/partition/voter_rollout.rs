//! How operator 0.6.3 rolls out a template outside a version upgrade: one pod at a time, and
//! without a step-down.

use serde_json::json;

use super::{
    catch_up,
    catch_up::Subject,
    template_guard::is_version_pending,
    voters::{
        DEFERRED, MANAGER, OBSERVATION, REPAIR, TEMPLATE, Voters, build_strategy, is_available,
    },
};
use crate::sim::{
    kubernetes::PodTruth,
    operator::client::{Client, Refused},
    servers::Servers,
};

/// Takes the next step, and returns whether the rollout needs another pass.
pub(in crate::sim::operator) fn advance(
    client: &mut Client<'_>,
    servers: &mut Servers,
) -> Result<bool, Refused> {
    let (Some(resource), Some(voters)) = (client.resource(), Voters::read(client)) else {
        return Ok(false);
    };
    let Some(marker) = voters.annotation(TEMPLATE) else {
        return Ok(false);
    };
    let repair = voters.annotation(REPAIR);
    let generation = resource["metadata"]["generation"].as_i64().unwrap_or(0);
    let belongs_to_upgrade = resource["status"]["upgrade"].is_object()
        || (is_version_pending(resource) && voters.is_rendered_from(generation));
    if resource["spec"]["paused"] == true
        || belongs_to_upgrade
        || (marker.starts_with(DEFERRED) && repair.is_none())
    {
        return Ok(false);
    }
    if !voters.is_observed() {
        return Ok(true);
    }
    if repair.is_none() && voters.partition() == 0 {
        return Ok(false);
    }
    if voters.has_all_pods() {
        match repair {
            None => lower_partition(client, servers, &voters)?,
            Some(hash) if hash == marker && voters.is_on_delete() => {
                replace_next(client, servers, &voters)?;
            }
            Some(_) => {}
        }
    }
    Ok(true)
}

fn lower_partition(
    client: &mut Client<'_>,
    servers: &mut Servers,
    voters: &Voters,
) -> Result<(), Refused> {
    let Some(pod) = voters.pods.iter().rfind(|pod| !voters.is_updated(pod)) else {
        return voters.patch(client, MANAGER, Some(build_strategy(0)), json!({}));
    };
    if voters.partition() > pod.ordinal
        && catch_up::check(client, servers, Subject::Before(pod.ordinal))?
    {
        voters.patch(
            client,
            MANAGER,
            Some(build_strategy(pod.ordinal)),
            json!({}),
        )?;
        record_release(client, pod);
    }
    Ok(())
}

/// Deletes the next outdated pod, preferring an unavailable one. A template repair uses `OnDelete`,
/// so the operator deletes the pods itself.
fn replace_next(
    client: &mut Client<'_>,
    servers: &mut Servers,
    voters: &Voters,
) -> Result<(), Refused> {
    let outdated = || {
        voters
            .pods
            .iter()
            .rev()
            .filter(|pod| !voters.is_updated(pod))
    };
    let next = outdated().find(|pod| !is_available(pod));
    match next.or_else(|| outdated().next()) {
        Some(pod) => {
            if !pod.terminating && catch_up::check(client, servers, Subject::Before(pod.ordinal))? {
                client.delete_pod(&pod.key.name)?;
                record_release(client, pod);
            }
        }
        None => {
            if catch_up::check(client, servers, Subject::All)? {
                let annotations = json!({ REPAIR: null, OBSERVATION: null });
                voters.patch(client, MANAGER, Some(build_strategy(0)), annotations)?;
            }
        }
    }
    Ok(())
}

fn record_release(client: &mut Client<'_>, pod: &PodTruth) {
    let name = &pod.key.name;
    client
        .told
        .effects
        .push(format!("operator: released {name} for a new template"));
    client.told.released.push((name.clone(), pod.uid.clone()));
}
