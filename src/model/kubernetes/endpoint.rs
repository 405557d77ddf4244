//! The listener of each server that baoctl connects to.

use std::collections::BTreeMap;

use crate::model::{
    config::setting::{ApiListener, Interface},
    kubernetes::workload::Pod,
};

pub(crate) const DEFAULT_PORT: u16 = 8200;

/// How baoctl reaches a pod.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Route {
    /// A port-forward, which connects to the pod's loopback interface.
    #[default]
    PortForward,
    Direct,
}

/// How this command connects to the servers.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Caller {
    pub(crate) route: Route,
    pub(crate) has_certificate: bool,
}

impl Route {
    /// Returns the best listener that this route can reach. Prefers port 8200, then `probed` (the
    /// port of the readiness probe), then a listener with TLS.
    pub(crate) fn choose(
        self,
        listeners: &[ApiListener],
        probed: Option<u16>,
    ) -> Option<&ApiListener> {
        let other = match self {
            Self::PortForward => Interface::Pod,
            Self::Direct => Interface::Loopback,
        };
        let reached = listeners.iter().filter(|it| it.interface != other);
        reached.min_by_key(|it| {
            (
                it.port != DEFAULT_PORT,
                Some(it.port) != probed,
                it.is_plain,
            )
        })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Endpoint {
    pub(crate) port: u16,
    pub(crate) is_plain: bool,
}

/// The port and protocol of each server, as derived from the cluster's configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Endpoints {
    /// The endpoints of the pods that existed when the configuration was read, by pod UID.
    pub(crate) running: BTreeMap<String, Endpoint>,
    /// The endpoint of any pod that is created later.
    pub(crate) next: Endpoint,
    /// The path of the chosen listener's certificate, if any pod uses TLS on that listener.
    pub(crate) certificate_file: Option<String>,
    /// That path in each pod: by UID for the running pods, and by name for their replacements.
    pub(crate) certificate_files: BTreeMap<String, String>,
    pub(crate) route: Route,
    /// Whether a container that was running uses TLS.
    pub(crate) has_tls_server: bool,
    /// The CA files that the servers use to verify each other.
    pub(crate) authorities: Vec<String>,
}

impl Endpoints {
    pub(crate) fn certificate_of(&self, pod: &Pod) -> Option<&String> {
        let files = &self.certificate_files;
        files
            .get(&pod.pod.uid)
            .or(files.get(pod.pod.name.as_str()))
            .or(self.certificate_file.as_ref())
    }

    pub(crate) fn of(&self, pod: &Pod) -> Endpoint {
        *self.running.get(&pod.pod.uid).unwrap_or(&self.next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Interface::{All, Loopback, Pod};

    fn chosen(
        route: Route,
        listeners: &[(Interface, u16, bool)],
        probed: Option<u16>,
    ) -> Option<(u16, bool)> {
        let listener = |&(interface, port, is_plain): &_| ApiListener {
            interface,
            port,
            is_plain,
            certificate_file: None,
            demands: Vec::new(),
        };
        let listeners: Vec<ApiListener> = listeners.iter().map(listener).collect();
        route
            .choose(&listeners, probed)
            .map(|it| (it.port, it.is_plain))
    }

    #[test]
    fn each_route_reaches_its_own_interface() {
        let split = [(Loopback, 8200, true), (Pod, 8200, false)];
        assert_eq!(chosen(Route::PortForward, &split, None), Some((8200, true)));
        assert_eq!(chosen(Route::Direct, &split, None), Some((8200, false)));
        assert_eq!(chosen(Route::PortForward, &split[1..], None), None);
    }

    #[test]
    fn listener_selection_prefers_the_default_port_then_the_probed_port_then_tls() {
        let all = [
            (All, 8100, true),
            (All, 8210, false),
            (All, 8443, true),
            (All, 8200, true),
        ];
        assert_eq!(chosen(Route::Direct, &all, Some(8443)), Some((8200, true)));
        assert_eq!(
            chosen(Route::Direct, &all[..3], Some(8443)),
            Some((8443, true))
        );
        assert_eq!(chosen(Route::Direct, &all[..3], None), Some((8210, false)));
    }
}
