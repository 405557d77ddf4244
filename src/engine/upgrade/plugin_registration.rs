//! Keeps a run from repeating a step-down that a plugin defeats. Only a leader registers plugins, so
//! no check of a standby finds this, and each attempt stops writes for about ten seconds.

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        Decision,
        facts::server_log::{self, REGISTRATION_ERROR},
        safety::leader_candidates,
    },
    engine::Kube,
    model::{
        halt::{Halt, HaltReason, log_evidence},
        halt_cause::HaltCause,
        observation::Observation,
    },
    ports::{BaoNodes, Clock, Workloads},
};

impl<K: Kube, B: BaoNodes, C: Clock> Engine<'_, K, B, C> {
    pub(super) async fn with_registration_checked(
        &self,
        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        for pod in leader_candidates::failed_successors(&decision, &self.world(run_state, observed))
        {
            let log = self.ports.kube.log_lines(pod, REGISTRATION_ERROR).await;
            if let Some(cause) = server_log::cause(&log) {
                let name = &pod.pod.name;
                let mut halt = Halt::new(
                    HaltReason::StepDownFailed,
                    format!("{name} was elected, but {}", cause.what),
                )
                .about(name);
                halt.evidence.push(log_evidence(None, cause.line));
                run_state.cause = Some(HaltCause::Plugin);
                return Decision::Halt(halt);
            }
        }
        decision
    }
}
