//! Which of the operator's API groups are served, and their discovery documents.

use serde_json::{Value, json};

use super::{Generation, Kubernetes, kind::Kind};

impl Kubernetes {
    /// The generations whose CustomResourceDefinitions are installed.
    fn definitions(&self) -> impl Iterator<Item = Generation> {
        std::iter::once(self.generation).chain(self.other_generation)
    }

    /// The generation that defines a custom kind, if its group is served.
    pub(super) fn defined_by(&self, kind: Kind) -> Option<Generation> {
        self.definitions().find(|it| it.group() == kind.group())
    }

    pub(super) fn serves(&self, kind: Kind) -> bool {
        !kind.custom() || self.defined_by(kind).is_some()
    }

    /// The CustomResourceDefinition with this name.
    pub(super) fn definition(&self, name: &str) -> Option<Value> {
        self.definitions()
            .find(|it| it.profile().cluster.resource() == name)
            .map(Generation::definition)
    }

    /// The discovery or OpenAPI document at a path. Built-in groups are listed by name only.
    pub(super) fn discover(&self, path: &str) -> Option<Value> {
        let parts: Vec<&str> = path.trim_matches('/').splitn(6, '/').collect();
        let generation = |group: &str| self.definitions().find(|it| it.group() == group);
        match parts[..] {
            ["apis"] => Some(self.groups()),
            ["apis", name] => generation(name).map(|it| group(it.profile().cluster)),
            ["apis", name, "v1alpha1"] => generation(name).map(resources),
            ["openapi", "v3", "apis", name, "v1alpha1"] => {
                generation(name).map(Generation::document)
            }
            _ => None,
        }
    }

    fn groups(&self) -> Value {
        let mut kinds: Vec<Kind> = Kind::all()
            .filter(|kind| !kind.group().is_empty() && self.serves(*kind))
            .collect();
        kinds.dedup_by_key(|kind| kind.group());
        let groups: Vec<Value> = kinds.into_iter().map(group).collect();
        json!({ "kind": "APIGroupList", "apiVersion": "v1", "groups": groups })
    }
}

fn group(kind: Kind) -> Value {
    let version = json!({ "groupVersion": kind.api_version(), "version": kind.version() });
    json!({
        "kind": "APIGroup", "apiVersion": "v1", "name": kind.group(),
        "versions": [version], "preferredVersion": version,
    })
}

fn resources(generation: Generation) -> Value {
    let resources: Vec<Value> = Kind::all()
        .filter(|kind| kind.group() == generation.group())
        .map(|kind| {
            json!({
                "name": kind.plural(), "singularName": kind.name().to_lowercase(),
                "kind": kind.name(), "namespaced": true,
                "verbs": ["delete", "get", "list", "patch", "create", "update", "watch"],
            })
        })
        .collect();
    json!({
        "kind": "APIResourceList", "apiVersion": "v1",
        "groupVersion": generation.profile().cluster.api_version(), "resources": resources,
    })
}
