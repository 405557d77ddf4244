//! A user who runs the commands that baoctl prints until the cluster is healthy.

use super::terminal::{ACCEPT, Printed, Terminal, has, words};
use crate::{
    model::{advice::next_step::NextStep, exit_code::ExitCode},
    sim::repair::{Invariant, NEW_VERSION, OLD_VERSION, PODS, Violation},
};

const MAX_COMMANDS: usize = 20;
/// Long enough for returning servers to start and elect a leader.
const RETURN_SECONDS: u64 = 45;
/// The longest restart backoff of a container, plus the time to join and be promoted.
const BACKOFF_SECONDS: u64 = 360;

/// The line in a transcript which shows that the printed commands alone were not enough.
pub(super) const NEEDED_RETURN: &str = "no command remained before that return";

pub(super) struct User<'a> {
    terminal: &'a mut Terminal,
    /// Whether the user prefers the commands with `--accept-data-loss`.
    accepts_loss: bool,
    /// The commands that were run since the cluster last changed for the better.
    tried: Vec<Vec<String>>,
}

/// Runs the commands that baoctl suggests until the cluster is healthy, starting with the last
/// command's suggestions. Whatever was lost or scaled away comes back only once the cluster is
/// healthy without it, or no command remains.
pub(super) fn follow_advice(terminal: &mut Terminal, accepts_loss: bool) -> Result<(), Violation> {
    let mut user = User {
        terminal,
        accepts_loss,
        tried: Vec::new(),
    };
    let mut has_waited = false;
    for _ in 0..MAX_COMMANDS {
        let last = user.terminal.history.last().cloned().unwrap_or_default();
        if user.terminal.world.lock().heal_network() {
            user.terminal.note("the network recovers");
            user.terminal.wait(30);
        }
        if user.becomes_healthy(45) {
            user.write_and_check()?;
            if !user.bring_back()? {
                return Ok(());
            }
        } else if let Some(command) = user.choose(&last) {
            user.run(&command)?;
        } else if user.bring_back()? {
            user.terminal.note(NEEDED_RETURN);
        } else if std::mem::replace(&mut has_waited, true) {
            break;
        } else {
            user.terminal.wait(BACKOFF_SECONDS);
            user.tried.clear();
        }
    }
    user.becomes_healthy(45);
    user.terminal.check_data()?;
    let health = user.terminal.world.lock().check_health();
    let error = user.terminal.history.last().map_or("", |it| &it.error);
    health.map_err(|why| {
        Violation(
            Invariant::AdviceWorks,
            format!("{why}; the last error was: {error}"),
        )
    })
}

/// The commands among `steps` that change the cluster, as a shell would parse them.
pub(super) fn commands(steps: &[NextStep]) -> Vec<Vec<String>> {
    let is_optional = |it: &NextStep| {
        ["Only to return", "When you no longer"]
            .iter()
            .any(|start| it.description.starts_with(start))
    };
    // A flag stands for the edit of the values file that precedes a Helm command.
    let edited = |it: &NextStep| {
        let tag = it.description.split_once("server.image.tag to ");
        let edit = tag.and_then(|it| it.1.split([' ', ',']).next());
        Some(
            it.command
                .clone()?
                .optional("--set", edit.map(|it| format!("server.image.tag={it}"))),
        )
    };
    let lines = steps
        .iter()
        .filter(|it| !is_optional(it))
        .filter_map(edited);
    let changes = |it: &Vec<String>| match it[0].as_str() {
        "baoctl" => matches!(it[1].as_str(), "repair" | "restore" | "upgrade") && !has(it, "POD"),
        // The simulated key holders unseal servers without being asked.
        "kubectl" | "helm" => !["get", "describe", "logs", "history", "ls", "unseal", "wait"]
            .iter()
            .any(|verb| has(it, verb)),
        _ => false,
    };
    lines
        .map(|it| words(&it.to_string()))
        .filter(changes)
        .collect()
}

/// A command without its file names, which differ between equivalent commands.
fn essence(command: &[String]) -> Vec<String> {
    let words = command
        .iter()
        .filter(|it| !it.contains(".snap") && !matches!(it.as_str(), "FILE" | "--backup"));
    words.cloned().collect()
}

