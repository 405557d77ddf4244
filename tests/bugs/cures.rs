//! The injected bugs for cures and for commits in mid-run. Only the library's tests run several commands on
//! one cluster, and simulate a volume that a helper pod reads.

use std::{collections::BTreeSet, path::Path, process::Command};

use super::{each, program};

/// Each bug, and the test that must fail with it.
const SUITE: &[(&str, &str)] = &[
    (
        "PodVersionForData",
        "a_pod_that_never_served_does_not_give_the_data_its_version",
    ),
    (
        "CuresWithoutReplacement",
        "a_pod_is_not_cured_if_its_replacement_cannot_be_created",
    ),
    (
        "CuresWithoutEvidence",
        "a_refused_template_stays_refused_while_its_server_is_down",
    ),
    (
        "UnpinnedConfig",
        "a_commit_in_mid_run_is_checked_before_the_next_pod_stops",
    ),
    (
        "IgnoresRevertedCommit",
        "no_server_leads_with_a_commit_that_was_reverted_before_its_check",
    ),
    ("KeepsWaivers", "a_waiver_does_not_cover_a_later_commit"),
    (
        "UnknownLeaderIsRecovery",
        "a_commit_is_checked_although_the_leader_is_unknown_during_the_checks",
    ),
];

/// Runs the `named` bugs, or all if none is named. Returns whether each fails a test that passes without it.
pub(crate) fn are_caught(named: &BTreeSet<String>) -> bool {
    let is_named = |it: &&(&str, &str)| named.is_empty() || named.contains(it.0);
    let cases: Vec<_> = SUITE.iter().filter(is_named).collect();
    if cases.is_empty() {
        return true;
    }
    let tests = program::library_tests();
    let results = each(&cases, |(bug, test)| {
        let is_caught = passes(&tests, test, "") && !passes(&tests, test, bug);
        let verdict = if is_caught { "caught" } else { "MISSED" };
        println!("{bug:22} {verdict:16} {test}");
        is_caught
    });
    !results.contains(&false)
}

fn passes(tests: &Path, test: &str, bug: &str) -> bool {
    let output = Command::new(tests)
        .arg(test)
        .env("BAOCTL_BUG", bug)
        // Unoptimized futures need a larger stack.
        .env("RUST_MIN_STACK", "67108864")
        .output()
        .expect("the tests run");
    String::from_utf8_lossy(&output.stdout).contains(" 1 passed")
}
