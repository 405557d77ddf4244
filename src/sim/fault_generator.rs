//! Generates random faults from a seed.

use std::time::Duration;

use super::{
    commits::Part,
    crash::Side,
    fault::{Fault, Seconds},
    fault_target::FaultTarget,
    rng::SimRng,
    scenario::{OperatorState, Planned, Scenario, When},
};
use crate::model::{check::waiver::Waiver, version::Version};

/// How many random faults to generate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Amount {
    /// No faults.
    None,
    /// One or two faults.
    Some,
    /// Up to six faults from `DRAWN`, and possibly more from `ADDED`.
    All,
    /// Up to three faults, chosen from these F numbers.
    Of(Vec<u8>),
}

/// The time window for random faults. The longest fault-free upgrade finishes within it, so a later
/// fault would never be injected.
const SPAN: Duration = Duration::from_secs(90);
/// The number of writes in a fault-free upgrade of three pods.
const WRITES: u64 = 40;

/// Generates random faults for a rehearsal of `scenario`.
#[must_use]
pub fn draw(scenario: &Scenario, amount: &Amount, rng: &mut SimRng) -> Vec<Planned> {
    let most = match amount {
        Amount::None => return Vec::new(),
        Amount::Some => 2,
        Amount::All => 6,
        Amount::Of(_) => 3,
    };
    let kinds = kinds(amount);
    if kinds.is_empty() {
        return Vec::new();
    }
    let planned = |number: u8, rng: &mut SimRng| {
        let what = fault(number, scenario, rng);
        Planned {
            when: when(&what, rng),
            what,
        }
    };
    let mut drawn: Vec<Planned> = (0..=rng.below(most))
        .map(|_| {
            let pick = usize::try_from(rng.below(kinds.len() as u64)).unwrap_or(0);
            planned(kinds[pick], rng)
        })
        .collect();
    if *amount == Amount::All {
        for (number, chance) in ADDED {
            if (number != COMMIT || scenario.cluster.is_chart()) && rng.permille(chance) {
                drawn.push(planned(number, rng));
            }
        }
    }
    if scenario.has_no_token() {
        // Without a token, baoctl cannot see which servers are voters, and warns about that before
        // it starts.
        drawn.retain(|planned| {
            !matches!(planned.what, Fault::AddVoter { .. } | Fault::Demote { .. })
        });
    }
    drawn
}

/// Returns `scenario` with a random cluster size, leader, replacement order, pair of versions,
/// rollback setting and operator generation.
#[must_use]
pub fn any_cluster(scenario: &Scenario, rng: &mut SimRng) -> Scenario {
    let pick = |rng: &mut SimRng, most: u64| usize::try_from(rng.below(most)).unwrap_or(0);
    let mut drawn = scenario.clone();
    let replicas = [1, 3, 3, 5, 7][pick(rng, 5)];
    drawn.cluster.replicas = replicas;
    drawn.cluster.leader = u32::try_from(rng.below(u64::from(replicas))).unwrap_or(0);
    let order = [None, Some("reverse-ordinal"), Some("leader-last")][pick(rng, 3)];
    // The order is generated even if unused, so that a seed gives the same cluster under both
    // strategies.
    drawn.order = if scenario.cluster.strategy.is_rolling() {
        order.map(str::to_owned)
    } else {
        None
    };
    let (from, to) = [((2, 6, 2), (2, 7, 2)), ((2, 6, 1), (2, 6, 2))][pick(rng, 2)];
    drawn.cluster.version = Version::new(from.0, from.1, from.2);
    drawn.to = Version::new(to.0, to.1, to.2);
    drawn.back = rng.permille(300);
    if replicas == 1 {
        let waivers = drawn.waivers.get_or_insert_default();
        waivers.push(Waiver::AllowDowntime);
    }
    if scenario.cluster.is_chart() && rng.permille(200) {
        let waivers = drawn.waivers.get_or_insert_default();
        waivers.push(Waiver::NoToken);
    }
    if !scenario.cluster.is_chart() {
        let generations = [OperatorState::V0_6, OperatorState::V0_7];
        let mut rng = SimRng::seeded(rng.number() ^ GENERATION_STREAM);
        if let Some(operator) = generations.get(pick(&mut rng, 4)) {
            // Half of the later generation's seeds get 0.8, which has no blue/green upgrades.
            let is_newest = *operator == OperatorState::V0_7
                && !scenario.cluster.is_blue_green()
                && rng.permille(500);
            drawn.cluster.operator = if is_newest {
                OperatorState::V0_8
            } else {
                *operator
            };
        }
    }
    drawn
}

