//! Runs a file operation in a helper pod.

use std::time::Duration;

use super::{POLL, Repairer, Settings, TRANSFER};
use crate::{
    decide::repair::{View, check_claim},
    engine::{Kube, lease::Ownership},
    model::repair::{Claim, ClaimState, Event, FileOperation, Repair, Volume},
    ports::{
        BaoNodes, Clock, PortError, WriteMode,
        repair::{Deletion, HELPER_START, HelperState, HelperTask, RepairNodes},
    },
};

/// How often to check that an operation is still wanted, until its helper has started.
const RECHECK: Duration = Duration::from_secs(3);
/// Part of the error of `common.sh` in a helper that has missed its deadline, and has done nothing.
const TOO_LATE: &str = "it started too late";

fn outdated() -> PortError {
    PortError::Conflict {
        what: "the cluster".to_owned(),
    }
}

/// An operation, and the observation that it was decided from.
#[derive(Clone, Copy)]
pub(super) struct Job<'a> {
    pub(super) volume: &'a Volume,
    pub(super) operation: &'a FileOperation,
    pub(super) repair: &'a Repair,
    pub(super) view: &'a View,
}

pub(super) struct Finished {
    pub(super) output: String,
    pub(super) claim: Claim,
}

/// Returns the level in an SELinux label, such as `s0:c1,c2` in
/// `system_u:system_r:container_t:s0:c1,c2`. The labels of other security modules have none.
pub(super) fn selinux_level(label: &str) -> Option<&str> {
    let level = label.trim_matches(['\0', '\n']).splitn(4, ':').nth(3)?;
    let is_valid = level
        .chars()
        .all(|it| it.is_ascii_digit() || "sc:,.-".contains(it));
    (is_valid && level.starts_with('s')).then_some(level)
}

