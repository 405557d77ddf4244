//! Fuzzes the parsers of the Kubernetes objects in a blue/green cluster.

use baoctl::{
    model::{
        blue_green::{
            green::{Green, config, statefulset},
            revision::Revision,
        },
        cluster::Cluster,
    },
    ports::{Colours, Freshness::Fresh, WriteMode::DryRun},
};
use serde_json::{Value, json};

use crate::{
    fuzz::{
        kubernetes::{Server, bytes, cluster, fit_workload, list},
        mutation::{ensure, feed, fit, fit_all, fit_error, mutated, respoilt, spoiling},
    },
    kubernetes::wire::recorded,
};

/// The maximum length of a string that the adapter returns.
const LONGEST: usize = 401;
const IMAGE: &str = "docker.io/openbao/openbao:2.7.2";

fn blue() -> Revision {
    Revision::of("2.6.2", "docker.io/openbao/openbao:2.6.2", 3)
}

/// Loads recorded objects, sets `cluster` as their owner and removes `managedFields`.
fn owned(file: &str, cluster: &Cluster) -> Vec<Value> {
    let mut all = recorded(&format!("bg-at-rest-2.6.2/{file}"));
    for object in &mut all {
        let metadata = object["metadata"].as_object_mut().expect("metadata");
        metadata.remove("managedFields");
        if let Some(owners) = metadata.get_mut("ownerReferences") {
            owners[0]["uid"] = json!(cluster.uid);
        }
    }
    all
}

fn named(all: Vec<Value>, name: &str) -> Value {
    let mut all = all.into_iter();
    let found = all.find(|object| object["metadata"]["name"] == name);
    found.expect("the object")
}

#[test]
fn malformed_services_and_endpoints_are_sanitized_or_rejected() {
    let server = Server::new();
    let cluster = cluster(&server);
    let service = named(owned("services", &cluster), "prod-public");
    let slices = list(&owned("endpointslices", &cluster));
    feed("the public Service", &spoiling(), |spoiling| {
        for answers in [
            [mutated(&service, &spoiling), bytes(&slices)],
            [bytes(&service), mutated(&slices, &spoiling)],
        ] {
            let answers = answers.map(|answer| (200, answer));
            match server.asked(answers, async |kube| kube.public_service(&cluster).await) {
                Err(error) => fit_error(&error)?,
                Ok(None) => {}
                Ok(Some(public_service)) => {
                    fit_all(&public_service, LONGEST)?;
                    let turned = server.asked([], async |kube| {
                        kube.move_public_service(&public_service, &blue(), DryRun)
                            .await
                    });
                    fit_error(&turned.expect_err("nothing there"))?;
                    server.stayed_inside()?;
                }
            }
        }
        Ok(())
    });
}

#[test]
fn malformed_configmaps_and_pvcs_are_sanitized_or_rejected() {
    let server = Server::new();
    let cluster = cluster(&server);
    let init = named(owned("configmaps", &cluster), "prod-config-init");
    let claims = list(&owned("persistentvolumeclaims", &cluster));
    feed("a ConfigMap", &spoiling(), |spoiling| {
        let answers = [(200, mutated(&init, &spoiling))];
        match server.asked(answers, async |kube| kube.self_init(&cluster).await) {
            Ok(Some(file)) => fit(&file.uid, LONGEST)
                .and_then(|()| fit(&file.resource_version.0, LONGEST))
                .and_then(|()| fit(&file.name, LONGEST)),
            Ok(None) => Ok(()),
            Err(error) => fit_error(&error),
        }
    });
    feed("volumes", &spoiling(), |spoiling| {
        let answers = [(200, mutated(&claims, &spoiling))];
        match server.asked(answers, async |kube| kube.volumes(&cluster, &blue()).await) {
            Ok(volumes) => fit_all(&volumes, LONGEST),
            Err(error) => fit_error(&error),
        }
    });
}

#[test]
fn a_malformed_blue_statefulset_yields_a_valid_green_one_or_an_error() {
    let server = Server::new();
    let cluster = cluster(&server);
    let set = owned("statefulsets", &cluster).remove(0);
    let maps = owned("configmaps", &cluster);
    let map = named(maps, &blue().config_map("prod"));
    let text = map["data"]["config.hcl"].as_str().expect("a text");
    let revision = Revision::of("2.7.2", IMAGE, 3);
    feed(
        "a StatefulSet to make another from",
        &spoiling(),
        |spoiling| {
            let answers = [(200, mutated(&set, &spoiling)), (200, bytes(&list(&[])))];
            let found = server.asked(answers, async |kube| {
                kube.coloured(&cluster, &blue(), Fresh).await
            });
            fit_workload(found)?;
            let sets = list(std::slice::from_ref(&respoilt(&set, &spoiling.0)));
            let answers = [(200, bytes(&sets))];
            match server.asked(answers, async |kube| kube.revisions(&cluster).await) {
                Ok(revisions) => fit_all(&revisions, LONGEST)?,
                Err(error) => fit_error(&error)?,
            }
            let blue = blue();
            let green = Green {
                cluster: "prod",
                blue: &blue,
                revision: &revision,
                image: IMAGE,
                replicas: 3,
                config: text,
            };
            match statefulset(&respoilt(&set, &spoiling.0), &green) {
                Err(why) => fit_error(&why),
                // A generated StatefulSet must have the green name and select no blue pod.
                Ok(made) => ensure(
                    made["metadata"]["name"] == revision.statefulset("prod")
                        && made["spec"]["selector"]["matchLabels"][Revision::LABEL]
                            == revision.as_str()
                        && made["spec"]["updateStrategy"]["type"] == "OnDelete",
                    || made.to_string(),
                ),
            }
        },
    );
    feed("a configuration", &spoiling(), |(_, changes)| {
        let spoilt = crate::fuzz::mutation::cut(text.as_bytes().to_vec(), &changes);
        match config(&String::from_utf8_lossy(&spoilt), "prod", &blue()) {
            Err(why) => fit_error(&why),
            Ok(made) => ensure(
                made.contains("retry_join_as_non_voter = true")
                    && made.contains(&format!("{}={}", Revision::LABEL, blue())),
                || made.clone(),
            ),
        }
    });
}
