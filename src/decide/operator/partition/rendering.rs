//! Lets the operator render the pod template of a rolling upgrade.
//!
//! Normally baoctl sets only the image. If the operator would also change other parts of the
//! template, it would replace every pod again after the run, without a step-down. To avoid that,
//! baoctl unpauses the operator until it has written its template, and then replaces each pod once.
//!
//! Three things keep the unpaused operator from replacing pods: the partition, the operation lock,
//! and a failure in `status.upgrade` (`docs/facts/operator.md` P45). All three are stored in the
//! cluster, so no pod is replaced if baoctl crashes. From 0.6.3, the operator turns the partition
//! into `OnDelete`, so a pod that is deleted meanwhile gets the new template.

use crate::{
    decide::{
        Decision,
        operator::{
            template::{Reason, pause_again, pools, wait_for_operator},
            template_waiver,
            template_waiver::CHECK,
        },
        world::World,
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::{UpdateStrategy, Workload},
        names::{ClusterRef, Pool},
        observation::Observation,
        operator::{spec::ImageFailurePolicy, status::upgrade_status},
        platform::Platform,
        run::{
            action::{Action, Hold},
            blocker::Blocker,
            halt::{Halt, HaltReason},
            intent::DriverChange,
            plan::PlanStep,
            record::RunRecord,
            run_kind::{PartitionRun, RunKind},
        },
    },
};

/// The maximum number of times that one process unpauses the operator.
const ATTEMPTS: u32 = 3;

/// Why the operator has to render the template. Returns `None` if that is unnecessary, impossible
/// or already done. Does not consider whether the user waived the check.
pub(crate) fn find_need(
    run: &RunRecord,
    observed: &Observation,
    to: DriverChange,
) -> Option<Reason> {
    let is_rendered = |workload: &Workload| {
        let rendered = workload.rendered.as_ref();
        run.target.is_image(workload.image.as_deref())
            && rendered.is_none_or(|it| run.target.is_image(Some(&it.image)))
    };
    let reason = reason(run, observed.cluster.known()?, to)?;
    (!pools(observed).all(|(_, workload)| is_rendered(workload))).then_some(reason)
}

/// Why the operator has to render the template. Returns `None` if it does not have to, or if the
/// user waived that.
pub(crate) fn find_unwaived_need(
    run: &RunRecord,
    observed: &Observation,
    to: DriverChange,
) -> Option<Reason> {
    if template_waiver::is_waived(run) {
        return None;
    }
    find_need(run, observed, to)
}

fn reason(run: &RunRecord, cluster: &Cluster, to: DriverChange) -> Option<Reason> {
    let (RunKind::Partition(PartitionRun::Rolling), Platform::Operator(profile)) =
        (run.kind(), cluster.platform())
    else {
        return None;
    };
    // Ignore earlier targets of this run that the operator refuses to upgrade to, because it never
    // rendered their listener configuration.
    let former_targets = run.abandoned.iter().chain(&run.superseded);
    let mut earlier = former_targets
        .filter(|version| !profile.refuses_upgrade(&run.from, version))
        .chain([&run.from]);
    let reads_certificates = !cluster.spec.plain_http && cluster.acme_domain().is_none();
    if !profile.renders_held_templates() {
        None
    } else if cluster.verifies_images() {
        Some(Reason::Verification)
    } else if reads_certificates
        && earlier.any(|version| profile.changes_listener(version, &run.target.version))
    {
        Some(Reason::Configuration)
    } else {
        (to == DriverChange::ToOperator && profile.guards_template()).then_some(Reason::HandOver)
    }
}

/// The warning for a finished run after which the operator may still change the template.
pub(crate) fn pending_rollout(
    run: &RunRecord,
    cluster: &Cluster,
    policy: ImageFailurePolicy,
) -> Option<String> {
    let reason = reason(run, cluster, DriverChange::None)?;
    if template_waiver::is_waived(run) {
        return Some(format!(
            "you waived {CHECK}: when the operator next reconciles the cluster, it {reason}, and \
             can restart every pod again without a step-down"
        ));
    }
    // The operator pins every verified image to a digest, so an image without one failed
    // verification.
    let image = run
        .target
        .admitted_image
        .as_ref()
        .unwrap_or(&run.target.image);
    let is_unverified = reason == Reason::Verification && !image.contains('@');
    (is_unverified && policy == ImageFailurePolicy::Warn).then(|| {
        format!(
            "the operator could not verify {image} and used it anyway, because \
             spec.imageVerification.failurePolicy is Warn. If a later verification succeeds, the \
             operator pins the digest and restarts every pod without a step-down"
        )
    })
}

