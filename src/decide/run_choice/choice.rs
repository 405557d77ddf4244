//! What a request comes to.

use crate::model::{names::ClusterRef, pause::PauseRequest, record::RunRecord, version::Version};

use super::{new_run::Beginning, pause::pause_to_end};

/// What a request comes to.
#[derive(Debug)]
pub enum RunChoice {
    /// There is something to do.
    Run {
        /// This run.
        run: Box<RunRecord>,
        /// The resource has it already.
        resumed: bool,
    },
    /// There is nothing to do; why.
    Nothing(String),
    /// Nothing is unfinished, but a pause is in force.
    EndPause(PauseRequest),
}

impl RunChoice {
    /// Nobody has to do anything.
    pub(super) fn there_already(cluster: &ClusterRef, version: &Version) -> Self {
        Self::Nothing(format!("{cluster} already runs {version}"))
    }

    /// The same choice for a run whose record was built from the cluster and is not stored yet.
    pub(super) fn unrecorded(self) -> Self {
        match self {
            Self::Run { run, .. } => Self::Run {
                run,
                resumed: false,
            },
            other => other,
        }
    }

    /// An upgrade to the declared version ends the user's pause even if it has nothing to do,
    /// so that a sync without a version change does not leave the operator paused.
    pub(super) fn or_end_pause(self, beginning: &Beginning<'_>) -> Self {
        let Self::Nothing(why) = self else {
            return self;
        };
        match pause_to_end(beginning.cluster, beginning.user, false) {
            Ok(Some(pause)) => Self::EndPause(pause),
            Ok(None) => Self::Nothing(why),
            Err(refusal) => Self::Nothing(format!("{why}; the pause stays: {}", refusal.message)),
        }
    }

    /// This run, which the resource has already.
    pub(super) fn resumed(run: RunRecord) -> Self {
        Self::Run {
            run: Box::new(run),
            resumed: true,
        }
    }
}
