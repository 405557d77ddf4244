//! Adds the user's flags to the commands that baoctl suggests. Pasted without them, a command could
//! reach another cluster or run as another user.

use std::path::Path;

use crate::{
    cli::{target::TargetArgs, typed::Typed},
    commands::connect::session::Session,
    decide::facts::unseal,
    event::{Event, EventKind},
    k8s::OperatorAccount,
    model::{
        advice::{
            command::Command,
            next_step::{self, NextStep},
        },
        assessment::Assessment,
        check::finding::Finding,
        platform::Platform,
        run::{blocker::Blocker, halt::Halt},
        server::pod_client::PodClients,
    },
    ui::document::{Document, ErrorBody},
};

/// Completes suggested commands.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Suggestions {
    pub(crate) typed: Typed,
    /// What the user's command does, once that is known. A suggested command that begins with these
    /// words repeats it, and so gets all of its flags.
    pub(crate) own: Option<Command>,
    /// The operator's user name, if baoctl impersonates it. Suggested kubectl writes must
    /// impersonate it too, or the operator's admission policy denies them.
    operator: Option<String>,
    /// The namespace of the run's cluster.
    namespace: Option<String>,
    /// What manages the cluster, once that is known.
    platform: Option<Platform>,
    clients: PodClients,
}

impl Suggestions {
    pub(crate) fn of(typed: &Typed) -> Self {
        Self {
            typed: typed.clone(),
            ..Self::default()
        }
    }

    /// For a command whose suggestions need only the connection to Kubernetes.
    pub(crate) fn of_target(target: &TargetArgs) -> Self {
        Self::of(&Typed::of_target(target))
    }

    /// Records the cluster's namespace, and the operator's ServiceAccount if baoctl impersonates
    /// it.
    pub(crate) fn running(mut self, namespace: &str, account: Option<&OperatorAccount>) -> Self {
        self.namespace = Some(namespace.to_owned());
        self.operator = account.map(OperatorAccount::user);
        self
    }

    /// Records whether the operator or the Helm chart manages the cluster.
    pub(crate) const fn on(mut self, platform: Platform) -> Self {
        self.platform = Some(platform);
        self
    }

    /// Like `on`, and also uses what the session learns about the servers' listeners.
    pub(crate) fn within<T, C>(mut self, session: &Session<T, C>) -> Self {
        self.clients = session.clients.clone();
        self.on(session.cluster.platform())
    }

    /// Adds the user's flags to a suggested command.
    pub(crate) fn command(&self, command: Command) -> Command {
        if let Some((outer, inner)) = command.split_loop() {
            return outer.wrapping(self.command(inner));
        }
        match command.program.as_str() {
            Command::BAOCTL => self.for_baoctl(command),
            Command::KUBECTL => self.for_kubectl(self.clients.complete(command)),
            Command::HELM => {
                let earlier = command.clone();
                let flags = self.typed.connection().filter(|it| !earlier.has_flag(it.1));
                flags.fold(command, |command, (_, name, value)| {
                    command.flag(name, value)
                })
            }
            _ => command,
        }
    }

    fn for_baoctl(&self, mut command: Command) -> Command {
        if (self.own.iter()).any(|own| command.args.starts_with(&own.args)) {
            command = self.typed.keep(command);
        }
        // The path comes from the record of a run, which may have started in a pod.
        let mut from_flag = command.args.iter_mut().skip_while(|it| *it != "--snapshot");
        if let Some(path) = from_flag.nth(1)
            && !self.typed.has("--snapshot")
            && is_on_another_machine(Path::new(path))
        {
            "./".clone_into(path);
        }
        let command = self.typed.carry(command);
        #[cfg(test)]
        crate::cli::typed::tests::assert_parses(&command);
        match &self.typed.plugin {
            Some(plugin) => Command::new(Command::KUBECTL, "")
                .args(plugin.split(' ').skip(1))
                .args(command.args),
            None => command,
        }
    }

    fn for_kubectl(&self, mut command: Command) -> Command {
        let operator = if command.writes_managed_object() {
            self.operator.as_ref()
        } else {
            None
        };
        // The bare name is ambiguous if the API server serves both of the operator's API groups.
        if let Some(Platform::Operator(profile)) = self.platform
            && let Some(kind) = command.args.iter_mut().find(|it| *it == "openbaocluster")
        {
            *kind = profile.group.resource();
        }
        // kubectl can impersonate only one user, so the operator replaces the user's `--as` flags.
        let is_other_user = operator.is_some() || command.has_flag("--as");
        let connection = self
            .typed
            .connection()
            .map(|(name, _, value)| (name, value));
        let flags: Vec<(&str, &str)> = connection
            .filter(|(name, _)| !(is_other_user && name.starts_with("--as")))
            .chain(operator.map(|it| ("--as", it.as_str())))
            .filter(|(name, _)| !command.has_flag(name))
            .collect();
        let rest = command
            .args
            .split_off(command.after_namespace().unwrap_or(0));
        let append = |command: Command, (name, value)| command.flag(name, value);
        flags.into_iter().fold(command, append).args(rest)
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
                status.assessment = status.assessment.take().map(|it| self.assessment(it));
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
        if let Some(result) = &mut assessment.last_result {
            result.next_steps = self.steps(&result.next_steps);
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
            kind: step.kind,
        };
        steps.iter().map(step).collect()
    }
}

fn is_on_another_machine(file: &Path) -> bool {
    file.is_absolute() && file.parent().is_some_and(|it| !it.exists())
}

#[cfg(test)]
mod tests;
