//! Moves a standalone server to Raft before its upgrade.

use super::{
    Guide, Seen,
    environment::{Environment, SessionOf},
    parse_arguments, report_unexpected,
    values::APPLIED,
};
use crate::{
    cli::{self, recovery::Task},
    commands::{
        files,
        repair::{Finished, Input},
        status, storage_values,
    },
    decide::{
        facts::{
            leadership,
            storage_advice::{self, Release},
        },
        repair::gets_template,
    },
    error::Error,
    model::{
        advice::command::Command,
        config::store::{Store, StoreKind},
        exit_code::ExitCode,
        kubernetes::chart_hold::switch_to_on_delete,
        repair::Goal,
    },
    ports::repair::RepairKube as _,
};

pub(super) const RESTART: &str = "Once your values have Raft storage, a server that restarts \
                                  before the migration is empty or does not start. Do not \
                                  initialize it";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// Checks everything but the storage stanza, which the user has yet to change.
    Preview,
    Real,
}

impl<E: Environment> Seen<E> {
    /// Whether `status` would suggest a migration. It also does if the server has restarted on other storage.
    pub(super) async fn needs_migration(&self) -> bool {
        let Some(migrate) = storage_advice::migrate(&self.observed) else {
            return false;
        };
        let report = Box::pin(status::observe(&self.session, None)).await;
        let problems = report
            .assessment
            .problems
            .iter()
            .flat_map(|it| &it.next_steps);
        let mut steps = problems.chain(&report.status.next_steps);
        steps.any(|it| {
            it.command
                .as_ref()
                .is_some_and(|it| it.args.starts_with(&migrate.args))
        })
    }

    pub(super) async fn has_unfinished_migration(&self) -> bool {
        let recorded = self.session.kubernetes.kube.recorded().await;
        let repair = recorded.ok().and_then(|it| it.repair);
        repair.is_some_and(|it| it.goal == Goal::Migrate)
    }
}

impl<E: Environment> Guide<'_, E> {
    pub(super) async fn migrate(&mut self, seen: &Seen<E>) -> Result<ExitCode, Error> {
        let consequence = "baoctl upgrades only Raft storage, so it must first copy the data, and \
                           the server is down until it is unsealed again.";
        self.user.require(consequence, "Migrate to Raft?").await?;
        // A server that has lost sight of its data accepts no token, and must get that data back first.
        let session = if leadership::leader(&seen.observed).is_ok() {
            Box::pin(self.check_target()).await?
        } else {
            self.open_with_token().await?
        };
        Box::pin(self.move_data(&session)).await
    }

    pub(super) async fn move_data(&mut self, session: &SessionOf<E>) -> Result<ExitCode, Error> {
        let busy = self.user.busy("checking the data");
        let preview = self.run_migration(session, Mode::Preview).await?;
        drop(busy);
        let Some(store) = preview.destination() else {
            return preview.present();
        };
        let mut seen = self.look().await?;
        let configured =
            async |seen: &Seen<E>| seen.server().await.and_then(|it| Store::of(&it.next));
        let before = configured(&seen).await;
        // The migration checks any other directory, and explains why it cannot use it.
        let has_store = async |seen: &Seen<E>| {
            let now = configured(seen)
                .await
                .filter(|it| it.kind == StoreKind::Raft);
            let is_applied = now.is_some_and(|it| it == store || Some(it) != before);
            is_applied.then_some(()).ok_or(None)
        };
        self.risk = Some(RESTART.to_owned());
        if has_store(&seen).await.is_err() {
            self.hold(&seen).await?;
            seen = self.look().await?;
            let file = self.write_configuration(&seen, &store).await?;
            let action = format!(
                "The new file {file} has your present configuration with Raft storage. Copy its \
                 settings, which include this stanza,"
            );
            self.user.begin(&format!("{RESTART}."));
            let chart = seen.session.kubernetes.kube.installed_chart().await;
            self.request_values(&seen, chart.as_ref(), &action, &store.stanza())
                .await;
            self.wait(&mut seen, APPLIED, "the storage stanza", has_store)
                .await?;
        }
        self.release_template().await?;
        self.finish_migration().await
    }

    /// With `configAnnotation`, the new values also change the template, which a hold withholds.
    async fn release_template(&self) -> Result<(), Error> {
        let is_withheld = |seen: &Seen<E>| {
            let set = seen.observed.voters.known();
            set.is_none_or(|it| {
                !it.is_observed() || it.pod_names().any(|pod| gets_template(&pod, it).is_err())
            })
        };
        let mut seen = self.look().await?;
        if seen.partition().is_some() && is_withheld(&seen) {
            let step = switch_to_on_delete(&self.cluster);
            self.user
                .advise("The hold keeps the server on its old template", &[step]);
            let is_released = async |seen: &Seen<E>| (!is_withheld(seen)).then_some(()).ok_or(None);
            self.wait(
                &mut seen,
                "the server can get the new template",
                "the update strategy",
                is_released,
            )
            .await?;
        }
        Ok(())
    }

    /// The configuration can contain credentials, so it is not printed.
    async fn write_configuration(&self, seen: &Seen<E>, store: &Store) -> Result<String, Error> {
        let kubernetes = &seen.session.kubernetes;
        let cluster = seen.cluster();
        let server = seen.server().await;
        let server = server.as_ref().ok_or_else(|| {
            Error::new(
                ExitCode::Unreachable,
                "cannot read the server's configuration",
            )
        })?;
        let file = Release { cluster, server }.values_file(store);
        let file = files::private(&self.cluster, &file).ok_or_else(|| {
            Error::new(
                ExitCode::Usage,
                "there is no private directory for the configuration",
            )
            .hint("Set XDG_STATE_HOME, or leave the chart and its Git work tree")
        })?;
        storage_values::save(kubernetes, cluster, store, &file).await?;
        Ok(file.display().to_string())
    }

    /// Runs or continues the migration, which needs no token.
    pub(super) async fn finish_migration(&mut self) -> Result<ExitCode, Error> {
        let session = self.open_with_token().await?;
        self.user.say("");
        let mut finished = self.run_migration(&session, Mode::Real).await?;
        if finished.is_success() {
            self.risk = None;
            finished.keep_only_the_last_step();
        }
        finished.present()
    }

    async fn run_migration(&self, session: &SessionOf<E>, mode: Mode) -> Result<Finished, Error> {
        let command = self.typed.carry(Command::baoctl("migrate", &self.cluster));
        let command = command.args(self.typed.has("--no-trial").then_some("--no-trial"));
        let mut cli = parse_arguments(&command)?;
        cli.typed.plugin.clone_from(&self.typed.plugin);
        let cli::Command::Recovery(migrate) = &cli.command else {
            return Err(report_unexpected(&command));
        };
        let Task::Repair {
            requested,
            mut options,
            arguments,
            ..
        } = migrate.task()
        else {
            return Err(report_unexpected(&command));
        };
        let mut arguments = arguments.clone();
        arguments.dry_run = mode == Mode::Preview;
        options.previews_values = mode == Mode::Preview;
        let input = Input::open(&cli, requested, options, &arguments)?;
        self.environment.migrate(&self.user, input, session).await
    }
}
