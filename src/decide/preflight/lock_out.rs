//! Whether this command could still reach the servers once they have their new listeners.

use super::{Preflight, doubt};
use crate::model::{
    check::{CheckId, finding::Finding},
    config::{server_config::Server, setting::Demand},
    kubernetes::endpoint::Caller,
    version::Version,
};

const ID: CheckId = CheckId::ConfigChanges;

/// The run would halt at the first new pod, and the same command could not even apply the revert.
pub(super) fn check(preflight: &Preflight<'_>) -> Option<Finding> {
    let mut servers = preflight.survey.servers().iter();
    let (why, remedy) = servers
        .find_map(|it| obstacle(it, preflight.intent.caller, &preflight.run.target.version))?;
    let message = format!("baoctl could not reach the new pods, because {why}");
    let warning = Finding::warn(ID, message).remedy(format!("Revert that setting, or {remedy}"));
    Some(doubt::raise(preflight, warning))
}

fn obstacle(
    server: &Server,
    caller: Caller,
    version: &Version,
) -> Option<(&'static str, &'static str)> {
    if server.next.is_partial() {
        return None;
    }
    let present = caller
        .route
        .choose(&server.running.as_ref()?.api_listeners, None)?;
    let Some(next) = caller
        .route
        .choose(&server.next.api_listeners, Some(present.port))
    else {
        return Some((
            "none of their listeners has an address that it connects to",
            "select another route with --connect",
        ));
    };
    // An earlier version ignores the key exchanges, and does not require the header, so the upgrade alone can add those demands.
    let mut added = next.demands.iter().filter(|it| match it {
        Demand::KeyExchange => version.line() >= Version::new(2, 7, 0).line(),
        Demand::ProxyHeader => version.line() >= (2, 8),
        _ => !present.demands.contains(it),
    });
    added.find_map(|it| match it {
        Demand::Certificate if caller.has_certificate => None,
        Demand::Certificate => Some((
            "their listener requires a client certificate",
            "pass --client-cert and --client-key",
        )),
        Demand::ProxyAddress => Some((
            "their listener accepts only proxy_protocol_authorized_addrs",
            "check that those include baoctl's address",
        )),
        Demand::ProxyHeader => Some((
            "from 2.8, their listener requires the PROXY header of every connection",
            "set proxy_protocol_behavior to allow_authorized",
        )),
        Demand::KeyExchange => Some((
            "their listener allows only key exchanges that baoctl does not support",
            "add X25519 to tls_key_exchange_preferences",
        )),
        Demand::ForwardedFor => Some((
            "their listener rejects a request without X-Forwarded-For",
            "set x_forwarded_for_reject_not_present to false",
        )),
    })
}
