//! Recognizes a Helm chart cluster by its StatefulSet, and builds the model from it.

use std::rc::Rc;

use k8s_openapi::api::{apps::v1::StatefulSet, coordination::v1::Lease, core};
use kube::{Api, Client, ResourceExt, api::ListParams};

use super::run_store::Notes;
use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::port_error, fields::LONGEST},
        leases::lease_name,
        names::PAUSE_REQUESTED,
        operator::cluster::pause_of,
        run_record,
        workload::{
            pods::is_plain,
            statefulsets,
            statefulsets::{image, server},
        },
    },
    model::{
        chart::{Chart, TemplateOwner},
        cluster::{Cluster, ClusterSpec, Manager},
        fact::Fact,
        image::tag,
        kubernetes::{chart_hold::ChartHold, workload::Pod},
        names::{ClusterRef, Pool, ResourceVersion},
        run::record::RunRecord,
        text::sanitize::sanitized,
    },
    ports::{Clock, Freshness, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    /// The StatefulSet with the cluster's name, if the chart created it.
    pub(crate) async fn chart_set(
        &self,
        freshness: Freshness,
    ) -> Result<Option<(Rc<StatefulSet>, Chart)>, PortError> {
        let name = &self.reference.name;
        let set = self.statefulset(name, Pool::Voters, freshness).await?;
        Ok(set.and_then(|set| chart(&set).map(|chart| (set, chart))))
    }

    pub(crate) async fn chart_cluster(
        &self,
        set: Rc<StatefulSet>,
        chart: Chart,
        pods: Vec<Rc<core::v1::Pod>>,
        notes: &Notes,
    ) -> Result<Cluster, PortError> {
        let workload = self.workloads.of(Rc::clone(&set), pods.clone())?;
        let mut cluster = cluster_of(&set, chart, &self.reference, &workload.pods, notes)?;
        self.identify_chart(&cluster, &pods).await?;
        self.correct_scheme(&mut cluster);
        self.chart_hold.replace(super::hold::of(&set));
        Ok(cluster)
    }

    /// Updates the cluster's TLS settings from the listeners in the server configuration, if those
    /// are known. This replaces the earlier guess from the container's port names.
    pub(crate) fn correct_scheme(&self, cluster: &mut Cluster) {
        if let (Some(endpoints), Manager::Chart(chart)) =
            (self.endpoints.get(), &mut cluster.manager)
        {
            let is_plain = endpoints.next.is_plain;
            chart.mixed_tls = endpoints.running.values().any(|it| it.is_plain != is_plain);
            cluster.spec.plain_http = is_plain || chart.mixed_tls;
        }
    }
}

/// Builds the model of one cluster, for a listing of clusters. Skips reading the pods if the
/// StatefulSet's status is current and reports them all as updated. Always reads the Lease, because
/// a run or a repair can be unfinished while every pod is up to date.
pub(crate) async fn read_for_listing(
    client: &Client,
    set: &StatefulSet,
    chart: Chart,
    reference: &ClusterRef,
) -> Result<Cluster, PortError> {
    let is_current = set.status.as_ref().is_some_and(|status| {
        status.observed_generation == set.metadata.generation
            && status.updated_replicas.unwrap_or_default() >= status.replicas
    });
    let pods = if is_current {
        Vec::new()
    } else {
        let pods = Api::<core::v1::Pod>::namespaced(client.clone(), &reference.namespace);
        let pods = pods
            .list(&ListParams::default().labels(&chart.selector))
            .await;
        let pods = pods.map_err(|error| port_error("pods", error))?;
        statefulsets::parse(set, &pods.items)?.pods
    };
    let leases = Api::<Lease>::namespaced(client.clone(), &reference.namespace);
    let mut cluster = match leases.get_opt(&lease_name(&reference.name)).await {
        Ok(lease) => {
            let notes = lease
                .and_then(|it| it.metadata.annotations)
                .unwrap_or_default();
            cluster_of(set, chart, reference, &pods, &notes)?
        }
        Err(error) => Cluster {
            run: Fact::Unknown(port_error("the Lease", error).into()),
            ..cluster_of(set, chart, reference, &pods, &Notes::new())?
        },
    };
    if is_current {
        cluster.current_version = Some(cluster.spec.version.clone());
    }
    Ok(cluster)
}

