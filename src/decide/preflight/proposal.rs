//! The checks of manifests that are not applied yet, and the answer to what the upgrade would do with them.

use std::collections::BTreeSet;

use super::{Preflight, Restart, Subject, config::servers, scaling::Scaling, without_raft};
use crate::{
    decide::facts::{downtime, leadership, versions::is_one_way},
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{
            CheckId, Excuse,
            finding::{Finding, Verdict},
            missing_flag::MissingFlag,
            one_way_limit::OneWayLimit,
            remark::Remark,
            waiver::Waiver,
        },
        config::{
            pending_change::Pending,
            server_config::{SHAMIR, Server},
        },
        fact::Fact,
        kubernetes::service::ACTIVE_LABEL,
        names::PodName,
        survey::Survey,
    },
};

const ID: CheckId = CheckId::WorkloadStatefulset;
/// How many settings the answer names.
const NAMED: usize = 8;
const ORPHAN: &str = "--cascade=orphan";
const KEEP_CLAIMS: &str = "Keep the present server.dataStorage and server.auditStorage in your \
                           values until the other checks pass";

/// The parts of the manifests that Helm applies at once or not at all.
#[derive(Debug, Clone)]
pub(crate) struct ProposedSet {
    pub(crate) replicas: u32,
    /// The fields that differ from the live StatefulSet, although Kubernetes does not allow that.
    pub(crate) immutable_changes: Fact<Vec<&'static str>>,
    /// The kind of a route that sends clients to the active Service.
    pub(crate) active_route: Option<&'static str>,
    pub(crate) has_init_container: bool,
    /// Whether the only such change is that of a claim template other than the data's.
    pub(crate) only_changes_other_claims: bool,
    /// Whether the manifests undo a change that a server does not have yet.
    pub(crate) is_revert: bool,
}

impl ProposedSet {
    pub(super) fn scales(&self, preflight: &Preflight<'_>) -> bool {
        let live = preflight.survey.observed.voters.known();
        live.is_some_and(|it| it.replicas != self.replicas)
    }

    /// Why these manifests must not be applied, whatever their pods are like.
    pub(super) fn refusal(&self, preflight: &Preflight<'_>) -> Option<Finding> {
        let live = preflight.survey.observed.voters.known()?;
        match &self.immutable_changes {
            Fact::Unknown(why) => Some(Finding::unknown(ID, why.to_string())),
            Fact::Known(_) if self.only_changes_other_claims && !self.scales(preflight) => {
                Some(Finding::fail(
                    ID,
                    "the manifests change the claim templates, which Kubernetes does not allow \
                     for an existing StatefulSet",
                ))
            }
            Fact::Known(fields) if !fields.is_empty() => {
                Some(immutable_change(fields, live.ordered_ready))
            }
            Fact::Known(_) if self.scales(preflight) && servers(preflight).is_empty() => {
                Some(Finding::unknown(
                    ID,
                    format!(
                        "the manifests have {} replicas, and no server's configuration was read",
                        self.replicas
                    ),
                ))
            }
            Fact::Known(_) => route_without_endpoint(self.active_route?, preflight.survey),
        }
    }
}

fn immutable_change(fields: &[&str], is_ordered: bool) -> Finding {
    let message = format!(
        "the manifests change {}, which Kubernetes does not allow",
        fields.join(" and ")
    );
    let remedies = fields.iter().map(|field| match *field {
        "podManagementPolicy" => format!(
            "To keep the present policy, set server.podManagementPolicy to {} in your values",
            if is_ordered {
                "OrderedReady"
            } else {
                "Parallel"
            }
        ),
        "volumeClaimTemplates" => "Keep the present server.dataStorage and server.auditStorage in \
                                   your values. To grow a volume, expand its claim instead"
            .to_owned(),
        _ => "Keep the release name and the values that set this field".to_owned(),
    });
    remedies.fold(Finding::fail(ID, message), Finding::remedy)
}

