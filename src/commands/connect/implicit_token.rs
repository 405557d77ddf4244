//! Finds the implicit token: the one that the `bao` CLI would use if the user did not pass a token
//! to this command.

use std::time::Duration;

use futures::FutureExt as _;
use http::Uri;
use secrecy::SecretString;

use super::{bao_cli::BaoCli, listeners};
use crate::{
    bao::{
        Identity, Trust,
        token_scope::{
            self, HEALTH_PATH, Home, HomeAddress, NO_EVIDENCE, Purpose, RequiredCertificate,
            TokenScope,
        },
    },
    k8s,
};

/// How long the server at `BAO_ADDR` may take to report its cluster ID.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) enum ImplicitToken {
    /// A token that may be sent only to the servers that match `scope`.
    Scoped {
        token: SecretString,
        source: String,
        scope: Box<TokenScope>,
    },
    /// No server may receive the token, so it was not read. The message explains why.
    Withheld(String),
}

pub(super) async fn find(cli: BaoCli, purpose: Purpose) -> Option<ImplicitToken> {
    let store = cli.token_store()?;
    let origin = store.origin();
    let home = match home(cli, purpose) {
        Ok(home) => home,
        Err(why) => return Some(ImplicitToken::Withheld(origin.withheld(&why))),
    };
    let token = store.read().await?;
    Some(ImplicitToken::Scoped {
        source: origin.source.clone(),
        scope: Box::new(TokenScope::new(token.clone(), origin, purpose, home)),
        token,
    })
}

/// Determines how to recognize the servers that the token belongs to: by their certificate, by the
/// cluster ID at `BAO_ADDR`, or both. Fails if the user's settings would not let any server receive
/// the token.
fn home(cli: BaoCli, purpose: Purpose) -> Result<Home, String> {
    let address = address(cli);
    let trust = match (listeners::ca_of_environment(cli), purpose) {
        (Some(found), _) => {
            // Read this CA only once, unlike the CA that verifies connections. A CA rotation
            // therefore cannot let additional servers receive the token.
            let (bundle, source) = found.map_err(|error| error.body().message)?;
            let variable = source.name;
            let trust = Trust::from_pem(&bundle);
            let trust = trust.map_err(|error| format!("{variable} is invalid ({error})"))?;
            Some((trust, format!("the CA in {variable}")))
        }
        (None, Purpose::Change) => None,
        (None, Purpose::Display) if address.is_none() => return Err(NO_EVIDENCE.to_owned()),
        (None, Purpose::Display) => Some((Trust::of_system(), "a public CA".to_owned())),
    };
    // One CA can sign for many clusters, so the certificate must also have the name that `bao`
    // verifies.
    let name = match (purpose, cli.server_name(), &address) {
        (Purpose::Display, None, Some(address)) => {
            return Err(format!("{} is not a valid URL", address.variable));
        }
        (Purpose::Display, name, _) => name,
        (Purpose::Change, ..) => None,
    };
    Ok(Home {
        certificate: trust.map(|(trust, source)| RequiredCertificate {
            trust,
            source,
            name,
        }),
        address,
    })
}

fn address(cli: BaoCli) -> Option<HomeAddress> {
    let variable = cli.variable("ADDR")?;
    let url = format!(
        "{}{HEALTH_PATH}",
        variable.text().trim().trim_end_matches('/')
    );
    let cluster_id = async move {
        let url: Uri = url.parse().map_err(|_| "the URL is invalid")?;
        let name = cli.variable("TLS_SERVER_NAME").map(|it| it.text());
        let identity = listeners::identity_of_environment(cli).and_then(Result::ok);
        let identity = identity.and_then(Identity::into_certified_key);
        // The server's certificate is not verified for this request. The cluster ID is used only to
        // withhold the token, so an attacker gains nothing by forging it.
        let request = k8s::get_unverified(url, name, identity);
        // Spawn a task, so that the lookup continues even if the request that is waiting for it
        // times out.
        match tokio::spawn(tokio::time::timeout(ADDRESS_TIMEOUT, request)).await {
            Ok(Ok(body)) => token_scope::cluster_id(&body?),
            _ => Err(format!("no response in {} s", ADDRESS_TIMEOUT.as_secs())),
        }
    };
    Some(HomeAddress {
        variable: variable.name,
        cluster_id: cluster_id.boxed_local().shared(),
    })
}
