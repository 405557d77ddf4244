//! Checks of the pod template that the operator renders.

use crate::{
    decide::{
        facts::control::paused_before,
        operator::{
            checks::refused_template, partition::rendering, template::Reason, template_waiver,
            template_waiver::CHECK,
        },
        preflight::Preflight,
    },
    model::{
        check::{finding::Finding, missing_flag::MissingFlag},
        cluster::Cluster,
        run::intent::DriverChange,
    },
};

fn find_reason(preflight: &Preflight<'_>) -> Option<Reason> {
    rendering::find_need(
        preflight.run,
        &preflight.survey.observed,
        DriverChange::None,
    )
}

pub(crate) fn is_rendered_by_operator(preflight: &Preflight<'_>, cluster: &Cluster) -> bool {
    find_reason(preflight).is_some()
        && !template_waiver::is_waived(preflight.run)
        && !template_waiver::is_refused(preflight.run, cluster)
}

pub(crate) fn template(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    let Some(reason) = find_reason(preflight) else {
        return Finding::pass(CHECK, "the operator starts no rollout after the run");
    };
    if template_waiver::is_waived(preflight.run) {
        let message = format!(
            "baoctl sets only the image. After the run, the operator {reason}, and can restart \
             every pod again without a step-down"
        );
        return Finding::fail(CHECK, message);
    }
    if template_waiver::is_refused(preflight.run, cluster) {
        return refused_template::finding(preflight, cluster, reason);
    }
    if paused_before(cluster) == Some(true) && !preflight.intent.end_pause {
        let message = format!(
            "the operator must render the pod template because it {reason}, but spec.paused was \
             set outside baoctl"
        );
        return Finding::fail(CHECK, message)
            .remedy(
                "Pass --end-pause to let baoctl unpause the operator for those seconds, in which \
                 it undoes manual changes to its objects. The cluster is then paused again",
            )
            .needs(MissingFlag::EndPause);
    }
    let message = format!("the operator renders the pod template because it {reason}");
    Finding::pass(CHECK, message)
}
