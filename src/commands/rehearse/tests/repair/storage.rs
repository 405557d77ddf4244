//! Tests the incidents in which a server's volume outlives its pod, its node or its claim.
//!
//! `incidents::every_uninterrupted_repair_succeeds` covers the repairs that give such a volume up.

use super::{
    case,
    incidents::{HALTED, OK, REFUSED, exits, passes, transcript},
    setups,
    terminal::{Terminal, words},
    user::{self, NEEDED_RETURN},
};
use crate::sim::repair::Change;

/// The verbs of the `kubectl` commands that made the cluster healthy without further help.
#[track_caller]
fn kubectl_verbs(terminal: &Terminal) -> Vec<String> {
    let transcript = transcript(terminal);
    assert!(!transcript.contains(NEEDED_RETURN), "{transcript}");
    let commands = transcript
        .lines()
        .filter_map(|it| it.split_once("$ kubectl "));
    commands
        .filter_map(|(_, it)| it.trim_start_matches("-n vault ").split(' ').next())
        .map(str::to_owned)
        .collect()
}

#[test]
fn status_undoes_a_scale_down_that_lost_the_quorum() {
    let terminal = passes("scaled-down-lagging");
    assert_eq!(kubectl_verbs(&terminal), ["scale"]);
    assert!(terminal.history.is_empty(), "{}", transcript(&terminal));
}

#[test]
fn status_moves_servers_with_network_volumes_off_their_dead_nodes() {
    let terminal = passes("network-volumes");
    assert_eq!(kubectl_verbs(&terminal), ["taint"]);
    assert!(terminal.history.is_empty(), "{}", transcript(&terminal));
}

#[test]
fn servers_are_moved_off_their_dead_nodes_only_after_their_volumes_are_saved() {
    let mut terminal = case::begin("claims-deleted-on-dead-nodes").0;
    assert_eq!(
        terminal.baoctl(&words("baoctl repair quorum prod -n vault")),
        Ok(())
    );
    assert!(
        !transcript(&terminal).contains("kubectl taint"),
        "{}",
        transcript(&terminal)
    );
    assert_eq!(
        kubectl_verbs(&passes("claims-deleted-on-dead-nodes")),
        ["patch", "taint"]
    );
}

#[test]
fn status_leads_to_a_recovery_if_the_volumes_are_tied_to_the_dead_nodes() {
    assert_eq!(kubectl_verbs(&passes("dead-nodes")), [""; 0]);
}

#[test]
#[ignore = "long"]
fn a_recovery_halts_if_the_new_claims_have_the_old_directories() {
    exits("old-directory start", HALTED);
    exits("old-directory-late start", HALTED);
}

#[test]
fn a_restore_is_refused_while_claims_are_terminating_and_the_advice_saves_their_volumes() {
    let terminal = exits("claims-deleted start", REFUSED);
    assert_eq!(
        kubectl_verbs(&terminal),
        ["patch", "delete", "delete", "delete"]
    );
}

#[test]
fn a_restore_halts_if_a_claim_is_deleted_before_the_restart_of_its_pod() {
    exits(
        "restore start:before:delete-prod-1#1:claim-deleted-0 continue",
        HALTED,
    );
}

#[test]
fn a_saved_claim_of_the_survivor_does_not_wait_for_the_servers_that_need_the_recovery() {
    passes("tainted-nodes start:before:recover-prod-0#1:claim-deleted-0 continue");
}

#[test]
#[ignore = "long"]
fn a_helper_pod_that_keeps_a_deleted_claim_is_deleted_only_after_the_volume_is_saved() {
    let mut terminal =
        case::begin("reinitialize start:before:delete-baoctl-prod-0#2:claim-deleted-0").0;
    assert_eq!(terminal.other(&words("kubectl delete pod prod-0")), Ok(()));
    terminal.wait(45);
    let cancel = words("baoctl repair cancel prod -n vault --skip-unreachable");
    assert_eq!(terminal.baoctl(&cancel), Ok(()));
    terminal.wait(45);
    for expected in ["patch persistentvolume", "delete pod baoctl-prod-0"] {
        let commands = terminal.status().into_iter().filter_map(|it| it.command);
        let mut commands = commands.map(|it| it.to_string());
        let command = commands.find(|it| it.contains(expected));
        let command = command.unwrap_or_else(|| panic!("{}", transcript(&terminal)));
        assert_eq!(terminal.other(&words(&command)), Ok(()));
        terminal.wait(10);
    }
    terminal.history.clear();
    let ended = user::follow_advice(&mut terminal, false);
    assert_eq!(ended, Ok(()), "{}", transcript(&terminal));
}

