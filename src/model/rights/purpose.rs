//! The commands that an account can be given permissions for.

/// A command, or a group of commands that need the same permissions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Purpose {
    /// `status`.
    Status,
    /// `pause`.
    Pause,
    /// `preflight` of a rolling upgrade. It checks the account's permissions, so it needs all the
    /// permissions of the upgrade.
    Preflight,
    /// `upgrade rolling`, and `resume` of a rolling upgrade.
    Rolling,
    /// The commands of a blue/green upgrade, including its `preflight`.
    BlueGreen,
}

impl Purpose {
    /// All purposes.
    pub const ALL: [Self; 5] = [
        Self::Status,
        Self::Pause,
        Self::Preflight,
        Self::Rolling,
        Self::BlueGreen,
    ];

    /// Returns the name that is used on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Status => "status",
            Self::Pause => "pause",
            Self::Preflight => "preflight",
            Self::Rolling => "rolling",
            Self::BlueGreen => "bluegreen",
        }
    }
}
