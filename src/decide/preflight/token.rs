//! Whether the token outlasts the upgrade, and how to create one that does.

use super::{Preflight, judge};
use crate::{
    decide::leadership,
    model::{
        command::Command,
        finding::Finding,
        next_step::NextStep,
        plan::expected_seconds,
        rights::{Purpose, policy_json},
    },
};

/// Runs in the pod. `bao login -token-only` prompts without echo and stores nothing. The CLI talks
/// to its own container, whose certificate is often not valid for 127.0.0.1.
const CREATE: &str = "export BAO_SKIP_VERIFY=true; BAO_TOKEN=$(bao login -token-only) && export BAO_TOKEN && \
    bao write sys/policies/acl/baoctl policy=\"$0\" && bao token create -policy=baoctl -ttl=4h -field=token";

pub(super) fn lifetime(preflight: &Preflight<'_>) -> Finding {
    const ID: &str = "auth.lifetime";
    judge(
        ID,
        "the token's lifetime",
        &preflight.survey.login,
        |login| {
            if login.is_repeated {
                return Finding::pass(ID, "baoctl logs in again before the token expires");
            }
            if login.ttl_s == 0 {
                return Finding::pass(ID, "the token does not expire");
            }
            let (run, left) = (preflight.run, login.ttl_s);
            let pods = preflight
                .survey
                .observed
                .workloads()
                .map(|it| u64::from(it.replicas))
                .sum();
            let soak = run.blue_green.as_ref().map_or(0, |it| it.soak_s);
            let expected = expected_seconds(run.blue_green.is_some(), pods).saturating_add(soak);
            // The estimate assumes that pods start within seconds.
            if left >= expected.saturating_mul(2) {
                return Finding::pass(ID, format!("the token is valid for {left} s"));
            }
            let finding = if preflight.resuming {
                Finding::warn
            } else {
                Finding::fail
            };
            let message = format!(
                "the token expires in {left} s and cannot be renewed further, but the upgrade takes \
             about {expected} s and requires twice that"
            );
            finding(ID, message).steps(creation(preflight))
        },
    )
}

/// Steps that need only `kubectl exec` and an administrator's token.
pub(super) fn creation(preflight: &Preflight<'_>) -> Vec<NextStep> {
    let Ok(leader) = leadership::leader(&preflight.survey.observed) else {
        return Vec::new();
    };
    let purpose = if preflight.run.blue_green.is_some() {
        Purpose::BlueGreen
    } else {
        Purpose::Rolling
    };
    let exec =
        Command::kubectl(&preflight.intent.cluster.namespace, "exec -it").arg(&leader.pod.pod.name);
    let command = exec
        .words("-c openbao -- sh -c")
        .arg(CREATE)
        .arg(policy_json(purpose));
    vec![
        NextStep::run(
            "To create the policy `baoctl` and a token for 4 hours, enter an administrator's token at the prompt of",
            command,
        ),
        NextStep::note(
            "Then set BAO_TOKEN to the new token, or save it in a file and pass --token-file",
        ),
    ]
}
