//! Detects changes to the spec that conflict with the run's target. The target is fixed, so such a
//! change halts the run (S9).

use serde_json::json;

use crate::{
    decide::{
        facts::{start_steps_done::is_declared, target_reached::asks_for_target, versions::is},
        world::World,
    },
    model::{
        advice::command::Command,
        cluster::Cluster,
        names::ClusterRef,
        operation_lock::OperationLock,
        operator::status::upgrade_status,
        run::{
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
};

/// Returns a halt if the replicas, version or image in the spec no longer match the run.
pub(crate) fn halt_if_changed(world: &World<'_>, cluster: &Cluster) -> Option<Halt> {
    let run = world.run;
    let halt = |what: String| Some(Halt::new(HaltReason::TargetChanged, what));
    if cluster.spec.replicas != run.target.replicas {
        return halt(format!(
            "spec.replicas is {}, but was {} when the run started",
            cluster.spec.replicas, run.target.replicas
        ));
    }
    if let Some(what) = describe_other_version(run, cluster) {
        return halt(what);
    }
    let declared = is(&cluster.spec.version, &run.target.version);
    // Check `spec.image` only after this process has written `status.upgrade`. Before that, a
    // mismatch is normal: a run may be resumed with another image, which baoctl has not written to
    // the spec yet. A restart keeps its image, so it is always checked.
    let image = cluster.spec.image.as_deref();
    if declared
        && (world.history.published.is_some() || run.is_restart())
        && image.is_some_and(|image| image != run.target.image)
    {
        return halt(format!(
            "spec.image is {}, but the run's target is {}",
            image.unwrap_or_default(),
            run.target.image
        ));
    }
    None
}

/// Describes an unexpected `spec.version` and who wrote it. The run's target version is always
/// accepted. Its original version and its earlier targets are accepted only until `status.upgrade`
/// names the current target.
#[must_use]
pub(crate) fn describe_other_version(run: &RunRecord, cluster: &Cluster) -> Option<String> {
    let version = cluster.spec.version.as_str();
    let declared = is(version, &run.target.version);
    let mut earlier = run
        .abandoned
        .iter()
        .chain(&run.superseded)
        .chain([&run.from]);
    let expected = earlier.any(|earlier| is(version, earlier));
    if declared || (expected && !has_begun(run, cluster)) {
        return None;
    }
    let writers = cluster
        .operator()?
        .version_owners
        .iter()
        .map(String::as_str);
    let others: Vec<&str> = writers.filter(|owner| *owner != "baoctl").collect();
    let by = if others.is_empty() {
        String::new()
    } else {
        format!(" (written by {})", others.join(", "))
    };
    let target = &run.target.version;
    Some(format!(
        "spec.version is {version}{by}, but the run's target is {target}"
    ))
}

/// Returns a description of the mismatch if someone changed the spec away from the target during a
/// blue/green upgrade. Such a change is dangerous: if the spec is set back to the current version
/// during a phase, the operator deletes green (`docs/facts/operator.md` P33).
///
/// baoctl writes the target to the spec before it writes any phase to the status (S9). So if the
/// status has a phase and the spec lacks the target, the spec was changed afterwards.
#[must_use]
pub(crate) fn describe_reverted_spec(run: &RunRecord, cluster: &Cluster) -> Option<String> {
    if run.abandoned.is_some() {
        return None;
    }
    let colours = run.blue_green.as_ref()?;
    let status = cluster.blue_green()?;
    let under_way = !status.is_idle() && status.green_revision.as_ref() == Some(&colours.green);
    // Accept a missing `spec.image` after a takeover: an upgrade that the operator started does not
    // need it.
    let is_taken_over = run.took_over && asks_for_target(run, cluster);
    (under_way && !is_declared(run, cluster) && !is_taken_over).then(|| {
        format!(
            "the spec names {} ({}), but the run's target is {} ({})",
            cluster.spec.version,
            cluster.spec.image.as_deref().unwrap_or("no image"),
            run.target.version,
            run.target.image
        )
    })
}

/// Whether the spec conflicts with the run's target.
#[must_use]
pub(crate) fn asks_for_another(run: &RunRecord, cluster: &Cluster) -> bool {
    cluster.spec.replicas != run.target.replicas
        || describe_other_version(run, cluster).is_some()
        || describe_reverted_spec(run, cluster).is_some()
        || (has_begun(run, cluster) && !is_declared(run, cluster))
}

pub(crate) fn patch_to_target(run: &RunRecord, cluster: &Cluster) -> Command {
    let target = &run.target;
    let spec = json!({
        "version": cluster.spell(&target.version), "image": run.spec_image(),
        "replicas": target.replicas,
    });
    let ClusterRef { namespace, name } = &cluster.reference;
    let command = Command::kubectl(namespace, "patch openbaocluster").arg(name);
    command.merge_patch(&json!({ "spec": spec }))
}

/// Whether `status.upgrade` names the run's target. baoctl writes that only after it has updated
/// the spec.
fn has_begun(run: &RunRecord, cluster: &Cluster) -> bool {
    let upgrade = upgrade_status(cluster);
    upgrade.is_some_and(|upgrade| is(&upgrade.target_version, &run.target.version))
}

/// Describes who holds the lock and, if known, why.
#[must_use]
pub(crate) fn describe_lock_holder(
    lock: &OperationLock,
    run: &RunRecord,
    cluster: &Cluster,
) -> String {
    let held = format!(
        "the operation lock ({}) is held by {}",
        lock.operation, lock.holder
    );
    if lock.is_baoctl() {
        return held;
    }
    let why =
        describe_other_version(run, cluster).map_or_else(String::new, |why| format!(": {why}"));
    format!("{held}, so the operator is running its own operation{why}")
}
