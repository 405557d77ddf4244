//! Describes a trial: in the plan, and as the findings that let a command continue or stop it.

use std::collections::BTreeSet;

use super::coverage::{self, listed};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    check::{
        CheckId,
        finding::{Finding, Verdict},
    },
    config::destination::Purpose,
    names::ClusterRef,
    trial::{
        Assignment, Coverage, Data, Design, Displacement, Mounts, Outcome, Proof, Reason, Stage,
        Symptom,
    },
};

const ID: CheckId = CheckId::TrialServer;

/// Describes a trial before it runs, with the programs that it starts or contacts.
pub(crate) fn description(purpose: &str, design: &Design, reason: &Reason) -> String {
    let mut parts = vec![format!(
        "{purpose} on a throwaway server in pod {}, because {reason}",
        design.pod
    )];
    for (what, names) in [
        ("it runs init container", &design.init_containers),
        ("it sends entries to audit device", &design.audit_sinks),
    ] {
        parts.extend((!names.is_empty()).then(|| format!("{what} {}", names.join(", "))));
    }
    parts.join("; ")
}

/// Makes a warning of `config.untested` a doubt, unless it is waived or the change is a recovery.
fn weighed(mut untested: Finding, assignment: &Assignment) -> Finding {
    if untested.verdict == Verdict::Warn && assignment.tolerates_untested {
        untested.verdict = Verdict::Ignored;
    } else if untested.verdict == Verdict::Warn && assignment.proof != Proof::None {
        untested = untested.into_doubt();
    }
    untested
}

/// What the design alone shows. These findings precede the confirmation.
pub(crate) fn forecast(
    design: &Design,
    assignment: &Assignment,
    cluster: &ClusterRef,
) -> Vec<Finding> {
    let untested = coverage::finding(&design.changes, assignment.has_spare, Some(design));
    let mut found = vec![weighed(untested, assignment)];
    let unchecked = &assignment.required_devices & &design.unchecked_devices;
    match &design.obstacle {
        // The upgrade designs its own trial, once the manifests are applied.
        Some(Outcome::NotRun(_)) | None if design.is_proposal => {}
        Some(outcome) => found.extend(findings(outcome, design, assignment, cluster)),
        None => found.extend((!unchecked.is_empty()).then(|| untried_devices(&unchecked))),
    }
    found
}

/// Whether a trial has covered less than its forecast. `has_snapshots` says whether it could get one.
pub(crate) fn falls_short(outcome: &Outcome, design: &Design, has_snapshots: bool) -> bool {
    match outcome {
        Outcome::NotRun(_) => design.obstacle.is_none(),
        Outcome::Started { limit, .. } => limit.is_some(),
        Outcome::Passed(Coverage {
            data: Data::NotLoaded(_),
            ..
        }) => has_snapshots,
        Outcome::Passed(Coverage {
            data: Data::Loaded(mounts),
            ..
        }) => !mounts.untried.is_empty(),
        _ => false,
    }
}

/// The findings of a finished trial. The first is that of the trial itself.
pub(crate) fn findings(
    outcome: &Outcome,
    design: &Design,
    assignment: &Assignment,
    cluster: &ClusterRef,
) -> Vec<Finding> {
    let (own, tried) = match outcome {
        Outcome::Failed(symptom) => return vec![failure(symptom)],
        Outcome::Outdated(source) => {
            let finding = Finding::fail(ID, outdated(source));
            return vec![finding.remedy("Run this command again to check the new contents")];
        }
        Outcome::Passed(coverage) => (
            success(coverage, design, assignment),
            tried_devices(coverage, design),
        ),
        Outcome::Started { version, limit } => {
            let finding = match (limit, version) {
                (Some(why), _) => Finding::warn(
                    ID,
                    format!("the image exists, but the trial could not continue: {why}"),
                ),
                (None, Some(version)) => Finding::pass(
                    ID,
                    format!("the image starts, and contains OpenBao {version}"),
                ),
                (None, None) => Finding::pass(ID, "the image starts"),
            };
            (finding, BTreeSet::new())
        }
        Outcome::NotRun(why) => {
            let finding = Finding::warn(ID, format!("the trial could not run: {why}"));
            let role =
                why.contains("cannot create resource") || why.contains("cannot get resource");
            let step = NextStep::run(
                "To print a Role that allows the trial",
                Command::baoctl("rbac", cluster),
            );
            (finding.steps(role.then_some(step)), BTreeSet::new())
        }
    };
    // The upgrade has its own trial, which gets the objects that are only proposed yet.
    if design.is_proposal && matches!(design.obstacle, Some(Outcome::NotRun(_))) {
        return vec![own];
    }
    let own = match unproven(outcome, assignment, &own.next_steps) {
        Some(doubt) if !own.verdict.stops() => doubt,
        _ => own,
    };
    let mut untried = &assignment.required_devices - &tried;
    // One cause needs only one waiver. Before an irreversible upgrade, the device has its own.
    if own.is_doubt
        && matches!(outcome, Outcome::NotRun(_))
        && assignment.reason == Reason::NewAuditDevice
    {
        untried.clear();
    }
    let mut findings = vec![own];
    if let Outcome::Passed(coverage) = outcome
        && !assignment.has_spare
        && !coverage.doubtful_probes.is_empty()
    {
        let untested = coverage::warning(&coverage.doubtful_probes);
        findings.push(weighed(untested, assignment));
    }
    findings.extend((!untried.is_empty()).then(|| untried_devices(&untried)));
    if !matches!(
        outcome,
        Outcome::Passed(Coverage {
            data: Data::Loaded(_),
            ..
        })
    ) && matches!(
        assignment.reason,
        Reason::FewVoters | Reason::MayRecover | Reason::Requested
    ) && let Some(secret) = &design.replaced_key
    {
        let message = format!(
            "{secret} changed after the server read its seal key from it, and the trial could not \
             check that the key still decrypts the data"
        );
        findings[0] = Finding::fail(ID, message).remedy(
            "Do not restart the server. Check that the Secret has the key that the server started \
             with, and then pass --no-trial",
        );
    }
    findings
}

