//! Only a change that was checked reaches a server. A simulated cluster has no trial.

use std::{cell::Cell, rc::Rc, time::Duration};

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, DONE, KILLED, REFUSED},
    cure::set_tag,
    everyday::{UPGRADE, append, object, pipeline, restarts, with_printed_role},
};
use crate::{
    model::exit_code::ExitCode,
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
        processes::Processes,
    },
};

const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);
const DOWNTIME: &str = "baoctl upgrade rolling prod -n vault --allow-downtime";

/// A cluster whose template has a new patch release.
fn with_faults(replicas: u32, faults: &[String]) -> Cluster {
    with_printed_role(Cluster::new(&format!(
        "name: commit\nto: 2.6.3\ncluster: {{ strategy: chart, replicas: {replicas}, leader: 0 \
         }}\nfaults: [{}]",
        faults.join(", ")
    )))
}

fn commit(part: &str, when: &str) -> String {
    format!("{{ when: {{ {when} }}, what: {{ commit: {{ to: {part} }} }} }}")
}

/// Checks that one command applies both changes.
#[track_caller]
fn applies_both(mut cluster: Cluster, context: &str) {
    assert_eq!(
        cluster.paste(DOWNTIME),
        DONE,
        "{context}: {}",
        cluster.report()
    );
    assert_eq!(cluster.violations(), [], "{context}");
    let input = cluster.world.lock().input_seen().expect("a chart cluster");
    for (pod, file) in input.started_with {
        assert_eq!(file, input.config.replace("HOSTNAME", &pod), "{context}");
    }
    assert_eq!(restarts(&mut cluster, DOWNTIME), 0, "{context}");
}

/// The number of writes of an undisturbed run, up to the removal of its record.
fn writes_of_run(replicas: u32) -> u64 {
    let mut cluster = with_faults(replicas, &[]);
    let last = Rc::new(Cell::new(0));
    let seen = last.clone();
    cluster.meanwhile = Some(Box::new(move |world| {
        let is_recorded = world.recorded().is_some();
        if is_recorded {
            seen.set(world.crash.writes());
        }
        !is_recorded && seen.get() > 0
    }));
    applies_both(cluster, "no commit");
    assert!(last.get() > 5);
    last.get() + 1
}

/// Commits before each write of a run. With `reverts`, the commit is undone after that time.
fn sweep(replicas: u32, part: &str, reverts: Option<&str>) {
    let writes = writes_of_run(replicas);
    for write in 1..=writes {
        let mut faults = vec![commit(part, &format!("write: {write}"))];
        // A revert that comes after the command is the next command's work.
        let reverts = if write < writes / 2 { reverts } else { None };
        faults.extend(reverts.map(|it| commit(part, &format!("write: {write}, after: {it}"))));
        applies_both(with_faults(replicas, &faults), &format!("{faults:?}"));
    }
}

#[test]
fn a_commit_in_mid_run_is_checked_before_the_next_pod_stops() {
    for part in ["config", "template"] {
        let faults = [commit(part, "event: podReplaced")];
        applies_both(with_faults(3, &faults), part);
    }
}

#[test]
fn no_server_leads_with_a_commit_that_was_reverted_before_its_check() {
    let faults = ["podReplaced", "podReady"]
        .map(|it| commit("config", &format!("event: {it}, pod: prod-1")));
    applies_both(with_faults(3, &faults), "a revert");
}

#[test]
#[ignore = "long"]
fn a_commit_before_any_write_is_checked() {
    for replicas in [1, 3] {
        for part in ["config", "template"] {
            sweep(replicas, part, None);
        }
    }
    sweep(3, "config", Some("12s"));
}

#[test]
fn the_record_has_the_time_of_the_checked_configuration() {
    let mut cluster = pipeline(
        3,
        "faults: [{ when: { event: podReady }, what: { crash: {} } }]",
    );
    append(&cluster, "cache_size = 1");
    assert_eq!(cluster.paste(UPGRADE), KILLED);
    let written = &object(&cluster, Kind::ConfigMap, "prod-config")["metadata"]["managedFields"];
    let time = cluster.record().expect("a record")["target"]["configWrittenAt"].take();
    assert!(
        time.is_string() && written.to_string().contains(&time.to_string()),
        "{time} {written}"
    );
}

