//! Why a pod does not come up: its warning events and the last lines of its
//! container.

use k8s_openapi::api::core::v1::{Event, Pod};
use kube::api::{Api, ListParams, LogParams};

use crate::{
    k8s::{
        adapter::Kube,
        client::errors::{capped, one_line},
        names::CONTAINER,
    },
    model::{
        other_container::OtherContainer,
        redact::{redacted, without_audit_entries},
        sanitize::without_escapes,
        warning::Warning,
        workload,
    },
    ports::{Clock, PodEvidence},
};

/// Lines of log of each run of the container.
const LINES: i64 = 40;
/// Bytes of log asked for: a container may write without line ends.
const BYTES: i64 = 16 * 1024;
/// How the answer begins where the container's log was removed with it.
const NO_LOG: &str = "unable to retrieve container logs";
/// Longest line shown.
const WIDTH: usize = 300;
/// Lines of log that are searched, and bytes: some hours of a server that has
/// something to say.
const SEARCHED: (i64, i64) = (10_000, 4 << 20);
/// Longest line found by searching: one that lists the members of a large cluster.
const FOUND_WIDTH: usize = 4096;
/// Most events shown.
const EVENTS: usize = 8;

impl<C: Clock + 'static> Kube<C> {
    /// Whatever can be learned; nothing of it is worth an error.
    pub(crate) async fn gather_evidence(
        &self,
        pod: &workload::Pod,
        container: Option<&OtherContainer>,
    ) -> PodEvidence {
        let mut log = Vec::new();
        let name = pod.pod.name.as_str();
        // A panic is followed by hundreds of lines, so the server's log is read in full.
        let (container, restarts, size) = match container {
            None => (CONTAINER, pod.restarts, SEARCHED),
            Some(other) => (other.name.as_str(), other.restarts, (LINES, BYTES)),
        };
        if restarts > 0 {
            let lines = self.lines(name, container, true, size).await;
            log.extend(lines.into_iter().map(|line| format!("previous: {line}")));
        }
        log.extend(self.lines(name, container, false, size).await);
        PodEvidence {
            events: self.warnings_about(&pod.pod.uid).await,
            log,
        }
    }

    /// The warnings about an object, newest first.
    pub(crate) async fn warnings_about(&self, uid: &str) -> Vec<Warning> {
        // By UID: events of an earlier incarnation tell of an earlier trouble.
        let params =
            ListParams::default().fields(&format!("involvedObject.uid={uid},type=Warning"));
        let Ok(list) = self.api::<Event>().list(&params).await else {
            return Vec::new();
        };
        let mut events = list.items;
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

    /// The lines of OpenBao's log, as far back as is searched, that contain a text.
    pub(crate) async fn find_in_log(&self, pod: &workload::Pod, text: &str) -> Vec<String> {
        let log = self.read_log(pod.pod.name.as_str(), CONTAINER, false, SEARCHED);
        let found = log.await;
        let lines = found.lines().filter(|line| line.contains(text));
        lines.map(|line| capped(line, FOUND_WIDTH)).collect()
    }

    /// The last lines of a container.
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
        let log = without_audit_entries(&without_escapes(&log.await));
        // A private key spans several lines.
        let log = redacted(&log);
        let lines = log.lines().map(|line| one_line(line, WIDTH));
        // What the kubelet says in place of a log that is gone.
        lines
            .filter(|line| !line.is_empty() && !line.starts_with(NO_LOG))
            .collect()
    }

    /// The end of a container's log; empty where it cannot be read.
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

/// The end of a container's log, limited in lines and bytes.
///
/// The kubelet applies the byte limit from the oldest line, which cuts off the newest. In that
/// case, this requests fewer lines until the last line fits.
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
        // Those that come may be longer than those that fitted.
        lines = (fitted.min(lines) * 3 / 4).max(1);
    }
}

/// When an event was last seen, by whichever of its times is filled in.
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
