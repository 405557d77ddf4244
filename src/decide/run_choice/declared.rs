//! The target that an OpenBaoCluster's spec declares, and how far the cluster is from it.

use super::target_image::swap_tag;
use crate::{
    decide::facts::{image_version, versions::is},
    model::{
        advice::command::Command,
        cluster::Cluster,
        fact::Fact,
        image::is_same_image,
        kubernetes::workload::{Pod, UpdateStrategy, Workload},
        observation::Observation,
        server::node::NodeView,
        version::Version,
    },
};

/// The progress of an upgrade that has no run record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    /// The spec names a new version or image, and the operator has not started the upgrade.
    Declared,
    /// The operator has started the upgrade. baoctl continues or undoes it only with `--take-over`.
    Started,
}

/// The stage of an upgrade that baoctl has not recorded. Returns `None` if the cluster is idle, has
/// a run record, or has no operator.
pub(crate) fn stage(cluster: &Cluster, observed: &Observation) -> Option<Stage> {
    if !cluster.is_reconciled() || cluster.run != Fact::Known(None) {
        return None;
    }
    // Also compare the pods with the template: the status does not show a rollout that changes only
    // the image.
    let is_rolling_out =
        !cluster.uses_blue_green() && observed.voters.known().is_some_and(has_pod_of_other_image);
    if cluster.operator_upgrade().is_some() || is_rolling_out || cluster.is_locked_for_upgrade() {
        return Some(Stage::Started);
    }
    spec_has_other_target(cluster, observed).then_some(Stage::Declared)
}

/// A baoctl command, with the flags that it needs if the upgrade has no run record.
pub(crate) fn command(
    subcommand: &'static str,
    cluster: &Cluster,
    observed: &Observation,
) -> Command {
    let command = Command::baoctl(subcommand, &cluster.reference);
    match stage(cluster, observed) {
        Some(_) => command.arg("--take-over").args(downtime_flag(cluster)),
        None => command,
    }
}

pub(crate) fn downtime_flag(cluster: &Cluster) -> Option<&'static str> {
    (cluster.spec.replicas <= 2 && !cluster.uses_blue_green()).then_some("--allow-downtime")
}

/// The image of `spec.version`, if `spec.image` was left at an older version. It is a placeholder if it
/// cannot be derived.
pub(crate) fn corrected_image(cluster: &Cluster, observed: &Observation) -> Option<String> {
    let image = cluster.spec.image.as_deref()?;
    let to = cluster.spec.version.parse().ok()?;
    let tag = image_version::contradiction(image, &to, observed).filter(|it| *it < to)?;
    Some(swap_tag(image, &tag, &to).unwrap_or_else(|| "IMAGE".to_owned()))
}

/// The command that finishes the operator's upgrade.
pub(crate) fn command_to_finish(cluster: &Cluster, observed: &Observation) -> Command {
    let start = |subcommand| {
        Command::baoctl(subcommand, &cluster.reference)
            .arg("--take-over")
            .args(downtime_flag(cluster))
    };
    match corrected_image(cluster, observed) {
        Some(image) if !cluster.uses_blue_green() => start("upgrade rolling")
            .flag("--to", &cluster.spec.version)
            .flag("--image", image),
        _ => start("resume"),
    }
}

pub(crate) fn has_pod_of_other_image(voters: &Workload) -> bool {
    let outdated = voters.pods.iter();
    outdated
        .filter(|pod| pod.revision != voters.update_revision)
        .filter_map(|pod| pod.image.as_deref().zip(voters.image.as_deref()))
        .any(|(pod, template)| !is_same_image(pod, template))
}

/// Whether the spec names another version or image than the one that runs.
pub(crate) fn spec_has_other_target(cluster: &Cluster, observed: &Observation) -> bool {
    let Some(current) = cluster.current_version.as_deref() else {
        return false;
    };
    let is_current = current
        .parse()
        .is_ok_and(|current| is(&cluster.spec.version, &current));
    !is_current && cluster.spec.version != current || has_new_image(cluster, observed)
}

