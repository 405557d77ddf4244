//! Builds the baoctl command lines that a rehearsal runs, as a user would type them.

use crate::{
    decide::facts::versions::{is_one_way, may_be_one_way},
    model::{advice::command::Command, check::waiver::Waiver, version_data::VersionData},
    sim::{
        duration_text,
        scenario::{OperatorState, Scenario},
        strategy::Strategy,
    },
};

/// What a simulated baoctl process does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Starts or continues the upgrade.
    Upgrade,
    /// Rolls back.
    GoBack,
    /// Continues a run that stopped at the phase that the scenario's `until` names.
    Promote,
}

/// Returns the command line for this step of the scenario.
pub(super) fn command_line(scenario: &Scenario, purpose: Purpose) -> Vec<String> {
    with_waivers(scenario, purpose, &waivers(scenario))
}

/// Converts a command line, which starts with the program's name, to a printable command.
pub(super) fn printed(words: &[String]) -> Command {
    Command::new(Command::BAOCTL, "").args(words.iter().skip(1))
}

/// Returns a command that rehearses this kind of upgrade with random faults.
pub(super) fn with_faults(scenario: &Scenario) -> Command {
    let cluster = &scenario.cluster;
    let subcommand = match cluster.strategy {
        Strategy::BlueGreen => "rehearse bluegreen",
        _ if cluster.is_chart() => "rehearse rolling --chart",
        _ => "rehearse rolling",
    };
    let mut command = Command::new(Command::BAOCTL, subcommand);
    if cluster.version != Scenario::undisturbed(scenario.to.clone()).cluster.version {
        command = command.flag("--from", &cluster.version);
    }
    let command = if scenario.restart {
        command.arg("--restart")
    } else {
        command.flag("--to", &scenario.to)
    };
    command.words("--faults all --seeds 0..100")
}

/// The flags that waive these safety checks.
pub(super) fn waiver_words(waivers: &[Waiver]) -> Vec<String> {
    let words = |waiver: &Waiver| match waiver {
        Waiver::IgnoreCheck(id) => vec!["--ignore-check".to_owned(), id.to_string()],
        other => vec![other.to_string()],
    };
    waivers.iter().flat_map(words).collect()
}

fn with_waivers(scenario: &Scenario, purpose: Purpose, waivers: &[Waiver]) -> Vec<String> {
    let cluster = &scenario.cluster;
    // If the operator left the upgrade stuck, take it over with `resume`, which keeps its target.
    let takes_over = cluster.operator == OperatorState::Stuck;
    let blue_green = cluster.is_blue_green() && !scenario.restart;
    let back = purpose == Purpose::GoBack;
    let command: &[&str] = match purpose {
        _ if takes_over => &["resume"],
        Purpose::Promote if blue_green => &["upgrade", "promote"],
        Purpose::Promote => &["resume"],
        Purpose::GoBack if blue_green => &["upgrade", "rollback"],
        Purpose::Upgrade if blue_green => &["upgrade", "bluegreen"],
        Purpose::Upgrade | Purpose::GoBack => &["upgrade", "rolling"],
    };
    let mut words: Vec<String> = ["baoctl"]
        .iter()
        .chain(command)
        .chain(&[cluster.name.as_str(), "-n", cluster.namespace.as_str()])
        .map(|word| (*word).to_owned())
        .collect();
    // On a chart cluster the pod template defines the target, unless baoctl sets the image.
    let names_target = (!cluster.is_chart() || scenario.set_image)
        && (purpose == Purpose::Upgrade || (back && !blue_green));
    if takes_over {
        words.push("--take-over".to_owned());
        if scenario.cr_only {
            words.push("--cr-only".to_owned());
        }
    } else if scenario.restart {
        words.push("--restart".to_owned());
    } else if purpose == Purpose::Promote && scenario.hand_over {
        words.push("--hand-over".to_owned());
    } else if names_target {
        if scenario.set_image {
            words.push("--set-image".to_owned());
        }
        let to = if back { &cluster.version } else { &scenario.to };
        words.extend(["--to".to_owned(), to.to_string()]);
    }
    let there = purpose == Purpose::Upgrade && !takes_over;
    let image = if there { scenario.image.clone() } else { None };
    let order = if purpose == Purpose::Promote {
        None
    } else {
        scenario.order.clone()
    };
    let until = if there { scenario.until } else { None };
    words.extend(until.map(|gate| gate.flag().to_owned()));
    let soak = if there && blue_green {
        scenario.soak
    } else {
        None
    };
    let soak = soak.filter(|span| !span.is_zero()).map(duration_text::text);
    for (flag, value) in [("--image", image), ("--order", order), ("--soak", soak)] {
        if let Some(value) = value {
            words.extend([flag.to_owned(), value]);
        }
    }
    let begins = purpose == Purpose::Upgrade;
    if let Some(file) = scenario.snapshot.as_ref()
        && begins
    {
        words.extend(["--snapshot".to_owned(), file.display().to_string()]);
    }
    words.extend(waiver_words(waivers));
    // Beside operator 0.8, an upgrade writes nothing that the lock covers.
    let is_documented = cluster.profile().deletes_voters && begins;
    if !cluster.lock.is_off() && !scenario.cr_only && !is_documented {
        words.push("--as-operator".to_owned());
    }
    words
}

