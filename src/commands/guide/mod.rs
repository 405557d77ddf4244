//! `baoctl upgrade` without a subcommand: asks for what the other commands take as flags.
//!
//! The guide has no safety rules. Each answer adds a flag to a command line, which is parsed and run
//! as if the user had typed it.

mod checks;
mod choices;
mod login;
mod migration;
mod user;
mod values;

use std::{cell::Cell, ffi::OsString, time::Duration};

use self::{login::Token, user::User};
use super::{
    connect::{Destinations, GivenToken, Tls, session::Session},
    output::suggestions::Suggestions,
    preflight::strategy_of,
    process::{clock::SystemClock, signals},
    request::{self, Request},
    upgrade,
};
use crate::{
    bao::TokenSource,
    cli::{self, Cli, Parsed, guide::GuideCli, typed::Typed},
    decide::facts::versions::is_one_way,
    engine,
    error::Error,
    model::{
        chart_hold::{ALL_PODS, ChartHold},
        cluster::Cluster,
        command::Command,
        exit_code::ExitCode,
        fact::Fact,
        fleet::FleetStrategy,
        names::ClusterRef,
        next_step::NextStep,
        observation::Observation,
        remark,
        version::Version,
        version_data::VersionData,
    },
    ports::Freshness,
    ui::{Screen, questions},
};

/// How often to observe the cluster while waiting for the user.
const POLL: Duration = Duration::from_secs(2);

const RESUME: &str = "resume";

type RealSession = Session<Tls, SystemClock>;

struct Guide<'a> {
    cli: &'a GuideCli,
    versions: &'a VersionData,
    user: User,
    cluster: ClusterRef,
    /// `None` for the in-cluster configuration.
    context: Option<String>,
    /// See [`choices::Selection::is_confirmed`].
    is_confirmed: bool,
    subcommand: &'static str,
    to: Option<Version>,
    /// The value of `--image`, until a chart's template has it.
    image: Option<String>,
    /// The flags that the user typed, and those that the answers have added.
    typed: Typed,
    token: Token,
    has_paused: Cell<bool>,
    /// What can happen if the user applies the values, and baoctl does not continue.
    risk: Option<String>,
}

/// An observation that was made without a token.
struct Seen {
    session: RealSession,
    observed: Observation,
}

impl Seen {
    fn cluster(&self) -> &Cluster {
        self.observed
            .cluster
            .known()
            .unwrap_or(&self.session.cluster)
    }

    /// `None` unless the user manages the template.
    fn template_image(&self) -> Option<&str> {
        self.observed.user_managed()?;
        self.observed.voters.known()?.image.as_deref()
    }

    fn has_outdated_pods(&self) -> bool {
        let mut sets = self.observed.workloads();
        sets.any(|set| set.pods.iter().any(|it| it.revision != set.update_revision))
    }
}

pub(super) async fn run(
    cli: &GuideCli,
    screen: Screen,
    versions: &VersionData,
) -> Result<ExitCode, Error> {
    let mut user = User {
        screen,
        stop: signals::listen(None)?,
        destinations: Destinations::default(),
        suggestions: Suggestions::of(&cli.typed),
    };
    let selection = user.unless_stopped(choices::cluster(cli, &user)).await?;
    let mut typed = cli.typed.clone().without("--to").without("--image");
    if selection.needs_kind {
        typed = typed.with("--kind statefulset");
    }
    let context = user
        .destinations
        .connection(&cli.target)?
        .context()
        .map(str::to_owned);
    // The user runs the printed commands later, when another context may be the current one.
    if let Some(context) = &context {
        typed = typed.with(format!("--context {context}"));
    }
    user.suggestions = Suggestions::of(&typed);
    let mut guide = Guide {
        cli,
        versions,
        user,
        cluster: selection.cluster,
        context,
        is_confirmed: selection.is_confirmed,
        subcommand: RESUME,
        to: None,
        image: cli.arguments.image.clone(),
        typed,
        token: Token::Found,
        has_paused: Cell::new(false),
        risk: None,
    };
    let ended = Box::pin(guide.upgrade()).await;
    Box::pin(guide.end(ended)).await.map_err(|error| {
        let body = error.body();
        let steps = guide.user.suggestions.steps(&body.next_steps);
        Error::new(error.exit_code(), body.message).steps(steps)
    })
}

