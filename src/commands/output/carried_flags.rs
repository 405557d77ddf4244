//! Adds the user's flags to the commands that baoctl suggests. Pasted without them, a command could
//! reach another cluster or run as another user.

use std::{fmt::Display, path::Path, time::Duration};

use crate::{
    cli::{
        self, Cli,
        access::AccessArgs,
        change::{ChangeArgs, LockArgs, OperatorAccount, StepDownArg},
        kind::KindArg,
        target::TargetArgs,
        verify,
    },
    decide::facts::{
        limits::{START_TIMEOUT, STEP_DOWN_TIMEOUT},
        unseal,
    },
    event::{Event, EventKind},
    k8s::OperatorAccount as OperatorUser,
    model::{
        assessment::Assessment,
        blocker::Blocker,
        command::Command,
        finding::Finding,
        halt::Halt,
        next_step::{self, NextStep},
        platform::Platform,
    },
    ui::document::{Document, ErrorBody},
};

/// Subcommands that take `--as-operator` and `--maintenance-override`.
const LOCKED: [&str; 5] = ["upgrade", "resume", "preflight", "repair", "restore"];

/// Subcommands that run an upgrade.
const RUNS: [&str; 2] = ["upgrade", "resume"];

/// Subcommands that connect to OpenBao.
const ASKS_SERVERS: [&str; 9] = [
    "migrate",
    "upgrade",
    "resume",
    "preflight",
    "status",
    "support-bundle",
    "snapshot",
    "repair",
    "restore",
];

/// Subcommands that take `--version-data`.
const READS_VERSION_DATA: [&str; 4] = ["upgrade", "resume", "preflight", "status"];

/// One flag, with its value if it has one.
pub(crate) type Flag = Vec<String>;

/// The flags that the user gave.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CarriedFlags {
    /// The flags that select the Kubernetes cluster and user. kubectl accepts these too.
    target: Vec<Flag>,
    /// `--kind` and `--api-group`.
    kind: Vec<Flag>,
    /// `--as-operator` or `--maintenance-override`, which let writes pass the operator's admission
    /// policy.
    lock: Vec<Flag>,
    /// The flags for connecting and logging in to OpenBao.
    access: Vec<Flag>,
    /// Timeouts and the step-down method of a run.
    run: Vec<Flag>,
    /// The `--version-data` flag, if it was given.
    version_data: Vec<Flag>,
    /// The operator's user name, if baoctl impersonates it. Suggested kubectl writes must
    /// impersonate it too, or the operator's admission policy denies them.
    operator: Option<String>,
    /// The namespace of the run's cluster.
    namespace: Option<String>,
    /// What manages the cluster, once that is known.
    platform: Option<Platform>,
    /// The kubectl command that invoked baoctl, if baoctl runs as a kubectl plugin. Suggested
    /// commands start with this command instead of `baoctl`.
    plugin: Option<String>,
}

/// A flag with a value.
pub(crate) fn flag(name: &str, value: impl Display) -> Flag {
    vec![name.to_owned(), format!("{value}")]
}

impl CarriedFlags {
    /// Collects the flags of a parsed command line.
    pub(crate) fn typed(cli: &Cli) -> Self {
        let target = &cli.target;
        match &cli.command {
            cli::Command::Preflight(typed) => {
                Self::of(target, Some(&typed.lock), Some(&typed.access))
            }
            cli::Command::Status(typed) => Self::of(target, None, Some(&typed.access)),
            cli::Command::Upgrade(typed) => Self::of_change(target, typed.change()),
            cli::Command::Resume(typed) => Self::of_change(target, &typed.change),
            _ => Self::of(target, None, None),
        }
    }

    /// Collects the flags of a command that changes a cluster.
    pub(crate) fn of_change(target: &TargetArgs, change: &ChangeArgs) -> Self {
        let timeout = |name: &str, given: Duration, default: Duration| {
            (given != default).then(|| flag(name, format!("{}s", given.as_secs_f64().ceil())))
        };
        let run = &change.run;
        let flags = [
            (run.step_down_via == StepDownArg::Job).then(|| flag("--step-down-via", "job")),
            timeout(
                "--step-down-timeout",
                run.step_down_timeout,
                STEP_DOWN_TIMEOUT,
            ),
            timeout(
                "--verify-timeout",
                change.supplement.verify.verify_timeout,
                verify::DEFAULT_TIMEOUT,
            ),
            timeout("--start-timeout", run.start_timeout, START_TIMEOUT),
        ];
        Self {
            run: flags.into_iter().flatten().collect(),
            ..Self::of(target, Some(&change.lock), Some(&change.access))
        }
        .with_version_data(change.supplement.version_data.file.as_deref())
    }

