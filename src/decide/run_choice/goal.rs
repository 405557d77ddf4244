//! What the user wants of a cluster.

use std::time::Duration;

use crate::model::{blue_green_run::Until, intent::DriverChange, version::Version};

/// What the user wants of the cluster.
#[derive(Debug, Clone)]
pub enum Goal {
    /// `upgrade rolling --to`.
    To {
        /// The target. `None` means the one that the spec or the template declares.
        version: Option<Version>,
        /// `--image`.
        image: Option<String>,
    },
    /// `upgrade rolling --set-image`.
    SetImage {
        /// Where to.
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
        /// Who is to finish what is unfinished.
        driver_change: DriverChange,
        /// `--end-pause`: whoever asked for the pause.
        end_pause: bool,
    },
}

impl Goal {
    /// Whether it may begin an upgrade, and not only go on with one.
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

    /// Whether the upgrade changes hands.
    #[must_use]
    pub const fn driver_change(&self) -> DriverChange {
        match self {
            Self::Resume { driver_change, .. } => *driver_change,
            _ => DriverChange::None,
        }
    }
}

/// What the user wants of the colours.
#[derive(Debug, Clone)]
pub enum ColourGoal {
    /// `upgrade bluegreen`.
    To {
        /// Where to.
        version: Version,
        /// `--image`.
        image: Option<String>,
        /// The other flags.
        options: ColourOptions,
    },
    /// `upgrade bluegreen` without `--to`: to the version that the spec declares.
    Declared {
        /// `--image`.
        image: Option<String>,
        /// The other flags.
        options: ColourOptions,
    },
    /// `upgrade promote`.
    Promote {
        /// Where it stops again.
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
    /// Where it stops; without it as the resource says.
    pub until: Option<Until>,
    /// How long green is watched before blue goes.
    pub soak: Duration,
    /// Blue's volumes go with it.
    pub delete_blue_volumes: bool,
    /// Volumes that an earlier green has left are deleted first.
    pub delete_leftover_volumes: bool,
}

impl ColourOptions {
    /// No flag was given.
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
