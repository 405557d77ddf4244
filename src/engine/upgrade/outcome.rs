//! How a run ended.

use std::time::Duration;

use crate::{
    engine::stop::StopReason,
    model::{
        assessment::Problem,
        cluster_health::ClusterHealth,
        exit_code::ExitCode,
        observation::Observation,
        run::{halt::Halt, record::RunRecord},
    },
};

/// The result of a run, with the data for its report.
#[derive(Debug)]
pub(crate) struct Outcome {
    /// How it ended.
    pub(crate) end: End,
    /// The health of the cluster at the end.
    pub(crate) health: ClusterHealth,
    /// The run record.
    pub(crate) run: RunRecord,
    /// Whether the run may have left state in the cluster: it was resumed, or attempted a write.
    pub(crate) begun: bool,
    /// The number of leader changes.
    pub(crate) leader_moves: u32,
    /// The duration of the run, in seconds.
    pub(crate) seconds: u64,

    /// The exit code, according to the final assessment of the cluster.
    pub(crate) exit_code: ExitCode,
    pub(crate) problems: Vec<Problem>,
    /// The cluster as the run left it.
    pub(crate) last: Box<Observation>,
    /// The `--verify` command, for the run that follows a cure.
    pub(crate) verifier: Option<super::Verifier>,
}

/// The ways in which a run can end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum End {
    /// The run completed.
    Finished,
    /// The run stopped on request.
    Stopped {
        /// The reason for the stop.
        why: StopReason,
        /// Whether the run stopped at a point where the cluster can safely be left as it is.
        safe: bool,
    },
    /// The run halted because it could not continue.
    Halted(Halt),
}

impl End {
    pub(super) const fn exit_code(&self, is_at_risk: bool) -> ExitCode {
        match self {
            Self::Finished => ExitCode::Ok,
            Self::Stopped { why, .. } => why.exit_code(),
            Self::Halted(halt) => match halt.reason.exit_code() {
                ExitCode::Halted if is_at_risk => ExitCode::HaltedAtRisk,
                code => code,
            },
        }
    }

    /// The timeout for releasing the Lease and for each final observation. It is short if the run
    /// did not stop at a safe point, or if `quickly` is set.
    pub(super) const fn last_timeout(&self, quickly: bool) -> Duration {
        let is_late = matches!(
            self,
            Self::Stopped {
                why: StopReason::TimedOut,
                safe: false
            }
        );
        // After `--timeout`, the observation must outlast a silent server, which can be the cause.
        let at_once = matches!(self, Self::Stopped { safe: false, .. }) && !is_late;
        Duration::from_secs(if at_once {
            2
        } else if quickly || is_late {
            5
        } else {
            60
        })
    }
}
