//! The next steps that change the target of an unfinished run.

use crate::{
    decide::{
        facts::{image_version, pod_failure, versions::is},
        safety::irreversible,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        names::ClusterRef,
        observation::Observation,
        run::{record::RunRecord, run_kind::TargetSource},
        version::Version,
    },
};

/// The newest version that the run may have deployed to a pod.
pub(crate) fn newest(run: &RunRecord) -> &Version {
    let to = &run.target.version;
    run.abandoned.as_ref().map_or(to, |left| left.max(to))
}

/// Whether an unfinished run may switch to `version` without downgrading a server, or as a rollback.
pub(crate) fn may_switch_to(run: &RunRecord, version: &Version, observed: &Observation) -> bool {
    version >= newest(run)
        || *version == run.from
        || *version > run.from && has_run_nothing_after(version, run, observed)
}

/// Whether no version newer than `version` has led, or has started in any of the pods.
fn has_run_nothing_after(version: &Version, run: &RunRecord, observed: &Observation) -> bool {
    let mut pods = observed.workloads().flat_map(|set| &set.pods);
    observed.voters.known().is_some()
        && irreversible::newest_led(run, observed).is_none_or(|it| it <= version)
        && pods.all(|pod| {
            if pod_failure::never_ran(pod) {
                // A pod with a third image may have replaced one that ran the target.
                run.target.is_image(pod.image.as_deref())
            } else {
                image_version::of_pod(pod, observed).is_some_and(|it| it <= *version)
            }
        })
}

/// The version in the spec, if the spec was changed after the run's image failed to pull. The run
/// then follows the spec, because setting it back would only bring back the wrong image.
pub(crate) fn corrected_spec(run: &RunRecord, observed: &Observation) -> Option<Version> {
    let spec = &observed.cluster.known()?.spec;
    let version: Version = spec.version.parse().ok()?;
    let is_changed = version != run.target.version
        || spec
            .image
            .as_ref()
            .is_some_and(|it| *it != run.target.image);
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let mut new = pods
        .filter(|pod| run.target.is_image(pod.image.as_deref()))
        .peekable();
    let never_ran = new.peek().is_some()
        && new.all(pod_failure::never_ran)
        && has_run_nothing_after(&run.from, run, observed);
    let is_upgrade = run.kind().target_source() == TargetSource::Spec
        && run.abandoned.is_none()
        && !run.is_restart();
    (is_upgrade && is_changed && never_ran && version >= run.from).then_some(version)
}

/// The next step if there is a [`corrected_spec`].
pub(crate) fn to_corrected_spec(run: &RunRecord, observed: &Observation) -> Option<NextStep> {
    corrected_spec(run, observed)?;
    let cluster = &observed.cluster.known()?.reference;
    Some(if run.kind().changes_membership() {
        NextStep::run(
            "Green's image cannot be pulled. To remove green before you upgrade again",
            Command::baoctl("upgrade abort", cluster),
        )
    } else {
        NextStep::run(
            "To continue with the corrected spec",
            Command::baoctl("upgrade rolling", cluster).words(run.verify_flag()),
        )
    })
}

/// The `upgrade rolling --to` command for `version`, with `--set-image` if the run uses it.
fn build_rolling_command(run: &RunRecord, cluster: &ClusterRef, version: &Version) -> Command {
    let set_image = run.template_image.map(|_| "--set-image");
    Command::baoctl("upgrade rolling", cluster)
        .args(set_image)
        .flag("--to", version)
}

/// Whether the user, and not the run, has to change the template.
fn is_template_the_users(run: &RunRecord) -> bool {
    run.kind().target_source() == TargetSource::Template
}

/// The step that continues the run to the same version with another image.
pub(crate) fn with_another_image(run: &RunRecord, cluster: &ClusterRef) -> NextStep {
    if is_template_the_users(run) {
        let description = "To use another image, change it in the template, then run";
        return NextStep::run(description, run.resume_command(cluster));
    }
    let command = build_rolling_command(run, cluster, &run.target.version).words("--image IMAGE");
    NextStep::run(
        "To continue with another image",
        command.words(run.verify_flag()),
    )
}

