//! How to install a plugin in the form that both 2.6 and 2.7 accept, and move a mount to it.

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    config::{
        plugin_settings::{Contents, PluginSettings},
        server_config::Plugin,
    },
    server::backends::{Backend, Backends},
    version::Version,
};

const DIRECTORY: &str = "/openbao/plugins";
const RELEASES: &str = "https://github.com/openbao/openbao-plugins/releases";

/// The name under which the OpenBao project publishes the replacement of a built-in plugin.
fn published_name(plugin: &Plugin) -> Option<String> {
    let (kind, name) = match (plugin.kind.as_str(), plugin.name.as_str()) {
        ("kms", "alicloudkms") => ("kms", "alicloud"),
        ("kms", "awskms") => ("kms", "aws"),
        ("kms", "azurekeyvault") => ("kms", "azure"),
        ("kms", "gcpckms") => ("kms", "gcp"),
        ("kms", "ocikms") => ("kms", "oci"),
        ("secret", "ldap" | "openldap") => ("secrets", "ldap"),
        same @ (("kms", "pkcs11") | ("auth", "ldap" | "kerberos" | "radius")) => same,
        _ => return None,
    };
    Some(format!("openbao-plugin-{kind}-{name}"))
}

/// Whether the advice adds a volume, and so changes the pod template.
pub(crate) fn adds_volume(settings: &PluginSettings) -> bool {
    settings.directory.is_none()
}

/// The steps that declare a plugin. The configuration is on one line, so that it can be copied.
pub(crate) fn declare(plugin: &Plugin, settings: &PluginSettings, is_chart: bool) -> Vec<NextStep> {
    let published = published_name(plugin);
    let binary = published.as_deref().unwrap_or("BINARY");
    let directory = settings.directory.as_deref().unwrap_or(DIRECTORY);
    let can_download = adds_volume(settings)
        || !settings.folder.is_read_only && settings.folder.contents != Contents::Image;
    let (download, source) = if can_download {
        let image = published
            .as_ref()
            .map_or_else(|| "IMAGE".to_owned(), |it| format!("ghcr.io/openbao/{it}"));
        (
            " plugin_auto_download = true",
            format!("image = {image:?} binary_name = {binary:?}"),
        )
    } else {
        ("", format!("command = {binary:?}"))
    };
    let register = if plugin.kind == "kms" {
        ""
    } else {
        " plugin_auto_register = true"
    };
    let place = if is_chart {
        "Use these settings in server.ha.raft.config"
    } else {
        "Make the OpenBaoCluster produce these settings, with spec.plugins"
    };
    let release = published
        .as_ref()
        .map_or("the plugin's release", |_| RELEASES);
    let mut steps = vec![
        format!(
            "{place}. Take VERSION, with its leading v, and the binary's SHA256 from {release}"
        ),
        format!(
            "plugin_directory = {directory:?}{download}{register} {plugin} {{ {source} version = \
             \"VERSION\" sha256sum = \"SHA256\" }}"
        ),
    ];
    if !can_download {
        steps.push(format!(
            "Put {binary} in {directory}. To download it instead, mount a writable volume there"
        ));
    } else if is_chart && adds_volume(settings) {
        steps.push(format!(
            "Add {{name: plugins, emptyDir: {{}}}} to server.volumes, and {{name: plugins, \
             mountPath: {directory}}} to server.volumeMounts"
        ));
    }
    steps.into_iter().map(NextStep::note).collect()
}

/// The commands that move a mount to a version of its plugin that is in the catalog.
pub(crate) fn switch(mount: &Backend, version: &str) -> [NextStep; 2] {
    let path = &mount.name;
    let namespace =
        (!mount.namespace.is_empty()).then(|| format!("-namespace={}", mount.namespace));
    let bao = |words| Command::new("bao", words).args(&namespace);
    let tune = bao(if mount.plugin.kind == "auth" {
        "auth tune"
    } else {
        "secrets tune"
    })
    .arg(format!("-plugin-version={version}"))
    .args(path.starts_with('-').then_some("--"))
    .arg(path);
    [
        NextStep::run(
            format!("Switch {} to its plugin {version}", mount.path),
            tune,
        ),
        NextStep::run(
            "Then reload the plugin",
            bao("plugin reload").arg(format!("-plugin={}", mount.plugin.name)),
        ),
    ]
}

/// Whether a mount can be tuned to this version. The server adds a `v` to the requested version,
/// but not to that of a stanza.
pub(crate) fn is_selectable(version: &str) -> bool {
    version.starts_with('v')
}

/// The newest selectable version of a plugin in the catalog.
pub(crate) fn registered<'a>(plugin: &Plugin, backends: &'a Backends) -> Option<&'a str> {
    let entries = backends
        .registered
        .iter()
        .filter(|(it, version)| it == plugin && is_selectable(version));
    entries
        .map(|(_, version)| version.as_str())
        .max_by_key(|it| it.parse::<Version>().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_catalog_entry_without_a_leading_v_is_not_suggested() {
        let plugin = Plugin::new("auth", "ldap");
        let backends = Backends {
            registered: ["v1.0.0", "2.0.0"]
                .map(|it| (plugin.clone(), it.to_owned()))
                .into(),
            ..Backends::default()
        };
        assert_eq!(registered(&plugin, &backends), Some("v1.0.0"));
    }
}
