//! Checks of the OpenBao token, and how to create one that passes them.

use super::{Preflight, evaluate_fact};
use crate::{
    decide::{diagnosis::login_advice, facts::leadership, platform},
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{CheckId, finding::Finding},
        fact::Fact,
        rights::{CAPABILITIES_SELF, PATHS, PathNeed, line},
        run::{intent::StepDownVia, plan::expected_seconds},
        survey::Login,
    },
};

/// An upper bound for the requests that a run sends with its token.
const REQUESTS_PER_SECOND: u64 = 10;
const STEP_DOWN: &str = "sys/step-down";
const AUTOPILOT: &str = "sys/storage/raft/autopilot/state";
const CONFIGURATION: &str = "sys/storage/raft/configuration";
const SNAPSHOT: &str = "sys/storage/raft/snapshot";

pub(super) fn login(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::AuthLogin;
    const FAILED: &str = "baoctl cannot log in to OpenBao";
    let finding = match (&preflight.survey.login, &preflight.survey.login_failure) {
        (Fact::Known(login), None) if login.is_opaque() => {
            return Finding::pass(ID, &login.source);
        }
        (Fact::Known(login), None) => {
            return Finding::pass(ID, format!("{}, TTL {} s", login.source, login.ttl_s));
        }
        (Fact::Known(login), Some(failure)) => {
            let source = &login.source;
            let message = format!("using the token from {source}, because the login failed");
            return Finding::warn(ID, format!("{message}: {failure}")).steps(
                platform::advice::repair_login(failure, preflight.survey.observed.cluster.known()),
            );
        }
        (Fact::Unknown(why), None) => Finding::unknown(ID, format!("{FAILED}: {why}")),
        (Fact::Unknown(_), Some(failure)) => {
            let finding = if failure.may_be_temporary() {
                Finding::unknown
            } else {
                Finding::fail
            };
            let is_unattended =
                preflight.intent.is_unattended && preflight.survey.observed.has_user_template();
            let finding = finding(ID, format!("{FAILED}: {failure}"));
            match login_advice::for_own_account(failure, &preflight.run.user) {
                Some(steps) if is_unattended => return finding.steps(steps),
                _ => finding.steps(platform::advice::repair_login(
                    failure,
                    preflight.survey.observed.cluster.known(),
                )),
            }
        }
    };
    if preflight.intent.lacks_plain_http_consent {
        return finding.remedy("Add --allow-plain-http to this command");
    }
    // Without the operator's login, the user may not have a token yet, so explain how to create one.
    if preflight.run.kind().has_operator_login() {
        finding
    } else {
        finding.steps(creation(preflight))
    }
}

pub(super) fn not_root(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::AuthNotRoot;
    evaluate_fact(ID, "the token", &preflight.survey.login, |login| {
        if login.is_root() {
            let source = &login.source;
            let message =
                format!("the token from {source} is a root token, which baoctl never uses");
            Finding::fail(ID, message).steps(creation(preflight))
        } else if login.is_opaque() {
            Finding::pass(ID, "unlike a root token, it may not look itself up")
        } else {
            Finding::pass(ID, login.policies.join(", "))
        }
    })
}

pub(super) fn capabilities(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::AuthCapabilities;
    let what = "the token's capabilities";
    evaluate_fact(ID, what, &preflight.survey.login, |login| {
        if login.is_root() {
            return Finding::unknown(ID, "the token is a root token");
        }
        let with = |wanted: Option<bool>| {
            let needs = PATHS.iter().filter(|it| is_needed(preflight, login, it));
            needs.filter(move |need| grants(login, need) == wanted)
        };
        let missing: Vec<String> = with(Some(false)).map(|need| line(need.path)).collect();
        if !missing.is_empty() {
            let rules = missing.join(" ");
            let finding = Finding::fail(
                ID,
                format!("the token's policy is missing these rules: {rules}"),
            );
            return if !preflight.run.kind().has_operator_login() || !login.is_repeated {
                finding
                    .remedy("Add these rules to the token's policy")
                    .steps([super::print_policy()])
            } else {
                finding
                    .remedy(
                        "Add these rules to the policy of the role that baoctl logs in with. If \
                         spec.reconcilePolicies is set, the operator reverts that edit, so use a \
                         token instead",
                    )
                    .steps(creation(preflight))
            };
        }
        let unverified: Vec<&str> = with(None).map(|need| need.path).collect();
        if unverified.is_empty() {
            return Finding::pass(ID, "the token has the required capabilities");
        }
        // Only warn, because a later denial is safe: the snapshot is taken before any change, and a
        // denied step-down leaves the same leader in place.
        let paths = unverified.join(" and ");
        // The operator writes this role's policy, which has what a run needs.
        if login.is_repeated && preflight.run.kind().has_operator_login() {
            return Finding::skipped(
                ID,
                format!("the login's token may not list its capabilities for {paths}"),
            );
        }
        Finding::warn(
            ID,
            format!(
                "could not verify the permission for {paths}, because the token may not list its \
                 capabilities; if OpenBao denies a request, the run halts with the same leader"
            ),
        )
    })
}

