//! Predicts whether a version of OpenBao starts with a configuration (`docs/facts/openbao.md` O45).

use crate::model::{
    config::{
        plugin_settings::{Binary, Checksum, Contents, PluginSettings, Stanza},
        server_config::{Plugin, Server, ServerConfig},
    },
    observation::Observation,
    server::node::NodeView,
    version::Version,
    version_data::{Feature, VersionData},
};

/// Why a plugin makes the server exit during startup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PluginFault {
    pub(crate) plugin: Plugin,
    pub(crate) why: String,
}

/// The seal of a server's next pod that is among the `removed` ones, unless a plugin is declared for it.
/// Disabled seals count, because the server sets them up to migrate from them.
pub(crate) fn missing_seal<'a>(server: &'a Server, removed: &[&str]) -> Option<&'a str> {
    let disabled = server.next.disabled_seals.iter().map(String::as_str);
    let mut used = server.next_seal().into_iter().chain(disabled);
    used.find(|seal| removed.contains(seal) && !server.next.declares("kms", seal))
}

/// The fault of the plugin settings in a server's next pod, if that runs `version`. The prediction
/// is dropped if the server is known to run with the same fault, for example with a cached download.
pub(crate) fn next_fault(
    server: &Server,
    version: &Version,
    observed: &Observation,
) -> Option<PluginFault> {
    let fault = plugin_fault(&server.next, version)?;
    let running = || {
        let running = server.running.as_ref()?;
        if running.is_assumed || running.plugin_settings != server.next.plugin_settings {
            return None;
        }
        plugin_fault(running, observed.node(&server.pod)?.version()?)
    };
    (running().as_ref() != Some(&fault)).then_some(fault)
}

pub(crate) const READ_ONLY_DATA: &str = "the pod template mounts the data volume read-only";

/// Why a pod from the template would not start with `version`.
pub(crate) fn template_fault(
    server: &Server,
    version: &Version,
    observed: &Observation,
) -> Option<(String, Option<Plugin>)> {
    if let Some(why) = server.next.invalid_setting {
        return Some((why.to_owned(), None));
    }
    if server.next.gap.is_some() {
        return Some((server.next.syntax_error.clone()?, None));
    }
    if server.next.has_read_only_data {
        return Some((READ_ONLY_DATA.to_owned(), None));
    }
    let removed = |kind| VersionData::built_in().removed(kind, &Version::new(0, 0, 0), version);
    // A custom build can still include the seal.
    let is_proven = observed
        .node(&server.pod)
        .and_then(NodeView::version)
        .map(Version::line)
        == Some(version.line())
        && server
            .running
            .as_ref()
            .is_some_and(|it| !it.is_assumed && it.has_same_settings(&server.next));
    if let Some(seal) = missing_seal(server, &removed(Feature::Seal))
        && !is_proven
    {
        let plugin = Plugin::new("kms", seal);
        return Some((
            format!("{version} does not include the {seal} seal, and no {plugin} is declared"),
            Some(plugin),
        ));
    }
    if let Some(storage) = server
        .next
        .storage
        .as_deref()
        .filter(|it| removed(Feature::Storage).contains(it) && !is_proven)
    {
        return Some((
            format!("{version} does not include {storage} storage"),
            None,
        ));
    }
    next_fault(server, version, observed).map(|it| (it.why, Some(it.plugin)))
}