fn tried_devices(coverage: &Coverage, design: &Design) -> BTreeSet<String> {
    &(&coverage.audit_devices | &design.reached_devices) - &design.unchecked_devices
}

/// Refuses to stop a server on a guess. `steps` would let the trial run.
fn unproven(outcome: &Outcome, assignment: &Assignment, steps: &[NextStep]) -> Option<Finding> {
    let is_idle = matches!(
        assignment.reason,
        Reason::UnwatchedSeal | Reason::NextChange
    );
    let is_unanswered = match outcome {
        Outcome::NotRun(why)
        | Outcome::Passed(Coverage {
            data: Data::NotLoaded(why),
            ..
        }) => why.is_unanswered(),
        _ => false,
    };
    let what = match (outcome, assignment.proof) {
        // This is how the scheduler reports a drain, which ends without a commit.
        (Outcome::NotRun(why), _) if is_idle && why.contains("node(s) were unschedulable") => {
            return None;
        }
        (Outcome::NotRun(why), _) if is_unanswered && !assignment.is_recovery => {
            let message = format!("the trial could not be completed: {why}");
            return Some(Finding {
                is_unanswered,
                ..Finding::unknown(ID, message).into_doubt()
            });
        }
        (_, Proof::None) => return None,
        (Outcome::NotRun(why), _) => format!("run: {why}"),
        (
            Outcome::Passed(Coverage {
                data: Data::NotLoaded(why),
                ..
            }),
            Proof::Mounts,
        ) => format!("load them: {why}"),
        (
            Outcome::Passed(Coverage {
                data: Data::Shamir, ..
            }),
            Proof::Mounts,
        ) => "load them without the unseal keys".to_owned(),
        (
            Outcome::Passed(Coverage {
                data: Data::NotLoaded(why),
                ..
            }),
            Proof::Key,
        ) => {
            format!("check that the seal's key decrypts the data: {why}")
        }
        _ => return None,
    };
    let risk = match assignment.proof {
        Proof::Image => "no server has run the image yet",
        Proof::Mounts => "the token cannot read the mounts, whose plugins the new version may lack",
        Proof::Lead => "only a leader sets up audit devices and plugins",
        Proof::None | Proof::Start | Proof::Key => "no server is spare",
    };
    let mut finding = Finding::unknown(ID, format!("{risk}, and the trial could not {what}"));
    finding = finding.steps(steps.to_vec());
    if matches!(outcome, Outcome::NotRun(why) if why.contains("exceeded quota")) {
        finding = finding.remedy("Raise that quota, so that it has room for one more pod");
    }
    if assignment.proof == Proof::Mounts {
        finding = finding.run(
            "To print the policy of a token that can read the mounts",
            Command::new(Command::BAOCTL, "rbac --openbao-policy"),
        );
    }
    Some(Finding {
        is_unanswered,
        ..finding.into_doubt()
    })
}

/// Refuses to stop a server that no node accepts, if none is spare.
pub(crate) fn displaced(Displacement { pod, why }: &Displacement) -> Finding {
    let message = format!("no node accepts the replacement of {pod}; the scheduler reports: {why}");
    Finding::fail(ID, message).remedy(
        "Correct the pod template, or end the node's maintenance. If an autoscaler will add a \
         node for it, pass --no-trial",
    )
}

/// Refuses audit devices whose fault would first show after a step-down.
pub(crate) fn untried_devices(paths: &BTreeSet<String>) -> Finding {
    const ID: CheckId = CheckId::ConfigAudit;
    let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
    let message = format!(
        "audit device {} is new and was not tried; a server that cannot create it cannot lead",
        paths.join(", ")
    );
    Finding::fail(ID, message)
        .remedy("Add the device in a separate change, after any volume or sidecar that it needs")
        .into_doubt()
}