/// A new StatefulSet adopts the running pods, and the upgrade then gives them the claim.
fn steps_to_change_claims(
    preflight: &Preflight<'_>,
    proposed: &ProposedSet,
    others: &[Finding],
) -> Vec<NextStep> {
    let cluster = &preflight.intent.cluster;
    let Some(set) =
        (preflight.survey.observed.voters.known()).filter(|_| proposed.only_changes_other_claims)
    else {
        return Vec::new();
    };
    let obstacle = if set.partition().is_some() {
        "Set server.updateStrategyType to OnDelete first, in a commit of its own"
    } else if preflight.run.from != preflight.run.target.version || proposed.scales(preflight) {
        "Change the claim in a commit that keeps the version and the number of servers"
    } else if without_raft::storage(preflight).is_some() {
        KEEP_CLAIMS
    } else {
        let delete = Command::kubectl(&cluster.namespace, "delete statefulset").arg(&set.name);
        let missing = others
            .iter()
            .flat_map(|it| &it.missing_flags)
            .map(ToString::to_string);
        let waivers = preflight.run.waivers.iter().filter(|it| {
            matches!(
                it,
                Waiver::IgnoreCheck(_) | Waiver::AllowDowntime | Waiver::WaitForUnseal
            )
        });
        let flags: BTreeSet<String> = missing.chain(waivers.map(ToString::to_string)).collect();
        let upgrade = Command::baoctl("upgrade rolling", cluster)
            .args(flags.iter().flat_map(|it| it.split(' ')));
        return vec![
            NextStep::run(
                "To change them, delete only the StatefulSet. Its pods keep running, and keep \
                 their claims",
                delete.arg(ORPHAN),
            ),
            NextStep::run(
                "Apply the manifests at once, because no pod is recreated until then. Then run",
                upgrade,
            ),
        ];
    };
    vec![NextStep::note(obstacle)]
}

/// Whether a finding advises recreating the StatefulSet. The trial must run before anyone does that.
pub(crate) fn recreates_set(finding: &Finding) -> bool {
    let mut commands = finding
        .next_steps
        .iter()
        .filter_map(|it| it.command.as_ref());
    finding.id == ID && commands.any(|it| it.has_flag(ORPHAN))
}

/// Until the upgrade has run, the new StatefulSet recreates only its first pod. So the upgrade must not be refused.
pub(crate) fn withhold_recreation(findings: &mut [Finding]) {
    if findings
        .iter()
        .any(|it| it.verdict.stops() && !recreates_set(it))
    {
        for finding in findings.iter_mut().filter(|it| recreates_set(it)) {
            *finding = Finding::fail(ID, finding.message.clone()).remedy(KEEP_CLAIMS);
        }
    }
}

/// Enabling HA moves the chart's routes to a new active Service at once, but a standalone server gets
/// that Service's label only after a restart. `kind` is that of the route.
fn route_without_endpoint(kind: &str, survey: &Survey) -> Option<Finding> {
    let observed = &survey.observed;
    let leader = leadership::sole_claimant(observed)?;
    let service = format!("{}-active", observed.with_user_template()?.reference.name);
    let exists = survey
        .evidence
        .services
        .known()
        .is_some_and(|all| all.iter().any(|it| it.name == service));
    (!exists && leader.labels.get(ACTIVE_LABEL).is_none()).then(|| {
        Finding::fail(
            ID,
            format!(
                "the {kind} would send clients to Service {service}, which does not select the \
                 leader {}",
                leader.pod.name
            ),
        )
        .remedy(format!(
            "Set activeService to false in the values of the {kind}, until every server has \
             restarted with service registration"
        ))
    })
}

/// The findings that depend on the `others`: those about the StatefulSet itself, and the answer.
pub(super) fn check(
    preflight: &Preflight<'_>,
    scaling: Option<&Scaling<'_>>,
    others: &[Finding],
) -> Vec<Finding> {
    let pending = &preflight.survey.evidence.pending;
    let Subject::Manifests(set) = &preflight.intent.subject else {
        return Vec::new();
    };
    let mut findings = Vec::new();
    if let Some(finding) = set
        .refusal(preflight)
        .or_else(|| Some(scaling?.check(others)))
    {
        let has_failed = others.iter().any(|it| it.id == ID && it.verdict.stops());
        if !has_failed && !preflight.run.waives(&Waiver::IgnoreCheck(ID)) {
            findings.push(finding.steps(steps_to_change_claims(preflight, set, others)));
        }
        if pending.restarts() == 0 && !pending.changes_template() {
            findings.push(without_restart(pending));
        }
    } else if preflight.restart() == Restart::None || without_raft::storage(preflight).is_none() {
        findings.push(answer(preflight, pending, &preflight.run.cures, others));
    }
    findings
}

