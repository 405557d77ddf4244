//! The pod and the server of a trial, and the cluster that it is compared with.

use super::{PortError, repair::TemporaryRoot};
use crate::model::{
    config::destination::Address,
    explanation::Explanation,
    kubernetes::{
        probe::{Probe, ProbeRun},
        workload::Pod,
    },
    server::node::NodeView,
    trial::{Control, Design, Skeleton, Stage, Witness},
    version::Version,
};

/// What the server's process has printed so far, without credentials.
#[derive(Debug, Default)]
pub(crate) struct Output {
    pub(crate) lines: Vec<String>,
    /// `None` while the process runs.
    pub(crate) exit_code: Option<i32>,
}

/// What the configuration in the pod declares.
#[derive(Debug, Default)]
pub(crate) struct Configured {
    /// Why the trial cannot derive its own configuration, if it cannot.
    pub(crate) unusable: Option<String>,
    /// Whether the storage is in the pod. Only then may the server open it.
    pub(crate) has_local_storage: bool,
    pub(crate) has_external_seal: bool,
    pub(crate) downloads_plugins: bool,
    /// The paths of the audit devices that the trial's configuration keeps.
    pub(crate) audit_devices: Vec<String>,
}

/// The server prints this once it has parsed every real file in `Stage::Parse`.
pub(crate) const END_OF_FILES: &str = "end-of-files";

pub(crate) trait TrialPod {
    fn design(&self) -> &Design;

    /// Creates the pod. Fails with `Conflict` while the pod of another trial is in the way.
    async fn create(&self) -> Result<(), PortError>;

    /// Returns the pod with its warning events, or `None` if it is gone. Its other containers are those
    /// that have yet to resolve their image, variables and mounts.
    async fn observe(&self) -> Result<Option<Pod>, PortError>;

    async fn init_log(&self, container: &str) -> Vec<String>;

    /// Reads the real configuration in the pod, and writes that of each stage.
    async fn configure(&self) -> Result<Configured, PortError>;

    /// The version that the image's program prints, if it prints one.
    async fn version(&self) -> Result<Option<Version>, PortError>;

    /// Starts the server's process for a stage.
    async fn launch(&self, stage: Stage) -> Result<(), PortError>;

    /// Waits briefly for more output of that process, and returns all of it.
    async fn output(&self) -> Result<Output, PortError>;

    /// Runs a probe's command in the server's container, with the ports of the trial.
    async fn run_probe(&self, command: &[String]) -> Result<ProbeRun, PortError>;

    /// Gives the next pod the running image and configuration. Returns `None` if no server runs.
    fn switch_to_control(&self) -> Option<Control>;

    /// Whether the trial's pod can connect to an address, if that can be tested.
    async fn reaches(&self, address: &Address) -> Option<bool>;

    async fn server_reaches(&self, address: &Address) -> Witness;

    async fn server_reads(&self, path: &str) -> Witness;

    /// Whether the pod has an established connection to another host.
    async fn is_connected(&self) -> Result<bool, PortError>;
}

/// The API of the trial's server. It never receives a token of the cluster.
pub(crate) trait TrialServer {
    async fn view(&self, pod: &Pod) -> NodeView;

    /// Describes the failure of a probe that requests a path.
    async fn request_probe(&self, pod: &Pod, probe: &Probe) -> Result<Option<String>, PortError>;

    async fn initialize_empty(&self, pod: &Pod) -> Result<TemporaryRoot, PortError>;

    async fn load(
        &self,
        pod: &Pod,
        skeleton: &Skeleton,
        root: &TemporaryRoot,
    ) -> Result<(), PortError>;
}

/// The cluster or the snapshot whose data a trial loads.
pub(crate) trait TrialSource {
    /// Returns the skeleton, or why there is none.
    async fn skeleton(&self) -> Result<Skeleton, Explanation>;

    /// Whether the leader can use its seal.
    async fn leader_seal(&self) -> Witness;

    /// Whether the leader is known to pass a probe that requests a path.
    async fn passes(&self, probe: &Probe) -> bool;

    /// Whether the mount at this path is known not to work in the cluster either.
    async fn is_dead(&self, path: &str) -> bool;
}
