//! Checks of the Services that clients use.

use super::{Preflight, print_role};
use crate::{
    decide::{
        facts::downtime,
        platform,
        safety::services::{CHECK, to_track},
    },
    model::{
        check::{CheckId, finding::Finding},
        config::server_config::Server,
        fact::Fact,
        kubernetes::service::{ACTIVE_LABEL, Service, TrackedService, is_set_by_server},
        survey::{Permission, Survey},
    },
};

/// Whether the run can do without this permission, because it is used only to verify the Services.
pub(super) fn is_optional(preflight: &Preflight<'_>, permission: &Permission) -> bool {
    is_used(permission)
        && (permission.resource == "services" || preflight.run.kind().replaces_pods())
}

fn is_used(permission: &Permission) -> bool {
    permission.verb == "list" && matches!(&*permission.resource, "services" | "endpointslices")
}

pub(super) fn selectors(preflight: &Preflight<'_>) -> Finding {
    let survey = preflight.survey;
    let services = match &survey.evidence.services {
        Fact::Known(services) => services,
        Fact::Unknown(why) => return unread(preflight, why),
    };
    let tracked = if preflight.resuming {
        preflight.run.services.clone()
    } else {
        to_track(services, &survey.observed)
    };
    let server = survey
        .evidence
        .configuration
        .known()
        .and_then(|servers| servers.first());
    let doubt = tracked.iter().find_map(|tracked| {
        let service = services.iter().find(|it| it.name == tracked.name)?;
        missing_label(tracked, service, server?)
    });
    if let Some(message) = doubt {
        // The new pods may lack a label that the Service selects. That is normally only a warning,
        // because something other than the template may add the label, and the run checks the first
        // new pod. With one or two servers it is a failure, because that pod can become the leader
        // before it is checked.
        let finding = if downtime::is_unavoidable(preflight.run) {
            Finding::fail(CHECK, message)
        } else {
            Finding::warn(
                CHECK,
                format!("{message}; the run halts at the first pod without it"),
            )
        };
        return finding.remedy(format!(
            "Restore the setting. If clients do not use this Service, pass --ignore-check {CHECK}"
        ));
    }
    if let Some(finding) = platform::checks::check_services(preflight, services, &tracked) {
        return finding;
    }
    let names: Vec<&str> = tracked.iter().map(|it| it.name.as_str()).collect();
    if names.is_empty() {
        return Finding::skipped(CHECK, "no Service reaches the leader");
    }
    Finding::pass(CHECK, format!("the run verifies {}", names.join(", ")))
}

fn unread(preflight: &Preflight<'_>, why: &str) -> Finding {
    let mut answers = preflight.survey.permissions.iter();
    let denied = answers.find(|(it, allowed)| is_used(it) && allowed.known() == Some(&false));
    match denied {
        Some((permission, _)) if preflight.run.services.is_empty() => Finding::warn(
            CHECK,
            format!(
                "the run cannot verify that Services reach the leader: you cannot {permission}"
            ),
        )
        .steps([print_role(preflight)]),
        _ => Finding::unknown(CHECK, format!("the Services could not be read: {why}")),
    }
}

/// Why the template's pods would lack a label that a Service selects by.
fn missing_label(tracked: &TrackedService, service: &Service, server: &Server) -> Option<String> {
    let selects =
        |label: &str| format!("Service {} selects pods by the label {label}", service.name);
    let is_registered = server.next.service_registration.as_deref() == Some("kubernetes");
    let may_be_registered = is_registered || server.next.gap.is_some();
    let mut keys = tracked.matched.iter().chain(&tracked.present);
    keys.find_map(|key| {
        let value = service.selector.get(key)?;
        if is_set_by_server(key) && !server.next_labels.contains_key(key) {
            let cause =
                "the new configuration has no service_registration \"kubernetes\" to set it";
            return (!may_be_registered).then(|| format!("{}, and {cause}", selects(key)));
        }
        (tracked.matched.contains(key) && server.next_labels.get(key) != Some(value))
            .then(|| format!("{}={value}, which the new template lacks", selects(key)))
    })
}

pub(super) fn not_ready_addresses(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::ServiceNotReadyAddresses;
    let survey = preflight.survey;
    let Some(services) = survey.evidence.services.known() else {
        return Finding::skipped(ID, format!("the Services are unknown; see {CHECK}"));
    };
    let Some(message) = sent_to_sealed_pods(survey) else {
        return Finding::pass(ID, "no Service sends clients to pods that are not Ready");
    };
    let setting = "publishNotReadyAddresses to false (server.service.publishNotReadyAddresses in \
                   the Helm chart)";
    let active = services
        .iter()
        .find(|service| service.follows_leader() && reaches_a_server(service, survey));
    Finding::warn(ID, message).remedy(match active {
        Some(active) => format!("Point clients to Service {}, or set {setting}", active.name),
        None => format!("Set {setting}"),
    })
}

fn reaches_a_server(service: &Service, survey: &Survey) -> bool {
    let mut pods = service.endpoints.iter();
    pods.any(|pod| survey.observed.pod(&pod.name).is_some())
}

/// The warning for Services that keep sending requests to a pod while it restarts.
pub(in crate::decide) fn sent_to_sealed_pods(survey: &Survey) -> Option<String> {
    let services = survey.evidence.services.known()?.iter().filter(|service| {
        service.publishes_not_ready
            && !service.headless
            && !service.selector.contains_key(ACTIVE_LABEL)
            && reaches_a_server(service, survey)
    });
    let names: Vec<&str> = services.map(|service| service.name.as_str()).collect();
    // Do not warn about a single server, because clients have no other pod to use.
    (!names.is_empty() && survey.observed.voters.known()?.replicas > 1).then(|| {
        format!(
            "some requests through Service {} fail until each new pod is unsealed, because \
             publishNotReadyAddresses sends clients to sealed pods",
            names.join(", ")
        )
    })
}
