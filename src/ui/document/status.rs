//! The status of a cluster, built from one observation.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{API_VERSION, ErrorBody, PodRole, PodStatus, pod_status::pods};
use crate::model::{
    advice::{next_step, next_step::NextStep},
    assessment::{Assessment, ProblemId},
    blue_green::{
        blue_green_run::Until,
        revision::Revision,
        status::{BlueGreenPhase, Colour},
    },
    cluster_health::ClusterHealth,
    exit_code::ExitCode,
    explanation::Explanation,
    fact::Fact,
    kubernetes::chart_hold::ALL_PODS,
    names::{ClusterRef, PodName},
    observation::Observation,
    operation_lock::OperationLock,
    operator::status::Condition,
    run::{past_run::PastRun, pause::PauseRequest, record::RunRecord, way_back::WayBack},
    version::Version,
};

/// The result of `status`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct UpgradeStatus {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The cluster, or null if it was not identified.
    pub cluster: Option<ClusterRef>,
    /// The desired version of the cluster (`spec.version` of an OpenBaoCluster).
    pub spec_version: Option<String>,
    /// The current version of the cluster (`status.currentVersion` of an OpenBaoCluster).
    pub current_version: Option<String>,
    /// The phase of the cluster (`status.phase`).
    pub phase: Option<String>,
    /// Whether the operator is paused for this cluster (`spec.paused`).
    pub paused: Option<bool>,
    /// The voters that Kubernetes would replace if the operator were unpaused during the unfinished
    /// run. The leader can be among them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaced_by_unpausing: Vec<PodName>,
    /// A user's request to pause the run.
    pub pause_requested: Option<PauseRequest>,
    /// The operation lock of the cluster (`status.operationLock`).
    pub operation_lock: Option<OperationLock>,
    /// The baoctl process that holds the Lease, which keeps other baoctl processes from changing
    /// the cluster.
    pub lease_holder: Option<String>,
    /// The seconds since `leaseHolder` last renewed the Lease. A process that was killed holds it until it expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lease_renewed_ago_s: Option<u64>,
    /// The baoctl process that did not renew its Lease in time, because it died or lost its
    /// connection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub silent_driver: Option<SilentDriver>,
    /// The record of an unfinished baoctl run.
    pub run: Option<RunRecord>,
    /// Whether the unfinished upgrade can still be rolled back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollback: Option<WayBack>,
    /// The last run of the cluster's history.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_run: Option<PastRun>,
    /// The reason why the run record cannot be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub run_unreadable: Option<Explanation>,
    /// The target version of an upgrade that the operator has not finished.
    pub operator_upgrade: Option<String>,
    /// The state of an unfinished blue/green upgrade, started by baoctl or the operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colours: Option<ColoursStatus>,
    /// For a Helm chart cluster, the tool that manages the pod template, and the pods that are
    /// outdated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<TemplateStatus>,
    /// The storage type, present only if it is not Raft. For such a cluster, no leader or quorum is
    /// reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<String>,
    /// The Degraded condition, if its status is True.
    pub degraded: Option<Condition>,
    /// The cluster's leader and quorum.
    pub health: Option<ClusterHealth>,
    /// The pods, grouped by StatefulSet, with the read replicas last.
    pub pods: Vec<PodStatus>,
    /// The information that could not be read, each item with the reason.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<String>,
    /// The problems that block an upgrade that has started or that the spec requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// The suggested commands to run next, if something is unfinished.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<String>,
    /// The suggested next steps, each with a description and any command to run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<NextStep>,
    /// The state of each server, and the problems of the cluster.
    #[serde(default, skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub assessment: Option<Assessment>,
}

/// A baoctl process whose Lease expired without being released.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SilentDriver {
    /// The identity of the Lease holder.
    pub holder: String,
    /// The time of the last renewal, according to the holder's clock.
    pub renewed_at: Timestamp,
    /// The seconds since the last renewal, according to the local clock.
    pub ago_s: u64,
}

