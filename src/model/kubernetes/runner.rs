//! The CronJobs and Jobs that run an unattended upgrade in a cluster's namespace.

use jiff::Timestamp;

use crate::model::kubernetes::warning::Warning;

#[derive(Debug, Clone, Default)]
pub(crate) struct Runner {
    /// `None` if there is none, or if baoctl may not list CronJobs.
    pub(crate) timer: Option<Timer>,
    /// The newest first.
    pub(crate) jobs: Vec<Job>,
    /// The missing cluster that the only CronJob or Job of the namespace names.
    pub(crate) wrong_cluster: Option<String>,
}

/// A CronJob.
#[derive(Debug, Clone, Default)]
pub(crate) struct Timer {
    pub(crate) name: String,
    pub(crate) schedule: String,
    pub(crate) is_suspended: bool,
    /// When it last created a Job.
    pub(crate) scheduled_at: Option<Timestamp>,
    pub(crate) succeeded_at: Option<Timestamp>,
    /// The newest first.
    pub(crate) warnings: Vec<Warning>,
}

#[derive(Debug, Clone)]
pub(crate) struct Job {
    pub(crate) name: String,
    pub(crate) kind: JobKind,
    pub(crate) created: Timestamp,
    pub(crate) end: Option<JobEnd>,
    /// The newest first.
    pub(crate) pods: Vec<JobPod>,
    /// They are read only if the Job has no pod that is unfinished, and has not succeeded.
    pub(crate) warnings: Vec<Warning>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JobKind {
    Run,
    /// A run that Argo CD has created, and waits for.
    Hook,
    /// The Job with which the chart binds its claim. It has the pod of a run, and so shows its faults earlier.
    Binding,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JobEnd {
    Succeeded,
    Failed,
}

#[derive(Debug, Clone)]
pub(crate) struct JobPod {
    pub(crate) name: String,
    pub(crate) state: PodState,
}

#[derive(Debug, Clone)]
pub(crate) enum PodState {
    /// What the scheduler and the kubelet have reported against its start.
    Pending(Vec<String>),
    /// Its claim has no volume, for the reason in the warning.
    Unbound(String, Warning),
    Running,
    /// The node of this name has stopped reporting.
    Unreported(String),
    Exited(Exit),
}

/// The end of baoctl's container.
#[derive(Debug, Clone)]
pub(crate) struct Exit {
    pub(crate) code: i32,
    pub(crate) at: Timestamp,
    /// The end of its termination message, or else the kubelet's reason.
    pub(crate) lines: Vec<String>,
    /// The containers that keep the pod running.
    pub(crate) sidecars: Vec<String>,
}

/// The description of the last step of a failed command, unless another command is more useful.
pub(crate) const SEE_STATUS: &str =
    "To see this result and the cluster's state from your own machine";
