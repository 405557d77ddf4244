//! Pod templates as the API server stores them. A later Kubernetes release has fields that our types lack, and
//! every comparison and copy must keep those.

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Pod, PodTemplateSpec},
};
use kube::ResourceExt as _;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::{if_permitted, revision};
use crate::{
    k8s::{
        adapter::Kube,
        client::wire,
        names::{is_name, statefulset_path},
    },
    ports::{Clock, PortError},
};

pub(in crate::k8s) fn typed(stored: &Value) -> PodTemplateSpec {
    PodTemplateSpec::deserialize(stored).unwrap_or_default()
}

/// Returns `template` with the unknown fields of the `stored` one from which it was derived.
pub(in crate::k8s) fn whole(template: &PodTemplateSpec, stored: &Value) -> Value {
    let mut whole = json!(template);
    copy_unknown(stored, &json!(typed(stored)), &mut whole);
    whole
}

/// `known` is what remains of `stored` in our types.
fn copy_unknown(stored: &Value, known: &Value, target: &mut Value) {
    match (stored, target) {
        (Value::Object(stored), Value::Object(target)) => {
            // A ControllerRevision has the directive of a patch.
            for (name, value) in stored
                .iter()
                .filter(|it| !it.1.is_null() && it.0 != "$patch")
            {
                match (known.get(name), target.get_mut(name)) {
                    (Some(known), Some(field)) => copy_unknown(value, known, field),
                    (None, None) => drop(target.insert(name.clone(), value.clone())),
                    _ => {}
                }
            }
        }
        (Value::Array(stored), Value::Array(target)) => {
            for (index, (value, item)) in stored.iter().zip(target).enumerate() {
                copy_unknown(value, &known[index], item);
            }
        }
        _ => {}
    }
}

/// The name of the template's revision, once the controller has assigned it.
fn observed_revision(set: &StatefulSet) -> Option<&str> {
    let status = set.status.as_ref()?;
    let is_observed = status.observed_generation == set.metadata.generation;
    status.update_revision.as_deref().filter(|_| is_observed)
}

impl<C: Clock + 'static> Kube<C> {
    /// The template of `live`.
    pub(in crate::k8s) async fn stored_template(
        &self,
        live: &StatefulSet,
    ) -> Result<Value, PortError> {
        let revision = observed_revision(live);
        if let Some(known) = revision.and_then(|it| self.revisions.borrow().get(it)?.clone()) {
            return Ok(known);
        }
        let name = live.name_any();
        let what = format!("statefulset {name}");
        let path = statefulset_path(&self.reference.namespace, &name);
        let set = wire::get::<Value>(&self.own, &what, &path).await?;
        let set =
            set.filter(|it| it["metadata"]["generation"].as_i64() == live.metadata.generation);
        let template = set.ok_or(PortError::Conflict { what })?["spec"]["template"].take();
        let entry = revision.map(|it| (it.to_owned(), Some(template.clone())));
        self.revisions.borrow_mut().extend(entry);
        Ok(template)
    }

    /// The template from which a pod was created, if that can be read.
    pub(super) async fn template_of(
        &self,
        live: &StatefulSet,
        pod: &Pod,
    ) -> Result<Option<Value>, PortError> {
        let name = revision(pod);
        if observed_revision(live) == Some(name) {
            return self.stored_template(live).await.map(Some);
        }
        if let Some(known) = self.revisions.borrow().get(name) {
            return Ok(known.clone());
        }
        let mut found = None;
        if is_name(name) {
            let read = if_permitted(self.read_revision(name).await)?.flatten();
            found = read.and_then(|it| it.data.0.pointer("/spec/template").cloned());
        }
        self.revisions
            .borrow_mut()
            .insert(name.to_owned(), found.clone());
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edited_template_keeps_the_fields_that_our_types_lack() {
        let stored = |image: &str| {
            let variable = json!({ "name": "A", "valueFrom": { "laterRef": { "key": "a" } } });
            json!({ "spec": { "later": true, "containers": [{ "name": "openbao", "image": image, "env": [variable] }] } })
        };
        let mut revision = stored("old");
        revision["$patch"] = json!("replace");
        assert_ne!(json!(typed(&revision)), stored("old"));
        assert_eq!(whole(&typed(&stored("new")), &revision), stored("new"));
    }
}
