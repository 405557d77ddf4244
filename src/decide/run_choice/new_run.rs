//! Builds the record of a new run.

use jiff::Timestamp;

use super::{
    declared,
    refusal::{Refusal, parse_version},
    target_image::{derive_from_current, old_image},
};
use crate::{
    decide::facts::{image_version, target_reached::is_idle_on},
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        image::repository,
        observation::Observation,
        run::record::{PinnedTarget, RunRecord},
        version::Version,
    },
};

/// The inputs for choosing a run and building its record.
#[derive(Debug, Clone, Copy)]
pub struct Beginning<'a> {
    /// The cluster resource.
    pub cluster: &'a Cluster,
    /// The full observation of the cluster.
    pub observed: &'a Observation,
    /// The user who starts the run.
    pub user: &'a str,
    /// The current time.
    pub now: Timestamp,
    /// The ID to give a new run.
    pub id: &'a str,
}

impl Beginning<'_> {
    /// The baoctl command for `subcommand`, with `--take-over` if the cluster has a pending or
    /// started upgrade without a run record.
    pub(crate) fn command(&self, subcommand: &'static str) -> Command {
        declared::command(subcommand, self.cluster, self.observed)
    }

    /// The next step that tells the user to change the image in the tool that manages a Helm chart
    /// cluster's template.
    pub(crate) fn step_to_change_image(&self, target: impl std::fmt::Display) -> NextStep {
        NextStep::run(
            format!("{}, then run", self.describe_image_change(target)),
            Command::baoctl("upgrade rolling", &self.cluster.reference),
        )
    }

    pub(crate) fn describe_image_change(&self, target: impl std::fmt::Display) -> String {
        match self.cluster.template_owner() {
            Some(owner) => {
                format!("Change the image to {target} in your values for {owner}, and apply them")
            }
            None => format!("Change the image to {target} in the StatefulSet"),
        }
    }

    /// The step that upgrades an operator cluster with an image that the user names.
    pub(crate) fn step_to_pass_image(&self, version: &Version) -> NextStep {
        let command = Command::baoctl(upgrade_subcommand(self.cluster), &self.cluster.reference);
        NextStep::run(
            format!("Replace IMAGE with an image that contains {version}, and run"),
            command.flag("--to", version).words("--image IMAGE"),
        )
    }

    pub(crate) fn current_version(&self) -> Result<Version, Refusal> {
        if let Some(current) = self.cluster.current_version.as_deref() {
            return parse_version("status.currentVersion", current);
        }
        // An operator that was paused right after the installation has not written it yet.
        let oldest = image_version::of_responding_voters(self.observed).min();
        oldest.cloned().ok_or_else(|| {
            Refusal::new(
                "status.currentVersion is empty and no server responds, so the running version is \
                 unknown",
            )
        })
    }

    /// Returns the target of a command without `--to`: the unfinished run's target if there is one,
    /// otherwise `spec.version`. The run takes precedence because a change to the spec during a run
    /// must halt the run, not retarget it.
    pub(crate) fn declared_version(&self, stored: Option<&RunRecord>) -> Result<Version, Refusal> {
        match stored {
            Some(run) => Ok(run.target.version.clone()),
            None => parse_version("spec.version", &self.cluster.spec.version),
        }
    }

    /// The target image: `given` (`--image`), else the one that the spec declares, else one derived
    /// from the current image. Empty if there is none.
    pub(crate) fn image(&self, given: Option<&str>, from: &Version, version: &Version) -> String {
        let image = given.map(ToOwned::to_owned);
        let image = image.or_else(|| declared::pending_image(self.cluster, self.observed, version));
        let image =
            image.or_else(|| derive_from_current(self.cluster, self.observed, from, version));
        image.unwrap_or_default()
    }

    /// The version that the upgrade starts from. Returns `None` if no image is given, and the
    /// cluster is idle and already at the requested version.
    pub(crate) fn starting_version(
        &self,
        version: &Version,
        image: Option<&str>,
    ) -> Result<Option<Version>, Refusal> {
        let from = self.current_version()?;
        let is_same_variant = version
            .vendor_suffix()
            .is_none_or(|it| from.vendor_suffix() == Some(it));
        let there = from == *version
            && is_same_variant
            && image.is_none()
            && is_idle_on(self.cluster, &from.to_string())
            && declared::stage(self.cluster, self.observed).is_none();
        // The status can name the target although the voters run another version, because the
        // previous image did not contain the target version. If the user now gives an image, start
        // from the version that the voters run. The checks for an irreversible upgrade depend on
        // that version.
        let running = image_version::of_voters(self.observed);
        let running = running.filter(|it| from == *version && *it != version && image.is_some());
        Ok((!there).then(|| running.cloned().unwrap_or(from)))
    }

    /// The record of a new run, with the defaults of a rolling upgrade. Callers adapt it for other
    /// kinds of run.
    pub(crate) fn run(&self, from: Version, version: Version, image: String) -> RunRecord {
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
        let declared = cluster.spec.version.parse::<Version>().ok();
        let from_image = match (&declared, declared::stage(cluster, observed)) {
            (Some(declared), Some(_)) => {
                let target = cluster.spec.image.as_deref().unwrap_or(&image);
                declared::previous_image(observed, &from, declared, target)
            }
            _ => cluster.spec.image.clone().or_else(|| old_image(observed)),
        };
        // The template has the operator's choice. Admission can give the pods another repository.
        let default_repository = if cluster.is_reconciled() && cluster.spec.image.is_none() {
            (observed.voters.known())
                .and_then(|it| Some(repository(it.image.as_deref()?).to_owned()))
        } else {
            None
        };
        let superseded = declared.filter(|it| *it != from && *it != version);
        RunRecord {
            v: cluster.record_format(),
            from_image,
            paused_before: cluster.paused_without_request(),
            newest_active,
            superseded,
            default_repository,
            ..RunRecord::new(
                id.to_owned(),
                user.to_owned(),
                now,
                from,
                PinnedTarget {
                    version,
                    image,
                    admitted_image: None,
                    config_written_at: None,
                    revision: None,
                    replicas: cluster.spec.replicas,
                    cluster_uid: cluster.uid.clone(),
                    cluster_id,
                },
            )
        }
    }
}

/// The subcommand that matches the cluster's `spec.upgrade.strategy`.
pub(crate) fn upgrade_subcommand(cluster: &Cluster) -> &'static str {
    if cluster.uses_blue_green() {
        "upgrade bluegreen"
    } else {
        "upgrade rolling"
    }
}
