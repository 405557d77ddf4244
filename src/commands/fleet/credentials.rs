//! Determines which OpenBao credential each cluster of a fleet receives, and refuses unsafe ones.
//!
//! The Kubernetes identity that upgrades a fleet has permissions on all of the fleet's clusters. A
//! server that received a Kubernetes API token for that identity could use it against the other
//! clusters. So unless the file names its only cluster, no server may receive such a token.

use std::path::Path;

use secrecy::{ExposeSecret as _, SecretString};
use serde_json::Value;

use super::{member::Member, operations::Connector};
use crate::{
    cli::target::TargetArgs,
    commands::{
        connect::session::Session,
        platform::{Conventions, DefaultJwt, LoginDefaults},
    },
    error::Error,
    input,
    model::{
        check::waiver::Waiver,
        exit_code::ExitCode,
        fleet::{Credential, CredentialUse},
    },
};

/// The pod's own token, whose audiences are those of the API server.
const POD_TOKEN: &str = "/var/run/secrets/kubernetes.io/serviceaccount/token";

/// Returns the credential that a member's `access` settings select, if any. Also returns `None` if
/// the member logs in as the operator's upgrade ServiceAccount, because that account is not shared
/// with other clusters.
pub(super) fn of(member: &Member, login: &LoginDefaults) -> Option<Credential> {
    let access = &member.entry.access;
    if member.waivers().contains(&Waiver::NoToken) {
        None
    } else if let Some(file) = &access.token_file {
        let file = file.display().to_string();
        Some(Credential::TokenFile { file })
    } else if let Some(file) = &access.jwt_file {
        let file = file.display().to_string();
        Some(Credential::JwtFile { file })
    } else if let Some(name) = &access.service_account {
        Some(Credential::ServiceAccount {
            name: name.to_string(),
            audience: access.jwt_audience.clone(),
        })
    } else {
        (login.jwt == DefaultJwt::PodToken && access.auth_role.is_some())
            .then_some(Credential::PodToken)
    }
}

/// Groups the members by the credential that they receive. Each member is paired with the login
/// defaults of its platform.
pub(super) fn uses<'a>(
    members: impl Iterator<Item = (&'a Member, &'a LoginDefaults)>,
) -> Vec<CredentialUse> {
    let mut uses: Vec<CredentialUse> = Vec::new();
    for (member, login) in members {
        let may_get_pod_token = member.is_alone && member.entry.context.is_none();
        let credential = of(member, login);
        let credential = credential.filter(|it| *it != Credential::PodToken || may_get_pod_token);
        let Some(credential) = credential else {
            continue;
        };
        match uses.iter_mut().find(|it| it.credential == credential) {
            Some(known) => known.clusters.push(member.id.clone()),
            None => uses.push(CredentialUse {
                credential,
                clusters: vec![member.id.clone()],
            }),
        }
    }
    uses
}

/// The Kubernetes identity of this process.
struct Identity {
    /// Whether the process authenticates as the ServiceAccount of the pod that it runs in.
    is_pod: bool,
    /// The Kubernetes user name of this process. It is looked up only if the member logs in as a
    /// ServiceAccount, to check whether that ServiceAccount is this user.
    user: Option<String>,
    /// The bearer token that this process sends to the API server, if any.
    bearer_token: Option<SecretString>,
    /// The audiences of this process's own tokens. The API server is assumed to accept these in
    /// addition to the defaults in `is_usual_api_audience`.
    api_audiences: Vec<String>,
}

/// Refuses a login that would give a member's servers rights on the other clusters. Call it before
/// the session contacts any server.
pub(super) async fn check<C: Connector>(
    connector: &C,
    target: &TargetArgs,
    member: &Member,
    session: &Session<C::Transport, C::Clock>,
) -> Result<(), Error> {
    let login = &Conventions::of(&session.cluster).login;
    let (user, bearer_token) = match of(member, login).filter(|_| !member.is_alone) {
        Some(Credential::ServiceAccount { .. }) => (
            Some(session.kubernetes.user().await?),
            connector.bearer_token(target).await?,
        ),
        Some(Credential::JwtFile { .. }) => (None, connector.bearer_token(target).await?),
        _ => (None, None),
    };
    let pod_token = input::read_token(Path::new(POD_TOKEN)).ok();
    let own_tokens = pod_token.iter().chain(&bearer_token);
    let identity = Identity {
        is_pod: session.kubernetes.in_cluster,
        user,
        api_audiences: own_tokens.filter_map(audiences).flatten().collect(),
        bearer_token,
    };
    identity.check(member, login)
}

/// Whether the API servers of common Kubernetes distributions accept this audience by default.
pub(super) fn is_usual_api_audience(audience: &str) -> bool {
    let name = audience
        .trim_start_matches("https://")
        .trim_end_matches('/');
    matches!(
        name,
        "kubernetes" | "kubernetes.default.svc" | "k3s" | "rke2"
    ) || name.starts_with("kubernetes.default.svc.")
}

impl Identity {
    fn is_api_audience(&self, audience: &String) -> bool {
        is_usual_api_audience(audience) || self.api_audiences.contains(audience)
    }

