//! Decides which servers may receive a token that the user did not give for this command, such as
//! `VAULT_TOKEN` or the token from `bao login`.
//!
//! Such a token belongs to the cluster that the `bao` CLI is configured for, which may not be the
//! cluster that baoctl connects to. The connected cluster cannot vouch for itself, because it
//! controls its own CA Secret, certificates, Kubernetes objects and responses. So baoctl checks it
//! against two of the user's settings:
//!
//! - The CA and the server name that `bao` trusts. A server cannot forge a certificate for them.
//! - The cluster ID at `BAO_ADDR`. A different ID proves that this is another cluster. A matching
//!   ID rules out a mistake, but not an impostor, because the ID is public and can be copied.

use std::cell::{Cell, OnceCell};

use futures::future::{LocalBoxFuture, Shared};
use http::Request;
use rustls::{client::verify_server_name, crypto::ring};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use secrecy::{ExposeSecret as _, SecretString};

use super::{
    call::TOKEN,
    trust::Trust,
    wire::{HealthBody, clean, parse},
};
use crate::{model::node::Health, ports::PortError};

/// The path whose response contains the cluster ID. It requires no token.
pub(crate) const HEALTH_PATH: &str = "/v1/sys/health";

/// What a command does with the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The command only displays the cluster. The token is sent only to a server that proves its
    /// identity.
    Display,
    /// The command changes the cluster, or checks a change. The token is sent unless there is
    /// evidence that it belongs to another cluster. Proof of identity is not required, because
    /// servers behind an ingress cannot provide it.
    Change,
}

/// What a server's certificate must satisfy.
pub(crate) struct RequiredCertificate {
    pub(crate) trust: Trust,
    /// Where `trust` comes from, such as `BAO_CACERT`.
    pub(crate) source: String,
    pub(crate) name: Option<String>,
}

/// The server that `bao` connects to.
pub(crate) struct HomeAddress {
    /// `BAO_ADDR` or `VAULT_ADDR`.
    pub(crate) variable: String,
    /// The server's cluster ID, `Ok(None)` if the server is sealed, or `Err` with the reason that
    /// the ID could not be read. The ID is requested when the token is first needed.
    pub(crate) cluster_id: Shared<LocalBoxFuture<'static, Result<Option<String>, String>>>,
}

/// What the user's settings say about the cluster that the token belongs to.
pub(crate) struct Home {
    pub(crate) certificate: Option<RequiredCertificate>,
    pub(crate) address: Option<HomeAddress>,
}

/// How the messages refer to a token.
pub(crate) struct TokenOrigin {
    /// The token's source, such as `VAULT_TOKEN`.
    pub(crate) source: String,
    /// How to give the same token explicitly, such as `set BAO_TOKEN`.
    pub(crate) explicit_form: String,
}

impl TokenOrigin {
    pub(crate) fn withheld(&self, why: &str) -> String {
        format!(
            "the token from {} is not sent to this cluster, because {why}; if it belongs to this \
             cluster, {}",
            self.source, self.explicit_form
        )
    }
}

/// The result of comparing the cluster's ID with the one at `BAO_ADDR`. A mismatch is an error
/// instead.
enum IdMatch {
    Same,
    NoAddress,
    /// The server at `BAO_ADDR` is sealed or uninitialized. Holds the message for the user.
    Sealed(String),
    /// Why the ID at `BAO_ADDR` is unknown.
    Unknown(String),
}

/// A token, and the conditions for sending it.
pub(crate) struct TokenScope {
    token: SecretString,
    origin: TokenOrigin,
    purpose: Purpose,
    home: Home,
    id_match: OnceCell<IdMatch>,
    /// The last outcome that was reported: `true` if the token was sent, `false` if it was
    /// withheld. Prevents repeated warnings.
    reported: Cell<Option<bool>>,
}

impl TokenScope {
    pub(crate) fn new(
        token: SecretString,
        origin: TokenOrigin,
        purpose: Purpose,
        home: Home,
    ) -> Self {
        Self {
            token,
            origin,
            purpose,
            home,
            id_match: OnceCell::new(),
            reported: Cell::new(None),
        }
    }

    /// Describes the conditions for sending the token, if there are any.
    pub(crate) fn conditions(&self) -> Option<String> {
        let Home {
            certificate,
            address,
        } = &self.home;
        let certificate = certificate.iter().map(|it| format!("has {it}"));
        let address = address
            .iter()
            .map(|it| format!("reports the same cluster ID as {}", it.variable));
        let conditions = certificate.chain(address).collect::<Vec<_>>().join(" and ");
        (!conditions.is_empty())
            .then(|| format!("this token is sent only to a server that {conditions}"))
    }

    pub(super) fn applies_to<B>(&self, request: &Request<B>) -> bool {
        let token = request.headers().get(TOKEN);
        token.is_some_and(|it| it.as_bytes() == self.token.expose_secret().as_bytes())
    }

