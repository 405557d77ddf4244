//! Tests of server shutdown and restart.

use super::bench::{NEW, OLD, three};
use crate::sim::processes::{Probed, Process, Processes, Settings};

#[test]
fn a_leader_transfers_leadership_and_exits_on_sigterm() {
    for (release, gap, exit) in [(OLD, 490..=600, 570..=671), (NEW, 30..=110, 1000..=2001)] {
        for seed in 0..10 {
            let mut bench = three(release, seed);
            let uid = bench.uid("prod-0");
            bench.servers.terminate(&uid, bench.now);
            assert!(bench.health("prod-0").is_none(), "nothing listens");
            let began = bench.now;
            bench
                .until(2000, |bench| bench.active().is_some())
                .expect("a new one");
            // The health request was refused immediately, so `began` is still the time of the
            // SIGTERM.
            let took = bench.now.since(began).as_millis();
            assert!(gap.contains(&took), "{release}: {took}");
            bench.exits(&uid, 3000).expect("an exit");
            let took = bench.now.since(began).as_millis();
            assert!(exit.contains(&took), "{release}: {took}");
            assert_eq!(
                bench.servers.process(&uid),
                Some(Process::Exited { code: 0 })
            );
        }
    }
}

#[test]
fn sigterm_after_a_step_down_waits_for_the_ten_second_pause_to_end() {
    for (after, least, most) in [(700, 9750, 10_100), (3000, 7450, 7800), (11_500, 20, 230)] {
        let mut bench = three(NEW, 5);
        let uid = bench.uid("prod-0");
        bench.servers.step_down(bench.now);
        bench.wait(after);
        bench.servers.terminate(&uid, bench.now);
        assert!(bench.health("prod-0").is_none(), "its listeners are closed");
        let took = bench.exits(&uid, 15_000).expect("an exit");
        assert!((least..=most).contains(&took), "+{after}: {took}");
    }
}

#[test]
fn leader_shutdown_is_delayed_while_it_dials_a_replaced_pod() {
    for (after, least, most) in [(3000, 6900, 7010), (9800, 570, 680)] {
        let mut bench = three(OLD, 1);
        let uid = bench.uid("prod-2");
        bench.servers.terminate(&uid, bench.now);
        bench.exits(&uid, 1000).expect("an exit");
        bench.start("prod-2", NEW);
        bench.wait(after);
        let uid = bench.uid("prod-0");
        bench.servers.terminate(&uid, bench.now);
        let took = bench.exits(&uid, 15_000).expect("an exit");
        assert!((least..=most).contains(&took), "+{after}: {took}");
    }
}

#[test]
fn leader_shutdown_is_not_delayed_by_a_killed_follower_whose_pod_remains() {
    let mut bench = three(OLD, 1);
    let uid = bench.uid("prod-2");
    bench.servers.kill(&uid, bench.now);
    bench.wait(1000);
    let uid = bench.uid("prod-0");
    bench.servers.terminate(&uid, bench.now);
    let took = bench.exits(&uid, 15_000).expect("an exit");
    assert!((570..=671).contains(&took), "{took}");
}

#[test]
fn a_leader_without_followers_takes_three_seconds_to_shut_down() {
    let mut bench = three(OLD, 1);
    for pod in ["prod-1", "prod-2"] {
        let uid = bench.uid(pod);
        bench.servers.kill(&uid, bench.now);
    }
    let uid = bench.uid("prod-0");
    bench.servers.terminate(&uid, bench.now);
    let took = bench.exits(&uid, 5000).expect("an exit");
    assert!((2900..=3101).contains(&took), "{took}");
}

#[test]
fn a_restarted_standby_is_ready_before_it_is_caught_up() {
    let mut late = 0;
    for seed in 0..10 {
        let mut bench = three(OLD, seed);
        let uid = bench.uid("prod-2");
        bench.servers.terminate(&uid, bench.now);
        let took = bench.exits(&uid, 1000).expect("an exit");
        assert!((30..=221).contains(&took), "{took}");
        let uid = bench.start("prod-2", NEW);
        let ready = bench.until(1000, |bench| {
            bench.servers.process(&uid) == Some(Process::Running(Probed::Ready))
        });
        assert!((140..=402).contains(&ready.expect("ready")), "{ready:?}");
        assert_eq!(bench.health("prod-2"), Some(429));
        let before = bench.node("prod-2").applied;
        let answer = bench.get("prod-2", "sys/leader").expect("an answer").body;
        assert_eq!(
            answer["leader_address"],
            "https://prod-0.prod.vault.svc:8200"
        );
        assert_eq!(answer["raft_applied_index"], before);
        let took = bench.until(7000, |bench| bench.node("prod-2").applied > before);
        late += u64::from(took.expect("it is reached") > 1000);
        assert_eq!(bench.active().as_deref(), Some("prod-0"));
    }
    assert!(late > 3, "{late}");
}

#[test]
fn killing_a_server_breaks_its_in_flight_requests() {
    let mut bench = three(OLD, 9);
    bench.servers.hold_download("prod-0", bench.now);
    bench.servers.step_down(bench.now);
    let ticket = bench.send("prod-0", "GET", "sys/leader", "");
    bench.wait(5000);
    assert!(bench.servers.answers().is_empty(), "it hangs");
    let uid = bench.uid("prod-0");
    bench.servers.kill(&uid, bench.now);
    let reply = bench.answer(ticket, 0).expect("an end");
    assert!(matches!(reply, crate::sim::servers::Reply::Broken));
    assert_eq!(
        bench.servers.process(&uid),
        Some(Process::Exited { code: 137 })
    );
}

#[test]
fn a_container_with_a_non_openbao_image_exits_with_code_1() {
    let mut bench = three(OLD, 1);
    let uid = bench.uid("prod-2");
    bench.servers.kill(&uid, bench.now);
    let image = "docker.io/library/busybox:latest";
    bench.launch("prod-2", "x", image, Settings::default());
    assert_eq!(
        bench.servers.process("x"),
        Some(Process::Exited { code: 1 })
    );
    assert_eq!(bench.servers.process("never"), None);
    assert!(!bench.servers.log("x").is_empty());
}
