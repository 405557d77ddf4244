//! What a kubelet sees of the server processes in its containers.

use super::sim_time::SimTime;

/// A container's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Process {
    /// The process is running, with this readiness probe result.
    Running(Probed),
    /// The process has exited.
    Exited {
        /// The process's exit code.
        code: i32,
    },
}

/// The result of a readiness probe on `sys/health`. Like the fixture's probe, it distinguishes
/// standby from sealed servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Probed {
    /// The server reports that it is ready.
    Ready,
    /// The server refuses the connection, or reports that it is not ready.
    NotReady,
    /// The connection opens but gets no response, because the process is frozen or blocked.
    Silence,
}

/// The settings that determine how a server joins or creates a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Settings {
    /// Whether a server with an empty volume joins as a permanent non-voter.
    pub joins_without_vote: bool,
    /// Whether a server with an empty volume initializes a new cluster.
    pub founds: bool,
}

/// A server to be started.
#[derive(Debug, Clone, Copy)]
pub struct Launch<'a> {
    /// The pod's name.
    pub pod: &'a str,
    /// The pod's UID.
    pub uid: &'a str,
    /// The container image.
    pub image: &'a str,
    /// How the server joins or creates a cluster.
    pub settings: Settings,
}

/// Starts, signals and watches processes, each by its pod's UID.
pub trait Processes {
    /// Starts a server. Its volume is keyed by pod name, and outlives the pod.
    fn start(&mut self, launch: &Launch<'_>, now: SimTime);

    /// Deletes the named pod's volume and all its data.
    fn wipe(&mut self, pod: &str, now: SimTime);

    /// Sends SIGTERM to the pod's process.
    fn terminate(&mut self, uid: &str, now: SimTime);

    /// Sends SIGKILL to the pod's process.
    fn kill(&mut self, uid: &str, now: SimTime);

    /// The state of the pod's process, or `None` if it never started.
    fn process(&self, uid: &str) -> Option<Process>;

    /// The last lines of the process's log.
    fn log(&self, uid: &str) -> Vec<String>;
}
