//! The look by which a command decides what there is to do.

use super::{
    first_reads::{PATIENCE, PAUSE},
    session::Session,
};
use crate::{
    bao::Transport,
    engine,
    model::observation::Observation,
    ports::{Clock, Freshness},
};

/// Looks, again for as long as the template that the pods are to follow has no revision:
/// `helm upgrade` is done before the StatefulSet's controller has seen what it wrote, and
/// until then every pod seems to be new.
pub(crate) async fn first_observation<T: Transport, C: Clock + 'static>(
    session: &Session<T, C>,
) -> Observation {
    let clock = &session.kubernetes.clock;
    let began = clock.monotonic();
    loop {
        let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        let waited = clock.monotonic().saturating_sub(began);
        if observed.knows_the_template() || waited + PAUSE > PATIENCE {
            return observed;
        }
        tracing::info!("the StatefulSet controller has not observed the template yet; retrying");
        clock.sleep(PAUSE).await;
    }
}