#[test]
fn a_failed_inspection_leaves_the_helper_pod_of_a_deleted_claim() {
    let case = "reinitialize start:lost:inspect-prod-0#1:claim-deleted-0";
    let writes = case::begin(case).0.world.lock().repair.writes.clone();
    let deletes = |pod: &str| writes.contains(&format!("delete-baoctl-{pod}#1"));
    assert!(deletes("prod-1") && !deletes("prod-0"), "{writes:?}");
    passes(case);
}

#[test]
#[ignore = "long"]
fn a_failed_first_probe_of_an_empty_server_does_not_outdate_the_plan() {
    let mut terminal = case::begin("quorum-lost-claims").0;
    terminal.world.lock().repair.failing_exec = Some("probe-log");
    let command = words(setups::named("quorum-lost-claims").command);
    assert_eq!(terminal.baoctl(&command), Ok(()));
    assert_eq!(terminal.world.lock().repair.failing_exec, None);
    let code = terminal.history[0].code;
    assert_eq!(code, Some(OK[0]), "{}", transcript(&terminal));
}

#[test]
#[ignore = "long"]
fn a_server_that_lost_its_leader_while_it_joined_is_restarted() {
    let terminal = passes("old-directory-corrupt start:before:record#30:corrupt-2 continue");
    let transcript = transcript(&terminal);
    assert!(
        transcript.contains("problem: prod-1 is sealed\n"),
        "{transcript}"
    );
    assert_eq!(kubectl_verbs(&terminal), ["delete"]);
}

#[test]
#[ignore = "long"]
fn a_sealed_server_is_not_restarted_into_a_pending_version_without_a_leader() {
    let (terminal, _) = case::begin("old-directory-corrupt start:before:record#30:corrupt-2");
    let suggests_restart = || {
        let commands = user::commands(&terminal.status());
        commands.contains(&words("kubectl -n vault delete pod prod-1"))
    };
    assert!(suggests_restart(), "{}", transcript(&terminal));
    terminal.world.lock().begin_change(Change::Image);
    terminal.wait(5);
    assert!(!suggests_restart(), "{}", transcript(&terminal));
}

#[test]
fn a_member_keeps_its_claim_if_nothing_would_bind_a_new_one() {
    exits("no-provisioner start", REFUSED);
}

#[test]
#[ignore = "long"]
fn a_node_that_returns_with_the_temporary_cluster_gets_a_repair_instead_of_a_request_for_keys() {
    passes("reinitialize-shamir start:before:upload#1:dead-node-0 continue");
}

#[test]
#[ignore = "long"]
fn a_node_that_returns_with_the_temporary_cluster_is_not_taken_for_a_survivor() {
    let cancelled = || {
        let (mut terminal, result) = case::begin("new-release start:after:init#1:none");
        assert_eq!(result, Ok(()));
        // In this time, prod-1 starts and joins the temporary cluster.
        terminal.wait(45);
        terminal.world.lock().begin_change(Change::DeadNode(1));
        terminal.wait(45);
        let cancel = words("baoctl repair cancel prod -n vault");
        assert_eq!(terminal.baoctl(&cancel), Ok(()));
        terminal
    };
    assert_eq!(user::follow_advice(&mut cancelled(), false), Ok(()));

    let mut terminal = cancelled();
    let skip = words("baoctl repair cancel prod -n vault --accept-data-loss --skip-unreachable");
    assert_eq!(terminal.baoctl(&skip), Ok(()));
    assert!(terminal.world.lock().bring_back());
    terminal.wait(90);
    let start = words("baoctl repair start prod -n vault");
    assert_eq!(terminal.baoctl(&start), Ok(()));
    terminal.wait(45);

    let mut command = words(
        "baoctl repair quorum prod -n vault --survivor prod-1 --lost prod-0,prod-2 \
         --accept-data-loss",
    );
    for (fails, reason) in [(true, "seal status"), (false, "temporary cluster")] {
        terminal.world.lock().servers.fail_seal_status(fails);
        assert_eq!(terminal.baoctl(&command), Ok(()));
        let refused = terminal.history.last().expect("a result");
        assert_eq!(refused.code, Some(REFUSED[0]), "{}", transcript(&terminal));
        assert!(refused.error.contains(reason), "{}", transcript(&terminal));
        command = user::commands(&refused.steps).remove(0);
    }
    assert_eq!(terminal.baoctl(&command), Ok(()));
    assert_eq!(user::follow_advice(&mut terminal, false), Ok(()));
}

