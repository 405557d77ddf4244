//! Asks a server whether a mount works.

use futures::future::LocalBoxFuture;

use super::PortError;
use crate::model::{backends::MountState, workload::Pod};

/// Tests a mount on one server. This is separate from `BaoNodes`, which is public and cannot use
/// crate-private types.
pub(crate) trait MountProbe {
    /// Returns the state of the mount at `path`, which includes the OpenBao namespace. The
    /// implementation applies its own timeout.
    fn mount_state<'a>(
        &'a self,
        pod: &'a Pod,
        path: &'a str,
    ) -> LocalBoxFuture<'a, Result<MountState, PortError>>;
}
