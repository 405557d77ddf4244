//! Whether the Raft data survives the replacement of each pod.

use super::{
    Preflight,
    config::{evaluate_pending, report_unverified},
    doubt,
};
use crate::model::{
    advice::command::Command,
    check::{CheckId, finding::Finding},
    config::{
        server_config::{Gap, Server, ServerConfig},
        storage::{Backing, DataLocation},
    },
    observation::Observation,
};

const ID: CheckId = CheckId::WorkloadStorage;

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    evaluate_pending(preflight, ID, |servers| {
        if let Some(failure) = servers
            .iter()
            .find_map(|server| data_loss(server, &preflight.survey.observed))
        {
            return failure;
        }
        let next = servers.iter().map(|server| &server.next);
        let running = servers.iter().filter_map(|server| server.running.as_ref());
        // A second file that has changed since the start, such as one with a rotated credential, does not
        // hide the storage stanza of the first.
        let running = running.filter(|it| {
            it.data_location().is_none() || it.gap.as_ref().is_some_and(Gap::is_fault)
        });
        let mut configs = next.chain(running);
        if let Some(gap) = configs.find_map(|config| config.gap.as_ref()) {
            return report_unverified(preflight, ID, "that the Raft data survives a restart", gap);
        }
        match servers
            .first()
            .and_then(|server| server.next.data_location())
        {
            Some(at) if matches!(at.backing, Backing::HostPath(_)) => on_host(preflight, &at),
            Some(at) => Finding::pass(ID, at.to_string()),
            None => Finding::fail(ID, "the new template configures no Raft path")
                .remedy("Restore the storage \"raft\" stanza with its path"),
        }
    })
}

/// On another node, the server starts empty. Only a spare one can then copy the data from the others.
fn on_host(preflight: &Preflight<'_>, at: &DataLocation) -> Finding {
    let replacements = preflight.survey.replacements();
    if !replacements.is_empty() && replacements.iter().all(|it| it.is_tied_to_node) {
        return Finding::pass(ID, format!("{at}, and the pod selects its node by name"));
    }
    let warning = Finding::warn(
        ID,
        format!("the Raft data is at {at}, so a new pod on another node would start empty"),
    );
    if doubt::stops_needed_server(preflight) {
        return warning
            .remedy("Add the node's label kubernetes.io/hostname to server.nodeSelector")
            .into_doubt();
    }
    warning.remedy("Make sure that each new pod is scheduled to the same node")
}

fn data_loss(server: &Server, observed: &Observation) -> Option<Finding> {
    let pod = &server.pod;
    // An empty server has no data where it looks now, so a revert may give it another place.
    let is_empty = observed
        .node(pod)
        .and_then(|it| it.health.known())
        .is_some_and(|it| !it.initialized);
    if is_empty {
        return ephemeral(&server.next).map(|why| {
            Finding::fail(ID, format!("with the new template, {pod} {why}"))
                .remedy("Keep the Raft path under server.dataStorage.mountPath")
        });
    }
    if let Some(why) = server.running.as_ref().and_then(ephemeral) {
        let message = format!("{pod} {why}, so replacing the pod deletes its data");
        return Some(
            Finding::fail(ID, message)
                .run(
                    "Do not delete or restart the pods. First save the data",
                    Command::new("bao", "operator raft snapshot save FILE"),
                )
                .remedy("Then move the Raft path to a persistent volume, and restore the snapshot"),
        );
    }
    let next = &server.next;
    let running = server
        .running
        .as_ref()
        .and_then(ServerConfig::data_location);
    // Compare the new storage type with the one that the server reports, instead of assuming Raft.
    // A server that uses Raft only as `ha_storage` reports another type.
    let storage = server
        .reported
        .as_ref()
        .and_then(|it| it.storage.as_deref())
        .unwrap_or("raft");
    let why = match (next.storage.as_deref(), running, next.data_location()) {
        (Some(other), ..) if other != storage => {
            format!("uses {other} storage instead of {storage}")
        }
        (_, Some(now), Some(then)) if !now.is_same_as(&then) => {
            format!("uses {then}, but its data is at {now}")
        }
        _ => ephemeral(next)?,
    };
    let message = format!("with the new template, {pod} {why}, so it would start without its data");
    let rule = match server.running.as_ref().and_then(|it| it.path.as_ref()) {
        Some(path) if next.path.as_ref() != Some(path) => format!("stay {path}"),
        _ => "be under server.dataStorage.mountPath".to_owned(),
    };
    Some(Finding::fail(ID, message).remedy(format!(
        "Restore the previous storage settings before any pod restarts. In the Helm chart, the \
         path in server.ha.raft.config must {rule}"
    )))
}

/// Why the data would be lost with the pod, or `None` if it is on persistent storage.
fn ephemeral(config: &ServerConfig) -> Option<String> {
    if let Some(at) = config.data_location() {
        return (!at.backing.is_persistent()).then(|| format!("keeps its Raft data at {at}"));
    }
    let mut mounts = config.mounts.iter();
    (!mounts.any(|mount| mount.backing.is_persistent()))
        .then(|| "mounts no persistent volume".to_owned())
}
