//! The flags that the user typed. A printed command states only what differs, and gets the other
//! flags from here.

mod class;
mod of_structs;
#[cfg(test)]
pub(crate) mod tests;

use std::{fmt::Display, sync::LazyLock};

use clap::{Arg, ArgAction, ArgMatches, CommandFactory as _, parser::ValueSource};

use self::class::Class;
use super::{Cli, one_way::SWITCHED_ON, target::TargetArgs};
use crate::model::{advice::command::Command, names::ClusterRef};

static DEFINITIONS: LazyLock<clap::Command> = LazyLock::new(|| {
    let mut root = Cli::command();
    root.build();
    root
});

/// A parsed command line, without its operands.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Typed {
    subcommand: Vec<String>,
    flags: Vec<Flag>,
    /// The kubectl command that invoked baoctl, if baoctl runs as a kubectl plugin.
    pub(crate) plugin: Option<String>,
    /// Whether the printed commands are for another machine, which has none of this one's files.
    is_portable: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Flag {
    name: String,
    value: Option<String>,
}

impl Flag {
    /// Parses `--name`, `--name VALUE` or `--name=VALUE`.
    fn parse(text: &str) -> Self {
        let (name, value) = text.split_once([' ', '=']).unzip();
        Self {
            name: name.unwrap_or(text).to_owned(),
            value: value.map(str::to_owned),
        }
    }

    /// Appends this flag, unless `command` already has it or a flag that conflicts with it.
    fn append_to(&self, command: Command, earlier: &Command) -> Command {
        let definition = definition(&command.args);
        let Some(argument) = argument(definition, &self.name) else {
            return command;
        };
        let conflicts = |a: &Arg, b: &Arg| definition.get_arg_conflicts_with(a).contains(&b);
        let has_conflict = definition.get_arguments().any(|other| {
            name_of(other).is_some_and(|it| command.has_flag(&it))
                && (conflicts(argument, other) || conflicts(other, argument))
        });
        let is_set = match (&self.value, argument.get_action()) {
            (Some(value), ArgAction::Append) if argument.get_value_delimiter().is_none() => {
                let mut pairs = earlier.args.windows(2);
                pairs.any(|it| it[0] == self.name && it[1] == *value)
                    || earlier.args.contains(&format!("{}={value}", self.name))
            }
            _ => earlier.has_flag(&self.name),
        };
        match &self.value {
            _ if is_set || has_conflict => command,
            None => command.arg(&self.name),
            Some(value) if argument.is_require_equals_set() => {
                command.arg(format!("{}={value}", self.name))
            }
            Some(value) => command.flag(&self.name, value),
        }
    }
}

/// The definition of the subcommand that `words` begin with.
fn definition(words: &[String]) -> &'static clap::Command {
    let mut found = &*DEFINITIONS;
    for word in words {
        match found.find_subcommand(word) {
            Some(inner) => found = inner,
            None => break,
        }
    }
    // The guided upgrade has the flags of this subcommand.
    let is_guided = words.first().is_some_and(|it| it == "upgrade") && found.has_subcommands();
    let guided = if is_guided {
        found.find_subcommand("rolling")
    } else {
        None
    };
    guided.unwrap_or(found)
}

fn name_of(argument: &Arg) -> Option<String> {
    argument.get_long().map(|it| format!("--{it}"))
}

fn argument<'a>(command: &'a clap::Command, name: &str) -> Option<&'a Arg> {
    let mut all = command.get_arguments();
    all.find(|it| it.get_long() == name.strip_prefix("--"))
}

/// Whether the subcommand of a baoctl command has this flag.
pub(crate) fn accepts(command: &Command, name: &str) -> bool {
    command.program == Command::BAOCTL && argument(definition(&command.args), name).is_some()
}

/// Adds flags, each written as `--name` or `--name VALUE`, if the subcommand has them.
pub(crate) fn with_flags<'a>(
    command: Command,
    flags: impl IntoIterator<Item = &'a str>,
) -> Command {
    let flags: Vec<Flag> = flags.into_iter().map(Flag::parse).collect();
    inserted(command, &flags)
}

/// Inserts the flags after the namespace, so that the command ends with what is specific to it.
fn inserted<'a>(command: Command, flags: impl IntoIterator<Item = &'a Flag>) -> Command {
    let at = command.after_namespace();
    let end = command.args.len();
    let mut command = appended(command, flags);
    let added = command.args.len() - end;
    command.args[at.unwrap_or(end)..].rotate_right(added);
    command
}

fn appended<'a>(command: Command, flags: impl IntoIterator<Item = &'a Flag>) -> Command {
    let earlier = command.clone();
    let append = |command, flag: &Flag| flag.append_to(command, &earlier);
    flags.into_iter().fold(command, append)
}

/// Lets the last value win if a flag that printed commands can carry is repeated. A script that
/// appends its own `--timeout` to such a command would otherwise fail.
pub(super) fn with_overrides(command: clap::Command) -> clap::Command {
    let with_override = |argument: Arg| {
        let class = name_of(&argument).and_then(|it| class::of(&it));
        let is_harmless = matches!(
            (class, argument.get_action()),
            (Some(Class::Carried), ArgAction::Set)
                | (
                    Some(Class::Carried | Class::Kept | Class::Protective),
                    ArgAction::SetTrue
                )
        ) || class == Some(Class::Kept) && argument.is_require_equals_set();
        let id = (is_harmless && !argument.is_global_set()).then_some(argument.get_id().clone());
        argument.overrides_with_all(id)
    };
    command
        .mut_args(with_override)
        .mut_subcommands(with_overrides)
}

