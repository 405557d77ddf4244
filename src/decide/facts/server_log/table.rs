//! The errors that baoctl recognizes. They come from 2.6.2 and 2.7.2 servers that had each fault.

use super::{NEWER_HAS_LED, REGISTRATION_ERROR, UNREACHABLE};
use crate::model::log_cause::LogCause::{
    self, AuditSetup, AuditWriteFailed, Blocked, BrokenVolume, CorruptData, Locked,
    MissingDirectory, PluginRegistration, PluginSetup, SealKeyMissing, SealPlugin, SealSetup,
    SetupFailed, Startup, StepDownQueued, TooOldToLead, UnknownStorage, UnsealFailed,
};

/// The errors whose first line contains one of `markers`.
pub(super) struct Family {
    pub(super) markers: &'static [&'static str],
    /// Whether the server exits with such an error, so that a later start shows that it has ended.
    pub(super) is_fatal: bool,
    /// Texts of which the message must contain one, the cause, and its description. The first row
    /// that matches applies, and a row without texts always does.
    pub(super) rows: &'static [(&'static [&'static str], LogCause, &'static str)],
}

pub(super) const CORRUPT: &str = "its Raft data is corrupt";
const LOCKED: &str = "a migration has locked its storage";
pub(super) const BROKEN: [&str; 2] = ["read-only file system", "input/output error"];

/// Routine errors of an empty server with auto-unseal.
pub(super) const NOT_INITIALIZED: [&str; 2] = ["is the server initialized", "none were found"];

/// The first family that has a matching row applies.
#[rustfmt::skip]
pub(super) const FAMILIES: &[Family] = &[
    // Before 2.6, a server prints the second marker.
    Family { markers: &["Error configuring seal", "Error parsing Seal configuration"], is_fatal: true, rows: &[
        (&["unknown wrapper"], SealPlugin,
            "this version has no built-in seal of that type (since 2.7, the seals of cloud providers are plugins)"),
        (&["checksums did not match", "no checksum provided", "invalid plugin sha256"], SealPlugin,
            "the sha256sum of its seal plugin is missing or does not match"),
        (&["plugin directory", "plugin client", "command path"], SealPlugin, "its seal plugin cannot be started"),
        (&["no such file"], SealSetup, "a file that its seal requires does not exist"),
        (&UNREACHABLE, SealSetup, "its seal service is unreachable"),
        (&["NoCredentialProviders"], SealSetup, "its seal has no credentials"),
        (&["Code: 403", "AccessDenied", "bad token"], SealSetup, "its seal service rejects its credentials"),
        (&[], SealSetup, "its seal cannot be configured"),
    ] },
    Family { markers: &["Error downloading plugins"], is_fatal: true, rows: &[
        (&["read-only file system", "permission denied"], PluginSetup,
            "it cannot write a downloaded plugin to plugin_directory"),
        (&["plugin hash mismatch"], PluginSetup, "a downloaded plugin does not match its sha256sum"),
        (&["config not valid"], PluginSetup, "this version does not accept a plugin stanza"),
        (&UNREACHABLE, PluginSetup, "the registry of a plugin is unreachable"),
        (&[], PluginSetup, "it cannot download a plugin"),
    ] },
    Family {
        markers: &["Storage migration in progress", "\"locked-by-baoctl\"", "/raft/snapshots: not a directory"],
        is_fatal: true,
        rows: &[(&[], Locked, LOCKED)],
    },
    Family { markers: &["Error initializing core"], is_fatal: true, rows: &[
        (&[], Startup, "its core cannot be initialized"),
    ] },
    Family { markers: &["unknown storage type", "Unknown storage type"], is_fatal: true, rows: &[
        (&[], UnknownStorage, "this version does not support the configured storage type"),
    ] },
    Family { markers: &["error initializing storage", "Error initializing storage"], is_fatal: true, rows: &[
        (&["invalid database"], CorruptData, CORRUPT),
        (&["vault.db: is a directory"], Blocked, "a repair has set its data aside and blocked it"),
        (&["node-id: no such file", "vault.db: no such file"], MissingDirectory, "its storage cannot be opened"),
        (&[".db: read-only file system", "node-id: read-only file system"], BrokenVolume, "its volume is read-only"),
        (&["input/output error"], BrokenVolume, "its volume reports I/O errors"),
        (&["permission denied"], Startup, "it does not have permission to open its storage"),
        (&["failed to open bolt file: timeout"], Startup, "its Raft data is in use by another process"),
        (&[], Startup, "its storage cannot be opened"),
    ] },
    Family { markers: &["Error initializing listener"], is_fatal: true, rows: &[
        (&["loading TLS cert"], Startup, "its listener's TLS certificate cannot be loaded"),
        (&["address already in use"], Startup, "its listener's address is already in use"),
        (&[], Startup, "its listener cannot be initialized"),
    ] },
    Family { markers: &["error loading configuration", "unknown log level:", "unknown log format:"], is_fatal: true, rows: &[
        (&[], Startup, "its configuration cannot be loaded"),
    ] },
    Family { markers: &["Error creating KMS plugin catalog"], is_fatal: true, rows: &[
        (&["no such file"], PluginSetup, "its plugin directory does not exist"),
        (&[], PluginSetup, "its KMS plugins cannot be initialized"),
    ] },
    Family { markers: &[NEWER_HAS_LED], is_fatal: false, rows: &[
        (&["check-and-set"], TooOldToLead,
            "a newer version has been leader, so this version can no longer become leader"),
    ] },
    Family { markers: &["manual step-down operation already queued"], is_fatal: false, rows: &[
        (&[], StepDownQueued, "an earlier step-down is stuck in the queue"),
    ] },
    Family { markers: &["failed to setup audit table", "failed to create new audit device"], is_fatal: false, rows: &[
        (&[], AuditSetup, "an audit device cannot be initialized"),
    ] },
    Family {
        markers: &["modifications to audit devices are not allowed", "was already created by API"],
        is_fatal: false,
        rows: &[(&[], AuditSetup, "an audit stanza conflicts with the stored device")],
    },
    Family { markers: &[REGISTRATION_ERROR], is_fatal: false, rows: &[
        (&[], PluginRegistration, "it cannot register a declared plugin"),
    ] },
    Family { markers: &["post-unseal setup failed"], is_fatal: false, rows: &[
        (&[], SetupFailed, "its setup after unsealing failed"),
    ] },
    Family { markers: &["backend failed to log"], is_fatal: false, rows: &[
        (&[], AuditWriteFailed, "it cannot write to its audit device"),
    ] },
    Family { markers: &["failed to unseal core"], is_fatal: false, rows: &[
        (&["unknown key id"], SealKeyMissing, "its static seal lacks the key that encrypts its data"),
        (&[], UnsealFailed, "its seal fails to unseal it"),
    ] },
];
