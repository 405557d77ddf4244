//! Tests the cancellation of a restore whose snapshot may be on a server that baoctl cannot reach.

use super::{
    case,
    incidents::{OK, REFUSED, passes, transcript},
    terminal::{Printed, Terminal, has, words},
    user,
};
use crate::{
    model::exit_code::ExitCode,
    sim::repair::{Change, Interruption, Moment},
};

const SKIP: &str = "baoctl repair cancel prod -n vault --accept-data-loss --skip-unreachable";
const NODE_OFF: &str = "baoctl repair cancel prod -n vault --accept-data-loss --node-off node-0";
/// prod-0 has applied the snapshot when its node dies.
const LOST: &str = "start:before:delete-prod-0#2:dead-node-0";

#[track_caller]
fn run(terminal: &mut Terminal, command: &[String], expected: &[ExitCode]) -> Printed {
    assert_eq!(terminal.baoctl(command), Ok(()), "{}", transcript(terminal));
    let result = terminal.history.last().cloned().expect("a result");
    assert_eq!(result.code.as_slice(), expected, "{}", transcript(terminal));
    result
}

/// Checks that skipping is refused without a write, and runs the command that the refusal prints.
#[track_caller]
fn cancel_as_printed(terminal: &mut Terminal) {
    let refusal = run(terminal, &words(SKIP), REFUSED);
    assert_eq!(terminal.world.lock().repair.writes, [""; 0]);
    let mut commands = user::commands(&refusal.steps).into_iter();
    let command = commands.find(|it| has(it, "--node-off"));
    run(terminal, &command.expect("a command"), OK);
}

/// Lets the node return, follows the advice, and checks that every server has the old data.
#[track_caller]
fn returns_to_the_old_data(terminal: &mut Terminal) {
    terminal.world.lock().bring_back();
    terminal.wait(90);
    // Without the first command, the user cannot fall back on another restore.
    terminal.history.remove(0);
    let ended = user::follow_advice(terminal, false);
    assert_eq!(ended, Ok(()), "{}", transcript(terminal));
    let world = terminal.world.lock();
    let restores: Vec<u32> = world.servers.live_data().map(|it| it.1.restore).collect();
    drop(world);
    assert_eq!(restores, [0], "{}", transcript(terminal));
}

#[test]
#[ignore = "long"]
fn the_old_data_returns_only_after_the_lost_server_has_given_up_its_volume() {
    for variant in ["", "-operator", "-shamir", "-old-directory"] {
        let mut terminal = case::begin(&format!("reinitialize{variant} {LOST}")).0;
        cancel_as_printed(&mut terminal);
        returns_to_the_old_data(&mut terminal);
    }
}

#[test]
fn missing_pods_are_created_before_a_new_volume_can_take_their_node() {
    let mut terminal = case::begin(&format!("reinitialize-ordered {LOST}")).0;
    cancel_as_printed(&mut terminal);
    let writes = terminal.world.lock().repair.writes.clone();
    let mut earlier = writes
        .iter()
        .take_while(|it| !it.starts_with("delete-data-prod-0"));
    assert!(earlier.any(|it| it.starts_with("post-pods")), "{writes:?}");
    returns_to_the_old_data(&mut terminal);
}

#[test]
fn the_receiver_of_a_restore_into_running_servers_is_not_skipped_either() {
    for setup in ["restore", "restore-operator"] {
        let mut terminal = case::begin(&format!("{setup} start:before:upload#1:dead-node-0")).0;
        cancel_as_printed(&mut terminal);
        returns_to_the_old_data(&mut terminal);
    }
}

#[test]
#[ignore = "long"]
fn giving_up_a_server_that_may_have_served_the_snapshot_needs_consent() {
    let mut terminal = case::begin(&format!("reinitialize {LOST}")).0;
    let command = words("baoctl repair cancel prod -n vault --node-off node-0");
    let refusal = run(&mut terminal, &command, REFUSED);
    assert!(
        refusal.error.contains("may have served"),
        "{}",
        refusal.error
    );
    run(&mut terminal, &user::commands(&refusal.steps)[0], OK);
}

#[test]
#[ignore = "long"]
fn a_node_that_dies_after_its_files_are_set_aside_is_not_skipped() {
    let case = "reinitialize start:before:upload#1:none cancel:before:delete-prod-0#1:dead-node-0";
    let mut terminal = case::begin(case).0;
    cancel_as_printed(&mut terminal);
    returns_to_the_old_data(&mut terminal);
}

#[test]
#[ignore = "long"]
fn a_node_that_returns_before_the_claim_is_deleted_keeps_its_volume() {
    let mut terminal = interrupted_after("record#1", Change::Back);
    run(&mut terminal, &words(NODE_OFF), OK);
    returns_to_the_old_data(&mut terminal);
    assert!(!transcript(&terminal).contains("write delete-data-prod-0"));
}

#[test]
#[ignore = "long"]
fn a_repeated_cancellation_replaces_the_volume_once() {
    for write in [
        "delete-data-prod-0#1",
        "delete-prod-0#1",
        "discard-prod-0#1",
    ] {
        let mut terminal = interrupted_after(write, Change::None);
        run(
            &mut terminal,
            &words(&format!("{NODE_OFF} --new-volume")),
            OK,
        );
        let record = transcript(&terminal);
        assert_eq!(
            record.matches("Released { pod: \"prod-0\"").count(),
            1,
            "{record}"
        );
        returns_to_the_old_data(&mut terminal);
    }
}

fn interrupted_after(write: &str, change: Change) -> Terminal {
    let mut terminal = case::begin(&format!("reinitialize {LOST}")).0;
    terminal.world.lock().repair.interruption = Some(Interruption {
        moment: Moment::After,
        write: write.to_owned(),
        change,
    });
    run(&mut terminal, &words(NODE_OFF), &[]);
    terminal.wait(45);
    terminal
}

#[test]
#[ignore = "long"]
fn the_halt_of_the_restore_prints_a_cancellation_that_works() {
    let terminal = passes(&format!("reinitialize {LOST} continue accept"));
    let cancellation = &terminal.history[2];
    assert!(
        has(&cancellation.command, "--node-off"),
        "{}",
        transcript(&terminal)
    );
    assert_eq!(cancellation.code.as_slice(), OK);
}
