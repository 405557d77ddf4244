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

use super::{
    manifest_text::{self, MOST_VALUES},
    sources::{Source, decoded},
};
use crate::{
    input::Limit,
    k8s::{
        client::errors::clean,
        workload::{quotas::thousandths, statefulsets},
    },
    model::{image, kubernetes::workload::Workload, names::ClusterRef},
};

const ROUTES: [&str; 4] = ["Ingress", "Route", "HTTPRoute", "TLSRoute"];

/// The objects in the input. Not `Debug`, because of the Secrets.
#[derive(Default)]
pub(crate) struct Manifests {
    objects: Vec<Value>,
    size: Size,
    has_document: bool,
    has_object: bool,
}

/// What the kept objects of all inputs contain. Dense text and aliases take far more memory than the
/// size of their file suggests.
#[derive(Default)]
struct Size {
    values: usize,
    bytes: usize,
}

impl Size {
    fn add(&mut self, value: &Value) {
        self.values += 1;
        match value {
            Value::String(text) => self.bytes += text.len(),
            Value::Array(items) => items.iter().for_each(|it| self.add(it)),
            Value::Object(fields) => {
                for (key, field) in fields {
                    self.values += 1;
                    self.bytes += key.len();
                    self.add(field);
                }
            }
            _ => {}
        }
    }

    fn check(&self) -> Result<(), String> {
        let most_bytes = Limit::MANIFESTS.bytes();
        if self.values <= MOST_VALUES && self.bytes <= most_bytes {
            return Ok(());
        }
        Err(format!(
            "the StatefulSets, ConfigMaps and Secrets of all files have more than {MOST_VALUES} \
             values or {} MiB",
            most_bytes >> 20
        ))
    }
}

/// The objects that would replace those of one cluster.
#[derive(Clone)]
pub(crate) struct RenderedObjects {
    pub(in crate::k8s) set: StatefulSet,
    /// The pod template as it was rendered, with the fields that our types lack.
    pub(in crate::k8s) template: Value,
    pub(in crate::k8s) sources: BTreeMap<Source, BTreeMap<String, String>>,
    pub(crate) workload: Workload,
    /// The kind of an object that sends clients to the active Service.
    pub(crate) active_route: Option<&'static str>,
}

impl Manifests {
    /// Adds the objects of one input.
    pub(crate) fn add(&mut self, text: &str) -> Result<(), String> {
        let documents = manifest_text::documents(text)?;
        for mut document in documents.into_iter().filter(|it| !it.is_null()) {
            self.has_document = true;
            let objects = match document.get_mut("items").map(Value::take) {
                Some(Value::Array(items)) => items,
                _ => vec![document],
            };
            // Helm prints the name and digest of a chart that it pulls before the first object.
            self.has_object |= objects.iter().any(|it| it["kind"].is_string());
            let is_used = |it: &Value| {
                ["StatefulSet", "ConfigMap", "Secret"]
                    .iter()
                    .chain(&ROUTES)
                    .any(|kind| it["kind"] == *kind)
            };
            for object in objects.into_iter().filter(is_used) {
                self.size.add(&object);
                self.size.check()?;
                self.objects.push(object);
            }
        }
        Ok(())
    }

