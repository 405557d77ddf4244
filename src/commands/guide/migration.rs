//! Moves a standalone server to Raft before its upgrade.

use std::path::Path;

use super::{Guide, RealSession, Seen, parsed, unexpected};
use crate::{
    cli::{Parsed, recovery::Task},
    commands::{
        repair::{self, Finished, Input},
        storage_values,
    },
    decide::facts::storage_advice::Release,
    error::Error,
    model::{command::Command, exit_code::ExitCode, repair::Goal, store::Store},
    ports::repair::RepairKube as _,
    ui::questions,
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// Checks everything but the storage stanza, which the user has yet to change.
    Preview,
    Real,
}

impl Seen {
    pub(super) async fn has_unfinished_migration(&self) -> bool {
        let recorded = self.session.kubernetes.kube.recorded().await;
        let repair = recorded.ok().and_then(|it| it.repair);
        repair.is_some_and(|it| it.goal == Goal::Migrate)
    }
}

impl Guide<'_> {
    pub(super) async fn migrate(&mut self, storage: &str) -> Result<ExitCode, Error> {
        let consequence = format!(
            "baoctl upgrades only Raft, so it must first copy the {storage} storage, and the \
             server is down until it is unsealed again."
        );
        self.user.require(&consequence, "Migrate to Raft?").await?;
        let session = self.log_in().await?;
        let busy = self.user.busy("checking the data");
        let preview = self.run_migration(&session, Mode::Preview).await?;
        drop(busy);
        let Some(store) = preview.destination() else {
            return preview.present();
        };
        let mut seen = self.look().await?;
        let has_store = async |seen: &Seen| {
            let configured = seen.server().await.and_then(|it| Store::of(&it.next));
            (configured.as_ref() == Some(&store))
                .then_some(())
                .ok_or(None)
        };
        self.risk = Some(
            "Once your values have Raft storage, a server that restarts before the migration is \
             empty. Do not initialize it, and migrate soon"
                .to_owned(),
        );
        if has_store(&seen).await.is_err() {
            self.hold(&seen).await?;
            let file = self.write_configuration(&seen, &store).await?;
            let action = format!(
                "The new file {file} has your present configuration with Raft storage. Copy its \
                 server.standalone.config, or only replace the storage stanza"
            );
            self.request_values(&seen, &action, &[store.stanza()]).await;
            self.wait(&mut seen, has_store).await?;
        }
        self.finish_migration().await
    }

    /// The configuration can contain credentials, so it is not printed.
    async fn write_configuration(&self, seen: &Seen, store: &Store) -> Result<String, Error> {
        let (kubernetes, cluster) = (&seen.session.kubernetes, seen.cluster());
        let server = seen.server().await;
        let server = server.as_ref().ok_or_else(|| {
            Error::new(
                ExitCode::Unreachable,
                "cannot read the server's configuration",
            )
        })?;
        let file = Release { cluster, server }.values_file(store);
        storage_values::save(kubernetes, cluster, store, Path::new(&file)).await?;
        Ok(file)
    }

    /// Runs or continues the migration, which needs no token.
    pub(super) async fn finish_migration(&mut self) -> Result<ExitCode, Error> {
        let session = self.open_with_token().await?;
        self.user.say("");
        questions::discard_input();
        let mut finished = self.run_migration(&session, Mode::Real).await?;
        if finished.is_success() {
            self.risk = None;
            finished.keep_only_the_last_step();
        }
        finished.present()
    }

    async fn run_migration(&self, session: &RealSession, mode: Mode) -> Result<Finished, Error> {
        let command = self.typed.carry(Command::baoctl("migrate", &self.cluster));
        let command = command.args(self.typed.has("--no-trial").then_some("--no-trial"));
        let Parsed::Recovery(mut cli) = parsed(&command)? else {
            return Err(unexpected(&command));
        };
        cli.typed.plugin.clone_from(&self.typed.plugin);
        let Task::Repair {
            requested,
            mut options,
            arguments,
            ..
        } = cli.command.task()
        else {
            return Err(unexpected(&command));
        };
        let mut arguments = arguments.clone();
        arguments.dry_run = mode == Mode::Preview;
        options.previews_values = mode == Mode::Preview;
        let input = Input::open(&cli, requested, options, &arguments)?;
        let listen = || Ok(self.user.stop.clone());
        Box::pin(repair::perform(input, session, self.user.screen, &listen)).await
    }
}