impl User<'_> {
    fn becomes_healthy(&self, seconds: u64) -> bool {
        !self.terminal.has_record()
            && (0..seconds / 3).any(|_| {
                self.terminal.wait(3);
                self.terminal.world.lock().check_health().is_ok()
            })
    }

    fn write_and_check(&mut self) -> Result<(), Violation> {
        self.terminal.world.lock().write_as_client();
        self.terminal.wait(1);
        self.terminal.check_data()
    }

    /// Returns false if nothing was lost or scaled away.
    fn bring_back(&mut self) -> Result<bool, Violation> {
        if !self.terminal.world.lock().bring_back() {
            return Ok(false);
        }
        self.terminal
            .note("whatever was lost or scaled away returns");
        self.terminal.wait(RETURN_SECONDS);
        self.tried.clear();
        self.write_and_check().map(|()| true)
    }

    fn choose(&self, last: &Printed) -> Option<Vec<String>> {
        let mut printed = commands(&last.steps);
        // Try a rolling restart only if no other command remains.
        printed.retain(|it| !has(it, "--restart"));
        let is_refused = last.code == Some(ExitCode::PreflightFailed);
        if is_refused && !self.terminal.has_record() && last.error.contains(NEW_VERSION) {
            // Without a record, baoctl does not know the earlier image. The user does.
            printed.extend([
                words(&format!(
                    "helm upgrade --set server.image.tag={OLD_VERSION}"
                )),
                last.command.clone(),
            ]);
        }
        if is_refused
            && !has(&last.command, ACCEPT)
            && last.steps.iter().any(|it| it.description.contains(ACCEPT))
        {
            printed.push([&last.command[..], &[ACCEPT.to_owned()]].concat());
        }
        self.best(printed)
            .or_else(|| self.best(commands(&self.terminal.status())))
            .or_else(|| {
                // A cancellation can print one command for each server.
                let mut history = self.terminal.history.iter();
                let cancelled = history
                    .rfind(|it| it.code == Some(ExitCode::Ok) && has(&it.command, "cancel"))?;
                let world = self.terminal.world.lock();
                let blocked: Vec<&str> = PODS
                    .into_iter()
                    .filter(|pod| world.servers.is_blocked(pod))
                    .collect();
                drop(world);
                let mut remaining = commands(&cancelled.steps);
                remaining
                    .retain(|it| has(it, "--restart") || blocked.iter().any(|pod| has(it, pod)));
                self.best(remaining)
            })
            .or_else(|| {
                // Cancelling a restore into a new release leaves it without data, as it was before.
                let first = &self.terminal.history.first()?.command;
                self.best(vec![first.clone()])
                    .filter(|it| has(it, "--reinitialize") && !self.terminal.has_record())
            })
    }

    fn best(&self, commands: Vec<Vec<String>>) -> Option<Vec<String>> {
        // A new restore fixes any state and would hide bad advice, so allow it only if no server
        // has data.
        let may_restore =
            self.terminal.has_record() || !self.terminal.world.lock().servers.has_usable_data();
        commands
            .into_iter()
            .filter(|it| !self.tried.contains(&essence(it)) && (may_restore || !has(it, "FILE")))
            .min_by_key(|it| {
                (
                    it[0] == "baoctl",
                    has(it, "--skip-unreachable"),
                    has(it, ACCEPT) != self.accepts_loss,
                )
            })
    }

    fn run(&mut self, command: &[String]) -> Result<(), Violation> {
        self.terminal.check_data()?;
        if has(command, "--restart") {
            self.terminal.upgrade(command);
        } else if command[0] == "baoctl" {
            self.terminal.baoctl(command)?;
            if self
                .terminal
                .history
                .last()
                .is_some_and(|it| it.code == Some(ExitCode::Ok))
            {
                self.tried.clear();
            }
        } else {
            self.terminal.other(command)?;
            self.terminal.wait(10);
            self.tried.retain(|it| it[0] != "baoctl");
        }
        self.tried.push(essence(command));
        Ok(())
    }
}
