//! Reads the log of a trial's server, which always has the text format and the level `info`.

use std::collections::BTreeSet;

use crate::{
    decide::{facts::server_log, safety::mounts},
    model::trial::{DeadMount, Stage, Symptom},
};

const STARTED: &str = "OpenBao server started";
const RESTORED: &str = "restored user snapshot";
const RESTORE_FAILED: &str = "raft snapshot restore failed";
const MOUNTED: &str = "successfully mounted";
/// An empty server with auto-unseal logs this until it is initialized.
const NOT_INITIALIZED: &str = "none were found";
/// How many lines are quoted if the log names no known cause.
const LAST_LINES: usize = 6;

pub(crate) fn has_started(log: &[String]) -> bool {
    log.iter().any(|it| it.contains(STARTED))
}

/// The lines that follow the restore of the skeleton. Empty until it is restored.
pub(crate) fn after_restore(log: &[String]) -> &[String] {
    let at = log.iter().position(|it| it.contains(RESTORED));
    &log[at.unwrap_or(log.len())..]
}

/// Whether the last setup has completed. The API reports a leader earlier, even if its setup then
/// fails (`docs/facts/openbao.md` O49).
pub(crate) fn is_set_up(log: &[String]) -> bool {
    let last = log.iter().rfind(|it| it.contains("post-unseal setup "));
    last.is_some_and(|it| it.contains("post-unseal setup complete"))
}

/// The failure that a log shows, if its cause is known.
pub(crate) fn failure(stage: Stage, log: &[String]) -> Option<Symptom> {
    let cause = server_log::causes(log).next();
    let restore = log.iter().find(|it| it.contains(RESTORE_FAILED));
    let (what, is_about_seal, evidence) = match (cause, restore) {
        (Some(cause), _) if cause.cause.is_setup_failure() || restore.is_none() => {
            let evidence = server_log::quotable(log, cause);
            (cause.what, cause.cause.may_involve_seal(), evidence)
        }
        (_, restore) => {
            let line = restore?;
            let is_setup = line.contains("setup");
            let what = if is_setup {
                "its setup with the cluster's mounts failed"
            } else {
                "its seal cannot decrypt the stored keys"
            };
            let message = server_log::message_of(log, line);
            (
                what,
                !is_setup,
                message.iter().map(String::as_str).collect(),
            )
        }
    };
    Some(Symptom {
        stage,
        what: what.to_owned(),
        is_about_seal,
        evidence: distinct(&evidence),
    })
}

pub(super) const KILLED_FOR_MEMORY: &str = "it is killed, as when it exceeds its memory limit";

/// The failure of a server that has exited, whether or not its cause is known.
pub(crate) fn exit(stage: Stage, code: i32, log: &[String]) -> Symptom {
    const KILLED: i32 = 137;
    let (what, evidence) = match code {
        KILLED => (KILLED_FOR_MEMORY.to_owned(), Vec::new()),
        _ => (format!("it exits with code {code}"), last_messages(log)),
    };
    failure(stage, log).unwrap_or(Symptom {
        stage,
        what,
        is_about_seal: false,
        evidence,
    })
}

/// The last lines of a log, except routine ones.
pub(crate) fn last_messages(log: &[String]) -> Vec<String> {
    let is_routine = |it: &str| it.contains(" [INFO] ") || it.contains(NOT_INITIALIZED);
    let after_banner = log.iter().position(|it| it.contains(STARTED));
    let lines = log[after_banner.map_or(0, |at| at + 1)..].iter();
    let lines: Vec<&str> = lines
        .map(String::as_str)
        .filter(|it| !is_routine(it))
        .collect();
    let last = &lines[lines.len().saturating_sub(LAST_LINES)..];
    distinct(last)
}

/// The server prints an error of several lines behind bars, and repeats it for each attempt.
fn distinct(lines: &[&str]) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let lines = lines
        .iter()
        .map(|it| without_time(it.trim_start_matches(['|', ' ']).trim_start_matches(r"\t")));
    lines
        .filter(|it| !it.is_empty() && seen.insert(it.clone()))
        .collect()
}

fn without_time(line: &str) -> String {
    let rest = line
        .split_once("Z [")
        .filter(|(time, _)| !time.contains(' '));
    rest.map_or_else(|| line.to_owned(), |(_, rest)| format!("[{rest}"))
}

/// Returns how many mounts a setup has loaded, and those that it could not load.
///
/// The error of a mount does not name its namespace. The server then reports that mount as mounted,
/// with its namespace.
pub(crate) fn mounts(log: &[String]) -> (usize, Vec<DeadMount>) {
    let mut loaded = 0;
    let mut dead = Vec::new();
    let mut failed = None;
    for (at, line) in log.iter().enumerate() {
        if let Some(path) = mounts::failed_mount(line) {
            let message = server_log::message(&log[at..]).join(" ");
            let error = message.split_once("error=").map_or(&*message, |it| it.1);
            dead.extend(failed.replace(DeadMount {
                path,
                error: error.trim_matches('"').to_owned(),
            }));
        } else if line.contains(MOUNTED) {
            let namespace = line.rsplit_once("Path: ").map_or("", |it| it.1);
            match failed.take() {
                Some(mut mount) => {
                    mount.path.insert_str(0, namespace.trim_end_matches('"'));
                    dead.push(mount);
                }
                None => loaded += 1,
            }
        }
    }
    dead.extend(failed);
    (loaded, dead)
}
