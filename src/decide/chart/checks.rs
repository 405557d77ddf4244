//! The additional checks of a run on a Helm chart cluster.

use crate::{
    decide::{
        assessment::take_over_rollout,
        preflight::{Preflight, doubt, read_only},
        steps::chart_partition,
    },
    model::{
        advice::command::Command,
        chart::TemplateOwner,
        check::{CheckId, finding::Finding, waiver::Waiver},
        cluster::Cluster,
        kubernetes::{
            chart_hold::{ALL_PODS, ChartHold},
            workload::{Pod, Workload},
        },
        run::record::TemplateImage,
        server::node::NodeView,
    },
};

/// With `RollingUpdate`, Kubernetes replaces each pod as soon as the previous one is Ready, so the
/// rollout must be held before the template changes.
pub(crate) fn strategy(preflight: &Preflight<'_>, set: &Workload) -> Finding {
    const ID: CheckId = CheckId::ChartStrategy;
    let run = preflight.run;
    let cluster = &preflight.intent.cluster;
    let hold = &preflight
        .survey
        .evidence
        .hold
        .known()
        .cloned()
        .unwrap_or_default();
    let Some(partition) = set.partition() else {
        return Finding::pass(ID, "OnDelete");
    };
    if !preflight.run.cures.is_empty() && !preflight.intent.subject.is_proposed() {
        return Finding::skipped(
            ID,
            "a server that does not serve is replaced without a hold",
        );
    }
    if let Some((why, remedy)) = hold.obstacle() {
        return Finding::fail(ID, why).steps([remedy]);
    }
    let leads = |pod: &Pod| {
        preflight
            .survey
            .observed
            .node(&pod.pod.name)
            .is_some_and(NodeView::is_active)
    };
    let sets_image = run.template_image == Some(TemplateImage::Pending);
    let due = set
        .pods
        .iter()
        .filter(|pod| sets_image || pod.revision != set.update_revision);
    let has_new_template = due.clone().next().is_some();
    let needs_step_down = chart_partition::descends(run, set) && due.skip(1).any(leads);
    match hold {
        ChartHold::Unneeded if preflight.intent.subject.is_proposed() => Finding::fail(
            ID,
            "the manifests switch to RollingUpdate, so Kubernetes would replace the pods without \
             checks",
        )
        .remedy(
            "Change server.updateStrategyType separately, while every pod matches the template",
        ),
        _ if preflight.intent.subject.is_proposed() && partition < ALL_PODS => {
            warn_of_unheld_rollout(preflight, has_new_template)
        }
        _ if preflight.resuming || preflight.intent.subject.is_proposed() => {
            Finding::pass(ID, "RollingUpdate, held with the partition")
        }
        _ if set.is_rolling() => Finding::fail(
            ID,
            "Kubernetes is already replacing the pods, without checks",
        )
        .steps(take_over_rollout(cluster, set)),
        _ if needs_step_down && run.waives(&Waiver::NoToken) => Finding::fail(
            ID,
            "with RollingUpdate, leadership must first move to ordinal 0, and a step-down \
             requires a token",
        )
        .remedy("Provide a token, and omit --no-token"),
        _ => match if let ChartHold::Set { partition_before } = hold {
            *partition_before
        } else {
            partition
        } {
            0 => Finding::pass(ID, "RollingUpdate, held with the partition"),
            own => Finding::warn(
                ID,
                format!(
                    "the run also replaces the pods below your partition of {own}, and then \
                     restores that partition"
                ),
            ),
        },
    }
}

/// The finding of a proposed template that Kubernetes would roll out at once.
fn warn_of_unheld_rollout(preflight: &Preflight<'_>, has_new_template: bool) -> Finding {
    let warning = Finding::warn(
        CheckId::ChartStrategy,
        "the StatefulSet uses RollingUpdate, and the rollout is not held",
    )
    .run(
        "Before you apply the change, run",
        Command::baoctl("pause", &preflight.intent.cluster),
    );
    let cluster = preflight.survey.observed.cluster.known();
    let may_set_image = !preflight.intent.subject.has_manifests()
        && cluster.is_some_and(|it| it.template_owner().is_none());
    // The guide and `--set-image` hold the rollout themselves, and a pull request applies nothing.
    if !has_new_template
        || preflight.intent.is_asked
        || may_set_image
        || read_only::applies(preflight)
    {
        return warning;
    }
    doubt::raise(preflight, warning)
}

pub(crate) fn owner(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::ChartOwner;
    let owner = preflight
        .survey
        .observed
        .cluster
        .known()
        .and_then(Cluster::template_owner);
    if preflight.run.template_image == Some(TemplateImage::Pending) {
        return not_overruled(preflight, owner);
    }
    match owner {
        Some(owner) => Finding::pass(ID, owner.to_string()),
        None => Finding::warn(
            ID,
            "baoctl cannot determine which tool manages the pod template",
        )
        .remedy("Do not change the template during the upgrade, because that halts the run"),
    }
}

/// Fails if `--set-image` would bypass the tool that manages the template. A tool that would revert
/// the image during the run never reaches this check, because baoctl refuses `--set-image` for it
/// before preflight.
fn not_overruled(preflight: &Preflight<'_>, owner: Option<&TemplateOwner>) -> Finding {
    const ID: CheckId = CheckId::ChartOwner;
    let Some(owner) = owner else {
        return Finding::pass(ID, "no other tool manages the pod template");
    };
    let image = &preflight.run.target.image;
    Finding::fail(
        ID,
        format!("{owner} manages the pod template, and --set-image would bypass it"),
    )
    .remedy(format!(
        "Change the image there and omit --set-image. Alternatively, pass --ignore-check {ID} and \
         {}",
        owner.values_to_change(image)
    ))
}

/// Counts the outdated pods, and warns if some pods already run the new template before the run
/// starts. That happens if a pod was deleted after the template changed. Such a pod may even be the
/// leader (`docs/facts/chart.md` H2).
pub(crate) fn count_outdated(preflight: &Preflight<'_>, set: &Workload) -> Finding {
    const ID: CheckId = CheckId::ChartBehind;
    if preflight.run.template_image == Some(TemplateImage::Pending) {
        return Finding::pass(
            ID,
            "the run changes the template first, then replaces every pod",
        );
    }
    if preflight.run.is_restart() {
        return Finding::skipped(ID, "a restart does not change the template");
    }
    let is_new = |pod: &&Pod| pod.revision == set.update_revision;
    let new: Vec<&Pod> = set.pods.iter().filter(is_new).collect();
    let node = |pod: &Pod| preflight.survey.observed.node(&pod.pod.name);
    let behind = format!(
        "{} of {} pods need to be replaced",
        set.pods.len() - new.len(),
        set.replicas
    );
    let names = |pods: &[&Pod]| {
        let names: Vec<&str> = pods.iter().map(|pod| pod.pod.name.as_str()).collect();
        names.join(", ")
    };
    match new
        .iter()
        .find(|pod| node(pod).is_some_and(NodeView::is_active))
    {
        _ if new.is_empty() || preflight.resuming => Finding::pass(ID, behind),
        Some(leader) => Finding::warn(
            ID,
            format!(
                "{behind}; {} already runs the new template and is the leader",
                leader.pod.name
            ),
        ),
        None => Finding::warn(
            ID,
            format!(
                "{behind}; these already run the new template: {}",
                names(&new)
            ),
        ),
    }
}
