//! Separates the failures that a real server would share from those of the trial's own pod.
//!
//! A failure counts against the change, unless a known difference between the two pods explains it.

use std::time::Duration;

use crate::{
    decide::facts::{
        pod_failure::{self, Class},
        server_log,
    },
    model::{
        trial::{Design, LeaderSeal, Outcome, Route, Stage, Symptom},
        workload::{ContainerState, Pod},
    },
};

/// Long enough for the kubelet to pull or mount a second time.
const RETRIED: Duration = Duration::from_secs(15);
/// How long an image pull and the init containers may take.
const POD_START: Duration = Duration::from_secs(300);

/// What a server's error says about something outside its pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Outside {
    SealUnreachable,
    /// A registry, an audit sink or the source of the pod's cloud identity.
    OtherUnreachable,
}

fn outside(symptom: &Symptom) -> Option<Outside> {
    let text = symptom.evidence.join(" ");
    let says = |texts: &[&str]| texts.iter().any(|it| text.contains(it));
    // An HSM or its client is usually attached to the node or to a sidecar.
    let is_unreachable = says(&server_log::UNREACHABLE)
        || says(&[
            SILENT,
            "network is unreachable",
            "server misbehaving",
            "CKR_",
            "syslog delivery",
        ]);
    if says(&NO_IDENTITY) {
        Some(Outside::OtherUnreachable)
    } else if !is_unreachable {
        None
    } else if says(&["audit", "plugins"]) {
        Some(Outside::OtherUnreachable)
    } else {
        Some(Outside::SealUnreachable)
    }
}

/// The routes on which the connection in an error can have failed.
fn routes(error: &str) -> &'static [Route] {
    let says = |texts: &[&str]| texts.iter().any(|it| error.contains(it));
    if says(&NO_IDENTITY) {
        &[Route::Local, Route::Network]
    } else if says(&["no such host"]) {
        &[]
    } else if says(&[
        "127.0.0.1",
        "[::1]",
        "localhost",
        "dial unix",
        "CKR_",
        "syslog delivery",
    ]) {
        &[Route::Local]
    } else {
        &[Route::Network]
    }
}

const NO_IDENTITY: [&str; 3] = [
    "NoCredentialProviders",
    "find default credentials",
    "DefaultAzureCredential",
];
const SILENT: &str = "no connection to the seal's service was established";

/// Whether the verdict depends on the leader's own access to the seal's service.
pub(crate) fn needs_leader(symptom: &Symptom, design: &Design) -> bool {
    design.unchanged.seal && outside(symptom) == Some(Outside::SealUnreachable)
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
    let directory = directory.filter(|_| !design.missing_files.iter().any(is_real))?;
    error
        .to_lowercase()
        .contains("no such file")
        .then_some(directory)
}

/// Judges a failure of the server's process.
pub(crate) fn of_server(symptom: Symptom, design: &Design, leader: LeaderSeal) -> Outcome {
    let error = symptom.evidence.join(" ");
    if let Some(directory) = missing_directory(&error, design) {
        return Outcome::NotRun(format!(
            "the server needs a file in {directory}, which only a real server's pod has ({error})"
        ));
    }
    let difference = match (outside(&symptom), leader) {
        (None, _) | (Some(Outside::SealUnreachable), LeaderSeal::Fails) => None,
        (Some(Outside::SealUnreachable), LeaderSeal::Works) => {
            Some("the leader reaches it with the same settings")
        }
        (Some(Outside::SealUnreachable), LeaderSeal::NotAsked) => Some(
            "the seal's settings are unchanged, so either the service is down or only the servers \
             may reach it",
        ),
        (Some(_), _) => {
            let explains =
                |it: &&(Route, String)| it.0 == Route::Any || routes(&error).contains(&it.0);
            design
                .isolation
                .iter()
                .find(explains)
                .map(|it| it.1.as_str())
        }
    };
    match difference {
        Some(why) => Outcome::NotRun(format!(
            "its pod cannot reach a service, but {why} ({error})"
        )),
        None => Outcome::Failed(symptom),
    }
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
        return Err(Outcome::NotRun(format!(
            "the server made no progress for {seconds} s, and logged no error"
        )));
    };
    Ok(Symptom {
        stage,
        what: format!("it made no progress for {seconds} s"),
        evidence: vec![evidence.to_owned()],
    })
}

fn failed(what: impl Into<String>, evidence: String) -> Outcome {
    Outcome::Failed(Symptom {
        stage: Stage::Pod,
        what: what.into(),
        evidence: vec![evidence],
    })
}

/// Judges the API server's refusal to create the pod. The pod has the template's account, classes
/// and security settings, so a refusal that names one of those also applies to a server's pod.
pub(crate) fn of_refusal(text: String, design: &Design) -> Outcome {
    let lacks_object = text.contains("error looking up service account")
        || text.contains("no PriorityClass with name")
        || text.contains("RuntimeClass") && text.contains("not found");
    if lacks_object && !design.is_proposal || text.contains("violates PodSecurity") {
        failed("Kubernetes refuses its pod", text)
    } else {
        Outcome::NotRun(format!("its pod cannot be created ({text})"))
    }
}

/// Judges a pod whose server container is not running. Returns `None` while it may still start.
/// `failing` is how long the pod has shown a failure, and `waited` how long it has existed.
pub(crate) fn of_pod(
    pod: &Pod,
    design: &Design,
    failing: Duration,
    waited: Duration,
) -> Option<Outcome> {
    let limit = |why: String| Some(Outcome::NotRun(why));
    if let Some((name, code)) = failed_init_container(pod) {
        return limit(format!(
            "init container {name} exits with code {code}, possibly because the pod has no claims \
             or sidecars"
        ));
    }
    let state = pod_failure::to_blame(pod).map_or(&pod.container, |it| &it.state);
    let message = match (state, &pod.unschedulable, pod_failure::from_events(pod)) {
        (ContainerState::Terminated { exit_code, reason }, ..) => {
            let reason = reason.as_deref().unwrap_or("Error");
            let why = format!("its container ended with code {exit_code} ({reason})");
            return Some(match reason {
                "OOMKilled" => failed("it exceeds its memory limit", why),
                "StartError" | "ContainerCannotRun" if design.uses_shell => {
                    failed("its container cannot start", why)
                }
                _ => Outcome::NotRun(why),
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
    let not_started = || limit(format!("its pod does not start ({message})"));
    let Some(class) = pod_failure::class(pod).filter(|_| failing >= RETRIED) else {
        return not_started().filter(|_| waited >= POD_START);
    };
    let what = match class {
        // An image that cannot be pulled may be cached on the server's node.
        Class::Image if !design.unchanged.image || pod.node == design.node => {
            "its image cannot be pulled"
        }
        Class::Config => "its container cannot be created",
        Class::Volume if message.contains("not found") || message.contains("non-existent") => {
            "a Secret or ConfigMap that it mounts is missing"
        }
        Class::Unschedulable if !design.unchanged.placement && !message.contains("Too many") => {
            "no node matches its pod"
        }
        _ => return not_started(),
    };
    Some(failed(what, message))
}

pub(crate) fn failed_init_container(pod: &Pod) -> Option<(&str, i32)> {
    pod.other_containers.iter().find_map(|it| match it.state {
        ContainerState::Terminated { exit_code, .. } => Some((it.name.as_str(), exit_code)),
        _ => None,
    })
}
