//! What is wrong with a cluster. `status`, preflight, halts and the fleet gate all report this.

use serde::{Serialize, Serializer};

use crate::model::{
    advice::{evidence_line::EvidenceLine, next_step::NextStep},
    cluster_health::ClusterHealth,
    log_cause::LogCause,
    names::PodName,
    run::last_result::LastResult,
    server::raft::Membership,
    version::Version,
};

/// The state of each server, and the problems of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Assessment {
    /// Every server that the cluster should have, grouped by StatefulSet: the voters' StatefulSet,
    /// the second blue/green StatefulSet, then the read replicas.
    pub(crate) servers: Vec<Server>,
    /// The problems, the most severe first. Empty if the cluster is healthy.
    pub(crate) problems: Vec<Problem>,
    /// Facts that are not problems, such as a majority of the voters in one zone, or something that
    /// baoctl could not check.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) notes: Vec<String>,
    /// The result of the last unattended upgrade, if one has run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) last_result: Option<LastResult>,
    /// What to do before a drain or a restart. Scripts take a next step for an unfinished upgrade, so only
    /// text has this one.
    #[serde(skip)]
    pub(crate) before_restart: Option<NextStep>,
    /// Why the servers of lost nodes may have nowhere to start.
    #[serde(skip)]
    pub(crate) node_shortage: Option<NodeShortage>,
    /// The leader and the quorum, counting only the voters that replicate.
    #[serde(skip)]
    pub(crate) health: ClusterHealth,
    /// The OpenBao `cluster_id` of the servers that have the original data, if that is known. Other
    /// servers may have been initialized again as a separate cluster.
    #[serde(skip)]
    pub(crate) original_id: Option<String>,
    /// The members that the servers logged last, if no leader reports them. The list can be outdated.
    #[serde(skip)]
    pub(crate) logged_members: Option<Membership>,
    #[serde(skip)]
    pub(crate) newer_leader: Option<NewerLeader>,
    /// Whether a server would lose its volume if its pod stopped, because its claim is being deleted.
    #[serde(skip)]
    pub(crate) has_endangered_volume: bool,
    /// The servers that do not serve, and that an upgrade replaces first.
    #[serde(skip)]
    pub(crate) to_cure: Vec<PodName>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NodeShortage {
    pub(crate) advice: String,
    /// How many pods would stay Pending, if every node was read.
    pub(crate) pending: Option<usize>,
}

/// The logs show that a newer version has led.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NewerLeader {
    /// A version that can no longer lead.
    pub(crate) locks_out: Version,
    /// The newer version, if the cluster's objects still name it.
    pub(crate) version: Option<Version>,
}

impl Assessment {
    /// Whether a server cannot write to a volume that it has. The pod template can cause that too.
    pub(crate) fn has_broken_volume(&self, pod: &PodName) -> bool {
        let mut problems = self.problems.iter().filter(|it| it.pods.contains(pod));
        problems.any(|it| matches!(it.logged, Some((LogCause::BrokenVolume, _))))
    }

    pub(crate) fn problem(&self, id: ProblemId) -> Option<&Problem> {
        self.problems.iter().find(|it| it.id == id)
    }

    /// The problem that keeps this server from working now.
    pub(crate) fn condition_of(&self, pod: &PodName) -> Option<&Problem> {
        let id = self.servers.iter().find(|it| it.pod == *pod)?.condition?;
        (self.problems.iter()).find(|it| it.id == id && it.pods.contains(pod))
    }

    /// Whether data or availability is at risk.
    pub(crate) fn is_at_risk(&self) -> bool {
        // Every write goes through the leader's audit devices.
        let is_critical = |it: &Problem| {
            it.severity == Severity::Critical
                || it.id == ProblemId::AuditFailing
                    && self
                        .health
                        .leader
                        .iter()
                        .any(|leader| it.pods.contains(leader))
        };
        self.health.at_risk() || self.problems.iter().any(is_critical)
    }
}

