//! Finds PersistentVolumeClaims that are named like green's, but existed before the blue/green
//! upgrade began.
//!
//! A claim's name depends only on the version, image and replica count. If the spec returns to
//! values that it had before, the claims retained from that time look like green's.

use jiff::Timestamp;
use k8s_openapi::{api::core::v1::PersistentVolumeClaim, apimachinery::pkg::apis::meta::v1::Time};
use kube::ResourceExt as _;

use crate::{
    k8s::adapter::Kube,
    model::{
        blue_green::{blue_green_run::BlueGreenRun, revision::Revision},
        cluster::Cluster,
        kubernetes::volume::Volume,
        names::Pool,
    },
    ports::{Clock, Freshness, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    /// Returns the UIDs of the `volumes` that may predate the unfinished upgrade: all except those
    /// known to have been created since it started.
    pub(crate) async fn earlier_claims(
        &self,
        cluster: &Cluster,
        colours: &BlueGreenRun,
        volumes: &[Volume],
    ) -> Result<Vec<String>, PortError> {
        let (claims, _) = self
            .list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
            .await?;
        let start = self.upgrade_start(cluster, colours).await?;
        let is_new = |volume: &Volume| {
            let mut claims = claims.iter();
            let claim = claims.find(|claim| claim.uid().as_ref() == Some(&volume.uid));
            let created = claim.and_then(|claim| claim.creation_timestamp());
            created
                .zip(start)
                .is_some_and(|(Time(at), start)| at >= start)
        };
        let earlier = volumes.iter().filter(|volume| !is_new(volume));
        Ok(earlier.map(|volume| volume.uid.clone()).collect())
    }

    /// The earliest time at which the upgrade is known to have been running.
    async fn upgrade_start(
        &self,
        cluster: &Cluster,
        colours: &BlueGreenRun,
    ) -> Result<Option<Timestamp>, PortError> {
        let object = self.read_object().await?;
        let lock = &object.data["status"]["operationLock"];
        let acquired = lock["acquiredAt"].as_str().and_then(|at| at.parse().ok());
        let acquired = if lock["operation"] == "Upgrade" {
            acquired
        } else {
            None
        };
        let run = cluster.run.known().and_then(Option::as_ref);
        let green = self.parse_creation_time(&colours.green).await?;
        // Ignore times before blue was created: they are left over from the previous upgrade.
        let blue = self.parse_creation_time(&colours.blue).await?;
        let evidence = [acquired, run.map(|run| run.started_at), green].into_iter();
        Ok(evidence.flatten().filter(|at| Some(*at) > blue).min())
    }

    async fn parse_creation_time(
        &self,
        revision: &Revision,
    ) -> Result<Option<Timestamp>, PortError> {
        let name = revision.statefulset(&self.reference.name);
        let set = self.statefulset(&name, Pool::Voters, Freshness::Fresh);
        Ok(set.await?.and_then(|set| Some(set.creation_timestamp()?.0)))
    }
}
