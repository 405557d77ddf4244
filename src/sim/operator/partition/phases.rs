//! The phases of the operator's blue/green upgrade (`docs/facts/operator.md` P32).
//!
//! Each pass takes at most one step, so a test can stop the operator between any two. The
//! executor's Jobs are not modelled as objects: their requests go straight to the leader.

use serde_json::{Value, json};

use super::{entry::SOON, pass::Pass};
use crate::sim::{
    manifests::rendered_colour,
    operator::{
        client::{Client, Refused},
        rendering,
    },
    scenario::Shape,
    servers::{Servers, Truth},
    strategy::revision,
};

/// The annotation by which a user asks the operator to roll back.
const FORCE_ROLLBACK: &str = "/metadata/annotations/openbao.org~1force-rollback";

struct Step<'a, 'c> {
    client: &'a mut Client<'c>,
    shape: &'a Shape,
    servers: &'a mut Servers,
    truth: Truth,
    resource: Value,
    pass: &'a mut Pass,
}

/// Takes the next step of the current phase.
pub(in crate::sim::operator) fn advance(
    client: &mut Client<'_>,
    shape: &Shape,
    servers: &mut Servers,
    pass: &mut Pass,
) {
    pass.again = Some(SOON);
    let mut step = Step {
        truth: servers.truth(),
        resource: client.resource().cloned().unwrap_or_default(),
        client,
        shape,
        servers,
        pass,
    };
    if let Err(refused) = step.take() {
        step.pass.error = Some(refused.message);
    }
}

impl Step<'_, '_> {
    fn take(&mut self) -> Result<(), Refused> {
        let field = |name: &str| {
            let text = self.pass.text(&format!("blueGreen/{name}"));
            text.unwrap_or_default().to_owned()
        };
        let phase = field("phase");
        let blue = field("blueRevision");
        let green = field("greenRevision");
        let is_rollback_requested = self.resource.pointer(FORCE_ROLLBACK) == Some(&json!("true"));
        match phase.as_str() {
            _ if blue.is_empty() => {
                self.set("blueRevision", json!(self.shape.revision()));
                self.set("blueImage", self.resource["spec"]["image"].clone());
                self.enter("Idle");
            }
            "" | "Idle" => self.start(&blue),
            _ if self.is_failing(&green) => {
                let name = self.set_name(&green);
                self.client.delete(&self.client.set_path(&name))?;
                self.did(format!("deleted {name}: a pod fails"));
                self.forget_green();
            }
            "RollingBack" if self.has_moved_votes(&green, &blue) => self.enter("RollbackCleanup"),
            "RollbackCleanup" if self.has_removed(&green)? => self.finish(&blue)?,
            _ if is_rollback_requested && !phase.starts_with("Roll") => self.enter("RollingBack"),
            "DeployingGreen" => self.deploy(&blue, &green)?,
            "JoiningMesh" if self.pods(&green).iter().all(|pod| self.vote(pod).is_some()) => {
                self.enter("Syncing");
            }
            "Syncing" if self.resource["spec"]["upgrade"]["blueGreen"]["autoPromote"] != false => {
                self.enter("Promoting");
            }
            "Promoting" if self.has_promoted(&green) => self.enter("DemotingBlue"),
            "DemotingBlue" if self.has_moved_votes(&blue, &green) => self.enter("Cleanup"),
            "Cleanup" if self.has_removed(&blue)? => {
                self.set("blueImage", self.resource["spec"]["image"].clone());
                self.finish(&green)?;
            }
            _ => {}
        }
        Ok(())
    }

    fn start(&mut self, blue: &str) {
        let text = |field: &str| self.resource["spec"][field].as_str().unwrap_or_default();
        let green = revision(text("version"), text("image"), self.shape.replicas);
        if green != blue {
            self.set("greenRevision", json!(green));
            self.enter("DeployingGreen");
        }
    }

    /// Creates green without self-initialization, and waits until its pods are Ready.
    fn deploy(&mut self, blue: &str, green: &str) -> Result<(), Refused> {
        let name = self.set_name(green);
        if self.exists(&name) {
            let pods = self.client.kubernetes.pods().into_iter();
            let ready = pods.filter(|pod| pod.set.name == name && pod.ready).count();
            if ready == self.shape.replicas as usize {
                self.enter("JoiningMesh");
            }
            return Ok(());
        }
        for mut object in rendered_colour(self.shape, green) {
            let object_name = object["metadata"]["name"]
                .as_str()
                .unwrap_or_default()
                .to_owned();
            let path = if object_name == name {
                let pod = &mut object["spec"]["template"]["spec"];
                pod["containers"][0]["image"] = self.resource["spec"]["image"].clone();
                if let Some(arguments) = pod["initContainers"][0]["args"].as_array_mut() {
                    let flag = arguments.iter().position(|it| it == "--self-init");
                    arguments.truncate(flag.unwrap_or(arguments.len()));
                }
                self.client.set_path(&name)
            } else if object_name.ends_with(green) {
                let text = object["data"]["config.hcl"].as_str().unwrap_or_default();
                object["data"]["config.hcl"] = json!(build_join_config(text, self.shape, blue));
                format!(
                    "/api/v1/namespaces/{}/configmaps/{object_name}",
                    self.shape.namespace
                )
            } else {
                continue;
            };
            rendering::complete(self.shape, &self.resource, &mut object);
            self.client.apply(&path, &object)?;
        }
        self.did(format!("created {name}"));
        Ok(())
    }

