//! Finds what the probes of a server's container request.

use k8s_openapi::{
    api::core::v1::{self, Container, PodSpec},
    apimachinery::pkg::util::intstr::IntOrString,
};

use crate::{
    k8s::{adapter::Kube, names::CONTAINER},
    model::{
        endpoint::DEFAULT_PORT,
        names::PodName,
        probe::{Probe, ProbeKind, Target},
        server_details::ConfigDetails,
    },
    ports::Clock,
};

impl<C: Clock + 'static> Kube<C> {
    pub(super) fn probes_of(&self, pod: &PodName, spec: &PodSpec) -> Vec<Probe> {
        let details = self.server_details.borrow();
        let config = details.iter().find(|it| it.pod == *pod).map(|it| &it.next);
        let port = self.endpoints.get().map_or(DEFAULT_PORT, |it| it.next.port);
        of(
            spec,
            config.filter(|it| !it.is_partial && !it.ports.is_empty()),
            port,
        )
    }
}

/// `reached` is the port that baoctl connects to.
pub(super) fn of(spec: &PodSpec, config: Option<&ConfigDetails>, reached: u16) -> Vec<Probe> {
    let Some(server) = spec.containers.iter().find(|it| it.name == CONTAINER) else {
        return Vec::new();
    };
    let has_sidecar = spec.containers.len() > 1
        || spec
            .init_containers
            .iter()
            .flatten()
            .any(|it| it.restart_policy.is_some());
    let target = |probe: &v1::Probe| {
        let (host, port) = match (&probe.http_get, &probe.tcp_socket) {
            (Some(get), _) => (&get.host, &get.port),
            (_, socket) => socket.as_ref().map(|it| (&it.host, &it.port))?,
        };
        let port = number(port, server).filter(|_| host.is_none())?;
        if config.is_some_and(|it| !it.ports.contains(&port)) {
            return (!has_sidecar)
                .then(|| Target::Unserved(format!("no listener has port {port}")));
        }
        let Some(get) = &probe.http_get else {
            return config.map(|_| Target::OpenPort);
        };
        if config.is_some_and(|it| it.mutual_tls_ports.contains(&port)) {
            return Some(Target::Unserved(format!(
                "port {port} requires a client certificate, and the kubelet has none"
            )));
        }
        let is_plain = get.scheme.as_deref() != Some("HTTPS");
        let mut listeners = config
            .iter()
            .flat_map(|it| &it.listeners)
            .filter(|it| it.port == port)
            .peekable();
        if listeners.peek().is_some() && listeners.all(|it| it.is_plain != is_plain) {
            let scheme = if is_plain { "HTTP" } else { "HTTPS" };
            return Some(Target::Unserved(format!(
                "port {port} does not serve {scheme}"
            )));
        }
        let path = get.path.as_deref().unwrap_or_default();
        let path = format!("/{}", path.strip_prefix('/').unwrap_or(path));
        (port == reached && get.http_headers.is_none() && path.parse::<http::Uri>().is_ok())
            .then_some(Target::Path(path))
    };
    let probes = [
        (ProbeKind::Liveness, &server.liveness_probe),
        (ProbeKind::Readiness, &server.readiness_probe),
        (ProbeKind::Startup, &server.startup_probe),
    ];
    let probes = probes.into_iter().filter_map(|(kind, it)| {
        Some(Probe {
            kind,
            target: target(it.as_ref()?)?,
        })
    });
    probes.collect()
}

fn number(port: &IntOrString, server: &Container) -> Option<u16> {
    let number = match port {
        IntOrString::Int(number) => *number,
        IntOrString::String(name) => {
            let mut ports = server.ports.iter().flatten();
            ports
                .find(|it| it.name.as_ref() == Some(name))?
                .container_port
        }
    };
    number.try_into().ok()
}
