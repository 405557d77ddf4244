//! `baoctl upgrade` without a subcommand: asks for what the other commands take as flags.
//!
//! The guide has no safety rules. Each answer adds a flag to a command line, which is parsed and run
//! as if the user had typed it.

mod checks;
mod choices;
mod ending;
pub(super) mod environment;
mod login;
mod migration;
mod restart;

mod values;
mod waiting;

use std::{
    cell::{Cell, RefCell},
    ffi::OsString,
    rc::Rc,
};

pub(super) use self::choices::Selection;
use self::{
    environment::{Environment, Real, SessionOf, TokenOf},
    restart::Way,
};
use super::{
    dialog::{
        login::{Login, POLL},
        terminal::Console,
        user::User,
    },
    output::suggestions::Suggestions,
    platform::strategy_of,
    preflight::confirmed::default_snapshot,
    process::signals,
    request::Request,
};
use crate::{
    bao::TokenSource,
    cli::{Cli, typed::Typed, upgrade::RollingArgs},
    decide::facts::versions::is_one_way,
    engine,
    error::Error,
    model::{
        advice::command::Command,
        check::{CheckId, finding::Finding, waiver::Waiver},
        cluster::Cluster,
        exit_code::ExitCode,
        fact::Fact,
        fleet::FleetStrategy,
        names::ClusterRef,
        observation::Observation,
        run::pause::PauseRequest,
        trial::PassedTrial,
        version::Version,
        version_data::VersionData,
    },
    ports::Freshness,
    ui::{Format, Screen, audience::Audience, prompt},
};

const RESUME: &str = "resume";

struct Guide<'a, E> {
    environment: E,
    cli: &'a Cli,
    arguments: &'a RollingArgs,
    versions: &'a VersionData,
    user: User,
    cluster: ClusterRef,
    /// See [`choices::Selection::is_confirmed`].
    is_confirmed: bool,
    subcommand: &'static str,
    to: Option<Version>,
    /// The value of `--image`, until a chart's template has it.
    image: Option<String>,
    /// The flags that the user typed, and those that the answers have added.
    typed: Typed,
    /// The waivers of the doubts that the user has accepted. They do not belong in a pipeline.
    accepted_doubts: Vec<CheckId>,
    login: Login,
    has_paused: Cell<bool>,
    /// The pause that the cluster had at the start. Any other one stops the guide.
    known_pause: Option<PauseRequest>,
    /// The checks whose warning the menu of versions has given.
    in_menu: &'static [CheckId],
    /// The findings that the user has read.
    shown: Vec<Finding>,
    last_trial: Rc<RefCell<Option<PassedTrial>>>,
    /// What can happen if the user applies the values, and baoctl does not continue.
    risk: Option<String>,
}

/// An observation that was made without a token.
struct Seen<E: Environment> {
    session: SessionOf<E>,
    observed: Observation,
}

impl<E: Environment> Seen<E> {
    fn cluster(&self) -> &Cluster {
        self.observed
            .cluster
            .known()
            .unwrap_or(&self.session.cluster)
    }

    /// `None` unless the user manages the template.
    fn template_image(&self) -> Option<&str> {
        self.observed.with_user_template()?;
        self.observed.voters.known()?.image.as_deref()
    }

    fn has_outdated_pods(&self) -> bool {
        let mut sets = self.observed.workloads();
        sets.any(|set| set.pods.iter().any(|it| it.revision != set.update_revision))
    }
}

pub(super) async fn run(
    cli: &Cli,
    arguments: &RollingArgs,
    screen: Screen,
    versions: &VersionData,
) -> Result<ExitCode, Error> {
    if !(prompt::can_ask()
        && screen.err.terminal
        && screen.format == Format::Human
        && screen.shows_progress())
    {
        let command = Command::new(Command::BAOCTL, "upgrade rolling").args(&arguments.cluster);
        let command = cli
            .typed
            .keep(command.optional("-n", cli.target.namespace.as_ref()));
        return Err(Error::new(
            ExitCode::Usage,
            "the guided upgrade needs a terminal that shows its questions",
        )
        .run(
            "In a pipeline, apply the change, and use a subcommand. To see its plan, and the \
             flags that it needs",
            command.arg("--dry-run"),
        ));
    }

    let user = User::new(
        Box::new(Console(screen.err)),
        screen,
        signals::listen(None)?,
    );
    let selection = user
        .unless_stopped(choices::cluster(
            &cli.target,
            arguments.cluster.as_deref(),
            &user,
        ))
        .await?;
    Box::pin(run_in(Real, cli, arguments, versions, user, selection)).await
}

