//! Asks for the access that an upgrade lacks, and then runs it.

use super::{Ended, on_screen};
use crate::{
    commands::{
        connect::{Destinations, Use},
        dialog::{Dialog, Flags, RealSession},
        preflight::{first_observation::FirstObservation, reading::Reading},
        process::run_id::nonce,
        request::Request,
    },
    decide::run_choice::work::{Aim, Purpose, Work},
    error::Error,
    model::run::intent::DriverChange,
    ui::audience::Audience,
};

pub(super) async fn run(
    request: &Request,
    destinations: Destinations,
    mut session: RealSession,
) -> Result<Ended, Error> {
    let change = &request.change;
    // With `--cr-only`, baoctl writes nothing that the operator locks.
    session.kubernetes.needs_impersonation &=
        request.driver_change != DriverChange::FromOperatorLater;
    let flags = Flags {
        target: &request.target,
        access: &change.access,
        lock: change.lock.clone(),
        used: Use::Upgrade(&change.waivers),
        step_down: change.run.step_down_via.into(),
        purpose: None,
    };
    let dialog = Dialog::begin(request.screen, destinations, &session, flags)?;
    let is_needed =
        async |session: &RealSession| is_run_due(request, session).await.unwrap_or_default();
    let work = async |session: &RealSession| {
        session.announce_credentials(request.screen);
        on_screen(request, session, Audience::Person(Vec::new())).await
    };
    dialog.run(session, None, is_needed, work).await
}

/// A command that is refused, or has nothing to do, must not ask for an administrator's token.
async fn is_run_due(request: &Request, session: &RealSession) -> Result<bool, Error> {
    let aim = Aim {
        goal: &request.goal,
        driver_change: request.driver_change,
        policy: &request.policy(),
        purpose: Purpose::DryRun,
    };
    let first = Box::pin(FirstObservation::take(session, &nonce())).await?;
    let reading = Box::pin(Reading::take(session, first, aim, None)).await?;
    Ok(matches!(reading.next_work(aim), Ok(Work::Run(_))))
}
