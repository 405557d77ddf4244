//! Finds the changes to an OpenBaoCluster's spec that the operator has not applied.

use std::collections::BTreeMap;

use kube::{ResourceExt as _, core::DynamicObject};
use serde_json::{Value, json};

use crate::{
    k8s::{adapter::Kube, client::errors::clean, names::APPLIED_SPEC},
    model::config::{
        audit_device::AuditDevice,
        pending_spec::PendingSpec,
        server_config::{Server, ServerConfig},
        setting::{Digest, SealSetting},
    },
    ports::Clock,
};

/// The fields that a run applies or checks itself.
const OF_THE_RUN: [&str; 7] = [
    "breakGlassAck",
    "image",
    "maintenance",
    "paused",
    "replicas",
    "upgrade",
    "version",
];

fn digests(object: &DynamicObject) -> BTreeMap<String, String> {
    let fields = members(&object.data["spec"]).filter(|it| !OF_THE_RUN.contains(&it.0.as_str()));
    fields
        .map(|(name, value)| {
            (
                name.clone(),
                hex::encode(&Digest::of(&value.to_string()).0[..3]),
            )
        })
        .collect()
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn is_paused(object: &DynamicObject) -> bool {
    object.data["spec"]["paused"] == true
}

/// The annotation's value for a write that pauses the operator, unless it is already paused.
pub(super) fn on_pause(object: &DynamicObject) -> Option<String> {
    (!is_paused(object)).then(|| json!(digests(object)).to_string())
}

impl<C: Clock + 'static> Kube<C> {
    /// Compares the OpenBaoCluster, as it was last read, with the configuration of these servers.
    pub(crate) fn pending_spec(&self, servers: &[Server]) -> PendingSpec {
        let config = servers
            .first()
            .map(|it| &it.next)
            .filter(|it| !it.is_partial());
        self.last_object().map_or_default(|it| of(&it, config))
    }

    /// The fields that had changed when this process last saw the operator paused.
    pub(crate) fn spec_changed_in_pause(&self) -> PendingSpec {
        self.last_paused
            .borrow()
            .as_ref()
            .map_or_default(|it| of(it, None))
    }
}

fn of(object: &DynamicObject, config: Option<&ServerConfig>) -> PendingSpec {
    let mut pending = PendingSpec::default();
    let stored = if is_paused(object) {
        object.annotations().get(APPLIED_SPEC)
    } else {
        None
    };
    if let Some(applied) =
        stored.and_then(|it| serde_json::from_str::<BTreeMap<String, String>>(it).ok())
    {
        let now = digests(object);
        let changed = applied
            .keys()
            .chain(now.keys())
            .filter(|it| applied.get(*it) != now.get(*it));
        pending
            .fields
            .extend(changed.map(|it| clean(&format!("spec.{it}"))));
    } else {
        let conditions = object.data["status"]["conditions"]
            .as_array()
            .into_iter()
            .flatten();
        let observed = conditions
            .filter_map(|it| it["observedGeneration"].as_i64())
            .max();
        pending.is_partial =
            is_paused(object) || observed.is_some() && observed < object.metadata.generation;
    }
    if let Some(config) = config {
        let spec = &object.data["spec"];
        compare_audit(&spec["audit"], config, &mut pending);
        pending.changes_seal = changes_seal(&spec["unseal"], config);
        pending
            .fields
            .extend(pending.changes_seal.then(|| "spec.unseal".to_owned()));
    }
    pending
}

/// Whether a field such as `kmsKeyID` is rendered as this setting, such as `kms_key_id`.
fn is_rendered_as(field: &str, setting: &str) -> bool {
    field
        .replace('_', "")
        .eq_ignore_ascii_case(&setting.trim_start_matches("option ").replace('_', ""))
}