impl Typed {
    /// Collects the flags that the command line or the environment has set. `target` also has the
    /// kind and the API group that the CLUSTER argument implies.
    pub(super) fn of(mut matches: &ArgMatches, target: &TargetArgs) -> Self {
        let mut typed = Self::of_target(target);
        while let Some((name, inner)) = matches.subcommand() {
            typed.subcommand.push(name.to_owned());
            matches = inner;
        }
        let mut given: Vec<(&Arg, String)> = definition(&typed.subcommand)
            .get_arguments()
            .filter(|it| matches!(matches.try_contains_id(it.get_id().as_str()), Ok(true)))
            .filter(|it| {
                matches.value_source(it.get_id().as_str()) != Some(ValueSource::DefaultValue)
            })
            .filter_map(|it| Some((it, name_of(it).filter(|name| !typed.has(name))?)))
            .collect();
        given.sort_by_key(|(it, _)| matches.index_of(it.get_id().as_str()));
        for (argument, name) in given {
            let occurrences = matches.get_raw_occurrences(argument.get_id().as_str());
            for values in occurrences.into_iter().flatten() {
                let values: Vec<_> = values.map(|it| it.to_string_lossy()).collect();
                let value = Some(values.join(",")).filter(|it| {
                    if argument.is_require_equals_set() {
                        !it.is_empty() && it != SWITCHED_ON
                    } else {
                        argument.get_action().takes_values()
                    }
                });
                typed.push(&name, value);
            }
        }
        typed
    }

    fn push(&mut self, name: &str, value: Option<String>) {
        let value = match class::of(name) {
            None | Some(Class::Omitted) => return,
            Some(Class::Masked) => Some("COMMAND".to_owned()),
            Some(_) => value,
        };
        let name = name.to_owned();
        self.flags.push(Flag { name, value });
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.flags.iter().any(|it| it.name == name)
    }

    /// Whether every flag either says how baoctl reaches the cluster and works, or is among `others`.
    pub(crate) fn only_selects_access_or(&self, others: &[&str]) -> bool {
        self.flags.iter().all(|it| {
            matches!(
                class::of(&it.name),
                Some(Class::Connection { .. } | Class::Carried)
            ) || others.contains(&it.name.as_str())
        })
    }

    /// Adds a flag, written as `--name` or `--name VALUE`, as if the user had typed it.
    #[must_use]
    pub(crate) fn with(mut self, flag: impl Display) -> Self {
        let flag = Flag::parse(&flag.to_string());
        let is_repeatable = argument(definition(&self.subcommand), &flag.name)
            .is_some_and(|it| matches!(it.get_action(), ArgAction::Append));
        if !self.flags.contains(&flag) && (is_repeatable || !self.has(&flag.name)) {
            self.flags.push(flag);
        }
        self
    }

    #[must_use]
    pub(crate) fn without(mut self, name: &str) -> Self {
        self.flags.retain(|it| it.name != name);
        self
    }

    /// Only the flags that also work on another machine.
    #[must_use]
    pub(crate) fn portable(mut self) -> Self {
        self.flags.retain(|it| class::is_portable(&it.name));
        self.is_portable = true;
        self
    }

    pub(crate) const fn is_portable(&self) -> bool {
        self.is_portable
    }

    /// The user's command, if the cluster is its only operand.
    pub(crate) fn again(&self, cluster: &ClusterRef) -> Command {
        let command = Command::new(Command::BAOCTL, "").args(&self.subcommand);
        let command = command.arg(&cluster.name).flag("-n", &cluster.namespace);
        self.carry(self.keep(command))
    }

    /// Adds the flags that every baoctl command gets.
    pub(crate) fn carry(&self, mut command: Command) -> Command {
        // The path comes from the record of a run that has yet to save its snapshot.
        let mut from_flag = command.args.iter_mut().skip_while(|it| *it != "--snapshot");
        if let Some(path) = from_flag.nth(1)
            && self.is_portable
        {
            "./".clone_into(path);
        }
        let is_carried = |it| matches!(it, Class::Connection { .. } | Class::Carried);
        let flags = self.shared_with(&command, is_carried);
        inserted(command, flags)
    }

    /// Adds the other flags, to a command that repeats the user's.
    pub(crate) fn keep(&self, command: Command) -> Command {
        let flags = self.shared_with(&command, |it| {
            matches!(it, Class::Kept | Class::Protective | Class::Masked)
        });
        appended(command, flags)
    }

    /// Adds the protective flags, to a command that replaces the user's.
    pub(crate) fn protect(&self, command: Command) -> Command {
        let flags = self.shared_with(&command, |it| {
            matches!(it, Class::Protective | Class::Masked)
        });
        if command.program == Command::BAOCTL {
            appended(command, flags)
        } else {
            command
        }
    }

    /// The flags of these classes that mean the same in `command`. The name alone does not show that:
    /// `--timeout` limits a run in `upgrade`, and a wait in `status`.
    fn shared_with(&self, command: &Command, is_wanted: fn(Class) -> bool) -> Vec<&Flag> {
        let help =
            |words: &[String], flag: &Flag| argument(definition(words), &flag.name)?.get_help();
        let flags = self.flags.iter();
        flags
            .filter(|it| class::of(&it.name).is_some_and(is_wanted))
            .filter(|it| help(&self.subcommand, it) == help(&command.args, it))
            .collect()
    }

    /// The flags that select the Kubernetes cluster and user: kubectl's name, Helm's name, and the
    /// value.
    pub(crate) fn connection(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        self.flags
            .iter()
            .filter_map(|it| match class::of(&it.name)? {
                Class::Connection { helm } => Some((it.name.as_str(), helm, it.value.as_deref()?)),
                _ => None,
            })
    }
}
