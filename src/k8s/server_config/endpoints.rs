//! Finds the listener that baoctl connects to on each pod of a Helm chart cluster.

use std::rc::Rc;

use futures::future::join_all;
use k8s_openapi::{
    api::core::v1::{Container, PodSpec},
    apimachinery::pkg::util::intstr::IntOrString,
};
use kube::ResourceExt as _;

use super::sources;
use crate::{
    k8s::{
        adapter::Kube,
        names::CONTAINER,
        workload::{pods::is_plain, statefulsets},
    },
    model::{
        cluster::Cluster,
        config::{
            server_config::{Gap, ServerConfig},
            setting::ApiListener,
        },
        kubernetes::{
            endpoint::{DEFAULT_PORT, Endpoint, Endpoints, Route},
            workload::{ContainerState, Pod},
        },
        names::Pool,
    },
    ports::{Clock, Freshness, Inspection, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    /// Chooses the port and scheme that this baoctl process uses for each pod. `probe` returns
    /// the listener that `route` reaches on a port of a pod.
    ///
    /// # Errors
    /// The listener cannot be determined. baoctl then uses the default port, and takes the scheme
    /// from the pod's spec.
    pub(crate) async fn find_endpoints(
        &self,
        cluster: &Cluster,
        route: Route,
        probe: &impl AsyncFn(&Pod, u16) -> Option<Endpoint>,
    ) -> Result<Rc<Endpoints>, PortError> {
        let missing = || PortError::NotFound("the server container".to_owned());
        let set = self.statefulset(&self.reference.name, Pool::Voters, Freshness::Watched);
        let set = set.await?.ok_or_else(missing)?;
        let template = statefulsets::server(&set).ok_or_else(missing)?;
        let pods = self.pods(Freshness::Watched).await?;
        let workload = self.workloads.of(Rc::clone(&set), pods.clone())?;
        let servers = self
            .read_servers(cluster, &workload, Inspection::Objects)
            .await?;
        let server = servers.first().ok_or_else(missing)?;
        let gap = server.next.gap.as_ref();
        if let Some(failure) = gap.and_then(sources::failed_read) {
            return Err(failure);
        }
        let spec = set.spec.template.spec.as_ref();
        if spec.is_some_and(has_proxy) {
            let why = format!("another container serves port {DEFAULT_PORT}");
            return Err(PortError::Invalid(why));
        }
        let Some(next) = choose(route, &server.next, gap, template) else {
            return Err(PortError::Invalid(
                gap.map_or_else(|| unreachable(route), ToString::to_string),
            ));
        };
        let mut endpoints = Endpoints {
            running: [].into(),
            next: endpoint(next),
            certificate_file: certificate(next),
            certificate_files: [].into(),
            route,
            has_tls_server: false,
            authorities: server.next.authorities.clone(),
        };
        let mut guesses = Vec::new();
        for server in &servers {
            let file = choose(route, &server.next, gap, template).and_then(certificate);
            endpoints
                .certificate_files
                .extend(file.map(|it| (server.pod.to_string(), it)));
            let pod = pods
                .iter()
                .find(|pod| pod.name_any() == server.pod.as_str());
            let containers = pod
                .and_then(|pod| pod.spec.as_ref())
                .map(|it| &it.containers);
            let container = containers.and_then(|all| all.iter().find(|it| it.name == CONTAINER));
            let (Some(uid), Some(container)) = (pod.and_then(|pod| pod.uid()), container) else {
                continue;
            };
            let known = server
                .running
                .as_ref()
                .and_then(|config| choose(route, config, config.gap.as_ref(), container));
            if let Some(known) = known {
                endpoints
                    .certificate_files
                    .extend(certificate(known).map(|it| (uid.clone(), it)));
                endpoints.running.insert(uid, endpoint(known));
            } else if let Some(pod) = workload.pods.iter().find(|it| it.pod.uid == uid) {
                let guess = inferred(container, template, endpoints.next);
                guesses.push(async move {
                    (
                        uid,
                        confirmed(guess, is_plain(container), async |port| {
                            probe(pod, port).await
                        })
                        .await,
                    )
                });
            }
            endpoints.certificate_file = endpoints.certificate_file.or(known.and_then(certificate));
        }
        endpoints.running.extend(join_all(guesses).await);
        endpoints.has_tls_server = workload.pods.iter().any(|it| {
            matches!(it.container, ContainerState::Running { .. }) && !endpoints.of(it).is_plain
        });
        Ok(Rc::clone(self.endpoints.get_or_init(|| Rc::new(endpoints))))
    }
}

/// Chooses the listener to connect to. If part of the configuration is unknown (`gap`), that part
/// may define a better listener. The choice is then accepted only if it is on the default port or
/// the readiness probe's port.
fn choose<'a>(
    route: Route,
    config: &'a ServerConfig,
    gap: Option<&Gap>,
    container: &Container,
) -> Option<&'a ApiListener> {
    let probed = probed_port(container);
    let chosen = route.choose(&config.api_listeners, probed);
    chosen.filter(|it| gap.is_none() || it.port == DEFAULT_PORT || Some(it.port) == probed)
}

fn has_proxy(pod: &PodSpec) -> bool {
    let others = pod
        .containers
        .iter()
        .chain(pod.init_containers.iter().flatten());
    let mut ports = others
        .filter(|it| it.name != CONTAINER)
        .flat_map(|it| it.ports.iter().flatten());
    ports.any(|it| it.container_port == i32::from(DEFAULT_PORT))
}

