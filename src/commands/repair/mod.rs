//! `baoctl repair`, `baoctl restore` and `baoctl migrate`.

mod ending;
mod history;
mod invocation;

use std::{
    cell::{Cell, RefCell},
    fs::File,
    io,
    pin::pin,
    time::Duration,
};

use futures::future::{Either, select};

use self::{
    ending::failed,
    invocation::{Ending, Invocation},
};
use super::{
    connect::{
        Destinations, Tls, Use,
        first_reads::FirstReads,
        session::{KubeSession, Session},
    },
    dialog::{self, Dialog, Flags, RealSession},
    files,
    output::suggestions::Suggestions,
    process::{clock::SystemClock, run_id, signals},
    shown, snapshot,
    trace::Trace,
};
use crate::{
    bao::RepairTransport,
    cli::{
        Cli,
        recovery::{RepairArgs, RequestedRepair},
    },
    decide::facts::cluster_ids::leader_for_token,
    engine::{
        self, Stop,
        repair::{Repairer, Settings},
    },
    error::Error,
    model::{
        advice::command::Command,
        config::store::Store,
        exit_code::ExitCode,
        repair::{Event, Goal, Options, Report, Request, Snapshot},
        rights::Purpose,
        run::intent::StepDownVia,
    },
    ports::{Clock, Freshness},
    ui::{self, Screen, document::Document, repair_progress::Progress},
};

const TICK: Duration = Duration::from_millis(250);

type OpenSnapshot = (File, Snapshot);

/// A `repair` or `restore` command line, with its snapshot opened and verified.
pub(super) struct Input<'a> {
    cli: &'a Cli,
    goal: Option<Goal>,
    opened: Option<OpenSnapshot>,
    options: Options,
    arguments: &'a RepairArgs,
}

impl<'a> Input<'a> {
    pub(super) fn open(
        cli: &'a Cli,
        requested: RequestedRepair<'_>,
        options: Options,
        arguments: &'a RepairArgs,
    ) -> Result<Self, Error> {
        let (goal, opened) = goal_of(super::output::screen::of(&cli.output), requested)?;
        Ok(Self {
            cli,
            goal,
            opened,
            options,
            arguments,
        })
    }
}

/// What a repair needs from the real or simulated process that runs it.
#[derive(Clone, Copy)]
pub(super) struct Process<'a> {
    pub(super) screen: Screen,
    /// Identifies this process, and the repair if the process starts one.
    pub(super) nonce: &'a str,
    /// Starts listening for stop requests. It is called before the confirmation prompt.
    pub(super) listen: &'a dyn Fn() -> io::Result<Stop>,
    pub(super) on_event: &'a dyn Fn(&Event),
}

/// The result of a command. Its suggested commands include the user's connection flags.
pub(super) struct RepairOutcome {
    pub(super) document: Document,

    shows_plan: bool,
}

pub(super) async fn run(
    cli: &Cli,
    screen: Screen,
    name: Option<&str>,
    requested: RequestedRepair<'_>,
    options: Options,
    arguments: &RepairArgs,
) -> Result<ExitCode, Error> {
    let target = &cli.target;
    let input = Input::open(cli, requested, options, arguments)?;
    let reads = FirstReads::patient(target.request_timeout);
    let destinations = Destinations::default();
    let kubernetes =
        KubeSession::open_in(&destinations, target, name, Some(&arguments.lock), reads).await?;
    let cluster = kubernetes.cluster_to_change().await?;
    if arguments.yes {
        kubernetes.forgo_questions();
    }
    let used = Use::Repair;
    let session = kubernetes
        .open_session(cluster, &arguments.access, used, StepDownVia::Direct)
        .await?;
    if let Some(error) = session.no_trust.as_ref()
        && input.goal != Some(Goal::Cancel)
    {
        return Err(error.repeated());
    }
    let goal = input.goal.clone();
    let work = async |session: &RealSession, listen: &dyn Fn() -> io::Result<Stop>| {
        session.announce_credentials(screen);
        if session.kubernetes.kube.uses_maintenance() && goal.is_some() {
            // A failed write to stderr cannot be reported.
            let _ = screen.note(&format!("access: {}", ui::plan_table::MAINTENANCE));
        }
        Box::pin(perform(input, session, screen, listen))
            .await?
            .present()
    };
    let Some(goal) = goal
        .as_ref()
        .filter(|_| !arguments.yes && dialog::has_person(screen))
    else {
        return work(&session, &|| signals::listen(None)).await;
    };
    let flags = Flags {
        target,
        access: &arguments.access,
        lock: arguments.lock.clone(),
        used,
        step_down: StepDownVia::Direct,
        purpose: Some(Purpose::Repair),
    };
    let dialog = Dialog::begin(screen, destinations, &session, flags)?;
    // A restore onto empty volumes works without a token, but then saves no backup.
    let is_restore = matches!(goal, Goal::Restore { .. });
    let uses_token = (is_restore || goal.needs_token()) && !arguments.allow_root_token;
    let is_needed = async |session: &RealSession| {
        session.kubernetes.needs_impersonation || uses_token && has_leader(session).await
    };
    let is_upload = uses_token && is_restore && goal.needs_token();
    let objection = (is_upload && session.access.jwt && has_leader(&session).await)
        .then_some("the operator's login cannot restore a snapshot");
    let work = async |session: &RealSession| work(session, &|| Ok(dialog.stop())).await;
    Box::pin(dialog.run(session, objection, is_needed, work)).await
}

