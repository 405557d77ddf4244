//! The checks that run before the first change. Every check runs, even if another fails. A check
//! with the verdict `Unknown` could not be evaluated, and stops the run as a failure does.

mod access;
mod audit;
mod autopilot;
mod backup;
mod blocked;
mod cluster;
pub(super) mod config;
mod cure;
mod disruption_budget;
pub(crate) mod doubt;
pub(crate) mod evaluate;
mod excuse;
pub(crate) mod idle;
mod intent;
mod lock_out;
pub(crate) mod missing_flags;
mod no_token;
mod node_id;
mod nodes;
mod occasion;
mod per_pod;
mod plugin_stanzas;
mod plugins;
mod problems;
mod proposal;
mod quota;
mod raft;
pub(crate) mod read_only;
pub(crate) mod record;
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
mod unanswered;
mod verdict;
mod version;
pub(crate) mod waivers;
mod without_raft;
mod workload;

use self::{evaluate::evaluate, problems::Problems};
pub(crate) use self::{
    intent::{ExistingFile, GivenWaivers, Intent, TrialUse},
    occasion::{Restart, Subject},
    problems::without_change,
    proposal::{ProposedSet, recreates_set, withhold_recreation, without_restart},
    version::affects_key_backups,
    without_raft::{restart_offer, withdrawn_offer},
};
use super::{
    assessment::{Context, assess},
    facts::{self, pending::changed_key},
    safety::irreversible,
    steps::chart_partition,
};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    assessment::Assessment,
    check::{
        CheckId,
        finding::{self, Finding, Verdict},
        missing_flag::MissingFlag,
        waiver::Waiver,
    },
    fact::Fact,
    run::{
        record::RunRecord,
        upgrade_line::{Opening, UpgradeLine},
    },
    survey::Survey,
    trial::{Assignment, Proof},
};

/// The input of every check.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Preflight<'a> {
    pub(super) intent: &'a Intent,
    /// The planned record of a new run, or the stored one of an unfinished run.
    pub(super) run: &'a RunRecord,
    /// Whether baoctl or the operator has already begun the run.
    pub(super) resuming: bool,
    pub(super) survey: &'a Survey,
    pub(super) assessment: &'a Assessment,
}

impl Preflight<'_> {
    /// Whether a running server has an earlier seal key than its replacement would.
    fn has_changed_key(&self) -> bool {
        changed_key(&self.survey.evidence.pending, &self.survey.observed).is_some()
    }

    fn has_trial(&self) -> bool {
        trial::assignment(self, Proof::None).is_ok()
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
    let mut findings = evaluate(preflight);
    add_with_named_flags(preflight, &mut findings);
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

/// `preflight -f` only names the flags that the upgrade will need. This adds what then stops the upgrade.
fn add_with_named_flags(preflight: &Preflight<'_>, findings: &mut Vec<Finding>) {
    let passed = findings.iter().filter(|it| !it.verdict.stops());
    let named = passed
        .flat_map(|it| &it.missing_flags)
        .filter_map(|it| match it {
            MissingFlag::AllowDowntime => Some(Waiver::AllowDowntime),
            MissingFlag::WaitForUnseal => Some(Waiver::WaitForUnseal),
            MissingFlag::IgnoreCheck(id) => Some(Waiver::IgnoreCheck(*id)),
            _ => None,
        });
    let mut run = preflight.run.clone();
    run.waivers.extend(named);
    if !preflight.intent.subject.has_manifests() || run.waivers == preflight.run.waivers {
        return;
    }
    let mut later = evaluate(&Preflight {
        run: &run,
        ..*preflight
    });
    let has_stopped = |id| findings.iter().any(|it| it.id == id && it.verdict.stops());
    later.retain(|it| it.verdict.stops() && !has_stopped(it.id));
    finding::update(findings, later);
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

/// Whether the upgrade is irreversible and has not passed its point of no return. This checks the
/// current leader's version as well as the run record, because the record does not show which
/// versions led during an upgrade that the operator started.
fn is_before_point_of_no_return(preflight: &Preflight<'_>) -> bool {
    irreversible::is_ahead(preflight.run, &preflight.survey.observed)
}

/// Whether the old version may be unable to lead after this run.
pub(super) fn is_irreversible(preflight: &Preflight<'_>) -> bool {
    let run = preflight.run;
    is_before_point_of_no_return(preflight)
        || facts::versions::may_be_one_way(
            &preflight.intent.versions,
            &run.from,
            &run.target.version,
        )
}

/// Whether at least one finding stops the upgrade, and all that do are checks that could not be
/// evaluated.
#[must_use]
pub fn only_unknown(findings: &[Finding]) -> bool {
    let stopping = || findings.iter().filter(|finding| finding.verdict.stops());
    stopping().next().is_some() && stopping().all(|finding| finding.verdict == Verdict::Unknown)
}

/// The finding of a check that needs a login, if the run has no token, or if baoctl must first create
/// the login's ServiceAccount.
fn without_login(preflight: &Preflight<'_>, id: CheckId) -> Option<Finding> {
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
pub(super) fn with_image(preflight: &Preflight<'_>, image: &str) -> Command {
    let run = preflight.run;
    let cluster = &preflight.intent.cluster;
    let opening = match run.kind() {
        kind if kind.changes_membership() => Opening::BlueGreen,
        kind if kind.has_user_template() => Opening::SetImage,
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
pub(super) fn print_role(preflight: &Preflight<'_>) -> NextStep {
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

/// Evaluates a check on a fact, or returns an unknown finding if the fact could not be read.
pub(super) fn evaluate_fact<T>(
    id: CheckId,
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
