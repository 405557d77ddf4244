//! Reads the Raft configuration from the servers' logs, which are the only source while there is no
//! leader.

use std::time::Duration;

use jiff::Timestamp;

use crate::model::{
    names::PodName,
    server::raft::{Membership, Peer},
};

use super::history::History;

/// Text that appears in every log line that lists the Raft members. The leader logs such a line at
/// each membership change, and every server logs one at startup.
pub const LISTS_MEMBERS: &str = " configuration: ";

/// Like [`LISTS_MEMBERS`], but also matches logs in JSON format.
pub(crate) const NAMES_MEMBER: &str = "Suffrage:";

/// The members as a log lists them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    /// When the line was logged, on that server's clock.
    pub at: Timestamp,
    /// The members, including non-voters.
    pub members: Membership,
}

/// The newest member list in these log lines, which may come from any server. It can be one change
/// out of date, because a server that was down during a change starts with the earlier list.
#[must_use]
pub fn newest<'l>(lines: impl IntoIterator<Item = &'l str>, pods: &[PodName]) -> Option<Listed> {
    let lists = lines.into_iter().filter_map(|line| list(line, pods));
    lists.max_by_key(|listed| listed.at)
}

/// Stores the list in the history, unless a leader has reported the members since the list was
/// logged. `at` is the current wall-clock time, and `now` the same moment on the history's clock.
/// Returns true if the stored members changed.
pub fn learn(history: &mut History, listed: Listed, at: Timestamp, now: Duration) -> bool {
    let ago = |(_, led): &(PodName, Duration)| now.saturating_sub(*led);
    let told = history.last_led.as_ref().map(ago);
    let told = if history.members.is_some() {
        told
    } else {
        None
    };
    let is_newer = told.is_none_or(|ago| listed.at.duration_until(at).unsigned_abs() < ago);
    let is_new = is_newer && history.members.as_ref() != Some(&listed.members);
    if is_new {
        history.members = Some(listed.members);
    }
    is_new
}

/// Parses a line in the format of 2.6.2 and 2.7.2: `TIME [INFO]  storage.raft: updating
/// configuration: command=… servers="[{Suffrage:Voter ID:prod-0 Address:prod-0.prod.vault.svc:8201}
/// …]"`. In JSON format, the list is the field `servers`.
fn list(line: &str, pods: &[PodName]) -> Option<Listed> {
    let json = serde_json::from_str::<serde_json::Value>(line).ok();
    let (at, servers) = if let Some(json) = &json {
        json["@message"].as_str()?.strip_suffix(" configuration")?;
        (json["@timestamp"].as_str()?, json["servers"].as_str()?)
    } else {
        let (at, rest) = line.split_once(' ')?;
        let (_, rest) = rest.split_once(LISTS_MEMBERS)?;
        (at, rest.split_once("servers=\"")?.1)
    };
    let servers = servers.strip_prefix("[{")?;
    let (servers, _) = servers.split_once("}]")?;
    let peers: Option<Vec<Peer>> = servers.split("} {").map(|it| peer(it, pods)).collect();
    Some(Listed {
        at: at.parse().ok()?,
        members: Membership {
            peers: peers?,
            autopilot: None,
            assumed: false,
        },
    })
}

fn peer(server: &str, pods: &[PodName]) -> Option<Peer> {
    let (suffrage, rest) = server.strip_prefix("Suffrage:")?.split_once(" ID:")?;
    let (id, address) = rest.split_once(" Address:")?;
    Some(Peer {
        id: id.to_owned(),
        address: address.to_owned(),
        pod: Peer::pod_of(id, address, pods),
        voter: suffrage == "Voter",
        version: None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Log lines from a real 2.7.2 server.
    const LINES: [&str; 4] = [
        "2026-12-18T21:04:11.120Z [INFO]  storage.raft: initial configuration: index=1 \
         servers=\"[{Suffrage:Voter ID:prod-0 Address:prod-0.prod.vault.svc:8201}]\"",
        "2026-12-18T21:04:19.501Z [INFO]  storage.raft: updating configuration: \
         command=AddNonvoter server-id=prod-1 server-addr=prod-1.prod.vault.svc:8201 \
         servers=\"[{Suffrage:Voter ID:prod-0 Address:prod-0.prod.vault.svc:8201} \
         {Suffrage:Nonvoter ID:prod-1 Address:prod-1.prod.vault.svc:8201}]\"",
        "2026-12-18T21:04:17.002Z [INFO]  storage.raft: initial configuration: index=0 servers=[]",
        "2026-12-18T21:04:21.002Z [WARN]  storage.raft: entering follower state",
    ];

    #[test]
    fn a_json_line_gives_the_same_list_as_a_text_line() {
        let line = r#"{"@level":"info","@message":"initial configuration","@module":"storage.raft","@timestamp":"2026-12-18T21:04:11.120000Z","index":1,"servers":"[{Suffrage:Voter ID:prod-0 Address:prod-0.prod.vault.svc:8201}]"}"#;
        let pods = [PodName::of("prod", 0)];
        let listed = newest([line], &pods).expect("a list");
        assert_eq!(Some(listed), newest([LINES[0]], &pods));
    }

    #[test]
    fn voters_are_read_from_the_newest_raft_configuration_in_the_log() {
        let pods = [PodName::of("prod", 0)];
        let listed = newest(LINES, &pods).expect("a list");
        assert_eq!(listed.at.to_string(), "2026-12-18T21:04:19.501Z");
        let peers = listed.members.peers.iter();
        let peers: Vec<(&str, bool, bool)> = peers
            .map(|peer| (peer.id.as_str(), peer.voter, peer.pod.is_some()))
            .collect();
        assert_eq!(peers, [("prod-0", true, true), ("prod-1", false, false)]);
        assert_eq!(newest([LINES[2], LINES[3]], &pods), None);
        // A truncated line gives no member list.
        assert_eq!(newest([&LINES[1][..260]], &pods), None);
    }
}
