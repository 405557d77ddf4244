//! Finds the claims that blue/green upgrades have left behind.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;

use crate::{
    k8s::{Kube, names},
    model::blue_green::revision::Revision,
    ports::{Clock, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    /// The names of the voters' data claims that belong to another revision than `current`.
    pub(crate) async fn claims_of_other_revisions(
        &self,
        current: &Revision,
    ) -> Result<Vec<String>, PortError> {
        let selector = names::selector(&self.reference);
        let (claims, _) = self
            .list::<PersistentVolumeClaim>("persistentvolumeclaims", &selector)
            .await?;
        let cluster = &self.reference.name;
        let kept = claims
            .iter()
            .filter(|it| it.metadata.deletion_timestamp.is_none());
        let mut names: Vec<String> = kept.map(|it| it.name_any()).collect();
        names.retain(|it| {
            Revision::is_voter_volume(cluster, it) && current.volume_ordinal(cluster, it).is_none()
        });
        names.sort();
        Ok(names)
    }
}
