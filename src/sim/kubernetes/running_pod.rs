//! What a running pod has started with: the template of its revision, and the chart's configuration.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{Kubernetes, answer::Answer, kind::Kind, object::Key, status_body::Refusal};

impl Kubernetes {
    /// Does what the chart's start script does (`docs/facts/chart.md` H15).
    pub(super) fn copy_config(&mut self, uid: &str) {
        let Some(pod) = self.pods.get_mut(uid) else {
            return;
        };
        let key = Key::new(
            Kind::ConfigMap,
            &pod.key.namespace,
            &format!("{}-config", pod.set.name),
        );
        let text = self
            .store
            .get(&key)
            .and_then(|it| it.value["data"]["extraconfig-from-values.hcl"].as_str());
        pod.config_copy = text.map(|it| it.replace("HOSTNAME", &pod.key.name).into());
    }

    /// The name of each pod whose server has started, and the configuration that it has read.
    pub(in crate::sim) fn config_copies(&self) -> impl Iterator<Item = (String, String)> {
        let pods = self.pods.values();
        pods.filter_map(|it| Some((it.key.name.clone(), it.config_copy.as_ref()?.to_string())))
    }

    /// Runs the only command that an upgrade needs in a container.
    pub(super) fn exec(&self, key: &Key, command: &Value) -> Result<Answer, Refusal> {
        let pod = self
            .pods
            .values()
            .find(|it| it.key == *key && it.exit_code.is_none());
        let copy = if *command == json!(["cat", "/tmp/storageconfig.hcl"]) {
            pod.and_then(|it| it.config_copy.as_ref())
        } else {
            None
        };
        let copy = copy.ok_or_else(|| Refusal::new(500, "the command failed"))?;
        Ok(Answer::bytes(200, copy.to_string().into()))
    }

    /// The ControllerRevisions of the StatefulSets in a namespace.
    pub(super) fn template_revisions(&self, namespace: &str) -> impl Iterator<Item = Value> {
        let sets = self
            .sets
            .values()
            .filter(move |it| it.key.namespace == namespace);
        sets.flat_map(|set| {
            set.templates.iter().filter_map(|(name, template)| {
                // A template that is applied again gets a new number. Only the order of the times is simulated.
                let first = set.applied.iter().position(|it| it == name)?;
                let created = Timestamp::from_second(i64::try_from(first).ok()?).ok()?;
                let number = set.applied.iter().rposition(|it| it == name)? + 1;
                let owner = json!({ "apiVersion": "apps/v1", "kind": "StatefulSet", "name": set.key.name, "uid": set.uid });
                let mut patch = json!({ "spec": { "template": template } });
                patch["spec"]["template"]["$patch"] = json!("replace");
                Some(json!({
                    "apiVersion": "apps/v1", "kind": "ControllerRevision",
                    "metadata": { "name": name, "creationTimestamp": created, "ownerReferences": [owner] },
                    "revision": number, "data": patch,
                }))
            })
        })
    }
}
