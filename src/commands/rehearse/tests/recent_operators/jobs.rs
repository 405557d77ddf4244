//! The Jobs that baoctl runs in the operator's place: the pre-promotion hook and the step-down.

use std::{cell::RefCell, rc::Rc};

use serde_json::{Value, json};

use super::{Cluster, DONE, cluster, on_a_thread};
use crate::sim::kubernetes::Kind;

const BLUE_GREEN: &str = "baoctl upgrade bluegreen prod -n vault --to 2.6.2 --as-operator";
const ROLLING: &str =
    "baoctl upgrade rolling prod -n vault --to 2.6.2 --as-operator --step-down-via job";
const HOOKED: &str = "strategy: blueGreen, prePromotionHook: true";

fn with_spec(shape: &str, spec: &Value) -> Cluster {
    let cluster = cluster("0.7", ("2.6.1", "2.6.2"), shape);
    cluster.edit_spec(spec);
    cluster
}

/// Runs the command to its end, and returns the pod template of its Job.
#[track_caller]
fn capture_job_template(cluster: &mut Cluster, line: &str) -> Value {
    let template = Rc::new(RefCell::new(Value::Null));
    let seen = Rc::clone(&template);
    cluster.meanwhile = Some(Box::new(move |world| {
        let job = world.kubernetes.objects(Kind::Job, "vault").next();
        job.map(|(_, it)| seen.replace(it["spec"]["template"].clone()))
            .is_some()
    }));
    cluster.ends(line, DONE);
    template.take()
}

#[test]
fn the_pod_of_each_job_has_the_operators_labels_and_pull_secrets() {
    on_a_thread(|| {
        let secrets = json!([{ "name": "registry" }]);
        for (shape, line, component) in [
            (HOOKED, BLUE_GREEN, "validation-hook"),
            ("", ROLLING, "upgrade"),
        ] {
            let mut cluster = with_spec(shape, &json!({ "imagePullSecrets": secrets }));
            let template = capture_job_template(&mut cluster, line);
            let labels = &template["metadata"]["labels"];
            assert_eq!(labels["openbao.org/cluster"], "prod");
            assert_eq!(labels["openbao.org/component"], component);
            let pod = &template["spec"];
            assert_eq!(pod["imagePullSecrets"], secrets);
            assert_eq!(pod["automountServiceAccountToken"], false);
            assert_eq!(
                pod["containers"][0]["securityContext"]["readOnlyRootFilesystem"],
                true
            );
        }
    });
}
