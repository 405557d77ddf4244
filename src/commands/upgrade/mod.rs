//! `baoctl upgrade` and `baoctl resume`. Fleets and rehearsals also call [`execute`].

mod after_stop;
mod confirm;
mod cure;
mod in_place;
mod last_checks;
mod last_lines;
mod prepare;
mod refused;
mod seal_key;
mod unattended;

use std::{pin::pin, sync::Arc};

use futures::future::{Either, select};
use tokio::sync::Notify;

use self::{
    prepare::{Prepared, Preparing, prepare},
    unattended::{Tests, Unattended},
};
use super::{
    connect::{
        Destinations, GivenToken, Tls, Use,
        first_reads::FirstReads,
        session::{KubeSession, Session},
    },
    output::{flush::read_out, reports, show::Show, suggestions::Suggestions},
    pause::{end_lone_pause, end_pause},
    platform::Conventions,
    process::{clock::SystemClock, run_id::nonce, signals},
    request::Request,
    shown, verify,
};
use crate::{
    bao::Transport,
    decide::{
        assessment::sealed_namespaces, diagnosis::restore_path::restorable, operator::rendering,
    },
    engine,
    engine::{End, Engine, Events, Inspectors, Outcome, OutcomeSupplement, Stop, Verifier},
    error::Error,
    model::{cluster::Cluster, exit_code::ExitCode, halt_cause::SharedCause},
    ports::{Clock, Freshness},
    ui::{Renderer, audience::Audience, background::Background, document::Document},
};

/// Runs a request on a real cluster, with this process's screen and signals.
pub(super) async fn run(mut request: Request) -> Result<ExitCode, Error> {
    let ended = Box::pin(connect_and_run(&mut request)).await;
    if request.is_unattended() {
        return Ok(last_lines::print(&request, ended));
    }
    ended.map(|it| it.code)
}

/// How a command has ended.
struct Ended {
    code: ExitCode,
    /// The result, if it was printed.
    document: Option<Document>,
}

async fn connect_and_run(request: &mut Request) -> Result<Ended, Error> {
    let kubernetes = open(&Destinations::default(), request).await?;
    // A person pastes the printed commands, and has neither the pod's files nor its account.
    if request.is_unattended() && kubernetes.in_cluster {
        request.typed = request.typed.clone().portable();
    }
    if let Some(code) = end_lone_pause(&kubernetes, request).await? {
        return Ok(Ended {
            code,
            document: None,
        });
    }
    let session = open_session(request, kubernetes, None).await?;
    session.announce_credentials(request.screen);
    present(request, &session, Audience::Anyone).await
}

/// Like [`run`], on an open session.
pub(super) async fn run_in_session(
    request: &Request,
    session: &Session<Tls, SystemClock>,
    audience: Audience,
) -> Result<ExitCode, Error> {
    present(request, session, audience).await.map(|it| it.code)
}

async fn present(
    request: &Request,
    session: &Session<Tls, SystemClock>,
    audience: Audience,
) -> Result<Ended, Error> {
    let begun = Arc::new(Notify::new());
    let cause = SharedCause::default();
    let screen = reports::beside(
        request.screen,
        &request.change.reports,
        audience,
        cause.clone(),
    );
    let (screen, read) = Background::new(screen)?;
    let stop = signals::listen_from(Arc::clone(&begun), request.change.run.timeout)?;
    let mut invocation = Invocation::new(request, session, Box::new(screen), stop.clone(), begun);
    invocation.show.cause = cause;
    let ended = Box::pin(execute(request, session, invocation)).await;
    let Some(written) = read_out(read, &stop, &session.kubernetes.clock).await else {
        // The output is blocked, so printing an error would block too. Return only its exit code.
        let code = ended.map_or_else(|it| it.exit_code(), |it| it.exit_code());
        return Ok(Ended {
            code,
            document: None,
        });
    };
    let document = ended?;
    Ok(Ended {
        code: shown(written, document.exit_code())?,
        document: Some(document),
    })
}

/// Connects to the request's cluster. The caller handles output and signals itself.
pub(super) async fn connect(
    destinations: &Destinations,
    request: &Request,
) -> Result<Session<Tls, SystemClock>, Error> {
    let session = connect_with(destinations, request, None).await?;
    session.announce_credentials(request.screen);
    Ok(session)
}

/// Connects without a message. `token` replaces the credential that the request would select.
pub(super) async fn connect_with(
    destinations: &Destinations,
    request: &Request,
    token: Option<GivenToken>,
) -> Result<Session<Tls, SystemClock>, Error> {
    open_session(request, open(destinations, request).await?, token).await
}

