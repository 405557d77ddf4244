//! Decides which servers may receive a token from the settings of the `bao` CLI, such as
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

use std::cell::{Cell, RefCell};

use futures::future::{LocalBoxFuture, Shared};
use http::Request;
use rustls::{client::verify_server_name, crypto::aws_lc_rs};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use secrecy::{ExposeSecret as _, SecretString};

use super::{
    call::TOKEN,
    trust::Trust,
    wire::{HealthBody, clean, parse},
};
use crate::{model::server::node::Health, ports::PortError};

/// The path whose response contains the cluster ID. It requires no token.
pub(crate) const HEALTH_PATH: &str = "/v1/sys/health";

/// What must show that a server belongs to the token's cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proof {
    /// A certificate that `bao` would trust. Commands that only display a cluster require it.
    Certificate,
    /// Such a certificate, or the cluster ID at `BAO_ADDR`. Commands that change a cluster, or check
    /// a change, accept the ID because servers behind an ingress have no other proof.
    CertificateOrId,
    /// None: the user has given the token for this cluster, unless `BAO_ADDR` names another one.
    Statement,
}

/// What a server's certificate must satisfy.
pub(crate) struct RequiredCertificate {
    pub(crate) trust: Trust,
    /// Where `trust` comes from, such as `BAO_CACERT`.
    pub(crate) source: String,
    pub(crate) name: Option<String>,
    /// Whether the user has named the CA. Otherwise, `trust` has the public ones.
    pub(crate) is_configured: bool,
}

/// A server's cluster ID, `Ok(None)` if the server is sealed, or `Err` with the reason that the ID
/// could not be read.
pub(crate) type IdLookup = Shared<LocalBoxFuture<'static, Result<Option<String>, String>>>;

/// The server that `bao` connects to.
pub(crate) struct HomeAddress {
    /// `BAO_ADDR` or `VAULT_ADDR`.
    pub(crate) variable: String,
    /// Asks for the server's cluster ID, or returns a recent answer.
    pub(crate) cluster_id: Box<dyn Fn() -> IdLookup>,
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
        self.withheld_until(why, &self.explicit_form)
    }

    fn withheld_until(&self, why: &str, remedy: &str) -> String {
        format!(
            "the token from {} is not sent to this cluster, because {why}; if it belongs to this \
             cluster, {remedy}",
            self.source
        )
    }
}

/// The result of comparing the cluster's ID with the one at `BAO_ADDR`. A mismatch is an error
/// instead.
enum IdMatch {
    Same,
    NoAddress,
    /// Why the ID at `BAO_ADDR` is unknown.
    Unknown(String),
}

/// A token, and the conditions for sending it.
pub(crate) struct TokenScope {
    token: SecretString,
    origin: TokenOrigin,
    proof: Proof,
    home: Home,
    id_match: RefCell<Option<IdMatch>>,
    /// The last outcome that was reported: `true` if the token was sent, `false` if it was
    /// withheld. Prevents repeated warnings.
    reported: Cell<Option<bool>>,
}

impl TokenScope {
    pub(crate) fn new(token: SecretString, origin: TokenOrigin, proof: Proof, home: Home) -> Self {
        Self {
            token,
            origin,
            proof,
            home,
            id_match: RefCell::new(None),
            reported: Cell::new(None),
        }
    }

    /// Describes what a server must prove to receive the token, if anything.
    pub(crate) fn conditions(&self) -> Option<String> {
        let Home {
            certificate,
            address,
        } = &self.home;
        let certificate = certificate.iter().map(|it| format!("has {it}"));
        let address = address
            .iter()
            .map(|it| format!("reports the same cluster ID as {}", it.variable));
        let conjunction = match self.proof {
            Proof::Certificate => " and ",
            Proof::CertificateOrId => " or ",
            Proof::Statement => return None,
        };
        let conditions = certificate
            .chain(address)
            .collect::<Vec<_>>()
            .join(conjunction);
        Some(format!(
            "this token is sent only to a server that {conditions}"
        ))
    }

    pub(super) fn applies_to<B>(&self, request: &Request<B>) -> bool {
        let token = request.headers().get(TOKEN);
        token.is_some_and(|it| it.as_bytes() == self.token.expose_secret().as_bytes())
    }

