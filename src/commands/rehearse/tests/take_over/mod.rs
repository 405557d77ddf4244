//! Upgrades that baoctl did not start, or that were changed from outside.

mod declared;
mod earlier_claims;
mod interference;
mod rollback_checks;
mod stops;
mod stuck;
mod sweep;

use std::time::Duration;

use http::Method;
use serde_json::{Value, json};

use super::cluster::{Cluster, DONE};
use crate::{
    sim::kubernetes::{Key, Kind},
    ui::document::UpgradeStatus,
};

const OLD: &str = "2.6.1";
const NEW: &str = "2.6.2";
const ROLLING: &str = "strategy: rollingUpdate";
const BLUE_GREEN: &str = "strategy: blueGreen";
const RESOURCE: (Kind, &str) = (Kind::OpenBaoCluster, "prod");

fn image(version: &str) -> String {
    format!("docker.io/openbao/openbao:{version}")
}

/// A cluster on [`OLD`] whose upgrade goes to [`NEW`]. `fault` affects the new image.
fn cluster(shape: &str, fault: Option<&str>) -> Cluster {
    between(shape, (OLD, NEW), fault)
}

fn between(shape: &str, (from, to): (&str, &str), fault: Option<&str>) -> Cluster {
    let faults = fault.map(|what| format!("{{ when: {{ after: 0s }}, what: {{ {what}: {{}} }} }}"));
    let faults = faults.unwrap_or_default();
    let cluster = Cluster::new(&format!(
        "name: take-over\nto: {to}\ncluster: {{ version: {from}, {shape} }}\nfaults: [{faults}]\n"
    ));
    cluster.wait(Duration::from_secs(1));
    cluster
}

impl Cluster {
    /// Sets `spec.version` and `spec.image`, as Argo CD would.
    fn declare(&self, version: &str) {
        let spec = json!({ "spec": { "version": version, "image": image(version) } });
        self.patch(RESOURCE, spec, "argocd-controller");
        if self.object(RESOURCE)["status"]["operationLock"].is_null() {
            // A cluster has no `status.blueGreen` before its first blue/green upgrade.
            self.patch(
                RESOURCE,
                json!({ "status": { "blueGreen": null } }),
                "kubectl",
            );
        }
    }

    fn delete(&self, kind: Kind, name: &str) {
        let path = match kind {
            Kind::StatefulSet => format!("/apis/apps/v1/namespaces/vault/statefulsets/{name}"),
            _ => format!("/api/v1/namespaces/vault/pods/{name}"),
        };
        let mut world = self.world.lock();
        assert!(
            world.by_somebody(Method::DELETE, &path, b"{}".to_vec()),
            "{name}"
        );
    }

    fn stop_operator(&self) {
        self.world.lock().operator.kill();
    }

    fn start_operator(&self) {
        self.world.lock().operator.set_running(true);
    }

    fn object(&self, (kind, name): (Kind, &str)) -> Value {
        let world = self.world.lock();
        let object = world.kubernetes.object(&Key::new(kind, "vault", name));
        object.cloned().unwrap_or_default()
    }

    fn phase(&self) -> String {
        let phase = &self.object(RESOURCE)["status"]["blueGreen"]["phase"];
        phase.as_str().unwrap_or_default().to_owned()
    }

    fn wait_for_phase(&self, phase: &str) {
        for _ in 0..600 {
            if self.phase() == phase {
                return;
            }
            self.wait(Duration::from_secs(1));
        }
        panic!(
            "the operator did not reach {phase}: it is in {}",
            self.phase()
        );
    }

    fn wait_for_green_pod(&self) {
        let blue = self.scenario.cluster.voters();
        for _ in 0..600 {
            let pods = self.world.lock().kubernetes.pods();
            if pods
                .iter()
                .any(|pod| pod.set.name != blue && !pod.terminating)
            {
                return;
            }
            self.wait(Duration::from_millis(100));
        }
        panic!("the operator created no green pod");
    }

    fn pod_uids(&self) -> Vec<String> {
        let pods = self.world.lock().kubernetes.pods().into_iter();
        pods.filter(|pod| !pod.terminating)
            .map(|pod| pod.uid)
            .collect()
    }

    /// Tells the invariant checker that the next command returns to the old version.
    fn expect_rollback(&self) {
        let from = self.scenario.cluster.version.to_string();
        self.world.lock().oracle.turn_back(&from);
    }

    /// Runs a command that must finish on `version`, and returns what is wrong afterwards.
    /// A running operator must then accept the result without restarting a pod.
    fn problems_after(&mut self, command: &str, version: &str) -> Vec<String> {
        let ended = self.paste(command);
        if ended != DONE {
            return vec![format!("{command}: {ended:?} {}", self.report())];
        }
        let mut problems = Vec::new();
        let mut expect = |is_right: bool, what: String| {
            problems.extend((!is_right).then(|| format!("{command}: {what}")));
        };
        for set in self.world.lock().kubernetes.sets() {
            let is_right = set.image.contains(&format!(":{version}"));
            expect(
                is_right,
                format!("{} has the image {}", set.key.name, set.image),
            );
        }
        let before = self.pod_uids();
        self.start_operator();
        let violations = self.violations();
        for violation in violations {
            expect(
                false,
                format!("{}: {}", violation.invariant, violation.what),
            );
        }
        let is_same = self.pod_uids().iter().all(|uid| before.contains(uid));
        expect(is_same, "the operator replaced a pod".to_owned());
        let status = self.status();
        let is_done = status.current_version.as_deref() == Some(version)
            && status.next.is_empty()
            && status.problems.is_empty()
            && status.paused != Some(true)
            && status.pods.len() == self.scenario.cluster.replicas as usize
            && status.pods.iter().all(|pod| pod.ready);
        let UpgradeStatus {
            current_version,
            problems: listed,
            next,
            ..
        } = status;
        expect(
            is_done,
            format!("not idle: {current_version:?} {listed:?} {next:?}"),
        );
        problems
    }

    #[track_caller]
    fn assert_finishes(&mut self, command: &str, version: &str) {
        let problems = self.problems_after(command, version);
        assert!(problems.is_empty(), "{problems:#?}");
    }
}
