//! Rolling upgrades, rollbacks and restarts of a Helm chart cluster.

use crate::{
    decide::{
        Decision,
        facts::{
            control::{record_removed, stored_run},
            start_steps_done::has_set_its_image,
        },
        safety::{gates, irreversible},
        steps::{
            changed_record, chart_partition, cure, no_old_leader, preparing, statefulset_step,
        },
        strategy::common,
        world::World,
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::Workload,
        names::Pool,
        run::{
            action::Action,
            blocker::Blocker,
            halt::{Halt, HaltReason},
            record::TemplateImage,
        },
    },
};

/// The next step of the run. The last step removes the run record, once a single observation shows
/// every pod healthy and on the target (S8). It also restores the update strategy.
/// A cure replaces only its own pods.
pub(crate) fn choose_next(world: &World<'_>, cluster: &Cluster) -> Decision {
    let cures = &world.run.cures;
    let replace = || match world.observed.voters.known() {
        Some(set) if !cures.is_empty() => common::record_new_facts(world)
            .or_else(|| irreversible::halt(world).map(Decision::Halt))
            .or_else(|| cure::next(world, set, cures)),
        _ => common::guard(world, || None)
            .or_else(|| no_old_leader::next(world))
            .or_else(|| statefulset_step::first(world)),
    };
    steps_before_replacement(world, cluster)
        .or_else(replace)
        .unwrap_or(Decision::Act(Action::RemoveRecord))
}

/// The steps before any pod is replaced: checks that the template is still the one in the run
/// record (S9), writes the record, waits for snapshot Jobs, and takes the snapshot. Returns `None`
/// once the run can proceed to the pods.
fn steps_before_replacement(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let run = world.run;
    if cluster.uid != run.target.cluster_uid {
        let name = &cluster.reference.name;
        let what = format!("StatefulSet {name} was deleted and recreated during the run");
        return Some(Decision::Halt(Halt::new(HaltReason::TargetChanged, what)));
    }
    let stored = match stored_run(run, cluster) {
        Ok(stored) => stored,
        Err(halt) => return Some(Decision::Halt(halt)),
    };
    let voters = match &world.observed.voters {
        Fact::Known(voters) => voters,
        Fact::Unknown(why) => return Some(Decision::unseen("the StatefulSet", why)),
    };
    if world.history.begun && stored.is_none() {
        // If every pod is upgraded, this run removed the record as its last step. Otherwise it was
        // removed externally.
        return Some(if run.is_cure() || all_pods_are_replaced(world, voters) {
            Decision::Done
        } else {
            Decision::Halt(record_removed())
        });
    }
    if let Some(decision) = changed_record::stop_if_changed(world, cluster) {
        return Some(decision);
    }
    if let Some(what) = describe_target_change(world, voters) {
        return Some(Decision::Halt(Halt::new(HaltReason::TargetChanged, what)));
    }
    if !world.history.begun && (stored != Some(run) || cluster.pause_requested.is_some()) {
        return Some(Decision::Act(Action::Begin {
            record: Box::new(run.clone()),
        }));
    }
    // A hold would recreate the pod from its earlier template, and no step-down follows that a Job could delay.
    if run.is_cure() {
        return preparing::snapshot(world);
    }
    if let Some(hold) = chart_partition::hold_between_pods(world, voters) {
        return Some(Decision::Act(hold));
    }
    if let Some(decision) = steps_after_setting_image(world, voters) {
        return Some(decision);
    }
    match &world.observed.active_jobs {
        Fact::Unknown(why) => return Some(Decision::unseen("the snapshot Jobs", why)),
        // A running snapshot blocks any step-down until it finishes (`docs/facts/openbao.md` O10).
        Fact::Known(jobs) if !jobs.is_empty() => {
            return Some(Decision::wait(Blocker::JobsRunning { jobs: jobs.clone() }));
        }
        Fact::Known(_) => {}
    }
    preparing::snapshot(world)
}

/// The steps after baoctl sets the image: store the new revision in the run record, then remove
/// baoctl's `managedFields` entry for the template. The order matters, because that entry may be
/// the only evidence that baoctl set the image.
fn steps_after_setting_image(world: &World<'_>, voters: &Workload) -> Option<Decision> {
    let run = world.run;
    // baoctl may have just set the image. Wait until the StatefulSet controller has observed the
    // template, because the new revision may be the only sign of that write.
    let is_pending = run.template_image == Some(TemplateImage::Pending);
    if is_pending && voters.is_managed_by_baoctl && !voters.is_observed() {
        return Some(Decision::wait(Blocker::NotObserved { pool: Pool::Voters }));
    }
    if !has_set_its_image(run, voters) {
        // Give up ownership of the template only in a run that sets the image. Other runs may lack
        // permission to write the StatefulSet.
        let owns = voters.is_managed_by_baoctl && run.template_image.is_some();
        return owns.then_some(Decision::Act(Action::DisownTemplate));
    }
    if !voters.is_observed() {
        return Some(Decision::wait(Blocker::NotObserved { pool: Pool::Voters }));
    }
    let mut record = run.clone();
    record.template_image = Some(TemplateImage::Written);
    record.target.revision = Some(voters.update_revision.clone());
    let stored = voters.image.clone();
    record.target.admitted_image = stored.filter(|stored| *stored != run.target.image);
    Some(Decision::Act(Action::Record {
        record: Box::new(record),
    }))
}

/// Describes any change to the replica count or template since the run started or resumed.
fn describe_target_change(world: &World<'_>, voters: &Workload) -> Option<String> {
    let target = &world.run.target;
    if voters.replicas != target.replicas {
        return Some(format!(
            "StatefulSet {} has {} replicas, but had {} when the run started",
            voters.name, voters.replicas, target.replicas
        ));
    }
    // The update revision is not known until the controller has observed the template.
    let is_same = !voters.is_observed()
        || target.revision.as_ref() == Some(&voters.update_revision)
        || has_set_its_image(world.run, voters);
    let is_pending = world.run.template_image == Some(TemplateImage::Pending);
    if is_same && (is_pending || target.is_image(voters.image.as_deref())) {
        return None;
    }
    let who = voters
        .template_by
        .as_deref()
        .unwrap_or("another user or controller");
    let what = format!(
        "{who} changed the pod template of StatefulSet {} during the run",
        voters.name
    );
    Some(match &voters.image {
        Some(image) if target.is_image(Some(image)) => what,
        Some(image) => format!("{what}: the image is now {image}"),
        None => format!("{what}: the template no longer specifies an image"),
    })
}

fn all_pods_are_replaced(world: &World<'_>, voters: &Workload) -> bool {
    // The controller may not have observed the restored update strategy yet, which changes no revision.
    let voters = &Workload {
        observed_generation: voters.generation,
        ..voters.clone()
    };
    let new = |pod: &&_| gates::is_new(pod, voters, world.run);
    voters.pods.iter().filter(new).count() == voters.replicas as usize
}