/// Warns that no listener is reachable in this `--connect` mode, and returns the warning.
fn unreachable(route: Route) -> String {
    let why = match route {
        Route::PortForward => {
            "no listener accepts connections on the loopback interface, where a port-forward \
             arrives; run baoctl in the cluster with --connect direct"
        }
        Route::Direct => {
            "no listener accepts connections on the pod's address; pass --connect port-forward"
        }
    };
    tracing::warn!("{why}");
    why.to_owned()
}

fn endpoint(listener: &ApiListener) -> Endpoint {
    Endpoint {
        port: listener.port,
        is_plain: listener.is_plain,
    }
}

fn certificate(listener: &ApiListener) -> Option<String> {
    if listener.is_plain {
        return None;
    }
    listener.certificate_file.clone()
}

/// Infers the endpoint of a pod whose own listener is unknown, for example because its ConfigMap
/// has been overwritten. Uses `next`, the template's endpoint, unless the pod's spec differs from
/// the template in port or scheme.
fn inferred(running: &Container, template: &Container, next: Endpoint) -> Endpoint {
    let moved = probed_port(running).filter(|port| Some(*port) != probed_port(template));
    let has_other_scheme = is_plain(running) != is_plain(template);
    Endpoint {
        port: moved
            .filter(|_| probed_port(template) == Some(next.port))
            .unwrap_or(next.port),
        is_plain: if has_other_scheme {
            is_plain(running)
        } else {
            next.is_plain
        },
    }
}

/// Corrects a guessed endpoint if the pod responds only on the default port, or with the scheme of its
/// spec. No object shows which listeners a pod read from a ConfigMap that has changed since.
async fn confirmed(
    mut guess: Endpoint,
    is_spec_plain: bool,
    probe: impl AsyncFn(u16) -> Option<Endpoint>,
) -> Endpoint {
    if guess.port != DEFAULT_PORT
        && probe(DEFAULT_PORT).await.is_some()
        && probe(guess.port).await.is_none()
    {
        guess.port = DEFAULT_PORT;
    }
    // A response is not authenticated, so it cannot turn TLS off against the spec.
    if guess.is_plain == is_spec_plain {
        guess
    } else {
        probe(guess.port).await.unwrap_or(guess)
    }
}

fn probed_port(container: &Container) -> Option<u16> {
    let port = match &container.readiness_probe.as_ref()?.http_get.as_ref()?.port {
        IntOrString::Int(port) => *port,
        IntOrString::String(name) => {
            let mut ports = container.ports.iter().flatten();
            ports
                .find(|it| it.name.as_ref() == Some(name))?
                .container_port
        }
    };
    port.try_into().ok()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;
    use crate::model::config::setting::Interface;

    #[test]
    fn an_unusual_listener_is_not_chosen_from_an_incomplete_list() {
        let front = ApiListener {
            demands: Vec::new(),
            interface: Interface::All,
            port: 8210,
            is_plain: false,
            certificate_file: None,
        };
        let config = ServerConfig {
            api_listeners: vec![front],
            ..ServerConfig::default()
        };
        let chosen =
            |gap| choose(Route::Direct, &config, gap, &Container::default()).map(|it| it.port);
        let gap = Gap::Inaccessible("the ConfigMap has changed".to_owned());
        assert_eq!((chosen(None), chosen(Some(&gap))), (Some(8210), None));
    }

    #[tokio::test]
    async fn a_guessed_port_is_dropped_only_if_just_the_default_port_responds() {
        let guess = Endpoint {
            port: 8443,
            is_plain: false,
        };
        for (open, chosen) in [
            (&[8200][..], 8200),
            (&[8200, 8443], 8443),
            (&[8443], 8443),
            (&[], 8443),
        ] {
            let found = confirmed(guess, false, async |port| {
                open.contains(&port).then_some(Endpoint { port, ..guess })
            })
            .await;
            assert_eq!(found.port, chosen, "{open:?}");
        }
    }

    #[tokio::test]
    async fn tls_is_dropped_only_if_both_the_server_and_its_spec_are_plain() {
        for (by_spec, by_server) in [(true, true), (true, false), (false, true)] {
            let listener = |is_plain| Endpoint {
                port: DEFAULT_PORT,
                is_plain,
            };
            let found = confirmed(listener(false), by_spec, async |_| {
                Some(listener(by_server))
            })
            .await;
            assert_eq!(found.is_plain, by_spec && by_server);
        }
    }

    #[test]
    fn an_old_pod_keeps_the_port_and_scheme_of_its_own_spec() {
        let container = |scheme: &str, port: u16| -> Container {
            let spec = json!({ "name": CONTAINER, "ports": [{ "name": scheme, "containerPort": 8200 }],
                "readinessProbe": { "httpGet": { "port": port } } });
            from_value(spec).expect("a container")
        };
        let template = container("https", 8443);
        let next = Endpoint {
            port: 8443,
            is_plain: false,
        };
        assert_eq!(inferred(&template, &template, next), next);
        let old = Endpoint {
            port: 8200,
            is_plain: true,
        };
        assert_eq!(inferred(&container("http", 8200), &template, next), old);
    }
}