/// The step that rolls the run back. The text in `when`, such as " after the fix", is appended to
/// "To roll back" in the step's description.
pub(crate) fn suggest_rollback(run: &RunRecord, cluster: &ClusterRef, when: &str) -> NextStep {
    let from = &run.from;
    if is_template_the_users(run) {
        let description = format!(
            "To roll back{when}, set the template's image back to {from} with the configuration \
             that it had, then run"
        );
        return NextStep::run(description, run.resume_command(cluster));
    }
    // `upgrade rollback` could be refused on a Helm chart cluster, or after a take-over that is not
    // recorded yet. In those cases, suggest `upgrade rolling --to` instead.
    let command = if run.blue_green.is_none() && (run.template_image.is_some() || run.took_over) {
        build_rolling_command(run, cluster, from)
    } else {
        Command::baoctl("upgrade rollback", cluster)
    };
    NextStep::run(format!("To roll back{when}"), command)
}

/// Prefixes a step that undoes the run, if a GitOps tool would otherwise apply the target again.
pub(crate) fn require_git_revert(
    step: NextStep,
    run: &RunRecord,
    cluster: Option<&Cluster>,
) -> NextStep {
    let would_reapply = |it: &Cluster| !is(&it.spec.version, &run.from) && it.is_synced_from_git();
    if !cluster.is_some_and(would_reapply) {
        return step;
    }
    let description = format!(
        "{} (revert the commit in Git first, or the next sync applies it again)",
        step.description
    );
    NextStep {
        description,
        ..step
    }
}

/// The step that abandons a rollback and finishes the upgrade. Empty if the run is not a rollback.
pub(crate) fn suggest_finishing(run: &RunRecord, cluster: &ClusterRef) -> Vec<NextStep> {
    let step = |left: &Version| {
        if is_template_the_users(run) {
            let description = format!(
                "To finish the upgrade, set the template's image to {left} again, then run"
            );
            return NextStep::run(description, run.resume_command(cluster));
        }
        let command = match run.blue_green {
            Some(_) => Command::baoctl("upgrade bluegreen", cluster).flag("--to", left),
            None => build_rolling_command(run, cluster, left),
        };
        NextStep::run("To finish the upgrade", command)
    };
    run.abandoned.iter().map(step).collect()
}

/// The rollback step, if `spec.version` was set back to the run's original version and servers of
/// that version can still become leader.
pub(crate) fn requested_rollback(
    run: &RunRecord,
    observed: &Observation,
    cluster: &ClusterRef,
) -> Option<NextStep> {
    let asked = &observed.cluster.known()?.spec.version;
    let is_back = run.kind().target_source() == TargetSource::Spec
        && run.from != run.target.version
        && is(asked, &run.from);
    let is_open = irreversible::find_lockout(&run.from, run, observed).is_none();
    (is_back && is_open)
        .then(|| suggest_rollback(run, cluster, " to the version that the spec now names"))
}

/// Describes what to do before resuming a run whose target was changed outside baoctl.
pub(crate) fn resume_condition(run: &RunRecord, observed: &Observation) -> String {
    let asked = observed.cluster.known();
    let asked = asked.and_then(|cluster| cluster.spec.version.parse().ok());
    let can_lead = |version: &Version| irreversible::find_lockout(version, run, observed).is_none();
    let newest = newest(run);
    let from = &run.from;
    if run.kind().target_source() == TargetSource::Spec {
        "Then run".to_owned()
    } else if asked.is_none_or(|asked| may_switch_to(run, &asked, observed) && can_lead(&asked)) {
        "To continue with the current template".to_owned()
    } else if can_lead(from) {
        format!("Set the template to {newest} or newer, or back to {from}, then run")
    } else {
        format!("{from} can no longer lead. Set the template to {newest} or newer, then run")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::{Example, image},
        model::{kubernetes::workload::ContainerState, run::intent::Order},
    };

    #[test]
    fn a_pod_that_cannot_pull_its_image_allows_a_lower_target_only_if_it_has_the_run_image() {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.silent(2);
        for (tag, expected) in [("2.7.2", true), ("2.7.3", false)] {
            let pod = &mut world.voters_mut().pods[2];
            (pod.image, pod.ready) = (Some(image(tag)), false);
            pod.container = ContainerState::Waiting {
                reason: "ErrImagePull".to_owned(),
                message: None,
            };
            assert_eq!(
                may_switch_to(&world.run, &Version::new(2, 6, 6), &world.observed),
                expected,
                "{tag}"
            );
        }
    }
}