#[test]
#[ignore = "long"]
fn a_temporary_cluster_with_a_leader_is_not_healthy() {
    let (mut terminal, _) = case::begin("new-release start:before:upload#1:dead-node-0");
    let skip = words("baoctl repair cancel prod -n vault --accept-data-loss --skip-unreachable");
    assert_eq!(terminal.baoctl(&skip), Ok(()));
    assert!(terminal.world.lock().bring_back());
    terminal.wait(90);
    terminal.status();
    assert_eq!(user::follow_advice(&mut terminal, false), Ok(()));
    let transcript = transcript(&terminal);
    for line in [
        "problem: prod-0 holds the temporary cluster",
        "next: Only if your data is not there, restore",
    ] {
        assert!(transcript.contains(line), "{transcript}");
    }
}

#[test]
#[ignore = "long"]
fn a_repair_keeps_track_of_a_volume_whose_claim_is_deleted_and_saved() {
    passes("reinitialize start:lost:record#14:claim-deleted-0 continue");
    passes("new-release start:lost:record#8:claim-deleted-0");
    passes("new-release start:before:record#24:claim-deleted-0 cancel");
}

#[test]
fn a_deleted_claim_of_another_server_does_not_hold_up_a_member_repair() {
    passes("member-no-login start:after:patch-prod#1:claim-deleted-0 cancel");
}

#[test]
fn a_restore_is_not_uploaded_while_a_claim_is_being_deleted() {
    let terminal = exits(
        "restore start:before:wrap#1:claim-deleted-1 continue",
        HALTED,
    );
    assert_eq!(kubectl_verbs(&terminal), ["patch", "delete"]);
}

#[test]
#[ignore = "long"]
fn a_cancellation_that_skips_a_lost_node_still_stops_the_other_servers() {
    passes("new-release start:before:delete-baoctl-prod-0#4:dead-node-0 continue");
}

#[test]
fn a_removed_server_that_names_the_previous_leader_gets_a_repair() {
    passes("old-directory-member start:after:record#3:dead-node-0 cancel");
}

#[test]
fn the_refusal_of_a_late_new_volume_prints_the_commands_that_use_one() {
    let (mut terminal, _) = case::begin("member-operator start:after:delete-prod-2#1:none");
    let mut run = |command: &str| {
        assert_eq!(terminal.baoctl(&words(command)), Ok(()));
        terminal.history.last().cloned().expect("a result")
    };
    let refusal = run("baoctl repair member prod -n vault prod-2 --new-volume");
    assert!(refusal.error.contains("cannot change"), "{}", refusal.error);
    for command in refusal
        .steps
        .iter()
        .filter_map(|it| it.command.as_ref())
        .take(2)
    {
        let result = run(&command.to_string());
        assert_eq!(result.code.as_slice(), OK, "{command}: {}", result.error);
    }
    assert!(transcript(&terminal).contains("write delete-data-prod-2"));
}

#[test]
#[ignore = "long"]
fn a_recovery_continues_while_the_statefulset_withholds_a_saved_claim() {
    let terminal = passes("quorum-shamir start:before:set-aside-prod-1#1:claim-deleted-1 continue");
    let transcript = transcript(&terminal);
    assert!(
        !transcript.contains("$ baoctl repair cancel"),
        "{transcript}"
    );
}