/// The plan step in which the operator renders the template.
pub(crate) fn plan_step(cluster: &ClusterRef, reason: Reason) -> PlanStep {
    let text = format!(
        "hold every pod and unpause the operator until it has rendered the pod template, because \
         it {reason}"
    );
    let writes = format!(
        "openbaocluster/{} status.upgrade.failure, spec.paused",
        cluster.name
    );
    PlanStep::writing(&text, writes)
}

/// Whether every StatefulSet's template already has the target image. If so, the run upgrades the
/// pods first and lets the operator render afterwards. Rendering needs a partition above every pod,
/// and the partition cannot be raised while only some pods are upgraded.
pub(crate) fn has_image(run: &RunRecord, observed: &Observation) -> bool {
    pools(observed).all(|(_, workload)| run.target.is_image(workload.image.as_deref()))
}

fn is_partitioned(workload: &Workload) -> bool {
    matches!(workload.strategy, UpdateStrategy::RollingUpdate { partition, .. }
        if partition >= workload.replicas)
}

/// The next step towards unpausing the operator, if it has to render the template.
pub(crate) fn start(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    find_unwaived_need(world.run, world.observed, world.driver_change)?;
    let observed = world.observed;
    if let (Fact::Unknown(why), _) | (_, Fact::Unknown(why)) =
        (&observed.voters, &observed.read_replicas)
    {
        return Some(Decision::unseen("the StatefulSets", why));
    }
    if world.history.rendering.attempts >= ATTEMPTS && !world.history.rendering.is_open() {
        let message = format!(
            "baoctl unpaused the operator {ATTEMPTS} times, but the pod templates do not have the \
             image {}",
            world.run.target.image
        );
        let halt = Halt::new(HaltReason::TemplateNotRendered, message);
        return Some(Decision::Halt(halt));
    }
    for (pool, workload) in pools(observed) {
        // Keep the pods from being replaced with a partition, not with `OnDelete`: the unpaused
        // operator turns `OnDelete` into a rollout (P20).
        if !is_partitioned(workload) {
            let hold = Hold::Partition(workload.replicas);
            return Some(Decision::Act(Action::Hold { pool, hold }));
        }
        if !workload.is_observed() {
            return Some(Decision::wait(Blocker::NotObserved { pool }));
        }
    }
    Some(match upgrade_status(cluster) {
        None => Decision::Act(Action::Publish {
            current_partition: world.run.target.replicas,
            completed_pods: Vec::new(),
        }),
        Some(upgrade) if upgrade.failure_reason.is_none() => Decision::Act(Action::HoldUpgrade),
        // Do not unpause while a request to stop the run is pending: unpausing would discard the
        // request.
        Some(_) if cluster.pause_requested.is_some() => wait_for_operator(cluster),
        Some(_) => Decision::Act(Action::Unpause),
    })
}

/// The next step while this process has the operator unpaused: wait for the rendered template,
/// record its image, and pause the operator again. If a StatefulSet's update strategy would let
/// Kubernetes replace a pod, pause the operator at once.
pub(crate) fn await_template(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let pause = pause_again(world)?;
    let mut pools = pools(world.observed).map(|(_, workload)| workload);
    let is_held = |it: &Workload| it.strategy == UpdateStrategy::OnDelete || is_partitioned(it);
    if !pools.all(is_held) {
        return Some(Decision::Act(pause));
    }
    let Some(voters) = world.observed.voters.known() else {
        return Some(wait_for_operator(cluster));
    };
    let is_current = |(_, workload): (Pool, &Workload)| {
        let rendered = workload.rendered.as_ref();
        rendered.is_some_and(|it| it.generation >= cluster.generation)
    };
    if !self::pools(world.observed).all(is_current) {
        return Some(wait_for_operator(cluster));
    }
    if !world.run.target.is_image(voters.image.as_deref()) {
        let mut record = Box::new(world.run.clone());
        record.target.admitted_image.clone_from(&voters.image);
        return Some(Decision::Act(Action::Record { record }));
    }
    Some(Decision::Act(pause))
}
