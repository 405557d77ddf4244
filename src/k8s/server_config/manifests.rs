//! Rendered manifests, such as the output of `helm template`, that have not been applied yet.
//!
//! They can hold Secrets, so no error quotes the input.

use std::{collections::BTreeMap, rc::Rc};

use k8s_openapi::api::{
    apps::v1::{StatefulSet, StatefulSetSpec},
    core::v1::{ConfigMap, Secret},
};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::sources::{Source, decoded};
use crate::{
    k8s::{
        client::{errors::clean, yaml_limits},
        workload::{quotas::thousandths, statefulsets},
    },
    model::{image, names::ClusterRef, workload::Workload},
};

/// The objects in the input. Not `Debug`, because of the Secrets.
pub(crate) struct Manifests(Vec<Value>);

/// The objects that would replace those of one cluster.
pub(crate) struct Proposed {
    pub(in crate::k8s) set: StatefulSet,
    pub(in crate::k8s) sources: BTreeMap<Source, BTreeMap<String, String>>,
    pub(crate) workload: Workload,
}

impl Manifests {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let mut options = yaml_limits::options_for(text);
        options.with_snippet = false;
        // Charts can repeat a key, such as a label, and Helm uses the last value.
        options.duplicate_keys = serde_yaml::DuplicateKeyPolicy::LastWins;
        options.legacy_octal_numbers = true;
        let documents: Vec<Value> =
            serde_yaml::from_multiple_with_options(text, options).map_err(|error| {
                match error.location() {
                    _ if yaml_limits::is_exceeded(&error) => {
                        format!("it {}", yaml_limits::EXCEEDED)
                    }
                    Some(at) => format!(
                        "it is not valid YAML at line {}, column {}",
                        at.line(),
                        at.column()
                    ),
                    None => "it is not valid YAML".to_owned(),
                }
            })?;
        let mut objects = Vec::new();
        for mut document in documents.into_iter().filter(|it| !it.is_null()) {
            match document.get_mut("items").map(Value::take) {
                Some(Value::Array(items)) => objects.extend(items),
                _ => objects.push(document),
            }
        }
        if objects.is_empty() {
            return Err(
                "it is empty; check that the command that renders it has succeeded".to_owned(),
            );
        }
        // Helm prints the name and digest of a chart that it pulls before the first object.
        objects.retain(|it| it["kind"].is_string());
        if objects.is_empty() {
            return Err(
                "it has no Kubernetes object; a values file must be rendered first".to_owned(),
            );
        }
        Ok(Self(objects))
    }

    /// Selects the StatefulSet of a cluster, and the ConfigMaps and Secrets of its namespace.
    pub(crate) fn select(&self, cluster: &ClusterRef) -> Result<Rc<Proposed>, String> {
        let namespace_of = |it: &Value| {
            clean(
                it["metadata"]["namespace"]
                    .as_str()
                    .unwrap_or(&cluster.namespace),
            )
        };
        let of_kind = |kind: &'static str| self.0.iter().filter(move |it| it["kind"] == kind);
        let local = |kind| of_kind(kind).filter(|it| namespace_of(it) == cluster.namespace);
        let mut sets = local("StatefulSet").filter(|it| name_of(it) == cluster.name);
        let mut set: StatefulSet = match (sets.next(), sets.next()) {
            (Some(set), None) => typed(set)?,
            (Some(_), Some(_)) => return Err(format!("it has StatefulSet {cluster} twice")),
            (None, _) => {
                let others = of_kind("StatefulSet")
                    .take(3)
                    .map(|it| format!(", only {}/{}", namespace_of(it), name_of(it)));
                return Err(format!(
                    "it has no StatefulSet {cluster}{}",
                    others.collect::<Vec<_>>().concat()
                ));
            }
        };
        (set.metadata.uid, set.metadata.resource_version) =
            (Some(String::new()), Some(String::new()));
        let workload = statefulsets::parse(&set, []).map_err(|it| it.to_string())?;
        if !workload.image.as_deref().is_some_and(image::is_reference) {
            return Err(format!(
                "StatefulSet {cluster} has no container openbao with a valid image"
            ));
        }
        let mut sources = BTreeMap::new();
        for object in local("ConfigMap") {
            sources.insert(
                Source::ConfigMap(name_of(object)),
                typed::<ConfigMap>(object)?.data.unwrap_or_default(),
            );
        }
        for object in local("Secret") {
            let mut secret: Secret = typed(&without_line_breaks(object.clone()))?;
            let plain = secret.string_data.take().unwrap_or_default();
            sources.insert(
                Source::Secret(name_of(object)),
                decoded(secret).1.into_iter().chain(plain).collect(),
            );
        }
        Ok(Rc::new(Proposed {
            set,
            sources,
            workload,
        }))
    }
}

