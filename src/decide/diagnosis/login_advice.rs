//! The next steps after a failed login.

use crate::model::{
    command::Command,
    login_failure::{LoginAttempt, LoginFailure, NoJwt, Refusal},
    next_step::NextStep,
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
        LoginFailure::Refused { cause, attempt, .. } => after_refusal(*cause, attempt),
    };
    steps.push(NextStep::note(
        "To use a token instead of this login, pass --token-file FILE",
    ));
    steps
}

fn after_refusal(cause: Refusal, LoginAttempt { path, role, .. }: &LoginAttempt) -> Vec<NextStep> {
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
            "With the Kubernetes auth method, also check that OpenBao can reach the API server \
             and may create TokenReviews",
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
