//! Formats events, times and sizes as text.

use jiff::Timestamp;

use crate::{
    event::{EventKind, PodTimings},
    model::{
        names::PodName,
        run::{blocker::Blocker, verification},
        version::Version,
    },
};

use super::{
    action_text::{begun, done, is_long, label},
    preflight_table,
    style::{Look, Tone},
};

/// Returns the progress line for an event, if it has one. The renderer formats waits and tables
/// itself.
#[must_use]
#[expect(
    clippy::too_many_lines,
    reason = "one sentence for each kind of event reads best in one place"
)]
pub fn event(event: &EventKind, look: Look) -> Option<(Tone, String)> {
    let arrow = look.arrow();
    let verbose = look.is_verbose();
    Some(match event {
        EventKind::PreflightDone { findings } => {
            (Tone::Normal, preflight_table::heading(look, findings))
        }
        EventKind::Planned { plan } => (Tone::Normal, format!("plan for {}", plan.cluster)),
        EventKind::RunStarted {
            run,
            from,
            to,
            image,
            resumed,
            ..
        } => (
            Tone::Strong,
            format!(
                "run {run} {}: {}, image {image}",
                if *resumed { "resumed" } else { "started" },
                way(from, to, look)
            ),
        ),
        EventKind::LeaseAcquired => (Tone::Normal, "Lease acquired".to_owned()),
        EventKind::ActionStarted { action } if is_long(action) => {
            (Tone::Normal, begun(action, verbose))
        }
        EventKind::ActionDone { action, .. } if !is_long(action) => {
            (Tone::Normal, done(action, verbose)?)
        }
        EventKind::ActionFailed { action, error } => (
            Tone::Notice,
            format!(
                "could not {}: {error}; checking the cluster again",
                label(action, verbose)
            ),
        ),
        EventKind::OperatorQuiet { acknowledged: true } => (
            Tone::Normal,
            "the operator acknowledged the pause".to_owned(),
        ),
        EventKind::OperatorQuiet {
            acknowledged: false,
        } => (
            Tone::Normal,
            "the operator did not acknowledge the pause, but nothing has changed since the pause"
                .to_owned(),
        ),
        EventKind::LeaderChanged {
            from,
            to,
            version,
            planned,
            leaderless_ms,
        } => {
            let mut text = match from {
                Some(from) => format!("leader change: {from} {arrow} {to}"),
                None => format!("leader: {to}"),
            };
            if let Some(version) = version {
                text = format!("{text} ({version})");
            }
            text = format!(
                "{text}, at most {} without a leader",
                seconds(*leaderless_ms)
            );
            if *planned {
                (Tone::Good, text)
            } else {
                (Tone::Notice, format!("unplanned {text}"))
            }
        }
        EventKind::LeaderLost { from } => (
            Tone::Notice,
            format!("no leader: {from} is no longer the leader"),
        ),
        EventKind::PointOfNoReturn {
            node,
            version,
            older_voters,
        } => {
            let mut text = format!(
                "point of no return: {node} is the leader on {version}, so an older server cannot \
                 become leader again"
            );
            if !older_voters.is_empty() {
                text = format!("{text}; voters on the old version: {}", names(older_voters));
            }
            (Tone::Notice, text)
        }
        EventKind::PodTerminating { pod, ours: true } => {
            (Tone::Normal, format!("{pod} is terminating"))
        }
        EventKind::PodTerminating { pod, ours: false } => (
            Tone::Notice,
            format!("{pod} is terminating, but this run did not cause it"),
        ),
        EventKind::PodCreated { pod, revision } if verbose => {
            (Tone::Normal, format!("{pod} created, revision {revision}"))
        }
        EventKind::PodCreated { pod, .. } => (Tone::Normal, format!("{pod} created")),
        EventKind::PodReplaced { pod, revision } if verbose => {
            (Tone::Normal, format!("{pod} replaced, revision {revision}"))
        }
        EventKind::PodReplaced { pod, .. } => (Tone::Normal, format!("{pod} replaced")),
        EventKind::PodStarted { pod, node } => (
            Tone::Normal,
            match node {
                Some(node) => format!("{pod} is running on node {node}"),
                None => format!("{pod} is running"),
            },
        ),
        EventKind::NodeUnsealed { pod, version } => (
            Tone::Normal,
            match version {
                Some(version) => format!("{pod} unsealed, {version}"),
                None => format!("{pod} unsealed"),
            },
        ),
        EventKind::PodReady { pod } => (Tone::Normal, format!("{pod} is Ready")),
        EventKind::PodUnready { pod } => (Tone::Notice, format!("{pod} is no longer Ready")),
        EventKind::NodeCaughtUp { pod, applied } => {
            (Tone::Normal, format!("{pod} caught up at index {applied}"))
        }
        EventKind::PodDone {
            pod,
            done,
            of,
            timings,
        } => {
            let time = match timings.total_ms() {
                // The run has not replaced this pod: it is green, or was already new.
                0 => String::new(),
                ms if !verbose => format!(", {}", seconds(ms)),
                _ => format!(", {}", spent(timings)),
            };
            (Tone::Good, format!("{pod} done, {done} of {of}{time}"))
        }
        EventKind::SnapshotVerified { snapshot } => (
            Tone::Good,
            format!(
                "snapshot verified, readable and complete: {}, {}, index {}",
                snapshot.file,
                bytes(snapshot.bytes),
                snapshot.index
            ),
        ),
        EventKind::VerifyPassed { phase, pod, ms } => {
            let what = verification::describe(*phase, pod.as_ref());
            (Tone::Good, format!("{what} passed in {}", seconds(*ms)))
        }
        EventKind::Warning { message, .. } => (Tone::Notice, format!("warning: {message}")),
        EventKind::Typed { command } => (Tone::Strong, format!("command: {command}")),
        EventKind::FaultStruck {
            message, missed, ..
        } => {
            let message = if verbose {
                message.as_str()
            } else {
                without_fault_ids(message)
            };
            let text = match missed {
                Some(why) => format!("fault: {message}; it had no effect: {why}"),
                None => format!("fault: {message}"),
            };
            (Tone::Notice, text)
        }
        EventKind::Stopping {
            why,
            blockers: until,
        } => {
            let mut text = format!("{why}: stopping at the next safe point");
            if !until.is_empty() {
                text = format!("{text}; waiting: {}", blockers(until));
            }
            (
                Tone::Notice,
                text + "; to exit immediately, press Ctrl-C (twice if necessary)",
            )
        }
        EventKind::Halted { halt, .. } => (
            Tone::Bad,
            format!("halted, {}: {}", halt.reason.code(), halt.message),
        ),
        EventKind::Finished { seconds, .. } => (Tone::Good, format!("finished after {seconds} s")),
        EventKind::ActionStarted { .. }
        | EventKind::ActionDone { .. }
        | EventKind::HealthChanged { .. }
        | EventKind::Waiting { .. }
        | EventKind::Heartbeat { .. }
        | EventKind::SnapshotProgress { .. }
        | EventKind::WaitGoesOn { .. }
        | EventKind::Unrecognized => return None,
    })
}

