//! The columns of the table of checks: when a check applies, what it needs, and what lets a run pass it.

/// The rules of one check.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Check {
    pub(crate) description: &'static str,
    pub(crate) scope: Scope,
    pub(crate) when: When,
    pub(crate) waivable: Waivable,
    /// Whether the check cannot be evaluated without the OpenBaoCluster or the chart's StatefulSet.
    pub(crate) needs_resource: bool,
    /// One bit for each [`Need`].
    needs: u16,
    /// One bit for each [`Excuse`].
    excuses: u16,
}

/// The runs to which a check applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    All,
    /// The report of a chart cluster shows the check as skipped.
    Operator,
    /// Other reports omit the check.
    BlueGreen,
    /// Other reports omit the check.
    Chart,
}

/// When a check applies to a change that restarts no server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum When {
    Always,
    /// If the pod template changes.
    Template,
    /// If the check stops a run, which shows a fault of the cluster or of the access to it.
    Unhealthy,
    /// Never: the check applies only to a restart.
    Restart,
}

/// Without this, a check cannot be evaluated, and the report shows only the check that explains why.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Need {
    /// The voters' StatefulSet.
    Voters,
    /// A response from every server.
    EveryServer,
    /// A response from the standbys, even if the leader and the login work.
    Standbys,
    Leader,
    /// A login, which needs a leader too.
    Login,
    /// An account that may write. `preflight` with a read-only Role skips the check.
    Writes,
    /// Objects that only the Role for blue/green upgrades may read.
    BlueGreenReads,
}

/// A situation in which a finding of the check does not stop the command.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Excuse {
    /// An unfinished run waits until it can evaluate the check. A refusal would leave the cluster halfway.
    WaitIfUnknown,
    /// An unfinished run also waits for a failure to end, such as a server that is down.
    WaitIfFailed,
    /// A pod is starting, so the checks are repeated for a while.
    StartingPod,
    /// A cure replaces a server that fails the check merely by being down.
    Cure,
    /// Manifests may correct the cluster's state. This also excuses every check that is [`When::Unhealthy`].
    Correction,
    /// Manifests may revert a ConfigMap that no server has loaded.
    PossibleRevert,
    /// The servers do not use Raft, so baoctl starts no run.
    OtherStorage,
    /// The user scales the cluster, which does not need baoctl's permissions.
    UserSteps,
    /// A scale-down stops the servers that fail the check, because they have left Raft or never joined it.
    FormerMember,
    /// A scale-down stops only servers that have never worked.
    UndoneScaleUp,
}

/// When `--ignore-check` waives a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Waivable {
    ById,
    /// The check has its own flag, or no run can safely continue.
    Never,
    /// An irreversible step needs `--accept-one-way`.
    UnlessIrreversible,
    /// Once a newer version has led, no server of the target could lead.
    UnlessNewerHasLed,
    OnlyWithRaft,
    /// A resumed run that cannot tell which claims are its own could delete the wrong ones.
    UnlessUnknownOnResume,
}

impl Check {
    /// A check of every restart, which only its ID waives.
    pub(super) const fn new(description: &'static str) -> Self {
        Self {
            description,
            scope: Scope::All,
            when: When::Restart,
            waivable: Waivable::ById,
            needs_resource: true,
            needs: 0,
            excuses: 0,
        }
    }

    pub(super) const fn only(self, scope: Scope) -> Self {
        Self { scope, ..self }
    }

    pub(super) const fn when(self, when: When) -> Self {
        Self { when, ..self }
    }

    pub(super) const fn waivable(self, waivable: Waivable) -> Self {
        Self { waivable, ..self }
    }

    pub(super) const fn without_resource(self) -> Self {
        Self {
            needs_resource: false,
            ..self
        }
    }

    pub(super) const fn needs(mut self, mut needs: &[Need]) -> Self {
        while let [need, rest @ ..] = needs {
            self.needs |= 1 << *need as u16;
            needs = rest;
        }
        self
    }

    pub(super) const fn excused_by(mut self, mut excuses: &[Excuse]) -> Self {
        while let [excuse, rest @ ..] = excuses {
            self.excuses |= 1 << *excuse as u16;
            excuses = rest;
        }
        self
    }

    pub(super) const fn has_need(self, need: Need) -> bool {
        self.needs & (1 << need as u16) != 0
    }

    pub(super) const fn has_excuse(self, excuse: Excuse) -> bool {
        self.excuses & (1 << excuse as u16) != 0
    }
}
