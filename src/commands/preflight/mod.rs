//! `baoctl preflight`: judges, changes nothing.

pub(super) mod check_ids;
pub(super) mod evaluation;
pub(super) mod flags;
pub(super) mod outdated_config;
pub(super) mod refusal;
mod targets;

use std::time::Duration;

use self::{
    evaluation::Checks,
    flags::with_flags,
    outdated_config::OutdatedConfig,
    refusal::{refusal, warns},
};
use super::{
    connect::{
        first_observation::first_observation,
        first_reads::FirstReads,
        session::{KubeSession, Session},
    },
    output::{carried_flags::CarriedFlags, reports},
    process::{
        run_id::{nonce, run_id},
        signals,
    },
    shown,
};
use crate::{
    bao::Transport,
    cli::{
        preflight::{FailOn, PreflightArgs, StrategyArg},
        target::TargetArgs,
    },
    decide::{
        preflight::Invoker,
        run_choice::{Beginning, ColourGoal, ColourOptions, Goal, RunChoice, choose},
    },
    engine::learn_from_logs,
    error::Error,
    model::{
        cluster::Cluster,
        exit_code::ExitCode,
        fact::Fact,
        intent::{Intent, OrderChoice, StepDownVia},
    },
    ports::Clock,
    ui::{
        Screen,
        document::{Document, PreflightReport},
    },
};

/// How long what could not be evaluated is looked at again: a server that restarts is
/// back by then, and who waits for a report still reads it.
const PATIENCE: Duration = Duration::from_secs(6);

/// Runs it.
pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &PreflightArgs,
) -> Result<ExitCode, Error> {
    if arguments.list_checks {
        return check_ids::list(screen);
    }
    let kubernetes = KubeSession::open(
        target,
        arguments.cluster.as_deref(),
        Some(&arguments.lock),
        FirstReads::once(target.request_timeout),
    )
    .await?;
    let cluster = kubernetes.cluster().await?;
    if arguments.list_targets {
        return targets::list(screen, cluster);
    }
    let access = (&arguments.access, Some(&arguments.waivers));
    let session = kubernetes
        .open_session(cluster, access, StepDownVia::Direct)
        .await?;
    session.announce_credentials(screen);
    let work = Box::pin(judged(target, screen, arguments, &session));
    session
        .leaving_no_token(signals::unless_stopped(work))
        .await
}

async fn judged<T: Transport, C: Clock + Clone + 'static>(
    target: &TargetArgs,
    screen: Screen,
    arguments: &PreflightArgs,
    session: &Session<T, C>,
) -> Result<ExitCode, Error> {
    let report = report(session, arguments, |it| goal(arguments, it.cluster)).await?;
    let flags = CarriedFlags::of(target, Some(&arguments.lock), Some(&arguments.access));
    let document = flags.on(session.cluster.platform()).document(report);
    let mut shows = reports::beside(screen.quiet(), &arguments.reports);
    shown(shows.close(&document), document.exit_code())
}

/// Runs the checks for the goal that `goal` picks from the cluster's state.
pub(super) async fn report<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    arguments: &PreflightArgs,
    goal: impl FnOnce(&Beginning<'_>) -> Goal,
) -> Result<Document, Error> {
    let observed = first_observation(session).await;
    let user = session.kubernetes.user().await?;
    let cluster = observed.cluster.known().unwrap_or(&session.cluster).clone();
    let now = session.kubernetes.clock.wall();
    let beginning = Beginning {
        cluster: &cluster,
        observed: &observed,
        user: &user,
        now,
        id: &run_id(now, &nonce()),
    };
    let (mut run, resuming) = match choose(&goal(&beginning), &beginning)? {
        RunChoice::Run { run, resumed } => (*run, resumed),
        RunChoice::Nothing(_) | RunChoice::EndPause(_) => {
            let outdated = Box::pin(OutdatedConfig::find(&session.kubernetes, &observed)).await;
            let findings = outdated.iter().map(OutdatedConfig::finding);
            let findings: Vec<_> = findings
                .filter(|it| check_ids::is_asked_for(&it.id, &arguments.only))
                .collect();
            let code = if arguments.fail_on == FailOn::Warn && warns(&findings) {
                ExitCode::PreflightWarned
            } else {
                ExitCode::Ok
            };
            let mut report = PreflightReport::new(code, findings);
            report.cluster = Some(cluster.reference);
            // They run it already.
            let version = arguments.to.clone().or(cluster.spec.version.parse().ok());
            report.from.clone_from(&version);
            report.to = version;
            return Ok(Document::PreflightReport(Box::new(report)));
        }
    };
    Box::pin(learn_from_logs(&session.ports().kube, &observed, &mut run)).await;
    let intent = Intent {
        cluster: cluster.reference.clone(),
        version: run.target.version.clone(),
        image: arguments.image.clone(),
        order: OrderChoice::Auto,
        waivers: arguments.waivers.waivers(),
        snapshot: arguments.snapshot.clone(),
        step_down: StepDownVia::Direct,
        take_over: false,
        end_pause: arguments.end_pause,
    };
    with_flags(&mut run, &intent, (resuming, false), &observed, now);
    let checks = Checks {
        session,
        intent: &intent,
        resumed: resuming,
        invoker: Invoker {
            user: &user,
            asked: false,
        },
    };
    let evaluation = Box::pin(checks.evaluate(observed, &mut run, PATIENCE)).await;
    let mut findings = evaluation.findings;
    check_ids::all_found(&findings, &arguments.only)?;
    findings.retain(|finding| check_ids::is_asked_for(&finding.id, &arguments.only));
    let refused = refusal(&findings);
    let code = match &refused {
        Some(error) => error.exit_code(),
        None if arguments.fail_on == FailOn::Warn && warns(&findings) => ExitCode::PreflightWarned,
        None => ExitCode::Ok,
    };
    let mut report = PreflightReport::new(code, findings);
    report.cluster = Some(cluster.reference);
    report.from = Some(run.from);
    report.to = Some(run.target.version);
    let mut document = Document::PreflightReport(Box::new(report));
    if let Some(error) = refused {
        document = document.with_error(error.body());
    }
    Ok(document)
}

/// What the upgrade that is checked for would ask. Without a word on the strategy, it
/// is that of the unfinished upgrade, or the one that the resource has.
pub(super) fn goal(arguments: &PreflightArgs, cluster: &Cluster) -> Goal {
    let own = match &cluster.run {
        Fact::Known(Some(run)) => run.blue_green.is_some(),
        Fact::Known(None) | Fact::Unknown(_) => cluster.spec.blue_green,
    };
    let coloured = arguments
        .strategy
        .map_or(own, |strategy| strategy == StrategyArg::BlueGreen);
    let image = arguments.image.clone();
    let version = arguments.to.clone();
    if coloured {
        Goal::Colours(ColourGoal::upgrade(version, image, ColourOptions::DEFAULT))
    } else {
        Goal::To { version, image }
    }
}