/// Selects the random stream for the operator's generation. With this value, the regression seeds
/// that predate operators 0.6 and 0.7 keep the default operator.
const GENERATION_STREAM: u64 = 0x0082_317a;

/// The F numbers in the main pool of random faults. Faults that are neither here nor in `ADDED`
/// need a more specific scenario.
pub const DRAWN: [u8; 30] = [
    1, 3, 4, 7, 9, 10, 11, 12, 16, 17, 18, 19, 20, 21, 23, 24, 25, 27, 29, 30, 32, 33, 34, 36, 37,
    39, 43, 49, 50, 51,
];

/// The F number of a commit, which only a chart cluster can get.
const COMMIT: u8 = 63;

/// Additional random faults, as pairs of F number and probability per thousand. Each is chosen
/// independently after the main pool, so that a regression seed keeps its faults and can only gain
/// more.
pub const ADDED: [(u8, u64); 11] = [
    (52, 80),
    (53, 80),
    (55, 30),
    (56, 30),
    (57, 15),
    (58, 30),
    (59, 30),
    (60, 30),
    (61, 30),
    (62, 30),
    (COMMIT, 200),
];

/// The F numbers that can be generated for `amount`.
fn kinds(amount: &Amount) -> Vec<u8> {
    match amount {
        Amount::Of(numbers) => DRAWN
            .into_iter()
            .chain(ADDED.map(|(number, _)| number))
            .filter(|number| numbers.contains(number))
            .collect(),
        _ => DRAWN.to_vec(),
    }
}

fn when(what: &Fault, rng: &mut SimRng) -> When {
    // Prefer to inject these faults at a write, where baoctl is most vulnerable.
    let at_write = matches!(
        what,
        Fault::Crash { .. }
            | Fault::Answer { .. }
            | Fault::LoseReplies { .. }
            | Fault::LoseRequests { .. }
    ) && rng.permille(700);
    if at_write {
        return When {
            write: Some(1 + rng.below(WRITES)),
            ..When::default()
        };
    }
    When {
        after: Some(whole_ms(rng.between(Duration::ZERO, SPAN))),
        ..When::default()
    }
}

fn fault(number: u8, scenario: &Scenario, rng: &mut SimRng) -> Fault {
    let on = who(scenario, rng);
    let brief = span(rng, 1, 20);
    let times = 1 + u32::try_from(rng.below(3)).unwrap_or(0);
    match number {
        3 => Fault::Suspend {
            lasts: span(rng, 5, 60),
        },
        4 => Fault::SecondDriver {},
        7 => Fault::Answer {
            status: 409,
            times,
            to: None,
        },
        9 => Fault::Answer {
            status: [429, 500, 503, 504][usize::try_from(rng.below(4)).unwrap_or(0)],
            times,
            to: None,
        },
        10 => Fault::LoseRequests { times },
        11 => Fault::LoseReplies { times },
        12 => Fault::StaleWatches { lasts: brief },
        16 => Fault::RevokeTokens {},
        17 => Fault::ApiDown { lasts: brief },
        18 => Fault::Unschedulable {
            lasts: Some(span(rng, 5, 120)),
        },
        19 => Fault::ImageMissing {},
        20 => Fault::CrashLoop { log: None },
        21 => Fault::SlowStart {
            by: Seconds(span(rng, 5, 60)),
        },
        23 => Fault::StuckTerminating { on, lasts: brief },
        24 => Fault::Drain { on },
        25 => Fault::DeletePod { on },
        27 => Fault::ControllerStalled { lasts: brief },
        29 => Fault::Unpause {},
        30 => Fault::SetVersion {
            to: "2.7.1".to_owned(),
        },
        32 => Fault::Sealed { on },
        33 => Fault::RefuseTransfer { times: 1 },
        34 => Fault::StepDown {},
        36 => Fault::KillNode { on },
        37 => Fault::CutNode { on, lasts: brief },
        39 => Fault::HoldDownload { on, lasts: brief },
        43 => Fault::SlowReplication { on, lasts: brief },
        49 => Fault::CutConnections { lasts: brief },
        50 => Fault::FreezeNode { on, lasts: brief },
        51 => Fault::CannotLead {},
        52 => Fault::AddVoter {
            id: format!("{}-lost", scenario.cluster.name),
        },
        53 => Fault::Demote { on },
        55 => Fault::RefusePods {
            lasts: Some(span(rng, 5, 120)),
        },
        56 => Fault::HoldVolume {
            on,
            lasts: Some(span(rng, 5, 300)),
        },
        57 => Fault::FailInit {},
        58 => Fault::HoldSidecar {
            lasts: Some(span(rng, 5, 120)),
        },
        59 => Fault::LoseNode {
            on,
            lasts: span(rng, 5, 400),
        },
        60 => Fault::RestartRollout {},
        61 => Fault::IgnoreStepDowns { on },
        62 => Fault::RequestPause {},
        COMMIT => Fault::Commit {
            to: if rng.permille(700) {
                Part::Config
            } else {
                Part::Template
            },
        },
        _ => Fault::Crash {
            side: Side::ALL[usize::try_from(rng.below(3)).unwrap_or(0)],
            away: None,
        },
    }
}

