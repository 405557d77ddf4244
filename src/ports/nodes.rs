//! The requests that the engine sends to OpenBao servers.

use std::path::Path;

use super::PortError;
use crate::model::{
    config::server_config::SealStatus,
    fact::Fact,
    kubernetes::workload::Pod,
    names::PodName,
    run::record::SnapshotRecord,
    server::{
        backends::Backends,
        certificate::ServerCertificate,
        node::NodeView,
        raft::{Autopilot, Membership},
    },
    survey::Login,
};

/// Sends requests to individual servers of the cluster.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait BaoNodes {
    /// Opens a connection in advance. If that fails, the next request reports the error.
    async fn connect(&self, pod: &Pod);

    /// Reads `sys/health` and `sys/leader` from one server. Never fails: a missing response is a
    /// [`Fact::Unknown`].
    async fn probe(&self, pod: &Pod) -> NodeView;

    /// The seal and storage types that a server reports.
    async fn seal_status(&self, pod: &Pod) -> Result<SealStatus, PortError>;

    /// The auth methods and secrets engines that the token can read.
    async fn backends(&self, leader: &Pod) -> Result<Backends, PortError>;

    /// Returns the Raft members, as the leader lists them. With `--no-token`, the members are
    /// assumed from `pods` instead.
    async fn membership(&self, leader: &Pod, pods: &[PodName]) -> Result<Membership, PortError>;

    /// The members as this server lists them. A standby's list can be outdated, so it is only
    /// evidence for a diagnosis.
    async fn own_members(&self, pod: &Pod, pods: &[PodName]) -> Result<Membership, PortError>;

    /// Tests whether a standby could become active, by sending it a read. A standby that completed
    /// its setup after unsealing serves the read itself. A standby whose setup failed redirects it.
    async fn could_lead(&self, pod: &Pod) -> Result<bool, PortError>;

    /// Sends `PUT sys/step-down` to this server, without forwarding. Success only means that the
    /// request is queued.
    async fn step_down(&self, leader: &Pod) -> Result<(), PortError>;

    /// Asks the leader, without forwarding, to promote a member to voter. Success only means that
    /// the request is recorded: autopilot acts in its next round, by default within 10 s. After an
    /// error the outcome is unknown, so read the membership again.
    async fn promote(&self, leader: &Pod, id: &PodName) -> Result<(), PortError>;

    /// Like `promote`, but demotes the member to non-voter. A demoted leader keeps its vote until
    /// it loses leadership.
    ///
    /// OpenBao may record the request even if `id` is not a member. A server that joins later with
    /// that id then remains a non-voter (`docs/facts/openbao.md` O24).
    async fn demote(&self, leader: &Pod, id: &PodName) -> Result<(), PortError>;

    /// Reads autopilot's summary from the leader. The result of `membership` includes this summary
    /// only as a fallback, when the token cannot read the Raft configuration.
    async fn autopilot(&self, leader: &Pod) -> Result<Autopilot, PortError>;

    /// Asks the leader, without forwarding, to remove a member immediately. The removed server
    /// keeps running and responds like a standby. If the member is the leader itself, returns
    /// [`PortError::Invalid`] without sending the request, which would hang the leader permanently.
    async fn remove_peer(&self, leader: &Pod, id: &PodName) -> Result<(), PortError>;

    /// Makes the leader commit an entry that changes no data, by renewing the current token or
    /// wrapping a response for one second. On an idle cluster, only a new entry shows whether a
    /// restarted server receives replication. Returns [`PortError::Forbidden`] or
    /// [`PortError::Invalid`] if the token can do neither.
    async fn touch(&self, leader: &Pod) -> Result<(), PortError>;

    /// Sends the same write as `touch`, but to a standby, to test that the standby forwards writes
    /// to the leader. Only a write can show this: health checks, member lists and reads succeed
    /// even if forwarding is broken.
    async fn forward(&self, standby: &Pod, leader: &Pod) -> Result<(), PortError>;

    /// Downloads a Raft snapshot from the leader, verifies each entry of the archive, and stores it
    /// durably at `file`. The snapshot must include the Raft index `at_least`. `progress` receives
    /// the number of bytes downloaded so far.
    async fn snapshot(
        &self,
        leader: &Pod,
        file: &Path,
        at_least: u64,
        progress: &dyn Fn(u64),
    ) -> Result<SnapshotRecord, PortError>;

    /// Logs in if necessary, and returns the token's capabilities on these paths.
    async fn login(&self, leader: &Pod, paths: &[&str]) -> Result<Login, PortError>;

    /// Tries to revoke the tokens that baoctl obtained by logging in. A token that the user
    /// provided is not revoked.
    async fn revoke(&self);

    /// Returns the expiry time of this server's certificate, and which of `pods` it is not valid
    /// for.
    async fn certificate(&self, pod: &Pod, pods: &[PodName]) -> Fact<ServerCertificate>;

    /// Returns the number of requests sent so far.
    fn requests(&self) -> u64;
}
