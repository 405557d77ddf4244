//! Checks that a replaced server has the node ID that Raft lists for its pod.
//!
//! A server with another node ID still receives the log at its address, so it looks healthy
//! and catches up. It can never be elected (`docs/facts/chart.md` H14).

use std::slice;

use crate::{
    decide::observed::{history::History, voters_from_logs},
    model::{
        kubernetes::workload::Pod, names::PodName, observation::Observation, run::blocker::Blocker,
        server::raft::Identity, text::sanitize::sanitized,
    },
};

/// Text that selects the relevant log lines: both the line with the node ID and the line with the
/// member list contain it.
pub(crate) const RAFT_LOG: &str = "storage.raft";
const MAX_ID_LENGTH: usize = 300;

/// Reads from a server's log its node ID, and the ID that Raft listed for its pod. Returns `None`
/// if the node ID is not in the log, for example because the log level hides INFO lines.
pub(crate) fn from_log(pod: &PodName, lines: &[String]) -> Option<Identity> {
    let id = lines.iter().rev().find_map(|line| {
        let (_, rest) = line.split_once("creating Raft")?.1.split_once("LocalID:")?;
        rest.trim_start_matches(['\\', '"'])
            .split(['\\', '"'])
            .next()
    })?;
    let lines = lines.iter().map(String::as_str);
    let listed = voters_from_logs::newest(lines, slice::from_ref(pod));
    Some(Identity {
        id: sanitized(id, MAX_ID_LENGTH),
        listed_at_start: listed.and_then(|listed| Some(listed.members.peer(pod)?.id.clone())),
    })
}

pub(crate) fn mismatch(pod: &Pod, observed: &Observation, history: &History) -> Option<Blocker> {
    let identity = history.identities.get(&pod.pod.uid)?.as_ref()?;
    let members = observed.membership.known()?;
    let listed = if members.assumed {
        identity.listed_at_start.as_ref()?
    } else {
        &members.peer(&pod.pod.name)?.id
    };
    (*listed != identity.id).then(|| Blocker::WrongNodeId {
        pod: pod.pod.name.clone(),
        id: identity.id.clone(),
        listed: listed.clone(),
    })
}
