//! The kinds of run. The stored record has no field for the kind, so it is derived.

use super::record::RunRecord;

/// What a run does, and on which platform.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunKind {
    /// A rolling upgrade or rollback under the operator.
    Rolling,
    /// The end of the operator's own rolling upgrade, with `--cr-only`.
    CrOnly,
    /// A restart under the operator.
    Restart,
    /// A blue/green upgrade or rollback.
    BlueGreen,
    /// A rollout of the template that Helm or a GitOps tool wrote.
    ChartRollout,
    /// A Helm chart upgrade with `--set-image`.
    ChartSetImage,
    /// A restart of a Helm chart cluster.
    ChartRestart,
}

impl RunKind {
    pub(crate) const fn is_on_chart(self) -> bool {
        matches!(
            self,
            Self::ChartRollout | Self::ChartSetImage | Self::ChartRestart
        )
    }

    pub(crate) const fn is_restart(self) -> bool {
        matches!(self, Self::Restart | Self::ChartRestart)
    }
}

impl RunRecord {
    pub(crate) const fn kind(&self) -> RunKind {
        let restarts = !self.restarts.is_empty();
        // Only a chart run pins the revision of a template that others write.
        match self.target.revision {
            Some(_) if restarts => RunKind::ChartRestart,
            Some(_) if self.template_image.is_some() => RunKind::ChartSetImage,
            Some(_) => RunKind::ChartRollout,
            None if restarts => RunKind::Restart,
            None if self.blue_green.is_some() => RunKind::BlueGreen,
            None if self.cr_only => RunKind::CrOnly,
            None => RunKind::Rolling,
        }
    }
}