/// Returns `None` if part of the configuration is unknown, because that part can complete the rest.
pub(crate) fn plugin_fault(config: &ServerConfig, version: &Version) -> Option<PluginFault> {
    let settings = &config.plugin_settings;
    if config.is_partial() {
        return None;
    }
    settings.stanzas.iter().find_map(|stanza| {
        let Plugin { kind, name } = &stanza.plugin;
        let is_kms = kind == "kms" && version.line() >= (2, 6);
        let is_seal =
            is_kms && (config.seal.as_ref() == Some(name) || config.disabled_seals.contains(name));
        let is_repeated = is_kms
            && settings
                .stanzas
                .iter()
                .filter(|it| it.plugin == stanza.plugin)
                .count()
                > 1;
        let why = is_repeated
            .then_some("is declared twice")
            .or_else(|| of_seal(stanza, settings, version).filter(|_| is_seal))
            .or_else(|| of_catalog_entry(stanza, settings).filter(|_| kind != "kms"))
            .or_else(|| {
                if is_seal || !settings.tolerates_failed_download {
                    of_download(stanza, settings, version)
                } else {
                    None
                }
            })?;
        Some(PluginFault {
            plugin: stanza.plugin.clone(),
            why: format!("{} {why}", stanza.plugin),
        })
    })
}

/// These faults show only once a server is elected, because only a leader registers plugins.
fn of_catalog_entry(stanza: &Stanza, settings: &PluginSettings) -> Option<&'static str> {
    // Unlike a strict parser, the server accepts any number of parts.
    let is_semantic = |version: &str| {
        let numbers = version
            .strip_prefix('v')
            .unwrap_or(version)
            .split(['-', '+'])
            .next()
            .unwrap_or_default();
        numbers.split('.').all(|it| it.parse::<u64>().is_ok())
    };
    let is_downloaded = settings.downloads && matches!(stanza.binary, Binary::Image { .. });
    if stanza.version.as_deref().is_some_and(|it| !is_semantic(it)) {
        Some(
            "needs a version such as v1.0.0, because a leader would store an entry that no server \
             can load",
        )
    } else {
        (settings.folder.contents == Contents::Nothing && !is_downloaded).then_some(
            "has no binary, because nothing downloads or copies it to the emptyDir at \
             plugin_directory",
        )
    }
}

fn of_seal(stanza: &Stanza, settings: &PluginSettings, version: &Version) -> Option<&'static str> {
    let contents = settings.folder.contents;
    Some(match (stanza.binary, stanza.checksum) {
        (Binary::Unspecified, _) => "has neither image nor command",
        _ if settings.directory.is_none() => "needs plugin_directory, which is not set",
        (_, Checksum::Malformed) => "has a sha256sum that is not 64 hexadecimal digits",
        (_, Checksum::Missing) if version.line() < (2, 7) => "has no sha256sum",
        (Binary::Command, _) if contents == Contents::Nothing => {
            "runs a command in plugin_directory, but nothing puts a file in that emptyDir"
        }
        (Binary::Image { .. }, _) if !settings.downloads && contents != Contents::Prepared => {
            "has an image, but plugin_auto_download is not true"
        }
        _ => return None,
    })
}

fn of_download(
    stanza: &Stanza,
    settings: &PluginSettings,
    version: &Version,
) -> Option<&'static str> {
    let Binary::Image {
        is_tagged,
        has_digest,
        has_binary_name,
    } = stanza.binary
    else {
        return None;
    };
    let is_complete = !is_tagged
        && has_binary_name
        && stanza.version.is_some()
        && stanza.checksum == Checksum::Valid;
    Some(match version.line() {
        _ if !settings.downloads || settings.directory.is_none() => return None,
        _ if settings.folder.is_read_only && settings.folder.contents != Contents::Prepared => {
            "must be downloaded, but plugin_directory is read-only"
        }
        _ if stanza.checksum == Checksum::Malformed => {
            "has a sha256sum that is not 64 hexadecimal digits"
        }
        line if line < (2, 6) && stanza.plugin.kind == "kms" => "needs OpenBao 2.6 or later",
        line if line < (2, 7) && !is_complete => {
            "needs version, binary_name, sha256sum and an image without a tag"
        }
        _ if stanza.checksum == Checksum::Missing && !has_digest => {
            "needs sha256sum, or an image with a digest"
        }
        _ if stanza.version.is_none() && !is_tagged => "needs version, or an image with a tag",
        _ => return None,
    })
}