fn has_new_image(cluster: &Cluster, observed: &Observation) -> bool {
    let spec = &cluster.spec;
    let (Some(declared), Some(voters)) = (spec.image.as_deref(), observed.voters.known()) else {
        return false;
    };
    let is_other = |image: &str| !is_same_image(image, declared);
    if !cluster.uses_blue_green() {
        return voters.image.as_deref().is_some_and(is_other);
    }
    // Compare the pods' images, because the operator may already have written `spec.image` into
    // blue's template.
    let revision = cluster.declared_revision();
    let mut images = voters.pods.iter().filter_map(|pod| pod.image.as_deref());
    cluster.blue_revision() != Some(&revision) && images.any(is_other)
}

/// Whether only a restart applies a StatefulSet's template. Each blue/green upgrade leaves the pods on an older
/// one (P34), and the operator does not replace them, even after a switch to `RollingUpdate` (P43). That excludes
/// a new image, which needs an upgrade, and a blue whose Service selects the revision of its present pods.
pub(crate) fn awaits_restart(observed: &Observation, set: &Workload) -> bool {
    observed.cluster.known().is_some_and(|cluster| {
        let blue = cluster.blue_revision();
        let is_left = if cluster.uses_blue_green() {
            set.strategy == UpdateStrategy::OnDelete
                && blue.is_some_and(|it| it.controller_revision().is_none())
        } else {
            set.has_deferred_template() && !has_pod_of_other_image(set)
        };
        is_left && !has_new_image(cluster, observed)
    })
}

/// Returns `spec.image` if the spec declares an upgrade to `version` that is not finished.
pub(crate) fn pending_image(
    cluster: &Cluster,
    observed: &Observation,
    version: &Version,
) -> Option<String> {
    let is_declared =
        is(&cluster.spec.version, version) && spec_has_other_target(cluster, observed);
    if is_declared {
        cluster.spec.image.clone()
    } else {
        None
    }
}

/// Returns the image that the cluster ran before the upgrade from version `from` to version `to`.
/// Takes the image from a pod that still runs `from`. If there is no such pod, derives it by
/// changing the tag of the new image, `target`.
pub(crate) fn previous_image(
    observed: &Observation,
    from: &Version,
    to: &Version,
    target: &str,
) -> Option<String> {
    let runs_from = |pod: &&Pod| match observed.node(&pod.pod.name).and_then(NodeView::version) {
        Some(reported) => reported == from,
        None => {
            from != to
                && pod
                    .image
                    .as_deref()
                    .and_then(|it| image_version::by_tag(it, observed))
                    .as_ref()
                    == Some(from)
        }
    };
    let pods = observed.voters.known().into_iter();
    let running = pods
        .flat_map(|voters| &voters.pods)
        .filter(runs_from)
        .filter_map(|pod| pod.image.as_deref())
        .find(|image| !is_same_image(image, target));
    match (running, swap_tag(target, to, from)) {
        // Both name the same image. Prefer the derived form, which matches what the user wrote,
        // because the pod's image may have been pinned to a digest later.
        (Some(running), Some(derived)) if is_same_image(running, &derived) => Some(derived),
        (Some(running), _) => Some(running.to_owned()),
        (None, derived) => derived,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn images_are_equal_if_they_differ_only_by_an_added_digest() {
        let declared = "r.io/bao:2.7.2";
        assert!(is_same_image(declared, declared));
        assert!(is_same_image("r.io/bao:2.7.2@sha256:01", declared));
        assert!(is_same_image("r.io/bao@sha256:01", declared));
        assert!(!is_same_image("r.io/bao:2.6.2@sha256:01", declared));
        assert!(!is_same_image("mirror.io/bao:2.7.2", declared));
        assert!(!is_same_image("r.io/bao@sha256:01", "r.io/bao@sha256:02"));
        assert!(!is_same_image(declared, "r.io/bao:2.7.2@sha256:01"));
    }
}
