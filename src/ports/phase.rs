//! The part of an OpenBaoCluster's status that dashboards read.

use futures::future::LocalBoxFuture;

use super::PortError;
use crate::model::cluster::Cluster;

/// This is separate from `Checkpoints`, which is public.
pub(crate) trait Phase {
    /// Sets the phase and the condition to `Upgrading`. This write does not wake the operator.
    fn show_upgrading<'a>(
        &'a self,
        cluster: &'a Cluster,
        message: &'a str,
    ) -> LocalBoxFuture<'a, Result<(), PortError>>;
}
