//! Reads the blue/green resources for an observation.

use super::{Kube, Ports};
use crate::{
    engine::WithDeadlines,
    model::{
        blue_green::{
            colour_parts::ColourParts, hook::HookJob, revision::Revision, status::BlueGreenPhase,
        },
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::Workload,
        names::Pool,
    },
    ports::{BaoNodes, Clock, Colours, Freshness, PortError, Workloads},
};

/// During a blue/green upgrade, reads the StatefulSet that the status does not name as blue. That
/// is green's until the status lists green's revision as the current (blue) one, and the old blue's
/// afterwards.
///
/// Also returns the resources that `parts` reads. If `known` is given, it is used instead of
/// reading them again.
pub(super) async fn of_run<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    cluster: &Cluster,
    freshness: Freshness,
    known: Option<Fact<Option<ColourParts>>>,
) -> (Fact<Option<Workload>>, Fact<Option<ColourParts>>) {
    let Some((blue, green)) = cluster.blue_green_revisions() else {
        return (Fact::Known(None), Fact::Known(None));
    };
    let blue = &blue;
    let green = &green;
    let other = if cluster.blue_revision() == Some(green) {
        blue
    } else {
        green
    };
    let (other, read) = futures::join!(ports.kube.coloured(cluster, other, freshness), async {
        match known {
            Some(known) => known,
            // Boxed, so that observations without blue/green do not reserve space for its requests.
            None => Box::pin(parts(ports, cluster, blue, green))
                .await
                .map(Some)
                .into(),
        }
    },);
    (other.into(), read)
}

/// Reads the voters' StatefulSet. In phase `Cleanup`, falls back to green's, because the operator
/// deletes blue's before it updates the status.
pub(super) async fn voters<K: Kube, C: Clock>(
    kube: &WithDeadlines<'_, K, C>,
    cluster: &Cluster,
    freshness: Freshness,
) -> Result<Option<Workload>, PortError> {
    let named = kube.workload(cluster, Pool::Voters, freshness).await?;
    let status = cluster.blue_green();
    let cleanup = status.filter(|status| status.phase == Some(BlueGreenPhase::Cleanup));
    let recorded = || Some(cluster.blue_green_revisions()?.1);
    match cleanup.and_then(|status| status.green_revision.clone().or_else(recorded)) {
        Some(green) if named.is_none() => Box::pin(kube.coloured(cluster, &green, freshness)).await,
        _ => Ok(named),
    }
}

/// Reads the Job of the pre-promotion hook, if there is a blue/green run and a hook is configured.
pub(super) async fn hook<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    cluster: &Cluster,
    has_run: bool,
) -> Result<Option<HookJob>, PortError> {
    if !has_run || cluster.pre_promotion_hook().is_none() {
        return Ok(None);
    }
    ports.kube.hook_job(cluster).await
}

/// Reads the objects that depend on which revision serves, other than the StatefulSets.
pub(super) async fn parts<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    cluster: &Cluster,
    blue: &Revision,
    green: &Revision,
) -> Result<ColourParts, PortError> {
    let kube = ports.kube;
    // The Roles that earlier releases of baoctl printed do not allow this read.
    let server_role = async {
        match kube.server_role(cluster).await {
            Err(error @ PortError::Forbidden(_)) => Ok(Fact::Unknown(error.into())),
            read => read.map(Fact::Known),
        }
    };
    let (
        public_service,
        other_services,
        server_role,
        self_init,
        green_config,
        blue_config,
        replica_config,
        green_volumes,
        blue_volumes,
    ) = futures::try_join!(
        kube.public_service(cluster),
        kube.other_services(cluster),
        server_role,
        kube.self_init(cluster),
        kube.config_of(cluster, green),
        kube.config_of(cluster, blue),
        kube.replica_config(cluster),
        kube.volumes(cluster, green),
        kube.volumes(cluster, blue),
    )?;
    Ok(ColourParts {
        public_service,
        other_services,
        self_init,
        green_config,
        blue_config,
        replica_config,
        server_role,
        green_volumes,
        blue_volumes,
    })
}

/// Fills in the blue revision of a cluster that uses the blue/green strategy. The status lacks it
/// before the first blue/green upgrade, so it is taken from the run record or from the only
/// StatefulSet.
pub(super) async fn fill_in_blue_revision<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    mut cluster: Cluster,
) -> Cluster {
    if !cluster.uses_blue_green() || cluster.blue_revision().is_some() {
        return cluster;
    }
    let run = cluster.run.known().and_then(Option::as_ref);
    let pinned = run.and_then(|run| Some(run.blue_green.as_ref()?.blue.clone()));
    let blue = match pinned {
        Some(blue) => Some(blue),
        None => match ports.kube.revisions(&cluster).await.as_deref() {
            Ok([only]) => Some(only.clone()),
            _ => None,
        },
    };
    if blue.is_some()
        && let Some(operator) = cluster.operator_mut()
    {
        operator
            .status
            .blue_green
            .get_or_insert_default()
            .blue_revision = blue;
    }
    cluster
}
