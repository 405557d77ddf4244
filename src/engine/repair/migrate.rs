//! What a migration reads besides the view of other repairs: the stores on the volume, and the mounts.

use std::time::Duration;

use super::{Failure, Repairer, helper::Job};
use crate::{
    decide::{
        facts::server_log,
        repair::{View, volume_to_scan},
        run_choice::Refusal,
        safety::mounts,
    },
    engine::{Kube, lease::Ownership},
    model::repair::{FileOperation, Goal, Mounts, Repair, Scan, Stage, Step},
    ports::{BaoNodes, Clock, PortError, Workloads as _, repair::RepairNodes},
};

/// How long to ask a server that has just been unsealed for its mounts.
const SETUP_SECONDS: u32 = 10;

impl<K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    pub(super) async fn scan_in_server(&self, view: &View) -> Option<Scan> {
        let volume = volume_to_scan(view)
            .filter(|it| self.settings.request.goal.scans_volume() && view.responds(&it.pod))?;
        let output = self
            .api(
                self.kube
                    .run_in_server(&volume, "unused", &FileOperation::Scan),
            )
            .await;
        Scan::parse(&output.ok()?, &volume.path)
    }

    /// Works while the server is down. Before a copy, it also shows that the pod that copies can
    /// start and read the data, and pulls its image before the server stops.
    pub(super) async fn scan_in_helper(
        &self,
        repair: &Repair,
        lease: &Ownership,
    ) -> Result<Scan, Failure> {
        let view = &self.view(None).await;
        let volume = &volume_to_scan(view).ok_or_else(|| Refusal::outdated_plan("the storage"))?;
        let is_copier = repair.has_stage(Stage::Copy);
        let operation = if is_copier {
            &FileOperation::ScanAsCopier
        } else {
            &FileOperation::Scan
        };
        let job = Job {
            volume,
            operation,
            repair,
            view,
        };
        let why = match Box::pin(self.run_helper(job, &async || true, lease)).await {
            Ok(Some(it)) => match Scan::parse(&it.output, &volume.path) {
                Some(scan) => return Ok(scan),
                None => format!("cannot parse the helper pod's output {:?}", it.output),
            },
            Ok(None) => "it is not bound to a volume".to_owned(),
            Err(error) => error.to_string(),
        };
        // The migration has no record yet, so no later run would delete this pod.
        let _ = self.remove_helper(volume).await;
        let refusal = if is_copier {
            Refusal::cannot_copy(&why)
        } else {
            Refusal::unreachable_volume(volume, &why)
        };
        Err(refusal.into())
    }

    pub(super) async fn mounts(&self, repair: Option<&Repair>, view: &View) -> Mounts {
        let is_wanted = self.settings.request.goal == Goal::Migrate
            && repair.is_none_or(|it| {
                matches!(
                    it.step(),
                    Some(Step::Migrate {
                        stage: Stage::CheckServer,
                        ..
                    })
                )
            });
        if !is_wanted {
            return Mounts::default();
        }
        let Some(server) = view.leader() else {
            return Mounts::default();
        };
        // A server claims to lead before its setup has loaded the tokens and the mounts.
        let mut listed = self.api(self.nodes.root_mounts(server)).await;
        for _ in 0..SETUP_SECONDS {
            if repair.is_none() || matches!(listed, Ok(_) | Err(PortError::Forbidden(_))) {
                break;
            }
            self.ports().clock.sleep(Duration::from_secs(1)).await;
            listed = self.api(self.nodes.root_mounts(server)).await;
        }
        // An audit device can fill the log, so only the lines about mounts are kept.
        let kube = self.ports().kube;
        let has_setup = !kube.log_lines(server, server_log::SETUP).await.is_empty();
        let failed = mounts::failed_mounts(&kube.log_lines(server, "failed to create ").await);
        Mounts {
            listed: listed.ok(),
            failed: Some(failed).filter(|it| has_setup || !it.is_empty()),
        }
    }
}
