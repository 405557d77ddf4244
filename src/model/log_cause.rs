//! The failures that baoctl recognizes in a server's log.

use crate::model::run::halt_cause::HaltCause;

/// A kind of failure. Rules compare this, and never its description.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LogCause {
    /// The Raft files are damaged.
    CorruptData,
    /// A repair has set the data aside.
    Blocked,
    /// A migration has locked the storage.
    Locked,
    /// The Raft directory does not exist.
    MissingDirectory,
    /// The volume rejects writes, although it has space.
    BrokenVolume,
    FullVolume,
    /// The server exits because of its seal.
    SealSetup,
    /// The server exits because of the plugin that provides its seal.
    SealPlugin,
    /// The server exits because of another plugin.
    PluginSetup,
    /// The server's version lacks the configured type of storage.
    UnknownStorage,
    /// The server exits during startup for another known reason.
    Startup,
    Panic,
    SealKeyMissing,
    UnsealFailed,
    /// A newer version has been the leader.
    TooOldToLead,
    /// A leader cannot register a declared plugin.
    PluginRegistration,
    /// A leader cannot set up an audit device.
    AuditSetup,
    /// The setup after unsealing failed for another reason.
    SetupFailed,
    AuditWriteFailed,
    StepDownQueued,
}

impl LogCause {
    /// Whether the server runs, but cannot become active.
    pub(crate) const fn is_setup_failure(self) -> bool {
        matches!(
            self,
            Self::TooOldToLead | Self::PluginRegistration | Self::AuditSetup | Self::SetupFailed
        )
    }

    /// Whether the seal can be at fault. A setup that fails for an unknown reason counts too.
    pub(crate) const fn may_involve_seal(self) -> bool {
        matches!(self.origin(), Some(HaltCause::Seal))
            || matches!(
                self,
                Self::SealPlugin | Self::SealKeyMissing | Self::SetupFailed
            )
    }

    /// Whether the cause lies in the seal or in a plugin. The server's data is then not at fault.
    pub(crate) const fn origin(self) -> Option<HaltCause> {
        match self {
            Self::SealPlugin | Self::PluginSetup | Self::PluginRegistration => {
                Some(HaltCause::Plugin)
            }
            Self::SealSetup | Self::UnsealFailed => Some(HaltCause::Seal),
            _ => None,
        }
    }
}
