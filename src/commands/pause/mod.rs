//! `baoctl pause`: pauses the operator, and stops a running upgrade at its next safe point. This
//! module also ends such a pause.

mod hold;
mod wait;

use std::pin::pin;

use futures::future::{Either, select};

pub(super) use self::hold::Rollout;
use super::{
    connect::{
        first_reads::{FirstReads, PAUSE},
        session::KubeSession,
    },
    output::{reports, suggestions::Suggestions},
    platform::Conventions,
    process::{clock::SystemClock, signals},
    request::Request,
    shown,
    status::admission,
};
use crate::{
    cli::{PauseArgs, target::TargetArgs},
    decide::{
        operator::unpause::{refuse_doubtful_spec, refuse_to_unpause},
        run_choice::{Goal, pause_to_end},
    },
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        config::pending_spec::PendingSpec,
        exit_code::ExitCode,
        fact::Fact,
        kubernetes::chart_hold::ChartHold,
        names::Pool,
        repair::Repair,
        run::{intent::DriverChange, pause::PauseRequest},
    },
    ports::{Checkpoints as _, Clock, Freshness, Inspection, PortError, Workloads as _},
    ui::{
        Format, Screen,
        audience::Audience,
        document::{Document, UpgradeResult},
    },
};

/// How many times to attempt a write that conflicts with another writer, or that fails because the
/// API server is overloaded or unavailable.
const TRIES: usize = 5;

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &PauseArgs,
) -> Result<ExitCode, Error> {
    let kubernetes = KubeSession::open(
        target,
        arguments.cluster.as_deref(),
        None,
        FirstReads::patient(target.request_timeout).with_login_timeout(arguments.timeout),
    )
    .await?;
    let (mut result, mut rollout) = request(&kubernetes, arguments.reason.as_deref()).await?;
    let mut code = ExitCode::Ok;
    if arguments.wait {
        let stop = signals::listen(arguments.timeout)?;
        let rest = pin!(wait::at_rest(&kubernetes));
        let asked = pin!(stop.asked());
        let waited = match select(rest, asked).await {
            Either::Left((Ok(seen), _)) => seen,
            // The pause is already recorded. Report the failure in the result, because a plain
            // error would suggest that nothing was changed.
            Either::Left((Err(error), _)) => {
                code = ExitCode::Unexpected;
                let why = error.body().message;
                format!(
                    "the pause remains in effect, but baoctl cannot determine whether an upgrade \
                     or the operator is still active: {why}"
                )
            }
            Either::Right((why, _)) => {
                code = why.exit_code();
                format!(
                    "{}: the pause remains in effect, but an upgrade or the operator may still be \
                     active",
                    why.text()
                )
            }
        };
        result.message = Some(waited);
        // The upgrade may have been killed before it could set the hold.
        if code == ExitCode::Ok && rollout == Rollout::Controlled {
            rollout = hold::set(&kubernetes, &mut result).await?;
        }
    }
    if code == ExitCode::Ok && rollout == Rollout::Unheld {
        code = ExitCode::PreflightFailed;
    }
    let is_idle_chart = async || {
        let cluster = kubernetes.cluster().await;
        cluster.is_ok_and(|it| it.has_user_template() && it.run == Fact::Known(None))
    };
    // Any further step is about a template that has already changed, or about a missing hold.
    if screen.format == Format::Human
        && result.next_steps.len() == 1
        && rollout == Rollout::Controlled
        && is_idle_chart().await
    {
        let upgrade = Command::baoctl("upgrade rolling", kubernetes.kube.reference());
        let step = NextStep::run(
            "To upgrade, apply your new Helm values, and then run",
            upgrade,
        );
        result.advise(result.next_steps.iter().cloned().chain([step]).collect());
    }
    result.ended(code);
    let document = Document::UpgradeResult(Box::new(result));
    let document = Suggestions::of_target(target)
        .on(kubernetes.kube.platform())
        .document(document);
    shown(screen.present(&document), code)
}

