//! Whether the new and the old version start with the plugin settings of the new pods.

use super::{
    Preflight,
    config::{evaluate_pending, for_gap},
};
use crate::{
    decide::{
        facts::{plugin_advice, startup},
        safety::irreversible,
    },
    model::{
        advice::next_step::NextStep,
        check::{CheckId, finding::Finding},
        config::{
            plugin_settings::{Binary, Contents, PluginSettings},
            server_config::{Plugin, Server},
        },
    },
};

const ID: CheckId = CheckId::ConfigPlugins;

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let to = &run.target.version;
    if preflight
        .survey
        .servers()
        .iter()
        .all(|it| it.next.plugin_settings.stanzas.is_empty())
    {
        return Finding::skipped(ID, "no plugin stanza was found");
    }
    evaluate_pending(preflight, ID, |servers| {
        if let Some(fault) = servers
            .iter()
            .find_map(|server| startup::next_fault(server, to, observed))
        {
            return Finding::fail(ID, format!("{to} cannot start: {}", fault.why))
                .steps(declare(preflight, &fault.plugin));
        }
        servers
            .iter()
            .find_map(|server| warning(preflight, server))
            .unwrap_or_else(|| {
                Finding::pass(
                    ID,
                    "the stanzas are complete; only a server can verify the binaries",
                )
            })
    })
}

fn warning(preflight: &Preflight<'_>, server: &Server) -> Option<Finding> {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let next = &server.next.plugin_settings;
    if let Some(gap) = &server.next.gap {
        let usual = Finding::warn(ID, format!("cannot verify the plugin settings: {gap}"));
        return Some(for_gap(preflight, gap, usual));
    }
    let can_roll_back = irreversible::find_lockout(&run.from, run, observed).is_none();
    if let Some(fault) = startup::next_fault(server, &run.from, observed)
        && can_roll_back
    {
        let message = format!(
            "{} cannot start with the new configuration: {}. An old pod stays down if its \
             container restarts, and a rollback must also revert the configuration",
            run.from, fault.why
        );
        return Some(Finding::warn(ID, message).steps(declare(preflight, &fault.plugin)));
    }
    let is_new = server
        .running
        .as_ref()
        .is_none_or(|it| it.plugin_settings != *next);
    let downloads = next.downloads
        && next
            .stanzas
            .iter()
            .any(|it| matches!(it.binary, Binary::Image { .. }));
    if !is_new || !downloads || next.folder.contents != Contents::Image {
        return None;
    }
    let directory = next.directory.as_ref()?;
    Some(
        Finding::warn(
            ID,
            format!(
                "no volume is mounted at {directory}, so the server exits unless its image lets \
                 it download plugins there"
            ),
        )
        .remedy(format!("Mount a writable volume at {directory}")),
    )
}

pub(super) fn next_settings(preflight: &Preflight<'_>) -> PluginSettings {
    preflight
        .survey
        .servers()
        .first()
        .map_or_default(|it| it.next.plugin_settings.clone())
}

pub(super) fn declare(preflight: &Preflight<'_>, plugin: &Plugin) -> Vec<NextStep> {
    plugin_advice::declare(
        plugin,
        &next_settings(preflight),
        preflight.run.kind().has_user_template(),
    )
}
