//! Schedules a fleet upgrade: runs preflight on every cluster, then upgrades one wave at a time.
//! After each wave, a gate checks that its clusters are healthy and waits for the soak time.

use std::{
    collections::BTreeMap,
    ops::ControlFlow::{self, Break, Continue},
    path::Path,
    pin::pin,
    time::Duration,
};

use futures::{
    StreamExt as _,
    future::{Either, select},
    stream::{self, FuturesUnordered},
};

use super::{
    clusters::{Checked, Clusters, Found, UnfinishedRun, failure, record_check, record_upgrade},
    credentials,
    file::Fleet,
    member::{Member, mistake},
    progress::Progress,
};
use crate::{
    commands::platform::OPERATOR,
    decide::fleet::{Healthy, Soak, Unhealthy},
    engine::Stop,
    error::Error,
    event::fleet::FleetEventKind,
    model::{
        exit_code::ExitCode,
        fleet::{CredentialUse, MemberReport, MemberState},
    },
    ui::{
        document::{Document, MemberFailure},
        outcome::member_failure,
    },
};

/// How many clusters are read concurrently for preflight and health checks.
const READS: usize = 8;
/// How many times, and at what interval, a cluster is observed before it counts as unhealthy. An
/// election or the restart of one pod finishes within that time.
const OBSERVATIONS: u32 = 12;
const OBSERVATION_INTERVAL: Duration = Duration::from_secs(10);

/// A fleet upgrade in progress. `reports` and `found` have one item for each of `members`.
pub(super) struct Schedule<'a, C> {
    pub(super) fleet: &'a Fleet,
    pub(super) clusters: &'a C,
    pub(super) members: &'a [Member],
    pub(super) reports: Vec<MemberReport>,
    /// The evidence for the members that failed, stopped or are unhealthy.
    pub(super) failures: Vec<MemberFailure>,
    /// The state of each cluster at the time of the plan that the user approves. An item is `None`
    /// if its cluster has not been read yet or could not be read.
    pub(super) found: Vec<Option<Found>>,
    pub(super) stop: &'a Stop,
}

