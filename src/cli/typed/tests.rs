//! Walks every flag of every command.

use std::ffi::OsString;

use clap::{builder::PossibleValue, error::ErrorKind};

use super::*;

/// Asserts that baoctl can parse the command. Called for every command that a library test prints.
pub(crate) fn assert_parses(command: &Command) {
    if command.program != Command::BAOCTL {
        return;
    }
    let words = [&command.program].into_iter().chain(&command.args);
    let words = words.map(|word| match word.as_str() {
        "VERSION" => "2.7.2",
        "IMAGE" => "openbao:2.7.2",
        word => word,
    });
    let words: Vec<OsString> = words.map(Into::into).collect();
    if let Err(error) = DEFINITIONS.clone().try_get_matches_from(&words)
        && crate::cli::guide::parse(&words).is_none()
    {
        assert_eq!(error.kind(), ErrorKind::DisplayHelp, "{command}: {error}");
    }
}

fn words(line: &str) -> Vec<String> {
    shlex::split(line).expect("a command line")
}

fn parsed(line: &str) -> Cli {
    let words: Vec<OsString> = words(line).into_iter().map(Into::into).collect();
    Cli::of(&words).unwrap_or_else(|error| panic!("{line}: {error}"))
}

pub(crate) fn typed(line: &str) -> Typed {
    parsed(line).typed
}

fn command(line: &str) -> Command {
    Command::new(Command::BAOCTL, "").args(words(line))
}

/// The subcommands that work on one cluster, with their operands.
const COMMANDS: [&str; 18] = [
    "upgrade rolling prod",
    "upgrade bluegreen prod",
    "upgrade promote prod",
    "upgrade abort prod",
    "upgrade rollback prod",
    "resume prod",
    "preflight prod",
    "status",
    "pause prod",
    "rbac prod",
    "support-bundle prod",
    "snapshot save prod a.snap",
    "restore prod a.snap",
    "migrate prod",
    "repair member prod prod-1",
    "repair quorum prod",
    "repair start prod",
    "repair cancel prod",
];

/// Returns the flag with a valid value that is not its default, and a valid line that has it.
fn example(base: &str, argument: &Arg) -> (String, String) {
    let name = name_of(argument).expect("a long name");
    let choices = argument.get_possible_values();
    let choices = choices.iter().rev().map(PossibleValue::get_name);
    let values = [
        "77s",
        "2.7.1",
        "2.7",
        "ops/bao",
        "file:/data",
        "a=b",
        "77",
        "user:a",
        "kubebao.org",
    ];
    let is_default = |it: &&str| {
        argument
            .get_default_values()
            .iter()
            .any(|default| default == it)
    };
    let flags: Vec<String> = if argument.get_action().takes_values() {
        let separator = if argument.is_require_equals_set() {
            '='
        } else {
            ' '
        };
        let values = choices.chain(values).filter(|it| !is_default(it));
        values.map(|it| format!("{name}{separator}{it}")).collect()
    } else {
        vec![name.clone()]
    };
    let required = [
        "",
        "--snapshot a",
        "--wait",
        "-A",
        "--to 2.7.1",
        "--take-over",
        "--survivor a",
        "--client-key a",
        "--client-cert a",
        "--write-values a",
    ];
    let mut leaf = definition(&words(base)).clone().no_binary_name(true);
    let depth = leaf.get_bin_name().expect("a name").split(' ').count() - 1;
    for other in required {
        for flag in &flags {
            let line = format!("{base} {flag} {other}");
            if leaf
                .try_get_matches_from_mut(&words(&line)[depth..])
                .is_ok()
            {
                return (flag.clone(), format!("baoctl {line}"));
            }
        }
    }
    panic!("no valid example of {name} in {base}")
}

#[test]
fn every_flag_has_a_class() {
    let mut pending = vec![&*DEFINITIONS];
    while let Some(command) = pending.pop() {
        pending.extend(command.get_subcommands());
        for name in command.get_arguments().filter_map(name_of) {
            assert!(
                class::of(&name).is_some(),
                "add {name} to cli/typed/class.rs"
            );
        }
    }
}

