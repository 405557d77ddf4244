//! What `--any-cluster` varies beyond a scenario: baoctl's flags, and the cluster's starting state.

use std::{io, time::Duration};

use super::{command_line::Purpose, process::USER};
use crate::{
    engine::Verifier,
    model::run::verification::VerifyContext,
    ports::{Execution, VerifyCommand},
    sim::{
        rng::SimRng,
        scenario::Scenario,
        world::{Shared, World},
    },
};

/// The hash multiplier that decides which seeds get a variation, which about half of them do. With
/// this value, the seeds in the regression tests get no variation, so they still reproduce the runs
/// that once failed.
const SELECTOR: u64 = 0x1cee_df5b_351e_2db9;

/// The extra flags and the starting state of one rehearsal. The default leaves the scenario
/// unchanged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Variation {
    /// Passes `--snapshot`, and backdates any recorded snapshot before each command so that baoctl
    /// takes a new one.
    pub(super) snapshot: bool,
    /// Passes `--verify` to each command.
    verify: bool,
    /// Rolls back with `upgrade rollback` instead of the equivalent `upgrade rolling --to`.
    rollback_command: bool,
    start: Start,
}

/// The cluster's state at the first command.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Start {
    #[default]
    Idle,
    /// The chart cluster uses `RollingUpdate`. If Helm has changed its template, the rollout is held.
    RollingUpdate,
    /// The spec and the status name the target version, but the image contains an older one.
    StaleImage,
    /// The operator has been upgrading for `span`, and each command has `--take-over`.
    Operator {
        span: Duration,
        keeps_running: bool,
        /// Whether an earlier upgrade left PVCs with the names that the green pods will use.
        earlier_claims: bool,
    },
}

impl Variation {
    pub(super) fn draw(scenario: &Scenario, seed: u64) -> Self {
        let hash = seed.wrapping_add(1).wrapping_mul(SELECTOR);
        if (hash ^ (hash >> 32)).wrapping_mul(SELECTOR) >> 63 == 0 {
            return Self::default();
        }
        let mut rng = SimRng::seeded(seed ^ SELECTOR);
        let cluster = &scenario.cluster;
        let longest = Duration::from_secs(if cluster.is_blue_green() { 120 } else { 30 });
        let operator = Start::Operator {
            span: rng.between(Duration::from_secs(1), longest),
            keeps_running: rng.permille(500),
            earlier_claims: cluster.is_blue_green() && rng.permille(300),
        };
        let start = match rng.below(20) {
            0..=13 if cluster.is_chart() => Start::RollingUpdate,
            _ if cluster.is_chart() => Start::Idle,
            0 => Start::StaleImage,
            1..=10 => operator,
            _ => Start::Idle,
        };
        Self {
            snapshot: rng.permille(600) && !scenario.has_no_token(),
            verify: rng.permille(500),
            rollback_command: !cluster.is_chart() && rng.permille(600),
            start,
        }
    }

    /// Brings the cluster to its state at the first command.
    pub(super) fn prepare(self, world: &mut World, scenario: &Scenario) {
        match self.start {
            Start::Idle => {}
            Start::RollingUpdate => world.use_rolling_update((!scenario.set_image).then_some(USER)),
            Start::StaleImage => world.name_target_without_image(scenario),
            Start::Operator {
                span,
                keeps_running,
                earlier_claims,
            } => {
                if earlier_claims {
                    world.keep_earlier_claims(scenario.cluster.replicas);
                }
                world.let_operator_upgrade(scenario, span);
                if !keeps_running {
                    world.operator.kill();
                }
            }
        }
    }

    /// If the operator started the upgrade and baoctl wrote nothing, tells the invariant checker
    /// that the operator is responsible for the outcome.
    pub(super) fn finish(self, world: &mut World) {
        if matches!(self.start, Start::Operator { .. }) && world.crash().writes() == 0 {
            world.oracle.hand_over();
        }
    }

    /// Whether the first command is already a rollback.
    pub(super) fn starts_with_rollback(self, scenario: &Scenario) -> bool {
        scenario.back && self.rollback_command && matches!(self.start, Start::Operator { .. })
    }

    /// Adapts the scenario's command line.
    pub(super) fn apply(self, words: &mut Vec<String>, purpose: Purpose, scenario: &Scenario) {
        if purpose == Purpose::GoBack && self.rollback_command {
            "rollback".clone_into(&mut words[2]);
            for flag in ["--to", "--order"] {
                if let Some(place) = words.iter().position(|word| word == flag) {
                    words.drain(place..=place + 1);
                }
            }
        }
        let file = scenario.snapshot.as_ref();
        if let Some(file) = file
            && self.snapshot
            && purpose == Purpose::GoBack
        {
            words.extend(["--snapshot".to_owned(), file.display().to_string()]);
        }
        if matches!(self.start, Start::Operator { .. }) {
            words.push("--take-over".to_owned());
        }
        if self.verify {
            words.extend(["--verify", "smoke-test"].map(str::to_owned));
        }
    }
}

/// Returns the simulated verifier, which runs instead of any `--verify` command.
pub(super) fn simulated_verifier(world: &Shared, timeout: Duration) -> Verifier {
    Verifier::new(Box::new(SmokeTest(world.clone())), timeout)
}

/// A simulated smoke test. Like a real login, it succeeds if the cluster has an active server.
#[derive(Clone)]
struct SmokeTest(Shared);

impl std::fmt::Debug for SmokeTest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SmokeTest")
    }
}

impl VerifyCommand for SmokeTest {
    fn start(&self, _: &VerifyContext) -> io::Result<Box<dyn Execution>> {
        Ok(Box::new(self.clone()))
    }
}

impl Execution for SmokeTest {
    fn result(&mut self) -> Option<Result<(), String>> {
        Some(match self.0.lock().servers.truth().active {
            Some(_) => Ok(()),
            None => Err("exited with code 1".to_owned()),
        })
    }

    fn into_output(self: Box<Self>) -> Vec<String> {
        Vec::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        model::version::Version,
        sim::{fault_generator::any_cluster, scenario::OperatorState},
    };

    fn drawn(seed: u64) -> (Scenario, Variation) {
        let scenario = Scenario::undisturbed(Version::new(2, 7, 2));
        let scenario = any_cluster(&scenario, &mut SimRng::seeded(seed ^ 0xc105));
        let variation = Variation::draw(&scenario, seed);
        (scenario, variation)
    }

    #[test]
    fn some_seed_combines_rollback_snapshot_and_verify_on_each_recent_operator() {
        for operator in [
            OperatorState::V0_6,
            OperatorState::V0_7,
            OperatorState::V0_8,
        ] {
            let has_all = |(scenario, it): (Scenario, Variation)| {
                scenario.cluster.operator == operator
                    && it.starts_with_rollback(&scenario)
                    && it.snapshot
                    && it.verify
            };
            assert!((0..2000).map(drawn).any(has_all), "{operator:?}");
        }
    }

    #[test]
    fn regression_seeds_enable_no_random_scenario_variations() {
        for seed in [443, 1009, 2446, 100_961, 1_002_287, 8_100_169, 8_100_432] {
            assert_eq!(drawn(seed).1, Variation::default(), "{seed}");
        }
    }
}
