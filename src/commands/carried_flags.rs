//! The flags that say which Kubernetes cluster, and as whom: every command that is
//! printed carries them. Pasted without, it would go to another one.

use std::path::Path;

use crate::{
    cli::{
        Cli, Command,
        access::AccessArgs,
        change::{ChangeArgs, LockArgs, OperatorAccount, StepDownArg},
        kind::KindArg,
        program,
        target::TargetArgs,
        verify,
    },
    decide::limits::{START_TIMEOUT, STEP_DOWN_TIMEOUT},
    event::{Event, EventKind},
    k8s::OperatorAccount as OperatorUser,
    model::{blocker::Blocker, finding::Finding, halt::Halt, shell::quoted},
    ui::document::{Document, ErrorBody},
};

use super::access_flags::of_access;

/// Commands of baoctl that take the flags of locked writes.
const LOCKED: [&str; 3] = ["upgrade", "resume", "preflight"];

/// Commands of baoctl that carry an upgrade out.
const RUNS: [&str; 2] = ["upgrade", "resume"];

/// Some of the commands that are printed say another one.
const START_TIMEOUT_FLAG: &str = "--start-timeout";

/// Commands of baoctl that talk to OpenBao.
const ASKS_NODES: [&str; 4] = ["upgrade", "resume", "preflight", "status"];

/// What was typed of them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct CarriedFlags {
    /// Which cluster, and as whom: kubectl's as well.
    target: String,
    /// What goes by the cluster's name: baoctl's alone.
    kind: String,
    /// With whose rights locked writes are sent.
    lock: String,
    /// The operator's account, where the lock leaves `kubectl` no other way to write.
    operator: String,
    /// How OpenBao is reached.
    access: String,
    /// How leaders are stepped down.
    step_down: String,
    /// How long a step-down may hang.
    step_down_timeout: String,
    /// How long a new pod may take.
    start_timeout: String,
    /// How long the `--verify` command may take.
    verify_timeout: String,
    /// What is typed in place of `baoctl`.
    plugin: Option<String>,
}

/// The program that a printed word belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Program {
    Kubectl,
    Baoctl {
        locked: bool,
        asks_nodes: bool,
        runs: bool,
    },
}

impl CarriedFlags {
    /// Of a command line.
    pub(super) fn typed(cli: &Cli) -> Self {
        let lock = match &cli.command {
            Command::Preflight(typed) => Some(&typed.lock),
            Command::Upgrade(typed) => Some(&typed.change().lock),
            Command::Resume(typed) => Some(&typed.change.lock),
            _ => None,
        };
        let access = match &cli.command {
            Command::Preflight(typed) => Some(&typed.access),
            Command::Status(typed) => Some(&typed.access),
            Command::Upgrade(typed) => Some(&typed.change().access),
            Command::Resume(typed) => Some(&typed.change.access),
            _ => None,
        };
        let run = match &cli.command {
            Command::Upgrade(typed) => Some(typed.change()),
            Command::Resume(typed) => Some(&typed.change),
            _ => None,
        };
        Self::of(&cli.target, lock, access).running(run)
    }

    /// Of a command that changes a cluster.
    pub(super) fn of_change(target: &TargetArgs, change: &ChangeArgs) -> Self {
        Self::of(target, Some(&change.lock), Some(&change.access)).running(Some(change))
    }

    /// Of these flags.
    pub(super) fn of(
        target: &TargetArgs,
        lock: Option<&LockArgs>,
        access: Option<&AccessArgs>,
    ) -> Self {
        let mut words = Vec::new();
        let mut flag = |name: &str, value: &str| words.push(format!("{name} {}", quoted(value)));
        if let Some(file) = target.kubeconfig.as_deref().map(Path::to_string_lossy) {
            flag("--kubeconfig", &file);
        }
        if let Some(context) = &target.context {
            flag("--context", context);
        }
        if let Some(user) = &target.as_user {
            flag("--as", user);
        }
        for group in &target.as_group {
            flag("--as-group", group);
        }
        let account = lock.and_then(|lock| lock.as_operator.as_ref());
        Self {
            target: words.join(" "),
            // Any other is looked for first.
            kind: match target.kind {
                Some(KindArg::StatefulSet) => "--kind statefulset".to_owned(),
                Some(KindArg::OpenBaoCluster) | None => String::new(),
            },
            lock: match account {
                Some(OperatorAccount::Find) => "--as-operator".to_owned(),
                Some(OperatorAccount::Named { namespace, name }) => {
                    format!("--as-operator={}", quoted(&format!("{namespace}/{name}")))
                }
                None if lock.is_some_and(|lock| lock.maintenance_override) => {
                    "--maintenance-override".to_owned()
                }
                None => String::new(),
            },
            operator: String::new(),
            access: access.map(of_access).unwrap_or_default(),
            step_down: String::new(),
            step_down_timeout: String::new(),
            start_timeout: String::new(),
            verify_timeout: String::new(),
            plugin: target.plugin.clone(),
        }
    }

    /// The same with how a run was to go, where that is not the default.
    fn running(mut self, change: Option<&ChangeArgs>) -> Self {
        let verify_timeout = change.map(|change| change.verify.verify_timeout);
        if let Some(other) = verify_timeout.filter(|span| *span != verify::DEFAULT_TIMEOUT) {
            self.verify_timeout = format!("--verify-timeout {}s", other.as_secs_f64().ceil());
        }
        let run = change.map(|change| &change.run);
        if run.is_some_and(|run| run.step_down_via == StepDownArg::Job) {
            "--step-down-via job".clone_into(&mut self.step_down);
        }
        let step_down_timeout = run.map(|run| run.step_down_timeout);
        if let Some(other) = step_down_timeout.filter(|span| *span != STEP_DOWN_TIMEOUT) {
            self.step_down_timeout = format!("--step-down-timeout {}s", other.as_secs());
        }
        let start_timeout = run.map(|run| run.start_timeout);
        if let Some(other) = start_timeout.filter(|span| *span != START_TIMEOUT) {
            self.start_timeout = format!("{START_TIMEOUT_FLAG} {}s", other.as_secs());
        }
        self
    }

