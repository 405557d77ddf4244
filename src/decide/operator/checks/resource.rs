//! Checks of the OpenBaoCluster's spec and status.

use crate::{
    decide::{
        diagnosis::another_target,
        facts::target_reached::asks_for_target,
        operator::pinned_target,
        preflight::{Preflight, doubt},
        run_choice::declared,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{CheckId, finding::Finding},
        cluster::Cluster,
        fact::Fact,
        operator::{OperatorCluster, status::upgrade_status},
        server::node::NodeView,
    },
};

/// What to do about an upgrade that the operator has not finished.
fn take_over(preflight: &Preflight<'_>, cluster: &Cluster) -> [NextStep; 2] {
    [
        NextStep::run(
            "Wait for the operator, or pause it and continue its upgrade",
            declared::command_to_finish(cluster, &preflight.survey.observed),
        ),
        NextStep::run(
            "To see why the upgrade is stuck and how to roll back",
            Command::baoctl("status", &cluster.reference),
        ),
    ]
}

pub(crate) fn gitops_owner(
    preflight: &Preflight<'_>,
    cluster: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    const ID: CheckId = CheckId::ClusterGitopsOwner;
    let owners = operator.gitops_owners().join(", ");
    let run = preflight.run;
    if owners.is_empty() {
        return Finding::pass(ID, "no GitOps tool owns spec.version");
    }
    if asks_for_target(run, cluster) {
        return Finding::pass(ID, format!("{owners} already declares the target"));
    }

    let image = run.spec_image().map(|it| format!(" and spec.image {it}"));
    let target = format!(
        "spec.version {}{} to Git",
        run.target.version,
        image.unwrap_or_default()
    );
    let strategy = run
        .blue_green
        .as_ref()
        .map_or("upgrade rolling", |_| "upgrade bluegreen");
    let message = format!(
        "{owners} owns spec.version and declares {}. Its next sync would revert the target and \
         halt the upgrade with mixed versions",
        cluster.spec.version
    );
    let finding = Finding::warn(ID, message);
    if preflight.resuming {
        return finding.remedy(format!(
            "Suspend the sync until this run has finished, and commit {target}"
        ));
    }
    let warning = finding
        .run(
            "To declare the version in Git, first pause the operator",
            Command::baoctl("pause", &cluster.reference).arg("--wait"),
        )
        .remedy(format!("Commit {target}, and sync"))
        .run(
            "Then start the upgrade",
            Command::baoctl(strategy, &cluster.reference),
        );
    doubt::raise(preflight, warning)
}

pub(crate) fn strategy(
    preflight: &Preflight<'_>,
    cluster: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    const ID: CheckId = CheckId::ClusterStrategy;
    let coloured = preflight.run.kind().changes_membership();
    let restarts = preflight.run.is_restart();
    if cluster.uses_blue_green() && !coloured && !restarts {
        return Finding::fail(ID, "spec.upgrade.strategy is BlueGreen").run(
            "A rolling upgrade would conflict with the operator. To upgrade this cluster",
            Command::baoctl("upgrade bluegreen", &cluster.reference)
                .flag("--to", &preflight.run.target.version),
        );
    }
    if coloured && !cluster.uses_blue_green() {
        return Finding::fail(ID, "spec.upgrade.strategy is no longer BlueGreen").remedy(
            "Set spec.upgrade.strategy back to BlueGreen. An upgrade cannot switch strategies",
        );
    }
    let wanted = if cluster.uses_blue_green() {
        "BlueGreen"
    } else {
        "RollingUpdate"
    };
    match operator.status.accepted_strategy.as_deref() {
        None => Finding::pass(ID, wanted),
        Some(accepted) if accepted == wanted => Finding::pass(ID, wanted),
        Some(other) => Finding::fail(
            ID,
            format!("spec.upgrade.strategy is {wanted}, but the operator has accepted {other}"),
        )
        .remedy("Wait for the operator to accept the new strategy"),
    }
}

pub(crate) fn operation_lock(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    const ID: CheckId = CheckId::ClusterOperationLock;
    match cluster.lock() {
        None => Finding::pass(ID, "free"),
        Some(lock) if lock.holder == preflight.run.holder() || lock.is_baoctl() => {
            Finding::pass(ID, format!("held by {}", lock.holder))
        }
        Some(_)
            if preflight.resuming
                && !preflight.run.kind().holds_lock()
                && cluster.is_locked_for_upgrade() =>
        {
            Finding::pass(ID, "the operator holds it for this upgrade")
        }
        Some(lock) if lock.is_for_backup() && cluster.is_paused() => {
            Finding::pass(ID, "the paused operator has kept the lock of a backup")
        }
        Some(lock) if preflight.intent.take_over && lock.may_be_taken_over() => Finding::warn(
            ID,
            format!(
                "the operation lock is held by {}; the run takes it over",
                lock.holder
            ),
        ),
        Some(lock) => Finding::fail(
            ID,
            format!(
                "the operation lock is held by {} for {}{}",
                lock.holder,
                lock.operation,
                lock.message
                    .as_ref()
                    .map_or_default(|message| format!(": {message}"))
            ),
        )
        .steps([if lock.may_be_taken_over() {
            NextStep::run(
                "Wait for the operation to finish. If the operator is stuck, take over",
                declared::command_to_finish(cluster, &preflight.survey.observed),
            )
        } else {
            NextStep::note(
                "Wait for the operation to finish, because it replaces the servers' data",
            )
        }]),
    }
}

