//! A cluster, and the facts about it that have a meaning on every platform.

use jiff::Timestamp;
use serde::Serialize;

use crate::model::{
    blue_green::{
        revision::Revision,
        status::{BlueGreenStatus, PromotionHook},
    },
    chart::{Chart, TemplateOwner},
    explanation::Cause,
    fact::Fact,
    names::{ClusterRef, ResourceVersion},
    operation_lock::OperationLock,
    operator::{OperatorCluster, profile::Protocol},
    platform::{ApiGroup, Platform},
    run::{pause::PauseRequest, record::RunRecord},
    version::Version,
};

/// A cluster as read at one point in time. Its *resource* is the `OpenBaoCluster`, or the StatefulSet
/// of a Helm chart cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Cluster {
    /// Namespace and name.
    pub reference: ClusterRef,
    /// The resource's `metadata.uid`.
    pub uid: String,
    /// The resource's `metadata.resourceVersion`.
    pub resource_version: ResourceVersion,
    /// The resource's `metadata.generation`.
    pub generation: i64,
    /// When the resource was created.
    pub created: Option<Timestamp>,
    /// The desired state.
    pub spec: ClusterSpec,
    /// The version before any pending upgrade: `status.currentVersion`, or the tag of a chart cluster's
    /// outdated pods. What a server reports outranks it.
    pub current_version: Option<String>,
    /// The run record in the annotation `baoctl.openbao.org/run`, which a Helm chart cluster keeps
    /// on its Lease. `Unknown` if the annotation exists but cannot be parsed as a run record;
    /// baoctl must then stop rather than start a new run.
    pub run: Fact<Option<RunRecord>>,
    /// The pause request in the annotation `baoctl.openbao.org/pause-requested`, if any.
    pub pause_requested: Option<PauseRequest>,
    /// What manages the cluster.
    pub manager: Manager,
}

/// What manages a cluster, with the facts that only this platform has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum Manager {
    /// The Helm chart, which installs only a StatefulSet.
    Chart(Chart),
    /// The openbao-operator.
    Operator(Box<OperatorCluster>),
}

/// What the resource declares.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct ClusterSpec {
    /// `spec.version` verbatim, or the tag in a chart cluster's pod template.
    pub version: String,
    /// `spec.image`, or the image in a chart cluster's pod template.
    pub image: Option<String>,
    /// The number of voters.
    pub replicas: u32,
    /// The number of read replicas.
    pub read_replicas: u32,
    /// Whether the servers' listeners have no TLS.
    pub plain_http: bool,
}

/// The versions of an unfinished rolling upgrade, as the resource shows them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RollingUpgrade<'a> {
    pub(crate) from: &'a str,
    pub(crate) to: &'a str,
}

/// The parts that belong to one platform. Shared rules use the neutral facts below instead.
impl Cluster {
    pub(crate) fn platform(&self) -> Platform {
        match &self.manager {
            Manager::Chart(_) => Platform::Chart,
            Manager::Operator(it) => Platform::Operator(it.profile),
        }
    }

    /// The operator's parts, if it manages the cluster.
    #[must_use]
    pub fn operator(&self) -> Option<&OperatorCluster> {
        match &self.manager {
            Manager::Chart(_) => None,
            Manager::Operator(it) => Some(it),
        }
    }

    /// Like [`Self::operator`], but mutable.
    pub fn operator_mut(&mut self) -> Option<&mut OperatorCluster> {
        match &mut self.manager {
            Manager::Chart(_) => None,
            Manager::Operator(it) => Some(it),
        }
    }

    pub(crate) const fn chart(&self) -> Option<&Chart> {
        match &self.manager {
            Manager::Chart(it) => Some(it),
            Manager::Operator(_) => None,
        }
    }
}

/// Who owns the template.
impl Cluster {
    /// Whether the user's own tool, such as Helm, writes the pod template and the server
    /// configuration. Otherwise, the operator renders them from the spec.
    pub(crate) const fn has_user_template(&self) -> bool {
        match self.manager {
            Manager::Chart(_) => true,
            Manager::Operator(_) => false,
        }
    }

    /// The user's tool that writes the pod template, if it is known.
    pub(crate) fn template_owner(&self) -> Option<&TemplateOwner> {
        self.chart()?.owner.as_ref()
    }

    /// Whether a GitOps tool declares the version, and would revert a change to it.
    pub(crate) fn is_synced_from_git(&self) -> bool {
        match &self.manager {
            Manager::Chart(it) => it.owner.as_ref().is_some_and(TemplateOwner::reverts),
            Manager::Operator(it) => !it.gitops_owners().is_empty(),
        }
    }

    /// Whether the template's owner accepts only a signed server image.
    pub(crate) fn verifies_images(&self) -> bool {
        self.operator().is_some_and(|it| it.spec.verifies_images)
    }

    /// Whether the template's owner refuses an upgrade between these versions.
    pub(crate) fn refuses_upgrade(&self, from: &Version, to: &Version) -> bool {
        (self.operator()).is_some_and(|it| it.profile.refuses_upgrade(from, to))
    }

