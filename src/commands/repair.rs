//! `baoctl repair`, `baoctl restore` and `baoctl migrate`.

use std::{cell::RefCell, fs::File, io, path::Path, pin::pin, time::Duration};

use futures::future::{Either, select};

use super::{
    connect::{
        Use,
        first_reads::FirstReads,
        session::{AccountJwt, KubeSession, Session},
    },
    output::carried_flags::CarriedFlags,
    preflight::refusal::refusal,
    process::{run_id, signals},
    shown, snapshot,
    trial::{LeaderAccess, Planned},
};
use crate::{
    bao::{BaoClient, RepairTransport},
    cli::{
        recovery::{RepairArgs, RequestedRepair},
        target::TargetArgs,
    },
    decide::{
        repair::{
            View, after_cancellation, after_migration, after_success, check_same_source, continues,
            remaining_problems, report, restart_read_replicas, survivor_choice, to_continue,
        },
        run_choice::Refusal,
    },
    engine::{
        Stop,
        repair::{Failure, Prepared, Repairer, Settings},
    },
    error::Error,
    k8s::Kube,
    model::{
        chart_hold::ChartHold,
        command::Command,
        exit_code::ExitCode,
        finding::Verdict,
        halt::HaltReason,
        intent::StepDownVia,
        next_step::NextStep,
        repair::{Event, Goal, Method, Options, Repair, Report, Request, Snapshot, Step, StepRow},
        store::Store,
        trial::{Assignment, Reason},
    },
    ports::{Clock, PortError},
    ui::{
        self, Screen,
        document::{Document, UpgradeResult},
        prompt::{self, Consent},
    },
};

const TICK: Duration = Duration::from_millis(250);

type OpenSnapshot = (File, Snapshot);
type Engine<'a, T, C> = Repairer<'a, Kube<C>, BaoClient<T, AccountJwt<C>, C>, C>;

/// A `repair` or `restore` command line, with its snapshot opened and verified.
pub(super) struct Input<'a> {
    target: &'a TargetArgs,
    goal: Option<Goal>,
    opened: Option<OpenSnapshot>,
    options: Options,
    arguments: &'a RepairArgs,
}

