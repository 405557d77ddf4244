//! The checks of a KMS plugin's stanza. The expected results are those of real servers (O45).

use serde_json::json;

use super::{
    cluster::Cluster,
    configurations::{RAFT, chart},
};
use crate::{
    model::check::finding::Verdict::{Fail, Pass, Warn},
    sim::kubernetes::{Key, Kind},
};

/// A pending upgrade to 2.7 whose template has a writable, a read-only and an empty volume.
fn with_volumes() -> Cluster {
    let cluster = chart("2.7.2");
    let key = Key::new(Kind::StatefulSet, "vault", "prod");
    let mut spec = cluster
        .world
        .lock()
        .kubernetes
        .object(&key)
        .expect("the StatefulSet")["spec"]["template"]["spec"]
        .clone();
    let mut volumes = spec["volumes"].as_array().cloned().unwrap_or_default();
    volumes.extend([
        json!({"name": "files", "hostPath": {"path": "/p"}}),
        json!({"name": "empty", "emptyDir": {}}),
    ]);
    spec["volumes"] = volumes.into();
    spec["containers"][0]["volumeMounts"]
        .as_array_mut()
        .expect("mounts")
        .extend([
            json!({"name": "files", "mountPath": "/rw"}),
            json!({"name": "files", "mountPath": "/ro", "readOnly": true}),
            json!({"name": "empty", "mountPath": "/openbao/plugins"}),
        ]);
    cluster.edit(
        Kind::StatefulSet,
        "prod",
        json!({"spec": {"template": {"spec": spec}}}),
    );
    cluster
}

fn configure(cluster: &Cluster, more: &str) {
    cluster
        .configure(&(RAFT.replace("static", "awskms") + &more.replace("SHA256", &"ab".repeat(32))));
}

fn has_problem(cluster: &mut Cluster) -> bool {
    let problems = cluster.status_report(&mut None).assessment.problems;
    problems
        .iter()
        .any(|it| it.id.name() == "template-cannot-start")
}

#[test]
fn a_stanza_fails_if_the_new_version_cannot_start_and_warns_if_the_old_one_cannot() {
    const COMMAND: &str = r#"command = "kms" version = "v1.0.0" sha256sum = "SHA256""#;
    const IMAGE: &str =
        r#"image = "r:5000/kms" version = "v1" binary_name = "kms" sha256sum = "SHA256""#;
    let mut cluster = with_volumes();
    for (directory, downloads, body, verdict) in [
        ("/ro", false, COMMAND, Pass),
        ("", false, COMMAND, Fail),
        ("/openbao/plugins", false, COMMAND, Fail),
        ("/ro", false, "", Fail),
        ("/ro", false, r#"command = "kms""#, Warn),
        ("/ro", false, r#"command = "kms" sha256sum = "x""#, Fail),
        ("/rw", true, IMAGE, Pass),
        ("/rw", false, IMAGE, Fail),
        ("/ro", true, IMAGE, Fail),
        ("/rw", true, r#"image = "kms:v1""#, Fail),
        ("/rw", true, r#"image = "kms" sha256sum = "SHA256""#, Fail),
        ("/rw", true, r#"image = "kms:v1@sha256:SHA256""#, Warn),
    ] {
        let more = format!(
            "plugin_directory = {directory:?}\nplugin_auto_download = {downloads}\nplugin \"kms\" \
             \"awskms\" {{ {body} }}"
        );
        configure(&cluster, &more);
        let finding = cluster.checked("config.plugins");
        assert_eq!(finding.verdict, verdict, "{more}: {finding:?}");
        assert_eq!(has_problem(&mut cluster), verdict == Fail, "{more}");
    }
}

#[test]
fn the_suggested_kms_plugin_stanza_passes_preflight() {
    let mut cluster = with_volumes();
    for existing in ["", "plugin_directory = \"/ro\""] {
        configure(&cluster, existing);
        assert!(has_problem(&mut cluster));
        let steps = cluster.checked("version.removed-seal").next_steps;
        configure(&cluster, &steps[1].description);
        for id in ["version.removed-seal", "config.plugins"] {
            assert_eq!(cluster.checked(id).verdict, Pass, "{steps:?}");
        }
    }
}

#[test]
fn an_auth_plugin_needs_a_semantic_version_and_a_binary() {
    let mut cluster = with_volumes();
    for (version, downloads, verdict) in [
        ("v1.0.0-rc1", true, Pass),
        ("latest", true, Fail),
        ("v1.0.0", false, Fail),
    ] {
        let body = format!(
            r#"image = "ldap" binary_name = "ldap" version = "{version}" sha256sum = "SHA256""#
        );
        configure(
            &cluster,
            &format!(
                "plugin_directory = \"/openbao/plugins\"\nplugin_auto_download = \
                 {downloads}\nplugin \"auth\" \"ldap\" {{ {body} }}"
            ),
        );
        assert_eq!(
            cluster.checked("config.plugins").verdict,
            verdict,
            "{version}"
        );
    }
}