/// The state of one OpenBao server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Server {
    /// The name of the server's pod.
    pub(crate) pod: PodName,
    /// The server's role in Raft.
    pub(crate) role: Role,
    /// The version that the server reports, or null if it reports none.
    pub(crate) version: Option<Version>,
    /// The cluster ID that the server reports, or null if it reports none, as a sealed or empty
    /// server does.
    pub(crate) cluster_id: Option<String>,
    /// The node of the server's pod, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) node: Option<String>,
    /// The zone of that node, if it has one and baoctl may read nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) zone: Option<String>,
    /// `healthy`, or the id of the server's problem.
    #[serde(serialize_with = "condition")]
    #[cfg_attr(test, schemars(with = "String"))]
    pub(crate) condition: Option<ProblemId>,
}

#[expect(
    clippy::ref_option,
    clippy::trivially_copy_pass_by_ref,
    reason = "serde's signature"
)]
fn condition<S: Serializer>(id: &Option<ProblemId>, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(id.map_or("healthy", ProblemId::name))
}

/// The role of a server in Raft.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) enum Role {
    /// The server reports that it is the leader.
    Leader,
    /// The server is a voter in the Raft configuration.
    Voter,
    /// The server is a non-voter in the Raft configuration.
    NonVoter,
    /// The server is not in the Raft configuration.
    NotMember,
    /// The server belongs to another cluster.
    Foreign,
    /// The role is unknown: the Raft configuration was not read from a leader, or no server could
    /// be reached.
    Unknown,
}

/// One problem of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) struct Problem {
    /// The stable identifier of this kind of problem, as listed in the manual page `problems.md`.
    #[cfg_attr(test, schemars(with = "String"))]
    pub(crate) id: ProblemId,
    /// How urgent the problem is.
    pub(crate) severity: Severity,
    /// The pods that have the problem, empty if it concerns the whole cluster.
    pub(crate) pods: Vec<PodName>,
    /// What is wrong, in one sentence.
    pub(crate) message: String,
    /// What the servers reported or logged.
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub(crate) evidence: Vec<EvidenceLine>,
    /// Whether the problem can resolve without intervention.
    pub(crate) may_clear: bool,
    /// What to do, in order.
    pub(crate) next_steps: Vec<NextStep>,
    /// The cause that the server's log shows, and its description.
    #[serde(skip)]
    pub(crate) logged: Option<(LogCause, &'static str)>,
}

impl Problem {
    pub(crate) fn new(id: ProblemId, message: impl Into<String>) -> Self {
        let entry = id.entry();
        Self {
            id,
            severity: entry.severity,
            pods: Vec::new(),
            message: message.into(),
            evidence: Vec::new(),
            may_clear: entry.may_clear,
            next_steps: Vec::new(),
            logged: None,
        }
    }

    /// Whether this is a server that exits on the lock of a migration.
    pub(crate) fn is_locked(&self) -> bool {
        self.cause() == Some(LogCause::Locked)
    }

    pub(crate) fn cause(&self) -> Option<LogCause> {
        self.logged.map(|(cause, _)| cause)
    }

    pub(crate) fn on(mut self, pods: impl IntoIterator<Item = PodName>) -> Self {
        self.pods.extend(pods);
        self
    }

    /// The evidence, as notes, followed by the next steps.
    pub(crate) fn advice(&self) -> impl Iterator<Item = NextStep> {
        (self.evidence.iter().map(NextStep::from)).chain(self.next_steps.iter().cloned())
    }

    pub(crate) fn evidence(
        mut self,
        lines: impl IntoIterator<Item = impl Into<EvidenceLine>>,
    ) -> Self {
        self.evidence.extend(lines.into_iter().map(Into::into));
        self
    }

    pub(crate) fn steps(mut self, steps: impl IntoIterator<Item = NextStep>) -> Self {
        self.next_steps.extend(steps);
        self
    }
}

/// How urgent a problem is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub(crate) enum Severity {
    /// Data is at risk, or the cluster does not serve requests.
    Critical,
    /// A server is not working correctly.
    Error,
    /// The state may be intended or temporary.
    Warning,
}

/// The properties of a kind of problem, as listed in the manual.
pub(crate) struct Entry {
    pub(crate) name: &'static str,
    pub(crate) severity: Severity,
    pub(crate) may_clear: bool,
    #[cfg(test)]
    pub(crate) meaning: &'static str,
    #[cfg(test)]
    pub(crate) remedy: &'static str,
}

