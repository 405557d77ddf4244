//! `baoctl fleet`: runs the single-cluster commands on many clusters, in waves. It stores nothing;
//! progress is read from the clusters.

pub(super) mod clusters;
mod credentials;
mod file;
mod job;
mod manifests;
pub(super) mod member;
pub(super) mod operations;
mod progress;
mod real;
mod schedule;
mod values;

use std::{
    cell::RefCell,
    collections::BTreeSet,
    fs, io,
    ops::ControlFlow,
    path::{Path, PathBuf},
    sync::Arc,
};

use tokio::sync::Notify;

use self::{
    clusters::Clusters,
    file::Fleet,
    member::{Scope, Shared},
    progress::Progress,
    real::RealClusters,
    schedule::{Schedule, unless_stopped},
};
use super::{
    connect::Destinations,
    files,
    output::{reports, show::peak_rss_kib},
    process::signals,
    shown,
};
use crate::{
    cli::{
        fleet::{FleetCommand, FleetPlanArgs},
        reports::ReportArgs,
        target::TargetArgs,
    },
    engine::Stop,
    error::Error,
    model::{
        exit_code::ExitCode,
        fleet::{CredentialUse, MemberReport, MemberState, most_serious},
        version::Version,
        version_data::VersionData,
    },
    ui::{
        Screen,
        document::{Document, FleetReport, MemberFailure},
        fleet::{self as view, FleetView},
        prompt::{self, Consent},
        report::Report,
        wording::count,
    },
};

/// Whether a command only plans, asks before upgrading, or upgrades without asking.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    Plan,
    UpgradeIfConfirmed,
    Upgrade,
}

/// A validated fleet file, with the output settings and version data of the command.
pub(super) struct FleetRun {
    fleet: Fleet,
    file: PathBuf,
    screen: Screen,
    reports: ReportArgs,
    versions: VersionData,
}

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    command: &FleetCommand,
    versions: &VersionData,
) -> Result<ExitCode, Error> {
    if target.kind.is_some() {
        let message = "--kind does not apply to a fleet";
        return Err(Error::new(ExitCode::Usage, message).hint("Set `kind` in the fleet file"));
    }
    let (arguments, extent, timeout) = match command {
        FleetCommand::Manifests(arguments) => {
            return manifests::run(target, screen, arguments, versions).await;
        }
        FleetCommand::Job(arguments) => return job::run(target, screen, arguments, versions).await,
        FleetCommand::Plan(arguments) => (arguments, Extent::Plan, None),
        FleetCommand::Upgrade(typed) if typed.yes => (&typed.plan, Extent::Upgrade, typed.timeout),
        FleetCommand::Upgrade(typed) => (&typed.plan, Extent::UpgradeIfConfirmed, typed.timeout),
    };
    let FleetPlanArgs {
        file,
        snapshot_dir,
        reports,
        ..
    } = arguments;
    let run = FleetRun::read(file, screen, reports.files(), versions)?;
    let clusters = run
        .real_clusters(target, snapshot_dir.as_deref())?
        .with_current_context();
    let target = &clusters.shared.target;
    let scope = Scope {
        context: target.context.clone(),
        namespace: target.namespace.clone(),
    };
    let started = Arc::new(Notify::new());
    let stop = signals::listen_from(Arc::clone(&started), timeout)?;
    let begin = || {
        started.notify_one();
        Ok(())
    };
    Box::pin(run.execute(&clusters, &scope, extent, &stop, begin)).await
}

/// The confirmation prompt, which names each API server and context in which a cluster will change.
fn question<'a>(clusters: impl Iterator<Item = (MemberState, &'a str)>, to: &Version) -> String {
    let pending = clusters.filter(|(state, _)| *state == MemberState::Pending);
    let servers: Vec<&str> = pending.map(|(_, server)| server).collect();
    let clusters = count(servers.len() as u64, "cluster");
    let places = Vec::from_iter(BTreeSet::from_iter(servers)).join(", ");
    format!("Upgrade {clusters} to {to} at {places}?")
}

