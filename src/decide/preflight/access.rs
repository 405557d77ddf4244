//! Checks of what the caller may do.

use crate::{
    decide::leadership,
    model::{
        fact::Fact,
        finding::Finding,
        intent::{Order, StepDownVia},
        rights::{PATHS, PathNeed, line},
        survey::{DryRun, Permission},
    },
};

use super::{Preflight, deferred, judge, print_policy, print_role, services, token, workload};

pub(super) fn check(preflight: &Preflight<'_>, findings: &mut Vec<Finding>) {
    let survey = preflight.survey;
    findings.push(judge(
        "kube.reachable",
        "the API server's version",
        &survey.server_version,
        |version| Finding::pass("kube.reachable", format!("Kubernetes {version}")),
    ));
    findings.push(match &survey.clock_skew_s {
        Fact::Known(skew) if skew.abs() <= 5 => {
            Finding::pass("kube.clock-skew", format!("{skew} s"))
        }
        Fact::Known(skew) => Finding::warn(
            "kube.clock-skew",
            format!("the API server's clock is {skew} s ahead of the local clock"),
        )
        .remedy("Synchronize the local clock. baoctl's timeouts do not depend on it"),
        Fact::Unknown(why) => Finding::warn(
            "kube.clock-skew",
            format!("the clock skew is unknown: {why}"),
        ),
    });
    findings.push(permissions(preflight));
    findings.push(admission(preflight));
    if survey.login_deferred {
        for id in [
            "auth.login",
            "auth.not-root",
            "auth.lifetime",
            "auth.capabilities",
            "auth.idle-entry",
        ] {
            findings.extend(deferred(preflight, id));
        }
        return;
    }
    findings.push(login(preflight));
    findings.push(judge(
        "auth.not-root",
        "the token",
        &survey.login,
        |login| {
            if login.is_root() {
                Finding::fail(
                    "auth.not-root",
                    format!(
                        "the token from {} is a root token, which baoctl never uses",
                        login.source
                    ),
                )
                .steps(token::creation(preflight))
            } else {
                Finding::pass("auth.not-root", login.policies.join(", "))
            }
        },
    ));
    findings.push(token::lifetime(preflight));
    findings.push(capabilities(preflight));
    findings.push(idle_entry(preflight));
}

fn login(preflight: &Preflight<'_>) -> Finding {
    const ID: &str = "auth.login";
    match &preflight.survey.login {
        Fact::Known(login) => Finding::pass(ID, format!("{}, TTL {} s", login.source, login.ttl_s)),
        Fact::Unknown(why) => {
            // Without a leader, no login was attempted.
            let was_attempted = leadership::leader(&preflight.survey.observed).is_ok();
            let finding = Finding::unknown(ID, format!("baoctl cannot log in to OpenBao: {why}"));
            if preflight
                .survey
                .observed
                .cluster
                .known()
                .is_some_and(|it| it.chart.is_some())
            {
                finding.steps(token::creation(preflight))
            } else {
                finding.steps(was_attempted.then(print_policy))
            }
        }
    }
}

/// On a cluster without clients nothing else shows that a restarted node is sent
/// entries: a run would wait for its first pod until it halts.
fn idle_entry(preflight: &Preflight<'_>) -> Finding {
    const ID: &str = "auth.idle-entry";
    let what = "the result of the no-op write";
    judge(ID, what, &preflight.survey.idle_entry, |can| {
        if *can {
            return Finding::pass(ID, "the token can commit a no-op Raft entry");
        }
        // Its pods have come back so far: it goes on.
        let finding = if preflight.resuming {
            Finding::warn
        } else {
            Finding::fail
        };
        finding(
            ID,
            "the token can neither renew itself nor wrap a response, so on an idle cluster \
             baoctl cannot verify that a restarted server replicates",
        )
        .remedy(format!(
            "Add this to the policy of the role that baoctl logs in with: {}\nIf clients write \
             continuously, you can pass --ignore-check auth.idle-entry instead",
            line("sys/wrapping/wrap")
        ))
    })
}

