//! Helm chart clusters of one or two replicas, whose PodDisruptionBudget never allows an eviction.

use std::{fs, path::Path};

use crate::rehearse::scenarios::rehearse;

/// The exit code and the output of a rehearsal, with whitespace normalized.
fn upgrade(name: &str, scenario: &str) -> (Option<i32>, String) {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("downtime-{name}.yaml"));
    fs::write(&file, format!("name: {name}\n{scenario}\n")).expect("a scenario file");
    let output = rehearse(&format!("--scenario {} --speed max", file.display()));
    let text = String::from_utf8([output.stderr, output.stdout].concat()).expect("UTF-8");
    let words: Vec<&str> = text.split_whitespace().collect();
    (output.status.code(), words.join(" "))
}

fn chart(replicas: u32, more: &str) -> String {
    format!("to: 2.7.2\ncluster: {{ strategy: chart, leader: 0, replicas: {replicas}{more} }}")
}

#[test]
fn allow_downtime_plans_and_performs_pod_deletions() {
    for replicas in [1, 2] {
        let scenario = chart(replicas, "") + "\nwaivers: [allowDowntime]";
        let (code, text) = upgrade(&format!("waived-{replicas}"), &scenario);
        assert_eq!(code, Some(0), "{text}");
        let planned = "delete the pod, because PodDisruptionBudget prod never allows an eviction";
        assert_eq!(text.matches(planned).count(), replicas as usize, "{text}");
        assert!(text.contains("deleting pod prod-0"), "{text}");
    }
}

#[test]
fn without_allow_downtime_preflight_names_the_disruption_budget_and_the_flag() {
    for replicas in [1, 2] {
        let (code, text) = upgrade(&format!("refused-{replicas}"), &chart(replicas, ""));
        assert_eq!(code, Some(3), "{text}");
        assert!(
            text.contains("PodDisruptionBudget prod never allows"),
            "{text}"
        );
        assert!(text.contains("Pass --allow-downtime"), "{text}");
        assert!(!text.contains("every voter back"), "{text}");
    }
}

#[test]
#[ignore = "long"]
fn waiting_for_unseal_keys_is_not_limited_by_the_timeout_for_an_election() {
    for replicas in [1, 2] {
        let scenario = chart(replicas, ", keysAfter: 3m") + "\nwaivers: [allowDowntime]";
        let (code, text) = upgrade(&format!("shamir-{replicas}"), &scenario);
        assert_eq!(code, Some(0), "{text}");
    }
}
