//! `baoctl support-bundle`: one archive with the evidence for a diagnosis.

mod archive;

use std::{io, path::PathBuf};

use serde_json::json;

use self::archive::{Archive, Contents};
use super::{
    connect::{
        Use,
        first_reads::{FirstReads, Sharing},
        session::{KubeSession, Session},
    },
    output::recording,
    platform::Conventions,
    preflight,
    process::signals,
    shown, status, version,
};
use crate::{
    bao::Transport,
    cli::{
        change::{LockArgs, WaiverArgs},
        preflight::{FailOn, PreflightArgs},
        reports::ReportArgs,
        support_bundle::SupportBundleArgs,
        target::TargetArgs,
        trial::TrialArgs,
        version_data::VersionDataArgs,
    },
    decide::run_choice::{Beginning, Goal, RunChoice, choose},
    error::Error,
    input::{self, Limit},
    k8s::Collection,
    model::{
        advice::next_step::{self, StepKind},
        cluster::Cluster,
        exit_code::ExitCode,
        fact::Fact,
        names::PodName,
        observation::Observation,
        run::intent::{DriverChange, StepDownVia},
        server::{node::NodeView, raft::Membership},
        version_data::VersionData,
    },
    ports::{BaoNodes as _, Clock, of_requests},
    ui::{Screen, document::Document},
};

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &SupportBundleArgs,
) -> Result<ExitCode, Error> {
    let kubernetes = KubeSession::open(
        target,
        arguments.cluster.as_deref(),
        None,
        FirstReads::once(target.request_timeout).with_sharing(Sharing::Examination),
    )
    .await?;
    let reference = kubernetes.kube.reference().clone();
    let now = kubernetes.clock.wall();
    let path = arguments.file.clone().unwrap_or_else(|| {
        let time = now.strftime("%Y%m%dT%H%M%SZ");
        PathBuf::from(format!("baoctl-support-{}-{time}.tar.gz", reference.name))
    });
    let (cluster, unread) = match kubernetes.cluster().await {
        Ok(cluster) => (cluster, None),
        Err(error) => match kubernetes.by_chart().await {
            Some(cluster) => (cluster, None),
            None => (kubernetes.kube.go_by_name()?, Some(error)),
        },
    };
    let used = Use::Read;
    let session = kubernetes
        .open_session(cluster, &arguments.access, used, StepDownVia::Direct)
        .await?;
    session.announce_credentials(screen);
    let work = Box::pin(async {
        let archive = Archive::create(&path).map_err(|error| {
            Error::new(ExitCode::Usage, format!("cannot create {}", path.display()))
                .because(error)
                .hint("Pass another path with --file")
        })?;
        let contents = collect(&session, arguments, unread).await?;
        let mut summary = contents.summary();
        summary.cluster = Some(reference);
        summary.resource = Some(session.cluster.platform().resource());
        archive.write(contents, &summary, now).map_err(|error| {
            let message = format!("cannot write {}", path.display());
            Error::new(ExitCode::Unexpected, message).because(error)
        })?;
        summary.archive = Some(path.display().to_string());
        let document = Document::SupportBundle(Box::new(summary));
        shown(screen.present(&document), ExitCode::Ok)
    });
    session
        .leaving_no_token(signals::unless_stopped(work))
        .await
}

/// Collects the contents of the bundle. `unread` is the error from reading the cluster's Kubernetes
/// object, if that read failed. This function fails with that error only if it also finds no
/// StatefulSet or pod.
async fn collect<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    arguments: &SupportBundleArgs,
    unread: Option<Error>,
) -> Result<Contents, Error> {
    let limit = of_requests(session.kubernetes.request_timeout);
    let kube = &session.kubernetes.kube;
    let why_unread = unread.as_ref().map(|error| error.body().message);
    let of_servers = async {
        let status = Box::pin(status::observe(session, why_unread.as_deref())).await;
        let report = async {
            match why_unread.clone() {
                Some(why) => Err(why),
                None => Box::pin(preflight_report(session, arguments)).await,
            }
        };
        (
            status,
            futures::join!(report, Box::pin(raft_views(session))),
        )
    };
    let collection = Box::pin(kube.collect(&session.cluster, arguments.log_lines, limit));
    let (collection, (status, (report, views))) = futures::join!(collection, Box::pin(of_servers));
    if let Some(error) = unread
        && !collection.has_workload()
    {
        return Err(error.with_exit_code(ExitCode::Unreachable));
    }
    let Collection {
        objects,
        logs,
        redactor,
    } = collection;
    let mut contents = Contents::new(redactor);
    let version = Document::VersionInfo(Box::new(version::this()));
    contents.add_json("version.json", &version)?;

    let mut assessment = status.assessment;
    if arguments.log_lines == 0 {
        for problem in &mut assessment.problems {
            problem.evidence.retain(|line| !line.is_log());
        }
    }
    let mut status = status.status;
    status.assessment = Some(assessment);
    let status = Document::UpgradeStatus(Box::new(status));
    contents.add_document("status", &status)?;

    match report {
        Ok(mut report) => {
            if let (Document::PreflightReport(report), 0) = (&mut report, arguments.log_lines) {
                for finding in &mut report.findings {
                    finding
                        .next_steps
                        .retain(|it| it.kind != Some(StepKind::Log));
                    finding.remedy = next_step::paragraph(&finding.next_steps);
                }
            }
            contents.add_document("preflight", &report)?;
        }
        Err(why) => contents.add_missing("preflight", &why),
    }
    add_raft_views(&views, &mut contents)?;
    for (resource, list) in objects {
        let name = format!("objects/{resource}.json");
        match list {
            Ok(list) => contents.add_json(&name, &list)?,
            Err(error) => contents.add_missing(&name, &error.to_string()),
        }
    }
    for (file, text) in logs {
        let name = format!("logs/{file}");
        match text {
            Ok(text) => contents.add_log(&name, &text),
            Err(error) => contents.add_missing(&name, &error.to_string()),
        }
    }
    match last_recording(&session.cluster) {
        Ok(text) => contents.add_recording("recording.ndjson", &text, arguments.log_lines > 0),
        Err(why) => contents.add_missing("recording.ndjson", why),
    }
    Ok(contents)
}

