//! Tests individual repair failures, most of which reproduce incidents on real clusters.

use super::{
    case,
    setups::{self, MAIN, VARIANTS},
    terminal::{Terminal, has, words},
    user,
};
use crate::model::exit_code::ExitCode;

/// Runs a case until the cluster is healthy.
#[track_caller]
pub(super) fn passes(case: &str) -> Terminal {
    let (terminal, result) = case::run(case);
    assert_eq!(result, Ok(()), "{case}\n{}", transcript(&terminal));
    terminal
}

/// Runs a case until the cluster is healthy, and checks the exit code of the case's last command.
#[track_caller]
pub(super) fn exits(case: &str, expected: &[ExitCode]) -> Terminal {
    let terminal = passes(case);
    let code = terminal.history[case.split(' ').count() - 2].code;
    assert!(
        code.is_some_and(|it| expected.contains(&it)),
        "{case}: exit {code:?}\n{}",
        transcript(&terminal)
    );
    terminal
}

pub(super) fn transcript(terminal: &Terminal) -> String {
    terminal.world.lock().repair.transcript.join("\n")
}

pub(super) const OK: &[ExitCode] = &[ExitCode::Ok];
pub(super) const REFUSED: &[ExitCode] = &[ExitCode::PreflightFailed];
pub(super) const HALTED: &[ExitCode] = &[ExitCode::Halted, ExitCode::HaltedAtRisk];

#[test]
#[ignore = "long"]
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
#[ignore = "long"]
fn cancelling_a_restore_is_refused_once_the_restored_server_has_accepted_writes() {
    exits(
        "reinitialize start:after:delete-prod-0#2:writes cancel",
        REFUSED,
    );
}

#[test]
fn resuming_a_restore_a_day_after_the_upload_halts_instead_of_uploading_again() {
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
#[ignore = "long"]
fn resuming_a_restore_after_the_leaders_image_changed_requires_accept_new_version() {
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
#[ignore = "long"]
fn a_snapshot_is_restored_into_a_new_helm_release_with_ordered_ready_pods() {
    exits("new-release start", OK);
    exits("new-release start:after:init#1:none continue", OK);
}

#[test]
#[ignore = "long"]
fn cancelling_a_restore_stops_an_unreachable_server_of_the_temporary_cluster() {
    passes("new-release start:before:delete-prod-1#1:isolated-1 format-3 cancel");
    exits(
        "new-release start:before:delete-prod-1#1:isolated-1 cancel",
        OK,
    );
}

#[test]
#[ignore = "long"]
fn cancelling_a_restore_is_refused_while_the_emptied_server_is_unreachable() {
    exits(
        "reinitialize start:before:init#1:isolated-0 cancel",
        REFUSED,
    );
}

#[test]
fn a_member_repair_can_be_cancelled_before_the_peer_is_removed() {
    exits(
        "member start:before:remove-peer-prod-2#1:corrupt-1 cancel",
        OK,
    );
}

#[test]
#[ignore = "long"]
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
#[ignore = "long"]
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
#[ignore = "long"]
fn a_recovery_halts_if_the_lost_voters_return() {
    exits(
        "quorum-crashing start:before:recover-prod-2#1:return continue",
        HALTED,
    );
}

#[test]
fn cancelling_is_refused_if_an_init_job_has_initialized_the_emptied_server() {
    exits(
        "member-shamir start:after:unblock-prod-2#1:init-job cancel",
        REFUSED,
    );
}

#[test]
#[ignore = "long"]
fn quorum_recovery_succeeds_if_retry_join_omits_the_surviving_server() {
    exits("quorum-unlisted start", OK);
}

#[test]
#[ignore = "long"]
fn a_restore_halts_if_a_job_initializes_the_empty_server() {
    exits(
        "reinitialize start:after:unblock-prod-0#1:init-job continue",
        HALTED,
    );
}

#[test]
#[ignore = "long"]
fn the_suggested_undo_commands_recover_the_data_from_before_a_restore() {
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
#[ignore = "long"]
fn a_restore_started_by_an_earlier_release_recovers_from_an_image_change() {
    passes("new-release start:before:record#30:image format-3 continue");
}

#[test]
#[ignore = "long"]
fn cancelling_a_restore_after_the_upload_suggests_a_rolling_restart() {
    let terminal = passes("restore start:after:upload#1:none cancel:after:lease#1:corrupt-2");
    assert!(transcript(&terminal).contains("$ baoctl upgrade rolling"));
}

#[test]
fn status_suggests_repair_start_then_repair_member_if_pod_0_blocks_the_other_pods() {
    let history = passes("withheld").history;
    let commands: Vec<&str> = history.iter().map(|it| it.command[2].as_str()).collect();
    assert_eq!(commands, ["start", "member"]);
}

#[test]
fn repairing_a_pod_on_a_dead_node_requires_the_suggested_confirmation_flag() {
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
fn a_restore_that_cannot_log_in_suggests_the_reinitialize_flag() {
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
#[ignore = "long"]
fn the_cluster_is_recoverable_after_a_second_failure_during_volume_replacement() {
    passes("dead-nodes start:after:record#5:init-job continue");
    passes("new-volume start:before:delete-data-prod-2#1:corrupt-1 cancel");
    passes("new-volume start:before:record#2:corrupt-2 cancel");
}

#[test]
fn the_printed_helm_command_reverts_a_pending_image_that_blocks_a_repair() {
    let mut terminal = case::begin("member-shamir").0;
    let pending = words("helm upgrade --set server.image.tag=2.7.2");
    assert_eq!(terminal.other(&pending), Ok(()));
    terminal.wait(5);
    let member = words(setups::named("member-shamir").command);
    assert_eq!(terminal.baoctl(&member), Ok(()));
    let step = terminal.history[0].steps[0].to_string();
    assert!(
        step.contains("server.image.tag to 2.6.2") && step.contains("helm upgrade"),
        "{step}"
    );
    let ended = user::follow_advice(&mut terminal, false);
    assert_eq!(ended, Ok(()), "{}", transcript(&terminal));
}

#[test]
#[ignore = "long"]
fn the_advice_about_labels_and_services_does_not_hinder_a_repair() {
    passes("restore start:before:lease#2:corrupt-1 cancel");
    passes("member start:after:record#11:dead-node-1 continue");
}
