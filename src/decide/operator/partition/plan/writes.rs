//! Lists one example of each kind of write that a run will make, so that preflight can dry-run
//! them.

use crate::{
    decide::{
        operator::{
            declaration,
            partition::{
                blue_green::{allow_labels, configure_replicas, must_retain},
                rendering,
            },
        },
        planning::planned_writes::{evict_voter, release, set_image},
    },
    model::{
        blue_green::{
            blue_green_run::BlueGreenRun,
            colour_parts::ColourParts,
            status::{BlueGreenPhase, BlueGreenStatus},
        },
        cluster::Cluster,
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, Hold},
            intent::DriverChange,
            record::RunRecord,
        },
    },
};

/// One example of each kind of write that the run will make, in a form that can be dry-run now.
pub(crate) fn list(run: &RunRecord, observed: &Observation) -> Vec<Action> {
    if let Some(colours) = &run.blue_green {
        return of_blue_green(run, colours, observed);
    }
    let lock = Action::TakeLock { displaced: None };
    let begin = Action::Begin {
        record: Box::new(run.clone()),
    };
    if run.is_restart() {
        let eviction = evict_voter(run, observed);
        return [begin]
            .into_iter()
            .chain(eviction)
            .chain([lock, Action::Complete])
            .collect();
    }
    let publish = Action::Publish {
        current_partition: run.target.replicas,
        completed_pods: Vec::new(),
    };
    let mut writes = vec![
        lock,
        begin,
        declaration::choose_dry_run(run, observed),
        publish,
    ];
    if !run.cr_only {
        for pool in [Pool::ReadReplicas, Pool::Voters] {
            writes.extend(of_pool(run, observed, pool));
        }
    }
    writes.push(Action::Complete);
    writes
}

/// The writes that replace the pods of one StatefulSet.
fn of_pool(run: &RunRecord, observed: &Observation, pool: Pool) -> Vec<Action> {
    let workload = observed.workload(pool);
    let Some(workload) = workload.filter(|workload| workload.replicas > 0) else {
        return Vec::new();
    };
    let mut writes = vec![Action::Hold {
        pool,
        hold: Hold::Partition(workload.replicas),
    }];
    if pool == Pool::Voters {
        writes.push(Action::Hold {
            pool,
            hold: Hold::OnDelete,
        });
    }
    // Skip the image write if the operator pinned a digest, because admission may deny the tag.
    let is_pinned =
        run.target.admitted_image.is_some() && run.target.admitted_image == workload.image;
    if !is_pinned && rendering::find_unwaived_need(run, observed, DriverChange::None).is_none() {
        writes.push(set_image(run, pool));
    }
    writes.extend(release(run, observed, pool, workload));
    writes.push(Action::Unhold { pool });
    writes
}

/// The writes of a blue/green run. Membership changes, and deletions of objects that do not exist
/// yet, cannot be dry-run.
fn of_blue_green(
    run: &RunRecord,
    run_colours: &BlueGreenRun,
    observed: &Observation,
) -> Vec<Action> {
    let mut writes = vec![
        Action::TakeLock { displaced: None },
        Action::Begin {
            record: Box::new(run.clone()),
        },
        Action::declare(run),
    ];
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let mut status = BlueGreenStatus::at_rest(run_colours.blue.clone(), run.from_image.clone());
    let mut serving = &run_colours.blue;
    if run.abandoned.is_none() {
        serving = &run_colours.green;
        status = BlueGreenStatus {
            green_revision: Some(serving.clone()),
            ..status.entering(BlueGreenPhase::DeployingGreen, run.started_at)
        };
    }
    writes.push(Action::WritePhase {
        status: Box::new(status),
    });
    if run.abandoned.is_none() {
        writes.extend(creation_of_green(run, run_colours, observed));
    }
    writes.extend(configure_replicas(run, observed));
    writes.extend(of_pool(run, observed, Pool::ReadReplicas));
    if parts.is_some_and(|parts| parts.services_to_move(serving).next().is_some()) {
        writes.push(Action::MoveService {
            revision: serving.clone(),
        });
    }
    let blue =
        (observed.cluster.known()).map(|it| run_colours.blue.statefulset(&it.reference.name));
    let mut sets = observed.workloads();
    let blue = sets.find(|set| Some(&set.name) == blue.as_ref());
    if run.abandoned.is_none() && blue.is_some_and(|blue| must_retain(run_colours, blue)) {
        writes.push(Action::RetainVolumes {
            revision: run_colours.blue.clone(),
        });
    }
    let resource = observed.cluster.known();
    let hook = resource.and_then(Cluster::pre_promotion_hook);
    if let Some(hook) = hook
        && run.abandoned.is_none()
    {
        writes.push(Action::RunHook {
            image: hook.image.clone(),
        });
    }
    writes.push(Action::Complete);
    writes
}

fn creation_of_green(
    run: &RunRecord,
    colours: &BlueGreenRun,
    observed: &Observation,
) -> Vec<Action> {
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let mut writes = Vec::from_iter(allow_labels(run, observed));
    if parts.is_some_and(ColourParts::founds) {
        writes.push(Action::EmptySelfInit);
    }
    if !observed.has_green(&colours.green) {
        if parts.is_some_and(|parts| parts.green_config.is_none()) {
            writes.push(Action::CreateConfig {
                revision: colours.green.clone(),
            });
        }
        writes.push(Action::CreateStatefulSet {
            revision: colours.green.clone(),
            image: run.target.image.clone(),
        });
    }
    writes
}
