//! The checks of the members' votes and addresses, and of their removal by autopilot.

use std::time::Duration;

use super::{Healthy, each_is};
use crate::{
    decide::example::Example,
    model::{
        check::{
            finding::Verdict::{Fail, Pass, Skipped, Warn},
            waiver::Waiver,
        },
        fact::Fact,
        server::{
            dead_servers::Cleanup,
            raft::{Autopilot, Membership},
        },
    },
};

impl Healthy {
    fn members(&mut self) -> &mut Membership {
        let Fact::Known(list) = &mut self.world.observed.membership else {
            panic!("no list")
        };
        list
    }

    fn with_servers(&mut self, replicas: u32) -> &mut Self {
        self.world = Example::of("2.6.2", replicas);
        self.run.target.replicas = replicas;
        self
    }

    fn demote_last(&mut self, is_permanent: bool) {
        let list = self.members();
        let peer = list.peers.last_mut().expect("a peer");
        peer.voter = false;
        let non_voters = is_permanent.then(|| peer.id.clone()).into_iter().collect();
        list.autopilot = Some(Autopilot {
            in_contact: Vec::new(),
            healthy: true,
            failure_tolerance: 1,
            non_voters,
        });
    }

    fn addressed_by(&mut self, host: fn(&str) -> String) {
        let ip = self.world.voters().pods[0].ip.clone().expect("an IP");
        self.members().peers[0].address = format!("{}:8201", host(&ip));
    }

    fn cleans_up(&mut self, minutes: u64, min_quorum: usize) {
        let threshold = Duration::from_secs(minutes * 60);
        self.survey.cleanup = Some(Fact::Known(Cleanup::On {
            threshold,
            min_quorum,
        }));
        self.intent.start_timeout = Duration::from_secs(300);
    }
}

#[test]
fn a_permanent_non_voter_is_accepted_only_if_three_voters_remain() {
    each_is(
        "raft.voters-are-pods",
        &[
            (|f| f.with_servers(4).demote_last(true), Pass),
            (|f| f.with_servers(4).demote_last(false), Fail),
            (|f| f.demote_last(true), Fail),
        ],
    );
}

#[test]
fn a_raft_address_based_on_the_pod_ip_fails_unless_there_is_only_one_server() {
    each_is(
        "raft.addresses",
        &[
            (|f| f.addressed_by(str::to_owned), Fail),
            (
                |f| {
                    f.addressed_by(|ip| {
                        format!("{}.vault.pod.cluster.local", ip.replace('.', "-"))
                    });
                },
                Fail,
            ),
            (|f| f.addressed_by(|_| "10.96.0.7".to_owned()), Pass),
            (|f| f.with_servers(1).addressed_by(str::to_owned), Pass),
        ],
    );
}

#[test]
fn dead_server_cleanup_warns_if_it_could_remove_a_server_before_the_run_times_out() {
    const ID: &str = "raft.dead-servers";
    each_is(
        ID,
        &[
            (|f| f.cleans_up(1, 3), Pass),
            (|f| _ = f.with_servers(5), Skipped),
            (|f| f.with_servers(5).cleans_up(1, 3), Warn),
            (|f| f.with_servers(5).cleans_up(1, 5), Pass),
            (|f| f.with_servers(5).cleans_up(20, 3), Pass),
        ],
    );
    let finding = Healthy::new().finding(ID, |f| {
        f.with_servers(5).cleans_up(20, 3);
        f.run.waivers.push(Waiver::WaitForUnseal);
    });
    let numbers = "after 1200 s without contact, but the run waits up to 1800 s";
    assert!(finding.message.contains(numbers), "{finding:?}");
}
