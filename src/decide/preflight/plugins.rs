//! Whether each auth method and secrets engine keeps its plugin (`docs/facts/openbao.md` O47).

use std::collections::BTreeSet;

use super::{Preflight, plugin_stanzas, print_policy};
use crate::{
    decide::{facts::plugin_advice, safety::irreversible},
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{
            CheckId,
            finding::{Finding, Verdict},
            remark::Remark,
            waiver::Waiver,
        },
        config::server_config::Plugin,
        fact::Fact,
        server::backends::{Backend, Backends},
        trial::Proof,
    },
};

const ID: CheckId = CheckId::VersionRemovedPlugins;

/// If that trial cannot load the mounts, it stops the command with a doubt.
fn does_trial_load_mounts(preflight: &Preflight<'_>) -> bool {
    super::trial::proof(preflight, &[]) == Proof::Mounts
        && preflight.has_trial()
        && !super::read_only::applies(preflight)
}

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    let from = &preflight.run.from;
    let to = &preflight.run.target.version;
    let dropped = list_dropped(preflight);
    let mut removed = preflight.intent.versions.removed_plugins(from, to);
    let subject = if dropped.is_empty() {
        format!("{to} no longer includes")
    } else {
        "the new pods lack".to_owned()
    };
    removed.extend(
        dropped
            .iter()
            .map(|(plugin, version)| format!("{plugin} {version}")),
    );
    if removed.is_empty() {
        return Finding::pass(ID, "none");
    }
    let unread = |why: &str| format!("{subject}: {}; {why}", removed.join(", "));
    let left_to_trial = || {
        Finding::skipped(
            ID,
            unread("the trial loads the mounts, and fails if one needs them"),
        )
    };
    let backends = match &preflight.survey.backends {
        Some(Fact::Known(backends)) => backends,
        Some(Fact::Unknown(why))
            if is_reversible(preflight) && !preflight.survey.login_deferred =>
        {
            return Finding::unknown(ID, unread(&format!("reading the mounts failed: {why}")));
        }
        _ if does_trial_load_mounts(preflight) => return left_to_trial(),
        _ => {
            return Finding::warn(ID, unread("the mounts were not read"))
                .remark(Remark::MountsUnread)
                .steps(list_mounts())
                .remedy("Alternatively, use a token that can read the mounts")
                .steps([print_policy()]);
        }
    };
    let affected =
        on_dropped(preflight, backends, &dropped).or_else(|| on_built_in(preflight, backends));
    if let Some(failure) = affected.as_ref().filter(|finding| finding.verdict.stops()) {
        return failure.clone();
    }
    if !backends.denied.is_empty() {
        if affected.is_none() && does_trial_load_mounts(preflight) {
            return left_to_trial();
        }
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
    if affected.is_none() && dropped.iter().any(|(it, _)| it.kind == "database") {
        return Finding::warn(
            ID,
            unread("baoctl cannot see which versions the database connections use"),
        )
        .remedy("Keep the stanza of each version that a connection uses");
    }
    affected.unwrap_or_else(|| Finding::pass(ID, "no mount depends on a removed plugin"))
}

/// Whether only a trial can show that no mount needs a plugin that the target version has removed.
pub(super) fn are_mounts_unread(preflight: &Preflight<'_>) -> bool {
    let run = preflight.run;
    let removed = preflight
        .intent
        .versions
        .removed_plugins(&run.from, &run.target.version);
    let backends = preflight.survey.backends.as_ref().and_then(Fact::known);
    let stored = preflight.survey.observed.recorded_run();
    // An unfinished run has passed this before its first change.
    let is_new = stored.is_none_or(|it| it.target.version != run.target.version);
    is_new
        && !removed.is_empty()
        && backends.is_none_or(|it| !it.denied.is_empty())
        && is_reversible(preflight)
        && !run.waives(&Waiver::IgnoreCheck(ID))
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

/// Whether a rollback is still possible. If not, a lost built-in plugin only warns: a refusal would
/// leave the upgrade unfinished.
fn is_reversible(preflight: &Preflight<'_>) -> bool {
    let run = preflight.run;
    irreversible::find_lockout(&run.from, run, &preflight.survey.observed).is_none()
}

fn is_same_version(a: &str, b: &str) -> bool {
    a.trim_start_matches('v') == b.trim_start_matches('v')
}

/// The declared plugin versions that the new configuration omits. A new leader removes them from
/// the catalog.
fn list_dropped<'a>(preflight: &Preflight<'a>) -> BTreeSet<(&'a Plugin, &'a str)> {
    let is_known = preflight
        .survey
        .evidence
        .configuration
        .known()
        .is_some_and(|all| all.iter().all(|it| it.next.gap.is_none()));
    let running = preflight
        .survey
        .servers()
        .iter()
        .filter_map(|it| it.running.as_ref())
        .flat_map(|it| &it.plugin_settings.stanzas);
    let running = running.map(|it| (&it.plugin, it.version.as_deref().unwrap_or_default()));
    let registered = preflight
        .survey
        .backends
        .iter()
        .filter_map(Fact::known)
        .flat_map(|it| &it.declared)
        .map(|(plugin, version)| (plugin, version.as_str()));
    let next = plugin_stanzas::next_settings(preflight).stanzas;
    let is_kept = |plugin: &Plugin, version: &str| {
        next.iter().any(|it| {
            it.plugin == *plugin
                && is_same_version(it.version.as_deref().unwrap_or_default(), version)
        })
    };
    running
        .chain(registered)
        .filter(|(plugin, version)| is_known && plugin.kind != "kms" && !is_kept(plugin, version))
        .collect()
}