pub(super) async fn open(
    destinations: &Destinations,
    request: &Request,
) -> Result<KubeSession<SystemClock>, Error> {
    let timeout = request.target.request_timeout;
    let first_reads = if request.dry_run {
        FirstReads::once(timeout)
    } else {
        FirstReads::patient(timeout)
    };
    let first_reads = first_reads.with_login_timeout(request.change.run.timeout);
    let lock = Some(&request.change.lock);
    KubeSession::open_in(
        destinations,
        &request.target,
        request.cluster.as_deref(),
        lock,
        first_reads,
    )
    .await
}

async fn open_session(
    request: &Request,
    kubernetes: KubeSession<SystemClock>,
    token: Option<GivenToken>,
) -> Result<Session<Tls, SystemClock>, Error> {
    let step_down = request.change.run.step_down_via.into();
    let waivers = Use::Upgrade(&request.change.waivers);
    let cluster = kubernetes.cluster().await?;
    let access = (&request.change.access, waivers);
    kubernetes
        .open_session_with(cluster, access, step_down, token)
        .await
}

/// The output, stop requests and identity of one `upgrade` or `resume` command, whether real or
/// simulated.
pub(super) struct Invocation {
    pub(super) events: Events,
    pub(super) show: Show,
    /// The part of the Lease's holder identity that is unique to this process.
    pub(super) nonce: String,
    /// Receives stop requests. They take effect from the start of preflight.
    pub(super) stop: Stop,
    /// Notified when the run starts, so that preflight and the prompt do not count towards
    /// `--timeout`.
    pub(super) begun: Arc<Notify>,
    /// The `--verify` command.
    pub(super) verifier: Option<Verifier>,
}

impl Invocation {
    pub(super) fn new<T, C>(
        request: &Request,
        session: &Session<T, C>,
        renderer: Box<dyn Renderer>,
        stop: Stop,
        begun: Arc<Notify>,
    ) -> Self {
        let (events, receiver) = Events::channel();
        let cluster = &session.cluster;
        let flags = Suggestions::of(&request.typed).within(session).running(
            &cluster.reference.namespace,
            session.kubernetes.operator.as_ref(),
        );
        Self {
            events,
            show: Show::new(renderer, receiver, flags),
            nonce: nonce(),
            stop,
            begun,
            verifier: verify::verifier(&request.change.supplement.verify, &cluster.reference),
        }
    }
}

/// Runs a request on a real or simulated cluster. Returns the plan of a dry run, or else the
/// result of the upgrade.
pub(super) async fn execute<T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    session: &Session<T, C>,
    invocation: Invocation,
) -> Result<Document, Error> {
    let work = Box::pin(run_upgrade(request, session, invocation));
    session.leaving_no_token(work).await
}

