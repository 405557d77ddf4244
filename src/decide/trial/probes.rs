//! Judges the probes that a trial has tried.

use crate::model::{
    advice::evidence_line::EvidenceLine,
    kubernetes::probe::{Probe, ProbeKind, ProbeRun},
    trial::{Outcome, Stage, Symptom},
};

/// `failure` names the probe, as in `its liveness probe: GET / returns 404`.
pub(crate) fn failed(failure: &str, evidence: Vec<String>) -> Outcome {
    Outcome::Failed(Symptom {
        stage: Stage::Design,
        what: format!("it fails {failure}"),
        is_about_seal: false,
        evidence,
    })
}

fn failed_command(kind: ProbeKind, run: &ProbeRun) -> Outcome {
    let evidence = run
        .last_line
        .iter()
        .map(|it| EvidenceLine::log(Some("probe"), it).to_string());
    let failure = format!(
        "its {kind} probe, whose command exits with code {}",
        run.code
    );
    failed(&failure, evidence.collect())
}

/// Judges a command that works with the running image. It runs without a server, so only a missing program
/// counts.
pub(crate) fn of_kept(kind: ProbeKind, run: &ProbeRun) -> Option<Outcome> {
    matches!(run.code, 126 | 127).then(|| failed_command(kind, run))
}

/// Judges a new command, and returns why its result shows nothing. A script can name the usual port, on which
/// the trial's server does not listen, and the trial's pod can have less CPU than a server.
pub(crate) fn of_changed(probe: &Probe, run: &ProbeRun) -> Result<Option<String>, Outcome> {
    let kind = probe.kind;
    match run {
        ProbeRun { code: 0, took, .. } => Ok((*took > probe.timeout).then(|| {
            format!(
                "the {kind} probe takes {:.1} s, but its timeoutSeconds is {}",
                took.as_secs_f32(),
                probe.timeout.as_secs()
            )
        })),
        ProbeRun {
            was_refused: true, ..
        } => Ok(Some(format!(
            "the {kind} probe connects to an address at which the throwaway server does not listen"
        ))),
        _ => Err(failed_command(kind, run)),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::model::kubernetes::probe::Target;

    #[test]
    fn a_command_counts_against_the_change_unless_the_trial_explains_its_failure() {
        let probe = &Probe {
            kind: ProbeKind::Liveness,
            target: Target::Command(Vec::new()),
            timeout: Duration::from_secs(1),
        };
        for (code, was_refused, seconds, expected) in [
            (0, false, 1, (false, "passes")),
            (0, false, 2, (false, "is doubtful")),
            (1, false, 0, (false, "fails")),
            (1, true, 0, (false, "is doubtful")),
            (127, false, 0, (true, "fails")),
        ] {
            let run = &ProbeRun {
                code,
                last_line: None,
                was_refused,
                took: Duration::from_secs(seconds),
            };
            let if_changed = match of_changed(probe, run) {
                Ok(None) => "passes",
                Ok(Some(_)) => "is doubtful",
                Err(_) => "fails",
            };
            let fails_if_kept = of_kept(probe.kind, run).is_some();
            assert_eq!((fails_if_kept, if_changed), expected, "{run:?}");
        }
    }
}
