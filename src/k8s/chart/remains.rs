//! Finds the pods and claims of a chart cluster whose StatefulSet was deleted.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::{Api, Client, ResourceExt, api::ListParams};

use crate::{
    k8s::{client::errors::clean, names::CONTAINER},
    model::{chart::CHART_LABEL, image::tag},
};

/// The chart gives these labels to its servers, and a StatefulSet copies them to its claims.
const SERVERS: &str = "component=server,app.kubernetes.io/name=openbao";
const RELEASE: &str = "app.kubernetes.io/instance";

/// What is left of one StatefulSet.
#[derive(Debug, Default)]
pub(crate) struct Remains {
    pub(crate) pods: Vec<String>,
    pub(crate) claims: Vec<String>,
    /// The volumes whose claims disappear when their pods stop.
    pub(crate) endangered: Vec<String>,
    /// The image tags of the pods' servers.
    pub(crate) tags: BTreeSet<String>,
    pub(crate) release: Option<String>,
    /// The value of [`CHART_LABEL`], which only the pods have.
    pub(crate) chart: Option<String>,
}

/// Returns the remains in a namespace, by the name of their StatefulSet. The caller must know that
/// this StatefulSet does not exist. An object that may not be listed is omitted.
pub(crate) async fn find(client: &Client, namespace: &str) -> BTreeMap<String, Remains> {
    let params = ListParams::default().labels(SERVERS);
    let pods = Api::<Pod>::namespaced(client.clone(), namespace);
    let claims = Api::<PersistentVolumeClaim>::namespaced(client.clone(), namespace);
    let (pods, claims) = futures::join!(pods.list(&params), claims.list(&params));
    let mut found = BTreeMap::<String, Remains>::new();
    let set_of = |pod: &str| Some(clean(pod.rsplit_once('-')?.0));
    for claim in claims.into_iter().flatten() {
        let name = claim.name_any();
        // The name is TEMPLATE-POD, and the chart's templates are `data` and `audit`.
        if let Some(set) = name.split_once('-').and_then(|(_, pod)| set_of(pod)) {
            let remains = found.entry(set).or_default();
            remains.claims.push(clean(&name));
            let spec = claim
                .metadata
                .deletion_timestamp
                .as_ref()
                .and(claim.spec.as_ref());
            remains
                .endangered
                .extend(spec.and_then(|it| it.volume_name.as_deref()).map(clean));
            remains.release = claim.labels().get(RELEASE).map(|it| clean(it));
        }
    }
    for pod in pods.into_iter().flatten() {
        if let Some(set) = set_of(&pod.name_any()) {
            let remains = found.entry(set).or_default();
            let label = |key| pod.labels().get(key).map(|it| clean(it));
            remains.pods.push(clean(&pod.name_any()));
            let mut containers = pod.spec.iter().flat_map(|it| &it.containers);
            let image = containers
                .find(|it| it.name == CONTAINER)
                .and_then(|it| it.image.as_deref());
            remains.tags.extend(image.and_then(tag).map(clean));
            (remains.release, remains.chart) = (label(RELEASE), label(CHART_LABEL));
        }
    }
    found
}
