//! The plugin settings of a server's configuration. They contain no credentials.

use crate::model::config::server_config::Plugin;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PluginSettings {
    /// `plugin_directory`.
    pub(crate) directory: Option<String>,
    pub(crate) folder: Folder,
    /// `plugin_auto_download`.
    pub(crate) downloads: bool,
    /// Whether `plugin_download_behavior` lets the server start after a failed download.
    pub(crate) tolerates_failed_download: bool,
    pub(crate) stanzas: Vec<Stanza>,
}

/// What the pod's spec shows about `plugin_directory`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Folder {
    pub(crate) is_read_only: bool,
    pub(crate) contents: Contents,
}

/// Where the files in `plugin_directory` come from when a new pod starts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Contents {
    /// No volume is mounted there.
    #[default]
    Image,
    /// An `emptyDir` that only the server mounts.
    Nothing,
    /// A volume that another container of the pod can fill first.
    Prepared,
    Volume,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Stanza {
    pub(crate) plugin: Plugin,
    pub(crate) version: Option<String>,
    pub(crate) binary: Binary,
    pub(crate) checksum: Checksum,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Binary {
    Unspecified,
    Command,
    Image {
        /// Whether the reference has its own tag or digest.
        is_tagged: bool,
        has_digest: bool,
        has_binary_name: bool,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Checksum {
    Missing,
    Malformed,
    Valid,
}
