//! The injected bugs for repairs. Simulated repairs exist only in the library's tests, so these
//! cases run in its test binary.

use std::{collections::BTreeSet, path::Path, process::Command};

use super::{each, program};

/// Each bug, the invariant that it must violate, and the case that shows it.
const SUITE: &[(&str, &str, &str)] = &[
    ("UnreachedForLost", "WritesKept", "quorum-partitioned start"),
    (
        "DiscardsServedData",
        "WritesKept",
        "reinitialize start:after:delete-prod-0#2:writes cancel",
    ),
    (
        "RestoresAgain",
        "WritesKept",
        "restore start:after:upload#1:day continue",
    ),
    (
        "IgnoresNewImage",
        "VersionKept",
        "restore start:before:delete-prod-1#1:image continue",
    ),
    (
        "JoinsTemporaryCluster",
        "RepairFinishes",
        "new-release start:after:init#1:none continue succeeds",
    ),
    (
        "LeavesVoterBlocked",
        "QuorumKept",
        "member start:before:remove-peer-prod-2#1:corrupt-1 cancel",
    ),
    (
        "StopsNeededVoter",
        "QuorumKept",
        "member start:before:delete-prod-2#1:corrupt-1 continue",
    ),
    (
        "RemovesPeerUnchecked",
        "QuorumKept",
        "member start:lost:record#5:corrupt-1",
    ),
    (
        "RecoversBesideQuorum",
        "QuorumKept",
        "quorum-crashing start:before:recover-prod-2#1:return continue",
    ),
    ("DeletesUnretainedVolume", "OldDataKept", "new-volume start"),
    ("SkipsLastCheck", "SuccessIsTrue", "quorum start"),
    ("OmitsMemberRepair", "AdviceWorks", "member-shamir"),
    (
        "DeletesSharedDirectory",
        "AdviceIsSafe",
        "old-directory-member start",
    ),
    (
        "LeavesAbsentVoters",
        "WritesKept",
        "scaled-down-reinitialize start",
    ),
    ("LeavesAbsentVoters", "QuorumKept", "scaled-down start"),
    (
        "OmitsLosslessRemedy",
        "WritesKept",
        "scaled-down-lagging start",
    ),
    ("OmitsLosslessRemedy", "WritesKept", "network-volumes"),
    (
        "GivesUpIntactVolumes",
        "WritesKept",
        "network-volumes start",
    ),
    ("TrustsNewClaims", "WritesKept", "old-directory-late start"),
    (
        "KeepsOldFiles",
        "RepairFinishes",
        "old-directory-member start succeeds",
    ),
    ("IgnoresSupply", "AdviceWorks", "no-provisioner start"),
    ("IgnoresDeletedClaims", "AdviceWorks", "claims-deleted"),
    ("RestartsBeforeRetaining", "AdviceIsSafe", "claims-deleted"),
    (
        "DeletesPodWithClaim",
        "OldDataKept",
        "restore start:before:delete-prod-1#1:claim-deleted-0 continue",
    ),
];

/// Runs the `named` bugs, or all if none is named. Returns whether each was caught in a case that
/// passes without it.
pub(crate) fn are_caught(named: &BTreeSet<String>) -> bool {
    let cases: Vec<_> = SUITE
        .iter()
        .filter(|it| named.is_empty() || named.contains(it.0))
        .collect();
    if cases.is_empty() {
        return true;
    }
    let tests = program::library_tests();
    let results = each(&cases, |(bug, invariant, case)| {
        let (with, without) = (result(&tests, case, bug), result(&tests, case, ""));
        let is_caught = with.contains(invariant) && without == "Ok(())";
        if is_caught {
            println!("{bug:22} {invariant:16} {case}");
        } else {
            println!(
                "{bug:22} {:16} {case}: {with}; without the bug: {without}",
                "MISSED"
            );
        }
        is_caught
    });
    !results.contains(&false)
}

fn result(tests: &Path, case: &str, bug: &str) -> String {
    let output = Command::new(tests)
        .args([
            "repair::sweep::repairs_keep_their_invariants_when_interrupted_at_every_write",
            "--ignored",
            "--nocapture",
        ])
        .envs([("BAOCTL_REPAIR_CASE", case), ("BAOCTL_BUG", bug)])
        // Unoptimized futures need a larger stack.
        .env("RUST_MIN_STACK", "67108864")
        .output()
        .expect("the tests run");
    let text = String::from_utf8_lossy(&output.stdout);
    let result = text.lines().find_map(|line| line.strip_prefix("result: "));
    result.map_or_else(
        || String::from_utf8_lossy(&output.stderr).into_owned(),
        str::to_owned,
    )
}