async fn run_upgrade<T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    session: &Session<T, C>,
    invocation: Invocation,
) -> Result<Document, Error> {
    let (events, mut show) = (invocation.events, invocation.show);
    let (nonce, stop) = (invocation.nonce, invocation.stop);
    let unattended = Unattended::of(request, session, &nonce);
    let mut preparing = Preparing {
        request,
        session,
        events: &events,
        nonce: &nonce,
        begun: &invocation.begun,
        may_repeat: true,
    };
    let ready = loop {
        let prepared =
            match select(Box::pin(prepare(&preparing, &mut show)), pin!(stop.asked())).await {
                Either::Left((prepared, _)) => prepared?,
                Either::Right((why, _)) => Prepared::Stopped(why),
            };
        let (message, mut code) = match prepared {
            Prepared::Run(ready) => break ready,
            Prepared::Again => {
                preparing.may_repeat = false;
                continue;
            }
            Prepared::Planned(document) => return show.close_with(*document),
            Prepared::Over(code) => return show.close(session, code),
            Prepared::EndPause(pause) => {
                end_pause(&session.kubernetes, &pause).await?;
                (pause_ended(request, &session.cluster), ExitCode::Ok)
            }
            Prepared::InPlace(cluster, relabeling) => {
                let work = in_place::run(session, (&events, &nonce), (&cluster, &relabeling));
                (show.during(Box::pin(work)).await?, ExitCode::Ok)
            }
            Prepared::Stopped(why) => (
                format!(
                    "{}: nothing was changed{}",
                    why.text(),
                    show.besides_cures()
                ),
                why.exit_code(),
            ),
        };
        show.result.message = Some(message);
        if let (Some(unattended), ExitCode::Ok) = (&unattended, code) {
            code = Box::pin(unattended.conclude_change(Tests::All, &mut show)).await;
        }
        return show.close(session, code);
    };
    invocation.begun.notify_one();
    let engine = Engine {
        ports: session.ports(),
        events,
        stop,
        run: ready.run,
        record_before: ready.record_before,
        resumed: ready.resumed,
        driver_change: request.driver_change,
        start_timeout: request.change.run.start_timeout,
        answers: ready.answers,
        step_down: request.change.run.step_down_via.into(),
        nonce: nonce.clone(),
    };
    let supplement = session.kubernetes.kube.supplement.clone();
    supplement
        .borrow_mut()
        .use_step_down(request.change.run.step_down_via.into());
    let step_down_timeout = request.change.run.step_down_timeout;
    let (examiner, suggestions) = (session.examiner(), show.suggestions.clone());
    let inspectors = Inspectors {
        probes: Some(&session.nodes),
        replacements: Some(session.kubernetes.kube.as_ref()),
        phase: Some(session.kubernetes.kube.as_ref()),
        examiner: &examiner,
        complete: &|it| suggestions.command(it),
    };
    let run = engine.run_with(
        invocation.verifier,
        inspectors,
        session.nodes.known_cleanup(),
        step_down_timeout,
        supplement,
    );
    let (outcome, mut supplement) = show.during(Box::pin(run)).await;
    if let Some(cause) = supplement.cause {
        show.cause.get_or_init(|| cause);
    }
    if outcome.end == End::Finished && session.nodes.may_list_namespaces() {
        Box::pin(warn_about_namespaces(session, &mut show)).await;
    }
    if let (Some(unattended), ExitCode::Ok) = (&unattended, supplement.exit_code) {
        supplement.exit_code =
            Box::pin(unattended.conclude_change(Tests::OnlyApplied, &mut show)).await;
    }
    report_outcome(show, session, outcome, &supplement, &ready.user)
}

async fn warn_about_namespaces<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    show: &mut Show,
) {
    let observed = Box::pin(engine::observe(session.ports(), Freshness::Watched)).await;
    let namespaces = Box::pin(session.examiner().namespace_seals(&observed)).await;
    let sealed = sealed_namespaces(&namespaces.found);
    show.result.warnings.extend(namespaces.unchecked());
    show.result
        .warnings
        .extend(sealed.map(|problem| problem.message));
}

fn pause_ended(request: &Request, cluster: &Cluster) -> String {
    let ended = Conventions::of(cluster).pause.ended;
    if request.goal.may_begin() {
        format!(
            "{} already runs {}; {ended}",
            cluster.reference, cluster.spec.version
        )
    } else {
        ended.to_owned()
    }
}

/// Presents how a run ended.
fn report_outcome<T: Transport, C: Clock + 'static>(
    mut show: Show,
    session: &Session<T, C>,
    outcome: Outcome,
    supplement: &OutcomeSupplement,
    user: &str,
) -> Result<Document, Error> {
    let code = supplement.exit_code;
    // The flag must not end a later pause. The report adds it again for one that is in effect.
    if supplement.last.cluster.known().is_some() {
        show.suggestions.typed = show.suggestions.typed.without("--end-pause");
    }
    after_stop::complete_result(
        &mut show.result,
        (&outcome, supplement),
        &session.cluster,
        user,
    );
    if code == ExitCode::Ok {
        let chart = session.cluster.chart.as_ref();
        let to_change = chart.and_then(|chart| chart.values_to_change(&outcome.run));
        show.result.warnings.extend(to_change);
        let policy = session.kubernetes.kube.image_failure_policy();
        let pending = rendering::pending_rollout(&outcome.run, &session.cluster, policy);
        show.result.warnings.extend(pending);
        let unapplied = session.kubernetes.kube.spec_changed_in_pause();
        show.result.warnings.extend(unapplied.warning());
        let (run, stored) = (&outcome.run, session.kubernetes.kube.supplement.borrow());
        if let Some(late) = &run.snapshot
            && restorable(run, &stored).snapshot.is_none()
        {
            show.result.warnings.push(format!(
                "{} was saved after {} had led, so {} cannot restore it",
                late.file, run.target.version, run.from
            ));
        }
    }
    // If this invocation took no snapshot, report the snapshot in the run record, which an earlier
    // invocation took.
    show.result.snapshot = show.result.snapshot.take().or(outcome.run.snapshot);
    show.result.leader_moves = outcome.leader_moves;
    show.result.health = Some(outcome.health);
    show.close(session, code)
}
