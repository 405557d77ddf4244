//! The checks that run before the first change. Every check runs, even if another fails. A check
//! with the verdict `Unknown` could not be evaluated, and stops the run as a failure does.

mod access;
mod audit;
mod autopilot;
mod backup;
mod blocked;
pub mod blue_green;
mod catalog;
pub mod chart;
mod cluster;
pub(super) mod config;
mod cure;
mod disruption_budget;
pub(crate) mod doubt;
pub(crate) mod idle;
mod intent;
mod lock_out;
pub(crate) mod missing_flags;
mod no_token;
mod node_id;
mod nodes;
mod occasion;
mod operator;
mod ownership_marks;
mod pending_spec;
mod per_pod;
mod plugin_stanzas;
mod plugins;
mod problems;
mod proposal;
mod quota;
mod raft;
pub(crate) mod read_only;
pub(crate) mod record;
mod refused_template;
mod replacement;
mod reviewer_token;
mod scaling;
mod seal;
mod seal_key;
pub(crate) mod seal_migration;
pub(super) mod services;
mod storage;
mod token;
pub(crate) mod trial;
mod version;
mod without_raft;
mod workload;

pub(crate) use self::{
    intent::{ExistingFile, Intent, TrialUse},
    occasion::{Restart, Subject},
    problems::without_change,
    proposal::{ProposedSet, without_restart},
    without_raft::{restart_offer, withdrawn_offer},
};
pub use catalog::CHECKS;

use std::time::Duration;

use self::{problems::Problems, scaling::Scaling};
use super::{
    assessment::{Context, assess},
    facts::{self, pending::changed_key},
    safety::irreversible,
    steps::chart_partition,
};
use crate::model::{
    assessment::Assessment,
    audit_device::AuditDevice,
    chart_hold::ChartHold,
    check_id,
    cluster::{Cluster, ImageFailurePolicy},
    command::Command,
    dead_servers::Cleanup,
    endpoint::Caller,
    evidence::Evidence,
    fact::Fact,
    finding::{self, Finding, Verdict},
    login_failure::LoginFailure,
    names::PodName,
    next_step::NextStep,
    one_way_limit::OneWayLimit,
    pending_spec::PendingSpec,
    record::RunRecord,
    remark,
    replacement::Replacement,
    reviewer_token::ReviewerToken,
    server_config::Server,
    survey::Survey,
    trial::{Assignment, Proof, TrialMode},
    upgrade_line::{Opening, UpgradeLine},
    version::Version,
    version_data::VersionData,
    waiver::Waiver,
};

/// The input of every check.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Preflight<'a> {
    intent: &'a Intent,
    /// The planned record of a new run, or the stored one of an unfinished run.
    run: &'a RunRecord,
    /// Whether baoctl or the operator has already begun the run.
    resuming: bool,
    survey: &'a Survey,
    assessment: &'a Assessment,
}

impl Preflight<'_> {
    /// Whether a running server has an earlier seal key than its replacement would.
    fn has_changed_key(&self) -> bool {
        changed_key(&self.survey.evidence.pending, &self.survey.observed).is_some()
    }

    /// Whether a cure returns its pods to an earlier template.
    fn has_earlier_template(&self) -> bool {
        let revisions = self
            .survey
            .evidence
            .revisions
            .known()
            .map_or(&[][..], Vec::as_slice);
        facts::cure::has_earlier_template(&self.run.cures, &self.survey.observed, revisions)
    }
}

/// The result of the checks.
pub(crate) struct Report {
    pub(crate) findings: Vec<Finding>,
    pub(crate) restart: Restart,
    /// What the run's trial must show, if it has one.
    pub(crate) trial: Option<Assignment>,
}

/// Evaluates every check.
pub(crate) fn check(intent: &Intent, run: &RunRecord, is_resumed: bool, survey: &Survey) -> Report {
    let mut observed = survey.observed.clone();
    // With `--set-image`, no new pod gets the image that the template has now.
    if let (Fact::Known(set), Some(_)) = (&mut observed.voters, run.template_image) {
        set.image = Some(run.target.image.clone());
    }
    let preflight = &Preflight {
        intent,
        run,
        resuming: is_resumed || run.took_over,
        survey: &without_disproved_settings(survey),
        assessment: &assess(&observed, &survey.evidence),
    };
    let findings = evaluate(preflight);
    let restart = preflight.restart();
    let trial = match restart {
        Restart::None => None,
        _ => trial::assignment(preflight, trial::proof(preflight, &findings)).ok(),
    };
    Report {
        findings,
        restart,
        trial,
    }
}

fn without_disproved_settings(survey: &Survey) -> Survey {
    let context = Context {
        observed: &survey.observed,
        evidence: &survey.evidence,
    };
    let mut corrected = survey.clone();
    if let Fact::Known(servers) = &mut corrected.evidence.configuration {
        for server in servers {
            context.drop_disproved(server);
        }
    }
    corrected
}

