//! `baoctl fleet job`: upgrades one cluster, as one pod of a wave's Indexed Job.
//!
//! The Jobs of all waves start at the same time. After a failure, Kubernetes cannot stop a Job from
//! starting more pods without also terminating the running ones. So each pod decides for itself
//! whether its cluster's upgrade may start.

use std::{
    io,
    ops::ControlFlow::{self, Break, Continue},
    time::Duration,
};

use super::{
    FleetRun, before_any_change,
    clusters::{Clusters, UnfinishedRun, record_check},
    member::{self, Scope},
    progress::Progress,
    schedule::Schedule,
};
use crate::{
    cli::{fleet::FleetJobArgs, reports::ReportArgs, target::TargetArgs},
    commands::{
        connect::{
            Destinations,
            api_server::{ApiServer, unconfigured},
            first_reads::FirstReads,
        },
        output::suggestions::Suggestions,
        process::{clock::SystemClock, signals},
        shown,
    },
    error::Error,
    event::fleet::FleetEventKind,
    k8s::{self, JobState, WaveJob},
    model::{exit_code::ExitCode, fleet::MemberState, version_data::VersionData},
    ui::{
        Format, Screen,
        document::{Document, FleetReport},
        fleet::FleetView,
        outcome,
    },
};

const POLL: Duration = Duration::from_secs(5);

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &FleetJobArgs,
    versions: &VersionData,
) -> Result<ExitCode, Error> {
    let run = FleetRun::read(&arguments.file, screen, ReportArgs::default(), versions)?;
    let mut clusters = run.real_clusters(target, arguments.snapshot_dir.as_deref())?;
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
    let read_job = async |name: &str| read_job(&clusters.destinations, target, name).await;
    let ended = Box::pin(run_index(&mut schedule, at, &read_job, &progress)).await;
    drop(progress);
    let view = output
        .join()
        .map_err(|_| Error::new(ExitCode::Unexpected, "the output failed"))?;
    let ended = match ended {
        Ok(ended) => ended,
        Err(error) if screen.format == Format::Ndjson => {
            return end_stream(view, target, screen, &error);
        }
        Err(error) => return Err(error),
    };
    let reports = schedule.reports.into_iter().enumerate();
    let reports = reports.filter(|(other, it)| *other == at || it.state == MemberState::Unhealthy);
    let report = run.result(reports.map(|(_, it)| it).collect(), ended, &stop);
    run.close(view, report, &[], &schedule.failures)
}

/// Writes the error as the result of an NDJSON stream that may already have events. Returning the
/// error instead would start a second stream.
fn end_stream(
    mut view: FleetView,
    target: &TargetArgs,
    screen: Screen,
    error: &Error,
) -> Result<ExitCode, Error> {
    let code = error.exit_code();
    let mut body = error.body();
    Suggestions::of_target(target).error(Some(&mut body));
    // The error is also in the stream, so a failed write to stderr loses nothing.
    let _ = outcome::error(&mut io::stderr().lock(), screen.err, &body);
    let document = Document::FleetReport(Box::new(FleetReport::new(code))).with_error(body);
    shown(view.close(&document), code)
}

/// Reads a Job in the namespace that `target` selects, which defaults to this pod's own.
async fn read_job(
    destinations: &Destinations,
    target: &TargetArgs,
    name: &str,
) -> Result<Option<WaveJob>, Error> {
    let connection = destinations.connection(target)?;
    let client = connection.client().map_err(unconfigured)?;
    let namespace = target.namespace.as_deref();
    let namespace = namespace.unwrap_or_else(|| connection.default_namespace());
    let reads = FirstReads::patient(target.request_timeout);
    let clock = SystemClock::start();
    let job = reads
        .read(&clock, || k8s::wave_job(&client, namespace, name))
        .await;
    job.map_err(|error| ApiServer::of(&connection).unread(error))
}

