//! Caches the parsed form of each StatefulSet. Most observations get unchanged objects from the
//! watch caches, so there is no need to parse them again.

use std::{cell::RefCell, rc::Rc};

use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Pod};

use super::statefulsets;
use crate::{model::kubernetes::workload::Workload, ports::PortError};

/// One entry for each StatefulSet of a cluster.
#[derive(Default)]
pub(crate) struct WorkloadCache(RefCell<Vec<Entry>>);

/// A parsed StatefulSet and the objects that it was parsed from. Lookups compare the objects by
/// pointer. Holding them here prevents a new object from being allocated at the same address.
struct Entry {
    set: Rc<StatefulSet>,
    pods: Vec<Rc<Pod>>,
    workload: Workload,
}

impl WorkloadCache {
    /// Parses a StatefulSet and its pods, or returns the cached result. `pods` may include pods of
    /// other owners.
    pub(crate) fn of(
        &self,
        set: Rc<StatefulSet>,
        pods: Vec<Rc<Pod>>,
    ) -> Result<Workload, PortError> {
        let mut entries = self.0.borrow_mut();
        let same = entries.iter().find(|entry| {
            let known = entry.pods.iter().map(Rc::as_ptr);
            Rc::ptr_eq(&entry.set, &set) && known.eq(pods.iter().map(Rc::as_ptr))
        });
        if let Some(entry) = same {
            return Ok(entry.workload.clone());
        }
        let workload = statefulsets::parse(&set, pods.iter().map(|pod| &**pod))?;
        entries.retain(|entry| entry.workload.name != workload.name);
        entries.push(Entry {
            set,
            pods,
            workload: workload.clone(),
        });
        Ok(workload)
    }
}
