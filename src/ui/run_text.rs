//! The messages about a run that differ between operator and Helm chart clusters.

use crate::model::run::{record::RunRecord, run_kind::RunKind};

pub(crate) struct RunText {
    pub(crate) begun: &'static str,
    /// Appended to the message for a run that stopped at a safe point.
    pub(crate) after_stop: &'static str,
    pub(crate) after_forced_exit: &'static str,
    /// The text of the `paused` row in `status` when the operator should be paused for the run, but
    /// is not.
    pub(crate) missing_pause: Option<&'static str>,
}

const OPERATOR: RunText = RunText {
    begun: "operator paused (spec.paused=true), run recorded",
    after_stop: ". The operator stays paused",
    after_forced_exit: "The operator stays paused. Before you unpause it, check in the status \
                        which pods that would replace",
    missing_pause: Some("no: the operator was unpaused while the run is unfinished"),
};

const CHART: RunText = RunText {
    begun: "run recorded",
    after_stop: "",
    after_forced_exit: "Progress is stored in the cluster",
    missing_pause: None,
};

impl RunText {
    pub(crate) const fn of(run: &RunRecord) -> Self {
        match run.kind() {
            RunKind::Chart(_) => CHART,
            RunKind::Partition(_) | RunKind::OnDelete(_) => OPERATOR,
        }
    }
}