    /// Compares the server's cluster ID, which the `health` request returns, with the ID at
    /// `BAO_ADDR`. Fails if the IDs differ or `health` fails. Any other outcome is cached,
    /// including that no ID could be read from `BAO_ADDR`.
    pub(super) async fn check_cluster_id<B: AsRef<[u8]>>(
        &self,
        health: impl Future<Output = Result<B, PortError>>,
    ) -> Result<(), PortError> {
        if self.id_match.get().is_some() {
            return Ok(());
        }
        let Some(HomeAddress {
            variable,
            cluster_id: home_id,
        }) = &self.home.address
        else {
            self.id_match.get_or_init(|| IdMatch::NoAddress);
            return Ok(());
        };
        let id_match = match home_id.clone().await {
            Err(why) => IdMatch::Unknown(format!(
                "the cluster ID at {variable} could not be read ({why})"
            )),
            Ok(None) => IdMatch::Sealed(format!(
                "the server at {variable} is sealed or uninitialized, and may belong to another \
                 cluster"
            )),
            Ok(Some(home_id)) => match cluster_id(health.await?.as_ref()).unwrap_or_default() {
                Some(id) if id == home_id => IdMatch::Same,
                id => {
                    let id = id.as_deref().unwrap_or("none");
                    return Err(self.withhold(&format!(
                        "{variable} names another cluster (its ID is {home_id}, and this server \
                         reports {id})"
                    )));
                }
            },
        };
        self.id_match.get_or_init(|| id_match);
        Ok(())
    }

    /// Checks the connection that is about to carry the token. `chain` is empty without TLS.
    ///
    /// Every connection is checked, because a malicious cluster could relay the first connection to
    /// the token's real servers, and then accept the next connection itself.
    pub(super) fn check_connection(&self, chain: &[CertificateDer<'_>]) -> Result<(), PortError> {
        let doubt = self.evaluate(chain).map_err(|why| self.withhold(&why))?;
        if self.reported.replace(Some(true)) != Some(true)
            && let Some(doubt) = doubt
        {
            let source = &self.origin.source;
            tracing::warn!("sending the token from {source} to this cluster, although {doubt}");
        }
        Ok(())
    }

    /// Decides whether to send the token. `Err` holds the reason to withhold it. `Ok` allows
    /// sending it, and holds a warning if the server's identity is in doubt.
    fn evaluate(&self, chain: &[CertificateDer<'_>]) -> Result<Option<String>, String> {
        let id_match = self.id_match.get().ok_or("the cluster ID is unchecked")?;
        let is_verified = match (&self.home.certificate, id_match) {
            (None, _) => false,
            // The connection is plain HTTP (--allow-plain-http) and the cluster ID matches. The
            // configured CA then belongs to an ingress that terminates TLS. Treat the server as
            // unverified instead of rejecting it.
            (Some(_), IdMatch::Same) if chain.is_empty() => false,
            (Some(required), _) => required.verify(chain).map(|()| true)?,
        };
        let doubt = match id_match {
            IdMatch::Sealed(why) if !is_verified => return Err(why.clone()),
            IdMatch::Sealed(why) | IdMatch::Unknown(why) => why,
            _ if is_verified => return Ok(None),
            IdMatch::Same => {
                "only its cluster ID, which a server can copy, shows that the token belongs to it"
            }
            IdMatch::NoAddress => NO_EVIDENCE,
        };
        match self.purpose {
            Purpose::Change => Ok(Some(doubt.to_owned())),
            Purpose::Display => Err(doubt.to_owned()),
        }
    }

    fn withhold(&self, why: &str) -> PortError {
        let message = self.origin.withheld(why);
        if self.reported.replace(Some(false)) != Some(false) {
            tracing::warn!("{message}");
        }
        PortError::Forbidden(message)
    }
}

pub(crate) const NO_EVIDENCE: &str =
    "neither BAO_CACERT nor BAO_ADDR is set to show which cluster the token belongs to";

impl RequiredCertificate {
    fn verify(&self, chain: &[CertificateDer<'_>]) -> Result<(), String> {
        let (own, intermediates) = chain
            .split_first()
            .ok_or_else(|| format!("the server does not use TLS, so it does not have {self}"))?;
        let algorithms = ring::default_provider().signature_verification_algorithms;
        let verified = self
            .trust
            .verify_chain(own, intermediates, UnixTime::now(), algorithms);
        let is_valid = verified.is_ok_and(|certificate| {
            self.name.as_deref().is_none_or(|name| {
                ServerName::try_from(name)
                    .is_ok_and(|name| verify_server_name(&certificate, &name).is_ok())
            })
        });
        is_valid
            .then_some(())
            .ok_or_else(|| format!("the server does not have {self}"))
    }
}

impl std::fmt::Display for RequiredCertificate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = self.name.as_ref().map(|name| format!(" for {name}"));
        let (name, source) = (name.unwrap_or_default(), &self.source);
        write!(f, "a certificate{name} from {source}")
    }
}

/// The cluster ID in a response from [`HEALTH_PATH`].
pub(crate) fn cluster_id(body: &[u8]) -> Result<Option<String>, String> {
    let health = parse::<HealthBody>(body);
    let health = Health::from(health.map_err(|_| "the response is not from OpenBao")?);
    Ok(health.cluster_id.as_deref().map(clean))
}