impl FleetRun {
    pub(super) fn read(
        file: &Path,
        screen: Screen,
        reports: ReportArgs,
        versions: &VersionData,
    ) -> Result<Self, Error> {
        Ok(Self {
            fleet: Fleet::read(file)?,
            file: file.to_owned(),
            screen,
            reports,
            versions: versions.clone(),
        })
    }

    pub(super) fn shared(&self, target: &TargetArgs, snapshot_dir: &Path) -> Shared {
        Shared {
            target: target.clone(),
            screen: self.screen.quiet(),
            to: self.fleet.to.clone(),
            snapshot_dir: snapshot_dir.to_owned(),
            remote_kubeconfig: None,
            versions: self.versions.clone(),
        }
    }

    /// A fleet file is usually in Git, where a snapshot could be committed with it.
    fn default_snapshot_dir(&self) -> Result<PathBuf, Error> {
        let saves_snapshots = self.fleet.waves.iter().any(|wave| {
            let mut entries = wave.value.clusters.iter();
            entries.any(|it| it.value.in_wave(&wave.value).takes_snapshot())
        });
        let directory = files::directory(&self.fleet.name.to_string());
        if !saves_snapshots
            || directory
                .as_ref()
                .is_some_and(|it| it.as_os_str().is_empty())
        {
            return Ok(PathBuf::from("."));
        }
        directory.and_then(files::created).ok_or_else(|| {
            let message = "the current directory is in a chart or a Git work tree, and no \
                           directory for the snapshots could be created in $XDG_STATE_HOME or \
                           ~/.local/state";
            Error::new(ExitCode::Usage, message)
                .hint("Nothing was changed. Pass --snapshot-dir DIR")
        })
    }

    fn real_clusters(
        &self,
        target: &TargetArgs,
        snapshot_dir: Option<&Path>,
    ) -> Result<RealClusters, Error> {
        let snapshot_dir = &match snapshot_dir {
            Some(directory) => directory.to_owned(),
            None => self.default_snapshot_dir()?,
        };
        let found = fs::metadata(snapshot_dir).and_then(|found| {
            found
                .is_dir()
                .then_some(())
                .ok_or(io::ErrorKind::NotADirectory.into())
        });
        found.map_err(|error| {
            let message = format!("cannot use --snapshot-dir {}", snapshot_dir.display());
            Error::new(ExitCode::Usage, message).because(error)
        })?;
        Ok(RealClusters {
            shared: self.shared(target, snapshot_dir),
            destinations: Destinations::default(),
            tokens: RefCell::default(),
        })
    }

    /// Runs preflight on every cluster. If all pass and `extent` is not `Plan`, upgrades them.
    /// `begin` is called after any confirmation prompt, just before the first wave.
    pub(super) async fn execute(
        &self,
        clusters: &impl Clusters,
        scope: &Scope,
        extent: Extent,
        stop: &Stop,
        begin: impl FnOnce() -> Result<(), Error>,
    ) -> Result<ExitCode, Error> {
        let start_time = clusters.now();
        let resolve = member::resolve(&self.fleet, &self.file, scope, clusters);
        let members = before_any_change(stop, resolve).await?;
        let mut schedule = Schedule::new(&self.fleet, clusters, &members, stop);
        before_any_change(stop, schedule.check_all(&self.file)).await?;
        let credentials = schedule.credentials();
        let mut view = FleetView::new(self.screen);
        let mut report = self.report(schedule.reports.clone());
        if extent != Extent::Plan && report.exit_code == ExitCode::Ok {
            // Run the schedule even if no cluster needs an upgrade, because an earlier command may
            // have stopped at a wave's health check, which must still pass.
            let changes = report.count(MemberState::Pending) > 0;
            if changes {
                let all = schedule.reports.iter().zip(&schedule.found);
                let all =
                    all.filter_map(|(it, found)| Some((it.state, found.as_ref()?.server.as_str())));
                self.confirm(
                    &report,
                    question(all, &self.fleet.to),
                    &credentials,
                    extent,
                    stop,
                )
                .await?;
            }
            begin()?;
            let (progress, output) = Progress::show(view)?;
            let ended = schedule.run(&progress).await;
            drop(progress);
            view = output
                .join()
                .map_err(|_| Error::new(ExitCode::Unexpected, "the output failed"))?;
            report = self.result(schedule.reports, ended, stop);
            report.started = changes || ended.is_break();
        }
        report.seconds =
            u64::try_from(clusters.now().duration_since(start_time).as_secs()).unwrap_or_default();
        self.close(view, report, &credentials, &schedule.failures)
    }