fn evaluate(preflight: &Preflight<'_>) -> Vec<Finding> {
    let evidence = &preflight.survey.evidence;
    let assessment = preflight.assessment;
    let problems = Problems::new(preflight);
    let trial = trial::assignment(preflight, Proof::None);
    let or_refusal = |it| pending_spec::or_refusal(preflight, it);
    let mut findings = Vec::new();
    access::check(preflight, &mut findings);
    token::check(preflight, &mut findings);
    cluster::check(preflight, &mut findings);
    ownership_marks::check(preflight, &mut findings);
    operator::check(
        preflight,
        preflight.survey.image_failure_policy,
        &mut findings,
    );
    findings.push(pending_spec::check(preflight));
    version::check(preflight, &mut findings);
    workload::check(preflight, &problems, &mut findings);
    findings.push(replacement::check(preflight));
    findings.push(storage::check(preflight));
    findings.push(config::differences(preflight));
    findings.push(or_refusal(seal::unchanged(preflight)));
    findings.push(plugin_stanzas::check(preflight));
    findings.push(or_refusal(audit::devices(preflight, trial.is_ok())));
    findings.push(replacement::untested(preflight));
    services::check(preflight, &mut findings);
    blue_green::check(preflight, &mut findings);
    nodes::check(preflight, &problems, evidence, &mut findings);
    nodes::advise_connection(preflight, evidence, &mut findings);
    findings.push(seal::service(
        preflight,
        preflight.survey.seal_log.as_ref(),
        trial.is_ok(),
    ));
    findings.push(seal::namespaces(preflight, &evidence.namespaces));
    findings.push(reviewer_token::check(preflight));
    raft::check(preflight, &problems, &mut findings);
    findings.push(node_id::check(preflight));
    autopilot::check(preflight, &mut findings);
    backup::check(preflight, &mut findings);
    findings.push(trial::pending(&trial));
    chart::check(preflight, &mut findings);
    problems.enforce(preflight, &mut findings);
    without_raft::adapt(preflight, assessment, &mut findings);
    blocked::link(preflight, &problems, &mut findings);
    let (pending, scaling) = (
        &evidence.pending,
        Scaling::of(preflight, evidence, assessment),
    );
    let conclude = |finding| {
        let finding = occasion::conclude(preflight, pending, waived_or_awaited(preflight, finding));
        match scaling.as_ref().and_then(|it| it.exemption(&finding.id)) {
            Some(why) if finding.verdict.stops() => Finding::skipped(&finding.id, why),
            _ if !preflight.run.cures.is_empty() => {
                cure::conclude(preflight, &preflight.intent.subject, finding)
            }
            _ => finding,
        }
    };
    let mut findings: Vec<Finding> = findings.into_iter().map(conclude).collect();
    let last = proposal::check(preflight, pending, scaling.as_ref(), &findings);
    finding::update(&mut findings, last);
    if read_only::applies(preflight, &preflight.intent.subject) {
        let has_trial = trial.is_ok() && preflight.restart() == Restart::ByRun;
        read_only::adapt(preflight, has_trial, &mut findings);
    }
    findings
}

/// A finding does not stop the run if the run waits for its cause to clear, or if the user waives it.
fn waived_or_awaited(preflight: &Preflight<'_>, mut finding: Finding) -> Finding {
    // If only the new version can lead, the run itself brings the leader back.
    let ends_outage = preflight.run.kind().replaces_pods()
        && irreversible::needs_new_leader(preflight.run, &preflight.survey.observed);
    let mut waivers = preflight
        .run
        .waivers
        .iter()
        .chain(&preflight.intent.waivers);
    if (preflight.resuming || preflight.intent.take_over || ends_outage) && is_waited_for(&finding)
    {
        finding.verdict = Verdict::Warn;
        finding.message.push_str(remark::RUN_WAITS);
    } else if finding.verdict.stops()
        && waivers.any(|it| *it == Waiver::IgnoreCheck(finding.id.clone()))
        && !version::is_not_waived_by_id(preflight, &preflight.intent.versions, &finding)
    {
        finding.verdict = Verdict::Ignored;
    }
    finding
}

/// Whether the upgrade is irreversible and has not passed its point of no return. This checks the
/// current leader's version as well as the run record, because the record does not show which
/// versions led during an upgrade that the operator started.
fn is_before_point_of_no_return(preflight: &Preflight<'_>) -> bool {
    irreversible::is_ahead(preflight.run, &preflight.survey.observed)
}

/// Whether at least one finding stops the upgrade, and all that do are checks that could not be
/// evaluated.
#[must_use]
pub fn only_unknown(findings: &[Finding]) -> bool {
    let stopping = || findings.iter().filter(|finding| finding.verdict.stops());
    stopping().next().is_some() && stopping().all(|finding| finding.verdict == Verdict::Unknown)
}

