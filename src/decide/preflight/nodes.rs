//! Checks of the status that each server reports.

use std::collections::BTreeSet;

use super::{Preflight, Problems, per_pod, without_login};
use crate::{
    decide::{
        assessment::Context, facts::versions::is, safety::leader_candidates::STANDBY_READS_CHECK,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::ProblemId,
        check::{
            CheckId,
            finding::{Finding, Verdict},
            missing_flag::MissingFlag,
            remark::Remark,
            waiver::Waiver,
        },
        cluster::Cluster,
        config::server_config::{SHAMIR, Server},
        fact::Fact,
        kubernetes::endpoint::Route,
        names::{PodName, Pool},
        run::run_kind::TargetSource,
        server::{connection_failure::ConnectionFailure, node::NodeView},
    },
};

/// Every pod that the cluster should have, with its server's responses.
fn nodes<'a>(preflight: &Preflight<'a>) -> Vec<(PodName, Option<&'a NodeView>)> {
    let observed = &preflight.survey.observed;
    [
        observed.workload(Pool::Voters),
        observed.workload(Pool::ReadReplicas),
    ]
    .into_iter()
    .flatten()
    .flat_map(crate::model::kubernetes::workload::Workload::pod_names)
    .map(|name| {
        let node = observed.node(&name);
        (name, node)
    })
    .collect()
}

/// Lists the servers that did not respond, with the reasons; `None` if all responded.
pub(super) fn silent(preflight: &Preflight<'_>) -> Option<String> {
    let errors = nodes(preflight).into_iter().filter_map(|(name, node)| {
        let why = match node {
            Some(node) => node.health.unknown()?,
            None => "not contacted",
        };
        Some((name.to_string(), why.to_owned()))
    });
    per_pod::merged(errors)
}

/// The finding of a check that reports why servers did not respond.
fn no_response(preflight: &Preflight<'_>, id: CheckId, why: &str) -> Finding {
    let finding = Finding::unknown(id, format!("baoctl cannot reach {why}"));
    let cluster = preflight.survey.observed.cluster.known();
    if cluster.is_some_and(Cluster::accepts_only_proxies) {
        return finding.remedy(
            "The listeners accept connections only from authorized proxies \
             (proxyProtocolBehavior: deny_unauthorized). Also authorize 127.0.0.1, which is the \
             source address of a port-forward",
        );
    }
    finding
}

/// The usual causes if no Ready server responds to an unattended command, whose flags have worked before
/// or come from baoctl's chart.
fn connection_advice(preflight: &Preflight<'_>) -> Option<NextStep> {
    let evidence = &preflight.survey.evidence;
    let observed = &preflight.survey.observed;
    let silent = observed.nodes.iter().filter_map(|(pod, node)| {
        let cause = node.health.cause()?;
        observed
            .pod(pod)?
            .ready
            .then(|| (pod.clone(), cause.connection_failure()))
    });
    let (pods, causes): (Vec<PodName>, Vec<_>) = silent.unzip();
    if !preflight.intent.is_unattended || pods.is_empty() {
        return None;
    }
    let step = if causes
        .iter()
        .all(|it| *it == Some(ConnectionFailure::InvalidCertificate))
    {
        let action = "If a renewal has replaced the CA, the servers still present their old \
                      certificate. Reload it";
        Context { observed, evidence }.reload(action, &pods)
    } else if preflight.intent.caller.route == Route::Direct
        && pods.len() == observed.nodes.len()
        && causes.iter().all(Option::is_none)
    {
        NextStep::note(
            "The pods are Ready, so a NetworkPolicy or a mesh may block this connection. To go \
             through the API server instead, pass --connect port-forward",
        )
    } else {
        return None;
    };
    Some(step)
}

pub(super) fn check_unsealed(preflight: &Preflight<'_>) -> Finding {
    let finding = all_unsealed(preflight, &Problems::new(preflight));
    if finding.verdict.stops() {
        return finding.steps(connection_advice(preflight));
    }
    finding
}

