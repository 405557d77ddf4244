//! Why baoctl has no valid OpenBao token.

use std::fmt;

/// A definite authentication failure, as opposed to a request that got no response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LoginFailure {
    /// OpenBao does not know the token that the user provided.
    InvalidToken { source: String },
    /// baoctl could not obtain a JWT to log in with.
    NoJwt { cause: NoJwt, evidence: String },
    /// OpenBao refused the JWT.
    Refused {
        cause: Refusal,
        attempt: LoginAttempt,
        evidence: String,
    },
}

/// The credential, auth method and role that a login used.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LoginAttempt {
    /// The origin of the JWT, such as `TokenRequest for prod-upgrade-serviceaccount`.
    pub(crate) source: String,
    /// The path of the auth method, such as `auth/jwt-operator`.
    pub(crate) path: String,
    pub(crate) role: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NoJwt {
    /// The ServiceAccount does not exist.
    NoAccount,
    /// Kubernetes denied the TokenRequest.
    Forbidden,
    /// The file is unreadable, or Kubernetes rejected the request as invalid.
    Invalid,
}

/// The reasons for which the JWT and Kubernetes auth methods refuse a login
/// (`docs/facts/openbao.md` O22).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    NoMount,
    NotConfigured,
    NoRole,
    OtherAccount,
    OtherAudience,
    OtherIssuer,
    UnknownKey,
    NotValidNow,
    /// The JWT auth method could not download the issuer's signing keys.
    KeysUnavailable,
    /// The auth method exists but gave no reason. Either a TokenReview failed, or the role does not
    /// allow this client address.
    Denied,
    Other,
}

impl LoginFailure {
    /// Returns true if a temporary API server problem could explain the failure. The API server may
    /// be unavailable, or it may have just started and still forbid every request
    /// (`docs/facts/kubernetes.md` K31).
    pub(crate) const fn may_be_temporary(&self) -> bool {
        matches!(
            self,
            Self::NoJwt {
                cause: NoJwt::Forbidden,
                ..
            } | Self::Refused {
                cause: Refusal::KeysUnavailable | Refusal::Denied,
                ..
            }
        )
    }
}

impl fmt::Display for LoginFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InvalidToken { source } => {
                write!(f, "the token ({source}) is invalid or has expired")
            }
            Self::NoJwt { evidence, .. } => write!(f, "there is no JWT for the login: {evidence}"),
            Self::Refused {
                cause,
                attempt,
                evidence,
            } => write!(f, "{} (OpenBao: {evidence})", cause.describe(attempt)),
        }
    }
}

impl Refusal {
    fn describe(self, LoginAttempt { source, path, role }: &LoginAttempt) -> String {
        match self {
            Self::NoMount => format!("no auth method is mounted at {path}"),
            Self::NotConfigured => format!("the auth method at {path} is not configured"),
            Self::NoRole => format!("the role {role} does not exist at {path}"),
            Self::OtherAccount => format!(
                "the role {role} at {path} is bound to another ServiceAccount; baoctl used \
                 {source}"
            ),
            Self::OtherAudience => {
                format!("the role {role} at {path} requires another JWT audience")
            }
            Self::OtherIssuer => format!("{path} trusts another JWT issuer; baoctl used {source}"),
            Self::UnknownKey => {
                format!("{path} does not know the key that signed the JWT; baoctl used {source}")
            }
            Self::NotValidNow => {
                format!("the JWT has expired or is not valid yet; baoctl used {source}")
            }
            Self::KeysUnavailable => format!("{path} could not download the signing keys"),
            Self::Denied => format!(
                "{path} could not verify the JWT with the Kubernetes API server, or the role \
                 {role} does not allow this client address"
            ),
            Self::Other => format!("{path} refused the login as {role}; baoctl used {source}"),
        }
    }
}
