//! The Services of a namespace, with their endpoints.

use std::rc::Rc;

use k8s_openapi::api::{core::v1::Service as Stored, discovery::v1::EndpointSlice};
use kube::ResourceExt;

use super::endpoints::endpoints;
use crate::{
    k8s::{adapter::Kube, client::errors::clean},
    model::kubernetes::service::Service,
    ports::{Clock, PortError},
};

const SERVICE_LABEL: &str = "kubernetes.io/service-name";

impl<C: Clock + 'static> Kube<C> {
    pub(crate) async fn read_services(&self) -> Result<Vec<Service>, PortError> {
        let ((services, _), (slices, _)) = futures::try_join!(
            self.list::<Stored>("services", ""),
            self.list::<EndpointSlice>("endpointslices", ""),
        )?;
        Ok(services.iter().map(|it| parse(it, &slices)).collect())
    }
}

fn parse(service: &Stored, slices: &[Rc<EndpointSlice>]) -> Service {
    let name = service.name_any();
    let carries_traffic = |slice: &&Rc<EndpointSlice>| {
        // Skip a slice without ports: its pods lack the named target port, so they get no traffic.
        slice.labels().get(SERVICE_LABEL) == Some(&name)
            && slice.ports.as_ref().is_some_and(|ports| !ports.is_empty())
    };
    let slices: Vec<_> = slices.iter().filter(carries_traffic).cloned().collect();
    let ready = endpoints(&slices).into_iter().filter(|it| it.ready);
    let spec = service.spec.as_ref();
    let selector = spec.iter().flat_map(|spec| spec.selector.iter().flatten());
    let ports = slices.iter().flat_map(|it| it.ports.iter().flatten());
    Service {
        target_ports: ports
            .filter_map(|it| u16::try_from(it.port?).ok())
            .collect(),
        name: clean(&name),
        selector: selector
            .map(|(key, value)| (clean(key), clean(value)))
            .collect(),
        headless: spec.is_some_and(|spec| spec.cluster_ip.as_deref() == Some("None")),
        publishes_not_ready: spec
            .is_some_and(|spec| spec.publish_not_ready_addresses == Some(true)),
        endpoints: ready.map(|endpoint| endpoint.pod).collect(),
    }
}