/// Returns the safety checks that the scenario waives. Unless `exact_waivers` is set, an
/// irreversible upgrade is accepted by default, because the user of a rehearsal wants to see it run
/// to the end.
fn waivers(scenario: &Scenario) -> Vec<Waiver> {
    let mut waivers = scenario.waivers.clone().unwrap_or_default();
    if scenario.cluster.keys_after.is_some() {
        waivers.push(Waiver::WaitForUnseal);
    }
    let said = waivers
        .iter()
        .any(|one| matches!(one, Waiver::AcceptOneWay | Waiver::AllowNoSnapshot));
    let from = &scenario.cluster.version;
    let to = &scenario.to;
    let needs_consent = is_one_way(from, to) || may_be_one_way(VersionData::built_in(), from, to);
    if !said && !scenario.exact_waivers && needs_consent {
        waivers.push(Waiver::AcceptOneWay);
        if scenario.snapshot.is_none() {
            waivers.push(Waiver::AllowNoSnapshot);
        }
    }
    waivers
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::{
        model::version::Version,
        sim::strategy::{Gate, Strategy},
    };

    fn line(scenario: &Scenario, purpose: Purpose) -> String {
        command_line(scenario, purpose).join(" ")
    }

    #[test]
    fn an_irreversible_rehearsal_adds_the_required_waivers_unless_the_scenario_sets_them() {
        let mut scenario = Scenario::undisturbed(Version::new(2, 7, 2));
        let plain = "baoctl upgrade rolling prod -n vault --to 2.7.2";
        assert_eq!(
            line(&scenario, Purpose::Upgrade),
            format!("{plain} --accept-one-way --allow-no-snapshot")
        );
        scenario.snapshot = Some("prod.snap".into());
        assert_eq!(
            line(&scenario, Purpose::Upgrade),
            format!("{plain} --snapshot prod.snap --accept-one-way")
        );
        scenario.snapshot = None;
        scenario.waivers = Some(vec![Waiver::AllowNoSnapshot]);
        assert_eq!(
            line(&scenario, Purpose::Upgrade),
            format!("{plain} --allow-no-snapshot")
        );
        scenario.to = Version::new(2, 6, 3);
        scenario.waivers = Some(vec![Waiver::AllowDowntime]);
        assert_eq!(
            line(&scenario, Purpose::Upgrade),
            "baoctl upgrade rolling prod -n vault --to 2.6.3 --allow-downtime"
        );
    }

    #[test]
    fn the_rehearsal_with_faults_starts_from_the_same_version() {
        let mut scenario = Scenario::undisturbed(Version::new(2, 6, 2));
        scenario.cluster.version = Version::new(2, 6, 1);
        assert_eq!(
            with_faults(&scenario).to_string(),
            "baoctl rehearse rolling --from 2.6.1 --to 2.6.2 --faults all --seeds 0..100"
        );
    }

    #[test]
    fn the_until_and_soak_flags_are_passed_to_upgrade_but_not_to_promote_or_rollback() {
        let mut scenario = Scenario::undisturbed(Version::new(2, 6, 3));
        scenario.cluster.strategy = Strategy::BlueGreen;
        scenario.until = Some(Gate::Ready);
        scenario.soak = Some(Duration::ZERO);
        assert_eq!(
            line(&scenario, Purpose::Upgrade),
            "baoctl upgrade bluegreen prod -n vault --to 2.6.3 --until=ready"
        );
        scenario.soak = Some(Duration::from_millis(500));
        assert!(line(&scenario, Purpose::Upgrade).ends_with(" --soak 500ms"));
        scenario.soak = Some(Duration::from_secs(30));
        assert_eq!(
            line(&scenario, Purpose::Upgrade),
            "baoctl upgrade bluegreen prod -n vault --to 2.6.3 --until=ready --soak 30s"
        );
        assert_eq!(
            line(&scenario, Purpose::Promote),
            "baoctl upgrade promote prod -n vault"
        );
        assert_eq!(
            line(&scenario, Purpose::GoBack),
            "baoctl upgrade rollback prod -n vault"
        );
    }
}