    /// Whether the spec requires a snapshot before an upgrade.
    pub(crate) fn requires_snapshot(&self) -> bool {
        self.operator().is_some_and(|OperatorCluster { spec, .. }| {
            spec.pre_upgrade_snapshot
                || spec.blue_green && spec.blue_green_spec.pre_upgrade_snapshot
        })
    }

    /// The size of the last backup, if the manager reports one.
    pub(crate) fn last_backup_bytes(&self) -> Option<u64> {
        self.operator()?.status.backup.as_ref()?.bytes
    }

    /// The text of a version for this cluster's spec and status. The operator compares and hashes the text, so
    /// it must keep the user's leading `v`.
    pub(crate) fn spell(&self, version: &Version) -> String {
        let mut written = [Some(&self.spec.version), self.current_version.as_ref()]
            .into_iter()
            .flatten();
        let plain = version.to_string();
        match written.find(|it| it.strip_prefix('v').unwrap_or(it) == plain) {
            Some(text) => text.clone(),
            None if self.spec.version.starts_with('v') => format!("v{plain}"),
            None => plain,
        }
    }
}

/// How a pod stops.
impl Cluster {
    /// Whether the pods have a preStop hook. It lets the Services drop a pod first, and then sends its
    /// server the signal on which a leader hands over.
    pub(crate) const fn has_pre_stop_hook(&self) -> bool {
        match self.manager {
            Manager::Chart(_) => true,
            Manager::Operator(_) => false,
        }
    }
}

/// Who holds the cluster.
impl Cluster {
    /// Whether a controller reconciles the StatefulSet, and must be paused while baoctl changes it.
    pub(crate) const fn is_reconciled(&self) -> bool {
        match self.manager {
            Manager::Chart(_) => false,
            Manager::Operator(_) => true,
        }
    }

    /// The format of a new run's record, which names the protocol.
    pub(crate) fn record_format(&self) -> u32 {
        match self.operator().map(|it| it.profile.protocol) {
            None | Some(Protocol::Partition(_)) => RunRecord::FORMAT,
            Some(Protocol::OnDelete) => RunRecord::FORMAT_ON_DELETE,
        }
    }

    /// Whether that controller is paused.
    #[must_use]
    pub fn is_paused(&self) -> bool {
        self.paused() == Some(true)
    }

    /// Whether the controller has seen the pause. The operator then sets Available=Unknown with the reason
    /// Paused for this generation (`docs/facts/operator.md` P19).
    #[must_use]
    pub fn has_acknowledged_pause(&self) -> bool {
        let available = (self.operator()).and_then(|it| it.status.condition("Available"));
        available.is_some_and(|it| {
            it.status == "Unknown"
                && it.reason == "Paused"
                && (it.observed_generation).is_none_or(|seen| seen >= self.generation)
        })
    }

    /// The setting that pauses the controller, which baoctl restores exactly. `None` if it is absent.
    pub(crate) fn paused(&self) -> Option<bool> {
        self.operator()?.spec.paused
    }

    /// The value that [`Self::paused`] gets when the pause request ends. A person who had paused the
    /// operator before that request may have unpaused it since.
    pub(crate) fn paused_without_request(&self) -> Option<bool> {
        match &self.pause_requested {
            Some(request) if request.paused_before != Some(true) => request.paused_before,
            _ => self.paused(),
        }
    }

    /// The field manager, other than baoctl, that wrote [`Self::paused`] last.
    pub(crate) fn unpaused_by(&self) -> Option<&str> {
        self.operator()?.unpaused_by.as_deref()
    }

    /// The lock of the operation that holds the cluster, if there is one.
    #[must_use]
    pub fn lock(&self) -> Option<&OperationLock> {
        self.operator()?.status.operation_lock.as_ref()
    }

    /// Whether the operator holds the operation lock for an upgrade.
    pub(crate) fn is_locked_for_upgrade(&self) -> bool {
        (self.lock()).is_some_and(|lock| lock.is_operators() && lock.operation == "Upgrade")
    }

    /// Whether the cluster is being deleted. A deleted StatefulSet does not count, because some
    /// chart upgrades recreate it without its pods.
    pub(crate) fn is_deleting(&self) -> bool {
        self.operator().is_some_and(|it| it.deleting)
    }

    /// Whether the run record is on baoctl's Lease, because the user's tools overwrite the resource.
    pub(crate) const fn has_run_on_lease(&self) -> bool {
        match self.manager {
            Manager::Chart(_) => true,
            Manager::Operator(_) => false,
        }
    }

    pub(crate) fn has_unfinished_repair(&self) -> bool {
        self.run.cause() == Some(Cause::UnfinishedRepair)
    }

    /// Whether two reads have the same spec, run record, pause request and holder of the lock.
    pub(crate) fn has_same_control(&self, other: &Self) -> bool {
        let holder = |it: &Self| Some(it.lock()?.holder.clone());
        (&self.uid, self.generation) == (&other.uid, other.generation)
            && (&self.run, &self.pause_requested) == (&other.run, &other.pause_requested)
            && holder(self) == holder(other)
    }

