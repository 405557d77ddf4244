//! Compares a rehearsal's outcome with what its scenario expects.

use crate::{
    model::{exit_code::ExitCode, run::halt::HaltReason},
    sim::scenario::Scenario,
};

/// Describes the first unmet expectation, as text that follows the word "expects".
pub(super) fn surprise(
    scenario: &Scenario,
    code: Option<ExitCode>,
    leader_moves: u32,
    halt: Option<HaltReason>,
) -> Option<String> {
    let expect = scenario.expect.as_ref()?;
    // An interruption by the user is not an outcome of the scenario.
    let stopped = |code: &ExitCode| matches!(code, ExitCode::Interrupted | ExitCode::Terminated);
    let code = code.filter(|code| !stopped(code))?.number();
    if code != expect.exit {
        return Some(format!("exit code {}, but got {code}", expect.exit));
    }
    if let Some(moves) = expect.leader_moves.filter(|moves| *moves != leader_moves) {
        return Some(format!("{moves} leader moves, but got {leader_moves}"));
    }
    let expected = expect.halt.filter(|reason| Some(*reason) != halt)?;
    let halt = halt.map_or("no halt".to_owned(), HaltReason::code);
    Some(format!("the halt {}, but got {halt}", expected.code()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::expectation::Expectation;

    #[test]
    fn an_unmet_expectation_is_reported_with_the_expected_and_actual_values() {
        let mut scenario = Scenario::undisturbed("2.7.2".parse().expect("a version"));
        let came = |scenario: &Scenario, halt| surprise(scenario, Some(ExitCode::Halted), 1, halt);
        assert_eq!(came(&scenario, None), None);
        scenario.expect = Some(Expectation {
            exit: 5,
            leader_moves: Some(1),
            halt: Some(HaltReason::PodRefused),
        });
        assert_eq!(came(&scenario, Some(HaltReason::PodRefused)), None);
        for stopped in [ExitCode::Interrupted, ExitCode::Terminated] {
            assert_eq!(surprise(&scenario, Some(stopped), 1, None), None);
        }
        assert_eq!(
            came(&scenario, Some(HaltReason::NotReplaced)).as_deref(),
            Some("the halt PodRefused, but got NotReplaced")
        );
        assert_eq!(
            came(&scenario, None).as_deref(),
            Some("the halt PodRefused, but got no halt")
        );
        if let Some(expect) = &mut scenario.expect {
            expect.leader_moves = Some(2);
        }
        assert_eq!(
            came(&scenario, None).as_deref(),
            Some("2 leader moves, but got 1")
        );
        if let Some(expect) = &mut scenario.expect {
            expect.exit = 0;
        }
        assert_eq!(
            came(&scenario, None).as_deref(),
            Some("exit code 0, but got 5")
        );
    }
}
