//! How a cluster stands, as one observation showed it.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    assessment::{Assessment, ProblemId},
    blue_green::{BlueGreenPhase, Colour},
    blue_green_run::Until,
    cluster::{Condition, OperationLock},
    cluster_health::ClusterHealth,
    exit_code::ExitCode,
    fact::Fact,
    health_fields,
    names::{ClusterRef, PodName},
    next_step::{self, NextStep},
    observation::Observation,
    pause::PauseRequest,
    record::RunRecord,
    revision::Revision,
    version::Version,
    workload::UpdateStrategy,
};

use super::{API_VERSION, ErrorBody, PodRole, PodStatus, pod_status::pods};

/// The result of `status`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(transform = with_assessment))]
#[serde(rename_all = "camelCase")]
pub struct UpgradeStatus {
    /// Version of the schema.
    pub api_version: String,
    /// One word for how it ended.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// What went wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The cluster, once known.
    pub cluster: Option<ClusterRef>,
    /// `spec.version`.
    pub spec_version: Option<String>,
    /// `status.currentVersion`.
    pub current_version: Option<String>,
    /// `status.phase`.
    pub phase: Option<String>,
    /// `spec.paused`.
    pub paused: Option<bool>,
    /// Voters that Kubernetes would replace at once, the leader included, if
    /// somebody un-paused the operator now.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaced_by_unpausing: Vec<PodName>,
    /// A person's request to stop.
    pub pause_requested: Option<PauseRequest>,
    /// `status.operationLock`.
    pub operation_lock: Option<OperationLock>,
    /// The baoctl run that is at work now.
    pub lease_holder: Option<String>,
    /// The baoctl run that has not renewed its lease in time: dead, or cut off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub silent_driver: Option<SilentDriver>,
    /// The record of an unfinished baoctl run.
    pub run: Option<RunRecord>,
    /// Why that record cannot be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run_unreadable: Option<String>,
    /// The target of an upgrade the operator has not finished.
    pub operator_upgrade: Option<String>,
    /// The colours of an unfinished blue/green upgrade, baoctl's or the operator's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colours: Option<ColoursStatus>,
    /// On a cluster of the plain Helm chart: who writes its template, and who runs it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<TemplateStatus>,
    /// The storage type, if it is not Raft. Leader and quorum are then absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<String>,
    /// Condition Degraded, when True.
    pub degraded: Option<Condition>,
    /// Leader and quorum.
    #[serde(
        flatten,
        serialize_with = "health_fields::serialize",
        deserialize_with = "health_fields::deserialize_optional"
    )]
    #[cfg_attr(
        test,
        schemars(with = "health_fields::HealthFields<Option<ClusterHealth>>")
    )]
    pub health: Option<ClusterHealth>,
    /// The pods, voters first.
    pub pods: Vec<PodStatus>,
    /// What could not be observed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<String>,
    /// What keeps an unfinished or declared upgrade from finishing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// What to type next, when something is unfinished.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<String>,
    /// The same commands as steps, with descriptions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<NextStep>,
}

#[cfg(test)]
fn with_assessment(schema: &mut schemars::Schema) {
    let description = "The state of each server, and the problems of the cluster.";
    super::add_to_schema::<Assessment>(schema, "assessment", description);
}

/// A run whose lease has ended without having been given back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SilentDriver {
    /// Who held it.
    pub holder: String,
    /// Its last renewal, by its own clock.
    pub renewed_at: Timestamp,
    /// How long ago that is by our clock, in seconds.
    pub ago_s: u64,
}

/// A template that nobody but a person brings to the pods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct TemplateStatus {
    /// Who writes it: a Helm release, Flux, Argo CD; `None` where no mark tells.
    pub owner: Option<String>,
    /// The pods that are made from an earlier one.
    pub behind: Vec<PodName>,
    /// Kubernetes replaces them by itself: the strategy is not `OnDelete`.
    pub rolls_by_itself: bool,
    /// The running version, if the template's is older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub downgrades_from: Option<Version>,
    /// The pods that match the template, but started before their configuration changed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outdated_config: Vec<PodName>,
}

/// Where a blue/green run stands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ColoursStatus {
    /// Blue's revision.
    pub blue: Revision,
    /// Green's revision.
    pub green: Revision,
    /// `status.blueGreen.phase`.
    pub phase: Option<BlueGreenPhase>,
    /// The colour the public Service sends clients to; `None` where it is
    /// neither, or not known.
    pub serves: Option<Colour>,
    /// How far the run goes by itself.
    pub until: Until,
    /// It is on its way back.
    pub back: bool,
}

impl ColoursStatus {
    /// Whether the run stops by itself before it is done, until it is told to go on.
    #[must_use]
    pub const fn stops(&self) -> bool {
        !self.back && !matches!(self.until, Until::Done)
    }
}

