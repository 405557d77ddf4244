//! Waits until the unpaused operator has accepted the result of an upgrade or a repair.

use std::time::Duration;

use super::connect::session::Session;
use crate::{
    bao::Transport,
    decide::operator::{
        acceptance::{Acceptance, PATIENCE, judge},
        problems::operator_failing,
        reconciliation::last_error,
    },
    engine,
    engine::Stop,
    error::Error,
    model::{advice::command::Command, exit_code::ExitCode, operator::status::ControllerError},
    ports::{Clock, Freshness},
};

const PAUSE: Duration = Duration::from_millis(250);

/// Returns a warning if no operator runs. `done` says what the command has achieved. An error that is
/// `known` from before the command does not fail it.
pub(super) async fn await_operator<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    stop: &Stop,
    done: &str,
    known: Option<&ControllerError>,
) -> Result<Option<String>, Error> {
    if !(session.cluster.operator()).is_some_and(|it| it.profile.records_applied_spec()) {
        return Ok(None);
    }
    let clock = &session.kubernetes.clock;
    let began = clock.monotonic();
    let status = Command::baoctl("status", &session.cluster.reference).arg("--check");
    let failed = |code, why: &str| Error::new(code, format!("{done}, but {why}"));
    let mut generation = None;
    let error = loop {
        let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        let cluster = observed.cluster.known();
        generation = generation.or(cluster.map(|it| it.generation));
        let reported = cluster.and_then(last_error);
        if known
            .zip(reported)
            .is_some_and(|(old, new)| old.reason == new.reason)
        {
            return Ok(None);
        }
        let waited = clock.monotonic().saturating_sub(began);
        match judge(&observed, generation.unwrap_or_default(), waited) {
            Acceptance::Settled => return Ok(None),
            Acceptance::Silent => {
                let warning = "the operator has not responded, so baoctl cannot tell whether it \
                               accepts the result. Check that it runs";
                return Ok(Some(warning.to_owned()));
            }
            Acceptance::Withheld(Some(error)) => {
                let problem = operator_failing(error);
                break failed(ExitCode::Halted, &problem.message).steps(problem.next_steps);
            }
            Acceptance::Withheld(None) => {
                let seconds = PATIENCE.as_secs();
                let why = format!("the operator has not applied the spec within {seconds} s");
                break failed(ExitCode::Halted, &why).hint("Read the operator's log");
            }
            Acceptance::Unknown => {
                let why = "baoctl cannot read whether the operator accepts the result";
                break failed(ExitCode::Halted, why);
            }
            Acceptance::Pending => {}
        }
        if let Some((why, _)) = stop.requested() {
            break failed(
                why.exit_code(),
                "the operator has not accepted the result yet",
            );
        }
        clock.sleep(PAUSE.max(waited / 10)).await;
    };
    Err(error.run("To check the cluster again", status))
}
