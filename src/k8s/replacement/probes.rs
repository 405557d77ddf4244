//! Finds what the probes of a server's container request, and how long the others take to fail.

use std::time::Duration;

use k8s_openapi::{
    api::core::v1::{self, Container, PodSpec},
    apimachinery::pkg::util::intstr::IntOrString,
};
use kube::ResourceExt as _;

use super::{admission::as_template, stored, template};
use crate::{
    k8s::{adapter::Kube, names::CONTAINER},
    model::{
        config::server_config::{self, Server, ServerConfig},
        kubernetes::{
            endpoint::DEFAULT_PORT,
            probe::{Probe, ProbeKind, Target},
            workload::Workload,
        },
        names::Pool,
    },
    ports::{Clock, Freshness, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    pub(in crate::k8s) fn probes_of(&self, server: Option<&Server>, spec: &PodSpec) -> Vec<Probe> {
        let config = server.map(|it| &it.next);
        let port = self.endpoints.get().map_or(DEFAULT_PORT, |it| it.next.port);
        of(
            spec,
            config.filter(|it| !it.is_partial() && !it.ports.is_empty()),
            port,
        )
    }

    pub(super) async fn read_liveness_window(
        &self,
        workload: &Workload,
        servers: &[Server],
    ) -> Result<Option<Duration>, PortError> {
        let (live, pods) = futures::try_join!(
            self.statefulset(&workload.name, Pool::Voters, Freshness::Watched),
            self.pods(Freshness::Watched),
        )?;
        let live =
            live.ok_or_else(|| PortError::NotFound(format!("statefulset {}", workload.name)))?;
        let new = template(&live).spec.unwrap_or_default();
        let mut longest = None;
        for name in workload.outdated().map(|it| &it.pod.name) {
            if let Some(pod) = pods.iter().find(|it| it.name_any() == name.as_str()) {
                let old = Box::pin(self.template_of(&live, pod)).await?;
                let old = old
                    .map_or_else(|| as_template(pod), |it| stored::typed(&it))
                    .spec
                    .unwrap_or_default();
                let requested = self.probes_of(server_config::find(servers, name), &new);
                longest = longest.max(liveness_window(&old, &new, &requested));
            }
        }
        Ok(longest)
    }
}

/// `reached` is the port that baoctl connects to.
pub(super) fn of(spec: &PodSpec, config: Option<&ServerConfig>, reached: u16) -> Vec<Probe> {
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
        if let Some(words) = probe.exec.as_ref().and_then(|it| it.command.as_ref()) {
            return Some(Target::Command(
                words.iter().map(|it| expanded(it, server)).collect(),
            ));
        }
        let (host, port) = match (&probe.http_get, &probe.tcp_socket) {
            (Some(get), _) => (&get.host, &get.port),
            (_, socket) => socket.as_ref().map(|it| (&it.host, &it.port))?,
        };
        if host.is_some() {
            return None;
        }
        let port = number(port, server)?;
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
            .flat_map(|it| &it.api_listeners)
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
        let serves_api = port == reached
            || config.is_some_and(|it| it.api_listeners.iter().any(|it| it.port == port));
        (serves_api && get.http_headers.is_none() && path.parse::<http::Uri>().is_ok())
            .then_some(Target::Path(path))
    };
    let probes = [
        (ProbeKind::Liveness, &server.liveness_probe),
        (ProbeKind::Readiness, &server.readiness_probe),
        (ProbeKind::Startup, &server.startup_probe),
    ];
    let probes = probes.into_iter().filter_map(|(kind, it)| {
        let probe = it.as_ref()?;
        let seconds = probe.timeout_seconds.unwrap_or(1).max(1);
        Some(Probe {
            kind,
            target: target(probe)?,
            timeout: Duration::from_secs(seconds.unsigned_abs().into()),
        })
    });
    probes.collect()
}

/// The kubelet expands only the variables that have a value in the pod's spec.
fn expanded(word: &str, server: &Container) -> String {
    let variables = server.env.iter().flatten();
    variables.fold(word.to_owned(), |text, it| match &it.value {
        Some(value) => text.replace(&format!("$({})", it.name), value),
        None => text,
    })
}

/// The longest time from a container's start until a changed liveness probe of `new` has stopped it.
/// baoctl requests the `requested` probes itself. A command can pass on a leader and fail on a standby, so a
/// trial does not replace this time.
pub(super) fn liveness_window(
    old: &PodSpec,
    new: &PodSpec,
    requested: &[Probe],
) -> Option<Duration> {
    /// How long the kubelet may take to report the exit.
    const REPORTED: i64 = 5;
    let all = |spec: &PodSpec| {
        [
            spec.containers.clone(),
            spec.init_containers.clone().unwrap_or_default(),
        ]
        .concat()
    };
    let is_requested = requested
        .iter()
        .any(|it| it.kind == ProbeKind::Liveness && !matches!(it.target, Target::Command(_)));
    let before = all(old);
    let grace = new.termination_grace_period_seconds.unwrap_or(30).min(30);
    let windows = all(new).into_iter().filter_map(|container| {
        let earlier = before.iter().find(|it| it.name == container.name);
        let is_known = if container.name == CONTAINER {
            is_requested || earlier.is_some_and(|it| it.liveness_probe == container.liveness_probe)
        } else {
            earlier == Some(&container)
        };
        if is_known {
            return None;
        }
        let probe = container.liveness_probe?;
        let value = |field: Option<i32>, default| i64::from(field.unwrap_or(default));
        let interval = value(probe.period_seconds, 10).max(value(probe.timeout_seconds, 1));
        Some(
            value(probe.initial_delay_seconds, 0)
                + value(probe.failure_threshold, 3) * interval
                + value(probe.timeout_seconds, 1),
        )
    });
    Some(Duration::from_secs(
        (windows.max()? + grace + REPORTED).unsigned_abs(),
    ))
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