fn all_unsealed(preflight: &Preflight<'_>, problems: &Problems) -> Finding {
    const ID: CheckId = CheckId::BaoUnsealed;
    let all = nodes(preflight);
    let is_sealed = |node: Option<&NodeView>| {
        node.is_some_and(|node| node.health.known().is_some() && !node.is_unsealed())
    };
    let sealed = all.iter().filter(|(_, node)| is_sealed(*node));
    let sealed: Vec<&str> = sealed.map(|(name, _)| name.as_str()).collect();
    if !sealed.is_empty() {
        let names = sealed.join(", ");
        return problems.fail_or(ID, || {
            Finding::fail(ID, format!("these servers are sealed or empty: {names}"))
        });
    }
    if let Some(finding) = problems.permanent(ID) {
        return finding;
    }
    match silent(preflight) {
        Some(why) => no_response(preflight, ID, &why),
        None if all.is_empty() => Finding::unknown(ID, "no servers were found"),
        None => Finding::pass(ID, format!("{} servers", all.len())),
    }
}

pub(super) fn auto_unseal(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoAutoUnseal;
    let servers = match &preflight.survey.evidence.configuration {
        Fact::Known(servers) if servers.is_empty() => {
            return Finding::skipped(ID, "no servers were found");
        }
        Fact::Known(servers) => servers,
        Fact::Unknown(why) => {
            return Finding::unknown(
                ID,
                format!("the server configuration could not be read: {why}"),
            );
        }
    };
    let waits = preflight.run.waives(&Waiver::WaitForUnseal);
    match servers.iter().find_map(Server::next_seal) {
        Some(seal) if seal != SHAMIR => Finding::pass(ID, seal),
        Some(_) if waits => check_manual_unseal(preflight),
        Some(_) => Finding::fail(
            ID,
            "auto-unseal is not configured, so a restarted server stays sealed",
        )
        .steps(if preflight.intent.is_asked {
            vec![NextStep::note(
                "Configure auto-unseal, or pass --wait-for-unseal and have the unseal key holders \
                 ready",
            )]
        } else {
            without_key_holders(preflight)
        })
        .needs(MissingFlag::WaitForUnseal),
        None => Finding::unknown(
            ID,
            "neither the configuration nor a server reports the seal type",
        ),
    }
}

/// In a job that no person watches, `--wait-for-unseal` would leave a server sealed.
pub(super) fn without_key_holders(preflight: &Preflight<'_>) -> Vec<NextStep> {
    vec![
        NextStep::run(
            "With the unseal key holders present, run this on a terminal",
            Command::guided_upgrade(&preflight.intent.cluster),
        ),
        NextStep::note("Pass --wait-for-unseal only if an unsealer enters the keys for you"),
    ]
}

/// With manual unsealing, the liveness probe must not restart a new pod while it is sealed.
fn check_manual_unseal(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoAutoUnseal;
    let voters = preflight.survey.observed.workload(Pool::Voters);
    match voters.map(|workload| &workload.spares_sealed) {
        Some(Fact::Known(true)) => Finding::warn(
            ID,
            "each new pod stays sealed until you unseal it, and the cluster is missing one voter \
             during that time",
        )
        .remark(
            if preflight.intent.is_asked || preflight.intent.has_person {
                Remark::UnsealToConfirm
            } else {
                Remark::ManualUnseal
            },
        )
        .remedy("Have the unseal key holders ready. baoctl prints the unseal command for each pod"),
        Some(Fact::Known(false)) => Finding::fail(
            ID,
            "the liveness probe restarts a sealed server, which discards the unseal keys entered \
             so far",
        )
        .remedy(
            "Append &sealedcode=204 to the probe's path (server.livenessProbe.path in the Helm \
             chart), or disable the probe",
        ),
        Some(Fact::Unknown(why)) => Finding::unknown(
            ID,
            format!("cannot determine whether the liveness probe restarts a sealed server: {why}"),
        ),
        None => Finding::unknown(ID, "the StatefulSet could not be read"),
    }
}

