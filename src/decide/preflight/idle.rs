//! Whether the servers of a chart cluster that has nothing to apply are known to run what is declared.

use crate::{
    decide::facts::pending::{print_role, restart_anyway},
    model::{
        advice::command::Command,
        chart::CHART_LABEL,
        check::{
            CheckId,
            finding::{Finding, Verdict},
            waiver::Waiver,
        },
        config::{
            pending_change::{Doubt, Pending},
            server_config::Server,
        },
        names::ClusterRef,
        observation::Observation,
        text::sanitize::sanitized,
    },
};

const ID: CheckId = CheckId::ConfigChanges;

/// The warning for a ConfigMap and a pod template from different versions of the chart.
pub(crate) fn partial_release(servers: &[Server]) -> Option<Finding> {
    let template = servers.first()?.next_labels.get(CHART_LABEL)?;
    let config = servers.first()?.next.chart.as_ref()?;
    if config == template {
        return None;
    }
    let [config, template] = [config, template].map(|it| sanitized(it, 63));
    let message = format!(
        "only a part of the release is applied: its ConfigMap is from {config}, and its pod \
         template from {template}"
    );
    Some(Finding::warn(ID, message).remedy(
        "Find out why Helm, Flux or Argo CD has not applied the rest, for example because of an \
         admission policy. Then apply the release again, or revert it",
    ))
}

/// The warning for servers whose configuration could not be compared with the declared one.
pub(crate) fn warn_of_uncompared(
    cluster: &ClusterRef,
    pending: &Pending,
    servers: &[Server],
) -> Option<Finding> {
    let doubt = pending.doubt()?;
    let warning = Finding::warn(ID, doubt.to_string());
    match doubt {
        // Only the pod template determines a file that no object has.
        Doubt::Hidden(_) if !servers.iter().any(|it| it.next.has_denied_source) => None,
        Doubt::Hidden(_) => Some(warning.steps([print_role(cluster)])),
        Doubt::Denied(_) => Some(warning.steps([print_role(cluster), restart_anyway(cluster)])),
        Doubt::Overwritten(_) => Some(warning.steps([restart_anyway(cluster)])),
        Doubt::Failed(_) => Some(warning),
    }
}

/// Makes one of the warnings above a doubt, because a change may not have taken effect.
pub(crate) fn into_doubt(warning: Finding, waivers: &[Waiver]) -> Finding {
    if waivers.contains(&warning.waiver()) {
        return Finding::new(ID, Verdict::Ignored, warning.message);
    }
    warning.into_doubt()
}

/// Fails if a server lacks a change that has arrived since the command chose its work.
pub(crate) fn check_later_change(observed: &Observation, pending: &Pending) -> Option<Finding> {
    let cluster = &observed.with_user_template()?.reference;
    let is_current = observed
        .voters
        .known()
        .is_some_and(|it| it.is_observed() && it.outdated().next().is_none());
    if is_current && pending.restarts() == 0 {
        return None;
    }
    let message = format!("the template or the configuration of {cluster} has changed again");
    Some(Finding::fail(ID, message).run(
        "To apply that change",
        Command::baoctl("upgrade rolling", cluster),
    ))
}
