//! Performs the actions that are specific to blue/green runs.

use super::execute::{Act, known, pod, record_admitted_image};
use crate::{
    engine::{Kube, Ports},
    model::{
        blue_green::{
            blue_green_run::BlueGreenRun,
            colour_parts::ColourParts,
            config_file::ConfigFile,
            green::{self, Green, GreenError},
            revision::{Revision, hex_digest},
        },
        cluster::Cluster,
        kubernetes::workload::Workload,
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, ColourPart, MemberChange},
            record::RunRecord,
        },
    },
    ports::{BaoNodes, Clock, Colours, PortError, WriteMode},
};

impl<K: Kube, B: BaoNodes, C: Clock> Act<'_, K, B, C> {
    /// Performs a blue/green action. Returns the new run record if the action changed it.
    #[expect(clippy::too_many_lines, reason = "one arm for each action")]
    pub(super) async fn execute_blue_green(
        &self,
        action: &Action,
        observed: &Observation,
        run: &RunRecord,
        mode: WriteMode,
    ) -> Result<Option<RunRecord>, PortError> {
        let Ports { kube, nodes, .. } = self.ports;
        let cluster = known(observed.cluster.known(), "the cluster resource")?;
        let colours = known(run.blue_green.as_ref(), "the run's blue/green state")?;
        let parts = known(
            observed.colour_parts.known().and_then(Option::as_ref),
            "the set of blue/green resources",
        )?;
        match action {
            Action::WritePhase { status } => {
                kube.publish_colours(cluster, status, mode).await?;
            }
            Action::EmptySelfInit => {
                let file = known(parts.self_init.as_ref(), "the self-init configuration")?;
                kube.empty_self_init(file, mode).await?;
            }
            Action::AllowLabels { revision } => {
                let pods = revision.pods(&cluster.reference.name, run.target.replicas);
                kube.allow_labels(cluster, &pods, mode).await?;
            }
            Action::CreateConfig { revision } => {
                let text = green_config(cluster, colours, parts)?;
                kube.make_config(cluster, revision, &text, mode).await?;
            }
            Action::WriteVoterConfig { revision } => {
                let file = known(config_of(parts, colours, revision), "the configuration")?;
                let text = green::voter_config(&file.text, &cluster.reference.name);
                let text = known(text.as_ref(), "the configuration")?;
                kube.update_config(file, text, mode).await?;
            }
            Action::WriteReplicaConfig { revision } => {
                let set = known(observed.workload(Pool::ReadReplicas), "the StatefulSet")?;
                let file = known(parts.replica_config.as_ref(), "the configuration")?;
                let text = parts.derive_replica_config(cluster, revision, &run.target.version);
                let text = known(text.as_ref(), "the configuration")?;
                if *text != file.text {
                    kube.update_config(file, text, mode).await?;
                }
                kube.set_config_hash(set, &hex_digest(text), mode).await?;
            }
            Action::CreateStatefulSet { revision, image } => {
                let set = self
                    .green(cluster, colours, parts, revision, image, run)
                    .await?;
                let stored = kube.make_set(cluster, &set, mode).await?;
                return Ok(stored.map(|stored| record_admitted_image(run, stored)));
            }
            Action::ChangeMember {
                leader,
                member,
                change,
            } => {
                let leader = pod(observed, leader)?;
                match change {
                    MemberChange::Promote => nodes.promote(leader, member).await?,
                    MemberChange::Demote => nodes.demote(leader, member).await?,
                    MemberChange::Remove => nodes.remove_peer(leader, member).await?,
                }
            }
            Action::RunHook { .. } => {
                let hook = cluster.pre_promotion_hook();
                let hook = known(hook, "the pre-promotion hook")?;
                kube.make_hook(cluster, hook, &run.id, mode).await?;
            }
            Action::DeleteHook { uid, .. } => {
                let job = observed.hook.known().and_then(Option::as_ref);
                let job = known(job.filter(|job| job.uid == *uid), "the hook's Job")?;
                kube.delete_hook(job, mode).await?;
            }
            Action::MoveService { revision } => {
                for service in parts.services_to_move(revision) {
                    kube.move_public_service(service, revision, mode).await?;
                }
            }
            Action::RetainVolumes { revision } => {
                let set = set_of(observed, cluster, revision)?;
                kube.retain_volumes(set, mode).await?;
            }
            Action::ScaleUp { revision, replicas } => {
                let set = set_of(observed, cluster, revision)?;
                kube.scale(set, *replicas, mode).await?;
            }
            Action::ScaleToNone { revision } => {
                let set = set_of(observed, cluster, revision)?;
                kube.scale(set, 0, mode).await?;
            }
            Action::DeletePart { revision, part } => {
                let is_green = *revision == colours.green;
                match part {
                    ColourPart::StatefulSet => {
                        kube.delete_set(set_of(observed, cluster, revision)?, mode)
                            .await?;
                    }
                    ColourPart::ConfigMap => {
                        let file = known(config_of(parts, colours, revision), "the configuration")?;
                        kube.delete_config(file, mode).await?;
                    }
                    ColourPart::Volumes => {
                        let volumes = if is_green {
                            &parts.green_volumes
                        } else {
                            &parts.blue_volumes
                        };
                        let kept = run
                            .blue_green
                            .as_ref()
                            .map_or(&[][..], BlueGreenRun::kept_claims);
                        for volume in volumes.iter().filter(|it| it.is_deletable(kept)) {
                            kube.delete_volume(volume, mode).await?;
                        }
                    }
                }
            }
            _ => {
                return Err(PortError::other(format!(
                    "{action} is not a blue/green action"
                )));
            }
        }
        Ok(None)
    }

    /// Builds green's StatefulSet from the stored manifest of blue's.
    async fn green(
        &self,
        cluster: &Cluster,
        colours: &BlueGreenRun,
        parts: &ColourParts,
        revision: &Revision,
        image: &str,
        run: &RunRecord,
    ) -> Result<serde_json::Value, PortError> {
        // If green's ConfigMap does not exist yet, derive its contents.
        let config = match &parts.green_config {
            Some(config) => config.text.clone(),
            None => green_config(cluster, colours, parts)?,
        };
        let blue = self.ports.kube.pattern(cluster, &colours.blue).await?;
        let blue = known(blue.as_ref(), "blue's StatefulSet")?;
        green::statefulset(
            blue,
            &Green {
                cluster: &cluster.reference.name,
                blue: &colours.blue,
                revision,
                image,
                replicas: run.target.replicas,
                config: &config,
            },
        )
        .map_err(|error| unlike(&error))
    }
}

/// Green's configuration, made from blue's.
fn green_config(
    cluster: &Cluster,
    colours: &BlueGreenRun,
    parts: &ColourParts,
) -> Result<String, PortError> {
    let text = parts.green_text(cluster, &colours.blue);
    match known(text.as_ref(), "blue's configuration")? {
        Ok(text) => Ok(text.clone()),
        Err(error) => Err(unlike(error)),
    }
}

fn config_of<'a>(
    parts: &'a ColourParts,
    colours: &BlueGreenRun,
    revision: &Revision,
) -> Option<&'a ConfigFile> {
    if *revision == colours.green {
        parts.green_config.as_ref()
    } else {
        parts.blue_config.as_ref()
    }
}

fn set_of<'a>(
    observed: &'a Observation,
    cluster: &Cluster,
    revision: &Revision,
) -> Result<&'a Workload, PortError> {
    let name = revision.statefulset(&cluster.reference.name);
    let set = observed.workloads().find(|set| set.name == name);
    known(set, "the StatefulSet")
}

/// The error to return if blue's resources are not in the form that the operator creates. The run
/// then halts rather than guess how to derive green's resources from them.
fn unlike(error: &GreenError) -> PortError {
    PortError::Invalid(error.to_string())
}
