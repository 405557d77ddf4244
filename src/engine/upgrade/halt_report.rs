//! Builds the report for a halted run: the evidence, and the commands to run next.

use std::time::Duration;

use crate::{
    decide::{
        assessment::{Context, assess},
        diagnosis::{
            advice::Halted,
            halt_cause::{self, Diagnosis},
        },
        facts::leadership,
        safety::cluster_health::is_seen,
    },
    engine::{
        Bao, Kube, Ports,
        examine::{Examiner, Occasion},
    },
    model::{
        advice::evidence_line::EvidenceLine,
        evidence::Evidence,
        observation::Observation,
        run::{
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
    ports::{Clock, Colours},
};

/// How many events and log lines of a failed hook are shown.
const HOOK_EVENTS: usize = 3;
const HOOK_LINES: usize = 10;

/// The context of a halt, kept for choosing the next steps.
#[derive(Debug)]
pub(super) struct HaltedOn {
    /// The observation at the time of the halt.
    observed: Observation,
    diagnosis: Diagnosis,
    /// What was gathered to explain the halt. The final assessment reuses it.
    pub(super) gathered: Evidence,
}

impl HaltedOn {
    /// For a halt whose evidence was not collected.
    pub(super) fn new(observed: &Observation) -> Self {
        Self {
            observed: observed.clone(),
            diagnosis: Diagnosis::default(),
            gathered: Evidence::unread(),
        }
    }
}

/// Adds the cause and the evidence to a halt, and returns the context for choosing the next steps.
pub(super) async fn evidence<K: Kube, B: Bao, C: Clock>(
    ports: Ports<'_, K, B, C>,
    examiner: &Examiner<'_, K, B, C>,
    mut halt: Halt,

    observed: &Observation,
) -> (Halt, HaltedOn) {
    let kube = ports.kube;
    let mut on = HaltedOn::new(observed);
    if halt.reason == HaltReason::HookFailed
        && let Some(Some(job)) = observed.hook.known()
    {
        let evidence = kube.hook_evidence(job).await;
        let events = evidence.events.iter().take(HOOK_EVENTS);
        halt.evidence
            .extend(events.map(|it| EvidenceLine::Other(format!("event: {it}"))));
        let last = evidence.log.len().saturating_sub(HOOK_LINES);
        let lines = evidence.log[last..].iter();
        halt.evidence
            .extend(lines.map(|line| EvidenceLine::log(None, line)));
    }
    if !halt.is_by_another() {
        on.gathered = examiner
            .examine(observed, Occasion::Run(halt.pod.as_ref()))
            .await;
        let context = Context {
            observed,
            evidence: &on.gathered,
        };
        on.diagnosis = halt_cause::diagnose(&mut halt, context, &assess(observed, &on.gathered));
    }
    (halt, on)
}

/// Adds the next steps, based on the current state, because a leader may have been elected while
/// the halt was written. Falls back to the state at the halt if the cluster cannot be observed.
pub(super) fn advise(
    halt: &mut Halt,
    on: HaltedOn,
    now: Observation,
    run: &RunRecord,
    start_timeout: Duration,
) {
    let was_led = leadership::find_followed(&on.observed).is_some();
    let observed = if is_seen(&now) && now.cluster.known().is_some() {
        Observation {
            // Keep the earlier results of asking the servers whether they could lead. A new
            // observation lacks them, because they are requested only before a step-down.
            candidates: on.observed.candidates,
            ..now
        }
    } else {
        on.observed
    };
    if let Some(cluster) = observed.cluster.known() {
        let mut diagnosis = on.diagnosis;
        // A remedy that was safe with a leader may not be safe without one, and the reverse.
        if leadership::find_followed(&observed).is_some() != was_led {
            diagnosis.drop_remedies();
        }
        let halted = Halted {
            halt,
            image_in_question: !diagnosis.clears_image,
            cluster: &cluster.reference,
            run,
            observed: &observed,
        };
        let steps = halted.after(diagnosis, start_timeout);
        halt.advise(assess(&observed, &on.gathered).permitted(&steps));
    }
}
