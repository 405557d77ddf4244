//! Keeps the process's memory, which holds tokens, off the disk and away from other processes.

use rustix::process::{Resource, Rlimit, setrlimit};

/// Disables core dumps. On Linux, also prevents other processes of the same user from tracing this
/// one. A failure is only logged, because refusing to start during an incident would be worse.
pub(crate) fn keep_private() {
    let none = Rlimit {
        current: Some(0),
        maximum: Some(0),
    };
    if let Err(error) = setrlimit(Resource::Core, none) {
        tracing::warn!(%error, "could not disable core dumps");
    }
    #[cfg(target_os = "linux")]
    if let Err(error) =
        rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)
    {
        tracing::warn!(%error, "could not disable core dumps");
    }
}
