//! Checks that a new server serves every mount (secrets engine or auth method) that the old leader
//! does, and that the final leader serves those that worked at the start.

use std::collections::BTreeSet;

use super::verification;
use crate::{
    decide::{
        Decision,
        facts::{
            leadership, plugin_advice,
            server_log::{self, SETUP},
        },
        safety::gates,
        world::World,
    },
    model::{
        advice::{evidence_line::EvidenceLine, next_step::NextStep},
        check::{CheckId, waiver::Waiver},
        kubernetes::workload::Pod,
        names::PodName,
        run::{
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
        server::backends::{Backend, Backends, MountState},
    },
};

/// The leader and the new standbys, if they must be compared before this decision.
///
/// This finds a missing or broken plugin while the run can still be rolled back.
pub(crate) fn to_compare<'a>(
    decision: &Decision,
    world: &World<'a>,
) -> Option<(&'a Pod, Vec<&'a Pod>)> {
    let run = world.run;
    let concludes = verification::concludes(decision, world);
    if run.abandoned.is_some() || !concludes && !verification::advances(decision, world) {
        return None;
    }
    let leader = leadership::leader(world.observed).ok()?.pod;
    let is_old = !gates::is_new(leader, world.observed.set_of(&leader.pod.name)?, run);
    let standbys = verification::upgraded_pods(world).filter(|it| it.pod != leader.pod);
    (is_old || concludes).then(|| (leader, standbys.collect()))
}

/// The leader, if its mounts must be compared with those at the start before this decision. A
/// plugin can fail only once a new server leads, and a small cluster has no standby to compare.
pub(crate) fn final_leader<'a>(decision: &Decision, world: &World<'a>) -> Option<&'a Pod> {
    let leader = leadership::leader(world.observed).ok()?.pod;
    verification::concludes(decision, world).then_some(leader)
}

/// The halt for the mounts at `paths`, which the final leader cannot load.
pub(crate) fn final_halt(leader: &PodName, paths: &[String], backends: &Backends) -> Halt {
    let message = format!(
        "the leader {leader} cannot load these mounts since the upgrade: {}",
        paths.join(", ")
    );
    let mut halt = Halt::new(HaltReason::CannotLead, message).about(leader);
    for path in paths {
        let mount = backends.mounted.iter().find(|it| it.path == *path);
        let used = mount.and_then(|it| it.version.as_deref());
        let other = mount
            .and_then(|it| plugin_advice::registered(&it.plugin, backends))
            .filter(|it| Some(*it) != used);
        match mount.zip(other) {
            Some((mount, version)) => halt.advise(plugin_advice::switch(mount, version)),
            None => halt.advise([NextStep::note(format!(
                "Install the plugin of {path} as docs/guides/upgrade-to-2.7.md describes, or \
                 disable the mount"
            ))]),
        }
    }
    halt.next("A standby may serve a repaired mount only after its next restart")
}

/// Whether a mount is compared between servers. The mounts that every server has are skipped,
/// except for a namespace's cubbyhole, which shows whether the namespace is sealed.
pub(crate) fn is_compared(mount: &Backend) -> bool {
    let name = mount.plugin.name.as_str();
    !matches!(
        name.trim_start_matches("ns_"),
        "system" | "identity" | "token"
    ) && name != "cubbyhole"
}

/// Whether the user waived the check for removed plugins, which turns a broken mount into a
/// warning.
pub(crate) fn is_waived(run: &RunRecord) -> bool {
    let waiver = Waiver::IgnoreCheck(CheckId::VersionRemovedPlugins);
    run.waives(&waiver)
}

/// Returns true if the log still contains the start of the server's post-unseal setup, during which
/// the server loads its mounts.
pub(crate) fn shows_setup(log: &[String]) -> bool {
    log.iter().any(|line| line.contains(SETUP))
}

/// The mounts that a log reports as not loaded. The log omits their namespace.
pub(crate) fn failed_mounts(log: &[String]) -> BTreeSet<String> {
    log.iter().filter_map(|line| failed_mount(line)).collect()
}

/// The last errors with which mounts failed to load, as evidence for a halt.
pub(crate) fn errors(log: &[String]) -> Vec<EvidenceLine> {
    const SHOWN: usize = 3;
    let starts = (0..log.len())
        .rev()
        .filter(|at| failed_mount(&log[*at]).is_some());
    let lines = starts
        .take(SHOWN)
        .flat_map(|at| server_log::message(&log[at..]));
    lines.map(|line| EvidenceLine::log(None, line)).collect()
}

pub(crate) fn failed_mount(line: &str) -> Option<String> {
    let prefix = if line.contains("failed to create credential entry") {
        "auth/"
    } else if line.contains("failed to create mount entry") {
        ""
    } else {
        return None;
    };
    Some(format!("{prefix}{}", server_log::field(line, "path")?))
}

/// What the upgrade did to a mount.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    /// The mount works, or did not work before the upgrade either.
    None,
    Broken,
    /// The mount's namespace is sealed only on the new server.
    Sealed,
    /// A server responded with an error that may be temporary.
    Unclear,
    /// The responses do not show whether the mount still works.
    Hidden,
}

pub(crate) const fn change(old: MountState, new: MountState) -> Change {
    use MountState::{Dead, Failing, Hidden, Loaded, Missing, Sealed};
    match (old, new) {
        (_, Loaded) | (Dead | Missing | Sealed, _) => Change::None,
        (Loaded, Dead | Missing) => Change::Broken,
        (Loaded, Sealed) => Change::Sealed,
        (Hidden, _) | (_, Hidden) | (Failing, Failing) => Change::Hidden,
        (Failing, _) | (_, Failing) => Change::Unclear,
    }
}

/// The paths of the mounts that a new server failed to load, and whether a request or its log
/// showed that.
#[derive(Debug)]
pub(crate) enum Broken {
    ByRequest(Vec<String>),
    ByLog(Vec<String>),
}

impl Broken {
    pub(crate) fn message(&self, pod: &PodName, leader: &PodName) -> String {
        match self {
            Self::ByRequest(paths) => {
                format!(
                    "{pod} failed to load mounts that {leader} serves: {}",
                    paths.join(", ")
                )
            }
            Self::ByLog(paths) => format!(
                "{pod} logged at its start that it failed to load these mounts, which can be in \
                 any namespace: {}",
                paths.join(", ")
            ),
        }
    }

    pub(crate) fn halt(&self, pod: &PodName, leader: &PodName) -> Halt {
        let mut halt = Halt::new(HaltReason::CannotLead, self.message(pod, leader)).about(pod);
        halt.advise([NextStep::note(format!(
            "Give {pod} the plugin version that each mount uses and recreate the pod, or disable \
             the mount. To replace a built-in plugin, follow the order in \
             docs/guides/upgrade-to-2.7.md"
        ))]);
        halt
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_never_counts_as_a_working_mount() {
        use MountState::{Dead, Failing, Hidden, Loaded};
        assert_eq!(change(Loaded, Failing), Change::Unclear);
        assert_eq!(change(Failing, Dead), Change::Unclear);
        assert_eq!(change(Failing, Failing), Change::Hidden);
        assert_eq!(change(Hidden, Dead), Change::Hidden);
        assert_eq!(change(Dead, Dead), Change::None);
    }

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
