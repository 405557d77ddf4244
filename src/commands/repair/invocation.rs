//! Plans a repair, asks for confirmation, and runs it.

use std::{
    cell::{Cell, RefCell},
    io,
    path::Path,
    pin::pin,
};

use futures::future::{Either, select};

use super::Process;
use crate::{
    bao::{BaoClient, RepairTransport},
    cli::recovery::RepairArgs,
    commands::{
        connect::session::{AccountJwt, Session},
        files,
        output::suggestions::Suggestions,
        preflight::{refusal::refusal, unseal_test},
        process::input,
        snapshot,
        trace::Trace,
        trial::{self, LeaderAccess, Planned},
    },
    decide::{
        repair::{View, report, role_for, survivor_choice},
        run_choice::Refusal,
    },
    engine::{
        Stop,
        repair::{Failure, Prepared, Repairer},
    },
    error::Error,
    k8s::Kube,
    model::{
        advice::{command::Command, next_step::NextStep},
        check::finding::{Finding, Verdict},
        exit_code::ExitCode,
        repair::{Event, Goal, Repair, Report, Request, Step, StepRow},
        trial::{Assignment, Reason},
    },
    ports::Clock,
    ui::{self, document::UpgradeResult, prompt::Consent},
};

pub(super) struct Invocation<'a, T, C> {
    pub(super) engine: Repairer<'a, Kube<C>, BaoClient<T, AccountJwt<C>, C>, C>,
    pub(super) session: &'a Session<T, C>,
    pub(super) request: &'a Request,
    pub(super) arguments: &'a RepairArgs,
    pub(super) process: Process<'a>,
    /// Completes the commands in the result. An ending edits the flags that they get.
    pub(super) suggestions: RefCell<Suggestions>,
    /// The value of `rbac --for` that prints the permissions of this repair.
    pub(super) role: Cell<&'static str>,
    pub(super) trace: Trace,
}

pub(super) struct Ending {
    pub(super) result: UpgradeResult,
    pub(super) report: Report,
    /// Whether the result must include the plan, because it has not been shown yet.
    pub(super) shows_plan: bool,
}

/// Runs work that precedes the first change, until a signal arrives.
async fn unless_stopped<T>(work: impl Future<Output = T>, stop: &Stop) -> Result<T, Error> {
    match select(Box::pin(work), pin!(stop.asked())).await {
        Either::Left((done, _)) => Ok(done),
        Either::Right((why, _)) => {
            Err(Error::new(why.exit_code(), why.text()).hint("This command changed nothing"))
        }
    }
}

impl<T: RepairTransport, C: Clock + Clone + 'static> Invocation<'_, T, C> {
    pub(super) async fn execute(&self, has_goal: bool) -> Result<Ending, Error> {
        Box::pin(self.execute_until(has_goal, None)).await
    }

