//! The reasons for refusing a command before a run starts.

use crate::{
    decide::diagnosis::restore_path,
    model::{
        advice::{
            command::Command,
            next_step::{self, NextStep},
        },
        cluster::Cluster,
        names::ClusterRef,
        run::record::RunRecord,
        version::Version,
    },
};

/// Why a command is refused, and what to do about it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The reason, as a lowercase sentence fragment.
    pub message: String,
    /// The next steps, as lines of text.
    pub hints: Vec<String>,
    /// The next steps in structured form. `hints` is their text.
    pub next_steps: Vec<NextStep>,
    /// Whether this is a usage error, caused by the command line rather than the cluster.
    pub is_usage: bool,
}

impl Refusal {
    pub(in crate::decide) fn new(message: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            hints: Vec::new(),
            next_steps: Vec::new(),
            is_usage: false,
        }
    }

    pub(in crate::decide) fn usage(message: impl Into<String>) -> Self {
        Self {
            is_usage: true,
            ..Self::new(message)
        }
    }

    #[must_use]
    pub(in crate::decide) fn hint(self, hint: impl Into<String>) -> Self {
        self.steps([NextStep::note(hint)])
    }

    #[must_use]
    pub(in crate::decide) fn run(self, description: impl Into<String>, command: Command) -> Self {
        self.steps([NextStep::run(description, command)])
    }

    #[must_use]
    pub(in crate::decide) fn steps(mut self, steps: impl IntoIterator<Item = NextStep>) -> Self {
        self.next_steps.extend(steps);
        self.hints = next_step::lines(&self.next_steps);
        self
    }
}

/// Refuses a command that does not match the unfinished run's kind: rolling, blue/green or restart.
pub(crate) fn wrong_strategy(run: &RunRecord, cluster: &ClusterRef) -> Refusal {
    let strategy = if run.kind().changes_membership() {
        "blue/green"
    } else {
        "rolling"
    };
    let mut refusal = unfinished_run(run, cluster);
    if !run.is_restart() {
        let is_other = format!(", and it is a {strategy} upgrade");
        refusal.message.push_str(&is_other);
    }
    refusal
}

/// Refuses a command because another run must finish first.
pub(crate) fn unfinished_run(run: &RunRecord, cluster: &ClusterRef) -> Refusal {
    let what = if run.is_restart() {
        format!(", a restart on {},", run.target.version)
    } else {
        format!(" from {} to {}", run.from, run.target.version)
    };
    Refusal::new(format!("run {}{what} is unfinished", run.id))
        .run("To finish it", run.resume_command(cluster))
}

/// Parses a version read from the cluster. `what` names its source for the error.
pub(crate) fn parse_version(what: &str, text: &str) -> Result<Version, Refusal> {
    let parsed = text.parse();
    parsed.map_err(|error| Refusal::new(format!("{what} cannot be read: {error}")))
}

/// The command that removes the run record.
pub(crate) fn remove_record_command(cluster: &Cluster) -> Command {
    let name = &cluster.reference.name;
    let annotate = Command::kubectl(&cluster.reference.namespace, "annotate");
    let command = if cluster.has_run_on_lease() {
        annotate.arg("lease").arg(format!("baoctl-{name}"))
    } else {
        annotate.arg("openbaocluster").arg(name)
    };
    command.arg(format!("{}-", RunRecord::ANNOTATION))
}

/// Refuses a rollback when no upgrade is unfinished. The restore steps use placeholders, because a
/// finished upgrade leaves no record of its earlier version or its snapshot.
pub(crate) fn nothing_to_roll_back(
    cluster: &ClusterRef,
    downgrade: restore_path::Downgrade,
) -> Refusal {
    let steps = restore_path::next_steps(&"the earlier version", None, cluster, downgrade);
    Refusal::new("this cluster has no unfinished upgrade to roll back")
        .hint(
            "If it runs the version that you want, do nothing. The steps below are only for \
             undoing a finished, irreversible upgrade",
        )
        .steps(steps)
}
