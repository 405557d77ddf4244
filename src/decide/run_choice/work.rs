//! What a command can do next, and the input from which that is chosen.

use jiff::Timestamp;

use super::{
    Beginning, Goal, Refusal, RunChoice, choose_on_any_storage, pause_to_end, policy::Policy,
};
use crate::model::{
    config::{checked_input::CheckedInput, pending_change::LabelChanges},
    evidence::Evidence,
    names::{PodName, PodRef},
    run::{
        intent::DriverChange,
        pause::PauseRequest,
        record::{RunRecord, SnapshotRecord},
    },
};

/// What a command asks for.
#[derive(Clone, Copy)]
pub(crate) struct Aim<'a> {
    pub(crate) goal: &'a Goal,
    pub(crate) driver_change: DriverChange,
    pub(crate) policy: &'a Policy,
    pub(crate) purpose: Purpose,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Perform,
    /// Like `Perform`, but nothing is written.
    DryRun,
    /// `preflight`, which also checks a change that no run could apply.
    Check,
    /// Like `Check`, with a proposal in place of the live template.
    CheckProposal,
}

/// What was read from the cluster.
#[derive(Clone, Copy)]
pub(crate) struct Facts<'a> {
    pub(crate) beginning: Beginning<'a>,
    /// It has the pending change. The rest is read only if the choice can depend on it.
    pub(crate) evidence: &'a Evidence,

    /// When the last process has released the Lease, unless one holds it.
    pub(crate) released_at: Option<Timestamp>,
}

#[derive(Debug)]
pub(crate) enum Work {
    /// There is nothing to do, for this reason.
    Nothing(String),
    EndPause(PauseRequest),
    /// Only labels differ, so the running pods get them.
    Relabel(Relabeling),
    Run(Run),
}

#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) record: Box<RunRecord>,
    /// Whether an earlier command has checked and recorded this run.
    pub(crate) resumed: bool,

    /// Empty until the checks have run.
    pub(crate) checked: CheckedInput,
}

#[derive(Debug)]
pub(crate) struct Relabeling {
    pub(crate) pods: Vec<(PodRef, LabelChanges)>,
    pub(crate) leader: Option<PodName>,
    /// The run that this replaces, which has the revision. It is never stored.
    pub(crate) run: Box<RunRecord>,
}

impl Relabeling {
    pub(crate) fn describe(&self) -> String {
        let pods: Vec<&str> = self.pods.iter().map(|it| it.0.name.as_str()).collect();
        format!("the labels of {} without a restart", pods.join(", "))
    }
}

#[derive(Debug)]
pub(crate) enum Refused {
    /// The goal or the cluster's state allows no work.
    Invalid(Refusal),
    /// This run is due, but only the user can restart a server without Raft.
    WithoutRaft(Refusal, Box<RunRecord>),
    /// Only a person continues what a person has begun.
    LeftAlone(Refusal),
    /// The run has halted with what is still declared.
    StillHalted(Refusal),
    /// The user has paused the cluster after approving the run.
    Paused(PauseRequest),
}

impl From<Refusal> for Refused {
    fn from(refusal: Refusal) -> Self {
        Self::Invalid(refusal)
    }
}

impl Refused {
    pub(crate) fn into_refusal(self) -> Refusal {
        match self {
            Self::Invalid(it)
            | Self::WithoutRaft(it, _)
            | Self::LeftAlone(it)
            | Self::StillHalted(it) => it,
            Self::Paused(pause) => Refusal::new(format!("the cluster was paused by {pause}")),
        }
    }
}

impl From<RunChoice> for Work {
    fn from(choice: RunChoice) -> Self {
        match choice {
            RunChoice::Run { mut run, resumed } => {
                // An unfinished cure or change of the configuration continues as a run for the whole target.
                run.cures.clear();
                run.restarts_for_config = false;
                Self::Run(Run::new(run, resumed))
            }
            RunChoice::Nothing(why) => Self::Nothing(why),
            RunChoice::EndPause(pause) => Self::EndPause(pause),
        }
    }
}

impl Run {
    pub(crate) fn new(record: Box<RunRecord>, resumed: bool) -> Self {
        Self {
            record,
            resumed,
            checked: CheckedInput::default(),
        }
    }

    /// Takes over the snapshot that a cure of the same command has saved before its first change.
    pub(crate) fn keep_snapshot_of_cure(&mut self, saved: Option<&SnapshotRecord>) {
        if self.record.snapshot.is_none() {
            self.record.snapshot = saved.cloned();
        }
    }
}

impl Aim<'_> {
    /// Whether the command fails while the cause of a halt remains. Any other command is a person's retry.
    pub(crate) fn heeds_halt(&self) -> bool {
        self.policy.is_unattended() || self.purpose == Purpose::Check
    }

    /// The choice for `goal` that knows only the pods' revisions.
    pub(crate) fn choose(&self, goal: &Goal, at: &Beginning<'_>) -> Result<RunChoice, Refusal> {
        match choose_on_any_storage(goal, self.driver_change, at)? {
            RunChoice::Nothing(why) if self.policy.ends_any_pause => {
                let pause = pause_to_end(at.cluster, at.user, true)?;
                Ok(pause.map_or(RunChoice::Nothing(why), RunChoice::EndPause))
            }
            choice => Ok(choice),
        }
    }
}