    /// `stop` is set if an earlier plan has already begun to listen for signals.
    async fn execute_until(&self, has_goal: bool, stop: Option<Stop>) -> Result<Ending, Error> {
        let cluster = &self.session.cluster.reference;
        let Prepared {
            view,
            plan,
            is_resumed,
            unchecked,
        } = Box::pin(self.engine.prepare())
            .await
            .map_err(|it| self.explained(it.into()))?;
        let plan = match (plan, self.engine.unfinished().await) {
            (_, None) if !has_goal => Err(survivor_choice(&view, cluster).into()),
            (_, Some(stored)) if !has_goal => Err(Refusal::unfinished(&stored, cluster).into()),
            (plan, _) => plan,
        };
        let planned = plan.as_ref().ok().map(|it| &it.repair);
        self.role.set(role_for(self.request, planned, &view));
        let plan = match plan {
            Ok(plan) => plan,
            Err(failure) => return Ok(Box::pin(self.refused(failure, &view, has_goal)).await),
        };
        let mut warnings = plan.warnings;
        let mut planned = report(Some(&plan.repair), &view);
        let backup = self.check_backup(&plan.repair, is_resumed)?;
        warnings.extend(backup.show_in(&mut planned.steps, &plan.repair));
        let unseal = Box::pin(unseal_test::check_connection(self.session, &view.observed)).await;
        warnings.extend(unseal.map(|it| it.message));
        let trial = Box::pin(self.plan_trial(&plan.repair, &view)).await?;
        if let Some(trial) = &trial {
            let mut findings = trial.forecast();
            let servers = view.servers.known().map_or(&[][..], Vec::as_slice);
            let replacement = trial::replacement(&self.session.kubernetes, &view.observed, servers);
            findings.extend(Box::pin(replacement).await);
            warnings.extend(warnings_of(findings)?);
        }
        planned.steps.splice(
            0..0,
            trial.iter().map(|it| StepRow {
                description: it.step(),
                done: false,
            }),
        );
        if self.arguments.dry_run {
            self.drop_flag("--dry-run");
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
        let stop = stop.map_or_else(self.process.listen, Ok)?;
        Box::pin(self.confirm(&plan.repair, is_resumed, &stop)).await?;
        let holder = format!(
            "baoctl/{}/{}/{}",
            self.request.user, plan.repair.id, self.process.nonce
        );
        if let Some(trial) = &trial {
            warnings.extend(Box::pin(self.try_first(trial, &view, &stop)).await?);
        }
        self.trace
            .expect(self.describe(Some(&plan.repair), is_resumed));
        let (mut result, record) =
            match Box::pin(self.engine.run(&plan.repair, holder, &stop)).await {
                Ok(repair) => {
                    let mut result = Box::pin(self.finished(&repair, &view, &stop)).await;
                    warnings.append(&mut result.warnings);
                    (result, Some(repair))
                }
                Err(Failure::Refused(_)) if self.engine.has_found_migration() => {
                    return Box::pin(self.execute_until(has_goal, Some(stop))).await;
                }
                Err(failure) => Box::pin(self.halted(failure, &[])).await,
            };
        let report = report(record.as_ref(), &view);
        self.trace_end(&result, &report);
        warnings.extend(self.engine.take_warnings());
        result.run = record.as_ref().map(|it| it.id.clone());
        result.started_at = record.as_ref().map(|it| it.started_at);
        (result.warnings, result.resumed) = (warnings, is_resumed);
        Ok(Ending {
            result,
            report,
            shows_plan: false,
        })
    }

    /// Asks for consent. A snapshot of another cluster needs this cluster's name, or the flag.
    async fn confirm(&self, repair: &Repair, is_resumed: bool, stop: &Stop) -> Result<(), Error> {
        let cluster = &self.session.cluster.reference;
        let verb = if is_resumed && repair.goal != Goal::Cancel {
            "Continue"
        } else {
            "Start"
        };
        let target = self.session.kubernetes.server.describe(cluster);
        let snapshot = self.request.snapshot.as_ref();
        let source = snapshot.map_or_default(|it| format!(" of {}", it.record.file));
        let question = format!("{verb} this {}{source} on {target}?", repair.goal.noun());
        let needs_statement =
            repair.has_foreign_snapshot && !is_resumed && !self.request.options.accepts_data_loss;
        let word = needs_statement.then(|| cluster.to_string());
        let consent = input::consent(question, word, self.arguments.yes, self.process.screen.err);
        if unless_stopped(consent, stop).await?? == Consent::Declined {
            return Err(declined());
        }
        Ok(())
    }

    /// Designs the trial of a migration whose server still serves its old storage.
    async fn plan_trial(
        &self,
        repair: &Repair,
        view: &View,
    ) -> Result<Option<Planned<'_, C>>, Error> {
        let is_due = matches!(repair.goal, Goal::Migrate | Goal::Use { .. })
            && repair
                .remaining()
                .any(|it| matches!(it, Step::Replace { .. }))
            && view.leader().is_some();
        if !is_due || self.request.options.skips_trial || self.session.is_simulated {
            return Ok(None);
        }
        let session = self.session;
        let assignment = Assignment::new(Reason::FewVoters);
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
        let tried = unless_stopped(work, stop).await?;
        let warnings = warnings_of(tried.findings)?;
        for warning in &warnings {
            (self.process.on_event)(&Event::Warning(warning.clone()));
        }
        let consent = trial::consent_without(self.process.screen, self.arguments.yes);
        if tried.falls_short && unless_stopped(consent, stop).await?? == Consent::Declined {
            return Err(declined());
        }
        Ok(warnings)
    }

