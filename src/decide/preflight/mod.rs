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
    occasion::{Restart, Subject},
    problems::without_change,
    proposal::{ProposedSet, without_restart},
    without_raft::{restart_offer, withdrawn_offer},
};
pub use catalog::CHECKS;

use std::time::Duration;

use self::{problems::Problems, scaling::Scaling};
use super::{assessment::assess, safety::irreversible, steps::chart_partition};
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
    intent::Intent,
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
    trial::{Proof, TrialMode},
    upgrade_line::{Opening, UpgradeLine},
    version::Version,
    version_data::VersionData,
    waiver::Waiver,
};

/// The inputs of the checks.
#[derive(Debug, Clone, Copy)]
pub struct Preflight<'a> {
    /// What the user asked for.
    pub intent: &'a Intent,
    /// The run record: the planned one for a new run, or the stored one for an unfinished run.
    pub run: &'a RunRecord,
    /// Whether the run is an unfinished one found in the cluster.
    pub resuming: bool,
    /// The data gathered from the cluster.
    pub survey: &'a Survey,
    /// Whether baoctl impersonates the operator for writes that the operator's admission policy
    /// would otherwise deny (`--as-operator`).
    pub as_operator: bool,
    /// Whether baoctl adds the maintenance annotation to get writes past the operator's admission
    /// policy (`--maintenance-override`).
    pub maintenance: bool,
    /// The user who runs the command.
    pub invoker: Invoker<'a>,
}

/// The user who runs a command.
#[derive(Debug, Clone, Copy)]
pub struct Invoker<'a> {
    /// The user's name, as the API server reports it.
    pub user: &'a str,
    /// Whether the user is prompted for confirmation before any change.
    pub asked: bool,
}

/// Further inputs of the checks. They are separate because adding fields to the public
/// [`Preflight`] would break its callers.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Supplement {
    pub(crate) image_failure_policy: ImageFailurePolicy,
    pub(crate) login_failure: Option<LoginFailure>,
    /// Whether baoctl has a credential, and withholds it only because the servers have no TLS.
    pub(crate) lacks_plain_http_consent: bool,

    /// Autopilot's settings for removing dead servers. `None` if they were not needed, or the token
    /// may not read them.
    pub(crate) cleanup: Option<Fact<Cleanup>>,
    /// The type of an external seal, and the lines about it in the leader's log.
    pub(crate) seal_log: Option<(String, Vec<String>)>,
    /// The cluster's audit devices, if they are known and a stanza needs to be compared with them.
    pub(crate) audit_table: Option<Vec<AuditDevice>>,
    /// The reviewer tokens that Kubernetes auth methods store. `None` if no server could be asked.
    pub(crate) reviewer_tokens: Option<Fact<Vec<ReviewerToken>>>,
    pub(crate) trial: TrialMode,
    pub(crate) start_timeout: Duration,
    pub(crate) versions: VersionData,
    pub(crate) one_way_limit: Option<OneWayLimit>,
    /// Only selects the advice, because a Job has other remedies than a person.
    pub(crate) is_unattended: bool,
    pub(crate) caller: Caller,
    pub(crate) subject: Subject,
    pub(crate) restart: Restart,
    /// The pods of a cure. Empty for any other run.
    pub(crate) cures: Vec<PodName>,
    /// Whether a cure returns its pods to an earlier template.
    pub(crate) has_earlier_template: bool,
    /// The version of the data, if the leader, a volume or a log shows it.
    pub(crate) data_version: Option<Version>,
    /// What is wrong with the file of the run's snapshot on this machine.
    pub(crate) snapshot_file: Option<Finding>,
    /// Whether a running server has an earlier seal key than its replacement would.
    pub(crate) has_changed_key: bool,
    pub(crate) chart_hold: ChartHold,
    /// `None` if the run stops no pod.
    pub(crate) replacements: Option<Fact<Vec<Replacement>>>,
    /// A changed probe that a running server fails. It is requested only if no server is spare.
    pub(crate) failed_probe: Option<String>,
    pub(crate) pending_spec: PendingSpec,
}