impl<'a> Input<'a> {
    pub(super) fn open(
        target: &'a TargetArgs,
        requested: RequestedRepair<'_>,
        options: Options,
        arguments: &'a RepairArgs,
    ) -> Result<Self, Error> {
        let (goal, opened) = goal_of(requested)?;
        Ok(Self {
            target,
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
    /// Starts listening for stop requests. It is called after the confirmation prompt.
    pub(super) listen: &'a dyn Fn() -> io::Result<Stop>,
    pub(super) on_event: &'a dyn Fn(&Event),
}

/// The result of a command. Its suggested commands include the user's connection flags.
pub(super) struct Outcome {
    pub(super) document: Document,
    pub(super) report: Report,
    shows_plan: bool,
}

pub(super) async fn run(
    target: &TargetArgs,
    screen: Screen,
    name: Option<&str>,
    requested: RequestedRepair<'_>,
    options: Options,
    arguments: &RepairArgs,
) -> Result<ExitCode, Error> {
    let input = Input::open(target, requested, options, arguments)?;
    let reads = FirstReads::patient(target.request_timeout);
    let kubernetes = KubeSession::open(target, name, Some(&arguments.lock), reads).await?;
    let cluster = kubernetes.cluster_to_change().await?;
    let access = (&arguments.access, Use::Repair);
    let session = kubernetes
        .open_session(cluster, access, StepDownVia::Direct)
        .await?;
    if let Some(error) = session
        .no_trust
        .as_ref()
        .filter(|_| input.goal != Some(Goal::Cancel))
    {
        return Err(error.repeated());
    }
    session.announce_credentials(screen);
    let clock = &session.kubernetes.clock;
    let progress = ui::repair_progress::Progress::new(screen, clock.wall());
    let process = Process {
        screen,
        nonce: &run_id::nonce(),
        listen: &|| signals::listen(None),
        // Ignore a failed write: a repair continues even if its output is closed.
        on_event: &|event| drop(progress.show(event, clock.wall())),
    };
    let mut work = Box::pin(execute(input, &session, process));
    let outcome = loop {
        if let Either::Left((outcome, _)) = select(&mut work, pin!(clock.sleep(TICK))).await {
            break outcome;
        }
        drop(progress.tick(clock.wall()));
    };
    let Outcome {
        document,
        report,
        shows_plan,
    } = match outcome {
        Err(error) if progress.has_streamed() => Outcome {
            document: Document::UpgradeResult(Box::new(failed(&error))),
            report: Report::default(),
            shows_plan: false,
        },
        outcome => outcome?,
    };
    shown(
        ui::repair::present(&progress, &document, &report, shows_plan),
        document.exit_code(),
    )
}

/// Runs the command on a real or simulated cluster, and returns its result without showing it.
pub(super) async fn execute<T: RepairTransport, C: Clock + Clone + 'static>(
    input: Input<'_>,
    session: &Session<T, C>,
    process: Process<'_>,
) -> Result<Outcome, Error> {
    let Input {
        target,
        goal,
        opened,
        options,
        arguments,
    } = input;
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
    let flags = CarriedFlags::of(target, Some(&arguments.lock), Some(&arguments.access))
        .running(
            &session.cluster.reference.namespace,
            session.kubernetes.operator.as_ref(),
        )
        .on(session.cluster.platform());
    let on_event = |mut event: Event| {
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
        request_timeout: target.request_timeout,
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
        missing_flags: RefCell::default(),
    };
    let work = Box::pin(async {
        let mut ending = invocation.execute(goal.is_some()).await?;
        let is_token_erased = Box::pin(invocation.replace_erased_token(&mut ending.result)).await;
        Ok::<_, Error>((ending, is_token_erased))
    });
    let (
        Ending {
            mut result,
            report,
            shows_plan,
        },
        is_token_erased,
    ) = session.leaving_no_token(work).await?;
    drop(invocation);
    let flags = if is_token_erased {
        flags.clone().without_token()
    } else {
        flags.clone()
    };
    result.cluster = Some(session.cluster.reference.clone());
    // Report the restored snapshot only on success. A failure report would present this field as a
    // snapshot that baoctl had saved.
    result.snapshot = request
        .snapshot
        .map(|it| it.record)
        .filter(|_| result.error.is_none());
    result.seconds = kubernetes.clock.monotonic().as_secs();
    let document = flags.document(Document::UpgradeResult(Box::new(result)));
    Ok(Outcome {
        document,
        report,
        shows_plan,
    })
}

/// Returns the goal (`None` if the user has yet to choose the surviving servers) and, for a
/// restore, the opened and verified snapshot.
fn goal_of(requested: RequestedRepair<'_>) -> Result<(Option<Goal>, Option<OpenSnapshot>), Error> {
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
    let opened = snapshot::open(path)?;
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

struct Invocation<'a, T, C> {
    engine: Engine<'a, T, C>,
    session: &'a Session<T, C>,
    request: &'a Request,
    arguments: &'a RepairArgs,
    process: Process<'a>,
    /// The flags that this command lacked, and that the suggested repairs therefore get.
    missing_flags: RefCell<Vec<&'static str>>,
}

struct Ending {
    result: UpgradeResult,
    report: Report,
    /// Whether the result must include the plan, because it has not been shown yet.
    shows_plan: bool,
}

impl<T: RepairTransport, C: Clock + Clone + 'static> Invocation<'_, T, C> {
    async fn execute(&self, has_goal: bool) -> Result<Ending, Error> {
        let cluster = &self.session.cluster.reference;
        let Prepared {
            view,
            plan,
            is_resumed,
            unchecked,
        } = Box::pin(self.engine.prepare()).await?;
        let plan = match (plan, self.engine.unfinished().await) {
            (_, None) if !has_goal => Err(survivor_choice(&view, cluster).into()),
            (_, Some(stored)) if !has_goal => Err(Refusal::unfinished(&stored, cluster).into()),
            (plan, _) => plan,
        };
        let plan = match plan {
            Ok(plan) => plan,
            Err(failure) => return Ok(Box::pin(self.refused(failure, &view, has_goal)).await),
        };
        let mut warnings = plan.warnings;
        warnings.extend(self.backup(&plan.repair, is_resumed)?);
        let mut planned = report(Some(&plan.repair), &view);
        let trial = Box::pin(self.plan_trial(&plan.repair, &view)).await?;
        planned.steps.splice(
            0..0,
            trial.iter().map(|it| StepRow {
                description: it.step(),
                done: false,
            }),
        );
        if self.arguments.dry_run {
            let mut result = UpgradeResult::new(ExitCode::Ok);
            result.message = Some("this dry run changed nothing".to_owned());
            result.advise(vec![NextStep::run("To perform this plan", self.repeated())]);
            (result.warnings, result.resumed) = (warnings, is_resumed);
            return Ok(Ending {
                result,
                report: Report {
                    unchecked,
                    ..planned
                },
                shows_plan: true,
            });
        }
        let screen = self.process.screen;
        if screen.shows_progress() || !self.arguments.yes {
            ui::repair::plan(&mut io::stderr(), screen.err, &planned, &warnings)?;
        }
        let verb = if is_resumed && plan.repair.goal != Goal::Cancel {
            "Continue"
        } else {
            "Start"
        };
        let question = format!("{verb} this {} on {cluster}?", plan.repair.goal.noun());
        if prompt::consent(&question, None, self.arguments.yes, screen.err)? == Consent::Declined {
            return Err(Error::new(
                ExitCode::Declined,
                "the plan was declined, and nothing was changed",
            ));
        }
        let holder = format!(
            "baoctl/{}/{}/{}",
            self.request.user, plan.repair.id, self.process.nonce
        );
        let stop = (self.process.listen)()?;
        if let Some(trial) = &trial {
            warnings.extend(Box::pin(self.try_first(trial, &view, &stop)).await?);
        }
        let (mut result, record) =
            match Box::pin(self.engine.run(&plan.repair, holder, &stop)).await {
                Ok(repair) => {
                    let (message, steps) = Box::pin(self.succeeded(&repair, &view)).await;
                    let mut result = UpgradeResult::new(ExitCode::Ok);
                    result.message = Some(message);
                    result.advise(self.steps(steps));
                    (result, Some(repair))
                }
                Err(failure) => Box::pin(self.halted(failure)).await,
            };
        warnings.extend(self.engine.take_warnings());
        result.run = record.as_ref().map(|it| it.id.clone());
        result.started_at = record.as_ref().map(|it| it.started_at);
        (result.warnings, result.resumed) = (warnings, is_resumed);
        Ok(Ending {
            result,
            report: report(record.as_ref(), &view),
            shows_plan: false,
        })
    }

    /// Designs the trial of a migration whose server still serves its old storage.
    async fn plan_trial(
        &self,
        repair: &Repair,
        view: &View,
    ) -> Result<Option<Planned<'_, C>>, Error> {
        let is_due = repair.goal == Goal::Migrate
            && repair
                .remaining()
                .any(|it| matches!(it, Step::Replace { .. }))
            && view.leader().is_some();
        if !is_due || self.request.options.skips_trial || self.session.is_simulated {
            return Ok(None);
        }
        let (session, assignment) = (self.session, Assignment::new(Reason::FewVoters));
        let planned = Planned::of_template(
            &session.kubernetes,
            &session.cluster,
            Some(&assignment.new_devices),
            assignment.clone(),
        );
        Ok(Some(planned.await?))
    }

    /// Runs the trial, and returns its warning, if any.
    async fn try_first(
        &self,
        trial: &Planned<'_, C>,
        view: &View,
        stop: &Stop,
    ) -> Result<Vec<String>, Error> {
        let work = trial.announced(
            self.process.screen,
            self.session,
            &view.observed,
            LeaderAccess::None,
        );
        let findings = match select(Box::pin(work), pin!(stop.asked())).await {
            Either::Left((findings, _)) => findings,
            Either::Right((why, _)) => {
                return Err(
                    Error::new(why.exit_code(), why.text()).hint("This command changed nothing")
                );
            }
        };
        if let Some(error) = refusal(&findings) {
            return Err(error);
        }
        let warnings = findings
            .into_iter()
            .filter(|it| it.verdict == Verdict::Warn);
        let warnings: Vec<String> = warnings.map(|it| it.message).collect();
        for warning in &warnings {
            (self.process.on_event)(&Event::Warning(warning.clone()));
        }
        Ok(warnings)
    }

    /// If the restore has erased the user's token, suggests a command that undoes it without one.
    async fn replace_erased_token(&self, result: &mut UpgradeResult) -> bool {
        let has_restored = self.request.snapshot.is_some()
            && self.needs_token()
            && result.error.is_none()
            && !self.arguments.dry_run;
        if !has_restored
            || self
                .engine
                .view(None)
                .await
                .observed
                .membership
                .known()
                .is_some()
        {
            return false;
        }
        let mut steps = vec![NextStep::note(
            "Your token does not work with the restored data. Log in again, or use a token that \
             is older than the snapshot",
        )];
        steps.extend(result.next_steps.drain(..).map(|step| NextStep {
            command: step.command.map(|it| {
                let is_restore = it.args.first().is_some_and(|it| it == "restore");
                it.args(is_restore.then_some("--reinitialize"))
            }),
            ..step
        }));
        result.advise(steps);
        true
    }

    fn file(&self) -> &str {
        self.request
            .snapshot
            .as_ref()
            .map_or("FILE", |it| &it.record.file)
    }

    /// Adds this invocation's repair-specific flags to a suggested `repair` or `restore` command.
    /// `--accept-data-loss` is not among them, because the next run may face another loss.
    fn command(&self, command: Command) -> Command {
        let options = &self.request.options;
        let own = self
            .request
            .goal
            .command(&self.session.cluster.reference, self.file());
        let is_own = command.args.starts_with(&own.args);
        let is_repair = command.program == own.program
            && command
                .args
                .first()
                .is_some_and(|it| ["repair", "restore", "migrate"].contains(&it.as_str()));
        let flags = [
            ("--accept-new-version", options.accepts_new_version),
            ("--allow-unread-config", options.allows_unread_config),
            ("--no-trial", options.skips_trial),
            ("--new-volume", options.wants_new_volume),
            ("--allow-init-script", options.allows_init_script),
            ("--allow-slow-restore", options.allows_slow_restore),
            ("--skip-unreachable", options.skips_unreachable),
        ];
        let given = command.args.clone();
        let lacks = |flag: &str| is_own && given.iter().all(|it| it != flag);
        let nodes =
            Some(options.nodes_off.join(",")).filter(|it| !it.is_empty() && lacks("--node-off"));
        let labels = self.arguments.helper_label.iter().filter(|_| is_repair);
        let command = labels.fold(command, |command, (key, value)| {
            command.flag("--helper-label", format!("{key}={value}"))
        });
        let missing = self.missing_flags.borrow();
        missing
            .iter()
            .copied()
            .filter(|_| is_repair)
            .fold(command, Command::words)
            .optional("--node-off", nodes)
            .optional(
                "--from",
                options
                    .source
                    .as_ref()
                    .filter(|_| lacks("--from") && lacks("--use"))
                    .map(Store::argument),
            )
            .optional(
                "--helper-image",
                self.arguments.helper_image.as_ref().filter(|_| is_repair),
            )
            .args((is_repair && self.arguments.allow_root_token).then_some("--allow-root-token"))
            .optional(
                "--backup",
                options
                    .backup
                    .as_ref()
                    .filter(|_| is_own && self.request.goal != Goal::Cancel),
            )
            .args(
                flags
                    .into_iter()
                    .filter_map(|(flag, is_set)| (is_set && lacks(flag)).then_some(flag)),
            )
    }

    /// The command that the user ran, without `--dry-run`.
    fn repeated(&self) -> Command {
        self.command(self.request.command(&self.session.cluster.reference))
    }

    fn steps(&self, steps: Vec<NextStep>) -> Vec<NextStep> {
        let completed = |step: NextStep| NextStep {
            command: step.command.map(|it| self.command(it)),
            ..step
        };
        steps.into_iter().map(completed).collect()
    }

    /// The ending of a command whose plan was refused.
    async fn refused(&self, failure: Failure, view: &View, has_goal: bool) -> Ending {
        self.missing_flags
            .replace(self.find_missing_flags(view).await);
        let goal = &self.request.goal;
        let stored = self.engine.unfinished().await;
        let is_continued = |it: &Repair| {
            continues(it, goal)
                && check_same_source(self.request, it, &self.session.cluster.reference).is_ok()
        };
        let stored = stored.filter(|it| has_goal && (*goal == Goal::Cancel || is_continued(it)));
        let result = match &stored {
            Some(_) if *goal != Goal::Cancel => Box::pin(self.halted(failure)).await.0,
            _ => {
                let mut result = failed(
                    &self
                        .error(failure, has_goal)
                        .hint("This command changed nothing"),
                );
                result.advise(stored.iter().flat_map(|it| self.steps_to_end(it)).collect());
                result
            }
        };
        Ending {
            result,
            report: report(stored.as_ref(), view),
            shows_plan: true,
        }
    }

    /// The commands that end an unfinished repair, after this command has failed.
    fn steps_to_end(&self, repair: &Repair) -> Vec<NextStep> {
        let cluster = &self.session.cluster.reference;
        let mut repair = repair.clone();
        if let Some(snapshot) = &self.request.snapshot {
            repair.file = Some(snapshot.record.file.clone());
        }
        let mut steps = to_continue(&repair, cluster);
        if self.request.goal == Goal::Cancel {
            // Do not suggest the cancellation that was just refused.
            steps.truncate(1);
            let command = Goal::Cancel.command(cluster, "").arg("--skip-unreachable");
            let skip = NextStep::run("If baoctl cannot reach or restart a server", command);
            // Until the cancellation of a migration has begun, only the Helm values stand in its way.
            steps.extend(
                (!self.request.options.skips_unreachable && repair.goal != Goal::Migrate)
                    .then_some(skip),
            );
        }
        self.steps(steps)
    }

    /// If a remaining step backs up the current data, checks the backup's destination and returns a
    /// note that says where it is saved.
    fn backup(&self, repair: &Repair, is_resumed: bool) -> Result<Option<String>, Error> {
        if !repair
            .remaining()
            .any(|step| matches!(step, Step::Save | Step::TrySave { .. } | Step::Upload))
        {
            return Ok(None);
        }
        let file = self
            .request
            .backup_file(&self.session.cluster.reference, repair);
        // A resumed repair may overwrite its own backup file. The earlier attempt may have been
        // interrupted after it saved the file but before it recorded the step.
        let is_ours = is_resumed
            && (self.request.options.backup.is_none()
                || repair.backup_name == self.request.options.backup);
        snapshot::check_destination(Path::new(&file), is_ours, "Pass another name with --backup")?;
        if is_ours {
            self.session.nodes.allow_overwriting();
        }
        let name = self
            .request
            .options
            .backup
            .as_ref()
            .map_or("the current directory", |_| &file);
        Ok(Some(format!(
            "The snapshot of the current data is saved to {name}"
        )))
    }

    async fn find_missing_flags(&self, view: &View) -> Vec<&'static str> {
        let (session, lock) = (self.session, &self.arguments.lock);
        let mut flags = Vec::new();
        if view.leader().is_some() && self.needs_token() {
            flags.extend(session.missing_flags.iter().copied());
            flags.extend(
                session
                    .nodes
                    .has_refused_root_token()
                    .then_some("--allow-root-token"),
            );
        }
        if session.cluster.chart.is_none()
            && lock.as_operator.is_none()
            && !lock.maintenance_override
            && matches!(
                self.engine.check_deletion(view).await,
                Err(PortError::Denied { .. })
            )
        {
            flags.push("--as-operator");
        }
        flags
    }