/// Applies this patch once a pod has been replaced.
fn patch_meanwhile(cluster: &mut Cluster, key: Key, patch: Value) {
    let old = cluster.uids();
    cluster.meanwhile = Some(Box::new(move |world| {
        let pods = world.kubernetes.pods();
        let now = world.now();
        pods.iter().any(|it| !old.contains(&it.uid))
            && world.kubernetes.edit(&key, patch.clone(), "helm", now)
    }));
}

#[test]
fn a_refused_commit_names_the_replaced_pod_and_its_revert_leaves_no_halt() {
    let mut cluster = pipeline(3, "");
    let timer = format!("{UPGRADE} --unattended");
    let image = set_tag(&cluster, "2.6.3").replace("2.6.3", "2.7.2");
    let mut template = object(&cluster, Kind::StatefulSet, "prod")["spec"]["template"].take();
    template["spec"]["containers"][0]["image"] = json!(image);
    let key = Key::new(Kind::StatefulSet, "vault", "prod");
    patch_meanwhile(
        &mut cluster,
        key,
        json!({ "spec": { "template": template } }),
    );
    assert_eq!(cluster.paste(&timer), HALTED, "{}", cluster.report());
    let hint = cluster
        .result()
        .error
        .and_then(|it| it.hint)
        .expect("a hint");
    assert!(hint.contains("apart from replacing prod-2"), "{hint}");
    set_tag(&cluster, "2.6.3");
    assert_eq!(cluster.preflight("", None), [""; 0]);
    assert_eq!(restarts(&mut cluster, &timer), 2);
}

#[test]
fn a_run_does_not_start_if_its_pod_was_replaced_during_the_checks() {
    let mut cluster = with_faults(1, &[]);
    let holder = "baoctl/other/1";
    let now = cluster.world.lock().now();
    // Another process has stopped the pod, and its Lease is about to expire.
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": { "name": "baoctl-prod", "namespace": "vault" },
        "spec": { "holderIdentity": holder, "leaseDurationSeconds": 60, "renewTime": (now.wall() - Duration::from_secs(120)).to_string() },
    });
    cluster.world.lock().kubernetes.insert(lease, "baoctl", now);
    cluster.meanwhile = Some(Box::new(move |world| {
        let at = world.now();
        let is_due = at.since(now) > Duration::from_secs(3);
        if is_due {
            world.kubernetes.delete_pod("vault", "prod-0", false, at);
        }
        is_due
    }));
    assert_eq!(cluster.paste(DOWNTIME), DONE, "{}", cluster.report());
    let result = cluster.result();
    assert!(result.run.is_none() && result.halt.is_none(), "{result:?}");
    assert!(result.message.is_some_and(|it| it.contains("already runs")));
}

pub(super) fn edit_server(cluster: &Cluster, edit: impl FnOnce(&mut Value)) {
    let mut spec = object(cluster, Kind::StatefulSet, "prod")["spec"]["template"]["spec"].take();
    edit(&mut spec["containers"][0]);
    cluster.edit(
        Kind::StatefulSet,
        "prod",
        json!({ "spec": { "template": { "spec": spec } } }),
    );
}

fn set_hook(cluster: &Cluster, has_hook: bool) {
    edit_server(cluster, |server| {
        let hooks = server["lifecycle"].as_object_mut().expect("the hooks");
        hooks.remove("postStart");
        hooks.extend(has_hook.then(|| {
            (
                "postStart".to_owned(),
                json!({ "exec": { "command": ["setup"] } }),
            )
        }));
    });
}

/// The only server has served, and now keeps crashing.
fn crash(cluster: &Cluster) {
    let mut world = cluster.world.lock();
    let pod = world.kubernetes.pods().remove(0);
    let now = world.now();
    world.kubernetes.faults().crashing = [(pod.image, 1)].into();
    world.servers.kill(&pod.uid, now);
    drop(world);
    cluster.wait(Duration::from_secs(90));
}

