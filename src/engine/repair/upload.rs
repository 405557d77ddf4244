//! Measures the connection, and uploads a snapshot directly or from the leader's container.

use std::{fs::File, io, os::unix::fs::FileExt as _, sync::Arc, time::Duration};

use futures::{Stream, StreamExt as _, stream};
use secrecy::SecretString;

use super::{POLL, Repairer, inspect::Findings};
use crate::{
    decide::{
        repair::{Act, Backup, Decision, Memory, View, check_upload, next, staged_upload_time},
        run_choice::Refusal,
    },
    engine::{Kube, lease::Ownership},
    model::{
        kubernetes::workload::Pod,
        repair::{Event, Goal, Repair, SMALL_SNAPSHOT, SealKey, Step},
    },
    ports::{
        BaoNodes, Clock, PortError,
        repair::{RecordWrite, RepairNodes, StagedUpload, TRANSFER},
        within,
    },
};

/// The size of the request that measures the upload speed.
const SAMPLE_BYTES: u32 = SMALL_SNAPSHOT;
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(25);
/// How long a finished copy is kept while the cluster is not ready for it.
const CONFIRMATION: Duration = Duration::from_secs(30);
/// How much of a snapshot is read at once.
const PIECE: u64 = 256 << 10;

/// How the snapshot reaches the listener, and how long the listener then needs to receive it.
enum Route {
    Direct(Duration),
    Staged(Duration),
    Unmeasured,
}

