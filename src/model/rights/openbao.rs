//! The OpenBao paths that baoctl's token needs. Preflight checks this list, and `baoctl rbac
//! --openbao-policy` generates a policy from it.

use serde_json::{Map, Value, json};

use super::Purpose::{self, BlueGreen, Preflight, Rolling, Status};

/// Capabilities on one path.
#[derive(Debug, Clone, Copy)]
pub struct PathNeed {
    /// The path.
    pub path: &'static str,
    /// The capabilities that are needed on the path.
    pub capabilities: &'static [&'static str],
    /// The commands that use the path.
    pub purposes: &'static [Purpose],
    /// The reason why the path is needed.
    pub why: &'static str,
}

/// Lists the capabilities of the token in use.
pub(crate) const CAPABILITIES_SELF: &str = "sys/capabilities-self";

pub(crate) const AUTOPILOT_CONFIGURATION: &str = "sys/storage/raft/autopilot/configuration";

const OBSERVE: &[Purpose] = &[Status, Preflight, Rolling, BlueGreen];
const UPGRADES: &[Purpose] = &[Preflight, Rolling, BlueGreen];
const BLUE_GREEN: &[Purpose] = &[BlueGreen];

const fn need(
    path: &'static str,
    capabilities: &'static [&'static str],
    purposes: &'static [Purpose],
    why: &'static str,
) -> PathNeed {
    PathNeed {
        path,
        capabilities,
        purposes,
        why,
    }
}

/// The paths that need a dedicated policy, because the `default` policy does not grant them.
#[rustfmt::skip] // One row a line.
pub const PATHS: &[PathNeed] = &[
    need("sys/step-down", &["update", "sudo"], UPGRADES, "to make the leader step down"),
    need("sys/storage/raft/autopilot/state", &["read"], OBSERVE, "to read the voters and their replication lag"),
    need("sys/storage/raft/configuration", &["read"], BLUE_GREEN, "to read the blue and green voters"),
    need("sys/storage/raft/snapshot", &["read"], UPGRADES, "for --snapshot"),
    need("sys/storage/raft/promote", &["update"], BLUE_GREEN, "to promote servers to voters"),
    need("sys/storage/raft/demote", &["update"], BLUE_GREEN, "to demote servers to non-voters"),
    need("sys/storage/raft/remove-peer", &["update"], BLUE_GREEN, "to remove blue or green from the Raft configuration"),
];

/// The reads that only some checks need. A run works without them.
#[rustfmt::skip] // One row a line.
pub(crate) const OPTIONAL_READS: &[PathNeed] = &[
    need(AUTOPILOT_CONFIGURATION, &["read"], UPGRADES, "to read when autopilot removes a server that restarts"),
    need("sys/auth", &["read"], UPGRADES, "to find auth methods that the new version lacks"),
    need("sys/mounts", &["read"], UPGRADES, "to find secrets engines that the new version lacks"),
    need("sys/audit", &["read", "sudo"], UPGRADES, "to compare new audit stanzas with the existing devices"),
    need("auth/+/config", &["read"], UPGRADES, "to find Kubernetes auth methods that store a reviewer token"),
    need("sys/plugins/catalog", &["read"], UPGRADES, "to find plugins that replace them"),
    need("sys/namespaces", &["list"], OBSERVE, "to check each namespace"),
    need("+/sys/auth", &["read"], UPGRADES, "to list the auth methods of a namespace at depth 1"),
    need("+/sys/mounts", &["read"], UPGRADES, "to list the secrets engines of a namespace at depth 1"),
    need("+/sys/namespaces", &["list"], OBSERVE, "to find the namespaces at depth 2"),
    need("sys/namespaces/+/seal-status", &["read"], UPGRADES, "to find namespaces with their own seal at depth 1"),
    need("+/+/sys/auth", &["read"], UPGRADES, "to list the auth methods of a namespace at depth 2"),
    need("+/+/sys/mounts", &["read"], UPGRADES, "to list the secrets engines of a namespace at depth 2"),
    need("+/+/sys/namespaces", &["list"], OBSERVE, "to find the namespaces at depth 3"),
    need("+/sys/namespaces/+/seal-status", &["read"], UPGRADES, "to find namespaces with their own seal at depth 2"),
    need("+/+/+/sys/auth", &["read"], UPGRADES, "to list the auth methods of a namespace at depth 3"),
    need("+/+/+/sys/mounts", &["read"], UPGRADES, "to list the secrets engines of a namespace at depth 3"),
    need("+/+/+/sys/namespaces", &["list"], OBSERVE, "to find the namespaces at depth 4"),
    need("+/+/sys/namespaces/+/seal-status", &["read"], UPGRADES, "to find namespaces with their own seal at depth 3"),
    need("+/+/+/+/sys/auth", &["read"], UPGRADES, "to list the auth methods of a namespace at depth 4"),
    need("+/+/+/+/sys/mounts", &["read"], UPGRADES, "to list the secrets engines of a namespace at depth 4"),
    need("+/+/+/+/sys/namespaces", &["list"], OBSERVE, "to find the namespaces at depth 5"),
    need("+/+/+/sys/namespaces/+/seal-status", &["read"], UPGRADES, "to find namespaces with their own seal at depth 4"),
];

/// The needed paths that OpenBao's `default` policy grants. They are listed because a login role
/// may not have that policy.
#[rustfmt::skip] // One row a line.
pub const BY_DEFAULT: &[PathNeed] = &[
    need("auth/token/lookup-self", &["read"], OBSERVE, "to read the token's TTL"),
    need("auth/token/renew-self", &["update"], OBSERVE, "to renew the token"),
    need("auth/token/revoke-self", &["update"], OBSERVE, "to revoke the token on exit"),
    need(CAPABILITIES_SELF, &["update"], OBSERVE, "to check the token's capabilities"),
    need("sys/wrapping/wrap", &["update"], UPGRADES, "to commit a Raft entry that changes no data"),
];

/// Returns the HCL policy rule that grants the capabilities that `PATHS` and `BY_DEFAULT` list for
/// `path`.
#[must_use]
pub fn line(path: &str) -> String {
    let needs = PATHS.iter().chain(BY_DEFAULT);
    let capabilities: Vec<String> = needs
        .filter(|need| need.path == path)
        .flat_map(|need| need.capabilities)
        .map(|capability| format!("{capability:?}"))
        .collect();
    let capabilities = capabilities.join(", ");
    format!("path {path:?} {{ capabilities = [{capabilities}] }}")
}

/// Every path of the policy for a purpose.
pub(crate) fn policy_needs(purpose: Purpose) -> impl Iterator<Item = &'static PathNeed> {
    let needs = PATHS.iter().chain(OPTIONAL_READS).chain(BY_DEFAULT);
    needs.filter(move |need| need.purposes.contains(&purpose))
}

/// The policy in JSON, which OpenBao accepts in place of HCL.
pub(crate) fn policy_json(needs: impl Iterator<Item = &'static PathNeed>) -> Value {
    let rule = |need: &PathNeed| {
        (
            need.path.to_owned(),
            json!({ "capabilities": need.capabilities }),
        )
    };
    json!({ "path": needs.map(rule).collect::<Map<_, _>>() })
}
