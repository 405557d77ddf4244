//! The table of the preflight checks, in the order of the report.
//!
//! A row has the name of a check, its ID, its function in `decide::preflight`, and its rules. Scripts
//! and stored waivers contain the IDs, so none may change.

use super::{
    Check,
    Excuse::{
        Correction, Cure, FormerMember, OtherStorage, PossibleRevert, StartingPod, UndoneScaleUp,
        UserSteps, WaitIfFailed, WaitIfUnknown,
    },
    Need::{BlueGreenReads, EveryServer, Leader, Login, Standbys, Voters, Writes},
    Scope::{BlueGreen, Chart, Operator},
    Waivable::{Never, OnlyWithRaft, UnlessIrreversible, UnlessNewerHasLed, UnlessUnknownOnResume},
    When::{Always, Template, Unhealthy},
    checks,
};

const fn check(description: &'static str) -> Check {
    Check::new(description)
}

/// A check of the servers' state. An unfinished run waits for that state before each step.
const fn of_state(description: &'static str) -> Check {
    check(description)
        .when(Unhealthy)
        .excused_by(&[WaitIfUnknown, UndoneScaleUp])
}

const fn of_token(description: &'static str) -> Check {
    of_state(description).needs(&[Login])
}

const fn of_server(description: &'static str) -> Check {
    of_state(description).needs(&[Voters])
}

const fn of_raft(description: &'static str) -> Check {
    of_state(description).excused_by(&[OtherStorage])
}