impl<K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    pub(super) async fn start_helper(
        &self,
        job: Job<'_>,
        selinux_level: Option<&str>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let task = HelperTask {
            statefulset: job.view.observed.voters.known().map_or("", |set| &set.name),
            volume: job.volume,
            directory: &job.repair.directory(),
            operation: job.operation,
            image: self.settings.helper_image,
            labels: self.settings.helper_labels,
            selinux_level,
        };
        self.api(self.kube.start_helper(&task, mode)).await
    }

    /// Runs an operation, unless `is_wanted` turns false before the helper starts. Returns `None`
    /// if the claim has no volume.
    ///
    /// A helper can wait for its volume until `--step-timeout`. Its own deadline stays short, because
    /// nothing withdraws it if baoctl is killed. A helper that starts late is therefore replaced.
    pub(super) async fn run_helper(
        &self,
        job: Job<'_>,
        is_wanted: &impl AsyncFn() -> bool,
        lease: &Ownership,
    ) -> Result<Option<Finished>, PortError> {
        let Settings {
            step_timeout,
            request,
            ..
        } = self.settings;
        let patience = if request.options.skips_unreachable {
            HELPER_START.min(step_timeout)
        } else {
            step_timeout
        };
        let limit = self.clock.monotonic() + patience;
        loop {
            let began = self.clock.monotonic();
            match Box::pin(self.run_one_helper(job, is_wanted, limit, lease)).await {
                // A helper that is late at once has a wrong clock, and so would the next.
                Err(PortError::Invalid(why))
                    if why.contains(TOO_LATE)
                        && self.since(began) > HELPER_START / 2
                        && began < limit =>
                {
                    if !is_wanted().await {
                        return Err(outdated());
                    }
                }
                result => return result,
            }
        }
    }

    async fn run_one_helper(
        &self,
        job: Job<'_>,
        is_wanted: &impl AsyncFn() -> bool,
        start_by: Duration,
        lease: &Ownership,
    ) -> Result<Option<Finished>, PortError> {
        let kube = self.kube;
        let Job { volume, view, .. } = job;
        let server = &volume.pod;
        let decided = self.clock.monotonic();
        self.remove_earlier_helper(volume, lease).await?;
        let claim = self.api(kube.claim(&volume.claim)).await?;
        let is_exclusive = claim
            .as_ref()
            .is_some_and(|it| it.state == ClaimState::Exclusive);
        let is_bound = check_claim(volume, job.repair, claim.as_ref().map(|it| it.state))
            .map_err(|it| PortError::Invalid(it.message))?;
        let claim = if is_bound { claim } else { None };
        if volume.claim_uid.is_some() && !claim.as_ref().is_some_and(|it| volume.is_on(it)) {
            return Err(outdated());
        }
        let Some(claim) = claim else {
            return Ok(None);
        };
        if is_exclusive || job.repair.recovers(server) && view.responds(server) {
            let directory = job.repair.directory();
            if matches!(job.operation, FileOperation::Recover(_)) {
                // A copy can take long and outlive baoctl, so it does not also publish peers.json.
                kube.run_in_server(volume, &directory, &FileOperation::Copy)
                    .await?;
                if !is_wanted().await {
                    return Err(outdated());
                }
            }
            let output = self
                .guarded(lease, kube.run_in_server(volume, &directory, job.operation))
                .await?;
            return Ok(Some(Finished { output, claim }));
        }
        // A pod with another level would relabel the volume, and lock the running server out.
        let label = if view.responds(server) || view.is_unreached(server) {
            self.api(kube.process_label(server))
                .await
                .unwrap_or_default()
        } else {
            String::new()
        };
        if self.since(decided) > RECHECK && !is_wanted().await {
            return Err(outdated());
        }
        self.guarded(
            lease,
            self.start_helper(job, selinux_level(&label), WriteMode::Real),
        )
        .await?;
        tracing::debug!("wrote: the helper pod of {server}");
        let failed = |why: String| PortError::Invalid(format!("the helper pod of {server} {why}"));
        let began = self.clock.monotonic();
        let mut checked = began;
        let mut is_outdated = false;
        let result = loop {
            self.clock.sleep(POLL / 2).await;
            match self.api(kube.helper(server)).await? {
                Some(HelperState::Succeeded(output)) => {
                    break Ok(Some(Finished { output, claim }));
                }
                Some(HelperState::Failed(why)) => return Err(failed(format!("failed: {why}"))),
                Some(HelperState::Pending(_)) if is_outdated => break Err(outdated()),
                Some(HelperState::Pending(why))
                    if self.clock.monotonic() > start_by.max(began + RECHECK) =>
                {
                    break Err(failed(format!("did not start: {why}")));
                }
                Some(HelperState::Pending(why)) if self.since(checked) > RECHECK => {
                    if self.since(began) > HELPER_START / 4 {
                        let why = format!("the helper pod of {server} has not started: {why}");
                        self.notify(Event::Waiting {
                            why,
                            advice: Vec::new(),
                        });
                    }
                    is_outdated = !is_wanted().await;
                    checked = self.clock.monotonic();
                }
                Some(HelperState::Running) if self.since(checked) > TRANSFER => {
                    return Err(failed("did not finish".to_owned()));
                }
                Some(_) => {}
                None => {
                    return Err(PortError::other(format!(
                        "the helper pod of {server} was deleted"
                    )));
                }
            }
        };
        self.guarded(lease, self.remove_helper(volume)).await?;
        result
    }

    /// Deletes a server's helper pod, unless it may be the last pod that keeps a deleted claim, and
    /// so the volume.
    pub(super) async fn remove_helper(&self, volume: &Volume) -> Result<(), PortError> {
        let kube = self.kube;
        let Volume { pod, claim, .. } = volume;
        if self.api(kube.helper(pod)).await?.is_none() {
            return Ok(());
        }
        let found = self.api(kube.claim(claim)).await?;
        let doomed = found.filter(|it| it.state == ClaimState::Deleting);
        if let Some(name) = doomed.and_then(|it| it.volume) {
            let found = self.api(kube.volume(&name)).await;
            if !found.is_ok_and(|it| it.is_none_or(|it| it.is_retained)) {
                return Err(PortError::Invalid(format!(
                    "claim {claim} is being deleted, and could disappear with the helper pod {}. \
                     `baoctl status` prints how to save the volume",
                    pod.helper()
                )));
            }
        }
        self.api(kube.delete_helper(pod, Deletion::Graceful)).await
    }

    /// Lets a running helper finish first, so that no operation stops halfway.
    async fn remove_earlier_helper(
        &self,
        volume: &Volume,
        lease: &Ownership,
    ) -> Result<(), PortError> {
        let server = &volume.pod;
        let began = self.clock.monotonic();
        while let Some(state) = self.api(self.kube.helper(server)).await? {
            if !matches!(state, HelperState::Running) {
                self.guarded(lease, self.remove_helper(volume)).await?;
            }
            if self.since(began) > HELPER_START {
                return Err(PortError::Invalid(format!(
                    "an earlier helper pod of {server} still exists. Check its node"
                )));
            }
            self.clock.sleep(POLL / 2).await;
        }
        Ok(())
    }

    /// Deletes the helpers that have not started, because no process checks their preconditions
    /// any longer. If this fails, their deadline stops them.
    pub(super) async fn recall_helpers(&self, repair: &Repair, lease: &Ownership) {
        for volume in &repair.volumes {
            match self.api(self.kube.helper(&volume.pod)).await {
                Ok(Some(HelperState::Pending(_))) => {
                    let _ = self.guarded(lease, self.remove_helper(volume)).await;
                }
                Ok(_) => {}
                Err(_) => return,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_selinux_label_has_a_level() {
        assert_eq!(
            selinux_level("system_u:system_r:container_t:s0:c12,c345\0"),
            Some("s0:c12,c345")
        );
        for label in [
            "",
            "kernel\0",
            "cri-containerd.apparmor.d (enforce)\n",
            "a:b:c:s0 x",
        ] {
            assert_eq!(selinux_level(label), None, "{label}");
        }
    }
}
