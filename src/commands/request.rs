//! The input of an upgrade, from a command line or from an entry of a fleet file.

use std::time::Duration;

use super::{
    connect::{first_reads::PATIENCE, session::Session},
    preflight::evaluation::Options,
    trial,
};
use crate::decide::preflight::GivenWaivers;
use crate::{
    bao::Transport,
    decide::preflight::{ExistingFile, Intent, TrialUse},
    ports::Clock,
};
use crate::{
    cli::{
        Cli, Command,
        change::ChangeArgs,
        preflight::{FailOn, PreflightArgs},
        resume::ResumeArgs,
        target::TargetArgs,
        typed::Typed,
        upgrade::UpgradeCommand,
    },
    decide::run_choice::{
        ColourGoal, ColourOptions, Goal,
        policy::{EndsPause, Policy},
    },
    error::Error,
    model::{
        check::{CheckId, waiver::Waiver},
        exit_code::ExitCode,
        run::{
            consent::Consent,
            intent::{DriverChange, OrderChoice},
        },
        version_data::VersionData,
    },
    ui::{Screen, prompt},
};

/// The input of an upgrade or a resume.
pub(super) struct Request {
    pub(super) target: TargetArgs,
    pub(super) typed: Typed,
    pub(super) screen: Screen,
    pub(super) cluster: Option<String>,
    pub(super) goal: Goal,
    pub(super) driver_change: DriverChange,
    pub(super) dry_run: bool,
    pub(super) is_unattended: bool,
    /// Whether a person reads the plan at a terminal, and is asked for what the flags lack.
    pub(super) has_person: bool,
    pub(super) order: OrderChoice,
    /// Whether to stop before the first irreversible step. `None` keeps the setting with which the
    /// run started.
    pub(super) until_no_return: Option<bool>,
    pub(super) change: ChangeArgs,
    pub(super) ends_pause: EndsPause,
    /// The waived checks whose flag only stands for a doubt that the guide has asked about.
    pub(super) accepted_doubts: Vec<CheckId>,

    pub(super) versions: VersionData,
}

impl Request {
    /// Fails for any other command than `upgrade` and `resume`.
    pub(super) fn of(cli: &Cli, screen: Screen, versions: &VersionData) -> Result<Self, Error> {
        let request = match &cli.command {
            Command::Upgrade(upgrade) => of_upgrade(cli, screen, upgrade),
            Command::Resume(resume) => of_resume(cli, screen, resume),
            _ => return Err(Error::new(ExitCode::Unexpected, "not an upgrade")),
        };
        Ok(Self {
            versions: versions.clone(),
            ..request
        })
    }

    /// Whether the user accepts a change that the operator applies without a trial.
    pub(crate) fn waives_pending_spec(&self) -> bool {
        let waiver = Waiver::IgnoreCheck(CheckId::OperatorSpec);
        self.change.waivers.waivers().contains(&waiver)
    }

    pub(super) fn policy(&self) -> Policy {
        let change = &self.change;
        let consent = if self.is_unattended {
            Consent::Standing
        } else if change.run.yes {
            Consent::Given
        } else if prompt::can_ask() {
            Consent::AtPrompt
        } else {
            Consent::Missing
        };
        Policy {
            consent,
            own_pause: self.ends_pause.clone(),
            ends_any_pause: change.run.end_pause,
            has_key_holders: change.waivers.wait_for_unseal,
        }
    }

