//! The order of a fleet upgrade: preflight everywhere, then wave after wave.

use std::{collections::BTreeMap, path::Path, pin::pin, time::Duration};

use futures::{
    StreamExt as _,
    future::{Either, select},
    stream::{self, FuturesUnordered},
};
use jiff::Timestamp;

use super::{
    clusters::{Checked, Clusters, failure, record_check, record_upgrade},
    file::{Fleet, Wave},
    member::{Member, mistake},
    progress::Progress,
};
use crate::{
    decide::fleet::Unhealthy,
    engine::Stop,
    error::Error,
    event::fleet::FleetEventKind,
    model::{
        exit_code::ExitCode,
        fleet::{FleetStrategy, MemberReport, MemberState},
    },
};

/// How many clusters are read at a time, outside their upgrades.
const READS: usize = 8;
/// How often, and at what interval, a cluster is observed before it counts as unhealthy. An
/// election or the restart of one pod ends within that time.
const LOOKS: u32 = 12;
const BETWEEN_LOOKS: Duration = Duration::from_secs(10);

/// A fleet upgrade in progress. `reports` has one item for each of `members`.
pub(super) struct Schedule<'a, C> {
    pub(super) fleet: &'a Fleet,
    pub(super) clusters: &'a C,
    pub(super) members: &'a [Member],
    pub(super) reports: Vec<MemberReport>,
    pub(super) stop: &'a Stop,
}

/// The result of some work, unless the user asks to stop first.
pub(super) async fn unless_stopped<T>(stop: &Stop, work: impl Future<Output = T>) -> Option<T> {
    match select(pin!(stop.asked()), pin!(work)).await {
        Either::Left(_) => None,
        Either::Right((result, _)) => Some(result),
    }
}

impl<'a, C: Clusters> Schedule<'a, C> {
    pub(super) fn new(
        fleet: &'a Fleet,
        clusters: &'a C,
        members: &'a [Member],
        stop: &'a Stop,
    ) -> Self {
        let report = |member: &Member| {
            let wave = fleet.waves[member.wave].value.name.to_string();
            MemberReport::pending(member.id.clone(), &wave)
        };
        let reports = members.iter().map(report).collect();
        Self {
            fleet,
            clusters,
            members,
            reports,
            stop,
        }
    }

    /// Runs preflight on every member.
    pub(super) async fn check_all(&mut self, file: &Path) -> Result<(), Error> {
        let clusters = self.clusters;
        let members = self.members.iter().zip(&mut self.reports);
        let checks = stream::iter(members).map(|(member, report)| async move {
            let checked = Box::pin(clusters.check(member)).await;
            (member, record(report, checked))
        });
        let mut seen = BTreeMap::new();
        for (member, uid) in checks.buffered(READS).collect::<Vec<_>>().await {
            if let Some(first) = uid.and_then(|uid| seen.insert(uid, member)) {
                let why = format!(
                    "{} is the same cluster as {} on line {}",
                    member.id, first.id, first.line
                );
                return Err(mistake(file, member.line, why));
            }
        }
        Ok(())
    }

    /// Upgrades the pending members, until one fails or the user asks to stop.
    pub(super) async fn run(&mut self, progress: &Progress) {
        // A wave with nothing to do is no reason to skip the soak of the waves before it.
        let mut soaked = 0;
        for (wave, item) in self.fleet.waves.iter().enumerate() {
            let mut pending = self.of_wave(wave);
            pending.retain(|at| self.reports[*at].state == MemberState::Pending);
            if pending.is_empty() {
                continue;
            }
            while soaked < wave {
                if !self.has_soaked(soaked, progress).await {
                    return;
                }
                soaked += 1;
            }
            if !self.run_wave(&item.value, pending, progress).await {
                return;
            }
        }
    }

    pub(super) fn of_wave(&self, wave: usize) -> Vec<usize> {
        let all = 0..self.members.len();
        all.filter(|at| self.members[*at].wave == wave).collect()
    }