fn compare_audit(devices: &Value, config: &ServerConfig, pending: &mut PendingSpec) {
    for wanted in devices.as_array().into_iter().flatten() {
        let path = AuditDevice::named(&clean(wanted["path"].as_str().unwrap_or_default()), "").path;
        let has_typed_options = members(wanted).any(|it| it.0.ends_with("Options"));
        let options = members(wanted)
            .filter(|it| it.0 != "options" || !has_typed_options)
            .flat_map(|it| members(it.1));
        let fields: Vec<_> = members(wanted)
            .filter(|it| it.0 != "path")
            .chain(options)
            .collect();
        let differs = |(setting, value): (&String, &Digest)| {
            fields.iter().any(|(field, it)| {
                is_rendered_as(field, setting)
                    && it.as_str().is_some_and(|it| Digest::of(it) != *value)
            })
        };
        match config.audit.iter().find(|it| it.path == path) {
            None => pending.new_devices.push(path),
            Some(device) if device.settings.iter().flatten().any(differs) => {
                pending.changed_devices.push(path);
            }
            Some(_) => continue,
        }
        pending.fields.insert("spec.audit".to_owned());
    }
}

fn changes_seal(unseal: &Value, config: &ServerConfig) -> bool {
    let Some((wanted, kind)) = unseal["type"].as_str().zip(config.seal.as_deref()) else {
        return false;
    };
    let is_own = |block: &str| {
        block.eq_ignore_ascii_case(kind) || (block, kind) == ("gcpCloudKMS", "gcpckms")
    };
    let mut fields = members(unseal)
        .filter(|it| is_own(it.0))
        .flat_map(|it| members(it.1));
    // A plugin's seal is named after the plugin.
    wanted != kind
        && config
            .plugin_settings
            .stanzas
            .iter()
            .all(|it| it.plugin.name != kind)
        || fields.any(|(field, value)| {
            let value = value.as_str().unwrap_or_default().trim_matches('/');
            config.seal_settings.iter().any(|(setting, it)| {
                is_rendered_as(field, setting)
                    && !value.is_empty()
                    && matches!(it, SealSetting::Name(name) if *name != clean(value))
            })
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(spec: &Value) -> DynamicObject {
        serde_json::from_value(json!({ "metadata": {}, "spec": spec })).expect("an object")
    }

    #[test]
    fn only_fields_that_the_run_does_not_apply_are_pending() {
        let before = cluster(&json!({ "version": "2.6.2", "telemetry": {}, "tls": {} }));
        let mut after =
            cluster(&json!({ "version": "2.7.2", "paused": true, "plugins": [], "tls": {} }));
        assert!(of(&after, None).is_partial && on_pause(&after).is_none());
        after
            .annotations_mut()
            .extend(on_pause(&before).map(|it| (APPLIED_SPEC.to_owned(), it)));
        assert_eq!(
            Vec::from_iter(of(&after, None).fields),
            ["spec.plugins", "spec.telemetry"]
        );
    }

    #[test]
    fn audit_devices_and_the_seal_are_compared_with_the_configuration() {
        let options = [("file_path".to_owned(), "stdout".to_owned())].into();
        let config = ServerConfig {
            audit: vec![AuditDevice::named("log", "file").with_settings("", false, &options)],
            seal: Some("transit".to_owned()),
            seal_settings: [("key_name", SealSetting::Name("one".to_owned()))].into(),
            ..ServerConfig::default()
        };
        let pending = |path, file, key| {
            let audit =
                json!([{ "type": "file", "path": path, "fileOptions": { "filePath": file } }]);
            let unseal = json!({ "type": "transit", "transit": { "keyName": key } });
            of(
                &cluster(&json!({ "audit": audit, "unseal": unseal })),
                Some(&config),
            )
        };
        assert_eq!(pending("log", "stdout", "one"), PendingSpec::default());
        assert_eq!(pending("other", "stdout", "one").new_devices, ["other/"]);
        assert_eq!(pending("log", "/audit", "one").changed_devices, ["log/"]);
        assert!(pending("log", "stdout", "two").changes_seal);
    }
}