    /// The options of the checks before this upgrade's run.
    pub(super) fn options<T: Transport, C: Clock + 'static>(
        &self,
        policy: &Policy,
        session: &Session<T, C>,
    ) -> Options<'static> {
        let ChangeArgs {
            run: flags,
            waivers,
            trial,
            ..
        } = &self.change;
        let mut given = trial::waivers(waivers, *trial);
        given.retain(
            |it| !matches!(it, Waiver::IgnoreCheck(id) if self.accepted_doubts.contains(id)),
        );
        let intent = Intent {
            one_way_limit: waivers.one_way_limit(),
            order: self.order,
            snapshot: flags.snapshot.clone(),
            existing_file: match policy.consent {
                _ if flags.force => ExistingFile::Overwrite,
                Consent::Standing => ExistingFile::Avoid,
                _ => ExistingFile::Refuse,
            },
            step_down: flags.step_down_via.into(),
            take_over: self.driver_change.takes_over(),
            end_pause: flags.end_pause,
            until_no_return: self.until_no_return,
            start_timeout: flags.start_timeout,
            versions: self.versions.clone(),
            is_unattended: policy.is_unattended(),
            trial: match self.driver_change {
                // After a hand-over, the operator replaces the pods.
                DriverChange::ToOperator => TrialUse::Never,
                _ if trial.is_forced => TrialUse::Forced,
                _ => TrialUse::IfNeeded,
            },
            is_asked: !self.dry_run && policy.consent == Consent::AtPrompt,
            has_person: self.has_person,
            ..session.intent()
        };
        Options {
            intent,
            waivers: GivenWaivers {
                flags: given,
                accepted_doubts: self.accepted_doubts.clone(),
                first_run: None,
            },
            proposal: None,
            // Waiting cannot supply a missing flag.
            patience: if session.missing_flags.is_empty() {
                PATIENCE
            } else {
                Duration::ZERO
            },
        }
    }

    /// The flags of this upgrade that `preflight` also has, without the target.
    pub(super) fn as_preflight(&self) -> PreflightArgs {
        let change = &self.change;
        PreflightArgs {
            cluster: self.cluster.clone(),
            to: None,
            image: None,
            strategy: None,
            only: Vec::new(),
            list_checks: false,
            list_targets: false,
            snapshot: change.run.snapshot.clone(),
            end_pause: change.run.end_pause,
            fail_on: FailOn::Fail,
            filename: Vec::new(),
            trial: change.trial,
            version_data: change.version_data.clone(),
            waivers: change.waivers.clone(),
            lock: change.lock.clone(),
            access: change.access.clone(),
            reports: change.reports.clone(),
        }
    }
}

/// Builds the request for `baoctl upgrade`.
fn of_upgrade(cli: &Cli, screen: Screen, upgrade: &UpgradeCommand) -> Request {
    let mut order = OrderChoice::Auto;
    let (cluster, goal) = match upgrade {
        UpgradeCommand::Rolling(typed) => {
            order = typed.order.order.into();
            let image = typed.image.clone();
            let goal = match typed.to.clone() {
                _ if typed.restart => Goal::Restart,
                Some(version) if typed.set_image => Goal::SetImage { version, image },
                version => Goal::To { version, image },
            };
            (&typed.cluster, goal)
        }
        UpgradeCommand::BlueGreen(typed) => {
            let options = ColourOptions {
                until: typed.until.map(Into::into),
                soak: typed.soak.unwrap_or_default(),
                delete_blue_volumes: typed.delete_blue_volumes,
                delete_leftover_volumes: typed.delete_leftover_volumes,
            };
            let goal = ColourGoal::upgrade(typed.to.clone(), typed.image.clone(), options);
            (&typed.cluster, Goal::Colours(goal))
        }
        UpgradeCommand::Promote(typed) => {
            let goal = ColourGoal::Promote {
                until: typed.until.into(),
            };
            (&typed.cluster, Goal::Colours(goal))
        }
        UpgradeCommand::Abort(typed) => (&typed.cluster, Goal::Colours(ColourGoal::Abort)),
        UpgradeCommand::Rollback(typed) => (&typed.cluster, Goal::Colours(ColourGoal::Rollback)),
    };
    let mut change = upgrade.change().clone();
    change.run.yes |= upgrade.is_unattended();
    Request {
        target: cli.target.clone(),
        typed: cli.typed.clone(),
        is_unattended: upgrade.is_unattended(),
        has_person: false,
        screen,
        cluster: cluster.clone(),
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
        accepted_doubts: Vec::new(),
        versions: VersionData::default(),
    }
}

/// Builds the request for `baoctl resume`.
fn of_resume(cli: &Cli, screen: Screen, typed: &ResumeArgs) -> Request {
    Request {
        target: cli.target.clone(),
        typed: cli.typed.clone(),
        is_unattended: false,
        has_person: false,
        screen,
        cluster: typed.cluster.clone(),
        goal: Goal::Resume {
            driver_change: typed.driver_change(),
            end_pause: typed.change.run.end_pause,
        },
        driver_change: typed.driver_change(),
        dry_run: false,
        order: typed.order.order.into(),
        until_no_return: None,
        change: typed.change.clone(),
        ends_pause: EndsPause::Any,
        accepted_doubts: Vec::new(),
        versions: VersionData::default(),
    }
}
