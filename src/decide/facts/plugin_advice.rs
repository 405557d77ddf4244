//! The configuration that installs a plugin, in the form that both 2.6 and 2.7 accept.

use crate::model::{
    next_step::NextStep,
    plugin_settings::{Contents, PluginSettings},
    server_config::Plugin,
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
        format!("{place}. Take VERSION and the binary's SHA256 from {release}"),
        format!(
            "plugin_directory = {directory:?}{download}{register} {plugin} {{ {source} version = \"VERSION\" sha256sum = \"SHA256\" }}"
        ),
    ];
    if !can_download {
        steps.push(format!(
            "Put {binary} in {directory}. To download it instead, mount a writable volume there"
        ));
    } else if is_chart && adds_volume(settings) {
        steps.push(format!("Add {{name: plugins, emptyDir: {{}}}} to server.volumes, and {{name: plugins, mountPath: {directory}}} to server.volumeMounts"));
    }
    steps.into_iter().map(NextStep::note).collect()
}
