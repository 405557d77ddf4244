//! Formats the results of a rehearsal's invariant checks.

use super::{
    document::{Invariant, Judgement},
    wording::count,
};

/// Returns a summary line, followed by a line for each invariant if `wordy` is set.
pub fn lines(invariants: &[Invariant], wordy: bool) -> Vec<String> {
    // The list is empty in recordings from release 001a41e, which did not store these results.
    if invariants.is_empty() {
        return vec!["this recording has no results for individual invariants".to_owned()];
    }
    let held = of(invariants, Judgement::Held);
    let mut parts = vec![format!("{} held", count(held, "invariant"))];
    for (outcome, text) in [
        (Judgement::Violated, "violated"),
        (Judgement::NoOccasion, "not exercised"),
        (Judgement::NotJudged, "not checked"),
    ] {
        let number = of(invariants, outcome);
        if number > 0 {
            parts.push(format!("{number} {text}"));
        }
    }
    let mut lines = vec![parts.join(", ")];
    if wordy {
        lines.extend(invariants.iter().map(line));
    }
    lines
}

fn of(invariants: &[Invariant], outcome: Judgement) -> u64 {
    let such = invariants.iter().filter(|one| one.outcome == outcome);
    such.count() as u64
}

fn line(invariant: &Invariant) -> String {
    let Invariant {
        id, says, checks, ..
    } = invariant;
    let what = match invariant.outcome {
        Judgement::Violated => "violated".to_owned(),
        Judgement::Held => count(*checks, "check"),
        Judgement::NoOccasion => "not exercised".to_owned(),
        Judgement::NotJudged => {
            let why = invariant.why.as_deref().unwrap_or_default();
            format!("not checked: {why}")
        }
    };
    format!("{id:<4} {says} ({what})")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unchecked_invariants_are_not_reported_as_held() {
        let one = |id: &str, outcome, checks| Invariant {
            id: id.to_owned(),
            says: "it is so".to_owned(),
            outcome,
            checks,
            why: (outcome == Judgement::NotJudged).then(|| "nobody looks".to_owned()),
        };
        let all = [
            one("S1", Judgement::Held, 7),
            one("S2", Judgement::Held, 1),
            one("R8", Judgement::NoOccasion, 0),
            one("L3", Judgement::NotJudged, 0),
        ];
        assert_eq!(
            lines(&all, false),
            ["2 invariants held, 1 not exercised, 1 not checked"]
        );
        assert_eq!(
            lines(&all, true)[1..],
            [
                "S1   it is so (7 checks)",
                "S2   it is so (1 check)",
                "R8   it is so (not exercised)",
                "L3   it is so (not checked: nobody looks)",
            ]
        );
        let bad = [one("S1", Judgement::Violated, 1)];
        assert_eq!(lines(&bad, false), ["0 invariants held, 1 violated"]);
    }
}
