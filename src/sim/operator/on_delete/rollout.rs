//! Replaces the outdated voters: the standbys first, and the leader after a step-down.

use std::time::Duration;

use serde_json::{Value, json};

use super::Pass;
use crate::sim::{
    operator::{
        client::Refused,
        partition::{
            catch_up::{self, Subject},
            voters::{MANAGER, OBSERVATION, is_available},
        },
    },
    sim_time::SimTime,
};

/// The UID of the pod that the operator has decided to delete.
const REPLACEMENT: &str = "openbao.org/voter-replacement";
/// How long the operator waits for another leader before it repeats a step-down.
const STEP_DOWN: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(super) struct Rollout {
    stepped_down: Option<SimTime>,
}

impl Rollout {
    /// Takes one step, and returns whether every voter is available with the published template.
    pub(super) fn advance(&mut self, pass: &mut Pass<'_, '_>) -> Result<bool, Refused> {
        if !pass.voters.is_observed() || !pass.voters.has_all_pods() {
            return Ok(false);
        }
        let leader = pass.servers.active_pod().map(str::to_owned);
        let voters = &pass.voters;
        let outdated = voters.pods.iter().filter(|it| !voters.is_updated(it));
        let is_leader = |name: &String| Some(name) == leader.as_ref();
        let next = outdated.max_by_key(|it| (!is_available(it), !is_leader(&it.key.name)));
        let Some(pod) = next.cloned() else {
            let is_done = voters.pods.iter().all(is_available);
            if is_done && voters.annotation(REPLACEMENT).is_some() {
                pass.annotate(json!({ REPLACEMENT: null, OBSERVATION: null }))?;
            }
            return Ok(is_done);
        };
        let subject = Subject::Before(pod.ordinal);
        if pod.terminating || !catch_up::check(pass.client, pass.servers, subject)? {
            return Ok(false);
        }
        let (name, now) = (pod.key.name, pass.client.now);
        if is_leader(&name) && pass.shape.replicas > 1 {
            if self.stepped_down.is_none_or(|at| now.since(at) > STEP_DOWN) {
                self.stepped_down = Some(now);
                pass.servers.step_down(now);
                let effect = format!("operator: stepped {name} down");
                pass.client.told.effects.push(effect);
            }
            return Ok(false);
        }
        pass.annotate(json!({ REPLACEMENT: pod.uid }))?;
        pass.client.delete_pod(&name)?;
        let told = &mut *pass.client.told;
        told.effects.push(format!("operator: deleted {name}"));
        told.released.push((name, pod.uid));
        Ok(false)
    }
}

impl Pass<'_, '_> {
    pub(super) fn annotate(&mut self, annotations: Value) -> Result<(), Refused> {
        self.read_voters();
        self.voters.patch(self.client, MANAGER, None, annotations)?;
        self.read_voters();
        Ok(())
    }

    /// Whether two observations in a row have shown every voter in sync.
    pub(super) fn has_caught_up(&mut self) -> Result<bool, Refused> {
        let has_caught_up = catch_up::check(self.client, self.servers, Subject::All)?;
        if has_caught_up {
            self.annotate(json!({ OBSERVATION: null }))?;
        }
        Ok(has_caught_up)
    }
}
