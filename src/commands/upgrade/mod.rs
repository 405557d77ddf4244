//! `baoctl upgrade` and `baoctl resume`. Fleets and rehearsals also call [`execute`].

mod after_stop;
mod at_terminal;
mod chart_values;
mod confirm;
mod key_files;
mod last_checks;
mod last_result;
mod namespaces;
mod perform;
mod plan;
mod prepare;
mod refused;
mod success;

use std::{
    cell::{Cell, OnceCell},
    pin::pin,
    rc::Rc,
    sync::Arc,
};

use futures::future::{Either, select};
use tokio::sync::Notify;

use super::{
    connect::{Destinations, Tls, for_upgrade, session::Session},
    dialog,
    output::{flush::read_out, reports, show::Show, suggestions::Suggestions},
    pause::end_lone_pause,
    preflight::first_observation::FirstObservation,
    process::{clock::SystemClock, run_id::nonce, signals},
    request::Request,
    shown, verify,
};
use crate::{
    bao::Transport,
    decide::run_choice::policy::Policy,
    engine::{Events, Stop, StopReason, Verifier},
    error::Error,
    model::{
        exit_code::ExitCode,
        run::{
            past_run::{Attempt, PastRun},
            record::RunRecord,
        },
    },
    ports::Clock,
    ui::{Renderer, audience::Audience, background::Background, document::Document, prompt},
};

/// How many runs can follow the first, for cures and for further commits.
const FURTHER_RUNS: u32 = 3;

/// Runs a request on a real cluster. No one reads the log of a standing command, so it also stores its result.
pub(super) async fn run(mut request: Request) -> Result<ExitCode, Error> {
    let is_standing = request.policy().is_unattended();
    request.has_person = !request.change.run.yes && dialog::has_person(request.screen);
    let mut kube = None;
    let ended = Box::pin(async {
        let sharing = for_upgrade::sharing(&request);
        let destinations = Destinations::default();
        let kubernetes = for_upgrade::open(&destinations, &request, sharing).await?;
        kube = Some(Rc::clone(&kubernetes.kube));
        // A person pastes the printed commands, and has neither the pod's files nor its account.
        if is_standing && kubernetes.in_cluster {
            // The chart passes `--kind` only because its Role cannot read an OpenBaoCluster.
            request.typed = request.typed.clone().portable().without("--kind");
        }
        if let Some(code) = end_lone_pause(&kubernetes, &request).await? {
            return Ok(Ended::with(code));
        }
        let session = for_upgrade::open_session(&request, kubernetes, None).await?;
        if request.has_person {
            return Box::pin(at_terminal::run(&request, destinations, session)).await;
        }
        session.announce_credentials(request.screen);
        on_screen(&request, &session, Audience::Anyone).await
    });
    match ended.await {
        ended if is_standing => Ok(Box::pin(last_result::report(&request, kube, ended)).await),
        ended => ended.map(|it| it.code),
    }
}

/// How a command has ended.
pub(super) struct Ended {
    pub(super) code: ExitCode,
    /// The result, if it was printed.
    document: Option<Document>,
    missing_flags: Vec<String>,
}

impl Ended {
    const fn with(code: ExitCode) -> Self {
        Self {
            code,
            document: None,
            missing_flags: Vec::new(),
        }
    }
}

/// Calls [`execute`] with this process's screen and signals.
pub(super) async fn on_screen(
    request: &Request,
    session: &Session<Tls, SystemClock>,
    audience: Audience,
) -> Result<Ended, Error> {
    let begun = Arc::new(Notify::new());

    let screen = reports::beside(request.screen, &request.change.reports, audience);
    let (screen, read) = Background::new(screen)?;
    let stop = signals::listen_from(Arc::clone(&begun), request.change.run.timeout)?;
    let invocation = Invocation::new(request, session, Box::new(screen), stop.clone(), begun);

    let missing_flags = invocation.show.missing_flags.clone();
    let ended = Box::pin(execute(request, session, invocation)).await;
    let Some(written) = read_out(read, &stop, &session.kubernetes.clock).await else {
        // The output is blocked, so printing an error would block too. Return only its exit code.
        return Ok(Ended::with(
            ended.map_or_else(|it| it.exit_code(), |it| it.exit_code()),
        ));
    };
    let document = ended?;
    Ok(Ended {
        code: shown(written, document.exit_code())?,
        document: Some(document),
        missing_flags: missing_flags.get().cloned().unwrap_or_default(),
    })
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
            verifier: verify::verifier(&request.change.verify, &cluster.reference),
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
    let mut show = invocation.show;
    let upgrade = Upgrade {
        request,
        session,
        policy: request.policy(),
        events: invocation.events,
        nonce: invocation.nonce,
        stop: invocation.stop,
        begun: invocation.begun,
        verifier: Cell::new(invocation.verifier),
        refusal_code: Cell::new(ExitCode::PreflightFailed),
        first_run: OnceCell::new(),
    };
    let trace = show.trace.clone();
    let work = Box::pin(async move {
        let ended = Box::pin(upgrade.until_done(&mut show)).await;
        show.drain();
        let has_result = !matches!(ended, Err(Exit::Error(_))) || show.result.run.is_some();
        let exit_code = match ended.as_ref().map_or_else(Exit::code, |()| ExitCode::Ok) {
            ExitCode::PreflightFailed if has_result => upgrade.refusal_code.get(),
            code => code,
        };
        show.trace.end(session.kubernetes.clock.wall(), exit_code);
        match ended {
            Ok(()) | Err(Exit::With(_)) => {}
            Err(Exit::Plan(document)) => return show.close_with(*document),
            Err(Exit::Error(error)) if !has_result => return Err(error),
            // The result must still show the cure.
            Err(Exit::Error(error)) => {
                show.refuse(&error);
            }
            Err(Exit::Stopped(why)) => {
                show.result.message = Some(format!(
                    "{}: nothing was changed{}",
                    why.text(),
                    show.besides_replaced()
                ));
            }
        }
        show.close(session, exit_code)
    });
    trace
        .during(session, request.dry_run, session.leaving_no_token(work))
        .await
}

