//! Says what the guide has left, and how to continue or repeat it.

use super::{Guide, POLL, RESUME, Seen, choices, environment::Environment, migration};
use crate::{
    decide::facts::{
        image_version,
        versions::{is_one_way, may_be_one_way},
    },
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{missing_flag::MissingFlag, one_way_limit::OneWayLimit},
        exit_code::ExitCode,
        fact::Fact,
        kubernetes::chart_hold::{ALL_PODS, ChartHold},
        run::pause::PauseRequest,
        version::Version,
    },
    ports::within_or,
};

impl<E: Environment> Guide<'_, E> {
    pub(super) fn print_pipeline(&self, seen: &Seen<E>, from: Option<&Version>) {
        let holds = seen.session.kubernetes.kube.chart_hold() != ChartHold::Unneeded;
        let pause = Command::baoctl("pause", &self.cluster);
        let mut steps = Vec::from_iter(holds.then(|| NextStep::run("Hold the rollout", pause)));
        let description = match seen.template_image() {
            Some(_) => "Apply the values, and then run, with a limited token in BAO_TOKEN",
            None => "Run",
        };
        let command = self.pipeline_command(seen, from);
        let note = command
            .has_flag("--snapshot")
            .then(|| NextStep::note("SNAPSHOTS is a directory that outlives the runner"));
        steps.push(NextStep::run(description, command));
        steps.extend(note);
        self.user.advise("To do the same in a pipeline", &steps);
    }

    /// The command stays in the pipeline for later commits, and no key holder watches it.
    fn pipeline_command(&self, seen: &Seen<E>, from: Option<&Version>) -> Command {
        let mut flags = self.typed.clone();
        for name in ["--wait-for-unseal", "--accept-one-way", "--force"] {
            flags = flags.without(name);
        }
        if flags.has("--snapshot") {
            flags = flags.without("--snapshot").with("--snapshot SNAPSHOTS/");
        }
        if let Some((_, to)) = from
            .zip(self.to.as_ref())
            .filter(|(a, b)| is_one_way(a, b) || may_be_one_way(self.versions, a, b))
        {
            flags = flags.with(MissingFlag::AcceptOneWay(Some(OneWayLimit::of(to))));
        }
        let is_single_run = ["--restart", "--take-over", "--until-point-of-no-return"]
            .iter()
            .any(|it| flags.has(it));
        if is_single_run {
            return self.command_with(&flags).arg("--yes");
        }
        let tagged = |image| image_version::by_tag(image, &seen.observed);
        if seen.template_image().and_then(tagged).is_none() || flags.has("--set-image") {
            return self.command_with(&flags).arg("--unattended");
        }
        let flags = flags.without("--to").without("--image");
        let command = Command::baoctl("upgrade rolling", &self.cluster);
        flags.carry(flags.keep(command)).arg("--unattended")
    }

    /// Revokes the token. If the upgrade has not finished, names what remains, and how to continue.
    pub(super) async fn end(&mut self, ended: Result<ExitCode, Error>) -> Result<ExitCode, Error> {
        self.revoke_token().await;
        if matches!(ended, Ok(ExitCode::Ok)) {
            return ended;
        }
        let observe = Box::pin(async { self.observe().await.ok() });
        let now = within_or(&self.environment.clock(), POLL * 3, observe, |_| None).await;
        let code = ended.as_ref().map_or_else(Error::exit_code, |it| *it);
        let is_declined = code == ExitCode::Declined;
        // Declining is not an error.
        let ended = if is_declined { Ok(code) } else { ended };
        if is_declined {
            let version = now.as_ref().and_then(choices::running);
            let state = match version {
                _ if now
                    .as_ref()
                    .is_some_and(|it| it.cluster().run != Fact::Known(None)) =>
                {
                    "still has an unfinished run".to_owned()
                }
                Some(version) => format!("still runs {version}"),
                None => "was not upgraded".to_owned(),
            };
            self.user
                .begin(&format!("You declined, so {} {state}.", self.cluster));
        }
        // A run or a migration that has begun prints its own state, but its commands need a token.
        let is_recorded = now
            .as_ref()
            .is_some_and(|it| it.cluster().run != Fact::Known(None));
        let (notes, resume) = if is_recorded {
            (Vec::new(), None)
        } else {
            self.remains(now.as_ref())
        };
        if notes.is_empty() && resume.is_none() && !(is_declined || is_recorded) {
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
    fn remains(&self, now: Option<&Seen<E>>) -> (Vec<NextStep>, Option<NextStep>) {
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
            reason.is_some_and(|it| it == Some(PauseRequest::GUIDE_WAITS) || self.has_paused.get())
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