impl UpgradeStatus {
    /// Sets what to do next.
    pub(crate) fn advise(&mut self, steps: Vec<NextStep>) {
        self.next = next_step::commands(&steps);
        self.next_steps = steps;
    }

    /// A status of which nothing is known yet.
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
            silent_driver: None,
            run: None,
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
        }
    }

    /// The status that one observation shows.
    #[must_use]
    pub fn of(
        observed: &Observation,
        lease_holder: &Fact<Option<String>>,
        health: ClusterHealth,
    ) -> Self {
        let mut view = Self::new(ExitCode::Ok);
        match &observed.cluster {
            Fact::Known(cluster) => {
                let status = &cluster.status;
                view.cluster = Some(cluster.reference.clone());
                view.spec_version = Some(cluster.spec.version.clone());
                view.current_version.clone_from(&status.current_version);
                view.phase.clone_from(&status.phase);
                view.paused = cluster.spec.paused;
                view.pause_requested.clone_from(&cluster.pause_requested);
                view.operation_lock.clone_from(&status.operation_lock);
                view.degraded = status
                    .condition("Degraded")
                    .filter(|condition| condition.status == "True")
                    .cloned();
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
        view.colours = colours(observed);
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

    /// Corrects the rows of the servers that look healthy by themselves.
    pub(crate) fn correct_pods(&mut self, assessment: &Assessment) {
        for (row, server) in self.pods.iter_mut().filter_map(|row| {
            let server = assessment.servers.iter().find(|it| it.pod == row.pod)?;
            Some((row, server))
        }) {
            let (state, is_member) = match server.condition {
                Some(ProblemId::SeveralClusters) => ("in another cluster", false),
                Some(ProblemId::Removed) => ("removed from Raft", false),
                Some(ProblemId::StaleAddress | ProblemId::NotReplicating) => {
                    ("not replicating", true)
                }
                Some(ProblemId::CannotLead) => ("cannot lead", true),
                Some(ProblemId::AuditFailing) => ("audit device fails", true),
                _ => continue,
            };
            state.clone_into(&mut row.state);
            if !is_member {
                (row.role, row.lag) = (PodRole::Unknown, None);
            }
        }
    }

    /// Removes what applies only to Raft.
    pub(crate) fn without_raft(&mut self, storage: &str) {
        self.storage = Some(storage.to_owned());
        self.health = None;
        if let [pod] = self.pods.as_mut_slice() {
            pod.role = PodRole::Standalone;
        }
    }

    /// Something without which the status says little could not be seen.
    pub fn refuse(&mut self, why: String) {
        self.ended(ExitCode::Unreachable);
        self.unknown.push(why);
    }

    /// Fails a status that has pods, none of which responded.
    pub(crate) fn require_a_response(&mut self) {
        let is_silent = |pod: &PodStatus| pod.version.is_none();
        if self.exit_code == ExitCode::Ok
            && !self.pods.is_empty()
            && self.pods.iter().all(is_silent)
        {
            self.refuse("no OpenBao server responded".to_owned());
        }
    }

    /// How the command ends.
    pub fn ended(&mut self, code: ExitCode) {
        self.exit_code = code;
        code.outcome().clone_into(&mut self.outcome);
    }

    fn unseen(&mut self, what: &str, why: &str) {
        self.unknown.push(format!("{what}: {why}"));
    }
}

fn template(observed: &Observation) -> Option<TemplateStatus> {
    let chart = observed.cluster.known()?.chart.as_ref()?;
    let voters = observed.voters.known().filter(|it| it.is_observed())?;
    let behind = voters.pods.iter();
    let behind = behind.filter(|pod| pod.revision != voters.update_revision);
    Some(TemplateStatus {
        owner: chart.owner.as_ref().map(ToString::to_string),
        behind: behind.map(|pod| pod.pod.name.clone()).collect(),
        rolls_by_itself: voters.strategy != UpdateStrategy::OnDelete,
        downgrades_from: None,
        outdated_config: Vec::new(),
    })
}

fn colours(observed: &Observation) -> Option<ColoursStatus> {
    let cluster = observed.cluster.known()?;
    let (blue, green) = cluster.colours()?;
    let run = cluster.run.known()?.as_ref();
    let colours = run.and_then(|run| run.blue_green.as_ref());
    let parts = observed.colour_parts.known().and_then(Option::as_ref);
    let selected = parts.and_then(|parts| parts.public_service.as_ref()?.revision.as_ref());
    let serves = match selected {
        Some(revision) if *revision == blue => Some(Colour::Blue),
        Some(revision) if *revision == green => Some(Colour::Green),
        _ => None,
    };
    let status = cluster.status.blue_green.as_ref();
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