/// Builds the cluster from a StatefulSet of the chart.
///
/// The desired version comes from the pod template. The running version comes from the pods,
/// because `OnDelete` does not replace them automatically. `notes` are the annotations of the
/// Lease.
fn cluster_of(
    set: &StatefulSet,
    chart: Chart,
    reference: &ClusterRef,
    pods: &[Pod],
    notes: &Notes,
) -> Result<Cluster, PortError> {
    let wanted = image(set);
    let version = |image: Option<&String>| image.and_then(|image| tag(image).map(str::to_owned));
    let old = pods.iter().find(|pod| pod.image != wanted);
    let running = old.or(pods.first()).and_then(|pod| pod.image.as_ref());
    let plain_template = server(set).is_some_and(is_plain);
    let mixed_tls = pods.iter().any(|pod| pod.plain_http != plain_template);

    let missing = |field| PortError::other(format!("statefulset {reference} has no {field}"));
    let known = |text: Option<String>, field| {
        text.map(|text| sanitized(&text, LONGEST))
            .ok_or_else(|| missing(field))
    };
    let replicas = set.spec.replicas.and_then(|it| it.try_into().ok());
    let record = notes.get(RunRecord::ANNOTATION);
    Ok(Cluster {
        reference: reference.clone(),
        uid: known(set.uid(), "uid")?,
        resource_version: ResourceVersion(known(set.resource_version(), "resourceVersion")?),
        generation: set.metadata.generation.unwrap_or_default(),

        created: set.creation_timestamp().map(|it| it.0),
        spec: ClusterSpec {
            version: version(wanted.as_ref()).unwrap_or_else(|| "unknown".to_owned()),
            image: wanted.clone(),
            replicas: replicas.unwrap_or(1),
            plain_http: plain_template || mixed_tls,
            read_replicas: 0,
        },
        current_version: version(running),
        run: record.map_or(Fact::Known(None), |text| run_record::parse(text)),
        pause_requested: notes.get(PAUSE_REQUESTED).map(|text| pause_of(text)),
        manager: Manager::Chart(Chart { mixed_tls, ..chart }),
    })
}

/// Returns the chart's details, or `None` if the StatefulSet does not look like the chart's: it
/// must select `component=server`, have an `openbao` container and have no owner
/// (`docs/facts/chart.md` H3).
pub(crate) fn chart(set: &StatefulSet) -> Option<Chart> {
    let spec = &set.spec;
    let labels = spec.selector.match_labels.as_ref()?;
    let is_server = labels.get("component").is_some_and(|part| part == "server");
    server(set)?;
    if !is_server || !set.owner_references().is_empty() {
        return None;
    }
    let selector: Vec<String> = labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    Some(Chart {
        selector: sanitized(&selector.join(","), LONGEST),
        headless_service: sanitized(spec.service_name.as_deref()?, LONGEST),
        owner: owner(set),
        mixed_tls: false,
        is_held: matches!(super::hold::of(set), ChartHold::Set { .. }),
    })
}

/// The tool that manages the pod template and would overwrite a change to it.
fn owner(set: &StatefulSet) -> Option<TemplateOwner> {
    type Called = fn(String) -> TemplateOwner;
    // Argo CD's values in these keys are not plain names, so only their presence is used.
    let argo_cd = |_| TemplateOwner::ArgoCd;
    let marks: [(&str, Called); 5] = [
        ("argocd.argoproj.io/tracking-id", argo_cd),
        ("argocd.argoproj.io/instance", argo_cd),
        (
            "kustomize.toolkit.fluxcd.io/name",
            TemplateOwner::FluxKustomization,
        ),
        (
            "helm.toolkit.fluxcd.io/name",
            TemplateOwner::FluxHelmRelease,
        ),
        ("meta.helm.sh/release-name", TemplateOwner::HelmRelease),
    ];
    let marked = marks.iter().find_map(|(mark, who)| {
        let value = set.annotations().get(*mark).or(set.labels().get(*mark))?;
        Some(who(sanitized(value, LONGEST)))
    });
    match marked {
        None | Some(TemplateOwner::HelmRelease(_)) if is_synced(set) => Some(TemplateOwner::ArgoCd),
        marked => marked,
    }
}

/// The JSON pointer to the server container's image in a `managedFields` entry.
const IMAGE: &str = r#"/f:spec/f:template/f:spec/f:containers/k:{"name":"openbao"}/f:image"#;