/// Runs preflight for `--to`, or else for the unfinished or pending upgrade. If there is no upgrade
/// to check, runs the checks of a restart, which evaluate the cluster's health.
async fn preflight_report<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    arguments: &SupportBundleArgs,
) -> Result<Document, String> {
    let cluster = &session.cluster;
    let declared = (Conventions::of(cluster).declared_version)(cluster);
    let checked = PreflightArgs {
        cluster: None,
        to: arguments.to.clone().or(declared),
        image: if arguments.to.is_none() && cluster.operator_upgrade().is_some() {
            cluster.spec.image.clone()
        } else {
            None
        },
        strategy: None,
        only: Vec::new(),
        list_checks: false,
        list_targets: false,
        snapshot: None,
        end_pause: false,
        fail_on: FailOn::Fail,
        filename: Vec::new(),
        trial: TrialArgs::default(),
        version_data: VersionDataArgs::default(),
        waivers: WaiverArgs::default(),
        lock: LockArgs::default(),
        access: arguments.access.clone(),
        reports: ReportArgs::default(),
    };
    let goal = |beginning: &Beginning<'_>| {
        let upgrade = preflight::goal(&checked, beginning.cluster);
        if arguments.to.is_some() {
            upgrade
        } else if matches!(beginning.cluster.run, Fact::Known(Some(_))) {
            Goal::Resume {
                driver_change: DriverChange::None,
                end_pause: false,
            }
        } else if matches!(choose(&upgrade, beginning), Ok(RunChoice::Nothing(_))) {
            health_check(beginning)
        } else {
            upgrade
        }
    };
    let report = preflight::report(
        session,
        &checked,
        preflight::ReportContext::default(),
        VersionData::built_in(),
        goal,
    );
    let report = Box::pin(report).await;
    report.map_err(|error| error.body().message)
}

/// Chooses an operation whose preflight checks evaluate the cluster's health, normally a restart. A
/// restart is refused while a pod does not match its template. In that case, chooses an upgrade to
/// the template's own image, which runs the same checks.
fn health_check(beginning: &Beginning<'_>) -> Goal {
    if choose(&Goal::Restart, beginning).is_ok() {
        return Goal::Restart;
    }
    let voters = beginning.observed.voters.known();
    Goal::To {
        version: beginning.cluster.spec.version.parse().ok(),
        image: voters.and_then(|voters| voters.image.clone()),
    }
}

/// An observation, and each server's own list of members in the order of its `nodes`.
struct RaftViews {
    observed: Observation,
    members: Vec<Fact<Membership>>,
}

async fn raft_views<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
) -> RaftViews {
    let observed = status::observed(session).await;
    let names: Vec<PodName> = observed.nodes.keys().cloned().collect();
    let mut members = Vec::new();
    for (name, node) in &observed.nodes {
        members.push(match observed.pod(name) {
            Some(pod) if node.is_unsealed() => {
                session.ports().nodes.own_members(pod, &names).await.into()
            }
            _ => Fact::not_read("the server is sealed or not initialized"),
        });
    }
    RaftViews { observed, members }
}

/// Adds each server's health, Raft indexes and member list. They can differ between servers.
fn add_raft_views(
    RaftViews { observed, members }: &RaftViews,
    contents: &mut Contents,
) -> io::Result<()> {
    if let Some(why) = observed.voters.unknown() {
        contents.add_missing("raft", why);
    }
    for ((name, node), members) in observed.nodes.iter().zip(members) {
        let file = format!("raft/{name}.json");
        let NodeView { health, leader } = node;
        if let Some(why) = health.unknown() {
            contents.add_missing(&file, why);
            continue;
        }
        if let Some(why) = members.unknown() {
            contents.add_missing(&format!("the Raft configuration from {name}"), why);
        }
        let view = json!({ "health": health, "leader": leader, "members": members });
        contents.add_json(&file, &view)?;
    }
    Ok(())
}

/// Returns the newest recording on this machine that contains the cluster's UID or the ID of its
/// unfinished run. The cluster's name is not used, because it may also exist in another Kubernetes
/// cluster.
fn last_recording(cluster: &Cluster) -> Result<String, &'static str> {
    let mut marks = vec![format!("\"clusterUid\":{}", json!(cluster.uid))];
    if let Fact::Known(Some(run)) = &cluster.run {
        marks.push(format!("\"run\":{}", json!(run.id)));
    }
    let files = recording::folder().and_then(|folder| recording::kept(&folder).ok());
    let files = files.into_iter().flatten().rev();
    let mut texts = files.filter_map(|file| input::read_bytes(&file, Limit::RECORDING).ok());
    let found = texts.find_map(|bytes| {
        let text = String::from_utf8_lossy(&bytes).into_owned();
        marks.iter().any(|mark| text.contains(mark)).then_some(text)
    });
    found.ok_or("this machine has no recording of a run on this cluster")
}
