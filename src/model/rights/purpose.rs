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
    /// `snapshot save`.
    Snapshot,
    /// `repair` and `restore`.
    Repair,
    /// `migrate`.
    Migrate,
    /// A repair that gives a server new volumes.
    NewVolume,
}

impl Purpose {
    /// The purposes that the tables of permissions name. The others extend `Status`.
    pub const BASIC: [Self; 5] = [
        Self::Status,
        Self::Pause,
        Self::Preflight,
        Self::Rolling,
        Self::BlueGreen,
    ];

    /// The end of the Role's name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Status => "status",
            Self::Pause => "pause",
            Self::Preflight => "preflight",
            Self::Rolling => "rolling",
            Self::BlueGreen => "bluegreen",
            Self::Snapshot => "snapshot",
            Self::Repair | Self::Migrate | Self::NewVolume => "repair",
        }
    }

    pub(crate) const fn is_repair(self) -> bool {
        matches!(self, Self::Repair | Self::Migrate | Self::NewVolume)
    }

    /// The basic purpose whose permissions this one has too.
    pub(crate) const fn base(self) -> Self {
        if self.is_repair() || matches!(self, Self::Snapshot) {
            Self::Status
        } else {
            self
        }
    }

    /// Whether the commands change the cluster.
    pub(crate) const fn writes(self) -> bool {
        !matches!(self, Self::Status | Self::Snapshot)
    }
}
