//! A sweep: runs a scenario once to count baoctl's writes, then repeats it for each write with a
//! fault injected there.

use crate::{
    cli::rehearse::RehearseArgs,
    error::Error,
    model::exit_code::ExitCode,
    sim::scenario::Scenario,
    ui::{Screen, document::RehearsalReport},
};

use super::{
    parallel::{Billing, List, Played, perform, perform_all},
    repeat::repeat,
    seeds::count,
    snapshot_file::with_own_file,
    variation::Variation,
};

/// The labels and settings of a sweep.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sweep {
    /// The command-line flag that selects this sweep.
    pub(super) flag: &'static str,
    /// The text that follows the scenario's name in the report's title.
    pub(super) title: &'static str,
    /// The progress bar's word for a finished rehearsal.
    pub(super) done: &'static str,
    /// Whether to run baoctl again after a failed preflight.
    pub(super) patient: bool,
}

impl Sweep {
    /// Runs the sweep. `points` takes the number of writes and lists the injection points. `at`
    /// builds the scenario for one point. `judge` is called after each result is added to the
    /// report, and receives the report's previous failure count.
    pub(super) fn play<P: Copy + Send + Sync>(
        self,
        (scenario, arguments): (&Scenario, &RehearseArgs),
        screen: Screen,
        points: impl FnOnce(u64) -> Vec<P>,
        at: impl Fn(&Scenario, P) -> Scenario + Sync,
        mut judge: impl FnMut(&mut RehearsalReport, P, usize, &Played),
    ) -> Result<ExitCode, Error> {
        let seed = arguments.seed;
        let again = repeat(seed, scenario, arguments);
        let billing = |scenario: Scenario, number| Billing {
            scenario: with_own_file(scenario, number),
            variation: Variation::default(),
            seed,
            repeat: again.clone().arg(self.flag),
            patient: self.patient,
        };
        let writes = perform(billing(scenario.clone(), 0), screen)?
            .rehearsed
            .writes;
        let points = points(writes);
        let report = RehearsalReport::new(format!("{}, {}", scenario.name, self.title));
        let list = List {
            length: points.len() as u64,
            done: self.done,
            within: None,
            rehearsals: (1..)
                .zip(&points)
                .map(|(number, point)| billing(at(scenario, *point), number)),
        };
        // Results arrive in list order, so they match `points`.
        let mut in_order = points.iter();
        perform_all(list, report, screen, |report, played| {
            let before = report.failures.len();
            count(report, played);
            if let Some(point) = in_order.next() {
                judge(report, *point, before, played);
            }
        })
    }
}
