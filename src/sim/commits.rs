//! The template and the configuration of a chart cluster, and the commits that change them during a run.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    kubernetes::{Key, Kind},
    oracle::InputSeen,
    world::World,
};

const FILE: &str = "extraconfig-from-values.hcl";
const SETTING: &str = "\ncache_size = 63\n";
const ANNOTATION: &str = "example.com/commit";

/// What a commit changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Part {
    /// A setting in the ConfigMap.
    Config,
    /// An annotation of the pod template.
    Template,
}

impl World {
    fn chart_keys(&self) -> [Key; 2] {
        let set = self.first_set();
        [
            Key::new(Kind::StatefulSet, &self.namespace, set),
            Key::new(Kind::ConfigMap, &self.namespace, &format!("{set}-config")),
        ]
    }

    /// Returns `None` under the operator.
    pub(crate) fn input_seen(&self) -> Option<InputSeen> {
        let [set, map] = self.chart_keys();
        let config = self.kubernetes.object(&map)?["data"][FILE].as_str()?;
        let mut template = self.kubernetes.object(&set)?["spec"]["template"].clone();
        template["spec"]["containers"][0]["image"] = Value::Null;
        Some(InputSeen {
            template: template.to_string(),
            config: config.to_owned(),
            started_with: self.kubernetes.config_copies().collect(),
        })
    }

    /// Reports to the invariant checker that baoctl has shown a plan.
    pub(crate) fn hear_plan(&mut self) {
        if let Some(input) = self.input_seen() {
            let is_new_run = self.recorded().is_none();
            self.oracle.planned(input, is_new_run);
        }
    }

    /// Applies a commit, or reverts the last one to that part.
    pub(super) fn commit(&mut self, part: Part) {
        let Some(input) = self.input_seen() else {
            return self.missed("the operator writes the template and the configuration");
        };
        let [set, map] = self.chart_keys();
        let (key, patch) = match part {
            Part::Config => {
                let reverted = input.config.strip_suffix(SETTING).map(str::to_owned);
                let text = reverted.unwrap_or_else(|| input.config + SETTING);
                (map, json!({ "data": { FILE: text } }))
            }
            Part::Template => {
                let value = (!input.template.contains(ANNOTATION)).then_some("second");
                let metadata = json!({ "annotations": { ANNOTATION: value } });
                (
                    set,
                    json!({ "spec": { "template": { "metadata": metadata } } }),
                )
            }
        };
        let now = self.now();
        self.kubernetes.edit(&key, patch, "helm", now);
    }
}