    /// Compares the server's cluster ID, which the `health` request returns, with the ID at
    /// `BAO_ADDR`. Fails if the IDs differ or `health` fails. Any other outcome is kept while the
    /// token is sent. While it is withheld, `BAO_ADDR` is asked again, because an ingress responds
    /// only once its cluster has recovered.
    pub(super) async fn check_cluster_id<B: AsRef<[u8]>>(
        &self,
        health: impl Future<Output = Result<B, PortError>>,
    ) -> Result<(), PortError> {
        let is_settled = match &*self.id_match.borrow() {
            None => false,
            Some(IdMatch::Unknown(_)) => self.reported.get() != Some(false),
            Some(IdMatch::Same | IdMatch::NoAddress) => true,
        };
        if is_settled {
            return Ok(());
        }
        let id_match = match &self.home.address {
            None => IdMatch::NoAddress,
            Some(address) => match address.id().await {
                Err(why) => IdMatch::Unknown(why),
                Ok(home_id) => {
                    let id = cluster_id(health.await?.as_ref()).unwrap_or_default();
                    match id {
                        Some(id) if id == home_id => IdMatch::Same,
                        None if self.proof == Proof::Statement => {
                            IdMatch::Unknown("this server reports no cluster ID".to_owned())
                        }
                        id => {
                            return Err(self.withhold_from_other(address, &home_id, id.as_deref()));
                        }
                    }
                }
            },
        };
        self.id_match.replace(Some(id_match));
        Ok(())
    }

    fn withhold_from_other(
        &self,
        address: &HomeAddress,
        home_id: &str,
        id: Option<&str>,
    ) -> PortError {
        let variable = &address.variable;
        let why = format!(
            "{variable} names another cluster (its ID is {home_id}, and this server reports {})",
            id.unwrap_or("none")
        );
        let remedy = format!("unset {variable} and {}", self.origin.explicit_form);
        self.withhold(self.origin.withheld_until(&why, &remedy))
    }

    /// Checks the connection that is about to carry the token. `chain` is empty without TLS.
    ///
    /// Every connection is checked, because a malicious cluster could relay the first connection to
    /// the token's real servers, and then accept the next connection itself.
    pub(super) fn check_connection(&self, chain: &[CertificateDer<'_>]) -> Result<(), PortError> {
        self.evaluate(chain)
            .map_err(|why| self.withhold(self.origin.withheld(&why)))?;
        self.reported.set(Some(true));
        Ok(())
    }

    /// Decides whether to send the token. `Err` holds the reason to withhold it.
    fn evaluate(&self, chain: &[CertificateDer<'_>]) -> Result<(), String> {
        let id_match = self.id_match.borrow();
        let id_match = id_match.as_ref().ok_or("the cluster ID is unchecked")?;
        let Some(required) = &self.home.certificate else {
            return match self.proof {
                Proof::Statement => Ok(()),
                Proof::Certificate | Proof::CertificateOrId => Err(NO_EVIDENCE.to_owned()),
            };
        };
        // One CA can sign for many clusters, so a proof includes the name that `bao` verifies.
        let name = required.name.as_deref();
        match (id_match, self.proof) {
            (IdMatch::Unknown(why), Proof::CertificateOrId) => required
                .verify(chain, name)
                .map_err(|it| format!("{why}, and {it}")),
            (IdMatch::Unknown(why), _) => Err(why.clone()),
            // The name, a public CA, and any CA of servers without TLS belong to an ingress.
            (IdMatch::Same, Proof::CertificateOrId)
                if chain.is_empty() || !required.is_configured =>
            {
                Ok(())
            }
            (IdMatch::Same, Proof::CertificateOrId) => required.verify(chain, None),
            (IdMatch::Same | IdMatch::NoAddress, _) => required.verify(chain, name),
        }
    }

    fn withhold(&self, message: String) -> PortError {
        if self.reported.replace(Some(false)) != Some(false) {
            tracing::warn!("{message}");
        }
        PortError::Forbidden(message)
    }
}

pub(crate) const NO_EVIDENCE: &str =
    "neither BAO_CACERT nor BAO_ADDR is set to show which cluster the token belongs to";

impl HomeAddress {
    /// The ID of the token's cluster, or why it is unknown.
    pub(crate) async fn id(&self) -> Result<String, String> {
        let variable = &self.variable;
        match (self.cluster_id)().await {
            Ok(Some(id)) => Ok(id),
            Ok(None) => Err(format!(
                "the server at {variable} is sealed or uninitialized"
            )),
            Err(why) => Err(format!(
                "the cluster ID at {variable} could not be read ({why})"
            )),
        }
    }
}

impl RequiredCertificate {
    fn verify(&self, chain: &[CertificateDer<'_>], name: Option<&str>) -> Result<(), String> {
        let (own, intermediates) = chain
            .split_first()
            .ok_or_else(|| format!("the server does not use TLS, so it does not have {self}"))?;
        let algorithms = aws_lc_rs::default_provider().signature_verification_algorithms;
        let verified = self
            .trust
            .verify_chain(own, intermediates, UnixTime::now(), algorithms);
        let is_valid = verified.is_ok_and(|certificate| {
            name.is_none_or(|name| {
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
        let name = name.unwrap_or_default();
        let source = &self.source;
        write!(f, "a certificate{name} from {source}")
    }
}

/// The cluster ID in a response from [`HEALTH_PATH`].
pub(crate) fn cluster_id(body: &[u8]) -> Result<Option<String>, String> {
    let health = parse::<HealthBody>(body);
    let health = Health::from(health.map_err(|_| "the response is not from OpenBao")?);
    Ok(health.cluster_id.as_deref().map(clean))
}
