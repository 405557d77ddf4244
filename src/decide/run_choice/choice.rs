//! The result of choosing a run for a command.

use super::{new_run::Beginning, pause::pause_to_end, refusal::Refusal};
use crate::{
    decide::facts::image_version,
    model::{
        advice::next_step::NextStep,
        fact::Fact,
        run::{pause::PauseRequest, record::RunRecord},
        version::Version,
    },
};

/// What a command will do.
#[derive(Debug)]
pub enum RunChoice {
    /// Start or resume a run.
    Run {
        /// The run's record.
        run: Box<RunRecord>,
        /// Whether the run is already recorded in the cluster.
        resumed: bool,
    },
    /// There is nothing to do, for the given reason.
    Nothing(String),
    /// No run is unfinished, and the command ends this pause.
    EndPause(PauseRequest),
}

impl RunChoice {
    /// Returns the result for a cluster with no pending change. This is normally `Nothing`. If a
    /// server, or the tag of one that does not respond, has another version, it is a refusal that suggests `remedy`.
    pub(crate) fn nothing_to_upgrade(
        beginning: &Beginning<'_>,
        version: &Version,
        remedy: NextStep,
    ) -> Result<Self, Refusal> {
        let reference = &beginning.cluster.reference;
        let observed = beginning.observed;
        if let Fact::Unknown(why) = &observed.voters {
            let message = format!(
                "cannot check that {reference} runs {version}, because its StatefulSet cannot be \
                 read: {why}. Nothing was changed"
            );
            return Err(Refusal::new(message)
                .hint("When the StatefulSet can be read, run this command again"));
        }
        let pods = observed.workloads().flat_map(|it| &it.pods);
        let others = pods.filter_map(|pod| {
            let running = image_version::of_pod(pod, observed).filter(|it| it != version)?;
            Some(format!("{} runs {running}", pod.pod.name))
        });
        let others = others.collect::<Vec<_>>().join(", ");
        if others.is_empty() {
            return Ok(Self::Nothing(format!("{reference} already runs {version}")));
        }
        let refusal = Refusal::new(format!(
            "{reference} has no change pending, but is not on {version}: {others}. Its image may \
             be pinned to the digest of another version. Nothing was changed"
        ));
        Err(refusal.steps([remedy]))
    }

    pub(crate) fn nothing_to_resume() -> Self {
        Self::Nothing("there is no unfinished upgrade and no pause to end".to_owned())
    }

    /// Marks the run as new, because its record was built from the cluster and is not stored yet.
    pub(crate) fn into_new_run(self) -> Self {
        match self {
            Self::Run { run, .. } => Self::Run {
                run,
                resumed: false,
            },
            other => other,
        }
    }

    /// Turns `Nothing` into `EndPause` if this user paused the cluster and may end the pause.
    /// Upgrades without `--to` call this, so that a GitOps sync that does not change the version
    /// still unpauses the operator.
    pub(crate) fn or_end_pause(self, beginning: &Beginning<'_>) -> Self {
        let Self::Nothing(why) = self else {
            return self;
        };
        match pause_to_end(beginning.cluster, beginning.user, false) {
            Ok(Some(pause)) => Self::EndPause(pause),
            Ok(None) => Self::Nothing(why),
            Err(refusal) => Self::Nothing(format!("{why}; the pause stays: {}", refusal.message)),
        }
    }

    /// A run that is not stored yet.
    pub(crate) fn new_run(run: RunRecord) -> Self {
        Self::Run {
            run: Box::new(run),
            resumed: false,
        }
    }

    /// A run that is already recorded in the cluster.
    pub(crate) fn resumed(run: RunRecord) -> Self {
        Self::Run {
            run: Box::new(run),
            resumed: true,
        }
    }
}
