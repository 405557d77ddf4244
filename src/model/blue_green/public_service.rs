//! A Service with which the operator publishes one revision, to clients or to an ACME server, and
//! the pods that it routes to.

use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::revision::Revision,
    kubernetes::workload::Pod,
    names::{PodRef, ResourceVersion},
};

/// A Service of the operator, with its endpoints.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PublicService {
    /// The Service's name.
    pub name: String,
    /// The resourceVersion that was read.
    pub resource_version: ResourceVersion,
    /// The revision in its selector; `None` when it selects every pod of the
    /// cluster.
    pub revision: Option<Revision>,
    /// Whether the annotation `openbao.org/maintenance` is `"true"`. `--maintenance-override` needs
    /// it to pass the operator's admission policy.
    pub maintenance: bool,
    /// The pods in its EndpointSlices, without duplicates. They lag behind a selector change by
    /// 0.35-0.5 s (`docs/facts/kubernetes.md` K26).
    pub endpoints: Vec<Endpoint>,
}

/// A pod behind the Service.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Endpoint {
    /// The pod.
    pub pod: PodRef,
    /// Whether the pod receives traffic.
    pub ready: bool,
}

impl PublicService {
    /// Returns true if each of these pods is a ready endpoint, and the Service has no other
    /// endpoint. Returns false for an empty list.
    #[must_use]
    pub fn leads_exactly_to(&self, pods: &[Pod]) -> bool {
        let known = |pod: &PodRef| pods.iter().any(|known| known.pod == *pod);
        self.leads_to_all(pods) && self.endpoints.iter().all(|endpoint| known(&endpoint.pod))
    }

    fn leads_to_all(&self, pods: &[Pod]) -> bool {
        let mut pods = pods.iter();
        !self.endpoints.is_empty()
            && pods.all(|pod| {
                let mut endpoints = self.endpoints.iter();
                endpoints.any(|endpoint| endpoint.ready && endpoint.pod == pod.pod)
            })
    }
}