    /// Converts a failure to an error. If flags were missing, one of its commands has all of them.
    fn error(&self, failure: Failure, has_goal: bool) -> Error {
        let error = self.explained(failure);
        let missing = self.missing_flags.borrow().join(" ");
        let own = self
            .request
            .goal
            .command(&self.session.cluster.reference, self.file());
        let is_repeated = error
            .body()
            .next_steps
            .iter()
            .filter_map(|it| it.command.as_ref())
            .any(|it| it.args.starts_with(&own.args));
        if missing.is_empty() || !has_goal || is_repeated {
            return error;
        }
        error.run(
            format!("To repeat this command with {missing}"),
            self.repeated()
                .args(self.arguments.dry_run.then_some("--dry-run")),
        )
    }

    fn explained(&self, failure: Failure) -> Error {
        match failure {
            Failure::Both(both) => {
                let (first, second) = (self.explained(both.0), self.explained(both.1).body());
                let known = first.body().next_steps;
                let reason = NextStep::note(format!("Also, {}", second.message));
                first.steps(
                    [reason]
                        .into_iter()
                        .chain(second.next_steps)
                        .filter(|it| !known.contains(it)),
                )
            }
            // A policy would not help a token that is not sent.
            Failure::Login(failure) => match *failure {
                Failure::Port(error)
                    if self.session.nodes.has_refused_root_token()
                        || !self.session.missing_flags.is_empty() =>
                {
                    Error::from(error)
                }
                failure => self.explained(failure).steps(self.without_login()),
            },
            Failure::Refused(refusal) => Error::from(Refusal {
                next_steps: self.steps(refusal.next_steps),
                ..refusal
            }),
            Failure::Port(error @ PortError::Denied { .. })
                if self.session.cluster.chart.is_none() =>
            {
                Error::from(error).hint(
                    "If this is the operator's admission lock, pass --as-operator or \
                     --maintenance-override",
                )
            }
            Failure::Port(error @ PortError::Forbidden(_)) => {
                let purpose = if error.to_string().contains("persistentvolume") {
                    "new-volume"
                } else {
                    "repair"
                };
                let rbac =
                    Command::baoctl("rbac", &self.session.cluster.reference).flag("--for", purpose);
                Error::from(error).run(
                    "To print the Kubernetes permissions. Add --openbao-policy for the token's",
                    rbac,
                )
            }
            Failure::Port(error) => Error::from(error),
            Failure::Lease(halt) if halt.reason == HaltReason::LeaseLost => {
                Error::new(ExitCode::Locked, halt.message)
            }
            Failure::Lease(halt) => Error::new(ExitCode::Unreachable, halt.message),
            Failure::Stopped(why) => Error::new(why.exit_code(), why.text()),
        }
    }