/// The state of the pod template of a Helm chart cluster, which has no operator to roll it out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct TemplateStatus {
    /// The tool that manages the template (a Helm release, Flux or Argo CD), or null if no label or
    /// annotation identifies it.
    pub owner: Option<String>,
    /// The pods that were created from an earlier template.
    pub behind: Vec<PodName>,
    /// Whether Kubernetes replaces outdated pods automatically, because the update strategy is not
    /// `OnDelete` and baoctl does not hold the rollout.
    pub rolls_by_itself: bool,
    /// The newest version that any voter runs. Present only if the template has an older version,
    /// which means that restarting that voter would downgrade it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub downgrades_from: Option<Version>,
    /// The pods that match the template, but started before their configuration changed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outdated_config: Vec<PodName>,
}

/// The state of a blue/green upgrade.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ColoursStatus {
    /// The revision of the blue (old) StatefulSet.
    pub blue: Revision,
    /// The revision of the green (new) StatefulSet.
    pub green: Revision,
    /// The phase of the upgrade (`status.blueGreen.phase`).
    pub phase: Option<BlueGreenPhase>,
    /// The StatefulSet that the public Service selects, or null if it is neither blue nor green, or
    /// is unknown.
    pub serves: Option<Colour>,
    /// The stage at which the run stops, as selected with `--until`.
    pub until: Until,
    /// Whether the upgrade is being rolled back.
    pub back: bool,
}

impl UpgradeStatus {
    /// Sets the next steps, and copies their commands to `next`.
    pub(crate) fn advise(&mut self, steps: Vec<NextStep>) {
        self.next = next_step::commands(&steps);
        self.next_steps = steps;
    }

    /// Creates an empty status with the given exit code.
    #[must_use]
    pub fn new(exit_code: ExitCode) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            resource: None,
            outcome: exit_code.outcome().to_owned(),
            exit_code,
            error: None,
            cluster: None,
            spec_version: None,
            current_version: None,
            phase: None,
            paused: None,
            replaced_by_unpausing: Vec::new(),
            pause_requested: None,
            operation_lock: None,
            lease_holder: None,
            lease_renewed_ago_s: None,
            silent_driver: None,
            run: None,
            rollback: None,
            last_run: None,
            run_unreadable: None,
            operator_upgrade: None,
            colours: None,
            template: None,
            storage: None,
            degraded: None,
            health: None,
            pods: Vec::new(),
            unknown: Vec::new(),
            problems: Vec::new(),
            next: Vec::new(),
            next_steps: Vec::new(),
            assessment: None,
        }
    }

    /// Builds the status from one observation.
    #[must_use]
    pub fn of(
        observed: &Observation,
        lease_holder: &Fact<Option<String>>,
        health: ClusterHealth,
    ) -> Self {
        let mut view = Self::new(ExitCode::Ok);
        match &observed.cluster {
            Fact::Known(cluster) => {
                view.cluster = Some(cluster.reference.clone());
                view.spec_version = Some(cluster.spec.version.clone());
                view.current_version.clone_from(&cluster.current_version);

                view.paused = cluster.paused();
                view.pause_requested.clone_from(&cluster.pause_requested);
                view.operation_lock = cluster.lock().cloned();
                if let Some(status) = cluster.operator().map(|it| &it.status) {
                    view.phase.clone_from(&status.phase);
                    view.degraded = status
                        .condition("Degraded")
                        .filter(|condition| condition.status == "True")
                        .cloned();
                }
                match &cluster.run {
                    Fact::Known(run) => view.run.clone_from(run),
                    Fact::Unknown(why) => view.run_unreadable = Some(why.clone()),
                }
                if view.run.is_none() {
                    view.operator_upgrade = cluster.operator_upgrade().map(str::to_owned);
                }
            }
            Fact::Unknown(why) => view.unseen("the cluster resource", why),
        }
        match lease_holder {
            Fact::Known(holder) => view.lease_holder.clone_from(holder),
            Fact::Unknown(why) => view.unseen("the Lease", why),
        }
        if let Fact::Unknown(why) = &observed.voters {
            view.unseen("the voters' StatefulSet", why);
        }
        if let Fact::Unknown(why) = &observed.read_replicas {
            view.unseen("the read replicas' StatefulSet", why);
        }
        view.colours = blue_green(observed);
        view.template = template(observed);
        if !observed.knows_the_template() {
            view.unseen(
                "which pods are outdated",
                "the pod template has just changed",
            );
        }
        view.pods = pods(observed);
        view.health = Some(health);
        view
    }

    /// Corrects the pod rows with the assessment, which finds problems that a server's own health
    /// report does not show. Such a problem replaces the pod's `state`. If the server is not a
    /// member of this Raft cluster, its role and lag are also cleared.
    pub(crate) fn correct_pods(&mut self, assessment: &Assessment) {
        for (row, server) in self.pods.iter_mut().filter_map(|row| {
            let server = assessment.servers.iter().find(|it| it.pod == row.pod)?;
            Some((row, server))
        }) {
            let (state, is_member) = match server.condition {
                Some(ProblemId::SeveralClusters) => ("in another cluster", false),
                // A Shamir server that joins is no member either until it is unsealed.
                Some(ProblemId::Removed) if row.state.starts_with("sealed") => {
                    ("sealed, not a member", false)
                }
                Some(ProblemId::Removed) => ("removed from Raft", false),
                Some(ProblemId::StaleAddress | ProblemId::NotReplicating) => {
                    ("not replicating", true)
                }
                Some(ProblemId::VolumeFull) => ("volume full", false),
                Some(ProblemId::CannotLead) => ("cannot lead", true),
                Some(ProblemId::AuditFailing) => ("audit device fails", true),
                Some(ProblemId::RequestsHang) => ("requests hang", true),
                _ => continue,
            };
            state.clone_into(&mut row.state);
            if !is_member {
                (row.role, row.lag) = (PodRole::Unknown, None);
            }
        }
    }

    /// Marks the cluster as using a storage type other than Raft, and removes the leader and
    /// quorum.
    pub(crate) fn without_raft(&mut self, storage: &str) {
        self.storage = Some(storage.to_owned());
        self.health = None;
        if let [pod] = self.pods.as_mut_slice() {
            pod.role = PodRole::Standalone;
        }
    }

    /// Sets the exit code to `Unreachable`, because essential information could not be read, and
    /// adds `why` to `unknown`.
    pub fn refuse(&mut self, why: String) {
        self.ended(ExitCode::Unreachable);
        self.unknown.push(why);
    }

    /// Sets the exit code to `Unreachable` if it is still `Ok`, the cluster has pods, and none of
    /// their servers responded.
    pub(crate) fn require_a_response(&mut self) {
        let is_silent = |pod: &PodStatus| pod.version.is_none();
        if self.exit_code == ExitCode::Ok
            && !self.pods.is_empty()
            && self.pods.iter().all(is_silent)
        {
            self.refuse("no OpenBao server responded".to_owned());
        }
    }

    /// Sets the exit code and the matching outcome.
    pub fn ended(&mut self, code: ExitCode) {
        self.exit_code = code;
        code.outcome().clone_into(&mut self.outcome);
    }

    fn unseen(&mut self, what: &str, why: &str) {
        self.unknown.push(format!("{what}: {why}"));
    }
}