macro_rules! problems {
    ($($id:ident $name:literal $severity:ident $may_clear:literal, $meaning:literal, $remedy:literal;)*) => {
        /// The kinds of problem. Scripts depend on their names, so do not rename them.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum ProblemId {
            $($id,)*
        }

        impl ProblemId {
            #[cfg(test)]
            pub(crate) const ALL: &[Self] = &[$(Self::$id,)*];

            pub(crate) const fn entry(self) -> Entry {
                match self {
                    $(Self::$id => Entry {
                        name: $name,
                        severity: Severity::$severity,
                        may_clear: $may_clear,
                        #[cfg(test)]
                        meaning: $meaning,
                        #[cfg(test)]
                        remedy: $remedy,
                    },)*
                }
            }
        }
    };
}

problems! {
    ClaimDeleting "claim-deleting" Critical false,
        "A claim was deleted. It remains until its pod stops, and Kubernetes then usually deletes the volume.",
        "Restart no pod. [Save the volume](#save-a-deleted-claim) first.";
    SealMigrationFailed "seal-migration-failed" Critical false,
        "A server has logged the start of a seal migration, but not its end. The data may be readable only to the servers that still run.",
        "Restart no server, and [secure the data](../guides/maintenance.md#if-a-migration-fails).";
    SeveralClusters "several-clusters" Critical false,
        "The servers report different cluster IDs, usually because a server lost its volume and was initialized again.",
        "Do not delete any volume of the original cluster. If that cluster has a leader, [replace](../guides/repair.md#replace-a-member) the other servers.";
    SealStalled "seal-stalled" Critical true,
        "The elected leader has not finished its setup, which calls the external service of the seal.",
        "Restore access to the seal's service. Restart no server, because it could not unseal.";
    NoLeader "no-leader" Critical true,
        "No leader has a majority, so writes fail.",
        "Fix the problems of the servers, and undo a scale-down. Do not restart a server that responds.";
    RequestsHang "requests-hang" Critical false,
        "A server reports that it is healthy, but completes no request. The usual cause is a blocked audit device or volume.",
        "If the other voters are healthy, restart its pod. Then fix the device or the volume.";
    DeadEndpoint "dead-endpoint" Critical true,
        "A Service sends clients to a pod on a lost node, or to a former leader that is down.",
        "[Take the pod out of the Services](../guides/repair.md#lost-nodes).";
    StorageChange "storage-change" Critical false,
        "On a chart cluster, a restarted server would use another storage type or directory, and so would not have its data.",
        "Restart no pod. Revert the Helm values, or [migrate](../guides/migrate.md) a standalone server to Raft.";
    AheadOfLeader "ahead-of-leader" Critical false,
        "A standby has applied Raft entries that the leader never had, for example after volumes were restored from backups of different ages. It skips the leader's writes, and can keep naming a former leader.",
        "[Replace the member](../guides/repair.md#replace-a-member), even if the problem [disappears](#what-status-cannot-see).";
    ServiceMissing "service-missing" Error false,
        "The headless Service that gives the servers their Raft addresses is gone, or does not select their pods. A server that restarts is cut off.",
        "Restart no pod. Apply the Helm values again, or let the operator recreate the Service.";
    NoEndpoint "no-endpoint" Error false,
        "A Service of the cluster reaches no server, although the leader is Ready.",
        "Correct the Service's selector or target port, or the pods' labels.";
    UnusedClaims "unused-claims" Error false,
        "The servers are empty, and the release has claims from a StatefulSet with another name.",
        "Do not initialize the servers. Restore the previous name, such as `fullnameOverride`.";
    SealChange "seal-change" Error false,
        "On a chart cluster, a restarted server would have another type of seal, and would not unseal.",
        "Restart no pod. Revert the Helm values, unless you are [migrating the seal](../guides/maintenance.md#move-to-auto-unseal).";
    SealMigration "seal-migration" Error false,
        "A server has started with another type of seal than its data has.",
        "Revert the seal's stanza, or [continue the migration](../guides/maintenance.md#move-to-auto-unseal) with the command that `status` prints.";
    Restarting "restarting" Error true,
        "A container starts, but keeps being stopped, for example by its liveness probe or its memory limit.",
        "Correct the probe or the limit, and roll that change out without a new version.";
    CorruptData "corrupt-data" Error false,
        "A server exits because its Raft files are damaged.",
        "[Replace the member](../guides/repair.md#replace-a-member).";
    Blocked "blocked" Error false,
        "A repair has set the server's data aside, and keeps it from starting.",
        "Finish the repair. If it was cancelled, [replace the member](../guides/repair.md#replace-a-member).";
    VolumeFull "volume-full" Error false,
        "A server logs that its Raft volume has no space left.",
        "[Expand the claim](../guides/maintenance.md#grow-the-volumes), or remove files other than `vault.db`, `raft/`, `node-id` and `baoctl-*`.";
    SealKeyMissing "seal-key-missing" Error false,
        "The static seal no longer lists the key that encrypts the data.",
        "Restore that key and its ID in the seal's configuration, then restart the pod.";
    AuditFailing "audit-failing" Error false,
        "No audit device can write, so the server rejects requests.",
        "Free space on the audit volume, or repair the device that the log names.";
    CertificateExpired "certificate-expired" Error false,
        "A server presents an expired TLS certificate.",
        "Renew the certificate, then [reload it](#reload-a-certificate).";
    Removed "removed" Error false,
        "A server has data, but the leader does not list it. It serves outdated reads.",
        "[Replace the member](../guides/repair.md#replace-a-member). Check autopilot's cleanup of dead servers.";
    StaleAddress "stale-address" Error false,
        "Raft lists a pod IP that the pod no longer has.",
        "Use DNS names as cluster addresses, then [replace the member](../guides/repair.md#replace-a-member).";
    LoopbackAddress "loopback-address" Error false,
        "Raft lists a server at a loopback address, which no other server can reach.",
        "Set `cluster_addr` to the pod's DNS name, then run the repair that `status` prints.";
    DataDiffers "data-differs" Error false,
        "A server's data differs from the leader's, for example after a failed restore.",
        "Cancel the restore, then [replace the member](../guides/repair.md#replace-a-member).";
    CannotLead "cannot-lead" Error false,
        "A standby is Ready, but its setup failed, so it would not become active if elected.",
        "Fix the error in its log, then restart the pod. If a newer version has led, return to that version.";
    TemplateCannotStart "template-cannot-start" Error false,
        "On a chart cluster, a server would exit if its pod were recreated from the current template.",
        "Correct or revert the Helm values. Restart no pod until then.";
    PendingDowngrade "pending-downgrade" Error false,
        "On a chart cluster, the pod template has an older version than the servers run.",
        "Set the image back in the Helm values. Restart no pod until then.";
    NodeLost "node-lost" Error true,
        "A server does not respond, and its node is not Ready or no longer exists.",
        "Wait for the node, or power it off and [move the server](../guides/repair.md#lost-nodes).";
    VolumeUnavailable "volume-unavailable" Error true,
        "No available node can attach or mount a server's volume, or the volume rejects writes.",
        "Check the volume and its node. If it is lost, give the server [a new volume](../guides/repair.md#use-a-new-volume).";
    Withheld "withheld" Error true,
        "There is no leader, and the StatefulSet does not create a pod that has a claim, because a lower pod is not Ready.",
        "Unseal or fix the lower pod, or [start the missing servers](../guides/repair.md#start-missing-servers).";
    StartFailing "start-failing" Error true,
        "A pod or its server does not start.",
        "Fix the cause that the evidence shows.";
    UnsealFailing "unseal-failing" Error true,
        "A server logs that it cannot unseal itself.",
        "Fix the seal's error in the evidence. The server tries again every five seconds, but reads its key and configuration only when it starts.";
    Sealed "sealed" Error true,
        "A server is sealed.",
        "With a Shamir seal, enter the keys. Otherwise, read the server's log.";
    Empty "empty" Error true,
        "A server has no data.",
        "Check its volume. If the data is gone, join it to the cluster. Do not initialize it.";
    NotReplicating "not-replicating" Error true,
        "A standby is behind the leader and applies no entries.",
        "Read the leader's log for the reason.";
    Unavailable "unavailable" Error true,
        "A pod is missing, terminating or not Ready, or its server does not respond.",
        "Wait if the pod is restarting. Otherwise, read its events.";
    VoterWithoutPod "voter-without-pod" Error true,
        "Raft lists a voter that matches no pod. It counts towards the quorum.",
        "Remove the voter from Raft.";
    OperatorFailing "operator-failing" Error true,
        "The operator reports an error that keeps it from applying the OpenBaoCluster's spec.",
        "Correct the cause that the operator's error names, usually in the spec.";
    OperatorIgnoring "operator-ignoring" Error true,
        "The voters' StatefulSet names another version than the OpenBaoCluster's status, as after an upgrade by baoctl 0.9.0 beside operator 0.8. The operator then applies no change, and reports no error.",
        "Correct the StatefulSet's annotation with the command that `status` prints.";
    VersionDiffers "version-differs" Error true,
        "No upgrade is unfinished, and every voter runs another version than the OpenBaoCluster's status has. The operator could replace them with an older one.",
        "Declare the running version or a later one in the spec. Then run the command that \
         `status` prints, or let the operator run.";
    CertificateExpiring "certificate-expiring" Warning false,
        "A server presents a TLS certificate that has less than a tenth of its lifetime left, and less than seven days.",
        "Renew the certificate, then [reload it](#reload-a-certificate) or restart the servers.";
    PendingIrreversible "pending-irreversible" Warning false,
        "On a chart cluster, the pod template has a version from which the servers cannot return. Any pod that restarts can make that upgrade, without a snapshot.",
        "Run the upgrade now, or revert the Helm values.";
    NamespaceSealed "namespace-sealed" Warning false,
        "A namespace with its own seal is sealed, so its clients get 503.",
        "Ask its key holders to unseal it.";
    RolloutUnchecked "rollout-unchecked" Warning true,
        "On a chart cluster with `RollingUpdate`, Kubernetes is replacing the pods or is stuck doing so, or the partition of a hold was reset.",
        "Wait, or [take over](../guides/helm-chart.md#take-over-a-rollout).";
    RolloutHeld "rollout-held" Warning false,
        "baoctl holds the rollout of a chart cluster, which also blocks restarts for a new certificate.",
        "Run the upgrade, or end the pause.";
    WrongLabel "wrong-label" Warning true,
        "The label `openbao-active` of a pod contradicts its server, so the active Service sends clients to a standby, or to no server.",
        "Correct the label. If it becomes wrong again, check `service_registration` and the pod's permission to patch itself.";
    RunnerFailing "runner-failing" Warning true,
        "The CronJob or Job of an [unattended run](unattended.md#the-last-result) starts no run, cannot finish, or has failed without storing a result. Only `status` reports this.",
        "Correct the cause that the evidence shows, usually in the values of [baoctl's chart](../guides/gitops.md#in-a-companys-namespace).";
    NonVoter "non-voter" Warning true,
        "A server of the voters' StatefulSet has no vote, and is not a permanent non-voter beside three voters.",
        "Autopilot promotes a new member within about 20 seconds. Promote a demoted one yourself.";
}

