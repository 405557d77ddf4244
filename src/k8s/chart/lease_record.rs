//! The run record and the request for a pause where no resource could hold them: on the
//! lease `baoctl-<cluster>`, which is nobody's but baoctl's.

use std::{collections::BTreeMap, rc::Rc};

use k8s_openapi::{api::coordination::v1::Lease, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use kube::ResourceExt;
use serde_json::json;

use crate::{
    k8s::{adapter::Kube, client::wire, names::PAUSE_REQUESTED, operator::cluster::pause_of},
    model::{pause::PauseRequest, record::RunRecord},
    ports::{Clock, Freshness, PortError, WriteMode},
};

/// The annotations of the lease.
pub(crate) type Notes = BTreeMap<String, String>;

impl<C: Clock + 'static> Kube<C> {
    /// What the lease carries. The copy is as old as the last renewal, for which a lease
    /// that somebody else has changed is read anew.
    pub(crate) async fn notes(&self, freshness: Freshness) -> Result<Rc<Notes>, PortError> {
        let seen = self.notes.borrow().clone();
        if let Some(notes) = seen.filter(|_| freshness == Freshness::Watched) {
            return Ok(notes);
        }
        let lease = self.stored_lease().await?;
        Ok(self.saw_notes(lease.as_ref()))
    }

    /// Remembers what a lease carries.
    pub(crate) fn saw_notes(&self, lease: Option<&Lease>) -> Rc<Notes> {
        let notes = lease.map(|lease| lease.annotations().clone());
        let notes = Rc::new(notes.unwrap_or_default());
        self.notes.replace(Some(Rc::clone(&notes)));
        notes
    }

    pub(crate) async fn stored_lease(&self) -> Result<Option<Lease>, PortError> {
        let (what, path) = (self.lease_what(), self.lease_path());
        wire::get(&self.own, &what, &path).await
    }

    /// Writes the record of a run that holds the lease.
    pub(crate) async fn note_run(
        &self,
        record: &RunRecord,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let holder = (mode == WriteMode::Real).then(|| record.holder());
        let change = |notes: &mut Notes| {
            self.store_record(notes, record);
            true
        };
        self.annotate(holder.as_deref(), change, mode).await
    }

    /// The same at its beginning, which answers this request for a pause, and no later one.
    pub(crate) async fn note_beginning(
        &self,
        record: &RunRecord,
        answered: Option<&PauseRequest>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let holder = (mode == WriteMode::Real).then(|| record.holder());
        let change = |notes: &mut Notes| {
            let is_answered = take_pause_request(notes, answered);
            if is_answered {
                self.store_record(notes, record);
            }
            is_answered
        };
        self.annotate(holder.as_deref(), change, mode).await
    }

    fn store_record(&self, notes: &mut Notes, record: &RunRecord) {
        let text = self.record_text(record, notes.get(RunRecord::ANNOTATION));
        notes.insert(RunRecord::ANNOTATION.to_owned(), text);
    }

    /// Changes what the lease carries, exactly as it was read a moment before: whoever
    /// writes it in between is not written over. With `holder`, only a lease of that run's.
    /// `change` says whether what was decided on still stands there; if not, it has changed
    /// nothing, and nothing is written.
    pub(crate) async fn annotate(
        &self,
        holder: Option<&str>,
        change: impl FnOnce(&mut Notes) -> bool,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let what = self.lease_what();
        let stored = self.stored_lease().await?;
        let held_by = |lease: &Lease| lease.spec.as_ref()?.holder_identity.clone();
        if let Some(run) = holder {
            let held = stored.as_ref().and_then(held_by);
            // The last part is the process's own.
            let held = held.as_deref().and_then(|held| held.rsplit_once('/'));
            if held.is_none_or(|(held, _)| held != run) {
                return Err(PortError::Conflict { what });
            }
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
        if !change(lease.metadata.annotations.get_or_insert_default()) {
            self.saw_notes(Some(&lease));
            return Err(PortError::Conflict { what });
        }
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

/// Takes this request for a pause out of the notes. False where another one stands there.
pub(crate) fn take_pause_request(notes: &mut Notes, request: Option<&PauseRequest>) -> bool {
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
    fn only_the_request_that_was_seen_is_taken_away() {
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
