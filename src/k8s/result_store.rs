//! Keeps what unattended commands have found in annotations of the Lease `baoctl-<cluster>.result`.

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{ConfigMap, Pod},
};
use kube::{ResourceExt as _, api::ListParams, core::Selector};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;

use super::adapter::Kube;
use crate::{
    model::{run::last_result::Objects, text::sanitize::sanitize_json},
    ports::{Clock, PortError},
};

const SUFFIX: &str = "result";
const LONGEST_TEXT: usize = 2000;

impl<C: Clock + 'static> Kube<C> {
    /// An annotation that cannot be parsed counts as missing, so the next command replaces it.
    pub(crate) async fn stored_result<T: DeserializeOwned>(
        &self,
        annotation: &str,
    ) -> Result<Option<T>, PortError> {
        let annotations = self.side_annotations(SUFFIX).await?;
        Ok(annotations.get(annotation).and_then(|it| parsed(it)))
    }

    /// Returns `None` if the cluster has no StatefulSet and ConfigMap of its own name, or they cannot be read.
    pub(crate) async fn objects_of_result(&self) -> Option<Objects> {
        let name = &self.reference.name;
        let set = self.api::<StatefulSet>().get(name).await.ok()?;
        let config = self.api::<ConfigMap>().get(&format!("{name}-config")).await;
        let selector = Selector::try_from(set.spec.selector).ok()?;
        let own = ListParams::default().labels_from(&selector);
        let pods = self.api::<Pod>().list(&own).await.ok()?;
        let lock = self.stored_lease().await.ok()?.unwrap_or_default();
        Some(Objects {
            lock_annotations: lock.annotations().keys().cloned().collect(),
            generation: set.metadata.generation?,
            config_version: config.ok()?.resource_version()?,
            pod_uids: pods.into_iter().filter_map(|it| it.metadata.uid).collect(),
        })
    }

    /// Writes nothing if `is_current` accepts the stored value.
    pub(crate) async fn store_result<T: Serialize + DeserializeOwned>(
        &self,
        annotation: &str,
        value: &T,
        is_current: impl FnOnce(&T) -> bool,
    ) -> Result<(), PortError> {
        self.edit_side_annotations(SUFFIX, |annotations| {
            let earlier = annotations.get(annotation).and_then(|it| parsed(it));
            if !earlier.as_ref().is_some_and(is_current) {
                annotations.insert(annotation.to_owned(), json!(value).to_string());
            }
        })
        .await
    }
}

fn parsed<T: DeserializeOwned>(text: &str) -> Option<T> {
    let mut value = serde_json::from_str(text).ok()?;
    sanitize_json(&mut value, LONGEST_TEXT);
    serde_json::from_value(value).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{exit_code::ExitCode, run::last_result::StoredResult};

    #[test]
    fn a_stored_result_is_read_without_control_characters_and_unknown_fields() {
        let text = r#"{"since":"2027-01-04T03:00:00Z","exitCode":3,"reason":"a\u001b[2Jb","later":1,
            "nextSteps":[{"description":"To fix it","command":{"program":"baoctl","args":["x\ny"]}}]}"#;
        let result = parsed::<StoredResult>(text).expect("a result").result;
        assert_eq!(result.exit_code, ExitCode::PreflightFailed);
        assert_eq!(result.reason.as_deref(), Some("a\u{fffd}[2Jb"));
        let step = result.next_steps[0].to_string();
        assert_eq!(step, "To fix it: baoctl 'x\u{fffd}y'");
        for text in ["", "[]", r#"{"since":"now","exitCode":3}"#] {
            assert_eq!(parsed::<StoredResult>(text), None);
        }
    }
}
