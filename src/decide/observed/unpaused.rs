//! Who un-paused the operator while this process drove.

use crate::model::observation::Observation;

/// Somebody set `spec.paused` to false, or removed it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unpaused {
    /// The field manager that did, where `managedFields` still tells.
    pub by: Option<String>,
}

impl Unpaused {
    /// `None` while it is paused, and where a run needs no pause.
    pub(crate) fn seen(observed: &Observation) -> Option<Self> {
        let cluster = observed.cluster.known()?;
        let run = cluster.run.known()?.as_ref()?;
        run.is_unpaused(cluster).then(|| Self {
            by: cluster.unpaused_by.clone(),
        })
    }
}
