//! Stores the run record and the pause request in annotations of the Lease `baoctl-<cluster>`.

use std::{collections::BTreeMap, rc::Rc};

use k8s_openapi::{api::coordination::v1::Lease, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use kube::ResourceExt;
use serde_json::json;

use crate::{
    k8s::{
        adapter::Kube,
        client::wire,
        names::PAUSE_REQUESTED,
        operator::cluster::pause_of,
        run_record::{RunWrite, pause_text, to_text},
    },
    model::{
        cluster::Cluster,
        kubernetes::chart_hold::ChartHold,
        run::{pause::PauseRequest, record::RunRecord},
    },
    ports::{Clock, Freshness, PortError, WriteMode},
};

/// The annotations of the Lease.
pub(crate) type Notes = BTreeMap<String, String>;

impl<C: Clock + 'static> Kube<C> {
    /// Returns the annotations of the Lease. With `Freshness::Watched`, returns the copy from the
    /// last read or write of the Lease, if there is one. The Lease is not watched, but each renewal
    /// updates that copy.
    pub(crate) async fn notes(&self, freshness: Freshness) -> Result<Rc<Notes>, PortError> {
        let seen = self.notes.borrow().clone();
        if let Some(notes) = seen
            && freshness == Freshness::Watched
        {
            return Ok(notes);
        }
        let lease = self.stored_lease().await?;
        Ok(self.saw_notes(lease.as_ref()))
    }

    /// Caches the annotations of a Lease.
    pub(crate) fn saw_notes(&self, lease: Option<&Lease>) -> Rc<Notes> {
        let notes = lease.map(|lease| lease.annotations().clone());
        let notes = Rc::new(notes.unwrap_or_default());
        self.notes.replace(Some(Rc::clone(&notes)));
        notes
    }

    pub(crate) async fn stored_lease(&self) -> Result<Option<Lease>, PortError> {
        let what = self.lease_what();
        let path = self.lease_path();
        let lease = wire::get::<Lease>(&self.own, &what, &path).await?;
        let version = lease.as_ref().and_then(Lease::resource_version);
        let mut seen = self.lease_seen.borrow_mut();
        if version.as_ref() != seen.as_ref().map(|it| &it.0) {
            *seen = version.map(|it| (it, self.clock.monotonic()));
        }
        Ok(lease)
    }

    /// Reads the Lease, changes its annotations, and writes it back. A concurrent write causes a
    /// conflict and is not lost. A run may change its record only while it holds the Lease.
    pub(in crate::k8s) async fn write_to_lease(
        &self,
        cluster: &Cluster,
        write: RunWrite<'_>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let run = match write {
            RunWrite::Begin { record, .. } | RunWrite::Record(record) => {
                (mode == WriteMode::Real).then_some(record)
            }
            RunWrite::Remove { .. } => cluster.run.known().and_then(Option::as_ref),
            RunWrite::RequestPause(_) | RunWrite::ClearPause { .. } => None,
        };
        let what = self.lease_what();
        let stored = self.stored_lease().await?;
        let held_by = |lease: &Lease| lease.spec.as_ref()?.holder_identity.clone();
        if let Some(run) = run {
            let held = stored.as_ref().and_then(held_by);
            // Compare the holder identity without its last `/`-separated part, which identifies the
            // process rather than the run.
            let held = held.as_deref().and_then(|held| held.rsplit_once('/'));
            if held.is_none_or(|(held, _)| held != run.holder()) {
                return Err(PortError::Conflict { what });
            }
        }
        // A hold ends with the run, unless a user has paused the cluster meanwhile. It ends first, so
        // that `resume` still finds the run after a crash between the two writes.
        let is_paused = stored
            .as_ref()
            .is_some_and(|it| it.annotations().contains_key(PAUSE_REQUESTED));
        if matches!(write, RunWrite::Remove { .. })
            && !is_paused
            && self.chart_hold() != ChartHold::Unneeded
        {
            Box::pin(self.end_chart_hold(&cluster.resource_version, mode)).await?;
        }
        let is_new = stored.is_none();
        let mut lease = stored.unwrap_or_else(|| Lease {
            metadata: ObjectMeta {
                name: Some(self.lease_name()),
                namespace: Some(self.reference.namespace.clone()),
                labels: Some(BTreeMap::from([(
                    "app.kubernetes.io/managed-by".to_owned(),
                    "baoctl".to_owned(),
                )])),
                ..ObjectMeta::default()
            },
            spec: None,
        });
        let notes = lease.metadata.annotations.get_or_insert_default();
        let is_pause_unchanged = match write {
            RunWrite::Begin { answered, .. } => take_pause_request(notes, answered),
            RunWrite::ClearPause { .. } => {
                take_pause_request(notes, cluster.pause_requested.as_ref())
            }
            RunWrite::Record(_) | RunWrite::Remove { .. } | RunWrite::RequestPause(_) => true,
        };
        if !is_pause_unchanged {
            self.saw_notes(Some(&lease));
            return Err(PortError::Conflict { what });
        }
        match write {
            RunWrite::Begin { record, .. } | RunWrite::Record(record) => {
                let text = to_text(record, notes.get(RunRecord::ANNOTATION));
                notes.insert(RunRecord::ANNOTATION.to_owned(), text)
            }
            RunWrite::Remove { .. } => notes.remove(RunRecord::ANNOTATION),
            RunWrite::RequestPause(request) => {
                notes.insert(PAUSE_REQUESTED.to_owned(), pause_text(request)?)
            }
            RunWrite::ClearPause { .. } => None,
        };
        lease.metadata.managed_fields = None;
        let body = json!(lease);
        let stored: Lease = if is_new {
            wire::create(&self.own, &what, &self.leases_path(), &body, mode).await?
        } else {
            wire::replace(&self.own, &what, &self.lease_path(), &body, mode).await?
        };
        if mode == WriteMode::Real {
            self.saw_notes(Some(&stored));
        }
        Ok(())
    }
}

/// Removes this pause request from the annotations. Returns false if the stored request differs.
fn take_pause_request(notes: &mut Notes, request: Option<&PauseRequest>) -> bool {
    let stands = notes.get(PAUSE_REQUESTED).map(|text| pause_of(text));
    if stands.as_ref() != request {
        return false;
    }
    notes.remove(PAUSE_REQUESTED);
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_request_is_removed_only_if_it_matches_the_observed_one() {
        let request =
            |by: &str| pause_of(&format!(r#"{{"by":"{by}","at":"2026-12-01T10:00:00Z"}}"#));
        let text = json!(request("jane")).to_string();
        let mut notes = Notes::from([(PAUSE_REQUESTED.to_owned(), text)]);
        assert!(
            !take_pause_request(&mut notes, None),
            "it came after the look"
        );
        assert!(!take_pause_request(&mut notes, Some(&request("joe"))));
        assert_eq!(notes.len(), 1);
        assert!(take_pause_request(&mut notes, Some(&request("jane"))));
        assert!(notes.is_empty());
        assert!(take_pause_request(&mut notes, None));
    }
}