fn failure(is_avoidable: bool, what: &str, mounts: &[&Backend]) -> Finding {
    let names: Vec<String> = mounts
        .iter()
        .map(|it| format!("{} ({})", it.path, it.plugin.name))
        .collect();
    let verdict = if is_avoidable {
        Verdict::Fail
    } else {
        Verdict::Warn
    };
    Finding::new(
        ID,
        verdict,
        format!(
            "{what} {}, so requests there would fail after the upgrade",
            names.join(", ")
        ),
    )
}

/// The finding for the mounts that use a plugin version that is no longer declared.
fn on_dropped(
    preflight: &Preflight<'_>,
    backends: &Backends,
    dropped: &BTreeSet<(&Plugin, &str)>,
) -> Option<Finding> {
    let mut mounts = Vec::new();
    let mut steps = Vec::new();
    let mut later = Vec::new();
    let next = plugin_stanzas::next_settings(preflight).stanzas;
    for mount in &backends.mounted {
        let used = mount.version.as_deref().or(mount.external.then_some(""));
        let is_used = |(plugin, version): &&(&Plugin, &str)| {
            **plugin == mount.plugin && used.is_some_and(|it| is_same_version(it, version))
        };
        let Some((plugin, version)) = dropped.iter().find(is_used) else {
            continue;
        };
        mounts.push(mount);
        let keep = NextStep::note(format!(
            "Keep the stanza and the binary of {plugin} {version} until no mount uses it. A new \
             version gets a second stanza"
        ));
        if !steps.contains(&keep) {
            steps.push(keep);
        }
        let successor = next
            .iter()
            .rfind(|it| it.plugin == mount.plugin)
            .and_then(|it| it.version.as_ref())
            .filter(|it| plugin_advice::is_selectable(it));
        later.extend(
            successor
                .into_iter()
                .flat_map(|it| plugin_advice::switch(mount, it)),
        );
    }
    steps.extend((!later.is_empty()).then(|| {
        NextStep::note(
            "Upgrade with both stanzas. The following commands work once a new server leads",
        )
    }));
    (!mounts.is_empty()).then(|| {
        // The user can put a stanza back at any time.
        failure(
            true,
            "the new configuration omits the plugin version of",
            &mounts,
        )
        .steps(steps)
        .steps(later)
    })
}

/// The finding for the mounts that use a built-in plugin that the target lacks.
fn on_built_in(preflight: &Preflight<'_>, backends: &Backends) -> Option<Finding> {
    let from = &preflight.run.from;
    let to = &preflight.run.target.version;
    let removed = preflight.intent.versions.removed_backends(from, to);
    let is_lost = |mount: &&Backend| {
        // A mount without a version loads the catalog entry without a version.
        let version = mount.version.as_deref().unwrap_or_default();
        let is_registered = backends
            .registered
            .iter()
            .any(|(plugin, it)| *plugin == mount.plugin && is_same_version(it, version));
        removed.contains(&(&mount.plugin.kind, &mount.plugin.name))
            && !mount.external
            && !is_registered
    };
    let mounts: Vec<&Backend> = backends.mounted.iter().filter(is_lost).collect();
    let missing: BTreeSet<&Plugin> = mounts
        .iter()
        .map(|it| &it.plugin)
        .filter(|it| plugin_advice::registered(it, backends).is_none())
        .collect();
    let mut steps = install(preflight, &missing);
    let next = plugin_stanzas::next_settings(preflight).stanzas;
    for mount in &mounts {
        let declared = || {
            next.iter()
                .rfind(|it| it.plugin == mount.plugin)?
                .version
                .as_deref()
        };
        let version = plugin_advice::registered(&mount.plugin, backends)
            .or_else(declared)
            .filter(|it| plugin_advice::is_selectable(it));
        steps.extend(plugin_advice::switch(mount, version.unwrap_or("VERSION")));
    }
    (!mounts.is_empty()).then(|| {
        failure(
            is_reversible(preflight),
            &format!("{to} does not include the built-in plugin of"),
            &mounts,
        )
        .steps(steps)
    })
}

/// The steps that add plugins to the catalog. Only a leader that has the stanza does that.
fn install(preflight: &Preflight<'_>, plugins: &BTreeSet<&Plugin>) -> Vec<NextStep> {
    if plugins.is_empty() {
        return Vec::new();
    }
    let from = &preflight.run.from;
    let first = format!(
        "Disable the mount, or install its plugin on {from} first. Keep the image at {from} until \
         the mount uses the plugin"
    );
    let mut steps = Vec::from_iter(is_reversible(preflight).then(|| NextStep::note(first)));
    steps.extend(
        plugins
            .iter()
            .flat_map(|it| plugin_stanzas::declare(preflight, it)),
    );
    let running = preflight
        .survey
        .servers()
        .iter()
        .find_map(|it| it.running.as_ref());
    let keeps_template = running.is_some_and(|it| !plugin_advice::adds_volume(&it.plugin_settings));
    steps.push(if preflight.run.kind().has_user_template() {
        let command = Command::baoctl("upgrade rolling", &preflight.intent.cluster)
            .args(keeps_template.then_some("--restart"));
        NextStep::run(
            "After helm upgrade, restart the servers, so that the leader registers the plugin",
            command.args((preflight.run.target.replicas <= 2).then_some("--allow-downtime")),
        )
    } else {
        NextStep::note(
            "Wait until the operator has restarted the servers, so that the leader registers the \
             plugin",
        )
    });
    steps
}
