//! Whether every mounted auth method and secrets engine still works on the target version.

use super::{Preflight, print_policy};
use crate::{
    decide::safety::irreversible,
    model::{
        backends::{Backend, Backends},
        check_id,
        command::Command,
        fact::Fact,
        finding::Finding,
        next_step::NextStep,
        server_config::Server,
        version_data::VersionData,
    },
};

const ID: &str = check_id::VERSION_REMOVED_PLUGINS;

pub(super) fn check(preflight: &Preflight<'_>, data: &VersionData) -> Finding {
    let (from, to) = (&preflight.run.from, &preflight.run.target.version);
    let removed = data.removed_plugins(from, to).join(", ");
    if removed.is_empty() {
        return Finding::pass(ID, "none");
    }
    let unread = |why: &str| format!("{to} no longer includes: {removed}; {why}");

    let backends = match &preflight.survey.backends {
        Some(Fact::Known(backends)) => backends,
        Some(Fact::Unknown(why))
            if is_reversible(preflight) && !preflight.survey.login_deferred =>
        {
            return Finding::unknown(ID, unread(&format!("reading the mounts failed: {why}")));
        }
        _ => {
            return Finding::warn(ID, unread("the mounts were not read"))
                .steps(list_mounts())
                .remedy("Alternatively, use a token that can read the mounts")
                .steps([print_policy()]);
        }
    };
    let affected = affected(preflight, backends, &data.removed_backends(from, to));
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
        return Finding::warn(ID, unread("the token cannot read all mounts"))
            .steps(list_mounts())
            .remedy(format!(
                "Alternatively, add this to the token's policy: {}",
                grants.join(" ")
            ));
    }
    if let Some((namespace, why)) = backends.unavailable.first() {
        let why = format!("namespace {namespace} could not be read: {why}");
        return Finding::warn(ID, unread(&why)).steps(list_mounts());
    }
    affected.unwrap_or_else(|| Finding::pass(ID, "no mount depends on a removed plugin"))
}

/// How to check the mounts manually.
fn list_mounts() -> [NextStep; 2] {
    [
        NextStep::run(
            "Check the auth methods in every OpenBao namespace",
            Command::new("bao", "auth list"),
        ),
        NextStep::run(
            "Check the secrets engines in every OpenBao namespace",
            Command::new("bao", "secrets list"),
        ),
    ]
}

/// Whether a rollback is still possible. If not, this check only warns, because a refusal would
/// leave the upgrade unfinished.
fn is_reversible(preflight: &Preflight<'_>) -> bool {
    let run = preflight.run;
    irreversible::shut_by(&run.from, run, &preflight.survey.observed).is_none()
}

/// The finding for the mounts whose current plugin the new pods lack.
fn affected(
    preflight: &Preflight<'_>,
    backends: &Backends,
    removed: &[(&str, &str)],
) -> Option<Finding> {
    let to = &preflight.run.target.version;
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
        // A mount keeps working if it already uses an external plugin. It also keeps working if the
        // plugin catalog has an unversioned entry, because a mount with no pinned version loads
        // that entry.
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
            "Install each plugin first, for example with a {} stanza, or disable the mount",
            first.plugin
        )));
    }
    (!provided.is_empty()).then(|| {
        let message = format!(
            "a plugin is installed for {}, but is not in use yet",
            names(&provided)
        );
        Finding::warn(ID, message)
            .run(
                "Switch each auth method to its plugin",
                Command::new("bao", "auth tune -plugin-version=VERSION PATH"),
            )
            .run(
                "Switch each secrets engine to its plugin",
                Command::new("bao", "secrets tune -plugin-version=VERSION PATH"),
            )
            .run(
                "Then reload each plugin",
                Command::new("bao", "plugin reload -plugin NAME"),
            )
    })
}
