//! Recovers the flags from parsed values, for fleets, which have no command line.
//! A test compares the result with that of parsing each flag.

use std::{fmt::Display, path::PathBuf, time::Duration};

use clap::{ValueEnum, builder::PossibleValue};

use super::Typed;
use crate::{
    cli::{
        access::{AccessArgs, MOUNT},
        change::{ChangeArgs, LockArgs, OperatorAccount},
        kind::KindArg,
        target::TargetArgs,
    },
    model::{check::waiver::Waiver, rights::login::AUDIENCE},
};

impl Typed {
    pub(crate) fn of_target(target: &TargetArgs) -> Self {
        let typed = Self {
            plugin: target.plugin.clone(),
            ..Self::default()
        };
        let typed = typed
            .file("--kubeconfig", target.kubeconfig.as_ref())
            .value("--context", target.context.as_ref())
            .value("--as", target.as_user.as_ref());
        // baoctl looks for an OpenBaoCluster first, so only the other kind needs the flag.
        let kind = target.kind.filter(|it| *it == KindArg::StatefulSet);
        (target.as_group.iter())
            .fold(typed, |typed, it| typed.value("--as-group", Some(it)))
            .choice("--kind", kind)
            .value("--api-group", target.api_group)
    }

    pub(crate) fn of_change(subcommand: &str, target: &TargetArgs, change: &ChangeArgs) -> Self {
        let ChangeArgs { run, reports, .. } = change;
        let typed = Self::of_target(target)
            .named(subcommand)
            .duration("--request-timeout", Some(target.request_timeout))
            .lock(&change.lock)
            .access(&change.access)
            .unless_default("--step-down-via", run.step_down_via)
            .duration("--step-down-timeout", Some(run.step_down_timeout))
            .duration("--start-timeout", Some(run.start_timeout))
            .duration("--timeout", run.timeout)
            .switch("--end-pause", run.end_pause)
            .file("--snapshot", run.snapshot.as_ref())
            .switch("--force", run.force)
            .switch("--verify", change.verify.verify.is_some())
            .switch("--no-verify", change.verify.no_verify)
            .duration("--verify-timeout", Some(change.verify.verify_timeout))
            .switch("--trial", change.trial.is_forced)
            .switch("--no-trial", change.trial.is_waived)
            .value("--accept-one-way", change.waivers.one_way_limit())
            .file("--version-data", change.version_data.file.as_ref())
            .file("--junit", reports.junit.as_ref())
            .file("--summary", reports.summary.as_ref())
            .file("--record", reports.record.as_ref());
        let waivers = change.waivers.waivers().into_iter();
        waivers.fold(typed, |typed, waiver| match waiver {
            Waiver::IgnoreCheck(id) => typed.value("--ignore-check", Some(id)),
            named => typed.switch(&named.to_string(), true),
        })
    }

    fn lock(self, lock: &LockArgs) -> Self {
        match &lock.as_operator {
            Some(OperatorAccount::Find) => self.switch("--as-operator", true),
            Some(OperatorAccount::Named { namespace, name }) => {
                self.value("--as-operator", Some(format!("{namespace}/{name}")))
            }
            None => self.switch("--maintenance-override", lock.maintenance_override),
        }
    }

    fn access(self, access: &AccessArgs) -> Self {
        let has_mount = access.given.auth_mount || access.auth_mount != MOUNT;
        let has_audience = access.given.jwt_audience || access.jwt_audience != AUDIENCE;
        self.file("--token-file", access.token_file.as_ref())
            .value("--auth-mount", has_mount.then_some(&access.auth_mount))
            .value(
                "--jwt-audience",
                has_audience.then_some(&access.jwt_audience),
            )
            .value("--auth-role", access.auth_role.as_ref())
            .value("--service-account", access.service_account.as_ref())
            .file("--jwt-file", access.jwt_file.as_ref())
            .file("--ca-cert", access.ca_cert.as_ref())
            .value("--tls-server-name", access.tls_server_name.as_ref())
            .file("--client-cert", access.client_cert.as_ref())
            .file("--client-key", access.client_key.as_ref())
            .unless_default("--connect", access.connect)
            .switch("--allow-plain-http", access.allow_plain_http)
    }

    fn named(mut self, subcommand: &str) -> Self {
        self.subcommand = subcommand.split(' ').map(str::to_owned).collect();
        self
    }

    fn switch(mut self, name: &str, is_set: bool) -> Self {
        if is_set {
            self.push(name, None);
        }
        self
    }

    fn value(mut self, name: &str, value: Option<impl Display>) -> Self {
        if let Some(value) = value {
            self.push(name, Some(value.to_string()));
        }
        self
    }

    fn file(self, name: &str, file: Option<&PathBuf>) -> Self {
        self.value(name, file.map(|it| it.display()))
    }

    fn choice(self, name: &str, choice: Option<impl ValueEnum>) -> Self {
        let choice = choice.and_then(|it| it.to_possible_value());
        self.value(name, choice.as_ref().map(PossibleValue::get_name))
    }

    fn unless_default<T: ValueEnum + Default + PartialEq>(self, name: &str, choice: T) -> Self {
        self.choice(name, Some(choice).filter(|it| *it != T::default()))
    }

    /// Adds a duration that differs from the flag's default.
    fn duration(self, name: &str, duration: Option<Duration>) -> Self {
        let default = super::argument(super::definition(&self.subcommand), name)
            .and_then(|it| it.get_default_values().first()?.to_str())
            .and_then(|it| crate::cli::duration::parse(it).ok());
        let duration = duration.filter(|it| Some(*it) != default);
        self.value(
            name,
            duration.map(|it| format!("{}s", it.as_secs_f64().ceil())),
        )
    }
}
