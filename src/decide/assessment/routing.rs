//! Compares where the Services send clients with the servers that can respond.

use std::time::Duration;

use jiff::SignedDuration;
use serde_json::json;

use super::{clusters::joined, servers::Context};
use crate::{
    decide::facts::{leadership, maintenance, members},
    model::{
        advice::next_step::NextStep,
        assessment::{Assessment, Problem, ProblemId},
        kubernetes::{
            service::{ACTIVE_LABEL, Service},
            workload::{ContainerState, Pod},
        },
        names::PodName,
        server::node::NodeView,
    },
};

/// A readiness probe notices a working server within this time.
const PROBED: SignedDuration = SignedDuration::from_mins(1);
/// Labels and endpoints follow a change within this time.
const PUBLISHED: Duration = Duration::from_secs(10);

/// Without a leader no route works, so that is the only problem.
pub(super) fn add_problems(assessment: &mut Assessment, context: Context<'_>) {
    let observed = context.observed;
    let Some(leader) = leadership::find_followed(observed).and_then(|it| observed.pod(&it)) else {
        return;
    };
    let services = context.evidence.services.known().into_iter().flatten();
    let routes = Routes {
        context,
        leader,
        services: services.filter(|it| !it.headless).collect(),
    };
    // A server that only baoctl cannot reach is unknown, so Kubernetes or the server must confirm it.
    let is_down = |pod: &&Pod| {
        let name = &pod.pod.name;
        !observed.node(name).is_some_and(NodeView::is_unsealed)
            && (!pod.ready || context.responds(name))
    };
    let reached = routes
        .pods()
        .filter(is_down)
        .filter(|it| it.pod != leader.pod && !routes.reaching(&[it]).is_empty());
    // Any other pod refuses requests at once, and its own problem has the remedy.
    let (dead, refusing): (Vec<&Pod>, Vec<&Pod>) = reached.partition(|pod| {
        context.is_on_lost_node(pod)
            || context.is_frozen(pod)
            || !pod.terminating && routes.reaching(&[pod]).iter().any(|it| it.follows_leader())
    });
    assessment.notes.extend(routes.failure(&refusing));
    let is_healthy = assessment.problems.is_empty();
    let working = assessment
        .servers
        .iter()
        .filter(|it| it.condition.is_none());
    let unready = working.filter_map(|it| routes.unready(observed.pod(&it.pod)?));
    assessment.problems.extend(
        unready
            .chain(routes.dead(&dead))
            .chain(routes.wrong_labels(&dead))
            .chain(routes.without_endpoint(is_healthy)),
    );
}

struct Routes<'a> {
    context: Context<'a>,
    leader: &'a Pod,
    /// The Services that balance clients' connections.
    services: Vec<&'a Service>,
}

fn names(pods: &[&Pod]) -> Vec<PodName> {
    pods.iter().map(|it| it.pod.name.clone()).collect()
}

fn is_labelled_active(pod: &Pod) -> Option<bool> {
    pod.labels.get(ACTIVE_LABEL).map(|it| it == "true")
}

impl<'a> Routes<'a> {
    fn pods(&self) -> impl Iterator<Item = &'a Pod> + use<'a> {
        self.context.observed.workloads().flat_map(|set| &set.pods)
    }