impl Proposed {
    /// A field that differs from the `live` StatefulSet, and that Kubernetes does not let Helm change.
    pub(crate) fn immutable_change(&self, live: &StatefulSet) -> Option<&'static str> {
        let (now, next) = (live.spec.as_ref()?, self.set.spec.as_ref()?);
        let is_parallel =
            |it: &StatefulSetSpec| it.pod_management_policy.as_deref() == Some("Parallel");
        // The API server adds defaults to a claim, and normalizes its size.
        let claims = |it: &StatefulSetSpec| -> Vec<_> {
            it.volume_claim_templates
                .iter()
                .flatten()
                .map(|claim| {
                    let spec = claim.spec.clone().unwrap_or_default();
                    let size = spec
                        .resources
                        .and_then(|it| thousandths(it.requests?.get("storage")?).ok());
                    (
                        claim.metadata.name.clone(),
                        claim.metadata.labels.clone().unwrap_or_default(),
                        claim.metadata.annotations.clone().unwrap_or_default(),
                        spec.selector,
                        size,
                        spec.storage_class_name,
                        spec.access_modes,
                    )
                })
                .collect()
        };
        [
            ("selector", now.selector != next.selector),
            ("serviceName", now.service_name != next.service_name),
            ("podManagementPolicy", is_parallel(now) != is_parallel(next)),
            ("volumeClaimTemplates", claims(now) != claims(next)),
        ]
        .into_iter()
        .find_map(|(field, differs)| differs.then_some(field))
    }
}

/// The API server ignores line breaks in the base64 values of a Secret.
fn without_line_breaks(mut secret: Value) -> Value {
    for (_, value) in secret["data"].as_object_mut().into_iter().flatten() {
        if let Value::String(text) = value {
            text.retain(|it| !matches!(it, '\r' | '\n'));
        }
    }
    secret
}

fn name_of(object: &Value) -> String {
    clean(object["metadata"]["name"].as_str().unwrap_or_default())
}

fn typed<T: DeserializeOwned>(object: &Value) -> Result<T, String> {
    let mut object = object.clone();
    as_applied(&mut object, false);
    serde_path_to_error::deserialize(&object).map_err(|error| {
        let kind = object["kind"].as_str().unwrap_or_default();
        // In a malformed Secret, a value can end up as a key.
        let place = if kind == "Secret" {
            String::new()
        } else {
            format!(" at {}", clean(&error.path().to_string()))
        };
        format!("{kind} {} has an invalid value{place}", name_of(&object))
    })
}

/// Makes the changes of the API server: it drops nulls, and accepts a number as a quantity.
fn as_applied(value: &mut Value, is_quantity: bool) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, it| !it.is_null());
            for (key, field) in fields {
                as_applied(
                    field,
                    is_quantity || matches!(key.as_str(), "resources" | "sizeLimit" | "divisor"),
                );
            }
        }
        Value::Array(items) => {
            for item in items {
                as_applied(item, is_quantity);
            }
        }
        Value::Number(number) if is_quantity => *value = number.to_string().into(),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SET: &str = "kind: StatefulSet\nmetadata: {name: prod, labels: {a: b, a: c}}\nspec:\n  \
                       template:\n    spec:\n      volumes: [{name: v, secret: {defaultMode: \
                       0440}}]\n      containers: [{name: openbao, image: 'bao:2.7.2', env: null, \
                       resources: {limits: {cpu: 0.5}}}]\n";

    fn select(text: &str) -> Result<Rc<Proposed>, String> {
        Manifests::parse(text)?.select(&ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        })
    }

    #[test]
    fn helm_output_is_parsed_despite_extra_text_and_duplicate_keys() {
        let text = format!(
            "Pulled: chart\n---\n# Source: x\n---\n{SET}---\nkind: Secret\nmetadata: {{name: \
             s}}\ndata: {{a: \"eA\\n==\"}}\nstringData: {{b: z}}"
        );
        let proposed = select(&text).expect("manifests");
        assert_eq!(proposed.workload.image.as_deref(), Some("bao:2.7.2"));
        assert_eq!(
            proposed.sources[&Source::Secret("s".to_owned())]
                .values()
                .collect::<Vec<_>>(),
            ["x", "z"]
        );
    }

    #[test]
    fn a_claim_size_is_an_immutable_change_only_if_its_value_differs() {
        let sized = |size| {
            select(&format!(
                    "{SET}  volumeClaimTemplates:\n  - spec:\n      resources:\n        \
                     requests:\n          storage: {size}"
                ))
            .expect(size)
        };
        let live = &sized("1Gi").set;
        assert_eq!(sized("1024Mi").immutable_change(live), None);
        assert_eq!(
            sized("2Gi").immutable_change(live),
            Some("volumeClaimTemplates")
        );
    }

    #[test]
    fn the_labels_and_annotations_of_a_claim_template_are_immutable() {
        let with = |metadata| {
            let claims =
                format!("  volumeClaimTemplates:\n  - metadata: {{name: data, {metadata}}}");
            select(&format!("{SET}{claims}")).expect(metadata)
        };
        let live = &with("").set;
        assert_eq!(with("labels: {}").immutable_change(live), None);
        for metadata in ["labels: {a: b}", "annotations: {a: b}"] {
            let change = with(metadata).immutable_change(live);
            assert_eq!(change, Some("volumeClaimTemplates"), "{metadata}");
        }
    }

    #[test]
    fn bad_input_is_explained_without_quoting_a_secret() {
        let secret = |rest| format!("{SET}---\nkind: Secret\nmetadata: {{name: s}}\n{rest}");
        for (text, cause) in [
            ("---\n".to_owned(), "empty"),
            ("server: {token: hunter2}".to_owned(), "values file"),
            (SET.replace("prod", "bao"), "only vault/bao"),
            (format!("{SET}---\n{SET}"), "twice"),
            (SET.replace("openbao", "other"), "no container"),
            (SET.replace("null", "hunter2"), "containers[0].env"),
            (secret("data: {hunter2: hunter2!}"), "Secret s"),
            (secret("data: \"hunter2"), "line"),
            (secret("data: *hunter2"), "line"),
        ] {
            let error = select(&text).err().expect(cause);
            assert!(
                error.contains(cause) && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
