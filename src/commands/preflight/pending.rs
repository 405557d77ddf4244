//! Reads the pending change of a chart cluster.

use super::first_observation::FirstObservation;
use crate::{
    commands::connect::{
        first_reads::{PATIENCE, PAUSE},
        session::KubeSession,
    },
    decide::{
        facts::pending::find_comparable,
        run_choice::{Goal, RunChoice, work::Aim},
    },
    error::Error,
    k8s::Comparing,
    model::{
        config::{
            pending_change::{Doubt, Pending},
            server_config::Server,
        },
        exit_code::ExitCode,
        image,
        observation::Observation,
    },
    ports::{Clock, PortError, of_requests, within},
};

/// The pending change, and the configuration from which it was found.
pub(crate) struct Comparison {
    pub(crate) pending: Pending,
    /// `None` unless the pods were compared.
    pub(crate) servers: Option<Vec<Server>>,
}

impl From<Pending> for Comparison {
    fn from(pending: Pending) -> Self {
        Self {
            pending,
            servers: None,
        }
    }
}

/// Compares each pod with its replacement.
pub(crate) async fn read<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    observed: &Observation,
    comparing: Comparing<'_>,
) -> Result<Comparison, PortError> {
    let (cluster, set) = match find_comparable(observed) {
        Ok(found) => found,
        Err(pending) => return Ok(pending.into()),
    };
    let differences = Box::pin(kubernetes.kube.read_differences(cluster, set, comparing));
    let (servers, differences) = within(
        &kubernetes.clock,
        of_requests(kubernetes.request_timeout),
        differences,
    )
    .await?;
    Ok(Comparison {
        pending: Pending::of(&differences, observed),
        servers: Some(servers),
    })
}

/// Like [`read`], but repeats a request that fails, because a command must not report success then.
pub(crate) async fn read_with_retries<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    observed: &Observation,
    comparing: Comparing<'_>,
) -> Result<Comparison, Error> {
    let clock = &kubernetes.clock;
    let began = kubernetes.clock.monotonic();
    // Otherwise, the checks have the better explanation.
    let is_up = observed
        .workloads()
        .flat_map(|it| &it.pods)
        .all(|it| it.ready && !it.terminating);
    loop {
        let why = match read(kubernetes, observed, comparing).await {
            Ok(found) => match found.pending.doubt() {
                Some(Doubt::Failed(why)) if is_up => why,
                _ => return Ok(found),
            },
            Err(error) if error.is_transient() => error.to_string(),
            Err(error) => return Err(error.into()),
        };
        if clock.monotonic().saturating_sub(began) + PAUSE > PATIENCE {
            let message = format!("cannot find out what a restart would change: {why}");
            return Err(Error::new(ExitCode::Unreachable, message).hint("Run this command again"));
        }
        clock.sleep(PAUSE).await;
    }
}

/// Whether every pod gets another image, so that no comparison can change the selection.
fn replaces_every_image(observed: &Observation) -> bool {
    observed.voters.known().is_some_and(|set| {
        let tag = set.image.as_deref().and_then(image::tag);
        let other = set.outdated().filter(|it| {
            it.image
                .as_deref()
                .and_then(image::tag)
                .is_some_and(|it| Some(it) != tag)
        });
        other.count() == set.pods.len()
    })
}

/// Reads the pending change, unless the work of a command with this aim cannot depend on it.
pub(super) async fn read_for<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    first: &FirstObservation,
    aim: Aim<'_>,
) -> Result<Comparison, Error> {
    let observed = &first.observed;
    let goal = aim.goal;
    Ok(if let Err(pending) = find_comparable(observed) {
        pending.into()
    } else if observed.recorded_run().is_some() || matches!(goal, Goal::Restart) {
        // An unfinished run must be able to continue. Its checks repeat these reads.
        let read = read(kubernetes, observed, Comparing::ToApply).await;
        read.unwrap_or_else(|error| Pending::Failed(error.to_string()).into())
    } else if goal.may_begin()
        && !replaces_every_image(observed)
        && aim.choose(goal, &first.beginning()).is_ok_and(
            |it| !matches!(it, RunChoice::Run { run, .. } if run.template_image.is_some()),
        )
    {
        read_with_retries(kubernetes, observed, Comparing::ToApply).await?
    } else {
        // The goal is refused, or gives every pod another image.
        Pending::NotRead.into()
    })
}

/// Marks the pods whose configuration is still current after a write to its ConfigMap, so that a
/// read-only Role can rely on that ConfigMap again. Without the mark, that Role only knows less.
pub(crate) async fn record_comparison<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    pending: &Pending,
) {
    for pod in pending.newly_compared() {
        let write = kubernetes.kube.mark_compared(pod, kubernetes.clock.wall());
        if let Err(error) = within(&kubernetes.clock, kubernetes.request_timeout, write).await {
            tracing::debug!(%error, "could not record the comparison of the configuration");
        }
    }
}