pub(super) fn tls(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoTls;
    let problems = &Problems::new(preflight);
    if let Some(why) = &preflight.survey.no_trust {
        return Finding::fail(
            ID,
            format!(
                "baoctl cannot verify the servers' certificates, so it did not contact them: {why}"
            ),
        )
        .remedy("Pass the servers' CA certificate with --ca-cert FILE");
    }
    if problems.has(ProblemId::CertificateExpired)
        && let Some(finding) = problems.stop_new_run(ID)
    {
        return finding;
    }
    let spec = preflight.survey.observed.cluster.known().map(|it| &it.spec);
    if let Some(why) = silent(preflight) {
        return no_response(preflight, ID, &why);
    }
    if spec.is_some_and(|spec| spec.plain_http) {
        if preflight.intent.caller.route == Route::PortForward {
            return Finding::pass(
                ID,
                "the servers do not use TLS, but the port-forward is encrypted up to their nodes",
            );
        }
        return Finding::warn(
            ID,
            "the servers do not use TLS, so requests, including the token, can be read or \
             modified on the pod network",
        )
        .remark(Remark::PlainHttp);
    }
    match preflight.survey.certificate.as_ref().map(|it| &it.expires) {
        Fact::Unknown(why) => Finding::unknown(
            ID,
            format!("the certificate's expiry time could not be read: {why}"),
        ),
        Fact::Known(expires) => {
            let run = preflight.run;
            let now = preflight.survey.observed.at;
            let mut all = preflight.survey.evidence.certificates.values();
            let lasts =
                all.len() > 0 && all.all(|it| !it.served.is_near_end(now) || it.is_renewed(now));
            // A restart can bring the new certificate. A new version must not halt halfway for lack of one.
            if run.from != run.target.version
                && expires.duration_since(now).as_secs() < 3600
                && !lasts
            {
                return problems.fail_or(ID, || {
                    Finding::fail(ID, format!("the server certificate expires at {expires}"))
                        .remedy("Renew the certificate before you upgrade")
                });
            }
            let warning = problems.finding(ID, Verdict::Warn);
            warning.unwrap_or_else(|| Finding::pass(ID, format!("verified, valid until {expires}")))
        }
    }
}

pub(super) fn versions_uniform(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoVersionsUniform;
    let versions: BTreeSet<String> = nodes(preflight)
        .into_iter()
        .filter_map(|(_, node)| Some(node?.version()?.to_string()))
        .collect();
    let list = versions.iter().cloned().collect::<Vec<_>>().join(", ");
    if let Some(why) = silent(preflight) {
        return Finding::unknown(ID, why);
    }
    match versions.len() {
        0 => Finding::unknown(ID, "no server reports its version"),
        1 if versions
            .iter()
            .all(|version| is(version, &preflight.run.from))
            || preflight.resuming
            || preflight.intent.take_over
            // Without an operator there is no status. A sealed server can be newer than its data.
            || preflight.survey.observed.has_user_template() =>
        {
            Finding::pass(ID, list)
        }
        // The run replaces no pod. It corrects the status, which a paused operator does not.
        1 if is(&list, &preflight.run.target.version)
            && !preflight.run.kind().changes_membership() =>
        {
            Finding::pass(ID, list)
        }
        1 => Finding::fail(
            ID,
            format!(
                "all servers run {list}, but status.currentVersion is {}",
                preflight.run.from
            ),
        )
        .remedy("Wait for the operator to reconcile the status"),
        _ if preflight.resuming
            || preflight.intent.take_over
            || preflight.run.kind().target_source() != TargetSource::Spec =>
        {
            Finding::skipped(
                ID,
                format!("mixed versions are expected during an unfinished upgrade: {list}"),
            )
        }
        _ => Finding::fail(ID, format!("the servers run different versions: {list}")),
    }
}

pub(super) fn one_cluster_id(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoOneClusterId;
    let problems = &Problems::new(preflight);
    let ids: BTreeSet<&str> = nodes(preflight)
        .into_iter()
        .filter_map(|(_, node)| node?.health.known()?.cluster_id.as_deref())
        .collect();
    let silent = silent(preflight);
    let several = match (&silent, ids.len()) {
        (Some(_), _) if preflight.resuming || preflight.intent.take_over => None,
        (None, 2..) => problems.finding(ID, Verdict::Fail),
        _ => problems.stop_new_run(ID),
    };
    several.unwrap_or_else(|| match (silent, ids.first()) {
        (Some(why), _) => Finding::unknown(ID, why),
        (None, Some(id)) => Finding::pass(ID, *id),
        (None, None) => Finding::unknown(ID, "no server reports its cluster ID"),
    })
}

