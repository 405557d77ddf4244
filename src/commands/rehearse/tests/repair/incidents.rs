//! Individual cases, most of which were first seen on real clusters.

use super::{
    case,
    setups::{MAIN, VARIANTS},
    terminal::{Terminal, has, words},
};
use crate::model::exit_code::ExitCode;

/// Runs a case until the cluster is healthy.
#[track_caller]
fn passes(case: &str) -> Terminal {
    let (terminal, result) = case::run(case);
    assert_eq!(result, Ok(()), "{case}\n{}", transcript(&terminal));
    terminal
}

/// Also checks the exit code of the last command that the case names.
#[track_caller]
fn exits(case: &str, expected: &[ExitCode]) -> Terminal {
    let terminal = passes(case);
    let code = terminal.history[case.split(' ').count() - 2].code;
    assert!(
        code.is_some_and(|it| expected.contains(&it)),
        "{case}: exit {code:?}\n{}",
        transcript(&terminal)
    );
    terminal
}

fn transcript(terminal: &Terminal) -> String {
    terminal.world.lock().repair.transcript.join("\n")
}

const OK: &[ExitCode] = &[ExitCode::Ok];
const REFUSED: &[ExitCode] = &[ExitCode::PreflightFailed];
const HALTED: &[ExitCode] = &[ExitCode::Halted, ExitCode::HaltedAtRisk];

#[test]
fn every_uninterrupted_repair_succeeds() {
    for setup in MAIN.iter().chain(VARIANTS) {
        exits(&format!("{} start", setup.name), OK);
    }
}

#[test]
fn an_unreachable_majority_is_not_treated_as_lost() {
    exits("quorum-partitioned start", REFUSED);
    let steps = case::begin("quorum-partitioned").0.status();
    assert!(
        !steps
            .iter()
            .filter_map(|it| it.command.as_ref())
            .any(|it| has(&it.args, "quorum")),
        "{steps:?}"
    );
}

#[test]
fn cancelling_needs_consent_once_the_restored_server_has_served() {
    exits(
        "reinitialize start:after:delete-prod-0#2:writes cancel",
        REFUSED,
    );
}

#[test]
fn a_snapshot_is_not_restored_again_after_the_marker_expires() {
    exits("restore start:after:upload#1:day continue", HALTED);
}

#[test]
fn a_restore_halts_if_the_image_changes() {
    exits(
        "restore start:before:delete-prod-1#1:image continue",
        HALTED,
    );
}

#[test]
fn following_a_leader_with_a_new_image_needs_consent() {
    let case = "reinitialize start:after:delete-prod-0#2:image continue";
    let terminal = exits(case, HALTED);
    let accepted = &terminal.history[2];
    assert!(
        has(&accepted.command, "--accept-new-version"),
        "{}",
        transcript(&terminal)
    );
    assert_eq!(accepted.code, Some(ExitCode::Ok));
}

#[test]
fn a_snapshot_is_restored_into_a_new_ordered_release() {
    exits("new-release start", OK);
    exits("new-release start:after:init#1:none continue", OK);
}

#[test]
fn cancelling_returns_the_data_of_a_voter_that_was_not_removed() {
    exits(
        "member start:before:remove-peer-prod-2#1:corrupt-1 cancel",
        OK,
    );
}

#[test]
fn a_member_is_not_stopped_after_another_voter_fails() {
    exits(
        "member start:before:delete-prod-2#1:corrupt-1 continue",
        HALTED,
    );
}

#[test]
fn a_snapshot_with_another_raft_tls_key_is_restored() {
    exits("restore-tls-key start", OK);
}

#[test]
fn a_snapshot_with_another_seal_key_leaves_no_empty_cluster_serving() {
    let (terminal, result) = case::begin("reinitialize-seal-key start");
    assert_eq!(
        (result, terminal.history[0].code),
        (Ok(()), Some(ExitCode::HaltedAtRisk))
    );
    terminal.wait(30);
    assert_eq!(terminal.world.lock().servers.is_active("prod-0"), None);
    exits("reinitialize-seal-key start cancel", OK);
}