    /// The restore for an operator cluster, which may have no credential that can upload a snapshot.
    fn without_login(&self) -> Option<NextStep> {
        (self.session.cluster.chart.is_none() && self.request.snapshot.is_some()).then(|| {
            NextStep::run(
                "To restore without a token, with an outage, and keep the old files",
                self.repeated().arg("--reinitialize"),
            )
        })
    }

    const fn needs_token(&self) -> bool {
        matches!(
            self.request.goal,
            Goal::Member { .. }
                | Goal::Restore {
                    method: Method::Running,
                    ..
                }
        )
    }

    /// The message and the next steps of a finished repair. `before` is the view that it was planned with.
    async fn succeeded(&self, repair: &Repair, before: &View) -> (String, Vec<NextStep>) {
        let cluster = &self.session.cluster;
        let hold = self.session.kubernetes.kube.chart_hold();
        if let Some(migration) = &repair.migration {
            let view = self.engine.view(Some(repair)).await;
            return after_migration(repair, migration, cluster, &hold, &view);
        }
        let (message, mut steps) = after_success(
            repair,
            &cluster.reference,
            self.engine.interrupted_run().as_ref(),
            &Box::pin(self.engine.inventory(repair, before)).await,
        );
        steps.extend(restart_read_replicas(repair, before).into_iter().flatten());
        if repair.goal == Goal::Cancel {
            let left = self.engine.view(Some(repair)).await;
            steps.extend(after_cancellation(repair, &cluster.reference, &left));
        } else if repair.goal == Goal::Start {
            steps.extend(remaining_problems(&self.engine.view(None).await));
        }
        let resume = Command::baoctl("resume", &cluster.reference);
        let has_run = self.engine.interrupted_run().is_some() && !repair.has_reinitialized();
        if matches!(hold, ChartHold::Set { .. }) && !has_run {
            steps.push(NextStep::run(
                "To end the pause, and restore the update strategy",
                resume,
            ));
        }

        (message, steps)
    }

