//! Holds the rollout of a chart cluster with `RollingUpdate` for the duration of a pause.

use super::{TRIES, wait_before_retry};
use crate::{
    commands::connect::{lease_holder::driver, session::KubeSession},
    decide::assessment::{finish_rollout, is_rollout_pending},
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        exit_code::ExitCode,
        fact::Fact,
        kubernetes::{
            chart_hold::{ALL_PODS, ChartHold, print_role},
            workload::Workload,
        },
        names::Pool,
        run::action::Hold,
    },
    ports::{
        Checkpoints as _, Clock, Freshness, Leases as _, PortError, Workloads as _, WriteMode,
        of_requests, within,
    },
    ui::document::UpgradeResult,
};

/// Whether a new pod template would make Kubernetes replace the pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::commands) enum Rollout {
    /// It would not, or a running upgrade sets the hold when it stops.
    Controlled,
    Unheld,
}

/// Sets the hold if the cluster needs one, and adds the outcome to the result of `pause`.
pub(super) async fn set<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
    result: &mut UpgradeResult,
) -> Result<Rollout, Error> {
    let hold = kubernetes.kube.chart_hold();
    let cluster = kubernetes.kube.reference();
    if hold == ChartHold::Unneeded {
        return Ok(Rollout::Controlled);
    }
    let (why, remedy) = match hold.obstacle() {
        Some(obstacle) => obstacle,
        None => match retried(kubernetes, || write(kubernetes)).await {
            Ok(None) => return Ok(Rollout::Controlled),
            Ok(Some(set)) => {
                result.message.get_or_insert_default().push_str(
                    ". The rollout is held: a new template replaces no pod until you run the \
                     upgrade. Do not use Helm's --force-replace or Flux's upgrade.force, which \
                     remove the hold",
                );
                if is_rollout_pending(&set, &kubernetes.kube.chart_hold()) && set.is_observed()
                    || set.is_rolling()
                {
                    result.advise(finish_rollout(cluster, &set));
                }
                return Ok(Rollout::Controlled);
            }
            // The Role for `pause` alone may not write the StatefulSet.
            Err(error @ PortError::Forbidden(_)) => (error.to_string(), print_role(cluster)),
            Err(error) => {
                let message =
                    format!("the cluster is paused, but holding its rollout failed: {error}");
                return Err(Error::new(Error::from(error).exit_code(), message).run(
                    "Before you change the template, run",
                    Command::baoctl("pause", cluster),
                ));
            }
        },
    };
    result
        .message
        .get_or_insert_default()
        .push_str(". The rollout is not held");
    result.warnings.push(format!(
        "Kubernetes replaces the pods without checks as soon as the template changes, because \
         baoctl cannot hold the rollout: {why}"
    ));
    let steps: Vec<NextStep> = [remedy]
        .into_iter()
        .chain(result.next_steps.clone())
        .collect();
    result.advise(steps);
    Ok(Rollout::Unheld)
}

/// Returns the StatefulSet as it was before the hold, or `None` if this command need not hold it.
async fn write<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
) -> Result<Option<Workload>, PortError> {
    let kube = kubernetes.with_deadlines();
    let (cluster, set) = read(kubernetes).await?;
    let (holder, _) = driver(Fact::Known(kube.lease().await?), kubernetes.clock.wall());
    // A running upgrade may have released a pod, and sets the hold itself when it stops.
    let is_running = cluster.run != Fact::Known(None) && holder != Fact::Known(None);
    // A pause also undoes the user's temporary switch to `OnDelete`, unless a repair relies on it.
    let is_switched = matches!(kubernetes.kube.chart_hold(), ChartHold::Set { .. })
        && !cluster.has_unfinished_repair();
    if is_running || set.partition().is_none() && !is_switched {
        return Ok(None);
    }
    if set.partition() < Some(ALL_PODS) {
        kube.hold(&set, Hold::Partition(ALL_PODS), WriteMode::Real)
            .await?;
    }
    Ok(Some(set))
}

/// Ends the hold, if there is one. Refuses if Kubernetes would then replace a pod.
pub(super) async fn end<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
) -> Result<(), Error> {
    let kube = &kubernetes.kube;
    if !matches!(kube.chart_hold(), ChartHold::Set { .. }) {
        return Ok(());
    }
    let pending = retried(kubernetes, || async {
        let (_, set) = read(kubernetes).await?;
        if !set.is_observed() {
            return Err(PortError::no_answer(
                "the StatefulSet controller has not processed the latest change",
            ));
        }
        if is_rollout_pending(&set, &kube.chart_hold()) {
            return Ok(Some(set));
        }
        let restore = kube.end_chart_hold(&set.resource_version, WriteMode::Real);
        within(
            &kubernetes.clock,
            of_requests(kubernetes.request_timeout),
            restore,
        )
        .await
        .map(|()| None)
    });
    match pending.await {
        Ok(None) => Ok(()),
        Ok(Some(set)) => {
            let message = format!(
                "cannot end the pause: the template of StatefulSet {} has changed, and Kubernetes \
                 would replace the pods without checks. The rollout is still held",
                set.name
            );
            Err(Error::new(ExitCode::PreflightFailed, message)
                .steps(finish_rollout(kube.reference(), &set))
                .hint("Or revert the template, and run this command again"))
        }
        Err(error @ PortError::Forbidden(_)) => {
            Err(Error::from(error).steps([print_role(kube.reference())]))
        }
        Err(error) => Err(error.into()),
    }
}

async fn read<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
) -> Result<(Cluster, Workload), PortError> {
    let kube = kubernetes.with_deadlines();
    let cluster = kube.cluster(Freshness::Fresh).await?;
    let set = kube
        .workload(&cluster, Pool::Voters, Freshness::Fresh)
        .await?;
    let set =
        set.ok_or_else(|| PortError::NotFound(format!("statefulset {}", cluster.reference)))?;
    Ok((cluster, set))
}

async fn retried<T, C: Clock, F: Future<Output = Result<T, PortError>>>(
    kubernetes: &KubeSession<C>,
    attempt: impl Fn() -> F,
) -> Result<T, PortError> {
    let mut tries = 0;
    loop {
        tries += 1;
        match Box::pin(attempt()).await {
            Err(error) if error.is_transient() && tries < TRIES => {
                wait_before_retry(&kubernetes.clock, &error).await;
            }
            result => return result,
        }
    }
}