/// Upgrades the cluster at index `at` of the fleet's members. First waits for the previous wave to
/// finish and to pass its gate, which is the health check and the soak.
pub(super) async fn run_index(
    schedule: &mut Schedule<'_, impl Clusters>,
    at: usize,
    read_job: &impl AsyncFn(&str) -> Result<Option<WaveJob>, Error>,
    progress: &Progress,
) -> Result<ControlFlow<()>, Error> {
    let wave = schedule.members[at].wave;
    let stop = schedule.stop;
    let admitted = before_any_change(stop, admit(schedule, at, read_job, progress)).await?;
    if admitted.is_break() || schedule.upgrade(wave, vec![at], progress).await.is_break() {
        schedule.report_unfinished();
        return Ok(Break(()));
    }
    // A wave's health is checked by the next wave's Job. The last wave has no next wave, so check
    // this member here.
    if wave + 1 == schedule.fleet.waves.len() {
        return Ok(schedule.gate(wave, &[at], progress).await);
    }
    Ok(Continue(()))
}

/// Waits until the member may start. Returns `Break` if the member is being rolled back, or if the
/// previous wave fails its gate.
///
/// Returns an error if the Job of this wave or of the previous wave is missing or has a failed
/// index. As an exception, a failed index in this wave does not stop a member from resuming an
/// upgrade that this Job started.
async fn admit(
    schedule: &mut Schedule<'_, impl Clusters>,
    at: usize,
    read_job: &impl AsyncFn(&str) -> Result<Option<WaveJob>, Error>,
    progress: &Progress,
) -> Result<ControlFlow<()>, Error> {
    let fleet = schedule.fleet;
    let clusters = schedule.clusters;
    let member = &schedule.members[at];
    let job_of = async |wave: usize| {
        let name = fleet.job_name(&fleet.waves[wave].value);
        let missing = || not_started(&format!("Job {name} does not exist"));
        Ok::<_, Error>((read_job(&name).await?.ok_or_else(missing)?, name))
    };
    let state_of = async |wave: usize| match job_of(wave).await? {
        (job, name) if job.state == JobState::Failed => {
            Err(not_started(&format!("an index of Job {name} failed")))
        }
        (job, _) => Ok(job.state),
    };
    let previous = member.wave.checked_sub(1);
    if let Some(previous) = previous {
        let wave = fleet.waves[previous].value.name.to_string();
        let mut notice = Some(FleetEventKind::AwaitingWave { wave });
        while state_of(previous).await? != JobState::Complete {
            if let Some(notice) = notice.take() {
                progress.send(clusters.now(), notice);
            }
            clusters.sleep(POLL).await;
        }
    }
    let mut found = clusters.read(member).await?;
    schedule.reports[at].strategy = Some(found.strategy);
    let unfinished = found.unfinished.as_ref();
    if let Some(refusal) = unfinished.and_then(|run| run.refusal(&member.id)) {
        record_check(&mut schedule.reports[at], &refusal);
        return Ok(Break(()));
    }
    let (job, _) = job_of(member.wave).await?;
    // The user approved the upgrade by applying the manifests, which covers only a pause that
    // existed at that time. Do not let the upgrade end a pause that was requested after the Job was
    // created.
    found.pause.take_if(|pause| pause.at >= job.created);
    // Skip the soak if an earlier pod of this Job seems to have started the unfinished run, because
    // that pod already waited for it. Still check that the previous wave is healthy, because the
    // run may instead be from another process of the same user.
    let may_be_of_this_job =
        |run: &UnfinishedRun| run.is_own && run.started_at >= job.created && run.to == fleet.to;
    let resumes = found.unfinished.as_ref().is_some_and(may_be_of_this_job);
    schedule.found[at] = Some(found);
    if let Some(previous) = previous {
        let members = schedule.of_wave(previous);
        let soak = if resumes {
            Duration::ZERO
        } else {
            fleet.waves[previous].value.soak()
        };
        if schedule
            .gate_with_soak(previous, &members, soak, progress)
            .await
            .is_break()
        {
            return Ok(Break(()));
        }
    }
    if resumes {
        // Resume even if another index of this Job has failed, just as a running upgrade would
        // continue.
        let cluster = member.id.clone();
        progress.send(
            clusters.now(),
            FleetEventKind::ResumingWithoutGate { cluster },
        );
    } else {
        state_of(member.wave).await?;
    }
    Ok(Continue(()))
}

fn not_started(why: &str) -> Error {
    let message = format!("this cluster was not started, because {why}");
    Error::new(ExitCode::PreflightFailed, message)
        .hint("Fix the cause, then delete the Jobs and apply the manifests again")
        .hint("If this cluster has an unfinished upgrade, `baoctl resume` finishes it regardless")
}