    /// The reason and the message of the failure that the resource shows, such as a run's halt.
    pub(crate) fn published_failure(&self) -> Option<(&String, &String)> {
        let degraded = self.operator()?.status.condition("Degraded")?;
        (degraded.status == "True").then_some((&degraded.reason, &degraded.message))
    }

    /// The rolling upgrade that the operator or a run has published in the resource.
    pub(crate) fn rolling_upgrade(&self) -> Option<RollingUpgrade<'_>> {
        let upgrade = self.operator()?.status.upgrade.as_ref()?;
        Some(RollingUpgrade {
            from: &upgrade.from_version,
            to: &upgrade.target_version,
        })
    }

    /// Returns the target version of an upgrade that the operator has not finished. A blue/green
    /// upgrade does not publish one, so its target is `spec.version`.
    #[must_use]
    pub fn operator_upgrade(&self) -> Option<&str> {
        let colours = self.blue_green().filter(|colours| !colours.is_idle());
        (self.rolling_upgrade().map(|upgrade| upgrade.to))
            .or(colours.map(|_| self.spec.version.as_str()))
    }
}

/// How baoctl reaches the servers.
impl Cluster {
    /// The only TLS name that the servers accept, if the spec gives them an ACME certificate.
    pub(crate) fn acme_domain(&self) -> Option<&String> {
        self.operator()?.spec.acme_domain.as_ref()
    }

    /// Whether the spec lets the listeners accept only the connections of authorized proxies.
    pub(crate) fn accepts_only_proxies(&self) -> bool {
        (self.operator())
            .is_some_and(|it| it.spec.proxy_protocol.as_deref() == Some("deny_unauthorized"))
    }

    /// The OpenBao role that the manager has created for upgrades.
    pub(crate) fn login_role(&self) -> Option<&str> {
        Some(&self.operator()?.spec.jwt_role)
    }
}

/// Which objects belong to the cluster.
impl Cluster {
    /// The API group of the resource, if it is an `OpenBaoCluster`.
    pub(crate) fn api_group(&self) -> Option<ApiGroup> {
        Some(self.operator()?.profile.group)
    }

    /// The name of the Service that is part of the pods' names in DNS and in certificates.
    pub(crate) const fn headless_service(&self) -> &String {
        match &self.manager {
            Manager::Chart(it) => &it.headless_service,
            Manager::Operator(_) => &self.reference.name,
        }
    }

    /// The name of the ConfigMap with the server configuration. It includes the voters' revision,
    /// if they have one.
    #[must_use]
    pub fn config_map(&self) -> String {
        let name = &self.reference.name;
        match self.blue_revision() {
            Some(revision) => revision.config_map(name),
            None => format!("{name}-config"),
        }
    }

    /// Whether an upgrade replaces the voters' StatefulSet with another.
    pub(crate) fn uses_blue_green(&self) -> bool {
        self.operator().is_some_and(|it| it.spec.blue_green)
    }

    /// The Job that must pass before the new StatefulSet gets the votes.
    pub(crate) fn pre_promotion_hook(&self) -> Option<&PromotionHook> {
        self.operator()?
            .spec
            .blue_green_spec
            .pre_promotion_hook
            .as_ref()
    }

    /// Which StatefulSets have the voters, if the cluster has ever used blue/green upgrades.
    #[must_use]
    pub fn blue_green(&self) -> Option<&BlueGreenStatus> {
        self.operator()?.status.blue_green.as_ref()
    }

    /// The revision in the name of the voters' StatefulSet, if it has one (`docs/facts/operator.md` P1).
    #[must_use]
    pub fn blue_revision(&self) -> Option<&Revision> {
        self.blue_green()?.blue_revision.as_ref()
    }

    /// Returns the blue and green revisions of an unfinished blue/green upgrade, if there is one.
    /// They come from the run record, or from the status if the operator runs the upgrade.
    pub(crate) fn blue_green_revisions(&self) -> Option<(Revision, Revision)> {
        if let Some(run) = self.run.known()? {
            let colours = run.blue_green.as_ref()?;
            return Some((colours.blue.clone(), colours.green.clone()));
        }
        let status = self.blue_green()?;
        let blue = status.blue_revision.clone()?;
        // If the operator's upgrade fails and starts over, the status briefly has no green
        // revision, but the operator keeps its lock. Derive green from the spec in that case.
        let retried = || {
            self.is_locked_for_upgrade()
                .then(|| self.declared_revision())
        };
        let green = status.green_revision.clone().or_else(retried)?;
        (green != blue).then_some((blue, green))
    }

    /// The revision that the operator computes from the spec.
    pub(crate) fn declared_revision(&self) -> Revision {
        let image = self.spec.image.as_deref().unwrap_or_default();
        Revision::of(&self.spec.version, image, self.spec.replicas)
    }
}
