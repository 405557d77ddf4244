//! The checks that follow the confirmation, because they create a pod or can leave a request behind.

use crate::{
    bao::Transport,
    commands::{
        connect::session::Session,
        output::show::Show,
        trial::{LeaderAccess, Planned},
    },
    decide::{facts::cluster_ids, safety::seal},
    model::{
        finding::Finding, observation::Observation, record::RunRecord, seal_service::SealTest,
    },
    ports::{Clock, Probes as _},
    ui::Screen,
};

/// Runs the trial, if there is one. If no server is spare and nothing has shown that the seal works,
/// also asks the leader.
pub(super) async fn run<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    trial: Option<&Planned<'_, C>>,
    (run, observed): (&RunRecord, &Observation),
    (screen, show): (Screen, &mut Show),
) -> Vec<Finding> {
    let mut findings = Vec::new();
    if let Some(trial) = trial {
        show.settle();
        let access = LeaderAccess::SnapshotAndSealTest;
        findings = Box::pin(trial.announced(screen, session, observed, access)).await;
    }
    let nodes = &session.nodes;
    if !findings.iter().any(|it| it.verdict.stops())
        && !nodes.has_working_seal()
        && seal::is_tested_first(run, observed)
        && let (Some(kind), Ok(leader)) = (
            nodes.external_seal(),
            cluster_ids::leader_for_token(observed),
        )
    {
        let test = nodes.test_seal(leader).await;
        if test == SealTest::Passed {
            nodes.note_working_seal();
        }
        findings.extend(test.failure(&kind, &leader.pod.name).map(seal::refusal));
    }
    findings
}
