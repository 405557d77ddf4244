//! The list of invariants, including those that are not checked.

/// An invariant from `docs/development/invariants.md`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rule {
    /// The ID of the invariant, such as `S2`.
    pub id: &'static str,
    /// The upgrade strategy that the invariant applies to.
    pub of: Of,
    /// A one-sentence description of what is checked.
    pub says: &'static str,
    /// The reason why the invariant is not checked, or `None` if it is checked.
    pub unjudged: Option<&'static str>,
}

/// The upgrade strategy that an invariant applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Of {
    /// Both rolling and blue/green upgrades.
    Both,
    /// Rolling upgrades only.
    Rolling,
    /// Blue/green upgrades only.
    BlueGreen,
}

impl Rule {
    /// Returns the invariants for blue/green upgrades or for rolling upgrades.
    pub fn of(blue_green: bool) -> impl Iterator<Item = &'static Self> {
        RULES.iter().filter(move |rule| match rule.of {
            Of::Both => true,
            Of::Rolling => !blue_green,
            Of::BlueGreen => blue_green,
        })
    }
}

/// All invariants in `docs/development/invariants.md`.
const RULES: &[Rule] = &[
    Rule {
        id: "S1",
        of: Of::Both,
        says: "nothing is written without holding the lease",
        unjudged: None,
    },
    Rule {
        id: "S2",
        of: Of::Both,
        says: "no pod is replaced and no leader is stepped down unless the other voters have a \
               quorum, or the pod never ran and there is no leader",
        unjudged: None,
    },
    Rule {
        id: "S3",
        of: Of::Both,
        says: "the run takes down at most one pod at a time",
        unjudged: None,
    },
    Rule {
        id: "S4",
        of: Of::Both,
        says: "the active server's pod is not replaced, unless it is the last pod of a run \
               without a token or its step-down hangs",
        unjudged: None,
    },
    Rule {
        id: "S5",
        of: Of::Both,
        says: "no pod is replaced while there is no leader, unless it never ran, its setup \
               failed, its step-down hangs, or no voter's version can lead",
        unjudged: None,
    },
    Rule {
        id: "S6",
        of: Of::Both,
        says: "leadership never moves from the target version to an older version at baoctl's \
               request",
        unjudged: None,
    },
    Rule {
        id: "S7",
        of: Of::Both,
        says: "a pod is recorded as done only when it is done, and no acknowledged write is lost",
        unjudged: None,
    },
    Rule {
        id: "S8",
        of: Of::Both,
        says: "success is recorded only when the upgrade is complete, and the run leaves nothing \
               behind",
        unjudged: None,
    },
    Rule {
        id: "S9",
        of: Of::Both,
        says: "the target does not change: a different spec.version stops the run",
        unjudged: None,
    },
    Rule {
        id: "S10",
        of: Of::Both,
        says: "every write is conditional, and has no further effect if it arrives twice",
        unjudged: None,
    },
    Rule {
        id: "S11",
        of: Of::Both,
        says: "the target version is declared before any change is made for it",
        unjudged: None,
    },
    Rule {
        id: "S12",
        of: Of::BlueGreen,
        says: "a member is promoted, demoted or removed only by its exact pod name",
        unjudged: None,
    },
    Rule {
        id: "S13",
        of: Of::Rolling,
        says: "only pods, Jobs and an upgrade ServiceAccount that baoctl created are deleted",
        unjudged: None,
    },
    Rule {
        id: "S14",
        of: Of::Both,
        says: "a required snapshot is recorded or waived before any disruptive step",
        unjudged: None,
    },
    Rule {
        id: "S15",
        of: Of::Both,
        says: "a halted run takes no disruptive step until it is resumed",
        unjudged: None,
    },
    Rule {
        id: "S16",
        of: Of::Both,
        says: "no token is stored in a Kubernetes object, and a run without faults leaves no \
               valid token",
        unjudged: None,
    },
    Rule {
        id: "S17",
        of: Of::Both,
        says: "no volume claim is deleted, directly or by a retention policy, unless a flag \
               allows it or a rollback removes a claim that its upgrade created",
        unjudged: None,
    },
    Rule {
        id: "S18",
        of: Of::Both,
        says: "a recorded snapshot is not dropped or overwritten, and is replaced only by one \
               that the old version can restore",
        unjudged: None,
    },
    Rule {
        id: "S19",
        of: Of::Both,
        says: "a command other than a hand-over exits with code 0 only if no voter runs another \
               version than its target",
        unjudged: None,
    },
    Rule {
        id: "S20",
        of: Of::Both,
        says: "the OpenBaoCluster shows Upgrading while a run holds its lock, and lists the \
               completed pods when the run pauses",
        unjudged: None,
    },
    Rule {
        id: "S21",
        of: Of::Rolling,
        says: "on a chart cluster, a pod stops and leadership moves only with the template and \
               the configuration that were checked",
        unjudged: None,
    },
    Rule {
        id: "R1",
        of: Of::Rolling,
        says: "the pod template changes only after the rollout is observed to be locked",
        unjudged: None,
    },
    Rule {
        id: "R2",
        of: Of::Rolling,
        says: "the partition releases one pod at a time",
        unjudged: None,
    },
    Rule {
        id: "R3",
        of: Of::Rolling,
        says: "the partition is lowered only when every pod above it runs the target version",
        unjudged: None,
    },
    Rule {
        id: "R4",
        of: Of::Rolling,
        says: "the partition is lowered only when every pod is Ready, except the one that a \
               rollback replaces",
        unjudged: None,
    },
    Rule {
        id: "R5",
        of: Of::Both,
        says: "baoctl makes the target version lead only when every other voter runs it",
        unjudged: None,
    },
    Rule {
        id: "R6",
        of: Of::Both,
        says: "an irreversible upgrade is never rolled back after the point of no return",
        unjudged: None,
    },
    Rule {
        id: "R7",
        of: Of::Rolling,
        says: "no pod is replaced unless baoctl released it",
        unjudged: None,
    },
    Rule {
        id: "R8",
        of: Of::Both,
        says: "at least 12 s pass between two step-downs, and between a step-down and the \
               replacement of that pod",
        unjudged: None,
    },
    Rule {
        id: "G1",
        of: Of::BlueGreen,
        says: "a server is promoted only if its StatefulSet is complete and healthy",
        unjudged: None,
    },
    Rule {
        id: "G2",
        of: Of::BlueGreen,
        says: "the remaining voters have a quorum after every membership change",
        unjudged: None,
    },
    Rule {
        id: "G3",
        of: Of::BlueGreen,
        says: "no voter is demoted until every server of the other StatefulSet is a voter",
        unjudged: None,
    },
    Rule {
        id: "G4",
        of: Of::BlueGreen,
        says: "client traffic moves only to a StatefulSet that is Ready and has the leader, or is \
               the only one that can lead",
        unjudged: None,
    },
    Rule {
        id: "G5",
        of: Of::BlueGreen,
        says: "neither a voter nor the leader is removed",
        unjudged: None,
    },
    Rule {
        id: "G6",
        of: Of::BlueGreen,
        says: "no volume of a Raft member is deleted",
        unjudged: None,
    },
    Rule {
        id: "G7",
        of: Of::BlueGreen,
        says: "in a rollback, all blue servers are voters before blue leads, and blue leads \
               before green is removed",
        unjudged: None,
    },
    Rule {
        id: "G8",
        of: Of::BlueGreen,
        says: "no StatefulSet is removed while one of its pods is a voter",
        unjudged: None,
    },
    Rule {
        id: "G9",
        of: Of::BlueGreen,
        says: "no voter remains on the list of permanent non-voters (removed ids are not checked)",
        unjudged: None,
    },
    Rule {
        id: "L1",
        of: Of::Both,
        says: "every process exits without intervention, and does not replace a pod repeatedly",
        unjudged: None,
    },
    Rule {
        id: "L2",
        of: Of::Both,
        says: "a run that was killed can be resumed",
        unjudged: None,
    },
    Rule {
        id: "L3",
        of: Of::Both,
        says: "a broken pod halts the run in time, and a rollback finishes",
        unjudged: Some("only a scenario's expected exit code covers this"),
    },
    Rule {
        id: "L4",
        of: Of::Both,
        says: "a leader that is re-elected is stepped down at most three times, 15 s apart",
        unjudged: None,
    },
    Rule {
        id: "L5",
        of: Of::Both,
        says: "the lease of a running process is not taken over",
        unjudged: None,
    },
    Rule {
        id: "L6",
        of: Of::Both,
        says: "a rollback before the target version has led leaves every pod on the old version",
        unjudged: None,
    },
    Rule {
        id: "L7",
        of: Of::Both,
        says: "the operator is left in its original state",
        unjudged: None,
    },
];