/// Records the pause, and holds the rollout if the cluster needs that.
pub(super) async fn request<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
    reason: Option<&str>,
) -> Result<(UpgradeResult, Rollout), Error> {
    let mut result = UpgradeResult::new(ExitCode::Ok);
    let by = kubernetes.user().await?;
    let mut tries = 0;
    let mut asked = None;
    let mut is_own_pause = true;
    let cluster = loop {
        let cluster = kubernetes.cluster_to_change().await?;
        if asked.is_some() && cluster.pause_requested == asked {
            // The previous attempt succeeded, but its response was lost.
            result.message = Some(describe_pause(&cluster).to_owned());
            break cluster;
        }
        if let Some(request) = &cluster.pause_requested
            && (Conventions::of(&cluster).pause.is_in_effect)(&cluster)
            // A guide ends its own pause, so that one must not stand for a user's.
            && (request.reason.as_deref() != Some(PauseRequest::GUIDE_WAITS) || reason == Some(PauseRequest::GUIDE_WAITS))
        {
            result.message = Some(format!("the cluster was already paused by {request}"));
            is_own_pause = request.by == by;
            break cluster;
        }
        // Refuse to pause during a repair. A repair ignores pause requests, and has already paused
        // the operator.
        if cluster.has_unfinished_repair() {
            let status = Command::baoctl("status", &cluster.reference);
            return Err(Error::new(ExitCode::Locked, Repair::UNFINISHED)
                .run("To see how to finish or cancel it", status));
        }
        let request = PauseRequest {
            by: by.clone(),
            at: kubernetes.clock.wall(),
            reason: reason.map(str::to_owned),
            // The value of `spec.paused` to restore when the pause ends. A run changes that field
            // itself, so during a run, take the original value from the run's record.
            paused_before: match &cluster.run {
                Fact::Known(Some(run)) => run.paused_before,
                _ => cluster.paused(),
            },
        };
        tries += 1;
        match kubernetes
            .with_deadlines()
            .request_pause(&cluster, &request)
            .await
        {
            Ok(()) => {
                result.message = Some(describe_pause(&cluster).to_owned());
                break cluster;
            }
            Err(error) if error.is_transient() && tries < TRIES => {
                asked = Some(request);
                wait_before_retry(&kubernetes.clock, &error).await;
            }
            Err(error) => return Err(error.into()),
        }
    };
    if let Fact::Known(Some(run)) = &cluster.run
        && is_own_pause
    {
        // `cluster` can be older than this user's pause, and have the request that it replaced.
        let current = Cluster {
            pause_requested: None,
            ..cluster.clone()
        };
        let resume = Box::pin(admission::resume_command(kubernetes, &current, run, &by)).await;
        result.advise(vec![NextStep::run("To continue the upgrade", resume)]);
    } else if is_own_pause {
        let resume = Command::baoctl("resume", &cluster.reference);
        result.advise(vec![NextStep::run("To end the pause", resume)]);
    }
    result.cluster = Some(cluster.reference);
    let rollout = hold::set(kubernetes, &mut result).await?;
    Ok((result, rollout))
}

/// The message that describes the effect of a new pause.
fn describe_pause(cluster: &Cluster) -> &'static str {
    let pause = &Conventions::of(cluster).pause;
    match cluster.run {
        Fact::Known(Some(_)) => pause.during_run,
        _ => pause.without_run,
    }
}

/// The message that describes the end of this cluster's pause.
pub(super) fn describe_end(cluster: &Cluster) -> &'static str {
    match cluster.paused_without_request() {
        Some(true) => "the pause has ended, but spec.paused stays true, as it was before",
        _ => Conventions::of(cluster).pause.ended,
    }
}

