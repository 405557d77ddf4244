//! `baoctl status --watch` and `--wait`, which poll the cluster. `--watch` continues until it is
//! stopped, and `--wait` until no upgrade is running.

use std::{future::Future, pin::pin, time::Duration};

use futures::future::{Either, select};

use super::Report;
use crate::{
    cli::status::StatusArgs,
    commands::{connect::lease_holder::Silence, output::suggestions::Suggestions, shown},
    engine::Stop,
    error::Error,
    model::{assessment::Assessment, exit_code::ExitCode, fact::Fact},
    ports::Clock,
    ui::{
        Screen,
        document::{Document, UpgradeStatus},
        watched::Watched,
    },
};

/// The poll interval.
const PAUSE: Duration = Duration::from_secs(2);

/// How many consecutive polls must find the cluster forbidden or missing before `--wait` fails. An
/// API server that has just started briefly forbids every request.
const REFUSED: u32 = 3;

/// Polls the cluster and prints its status. `observe` takes one observation. `refusal` reads the
/// cluster's Kubernetes object, and returns the error if it is not a transient one.
pub(super) async fn run<F, G>(
    observe: impl Fn() -> F,
    refusal: impl Fn() -> G,
    clock: &impl Clock,
    screen: Screen,
    arguments: &StatusArgs,
    suggestions: &Suggestions,
    stop: &Stop,
) -> Result<ExitCode, Error>
where
    F: Future<Output = Report>,
    G: Future<Output = Option<Error>>,
{
    let mut watched = Watched::new(screen, arguments.watch);
    let mut last = UpgradeStatus::new(ExitCode::Ok);
    last.assessment = Some(Assessment::default());
    let told = |status: &UpgradeStatus| {
        suggestions.document(Document::UpgradeStatus(Box::new(status.clone())))
    };
    let mut silence = Silence::default();
    let mut refused = 0;
    let code = loop {
        let mut report = match select(pin!(observe()), pin!(stop.asked())).await {
            Either::Left((seen, _)) => seen,
            Either::Right((why, _)) => break why.exit_code(),
        };
        if arguments.wait && is_finished(&report.status) {
            report.check();
        }
        last = report.status;
        let is_at_risk = report.assessment.is_at_risk();
        last.assessment = Some(report.assessment);
        if arguments.wait && last.cluster.is_none() {
            match select(pin!(refusal()), pin!(stop.asked())).await {
                Either::Left((Some(error), _)) if refused + 1 == REFUSED => return Err(error),
                Either::Left((Some(_), _)) => refused += 1,
                Either::Left((None, _)) => refused = 0,
                Either::Right((why, _)) => break why.exit_code(),
            }
        } else {
            refused = 0;
        }
        let silent = silence.is_certain(last.silent_driver.as_ref(), clock.monotonic());
        let idle = silent && report.holder == Fact::Known(None);
        if let Some(code) = ended(&last, idle, is_at_risk)
            && arguments.wait
        {
            break code;
        }
        let document = told(&last);
        if let Err(error) = watched.show(&document) {
            return shown(Err(error), ExitCode::Ok);
        }
        if let Either::Right((why, _)) = select(pin!(clock.sleep(PAUSE)), pin!(stop.asked())).await
        {
            break why.exit_code();
        }
    };
    last.ended(code);
    let document = told(&last);

    shown(watched.close(&document), code)
}

/// Whether the cluster was read, and has no unfinished upgrade.
const fn is_finished(status: &UpgradeStatus) -> bool {
    status.cluster.is_some()
        && status.run.is_none()
        && status.run_unreadable.is_none()
        && status.operator_upgrade.is_none()
}

/// Returns the exit code for `--wait`, or `None` to keep waiting. Also returns `None` if the
/// cluster could not be read. `idle` means that no baoctl process can still be running.
fn ended(status: &UpgradeStatus, idle: bool, is_at_risk: bool) -> Option<ExitCode> {
    status.cluster.as_ref()?;
    let ours = status.run.is_some() || status.run_unreadable.is_some();
    if is_finished(status) {
        return Some(status.exit_code);
    }
    let idle = if ours {
        idle
    } else {
        status.paused == Some(true)
    };
    if !idle {
        return None;
    }
    let run = status.run.as_ref().filter(|run| run.abandoned.is_none());
    let phase = status.colours.as_ref().and_then(|it| it.phase.as_ref());
    let at_gate = run
        .and_then(|run| run.blue_green.as_ref())
        .is_some_and(|colours| colours.may_have_arrived(phase));
    if is_at_risk {
        Some(ExitCode::HaltedAtRisk)
    } else if status.pause_requested.is_some() || at_gate || !ours {
        Some(ExitCode::Paused)
    } else {
        Some(ExitCode::Halted)
    }
}

#[cfg(test)]
mod tests {
    use crate::model::{names::ClusterRef, run::pause::PauseRequest};

    use super::*;

    #[test]
    fn waiting_ends_when_the_upgrade_is_finished_paused_or_halted() {
        let mut status = UpgradeStatus::new(ExitCode::Ok);
        let unheld = true;
        let held = false;
        assert_eq!(ended(&status, unheld, false), None, "no observation");
        status.cluster = Some(ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        });
        assert_eq!(ended(&status, unheld, false), Some(ExitCode::Ok));
        status.operator_upgrade = Some("2.7.2".to_owned());
        assert_eq!(
            ended(&status, unheld, false),
            None,
            "the operator is upgrading"
        );
        status.paused = Some(true);
        assert_eq!(ended(&status, unheld, false), Some(ExitCode::Paused));
        status.operator_upgrade = None;
        status.run_unreadable = Some("no JSON".into());
        assert_eq!(ended(&status, held, false), None);
        assert_eq!(ended(&status, unheld, false), Some(ExitCode::Halted));
        assert_eq!(ended(&status, unheld, true), Some(ExitCode::HaltedAtRisk));
        status.pause_requested = Some(PauseRequest {
            by: "jane".to_owned(),
            at: "2026-11-28T12:00:00Z".parse().expect("a time"),
            reason: None,
            paused_before: None,
        });
        assert_eq!(ended(&status, unheld, false), Some(ExitCode::Paused));
    }
}
