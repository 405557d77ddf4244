//! Runs the model checker and prints counterexamples.

use std::{fmt::Debug, hash::Hash, time::Instant};

use stateright::{Checker, HasDiscoveries, Model};

/// The name of the only property for which the checker must find an example: a finished run.
pub(crate) const DONE: &str = "done";

/// A model whose traces can be printed.
pub(crate) trait Told: Model + Send + Sync + Sized + 'static
where
    Self::State: Clone + Debug + Hash + Send + Sync + 'static,
{
    /// Formats the state as one line of a trace.
    fn brief(&self, state: &Self::State) -> String;

    /// Returns the states that follow if no further fault occurs, for the trace of a failure.
    fn fair_run(&self, from: &Self::State) -> Vec<Self::State>;
}

/// Explores all reachable states. Returns their number, and whether every property holds.
pub(crate) fn explore<M: Told>(name: &str, model: M) -> (usize, bool)
where
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq,
{
    let began = Instant::now();
    let checker = model
        .checker()
        .threads(1)
        .finish_when(HasDiscoveries::AnyFailures)
        .spawn_dfs()
        .join();
    let states = checker.unique_state_count();
    println!(
        "{name}: {states} states, {} steps, {:.1} s",
        checker.state_count(),
        began.elapsed().as_secs_f64()
    );
    let found = checker.discoveries();
    for (property, path) in &found {
        if *property != DONE {
            tell(property, checker.model(), &path.clone().into_vec());
        }
    }
    (states, found.len() == 1 && found.contains_key(DONE))
}

/// Returns the properties that a model with an injected bug violates, and the number of states
/// explored.
pub(crate) fn violated<M: Told>(model: M) -> (Vec<&'static str>, usize)
where
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq,
{
    let checker = model
        .checker()
        .threads(1)
        .finish_when(HasDiscoveries::AnyFailures)
        .spawn_dfs()
        .join();
    let mut violated: Vec<&str> = checker.discoveries().into_keys().collect();
    violated.sort_unstable();
    (violated, checker.unique_state_count())
}

/// Prints the end of a counterexample, and the states that follow if no further fault occurs.
fn tell<M: Told>(property: &str, model: &M, path: &[(M::State, Option<M::Action>)])
where
    M::State: Clone + Debug + Hash + Send + Sync + 'static,
    M::Action: Debug,
{
    println!("VIOLATED {property}");
    let from = path.len().saturating_sub(30);
    for (state, taken) in &path[from..] {
        println!("{}\n  {taken:?}", model.brief(state));
    }
    let run = path.last().map(|(last, _)| model.fair_run(last));
    for state in run.iter().flatten() {
        println!("  then {}", model.brief(state));
    }
}