/// Whether this check compares the proposal with a ConfigMap that no upgrade may have applied. A
/// difference is then no failure, because the proposal may be its revert. The upgrade compares the
/// running files.
pub(super) fn may_be_revert(preflight: &Preflight<'_>, pending: &Pending, id: CheckId) -> bool {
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
    id.is_excused_by(Excuse::PossibleRevert)
        && pending.may_be_revert()
        && without_raft::storage(preflight).is_none()
        && servers(preflight).iter().all(could_be_running)
}

/// The answer for a change that restarts no server.
pub(crate) fn without_restart(pending: &Pending) -> Finding {
    let message = match (pending.doubt(), pending.labels().first()) {
        (Some(doubt), _) => {
            let message = format!(
                "the upgrade restarts a server only if it finds its configuration changed; this \
                 check cannot tell: {}",
                doubt.evidence()
            );
            return as_answer(message);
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
    as_answer(format!("the upgrade restarts no server; {message}"))
}

/// Says what changes, how many servers restart, and what that costs.
fn answer(
    preflight: &Preflight<'_>,
    pending: &Pending,
    to_cure: &[PodName],
    findings: &[Finding],
) -> Finding {
    let run = preflight.run;
    let servers = servers(preflight);
    let is_irreversible = is_one_way(&run.from, &run.target.version);
    let restarts = pending.restarts();
    let settings = pending.settings();
    let warning = |id| {
        findings
            .iter()
            .find(|it| it.id == id && it.verdict == Verdict::Warn)
    };
    let unheld = warning(CheckId::ChartStrategy).map(|_| {
        "unless you pause first, Kubernetes restarts every server without checks".to_owned()
    });
    if restarts == 0 {
        let parts: Vec<String> = [without_restart(pending).message]
            .into_iter()
            .chain(unheld)
            .collect();
        return as_answer(parts.join("; "));
    }
    let only_cures = restarts <= to_cure.len();
    let mut parts = vec![if only_cures {
        "the upgrade restarts only the servers that do not serve".to_owned()
    } else {
        format!(
            "the upgrade restarts {}, {} downtime",
            match run.target.replicas {
                1 => "the only server".to_owned(),
                all => format!("{restarts} of {all} servers"),
            },
            if downtime::is_unavoidable(run) {
                "with"
            } else {
                "without"
            },
        )
    }];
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
        parts.extend(warning(CheckId::ServiceNotReadyAddresses).map(|it| it.message.clone()));
    }
    if is_irreversible {
        parts.push(format!("only a snapshot can return it to {}", run.from));
    }
    let waived = findings
        .iter()
        .filter(|it| it.verdict == Verdict::Skipped && !only_cures);
    let consent = MissingFlag::AcceptOneWay(Some(OneWayLimit::of(&run.target.version)));
    let mut flags: Vec<String> = waived
        .flat_map(|it| &it.missing_flags)
        // The answer already says that the keys are needed, and no pipeline has those.
        .filter(|it| **it != MissingFlag::WaitForUnseal)
        .chain((is_irreversible && !preflight.intent.has_person).then_some(&consent))
        .map(|it| match it {
            MissingFlag::Snapshot(_) => MissingFlag::Snapshot("DIRECTORY".to_owned()).to_string(),
            _ => it.to_string(),
        })
        .collect();
    flags.sort_unstable();
    flags.dedup();
    parts.extend(unheld);
    parts.extend((!flags.is_empty()).then(|| format!("the upgrade needs {}", flags.join(" "))));
    as_answer(parts.join("; "))
}

fn as_answer(message: String) -> Finding {
    Finding::pass(CheckId::ChartBehind, message).remark(Remark::Answer)
}
