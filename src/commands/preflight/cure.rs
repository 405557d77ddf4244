//! Finds the servers that an upgrade replaces before it chooses a run.

use super::first_observation::FirstObservation;
use crate::{
    bao::Transport,
    commands::connect::session::{KubeSession, Session},
    decide::{
        assessment::assess,
        facts::cure,
        run_choice::{self, Goal},
    },
    engine::examine::{Examine as _, Occasion},
    error::Error,
    model::{
        names::PodRef, observation::Observation, pending_change::Pending, record::RunRecord,
        template_revision::TemplateRevision,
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

/// `proposed` is the pending change of a proposal, which `first` then has in place of the live template.
pub(crate) async fn find<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
    first: &FirstObservation,
    goal: &Goal,
    proposed: Option<&Pending>,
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
    if let Some(pending) = proposed {
        evidence.pending = pending.clone();
    }
    let names = assess(observed, &evidence).to_cure;
    let pods: Vec<PodRef> = names
        .iter()
        .filter_map(|it| Some(observed.pod(it)?.pod.clone()))
        .collect();
    if pods.is_empty() {
        return Ok(None);
    }
    let history = Box::pin(read_history(&session.kubernetes, observed)).await;
    Ok(Some(Cure {
        pods,
        run: run_choice::cure::new_record(version.as_ref(), &history, &first.beginning())?,
        pending: evidence.pending,
    }))
}

/// If no server has served in its pod, only the earlier templates show the version of the data.
async fn read_history<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    observed: &Observation,
) -> Vec<TemplateRevision> {
    let Some(set) = observed
        .voters
        .known()
        .filter(|it| !it.pods.iter().any(|it| cure::may_have_served(it, observed)))
    else {
        return Vec::new();
    };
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
