//! Tracks the period during which this process unpauses the operator so that it renders the pod
//! template, or completes its record.

use crate::model::{cluster::Cluster, run::action::OperatorTask};

/// Distinguishes this process's own unpausing from that of another user or controller.
#[derive(Debug, Clone, Default)]
pub struct RenderWindow {
    /// The generation of the OpenBaoCluster in the latest observation.
    generation: i64,
    /// The generation at which this process unpaused the operator. `None` once it is paused again.
    opened_at: Option<i64>,
    /// How many times this process has unpaused the operator.
    pub(crate) attempts: u32,
    /// What the operator was last unpaused for, if it keeps its own record.
    pub(crate) task: Option<OperatorTask>,
}

impl RenderWindow {
    pub(crate) const fn is_open(&self) -> bool {
        self.opened_at.is_some()
    }

    /// Records that the write that unpauses the operator was sent, even if its response was lost.
    pub(crate) fn open(&mut self) {
        self.attempts += u32::from(!self.is_open());
        self.opened_at = Some(self.generation);
    }

    /// Returns true if this is the first observation that shows the operator paused again. The
    /// OpenBaoCluster must have a newer generation than when the unpause was sent. At the same
    /// generation, it may be paused only because the unpause has not arrived yet.
    pub(crate) fn observe(&mut self, cluster: &Cluster) -> bool {
        self.generation = cluster.generation;
        let is_paused = cluster.is_paused();
        let closes = |opened_at: &mut i64| is_paused && cluster.generation > *opened_at;
        self.opened_at.take_if(closes).is_some()
    }
}
