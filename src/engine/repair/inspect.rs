//! Measures the volumes before a repair's first change.

use futures::future::join_all;

use super::{
    Failure, Repairer,
    helper::{Job, selinux_level},
};
use crate::{
    decide::{
        repair::{View, check_space},
        run_choice::Refusal,
    },
    engine::{Kube, lease::Ownership},
    model::{
        names::PodName,
        repair::{FileOperation, Repair, Usage, Volume},
    },
    ports::{BaoNodes, Clock, PortError, repair::RepairNodes},
};

const PROBE_ATTEMPTS: u32 = 3;

/// What the checks found.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) obstacles: Vec<Failure>,
    pub(super) warnings: Vec<String>,
    /// What could not be checked.
    pub(super) unchecked: Vec<String>,
}

impl<K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    /// Checks the free space of each volume that needs no helper pod for that.
    pub(super) async fn measure_volumes(
        &self,
        repair: &Repair,
        view: &View,
        findings: &mut Findings,
    ) {
        let volumes = || {
            repair
                .volumes
                .iter()
                .filter(|it| !repair.ignores_files_of(&it.pod))
        };
        let usages = join_all(volumes().map(|it| self.usage_in_server(it, view))).await;
        for (volume, usage) in volumes().zip(usages) {
            match usage {
                Some(usage) => findings.obstacles.extend(
                    check_space(volume, &usage, self.settings.request)
                        .err()
                        .map(|it| it.or_new_volume(volume, self.settings.request, view).into()),
                ),
                None => findings
                    .unchecked
                    .push(format!("the free disk space of claim {}", volume.claim)),
            }
        }
    }

    /// Fails if a probe keeps timing out, because the plan depends on its result. A server that cannot
    /// run the probe at all has its files set aside.
    pub(super) async fn blank_servers(&self, view: &View) -> Result<Vec<PodName>, PortError> {
        let volumes = self
            .settings
            .request
            .goal
            .replaced()
            .iter()
            .filter_map(|it| view.empty_volume(it));
        let probes = volumes.map(async |volume| {
            let mut attempts = 1;
            loop {
                let result = self
                    .api(
                        self.kube
                            .run_in_server(&volume, "unused", &FileOperation::ProbeLog),
                    )
                    .await;
                match result {
                    Ok(output) => return (output == "blank").then_some(Ok(volume.pod)),
                    Err(error) if error.is_transient() && attempts < PROBE_ATTEMPTS => {
                        attempts += 1;
                    }
                    Err(PortError::NoAnswer(why)) => {
                        return Some(Err(PortError::no_answer(format!(
                            "cannot tell whether {} has Raft data: {why}",
                            volume.pod
                        ))));
                    }
                    Err(_) => return None,
                }
            }
        });
        join_all(probes).await.into_iter().flatten().collect()
    }

    async fn usage_in_server(&self, volume: &Volume, view: &View) -> Option<Usage> {
        (view.responds(&volume.pod) || view.is_unreached(&volume.pod)).then_some(())?;
        parse_usage(
            &self
                .api(
                    self.kube
                        .run_in_server(volume, "unused", &FileOperation::Inspect),
                )
                .await
                .ok()?,
        )
    }

    /// Checks a volume's free space, and that a helper pod can change it if the repair needs that.
    /// Returns the volume with what was found on it.
    pub(super) async fn inspected(
        &self,
        volume: &Volume,
        repair: &Repair,
        view: &View,
        lease: &Ownership,
    ) -> Result<Volume, Failure> {
        let Volume { pod, claim, .. } = volume;
        if volume.claim_uid.is_none() {
            return Ok(volume.clone());
        }
        let run = async |operation| {
            let job = Job {
                volume,
                operation,
                repair,
                view,
            };
            let result = Box::pin(self.run_helper(job, &async || true, lease)).await;
            if result.is_err() {
                // The repair has no record yet, so no later run would delete this pod.
                let _ = self.remove_helper(volume).await;
            }
            Ok::<_, PortError>(result?.map_or_default(|it| it.output))
        };
        let in_server = self.usage_in_server(volume, view).await;
        let usage = async {
            if in_server.is_some() && !repair.changes_files_of(pod) {
                return Ok(in_server);
            }
            // Without a shell in a running server, its SELinux level is unknown. Mounting its
            // volume is then safe only on a node without SELinux.
            let is_level_unknown =
                in_server.is_none() && (view.responds(pod) || view.is_unreached(pod));
            if is_level_unknown && selinux_level(&run(&FileOperation::ProbeNode).await?).is_some() {
                return Ok(None);
            }
            let output = run(&FileOperation::Inspect).await?;
            let unexpected =
                || PortError::other(format!("cannot parse the helper pod's output {output:?}"));
            parse_usage(&output).map(Some).ok_or_else(unexpected)
        };
        let why = match usage.await {
            Ok(Some(usage)) => {
                check_space(volume, &usage, self.settings.request)
                    .map_err(|it| it.or_new_volume(volume, self.settings.request, view))?;
                return Ok(Volume {
                    has_data: usage.used_kib > 0,
                    node_id: volume.node_id.clone().or(usage.node_id),
                    ..volume.clone()
                });
            }
            Err(error) if repair.changes_files_of(pod) => {
                return Err(Refusal::unreachable_volume(volume, &error.to_string())
                    .or_new_volume(volume, self.settings.request, view)
                    .into());
            }
            Err(error) => error.to_string(),
            Ok(None) => "on a node with SELinux, a helper pod could lock the running server out \
                         of its files"
                .to_owned(),
        };
        // Such a cluster has no way to provide the figure, so a refusal would rule out any repair.
        self.warn(format!("the free space of claim {claim} is unknown: {why}"));
        Ok(Volume {
            has_data: true,
            ..volume.clone()
        })
    }
}

fn parse_usage(output: &str) -> Option<Usage> {
    let mut words = output.split_whitespace();
    Some(Usage {
        used_kib: words.next()?.parse().ok()?,
        free_kib: words.next()?.parse().ok()?,
        node_id: words.next().map(str::to_owned),
    })
}
