//! Checks that the deliberate bugs in `tests/bugs/wrong_rules.yaml`, which rehearsals must catch,
//! still apply to the source.

#[path = "../../bugs/sources.rs"]
mod sources;

use std::path::Path;

#[test]
fn every_deliberate_bug_can_be_patched_into_the_source() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let sources = sources::with_wrong_rules(root).unwrap_or_else(|why| panic!("{why}"));
    let bugs = &sources[Path::new("src/bugs.rs")];
    let unasked: Vec<&str> = bugs
        .lines()
        .filter_map(|line| line.strip_prefix("    ")?.strip_suffix(','))
        .filter(|bug| bug.chars().all(char::is_alphanumeric))
        .filter(|bug| {
            let asks = format!("bugs::has(Bug::{bug})");
            !sources.values().any(|text| text.contains(&asks))
        })
        .collect();
    assert!(unasked.is_empty(), "no rule asks for {unasked:?}");
}
