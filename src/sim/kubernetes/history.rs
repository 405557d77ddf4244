//! The log of all changes, and the watches that read it.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use hyper::body::Bytes;
use serde_json::json;

use super::{
    kind::Kind,
    object::{Key, Object},
    selector::Filter,
    status_body::Refusal,
};
use crate::sim::sim_time::SimTime;

/// How often an idle watch receives a bookmark with the current revision.
const BOOKMARK_EVERY: Duration = Duration::from_secs(60);

/// The creation, update or deletion of one object.
#[derive(Debug)]
pub(super) struct Change {
    pub(super) key: Key,
    pub(super) before: Option<Arc<Object>>,
    /// The object's new state. For a deletion, its last state with the revision of the deletion.
    pub(super) after: Arc<Object>,
    pub(super) deleted: bool,
}

/// The changes since the last compaction.
#[derive(Debug, Default)]
pub(super) struct History {
    log: VecDeque<Change>,
    /// How many changes compaction has dropped.
    dropped: u64,
    /// The highest revision that was compacted.
    compacted: u64,
}

impl History {
    pub(super) fn push(&mut self, change: Change) {
        self.log.push_back(change);
    }

    fn end(&self) -> u64 {
        self.dropped + self.log.len() as u64
    }

    /// Drops every recorded change, like an etcd compaction.
    pub(super) fn compact(&mut self, revision: u64) {
        self.dropped += self.log.len() as u64;
        self.log.clear();
        self.compacted = revision;
    }
}

/// An open watch. The caller polls [`super::Kubernetes::watch_events`] for new events, and closes
/// the watch at [`Watching::ends`].
#[derive(Debug)]
pub struct Watching {
    pub(super) kind: Kind,
    pub(super) namespace: String,
    pub(super) filter: Filter,
    /// The initial events, which are sent before any change.
    pub(super) first: Vec<Bytes>,
    pub(super) bookmarks: bool,
    pub(super) ends: Option<SimTime>,
    next: u64,
    gone: Option<Bytes>,
    bookmark_at: SimTime,
}

impl Watching {
    /// Starts a watch after revision `since`, or at the current revision if `since` is 0.
    pub(super) fn new(
        history: &History,
        kind: Kind,
        namespace: String,
        filter: Filter,
        since: u64,
        now: SimTime,
    ) -> Self {
        let known = since == 0 || since >= history.compacted;
        // The log is sorted by revision, so a binary search finds the first later change.
        let later = history
            .log
            .partition_point(|change| since == 0 || change.after.revision <= since);
        Self {
            kind,
            namespace,
            filter,
            first: Vec::new(),
            bookmarks: false,
            ends: None,
            next: history.dropped + later as u64,
            gone: (!known).then(|| expired(since, history.compacted)),
            bookmark_at: now + BOOKMARK_EVERY,
        }
    }

    /// When the API server closes the watch (`timeoutSeconds`).
    #[must_use]
    pub fn ends(&self) -> Option<SimTime> {
        self.ends
    }

    /// Returns the events since the last call, or a 410 Gone event if they were compacted.
    pub(super) fn read(
        &mut self,
        history: &History,
        revision: u64,
        now: SimTime,
    ) -> Result<Vec<Bytes>, Bytes> {
        if let Some(gone) = &self.gone {
            return Err(gone.clone());
        }
        let mut lines = std::mem::take(&mut self.first);
        if self.next < history.dropped {
            let gone = expired(self.next, history.compacted);
            self.gone = Some(gone.clone());
            return Err(gone);
        }
        if self.next < history.end() {
            let from = usize::try_from(self.next - history.dropped).unwrap_or(usize::MAX);
            lines.extend(history.log.range(from..).filter_map(|c| self.line(c)));
            self.next = history.end();
        }
        if self.bookmarks && now >= self.bookmark_at {
            self.bookmark_at = now + BOOKMARK_EVERY;
            lines.push(bookmark(self.kind, revision, false));
        }
        Ok(lines)
    }

    /// The watch event for a change, if any. An object that stops matching the selector is reported
    /// as deleted.
    fn line(&self, change: &Change) -> Option<Bytes> {
        let key = &change.key;
        if key.kind != self.kind || !(self.namespace.is_empty() || self.namespace == key.namespace)
        {
            return None;
        }
        let now = !change.deleted && self.filter.matches(&change.after);
        let before = change
            .before
            .as_ref()
            .is_some_and(|before| self.filter.matches(before));
        match (before, now) {
            (false, false) => None,
            (false, true) => Some(line("ADDED", &change.after)),
            (true, true) => Some(line("MODIFIED", &change.after)),
            (true, false) => Some(line("DELETED", &change.after)),
        }
    }
}

/// Serializes a watch event as one line of JSON.
pub(super) fn line(what: &str, object: &Object) -> Bytes {
    let bytes = object.bytes();
    let mut line = Vec::with_capacity(bytes.len() + 40);
    line.extend_from_slice(b"{\"type\":\"");
    line.extend_from_slice(what.as_bytes());
    line.extend_from_slice(b"\",\"object\":");
    line.extend_from_slice(bytes);
    line.extend_from_slice(b"}\n");
    line.into()
}

/// Serializes a bookmark event. `initial` marks it as the end of the initial events.
pub(super) fn bookmark(kind: Kind, revision: u64, initial: bool) -> Bytes {
    let mut metadata = json!({ "resourceVersion": revision.to_string() });
    if initial {
        metadata["annotations"] = json!({ "k8s.io/initial-events-end": "true" });
    }
    let object = json!({
        "apiVersion": kind.api_version(), "kind": kind.name(), "metadata": metadata,
    });
    format!("{}\n", json!({ "type": "BOOKMARK", "object": object })).into()
}

fn expired(since: u64, compacted: u64) -> Bytes {
    let body = Refusal::expired(since, compacted).body();
    format!("{}\n", json!({ "type": "ERROR", "object": body })).into()
}
