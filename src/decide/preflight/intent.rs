//! What a command asks for, and how it reaches the cluster.

use std::{path::PathBuf, time::Duration};

use super::Subject;
use crate::{
    decide::facts::limits::START_TIMEOUT,
    model::{
        check::{CheckId, one_way_limit::OneWayLimit, waiver::Waiver},
        kubernetes::endpoint::Caller,
        names::ClusterRef,
        run::{
            intent::{OrderChoice, StepDownVia},
            record::RunRecord,
        },
        trial::TrialMode,
        version_data::VersionData,
    },
};

/// The flags and the identity of a command, as far as the checks and the run depend on them.
#[derive(Debug, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(crate) struct Intent {
    pub(crate) cluster: ClusterRef,
    pub(crate) subject: Subject,
    pub(crate) order: OrderChoice,
    pub(crate) one_way_limit: Option<OneWayLimit>,
    /// The file or the directory of `--snapshot`.
    pub(crate) snapshot: Option<PathBuf>,
    pub(crate) existing_file: ExistingFile,
    pub(crate) step_down: StepDownVia,
    /// Finish an upgrade that the operator left unfinished.
    pub(crate) take_over: bool,
    /// End a pause that another user requested.
    pub(crate) end_pause: bool,
    /// `None` keeps the setting with which the run started.
    pub(crate) until_no_return: Option<bool>,
    pub(crate) start_timeout: Duration,
    pub(crate) versions: VersionData,
    pub(crate) trial: TrialUse,
    /// Selects the advice, because a Job has other remedies than a person.
    pub(crate) is_unattended: bool,
    /// Whether the user is prompted before any change.
    pub(crate) is_asked: bool,
    /// Whether a person confirms the upgrade's plan, in this command or in a later one. That covers
    /// manual unsealing and the place of a snapshot.
    pub(crate) has_person: bool,
    /// The user's name, as the API server reports it.
    pub(crate) user: String,
    /// Whether baoctl impersonates the operator for the writes that its admission policy denies.
    pub(crate) as_operator: bool,
    /// Whether only that would pass the policy, and the user may do it.
    pub(crate) needs_impersonation: bool,
    pub(crate) caller: Caller,
    /// Whether baoctl has a credential, and withholds it only because the servers have no TLS.
    pub(crate) lacks_plain_http_consent: bool,
    pub(crate) is_simulated: bool,
}

/// The waivers of a command. `record::apply_intent` moves them into the run's record, where rules read them.
#[derive(Debug, Clone, Default)]
pub(crate) struct GivenWaivers {
    pub(crate) flags: Vec<Waiver>,
    /// The doubts that a person has accepted before this command.
    pub(crate) accepted_doubts: Vec<CheckId>,
    /// The run that this command has checked first, if it has checked one. The waivers were given for that.
    pub(crate) first_run: Option<Box<RunRecord>>,
}

/// What a new run does if the file of its snapshot exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ExistingFile {
    Refuse,
    Avoid,
    Overwrite,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TrialUse {
    Never,
    IfNeeded,
    Forced,
}

impl Intent {
    /// A command without flags.
    pub(crate) fn new(cluster: ClusterRef) -> Self {
        Self {
            cluster,
            subject: Subject::Run,
            order: OrderChoice::Auto,
            one_way_limit: None,
            snapshot: None,
            existing_file: ExistingFile::Refuse,
            step_down: StepDownVia::Direct,
            take_over: false,
            end_pause: false,
            until_no_return: None,
            start_timeout: START_TIMEOUT,
            versions: VersionData::default(),
            trial: TrialUse::IfNeeded,
            is_unattended: false,
            is_asked: false,
            has_person: false,
            user: String::new(),
            as_operator: false,
            needs_impersonation: false,
            caller: Caller::default(),
            lacks_plain_http_consent: false,
            is_simulated: false,
        }
    }

    pub(super) const fn trial_mode(&self) -> TrialMode {
        match self.trial {
            _ if self.is_simulated => TrialMode::Unavailable,
            TrialUse::Forced => TrialMode::Forced,
            TrialUse::IfNeeded | TrialUse::Never => TrialMode::IfNeeded,
        }
    }
}
