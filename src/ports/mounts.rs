//! Asks a server whether a mount works.

use futures::future::LocalBoxFuture;

use super::PortError;
use crate::model::{backends::MountState, workload::Pod};

/// Separate from `BaoNodes`, which is public and cannot use crate-private types.
pub(crate) trait MountProbe {
    /// `path` includes the namespace. The call limits its own duration.
    fn mount_state<'a>(
        &'a self,
        pod: &'a Pod,
        path: &'a str,
    ) -> LocalBoxFuture<'a, Result<MountState, PortError>>;
}
