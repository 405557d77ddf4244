//! Asks a server whether a mount, a probe or its seal works, and what an examination needs to know.

use super::PortError;
use crate::model::{
    config::seal_service::SealTest,
    evidence::SealReport,
    kubernetes::{probe::Probe, workload::Pod},
    repair::Marker,
    server::backends::{MountState, NamespaceSeal},
};

/// Tests parts of one server.
pub(crate) trait Probes {
    /// Returns the state of the mount at `path`, which includes the OpenBao namespace. The
    /// implementation applies its own timeout.
    async fn mount_state(&self, pod: &Pod, path: &str) -> Result<MountState, PortError>;

    /// Describes the first of these probes that the server fails. It sends no token, like the kubelet.
    async fn failed_probe(&self, pod: &Pod, probes: &[Probe]) -> Result<Option<String>, PortError>;

    /// The type of the seal, if a server has reported one that uses an external service.
    fn external_seal(&self) -> Option<String>;

    /// Whether a trial or a test has just used the seal.
    fn has_working_seal(&self) -> bool;

    /// The request can hang the leader's next step-down, so it is the last resort, and a read-only
    /// command never sends it. The implementation applies its own timeout.
    async fn test_seal(&self, leader: &Pod) -> SealTest;

    fn has_token(&self) -> bool;

    async fn seal_report(&self, pod: &Pod) -> Result<SealReport, PortError>;

    async fn has_marker(&self, pod: &Pod, marker: &Marker) -> Result<bool, PortError>;

    /// Adds the namespaces that have their own seal to `found`. This sends the token.
    async fn namespace_seals(
        &self,
        leader: &Pod,
        found: &mut Vec<NamespaceSeal>,
    ) -> Result<(), PortError>;
}
