//! The parts of a live pod template that other tools have added, such as Reloader's variable. Helm
//! keeps them, although its manifests lack them.

use k8s_openapi::{
    api::apps::v1::StatefulSet, apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry,
};
use kube::ResourceExt as _;
use serde_json::{Value, json};

const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";

/// Whether this manager applies the manifests, and so removes what they no longer have. A tool that has
/// adopted the release owns only the fields that it has changed.
fn deploys(entry: &ManagedFieldsEntry) -> bool {
    let name = entry.manager.as_deref().unwrap_or_default();
    ["helm", "argocd", "apply"]
        .iter()
        .any(|it| name.contains(it))
        || (entry.fields_v1.as_ref()).is_some_and(|it| it.0["f:spec"].get("f:selector").is_some())
}

/// Whether only other managers own the field at this path below the template.
fn is_foreign(live: &StatefulSet, path: &[&str]) -> bool {
    let owns = |fields: &Value| {
        let template = &fields["f:spec"]["f:template"];
        path.iter()
            .try_fold(template, |it, key| it.get(key))
            .is_some()
    };
    let entries = live.managed_fields().iter();
    let mut owners = entries
        .filter(|it| it.fields_v1.as_ref().is_some_and(|it| owns(&it.0)))
        .peekable();
    owners.peek().is_some() && !owners.any(deploys)
}

/// Adds the foreign labels, annotations and variables of `live` to `proposed`.
pub(super) fn keep(live: &StatefulSet, proposed: &mut StatefulSet) {
    let now = &live.spec.template;
    let next = &mut proposed.spec.template;
    if let (Some(now), Some(next)) = (&now.metadata, &mut next.metadata) {
        for (field, now, next) in [
            ("f:labels", &now.labels, &mut next.labels),
            ("f:annotations", &now.annotations, &mut next.annotations),
        ] {
            for (key, value) in now.iter().flatten() {
                if key == RESTARTED_AT
                    || is_foreign(live, &["f:metadata", field, &format!("f:{key}")])
                {
                    next.get_or_insert_default()
                        .entry(key.clone())
                        .or_insert_with(|| value.clone());
                }
            }
        }
    }
    let key = |name: &str| format!("k:{}", json!({ "name": name }));
    for container in next.spec.iter_mut().flat_map(|it| &mut it.containers) {
        let containers = now.spec.iter().flat_map(|it| &it.containers);
        let same = containers.filter(|it| it.name == container.name);
        for variable in same.flat_map(|it| it.env.iter().flatten()) {
            let path = [
                "f:spec",
                "f:containers",
                &key(&container.name),
                "f:env",
                &key(&variable.name),
            ];
            if is_foreign(live, &path)
                && container
                    .env
                    .iter()
                    .flatten()
                    .all(|it| it.name != variable.name)
            {
                container.env.get_or_insert_default().push(variable.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_another_tool_has_added_is_kept() {
        let set = |names: &[&str]| -> StatefulSet {
            let entries = names.iter().map(|it| json!({ "manager": it, "fieldsV1": { "f:spec": { "f:template": {
                "f:metadata": { "f:annotations": { format!("f:{it}"): {} } },
                "f:spec": { "f:containers": { r#"k:{"name":"openbao"}"#: { "f:env": { format!(r#"k:{{"name":"{it}"}}"#): {} } } } },
            } } } }));
            let annotations: Value = names.iter().map(|it| (*it, "1")).collect();
            let env: Value = names.iter().map(|it| json!({ "name": it })).collect();
            let set = json!({ "metadata": { "managedFields": entries.collect::<Value>() }, "spec": { "selector": {}, "template": {
                "metadata": { "annotations": annotations }, "spec": { "containers": [{ "name": "openbao", "env": env }] },
            } } });
            serde_json::from_value(set).expect("a StatefulSet")
        };
        let mut proposed = set(&[]);
        keep(
            &set(&["helm-controller", "argocd-controller", "Reloader"]),
            &mut proposed,
        );
        assert_eq!(proposed.spec, set(&["Reloader"]).spec);
    }
}