#[test]
fn a_refused_template_stays_refused_while_its_server_is_down() {
    let mut cluster = pipeline(1, "");
    set_tag(&cluster, "2.6.3");
    set_hook(&cluster, true);
    let before = cluster.uids();
    for is_down in [false, true] {
        if is_down {
            crash(&cluster);
        }
        assert_eq!(cluster.paste(DOWNTIME), REFUSED, "{}", cluster.report());
        assert!(cluster.finding("config.untested").verdict.stops());
        assert_eq!(cluster.uids(), before);
    }
    set_hook(&cluster, false);
    assert_eq!(restarts(&mut cluster, UPGRADE), 1);
}

#[test]
fn a_doubt_does_not_stop_the_revert_of_a_server_that_is_down() {
    let mut cluster = pipeline(1, "");
    set_hook(&cluster, true);
    assert_eq!(
        restarts(
            &mut cluster,
            &format!("{DOWNTIME} --ignore-check config.untested")
        ),
        1
    );
    crash(&cluster);
    set_hook(&cluster, false);
    let old = cluster.uids();
    cluster.meanwhile = Some(Box::new(move |world| {
        let is_gone = world
            .kubernetes
            .pods()
            .iter()
            .all(|it| !old.contains(&it.uid));
        if is_gone {
            world.kubernetes.faults().crashing.clear();
        }
        is_gone
    }));
    assert_eq!(restarts(&mut cluster, UPGRADE), 1);
}

#[test]
fn a_server_that_recovers_after_the_checks_gets_those_of_a_serving_one() {
    let mut cluster = pipeline(1, "");
    let image = set_tag(&cluster, "2.6.3");
    cluster.world.lock().kubernetes.faults().crashing = [(image, 1)].into();
    assert_ne!(cluster.paste(DOWNTIME), DONE);
    cluster.world.lock().kubernetes.faults().crashing.clear();
    set_hook(&cluster, true);
    // The kubelet starts the server again while the run waits for the Lease.
    cluster.wait(Duration::from_secs(20));
    let now = cluster.world.lock().now();
    let lease = json!({ "spec": { "holderIdentity": "baoctl/other/1", "leaseDurationSeconds": 60, "renewTime": now.wall().to_string() } });
    cluster.edit(Kind::Lease, "baoctl-prod", lease);
    let before = cluster.uids();
    assert_eq!(cluster.paste(DOWNTIME), HALTED, "{}", cluster.report());
    let warnings = cluster.result().warnings.join("\n");
    assert!(
        warnings.contains("recovered since the checks"),
        "{warnings}"
    );
    assert!(cluster.finding("config.untested").verdict.stops());
    assert_eq!(cluster.uids(), before);
}

#[test]
fn only_the_first_pod_waits_for_a_liveness_command() {
    let seconds = |delay: Option<u64>| {
        let mut cluster = with_faults(3, &[]);
        if let Some(delay) = delay {
            let probe = json!({ "exec": { "command": ["alive"] }, "initialDelaySeconds": delay });
            edit_server(&cluster, |server| server["livenessProbe"] = probe);
        }
        assert_eq!(restarts(&mut cluster, UPGRADE), 3);
        cluster.result().seconds
    };
    let waited = seconds(Some(300)) - seconds(None);
    assert!((330..400).contains(&waited), "{waited}");
}

#[test]
fn a_key_exchange_that_baoctl_lacks_is_refused_in_a_version_that_applies_it() {
    for (tag, names, is_refused) in [
        ("2.7.2", r#""CurveP521""#, true),
        ("2.7.2", r#""CurveP521", "X25519""#, false),
        ("2.7.2", r#""X25519MLKEM768", "MLKEM1024""#, false),
        ("2.6.3", r#""CurveP521""#, false),
    ] {
        let mut cluster = pipeline(3, "");
        set_tag(&cluster, tag);
        let listener = "listener \"tcp\" {";
        let setting = format!("{listener}\ntls_key_exchange_preferences = [{names}]\n");
        cluster.configure(&append(&cluster, "").replace(listener, &setting));
        let finding = cluster.checked("config.changes");
        assert_eq!(finding.verdict.stops(), is_refused, "{finding:?}");
    }
}
