//! The next steps after a failed login.

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    server::login_failure::{LoginAttempt, LoginFailure, NoJwt, Refusal},
};

/// The steps that fix the cause. If a login failed, the last step suggests passing a token instead.
pub(crate) fn steps(failure: &LoginFailure) -> Vec<NextStep> {
    let mut steps = match failure {
        LoginFailure::InvalidToken { .. } => {
            return vec![NextStep::note(
                "Check that the token belongs to this cluster, or replace it",
            )];
        }
        LoginFailure::NoJwt { cause, .. } => vec![NextStep::note(match cause {
            NoJwt::NoAccount => "Create the ServiceAccount, or name another with --service-account",
            NoJwt::Forbidden => {
                "Allow `create` on serviceaccounts/token for the ServiceAccount of the login"
            }
            NoJwt::Invalid => "Check --jwt-file, --service-account and --jwt-audience",
        })],
        LoginFailure::Refused { cause, attempt, .. } => explain_refusal(*cause, attempt),
    };
    steps.push(NextStep::note(
        "To use a token instead of this login, pass --token-file FILE",
    ));
    steps
}

/// The steps for a pod of an unattended command, which has no token to pass instead. `user` is its name in
/// Kubernetes.
pub(crate) fn for_own_account(failure: &LoginFailure, user: &str) -> Option<Vec<NextStep>> {
    let (namespace, account) = user
        .strip_prefix("system:serviceaccount:")?
        .split_once(':')?;
    let LoginFailure::Refused { cause, attempt, .. } = failure else {
        return None;
    };
    let LoginAttempt { path, role, .. } = attempt;
    let enable =
        Command::new("bao", "auth enable").arg(format!("-path={}", path.strip_prefix("auth/")?));
    let configure = Command::new("bao", "write").arg(format!("{path}/config"));
    let set_up = [
        (
            "To enable the auth method, run as an administrator",
            enable.arg("kubernetes"),
        ),
        (
            "To configure the method",
            configure.arg("kubernetes_host=https://kubernetes.default.svc"),
        ),
        (
            "To create the policy baoctl, or replace it, with an administrator's token",
            Command::new("sh", "-c")
                .arg("baoctl rbac --openbao-policy | bao policy write baoctl -"),
        ),
        (
            "To create its role",
            Command::new("bao", "write")
                .arg(format!("{path}/role/{role}"))
                .arg(format!("bound_service_account_names={account}"))
                .arg(format!("bound_service_account_namespaces={namespace}"))
                .words("token_policies=baoctl token_ttl=1h"),
        ),
    ];
    let (first, other) = match cause {
        Refusal::NoMount => (
            0,
            "If the method has another path, pass --auth-mount instead",
        ),
        Refusal::NoRole => (2, "If the role has another name, pass --auth-role instead"),
        _ => return Some(explain_refusal(*cause, attempt)),
    };
    let set_up = set_up.into_iter().skip(first);
    let set_up = set_up.map(|(description, command)| NextStep::run(description, command));
    Some(set_up.chain([NextStep::note(other)]).collect())
}

fn explain_refusal(
    cause: Refusal,
    LoginAttempt { path, role, .. }: &LoginAttempt,
) -> Vec<NextStep> {
    let read_role = Command::new("bao", "read").arg(format!("{path}/role/{role}"));
    let read_config = Command::new("bao", "read").arg(format!("{path}/config"));
    let (inspection, command, fix) = match cause {
        Refusal::NoMount => (
            "To list the auth methods",
            Command::new("bao", "auth list"),
            "Then pass the method's path with --auth-mount",
        ),
        Refusal::NoRole => (
            "To list the roles",
            Command::new("bao", "list").arg(format!("{path}/role")),
            "Then pass one with --auth-role, or create the role",
        ),
        Refusal::OtherAccount => (
            "To see the ServiceAccount that the role accepts",
            read_role,
            "Then pass it with --service-account, or correct the role. After a restore, the role \
             still names the ServiceAccount of the original cluster",
        ),
        Refusal::OtherAudience => (
            "To see the audience that the role accepts",
            read_role,
            "Then pass it with --jwt-audience",
        ),
        Refusal::OtherIssuer | Refusal::UnknownKey => (
            "To see the issuer and the keys that OpenBao trusts",
            read_config,
            "Then update them. They become outdated if Kubernetes rotates its ServiceAccount \
             signing key, or if the data is restored into another Kubernetes cluster",
        ),
        Refusal::NotConfigured => (
            "To see the method's configuration",
            read_config,
            "Then configure the method, or name another with --auth-mount",
        ),
        Refusal::KeysUnavailable => (
            "To see where OpenBao downloads the keys",
            read_config,
            "Then check that OpenBao can reach that address and may read it",
        ),
        Refusal::Denied => (
            "To see the role's token_bound_cidrs",
            read_role,
            "Through a port-forward, requests come from 127.0.0.1, so allow that address, or pass \
             --connect direct from the pod network. With the Kubernetes auth method, also check \
             that OpenBao can reach the API server and may create TokenReviews",
        ),
        Refusal::NotValidNow => {
            return vec![NextStep::note(
                "Synchronize the clocks of the servers and the JWT's issuer, or replace the file \
                 that --jwt-file names",
            )];
        }
        Refusal::Other => (
            "To see what the role requires",
            read_role,
            "Then correct the role, or name another with --auth-role",
        ),
    };
    vec![
        NextStep::run(format!("{inspection}, run as an administrator"), command),
        NextStep::note(fix),
    ]
}