/// Returns the new text of the status line, if the event changes it.
#[must_use]
pub fn status(event: &EventKind) -> Option<String> {
    match event {
        EventKind::Waiting { blockers: waits } => Some(blockers(waits)),
        EventKind::Heartbeat {
            waiting_s,
            left_s,
            blockers: waits,
        }
        | EventKind::WaitGoesOn {
            waiting_s,
            left_s,
            blockers: waits,
        } => Some(going_on(*waiting_s, *left_s, waits)),
        EventKind::ActionStarted { action } => Some(label(action, false)),
        EventKind::SnapshotProgress { bytes: size } => Some(format!("snapshot, {}", bytes(*size))),
        EventKind::Stopping { .. } => Some("stopping at the next safe point".to_owned()),
        _ => None,
    }
}

/// Describes a continuing wait, with the elapsed time and the time until its timeout.
fn going_on(waiting_s: u64, left_s: Option<u64>, waits: &[Blocker]) -> String {
    let waits = blockers(waits);
    match left_s {
        Some(left) => format!("{waits} (for {waiting_s} s, timeout in {left} s)"),
        None => format!("{waits} (for {waiting_s} s)"),
    }
}

/// Joins the reasons for a wait into one line.
#[must_use]
pub fn blockers(blockers: &[Blocker]) -> String {
    blockers_after(blockers, |_| false)
}

