//! `baoctl fleet job`: one index of a wave's Job.
//!
//! The Jobs of all waves start together, and Kubernetes cannot stop starting indexes without
//! terminating the running ones. Each pod therefore decides whether its cluster may start.

use std::time::Duration;

use super::{
    FleetRun, before_any_change,
    clusters::Clusters as _,
    member::{self, Scope},
    progress::Progress,
    real::{RealClusters, strategy_of},
    schedule::Schedule,
};
use crate::{
    cli::{fleet::FleetJobArgs, reports::ReportArgs, target::TargetArgs},
    commands::{
        api_server::{ApiServer, connection, unconfigured},
        clock::SystemClock,
        first_reads::FirstReads,
        signals,
    },
    error::Error,
    event::fleet::FleetEventKind,
    k8s::{self, JobState},
    model::{exit_code::ExitCode, fleet::MemberState},
    ui::{Screen, fleet::FleetView},
};

const POLL: Duration = Duration::from_secs(5);

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &FleetJobArgs,
) -> Result<ExitCode, Error> {
    let run = FleetRun::read(&arguments.file, screen, ReportArgs::default())?;
    let mut clusters = run.real_clusters(target, &arguments.snapshot_dir)?;
    clusters
        .shared
        .remote_kubeconfig
        .clone_from(&arguments.remote_kubeconfig);
    let usage = |message: String| Error::new(ExitCode::Usage, message);
    let mut entries = run.fleet.waves.iter().flat_map(|it| &it.value.clusters);
    if entries.any(|entry| entry.value.selector.is_some()) {
        let message = "an index needs a fixed list of clusters, but the fleet file has a selector";
        return Err(usage(message.to_owned()).hint("Use the file that `fleet manifests` prints"));
    }
    let members = member::resolve(&run.fleet, &run.file, &Scope::default(), &clusters).await?;
    let stop = signals::listen(None)?;
    let mut schedule = Schedule::new(&run.fleet, &clusters, &members, &stop);
    let waves = &run.fleet.waves;
    let wave = waves
        .iter()
        .position(|it| it.value.name.to_string() == arguments.wave);
    let wave = wave.ok_or_else(|| usage(format!("the fleet has no wave {:?}", arguments.wave)))?;
    let at = schedule.of_wave(wave).get(arguments.index).copied();
    let at = at.ok_or_else(|| usage(format!("the wave has no index {}", arguments.index)))?;

    let (progress, output) = Progress::show(FleetView::new(screen))?;
    let jobs = Jobs {
        run: &run,
        target,
        clusters: &clusters,
        progress: &progress,
    };
    let ended = async {
        let allowed = async {
            let previous = wave.checked_sub(1);
            if let Some(previous) = previous {
                jobs.wait_for(previous).await?;
            }
            let (_, cluster) = clusters.read(&members[at]).await?;
            let unfinished = cluster.run.known().and_then(Option::as_ref);
            // A replacement for a lost pod finishes its upgrade, whatever happened to the others.
            if unfinished.is_none_or(|it| it.target.version != run.fleet.to) {
                if let Some(previous) = previous
                    && !schedule.has_soaked(previous, &progress).await
                {
                    return Ok(None);
                }
                jobs.state(wave).await?;
            }
            Ok(Some(strategy_of(&cluster)))
        };
        let Some(strategy) = before_any_change(&stop, allowed).await? else {
            return Ok(());
        };
        schedule.reports[at].strategy = Some(strategy);
        schedule
            .run_wave(&waves[wave].value, vec![at], &progress)
            .await;
        Ok::<(), Error>(())
    };
    let ended = Box::pin(ended).await;
    drop(progress);
    let view = output
        .join()
        .map_err(|_| Error::new(ExitCode::Unexpected, "the output failed"))?;
    ended?;
    let reports = schedule.reports.into_iter().enumerate();
    let reports = reports.filter(|(other, it)| *other == at || it.state == MemberState::Unhealthy);
    let mut report = run.report(reports.map(|(_, it)| it).collect());
    report.started = true;
    // An index that did not upgrade its cluster must never count as complete.
    if let (ExitCode::Ok, Some((why, _))) = (report.exit_code, stop.requested())
        && report.count(MemberState::Pending) > 0
    {
        report.ended(why.exit_code());
    }
    run.close(view, report)
}

/// The Jobs of the fleet, in the namespace of this pod.
struct Jobs<'a> {
    run: &'a FleetRun,
    target: &'a TargetArgs,
    clusters: &'a RealClusters,
    progress: &'a Progress,
}

impl Jobs<'_> {
    async fn wait_for(&self, wave: usize) -> Result<(), Error> {
        let name = self.run.fleet.waves[wave].value.name.to_string();
        let mut notice = Some(FleetEventKind::AwaitingWave { wave: name });
        while self.state(wave).await? != JobState::Complete {
            if let Some(notice) = notice.take() {
                self.progress.send(self.clusters.now(), notice);
            }
            self.clusters.sleep(POLL).await;
        }
        Ok(())
    }

    /// The state of a wave's Job. A failed index is an error, which fails this index too.
    async fn state(&self, wave: usize) -> Result<JobState, Error> {
        let name = self.run.fleet.job_name(&self.run.fleet.waves[wave].value);
        let connection = connection(self.target).await?;
        let client = connection.client().map_err(unconfigured)?;
        let namespace = self.target.namespace.as_deref();
        let namespace = namespace.unwrap_or_else(|| connection.default_namespace());
        let reads = FirstReads::patient(self.target.request_timeout);
        let clock = SystemClock::start();
        let state = reads
            .read(&clock, || k8s::job_state(&client, namespace, &name))
            .await;
        let why = match state.map_err(|error| ApiServer::of(&connection).unread(error))? {
            JobState::Failed => format!("an index of Job {name} failed"),
            JobState::Missing => format!("Job {name} does not exist"),
            state => return Ok(state),
        };
        let error = Error::new(
            ExitCode::PreflightFailed,
            format!("this cluster was not started, because {why}"),
        );
        Err(error.hint("Fix the cause, then delete the Jobs and apply the manifests again"))
    }
}
