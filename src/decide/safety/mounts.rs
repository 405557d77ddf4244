//! Whether a new server serves every mount that the old leader does. The comparison needs an old
//! leader, so it ends before the point of no return.

use super::verification;
use crate::{
    decide::{Decision, facts::leadership, safety::gates, world::World},
    model::{
        backends::{Backend, MountState},
        check_id,
        halt::{Halt, HaltReason},
        names::PodName,
        next_step::NextStep,
        waiver::Waiver,
        workload::Pod,
    },
};

/// Part of the line with which a server reports a mount that it could not load.
pub(crate) const LOAD_FAILURE: &str = "failed to create ";

/// The old leader and the new servers, if they must be compared before this decision.
pub(crate) fn to_compare<'a>(
    decision: &Decision,
    world: &World<'a>,
) -> Option<(&'a Pod, Vec<&'a Pod>)> {
    let run = world.run;
    let waiver = Waiver::IgnoreCheck(check_id::VERSION_REMOVED_PLUGINS.to_owned());
    if run.abandoned.is_some()
        || run.waivers.contains(&waiver)
        || !verification::advances(decision, world)
    {
        return None;
    }
    let leader = leadership::leader(world.observed).ok()?.pod;
    let is_old = !gates::is_new(leader, world.observed.set_of(&leader.pod.name)?, run);
    is_old.then(|| (leader, verification::upgraded_pods(world).collect()))
}

/// Whether a mount can fail by itself. Each namespace has these others; its cubbyhole shows
/// whether it is sealed.
pub(crate) fn is_compared(mount: &Backend) -> bool {
    let name = mount.plugin.name.as_str();
    !matches!(
        name.trim_start_matches("ns_"),
        "system" | "identity" | "token"
    ) && name != "cubbyhole"
}

/// The path of the mount that a log line reports as not loaded. The line omits the namespace.
pub(crate) fn failed_mount(line: &str) -> Option<String> {
    let prefix = if line.contains("failed to create credential entry") {
        "auth/"
    } else if line.contains("failed to create mount entry") {
        ""
    } else {
        return None;
    };
    let (_, rest) = line
        .split_once("\"path\":")
        .or_else(|| line.split_once("path="))?;
    let path = match rest.strip_prefix('"') {
        Some(quoted) => quoted.split('"').next(),
        None => rest.split(' ').next(),
    };
    Some(format!("{prefix}{}", path?))
}

/// Whether the upgrade broke a mount, and not something before it.
pub(crate) const fn is_broken(old: MountState, new: MountState) -> bool {
    matches!(
        (old, new),
        (MountState::Loaded, MountState::Dead | MountState::Missing)
    )
}

pub(crate) fn halt(pod: &PodName, leader: &PodName, paths: &[String]) -> Halt {
    let paths = paths.join(", ");
    let message = format!("{pod} failed to load mounts that {leader} serves: {paths}");
    let mut halt = Halt::new(HaltReason::CannotLead, message).about(pod);
    halt.advise([NextStep::note(format!(
        "Install the plugin of each mount, or disable the mount. To upgrade without these mounts, \
         resume with --ignore-check {}",
        check_id::VERSION_REMOVED_PLUGINS
    ))]);
    halt
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_mount_is_read_from_both_log_formats() {
        for (line, path) in [
            (
                r#"2026-12-26T13:47:54.572Z [ERROR] core: failed to create credential entry: path=ldap/ error="plugin not found in the catalog: ldap""#,
                Some("auth/ldap/"),
            ),
            (
                r#"[ERROR] core: failed to create mount entry: path="my kv/" error=x"#,
                Some("my kv/"),
            ),
            (
                r#"{"@level":"error","@message":"failed to create mount entry","path":"db/"}"#,
                Some("db/"),
            ),
            (
                "[ERROR] core: failed to create audit entry: path=file/",
                None,
            ),
        ] {
            assert_eq!(failed_mount(line).as_deref(), path, "{line}");
        }
    }
}
