//! Checks of autopilot's state and configuration.

use super::Preflight;
use crate::{
    decide::{
        facts::{members::promotion, unseal},
        safety::quorum,
        waiting::timeouts,
    },
    model::{
        advice::command::Command,
        check::{CheckId, finding::Finding},
        fact::Fact,
        names::PodName,
        server::dead_servers::Cleanup,
    },
};

pub(super) fn dead_servers(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftDeadServers;
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let Some(list) = observed
        .membership
        .known()
        .filter(|it| !it.assumed && run.kind().replaces_pods())
    else {
        return Finding::skipped(ID, "no listed member is restarted");
    };
    let limit = match &preflight.survey.cleanup {
        _ if !Cleanup::is_possible(list) => None,
        None => return Finding::skipped(ID, "the token cannot read the autopilot configuration"),
        Some(Fact::Unknown(why)) => {
            return Finding::warn(
                ID,
                format!("the autopilot configuration could not be read: {why}"),
            );
        }
        Some(Fact::Known(cleanup)) => cleanup.limit(list),
    };
    let Some(limit) = limit else {
        return Finding::pass(ID, "autopilot removes no server");
    };
    let start = timeouts::for_start(preflight.intent.start_timeout, observed);
    let (wait, reason) = if unseal::is_manual(run) {
        (unseal::TIMEOUT.max(start), "for its unseal keys")
    } else {
        (start, "for it to start")
    };
    let removal = format!(
        "autopilot removes a server from Raft after {} s without contact",
        limit.as_secs()
    );
    if limit >= wait {
        return Finding::pass(ID, removal);
    }
    let command = Command::new("bao", "operator raft autopilot set-config");
    Finding::warn(
        ID,
        format!(
            "{removal}, but the run waits up to {} s {reason}",
            wait.as_secs()
        ),
    )
    .remedy(
        "A removed server must join again with an empty volume. The run counts down to the removal",
    )
    .run(
        "To allow the whole wait",
        command.arg(format!(
            "-dead-server-last-contact-threshold={}s",
            wait.as_secs()
        )),
    )
}

pub(super) fn health(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftAutopilot;
    match &preflight.survey.autopilot {
        Fact::Known(Some(autopilot)) if autopilot.healthy => Finding::pass(
            ID,
            format!("healthy, failure tolerance {}", autopilot.failure_tolerance),
        ),
        Fact::Known(Some(autopilot)) => {
            let tolerance = autopilot.failure_tolerance;
            let observed = &preflight.survey.observed;
            let members = observed.membership.known();
            let lost =
                members.map_or_else(Vec::new, |members| quorum::strangers(members, observed));
            let why = if lost.is_empty() {
                "baoctl checks each server itself".to_owned()
            } else {
                format!("no pod matches Raft voter {}", lost.join(", "))
            };
            Finding::warn(
                ID,
                format!(
                    "autopilot reports that the cluster is unhealthy, with failure tolerance \
                     {tolerance}; {why}"
                ),
            )
        }
        Fact::Known(None) => Finding::skipped(ID, "the token cannot read the autopilot state"),
        Fact::Unknown(why) => {
            Finding::warn(ID, format!("the autopilot state could not be read: {why}"))
        }
    }
}

/// Checks that autopilot's list of permanent non-voters contains no current voter and no former
/// member. A listed voter is about to lose its vote. A former member's ID stays on the list even
/// after its volume is wiped, so the next server with that ID joins but is never promoted
/// (`docs/facts/openbao.md` O24).
pub(super) fn non_voter_list(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftNonVoterList;
    let survey = preflight.survey;
    let (members, autopilot) = match (&survey.observed.membership, &survey.autopilot) {
        (Fact::Known(members), Fact::Known(Some(autopilot))) => (members, autopilot),
        (_, Fact::Known(None)) => {
            return Finding::skipped(ID, "the token cannot read the autopilot state");
        }
        (Fact::Unknown(why), _) | (_, Fact::Unknown(why)) => {
            return Finding::unknown(
                ID,
                format!("the list of non-voters could not be read: {why}"),
            );
        }
    };
    // A blue/green run itself adds IDs to this list and removes them.
    if preflight.run.kind().changes_membership() && preflight.resuming {
        return Finding::skipped(ID, "the unfinished upgrade is changing the voters");
    }
    let listed = &autopilot.non_voters;
    let losing: Vec<&str> = members
        .voters()
        .map(|peer| peer.id.as_str())
        .filter(|id| listed.iter().any(|listed| listed == id))
        .collect();
    if !losing.is_empty() {
        let pods = losing.iter().map(|id| PodName((*id).to_owned()));
        return Finding::fail(
            ID,
            format!(
                "these voters were demoted and will become non-voters: {}",
                losing.join(", ")
            ),
        )
        .steps(pods.map(|pod| promotion(&pod, Some(members))));
    }
    let gone: Vec<&str> = listed
        .iter()
        .map(String::as_str)
        .filter(|id| !members.peers.iter().any(|peer| peer.id == *id))
        .collect();
    if gone.is_empty() {
        return Finding::pass(ID, format!("permanent non-voters: {}", listed.len()));
    }
    Finding::warn(
        ID,
        format!(
            "these IDs are listed as permanent non-voters but are not Raft members: {}",
            gone.join(", ")
        ),
    )
    .remedy("A server that joins with one of these IDs stays a non-voter until you promote it")
}
