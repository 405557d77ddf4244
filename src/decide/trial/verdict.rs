//! Separates the failures that a real server would share from those of the trial's own pod.
//!
//! A failure counts against the change, unless the running image and configuration fail in the same
//! way. That control cannot judge a new destination or file, so a running server is asked first.

use std::time::Duration;

use super::{
    lack::{self, Lack, SILENT},
    log::KILLED_FOR_MEMORY,
};
use crate::{
    decide::facts::pod_failure::{self, Class},
    model::{
        config::change::Aspect,
        explanation::Cause,
        kubernetes::workload::{ContainerState, Pod},
        trial::{
            Assignment, Control, Design, Outcome, Reason, Route, Stage, Symptom, Witness,
            is_only_occupied,
        },
    },
};

/// Long enough for the kubelet to pull or mount a second time.
const RETRIED: Duration = Duration::from_secs(15);
/// How long an image pull and the init containers may take.
const POD_START: Duration = Duration::from_secs(300);

const OUT_OF_MEMORY: &str = "it exceeds its memory limit";

pub(crate) fn of_refused_pod(error: impl std::fmt::Display) -> Outcome {
    Outcome::NotRun(format!("its pod cannot be created ({error})").into())
}

/// Judges a trial to which a quota has left less memory than a server gets.
pub(crate) fn with_less_memory(outcome: Outcome) -> Outcome {
    match outcome {
        Outcome::Failed(it)
            if it.what.starts_with(OUT_OF_MEMORY) || it.what.starts_with(KILLED_FOR_MEMORY) =>
        {
            Outcome::NotRun("a quota on limits.memory leaves too little for its pod".into())
        }
        other => other,
    }
}

/// The directory whose files only a server's pod has, if this error is about one of those files.
pub(crate) fn missing_directory<'a>(error: &str, design: &'a Design) -> Option<&'a str> {
    let names = |directory: &&String| {
        let directory = directory.trim_end_matches('/');
        ["/", ":"]
            .iter()
            .any(|it| error.contains(&format!("{directory}{it}")))
    };
    let is_real = |file: &String| {
        [":", "/", "\""]
            .iter()
            .any(|it| error.contains(&format!("{file}{it}")))
    };
    let directory = design.empty_directories.iter().find(names);
    if design.missing_files.iter().any(is_real) {
        return None;
    }
    let directory = directory?;
    error
        .to_lowercase()
        .contains("no such file")
        .then_some(directory)
}

/// Why a connection on this route may work only for a server.
fn difference(design: &Design, route: Route) -> Option<&str> {
    let found = design
        .isolation
        .iter()
        .find(|it| it.0 == Route::Any || it.0 == route);
    found.map(|it| it.1.as_str())
}

/// Judges a connection that the trial cannot make. Returns `None` if a server may lack it too.
pub(crate) fn of_connection(
    what: &str,
    route: Route,
    server: Witness,
    design: &Design,
) -> Option<Outcome> {
    let why = match (server, difference(design, route)) {
        (Witness::Lacks, _) | (Witness::Unknown, None) => return None,
        (_, Some(why)) => why,
        (Witness::Has, None) => {
            "a running server can, so also allow pods with the label baoctl.openbao.org/trial"
        }
        (Witness::NotAsked, None) => {
            "the seal's settings are unchanged, so either the service is down or only the servers \
             may reach it"
        }
    };
    Some(Outcome::NotRun(
        format!("its pod cannot reach {what}; {why}").into(),
    ))
}

/// What the leader's test of the seal shows about the trial's credentials. The leader can hold
/// credentials that no new pod gets, so its success counts only if a mesh identifies the servers.
pub(crate) fn credentials(leader: Witness, design: &Design) -> Witness {
    match leader {
        Witness::Has if difference(design, Route::Any).is_none() => Witness::Unknown,
        other => other,
    }
}

/// Judges a failure of the server's process, or returns `None` if that needs a control.
pub(crate) fn of_server(symptom: &Symptom, server: Witness, design: &Design) -> Option<Outcome> {
    let error = symptom.evidence.join(" ");
    if let Some(directory) = missing_directory(&error, design) {
        return Some(Outcome::NotRun(
            format!(
                "the server needs a file in {directory}, which only a real server's pod has \
                 ({error})"
            )
            .into(),
        ));
    }
    match lack::of(symptom) {
        // The last stage depends only on the cluster's data.
        _ if symptom.stage == Stage::Load
            || error.to_lowercase().contains("decrypt")
            || server == Witness::Lacks =>
        {
            Some(Outcome::Failed(symptom.clone()))
        }
        Some(Lack::Connection { route, .. }) => {
            of_connection(&format!("a service ({error})"), route, server, design)
        }
        _ => None,
    }
}

/// Whether two failures have the same cause. Times, ports and the wording of two versions can differ.
pub(crate) fn is_same(trial: &Symptom, control: &Symptom, kind: Control) -> bool {
    let text = |it: &Symptom| {
        format!("{} {}", it.what, it.evidence.join(" ")).replace(char::is_numeric, "")
    };
    match (lack::of(trial), kind) {
        // A mistake in the new configuration fails such a control too.
        (
            None
            | Some(
                Lack::SealAccess
                | Lack::Connection {
                    route: Route::Any, ..
                },
            ),
            Control::SameConfig,
        ) => false,
        (None, _) => text(trial) == text(control),
        (lack, _) => lack == lack::of(control),
    }
}

