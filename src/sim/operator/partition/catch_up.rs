//! The check with which operator 0.6.3 waits for voters to catch up. It takes two reconciliations:
//! the first records the leader's Raft index on the StatefulSet, and a later one requires every
//! remaining voter to have reached it.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::voters::{MANAGER, OBSERVATION, TEMPLATE, Voters, is_available};
use crate::sim::{
    operator::client::{Client, Refused},
    servers::Servers,
    strategy::sha256,
};

/// How long a recorded observation is valid, in seconds.
const LIFETIME: i64 = 60;

/// The point in the rollout at which the catch-up check runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::sim::operator) enum Subject {
    /// The pod with this ordinal is about to be replaced, so it need not be healthy.
    Before(u32),
    /// The pod with this ordinal was replaced.
    After(u32),
    /// Every pod was replaced.
    All,
}

/// Whether the voters are healthy and have caught up.
pub(in crate::sim::operator) fn check(
    client: &mut Client<'_>,
    servers: &mut Servers,
    subject: Subject,
) -> Result<bool, Refused> {
    let Some(voters) = Voters::read(client).filter(|it| it.replicas() > 1) else {
        return Ok(true);
    };
    let Some(sample) = sample(&voters, servers, subject) else {
        voters.patch(client, MANAGER, None, json!({ OBSERVATION: null }))?;
        return Ok(false);
    };
    let now = client.now.wall();
    let recorded = voters.annotation(OBSERVATION).unwrap_or_default();
    let recorded: Value = serde_json::from_str(recorded).unwrap_or_default();
    let at = recorded["observedAt"]
        .as_str()
        .and_then(|at| at.parse::<Timestamp>().ok());
    let is_recent = at.is_some_and(|at| now.as_second() - at.as_second() <= LIFETIME);
    if is_recent && recorded["context"] == *sample.context {
        return Ok(recorded["leaderIndex"].as_u64() <= Some(sample.lowest_index));
    }
    let observation = json!({
        "context": sample.context,
        "leaderIndex": sample.leader_index,
        "observedAt": now.to_string(),
    });
    voters.patch(
        client,
        MANAGER,
        None,
        json!({ OBSERVATION: observation.to_string() }),
    )?;
    Ok(false)
}

struct Sample {
    /// A hash of the pods, the leader, the template and the subject. If it changes, the recorded
    /// observation is invalid.
    context: String,
    leader_index: u64,
    lowest_index: u64,
}

/// The state of the voters, or `None` if they are not healthy.
fn sample(voters: &Voters, servers: &mut Servers, subject: Subject) -> Option<Sample> {
    if !voters.is_observed() || !voters.has_all_pods() {
        return None;
    }
    let truth = servers.truth();
    let leader = truth
        .nodes
        .iter()
        .find(|node| node.running && node.active)?;
    let mut lowest_index = leader.last_index;
    for pod in &voters.pods {
        let must_be_updated = match subject {
            // With `OnDelete`, the pods are not necessarily replaced in order.
            Subject::Before(target) | Subject::After(target) => {
                pod.ordinal > target && !voters.is_on_delete()
            }
            Subject::All => true,
        };
        if must_be_updated && !voters.is_updated(pod) {
            return None;
        }
        if subject == Subject::Before(pod.ordinal) {
            continue;
        }
        let server = truth.nodes.iter().find(|node| node.uid == pod.uid)?;
        let is_voter = truth.members.voter(&pod.key.name) == Some(true);
        if !(is_available(pod) && is_voter && server.running && server.in_touch) {
            return None;
        }
        lowest_index = lowest_index.min(server.last_index);
    }
    let uids: Vec<&str> = voters.pods.iter().map(|pod| pod.uid.as_str()).collect();
    let context = (
        uids,
        &leader.pod,
        leader.term,
        voters.annotation(TEMPLATE),
        subject,
    );
    Some(Sample {
        context: sha256(&format!("{context:?}")),
        leader_index: leader.last_index,
        lowest_index,
    })
}