pub(super) async fn run_in(
    environment: impl Environment,
    cli: &Cli,
    arguments: &RollingArgs,
    versions: &VersionData,
    mut user: User,
    selection: Selection,
) -> Result<ExitCode, Error> {
    let mut typed = cli.typed.clone().without("--to").without("--image");
    if selection.needs_kind {
        typed = typed.with("--kind statefulset");
    }

    // The user runs the printed commands later, when another context may be the current one.
    if let Some(context) = &selection.context {
        typed = typed.with(format!("--context {context}"));
    }
    user.suggestions = Suggestions::of(&typed);
    let mut guide = Guide {
        environment,
        cli,
        arguments,
        versions,
        user,
        cluster: selection.cluster,
        is_confirmed: selection.is_confirmed,
        subcommand: RESUME,
        to: None,
        image: arguments.image.clone(),
        typed,
        accepted_doubts: Vec::new(),
        login: Login::default(),
        has_paused: Cell::new(false),
        known_pause: None,
        in_menu: &[],
        shown: Vec::new(),
        last_trial: Rc::default(),
        risk: None,
    };
    let ended = Box::pin(guide.upgrade()).await;
    Box::pin(guide.end(ended)).await.map_err(|error| {
        let body = error.body();
        let steps = guide.user.suggestions.steps(&body.next_steps);
        Error::new(error.exit_code(), body.message).steps(steps)
    })
}

fn parse_arguments(command: &Command) -> Result<Cli, Error> {
    let words = [&command.program].into_iter().chain(&command.args);
    let words: Vec<OsString> = words.map(Into::into).collect();
    Cli::of(&words).map_err(|error| report_unexpected(command).because(error))
}

fn report_unexpected(command: &Command) -> Error {
    Error::new(ExitCode::Usage, format!("cannot run `{command}`"))
}

