//! Looks at the cluster until every check of preflight can be evaluated.

use std::time::Duration;

use crate::{
    bao::Transport,
    commands::connect::{
        first_reads::{PATIENCE, PAUSE},
        session::Session,
    },
    decide::preflight::{Supplement, only_unknown},
    engine,
    model::{
        fact::Fact, finding::Finding, observation::Observation, record::RunRecord, survey::Survey,
    },
    ports::{Clock, Freshness, PortError},
};

/// The inputs of the checks that the survey does not carry.
pub(crate) fn supplement<T: Transport, C: Clock + 'static>(reach: &Session<T, C>) -> Supplement {
    Supplement {
        image_failure_policy: reach.side.kube.image_failure_policy(),
        login_failure: reach.nodes.login_failure(),
        record: reach.side.kube.supplement.borrow().clone(),
    }
}

/// Surveys and judges, again for as long as `patience` while some check could not be
/// evaluated and none has failed. `judge` may fit the record to what is seen.
pub(crate) async fn evaluated<T: Transport, C: Clock + 'static>(
    (reach, patience): (&Session<T, C>, Duration),
    mut observed: Observation,
    record: &mut RunRecord,
    mut judge: impl FnMut(&mut RunRecord, &Survey) -> Vec<Finding>,
) -> (Survey, Vec<Finding>) {
    let clock = &reach.side.clock;
    let began = clock.monotonic();
    loop {
        let survey = engine::survey(reach.ports(), observed, record, &reach.access);
        let mut survey = Box::pin(survey).await;
        if let Err(error) = Box::pin(complete_supplement(reach, record, &survey.observed)).await {
            // The run must not delete a claim whose origin is unknown.
            if record.blue_green.is_some() {
                survey.observed.colour_parts = Fact::Unknown(error.to_string());
            }
        }
        let findings = judge(record, &survey);
        if !again(clock, (began, patience), &findings).await {
            return (survey, findings);
        }
        observed = Box::pin(engine::observe(reach.ports(), Freshness::Fresh)).await;
    }
}

/// Reads the stored supplement of the record, and finds green's earlier claims if it lacks them.
async fn complete_supplement<T: Transport, C: Clock + 'static>(
    reach: &Session<T, C>,
    run: &RunRecord,
    observed: &Observation,
) -> Result<(), PortError> {
    let kube = &reach.side.kube;
    let Some(cluster) = observed.cluster.known() else {
        return Ok(());
    };
    let is_recorded = observed.recorded_run().is_some();
    if is_recorded {
        kube.load_supplement(cluster).await?;
    }
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let (Some(colours), Some(parts)) = (&run.blue_green, parts) else {
        return Ok(());
    };
    if is_recorded && kube.supplement.borrow().earlier_claims.is_some() {
        return Ok(());
    }
    let volumes = &parts.green_volumes;
    let earlier = if (is_recorded || run.took_over) && !volumes.is_empty() {
        kube.earlier_claims(cluster, colours, volumes).await?
    } else {
        volumes.iter().map(|volume| volume.uid.clone()).collect()
    };
    kube.supplement.borrow_mut().earlier_claims = Some(earlier);
    Ok(())
}

/// Does what had to wait until the login's account exists, and judges.
pub(crate) async fn caught_up<T: Transport, C: Clock + 'static>(
    reach: &Session<T, C>,
    survey: &mut Survey,
    judge: impl Fn(&Survey) -> Vec<Finding>,
) -> Vec<Finding> {
    let clock = &reach.side.clock;
    let began = clock.monotonic();
    loop {
        Box::pin(engine::catch_up(reach.ports(), survey)).await;
        let findings = judge(survey);
        if !again(clock, (began, PATIENCE), &findings).await {
            return findings;
        }
    }
}

/// Whether to look again, once it is time to.
async fn again<C: Clock>(
    clock: &C,
    (began, patience): (Duration, Duration),
    findings: &[Finding],
) -> bool {
    let waited = clock.monotonic().saturating_sub(began);
    let again = only_unknown(findings) && waited + PAUSE <= patience;
    if again {
        tracing::info!("some checks could not be evaluated; retrying");
        clock.sleep(PAUSE).await;
    }
    again
}