/// Returns true if an Argo CD field manager owns the image field. This detects Argo CD before 3.0,
/// which by default adds no label or annotation of its own. It tracks objects by a label that the
/// chart sets anyway (`docs/facts/chart.md` H13).
fn is_synced(set: &StatefulSet) -> bool {
    let mut managers = set.managed_fields().iter();
    managers.any(|entry| {
        let manager = entry.manager.as_deref();
        let fields = entry.fields_v1.as_ref();
        manager.is_some_and(|name| name.starts_with("argocd"))
            && fields.is_some_and(|fields| fields.0.pointer(IMAGE).is_some())
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Parses a StatefulSet as chart 0.29.2 renders it, without the fields that are not read.
    fn rendered(mutate: impl FnOnce(&mut Value)) -> Option<Cluster> {
        let labels = json!({ "app.kubernetes.io/name": "openbao",
            "app.kubernetes.io/instance": "bao", "component": "server" });
        let mut set = json!({
            "metadata": { "name": "bao-openbao", "uid": "1", "resourceVersion": "7",
                "annotations": { "meta.helm.sh/release-name": "bao" } },
            "spec": {
                "replicas": 3, "serviceName": "bao-openbao-internal",
                "selector": { "matchLabels": labels },
                "updateStrategy": { "type": "OnDelete" },
                "template": { "spec": { "containers": [{
                    "name": "openbao", "image": "quay.io/openbao/openbao:2.7.2",
                    "ports": [{ "name": "http", "containerPort": 8200 }],
                }] } },
            },
        });
        mutate(&mut set);
        let reference = ClusterRef {
            namespace: "vault".to_owned(),
            name: "bao-openbao".to_owned(),
        };
        let set = serde_json::from_value(set).expect("a StatefulSet");
        let chart = chart(&set)?;
        let cluster = cluster_of(&set, chart, &reference, &[], &Notes::new());
        Some(cluster.expect("readable"))
    }

    #[test]
    fn the_cluster_is_derived_from_the_statefulset_of_the_chart() {
        let cluster = rendered(|_| ()).expect("the chart's");
        let chart = cluster.chart().expect("a chart");
        assert_eq!(
            chart.selector,
            "app.kubernetes.io/instance=bao,app.kubernetes.io/name=openbao,component=server"
        );
        assert_eq!(chart.headless_service, "bao-openbao-internal");
        assert_eq!(
            chart.owner,
            Some(TemplateOwner::HelmRelease("bao".to_owned()))
        );
        assert_eq!(cluster.spec.version, "2.7.2");
        assert!(cluster.spec.plain_http);
    }

    #[test]
    fn an_unrelated_statefulset_is_not_recognized_as_a_chart_cluster() {
        let owned = json!([{ "apiVersion": "openbao.org/v1alpha1", "kind": "OpenBaoCluster",
            "name": "prod", "uid": "2" }]);
        let others: [(&str, Value); 3] = [
            ("/metadata/ownerReferences", owned),
            ("/spec/selector/matchLabels/component", json!("injector")),
            ("/spec/template/spec/containers/0/name", json!("vault")),
        ];
        for (pointer, value) in others {
            let (parent, field) = pointer.rsplit_once('/').expect("a field");
            let found = rendered(|set| {
                set.pointer_mut(parent).expect("a parent")[field] = value;
            });
            assert_eq!(found, None, "{pointer}");
        }
    }

    #[test]
    fn flux_and_argo_cd_are_detected_as_template_owners() {
        let owner = |mark: &str| {
            let cluster = rendered(|set| {
                set["metadata"]["labels"] = json!({ mark: "bao" });
            });
            let owner = cluster
                .expect("the chart's")
                .chart()
                .expect("a chart")
                .owner
                .clone();
            owner.expect("an owner").to_string()
        };
        assert_eq!(
            owner("helm.toolkit.fluxcd.io/name"),
            "the Flux HelmRelease bao"
        );
        assert_eq!(owner("argocd.argoproj.io/instance"), "Argo CD");
        let unmarked = rendered(|set| {
            set["metadata"]["annotations"] = json!({});
            set["metadata"]["managedFields"] = json!([{ "manager": "argocd-controller", "operation": "Update",
                    "fieldsType": "FieldsV1", "fieldsV1": { "f:spec": { "f:template": {
                        "f:spec": { "f:containers": { "k:{\"name\":\"openbao\"}": {
                            "f:image": {} } } } } } } }]);
        });
        let cluster = unmarked.expect("the chart's");
        let chart = cluster.chart().expect("a chart");
        assert_eq!(chart.owner, Some(TemplateOwner::ArgoCd));
    }
}
