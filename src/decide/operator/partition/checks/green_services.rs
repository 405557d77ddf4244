//! Whether the Services that reach blue's leader will also reach green's.

use serde_json::json;

use crate::{
    decide::{
        preflight::{Preflight, print_role},
        safety::services::CHECK,
    },
    model::{
        advice::command::Command,
        blue_green::{revision::Revision, server_role::ServerRole},
        check::finding::Finding,
        kubernetes::service::{ACTIVE_LABEL, Service, TrackedService},
        run::action::Action,
        survey::DryRun,
    },
};

/// Fails a new upgrade if a Service selects blue's revision, and the run would not move it. Its
/// clients would lose the cluster at the cutover.
pub(crate) fn check_revisions(
    preflight: &Preflight<'_>,
    services: &[Service],
    tracked: &[TrackedService],
) -> Option<Finding> {
    if preflight.resuming || preflight.run.blue_green.is_none() {
        return None;
    }
    let parts = preflight.survey.observed.colour_parts.known()?.as_ref()?;
    let is_left_behind = |service: &&Service| {
        tracked.iter().any(|it| it.name == service.name)
            && parts.services().all(|it| it.name != service.name)
    };
    let (service, label) = services.iter().filter(is_left_behind).find_map(|service| {
        let mut labels = [Revision::LABEL, Revision::CONTROLLER_LABEL].into_iter();
        Some((
            &service.name,
            labels.find(|it| service.selector.contains_key(*it))?,
        ))
    })?;
    let message = format!(
        "Service {service} selects blue's pods by the label {label}, so it would not reach green. \
         baoctl moves only the operator's Services"
    );
    let removal = Command::kubectl(&preflight.intent.cluster.namespace, "patch service")
        .arg(service)
        .merge_patch(&json!({ "spec": { "selector": { label: null } } }));
    let finding = Finding::fail(CHECK, message)
        .remedy(format!(
            "To move the Service yourself at the cutover, pass --ignore-check {CHECK}"
        ))
        .run("To let it select the pods of every revision", removal);
    Some(finding)
}

/// Whether [`check_labels`] reports this dry run, because only some runs need the write.
pub(crate) fn is_reported(action: &Action, answer: &DryRun) -> bool {
    matches!(action, Action::AllowLabels { .. })
        && matches!(answer, DryRun::Forbidden { .. } | DryRun::Denied { .. })
}

/// Returns a finding if green's servers could not label their pods. It stops the run only if a
/// Service needs those labels, so that the Roles of earlier releases keep working.
pub(crate) fn check_labels(
    preflight: &Preflight<'_>,
    tracked: &[TrackedService],
) -> Option<Finding> {
    let why = explain_missing_labels(preflight)?;
    let cluster = preflight.survey.observed.cluster.known()?;
    let cause = format!(
        "green's servers cannot label their pods, because baoctl cannot add the pods to Role {}",
        ServerRole::name_for(cluster)
    );
    let mut services = tracked.iter();
    let finding = match services.find_map(|it| Some((&it.name, it.find_server_label()?))) {
        Some((service, label)) => Finding::fail(
            CHECK,
            format!("Service {service} selects pods by the label {label}, but {cause}: {why}"),
        ),
        None => Finding::warn(CHECK, format!("until the run ends, {cause}: {why}"))
            .remedy("The upgrade can run, because no Service selects those labels"),
    };
    Some(finding.steps([print_role(preflight)]))
}

/// Why the run cannot add green's pods to the servers' Role, if it has to.
fn explain_missing_labels<'a>(preflight: &Preflight<'a>) -> Option<&'a str> {
    let Preflight { run, survey, .. } = *preflight;
    let green = &run.blue_green.as_ref()?.green;
    let mut refusal = None;
    for (action, answer) in &survey.dry_runs {
        match answer {
            DryRun::Accepted | DryRun::Untried { .. } => {}
            // Another check explains that, and its remedy also covers this write.
            _ if !is_reported(action, answer) => return None,
            DryRun::Forbidden { message } | DryRun::Denied { message, .. } => {
                refusal = Some(message.as_str());
            }
        }
    }
    let observed = &survey.observed;
    let pods = green.pods(&preflight.intent.cluster.name, run.target.replicas);
    let has_labels = pods.iter().all(|name| {
        let pod = observed.pod(name);
        pod.is_some_and(|it| it.labels.contains_key(ACTIVE_LABEL))
    });
    if run.abandoned.is_some() || has_labels {
        return None;
    }
    // The operator has added the pods for an upgrade that it began.
    let role = &observed.colour_parts.known()?.as_ref()?.server_role;
    refusal.or(role.unknown().filter(|_| !run.took_over))
}
