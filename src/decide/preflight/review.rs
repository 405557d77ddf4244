//! Adapts the findings to a change that is only proposed, or that an earlier release did not apply.

use crate::{
    decide::facts::{downtime, pod_failure},
    model::{
        check_id,
        command::Command,
        finding::{Finding, Verdict, reported},
        next_step::NextStep,
        observation::Observation,
        pending_change::Pending,
        record::RunRecord,
        remark,
        server_config::{SHAMIR, Server},
    },
};

const ACCEPT_ONE_WAY: &str = "--accept-one-way";
/// How many settings the answer names.
const NAMED: usize = 8;

/// Whether only a flag or a login keeps the restart from starting, if anything does. A credential that
/// does not work is a failure, because the user expects it to apply changes.
pub(crate) fn lacks_only_flags(findings: &[Finding], has_credential: bool) -> bool {
    let mut causes = reported(findings)
        .into_iter()
        .map(|it| it.0)
        .filter(|it| it.verdict.stops());
    causes.all(|it| {
        !it.missing_flags.is_empty()
            || it.id == check_id::BACKUP_SNAPSHOT
            || !has_credential && check_id::OF_TOKEN.contains(&it.id.as_str())
    })
}

/// Preflight must not fail where the upgrade only warns.
pub(crate) fn warn_about_flags(findings: &mut [Finding], has_credential: bool) {
    if lacks_only_flags(findings, has_credential) {
        for finding in findings.iter_mut().filter(|it| it.verdict.stops()) {
            finding.verdict = Verdict::Warn;
        }
    }
}

/// A proposal restarts nothing, so it needs no consent to a restart. Once it is applied, however, any
/// restart can make an upgrade irreversible.
pub(crate) fn waive_restart_flags(findings: &mut [Finding]) {
    for finding in findings.iter_mut().filter(|it| it.verdict.stops()) {
        if !finding.missing_flags.is_empty()
            && finding.missing_flags.iter().all(|it| it != ACCEPT_ONE_WAY)
        {
            finding.verdict = Verdict::Skipped;
        }
    }
}

/// The remedy for a failing container assumes that its correction is applied, but a proposal is not.
/// If only sidecars fail, a proposal that changes their pods may be that correction.
pub(crate) fn allow_for_correction(observed: &Observation, findings: &mut [Finding]) {
    let (Some(cluster), Some(set)) = (observed.user_managed(), observed.voters.known()) else {
        return;
    };
    let unready = || set.pods.iter().filter(|it| !it.ready);
    let may_correct = unready().next().is_some()
        && set.pods.len() == set.replicas as usize
        && unready().all(|it| {
            pod_failure::failing_sidecar(it, observed).is_some()
                && it.revision != set.update_revision
                && it.image == set.image
        });
    let is_early = |it: &NextStep| {
        it.description
            .starts_with("If the template has the correction")
    };
    for finding in findings {
        let is_excused = may_correct
            && finding.verdict == Verdict::Fail
            && [
                check_id::WORKLOAD_REPLICAS_READY,
                check_id::WORKLOAD_DISRUPTION_BUDGET,
            ]
            .contains(&finding.id.as_str());
        if is_excused || finding.next_steps.iter().any(is_early) {
            let verdict = if is_excused {
                Verdict::Warn
            } else {
                finding.verdict
            };
            *finding = Finding::new(&finding.id, verdict, &finding.message).run(
                "If these values correct that, apply them, and then follow",
                Command::baoctl("status", &cluster.reference),
            );
        }
    }
}

/// Skips the checks of a restart that the proposal does not cause.
pub(crate) fn skip_needless(pending: &Pending, findings: &mut [Finding]) {
    let restarts = pending.restarts() > 0 || pending.doubt().is_some();
    for finding in findings.iter_mut().filter(|it| it.verdict != Verdict::Pass) {
        let id = finding.id.as_str();
        let is_health = ["kube.", "cluster.", "auth.", "bao.", "raft."]
            .iter()
            .any(|it| id.starts_with(it));
        let applies = match id {
            check_id::CHART_STRATEGY => pending.changes_template(),
            check_id::CONFIG_CHANGES | check_id::WORKLOAD_REPLICAS_READY => true,
            _ => restarts || is_health && finding.verdict.stops(),
        };
        if !applies {
            *finding = Finding::skipped(
                id,
                format!("not affected by this change: {}", finding.message),
            );
        }
    }
}