/// What the steps of one command share.
struct Upgrade<'a, T, C> {
    request: &'a Request,
    session: &'a Session<T, C>,
    policy: Policy,
    events: Events,
    nonce: String,
    stop: Stop,
    begun: Arc<Notify>,
    verifier: Cell<Option<Verifier>>,
    /// The exit code of a failed check. The usual one says that no run is left halfway.
    refusal_code: Cell<ExitCode>,
    /// The run that was checked first, for which the waivers were given.
    first_run: OnceCell<Box<RunRecord>>,
}

/// What follows a run.
#[derive(PartialEq, Eq)]
enum Next {
    Finish,
    /// It was a cure, or another commit has arrived.
    Choose,
}

/// Ends a command before its work is done.
enum Exit {
    /// The result explains why.
    With(ExitCode),
    /// This is a dry run, and the document is its plan.
    Plan(Box<Document>),
    /// A signal arrived before a run could start.
    Stopped(StopReason),
    Error(Error),
}

impl From<Error> for Exit {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

impl Exit {
    fn code(&self) -> ExitCode {
        match self {
            Self::With(code) => *code,
            Self::Plan(document) => document.exit_code(),
            Self::Stopped(why) => why.exit_code(),
            Self::Error(error) => error.exit_code(),
        }
    }

    fn unless_given(consent: prompt::Consent, show: &mut Show) -> Result<(), Self> {
        if consent == prompt::Consent::Given {
            return Ok(());
        }
        show.result.message = Some(format!(
            "declined; nothing was changed{}",
            show.besides_replaced()
        ));
        Err(Self::With(ExitCode::Declined))
    }
}

impl<T: Transport, C: Clock + Clone + 'static> Upgrade<'_, T, C> {
    /// The entry that a run gets in the cluster's history.
    fn describe(&self, run: &RunRecord, first: &FirstObservation) -> PastRun {
        let stored = first.cluster.run.known().and_then(Option::as_ref);
        PastRun::of_upgrade(run, stored, self.attempt(first))
    }

    fn attempt(&self, first: &FirstObservation) -> Attempt {
        let now = self.session.kubernetes.clock.wall();
        // These flags hold for one command, so the run's record does not have them.
        let change = &self.request.change;
        let pause = first.cluster.pause_requested.as_ref();
        let flags = [
            (change.verify.no_verify, "--no-verify"),
            (
                change.run.end_pause && pause.is_some_and(|it| it.by != first.user),
                "--end-pause",
            ),
            (self.request.driver_change.takes_over(), "--take-over"),
        ];
        let given = flags
            .into_iter()
            .filter(|it| it.0)
            .map(|it| it.1.to_owned());
        Attempt::new(&first.user, now, self.policy.consent, given.collect())
    }

    /// The main loop.
    async fn until_done(&self, show: &mut Show) -> Result<(), Exit> {
        for _ in 0..=FURTHER_RUNS {
            let (reading, work) =
                match select(Box::pin(self.prepare(show)), pin!(self.stop.asked())).await {
                    Either::Left((prepared, _)) => prepared?,
                    Either::Right((why, _)) => return Err(Exit::Stopped(why)),
                };
            if Box::pin(self.perform(work, &reading, show)).await? == Next::Finish {
                Box::pin(self.remove_helper_pods(&reading)).await;
                return Ok(());
            }
        }
        let why = "the servers keep failing and recovering, or their template or configuration \
                   keeps changing";
        Err(Error::new(ExitCode::Halted, why)
            .hint("Run this command again")
            .into())
    }
}
