//! What operators from 0.6 derive from the OpenBaoCluster when they render a workload.

use serde_json::{Value, json};

use super::partition::voters::TEMPLATE;
use crate::{
    model::version::Version,
    sim::{
        kubernetes::pinned,
        manifests::{STORAGE_CLASS, base_config, rendered, rendered_config},
        scenario::Shape,
        strategy::sha256,
    },
};

pub(super) const CLUSTER_GENERATION: &str = "openbao.org/cluster-generation";
pub(super) const CONFIG_HASH: &str = "openbao.org/config-hash";

/// The default of `spec.probes.startup.failureThreshold`.
pub(super) const STARTUP_FAILURES: u64 = 60;

/// The period of the startup probe, in seconds.
pub(super) const STARTUP_PERIOD: u64 = 5;

const LISTENER: &str = "listener \"tcp\" {\n";
const AUTO_RELOAD: &str = "  tls_auto_reload = true\n  tls_auto_reload_interval = \"10s\"\n";

/// Adds the settings of operators from 0.6 to a ConfigMap, or to a StatefulSet whose image is
/// already set.
pub(in crate::sim) fn complete(shape: &Shape, resource: &Value, object: &mut Value) {
    if !shape.profile().renders_0_6 {
        return;
    }
    if object["kind"] == "StatefulSet" {
        stateful_set(shape, resource, object);
    } else if let Some(text) = object["data"]["config.hcl"].as_str() {
        object["data"]["config.hcl"] = json!(config(&resource["spec"], text));
    }
}

/// The image that the spec asks for.
pub(super) fn requested_image(shape: &Shape, spec: &Value) -> String {
    let version = spec["version"].as_str().unwrap_or_default();
    let image = spec["image"].as_str();
    image.map_or_else(|| format!("{}:{version}", shape.repository), str::to_owned)
}

/// Whether the image passes verification, if the operator verifies it. Simulated images have the
/// official signature, so they fail with a custom key.
pub(super) fn verification(spec: &Value) -> Option<bool> {
    let settings = &spec["imageVerification"];
    (settings["enabled"] == true).then(|| settings["publicKey"].is_null())
}

pub(super) fn startup_failures(spec: &Value) -> u64 {
    let threshold = spec["probes"]["startup"]["failureThreshold"].as_u64();
    threshold.filter(|it| *it > 0).unwrap_or(STARTUP_FAILURES)
}

/// From 2.7, OpenBao reloads mounted certificates itself, which changes the configuration.
fn config(spec: &Value, text: &str) -> String {
    let version = spec["version"].as_str().unwrap_or_default();
    let version = version.parse::<Version>();
    let reloads = version.is_ok_and(|version| version >= Version::new(2, 7, 0))
        && spec["tls"]["enabled"] == true
        && spec["tls"]["mode"] != "ACME"
        && spec["configuration"]["listener"]["tlsDisable"] != true;
    let Some((before, rest)) = text.split_once(LISTENER).filter(|_| reloads) else {
        return text.to_owned();
    };
    let (settings, after) = rest.split_at(rest.find('}').unwrap_or_default());
    let aligned: Vec<String> = (settings.lines().chain(AUTO_RELOAD.lines()))
        .filter_map(|line| line.split_once(" = "))
        .map(|(name, value)| format!("{:26} = {value}\n", name.trim_end()))
        .collect();
    format!("{before}{LISTENER}{}{after}", aligned.concat())
}

/// The ConfigMap and the StatefulSet of a blue/green cluster's read replicas, which join the voters
/// of this revision (`docs/facts/operator.md` P62).
pub(in crate::sim) fn render_replicas(
    shape: &Shape,
    resource: &Value,
    revision: &str,
    image: &str,
) -> [Value; 2] {
    let selector = format!("openbao.org/cluster={}", shape.name);
    let voters =
        format!("{selector},openbao.org/revision={revision},openbao.org/workload-pool=voter");
    let mut file = rendered_config(shape, &format!("{}-config-read", shape.name));
    file["data"]["config.hcl"] = json!(base_config(shape).replace(&selector, &voters));
    complete(shape, resource, &mut file);
    let mut set = rendered(shape, true);
    set["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
    complete(shape, resource, &mut set);
    let hash = sha256(file["data"]["config.hcl"].as_str().unwrap_or_default());
    set["spec"]["template"]["metadata"]["annotations"][CONFIG_HASH] = json!(hash);
    [file, set]
}

fn stateful_set(shape: &Shape, resource: &Value, set: &mut Value) {
    let spec = &resource["spec"];
    let template = &mut set["spec"]["template"];
    let hash = sha256(&config(spec, &base_config(shape)));
    template["metadata"]["annotations"][CONFIG_HASH] = json!(hash);
    if verification(spec) == Some(true) {
        pin_images(&mut template["spec"]);
    }
    let server = &mut template["spec"]["containers"][0];
    server["startupProbe"] = json!({
        "tcpSocket": { "port": 8200 },
        "initialDelaySeconds": 10,
        "periodSeconds": STARTUP_PERIOD,
        "failureThreshold": startup_failures(spec),
    });
    let image = server["image"].clone();
    let hash = sha256(&template.to_string());
    let metadata = &mut set["metadata"];
    // The template guard covers only the voters of a rolling cluster with more than one voter.
    if shape.profile().guards_voters && metadata["name"] == *shape.name && shape.replicas > 1 {
        metadata["annotations"][TEMPLATE] = json!(hash);
    }
    let generation = resource["metadata"]["generation"].as_i64().unwrap_or(0);
    metadata["annotations"][CLUSTER_GENERATION] = json!(generation.to_string());
    metadata["annotations"]["openbao.org/resolved-main-image"] = image;
    if spec["profile"] == "Hardened" {
        metadata["labels"]["openbao.org/digest-enforcement"] = json!("required");
    }
    set["spec"]["volumeClaimTemplates"][0]["spec"]["storageClassName"] = json!(STORAGE_CLASS);
    if shape.profile().deletes_voters && set["metadata"]["name"] == *shape.name {
        super::on_delete::mark_voters(shape, spec, set);
    }
    // A scenario can override the claim retention policy.
    if shape.retention.retains() {
        set["spec"]["persistentVolumeClaimRetentionPolicy"] =
            json!({ "whenScaled": "Delete", "whenDeleted": "Retain" });
    }
}

/// Adds digests to a pod's images. The tag is kept, because a simulated server reads its version
/// from it.
fn pin_images(pod: &mut Value) {
    for list in ["containers", "initContainers"] {
        let containers = pod.get_mut(list).and_then(Value::as_array_mut);
        for container in containers.into_iter().flatten() {
            container["image"] = json!(pinned(container["image"].as_str().unwrap_or_default()));
        }
    }
}
