//! Looks at the cluster until every check of preflight can be evaluated.

use std::time::Duration;

use crate::{
    bao::Transport,
    decide::preflight::{Supplement, only_unknown},
    engine,
    model::{finding::Finding, observation::Observation, record::RunRecord, survey::Survey},
    ports::{Clock, Freshness},
};

use super::{
    first_reads::{PATIENCE, PAUSE},
    reach::Reach,
};

/// The inputs of the checks that the survey does not carry.
pub(super) fn supplement<T: Transport, C: Clock + 'static>(reach: &Reach<T, C>) -> Supplement {
    Supplement {
        image_failure_policy: reach.side.kube.image_failure_policy(),
        login_failure: reach.nodes.login_failure(),
    }
}

/// Surveys and judges, again for as long as `patience` while some check could not be
/// evaluated and none has failed. `judge` may fit the record to what is seen.
pub(super) async fn evaluated<T: Transport, C: Clock + 'static>(
    (reach, patience): (&Reach<T, C>, Duration),
    mut observed: Observation,
    record: &mut RunRecord,
    mut judge: impl FnMut(&mut RunRecord, &Survey) -> Vec<Finding>,
) -> (Survey, Vec<Finding>) {
    let clock = &reach.side.clock;
    let began = clock.monotonic();
    loop {
        let survey = engine::survey(reach.ports(), observed, record, &reach.access);
        let survey = Box::pin(survey).await;
        let findings = judge(record, &survey);
        if !again(clock, (began, patience), &findings).await {
            return (survey, findings);
        }
        observed = Box::pin(engine::observe(reach.ports(), Freshness::Fresh)).await;
    }
}

/// Does what had to wait until the login's account exists, and judges.
pub(super) async fn caught_up<T: Transport, C: Clock + 'static>(
    reach: &Reach<T, C>,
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