impl<K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    /// Checks that the snapshot can be uploaded within the listener's timeout.
    pub(super) async fn measure_upload(
        &self,
        view: &View,
        findings: &mut Findings,
    ) -> Result<(), Refusal> {
        let mut pods = view.observed.workloads().flat_map(|set| &set.pods);
        let pod = view
            .leader()
            .or_else(|| pods.find(|it| view.responds(&it.pod.name)));
        match self.choose_route(pod, view).await {
            Route::Direct(needed) | Route::Staged(needed) => findings
                .warnings
                .extend(check_upload(needed, self.settings.request, view)?),
            Route::Unmeasured => findings.unchecked.push(
                "whether the upload is fast enough for the listener's http_read_timeout".to_owned(),
            ),
        }
        Ok(())
    }

    async fn choose_route(&self, pod: Option<&Pod>, view: &View) -> Route {
        let request = self.settings.request;
        let bytes = request.snapshot.as_ref().map_or(0, |it| it.record.bytes);
        if bytes <= SAMPLE_BYTES.into() {
            return Route::Direct(Duration::ZERO);
        }
        let Some(pod) = pod else {
            return Route::Unmeasured;
        };
        // The first request also opens the connection and its congestion window.
        let estimates = [
            self.estimate(pod, bytes).await,
            self.estimate(pod, bytes).await,
        ];
        let direct = estimates.into_iter().flatten().min();
        let name = &pod.pod.name;
        if let Some(staged) = staged_upload_time(direct, request, view)
            && self
                .kube
                .can_upload_from(name, &self.nodes.flags_in(name))
                .await
        {
            return Route::Staged(staged);
        }
        direct.map_or(Route::Unmeasured, Route::Direct)
    }

    /// Estimates the time of a direct upload from that of a sample.
    async fn estimate(&self, pod: &Pod, bytes: u64) -> Option<Duration> {
        let began = self.clock.monotonic();
        let sample = self.nodes.send_padding(pod, SAMPLE_BYTES);
        let sent = within(self.clock, SAMPLE_TIMEOUT, sample).await;
        let time = self.since(began);
        let kib = u32::try_from(bytes >> 10).unwrap_or(u32::MAX);
        (sent.is_ok() || time >= SAMPLE_TIMEOUT)
            .then(|| time.saturating_mul(kib) / (SAMPLE_BYTES >> 10))
    }

    /// Waits until a new observation allows the upload to this leader, and returns the token for it.
    /// A copy takes minutes, so the observation that started it is outdated.
    async fn confirm_upload(
        &self,
        leader: &Pod,
        repair: &Repair,
        memory: &Memory,
        lease: &Ownership,
    ) -> Result<SecretString, PortError> {
        let began = self.clock.monotonic();
        while self.since(began) < CONFIRMATION {
            let view = self.view(Some(repair)).await;
            let decision = repair.step().map(|it| next(it, repair, &view, memory));
            if decision == Some(Decision::Act(Act::Upload))
                && view.leader().is_some_and(|it| it.pod == leader.pod)
                && lease.fenced(self.clock).is_none()
            {
                return self
                    .api(self.nodes.token_for(leader, self.root().as_ref()))
                    .await;
            }
            self.clock.sleep(POLL).await;
        }
        Err(PortError::Conflict {
            what: "the cluster".to_owned(),
        })
    }

    /// Takes the backup that was postponed, and returns the record that has it.
    async fn save_last(
        &self,
        leader: &Pod,
        repair: &Repair,
        memory: &Memory,
        lease: &Ownership,
    ) -> Result<Option<Repair>, PortError> {
        if memory.backup != Backup::Postponed || repair.step() != Some(&Step::Upload) {
            return Ok(None);
        }
        self.notify(Event::Waiting {
            why: "saving the current data, now that the upload is ready".to_owned(),
            advice: Vec::new(),
        });
        let view = self.view(Some(repair)).await;
        let saved = Box::pin(self.save(Ok(leader), repair, &view)).await;
        // No server has received anything, so this counts as a refusal.
        let mut saved = saved.map_err(|error| match error {
            PortError::Conflict { .. } => error,
            _ => PortError::Invalid(format!("cannot save the current data first: {error}")),
        })?;
        if repair.backup.is_some() {
            // The number of these steps gives each backup another name.
            saved = saved.preceded_by([Step::Save]).advanced();
        }
        self.write_record(RecordWrite::Store(&saved), lease).await?;
        Ok(Some(saved))
    }

    pub(super) async fn upload(
        &self,
        leader: &Pod,
        repair: &Repair,
        view: &View,
        memory: &Memory,
        lease: &Ownership,
    ) -> Result<(), PortError> {
        let (Some(file), Some(snapshot), Goal::Restore { seal, .. }) = (
            self.settings.file,
            &self.settings.request.snapshot,
            &repair.goal,
        ) else {
            return Err(PortError::NotFound("the snapshot".to_owned()));
        };
        let root = self.root();
        let seal = match &root {
            Some(root) if root.seal == SealKey::Different => SealKey::Different,
            _ => *seal,
        };
        let size = snapshot.record.bytes;
        let file = file.try_clone();
        let file =
            file.map_err(|error| PortError::other(format!("cannot read the snapshot: {error}")))?;
        let pieces = self.read_pieces(file, size);
        // The checks may have found no server to measure, so the route is chosen here.
        if let Route::Staged(_) = self.choose_route(Some(leader), view).await
            && let Some(volume) = repair.volume(&leader.pod.name)
        {
            let upload = StagedUpload {
                pod: &leader.pod.name,
                directory: &volume.path,
                snapshot: &snapshot.record,
                seal,
                flags: &self.nodes.flags_in(&leader.pod.name),
            };
            let token = Box::pin(async {
                let saved = self.save_last(leader, repair, memory, lease).await?;
                let token = self.confirm_upload(leader, repair, memory, lease).await?;
                if let Some(saved) = &saved {
                    self.report_unsaved(leader, saved).await;
                }
                Ok(token)
            });
            return self.kube.upload_from_pod(&upload, pieces, token).await;
        }
        let saved = Box::pin(self.save_last(leader, repair, memory, lease)).await?;
        if saved.is_some() {
            Box::pin(self.confirm_upload(leader, repair, memory, lease)).await?;
        }
        // The server applies nothing before it has the last piece.
        let pieces = pieces
            .zip(stream::iter((0..size.div_ceil(PIECE)).rev()))
            .then(|(piece, left)| {
                let saved = saved.as_ref().filter(|_| left == 0);
                async move {
                    if let Some(saved) = saved {
                        Box::pin(self.report_unsaved(leader, saved)).await;
                    }
                    piece
                }
            });
        let upload = self.nodes.upload(leader, size, pieces, seal, root.as_ref());
        within(self.clock, TRANSFER, upload).await
    }

    /// Reads the file on another thread, and reports the progress.
    fn read_pieces(&self, file: File, size: u64) -> impl Stream<Item = io::Result<Vec<u8>>> {
        let file = Arc::new(file);
        stream::iter(0..size.div_ceil(PIECE)).then(move |number| {
            let file = Arc::clone(&file);
            let start = number * PIECE;
            let length = PIECE.min(size - start);
            async move {
                let read = self.clock.beside(move || {
                    let mut piece = vec![0; length.try_into().unwrap_or_default()];
                    file.read_exact_at(&mut piece, start).map(|()| piece)
                });
                let piece = read.await.flatten()?;
                self.notify(Event::Transfer {
                    bytes: start + length,
                    total: Some(size),
                });
                Ok(piece)
            }
        })
    }
}