/// Without a leader, no server accepts a token.
async fn has_leader(session: &RealSession) -> bool {
    let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
    leader_for_token(&observed).is_ok()
}

/// A command whose result is yet to be shown.
pub(super) struct Finished {
    progress: Progress,
    outcome: RepairOutcome,
}

impl Finished {
    pub(super) fn is_success(&self) -> bool {
        self.outcome.document.exit_code() == ExitCode::Ok
    }

    /// Where a migration that may run puts the data.
    pub(super) fn destination(&self) -> Option<Store> {
        match &self.outcome.document {
            Document::UpgradeResult(result) if self.is_success() => {
                result.repair.as_ref()?.destination.clone()
            }
            _ => None,
        }
    }

    /// The last step of a result says how to undo it.
    pub(super) fn keep_only_the_last_step(&mut self) {
        if let Document::UpgradeResult(result) = &mut self.outcome.document {
            result.advise(Vec::from_iter(result.next_steps.last().cloned()));
        }
    }

    pub(super) fn present(self) -> Result<ExitCode, Error> {
        let RepairOutcome {
            document,
            shows_plan,
        } = self.outcome;
        shown(
            ui::repair::present(&self.progress, &document, shows_plan),
            document.exit_code(),
        )
    }
}

/// Runs the command on a real cluster, and shows its progress.
pub(super) async fn perform(
    input: Input<'_>,
    session: &Session<Tls, SystemClock>,
    screen: Screen,
    listen: &dyn Fn() -> io::Result<Stop>,
) -> Result<Finished, Error> {
    let clock = &session.kubernetes.clock;
    let progress = Progress::new(screen, clock.wall());
    let process = Process {
        screen,
        nonce: &run_id::nonce(),
        listen,
        // Ignore a failed write: a repair continues even if its output is closed.
        on_event: &|event| drop(progress.show(event, clock.wall())),
    };
    let mut work = Box::pin(execute(input, session, process));
    let outcome = loop {
        if let Either::Left((outcome, _)) = select(&mut work, pin!(clock.sleep(TICK))).await {
            break outcome;
        }
        drop(progress.tick(clock.wall()));
    };
    drop(work);
    let outcome = match outcome {
        Err(error) if progress.has_streamed() => {
            let mut result = failed(&error);
            result.repair = Some(Report::default());
            RepairOutcome {
                document: Document::UpgradeResult(Box::new(result)),
                shows_plan: false,
            }
        }
        outcome => outcome?,
    };
    Ok(Finished { progress, outcome })
}

