//! Whether the new pods can use the cluster's seal.

use super::{
    Preflight,
    config::{evaluate_pending, for_gap, report_unverified, syntax_error, to_be_replaced},
    doubt,
    nodes::without_key_holders,
    plugin_stanzas, seal_key,
};
use crate::{
    decide::{
        assessment::sealed_namespaces,
        facts::{downtime, leadership, maintenance::GUIDE, server_log, startup},
        platform,
        safety::seal,
    },
    model::{
        check::{CheckId, finding::Finding, missing_flag::MissingFlag, waiver::Waiver},
        config::server_config::{Plugin, SHAMIR, Server},
        server::{backends::NamespaceSeal, node::NodeView},
        version_data::Feature,
    },
};

/// A seal that the target no longer includes must be declared as a KMS plugin.
pub(super) fn check_removed(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionRemovedSeal;
    let to = &preflight.run.target.version;
    let removed = preflight
        .intent
        .versions
        .removed(Feature::Seal, &preflight.run.from, to);
    if removed.is_empty() {
        return Finding::pass(ID, "the target version removes no seal type");
    }
    evaluate_pending(preflight, ID, |servers| {
        let next = &servers[0].next;
        let seal = servers.iter().find_map(|server| server.next_seal());
        let lost = servers
            .iter()
            .find_map(|it| startup::missing_seal(it, &removed));
        match (lost, &next.gap) {
            (Some(lost), gap) => {
                let plugin = Plugin::new("kms", lost);
                let message = format!("{to} does not include the {lost} seal");
                let steps = plugin_stanzas::declare(preflight, &plugin);
                let Some(gap) = gap else {
                    return Finding::fail(ID, format!("{message}, and no {plugin} is declared"))
                        .steps(steps);
                };
                let message =
                    format!("{message}, and baoctl cannot tell if {plugin} is declared: {gap}");
                for_gap(preflight, gap, Finding::unknown(ID, message).steps(steps))
            }
            (None, Some(gap)) if seal.is_none() || gap.is_fault() => {
                report_unverified(preflight, ID, "the seal of the new pods", gap)
            }
            (None, _) => Finding::pass(ID, format!("seal {}", seal.unwrap_or(SHAMIR))),
        }
    })
}

/// Judges the seal by the leader's own periodic test. A request that makes the leader use its seal
/// can hang its next step-down, so preflight sends none (`docs/facts/openbao.md` O46).
pub(super) fn service(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoSealService;
    let Some((kind, log)) = &preflight.survey.seal_log else {
        return Finding::skipped(ID, "no leader reports a seal with an external service");
    };
    match server_log::failed_seal_test(log, preflight.survey.observed.at) {
        Some(line) => seal::refusal(format!("the leader cannot use its {kind} seal: {line}")),
        None if downtime::is_unavoidable(preflight.run) && !preflight.has_trial() => {
            let message = format!(
                "only a trial or a restart shows that the {kind} seal can decrypt, and no server \
                 is spare"
            );
            Finding::warn(ID, message)
                .remedy("Check that the new pod may decrypt with the seal's key")
        }
        None => Finding::pass(
            ID,
            format!("the leader has logged no failure of its {kind} seal"),
        ),
    }
}

/// Checks that the seal's type and key stay the same. Changing the seal is a migration, in which
/// every server is unsealed manually.
pub(super) fn check_unchanged(preflight: &Preflight<'_>) -> Finding {
    platform::checks::check_unrendered(preflight, of_stanzas(preflight))
}

fn of_stanzas(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::ConfigSeal;
    evaluate_pending(preflight, ID, |servers| {
        match type_change(preflight) {
            None => {
                // Compare the keys only for unsealed servers: a sealed one may be running with the
                // wrong key.
                let observed = &preflight.survey.observed;
                let unsealed = servers
                    .iter()
                    .filter(|it| observed.node(&it.pod).is_some_and(NodeView::is_unsealed));
                let findings = unsealed.filter_map(|server| key_change(preflight, server));
                let worst = findings.min_by_key(|finding| !finding.verdict.stops());
                match (worst, syntax_error(preflight)) {
                    (Some(worst), Some(error)) if !worst.verdict.stops() => {
                        Finding::skipped(ID, error)
                    }
                    (Some(worst), _) => worst,
                    (None, _) => Finding::pass(ID, "no change of the seal's type or key was found"),
                }
            }
            Some((from, to)) => Finding::fail(
                ID,
                format!("the seal changes from {from} to {to}, so the new pods would not unseal"),
            )
            .remedy(format!(
                "No upgrade migrates a seal. Restore the previous one, or follow {GUIDE}"
            )),
        }
    })
}

