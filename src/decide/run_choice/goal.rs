//! The goal that the user's command specifies for a cluster.

use std::time::Duration;

use crate::model::{
    blue_green::blue_green_run::Until, run::intent::DriverChange, version::Version,
};

/// The goal that the user's command specifies.
#[derive(Debug, Clone)]
pub enum Goal {
    /// `upgrade rolling`, with or without `--to`.
    To {
        /// The target. `None` means the one that the spec or the template declares.
        version: Option<Version>,
        /// `--image`.
        image: Option<String>,
    },
    /// `upgrade rolling --set-image`.
    SetImage {
        /// The target version.
        version: Version,
        /// `--image`.
        image: Option<String>,
    },
    /// `upgrade rolling --restart`.
    Restart,
    /// The commands of a blue/green upgrade.
    Colours(ColourGoal),
    /// `resume`.
    Resume {
        /// Whether to take the unfinished upgrade over from the operator, or hand it to the
        /// operator.
        driver_change: DriverChange,
        /// `--end-pause`: end the pause even if another user requested it.
        end_pause: bool,
    },
}

impl Goal {
    /// Whether the goal can start a new upgrade, rather than only continue one.
    #[must_use]
    pub const fn may_begin(&self) -> bool {
        match self {
            Self::To { .. } | Self::SetImage { .. } | Self::Restart => true,
            Self::Colours(goal) => {
                matches!(goal, ColourGoal::To { .. } | ColourGoal::Declared { .. })
            }
            Self::Resume { .. } => false,
        }
    }

    /// Whether the upgrade is taken over from, or handed to, the operator.
    #[must_use]
    pub const fn driver_change(&self) -> DriverChange {
        match self {
            Self::Resume { driver_change, .. } => *driver_change,
            _ => DriverChange::None,
        }
    }
}

/// The goal of a blue/green command.
#[derive(Debug, Clone)]
pub enum ColourGoal {
    /// `upgrade bluegreen`.
    To {
        /// The target version.
        version: Version,
        /// `--image`.
        image: Option<String>,
        /// The flags other than `--to` and `--image`.
        options: ColourOptions,
    },
    /// `upgrade bluegreen` without `--to`: to the version that the spec declares.
    Declared {
        /// `--image`.
        image: Option<String>,
        /// The flags other than `--image`.
        options: ColourOptions,
    },
    /// `upgrade promote`.
    Promote {
        /// The point at which the run stops next.
        until: Until,
    },
    /// `upgrade abort`.
    Abort,
    /// `upgrade rollback`.
    Rollback,
}

/// The flags of `upgrade bluegreen`.
#[derive(Debug, Clone, Copy)]
pub struct ColourOptions {
    /// The point at which the run stops. If `None`, the spec's `autoPromote` decides.
    pub until: Option<Until>,
    /// How long to monitor green before removing blue.
    pub soak: Duration,
    /// Delete blue's volumes along with blue.
    pub delete_blue_volumes: bool,
    /// First delete the volumes left over from an earlier green.
    pub delete_leftover_volumes: bool,
}

impl ColourOptions {
    /// The options when no flag is given.
    pub(crate) const DEFAULT: Self = Self {
        until: None,
        soak: Duration::ZERO,
        delete_blue_volumes: false,
        delete_leftover_volumes: false,
    };
}

impl ColourGoal {
    /// `upgrade bluegreen`, with or without `--to`.
    pub(crate) fn upgrade(
        version: Option<Version>,
        image: Option<String>,
        options: ColourOptions,
    ) -> Self {
        match version {
            Some(version) => Self::To {
                version,
                image,
                options,
            },
            None => Self::Declared { image, options },
        }
    }
}
