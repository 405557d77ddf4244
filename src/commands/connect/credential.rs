//! Chooses the OpenBao credential.

use std::{path::PathBuf, rc::Rc};

use secrecy::{ExposeSecret as _, SecretString};

use super::{
    bao_cli::BaoCli,
    implicit_token::{self, ImplicitToken},
    session::{AccountJwt, JwtOrigin, KubeSession},
};
use crate::{
    bao::{
        TokenSource,
        token_scope::{Proof, TokenScope},
    },
    cli::{access::AccessArgs, change::WaiverArgs},
    commands::{
        platform::{Conventions, DefaultJwt},
        process::clock::SystemClock,
    },
    error::Error,
    input,
    model::{
        check::{missing_flag::MissingFlag, waiver::Waiver},
        cluster::Cluster,
        exit_code::ExitCode,
        kubernetes::endpoint::Route,
        names::is_name,
    },
};

/// Where Kubernetes mounts the token of a pod's ServiceAccount.
const POD_TOKEN: &str = "/var/run/secrets/kubernetes.io/serviceaccount/token";

type Source = TokenSource<AccountJwt<SystemClock>>;

/// A credential that does not come from the flags or the environment.
pub(in crate::commands) type GivenToken = Source;

/// What a command does with its credential.
#[derive(Clone, Copy)]
pub(in crate::commands) enum Use<'a> {
    Read,
    Upgrade(&'a WaiverArgs),
    /// Checks manifests that would replace the live template.
    Proposal(&'a WaiverArgs),
    Repair,
}

pub(super) struct Credential {
    pub(super) source: Source,
    /// The fallback credential, used if OpenBao or Kubernetes refuses the login with `source`.
    pub(super) spare: Option<Source>,
    /// Limits which servers receive a token that was picked up from the `bao` CLI, such as that of
    /// `bao login`. It applies to `spare` if there is one, and otherwise to `source`.
    pub(super) scope: Option<Box<TokenScope>>,
    /// The flags that the user must add before a token can be sent.
    pub(super) missing_flags: Vec<MissingFlag>,
}

impl From<Source> for Credential {
    fn from(source: Source) -> Self {
        Self {
            source,
            spare: None,
            scope: None,
            missing_flags: Vec::new(),
        }
    }
}

impl From<ImplicitToken> for Credential {
    fn from(token: ImplicitToken) -> Self {
        match token {
            ImplicitToken::Scoped {
                token,
                source,
                scope,
            } => Self {
                scope: Some(scope),
                ..TokenSource::Given { token, source }.into()
            },
            ImplicitToken::Withheld(why) => Self {
                missing_flags: vec![MissingFlag::TokenFile],
                ..TokenSource::Withheld(why).into()
            },
        }
    }
}

/// Chooses the credential from the flags, the environment and the defaults for operator or Helm
/// chart clusters.
pub(super) async fn choose(
    access: &AccessArgs,
    used: Use<'_>,
    given: Option<GivenToken>,
    route: Route,
    kubernetes: &KubeSession<SystemClock>,
    cluster: &Cluster,
) -> Result<Credential, Error> {
    let role = default_role(cluster);
    let (waivers, proof) = match used {
        Use::Read => (None, Proof::Certificate),
        Use::Upgrade(waivers) | Use::Proposal(waivers) => (Some(waivers), Proof::CertificateOrId),
        Use::Repair => (None, Proof::CertificateOrId),
    };
    if waivers.is_some_and(|waivers| waivers.no_token) {
        if role.is_some() {
            let message = "--no-token is supported only for Helm chart clusters";
            return Err(Error::new(ExitCode::Usage, message).hint(
                "Omit --no-token. On operator clusters, baoctl logs in with the upgrade \
                 ServiceAccount",
            ));
        }
        let file = access.token_file.as_ref().map(|_| "--token-file");
        super::report_unused(access.login_flags().chain(file), "--no-token is set");
        return Ok(TokenSource::None.into());
    }
    // A run that was started with --no-token continues without a token, unless the flags or
    // `BAO_TOKEN` provide a credential.
    let stored = cluster.run.known().and_then(Option::as_ref);
    let is_waived = waivers.is_some() && stored.is_some_and(|run| run.waives(&Waiver::NoToken));

    let implicit = async |cli, ask_about| {
        implicit_token::find(cli, proof, ask_about)
            .await
            .map(Credential::from)
    };
    // A port-forward is encrypted up to the pod's node.
    let lacks_plain_http_consent =
        cluster.spec.plain_http && route == Route::Direct && !access.allow_plain_http;
    let may_ask = proof == Proof::CertificateOrId && !lacks_plain_http_consent;
    let answer = &kubernetes.kube.identity.owns_stored_token;
    let earlier_answer = answer.get();
    let given = match given {
        Some(source) => Some(source.into()),
        None => explicit(access, kubernetes, cluster)?,
    };
    let mut credential = match given {
        Some(credential) => Some(credential),
        None if is_waived => None,
        None if role.is_none() => implicit(BaoCli::of(access), may_ask.then_some(kubernetes)).await,
        None => {
            // Skip the token helper: it may prompt the user, and this token is only a rarely needed
            // fallback for the login.
            let spare = implicit(BaoCli::of(access).without_helper(), None).await;
            let (spare, scope) = spare.map(|it| (it.source, it.scope)).unzip();
            Some(Credential {
                spare,
                scope: scope.flatten(),
                ..login(access, kubernetes, cluster)?.into()
            })
        }
    };
    // A user who has just answered the question knows why.
    if let Some(TokenSource::Withheld(why)) = credential.as_ref().map(|it| &it.source)
        && answer.get() == earlier_answer
    {
        tracing::warn!("{why}");
    }
    let mut missing_flags = match &credential {
        Some(credential) => credential.missing_flags.clone(),
        None => vec![MissingFlag::TokenFile],
    };
    let mut why =
        "no token was found; run `bao login`, set BAO_TOKEN, or pass --token-file or --auth-role";
    if lacks_plain_http_consent {
        why = "the servers do not use TLS, so sending them a token directly requires \
               --allow-plain-http";
        missing_flags.push(MissingFlag::AllowPlainHttp);
        credential = None;
    }
    let why = match (credential, waivers) {
        (Some(credential), _) => return Ok(credential),
        (None, _) if is_waived => return Ok(TokenSource::None.into()),
        (None, Some(_)) => format!("{why}; to continue without a token, pass --no-token"),
        (None, None) => why.to_owned(),
    };
    Ok(Credential {
        missing_flags,
        ..TokenSource::Withheld(why).into()
    })
}

/// Returns the credential that the flags or `BAO_TOKEN` specify, if any.
fn explicit(
    access: &AccessArgs,
    kubernetes: &KubeSession<SystemClock>,
    cluster: &Cluster,
) -> Result<Option<Credential>, Error> {
    if let Some(file) = &access.token_file {
        super::report_unused(access.login_flags(), "the token comes from --token-file");
        let token = input::read_token(file).map_err(|error| {
            let message = format!("cannot read --token-file {}", file.display());
            Error::new(ExitCode::Usage, message).because(error)
        })?;
        if token.expose_secret().is_empty() {
            return Err(Error::new(
                ExitCode::Usage,
                "the token from --token-file is empty",
            ));
        }
        return Ok(Some(
            TokenSource::File {
                token,
                file: file.clone(),
            }
            .into(),
        ));
    }
    let names_login =
        access.auth_role.is_some() || access.service_account.is_some() || access.jwt_file.is_some();
    if let Some(variable) = BaoCli::of(access).exactly("BAO_TOKEN")
        && !names_login
    {
        super::report_unused(access.login_flags(), "the token comes from BAO_TOKEN");
        let token = SecretString::from(input::trim_token(&variable.text()));
        let source = variable.name;
        return Ok(Some(Credential {
            scope: Some(implicit_token::scope_of_variable(
                BaoCli::of(access),
                &token,
                &source,
            )),
            ..TokenSource::Given { token, source }.into()
        }));
    }
    let is_selected = access.login_flags().next().is_some();
    // Warn instead of failing. A pipeline may set `BAOCTL_AUTH_MOUNT` for its operator clusters,
    // and also run baoctl on a Helm chart cluster that needs no login.
    if is_selected && !names_login && default_role(cluster).is_none() {
        super::report_unused(
            access.login_flags(),
            "a login on a Helm chart cluster also requires --auth-role",
        );
        return Ok(None);
    }
    is_selected
        .then(|| login(access, kubernetes, cluster).map(Credential::from))
        .transpose()
}

fn default_role(cluster: &Cluster) -> Option<&str> {
    (Conventions::of(cluster).login.role)(cluster)
}

fn login(
    access: &AccessArgs,
    kubernetes: &KubeSession<SystemClock>,
    cluster: &Cluster,
) -> Result<Source, Error> {
    let usage = |message: &str| Error::new(ExitCode::Usage, message);
    let defaults = &Conventions::of(cluster).login;
    let role = access.auth_role.as_deref().or(default_role(cluster));
    let role = role.ok_or_else(|| usage("a login on a Helm chart cluster requires --auth-role"))?;
    let origin = match (&access.jwt_file, &access.service_account) {
        (Some(file), _) => JwtOrigin::File(file.clone()),
        (None, Some(name)) if is_name(name) => JwtOrigin::Account(name.clone()),
        (None, Some(name)) => {
            return Err(usage(&format!(
                "--service-account: {name:?} is not a valid name"
            )));
        }
        (None, None) if defaults.jwt == DefaultJwt::UpgradeAccount => JwtOrigin::UpgradeAccount,
        (None, None) if kubernetes.in_cluster => JwtOrigin::File(PathBuf::from(POD_TOKEN)),
        (None, None) => {
            return Err(usage(
                "outside a pod, --auth-role requires --service-account NAME or --jwt-file FILE",
            ));
        }
    };
    if matches!(origin, JwtOrigin::File(_)) && access.given.jwt_audience {
        super::report_unused(["--jwt-audience"], "the JWT comes from a file");
    }
    let mount = if access.given.auth_mount {
        None
    } else {
        defaults.mount
    };
    let has_audience = access.given.jwt_audience || !defaults.uses_api_audience;
    Ok(TokenSource::Jwt {
        jwt: AccountJwt {
            kube: Rc::clone(&kubernetes.kube),
            origin,
            audience: has_audience.then(|| access.jwt_audience.clone()),
        },
        mount: mount.unwrap_or(&access.auth_mount).to_owned(),
        role: role.to_owned(),
    })
}