    /// The Services that send clients to one of these pods. The Service of a single pod has no choice.
    fn reaching(&self, pods: &[&Pod]) -> Vec<&'a Service> {
        let shared = self
            .services
            .iter()
            .copied()
            .filter(|it| it.endpoints.len() > 1 || it.follows_leader());
        shared
            .filter(|it| pods.iter().any(|pod| it.endpoints.contains(&pod.pod)))
            .collect()
    }

    fn failure(&self, pods: &[&Pod]) -> Option<String> {
        let services: Vec<&str> = self
            .reaching(pods)
            .iter()
            .map(|it| it.name.as_str())
            .collect();
        (!services.is_empty()).then(|| {
            format!(
                "some client requests fail, because they still reach {} through Service {}",
                joined(&names(pods)),
                services.join(", ")
            )
        })
    }

    /// Neither step stops or replaces a pod, so both are safe while its server may still be running.
    fn dead(&self, pods: &[&Pod]) -> Option<Problem> {
        let problem = Problem::new(ProblemId::DeadEndpoint, self.failure(pods)?).on(names(pods));
        let relabelled = pods
            .iter()
            .filter(|it| is_labelled_active(it) == Some(true));
        // The corrected label moves the pod into the Service of the standbys.
        let keeps = |service: &Service, pod: &Pod| {
            service.endpoints.iter().any(|it| *it != pod.pod)
                && !service.selector.is_empty()
                && service
                    .selector
                    .iter()
                    .all(|(key, value)| match key.as_str() {
                        ACTIVE_LABEL => value == "false",
                        _ => pod.labels.get(key) == Some(value),
                    })
        };
        // A Service must keep an endpoint, also if a probe accepts no standby.
        let has_ready = |service: &Service| {
            self.pods()
                .any(|it| it.ready && service.endpoints.contains(&it.pod))
        };
        let services = self.services.iter().filter(|it| {
            it.publishes_not_ready && has_ready(it) && pods.iter().any(|pod| keeps(it, pod))
        });
        let services: Vec<&String> = services.map(|it| &it.name).collect();
        let unpublish = (!services.is_empty()).then(|| {
            let ui = services.iter().any(|it| it.ends_with("-ui"));
            NextStep::run(
                format!(
                    "To send clients only to Ready pods. Also set \
                     server.service.publishNotReadyAddresses{} to false in your values, or the \
                     next sync undoes this",
                    if ui {
                        " and ui.publishNotReadyAddresses"
                    } else {
                        ""
                    }
                ),
                self.context
                    .kubectl("patch service")
                    .args(services)
                    .merge_patch(&json!({ "spec": { "publishNotReadyAddresses": false } })),
            )
        });
        Some(
            problem
                .steps(relabelled.map(|it| self.relabel(it)))
                .steps(unpublish),
        )
    }

    fn relabel(&self, pod: &Pod) -> NextStep {
        let command = self
            .context
            .kubectl("label pod")
            .arg(&pod.pod.name)
            .arg(format!("{ACTIVE_LABEL}={}", pod.pod == self.leader.pod))
            .arg("--overwrite");
        NextStep::run(
            format!("If {} still leads, correct the label", self.leader.pod.name),
            command,
        )
    }

    /// The pods whose label contradicts the leader. A server that has died cannot correct its own.
    fn wrong_labels(&self, dead: &[&Pod]) -> Option<Problem> {
        let observed = self.context.observed;
        leadership::leader(observed).ok()?;
        let pods = self.pods().filter(|it| {
            !dead.contains(it) && (!it.terminating || self.context.is_on_lost_node(it))
        });
        let wrong: Vec<&Pod> = pods
            .filter(|pod| {
                is_labelled_active(pod).is_some_and(|it| it != (pod.pod == self.leader.pod))
            })
            .collect();
        let message = format!(
            "the label {ACTIVE_LABEL} of {} is wrong, so the active Service does not select only \
             the leader {}",
            joined(&names(&wrong)),
            self.leader.pod.name
        );
        (!wrong.is_empty()).then(|| {
            Problem::new(ProblemId::WrongLabel, message)
                .on(names(&wrong))
                .steps(wrong.iter().map(|it| self.relabel(it)))
        })
    }

    fn unready(&self, pod: &Pod) -> Option<Problem> {
        let name = &pod.pod.name;
        let context = self.context;
        let since = match pod.container {
            ContainerState::Running { since } if pod.restarts == 0 => since.max(pod.ready_since),
            _ => pod.ready_since,
        };
        (!pod.ready && context.observed.at.duration_since(since?) > PROBED).then(|| {
            Problem::new(
                ProblemId::Unavailable,
                format!("the server of {name} works, but its pod is not Ready"),
            )
            .on([name.clone()])
            .evidence(context.unexplained(name))
            .steps([context.details(name)])
        })
    }

    /// The leader's port, if the Service targets none of its listeners. A sidecar may forward any port.
    fn missed_listener(&self, service: &Service) -> Option<u16> {
        let evidence = self.context.evidence;
        let leader = &self.leader.pod;
        if self.leader.has_sidecar || !service.endpoints.contains(leader) {
            return None;
        }
        let targets = &service.target_ports;
        let server = evidence.servers().iter().find(|it| it.pod == leader.name)?;
        let listeners = &server.running.as_ref()?.api_listeners;
        let is_reached = listeners.iter().any(|it| targets.contains(&it.port));
        if is_reached {
            return None;
        }
        listeners.first().map(|it| it.port)
    }

    /// Only its name ties a Service with a wrong selector to the cluster. If no server
    /// registers, the active Service has never had an endpoint, and no client uses it.
    fn without_endpoint(&self, is_healthy: bool) -> Option<Problem> {
        let observed = self.context.observed;
        let pod = self.leader;
        let cluster = &observed.cluster.known()?.reference.name;
        let is_settled = pod.ready
            && pod.ready_since? + PUBLISHED < observed.at
            && leadership::leader(observed).ok()?.active_for()? > PUBLISHED
            && !members::are_changing(observed);
        let own = self
            .context
            .evidence
            .servers()
            .iter()
            .find(|it| it.pod == pod.pod.name);
        let registers = is_labelled_active(pod).is_some()
            || own.and_then(|it| it.running.as_ref()?.service_registration.as_deref())
                == Some("kubernetes");
        let only_others_register =
            !registers && self.pods().any(|it| is_labelled_active(it).is_some());
        let empty = self.services.iter().filter(|it| {
            matches!(
                it.name.strip_prefix(cluster),
                Some("" | "-active" | "-public")
            ) && (it.endpoints.is_empty() || self.missed_listener(it).is_some())
                && !it.selector.is_empty()
                && (!it.follows_leader() || registers || only_others_register)
        });
        let empty: Vec<&&Service> = empty.collect();
        if !is_settled {
            return None;
        }
        empty.first()?;
        let why = |service: &&&Service| {
            let name = &service.name;
            let pod_name = &pod.pod.name;
            match service
                .selector
                .iter()
                .find(|(key, value)| pod.labels.get(key) != Some(value))
            {
                Some((key, value)) => {
                    format!("{name} selects the label {key}={value}, which {pod_name} lacks")
                }
                None => self.missed_listener(service).map_or_else(
                    || format!("{name} selects {pod_name}, which may lack its target port"),
                    |port| {
                        format!(
                            "{pod_name} listens on port {port}, which is no target port of {name}"
                        )
                    },
                ),
            }
        };
        let services: Vec<&str> = empty.iter().map(|it| it.name.as_str()).collect();
        let message = format!(
            "clients reach no server through Service {}",
            services.join(", ")
        );
        let lacks_label =
            empty.iter().all(|it| it.follows_leader()) && is_labelled_active(pod) != Some(true);
        // The election of a newer server can be irreversible.
        let may_step_down = is_healthy && self.pods().all(|it| it.image == pod.image);
        let step = match (lacks_label, only_others_register) {
            (true, true) if may_step_down => NextStep::run(
                "The leader has no service registration, so let another server lead",
                maintenance::step_down(),
            ),
            (true, true) => NextStep::note(
                "The leader has no service registration. Send clients to another Service until \
                 every server is healthy and has the same image",
            ),
            (true, false) => NextStep::note(
                "Each server sets that label itself. Check that its service account may get and \
                 patch its pod",
            ),
            (false, _) => {
                NextStep::note("Correct the Service, or roll out the pod template that matches it")
            }
        };
        Some(
            Problem::new(ProblemId::NoEndpoint, message)
                .evidence(empty.iter().map(why))
                .steps([step]),
        )
    }
}