#[test]
fn the_flags_of_a_rolling_upgrade_reach_the_printed_commands() {
    let walked = check_printed_flags(&["upgrade rolling prod"]);
    assert!(walked > 40, "{walked}");
}

#[test]
#[ignore = "long"]
fn every_flag_reaches_the_printed_commands_that_its_class_names() {
    let walked = check_printed_flags(&COMMANDS);
    assert!(walked > 600, "{walked}");
}

/// Returns the number of flags that were checked.
fn check_printed_flags(bases: &[&'static str]) -> usize {
    let mut walked = 0;
    for &base in bases {
        for argument in definition(&words(base)).get_arguments() {
            let Some(name) = name_of(argument).filter(|it| it != "--help") else {
                continue;
            };
            let (flag, line) = example(base, argument);
            let typed = typed(&line);
            let class = class::of(&name).expect("a class");
            let repeated = typed.carry(typed.keep(command(base)));
            assert_parses(&repeated);
            let expected = match class {
                Class::Omitted => None,
                Class::Masked => Some(format!("{name} COMMAND")),
                _ => Some(flag),
            };
            assert_eq!(repeated.has_flag(&name), expected.is_some(), "{line}");
            assert!(
                repeated.to_string().contains(&expected.unwrap_or_default()),
                "{repeated}"
            );
            for other in COMMANDS.iter().map(|it| command(it)) {
                let same = argument.get_help()
                    == super::argument(definition(&other.args), &name).and_then(Arg::get_help);
                let is_carried = same && matches!(class, Class::Connection { .. } | Class::Carried);
                let printed = typed.carry(other);
                assert_eq!(printed.has_flag(&name), is_carried, "{line}: {printed}");
                let leaf = definition(&printed.args);
                let depth = leaf.get_bin_name().expect("a name").split(' ').count() - 1;
                if is_carried && !argument.is_global_set() {
                    let leaf = leaf.clone().no_binary_name(true);
                    let parsed = leaf.try_get_matches_from(&printed.args[depth..]);
                    assert!(parsed.is_ok(), "{line}: {printed}");
                }
            }
            // A fleet has only the parsed values. This subcommand has only one flag of its own.
            let cli = parsed(&line);
            if let crate::cli::Command::Upgrade(upgrade) = &cli.command
                && base.starts_with("upgrade abort")
                && name != "--take-over"
                && name != "--log-file"
            {
                let sorted = |mut it: Typed| {
                    it.flags.sort_by(|a, b| a.name.cmp(&b.name));
                    it
                };
                assert_eq!(
                    sorted(Typed::of_change(
                        "upgrade abort",
                        &cli.target,
                        upgrade.change()
                    )),
                    sorted(typed),
                    "{line}"
                );
            }
            walked += 1;
        }
    }
    walked
}

#[test]
fn a_printed_command_keeps_its_own_values_and_gets_no_conflicting_flag() {
    let typed = typed(
        "baoctl upgrade rolling --to 2.7.2 --trial --ignore-check a --ignore-check b \
         --start-timeout 1h",
    );
    let printed =
        command("upgrade rolling prod -n vault --no-trial --ignore-check b --start-timeout 2h");
    assert_eq!(
        typed.carry(typed.keep(printed.clone())),
        printed.words("--to 2.7.2 --ignore-check a")
    );
}

#[test]
fn a_script_can_append_a_flag_that_a_printed_command_already_has() {
    let typed = typed("baoctl resume prod --timeout 1h --end-pause --timeout 2h --end-pause");
    assert_eq!(
        typed.carry(command("resume prod")).to_string(),
        "baoctl resume prod --timeout 2h --end-pause"
    );
}

#[test]
fn a_command_for_another_machine_has_no_path_of_this_one() {
    let typed = typed("baoctl upgrade rolling prod --ca-cert /ca/ca.crt --snapshot /snapshots/");
    let resume = command("resume prod -n vault --snapshot /snapshots/prod.snap");
    assert!(
        typed
            .carry(resume.clone())
            .args
            .ends_with(&resume.args[4..])
    );
    assert_eq!(
        typed.portable().carry(resume).to_string(),
        "baoctl resume prod -n vault --snapshot ./"
    );
}
