//! Collects evidence of why a pod does not start: its warning events and the end of its container's
//! log.

use k8s_openapi::api::core::v1::{Event, Pod};
use kube::api::{Api, ListParams, LogParams};

use crate::{
    k8s::{
        adapter::Kube,
        client::errors::{capped, one_line},
        names::CONTAINER,
    },
    model::{
        kubernetes::{other_container::OtherContainer, warning::Warning, workload},
        run::notice::Notice,
        text::{
            redact::{redacted, without_audit_entries},
            sanitize::without_escapes,
        },
    },
    ports::{Clock, PodEvidence},
};

/// How many log lines to request from a container other than the OpenBao server's.
const LINES: i64 = 40;
/// How many bytes of log to request, because a container may write without line breaks.
const BYTES: i64 = 16 * 1024;
/// The start of the kubelet's response if the log was removed with its container.
const NO_LOG: &str = "unable to retrieve container logs";
/// The maximum length of a displayed line.
const WIDTH: usize = 300;
const ERROR_WIDTH: usize = 1200;
/// How many lines and bytes of the server's log to read. This covers several hours of a verbose
/// server.
const SEARCHED: (i64, i64) = (10_000, 4 << 20);
/// The maximum length of a matching line, enough for one that lists the members of a large cluster.
const FOUND_WIDTH: usize = 4096;
/// The maximum number of events shown.
const EVENTS: usize = 8;

impl<C: Clock + 'static> Kube<C> {
    /// Collects the pod's warning events and logs. Read errors are ignored.
    pub(crate) async fn gather_evidence(
        &self,
        pod: &workload::Pod,
        container: Option<&OtherContainer>,
    ) -> PodEvidence {
        let mut log = Vec::new();
        let name = pod.pod.name.as_str();
        // Read much more of the server's log than of another container's, because the server prints
        // hundreds of lines after a panic message.
        let (container, restarts, state, size) = match container {
            None => (CONTAINER, pod.restarts, &pod.container, SEARCHED),
            Some(other) => (
                other.name.as_str(),
                other.restarts,
                &other.state,
                (LINES, BYTES),
            ),
        };
        // The restart count is still 0 during the backoff after the first exit.
        let has_restarted = restarts > 0
            || matches!(state, workload::ContainerState::Waiting { reason, .. } if reason == "CrashLoopBackOff");
        if has_restarted {
            let lines = self.lines(name, container, true, size).await;
            log.extend(lines.into_iter().map(|line| format!("previous: {line}")));
        }
        log.extend(self.lines(name, container, false, size).await);
        let mut events = self.warnings_about(&pod.pod.uid).await;
        if has_restarted {
            events.splice(0..0, self.last_termination(name, container).await);
        }
        PodEvidence { events, log }
    }

    /// How a container last exited. A process that is killed, for example for its memory, logs nothing.
    async fn last_termination(&self, pod: &str, container: &str) -> Option<Warning> {
        let status = self.api::<Pod>().get(pod).await.ok()?.status?;
        let all = [status.container_statuses, status.init_container_statuses];
        let found = all
            .into_iter()
            .flatten()
            .flatten()
            .find(|it| it.name == container)?;
        let mut latest = [found.state, found.last_state].into_iter().flatten();
        let ended = latest.find_map(|it| it.terminated)?;
        let details = [ended.reason, ended.message].into_iter().flatten();
        let details = details.collect::<Vec<_>>().join(": ");
        let message = format!(
            "container {container} exited with code {} ({details})",
            ended.exit_code
        );
        Some(Warning {
            reason: "LastTermination".to_owned(),
            message: capped(&redacted(&message), WIDTH),
            last_seen: ended.finished_at.map(|it| it.0),
        })
    }

    /// The newest `EVENTS` warning events about an object, newest first. Empty if they cannot be
    /// read.
    pub(crate) async fn warnings_about(&self, uid: &str) -> Vec<Warning> {
        // Select by UID, because events of an earlier pod with the same name describe an earlier
        // problem.
        let params =
            ListParams::default().fields(&format!("involvedObject.uid={uid},type=Warning"));
        let Ok(list) = self.api::<Event>().list(&params).await else {
            return Vec::new();
        };
        let mut events = list.items;
        // baoctl's own Events are no evidence of a cause.
        events.retain(|it| it.reporting_component.as_deref() != Some(Notice::COMPONENT));
        events.sort_by_key(|event| std::cmp::Reverse(when(event)));
        events
            .iter()
            .take(EVENTS)
            .map(|event| Warning {
                reason: capped(event.reason.as_deref().unwrap_or("Unknown"), WIDTH),
                message: capped(event.message.as_deref().unwrap_or_default(), WIDTH),
                last_seen: when(event),
            })
            .collect()
    }

    /// Searches the end of the server's log, and returns the lines that contain `text`. `SEARCHED`
    /// limits how much of the log is read.
    pub(crate) async fn find_in_log(&self, pod: &workload::Pod, text: &str) -> Vec<String> {
        let log = self.read_log(pod.pod.name.as_str(), CONTAINER, false, SEARCHED);
        let found = log.await;
        let lines = found.lines().filter(|line| line.contains(text));
        lines.map(|line| capped(line, FOUND_WIDTH)).collect()
    }

    /// Returns the last lines of a container's log.
    pub(crate) async fn log(&self, pod: &str, container: &str, previous: bool) -> Vec<String> {
        self.lines(pod, container, previous, (LINES, BYTES)).await
    }

    async fn lines(
        &self,
        pod: &str,
        container: &str,
        previous: bool,
        size: (i64, i64),
    ) -> Vec<String> {
        let log = self.read_log(pod, container, previous, size);
        // Redact before splitting, because a private key spans several lines.
        let log = without_escapes(&redacted(&without_audit_entries(&log.await)));
        // An error names its cause at the end.
        let width = |line: &str| {
            if line.contains("error") || line.contains("Error") {
                ERROR_WIDTH
            } else {
                WIDTH
            }
        };
        let lines = log.lines().map(|line| one_line(line, width(line)));
        // Drop empty lines, and the message that the kubelet returns in place of a removed log.
        lines
            .filter(|line| !line.is_empty() && !line.starts_with(NO_LOG))
            .collect()
    }

    /// Returns the end of a container's log, or an empty string if it cannot be read.
    async fn read_log(
        &self,
        pod: &str,
        container: &str,
        previous: bool,
        size: (i64, i64),
    ) -> String {
        let log = log_tail(&self.api(), pod, container, previous, size).await;
        log.unwrap_or_default()
    }
}

