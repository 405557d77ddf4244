//! Whether each new pod gets the node ID that Raft lists for it.

use super::{
    Preflight,
    config::{evaluate_pending, report_unverified},
};
use crate::{
    decide::facts::members::is_generated_id,
    model::{
        check::{CheckId, finding::Finding},
        config::server_config::Server,
    },
};

const ID: CheckId = CheckId::RaftNodeId;

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    if preflight.run.kind().changes_membership() {
        return Finding::skipped(ID, "the green servers join as new members");
    }
    evaluate_pending(preflight, ID, |servers| {
        let findings = servers
            .iter()
            .filter_map(|server| of_server(preflight, server));
        let worst = findings.min_by_key(|finding| !finding.verdict.stops());
        worst.unwrap_or_else(|| Finding::pass(ID, "every server keeps its node ID"))
    })
}

/// The finding for one server, or `None` if no change of its node ID is found.
fn of_server(preflight: &Preflight<'_>, server: &Server) -> Option<Finding> {
    let members = preflight.survey.observed.membership.known();
    let peer = members
        .filter(|it| !it.assumed)
        .and_then(|it| it.peer(&server.pod));
    let listed = peer.map(|peer| peer.id.as_str());
    let running = server.running.as_ref();
    let now = running.and_then(|config| config.node_id.as_deref());
    let now_is_generated =
        running.is_some_and(|it| (it.gap.is_none() || it.path.is_some()) && it.node_id.is_none());
    let next = server.next.node_id.as_deref();
    if let (None, Some(gap)) = (next, &server.next.gap) {
        // Skip rather than fail: `workload.storage` already reports the unreadable configuration,
        // and the run verifies each new server's ID.
        return Some(Finding::skipped(
            ID,
            format!("the new node ID is unknown: {gap}"),
        ));
    }
    // If the new ID contains an unresolved placeholder, compare it with the running configuration
    // instead of the ID that Raft lists.
    let listed = if next.is_none_or(|id| !id.contains(['$', '<'])) {
        listed
    } else {
        None
    };
    let keeps = match (next, listed) {
        (Some(next), Some(listed)) => next == listed,
        // Without a configured ID, the server keeps its ID only if it generated that ID itself: a
        // configured one is never written to the volume.
        (None, Some(listed)) => {
            now != Some(listed) && (now_is_generated || is_generated_id(listed))
        }
        (_, None) if now.is_some() || now_is_generated => next == now,
        (_, None) => {
            let gap = running?.gap.as_ref()?;
            return Some(report_unverified(
                preflight,
                ID,
                "that the node IDs stay the same",
                gap,
            ));
        }
    };
    if keeps {
        return None;
    }
    let shown = |id: Option<&str>| id.map_or("a generated ID".to_owned(), |id| format!("{id:?}"));
    let message = format!(
        "the Raft node ID of {} would change from {} to {}, so the new server could not be elected",
        server.pod,
        shown(listed.or(now)),
        shown(next),
    );
    // When a run with several servers is resumed and the ID that Raft lists is unavailable, only
    // warn. The change may be a fix: the running pod may have a wrong ID, and the user may be
    // restoring the original one.
    if preflight.resuming && listed.is_none() && preflight.run.target.replicas > 1 {
        return Some(Finding::warn(ID, message));
    }
    Some(Finding::fail(ID, message).remedy(
        "Restore the previous node ID setting before any pod restarts: server.ha.raft.setNodeId \
         in the Helm chart, BAO_RAFT_NODE_ID, or node_id in the storage stanza",
    ))
}
