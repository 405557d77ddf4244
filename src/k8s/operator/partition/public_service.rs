//! Parses one of the operator's Services and its EndpointSlices into the model.

use std::rc::Rc;

use k8s_openapi::api::{core::v1::Service, discovery::v1::EndpointSlice};
use kube::ResourceExt;

use crate::{
    k8s::{
        client::fields::LONGEST,
        names::{MAINTENANCE, is_name},
        workload::endpoints::endpoints,
    },
    model::{
        blue_green::{public_service::PublicService, revision::Revision},
        names::ResourceVersion,
        text::sanitize::sanitized,
    },
    ports::PortError,
};

pub(crate) fn parse(
    service: &Service,
    slices: &[Rc<EndpointSlice>],
) -> Result<PublicService, PortError> {
    let wrong =
        |what: &str| PortError::other(format!("a Service of the cluster has no valid {what}"));
    let name = service.name_any();
    // Validate the name, because it is used in URLs.
    if !is_name(&name) {
        return Err(wrong("name"));
    }
    let selector = service
        .spec
        .as_ref()
        .and_then(|spec| spec.selector.as_ref());
    let revision = selector.and_then(|labels| labels.get(Revision::LABEL));
    let revision = match revision {
        None => selector
            .and_then(|labels| Revision::unrevisioned(labels.get(Revision::CONTROLLER_LABEL)?)),
        Some(text) => Some(Revision::named(text).ok_or_else(|| wrong("revision"))?),
    };
    let version = service.resource_version();
    Ok(PublicService {
        resource_version: ResourceVersion(sanitized(
            &version.ok_or_else(|| wrong("resourceVersion"))?,
            LONGEST,
        )),
        revision,
        maintenance: service
            .annotations()
            .get(MAINTENANCE)
            .is_some_and(|value| value == "true"),
        endpoints: endpoints(slices),
        name,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn public_service(endpoints: &Value) -> PublicService {
        let service = json!({ "metadata": { "name": "prod-public", "resourceVersion": "1" } });
        let slice = |family: &str| {
            let slice = json!({ "addressType": family, "endpoints": endpoints });
            Rc::new(serde_json::from_value(slice).expect("a slice"))
        };
        let service = serde_json::from_value(service).expect("a service");
        parse(&service, &[slice("IPv4"), slice("IPv6")]).expect("a Service")
    }

    #[test]
    fn endpoints_are_deduplicated_and_named_by_address_if_they_have_no_pod() {
        let pod = json!({ "kind": "Pod", "name": "prod-a-0", "uid": "u0" });
        let found = public_service(&json!([
            { "addresses": ["10.0.0.1"], "targetRef": pod },
            { "addresses": ["10.0.0.9"], "conditions": { "ready": false } },
        ]));
        let names: Vec<_> = found
            .endpoints
            .iter()
            .map(|e| e.pod.name.as_str())
            .collect();
        assert_eq!(names, ["10.0.0.9", "prod-a-0"]);
        assert!(found.endpoints[1].ready && !found.endpoints[0].ready);
        assert_eq!(found.revision, None);
    }
}
