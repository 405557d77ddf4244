//! Reads the plugin settings, and finds the volume behind `plugin_directory`.

use k8s_openapi::api::core::v1::{Container, PodSpec};

use super::syntax::{Body, bodies, is_true, labelled, text_of};
use crate::{
    k8s::client::errors::clean,
    model::{
        config::{
            plugin_settings::{Binary, Checksum, Contents, Folder, PluginSettings, Stanza},
            server_config::Plugin,
            storage::innermost,
        },
        image,
    },
};

pub(super) fn merge(file: &Body, settings: &mut PluginSettings) {
    if let Some(directory) = text_of(file, "plugin_directory") {
        settings.directory = Some(clean(&directory));
    }
    if file.contains_key("plugin_auto_download") {
        settings.downloads = is_true(file, "plugin_auto_download");
    }
    if let Some(behavior) = text_of(file, "plugin_download_behavior") {
        settings.tolerates_failed_download = behavior != "fail";
    }
    for (kind, names) in labelled(file, "plugin") {
        for (name, blocks) in names {
            let plugin = Plugin::new(&clean(kind), &clean(name));
            settings
                .stanzas
                .extend(bodies(blocks).map(|it| stanza(plugin.clone(), it)));
        }
    }
}

fn stanza(plugin: Plugin, body: &Body) -> Stanza {
    let reference = text_of(body, "image");
    let tag = reference.as_deref().and_then(image::tag);
    Stanza {
        plugin,
        version: text_of(body, "version").as_deref().or(tag).map(clean),
        binary: match (&reference, text_of(body, "command")) {
            (Some(it), _) => Binary::Image {
                is_tagged: tag.is_some() || it.contains('@'),
                has_digest: it.contains('@'),
                has_binary_name: text_of(body, "binary_name").is_some(),
            },
            (None, Some(_)) => Binary::Command,
            (None, None) => Binary::Unspecified,
        },
        checksum: match text_of(body, "sha256sum") {
            Some(it) if it.len() == 64 && it.bytes().all(|it| it.is_ascii_hexdigit()) => {
                Checksum::Valid
            }
            Some(_) => Checksum::Malformed,
            None => Checksum::Missing,
        },
    }
}

pub(super) fn folder(directory: &str, server: &Container, spec: &PodSpec) -> Folder {
    let mounts = || server.volume_mounts.iter().flatten();
    let Some((mount, _)) = innermost(
        directory,
        mounts().map(|it| (it, it.mount_path.as_str(), "")),
    ) else {
        let context = server.security_context.as_ref();
        return Folder {
            is_read_only: context.is_some_and(|it| it.read_only_root_filesystem == Some(true)),
            contents: Contents::Image,
        };
    };
    let volume = spec
        .volumes
        .iter()
        .flatten()
        .find(|it| it.name == mount.name);
    let containers = spec
        .init_containers
        .iter()
        .flatten()
        .chain(&spec.containers);
    let mut others = containers
        .filter(|it| it.name != server.name)
        .flat_map(|it| it.volume_mounts.iter().flatten());
    let has_inner_mount = mounts()
        .any(|it| it != mount && innermost(&it.mount_path, [((), directory, "")]).is_some());
    let is_read_only = mount.read_only == Some(true)
        || volume.is_some_and(|it| {
            it.config_map.is_some()
                || it.secret.is_some()
                || it.projected.is_some()
                || it.image.is_some()
                || it
                    .persistent_volume_claim
                    .as_ref()
                    .is_some_and(|it| it.read_only == Some(true))
        });
    let contents = if others.any(|it| it.name == mount.name) {
        Contents::Prepared
    } else if volume.is_some_and(|it| it.empty_dir.is_some()) && !has_inner_mount {
        Contents::Nothing
    } else {
        Contents::Volume
    };
    Folder {
        is_read_only,
        contents,
    }
}