    async fn confirm(
        &self,
        plan: &FleetReport,
        question: String,
        credentials: &[CredentialUse],
        extent: Extent,
        stop: &Stop,
    ) -> Result<(), Error> {
        let look = self.screen.err;
        let asks = extent == Extent::UpgradeIfConfirmed;
        if asks || self.screen.shows_progress() {
            let plan = FleetReport {
                credentials: credentials.to_vec(),
                ..plan.clone()
            };
            // Ignore a failed write: the upgrade can proceed even if the plan cannot be printed.
            let _ = view::table(&mut io::stderr().lock(), look, &plan);
        }
        if !asks {
            return Ok(());
        }
        if !prompt::can_ask() {
            let message = "confirmation is required, but there is no terminal to prompt on";
            let hint = "Review the plan with `baoctl fleet plan`, then pass --yes";
            return Err(Error::new(ExitCode::Declined, message).hint(hint));
        }
        let answer =
            tokio::task::spawn_blocking(move || prompt::consent(&question, None, false, look));
        let answer = async { Ok(answer.await.map_err(io::Error::other)??) };
        match before_any_change(stop, answer).await? {
            Consent::Given => Ok(()),
            Consent::Declined => Err(Error::new(
                ExitCode::Declined,
                "declined; nothing was changed",
            )),
        }
    }

    fn report(&self, clusters: Vec<MemberReport>) -> FleetReport {
        let mut report = FleetReport::new(most_serious(clusters.iter().map(|it| it.exit_code)));
        (report.to, report.clusters) = (Some(self.fleet.to.clone()), clusters);
        report
    }

    /// Builds the report of a schedule that has run. If a stop request interrupted it, the exit
    /// code is never success.
    fn result(
        &self,
        clusters: Vec<MemberReport>,
        ended: ControlFlow<()>,
        stop: &Stop,
    ) -> FleetReport {
        let mut report = self.report(clusters);
        report.started = true;
        if let (ControlFlow::Break(()), Some((why, _))) = (ended, stop.requested()) {
            report.ended(most_serious([report.exit_code, why.exit_code()]));
        }
        report
    }

    fn close(
        &self,
        mut view: FleetView,
        mut report: FleetReport,
        credentials: &[CredentialUse],
        failures: &[MemberFailure],
    ) -> Result<ExitCode, Error> {
        let code = report.exit_code;
        report.peak_rss_kib = peak_rss_kib();
        report.credentials = credentials.to_vec();
        report.failures = failures.to_vec();
        if code != ExitCode::Ok {
            report.error = Some(Error::new(code, report.summary()).body());
        }
        let document = Document::FleetReport(Box::new(report));
        reports::write(
            &self.reports,
            &Report::default(),
            &document,
            self.screen.err,
        );
        shown(view.close(&document), code)
    }
}

/// Runs `work`, which must not change any cluster. If a stop is requested first, cancels `work` and
/// returns a "nothing was changed" error.
async fn before_any_change<T>(
    stop: &Stop,
    work: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    if let Some(result) = unless_stopped(stop, Box::pin(work)).await {
        return result;
    }
    let why = stop.asked().await;
    Err(Error::new(
        why.exit_code(),
        format!("{}: nothing was changed", why.text()),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_prompt_lists_only_the_api_servers_that_have_clusters_to_upgrade() {
        let clusters = [
            (MemberState::Pending, "https://eu (context eu)"),
            (MemberState::Pending, "https://10.96.0.1"),
            (MemberState::Pending, "https://eu (context eu)"),
            (MemberState::UpToDate, "https://us (context us)"),
        ];
        assert_eq!(
            question(clusters.into_iter(), &"2.7.2".parse().expect("a version")),
            "Upgrade 3 clusters to 2.7.2 at https://10.96.0.1, https://eu (context eu)?"
        );
    }
}
