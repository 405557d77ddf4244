//! Checks of the Kubernetes API: connectivity, clock skew, the user's permissions, and admission of
//! the planned writes.

use super::{Preflight, evaluate_fact, print_role, services, workload};
use crate::{
    decide::platform,
    model::{
        check::{CheckId, finding::Finding, missing_flag::MissingFlag},
        fact::Fact,
        rights::HOLDS_ROLLOUT,
        run::intent::Order,
        survey::{DryRun, Permission},
    },
};

const IMPERSONATION: &str = "Pass --as-operator to send the writes that the operator's admission \
                             policy denies as the operator's ServiceAccount";

pub(super) fn permissions(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::KubePermissions;
    if cannot_hold_rollout(preflight) {
        let message = "the StatefulSet uses RollingUpdate, so Kubernetes replaces the pods before \
                       baoctl can check a change, and baoctl may not hold that rollout";
        return Finding::fail(ID, message).remedy(
            "Set server.updateStrategyType to OnDelete in the values of the OpenBao chart, in a \
             commit of its own. That restarts no server",
        );
    }
    let list = |wanted: &[&Permission]| {
        wanted
            .iter()
            .map(|permission| format!("{permission} ({})", permission.why))
            .collect::<Vec<_>>()
            .join("; ")
    };
    let answers = &preflight.survey.permissions;
    let missing: Vec<&Permission> = answers
        .iter()
        .filter(|(_, answer)| answer.known() == Some(&false))
        .map(|(permission, _)| permission)
        .collect();
    if missing
        .iter()
        .any(|it| !workload::is_optional(preflight, it) && !services::is_optional(preflight, it))
    {
        let finding = Finding::fail(ID, format!("missing permissions: {}", list(&missing)));
        return if preflight.intent.needs_impersonation {
            finding.remedy(IMPERSONATION).needs(MissingFlag::AsOperator)
        } else {
            finding.steps([print_role(preflight)])
        };
    }
    let unknown: Vec<&Permission> = answers
        .iter()
        .filter(|(_, answer)| answer.known().is_none())
        .map(|(permission, _)| permission)
        .collect();
    if !unknown.is_empty() || answers.is_empty() {
        return Finding::unknown(
            ID,
            format!("the permissions could not be checked: {}", list(&unknown)),
        );
    }
    if !missing.is_empty() {
        return Finding::warn(ID, format!("missing permissions: {}", list(&missing)))
            .remedy("The upgrade can run without these permissions")
            .steps([print_role(preflight)]);
    }
    Finding::pass(
        ID,
        format!("all {} required permissions are granted", answers.len()),
    )
}