/// The present and the next type of the seal, if the run changes it. A server that has failed on
/// another seal does not count if it returns to the leader's.
pub(super) fn type_change<'a>(preflight: &Preflight<'a>) -> Option<(&'a str, &'a str)> {
    let observed = &preflight.survey.observed;
    let servers = preflight.survey.evidence.configuration.known()?;
    let leader = leadership::find_followed(observed)
        .and_then(|pod| servers.iter().find(|it| it.pod == pod)?.reported_seal());
    let returns = |it: &Server| {
        leader.is_some()
            && leader == it.next_seal()
            && !observed.node(&it.pod).is_some_and(NodeView::is_unsealed)
    };
    to_be_replaced(servers, preflight.run, observed)
        .into_iter()
        .filter(|it| !returns(it))
        .find_map(Server::seal_change)
}

/// Whether `config.seal` refuses a change from Shamir to auto-unseal, which only the user can carry out.
pub(super) fn refuses_to_leave_shamir(preflight: &Preflight<'_>) -> bool {
    !is_change_waived(preflight) && type_change(preflight).is_some_and(|it| it.0 == SHAMIR)
}

fn is_change_waived(preflight: &Preflight<'_>) -> bool {
    let waiver = Waiver::IgnoreCheck(CheckId::ConfigSeal);
    preflight.run.waives(&waiver)
}

/// Whether the user lets the run change the seal of a working cluster, which no rollback undoes.
pub(super) fn is_migrated(preflight: &Preflight<'_>) -> bool {
    is_change_waived(preflight)
        && type_change(preflight).is_some()
        && leadership::is_claimed(&preflight.survey.observed)
}

/// The result of `version.one-way-pair` for a change of the seal, if the versions alone are reversible.
pub(super) fn one_way(preflight: &Preflight<'_>) -> Option<Finding> {
    const ID: CheckId = CheckId::VersionOneWayPair;
    let what = format!(
        "the change to the {} seal is irreversible once a new server becomes leader, and an \
         interruption can then make all data unreadable",
        type_change(preflight)?.1
    );
    Some(if !is_migrated(preflight) {
        Finding::skipped(ID, what)
    } else if preflight.run.waives(&Waiver::AcceptOneWay) {
        Finding::warn(ID, what)
    } else {
        Finding::fail(ID, what)
            .remedy(format!("Follow {GUIDE} instead, or pass --accept-one-way"))
            .needs(MissingFlag::AcceptOneWay(None))
    })
}

fn key_change(preflight: &Preflight<'_>, server: &Server) -> Option<Finding> {
    let running = server.running.as_ref()?;
    match &running.gap {
        Some(gap) if running.seal_settings.is_empty() => {
            let may_differ =
                !server.changed_since_start.is_empty() && server.next_seal() != Some(SHAMIR);
            may_differ.then(|| {
                let usual = Finding::warn(
                    CheckId::ConfigSeal,
                    format!("cannot verify that the seal's key stays the same: {gap}"),
                )
                .remedy(
                    "Check that the new configuration includes the key that the servers use now",
                );
                for_gap(preflight, gap, usual)
            })
        }
        _ => seal_key::compare(running, &server.next),
    }
}

/// Warns if namespaces with their own seal need their key holders. A server holds a namespace's key
/// only in memory, and gets it from the leader after a restart (`docs/facts/openbao.md` O33).
pub(super) fn namespaces(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoNamespaceSeals;
    let seals = &preflight.survey.evidence.namespaces;
    let namespaces = &seals.found;
    let paths: Vec<String> = namespaces.iter().map(NamespaceSeal::path).collect();
    let own = format!("these namespaces have their own seal: {}", paths.join(", "));
    let is_unwatched =
        doubt::stops_needed_server(preflight) && !preflight.run.waives(&Waiver::WaitForUnseal);
    if is_unwatched && namespaces.iter().any(|it| !it.is_sealed) {
        Finding::fail(ID, format!("{own}; the restart would seal them"))
            .steps(without_key_holders(preflight))
            .needs(MissingFlag::WaitForUnseal)
    } else if let Some(unchecked) = seals.unchecked()
        && is_unwatched
    {
        Finding::unknown(ID, unchecked).into_doubt()
    } else if let Some(unchecked) = seals.unchecked() {
        let known = (!paths.is_empty()).then(|| format!("; {own}"));
        Finding::warn(ID, unchecked + &known.unwrap_or_default())
    } else if paths.is_empty() {
        Finding::pass(ID, "the token sees no namespace with its own seal")
    } else if downtime::is_unavoidable(preflight.run) {
        Finding::warn(ID, format!("{own}; the restart seals them"))
            .remedy("Have their key holders ready to run `bao namespace unseal` after the run")
    } else if let Some(problem) = sealed_namespaces(namespaces) {
        Finding::warn(ID, problem.message).steps(problem.next_steps)
    } else {
        Finding::pass(
            ID,
            format!("{own}; the new servers get the keys from the leader"),
        )
    }
}
