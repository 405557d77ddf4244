//! However a run stops, the command that it prints finishes it.

use std::time::Duration;

use serde_json::json;

use super::{BLUE_GREEN, Cluster, NEW, OLD, RESOURCE, ROLLING, between, image};
use crate::{
    cli::Cli,
    commands::{
        output::suggestions::Suggestions,
        rehearse::tests::{
            blue_green::on_a_thread,
            cluster::{DONE, KILLED},
        },
    },
    engine::StopReason,
    model::{advice::next_step, exit_code::ExitCode},
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
    },
};

const TAKE_OVER: &str = "resume prod --take-over";
const KINDS: [(&str, &str); 7] = [
    (
        "lock: january",
        "upgrade rolling prod --to 2.6.2 --as-operator",
    ),
    (ROLLING, TAKE_OVER),
    ("strategy: chart", "upgrade rolling prod --to 2.6.2"),
    ("strategy: chart", "upgrade rolling prod --restart"),
    (ROLLING, "upgrade rolling prod --restart"),
    (BLUE_GREEN, "upgrade bluegreen prod --to 2.6.2"),
    (BLUE_GREEN, TAKE_OVER),
];

#[derive(Debug, Clone, Copy)]
enum Way {
    Signal(StopReason),
    OtherUsersPause,
    /// The user pauses a stopped run, and follows what `pause` prints.
    OwnPause,
}

const WAYS: [Way; 5] = [
    Way::OtherUsersPause,
    Way::OwnPause,
    Way::Signal(StopReason::Interrupted),
    Way::Signal(StopReason::Terminated),
    Way::Signal(StopReason::TimedOut),
];

fn pause_after(cluster: &mut Cluster, delay: Duration) {
    let at = cluster.world.lock().now() + delay;
    let is_chart = cluster.scenario.cluster.is_chart();
    let (kind, name) = if is_chart {
        (Kind::Lease, "baoctl-prod")
    } else {
        RESOURCE
    };
    let request = json!({ "by": "colleague", "at": "2026-11-22T10:00:00Z" }).to_string();
    let patch =
        json!({ "metadata": { "annotations": { "baoctl.openbao.org/pause-requested": request } } });
    cluster.meanwhile = Some(Box::new(move |world| {
        let now = world.now();
        let key = Key::new(kind, "vault", name);
        now >= at && world.kubernetes.edit(&key, patch.clone(), "baoctl", now)
    }));
}

/// Returns whether the run had changed the cluster when it stopped.
fn stop_and_follow((shape, command): (&str, &str), way: Way, delay: Duration) -> bool {
    let case = format!("{shape}, {command}, {way:?}, {delay:?}");
    let from = if command.ends_with("--restart") {
        NEW
    } else {
        OLD
    };
    let mut cluster = between(shape, (from, NEW), None);
    if command == TAKE_OVER {
        cluster.declare(NEW);
        cluster.wait(Duration::from_secs(2));
    }
    match way {
        Way::Signal(why) => (cluster.terminate_after, cluster.terminated_by) = (Some(delay), why),
        Way::OwnPause => cluster.terminate_after = Some(delay),
        Way::OtherUsersPause => pause_after(&mut cluster, delay),
    }
    let line = format!("baoctl {command} -n vault");
    let ended = cluster.paste(&line);
    cluster.terminate_after = None;
    assert!(
        ended != DONE && cluster.refusal.is_none(),
        "{case}: {}",
        cluster.report()
    );
    let mut result = cluster.result();
    let is_recorded = cluster.record().is_some();
    assert_eq!(result.recorded, is_recorded, "{case}");
    if !is_recorded {
        assert!(!cluster.report().contains("Progress is stored"), "{case}");
        if result.next.is_empty() || ended == Ended::With(ExitCode::PreflightFailed) {
            return false;
        }
    } else if matches!(way, Way::OwnPause) {
        result = cluster.request_pause().expect("a pause");
    }
    // A rehearsal does not add the typed flags to the commands that it prints. `pause` has none.
    let words: Vec<_> = line.split(' ').map(Into::into).collect();
    let typed = match (way, Cli::of(&words)) {
        (Way::OwnPause, _) if is_recorded => Suggestions::default(),
        (_, Ok(it)) => Suggestions::of(&it.typed),
        other => panic!("{other:?}"),
    };
    let next = next_step::commands(&typed.steps(&result.next_steps));
    let printed = next
        .iter()
        .find(|it| it.starts_with("baoctl"))
        .expect(&case);
    assert_eq!(
        cluster.paste(printed),
        DONE,
        "{case}: {printed}: {}",
        cluster.report()
    );
    assert_eq!(cluster.record(), None, "{case}");
    true
}

#[test]
fn the_commands_that_a_pause_prints_finish_the_run() {
    on_a_thread(|| {
        for way in &WAYS[..2] {
            assert!(stop_and_follow(KINDS[0], *way, Duration::from_secs(15)));
        }
    });
}

#[test]
#[ignore = "long"]
fn each_kind_of_run_is_finished_after_each_kind_of_stop() {
    on_a_thread(|| {
        for kind in KINDS {
            for way in WAYS {
                let delays = [300, 1000, 3000, 12_000].map(Duration::from_millis);
                let changed = delays.map(|it| stop_and_follow(kind, way, it));
                assert!(changed.contains(&true), "{kind:?}, {way:?}");
            }
        }
    });
}

#[test]
fn a_takeover_pauses_the_operator_first_and_survives_a_kill_before_it_has_the_lock() {
    on_a_thread(|| {
        let killed_at = |write| {
            let mut cluster = Cluster::new(&format!(
                "name: stop\nto: {NEW}\ncluster: {{ version: 2.6.1 }}\nfaults: [{{ when: {{ \
                 write: {write} }}, what: {{ crash: {{}} }} }}]"
            ));
            cluster.wait(Duration::from_secs(1));
            cluster.declare(NEW);
            cluster.wait(Duration::from_secs(2));
            assert_eq!(cluster.resume("--take-over"), KILLED);
            cluster
        };
        let mut clusters = (1..10).map(killed_at);
        let mut cluster = clusters
            .find(|it| it.object(RESOURCE)["spec"]["paused"] == true)
            .expect("a pause");
        let resource = cluster.object(RESOURCE);
        assert_eq!(
            resource["status"]["operationLock"]["holder"],
            "openbaocluster/upgrade"
        );
        assert_eq!(resource["spec"]["image"], image(NEW));
        cluster.wait(Duration::from_secs(90));
        let printed = cluster.status().next.remove(0);
        assert_eq!(printed, "baoctl resume prod -n vault --take-over");
        cluster.assert_finishes(&printed, NEW);
    });
}
