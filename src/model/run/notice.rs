//! The text of a Kubernetes Event about a run. Like the history, it quotes no message.

use super::past_run::{PastRun, RunResult};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Notice {
    pub(crate) is_warning: bool,
    pub(crate) reason: &'static str,
    pub(crate) message: String,
}

impl Notice {
    /// The source of baoctl's Events.
    pub(crate) const COMPONENT: &str = "baoctl";

    /// Something that has happened during a run.
    pub(crate) fn during(run: &PastRun, reason: &'static str, what: &str) -> Self {
        let id = run.id.as_ref().map(|id| format!(" (run {id})"));
        Self {
            is_warning: false,
            reason,
            message: format!("{what}{}", id.unwrap_or_default()),
        }
    }

    pub(crate) fn of_start(run: &PastRun) -> Self {
        let (reason, verb) = match run.attempts.len() {
            1 => ("RunStarted", "started"),
            _ => ("RunResumed", "resumed"),
        };
        let waivers = match run.waivers.join(" ") {
            flags if flags.is_empty() => flags,
            flags => format!(", with {flags}"),
        };
        Self::during(
            run,
            reason,
            &format!("{} {verb} the {run}{waivers}", user(run)),
        )
    }

    /// A repeated refusal has the same text, so that its Event is counted.
    pub(crate) fn of_end(run: &PastRun) -> Option<Self> {
        let end = run.end()?;
        let (reason, is_warning) = match end.result {
            RunResult::Finished => ("RunFinished", false),
            RunResult::Paused => ("RunPaused", false),
            RunResult::Halted => ("RunHalted", true),
            RunResult::Refused => ("RunRefused", true),
            RunResult::Failed => ("RunFailed", true),
        };
        let what = format!("The {run} by {}: {end}", user(run));
        Some(Self {
            is_warning,
            ..Self::during(run, reason, &what)
        })
    }
}

fn user(run: &PastRun) -> &str {
    run.attempts.last().map_or("", |it| &it.user)
}
