//! Reads the endpoints of a Service from its EndpointSlices.

use std::{collections::BTreeMap, rc::Rc};

use k8s_openapi::api::discovery::v1::{Endpoint as Stored, EndpointSlice};

use crate::{
    k8s::client::fields::LONGEST,
    model::{
        blue_green::public_service::Endpoint,
        names::{PodName, PodRef},
        text::sanitize::sanitized,
    },
};

/// Returns one endpoint per pod. A dual-stack pod appears in two slices, and is ready only if it is
/// ready in both.
pub(crate) fn endpoints(slices: &[Rc<EndpointSlice>]) -> Vec<Endpoint> {
    let mut found = BTreeMap::new();
    for stored in slices
        .iter()
        .flat_map(|slice| slice.endpoints.iter().flatten())
    {
        *found.entry(pod(stored)).or_insert(true) &= is_ready(stored);
    }
    let found = found.into_iter();
    found.map(|(pod, ready)| Endpoint { pod, ready }).collect()
}

/// The pod behind an endpoint. An endpoint without a pod gets its address as the name.
fn pod(endpoint: &Stored) -> PodRef {
    let target = endpoint.target_ref.as_ref();
    let target = target.filter(|target| target.kind.as_deref() == Some("Pod"));
    let name = target.and_then(|target| target.name.as_ref());
    let text = |text: Option<&String>| sanitized(text.map_or("", String::as_str), LONGEST);
    PodRef {
        name: PodName(text(name.or_else(|| endpoint.addresses.first()))),
        uid: text(target.and_then(|target| target.uid.as_ref())),
    }
}

/// An unknown state counts as ready, as `EndpointConditions` specifies.
fn is_ready(endpoint: &Stored) -> bool {
    let conditions = endpoint.conditions.as_ref();
    conditions.and_then(|conditions| conditions.ready) != Some(false)
}