/// Judges a failure that the running image and configuration have too.
pub(crate) fn judge_shared_failure(
    mut symptom: Symptom,
    server: Witness,
    design: &Design,
    assignment: &Assignment,
) -> Outcome {
    const SHARED: &str = "with the running image and configuration too";
    let error = symptom.evidence.join(" ");
    if let Some(name) = design.omitted_supplier.as_ref()
        && error.contains("signed by unknown authority")
    {
        return Outcome::NotRun(
            format!(
                "it lacks container {name}, which can supply a CA, and fails {SHARED} ({error})"
            )
            .into(),
        );
    }
    // Such a trial asks whether any server can restart, which a spare one does not change.
    let tries_restart = matches!(assignment.reason, Reason::Requested | Reason::UnwatchedSeal)
        && design.unchanged.image
        && design.changes.is_empty();
    // If the seal rejects the credentials, every restarted server fails, so a spare one does not
    // excuse the failure.
    let is_rejected =
        lack::of(&symptom) == Some(Lack::SealAccess) && difference(design, Route::Any).is_none();
    if assignment.has_spare && !tries_restart && !is_rejected || server == Witness::Has {
        return Outcome::NotRun(
            format!(
                "it fails {SHARED}, so the change is not the cause ({})",
                symptom.evidence.join(" ")
            )
            .into(),
        );
    }
    symptom.what = format!("{} ({SHARED}, so any restart may fail)", symptom.what);
    Outcome::Failed(symptom)
}

/// Describes a server that has neither failed nor made progress for `waited`.
pub(crate) fn of_silence(
    stage: Stage,
    waited: Duration,
    is_connected: bool,
    has_external_seal: bool,
) -> Result<Symptom, Outcome> {
    let seconds = waited.as_secs();
    let evidence = if is_connected {
        "it has a connection to another host, which does not respond"
    } else if has_external_seal {
        SILENT
    } else {
        return Err(Outcome::NotRun(Cause::NoAnswer.because(format!(
            "the server made no progress for {seconds} s, and logged no error"
        ))));
    };
    Ok(Symptom {
        stage,
        what: format!("it made no progress for {seconds} s"),
        is_about_seal: false,
        evidence: vec![evidence.to_owned()],
    })
}

fn failed(what: impl Into<String>, evidence: String) -> Outcome {
    Outcome::Failed(Symptom {
        stage: Stage::Pod,
        what: what.into(),
        is_about_seal: false,
        evidence: vec![evidence],
    })
}

/// Judges a pod with a container that has not started. Returns `None` while it may still start.
/// `failing` is how long the pod has shown a failure, and `waited` how long it has existed.
pub(crate) fn of_pod(
    pod: &Pod,
    design: &Design,
    failing: Duration,
    waited: Duration,
) -> Option<Outcome> {
    if let Some((name, code)) = failed_init_container(pod) {
        let what = format!("init container {name} exits with code {code}");
        let is_incomplete = design
            .incomplete_init_containers
            .iter()
            .any(|it| it == name);
        let route = if design.is_fenced {
            Route::Network
        } else {
            Route::Any
        };
        let excuse = is_incomplete
            .then_some("the pod has no claims or sidecars")
            .or_else(|| difference(design, route));
        return Some(match excuse {
            Some(why) => Outcome::NotRun(format!("{what}, possibly because {why}").into()),
            None => Outcome::Failed(Symptom {
                stage: Stage::Pod,
                what,
                is_about_seal: false,
                evidence: Vec::new(),
            }),
        });
    }
    let other = pod_failure::to_blame(pod);
    let state = other.map_or(&pod.container, |it| &it.state);
    let message = match (state, &pod.unschedulable, pod_failure::from_events(pod)) {
        (ContainerState::Terminated { exit_code, reason }, ..) => {
            let reason = reason.as_deref().unwrap_or("Error");
            let why = format!("its container ended with code {exit_code} ({reason})");
            return Some(match reason {
                "OOMKilled" => failed(OUT_OF_MEMORY, why),
                "StartError" | "ContainerCannotRun" if design.uses_shell => {
                    failed("its container cannot start", why)
                }
                _ => Outcome::NotRun(why.into()),
            });
        }
        (_, Some(why), _) => why.clone(),
        (
            ContainerState::Waiting {
                reason,
                message: Some(message),
            },
            ..,
        ) => {
            format!("{reason}: {message}")
        }
        (.., Some((_, warning))) => warning.to_string(),
        _ => "it is still being created".to_owned(),
    };
    let not_started = |cause: Cause| {
        Outcome::NotRun(cause.because(format!("its pod does not start ({message})")))
    };
    let Some(class) = pod_failure::class(pod).filter(|_| failing >= RETRIED) else {
        return (waited >= POD_START).then(|| not_started(Cause::NoAnswer));
    };
    let has_new_image = other.map_or(!design.unchanged.image, |it| {
        (design.changes.iter())
            .any(|change| matches!(&change.aspect, Aspect::Container(name, _) if *name == it.name))
    });
    let what = match class {
        // An image that cannot be pulled may be cached on the server's node.
        Class::Image if has_new_image || pod.node == design.node => match other {
            Some(it) => format!("the image of container {} cannot be pulled", it.name),
            None => "its image cannot be pulled".to_owned(),
        },
        Class::Config => match other {
            Some(it) => format!("container {} cannot be created", it.name),
            None => "its container cannot be created".to_owned(),
        },
        Class::Volume if message.contains("not found") || message.contains("non-existent") => {
            "a Secret or ConfigMap that it mounts is missing".to_owned()
        }
        Class::Unschedulable
            if design.alters(&Aspect::Placement) && !is_only_occupied(&message) =>
        {
            "no node matches its pod".to_owned()
        }
        _ => return Some(not_started(Cause::Failed)),
    };
    Some(failed(what, message))
}

pub(crate) fn failed_init_container(pod: &Pod) -> Option<(&str, i32)> {
    pod.other_containers.iter().find_map(|it| match it.state {
        ContainerState::Terminated { exit_code, .. } => Some((it.name.as_str(), exit_code)),
        _ => None,
    })
}