impl<E: Environment> Guide<'_, E> {
    async fn upgrade(&mut self) -> Result<ExitCode, Error> {
        let mut seen = self.look().await?;
        let from = choices::running(&seen);
        self.introduce(&seen, from.as_ref());
        self.known_pause.clone_from(&seen.cluster().pause_requested);
        if seen.cluster().has_unfinished_repair() && seen.has_unfinished_migration().await {
            match Box::pin(self.finish_migration()).await? {
                ExitCode::Ok => seen = self.look().await?,
                code => return Ok(code),
            }
        }
        if let Some(why) = seen.cluster().run.unknown() {
            let status = Command::baoctl("status", &self.cluster);
            return Err(
                Error::new(ExitCode::PreflightFailed, why).run("To see how to continue", status)
            );
        }
        if seen.cluster().run != Fact::Known(None) {
            // `resume` takes the target from the cluster, and must not appear to accept another one.
            if self.arguments.to.is_some() || self.image.is_some() {
                self.use_strategy(seen.cluster());
                self.to.clone_from(&self.arguments.to);
            }
            return Box::pin(self.replace_pods()).await;
        }
        self.use_strategy(seen.cluster());
        match Box::pin(self.choose_way(&seen)).await? {
            Some(Way::Restart) => {
                return Box::pin(self.restart_by_hand())
                    .await
                    .map(|()| ExitCode::Ok);
            }
            // The migration restarts the server with the change, so no upgrade follows.
            Some(Way::Migration) => {
                let session = self.open_with_token().await?;
                return Box::pin(self.move_data(&session)).await;
            }
            None => {}
        }
        if !Box::pin(self.choose_change(&seen)).await?
            && let Some(from) = &from
        {
            self.user.say(&format!(
                "baoctl knows no version to upgrade {from} to ({}). To name one, pass --to \
                 VERSION.",
                self.versions
            ));
            return Ok(ExitCode::Ok);
        }
        if seen.needs_migration().await {
            match Box::pin(self.migrate(&seen)).await? {
                ExitCode::Ok => seen = self.look().await?,
                code => return Ok(code),
            }
        }
        self.keep_snapshot(&seen, from.as_ref());
        if let Some(to) = self.to.clone()
            && seen.template_image().is_some()
        {
            if !values::has_target(&seen.observed, &to) {
                Box::pin(self.change_image(from.as_ref(), &to)).await?;
            }
            self.image = None;
        }
        let code = Box::pin(self.replace_pods()).await?;
        if code == ExitCode::Ok {
            self.revoke_token().await;
            self.print_pipeline(&seen, from.as_ref());
        }
        Ok(code)
    }

    fn introduce(&self, seen: &Seen<E>, from: Option<&Version>) {
        let cluster = seen.cluster();
        let name = seen.session.kubernetes.server.describe(&self.cluster);
        let version = from.map_or_else(|| "an unknown version".to_owned(), ToString::to_string);
        self.user.say(&match cluster.run.known() {
            Some(Some(run)) => format!("{name} has an unfinished run to {}.", run.target.version),
            _ => format!("{name} runs {version}."),
        });
    }

    /// Even a patch release has no supported downgrade. For an irreversible upgrade, the checks ask.
    fn keep_snapshot(&mut self, seen: &Seen<E>, from: Option<&Version>) {
        let is_reversible = from
            .zip(self.to.as_ref())
            .is_some_and(|(from, to)| from != to && !is_one_way(from, to));
        let is_decided = ["--snapshot", "--allow-no-snapshot", "--no-token"]
            .iter()
            .any(|it| self.typed.has(it));
        if is_reversible
            && !is_decided
            && let Some(flag) = default_snapshot(&seen.session)
        {
            self.answer(flag);
        }
    }

    fn use_strategy(&mut self, cluster: &Cluster) {
        self.subcommand = match strategy_of(cluster) {
            FleetStrategy::BlueGreen => "upgrade bluegreen",
            FleetStrategy::Rolling => "upgrade rolling",
        };
    }

    /// Checks the cluster as it is now, and runs the upgrade, which asks for the last confirmation.
    async fn replace_pods(&mut self) -> Result<ExitCode, Error> {
        let (session, findings) = Box::pin(self.check()).await?;
        self.user.unless_stopped(async { Ok(()) }).await?;
        self.shown.extend(
            findings
                .into_iter()
                .filter(|it| self.in_menu.contains(&it.id)),
        );
        let audience = Audience::Person(self.shown.clone());
        let run = self
            .environment
            .upgrade(self.request()?, &session, audience);
        Box::pin(self.login.during(self, &session, run)).await
    }

    fn answer(&mut self, flag: impl std::fmt::Display) {
        self.typed = self.typed.clone().with(flag);
    }

    /// The command that the answers so far amount to.
    fn command(&self) -> Command {
        let doubts = self
            .accepted_doubts
            .iter()
            .copied()
            .map(Waiver::IgnoreCheck);
        self.command_with(&doubts.fold(self.typed.clone(), Typed::with))
    }

    fn command_with(&self, typed: &Typed) -> Command {
        let command = Command::baoctl(self.subcommand, &self.cluster)
            .optional("--to", self.to.as_ref())
            .optional(
                "--image",
                self.image.as_ref().filter(|_| self.subcommand != RESUME),
            );
        typed.carry(typed.keep(command))
    }

    fn request(&self) -> Result<Request, Error> {
        let mut cli = parse_arguments(&self.command())?;
        cli.target.plugin.clone_from(&self.typed.plugin);
        cli.typed.plugin.clone_from(&self.typed.plugin);
        Ok(Request {
            accepted_doubts: self.accepted_doubts.clone(),
            ..Request::of(&cli, self.user.screen, self.versions)?
        })
    }

    async fn connect(&self, token: Option<TokenOf<E>>) -> Result<SessionOf<E>, Error> {
        let mut session = Box::pin(
            self.environment
                .connect(&self.user, &self.request()?, token),
        )
        .await?;
        session.last_trial = Rc::clone(&self.last_trial);
        match &session.no_trust {
            Some(error) => Err(error.repeated()),
            None => Ok(session),
        }
    }

    async fn look(&self) -> Result<Seen<E>, Error> {
        self.user.unless_stopped(self.observe()).await
    }

    async fn observe(&self) -> Result<Seen<E>, Error> {
        let session = self.connect(Some(TokenSource::None)).await?;
        let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        Ok(Seen { session, observed })
    }
}
