//! Derives how self-initialization binds the operator's OpenBao roles to one OpenBaoCluster
//! (`docs/facts/operator.md` P8).

use kube::{ResourceExt as _, core::DynamicObject};

use super::profile::MIGRATED_FROM;
use crate::{
    k8s::client::{
        errors::clean,
        fields::{at, flag, text},
    },
    model::operator::{profile::OperatorProfile, spec::RoleBinding},
};

pub(super) fn of(object: &DynamicObject, profile: OperatorProfile) -> Vec<RoleBinding> {
    let spec = &object.data["spec"];
    if flag(spec, "/selfInit/oidc/enabled") != Some(true) {
        return Vec::new();
    }
    let identity = (object.annotations().get(MIGRATED_FROM)).or(object.metadata.uid.as_ref());
    let is_targeted = text(spec, "/controllerJWTMode").as_deref() == Some("Target");
    let controller = identity.filter(|_| is_targeted).map(|it| RoleBinding {
        role: "openbao-operator".to_owned(),
        setting: format!("bound_audiences=urn:openbao:controller:{}", clean(it)),
    });
    let prefix = format!(
        "{}:{}",
        object.namespace().unwrap_or_default(),
        object.name_any()
    );
    let jobs = ["upgrade", "restore", "backup"].into_iter();
    let jobs = jobs.filter(|it| *it != "backup" || at(spec, "/backup").is_some());
    let jobs = jobs.map(|job| RoleBinding {
        role: text(spec, &format!("/{job}/jwtAuthRole")).unwrap_or_else(|| {
            if job == "upgrade" {
                profile.default_role().to_owned()
            } else {
                format!("openbao-operator-{job}")
            }
        }),
        setting: format!("bound_subject=system:serviceaccount:{prefix}-{job}-serviceaccount"),
    });
    controller.into_iter().chain(jobs).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn settings(annotations: &Value, spec: &Value) -> Vec<String> {
        let metadata =
            json!({ "name": "new", "namespace": "v", "uid": "1", "annotations": annotations });
        let object = serde_json::from_value(json!({ "metadata": metadata, "spec": spec }));
        let bindings = of(&object.expect("an object"), OperatorProfile::default()).into_iter();
        bindings
            .map(|it| format!("{} {}", it.role, it.setting))
            .collect()
    }

    #[test]
    fn each_role_of_the_spec_names_this_resource() {
        let none = json!({});
        assert!(settings(&none, &none).is_empty());
        let spec = json!({ "selfInit": { "oidc": { "enabled": true } },
            "controllerJWTMode": "Target", "backup": { "jwtAuthRole": "nightly" } });
        let account = "bound_subject=system:serviceaccount:v:new";
        assert_eq!(
            settings(&none, &spec),
            [
                "openbao-operator bound_audiences=urn:openbao:controller:1".to_owned(),
                format!("openbao-operator-upgrade {account}-upgrade-serviceaccount"),
                format!("openbao-operator-restore {account}-restore-serviceaccount"),
                format!("nightly {account}-backup-serviceaccount"),
            ]
        );
        assert!(settings(&json!({ MIGRATED_FROM: "0" }), &spec)[0].ends_with("controller:0"));
    }
}
