//! The next steps after a halt that the new pods' configuration caused.

use crate::{
    decide::safety::services,
    model::{
        advice::{command::Command, next_step::NextStep},
        names::ClusterRef,
        run::{
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
};

pub(crate) fn steps(
    halt: &Halt,
    cluster: &ClusterRef,
    run: &RunRecord,
    resume: &Command,
) -> Vec<NextStep> {
    // A green pod is a copy of a blue one, so it lacks only labels that its server could not set.
    let is_green = halt.reason == HaltReason::ServiceMismatch && run.blue_green.is_some();
    let fix = match (halt.reason, &halt.pod) {
        (HaltReason::NotInitialized, _) => {
            "Do not initialize this server. Check that its Raft path and volume are the previous \
             ones. If the data is gone, join it to the cluster, or restore a snapshot if it is the \
             only server"
        }
        (HaltReason::NodeIdChanged, _) => {
            "Restore the previous node ID setting: server.ha.raft.setNodeId in the Helm chart, \
             BAO_RAFT_NODE_ID, or node_id in the storage stanza"
        }
        (_, Some(_)) if is_green => {
            "Check the pod's log for errors of service_registration. The Role of its \
             ServiceAccount must allow the server to patch this pod"
        }
        (_, Some(_)) => {
            "Restore the label in the template, or service_registration \"kubernetes\" if the \
             label starts with openbao-"
        }
        (_, None) => "Check that the Service's selector and target port match the leader's pod",
    };
    let mut steps = vec![NextStep::note(fix)];
    // The user must delete the pod: a run cannot replace one that is not Ready or that already
    // matches its template.
    steps.extend(halt.pod.iter().filter(|_| !is_green).map(|pod| {
        let command = Command::kubectl(&cluster.namespace, "delete pod").arg(pod);
        NextStep::run("After the fix, recreate the pod", command)
    }));
    steps.push(NextStep::run("Then run", resume.clone()));
    if halt.reason == HaltReason::ServiceMismatch && services::are_tracked(run) {
        let command = resume.clone().flag("--ignore-check", services::CHECK);
        steps.push(NextStep::run("If no client uses this Service", command));
    }
    steps
}
