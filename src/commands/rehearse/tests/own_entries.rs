//! Upgrades of an idle cluster whose new leader rejects baoctl's requests for a Raft entry.

use super::cluster::{Cluster, DONE};
use crate::{
    commands::rehearse::command_line::Purpose,
    sim::servers::{Release, scripted::Scripted},
};

const RENEWAL: &str = "auth/token/renew-self";
const ERROR: &str = "failed to fetch jwt during renewal";

fn idle(matches: fn(&str, bool) -> bool) -> Cluster {
    let cluster = Cluster::new("name: x\nto: 2.7.2\ncluster: { strategy: chart }");
    let mut world = cluster.world.lock();
    world.servers.stop_writes();
    world.servers.script(Some(Scripted {
        since: Release::two(7, 1),
        matches,
        error: Some(ERROR),
    }));
    drop(world);
    cluster
}

#[test]
fn a_token_that_the_new_leader_cannot_renew_does_not_stall_the_run() {
    let mut cluster = idle(|path, _| path == RENEWAL);
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        DONE,
        "{}",
        cluster.report()
    );
}

#[test]
fn if_every_request_fails_the_halt_shows_the_error_and_names_no_pod() {
    let mut cluster = idle(|path, is_wrapped| path == RENEWAL || is_wrapped);
    cluster.start(Purpose::Upgrade);
    let halt = cluster.result().halt.expect("a halt");
    assert!(
        halt.pod.is_none() && halt.message.contains(ERROR),
        "{halt:?}"
    );
    cluster.world.lock().servers.script(None);
    assert_eq!(cluster.follow_halt(), DONE, "{}", cluster.report());
}
