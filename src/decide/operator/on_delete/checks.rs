//! The preflight checks of this protocol.

use super::{
    completion::can_operator_continue,
    publication::{self, find_other_change, template_version},
};
use crate::{
    decide::{
        facts::control::paused_before,
        operator::{
            checks::refused_template,
            template::Reason,
            template_waiver::{self, CHECK},
        },
        preflight::Preflight,
        safety::irreversible,
    },
    model::{
        check::{CheckId, finding::Finding, missing_flag::MissingFlag},
        cluster::Cluster,
        run::{intent::StepDownVia, record::RunRecord, upgrade_line::UpgradeLine},
    },
};

pub(crate) fn template(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let is_due = publication::is_due(run, observed);
    if is_due && run.until_no_return && irreversible::is_ahead(run, observed) {
        return refuse_early_stop(run, cluster);
    }
    let unpauses = is_due
        || !run.is_restart()
            && observed.recorded_run().is_none()
            && can_operator_continue(run, observed);
    if unpauses && paused_before(cluster) == Some(true) && !preflight.intent.end_pause {
        return Finding::fail(
            CHECK,
            "the operator must take part in the upgrade, but spec.paused was set outside baoctl",
        )
        .remedy(
            "Pass --end-pause to let baoctl unpause the operator before and after it replaces the \
             pods. The operator then undoes manual changes to its objects. The cluster is paused \
             again at the end",
        )
        .needs(MissingFlag::EndPause);
    }
    if is_due {
        return Finding::pass(CHECK, "the operator publishes the pod template");
    }
    let from = observed.voters.known().and_then(template_version);
    let other = publication::is_missing(run, observed)
        .then(|| find_other_change(run, from.as_ref().unwrap_or(&run.from), cluster))
        .flatten();
    match other {
        None => Finding::pass(CHECK, "the operator starts no rollout after the run"),
        Some(reason)
            if template_waiver::is_refused(run, cluster) && !template_waiver::is_waived(run) =>
        {
            refused_template::finding(preflight, cluster, reason)
        }
        // The checks of the image cover this, and with a digest the operator changes nothing.
        Some(Reason::Verification) if !template_waiver::is_waived(run) => {
            Finding::pass(CHECK, "baoctl sets the image")
        }
        Some(reason) => Finding::fail(
            CHECK,
            format!(
                "baoctl can set only the image. After the run, the operator {reason}, and can \
                 restart every pod again"
            ),
        ),
    }
}

/// If baoctl is killed while the operator is unpaused, the operator continues past the point of no return.
fn refuse_early_stop(run: &RunRecord, cluster: &Cluster) -> Finding {
    let whole = RunRecord {
        until_no_return: false,
        ..run.clone()
    };
    let mut bypassing = run.clone();
    bypassing.waivers.push(template_waiver::waiver());
    let message = "baoctl cannot guarantee a stop before the point of no return. This operator \
                   publishes the pod template only as part of its own upgrade, and would finish \
                   that if baoctl were interrupted at that moment";
    Finding::fail(CHECK, message)
        .run(
            "To upgrade without the stop",
            UpgradeLine::to_start(&whole, &cluster.reference),
        )
        .run(
            "To stop there, let baoctl set the image. The operator can then restart every pod \
             again after the upgrade",
            UpgradeLine::to_start(&bypassing, &cluster.reference),
        )
}

pub(crate) fn jobs(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::ImageJobs;
    match preflight.intent.step_down {
        StepDownVia::Direct => Finding::pass(ID, "the run creates no Job"),
        StepDownVia::Job => Finding::fail(ID, "this operator has no image for a step-down Job")
            .remedy("Omit --step-down-via job"),
    }
}
