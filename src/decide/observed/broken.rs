//! Tracks how long each pod has been failing in the same way.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    decide::facts::pod_failure::{self, Class},
    model::kubernetes::workload::Pod,
};

/// For each failing pod, by UID: the failure class and when that failure began.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Broken(BTreeMap<String, (Class, Duration)>);

impl Broken {
    /// Updates the failures from an observation of all pods. A crash-looping pod runs between its
    /// exits, so a failure lasts until the pod is Ready or fails in another way.
    pub fn observe<'a>(&mut self, pods: impl Iterator<Item = &'a Pod>, now: Duration) {
        let mut before = std::mem::take(&mut self.0);
        for pod in pods.filter(|pod| !pod.ready && !pod.terminating) {
            let known = before.remove(&pod.pod.uid);
            let present = match (known, pod_failure::class(pod)) {
                (Some((class, since)), Some(seen)) if class == seen => Some((class, since)),
                (_, Some(seen)) => Some((seen, now)),
                (known, None) => known,
            };
            self.0
                .extend(present.map(|present| (pod.pod.uid.clone(), present)));
        }
    }

    /// When the pod's current failure began, or `None` if it is not failing now.
    #[must_use]
    pub fn since(&self, pod: &Pod) -> Option<Duration> {
        let (class, since) = self.0.get(&pod.pod.uid)?;
        (pod_failure::class(pod) == Some(*class)).then_some(*since)
    }
}