pub(super) fn admission(preflight: &Preflight<'_>) -> Finding {
    use crate::model::run::action::{Action, Hold, ReleaseBy};
    const ID: CheckId = CheckId::KubeAdmission;
    if cannot_hold_rollout(preflight) {
        return Finding::skipped(ID, "a permission is missing");
    }
    // A policy gives the same message for each write.
    let mut trouble: Vec<(Vec<String>, &String)> = Vec::new();
    let mut refuse = |action: &Action, message| match trouble.iter_mut().find(|it| it.1 == message)
    {
        Some((actions, _)) => actions.push(action.to_string()),
        None => trouble.push((vec![action.to_string()], message)),
    };
    let mut untried = Vec::new();
    let mut policies = Vec::new();
    for (action, answer) in &preflight.survey.dry_runs {
        // Reverse-ordinal order never makes these writes, so they need not be allowed.
        let other_order = matches!(
            (preflight.run.order, action),
            (
                Order::ReverseOrdinal,
                Action::Hold {
                    hold: Hold::OnDelete,
                    ..
                } | Action::Release {
                    by: ReleaseBy::Eviction,
                    ..
                }
            )
        );
        if other_order || platform::checks::reports_dry_run(preflight, action, answer) {
            continue;
        }
        match answer {
            DryRun::Accepted => {}
            DryRun::Denied { policy, message } => {
                policies.extend(policy.clone());
                refuse(action, message);
            }
            DryRun::Forbidden { message } => refuse(action, message),
            DryRun::Untried { why } => untried.push(format!("{action}: {why}")),
        }
    }
    policies.sort();
    policies.dedup();
    if !trouble.is_empty() {
        let named = if policies.is_empty() {
            String::new()
        } else {
            format!(" by {}", policies.join(", "))
        };
        let trouble: Vec<String> = trouble
            .iter()
            .map(|(actions, message)| format!("{}: {message}", actions.join(", ")))
            .collect();
        let mut finding = Finding::fail(
            ID,
            format!("the dry run was denied{named}: {}", trouble.join("; ")),
        );
        // The `validate-openbaocluster` policy guards the OpenBaoCluster, which baoctl always
        // writes with the user's own identity. `--as-operator` cannot help there, so suggest a Role
        // instead.
        let is_locked = !policies.iter().all(|it| is_validation(it));
        if is_locked && preflight.intent.needs_impersonation {
            finding = finding.remedy(IMPERSONATION).needs(MissingFlag::AsOperator);
        } else if is_locked && !preflight.intent.as_operator {
            finding = finding.steps([print_role(preflight)]).remedy(
                "That Role has the operator's maintenance permission. If the policy does not \
                 accept it, impersonate the operator with --as-operator=NAMESPACE/NAME",
            );
        } else if policies.iter().any(|it| is_validation(it)) && !denies_downgrade(preflight) {
            finding = finding.steps([print_role(preflight)]);
        }
        return finding;
    }
    if !untried.is_empty() || preflight.survey.dry_runs.is_empty() {
        return Finding::unknown(
            ID,
            format!("the dry run could not be performed: {}", untried.join("; ")),
        );
    }
    Finding::pass(
        ID,
        format!(
            "{} planned writes would be accepted",
            preflight.survey.dry_runs.len()
        ),
    )
}

fn is_validation(policy: &str) -> bool {
    policy.contains("validate-openbaocluster")
}

/// Whether the operator's admission policy denies the run's older version, which no permission or flag
/// changes (`docs/facts/operator.md` P48).
pub(super) fn denies_downgrade(preflight: &Preflight<'_>) -> bool {
    let mut answers = preflight.survey.dry_runs.iter().map(|(_, answer)| answer);
    preflight.run.target.version < preflight.run.from
        && answers.any(
            |it| matches!(it, DryRun::Denied { policy: Some(policy), .. } if is_validation(policy)),
        )
}

pub(super) fn check_reachable(preflight: &Preflight<'_>) -> Finding {
    evaluate_fact(
        CheckId::KubeReachable,
        "the API server's version",
        &preflight.survey.server_version,
        |version| Finding::pass(CheckId::KubeReachable, format!("Kubernetes {version}")),
    )
}

pub(super) fn clock_skew(preflight: &Preflight<'_>) -> Finding {
    match &preflight.survey.clock_skew_s {
        Fact::Known(skew) if skew.abs() <= 5 => {
            Finding::pass(CheckId::KubeClockSkew, format!("{skew} s"))
        }
        Fact::Known(skew) => Finding::warn(
            CheckId::KubeClockSkew,
            format!("the API server's clock is {skew} s ahead of the local clock"),
        )
        .remedy("Synchronize the local clock. baoctl's timeouts do not depend on it"),
        Fact::Unknown(why) => Finding::warn(
            CheckId::KubeClockSkew,
            format!("the clock skew is unknown: {why}"),
        ),
    }
}

/// Between two runs of a timer, nothing holds the rollout, so that permission would not help.
fn cannot_hold_rollout(preflight: &Preflight<'_>) -> bool {
    let mut denied = preflight
        .survey
        .permissions
        .iter()
        .filter(|it| it.1.known() == Some(&false));
    preflight.intent.is_unattended && denied.any(|it| it.0.why == HOLDS_ROLLOUT)
}