/// Checks that standby reads are enabled. A standby proves that it can lead by serving a read
/// itself, so with reads disabled, every standby appears unable to lead (O20).
pub(super) fn standby_reads(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = STANDBY_READS_CHECK;
    let problems = &Problems::new(preflight);
    let run = preflight.run;
    let has_standby = run.target.replicas != 1 || !run.kind().replaces_pods();
    let servers = preflight.survey.evidence.configuration.known();
    let next = servers.and_then(|all| Some(&all.first()?.next));
    let is_off = has_standby && next.is_some_and(|it| it.standby_reads_disabled);
    // Only warn about a server that cannot lead, because replacing its pod may fix it.
    if (preflight.resuming || !is_off)
        && let Some(finding) = problems.finding(ID, Verdict::Warn)
    {
        return finding;
    }
    if !has_standby {
        return Finding::pass(ID, "there is no standby");
    }
    let Some(next) = next else {
        return Finding::skipped(ID, "the configuration is unknown; see bao.auto-unseal");
    };
    if let Some(gap) = next.gap.as_ref()
        && !is_off
    {
        return Finding::skipped(ID, format!("disable_standby_reads is unknown: {gap}"));
    }
    let told =
        "disable_standby_reads is set, so baoctl cannot verify that a standby can become leader";
    if !is_off {
        return Finding::pass(ID, "standbys serve reads");
    }
    if preflight.resuming {
        // Only warn, because a rollback may not need this verification.
        return Finding::warn(ID, told);
    }
    Finding::fail(ID, told).remedy(format!(
        "To upgrade without this verification, pass --ignore-check {ID}. A new server whose setup \
         failed is then detected only after it is elected"
    ))
}

/// Checks that each standby forwarded a test write. A standby that cannot reach its leader reports
/// a healthy status, but client writes through it fail (openbao#3676, openbao#3899).
pub(super) fn standby_forwards(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BaoStandbyForwards;
    let problems = &Problems::new(preflight);
    if let Some(finding) = problems
        .stop_new_run(ID)
        .or_else(|| without_login(preflight, ID))
    {
        return finding;
    }
    let survey = preflight.survey;
    match &survey.idle_entry {
        Fact::Known(true) => {}
        // `auth.idle-entry` reports this failure and its remedy.
        Fact::Known(false) => return Finding::skipped(ID, "the token cannot make a test write"),
        Fact::Unknown(why) => {
            return Finding::unknown(ID, format!("no test write was made: {why}"));
        }
    }
    let unanswered = (survey.forwards.iter())
        .filter_map(|(pod, it)| Some((pod.to_string(), it.unanswered()?.to_string())));
    if let Some(why) = per_pod::merged(unanswered) {
        return no_response(preflight, ID, &why);
    }
    let refused = survey
        .forwards
        .iter()
        .filter_map(|(pod, forwarded)| Some((pod.to_string(), forwarded.unknown()?.to_owned())));
    if let Some(refused) = per_pod::merged(refused) {
        let message = format!("a test write was not forwarded to the leader by {refused}");
        return if preflight.resuming || preflight.intent.take_over {
            Finding::warn(ID, message)
        } else if refused.contains("internal error") {
            Finding::fail(ID, message).remedy("Read the logs of these standbys and of the leader")
        } else {
            Finding::fail(ID, message).remedy(
                "Allow traffic between the pods on port 8201. Client writes through these \
                 standbys fail too",
            )
        };
    }
    match (silent(preflight), survey.forwards.len()) {
        (Some(why), _) => Finding::unknown(ID, why),
        (None, 0) => Finding::pass(ID, "there is no standby"),
        (None, count) => {
            Finding::pass(ID, format!("all standbys ({count}) forwarded a test write"))
        }
    }
}
