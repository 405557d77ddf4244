//! The bugs that can be injected, and the switch that enables one of them.

/// An injected bug. Each ID refers to the operator weakness that the bug reproduces, or to the fact
/// that it ignores (`docs/development/invariants.md`, `docs/facts/operator.md`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Bug {
    /// B1: mistakes an old pod that is still Ready for its replacement.
    OldPodForNew,
    /// B2: treats a Ready, unsealed server as in sync, regardless of its applied index.
    IgnoresLag,
    /// B3: changes the pod template before it blocks the automatic rollout.
    ImageBeforeHold,
    /// B4: assumes that all pods are updated once the partition is 0.
    PartitionForDone,
    /// B5: starts every process by stepping down the leader, regardless of its version.
    StepsDownWhoever,
    /// B6: takes the leader from `status.activeLeader`, which is based on pod labels.
    BelievesLabels,
    /// B7: counts the 60 s step-down timeout from the start of the run.
    StepDownDeadlineOfRun,
    /// B8: counts each pod's timeout from the start of the run.
    PatienceOfRun,
    /// B9: never times out while the upgrade is blocked.
    NeverGivesUp,
    /// B10: requires only a majority of the servers to be healthy before a disruptive step.
    MajorityIsEnough,
    /// B11: skips a step-down if the same server was asked to step down earlier.
    OldStepDownWillDo,
    /// B12: assumes that the leader has changed as soon as a step-down is accepted.
    QueuedForMoved,
    /// B12: does not retry a step-down after the same server is re-elected.
    NeverAsksAgain,
    /// S1: does not pause the operator again after a user unpauses it.
    LeavesUnpaused,
    /// B13: continues if the target version changes during the run.
    FollowsTheSpec,
    /// B14: steps down the leader of a single-server cluster.
    StepsDownTheOnly,
    /// B15: applies the status with a separate field manager.
    OwnsTheStatus,
    /// B16: writes without checking that it still holds the lease.
    Unfenced,
    /// B16: takes the lease from a running process.
    RobsTheLease,
    /// B17: writes the StatefulSet without a `resourceVersion` precondition.
    Unconditional,
    /// B18: changes the StatefulSet before it records the run's target.
    ActsBeforeRecord,
    /// B18: records a pod as done as soon as its replacement is requested.
    RecordsBeforeAct,
    /// B21: compares versions as strings.
    VersionsAsText,
    /// B22: skips the health checks of an unreachable server.
    SilenceForConsent,
    /// B25, B29: treats a failed action as successful.
    FailureForDone,
    /// B26: reverts the pod template if a pod fails, even after the point of no return.
    RollsBackAnywhere,
    /// B27: treats a reverted `spec.version` as a run that has not started yet.
    RevertForBeginning,
    /// B29: treats the absence of a leader as a completed leader change.
    NobodyForMoved,
    /// B30: makes the next change before the controller has observed the previous one.
    ActsUnobserved,
    /// B31: treats a member as in sync if autopilot reports it as healthy.
    AutopilotForLag,
    /// B32: treats a server as in sync after one observation, with a lag of up to 100 entries.
    OneLook,
    /// B33: matches an address to a pod by substring.
    PartOfName,
    /// B35: retries a failed upgrade immediately instead of halting.
    TriesAgain,
    /// B36: allows upgrades between versions that are known to be incompatible.
    AnyPair,
    /// B38: treats a terminating pod as already replaced.
    TerminatingForGone,
    /// B41: leaves the run's annotation in place after the run.
    LeavesAnnotation,
    /// B42: waits for a leader without a timeout.
    WaitsForLeader,
    /// B43: never releases the operation lock.
    KeepsTheLock,
    /// B24: removes blue instead of green during a rollback.
    RemovesBlueAnyway,
    /// B26: scales green to zero if one of its pods fails, even if green has voters.
    DropsBrokenGreen,
    /// B28: demotes green after some blue members were already removed.
    BackFromCleanup,
    /// B30: treats a requested promotion as complete.
    AskedForPromoted,
    /// B31: treats every server in the Raft configuration as in sync.
    PromotesAsTheyJoin,
    /// P36: promotes green before the pre-promotion hook has finished.
    PromotesBeforeTheHook,
    /// B34: removes green's pods but leaves their Raft peers.
    LeavesPeers,
    /// B34: deletes volumes before their Raft members are removed.
    VolumesFirst,
    /// B40: switches traffic to green based on the phase, even if blue still has the leader.
    ServesByPhase,
    /// B44: assumes that a Ready pod has joined the Raft cluster.
    ReadyForJoined,
    /// P40: steps down the leader while other servers of its StatefulSet can still be elected.
    StepsDownAmongBlue,
    /// G5: removes a peer that is still a voter.
    RemovesVoters,
    /// B45: allows a standby to forward a step-down request to the leader.
    ForwardsStepDown,
    /// B46: replaces a server immediately after its step-down.
    TakesTheResting,
    /// B46: replaces the leader's pod without a step-down.
    TakesTheLeader,
    /// B47: assumes that every Ready, in-sync voter is able to lead.
    TrustsTheReady,
    /// B47: steps down the leader while other voters still run the old version.
    StepsDownEarly,
    /// B48: does not restore the StatefulSet's update strategy after the run.
    LeavesTheHold,
    /// B49: leaves the operator paused after the run.
    LeavesPaused,
    /// B50: leaves baoctl's `managedFields` entries in place after the run.
    LeavesOwnership,
    /// S2: evicts a pod although it was suspended after its last observation.
    ActsOnOldObservation,
    /// A quorum recovery treats the servers that baoctl cannot reach as lost.
    UnreachedForLost,
    /// A cancellation discards a restored server that has accepted writes.
    DiscardsServedData,
    /// A snapshot is uploaded again once its marker has expired.
    RestoresAgain,
    /// A repair continues with another image in the pod template.
    IgnoresNewImage,
    /// A new pod may join the temporary cluster, and is then restarted.
    JoinsTemporaryCluster,
    /// A cancellation assumes that the peer was removed once that step was reached.
    LeavesVoterBlocked,
    /// A member is stopped without checking the other voters.
    StopsNeededVoter,
    /// A peer is removed without checking the other voters.
    RemovesPeerUnchecked,
    /// `peers.json` is written while the other voters run.
    RecoversBesideQuorum,
    /// A claim is deleted without retaining its volume.
    DeletesUnretainedVolume,
    /// A repair succeeds before the rebuilt servers are voters.
    SkipsLastCheck,
    /// `status` prints no repair for a corrupt server.
    OmitsMemberRepair,
    /// The printed cleanup deletes a volume whose directory a new claim uses.
    DeletesSharedDirectory,
    /// The servers that were scaled away keep their data.
    LeavesAbsentVoters,
    /// Neither the scale-up nor the out-of-service taint is printed.
    OmitsLosslessRemedy,
    /// A recovery gives up intact volumes without `--accept-data-loss`.
    GivesUpIntactVolumes,
    /// A recovery assumes that new claims are empty.
    TrustsNewClaims,
    /// A server is expected to join although its new claim has the old files.
    KeepsOldFiles,
    /// A claim is replaced although nothing can bind a new one.
    IgnoresSupply,
    /// A Terminating claim is not a problem.
    IgnoresDeletedClaims,
    /// `status` prints the restart of a pod before its volume is retained.
    RestartsBeforeRetaining,
    /// A pod is deleted although its claim is Terminating.
    DeletesPodWithClaim,
    /// A cure takes the version of the broken pod for that of the data.
    PodVersionForData,
    /// A cure deletes a pod whose replacement cannot be created.
    CuresWithoutReplacement,
    /// A cure deletes a pod that may recover, without the evidence that a restart needs.
    CuresWithoutEvidence,
    /// A run pins only the template, and restarts the servers on whatever the ConfigMap holds.
    UnpinnedConfig,
    /// A run compares only the configuration's contents, which misses a commit that has been reverted.
    IgnoresRevertedCommit,
    /// A run keeps its waivers for a later commit.
    KeepsWaivers,
    /// A leader that cannot be seen makes a change a recovery, whose checks are never repeated.
    UnknownLeaderIsRecovery,
}

/// Whether the environment variable `BAOCTL_BUG` enables this bug.
#[must_use]
pub fn has(bug: Bug) -> bool {
    use std::sync::OnceLock;
    static SEEDED: OnceLock<String> = OnceLock::new();
    let seeded = SEEDED.get_or_init(|| std::env::var("BAOCTL_BUG").unwrap_or_default());
    !seeded.is_empty() && format!("{bug:?}") == *seeded
}