/// Whether this finding is only a warning when an unfinished upgrade is continued, because the run
/// waits for the condition to clear before each step anyway. In the middle of an upgrade, it is
/// normal for a server to be down or sealed, or for the leader to be missing. Refusing to continue
/// would leave the cluster in that state.
fn is_waited_for(finding: &Finding) -> bool {
    let waits = |ids: &[&str]| ids.contains(&finding.id.as_str());
    match finding.verdict {
        Verdict::Unknown => {
            waits(check_id::OF_SERVERS)
                || waits(check_id::OF_RAFT)
                || waits(check_id::OF_TOKEN)
                || waits(&[
                    check_id::COLOURS_CERTIFICATE,
                    check_id::WORKLOAD_REPLACEMENT,
                ])
        }
        Verdict::Fail => waits(&[
            check_id::AUTH_LOGIN,
            check_id::RAFT_ONE_LEADER,
            check_id::RAFT_IN_SYNC,
            check_id::RAFT_VOTERS_ARE_PODS,
            check_id::BAO_UNSEALED,
            check_id::BAO_SEAL_SERVICE,
            check_id::WORKLOAD_REPLACEMENT,
        ]),
        Verdict::Pass | Verdict::Warn | Verdict::Ignored | Verdict::Skipped => false,
    }
}

/// The finding of a check that needs a login, if the run has no token, or if baoctl must first create
/// the login's ServiceAccount.
fn without_login(preflight: &Preflight<'_>, id: &str) -> Option<Finding> {
    if let Some(finding) = no_token::finding(preflight, id) {
        return Some(finding);
    }
    preflight.survey.login_deferred.then(|| {
        Finding::skipped(
            id,
            "the ServiceAccount for the login does not exist yet; this check runs again before \
             the first change",
        )
    })
}

/// The command that runs this upgrade with `image`. A hint must not only name a flag that `resume` or
/// `preflight` lacks.
fn with_image(preflight: &Preflight<'_>, image: &str) -> Command {
    let (run, cluster) = (preflight.run, &preflight.intent.cluster);
    let opening = match run.kind() {
        kind if kind.changes_membership() => Opening::BlueGreen,
        kind if kind.is_on_chart() => Opening::SetImage,
        _ => Opening::Rolling,
    };
    let command = UpgradeLine {
        opening,
        image: Some(image),
        ..UpgradeLine::of(run, cluster)
    }
    .command();
    let takes_over = preflight.intent.take_over && !command.has_flag("--take-over");
    command
        .args(takes_over.then_some("--take-over"))
        .words(run.verify_flag())
}

/// The step that prints the Role for this kind of run.
fn print_role(preflight: &Preflight<'_>) -> NextStep {
    let run = preflight.run;
    let command = Command::baoctl("rbac", &preflight.intent.cluster)
        .optional("--for", run.blue_green.as_ref().map(|_| "bluegreen"))
        .args(run.template_image.is_some().then_some("--set-image"))
        .args(
            chart_partition::is_written(run, &preflight.survey.observed)
                .then_some("--rolling-update"),
        )
        .args(preflight.intent.as_operator.then_some("--as-operator"));
    NextStep::run("To print a Role with the permissions to grant", command)
}

/// The step that prints the OpenBao policy for baoctl's token.
fn print_policy() -> NextStep {
    NextStep::run(
        "To print the OpenBao policy that the token needs",
        Command::new(Command::BAOCTL, "rbac --openbao-policy"),
    )
}

/// Evaluates a check, unless it does not apply to the run's platform.
fn if_applicable(
    preflight: &Preflight<'_>,
    id: &str,
    evaluate: impl FnOnce() -> Finding,
) -> Finding {
    if catalog::applies(id, preflight.run.kind()) {
        evaluate()
    } else {
        Finding::skipped(id, remark::NO_OPERATOR)
    }
}

/// Evaluates a check of the cluster's resource.
fn of_cluster(
    preflight: &Preflight<'_>,
    id: &str,
    question: impl FnOnce(&Preflight<'_>, &Cluster) -> Finding,
) -> Finding {
    let fact = &preflight.survey.observed.cluster;
    if_applicable(preflight, id, || {
        evaluate_fact(id, "the cluster resource", fact, |it| {
            question(preflight, it)
        })
    })
}

/// Evaluates a check on a fact, or returns an unknown finding if the fact could not be read.
fn evaluate_fact<T>(
    id: &str,
    what: &str,
    fact: &Fact<T>,
    evaluate_fact: impl FnOnce(&T) -> Finding,
) -> Finding {
    match fact {
        Fact::Known(value) => evaluate_fact(value),
        Fact::Unknown(why) => Finding::unknown(id, format!("{what} could not be read: {why}")),
    }
}

#[cfg(test)]
mod tests;