    /// The same, where writes go through this account's rights.
    pub(super) fn writing_as(mut self, account: Option<&OperatorUser>) -> Self {
        self.operator = account.map_or_else(String::new, |it| format!(" --as {}", it.user()));
        self
    }

    /// A text whose commands can be pasted.
    pub(super) fn text(&self, text: &str) -> String {
        let text = self.with_flags(text);
        match &self.plugin {
            Some(program) => program::retyped(&text, program),
            None => text,
        }
    }

    /// A text with the flags behind the namespace of each command in it.
    fn with_flags(&self, text: &str) -> String {
        let typed = [
            &self.target,
            &self.kind,
            &self.lock,
            &self.access,
            &self.step_down,
            &self.step_down_timeout,
            &self.start_timeout,
            &self.verify_timeout,
        ];
        if typed.into_iter().all(String::is_empty) {
            return text.to_owned();
        }
        let mut program = None;
        let mut words = text.split(' ').peekable();
        let mut out: Vec<String> = Vec::new();
        while let Some(word) = words.next() {
            out.push(word.to_owned());
            match (word.trim_start_matches(['`', '(']), program) {
                ("kubectl", _) => program = Some(Program::Kubectl),
                ("baoctl", _) => {
                    let verb = words.peek().copied().unwrap_or_default();
                    program = Some(Program::Baoctl {
                        locked: LOCKED.contains(&verb),
                        asks_nodes: ASKS_NODES.contains(&verb),
                        runs: RUNS.contains(&verb),
                    });
                }
                ("-n", Some(of)) => {
                    let Some(namespace) = words.next() else {
                        break;
                    };
                    let end = namespace
                        .trim_end_matches(['`', ',', ')', ';', ':', '.'])
                        .len();
                    let (namespace, rest) = namespace.split_at(end);
                    let mut flags = self.flags(of, text.contains(START_TIMEOUT_FLAG));
                    if of == Program::Kubectl && matches!(words.peek(), Some(&("delete" | "patch")))
                    {
                        flags.push_str(&self.operator);
                    }
                    out.push(format!("{namespace}{flags}{rest}"));
                    program = None;
                }
                // The end of what was quoted in a sentence.
                (word, _) if word.ends_with(['`', ';', '.']) => program = None,
                _ => {}
            }
        }
        out.join(" ")
    }

    fn flags(&self, program: Program, says_how_long: bool) -> String {
        let mut flags = vec![&self.target];
        if let Program::Baoctl {
            locked,
            asks_nodes,
            runs,
        } = program
        {
            flags.push(&self.kind);
            flags.extend(locked.then_some(&self.lock));
            flags.extend(asks_nodes.then_some(&self.access));
            flags.extend(runs.then_some(&self.step_down));
            flags.extend(runs.then_some(&self.step_down_timeout));
            flags.extend(runs.then_some(&self.verify_timeout));
            flags.extend((runs && !says_how_long).then_some(&self.start_timeout));
        }
        let typed = flags.into_iter().filter(|flags| !flags.is_empty());
        typed.fold(String::new(), |line, flags| line + " " + flags)
    }

    /// An event whose commands carry them.
    pub(super) fn event(&self, mut event: Event) -> Event {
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

    /// A document whose commands carry them.
    pub(super) fn document(&self, mut document: Document) -> Document {
        match &mut document {
            Document::PreflightReport(report) => {
                self.findings(&mut report.findings);
                self.error(report.error.as_mut());
            }
            Document::UpgradePlan(plan) => {
                self.findings(&mut plan.findings);
                self.lines(&mut plan.next);
                self.error(plan.error.as_mut());
            }
            Document::UpgradeStatus(status) => {
                self.lines(&mut status.next);
                self.error(status.error.as_mut());
            }
            Document::UpgradeResult(result) => {
                self.findings(&mut result.findings);
                self.lines(&mut result.next);
                if let Some(halt) = &mut result.halt {
                    self.halt(halt);
                }
                self.error(result.error.as_mut());
            }
            _ => {} // Tables and lists have no commands to paste.
        }
        document
    }

    /// An error whose commands carry them.
    pub(super) fn error(&self, error: Option<&mut ErrorBody>) {
        if let Some(hint) = error.and_then(|error| error.hint.as_mut()) {
            self.paragraph(hint);
        }
    }

    fn findings(&self, findings: &mut [Finding]) {
        for remedy in findings.iter_mut().filter_map(|one| one.remedy.as_mut()) {
            self.paragraph(remedy);
        }
    }

    fn paragraph(&self, text: &mut String) {
        let lines: Vec<String> = text.lines().map(|line| self.text(line)).collect();
        *text = lines.join("\n");
    }

    fn halt(&self, halt: &mut Halt) {
        halt.message = self.text(&halt.message);
        self.lines(&mut halt.next);
    }

    /// Whoever types a key has to type it where the run is.
    fn blockers(&self, blockers: &mut [Blocker]) {
        for blocker in blockers {
            if let Blocker::NodeSealed {
                unseal: Some(line), ..
            } = blocker
            {
                *line = self.text(line);
            }
        }
    }

    fn lines(&self, lines: &mut [String]) {
        for line in lines {
            *line = self.text(line);
        }
    }
}

#[cfg(test)]
mod tests;