/// Returns the result of `work`, or `None` if the user asks to stop first.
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
            failures: Vec::new(),
            found: vec![None; members.len()],
            stop,
        }
    }

    /// Runs preflight on every member. Fails if two members turn out to be the same cluster.
    pub(super) async fn check_all(&mut self, file: &Path) -> Result<(), Error> {
        let clusters = self.clusters;
        let members = self.members.iter().zip(&mut self.reports);
        let checks = stream::iter(members).map(|(member, report)| async move {
            let checked = Box::pin(clusters.check(member)).await;
            record(report, checked)
        });
        self.found = checks.buffered(READS).collect().await;
        let mut seen = BTreeMap::new();
        for (member, found) in self.members.iter().zip(&self.found) {
            if let Some(first) = found.as_ref().and_then(|it| seen.insert(&it.uid, member)) {
                let why = format!(
                    "{} is the same cluster as {} on line {}",
                    member.id, first.id, first.line
                );
                return Err(mistake(file, member.line, why));
            }
        }
        Ok(())
    }

    /// Upgrades the pending members. Breaks if one fails, a gate fails or the user asks to stop.
    pub(super) async fn run(&mut self, progress: &Progress) -> ControlFlow<()> {
        for wave in 0..self.fleet.waves.len() {
            let members = self.of_wave(wave);
            let mut pending = members.clone();
            pending.retain(|at| self.reports[*at].state == MemberState::Pending);
            if (!pending.is_empty() && self.upgrade(wave, pending, progress).await.is_break())
                || self.gate(wave, &members, progress).await.is_break()
            {
                self.report_unfinished();
                return Break(());
            }
        }
        Continue(())
    }

    /// Lists each credential with the members that receive it. Call it after the members have been
    /// read.
    pub(super) fn credentials(&self) -> Vec<CredentialUse> {
        let found = self.found.iter().map(Option::as_ref);
        let logins = found.map(|found| found.map_or(&OPERATOR.login, |it| it.login));
        credentials::uses(self.members.iter().zip(logins))
    }

    pub(super) fn of_wave(&self, wave: usize) -> Vec<usize> {
        let all = 0..self.members.len();
        all.filter(|at| self.members[*at].wave == wave).collect()
    }

    /// Updates the report of each member that this command did not start but that has an earlier,
    /// unfinished run. The report then suggests the command that finishes that run.
    pub(super) fn report_unfinished(&mut self) {
        for (report, found) in self.reports.iter_mut().zip(&self.found) {
            if report.state == MemberState::Pending
                && let Some(run) = found.as_ref().and_then(|it| it.unfinished.as_ref())
            {
                report.message = Some(format!(
                    "the upgrade of {} to {} is unfinished, and was not continued",
                    report.cluster, run.to
                ));
                report.next_steps = vec![run.resume.clone()];
                // Drop the plan's warning about the unfinished run, which the message above
                // replaces.
                report.warnings.clear();
            }
        }
    }

    /// Upgrades some members of a wave. Breaks unless all of them were upgraded.
    pub(super) async fn upgrade(
        &mut self,
        wave: usize,
        pending: Vec<usize>,
        progress: &Progress,
    ) -> ControlFlow<()> {
        let clusters = self.clusters;
        let members = self.members;
        let stop = self.stop;
        let wave = &self.fleet.waves[wave].value;
        let started = FleetEventKind::WaveStarted {
            wave: wave.name.to_string(),
            clusters: pending.len(),
        };
        progress.send(clusters.now(), started);
        let mut pending = pending.into_iter().peekable();
        let mut running = FuturesUnordered::new();
        let mut has_failed = false;
        loop {
            while running.len() < usize::from(wave.parallelism.get())
                && !has_failed
                && stop.requested().is_none()
                && let Some(&at) = pending.peek()
                && let Some(approved) = &self.found[at]
            {
                pending.next();
                let cluster = members[at].id.clone();
                progress.send(clusters.now(), FleetEventKind::ClusterStarted { cluster });
                let events = progress.of_cluster(members[at].id.clone());
                let upgrade = Box::pin(clusters.upgrade(&members[at], approved, events, stop));
                running.push(async move { (at, upgrade.await) });
            }
            let Some((at, document)) = running.next().await else {
                return break_if(has_failed || pending.peek().is_some());
            };
            record_upgrade(&mut self.reports[at], &document);
            has_failed |= document.exit_code() != ExitCode::Ok;
            if let Document::UpgradeResult(result) = &document
                && result.exit_code != ExitCode::Ok
                && result.run.is_some()
            {
                self.failures
                    .push(member_failure(members[at].id.clone(), result));
            }
            let result = Box::new(self.reports[at].clone());
            progress.send(clusters.now(), FleetEventKind::ClusterFinished { result });
        }
    }

    /// Waits until these members have been healthy for the wave's whole soak time. Breaks if a
    /// member is unhealthy, or if the user asks to stop.
    pub(super) async fn gate(
        &mut self,
        wave: usize,
        members: &[usize],
        progress: &Progress,
    ) -> ControlFlow<()> {
        let soak = self.fleet.waves[wave].value.soak();
        self.gate_with_soak(wave, members, soak, progress).await
    }

    /// Like `gate`, with `soak` instead of the wave's soak time.
    pub(super) async fn gate_with_soak(
        &mut self,
        wave: usize,
        members: &[usize],
        soak: Duration,
        progress: &Progress,
    ) -> ControlFlow<()> {
        let wave = &self.fleet.waves[wave].value;
        let mut soaks = vec![Soak::new(soak); members.len()];
        let mut is_announced = false;
        loop {
            let mut left = Duration::ZERO;
            let mut has_failed = false;
            let observed = self.observe(members).await?;
            for ((at, soak), health) in members.iter().zip(&mut soaks).zip(observed) {
                let report = &mut self.reports[*at];
                match health.and_then(|healthy| {
                    Ok((soak.observe(&report.cluster, &healthy)?, healthy.event))
                }) {
                    Ok((own, cause)) => {
                        left = left.max(own.left);
                        if own.restarted {
                            let cluster = report.cluster.clone();
                            let restarted = FleetEventKind::SoakRestarted { cluster, cause };
                            progress.send(self.clusters.now(), restarted);
                            is_announced = false;
                        }
                    }
                    Err(unhealthy) => {
                        (report.state, report.exit_code) = (MemberState::Unhealthy, unhealthy.code);
                        (report.message, report.next_steps) =
                            (Some(unhealthy.why), unhealthy.next_steps);
                        self.failures.push(MemberFailure {
                            cluster: report.cluster.clone(),
                            evidence: unhealthy.evidence,
                            cluster_state: Vec::new(),
                            progress: Vec::new(),
                        });
                        has_failed = true;
                    }
                }
            }
            if has_failed || left.is_zero() {
                return break_if(has_failed);
            }
            // Wait at least 1 s: servers report time in whole seconds, so a shorter wait may show
            // no progress.
            let left = left.max(Duration::from_secs(1));
            if !is_announced {
                let soaking = FleetEventKind::Soaking {
                    wave: wave.name.to_string(),
                    seconds: left.as_secs(),
                };
                progress.send(self.clusters.now(), soaking);
                is_announced = true;
            }
            let slept = unless_stopped(self.stop, self.clusters.sleep(left)).await;
            break_if(slept.is_none())?;
        }
    }

    /// The health of each of these members, in order. Breaks if the user asks to stop.
    async fn observe(&self, members: &[usize]) -> ControlFlow<(), Vec<Result<Healthy, Unhealthy>>> {
        let look = async |at: usize| (at, patiently(self.clusters, &self.members[at]).await);
        let looks = stream::iter(members.iter().copied())
            .map(look)
            .buffer_unordered(READS);
        match unless_stopped(self.stop, looks.collect::<BTreeMap<_, _>>()).await {
            Some(mut looks) => Continue(members.iter().filter_map(|at| looks.remove(at)).collect()),
            None => Break(()),
        }
    }
}

const fn break_if(condition: bool) -> ControlFlow<()> {
    if condition { Break(()) } else { Continue(()) }
}

async fn patiently(clusters: &impl Clusters, member: &Member) -> Result<Healthy, Unhealthy> {
    for _ in 1..OBSERVATIONS {
        if let Ok(healthy) = Box::pin(clusters.health(member)).await {
            return Ok(healthy);
        }
        clusters.sleep(OBSERVATION_INTERVAL).await;
    }
    Box::pin(clusters.health(member)).await
}

fn record(report: &mut MemberReport, checked: Result<Checked, Error>) -> Option<Found> {
    match checked {
        Ok(checked) => {
            record_check(report, &checked.document);
            (report.strategy, report.from) = (Some(checked.found.strategy), checked.from);
            let unfinished = checked.found.unfinished.as_ref();
            report
                .warnings
                .extend(unfinished.map(UnfinishedRun::notice));
            Some(checked.found)
        }
        Err(error) => {
            record_check(report, &failure(&error));
            None
        }
    }
}

#[cfg(test)]
mod tests;