#[test]
fn a_recovery_halts_if_the_lost_voters_return() {
    exits(
        "quorum-crashing start:before:recover-prod-2#1:return continue",
        HALTED,
    );
}

#[test]
fn cancelling_does_not_leave_a_server_that_a_job_initialized() {
    exits(
        "member-shamir start:after:unblock-prod-2#1:init-job cancel",
        REFUSED,
    );
}

#[test]
fn servers_join_a_survivor_that_retry_join_omits() {
    exits("quorum-unlisted start", OK);
}

#[test]
fn a_restore_halts_if_a_job_initializes_the_empty_server() {
    exits(
        "reinitialize start:after:unblock-prod-0#1:init-job continue",
        HALTED,
    );
}

#[test]
fn the_printed_commands_return_to_the_data_before_a_restore() {
    let terminal = exits("reinitialize start", OK);
    for step in terminal.history[0]
        .steps
        .iter()
        .filter(|it| it.description.starts_with("Only to return"))
    {
        let command = step.command.as_ref().expect("a command");
        assert_eq!(terminal.other(&words(&command.to_string())), Ok(()));
    }
    assert_eq!(
        terminal.other(&words("kubectl delete pod prod-0 prod-1 prod-2")),
        Ok(())
    );
    terminal.wait(60);
    let world = terminal.world.lock();
    assert_eq!(world.check_health(), Ok(()));
    let restores: Vec<u32> = world.servers.live_data().map(|it| it.1.restore).collect();
    assert_eq!(restores, [0]);
}

#[test]
fn a_blocked_pod_with_another_image_is_replaced_when_a_released_record_continues() {
    passes("new-release start:before:record#30:image format-3 continue");
}

#[test]
fn the_printed_restart_ends_the_old_policies_after_a_skipped_step() {
    let terminal = passes("restore start:after:upload#1:none cancel:after:lease#1:corrupt-2");
    assert!(transcript(&terminal).contains("$ baoctl upgrade rolling"));
}

#[test]
fn status_leads_from_withheld_pods_to_healthy_voters() {
    let history = passes("withheld").history;
    let commands: Vec<&str> = history.iter().map(|it| it.command[2].as_str()).collect();
    assert_eq!(commands, ["start", "member"]);
}

#[test]
fn a_pod_on_a_dead_node_is_deleted_only_with_the_printed_statement() {
    let (mut terminal, _) = case::begin("dead-node");
    assert_eq!(
        terminal.baoctl(&words(
            "baoctl repair member prod -n vault prod-2 --accept-data-loss"
        )),
        Ok(())
    );
    assert_eq!(terminal.world.lock().repair.writes, [""; 0]);
    let printed = terminal.history[0].steps[0]
        .command
        .clone()
        .expect("a command");
    assert_eq!(terminal.baoctl(&words(&printed.to_string())), Ok(()));
    assert_eq!(terminal.world.lock().check_health(), Ok(()));
}

#[test]
fn a_restore_without_a_login_prints_one_that_needs_none() {
    let (mut terminal, _) = case::begin("restore-no-login start");
    let printed = terminal.history[0]
        .steps
        .iter()
        .rev()
        .find_map(|it| it.command.clone())
        .expect("a command");
    assert!(has(&printed.args, "--reinitialize"), "{printed}");
    assert_eq!(terminal.baoctl(&words(&printed.to_string())), Ok(()));
    assert_eq!(terminal.history[1].code, Some(ExitCode::Ok));
}

#[test]
fn a_second_failure_during_a_change_of_volumes_has_a_way_out() {
    passes("dead-nodes start:after:record#5:init-job continue");
    passes("new-volume start:before:delete-data-prod-2#1:corrupt-1 cancel");
    passes("new-volume start:before:record#2:corrupt-2 cancel");
}
