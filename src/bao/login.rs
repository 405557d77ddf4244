//! Logs in with a JWT, and classifies the cause if the login fails.

use http::{Response, StatusCode};
use hyper::body::Bytes;
use secrecy::ExposeSecret as _;
use serde::Serialize;

use crate::{
    bao::{
        auth::Jwt,
        call::{Call, Caller, whole},
        transport::Transport,
        wire::{AuthBody, Errors, LoginBody, parse},
    },
    model::{
        kubernetes::workload::Pod,
        rights::login::{OPERATORS_ROLE, OWN_ROLE},
        server::login_failure::{LoginAttempt, LoginFailure, NoJwt, Refusal},
    },
    ports::PortError,
};

/// A failed attempt to obtain a token.
pub(super) struct NoToken {
    pub(super) error: PortError,
    /// Why the attempt was refused. `None` if it failed for another reason, such as a broken
    /// connection.
    pub(super) failure: Option<Box<LoginFailure>>,
}

impl NoToken {
    pub(super) fn because(failure: LoginFailure, error: fn(String) -> PortError) -> Self {
        Self {
            error: error(failure.to_string()),
            failure: Some(Box::new(failure)),
        }
    }
}

impl From<PortError> for NoToken {
    fn from(error: PortError) -> Self {
        Self {
            error,
            failure: None,
        }
    }
}

/// Maps parts of OpenBao's login errors to their causes (`docs/facts/openbao.md` O22). The first
/// match applies.
const REFUSALS: &[(&str, Refusal)] = &[
    ("could not be found", Refusal::NoRole),
    ("invalid role name", Refusal::NoRole),
    ("could not load", Refusal::NotConfigured),
    ("fetching keys", Refusal::KeysUnavailable),
    ("(sub) claim", Refusal::OtherAccount),
    (r#"claim "sub" does not match"#, Refusal::OtherAccount),
    ("service account name not authorized", Refusal::OtherAccount),
    ("namespace not authorized", Refusal::OtherAccount),
    ("(aud) claim", Refusal::OtherAudience),
    ("invalid audience", Refusal::OtherAudience),
    ("(iss) claim", Refusal::OtherIssuer),
    ("no known key", Refusal::UnknownKey),
    ("failed to verify id token signature", Refusal::UnknownKey),
    ("(exp) claim", Refusal::NotValidNow),
    ("(nbf) claim", Refusal::NotValidNow),
    ("(iat) claim", Refusal::NotValidNow),
];

#[derive(Serialize)]
struct LoginRequest<'a> {
    role: &'a str,
    jwt: &'a str,
}

/// A cluster that an operator up to 0.7 has created needs no role of baoctl's. Also returns whether the login used
/// that operator's role.
pub(super) async fn log_in_or_fall_back<T: Transport>(
    caller: &Caller<T>,
    pod: &Pod,
    jwt: &impl Jwt,
    mount: &str,
    role: &str,
) -> Result<(AuthBody, bool), NoToken> {
    let lacks_role = |it: &NoToken| {
        matches!(
            it.failure.as_deref(),
            Some(LoginFailure::Refused {
                cause: Refusal::NoRole,
                ..
            })
        )
    };
    match log_in(caller, pod, jwt, mount, role).await {
        Err(own) if role == OWN_ROLE && lacks_role(&own) => {
            match log_in(caller, pod, jwt, mount, OPERATORS_ROLE).await {
                Ok(auth) => Ok((auth, true)),
                Err(other) if lacks_role(&other) => Err(own),
                Err(other) => Err(other),
            }
        }
        result => Ok((result?, false)),
    }
}

async fn log_in<T: Transport>(
    caller: &Caller<T>,
    pod: &Pod,
    jwt: &impl Jwt,
    mount: &str,
    role: &str,
) -> Result<AuthBody, NoToken> {
    let secret = jwt.jwt().await.map_err(without_jwt)?;
    let body = LoginRequest {
        role,
        jwt: secret.expose_secret(),
    };
    let path = format!("auth/{}", mount.trim_matches('/'));
    let login = format!("{path}/login");
    let answer = caller
        .send(pod, Call::post(&login, Some(&body))?, None)
        .await?;
    let error = match answer.status() {
        StatusCode::BAD_REQUEST => PortError::Invalid,
        StatusCode::FORBIDDEN => PortError::Forbidden,
        _ => return Ok(token_in(&answer)?),
    };
    let evidence =
        parse(answer.body()).map_or_else(|_| answer.status().to_string(), |it: Errors| it.text());
    let cause = match REFUSALS.iter().find(|(text, _)| evidence.contains(text)) {
        Some((_, cause)) => *cause,
        None if evidence == "permission denied" => cause_of_denial(caller, pod, &login).await?,
        None => Refusal::Other,
    };
    let failure = LoginFailure::Refused {
        cause,
        attempt: LoginAttempt {
            source: jwt.source(),
            path,
            role: role.to_owned(),
        },
        evidence,
    };
    Err(NoToken::because(failure, error))
}

fn without_jwt(error: PortError) -> NoToken {
    let cause = match error {
        PortError::NotFound(_) => NoJwt::NoAccount,
        PortError::Forbidden(_) => NoJwt::Forbidden,
        PortError::Invalid(_) => NoJwt::Invalid,
        _ => return error.into(),
    };
    let evidence = error.to_string();
    NoToken {
        error,
        failure: Some(Box::new(LoginFailure::NoJwt { cause, evidence })),
    }
}

fn token_in(answer: &Response<Bytes>) -> Result<AuthBody, PortError> {
    let auth = whole::<LoginBody>(answer)?.auth;
    auth.filter(|auth| !auth.client_token.is_empty())
        .ok_or_else(|| {
            PortError::Forbidden(
                "the login returned no token; check whether it requires multi-factor \
                 authentication"
                    .into(),
            )
        })
}

/// Finds out why a login got "permission denied". OpenBao responds that way both if the auth mount
/// is missing and if the TokenReview fails. A second login with an empty body tells them apart: a
/// missing mount returns 403, and an existing one returns 400.
async fn cause_of_denial<T: Transport>(
    caller: &Caller<T>,
    pod: &Pod,
    login: &str,
) -> Result<Refusal, PortError> {
    let empty = Call::post(login, Some(&serde_json::json!({})))?;
    Ok(match caller.send(pod, empty, None).await?.status() {
        StatusCode::FORBIDDEN => Refusal::NoMount,
        StatusCode::BAD_REQUEST => Refusal::Denied,
        _ => Refusal::Other,
    })
}