fn template(observed: &Observation) -> Option<TemplateStatus> {
    let chart = observed.cluster.known()?.chart()?;
    let voters = observed.voters.known().filter(|it| it.is_observed())?;
    let behind = voters.pods.iter();
    let behind = behind.filter(|pod| pod.revision != voters.update_revision);
    Some(TemplateStatus {
        owner: chart.owner.as_ref().map(ToString::to_string),
        behind: behind.map(|pod| pod.pod.name.clone()).collect(),
        rolls_by_itself: voters.partition().is_some_and(|it| it < ALL_PODS),
        downgrades_from: None,
        outdated_config: Vec::new(),
    })
}

fn blue_green(observed: &Observation) -> Option<ColoursStatus> {
    let cluster = observed.cluster.known()?;
    let (blue, green) = cluster.blue_green_revisions()?;
    let run = cluster.run.known()?.as_ref();
    let colours = run.and_then(|run| run.blue_green.as_ref());
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let selected = parts.and_then(|parts| parts.public_service.as_ref()?.revision.as_ref());
    let serves = match selected {
        Some(revision) if *revision == blue => Some(Colour::Blue),
        Some(revision) if *revision == green => Some(Colour::Green),
        _ => None,
    };
    let status = cluster.blue_green();
    let phase = status.and_then(|status| status.phase.clone());
    let is_rolling_back = matches!(
        phase,
        Some(BlueGreenPhase::RollingBack | BlueGreenPhase::RollbackCleanup)
    );
    Some(ColoursStatus {
        blue,
        green,
        phase,
        serves,
        until: colours.map_or(Until::Done, |colours| colours.until),
        back: run.map_or(is_rolling_back, |run| run.abandoned.is_some()),
    })
}
