//! Whether every mounted auth method and secrets engine still works on the target version.

use crate::{
    decide::{
        one_way_door,
        versions::{removed_backends, removed_plugins},
    },
    model::{
        backends::{Backend, Backends},
        fact::Fact,
        finding::Finding,
        server_config::Server,
        version::Version,
    },
};

use super::Preflight;

const ID: &str = "version.removed-plugins";

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    let (from, to) = (&preflight.run.from, &preflight.run.target.version);
    let removed = removed_plugins(from, to).join(", ");
    if removed.is_empty() {
        return Finding::pass(ID, "none");
    }
    let unread = |why: &str| format!("{to} no longer includes: {removed}; {why}");
    let by_hand = "check `bao auth list` and `bao secrets list` in every namespace";
    let backends = match &preflight.survey.backends {
        Some(Fact::Known(backends)) => backends,
        Some(Fact::Unknown(why))
            if is_reversible(preflight) && !preflight.survey.login_deferred =>
        {
            return Finding::unknown(ID, unread(&format!("reading the mounts failed: {why}")));
        }
        _ => {
            return Finding::warn(ID, unread("the mounts were not read")).remedy(format!(
                "{by_hand}, or use a token with the policy that `baoctl rbac --openbao-policy` prints"
            ));
        }
    };
    let affected = affected(preflight, backends, from, to);
    if let Some(failure) = affected.as_ref().filter(|finding| finding.verdict.stops()) {
        return failure.clone();
    }
    if !backends.denied.is_empty() {
        let grants = backends.denied.iter();
        let grants: Vec<String> = grants
            .map(|(path, capability)| {
                format!("path {path:?} {{ capabilities = [{capability:?}] }}")
            })
            .collect();
        return Finding::warn(ID, unread("the token cannot read all mounts")).remedy(format!(
            "{by_hand}, or add to the token's policy: {}",
            grants.join(" ")
        ));
    }
    if let Some((namespace, why)) = backends.unavailable.first() {
        let why = format!("namespace {namespace} could not be read: {why}");
        return Finding::warn(ID, unread(&why)).remedy(by_hand);
    }
    affected.unwrap_or_else(|| Finding::pass(ID, "no mount depends on a removed plugin"))
}

/// After the point of no return, a refusal would only leave the upgrade unfinished.
fn is_reversible(preflight: &Preflight<'_>) -> bool {
    let run = preflight.run;
    one_way_door::shut_by(&run.from, run, &preflight.survey.observed).is_none()
}

/// The finding for the mounts whose current plugin the new pods lack.
fn affected(
    preflight: &Preflight<'_>,
    backends: &Backends,
    from: &Version,
    to: &Version,
) -> Option<Finding> {
    let removed = removed_backends(from, to);
    let registered = |mount: &Backend| {
        let all = backends.registered.iter();
        let versions = all.filter(|(plugin, _)| *plugin == mount.plugin);
        versions
            .map(|(_, version)| version.as_str())
            .collect::<Vec<_>>()
    };
    let servers = preflight
        .survey
        .servers
        .known()
        .map_or(&[][..], Vec::as_slice);
    let is_dropped = |mount: &Backend| {
        servers.iter().any(|Server { running, next, .. }| {
            running
                .as_ref()
                .is_some_and(|it| it.plugins.contains(&mount.plugin))
                && next.gap.is_none()
                && !next.plugins.contains(&mount.plugin)
        })
    };
    let mounts = backends.mounted.iter().filter(|mount| {
        // A mount without a pinned version loads the catalog entry without a version.
        let is_served = mount.external || registered(mount).contains(&"");
        removed.contains(&(&mount.plugin.kind, &mount.plugin.name))
            && (!is_served || is_dropped(mount))
    });
    let (provided, lost): (Vec<&Backend>, Vec<&Backend>) = mounts.partition(|mount| {
        let declares = |server: &Server| server.next.plugins.contains(&mount.plugin);
        servers.iter().any(declares) || !registered(mount).is_empty() && !is_dropped(mount)
    });
    let names = |mounts: &[&Backend]| {
        let names = mounts
            .iter()
            .map(|it| format!("{} ({})", it.path, it.plugin.name));
        names.collect::<Vec<_>>().join(", ")
    };
    if let Some(first) = lost.first() {
        let message = format!("{to} does not include the plugin for {}", names(&lost));
        let finding = if is_reversible(preflight) {
            Finding::fail(
                ID,
                format!("{message}, so requests there would fail after the upgrade"),
            )
        } else {
            Finding::warn(ID, message)
        };
        return Some(finding.remedy(format!(
            "install each plugin first, for example with a {} stanza, or disable the mount",
            first.plugin
        )));
    }
    (!provided.is_empty()).then(|| {
        let message = format!(
            "a plugin is provided for {}, but not in use yet",
            names(&provided)
        );
        Finding::warn(ID, message).remedy(
            "switch each mount to it with `bao auth tune` or `bao secrets tune` and \
             -plugin-version=VERSION, then run `bao plugin reload`",
        )
    })
}
