//! Detects that another user or controller unpaused the operator during a run.

use crate::model::observation::Observation;

/// Another user or controller set `spec.paused` to false, or removed it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unpaused {
    /// The field manager that made the change, if `managedFields` still shows it.
    pub by: Option<String>,
}

impl Unpaused {
    /// Detects an unpaused operator. Returns `None` if it is paused, or if no run needs it paused.
    pub(crate) fn seen(observed: &Observation) -> Option<Self> {
        let cluster = observed.cluster.known()?;
        let run = cluster.run.known()?.as_ref()?;
        run.is_unpaused(cluster).then(|| Self {
            by: cluster.unpaused_by().map(str::to_owned),
        })
    }
}