fn is_needed(preflight: &Preflight<'_>, login: &Login, need: &PathNeed) -> bool {
    match need.path {
        STEP_DOWN => {
            preflight.run.target.replicas > 1 && preflight.intent.step_down != StepDownVia::Job
        }
        // The autopilot state and the Raft configuration both list the voters, so the autopilot
        // state is required only if the token cannot read the Raft configuration.
        AUTOPILOT => !PATHS
            .iter()
            .any(|it| it.path == CONFIGURATION && grants(login, it) == Some(true)),
        SNAPSHOT => preflight.intent.snapshot.is_some(),
        // Require the other paths only for a blue/green run. A rolling upgrade does not use them,
        // and the operator's policy does not grant them if the cluster was initialized with the
        // RollingUpdate strategy.
        _ => preflight.run.kind().changes_membership(),
    }
}

/// Whether the token has the capabilities in `need`. `None` if it may not list its capabilities.
fn grants(login: &Login, need: &PathNeed) -> Option<bool> {
    let of = |wanted: &str| login.capabilities.iter().find(|(path, _)| path == wanted);
    let Some((_, granted)) = of(need.path) else {
        let may_not_list = of(CAPABILITIES_SELF).is_some_and(|(_, granted)| granted == &["deny"]);
        return (!may_not_list).then_some(false);
    };
    let has = |wanted: &str| granted.iter().any(|it| it == wanted);
    Some(has("root") || need.capabilities.iter().all(|wanted| has(wanted)))
}

/// Checks that the token can commit a no-op Raft entry. On an idle cluster, nothing else shows that
/// a restarted server replicates, so the run would wait for its first pod until it halts.
pub(super) fn idle_entry(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::AuthIdleEntry;
    let what = "the result of the no-op write";
    evaluate_fact(ID, what, &preflight.survey.idle_entry, |can| {
        if *can {
            return Finding::pass(ID, "the token can commit a no-op Raft entry");
        }
        // Only warn on resume, because the run has already made progress without this write.
        let finding = if preflight.resuming {
            Finding::warn
        } else {
            Finding::fail
        };
        finding(
            ID,
            "the token can neither renew itself nor wrap a response, so on an idle cluster baoctl \
             cannot verify that a restarted server replicates",
        )
        .remedy(format!(
            "Add this to the policy of the role that baoctl logs in with: {}\nIf clients write \
             continuously, you can pass --ignore-check auth.idle-entry instead",
            line("sys/wrapping/wrap")
        ))
    })
}

pub(super) fn lifetime(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::AuthLifetime;
    evaluate_fact(
        ID,
        "the token's lifetime",
        &preflight.survey.login,
        |login| {
            if login.is_repeated {
                return Finding::pass(ID, "baoctl logs in again before the token expires");
            }
            if login.is_opaque() {
                return Finding::warn(
                    ID,
                    "could not verify the token's lifetime, because it may not look itself up; if \
                     it expires, the run halts, and you can resume with another token",
                );
            }
            let run = preflight.run;
            let left = login.ttl_s;
            let pods = preflight
                .survey
                .observed
                .workloads()
                .map(|it| u64::from(it.replicas))
                .sum();
            let soak = run.blue_green.as_ref().map_or(0, |it| it.soak_s);
            // Only a token that cannot outlast even a fast run is refused.
            let expected =
                expected_seconds(run.kind().changes_membership(), pods, 0).saturating_add(soak);
            let requests = expected.saturating_mul(REQUESTS_PER_SECOND);
            if let Some(uses) = login.uses_left.filter(|it| *it < requests) {
                let message = format!(
                    "the token has a use limit, which allows {uses} more requests, but the run \
                     can need {requests}"
                );
                return Finding::fail(ID, message).steps(creation(preflight));
            }
            if left == 0 {
                return Finding::pass(ID, "the token does not expire");
            }
            // Require twice the estimated duration, because the estimate assumes that pods start
            // within seconds.
            if left >= expected.saturating_mul(2) {
                return Finding::pass(ID, format!("the token is valid for {left} s"));
            }
            let finding = if preflight.resuming {
                Finding::warn
            } else {
                Finding::fail
            };
            let message = format!(
                "the token expires in {left} s and cannot be renewed further, but the upgrade \
                 takes about {expected} s and requires twice that"
            );
            finding(ID, message).steps(creation(preflight))
        },
    )
}

/// The steps to get a suitable token. Empty if there is no leader to create it.
fn creation(preflight: &Preflight<'_>) -> Vec<NextStep> {
    if leadership::leader(&preflight.survey.observed).is_err() {
        return Vec::new();
    }
    let run = preflight.run;
    let guided = (!run.is_restart() && !preflight.intent.has_person).then(|| {
        NextStep::run(
            "On a terminal, this upgrades with a temporary token that it creates for you",
            Command::guided_upgrade(&preflight.intent.cluster),
        )
    });
    let purpose = run.kind().changes_membership().then_some("bluegreen");
    let own = [
        NextStep::run(
            "To create a token for one upgrade, pipe this policy to `bao policy write baoctl -`, \
             which replaces any policy of that name",
            Command::new(Command::BAOCTL, "rbac --openbao-policy").optional("--for", purpose),
        ),
        NextStep::run(
            "Then pass the output of this command in BAO_TOKEN or with --token-file",
            Command::new("bao", "token create -policy=baoctl -ttl=4h -field=token"),
        ),
    ];
    let login = (!run.kind().has_operator_login()
        && !preflight.intent.is_asked
        && !preflight.intent.has_person)
        .then(|| {
            NextStep::note(
                "A stored token expires. In a pipeline, log in instead: give baoctl's policy to a \
                 role of the Kubernetes auth method, and pass --auth-role ROLE --service-account \
                 NAME",
            )
        });
    login.into_iter().chain(guided).chain(own).collect()
}
