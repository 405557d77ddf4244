//! Turns what each check has found into its final verdict. No other code changes a verdict after its row.

use super::{
    Preflight, Restart, blocked, excuse, problems::Problems, proposal, read_only, scaling::Scaling,
    unanswered, without_raft,
};
use crate::model::check::finding::{self, Finding};

pub(super) fn conclude(preflight: &Preflight<'_>, mut findings: Vec<Finding>) -> Vec<Finding> {
    correct_facts(preflight, &mut findings);
    apply_excuses(preflight, findings)
}

/// Adds what a single check cannot know. This precedes the waivers, so that a waived cause still explains the
/// checks that it has blocked.
fn correct_facts(preflight: &Preflight<'_>, findings: &mut [Finding]) {
    let problems = Problems::new(preflight);
    problems.enforce(preflight, findings);
    without_raft::adapt(preflight, findings);
    unanswered::mark(preflight, findings);
    blocked::link(preflight, &problems, findings);
}

/// Decides which findings stop this command.
fn apply_excuses(preflight: &Preflight<'_>, findings: Vec<Finding>) -> Vec<Finding> {
    let scaling = Scaling::of(preflight);
    let excused = findings
        .into_iter()
        .map(|it| excuse::apply(preflight, scaling.as_ref(), it));
    let mut findings: Vec<Finding> = excused.collect();

    // These findings summarize the others.
    let answers = proposal::check(preflight, scaling.as_ref(), &findings);
    finding::update(&mut findings, answers);
    if read_only::applies(preflight) {
        let has_trial = preflight.has_trial() && preflight.restart() == Restart::ByRun;
        read_only::adapt(preflight, has_trial, &mut findings);
    }
    findings
}
