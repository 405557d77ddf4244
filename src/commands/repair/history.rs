//! What a repair leaves in the cluster's history.

use jiff::Timestamp;

use super::invocation::Invocation;
use crate::{
    bao::RepairTransport,
    commands::trace::Trace,
    model::{
        exit_code::ExitCode,
        repair::{Event, Goal, Repair, Report},
        run::{
            consent::Consent,
            past_run::{Attempt, AttemptEnd, PastRun, RunResult},
        },
        text::sanitize::sanitized,
    },
    ports::Clock,
    ui::document::UpgradeResult,
};

impl<T: RepairTransport, C: Clock + Clone + 'static> Invocation<'_, T, C> {
    /// Without a planned `repair`, the entry is that of a refusal.
    pub(super) fn describe(&self, repair: Option<&Repair>, is_resumed: bool) -> PastRun {
        let request = self.request;
        let consent = if self.arguments.yes {
            Consent::Given
        } else if request.options.is_prompted {
            Consent::AtPrompt
        } else {
            Consent::Missing
        };
        let now = self.session.kubernetes.clock.wall();
        let mut attempts = vec![Attempt::new(&request.user, now, consent, self.waivers())];
        if is_resumed && let Some(repair) = repair {
            attempts.insert(
                0,
                Attempt::earlier(&repair.user, repair.started_at, Vec::new()),
            );
        }
        let is_cancelled = request.goal == Goal::Cancel;
        let noun = request.goal.noun();
        let operation = match &request.goal {
            Goal::Cancel => "repair".to_owned(),
            Goal::Member { pod } => format!("{noun} of {pod}"),
            Goal::Quorum { survivor, .. } => format!("{noun} with the data of {survivor}"),
            _ => noun.to_owned(),
        };
        let operation = &sanitized(&operation, PastRun::LONGEST_TEXT);
        PastRun {
            is_rolled_back: is_cancelled,
            restores: request.snapshot.as_ref().map(|it| (&it.record).into()),
            ..PastRun::new(repair.map(|it| it.id.as_str()), operation, attempts)
        }
    }

    fn waivers(&self) -> Vec<String> {
        let options = &self.request.options;
        let flags = [
            (options.accepts_data_loss, "--accept-data-loss"),
            (options.accepts_new_version, "--accept-new-version"),
            (options.allows_unread_config, "--allow-unread-config"),
            (options.allows_init_script, "--allow-init-script"),
            (options.allows_slow_restore, "--allow-slow-restore"),
            (self.arguments.allow_root_token, "--allow-root-token"),
            (options.skips_trial, "--no-trial"),
            (!options.nodes_off.is_empty(), "--node-off"),
            (options.skips_unreachable, "--skip-unreachable"),
        ];
        let given = flags.into_iter().filter(|it| it.0);
        given.map(|it| it.1.to_owned()).collect()
    }

    pub(super) fn trace_end(&self, result: &UpgradeResult, report: &Report) {
        if let Some(backup) = &report.backup {
            self.trace.update(|run| run.snapshot = Some(backup.into()));
        }
        let exit_code = result.exit_code;
        let result = match exit_code {
            ExitCode::Ok => RunResult::Finished,
            ExitCode::Interrupted | ExitCode::Terminated => RunResult::Paused,
            _ => RunResult::Halted,
        };
        let at = self.session.kubernetes.clock.wall();
        self.trace.note_engine_end(AttemptEnd {
            at,
            result,
            exit_code,
            causes: Vec::new(),
        });
    }
}

/// A repair holds the Lease from its first step.
pub(super) fn note_step(trace: &Trace, event: &Event, at: Timestamp) {
    if let Event::Step { number, of, step } = event {
        trace.start(at);
        trace.note(at, "RepairStep", &format!("Step {number} of {of}: {step}"));
    }
}
