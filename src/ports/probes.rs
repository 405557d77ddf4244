//! Asks a server whether a mount or its seal works.

use futures::future::LocalBoxFuture;

use super::PortError;
use crate::model::{
    backends::{BackendDetails, MountState},
    seal_service::SealTest,
    workload::Pod,
};

/// Tests parts of one server. This is separate from `BaoNodes`, which is public and cannot use
/// crate-private types.
pub(crate) trait Probes {
    /// Returns the state of the mount at `path`, which includes the OpenBao namespace. The
    /// implementation applies its own timeout.
    fn mount_state<'a>(
        &'a self,
        pod: &'a Pod,
        path: &'a str,
    ) -> LocalBoxFuture<'a, Result<MountState, PortError>>;

    /// What the last call to `BaoNodes::backends` read besides its result.
    fn backend_details(&self) -> BackendDetails;

    /// The type of the seal, if a server has reported one that uses an external service.
    fn external_seal(&self) -> Option<String>;

    /// The implementation applies its own timeout.
    fn test_seal<'a>(&'a self, leader: &'a Pod) -> LocalBoxFuture<'a, SealTest>;
}