    /// Fails unless the inputs had a Kubernetes object.
    pub(crate) const fn check(&self) -> Result<(), &'static str> {
        match (self.has_object, self.has_document) {
            (true, _) => Ok(()),
            (_, true) => Err("it has no Kubernetes object; a values file must be rendered first"),
            _ => Err("it is empty; check that the command that renders it has succeeded"),
        }
    }

    /// Selects the StatefulSet of a cluster, and the ConfigMaps and Secrets of its namespace.
    pub(crate) fn select(&self, cluster: &ClusterRef) -> Result<Rc<RenderedObjects>, String> {
        let namespace_of = |it: &Value| {
            clean(
                it["metadata"]["namespace"]
                    .as_str()
                    .unwrap_or(&cluster.namespace),
            )
        };
        let of_kind = |kind: &'static str| self.objects.iter().filter(move |it| it["kind"] == kind);
        let local = |kind| of_kind(kind).filter(|it| namespace_of(it) == cluster.namespace);
        let mut sets = local("StatefulSet").filter(|it| name_of(it) == cluster.name);
        let (mut set, mut template): (StatefulSet, Value) = match (sets.next(), sets.next()) {
            (Some(set), None) => (typed(set)?, set["spec"]["template"].clone()),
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
        as_applied(&mut template, false);
        let mut sources = BTreeMap::new();
        let spec = serde_json::to_string(&set.spec).unwrap_or_default();
        for object in local("ConfigMap").chain(local("Secret")) {
            let is_used = || spec.contains(&format!("\"{}\"", name_of(object)));
            match source(object) {
                // The order of the files does not show which one will be applied.
                Ok((source, data))
                    if sources.get(&source).is_some_and(|it| *it != data) && is_used() =>
                {
                    let kind = object["kind"].as_str().unwrap_or_default();
                    let name = name_of(object);
                    return Err(format!("it has {kind} {name} twice, with different data"));
                }
                Ok((source, data)) => drop(sources.insert(source, data)),
                // An object that the pods do not use can hold placeholders, as SOPS leaves them.
                Err(why) if is_used() => return Err(why),
                Err(_) => {}
            }
        }
        let active = format!("\"{}-active\"", cluster.name);
        Ok(Rc::new(RenderedObjects {
            active_route: ROUTES
                .into_iter()
                .find(|kind| local(kind).any(|it| it["spec"].to_string().contains(&active))),
            set,
            template,
            sources,
            workload,
        }))
    }
}

impl RenderedObjects {
    /// Adds the parts of the `live` template that applying the manifests would not remove.
    pub(crate) fn merge(&mut self, live: &StatefulSet) {
        super::foreign_fields::keep(live, &mut self.set);
    }

    /// Discards the fields that our types lack, unless an API server of this `major.minor` version can have more.
    /// It would discard them too, because they are misspelled or misplaced.
    pub(crate) fn discard_unknown_fields(&mut self, server_version: &str) {
        /// The version that Cargo.toml selects.
        const MINOR_OF_TYPES: u32 = 37;
        let minor = server_version.split(|it: char| !it.is_ascii_digit()).nth(1);
        if minor
            .and_then(|it| it.parse::<u32>().ok())
            .is_some_and(|it| it <= MINOR_OF_TYPES)
        {
            self.template = Value::Null;
        }
    }

    pub(crate) fn has_init_container(&self) -> bool {
        let pod = self.set.spec.template.spec.as_ref();
        pod.and_then(|it| it.init_containers.as_ref())
            .is_some_and(|it| !it.is_empty())
    }

    /// Whether the manifests change a claim template other than the data's, and nothing else that is immutable.
    pub(crate) fn only_changes_other_claims(&self, live: &StatefulSet) -> bool {
        let (mut next, mut now) = (self.clone(), live.clone());
        for set in [&mut next.set, &mut now] {
            let templates = set.spec.volume_claim_templates.get_or_insert_default();
            templates.retain(|it| it.metadata.name.as_deref() == Some("data"));
        }
        !self.immutable_changes(live).is_empty() && next.immutable_changes(&now).is_empty()
    }

    /// The fields that differ from the `live` StatefulSet, and that Kubernetes does not let Helm change.
    pub(crate) fn immutable_changes(&self, live: &StatefulSet) -> Vec<&'static str> {
        let (now, next) = (&live.spec, &self.set.spec);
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
        .filter_map(|(field, differs)| differs.then_some(field))
        .collect()
    }
}

