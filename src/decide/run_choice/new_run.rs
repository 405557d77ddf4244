//! The record of a run that begins.

use jiff::Timestamp;

use crate::{
    decide::at_rest::at_rest_with,
    model::{
        cluster::Cluster,
        intent::Order,
        observation::Observation,
        record::{PinnedTarget, RunRecord},
        version::Version,
    },
};

use super::{
    refusal::{Refusal, parse},
    target_image::old_image,
};

/// What a run begins from.
#[derive(Debug, Clone, Copy)]
pub struct Beginning<'a> {
    /// The resource.
    pub cluster: &'a Cluster,
    /// All else that was seen.
    pub observed: &'a Observation,
    /// Who begins it.
    pub user: &'a str,
    /// When.
    pub now: Timestamp,
    /// The id it would have.
    pub id: &'a str,
}

impl Beginning<'_> {
    /// The version that an upgrade leaves; `None` where the cluster is at rest on the one
    /// that is asked for.
    pub(super) fn leaves(
        &self,
        version: &Version,
        image: Option<&str>,
    ) -> Result<Option<Version>, Refusal> {
        let current = self.cluster.status.current_version.as_deref();
        let current = current.ok_or_else(|| {
            Refusal::new("status.currentVersion is empty: the version it runs is not known")
        })?;
        let from = parse("status.currentVersion", current)?;
        let is_same_variant = version
            .vendor_suffix()
            .is_none_or(|it| from.vendor_suffix() == Some(it));
        let there = from == *version
            && is_same_variant
            && image.is_none()
            && at_rest_with(self.cluster, current);
        Ok((!there).then_some(from))
    }

    /// A rolling upgrade that nobody has begun.
    pub(super) fn run(&self, from: Version, version: Version, image: String) -> RunRecord {
        let Self {
            cluster,
            observed,
            user,
            now,
            id,
        } = *self;
        let cluster_id = observed
            .nodes
            .values()
            .find_map(|node| node.health.known()?.cluster_id.clone());
        let newest_active = observed
            .nodes
            .values()
            .filter(|node| node.is_active())
            .filter_map(|node| node.version().cloned())
            .max();
        RunRecord {
            v: RunRecord::FORMAT,
            id: id.to_owned(),
            user: user.to_owned(),
            started_at: now,
            from,
            // An unfinished upgrade of the operator's has the new one there already.
            from_image: cluster
                .spec
                .image
                .clone()
                .filter(|_| cluster.status.upgrade.is_none())
                .or_else(|| old_image(observed)),
            target: PinnedTarget {
                version,
                image,
                admitted_image: None,
                revision: None,
                replicas: cluster.spec.replicas,
                cluster_uid: cluster.uid.clone(),
                cluster_id,
            },
            order: Order::LeaderLast,
            paused_before: match &cluster.pause_requested {
                Some(request) => request.paused_before,
                None => cluster.spec.paused,
            },
            snapshot_wanted: None,
            snapshot: None,
            waivers: Vec::new(),
            newest_active,
            abandoned: None,
            took_over: false,
            cr_only: false,
            until_no_return: false,
            verify: false,
            template_image: None,
            restarts: Vec::new(),
            services: Vec::new(),
            blue_green: None,
        }
    }
}
