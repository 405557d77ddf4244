//! How the connections of the trial's pod differ from a server's, and which each of them can make.

use std::{collections::BTreeSet, time::Duration};

use futures::future::join_all;
use k8s_openapi::api::{
    core::v1::{Pod, PodSpec, PodTemplateSpec},
    networking::v1::NetworkPolicy,
};
use kube::{
    ResourceExt as _,
    api::ListParams,
    core::{Selector, SelectorExt as _},
};
use serde_json::{Value, json};

use super::manifest::LABEL;
use crate::{
    k8s::{adapter::Kube, client::errors::clean},
    model::{
        config::{
            change::Aspect,
            destination::{Address, Destination, Purpose},
            plugin_settings::Contents,
            server_config::Server,
        },
        trial::{Design, Outcome, Reach, Route, Stage, Symptom, Witness},
    },
    ports::Clock,
};

/// Opens a connection to host `$1` and port `$2`, and sends nothing. It prints nothing if the image
/// has no tool for that, or if `$3` is set and a variable can redirect HTTP requests.
const CONNECT: &str = r#"[ -z "$3" ] || [ -z "$HTTPS_PROXY$https_proxy$HTTP_PROXY$http_proxy$AWS_KMS_ENDPOINT" ] || exit 0
connect() {
    if command -v bash >/dev/null; then timeout 3 bash -c ': <"/dev/tcp/$0/$1"' "$1" "$2"
    else nc -w 3 "$1" "$2" -e /bin/sh -c :; fi </dev/null 2>&1
}
if out=$(connect "$1" "$2" || { sleep 1; connect "$1" "$2"; }); then echo yes
else case $out in *[Uu]sage:*|*" option"*|*"not found"*|*"No such file"*) ;; *) echo no ;; esac; fi"#;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn connects<C: Clock + 'static>(
    kube: &Kube<C>,
    pod: &str,
    address: &Address,
) -> Option<bool> {
    if pod.is_empty() {
        return None;
    }
    let port = address.port.to_string();
    let http = if address.is_http { "http" } else { "" };
    let command = ["/bin/sh", "-c", CONNECT, "sh", &address.host, &port, http];
    let answer = kube
        .exec_within(CONNECT_TIMEOUT, pod, &command)
        .await
        .ok()?;
    (!answer.is_empty()).then(|| answer.trim() == "yes")
}

/// Tests connections from a running server, as far as the result also holds for its replacement.
#[derive(Debug, Clone, Default)]
pub(super) struct Vantage {
    /// Empty if no server runs.
    pod: String,
    /// The sidecar of a service mesh, which accepts every connection.
    mesh: Option<String>,
    keeps_route: bool,
    proves_failure: bool,
    /// A new or changed container can listen on the pod's own addresses.
    may_gain_listener: bool,
}