fn source(object: &Value) -> Result<(Source, BTreeMap<String, String>), String> {
    if object["kind"] == "ConfigMap" {
        let data = typed::<ConfigMap>(object)?.data.unwrap_or_default();
        return Ok((Source::ConfigMap(name_of(object)), data));
    }
    let mut secret: Secret = typed(&without_line_breaks(object.clone()))?;
    let plain = secret.string_data.take().unwrap_or_default();
    let data = decoded(secret).1.into_iter().chain(plain).collect();
    Ok((Source::Secret(name_of(object)), data))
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
                       template:\n    spec:\n      volumes: [{name: v, secret: {secretName: s, \
                       defaultMode: 0440}}]\n      containers: [{name: openbao, image: \
                       'bao:2.7.2', env: null, resources: {limits: {cpu: 0.5}}}]\n";

    fn select(text: &str) -> Result<Rc<RenderedObjects>, String> {
        let mut manifests = Manifests::default();
        manifests.add(text)?;
        manifests.check()?;
        manifests.select(&ClusterRef {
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
    fn each_form_of_rendered_manifests_is_read() {
        let map = "kind: ConfigMap\nmetadata: {name: c}\ndata: {a: b}\n";
        let json = |text| {
            serde_yaml::from_str::<Value>(text)
                .expect("YAML")
                .to_string()
        };
        let set = SET.replace("a: b, a: c", "").replace("0440", "288");
        for text in [
            format!(
                "Release \"prod\" has been upgraded.\nNAME: \
                 prod\nHOOKS:\n---\n{SET}MANIFEST:\n---\n{map}---\n{SET}\nNOTES:\nRun: this: now"
            ),
            format!("{}\n{}", json(map), json(&set)),
            format!("{}{map}---\n{SET}", "kind: Service\n---\n".repeat(1100)),
            format!(
                "{map}---\n{SET}---\nkind: Secret\nmetadata: {{name: unrelated}}\ndata: {{a: \
                 '${{PASSWORD}}'}}"
            ),
        ] {
            let sources = &select(&text)
                .unwrap_or_else(|why| panic!("{why}: {text}"))
                .sources;
            assert_eq!(sources[&Source::ConfigMap("c".to_owned())]["a"], "b");
        }
    }

    #[test]
    fn a_repeated_object_is_refused_only_if_the_pods_use_it_and_its_data_differs() {
        for kind in ["ConfigMap", "Secret"] {
            for (name, second, is_refused) in [
                ("s", "eQ==", true),
                ("s", "eA==", false),
                ("unused", "eQ==", false),
            ] {
                let object = |data| {
                    format!("---\nkind: {kind}\nmetadata: {{name: {name}}}\ndata: {{a: {data}}}\n")
                };
                let error = select(&[SET, &object("eA=="), &object(second)].concat()).err();
                let expected = format!("it has {kind} s twice, with different data");
                assert_eq!(error, is_refused.then_some(expected));
            }
        }
    }

    #[test]
    #[ignore = "long"]
    fn the_objects_that_are_kept_from_all_files_share_one_limit() {
        let dense = "- 1\n".repeat(MOST_VALUES / 2);
        let aliased = format!("- &a {}\n{}", "x".repeat(1 << 18), "- *a\n".repeat(32));
        for data in [dense, aliased] {
            let mut manifests = Manifests::default();
            let mut add = |kind| manifests.add(&format!("kind: {kind}\ndata:\n{data}"));
            assert_eq!((add("ConfigMap"), add("Service")), (Ok(()), Ok(())));
            assert!(add("Secret").is_err_and(|it| it.contains("of all files")));
        }
    }

    #[test]
    fn a_claim_size_is_an_immutable_change_only_if_its_value_differs() {
        let sized = |size| {
            let claim = format!("{{spec: {{resources: {{requests: {{storage: {size}}}}}}}}}");
            select(&format!("{SET}  volumeClaimTemplates: [{claim}]")).expect(size)
        };
        let live = &sized("1Gi").set;
        assert_eq!(sized("1024Mi").immutable_changes(live).pop(), None);
        assert_eq!(
            sized("2Gi").immutable_changes(live).pop(),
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
        assert_eq!(with("labels: {}").immutable_changes(live).pop(), None);
        for metadata in ["labels: {a: b}", "annotations: {a: b}"] {
            let change = with(metadata).immutable_changes(live).pop();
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
            (format!("kind: ConfigMap\n{SET}"), "line 2 repeats `kind`"),
            (format!("a: [{}]", "1,".repeat(500_000)), "400000 values"),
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