checks! {
    KubeReachable "kube.reachable" Any(access::check_reachable),
        check("the Kubernetes API server responds")
        .when(Unhealthy).without_resource();
    KubeClockSkew "kube.clock-skew" Any(access::clock_skew),
        check("the API server's clock matches the local clock")
        .when(Unhealthy);
    KubePermissions "kube.permissions" Any(access::permissions),
        check("you have every Kubernetes permission that the run needs")
        .when(Unhealthy).excused_by(&[OtherStorage, UserSteps]);
    KubeAdmission "kube.admission" Any(access::admission),
        check("every planned write passes a server-side dry run")
        .when(Unhealthy).needs(&[Writes]).excused_by(&[OtherStorage, UserSteps]);

    AuthLogin "auth.login" WithLogin(token::login),
        of_token("baoctl can log in to OpenBao")
        .excused_by(&[WaitIfFailed]);
    AuthNotRoot "auth.not-root" WithLogin(token::not_root),
        of_token("the token is not a root token");
    AuthLifetime "auth.lifetime" WithLogin(token::lifetime),
        of_token("the token outlasts the upgrade")
        .excused_by(&[OtherStorage]);
    AuthCapabilities "auth.capabilities" WithLogin(token::capabilities),
        of_token("the token has the capabilities that the run needs")
        .needs(&[Writes]).excused_by(&[OtherStorage, UserSteps]);
    AuthIdleEntry "auth.idle-entry" WithLogin(token::idle_entry),
        of_token("the token can commit a no-op Raft entry")
        .needs(&[Writes]).excused_by(&[OtherStorage]);

    ClusterExists "cluster.exists" OfCluster(cluster::exists),
        check("the cluster exists and is not being deleted")
        .when(Unhealthy);
    ClusterInitialized "cluster.initialized" OfOperator(resource::check_initialized),
        check("the cluster is initialized")
        .only(Operator).when(Unhealthy);
    ClusterProfileSet "cluster.profile-set" OfOperator(resource::profile_set),
        check("spec.profile is set")
        .only(Operator).when(Unhealthy);
    ClusterStrategy "cluster.strategy" OfOperator(resource::strategy),
        check("spec.upgrade.strategy matches the requested upgrade")
        .only(Operator).when(Unhealthy);
    ClusterOperationLock "cluster.operation-lock" OfCluster(resource::operation_lock),
        check("no other operation holds the operation lock")
        .only(Operator).when(Unhealthy);
    ClusterUnfinishedUpgrade "cluster.unfinished-upgrade" OfCluster(resource::check_unfinished),
        check("no other upgrade is unfinished")
        .only(Operator).when(Unhealthy);
    ClusterBreakGlass "cluster.break-glass" OfOperator(resource::break_glass),
        check("the operator is not in break-glass mode")
        .only(Operator).when(Unhealthy);
    ClusterPausedBy "cluster.paused-by" OfCluster(cluster::check_pause),
        check("no other user requested a pause, or you passed --end-pause")
        .when(Unhealthy).waivable(Never);
    ClusterNotPausedByOther "cluster.not-paused-by-other" OfCluster(resource::not_paused_by_other),
        check("spec.paused was not set outside baoctl")
        .only(Operator).when(Unhealthy);
    ClusterGitopsOwner "cluster.gitops-owner" OfOperator(resource::gitops_owner),
        check("no GitOps tool owns spec.version")
        .only(Operator).when(Unhealthy);
    ClusterLease "cluster.lease" Any(cluster::lease),
        check("no other baoctl process holds the Lease")
        .when(Unhealthy).without_resource();
    ClusterRestore "cluster.restore" OfOperator(ownership_marks::restore),
        check("the cluster is not locked by a restore and was not created by one")
        .only(Operator).when(Unhealthy);
    ClusterClaim "cluster.claim" OfOperator(ownership_marks::claim),
        check("the cluster is not managed by a claim")
        .only(Operator).when(Unhealthy);
    ClusterPolicies "cluster.policies" OfOperator(ownership_marks::policies),
        check("the operator's OpenBao policies are reconciled")
        .only(Operator).when(Unhealthy);
    ClusterMigration "cluster.migration" OfOperator(release::no_migration),
        check("the cluster is not migrating between API groups")
        .only(Operator).when(Unhealthy).waivable(Never);

    OperatorRelease "operator.release" OfOperator(release::release),
        check("baoctl is tested beside the operator's minor version")
        .only(Operator);
    OperatorReconciled "operator.reconciled" Any(release::check_reconciled),
        check("the operator reports no error that would outlast the run")
        .only(Operator);
    OperatorTemplate "operator.template" OfCluster(platform::check_template),
        check("the operator starts no rollout of its own after the run")
        .only(Operator);
    ImageVerification "image.verification" OfCluster(image::verification),
        check("the image is verified, if the cluster requires that")
        .only(Operator);
    ImagePinned "image.pinned" OfCluster(image::check_pinned),
        check("the image has a digest, if the cluster verifies images")
        .only(Operator);
    ImageJobs "image.jobs" OfOperator(platform::check_jobs),
        check("the images of the hook and the step-down Job are verified, if the cluster requires that")
        .only(Operator);
    OperatorSpec "operator.spec" Any(pending_spec::check),
        check("the spec has no other change that the operator applies after the run")
        .only(Operator);

    VersionSemver "version.semver" Any(version::semver),
        check("the current and target versions are valid");
    VersionImageTag "version.image-tag" Any(version::image_tag),
        check("the image tag matches the target version");
    VersionNoDowngrade "version.no-downgrade" Any(version::no_downgrade),
        check("the target version is not older than the current version")
        .waivable(UnlessNewerHasLed);
    VersionKnownBadPair "version.known-bad-pair" OfVersionData(version::known_bad_pair),
        check("the upgrade between these versions is not known to fail");
    VersionOneWayPair "version.one-way-pair" OfVersionData(version::one_way_pair),
        check("the upgrade is reversible, or you accepted that it is not")
        .waivable(UnlessIrreversible);
    VersionRemovedSeal "version.removed-seal" OfVersionData(seal::check_removed),
        check("the target version supports the cluster's seal")
        .needs(&[Voters]);
    VersionRemovedStorage "version.removed-storage" OfVersionData(version::storage),
        check("the target version supports the cluster's storage type")
        .needs(&[Voters]);
    VersionRemovedPlugins "version.removed-plugins" OfVersionData(plugins::check),
        check("no auth method or secrets engine depends on a plugin that the new pods lack");
    VersionRemovedAudit "version.removed-audit" OfVersionData(audit::removed_format),
        check("the target version supports the format of every audit device");
    VersionBehavior "version.behavior" OfVersionData(version::behavior),
        check("no known change in behavior affects clients");
    VersionVulnerable "version.vulnerable" OfVersionData(version::check_advisories),
        check("the target version has no known vulnerability that a later release fixes");
    VersionSkippedMinor "version.skipped-minor" Any(version::skipped_minor),
        check("no minor version is skipped");
    VersionMajor "version.major" Any(version::major),
        check("the major version does not change");

    WorkloadStatefulset "workload.statefulset" OfVoters(workload::shape),
        check("the StatefulSet's settings support a safe upgrade");
    WorkloadReplicasReady "workload.replicas-ready" OfVoters(workload::replicas_ready),
        check("all pods are Ready")
        .when(Always).needs(&[Voters]).excused_by(&[StartingPod, Cure, Correction, FormerMember]);
    WorkloadRevisionsClean "workload.revisions-clean" OfVoters(rollout::revisions_clean),
        check("all pods run the current revision of the template")
        .only(Operator).needs(&[Voters]);
    WorkloadTerminationGrace "workload.termination-grace" OfVoters(workload::grace),
        check("the termination grace period is long enough for a leader to exit")
        .needs(&[Voters]);
    WorkloadDowntime "workload.downtime" OfVoters(workload::downtime),
        check("the cluster stays available, or you accepted downtime")
        .needs(&[Voters]).excused_by(&[OtherStorage]);
    WorkloadNodeDrain "workload.node-drain" Any(workload::node_drain),
        check("no pod is being evicted, and every node is Ready and not cordoned")
        .needs(&[Voters]).excused_by(&[Cure, Correction]);
    WorkloadVolumes "workload.volumes" Any(workload::volumes),
        check("every server's volume exists and survives the deletion of its pod")
        .needs(&[Voters]).excused_by(&[UndoneScaleUp]);
    WorkloadDisruptionBudget "workload.disruption-budget" Any(disruption_budget::check),
        check("the PodDisruptionBudget allows one pod to be evicted")
        .excused_by(&[StartingPod, Cure, Correction, OtherStorage, FormerMember]);
    WorkloadReplacement "workload.replacement" Any(replacement::check),
        check("admission, the quotas and a node accept the replacement of each pod")
        .excused_by(&[WaitIfUnknown, WaitIfFailed]);
    WorkloadStorage "workload.storage" Any(storage::check),
        check("the Raft data is on a persistent volume, at the same path in the new pods")
        .needs(&[Voters]).excused_by(&[PossibleRevert]).waivable(OnlyWithRaft);

    ConfigChanges "config.changes" Any(config::differences),
        check("the new pods keep their storage, seal, plugins, listeners and addresses")
        .when(Always).needs(&[Voters]);
    ConfigSeal "config.seal" Any(seal::check_unchanged),
        check("the seal's type and key stay the same")
        .needs(&[Voters]).excused_by(&[PossibleRevert]);
    ConfigPlugins "config.plugins" Any(plugin_stanzas::check),
        check("the new and the old version can start with the plugin stanzas");
    ConfigAudit "config.audit" Any(audit::devices),
        check("no audit stanza conflicts with a device, and none is new and untried")
        .excused_by(&[PossibleRevert]);
    ConfigUntested "config.untested" Any(replacement::report_untested),
        check("a standby, the trial or a check tests every change before it can cause an outage");

    ServiceSelectors "service.selectors" Any(services::selectors),
        check("the Services that reach the leader can select the new pods")
        .without_resource();
    ServiceNotReadyAddresses "service.not-ready-addresses" Any(services::not_ready_addresses),
        check("no Service sends clients to sealed pods")
        .without_resource().excused_by(&[FormerMember]);

    ColoursBlue "colours.blue" OfBlueGreen(blue_green::blue),
        check("the voters belong to the blue or green StatefulSet of this run")
        .only(BlueGreen).needs(&[Voters, BlueGreenReads]);
    ColoursVolumes "colours.volumes" OfBlueGreen(blue_green::volumes),
        check("no green volumes are left over from an earlier attempt")
        .only(BlueGreen).needs(&[BlueGreenReads]).waivable(UnlessUnknownOnResume);
    ColoursRoom "colours.room" Any(quota::check),
        check("the namespace's quotas allow the green pods")
        .only(BlueGreen).needs(&[BlueGreenReads]);
    ColoursCertificate "colours.certificate" OfBlueGreen(blue_green::certificate),
        check("the server certificate covers the names of the green pods")
        .only(BlueGreen).needs(&[Leader]).excused_by(&[WaitIfUnknown]);
    ColoursHook "colours.hook" OfBlueGreen(blue_green::hook),
        check("the pre-promotion hook can run")
        .only(BlueGreen).needs(&[BlueGreenReads]);

    BaoUnsealed "bao.unsealed" Any(nodes::check_unsealed),
        of_server("every server responds and is unsealed")
        .needs(&[EveryServer]).excused_by(&[WaitIfFailed, StartingPod, Cure, FormerMember]);
    BaoAutoUnseal "bao.auto-unseal" Any(nodes::auto_unseal),
        of_server("a restarted server unseals automatically");
    BaoTls "bao.tls" Any(nodes::tls),
        of_server("the servers' certificates are trusted and not about to expire")
        .needs(&[EveryServer, Leader]).excused_by(&[FormerMember]);
    BaoVersionsUniform "bao.versions-uniform" Any(nodes::versions_uniform),
        of_server("all servers run the same version")
        .needs(&[EveryServer]).excused_by(&[FormerMember]);
    BaoOneClusterId "bao.one-cluster-id" Any(nodes::one_cluster_id),
        of_server("all servers belong to the same cluster")
        .needs(&[EveryServer]).excused_by(&[FormerMember]);
    BaoStandbyReads "bao.standby-reads" Any(nodes::standby_reads),
        of_server("standbys serve reads, which shows that they can become leader")
        .excused_by(&[OtherStorage, FormerMember]);
    BaoStandbyForwards "bao.standby-forwards" Any(nodes::standby_forwards),
        of_server("a write through each standby reaches the leader")
        .needs(&[Standbys, Login, Writes]).excused_by(&[FormerMember]);
    BaoSealService "bao.seal-service" Any(seal::service),
        of_server("the leader has not failed to use the external service of its seal")
        .excused_by(&[WaitIfFailed]);
    BaoNamespaceSeals "bao.namespace-seals" Any(seal::namespaces),
        of_server("no namespace with its own seal needs its key holders after the run");
    BaoReviewerToken "bao.reviewer-token" Any(reviewer_token::check),
        check("no Kubernetes auth method stores a reviewer token that may expire with a pod");

    RaftOneLeader "raft.one-leader" Any(raft::one_leader),
        of_raft("exactly one server is the leader, and the others agree")
        .needs(&[Voters, EveryServer]).excused_by(&[WaitIfFailed, Cure]);
    RaftAddresses "raft.addresses" Any(raft::addresses),
        of_raft("each server advertises an address of its own pod that survives a restart")
        .needs(&[Leader]);
    RaftVotersArePods "raft.voters-are-pods" WithLogin(raft::voters_are_pods),
        of_raft("every pod is a voter, or a permanent non-voter beside three voters")
        .needs(&[Login]).excused_by(&[WaitIfFailed, StartingPod, FormerMember]);
    RaftNoStrangers "raft.no-strangers" WithLogin(raft::no_orphaned_voters),
        of_raft("every Raft voter has a matching pod")
        .needs(&[Login]);
    RaftQuorumMargin "raft.quorum-margin" Any(raft::quorum_margin),
        of_raft("the cluster keeps quorum without one voter")
        .needs(&[Voters, EveryServer]).excused_by(&[Cure, FormerMember]);
    RaftInSync "raft.in-sync" Any(raft::in_sync),
        of_raft("every server has caught up with the leader")
        .needs(&[Standbys, Leader]).excused_by(&[WaitIfFailed, StartingPod, FormerMember]);
    RaftNodeId "raft.node-id" Any(node_id::check),
        of_raft("each new pod gets the node ID that Raft lists")
        .needs(&[Voters]);
    RaftAutopilot "raft.autopilot" WithLogin(autopilot::health),
        of_raft("autopilot reports that the cluster is healthy")
        .needs(&[Login]);
    RaftDeadServers "raft.dead-servers" Any(autopilot::dead_servers),
        of_raft("autopilot does not remove a server while the run still waits for it");
    RaftNonVoterList "raft.non-voter-list" WithLogin(autopilot::non_voter_list),
        of_raft("no voter is on autopilot's list of permanent non-voters")
        .needs(&[Login]);
    RaftSnapshotInProgress "raft.snapshot-in-progress" Any(backup::check_running_jobs),
        of_raft("no backup Job is running, which would delay step-downs");

    BackupSnapshot "backup.snapshot" Any(backup::snapshot),
        check("a snapshot will be taken if one is required")
        .excused_by(&[OtherStorage]).waivable(Never);
    BackupRecent "backup.recent" OfOperator(last_backup::check_age),
        check("the operator's last backup is recent")
        .only(Operator);
    BackupSpace "backup.space" Any(backup::space),
        check("there is enough disk space for the snapshot")
        .needs(&[Writes]).without_resource().excused_by(&[OtherStorage]);
    TrialServer "trial.server" Any(trial::check),
        check("a throwaway server starts, leads and loads the mounts with the new template")
        .needs(&[Writes]);

    ChartStrategy "chart.strategy" OfVoters(chart::strategy),
        check("Kubernetes replaces no pod before baoctl releases it")
        .only(Chart).when(Template).needs(&[Voters]).excused_by(&[OtherStorage]);
    ChartOwner "chart.owner" Any(chart::owner),
        check("the tool that manages the pod template is known")
        .only(Chart).needs(&[Voters]);
    ChartBehind "chart.behind" OfVoters(chart::count_outdated),
        check("says what the upgrade restarts, and whether a pod already has the new template")
        .only(Chart).needs(&[Voters]).excused_by(&[OtherStorage]);
}