fn parsed(command: &Command) -> Result<Parsed, Error> {
    let words = [&command.program].into_iter().chain(&command.args);
    let words: Vec<OsString> = words.map(Into::into).collect();
    Cli::supplemented(&words).map_err(|error| unexpected(command).because(error))
}

fn unexpected(command: &Command) -> Error {
    Error::new(ExitCode::Usage, format!("cannot run `{command}`"))
}

impl Guide<'_> {
    async fn upgrade(&mut self) -> Result<ExitCode, Error> {
        let mut seen = self.look().await?;
        let from = choices::running(&seen);
        self.introduce(&seen, from.as_ref());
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
            if self.cli.arguments.to.is_some() || self.image.is_some() {
                self.use_strategy(seen.cluster());
                self.to.clone_from(&self.cli.arguments.to);
            }
            return Box::pin(self.replace_pods()).await;
        }
        self.use_strategy(seen.cluster());
        self.to = self.version(&seen).await?;
        if let Some(from) = from
            .as_ref()
            .filter(|_| self.to.is_none() && !seen.has_outdated_pods())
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
        if let Some(to) = self.to.clone().filter(|_| seen.template_image().is_some()) {
            if !values::has_target(&seen.observed, &to) {
                Box::pin(self.change_image(&to)).await?;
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

    fn introduce(&self, seen: &Seen, from: Option<&Version>) {
        let cluster = seen.cluster();
        let name = seen.session.kubernetes.server.describe(&self.cluster);
        let version = from.map_or_else(|| "an unknown version".to_owned(), ToString::to_string);
        self.user.say(&match cluster.run.known() {
            Some(Some(run)) => format!("{name} has an unfinished run to {}.", run.target.version),
            _ => format!("{name} runs {version}."),
        });
    }

    fn use_strategy(&mut self, cluster: &Cluster) {
        self.subcommand = match strategy_of(cluster) {
            FleetStrategy::BlueGreen => "upgrade bluegreen",
            FleetStrategy::Rolling => "upgrade rolling",
        };
    }

    /// Checks the cluster as it is now, and runs the upgrade, which asks for the last confirmation.
    async fn replace_pods(&mut self) -> Result<ExitCode, Error> {
        let (session, _) = Box::pin(self.check()).await?;
        self.user.unless_stopped(async { Ok(()) }).await?;
        self.user.say("");
        questions::discard_input();
        upgrade::run_on(&self.request()?, &session).await
    }

    fn answer(&mut self, flag: &str) {
        self.typed = self.typed.clone().with(flag);
    }

    /// The command that the answers so far amount to.
    fn command(&self) -> Command {
        let command = Command::baoctl(self.subcommand, &self.cluster)
            .optional("--to", self.to.as_ref())
            .optional(
                "--image",
                self.image.as_ref().filter(|_| self.subcommand != RESUME),
            );
        self.typed.carry(self.typed.keep(command))
    }

    fn request(&self) -> Result<Request, Error> {
        let (command, screen) = (self.command(), self.user.screen);
        let Parsed::Released(mut cli, mut supplement) = parsed(&command)? else {
            return Err(unexpected(&command));
        };
        cli.target.plugin.clone_from(&self.typed.plugin);
        supplement.typed.plugin.clone_from(&self.typed.plugin);
        let request = match &cli.command {
            cli::Command::Upgrade(it) => request::of_upgrade(&cli.target, screen, it),
            cli::Command::Resume(it) => request::of_resume(&cli.target, screen, it),
            _ => return Err(unexpected(&command)),
        };
        Ok(Request {
            versions: self.versions.clone(),
            typed: supplement.typed,
            ..request
        })
    }

    async fn open(&self, token: Option<GivenToken>) -> Result<RealSession, Error> {
        let session = Box::pin(upgrade::connect_with(
            &self.user.destinations,
            &self.request()?,
            token,
        ))
        .await?;
        match &session.no_trust {
            Some(error) => Err(error.repeated()),
            None => Ok(session),
        }
    }

    async fn look(&self) -> Result<Seen, Error> {
        self.user.unless_stopped(self.observe()).await
    }

    async fn observe(&self) -> Result<Seen, Error> {
        let session = self.open(Some(TokenSource::None)).await?;
        let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        Ok(Seen { session, observed })
    }

    fn print_pipeline(&self, seen: &Seen, from: Option<&Version>) {
        let is_irreversible = from
            .zip(self.to.as_ref())
            .is_some_and(|(a, b)| is_one_way(a, b));
        let command = self.command();
        let accept = Some("--accept-one-way").filter(|it| is_irreversible && !command.has_flag(it));
        let holds = seen.session.kubernetes.kube.chart_hold() != ChartHold::Unneeded;
        let pause = Command::baoctl("pause", &self.cluster).arg("--require-hold");
        let mut steps = Vec::from_iter(holds.then(|| NextStep::run("Hold the rollout", pause)));
        let description = match seen.template_image() {
            Some(_) => "Apply the values, and then run, with a limited token in BAO_TOKEN",
            None => "Run",
        };
        steps.push(NextStep::run(
            description,
            command.args(accept).arg("--yes"),
        ));
        self.user.advise("To do the same in a pipeline", &steps);
    }

    /// Revokes the token. If the upgrade has not finished, names what remains, and how to continue.
    async fn end(&mut self, ended: Result<ExitCode, Error>) -> Result<ExitCode, Error> {
        let had_token = matches!(self.token, Token::Temporary(_));
        self.revoke_token().await;
        if matches!(ended, Ok(ExitCode::Ok)) {
            return ended;
        }
        let now = tokio::time::timeout(POLL * 3, Box::pin(self.observe())).await;
        let now = now.ok().and_then(Result::ok);
        // A run or a migration that has begun prints its own state, but its commands lack the token.
        let is_recorded = now
            .as_ref()
            .is_some_and(|it| it.cluster().run != Fact::Known(None));
        let (notes, resume) = if is_recorded {
            (Vec::new(), None)
        } else {
            self.remains(now.as_ref())
        };
        if notes.is_empty() && resume.is_none() && !(is_recorded && had_token) {
            return ended;
        }
        let again = self.cli.typed.keep(Command::guided_upgrade(&self.cluster));
        let again = NextStep::run("To continue with the guide", again);
        let steps: Vec<NextStep> = notes.into_iter().chain([again]).chain(resume).collect();
        ended
            .inspect(|_| self.user.advise("Next", &steps))
            .map_err(|error| error.steps(steps))
    }

    /// What this or an earlier command has left, and the step that ends a pause. `now` is `None` if
    /// the cluster cannot be read.
    fn remains(&self, now: Option<&Seen>) -> (Vec<NextStep>, Option<NextStep>) {
        let pending = now
            .filter(|it| it.has_outdated_pods())
            .and_then(Seen::template_image);
        let is_held = now.is_some_and(|it| it.partition() == Some(ALL_PODS));
        let note = match pending {
            Some(image) if is_held => Some(format!(
                "The rollout of the new template, with {image}, stays held until you upgrade or \
                 revert your values"
            )),
            Some(image) if now.is_some_and(|it| it.partition().is_some()) => Some(format!(
                "The rollout is not held, so Kubernetes replaces the pods with {image}"
            )),
            Some(image) => Some(format!(
                "A pod that restarts gets the new template, with {image}, without checks"
            )),
            None => None,
        };
        let notes = note.into_iter().chain(
            self.risk
                .clone()
                .filter(|it| pending.is_none() || it == migration::RESTART),
        );
        let is_paused = now.map_or(self.has_paused.get(), |it| {
            let reason = it
                .cluster()
                .pause_requested
                .as_ref()
                .map(|it| it.reason.as_deref());
            reason.is_some_and(|it| it == Some(remark::GUIDE_WAITS) || self.has_paused.get())
        });
        let hold = if is_held {
            ", and its rollout held"
        } else {
            ""
        };
        // `resume` refuses to release a changed template.
        let resume = (is_paused && !(is_held && pending.is_some())).then(|| {
            NextStep::run(
                format!("The cluster stays paused{hold}. To end that without upgrading"),
                Command::baoctl(RESUME, &self.cluster),
            )
        });
        (notes.map(NextStep::note).collect(), resume)
    }
}
