//! Reads from a server's error what it lacked, so that a running server can be asked for the same.

use crate::{
    decide::facts::server_log,
    model::{
        config::destination::Address,
        trial::{Route, Symptom},
    },
};

pub(super) const SILENT: &str = "no connection to the seal's service was established";
const NO_IDENTITY: [&str; 3] = [
    "NoCredentialProviders",
    "find default credentials",
    "DefaultAzureCredential",
];
/// An HSM or its client is usually attached to the node or to a sidecar.
const LOCAL: [&str; 6] = [
    "127.0.0.1",
    "[::1]",
    "localhost",
    "dial unix",
    "CKR_",
    "syslog delivery",
];
/// The last two are how a service mesh turns a client away.
const BLOCKED: [&str; 7] = [
    SILENT,
    "network is unreachable",
    "server misbehaving",
    "CKR_",
    "syslog delivery",
    ": EOF",
    "RBAC: access denied",
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Lack {
    /// A connection, which a difference on this route can explain.
    Connection { is_to_seal: bool, route: Route },
    /// The credentials of the seal.
    SealAccess,
    /// The permission to read this file.
    Permission(String),
}

pub(crate) fn of(symptom: &Symptom) -> Option<Lack> {
    let text = symptom.evidence.join(" ");
    let says = |texts: &[&str]| texts.iter().any(|it| text.contains(it));
    let is_to_seal = !says(&["audit", "plugins"]);
    let file = text
        .to_ascii_lowercase()
        .find(": permission denied")
        .and_then(|end| text[..end].rsplit(' ').next());
    if let Some(path) = file
        .map(|it| it.trim_matches(['\'', '"', '\\']))
        .filter(|it| it.starts_with('/'))
    {
        Some(Lack::Permission(path.to_owned()))
    } else if says(&NO_IDENTITY) {
        // The identity comes from another service, and the leader may only have cached it.
        Some(Lack::Connection {
            is_to_seal: false,
            route: Route::Network,
        })
    } else if says(&server_log::UNREACHABLE) || says(&BLOCKED) {
        let route = match (says(&["no such host"]), says(&LOCAL)) {
            (true, _) => Route::Any,
            (_, true) => Route::Local,
            _ => Route::Network,
        };
        Some(Lack::Connection { is_to_seal, route })
    } else {
        (is_to_seal && says(&["Code: 403", "AccessDenied"])).then_some(Lack::SealAccess)
    }
}

/// The address of the failed connection, if the error names it.
pub(crate) fn address(symptom: &Symptom) -> Option<Address> {
    let text = symptom.evidence.join(" ");
    let after = |start: usize| {
        text[start..]
            .split([' ', '"', '\\'])
            .next()
            .map(|it| it.trim_end_matches(':'))
    };
    let dialed = text.find("dial tcp ").map(|at| at + "dial tcp ".len());
    let starts = [dialed, text.find("https://"), text.find("http://")];
    // An error about the identity can link to a manual, or list several sources.
    let starts = starts
        .into_iter()
        .flatten()
        .filter(|_| !NO_IDENTITY.iter().any(|it| text.contains(it)));
    starts.filter_map(after).find_map(Address::parse)
}
