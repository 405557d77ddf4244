//! Which credential goes to which cluster.
//!
//! The Kubernetes identity that upgrades a fleet has rights on all of its clusters. No server may
//! receive a token of that identity that the API server accepts.

use std::path::Path;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use secrecy::ExposeSecret as _;
use serde_json::Value;

use super::member::Member;
use crate::{
    commands::reach::Reach,
    error::Error,
    input,
    model::{
        exit_code::ExitCode,
        fleet::{Credential, CredentialUse},
        waiver::Waiver,
    },
    ports::Clock,
};

/// The pod's own token, whose audiences are those of the API server.
const POD_TOKEN: &str = "/var/run/secrets/kubernetes.io/serviceaccount/token";

/// The credential that a member's `access` selects. Returns `None` if there is none, and for the
/// operator's upgrade ServiceAccount, which belongs to that cluster alone.
pub(super) fn of(member: &Member, is_chart: bool) -> Option<Credential> {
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
        (is_chart && access.auth_role.is_some()).then_some(Credential::PodToken)
    }
}

/// Groups the members by credential. Each comes with whether it is a Helm chart cluster.
pub(super) fn uses<'a>(members: impl Iterator<Item = (&'a Member, bool)>) -> Vec<CredentialUse> {
    let mut uses: Vec<CredentialUse> = Vec::new();
    for (member, is_chart) in members {
        let may_get_pod_token = member.is_alone && member.entry.context.is_none();
        let credential = of(member, is_chart);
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
    /// It is the ServiceAccount of the pod.
    is_pod: bool,
    /// Its user name, if the credential may be a token of that user.
    user: Option<String>,
    /// The audiences that the API server accepts, as far as the pod's token shows them.
    api_audiences: Vec<String>,
}

/// Refuses a login that would give a member's servers rights on the other clusters. `reach` has
/// not contacted a server yet.
pub(super) async fn check<T, C: Clock + Clone + 'static>(
    member: &Member,
    reach: &Reach<T, C>,
) -> Result<(), Error> {
    let is_chart = reach.cluster.chart.is_some();
    let user = match of(member, is_chart) {
        Some(Credential::ServiceAccount { .. }) => Some(reach.side.user().await?),
        _ => None,
    };
    let identity = Identity {
        is_pod: reach.side.in_cluster,
        user,
        api_audiences: audiences(Path::new(POD_TOKEN)),
    };
    identity.check(member, is_chart)
}

impl Identity {
    fn check(&self, member: &Member, is_chart: bool) -> Result<(), Error> {
        let Some(credential) = of(member, is_chart).filter(|_| !member.is_alone) else {
            return Ok(());
        };
        let is_accepted = |audience: &String| self.api_audiences.contains(audience);
        let grants_own_rights = match &credential {
            Credential::TokenFile { .. } => false,
            Credential::PodToken => self.is_pod,
            Credential::JwtFile { file } => audiences(Path::new(file)).iter().any(is_accepted),
            Credential::ServiceAccount { name, audience } => {
                let namespace = &member.id.cluster.namespace;
                // Only a chart cluster's login defaults to the API server's audience.
                self.user == Some(format!("system:serviceaccount:{namespace}:{name}"))
                    && audience.as_ref().map_or(is_chart, is_accepted)
            }
        };
        if !grants_own_rights {
            return Ok(());
        }
        let message = format!(
            "the login would send {credential} to the servers of {}. The Kubernetes API accepts \
             that token, so they could use it on the other clusters of the fleet. No token was \
             sent, and the cluster was not changed",
            member.id
        );
        Err(Error::new(ExitCode::PreflightFailed, message)
            .hint(
                "In `access`, set `serviceAccount` to an account without rights on other clusters, \
                 or use a `jwtFile` or `jwtAudience` that is not for the Kubernetes API",
            )
            .hint("For Jobs, print the manifests again with `baoctl fleet manifests`"))
    }
}

/// The `aud` claim of the JWT in a file. The login reports a file that cannot be read.
fn audiences(file: &Path) -> Vec<String> {
    let claim = || {
        let token = input::read_token(file).ok()?;
        let payload = token.expose_secret().split('.').nth(1)?;
        let claims = serde_json::from_slice::<Value>(&URL_SAFE_NO_PAD.decode(payload).ok()?);
        claims.ok()?.get("aud").cloned()
    };
    match claim() {
        Some(Value::String(audience)) => vec![audience],
        Some(several) => serde_json::from_value(several).unwrap_or_default(),
        None => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use std::{env, fs};

    use super::*;
    use crate::commands::{fleet::file::Entry, run_id::nonce};

    const API: &str = "https://kubernetes.default.svc";

    fn member(access: &str) -> Member {
        let entry = format!("{{ namespace: vault, name: bao, access: {{ {access} }} }}");
        let entry: Entry = serde_yaml::from_str(&entry).expect(&entry);
        Member {
            id: entry.id().expect("a cluster"),
            wave: 0,
            entry,
            line: 1,
            is_alone: false,
        }
    }

    fn is_refused(member: &Member, is_chart: bool) -> bool {
        let job = Identity {
            is_pod: true,
            user: Some("system:serviceaccount:vault:wave".to_owned()),
            api_audiences: vec![API.to_owned()],
        };
        job.check(member, is_chart).is_err()
    }

    #[test]
    fn no_server_gets_an_api_token_of_the_identity_that_runs_the_fleet() {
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
            let refused = [true, false].map(|is_chart| is_refused(&member(access), is_chart));
            assert_eq!(refused, [on_chart, on_operator], "{access}");
        }
        let alone = Member {
            is_alone: true,
            ..member("authRole: r")
        };
        assert!(!is_refused(&alone, true));
    }

    #[test]
    fn a_jwt_file_is_refused_if_the_api_server_accepts_its_audience() {
        let file = env::temp_dir().join(format!("baoctl-test-{}.jwt", nonce()));
        let member = member(&format!("authRole: r, jwtFile: '{}'", file.display()));
        let claims = [
            r#"["openbao"]"#,
            &format!("{API:?}"),
            &format!(r#"["a",{API:?}]"#),
        ];
        let refused = claims.map(|claim| {
            let payload = URL_SAFE_NO_PAD.encode(format!(r#"{{"aud":{claim}}}"#));
            fs::write(&file, format!("header.{payload}.signature")).expect("written");
            is_refused(&member, true)
        });
        fs::remove_file(&file).expect("removed");
        assert_eq!(refused, [false, true, true]);
    }
}