/// Runs the command on a real or simulated cluster, and returns its result without showing it.
pub(super) async fn execute<T: RepairTransport, C: Clock + Clone + 'static>(
    input: Input<'_>,
    session: &Session<T, C>,
    process: Process<'_>,
) -> Result<RepairOutcome, Error> {
    let Input {
        cli,
        goal,
        opened,
        mut options,
        arguments,
    } = input;
    if options.backup.is_none() && !session.is_simulated {
        options.backup_directory =
            files::directory(&session.cluster.reference.namespace).unwrap_or_default();
    }
    options.is_prompted = !arguments.yes && !arguments.dry_run && ui::prompt::can_ask();
    if arguments.allow_root_token {
        session.nodes.allow_root_token();
    }
    let (file, snapshot) = opened.unzip();
    let kubernetes = &session.kubernetes;
    let request = Request {
        goal: goal.clone().unwrap_or(Goal::Cancel),
        id: process.nonce.to_owned(),
        user: kubernetes.user().await?,
        at: kubernetes.clock.wall(),
        snapshot,
        options,
    };
    let cluster = &session.cluster.reference;
    let mut flags = Suggestions::of(&cli.typed)
        .running(&cluster.namespace, kubernetes.operator.as_ref())
        .within(session);
    flags.own = Some(match &goal {
        Some(goal) => goal.command(cluster, request.file()),
        None => Command::baoctl("repair quorum", cluster),
    });
    let trace = Trace::default();
    let on_event = |mut event: Event| {
        history::note_step(&trace, &event, kubernetes.clock.wall());
        if let Event::Waiting { advice, .. } = &mut event {
            *advice = flags.steps(advice);
        }
        (process.on_event)(&event);
    };
    let settings = Settings {
        request: &request,
        file: file.as_ref(),
        helper_image: arguments.helper_image.as_deref(),
        helper_labels: &arguments.helper_label,
        step_timeout: arguments.step_timeout,
        request_timeout: cli.target.request_timeout,
        on_event: &on_event,
    };
    let invocation = Invocation {
        engine: Repairer::new(
            kubernetes.kube.as_ref(),
            &session.nodes,
            &kubernetes.clock,
            settings,
        ),
        session,
        request: &request,
        arguments,
        process,
        suggestions: RefCell::new(flags.clone()),
        role: Cell::new("repair"),
        trace: trace.clone(),
    };
    let work = Box::pin(async {
        // Without a goal, the command only lists the servers.
        if goal.is_some() {
            trace.expect(invocation.describe(None, false));
        }
        let ending = invocation.execute(goal.is_some()).await;
        let code = ending
            .as_ref()
            .map_or_else(Error::exit_code, |it| it.result.exit_code);
        trace.end(kubernetes.clock.wall(), code);
        let mut ending = ending?;
        Box::pin(invocation.replace_erased_token(&mut ending.result)).await;
        Ok::<_, Error>(ending)
    });
    let Ending {
        mut result,
        report,
        shows_plan,
    } = trace
        .during(session, arguments.dry_run, session.leaving_no_token(work))
        .await?;
    let flags = invocation.suggestions.take();
    drop(invocation);
    result.cluster = Some(session.cluster.reference.clone());
    // Report the restored snapshot only on success. A failure report would present this field as a
    // snapshot that baoctl had saved.
    if result.error.is_none() {
        result.snapshot = request.snapshot.map(|it| it.record);
    }
    result.seconds = kubernetes.clock.monotonic().as_secs();
    result.repair = Some(report);
    let document = flags.document(Document::UpgradeResult(Box::new(result)));
    Ok(RepairOutcome {
        document,
        shows_plan,
    })
}

/// Returns the goal (`None` if the user has yet to choose the surviving servers) and, for a
/// restore, the opened and verified snapshot.
fn goal_of(
    screen: Screen,
    requested: RequestedRepair<'_>,
) -> Result<(Option<Goal>, Option<OpenSnapshot>), Error> {
    let (path, method, seal) = match requested {
        RequestedRepair::Goal(goal) => return Ok((Some(goal), None)),
        RequestedRepair::Survivors => return Ok((None, None)),
        RequestedRepair::Restore { file, method, seal } => (file, method, seal),
    };
    // Require a regular file: the snapshot is read twice, which a pipe does not allow.
    if path.exists() && !path.is_file() {
        return Err(Error::new(
            ExitCode::Usage,
            format!("{} is not a regular file", path.display()),
        ));
    }
    let opened = snapshot::open(screen, path)?;
    let sha256 = opened.1.record.sha256.clone();
    Ok((
        Some(Goal::Restore {
            sha256,
            method,
            seal,
        }),
        Some(opened),
    ))
}