    fn has_promoted(&mut self, revision: &str) -> bool {
        let mut pods = self.pods(revision).into_iter();
        let Some(pod) = pods.find(|pod| self.vote(pod) == Some(false)) else {
            return true;
        };
        self.servers.give_vote(&pod, self.client.now);
        self.did(format!("promoted {pod}"));
        false
    }

    /// Promotes `to`, demotes the servers of `from` and steps their leader down.
    fn has_moved_votes(&mut self, from: &str, to: &str) -> bool {
        if !self.has_promoted(to) {
            return false;
        }
        let Some(leader) = self.truth.active.clone() else {
            return false;
        };
        let old = self.pods(from);
        let mut voters = old.iter().filter(|pod| self.vote(pod) == Some(true));
        if let Some(pod) = voters.find(|pod| **pod != leader) {
            self.servers.take_vote(pod, self.client.now);
            self.did(format!("demoted {pod}"));
        } else if old.contains(&leader) {
            // The real executor demotes the leader before it steps it down.
            self.servers.take_vote(&leader, self.client.now);
            self.servers.step_down(self.client.now);
            self.did(format!("stepped {leader} down"));
        } else {
            return true;
        }
        false
    }

    /// Removes the Raft members of a revision, and then its StatefulSet.
    fn has_removed(&mut self, revision: &str) -> Result<bool, Refused> {
        let name = self.set_name(revision);
        let mut pods = self.pods(revision).into_iter();
        if let Some(pod) = pods.find(|pod| self.vote(pod).is_some()) {
            self.servers.remove_member(&pod, self.client.now);
            self.did(format!("removed {pod}"));
        } else if self.exists(&name) {
            self.client.delete(&self.client.set_path(&name))?;
            self.did(format!("deleted {name}"));
        } else {
            return Ok(true);
        }
        Ok(false)
    }

    fn finish(&mut self, blue: &str) -> Result<(), Refused> {
        self.set("blueRevision", json!(blue));
        self.forget_green();
        self.pass.status.remove("operationLock");
        self.client.merge_status(&json!({ "operationLock": null }))
    }

    fn forget_green(&mut self) {
        self.enter("Idle");
        if let Some(Value::Object(colours)) = self.pass.status.get_mut("blueGreen") {
            colours.remove("greenRevision");
        }
    }

    fn is_failing(&self, revision: &str) -> bool {
        let name = self.set_name(revision);
        let reasons = ["CrashLoopBackOff", "ImagePullBackOff", "ErrImagePull"];
        let mut pods = self.client.kubernetes.pods().into_iter();
        pods.any(|pod| pod.set.name == name && pod.waiting.is_some_and(|it| reasons.contains(&it)))
    }

    fn enter(&mut self, phase: &str) {
        let now = self.client.now.wall().strftime("%Y-%m-%dT%H:%M:%SZ");
        self.set("phase", json!(phase));
        self.set("startTime", json!(now.to_string()));
    }

    fn set(&mut self, field: &str, value: Value) {
        let colours = self.pass.status.entry("blueGreen");
        colours.or_insert_with(|| json!({}))[field] = value;
    }

    fn did(&mut self, what: impl std::fmt::Display) {
        self.client.told.effects.push(format!("operator: {what}"));
    }

    fn exists(&self, set: &str) -> bool {
        let sets = self.client.kubernetes.sets();
        sets.iter().any(|it| it.key.name == set)
    }

    fn vote(&self, pod: &str) -> Option<bool> {
        self.truth.members.voter(pod)
    }

    fn set_name(&self, revision: &str) -> String {
        format!("{}-{revision}", self.shape.name)
    }

    fn pods(&self, revision: &str) -> Vec<String> {
        let set = self.set_name(revision);
        (0..self.shape.replicas)
            .map(|ordinal| format!("{set}-{ordinal}"))
            .collect()
    }
}

/// The configuration with which green joins blue as non-voters (P34).
fn build_join_config(text: &str, shape: &Shape, blue: &str) -> String {
    let selector = format!("openbao.org/cluster={}", shape.name);
    let mut settings = "  retry_join_as_non_voter = true\n".to_owned();
    if !shape.profile().renders_0_6 {
        settings.push_str("  election_timeout        = \"30s\"\n");
    }
    text.replace(
        &selector,
        &format!("{selector},openbao.org/revision={blue}"),
    )
    .replace("  retry_join {\n", &format!("{settings}  retry_join {{\n"))
}