impl Vantage {
    pub(super) async fn test<C: Clock + 'static>(
        &self,
        kube: &Kube<C>,
        address: &Address,
    ) -> Witness {
        self.judge(address, connects(kube, &self.pod, address).await)
    }

    fn judge(&self, address: &Address, has_connected: Option<bool>) -> Witness {
        match has_connected {
            Some(true) if self.keeps_route && self.mesh.is_none() => Witness::Has,
            Some(false)
                if self.proves_failure && !(self.may_gain_listener && address.is_local()) =>
            {
                Witness::Lacks
            }
            _ => Witness::Unknown,
        }
    }

    /// Tests the seal, the registries that a new pod downloads from, and the new audit sinks.
    ///
    /// The trial's pod lacks the labels that select the servers, so other network policies can
    /// apply to it, and only a server's connection shows what its replacement can reach.
    pub(super) async fn test_destinations<C: Clock + 'static>(
        &self,
        kube: &Kube<C>,
        server: &Server,
        design: &mut Design,
    ) {
        let plugins = &server.next.plugin_settings;
        let running = server.running.as_ref().filter(|it| !it.is_partial());
        let is_new = |it: &Destination| {
            matches!(it.purpose, Purpose::Audit(_))
                || running.is_some_and(|old| !old.destinations.contains(it))
        };
        let needed = server
            .next
            .destinations
            .iter()
            .filter(|it| match &it.purpose {
                Purpose::Seal => true,
                Purpose::Plugin(_) => {
                    plugins.downloads
                        && !plugins.tolerates_failed_download
                        && (is_new(it) || plugins.folder.contents == Contents::Nothing)
                }
                Purpose::Audit(path) => design.audit_sinks.contains(path),
            });
        let results =
            join_all(needed.map(async |it| (it, connects(kube, &self.pod, &it.address).await)));
        for (destination, has_connected) in results.await {
            let server = self.judge(&destination.address, has_connected);
            if (server, has_connected) == (Witness::Unknown, Some(false)) {
                design.restriction = Some(format!(
                    "{} cannot connect to {destination} before this change",
                    self.pod
                ));
            }
            design.destinations.push(Reach {
                destination: destination.clone(),
                is_new: is_new(destination),
                is_proxied: self.mesh.is_some() && has_connected == Some(true),
                server,
            });
            match (server, &destination.purpose) {
                (Witness::Lacks, _) => {
                    design.obstacle = Some(Outcome::Failed(Symptom {
                        stage: Stage::Design,
                        what: format!("{} cannot connect to {destination}", self.pod),
                        is_about_seal: destination.purpose == Purpose::Seal,
                        evidence: Vec::from_iter(design.restriction.clone()),
                    }));
                }
                // The manifests can also open the policy, so only the upgrade can test that.
                (Witness::Unknown, Purpose::Audit(path))
                    if design.restriction.is_some() && !design.is_proposal =>
                {
                    design.unchecked_devices.insert(path.clone());
                }
                _ => {}
            }
        }
    }
}

/// Removes the `new_devices` whose sink is a sidecar that a running server reaches. That sidecar does not
/// run in the trial's pod.
pub(super) fn omit_sinks_in_sidecars(design: &mut Design, new_devices: &mut BTreeSet<String>) {
    for reach in &design.destinations {
        if let Purpose::Audit(path) = &reach.destination.purpose
            && reach.server == Witness::Has
            && reach.destination.address.is_local()
        {
            new_devices.remove(path);
            design.audit_sinks.retain(|it| it != path);
            design.reached_devices.insert(path.clone());
        }
    }
}

/// Adds the policies and sidecars that apply to only one of the two pods. `labels` are the trial's.
pub(super) async fn compare<C: Clock + 'static>(
    kube: &Kube<C>,
    running: Option<&Pod>,
    next: &PodTemplateSpec,
    labels: &Value,
    design: &mut Design,
) -> Vantage {
    let mut keeps_rules = true;
    let mut has_policy = false;
    if let Ok(policies) = kube
        .api::<NetworkPolicy>()
        .list(&ListParams::default())
        .await
    {
        let of = |labels: &Value| limiting(&policies.items, labels);
        let now = running.map(|it| of(&json!(it.labels())));
        let then = of(&json!(next.metadata.as_ref().map(|it| &it.labels)));
        keeps_rules = !design.alters(&Aspect::Identity) || now.as_ref() == Some(&then);
        let own = of(labels);
        let servers = now.filter(|_| keeps_rules).unwrap_or(then);
        design.isolation.extend(own.first().map(|it| {
            (
                Route::Network,
                format!("NetworkPolicy {it} applies to it, so allow pods with the label {LABEL}"),
            )
        }));
        let is_admitted = policies
            .iter()
            .any(|it| json!(it.spec).to_string().contains(LABEL));
        design.is_fenced = !own.is_empty() && own != servers && !is_admitted;
        has_policy = !servers.is_empty();
        // Policies only add permissions, so one that both pods have permits both.
        let stricter = if own.is_empty() || !own.is_subset(&servers) {
            servers.first()
        } else {
            None
        };
        design.restriction =
            stricter.map(|it| format!("NetworkPolicy {it} limits the servers' connections"));
    } else {
        let why = "you cannot list the NetworkPolicies".to_owned();
        design.isolation.push((Route::Network, why.clone()));
        design.restriction = Some(why);
    }
    let Some(running) = running else {
        return Vantage::default();
    };
    let mesh = running
        .spec
        .as_ref()
        .zip(next.spec.as_ref())
        .and_then(|(running, next)| injected_sidecar(running, next));
    if let Some(name) = &mesh {
        design
            .isolation
            .push((Route::Any, format!("it lacks sidecar {name}")));
        design.restriction = Some(format!("sidecar {name} can limit the servers' connections"));
    }
    let is_on_host =
        |it: &Option<PodSpec>| it.as_ref().is_some_and(|it| it.host_network == Some(true));
    let keeps_route = keeps_rules
        && !design.alters(&Aspect::Routing)
        && is_on_host(&running.spec) == is_on_host(&next.spec);
    // A firewall that baoctl cannot see may admit the new labels. A NetworkPolicy would still apply.
    let may_gain_access = design.is_proposal || design.alters(&Aspect::Identity) && !has_policy;
    Vantage {
        pod: running.name_any(),
        mesh,
        keeps_route,
        proves_failure: keeps_route && !may_gain_access,
        may_gain_listener: design
            .changes
            .iter()
            .any(|it| matches!(it.aspect, Aspect::Container(..))),
    }
}

