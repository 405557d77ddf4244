//! Adapts the findings to servers that do not use Raft. baoctl does not upgrade them, so the checks
//! of its own run do not apply.

use super::{Preflight, Subject, config::servers};
use crate::{
    decide::facts::{
        storage_advice, storage_type,
        versions::{is_one_way, is_reversible},
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, ProblemId},
        check::{
            CheckId, Excuse,
            finding::{Finding, Verdict},
        },
        config::store::{Store, StoreKind},
    },
};

pub(super) fn storage<'a>(preflight: &Preflight<'a>) -> Option<&'a str> {
    storage_type::in_use(&preflight.survey.observed, servers(preflight))
}

pub(super) fn adapt(preflight: &Preflight<'_>, findings: &mut [Finding]) {
    let assessment = preflight.assessment;
    let subject = &preflight.intent.subject;
    let Some(storage) = storage(preflight) else {
        return;
    };
    let from = &preflight.run.from;
    let to = &preflight.run.target.version;
    for finding in &mut *findings {
        let id = finding.id;
        *finding = match id {
            // The guide asks for these flags before it migrates.
            _ if preflight.intent.is_asked && !finding.missing_flags.is_empty() => continue,
            // Once the manifests are applied, any restart makes the upgrade.
            CheckId::VersionOneWayPair | CheckId::ChartStrategy if subject.has_manifests() => {
                continue;
            }
            _ if id.is_excused_by(Excuse::OtherStorage) => {
                Finding::skipped(id, format!("the servers use {storage} storage"))
            }
            // Neither the migration nor a plain restart needs a token. The guide's later upgrade does.
            CheckId::AuthLogin | CheckId::AuthNotRoot | CheckId::BaoStandbyForwards
                if finding.verdict.stops() && !preflight.intent.is_asked =>
            {
                Finding::skipped(id, &finding.message)
            }
            CheckId::VersionOneWayPair if is_one_way(from, to) => Finding::warn(
                id,
                format!(
                    "the upgrade is irreversible once a {to} server becomes active, because no \
                     {from} server can after that"
                ),
            ),
            CheckId::VersionNoDowngrade if finding.verdict.stops() => {
                Finding::fail(id, &finding.message).remedy(
                    "An older version needs a backup of the storage from before the upgrade",
                )
            }
            CheckId::BaoAutoUnseal if finding.verdict == Verdict::Fail => {
                Finding::warn(id, &finding.message)
            }
            _ => continue,
        };
    }
    let is_safe = findings
        .iter()
        .all(|it| it.verdict != Verdict::Fail || it.id == CheckId::WorkloadStorage);
    let forbids_restart = |it: &Finding| match it.id {
        // That check assumes Raft, so only what it could not read counts.
        CheckId::WorkloadStorage => it.verdict == Verdict::Unknown,
        _ => {
            it.verdict.stops()
                && (preflight.run.cures.is_empty() || !super::cure::excuses(preflight, it))
        }
    };
    let may_restart = !subject.is_proposed()
        && is_reversible(&preflight.intent.versions, from, to)
        && !findings.iter().any(forbids_restart);
    let restart = match servers(preflight) {
        [server] if may_restart => {
            storage_advice::plain_restart(server, &preflight.survey.observed)
        }
        _ => None,
    };
    if let Some(finding) = findings
        .iter_mut()
        .find(|it| it.id == CheckId::WorkloadStorage)
    {
        *finding = unsupported(
            preflight,
            subject,
            storage,
            assessment,
            is_safe,
            restart.unwrap_or_default(),
        );
    }
}

/// `baoctl migrate`, if the only server gets Raft beside its data, and Kubernetes does not restart it.
fn migration(preflight: &Preflight<'_>) -> Option<Command> {
    let observed = &preflight.survey.observed;
    let server = servers(preflight).first()?;
    let running = server.running.as_ref()?;
    let next = &server.next;
    let old = Store::of(running)?;
    let new = Store::of(next)?;
    let is_held = observed.voters.known()?.partition().is_none_or(|it| it > 0);
    let is_beside = storage_advice::data_mount(running)?.1 == storage_advice::data_mount(next)?.1
        && !new.contains(&old.path);
    if is_held && is_beside && new.kind == StoreKind::Raft {
        storage_advice::migrate(observed)
    } else {
        None
    }
}

/// `is_safe` is false if another check shows that a restarted server would fail.
fn unsupported(
    preflight: &Preflight<'_>,
    subject: &Subject,
    storage: &str,
    assessment: &Assessment,
    is_safe: bool,
    restart: Vec<NextStep>,
) -> Finding {
    const ID: CheckId = CheckId::WorkloadStorage;
    if let Some(change) = assessment
        .problems
        .iter()
        .find(|it| it.id == ProblemId::StorageChange)
    {
        return match migration(preflight) {
            Some(migrate) if subject.has_manifests() => Finding::warn(ID, &change.message).run(
                "Apply these values, restart no pod, and move the data to Raft",
                migrate,
            ),
            _ => Finding::fail(ID, &change.message).steps(change.next_steps.clone()),
        };
    }
    let mut locations = servers(preflight)
        .iter()
        .filter(|it| Store::of(&it.next).is_some())
        .filter_map(|it| it.next.data_location());
    if let Some(at) = locations.find(|it| !it.backing.is_persistent()) {
        return Finding::fail(
            ID,
            format!("the data is at {at}, so replacing the pod deletes it"),
        )
        .remedy("Do not delete the pod before you have copied that directory");
    }
    // Preflight does not print the migration among the steps of that problem.
    let mut printed = assessment.clone();
    for problem in printed
        .problems
        .iter_mut()
        .filter(|it| it.id == ProblemId::TemplateCannotStart)
    {
        problem.next_steps.clear();
    }
    let mut steps = storage_advice::unless_harmful(storage, &printed, &preflight.survey.observed);
    steps.retain(|it| {
        is_safe
            || it
                .command
                .as_ref()
                .is_none_or(|it| it.program == Command::BAOCTL)
    });
    // Manifests restart nothing, so the other checks decide whether they may be applied.
    Finding::new(
        ID,
        if subject.has_manifests() {
            Verdict::Warn
        } else {
            Verdict::Fail
        },
        format!(
            "the servers use {storage} storage, and baoctl upgrades only clusters with Raft \
             storage"
        ),
    )
    .steps(restart)
    .steps(steps)
}

/// The finding that offers a plain restart, if there is one.
pub(crate) fn restart_offer(findings: &[Finding]) -> Option<&Finding> {
    findings.iter().find(|it| {
        it.id == CheckId::WorkloadStorage && it.next_steps.iter().any(NextStep::may_stop_pods)
    })
}

/// That finding without its restart, if the trial has failed.
pub(crate) fn withdrawn_offer(findings: &[Finding], tried: &[Finding]) -> Option<Finding> {
    let offer = restart_offer(findings)?;
    tried
        .iter()
        .any(|it| it.verdict.stops())
        .then(|| Finding::new(offer.id, offer.verdict, &offer.message))
}