pub(crate) fn check_unfinished(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    const ID: CheckId = CheckId::ClusterUnfinishedUpgrade;
    if let Fact::Unknown(why) = &cluster.run {
        return Finding::unknown(ID, format!("the run record cannot be read: {why}"));
    }
    let run = preflight.run;
    if preflight.resuming
        && let Some(what) = pinned_target::describe_other_version(run, cluster)
            .or_else(|| pinned_target::describe_reverted_spec(run, cluster))
    {
        if let Some(step) = another_target::to_corrected_spec(run, &preflight.survey.observed) {
            return Finding::fail(ID, what).steps([step]);
        }
        let patch = pinned_target::patch_to_target(run, cluster);
        return Finding::fail(ID, what)
            .run("To continue, restore the target version", patch)
            .remedy("Then repeat this command")
            .steps(another_target::requested_rollback(
                run,
                &preflight.survey.observed,
                &cluster.reference,
            ));
    }
    let blue_green = cluster
        .blue_green()
        .filter(|status| !status.is_idle())
        .and_then(|status| status.phase.as_ref());
    let ours = preflight.resuming && preflight.run.kind().changes_membership();
    if let Some(phase) = blue_green
        && ours
    {
        return Finding::pass(
            ID,
            format!("the run continues the upgrade from phase {phase}"),
        );
    }
    if let Some(phase) = blue_green {
        let message = format!("the operator's blue/green upgrade is in phase {phase}");
        return Finding::fail(ID, message).steps(take_over(preflight, cluster));
    }
    match upgrade_status(cluster) {
        None => Finding::pass(ID, "none"),
        Some(upgrade) if preflight.resuming || preflight.intent.take_over => Finding::pass(
            ID,
            format!(
                "the run continues the upgrade from {} to {}",
                upgrade.from_version, upgrade.target_version
            ),
        ),
        Some(upgrade) => Finding::fail(
            ID,
            format!(
                "the operator started an upgrade from {} to {} and has not finished it (partition \
                 {})",
                upgrade.from_version, upgrade.target_version, upgrade.current_partition
            ),
        )
        .steps(take_over(preflight, cluster)),
    }
}

pub(crate) fn check_initialized(
    preflight: &Preflight<'_>,
    _: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    let mut nodes = preflight.survey.observed.nodes.values();
    let is_initialized = |node: &NodeView| {
        let health = node.health.known();
        health.is_some_and(|health| health.initialized)
    };
    if operator.status.initialized {
        Finding::pass(CheckId::ClusterInitialized, "status.initialized")
    } else if preflight.resuming && nodes.any(is_initialized) {
        // Only warn: the status was cleared during the run, and a paused operator does not
        // rewrite it.
        Finding::warn(
            CheckId::ClusterInitialized,
            "status.initialized is not true, but the servers report that they are initialized",
        )
    } else {
        Finding::fail(
            CheckId::ClusterInitialized,
            "status.initialized is not true",
        )
        .remedy("Wait for the operator to initialize the cluster")
    }
}

pub(crate) fn profile_set(_: &Preflight<'_>, _: &Cluster, operator: &OperatorCluster) -> Finding {
    match &operator.spec.profile {
        Some(profile) => Finding::pass(CheckId::ClusterProfileSet, profile),
        None => Finding::fail(
            CheckId::ClusterProfileSet,
            "spec.profile is empty, so the operator does not reconcile the cluster",
        )
        .remedy("Set spec.profile to Hardened or Development"),
    }
}

pub(crate) fn break_glass(
    preflight: &Preflight<'_>,
    _: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    if operator.status.break_glass && preflight.run.took_over {
        Finding::warn(
            CheckId::ClusterBreakGlass,
            "the operator is in break-glass mode, and stays in it after this run",
        )
        .remedy("After the run has finished, set spec.breakGlassAck")
    } else if operator.status.break_glass {
        Finding::fail(
            CheckId::ClusterBreakGlass,
            "the operator is in break-glass mode and requires manual recovery",
        )
        .remedy("Follow status.breakGlass.steps, then set spec.breakGlassAck")
    } else {
        Finding::pass(CheckId::ClusterBreakGlass, "not active")
    }
}

pub(crate) fn not_paused_by_other(preflight: &Preflight<'_>, cluster: &Cluster) -> Finding {
    let told = cluster.pause_requested.is_some();
    if cluster.is_paused() && !preflight.resuming && !told {
        Finding::warn(
            CheckId::ClusterNotPausedByOther,
            "spec.paused is already true, and stays true after the run",
        )
    } else {
        Finding::pass(
            CheckId::ClusterNotPausedByOther,
            "not paused outside baoctl",
        )
    }
}