/// Skips the trial of a seal that is already refused. A transit service would create a mistyped key.
pub(crate) fn after_refused_seal(findings: &[Finding]) -> Option<Finding> {
    const SEAL: CheckId = CheckId::ConfigSeal;
    let is_refused = findings
        .iter()
        .any(|it| it.id == SEAL && it.verdict.stops());
    is_refused.then(|| Finding::skipped(ID, format!("the trial does not run while {SEAL} fails")))
}

pub(crate) fn outdated(source: &str) -> String {
    format!("{source} changed while it was being checked")
}

/// Names the failure, followed by the server's own error.
pub(crate) fn failure_text(symptom: &Symptom) -> String {
    let subject = match symptom.stage {
        Stage::Design => "a new server would fail",
        Stage::Pod | Stage::Parse | Stage::Verify => "the throwaway server does not start",
        Stage::Lead => "the throwaway server cannot become leader",
        Stage::Load => "the throwaway server cannot load the cluster's keys and mounts",
    };
    let mut text = format!("{subject}, because {}", symptom.what);
    if !symptom.evidence.is_empty() {
        text = format!("{text}: {}", symptom.evidence.join(" "));
    }
    text
}

fn failure(symptom: &Symptom) -> Finding {
    let keep =
        "Restart no unsealed server until the seal works: it may be the last way to read the data";
    Finding::fail(ID, failure_text(symptom))
        .steps(symptom.is_about_seal.then(|| NextStep::note(keep)))
        .remedy(
            "Fix the error, and run this command again. If a real server would not have it, pass \
             --no-trial",
        )
}

fn success(coverage: &Coverage, design: &Design, assignment: &Assignment) -> Finding {
    let server = coverage.version.as_ref().map_or_else(
        || "a throwaway server".to_owned(),
        |it| format!("a throwaway {it} server"),
    );
    let mut untried = Vec::new();
    let (shown, is_complete) = match &coverage.data {
        Data::Loaded(mounts) => {
            if let Some(dead) = dead_mounts(mounts) {
                let message = format!("{server} {dead}");
                return if assignment.tolerates_dead_mounts {
                    Finding::warn(ID, message)
                } else {
                    Finding::fail(ID, message).remedy(format!(
                        "Give the new pods the plugins of those mounts. To continue without them, \
                         pass --ignore-check {}",
                        CheckId::VersionRemovedPlugins
                    ))
                };
            }
            untried.push("the data in the mounts".to_owned());
            untried.extend(untried_mounts(mounts));
            let count = mounts.loaded;
            let shown = format!(", decrypted the cluster's keys and loaded {count} mounts");
            (shown, mounts.untried.is_empty())
        }
        Data::Shamir => {
            untried.push("the cluster's keys and mounts, which need the unseal keys".to_owned());
            // A server unseals itself after its initialization with the key that it has just stored.
            let shown = if assignment.leaves_shamir {
                ", after its new seal had encrypted and decrypted a root key"
            } else {
                ""
            };
            let service = design
                .destinations
                .iter()
                .find(|it| it.destination.purpose == Purpose::Seal);
            let unproven = if assignment.leaves_shamir && !coverage::proves_seal(design) {
                service
            } else {
                None
            };
            untried.extend(unproven.zip(design.restriction.as_ref()).map(|(it, why)| {
                format!("whether a real server reaches {} ({why})", it.destination)
            }));
            // No test can show more behind a mesh, and [`coverage::finding`] warns about it.
            (shown.to_owned(), unproven.is_none_or(|it| it.is_proxied))
        }
        Data::NotLoaded(why) => {
            untried.push(format!(
                "whether the seal decrypts the cluster's keys and the mounts load ({why})"
            ));
            (String::new(), false)
        }
    };
    let devices = &assignment.new_devices - &tried_devices(coverage, design);
    untried.extend(devices.iter().map(|it| format!("audit device {it}")));
    untried.extend(design.omitted.iter().cloned());
    let message = format!(
        "{server} became leader{shown}; not tried: {}",
        untried.join(", ")
    );
    if is_complete && devices.is_empty() {
        Finding::pass(ID, message)
    } else {
        Finding::warn(ID, message)
    }
}

/// A predicate that names the mounts that do not load, if there are any.
pub(crate) fn dead_mounts(mounts: &Mounts) -> Option<String> {
    let errors = mounts
        .dead
        .iter()
        .map(|it| format!("{} ({})", it.path, it.error));
    Some(format!("cannot load {}", listed(errors.collect())?))
}

pub(crate) fn untried_mounts(mounts: &Mounts) -> Option<String> {
    let paths = listed(mounts.untried.clone())?;
    Some(format!(
        "{paths}, whose plugin only a real server's pod has"
    ))
}