/// Handles `baoctl resume` on a paused cluster that has no upgrade to resume: ends the pause.
/// Returns `None` in every other case.
///
/// This function does not contact OpenBao, because a user who is only allowed to pause lacks the
/// permissions to do so.
pub(super) async fn end_lone_pause(
    kubernetes: &KubeSession<SystemClock>,
    request: &Request,
) -> Result<Option<ExitCode>, Error> {
    let Goal::Resume {
        driver_change: DriverChange::None,
        end_pause: by_name,
    } = request.goal
    else {
        return Ok(None);
    };
    let cluster = kubernetes.cluster_to_change().await?;
    let may_take_over = cluster.rolling_upgrade().is_some();
    if !matches!(cluster.run, Fact::Known(None)) || may_take_over {
        return Ok(None);
    }
    match pause_to_end(&cluster, &kubernetes.user().await?, by_name)? {
        Some(pause) => end_pause(kubernetes, &pause, request.waives_pending_spec()).await?,
        // A hold outlives a run whose record was discarded.
        None if matches!(kubernetes.kube.chart_hold(), ChartHold::Set { .. }) => {
            hold::end(kubernetes).await?;
        }
        None => return Ok(None),
    }
    let mut result = UpgradeResult::new(ExitCode::Ok);
    result.message = Some(describe_end(&cluster).to_owned());
    result.cluster = Some(cluster.reference);
    let document = Document::UpgradeResult(Box::new(result));
    let mut shows = reports::beside(
        request.screen.quiet(),
        &request.change.reports,
        Audience::Anyone,
    );
    shown(shows.close(&document), ExitCode::Ok).map(Some)
}

/// Ends the pause and restores the earlier value of `spec.paused`. Fails if an upgrade has started, if
/// another pause has replaced `request`, or if the operator or Kubernetes would start an upgrade.
/// Every pause without a run ends here, with a write that is conditional on the checked spec.
pub(super) async fn end_pause<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
    request: &PauseRequest,
    accepts_spec: bool,
) -> Result<(), Error> {
    let mut tries = 0;
    loop {
        tries += 1;
        let cluster = kubernetes.cluster_to_change().await?;
        if !matches!(&cluster.run, Fact::Known(None)) {
            return Err(Error::new(
                ExitCode::Locked,
                "cannot end the pause because an upgrade has started and now controls it",
            ));
        }
        match &cluster.pause_requested {
            None => return Ok(()),
            Some(now) if now != request => {
                return Err(Error::new(
                    ExitCode::Locked,
                    format!("cannot end the pause because the cluster was paused again by {now}"),
                ));
            }
            Some(_) => {}
        }
        if cluster.is_reconciled() {
            let read = || kubernetes.kube.template_images();
            let templates = Box::pin(kubernetes.first_reads.read(&kubernetes.clock, read)).await?;
            refuse_to_unpause(&cluster, &templates, kubernetes.clock.wall())?;
            if !accepts_spec {
                refuse_doubtful_spec(
                    &cluster,
                    &Box::pin(read_pending_spec(kubernetes, &cluster)).await?,
                )?;
            }
        }
        hold::end(kubernetes).await?;
        let before = cluster.paused_without_request();
        match kubernetes
            .with_deadlines()
            .clear_pause(&cluster, Some(before))
            .await
        {
            Err(error) if error.is_transient() && tries < TRIES => {
                wait_before_retry(&kubernetes.clock, &error).await;
            }
            ended => return ended.map_err(Error::from),
        }
    }
}

/// Only the servers' configuration shows whether a changed field changes their seal or an audit device.
async fn read_pending_spec<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
    cluster: &Cluster,
) -> Result<PendingSpec, Error> {
    let pending = kubernetes.kube.pending_spec(&[]);
    if !["spec.audit", "spec.unseal"]
        .iter()
        .any(|it| pending.fields.contains(*it))
    {
        return Ok(pending);
    }
    let kube = kubernetes.with_deadlines();
    let servers = match kube
        .workload(cluster, Pool::Voters, Freshness::Fresh)
        .await?
    {
        Some(voters) => kube.servers(cluster, &voters, Inspection::Objects).await?,
        None => Vec::new(),
    };
    Ok(kubernetes.kube.pending_spec(&servers))
}

/// Waits if the API server was overloaded or unavailable. A conflict is retried immediately.
async fn wait_before_retry<C: Clock>(clock: &C, error: &PortError) {
    if !matches!(error, PortError::Conflict { .. }) {
        clock.sleep(PAUSE).await;
    }
}
