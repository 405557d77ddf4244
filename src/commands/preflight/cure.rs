//! Finds the servers that an upgrade replaces before it chooses a run.

use std::time::Duration;

use super::first_observation::FirstObservation;
use crate::{
    bao::Transport,
    commands::connect::session::{KubeSession, Session},
    decide::{
        assessment::assess,
        facts::cure,
        run_choice::{self, Goal, cure::DataVersion},
    },
    engine::{
        data_version,
        examine::{Examine as _, Occasion},
    },
    error::Error,
    model::{
        assessment::ProblemId,
        evidence::Evidence,
        names::PodRef,
        observation::Observation,
        pending_change::{Pending, PendingChange},
        record::RunRecord,
        template_revision::TemplateRevision,
        workload::Workload,
    },
    ports::{Clock, of_requests, within},
};

pub(crate) struct Cure {
    /// Lowest ordinal first, as Kubernetes recreates them.
    pub(crate) pods: Vec<PodRef>,
    /// The run for the checks. It is never stored.
    pub(crate) run: RunRecord,
    pub(crate) pending: Pending,
}

#[derive(Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// With the pending change of a proposal, which the observation then has in place of the live template.
    Check(Option<&'a Pending>),
    /// This can run a helper pod.
    Replace,
}

pub(crate) async fn find<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    first: &FirstObservation,
    goal: &Goal,
    purpose: Purpose<'_>,
) -> Result<Option<Cure>, Error> {
    let observed = &first.observed;
    let (
        Goal::To {
            version,
            image: None,
        },
        Some(_),
    ) = (goal, cure::candidates(observed).next())
    else {
        return Ok(None);
    };
    let mut evidence = session.examiner().examine(observed, Occasion::Report).await;
    if let Purpose::Check(Some(pending)) = purpose {
        evidence.pending = pending.clone();
    }
    if matches!(purpose, Purpose::Replace)
        && Box::pin(refresh_keys(&session.kubernetes, observed, &evidence)).await
    {
        evidence = session.examiner().examine(observed, Occasion::Report).await;
    }
    let names = assess(observed, &evidence).to_cure;
    let pods: Vec<PodRef> = names
        .iter()
        .filter_map(|it| Some(observed.pod(it)?.pod.clone()))
        .collect();
    if pods.is_empty() {
        return Ok(None);
    }
    let (mut history, mut data) = (Vec::new(), DataVersion::NotRead);
    if let Some(set) = observed.voters.known()
        && !set
            .pods
            .iter()
            .any(|it| cure::may_have_served(it, observed))
    {
        let kubernetes = &session.kubernetes;
        history = Box::pin(read_history(kubernetes, set)).await;
        let had_other_image = history.is_empty() || history.iter().any(|it| it.image != set.image);
        if had_other_image && matches!(purpose, Purpose::Replace) {
            let read = match evidence.servers().iter().find(|it| it.pod == pods[0].name) {
                Some(server) if !session.is_simulated => {
                    Box::pin(data_version::read(
                        kubernetes.kube.as_ref(),
                        &kubernetes.clock,
                        set,
                        server,
                    ))
                    .await
                }
                _ => None,
            };
            data = read.map_or(DataVersion::Unreadable, DataVersion::Known);
        }
    }
    Ok(Some(Cure {
        pods,
        run: run_choice::cure::new_record(version.as_ref(), &history, &data, &first.beginning())?,
        pending: evidence.pending,
    }))
}

/// A pipeline runs seconds after it has restored a key, and the kubelet can take a minute to mount that.
/// It does so at once for a pod that changes. Returns whether a file may now differ.
async fn refresh_keys<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    observed: &Observation,
    evidence: &Evidence,
) -> bool {
    const MOUNTED: Duration = Duration::from_secs(5);
    let (assessment, clock, mut has_changed) =
        (assess(observed, evidence), &kubernetes.clock, false);
    for (pod, change) in evidence.pending.changes() {
        if matches!(change, PendingChange::Nothing | PendingChange::Labels(_))
            && !assessment.to_cure.contains(&pod.name)
            && assessment
                .condition_of(&pod.name)
                .is_some_and(|it| it.id == ProblemId::UnsealFailing)
        {
            let write = kubernetes.kube.mark_compared(pod, clock.wall());
            has_changed |= within(clock, kubernetes.request_timeout, write)
                .await
                .is_ok();
        }
    }
    if has_changed {
        clock.sleep(MOUNTED).await;
    }
    has_changed
}

async fn read_history<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    set: &Workload,
) -> Vec<TemplateRevision> {
    let read = async {
        match kubernetes.kube.read_revisions(set).await {
            Ok(all) if !all.is_empty() => Ok(all),
            _ => kubernetes.kube.read_named_revisions(set).await,
        }
    };
    within(
        &kubernetes.clock,
        of_requests(kubernetes.request_timeout),
        read,
    )
    .await
    .unwrap_or_default()
}