    /// Returns true if the API server may accept the token: it is this process's own bearer token,
    /// or a JWT with one of the API server's audiences. Also returns true for a JWT without an
    /// audience, because legacy ServiceAccount tokens have none.
    fn is_api_token(&self, token: &SecretString) -> bool {
        let own = self.bearer_token.as_ref();
        own.is_some_and(|own| own.expose_secret() == token.expose_secret())
            || audiences(token).is_some_and(|audiences| {
                audiences.is_empty() || audiences.iter().any(|it| self.is_api_audience(it))
            })
    }

    fn check(&self, member: &Member, login: &LoginDefaults) -> Result<(), Error> {
        if member.is_alone {
            return Ok(());
        }
        let Some(credential) = of(member, login) else {
            return Ok(());
        };
        let grants_own_rights = match &credential {
            Credential::TokenFile { .. } => false,
            Credential::PodToken => self.is_pod,
            // An unreadable file passes this check, because the login reports that error later.
            Credential::JwtFile { file } => {
                input::read_token(Path::new(file)).is_ok_and(|it| self.is_api_token(&it))
            }
            Credential::ServiceAccount { name, audience } => {
                let namespace = &member.id.cluster.namespace;
                self.user == Some(format!("system:serviceaccount:{namespace}:{name}"))
                    && audience
                        .as_ref()
                        .map_or(login.uses_api_audience, |it| self.is_api_audience(it))
            }
        };
        if !grants_own_rights {
            return Ok(());
        }
        let message = format!(
            "the login would send {credential} to the servers of {}. The Kubernetes API accepts \
             that token, so they could use it on other clusters. No token was sent, and the \
             cluster was not changed",
            member.id
        );
        Err(Error::new(ExitCode::PreflightFailed, message)
            .hint(
                "In `access`, set `serviceAccount` to an account without rights on other \
                 clusters, or use a `jwtFile` or `jwtAudience` that is not for the Kubernetes API",
            )
            .hint("For Jobs, print the manifests again with `baoctl fleet manifests`"))
    }
}

/// The `aud` claim of a token. Returns `None` if the token is not a JWT.
fn audiences(token: &SecretString) -> Option<Vec<String>> {
    let claims = input::jwt_claims(token.expose_secret())?;
    Some(match claims.get("aud").cloned().unwrap_or_default() {
        Value::String(audience) => vec![audience],
        other => serde_json::from_value(other).unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};

    use std::{env, fs};

    use super::*;
    use crate::commands::{
        platform::{CHART, OPERATOR},
        process::run_id::nonce,
    };

    const API: &str = "https://kubernetes.default.svc";

    fn member(access: &str) -> Member {
        let entry = format!("{{ namespace: vault, name: bao, access: {{ {access} }} }}");
        Member::example(&entry)
    }

    fn is_refused(member: &Member, login: &LoginDefaults) -> bool {
        let job = Identity {
            is_pod: true,
            user: Some("system:serviceaccount:vault:wave".to_owned()),
            bearer_token: None,
            api_audiences: vec!["own".to_owned()],
        };
        job.check(member, login).is_err()
    }

    #[test]
    fn a_login_that_would_send_the_fleet_jobs_kubernetes_token_to_openbao_is_refused() {
        let for_api = format!("serviceAccount: wave, jwtAudience: '{API}'");
        for (access, on_chart, on_operator) in [
            ("authRole: r", true, false),
            ("authRole: r, jwtAudience: openbao", true, false),
            ("authRole: r, tokenFile: t", false, false),
            ("authRole: r, serviceAccount: other", false, false),
            ("authRole: r, serviceAccount: wave", true, false),
            ("serviceAccount: wave, jwtAudience: openbao", false, false),
            (&for_api, true, true),
        ] {
            let refused = [CHART, OPERATOR].map(|it| is_refused(&member(access), &it.login));
            assert_eq!(refused, [on_chart, on_operator], "{access}");
        }
        let alone = Member {
            is_alone: true,
            ..member("authRole: r")
        };
        assert!(!is_refused(&alone, &CHART.login));
    }

    #[test]
    fn a_jwt_file_is_refused_if_the_api_server_accepts_its_audience() {
        let file = env::temp_dir().join(format!("baoctl-test-{}.jwt", nonce()));
        let member = member(&format!("authRole: r, jwtFile: '{}'", file.display()));
        let cases = [
            (r#"{"aud":["openbao"]}"#, false),
            (r#"{"aud":"own"}"#, true),
            (r#"{"aud":"https://kubernetes.default.svc"}"#, true),
            (
                r#"{"aud":["a","https://kubernetes.default.svc.cluster.local"]}"#,
                true,
            ),
            (r#"{"sub":"legacy"}"#, true),
        ];
        let refused = cases.map(|(claims, _)| {
            let payload = URL_SAFE_NO_PAD.encode(claims);
            fs::write(&file, format!("header.{payload}.signature")).expect("written");
            (claims, is_refused(&member, &CHART.login))
        });
        fs::remove_file(&file).expect("removed");
        assert_eq!(refused, cases);
    }
}
