//! The voters that baoctl cannot compare with a survivor, although their data may be intact.

use std::net::SocketAddr;

use super::View;
use crate::{
    decide::facts::absent_servers,
    model::{
        assessment::ProblemId,
        names::PodName,
        server::raft::{Membership, Peer},
    },
};

/// Whether giving up the other voters needs the user's consent.
pub(super) fn exist(view: &View) -> bool {
    !pods(view).is_empty() || !outsiders(view).is_empty()
}

/// Whether one of them is only restarting, and will show its state within seconds.
pub(crate) fn has_restarting_voter(view: &View) -> bool {
    pods(view).iter().any(|name| {
        let pod = view.observed.pod(name);
        pod.is_some_and(|it| !it.terminating)
            && view.condition(name) == Some(ProblemId::Unavailable)
    })
}

/// One of them whose pod fails or is missing, although nothing shows that its node or data is lost.
pub(super) fn unexplained(view: &View) -> Option<PodName> {
    pods(view).into_iter().find(|name| {
        view.observed.pod(name).is_none_or(|it| !it.terminating)
            && (matches!(
                view.condition(name),
                Some(ProblemId::StartFailing | ProblemId::Unavailable)
            ) || view.whole.has_broken_volume(name))
    })
}

/// The servers that are down or scaled away, unless their data is known to be unusable.
pub(super) fn pods(view: &View) -> Vec<PodName> {
    let Some(set) = view.observed.voters.known() else {
        return Vec::new();
    };
    let may_have_data = |pod: &PodName| {
        // A blocked server counts, because the files that were set aside can be the newest.
        let is_ruled_out = view.condition(pod) == Some(ProblemId::CorruptData);
        // A server that may still be running is a loss of its own.
        let may_run = view.responds(pod) || view.is_unreached(pod) && view.lost_node(pod).is_none();
        !is_ruled_out && !may_run && view.inventory.may_have_volume(pod)
    };
    let down = set.pod_names().filter(may_have_data);
    down.chain(absent_servers::voters(set, &view.inventory, view.list()))
        .collect()
}

/// The voters that never were pods of the StatefulSet.
pub(super) fn outsiders(view: &View) -> Vec<&Peer> {
    let Some(set) = view.observed.voters.known() else {
        return Vec::new();
    };
    let voters = view.list().into_iter().flat_map(Membership::voters);
    // An IP address can belong to a pod that has since restarted, which `pods` covers.
    voters
        .filter(|it| {
            absent_servers::pod_of(it, set).is_none() && it.address.parse::<SocketAddr>().is_err()
        })
        .collect()
}
