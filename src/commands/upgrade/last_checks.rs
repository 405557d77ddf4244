//! The checks that follow the confirmation, because they create a pod or can leave a request behind.

use crate::{
    bao::Transport,
    commands::{
        connect::session::Session,
        output::show::Show,
        trial::{LeaderAccess, Planned, Tried},
    },
    decide::{
        facts::cluster_ids,
        safety::{irreversible, seal},
    },
    engine,
    model::{
        check_id, finding::Finding, observation::Observation, record::RunRecord,
        seal_service::SealTest,
    },
    ports::{Clock, Freshness, Probes as _},
    ui::Screen,
};

/// Runs the trial, if there is one. If no server is spare and nothing has shown that the seal works,
/// also asks the leader.
pub(super) async fn run_trial_and_seal_test<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    trial: Option<&Planned<'_, C>>,
    (run, observed): (&RunRecord, &Observation),
    (screen, show): (Screen, &mut Show),
) -> Tried {
    let mut tried = Tried::default();
    if let Some(trial) = trial {
        show.settle();
        let access = LeaderAccess::SnapshotAndSealTest;
        tried = Box::pin(trial.announced(screen, session, observed, access)).await;
    }
    let (nodes, findings) = (&session.nodes, &mut tried.findings);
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
    tried
}

/// The confirmation and the trial take time, in which a pod can restart with the new version.
pub(super) async fn check_plan_is_current<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    (run, planned): (&RunRecord, &Observation),
) -> Option<Finding> {
    let now = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
    irreversible::may_outrun_snapshot(run, planned, &now).then(|| {
        let message = format!(
            "a pod has restarted with {} since the plan was made, so the snapshot may come too \
             late to return to {}",
            run.target.version, run.from
        );
        Finding::fail(check_id::BACKUP_SNAPSHOT, message)
            .remedy("Keep any earlier snapshot, and repeat this command to see the new plan")
    })
}