fn who(scenario: &Scenario, rng: &mut SimRng) -> FaultTarget {
    let cluster = &scenario.cluster;
    match rng.below(4) {
        0 => FaultTarget::Leader,
        1 => FaultTarget::Standby,
        _ => FaultTarget::Pod(format!(
            "{}-{}",
            cluster.name,
            rng.below(u64::from(cluster.replicas))
        )),
    }
}

fn span(rng: &mut SimRng, least: u64, most: u64) -> Duration {
    whole_ms(rng.between(Duration::from_secs(least), Duration::from_secs(most)))
}

/// Truncates to milliseconds, the resolution of scenario files.
fn whole_ms(span: Duration) -> Duration {
    Duration::from_millis(u64::try_from(span.as_millis()).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::version::Version;

    #[test]
    fn random_clusters_vary_the_operator_but_regression_seeds_keep_the_default() {
        let scenario = Scenario::undisturbed(Version::new(2, 7, 2));
        let operator = |seed: u64| {
            let drawn = any_cluster(&scenario, &mut SimRng::seeded(seed ^ 0xc105));
            assert_eq!(drawn.check(), Ok(()));
            drawn.cluster.operator
        };
        for expected in [
            OperatorState::Before0_4,
            OperatorState::V0_6,
            OperatorState::V0_7,
            OperatorState::V0_8,
        ] {
            assert!(
                (0..40).any(|seed| operator(seed) == expected),
                "{expected:?}"
            );
        }
        for seed in [
            120, 443, 1009, 1786, 2446, 2779, 3144, 3713, 3986, 4243, 5561, 5861, 6745, 7053, 9019,
            100_961, 102_558, 103_366, 400_157, 505_012, 1_002_287,
        ] {
            assert_eq!(operator(seed), OperatorState::Before0_4, "{seed}");
        }
    }

    #[test]
    fn generated_faults_round_trip_through_a_scenario_file() {
        let scenario = Scenario::undisturbed(Version::new(2, 7, 2));
        for seed in 0..200 {
            let drawn = draw(&scenario, &Amount::All, &mut SimRng::seeded(seed));
            assert!(!drawn.is_empty() && drawn.len() <= 6 + ADDED.len());
            let saved = Scenario {
                faults: drawn,
                ..scenario.clone()
            };
            let again = Scenario::parse(&saved.to_yaml().expect("written")).expect("read");
            assert_eq!(again, saved);
        }
    }

    #[test]
    fn only_the_requested_fault_numbers_are_generated() {
        let scenario = Scenario::undisturbed(Version::new(2, 7, 2));
        let amount = Amount::Of(vec![11, 24]);
        for seed in 0..50 {
            for planned in draw(&scenario, &amount, &mut SimRng::seeded(seed)) {
                let numbers = planned.what.numbers();
                assert!(
                    numbers.contains(&11) || numbers.contains(&24),
                    "{planned:?}"
                );
            }
        }
    }
}