    /// If a remaining step backs up the current data, checks the backup's destination.
    fn check_backup(&self, repair: &Repair, is_resumed: bool) -> Result<Backup, Error> {
        if !repair.remaining().any(saves_backup) {
            return Ok(Backup::Unplanned);
        }
        if self.session.nodes.has_refused_root_token() {
            return Ok(Backup::Impossible(
                "No snapshot of the current data is saved, because the token is a root token. To \
                 save one, pass --allow-root-token"
                    .to_owned(),
            ));
        }
        if let Some(why) = self.session.nodes.why_without_token() {
            return Ok(Backup::Impossible(format!(
                "No snapshot of the current data is saved: {why}"
            )));
        }
        let file = self
            .request
            .backup_file(&self.session.cluster.reference, repair);
        let directory = &self.request.options.backup_directory;
        if files::created(directory.clone()).is_none() {
            let message = format!(
                "cannot create {} for a snapshot of the current data",
                directory.display()
            );
            return Err(
                Error::new(ExitCode::Usage, message).hint("Pass another file with --backup")
            );
        }
        // A resumed repair may overwrite its own backup file. The earlier attempt may have been
        // interrupted after it saved the file but before it recorded the step.
        let is_ours = is_resumed
            && (self.request.options.backup.is_none()
                || repair.backup_name == self.request.options.backup);
        snapshot::check_destination(Path::new(&file), is_ours, "Pass another name with --backup")?;
        if is_ours {
            self.session.nodes.allow_overwriting();
        }
        // Another run of the command would give the file another ID.
        let name = match &self.request.options.backup {
            Some(_) => file,
            None if directory.as_os_str().is_empty() => "the current directory".to_owned(),
            None => directory.display().to_string(),
        };
        Ok(Backup::To(name))
    }

    /// The command for the user's goal. It gets their other flags when it is printed.
    pub(super) fn repeated(&self) -> Command {
        self.request.command(&self.session.cluster.reference)
    }

    /// Removes one of the user's flags from the printed commands.
    pub(super) fn drop_flag(&self, name: &str) {
        let typed = &mut self.suggestions.borrow_mut().typed;
        *typed = typed.clone().without(name);
    }
}

/// What a repair does about a snapshot of the current data.
enum Backup {
    Unplanned,
    Impossible(String),
    To(String),
}

impl Backup {
    /// Adds the destination to the step that saves the backup, or else returns a warning if there is one.
    fn show_in(self, rows: &mut [StepRow], repair: &Repair) -> Option<String> {
        match self {
            Self::Unplanned => None,
            Self::Impossible(why) => Some(why),
            Self::To(place) => {
                let mut rows = rows.iter_mut().zip(&repair.steps);
                let (row, _) = rows.find(|(row, step)| !row.done && saves_backup(step))?;
                row.description = format!("{} (the backup goes to {place})", row.description);
                None
            }
        }
    }
}

const fn saves_backup(step: &Step) -> bool {
    matches!(step, Step::Save | Step::TrySave { .. } | Step::Upload)
}

fn declined() -> Error {
    Error::new(
        ExitCode::Declined,
        "the plan was declined, and nothing was changed",
    )
}

/// Fails if one of the findings stops the command.
fn warnings_of(findings: Vec<Finding>) -> Result<Vec<String>, Error> {
    if let Some(error) = refusal(&findings) {
        return Err(error);
    }
    let warnings = findings
        .into_iter()
        .filter(|it| it.verdict == Verdict::Warn);
    Ok(warnings.map(|it| it.message).collect())
}
