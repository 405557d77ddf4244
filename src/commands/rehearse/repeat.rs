//! Builds the command line that reproduces one rehearsal of a series.

use std::path::Path;

use clap::{ValueEnum as _, builder::PossibleValue};

use crate::{
    cli::rehearse::{Chance, RehearseArgs},
    model::advice::command::Command,
    sim::{duration_text, scenario::Scenario},
};

use super::{command_line::waiver_words, world::order_name};

/// Returns the command that runs the rehearsal with this seed.
pub(super) fn repeat(seed: u64, scenario: &Scenario, arguments: &RehearseArgs) -> Command {
    let coloured = arguments.coloured;
    let subcommand = match coloured {
        Some(_) => "rehearse bluegreen",
        None => "rehearse rolling",
    };
    let faults = match &arguments.faults {
        Chance::None => None,
        Chance::Some => Some("some".to_owned()),
        Chance::All => Some("all".to_owned()),
        Chance::Of(numbers) => {
            let names: Vec<String> = numbers.iter().map(|number| format!("F{number}")).collect();
            Some(names.join(","))
        }
    };
    let until = coloured.and_then(|coloured| coloured.until?.to_possible_value());
    let soak = coloured.and_then(|coloured| coloured.soak);
    let shape = &scenario.cluster;
    let model = arguments.from_cluster.as_ref();
    let model = model.map(|_| format!("{}/{}", shape.namespace, shape.name));
    let switches = [
        (arguments.restart, "--restart"),
        (arguments.chart, "--chart"),
        (arguments.set_image, "--set-image"),
        (arguments.back, "--back"),
        (arguments.any_cluster, "--any-cluster"),
    ];
    Command::new(Command::BAOCTL, subcommand)
        .optional("--to", arguments.to.as_ref())
        .optional("--from", arguments.from.as_ref())
        .optional("--from-cluster", model)
        .optional("--replicas", arguments.replicas)
        .optional("--leader", arguments.leader)
        .optional(
            "--scenario",
            arguments.scenario.as_deref().map(Path::display),
        )
        .optional("--order", arguments.order.map(order_name))
        .optional("--faults", faults)
        .optional("--until", until.as_ref().map(PossibleValue::get_name))
        .optional("--soak", soak.map(duration_text::text))
        .optional(
            "--snapshot",
            arguments.snapshot.as_deref().map(Path::display),
        )
        .flag("--seed", seed)
        .args(waiver_words(&arguments.waivers.waivers()))
        .args(
            switches
                .into_iter()
                .filter_map(|(given, flag)| given.then_some(flag)),
        )
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;
    use crate::{cli, model::version::Version};

    #[test]
    fn the_command_to_repeat_a_rehearsal_keeps_the_from_cluster_flag() {
        let line = "baoctl rehearse rolling --to 2.7.3 --from-cluster vault/prod";
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let cli::Command::Rehearse(typed) = cli::Cli::of(&words).expect("a command").command else {
            panic!("not a rehearsal");
        };
        let scenario = Scenario::undisturbed(Version::new(2, 7, 3));
        let command = repeat(7, &scenario, typed.arguments());
        assert_eq!(command.to_string(), format!("{line} --seed 7"));
    }
}
