//! What a command line asks of a run.

use crate::{
    cli::{change::ChangeArgs, resume::ResumeArgs, target::TargetArgs, upgrade::UpgradeCommand},
    decide::run_choice::{ColourGoal, ColourOptions, Goal},
    model::{
        intent::{DriverChange, OrderChoice},
        pause::PauseRequest,
    },
    ui::Screen,
};

/// What every command that changes a cluster has in common.
pub(super) struct Request<'a> {
    pub(super) target: &'a TargetArgs,
    pub(super) screen: Screen,
    pub(super) cluster: Option<&'a str>,
    pub(super) goal: Goal,
    pub(super) driver_change: DriverChange,
    pub(super) dry_run: bool,
    pub(super) order: OrderChoice,
    /// Stop before the first act that cannot be undone; `None` goes by what was said when
    /// the run began.
    pub(super) until_no_return: Option<bool>,
    pub(super) change: &'a ChangeArgs,
    pub(super) ends_pause: EndsPause<'a>,
}

/// Which of the user's own pauses a run may end.
#[derive(Clone, Copy)]
pub(super) enum EndsPause<'a> {
    /// Any, because the user has just started this command.
    Any,
    /// Only the one that existed when the user approved the run, which can be hours earlier.
    Approved(Option<&'a PauseRequest>),
}

impl EndsPause<'_> {
    pub(super) fn allows(self, pause: &PauseRequest) -> bool {
        match self {
            Self::Any => true,
            Self::Approved(approved) => approved == Some(pause),
        }
    }
}

/// `baoctl upgrade ...`.
pub(super) fn of_upgrade<'a>(
    target: &'a TargetArgs,
    screen: Screen,
    upgrade: &'a UpgradeCommand,
) -> Request<'a> {
    let mut order = OrderChoice::Auto;
    let (cluster, goal, change) = match upgrade {
        UpgradeCommand::Rolling(typed) => {
            order = typed.order.order.into();
            let image = typed.image.clone();
            let goal = match typed.to.clone() {
                _ if typed.restart => Goal::Restart,
                Some(version) if typed.set_image => Goal::SetImage { version, image },
                version => Goal::To { version, image },
            };
            (&typed.cluster, goal, &typed.change)
        }
        UpgradeCommand::BlueGreen(typed) => {
            let options = ColourOptions {
                until: typed.until.map(Into::into),
                soak: typed.soak.unwrap_or_default(),
                delete_blue_volumes: typed.delete_blue_volumes,
                delete_leftover_volumes: typed.delete_leftover_volumes,
            };
            let goal = ColourGoal::upgrade(typed.version().cloned(), typed.image.clone(), options);
            (&typed.cluster, Goal::Colours(goal), &typed.change)
        }
        UpgradeCommand::Promote(typed) => {
            let goal = ColourGoal::Promote {
                until: typed.until.into(),
            };
            (&typed.cluster, Goal::Colours(goal), &typed.change)
        }
        UpgradeCommand::Abort(typed) => (
            &typed.cluster,
            Goal::Colours(ColourGoal::Abort),
            &typed.change,
        ),
        UpgradeCommand::Rollback(typed) => (
            &typed.cluster,
            Goal::Colours(ColourGoal::Rollback),
            &typed.change,
        ),
    };
    Request {
        target,
        screen,
        cluster: cluster.as_deref(),
        goal,
        driver_change: if upgrade.takes_over() {
            DriverChange::FromOperator
        } else {
            DriverChange::None
        },
        dry_run: upgrade.is_dry_run(),
        order,
        until_no_return: match upgrade {
            UpgradeCommand::Rolling(typed) => Some(typed.until_point_of_no_return),
            _ => None,
        },
        change,
        ends_pause: EndsPause::Any,
    }
}

/// `baoctl resume`.
pub(super) fn of_resume<'a>(
    target: &'a TargetArgs,
    screen: Screen,
    typed: &'a ResumeArgs,
) -> Request<'a> {
    Request {
        target,
        screen,
        cluster: typed.cluster.as_deref(),
        goal: Goal::Resume {
            driver_change: typed.driver_change(),
            end_pause: typed.change.run.end_pause,
        },
        driver_change: typed.driver_change(),
        dry_run: false,
        order: typed.order.order.into(),
        until_no_return: None,
        change: &typed.change,
        ends_pause: EndsPause::Any,
    }
}
