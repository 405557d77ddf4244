//! The next steps after a halt that the new pods' configuration caused.

use crate::model::{
    halt::{Halt, HaltReason},
    names::ClusterRef,
    record::RunRecord,
};

use super::services;

pub(super) fn steps(
    halt: &Halt,
    cluster: &ClusterRef,
    run: &RunRecord,
    resume: &str,
) -> Vec<String> {
    let fix = match (halt.reason, &halt.pod) {
        (HaltReason::NotInitialized, _) => {
            "do not initialize this server. Check that its Raft path and volume are the previous \
             ones. If the data is gone, join it to the cluster, or restore a snapshot if it is the \
             only server"
        }
        (HaltReason::NodeIdChanged, _) => {
            "restore the previous node ID setting: server.ha.raft.setNodeId in the Helm chart, \
             BAO_RAFT_NODE_ID, or node_id in the storage stanza"
        }
        (_, Some(_)) => {
            "restore the label in the template, or service_registration \"kubernetes\" if the \
             label starts with openbao-"
        }
        (_, None) => "check that the Service's selector and target port match the leader's pod",
    };
    let mut lines = vec![fix.to_owned()];
    // A run cannot replace a pod that is not Ready, or one that matches its template.
    lines.extend(halt.pod.iter().map(|pod| {
        let namespace = &cluster.namespace;
        format!("after the fix, recreate the pod: kubectl -n {namespace} delete pod {pod}")
    }));
    lines.push(format!("then: {resume}"));
    if halt.reason == HaltReason::ServiceMismatch && services::are_tracked(run) {
        let check = services::CHECK;
        lines.push(format!(
            "if no client uses this Service: {resume} --ignore-check {check}"
        ));
    }
    lines
}