/// Finds a sidecar that admission has added to a server's pod, such as the proxy of a service mesh.
fn injected_sidecar(running: &PodSpec, template: &PodSpec) -> Option<String> {
    let names = |spec: &PodSpec| -> BTreeSet<String> {
        let init = spec
            .init_containers
            .iter()
            .flatten()
            .filter(|it| it.restart_policy.is_some());
        spec.containers
            .iter()
            .chain(init)
            .map(|it| clean(&it.name))
            .collect()
    };
    names(running).difference(&names(template)).next().cloned()
}

/// The names of the egress policies of a pod, unless one of them allows everything.
fn limiting(policies: &[NetworkPolicy], labels: &Value) -> BTreeSet<String> {
    let own = policies.iter().filter(|it| restricts(it, labels));
    let mut rules = own
        .clone()
        .filter_map(|it| it.spec.as_ref()?.egress.as_ref())
        .flatten();
    let is_open = rules.any(|it| it.to.is_none() && it.ports.is_none());
    own.filter(|_| !is_open)
        .map(|it| clean(&it.name_any()))
        .collect()
}

fn restricts(policy: &NetworkPolicy, labels: &Value) -> bool {
    let Some(spec) = &policy.spec else {
        return false;
    };
    let selector = spec.pod_selector.clone();
    let labels = serde_json::from_value(labels.clone()).unwrap_or_default();
    let selects =
        Selector::try_from(selector.unwrap_or_default()).is_ok_and(|it| it.matches(&labels));
    selects && spec.policy_types.iter().flatten().any(|it| it == "Egress")
}

/// Whether the tables in `/proc/net` show an established connection to another host.
pub(super) fn has_connection(tables: &str) -> bool {
    const ESTABLISHED: &str = "01";
    const LOOPBACK: [&str; 2] = ["7F:", "00000000000000000000000001000000:"];
    tables.lines().any(|line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        matches!(fields[..], [_, _, remote, ESTABLISHED, ..] if !LOOPBACK.iter().any(|it| remote.contains(it)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_egress_policy_that_selects_the_pod_restricts_it() {
        let labels = json!({ "baoctl.openbao.org/trial": "prod" });
        let others = json!({ "matchExpressions": [{ "key": "app", "operator": "DoesNotExist" }] });
        for (selector, kind, expected) in [
            (json!({}), "Egress", true),
            (others, "Egress", true),
            (json!({}), "Ingress", false),
            (
                json!({ "matchLabels": { "component": "server" } }),
                "Egress",
                false,
            ),
        ] {
            let policy = json!({ "spec": { "podSelector": selector, "policyTypes": [kind] } });
            let policy = serde_json::from_value(policy).expect("a policy");
            assert_eq!(restricts(&policy, &labels), expected, "{selector} {kind}");
        }
    }

    #[test]
    fn only_an_established_connection_to_another_host_counts() {
        let table =
            |remote, state| format!("  sl  local rem st\n   0: 0500F40A:A1B2 {remote} {state} 0:0");
        assert!(has_connection(&table("0100F40A:01BB", "01")));
        assert!(!has_connection(&table("0100F40A:01BB", "02")));
        assert!(!has_connection(&table("0100007F:2008", "01")));
    }
}
