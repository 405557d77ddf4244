//! The first read of the cluster's state, from which `preflight` and `upgrade` decide which upgrade
//! to start or resume.

use jiff::Timestamp;

use crate::{
    bao::Transport,
    commands::{
        connect::{
            first_reads::{PATIENCE, PAUSE},
            session::Session,
        },
        process::run_id::run_id,
    },
    decide::{facts::cure, run_choice::Beginning},
    engine,
    error::Error,
    model::{cluster::Cluster, exit_code::ExitCode, observation::Observation},
    ports::{Clock, Freshness},
};

pub(crate) struct FirstObservation {
    pub(crate) observed: Observation,
    /// The cluster from the observation or, if that read failed, as it was when the session was
    /// opened.
    pub(crate) cluster: Cluster,
    pub(crate) user: String,
    pub(crate) now: Timestamp,
    pub(crate) run_id: String,
}

impl FirstObservation {
    /// Observes the cluster, and retries for up to `PATIENCE` until the revision of the pod
    /// template is known.
    ///
    /// `helm upgrade` returns before the StatefulSet controller has processed the new template.
    /// Until the controller does so, every pod wrongly appears up to date. Likewise, a server that
    /// keeps crashing appears to run for a moment.
    pub(crate) async fn take<T: Transport, C: Clock + Clone + 'static>(
        session: &Session<T, C>,
        nonce: &str,
    ) -> Result<Self, Error> {
        let clock = &session.kubernetes.clock;
        let began = clock.monotonic();
        // No work can be chosen without the StatefulSet: it declares a chart cluster's target, and an
        // OpenBaoCluster's status can name a version that no pod runs.
        let observed = async {
            loop {
                let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
                let waited = clock.monotonic().saturating_sub(began);
                let is_settled = observed.voters.unanswered().is_none()
                    && observed.knows_the_template()
                    && !cure::is_undecided(&observed);
                if is_settled || waited + PAUSE > PATIENCE {
                    break observed;
                }
                tracing::info!(
                    "the template is not observed yet, or a server may be down; retrying"
                );
                clock.sleep(PAUSE).await;
            }
        };
        let (observed, user) = futures::join!(observed, session.kubernetes.user());
        let user = user?;
        if let Some(why) = observed.voters.unanswered() {
            let message = format!(
                "the StatefulSet of {} cannot be read: {why}",
                session.cluster.reference
            );
            return Err(Error::new(ExitCode::Unreachable, message).hint("Run this command again"));
        }
        let now = clock.wall();
        Ok(Self {
            cluster: observed.cluster.known().unwrap_or(&session.cluster).clone(),
            observed,
            user,
            now,
            run_id: run_id(now, nonce),
        })
    }

    pub(crate) fn beginning(&self) -> Beginning<'_> {
        Beginning {
            cluster: &self.cluster,
            observed: &self.observed,
            user: &self.user,
            now: self.now,
            id: &self.run_id,
        }
    }
}
