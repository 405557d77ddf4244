//! Asks a server whether a mount, a probe or its seal works.

use futures::future::LocalBoxFuture;

use super::PortError;
use crate::model::{
    backends::{BackendDetails, MountState},
    probe::Probe,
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

    /// Describes the first of these probes that the server fails. It sends no token, like the kubelet.
    fn failed_probe<'a>(
        &'a self,
        pod: &'a Pod,
        probes: &'a [Probe],
    ) -> LocalBoxFuture<'a, Result<Option<String>, PortError>>;

    /// What the last call to `BaoNodes::backends` read besides its result.
    fn backend_details(&self) -> BackendDetails;

    /// The type of the seal, if a server has reported one that uses an external service.
    fn external_seal(&self) -> Option<String>;

    /// Whether a trial or a test has just used the seal.
    fn has_working_seal(&self) -> bool;

    /// The request can hang the leader's next step-down, so it is the last resort, and a read-only
    /// command never sends it. The implementation applies its own timeout.
    fn test_seal<'a>(&'a self, leader: &'a Pod) -> LocalBoxFuture<'a, SealTest>;
}