/// Returns the end of a container's log, limited to `lines` lines and `bytes` bytes.
///
/// If the requested lines exceed the byte limit, the kubelet cuts off the newest ones. This
/// function then retries with fewer lines until the response includes the last line.
pub(crate) async fn log_tail(
    api: &Api<Pod>,
    pod: &str,
    container: &str,
    previous: bool,
    (mut lines, bytes): (i64, i64),
) -> Result<String, kube::Error> {
    loop {
        let params = LogParams {
            container: Some(container.to_owned()),
            limit_bytes: Some(bytes),
            previous,
            tail_lines: Some(lines),
            ..LogParams::default()
        };
        let log = api.logs(pod, &params).await?;
        let is_whole = i64::try_from(log.len()).is_ok_and(|length| length < bytes);
        if is_whole || lines == 1 {
            return Ok(log);
        }
        let fitted = i64::try_from(log.lines().count()).unwrap_or(lines);
        // Leave a margin, because the newer lines may be longer than those that fitted.
        lines = (fitted.min(lines) * 3 / 4).max(1);
    }
}

/// Returns when an event was last seen. Events have several optional timestamps, so this uses the
/// first one that is set.
fn when(event: &Event) -> Option<jiff::Timestamp> {
    let series = event
        .series
        .as_ref()
        .and_then(|series| series.last_observed_time.as_ref().map(|time| time.0));
    series
        .or_else(|| event.last_timestamp.as_ref().map(|time| time.0))
        .or_else(|| event.event_time.as_ref().map(|time| time.0))
        .or_else(|| {
            event
                .metadata
                .creation_timestamp
                .as_ref()
                .map(|time| time.0)
        })
}