impl ProblemId {
    pub(crate) const fn name(self) -> &'static str {
        self.entry().name
    }
}

impl Serialize for ProblemId {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use std::{env, fmt::Write as _, fs};

    use super::*;

    #[test]
    fn the_manual_lists_every_problem() {
        const START: &str = "<!-- Generated by: BLESS=1 cargo test --lib assessment -->\n";
        const END: &str = "<!-- End of generated text -->\n";
        let mut table = "| Id | Severity | Waiting may clear it | Meaning | Remedy |\n".to_owned();
        table.push_str("| --- | --- | --- | --- | --- |\n");
        for entry in ProblemId::ALL.iter().map(|id| id.entry()) {
            let severity = format!("{:?}", entry.severity).to_lowercase();
            let may_clear = if entry.may_clear { "yes" } else { "no" };
            let name = entry.name;
            let meaning = entry.meaning;
            let remedy = entry.remedy;
            let _ = writeln!(
                table,
                "| `{name}` | {severity} | {may_clear} | {meaning} | {remedy} |"
            );
        }
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/problems.md");
        let page = fs::read_to_string(path).expect("the page");
        let (before, rest) = page.split_once(START).expect("a start marker");
        let (_, after) = rest.split_once(END).expect("an end marker");
        let expected = format!("{before}{START}\n{table}\n{END}{after}");
        if env::var_os("BLESS").is_some() {
            fs::write(path, expected).expect("a writable file");
        } else {
            assert!(page == expected, "docs/reference/problems.md is outdated");
        }
    }
}