/// A difference from a ConfigMap that no upgrade has applied is no failure, because the proposal may
/// be its revert. The upgrade compares the running files.
pub(crate) fn allow_for_revert(pending: &Pending, servers: &[Server], findings: &mut [Finding]) {
    let could_be_running = |it: &Server| {
        it.seal_change().is_none()
            && it
                .reported
                .as_ref()
                .is_some_and(|reported| reported.storage == it.next.storage)
            && it
                .next
                .data_location()
                .is_some_and(|at| at.backing.is_persistent())
    };
    if !pending.may_be_revert() || !servers.iter().all(could_be_running) {
        return;
    }
    let compare = [
        check_id::WORKLOAD_STORAGE,
        check_id::CONFIG_SEAL,
        check_id::CONFIG_AUDIT,
    ];
    for finding in findings
        .iter_mut()
        .filter(|it| it.verdict == Verdict::Fail && compare.contains(&it.id.as_str()))
    {
        *finding = Finding::warn(
            &finding.id,
            format!("if the servers run the live ConfigMap: {}", finding.message),
        )
        .remedy("Apply this change only if it reverts one that the upgrade refused");
    }
}

/// The answer for a change that restarts no server.
pub(crate) fn without_restart(pending: &Pending) -> Finding {
    let message = match (pending.doubt(), pending.labels().first()) {
        (Some(doubt), _) => {
            let message = format!(
                "{} a server only if it finds its configuration changed; this check cannot tell: \
                 {}",
                remark::RESTARTS,
                doubt.evidence()
            );
            return Finding::pass(check_id::CHART_BEHIND, message);
        }
        (None, Some((_, labels))) => format!(
            "the running pods get the new {}",
            labels
                .keys()
                .map(|it| format!("label {it}"))
                .collect::<Vec<_>>()
                .join(" and ")
        ),
        (None, None) => "their pod template and configuration stay the same".to_owned(),
    };
    Finding::pass(
        check_id::CHART_BEHIND,
        format!("{} no server; {message}", remark::RESTARTS),
    )
}

/// Says what changes, how many servers restart, and what that costs.
pub(crate) fn answer(
    pending: &Pending,
    (run, servers): (&RunRecord, &[Server]),
    is_irreversible: bool,
    findings: &[Finding],
) -> Finding {
    let (restarts, settings) = (pending.restarts(), pending.settings());
    let warning = |id| {
        findings
            .iter()
            .find(|it| it.id == id && it.verdict == Verdict::Warn)
    };
    let unheld = warning(check_id::CHART_STRATEGY).map(|_| {
        "unless you pause first, Kubernetes restarts every server without checks".to_owned()
    });
    if restarts == 0 {
        let parts: Vec<String> = [without_restart(pending).message]
            .into_iter()
            .chain(unheld)
            .collect();
        return Finding::pass(check_id::CHART_BEHIND, parts.join("; "));
    }
    let mut parts = vec![format!(
        "{} {}, {} downtime",
        remark::RESTARTS,
        match run.target.replicas {
            1 => "the only server".to_owned(),
            all => format!("{restarts} of {all} servers"),
        },
        if downtime::is_unavoidable(run) {
            "with"
        } else {
            "without"
        },
    )];
    let mut names: Vec<String> = settings
        .iter()
        .take(NAMED)
        .map(ToString::to_string)
        .collect();
    names.extend((settings.len() > NAMED).then(|| format!("and {} more", settings.len() - NAMED)));
    parts.push(format!("changes: {}", names.join(", ")));
    if pending.may_be_revert() {
        parts.push(
            "the servers may not run the live ConfigMap yet, so a revert can need fewer restarts"
                .to_owned(),
        );
    }
    if servers.iter().any(|it| it.next_seal() == Some(SHAMIR)) {
        parts.push("each restarted server needs the unseal keys".to_owned());
        parts.extend(warning(check_id::SERVICE_NOT_READY_ADDRESSES).map(|it| it.message.clone()));
    }
    if is_irreversible {
        parts.push(format!("only a snapshot can return it to {}", run.from));
    }
    let waived = findings.iter().filter(|it| it.verdict == Verdict::Skipped);
    let mut flags: Vec<&str> = waived
        .flat_map(|it| &it.missing_flags)
        .map(|it| {
            if it.starts_with("--snapshot") {
                "--snapshot DIRECTORY"
            } else {
                it
            }
        })
        .chain(is_irreversible.then_some(ACCEPT_ONE_WAY))
        .collect();
    flags.sort_unstable();
    flags.dedup();
    parts.extend(unheld);
    parts.extend((!flags.is_empty()).then(|| format!("the upgrade needs {}", flags.join(" "))));
    Finding::pass(check_id::CHART_BEHIND, parts.join("; "))
}