fn permissions(preflight: &Preflight<'_>) -> Finding {
    const ID: &str = "kube.permissions";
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
        return Finding::fail(ID, format!("missing permissions: {}", list(&missing)))
            .steps([print_role(preflight)]);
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

fn admission(preflight: &Preflight<'_>) -> Finding {
    use crate::model::action::{Action, Hold, ReleaseBy};
    const ID: &str = "kube.admission";
    let mut trouble = Vec::new();
    let mut untried = Vec::new();
    let mut policies = Vec::new();
    for (action, answer) in &preflight.survey.dry_runs {
        // A write that only the other order would make need not be possible.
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
        if other_order {
            continue;
        }
        match answer {
            DryRun::Accepted => {}
            DryRun::Denied { policy, message } => {
                policies.extend(policy.clone());
                trouble.push(format!("{action}: {message}"));
            }
            DryRun::Forbidden { message } => trouble.push(format!("{action}: {message}")),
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
        let mut finding = Finding::fail(
            ID,
            format!("the dry run was denied{named}: {}", trouble.join("; ")),
        );
        // This policy guards the OpenBaoCluster, which baoctl always writes as the user.
        let is_validation = |policy: &String| policy.contains("validate-openbaocluster");
        if policies.iter().any(is_validation) {
            finding = finding.steps([print_role(preflight)]);
        }
        if !policies.iter().all(is_validation) {
            finding = finding.remedy(ways_through(preflight));
            if !preflight.as_operator && !preflight.maintenance {
                finding = finding.needs("--as-operator");
            }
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

/// The two ways through the operator's admission lock, with the least rights
/// each needs (`docs/facts/operator.md` P14).
fn ways_through(preflight: &Preflight<'_>) -> String {
    let mut ways = Vec::new();
    if !preflight.as_operator {
        ways.push(
            "Pass --as-operator to send only the locked writes as the operator's ServiceAccount. \
             This requires the impersonate verb on that ServiceAccount"
                .to_owned(),
        );
    }
    if !preflight.maintenance {
        ways.push(
            "Pass --maintenance-override to add openbao.org/maintenance=true to the locked \
             writes. This requires the group system:masters or, if the policy supports it, the \
             maintenance verb on this OpenBaoCluster"
                .to_owned(),
        );
    }
    ways.join("\n")
}

fn capabilities(preflight: &Preflight<'_>) -> Finding {
    const ID: &str = "auth.capabilities";
    let snapshot = preflight.intent.snapshot.is_some();
    judge(
        ID,
        "the token's capabilities",
        &preflight.survey.login,
        |login| {
            if login.is_root() {
                return Finding::unknown(ID, "the token is a root token");
            }
            let has = |need: &PathNeed| {
                let found = login.capabilities.iter();
                let mut found = found.filter(|(path, _)| path == need.path);
                found.any(|(_, has)| {
                    let has = |wanted: &str| has.iter().any(|has| has == wanted);
                    has("root") || need.capabilities.iter().all(|wanted| has(wanted))
                })
            };
            let lists = |path: &str| PATHS.iter().any(|need| need.path == path && has(need));
            let steps_down =
                preflight.run.target.replicas > 1 && preflight.intent.step_down != StepDownVia::Job;
            let wanted = |need: &PathNeed| match need.path {
                "sys/step-down" => steps_down,
                // Either says who votes.
                "sys/storage/raft/autopilot/state" => !lists("sys/storage/raft/configuration"),
                "sys/storage/raft/snapshot" => snapshot,
                // A cluster that was initialised under RollingUpdate lacks the rest.
                _ => preflight.run.blue_green.is_some(),
            };
            let missing: Vec<String> = PATHS
                .iter()
                .filter(|need| wanted(need) && !has(need))
                .map(|need| line(need.path))
                .collect();
            if missing.is_empty() {
                Finding::pass(ID, "the token has the required capabilities")
            } else {
                Finding::fail(
                    ID,
                    format!(
                        "the token's policy is missing these rules: {}",
                        missing.join(" ")
                    ),
                )
                .remedy("Add these rules to the policy of the role that baoctl logs in with")
            }
        },
    )
}