/// Evaluates every check.
pub(crate) fn check_with(
    preflight: &Preflight<'_>,
    supplement: &Supplement,
    evidence: &Evidence,
) -> Vec<Finding> {
    let mut observed = preflight.survey.observed.clone();
    // With `--set-image`, no new pod gets the image that the template has now.
    if let (Fact::Known(set), Some(_)) = (&mut observed.voters, preflight.run.template_image) {
        set.image = Some(preflight.run.target.image.clone());
    }
    check_assessed(
        preflight,
        supplement,
        evidence,
        &assess(&observed, evidence),
    )
}

fn check_assessed(
    preflight: &Preflight<'_>,
    supplement: &Supplement,
    evidence: &Evidence,
    assessment: &Assessment,
) -> Vec<Finding> {
    let problems = Problems::new(preflight, supplement, assessment.clone());
    let trial = trial::assignment(preflight, supplement, Proof::None);
    let or_refusal = |it| pending_spec::or_refusal(preflight, supplement, it);
    let mut findings = Vec::new();
    access::check(preflight, supplement, &mut findings);
    token::check(preflight, supplement, &mut findings);
    cluster::check(preflight, supplement, &mut findings);
    ownership_marks::check(preflight, &mut findings);
    operator::check(preflight, supplement.image_failure_policy, &mut findings);
    findings.push(pending_spec::check(preflight, supplement));
    version::check(preflight, supplement, &mut findings);
    workload::check(preflight, &problems, &mut findings);
    findings.push(replacement::check(preflight, supplement));
    findings.push(storage::check(preflight, supplement));
    findings.push(config::differences(preflight, supplement));
    findings.push(or_refusal(seal::unchanged(preflight, supplement)));
    findings.push(plugin_stanzas::check(preflight, supplement));
    findings.push(or_refusal(audit::devices(
        preflight,
        supplement,
        trial.is_ok(),
    )));
    findings.push(replacement::untested(preflight, supplement));
    services::check(preflight, &mut findings);
    blue_green::check(preflight, &mut findings);
    nodes::check(preflight, &problems, evidence, &mut findings);
    nodes::advise_connection(preflight, supplement, evidence, &mut findings);
    findings.push(seal::service(
        preflight,
        supplement.seal_log.as_ref(),
        trial.is_ok(),
    ));
    findings.push(seal::namespaces(
        preflight,
        supplement,
        &evidence.namespaces,
    ));
    findings.push(reviewer_token::check(preflight, supplement));
    raft::check(preflight, &problems, &mut findings);
    findings.push(node_id::check(preflight, supplement));
    autopilot::check(preflight, supplement, &mut findings);
    backup::check(preflight, supplement, &mut findings);
    findings.push(trial::pending(&trial));
    chart::check(preflight, supplement, &mut findings);
    problems.enforce(preflight, &mut findings);
    without_raft::adapt(preflight, supplement, assessment, &mut findings);
    blocked::link(preflight, &problems, &mut findings);
    let (pending, scaling) = (
        &evidence.pending,
        Scaling::of(preflight, supplement, evidence, assessment),
    );
    let conclude = |finding| {
        let finding = occasion::conclude(
            preflight,
            supplement,
            pending,
            waived_or_awaited(preflight, supplement, finding),
        );
        match scaling.as_ref().and_then(|it| it.exemption(&finding.id)) {
            Some(why) if finding.verdict.stops() => Finding::skipped(&finding.id, why),
            _ if !supplement.cures.is_empty() => {
                cure::conclude(preflight, &supplement.subject, finding)
            }
            _ => finding,
        }
    };
    let mut findings: Vec<Finding> = findings.into_iter().map(conclude).collect();
    let last = proposal::check(preflight, supplement, pending, scaling.as_ref(), &findings);
    finding::update(&mut findings, last);
    if read_only::applies(preflight, &supplement.subject) {
        let has_trial = trial.is_ok() && supplement.restart == Restart::ByRun;
        read_only::adapt(preflight, has_trial, &mut findings);
    }
    findings
}

/// A finding does not stop the run if the run waits for its cause to clear, or if the user waives it.
fn waived_or_awaited(
    preflight: &Preflight<'_>,
    supplement: &Supplement,
    mut finding: Finding,
) -> Finding {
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
        && !version::is_not_waived_by_id(preflight, &supplement.versions, &finding)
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
        .args(preflight.as_operator.then_some("--as-operator"));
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