    pub(crate) fn without_token(mut self) -> Self {
        self.access.retain(|flag| flag[0] != "--token-file");
        self
    }

    /// Adds `--version-data`, if a file was given.
    pub(crate) fn with_version_data(mut self, file: Option<&Path>) -> Self {
        self.version_data = Vec::from_iter(file.map(|it| flag("--version-data", it.display())));
        self
    }

    /// Collects the flags from these argument groups.
    pub(crate) fn of(
        target: &TargetArgs,
        lock: Option<&LockArgs>,
        access: Option<&AccessArgs>,
    ) -> Self {
        let kubeconfig = target.kubeconfig.iter();
        let flags = (kubeconfig.map(|file| flag("--kubeconfig", file.display())))
            .chain(target.context.iter().map(|it| flag("--context", it)))
            .chain(target.as_user.iter().map(|it| flag("--as", it)))
            .chain(target.as_group.iter().map(|it| flag("--as-group", it)));
        let lock = lock.and_then(|lock| match &lock.as_operator {
            Some(OperatorAccount::Find) => Some("--as-operator".to_owned()),
            Some(OperatorAccount::Named { namespace, name }) => {
                Some(format!("--as-operator={namespace}/{name}"))
            }
            None => lock
                .maintenance_override
                .then(|| "--maintenance-override".to_owned()),
        });
        // `--kind openbaocluster` is not needed, because baoctl looks for that kind first.
        let kind =
            (target.kind == Some(KindArg::StatefulSet)).then(|| flag("--kind", "statefulset"));
        Self {
            target: flags.collect(),
            kind: kind
                .into_iter()
                .chain(target.api_group.map(|it| flag("--api-group", it)))
                .collect(),
            lock: lock.into_iter().map(|flag| vec![flag]).collect(),
            access: access.map(AccessArgs::flags).unwrap_or_default(),
            plugin: target.plugin.clone(),
            ..Self::default()
        }
    }

    /// Records the cluster's namespace, and the operator's ServiceAccount if baoctl impersonates
    /// it.
    pub(crate) fn running(mut self, namespace: &str, account: Option<&OperatorUser>) -> Self {
        self.namespace = Some(namespace.to_owned());
        self.operator = account.map(OperatorUser::user);
        self
    }

    /// Records whether the operator or the Helm chart manages the cluster.
    pub(crate) const fn on(mut self, platform: Platform) -> Self {
        self.platform = Some(platform);
        self
    }

    /// Adds the user's flags to a suggested command. Only the flags that its program and subcommand
    /// accept are added.
    pub(crate) fn command(&self, mut command: Command) -> Command {
        if let Some((outer, inner)) = command.split_loop() {
            return outer.wrapping(self.command(inner));
        }
        // Add the API group to `openbaocluster`. The bare name is ambiguous if the API server
        // serves both of the operator's API groups.
        if let (Command::KUBECTL, Some(Platform::Operator(profile))) =
            (command.program.as_str(), self.platform)
            && let Some(kind) = command.args.iter_mut().find(|it| *it == "openbaocluster")
        {
            *kind = profile.group.resource();
        }
        let args = &command.args;
        let after_namespace = command.after_namespace();
        let (at, mut flags) = match command.program.as_str() {
            Command::KUBECTL => {
                let at = after_namespace.unwrap_or(0);
                (
                    at,
                    self.for_kubectl(after_namespace.and_then(|at| args.get(at))),
                )
            }
            Command::BAOCTL => (
                after_namespace.unwrap_or(args.len()),
                self.for_baoctl(args.first()),
            ),
            Command::HELM => (args.len(), self.for_helm()),
            _ => return command,
        };
        // Skip any flag that the suggested command already sets.
        flags.retain(|flag| !command.has_flag(&flag[0]));
        let rest = command.args.split_off(at);
        let append = |command: Command, flag: &Flag| match &flag[..] {
            [name, value] => command.flag(name, value),
            words => command.args(words),
        };
        let command = flags.iter().fold(command, append).args(rest);
        #[cfg(test)]
        tests::assert_parses(&command);
        match self
            .plugin
            .as_deref()
            .filter(|_| command.program == Command::BAOCTL)
        {
            Some(plugin) => Command::new(Command::KUBECTL, "")
                .args(plugin.split(' ').skip(1))
                .args(command.args),
            None => command,
        }
    }

    fn for_kubectl(&self, verb: Option<&String>) -> Vec<Flag> {
        let is_write = verb.is_some_and(|verb| ["delete", "patch"].contains(&verb.as_str()));
        let Some(operator) = self.operator.as_ref().filter(|_| is_write) else {
            return self.target.clone();
        };
        // kubectl can impersonate only one user, so replace the user's `--as` and `--as-group` with
        // the operator.
        let target = self
            .target
            .iter()
            .filter(|flag| !flag[0].starts_with("--as"));
        target.cloned().chain([flag("--as", operator)]).collect()
    }

