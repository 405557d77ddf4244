//! Compares the halt report of each example scenario that halts with a golden file.

use std::{fs, path::Path};

use crate::{
    rehearse::scenarios::{examples, play},
    support::golden,
};

/// Returns the halt report of a scenario, without the invariant checker's summary.
fn halt(file: &Path) -> String {
    let output = play("rolling", &format!("--scenario {}", file.display()));
    let told = String::from_utf8(output.stderr).expect("UTF-8");
    let at = told
        .find("\nhalted, ")
        .unwrap_or_else(|| panic!("{}: {told}", file.display()));
    let (halt, rest) = told[at + 1..].split_once("Rehearsal (").expect("a verdict");
    let (_, next) = rest.split_once("\nNext").expect("what to type");
    format!("{halt}Next{next}")
}

#[test]
fn the_halt_for_a_missing_image_shows_evidence_cluster_state_and_next_steps() {
    golden::check(
        "halts/image-missing.txt",
        &halt("examples/image-missing.yaml".as_ref()),
    );
}

#[test]
#[ignore = "long"]
fn a_halt_report_shows_evidence_cluster_state_and_next_steps() {
    let mut kept = 0;
    for file in examples() {
        let text = fs::read_to_string(&file).expect("an example");
        if !(text.contains("exit: 5") || text.contains("exit: 6")) {
            continue;
        }
        kept += 1;
        let name = file.file_stem().expect("a name").display();
        golden::check(&format!("halts/{name}.txt"), &halt(&file));
    }
    assert!(kept >= 14, "only {kept} examples halt");
}