    /// Returns whether all of them were upgraded.
    pub(super) async fn run_wave(
        &mut self,
        wave: &Wave,
        pending: Vec<usize>,
        progress: &Progress,
    ) -> bool {
        let (clusters, members, stop) = (self.clusters, self.members, self.stop);
        let started = FleetEventKind::WaveStarted {
            wave: wave.name.to_string(),
            clusters: pending.len(),
        };
        progress.send(clusters.now(), started);
        let mut pending = pending.into_iter();
        let mut running = FuturesUnordered::new();
        let mut has_failed = false;
        loop {
            while running.len() < usize::from(wave.parallelism.get())
                && !has_failed
                && stop.requested().is_none()
                && let Some(at) = pending.next()
            {
                let strategy = self.reports[at].strategy.unwrap_or(FleetStrategy::Rolling);
                let cluster = members[at].id.clone();
                progress.send(clusters.now(), FleetEventKind::ClusterStarted { cluster });
                let events = progress.of_cluster(members[at].id.clone());
                let upgrade = Box::pin(clusters.upgrade(&members[at], strategy, events, stop));
                running.push(async move { (at, upgrade.await) });
            }
            let Some((at, document)) = running.next().await else {
                return !has_failed && stop.requested().is_none();
            };
            record_upgrade(&mut self.reports[at], &document);
            has_failed |= document.exit_code() != ExitCode::Ok;
            let result = Box::new(self.reports[at].clone());
            progress.send(clusters.now(), FleetEventKind::ClusterFinished { result });
        }
    }

    /// Waits for the rest of a wave's soak. Returns whether the wave is healthy afterwards.
    pub(super) async fn has_soaked(&mut self, wave: usize, progress: &Progress) -> bool {
        let Some(since) = self.healthy_since(wave).await else {
            return false;
        };
        let (now, settings) = (self.clusters.now(), &self.fleet.waves[wave].value);
        let elapsed = Duration::try_from(now.duration_since(since)).unwrap_or_default();
        let left = settings.soak().saturating_sub(elapsed);
        if left.is_zero() {
            return true;
        }
        let soaking = FleetEventKind::Soaking {
            wave: settings.name.to_string(),
            seconds: left.as_secs(),
        };
        progress.send(now, soaking);
        let slept = unless_stopped(self.stop, self.clusters.sleep(left)).await;
        slept.is_some() && self.healthy_since(wave).await.is_some()
    }

    /// Since when every member of a wave has been healthy. Marks those that are not.
    async fn healthy_since(&mut self, wave: usize) -> Option<Timestamp> {
        let look = async |at: usize| (at, patiently(self.clusters, &self.members[at]).await);
        let looks = stream::iter(self.of_wave(wave))
            .map(look)
            .buffer_unordered(READS);
        let looks: Vec<_> = unless_stopped(self.stop, looks.collect()).await?;
        let mut since = Some(Timestamp::MIN);
        for (at, look) in looks {
            match look {
                Ok(own) => since = since.map(|it| it.max(own)),
                Err(Unhealthy { code, why }) => {
                    let report = &mut self.reports[at];
                    (report.state, report.exit_code) = (MemberState::Unhealthy, code);
                    (report.message, since) = (Some(why), None);
                }
            }
        }
        since
    }
}

async fn patiently(clusters: &impl Clusters, member: &Member) -> Result<Timestamp, Unhealthy> {
    for _ in 1..LOOKS {
        if let Ok(since) = Box::pin(clusters.healthy_since(member)).await {
            return Ok(since);
        }
        clusters.sleep(BETWEEN_LOOKS).await;
    }
    Box::pin(clusters.healthy_since(member)).await
}

/// Returns the cluster's UID, if it could be read.
fn record(report: &mut MemberReport, checked: Result<Checked, Error>) -> Option<String> {
    match checked {
        Ok(checked) => {
            record_check(report, &checked.document);
            (report.strategy, report.from) = (Some(checked.strategy), checked.from);
            Some(checked.uid)
        }
        Err(error) => {
            record_check(report, &failure(&error));
            None
        }
    }
}

#[cfg(test)]
mod tests;