    fn for_helm(&self) -> Vec<Flag> {
        let renamed = |it: &Flag| match it[0].as_str() {
            "--context" => flag("--kube-context", &it[1]),
            "--as" => flag("--kube-as-user", &it[1]),
            "--as-group" => flag("--kube-as-group", &it[1]),
            _ => it.clone(),
        };
        self.target.iter().map(renamed).collect()
    }

    fn for_baoctl(&self, subcommand: Option<&String>) -> Vec<Flag> {
        let is_in = |list: &[&str]| subcommand.is_some_and(|it| list.contains(&it.as_str()));
        let groups = [
            (true, &self.target),
            (true, &self.kind),
            (is_in(&LOCKED), &self.lock),
            (is_in(&ASKS_SERVERS), &self.access),
            (is_in(&RUNS), &self.run),
            (is_in(&READS_VERSION_DATA), &self.version_data),
        ];
        let taken = groups.into_iter().filter(|(is_taken, _)| *is_taken);
        taken.flat_map(|(_, flags)| flags.clone()).collect()
    }

    /// Adds the flags to the commands in an event.
    pub(crate) fn event(&self, mut event: Event) -> Event {
        match &mut event.event {
            EventKind::PreflightDone { findings } => self.findings(findings),
            EventKind::Halted { halt, .. } => self.halt(halt),
            EventKind::Waiting { blockers }
            | EventKind::WaitGoesOn { blockers, .. }
            | EventKind::Heartbeat { blockers, .. }
            | EventKind::Stopping { blockers, .. } => self.blockers(blockers),
            _ => {}
        }
        event
    }

    /// Adds the flags to the commands in a document.
    pub(crate) fn document(&self, mut document: Document) -> Document {
        if let Some(platform) = self.platform {
            document.set_resource(platform.resource());
        }
        match &mut document {
            Document::PreflightReport(report) => {
                self.findings(&mut report.findings);
                self.error(report.error.as_mut());
            }
            Document::UpgradePlan(plan) => {
                self.findings(&mut plan.findings);
                plan.advise(self.steps(&plan.next_steps));
                self.error(plan.error.as_mut());
            }
            Document::UpgradeStatus(status) => {
                status.advise(self.steps(&status.next_steps));
                self.error(status.error.as_mut());
            }
            Document::UpgradeResult(result) => {
                self.findings(&mut result.findings);
                result.advise(self.steps(&result.next_steps));
                if let Some(halt) = &mut result.halt {
                    self.halt(halt);
                }
                self.error(result.error.as_mut());
            }
            _ => {} // Tables and lists have no commands to paste.
        }
        document
    }

    /// Adds the flags to the commands in an assessment.
    pub(crate) fn assessment(&self, mut assessment: Assessment) -> Assessment {
        for problem in &mut assessment.problems {
            problem.next_steps = self.steps(&problem.next_steps);
        }
        assessment
    }

    /// Adds the flags to the commands in an error.
    pub(crate) fn error(&self, error: Option<&mut ErrorBody>) {
        if let Some(error) = error {
            error.next_steps = self.steps(&error.next_steps);
            error.hint = next_step::paragraph(&error.next_steps);
        }
    }

    fn findings(&self, findings: &mut [Finding]) {
        for finding in findings {
            finding.next_steps = self.steps(&finding.next_steps);
            finding.remedy = next_step::paragraph(&finding.next_steps);
        }
    }

    fn halt(&self, halt: &mut Halt) {
        let steps = std::mem::take(&mut halt.next_steps);
        halt.advise(self.steps(&steps));
    }

    /// Adds the flags to unseal commands. Without the flags, a command could reach a pod of another
    /// cluster, and the user would expose an unseal key to that pod.
    fn blockers(&self, blockers: &mut [Blocker]) {
        for blocker in blockers {
            if let (
                Blocker::NodeSealed {
                    pod,
                    unseal: Some(line),
                    ..
                },
                Some(namespace),
            ) = (blocker, &self.namespace)
            {
                *line = self
                    .command(unseal::command(pod, Some(namespace)))
                    .to_string();
            }
        }
    }

    /// Adds the flags to the commands in these steps.
    pub(crate) fn steps(&self, steps: &[NextStep]) -> Vec<NextStep> {
        let step = |step: &NextStep| NextStep {
            description: step.description.clone(),
            command: step.command.clone().map(|command| self.command(command)),
        };
        steps.iter().map(step).collect()
    }
}

#[cfg(test)]
mod tests;
