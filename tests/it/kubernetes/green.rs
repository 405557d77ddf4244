//! Compares the green StatefulSet that baoctl derives from blue with one recorded from the
//! operator.

use baoctl::model::blue_green::{
    green::{Green, GreenError, config, has_self_init, statefulset},
    revision::Revision,
};
use serde_json::{Value, json};

use crate::kubernetes::wire::{one, recorded};

const IMAGE: &str = "docker.io/openbao/openbao:2.7.2";

fn revisions() -> (Revision, Revision) {
    let blue = Revision::of("2.6.2", "docker.io/openbao/openbao:2.6.2", 3);
    (blue, Revision::of("2.7.2", IMAGE, 3))
}

fn blue_config(blue: &Revision) -> String {
    let name = blue.config_map("prod");
    let maps = recorded("bg-at-rest-2.6.2/configmaps");
    let map = maps.iter().find(|map| map["metadata"]["name"] == name);
    let text = &map.expect("blue's ConfigMap")["data"]["config.hcl"];
    text.as_str().expect("a text").to_owned()
}

fn made(change: impl FnOnce(&mut Value)) -> Result<Value, GreenError> {
    let (blue, revision) = revisions();
    let mut set = one("bg-at-rest-2.6.2/statefulsets");
    change(&mut set);
    let config = config(&blue_config(&blue), "prod", &blue)?;
    let green = Green {
        cluster: "prod",
        blue: &blue,
        revision: &revision,
        image: IMAGE,
        replicas: 3,
        config: &config,
    };
    statefulset(&set, &green)
}

/// Removes the list items that contain `text`.
fn without(list: &mut Value, text: &str) {
    let list = list.as_array_mut().expect("a list");
    list.retain(|item| !item.to_string().contains(text));
}

/// The recorded StatefulSet contains a hash of the operator's configuration, so this also proves
/// that baoctl generates a byte-identical configuration.
#[test]
fn the_generated_green_statefulset_matches_the_one_from_the_operator() {
    let mut green = made(|_| {}).expect("green");
    let mut recorded = one("bg-after-2.7.2/statefulsets");
    assert_eq!(green["metadata"]["name"], recorded["metadata"]["name"]);
    assert_eq!(green["metadata"]["labels"], recorded["metadata"]["labels"]);
    // The operator omits self-initialization from green and cannot add it later. baoctl keeps it.
    assert!(has_self_init(&green, "prod") && !has_self_init(&recorded, "prod"));
    let pod = &mut green["spec"]["template"]["spec"];
    without(&mut pod["volumes"], "config-init");
    without(&mut pod["initContainers"][0]["volumeMounts"], "config-init");
    without(&mut pod["initContainers"][0]["args"], "self-init");
    without(&mut pod["initContainers"][0]["args"], "config-init");
    let volume = &mut recorded["spec"]["volumeClaimTemplates"][0];
    volume.as_object_mut().expect("a volume").remove("status");
    assert_eq!(green["spec"], recorded["spec"]);
}

#[test]
fn the_green_statefulset_omits_fields_set_by_the_api_server() {
    let green = made(|set| {
        set["spec"]["template"]["metadata"]["creationTimestamp"] = Value::Null;
        set["metadata"]["annotations"] = json!({
            "openbao.org/cluster-generation": "4", "openbao.org/maintenance": "true",
            "baoctl.openbao.org/maintenance": "true", "kubectl.kubernetes.io/restartedAt": "x",
        });
    })
    .expect("green");
    let keys = |value: &Value| -> Vec<String> {
        let map = value.as_object().expect("an object");
        map.keys().cloned().collect()
    };
    assert_eq!(keys(&green), ["apiVersion", "kind", "metadata", "spec"]);
    assert_eq!(
        keys(&green["metadata"]),
        [
            "annotations",
            "labels",
            "name",
            "namespace",
            "ownerReferences"
        ]
    );
    let kept = json!({ "openbao.org/cluster-generation": "4" });
    assert_eq!(green["metadata"]["annotations"], kept);
    let template = &green["spec"]["template"]["metadata"];
    assert_eq!(keys(template), ["annotations", "labels"]);
    assert!(
        green["spec"]["volumeClaimTemplates"][0]
            .get("status")
            .is_none()
    );
}

#[test]
fn green_is_not_generated_from_an_unrecognized_blue_statefulset() {
    let cases: [fn(&mut Value); 4] = [
        |set| set["spec"]["selector"]["matchLabels"]["openbao.org/revision"] = json!("b"),
        |set| set["spec"]["template"]["spec"]["containers"][0]["name"] = json!("bao"),
        |set| set["spec"]["template"]["spec"]["volumes"][0]["configMap"]["name"] = json!("c"),
        |set| set["spec"]["template"]["metadata"]["annotations"] = json!({}),
    ];
    for case in cases {
        assert!(matches!(made(case), Err(GreenError::Set(_))));
    }
}