/// Like [`blockers`], but describes the wait for a pod that is already done as a repeated check.
/// The gates check every voter again before each disruptive step.
pub(super) fn blockers_after(blockers: &[Blocker], is_done: impl Fn(&PodName) -> bool) -> String {
    let describe = |blocker: &Blocker| match blocker {
        Blocker::NotCaughtUp {
            pod,
            applied,
            wanted,
            ..
        } if is_done(pod) => format!(
            "rechecking {pod} before the next step: applied {applied}, leader committed {wanted}"
        ),
        other => other.to_string(),
    };
    blockers.iter().map(describe).collect::<Vec<_>>().join("; ")
}

/// Formats the time that a pod took, with a breakdown that omits the phases that took no time.
#[must_use]
pub fn spent(timings: &PodTimings) -> String {
    let parts = [
        ("settle", timings.settle_ms),
        ("budget", timings.budget_ms),
        ("terminate", timings.terminate_ms),
        ("start", timings.start_ms),
        ("catch up", timings.catch_up_ms),
        ("baoctl", timings.own_ms),
    ];
    let parts: Vec<String> = parts
        .iter()
        .filter(|(_, ms)| *ms > 0)
        .map(|(name, ms)| format!("{name} {}", seconds(*ms)))
        .collect();
    let total = seconds(timings.total_ms());
    if parts.is_empty() {
        "nothing to do".to_owned()
    } else {
        format!("{total} ({})", parts.join(", "))
    }
}

/// Formats a run's source and target versions. They are equal for a restart or a configuration
/// change.
#[must_use]
pub fn way(from: &Version, to: &Version, look: Look) -> String {
    if from == to {
        format!("stays on {to}")
    } else {
        format!("{from} {} {to}", look.arrow())
    }
}

/// Formats a number with a singular or plural noun, such as `1 pod` or `2 pods`.
#[must_use]
pub fn count(number: u64, noun: &str) -> String {
    let plural = if number == 1 { "" } else { "s" };
    format!("{number} {noun}{plural}")
}

/// Joins pod names with commas.
#[must_use]
pub fn names(pods: &[PodName]) -> String {
    pods.iter()
        .map(PodName::as_str)
        .collect::<Vec<_>>()
        .join(", ")
}

/// Formats milliseconds as seconds, with two decimals below one second and one decimal otherwise.
#[must_use]
pub fn seconds(ms: u64) -> String {
    if ms < 1000 {
        format!("{}.{:02} s", ms / 1000, ms % 1000 / 10)
    } else {
        format!("{}.{} s", ms / 1000, ms % 1000 / 100)
    }
}

/// Formats a size in the largest binary unit that gives a value of at least 1.
#[must_use]
pub fn bytes(size: u64) -> String {
    const UNITS: [(u64, &str); 3] = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];
    UNITS.iter().find(|(unit, _)| size >= *unit).map_or_else(
        || format!("{size} bytes"),
        |(unit, name)| format!("{}.{} {name}", size / unit, size % unit * 10 / unit),
    )
}

/// Formats a timestamp as a UTC date and time, to the second.
#[must_use]
pub fn moment(at: Timestamp) -> String {
    at.strftime("%Y-%m-%d %H:%M:%SZ").to_string()
}

/// The description of a fault without its leading IDs, such as `F25/F36`.
pub(super) fn without_fault_ids(message: &str) -> &str {
    let is_id = |id: &str| {
        id.strip_prefix('F')
            .is_some_and(|number| number.starts_with(|c: char| c.is_ascii_digit()))
    };
    match message.split_once(' ') {
        Some((ids, rest)) if ids.split('/').all(is_id) => rest,
        _ => message,
    }
}

/// Turns the message of a finding into a sentence.
pub(crate) fn sentence(message: &str) -> String {
    if message.starts_with("spec.") || message.starts_with("baoctl") {
        return format!("{message}.");
    }
    let mut characters = message.chars();
    let first = characters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(characters).chain(['.']).collect()
}