    async fn halted(&self, failure: Failure) -> (UpgradeResult, Option<Repair>) {
        let keeps_code = matches!(failure, Failure::Lease(_) | Failure::Stopped(_));
        let error = self.error(failure, true);
        let Some(repair) = self.engine.unfinished().await else {
            return (failed(&error.hint("The cluster's data is unchanged")), None);
        };
        let health = self.engine.view(Some(&repair)).await.whole;
        let code = match health.is_at_risk() {
            _ if keeps_code && error.exit_code() != ExitCode::Unreachable => error.exit_code(),
            true => ExitCode::HaltedAtRisk,
            false => ExitCode::Halted,
        };
        let mut result = failed(&error.with_exit_code(code));
        let step = repair
            .step()
            .map_or_else(|| "Remove the record".to_owned(), ToString::to_string);
        result.message = Some(format!(
            "the {} stopped at step {}: {step}",
            repair.goal.noun(),
            repair.done + 1
        ));
        result.advise(self.steps_to_end(&repair));
        result.recorded = true;
        if repair.migration.is_none() {
            result.health = Some(health.health);
        } else if health.health.is_down() {
            result
                .message
                .get_or_insert_default()
                .push_str(". The server does not serve requests");
        }
        (result, Some(repair))
    }
}

fn failed(error: &Error) -> UpgradeResult {
    let mut result = UpgradeResult::new(error.exit_code());
    result.error = Some(error.body());
    result
}
