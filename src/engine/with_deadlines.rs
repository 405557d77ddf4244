//! Adds a deadline, measured by the engine's clock, to each call to Kubernetes or OpenBao. The
//! exceptions are [`Workloads::changed`], which waits for an event that may never come, and
//! [`BaoNodes::snapshot`], which has its own timeout for each stage of the download.

use std::{path::Path, time::Duration};

use jiff::Timestamp;
use serde_json::Value;

use crate::{
    model::{
        blue_green::{
            config_file::ConfigFile,
            hook::HookJob,
            public_service::PublicService,
            revision::Revision,
            server_role::ServerRole,
            status::{BlueGreenStatus, PromotionHook},
        },
        cluster::Cluster,
        config::server_config::{SealStatus, Server},
        explanation::Cause,
        fact::Fact,
        kubernetes::{
            budget::DisruptionBudget,
            claim::MountedClaim,
            kube_node::KubeNode,
            other_container::OtherContainer,
            room::Room,
            service::Service,
            volume::Volume,
            warning::Warning,
            workload::{Pod, Workload},
        },
        names::{PodName, PodRef, Pool},
        operator::status::UpgradingReason,
        run::{
            action::Hold,
            halt::Halt,
            pause::PauseRequest,
            record::{RunRecord, SnapshotRecord},
        },
        server::{
            backends::Backends,
            certificate::ServerCertificate,
            node::NodeView,
            raft::{Autopilot, Membership},
        },
        survey::{Login, Permission},
    },
    ports::{
        BaoNodes, Checkpoints, Clock, Colours, Freshness, Inspection, Lease, Leases, PodEvidence,
        PortError, Progress, TemplateWrite, Workloads, WriteMode, of_requests, within,
        within_each_answer, within_or,
    },
};

/// The deadline for a step-down Job. The adapter gives up sooner, unless it cannot read the Job.
const JOB: Duration = Duration::from_secs(120);

/// The deadline for connecting to a server. Opening a port-forward and TLS takes about seven round
/// trips through the API server.
const CONNECT: Duration = Duration::from_secs(10);

/// The deadline for a request that a server handles locally. It allows for a 2.6 server, which
/// hangs for 0.5-0.7 s when it steps down (`docs/facts/openbao.md` O13). A stuck server never
/// responds.
const PROBE: Duration = Duration::from_secs(2);

/// The deadline for a request that the server may have to forward or to sign.
const NODE: Duration = Duration::from_secs(5);

/// The deadline for listing all mounts. It takes three requests for each OpenBao namespace, and
/// there can be hundreds of namespaces.
const ALL_NAMESPACES: Duration = Duration::from_secs(120);

/// Wraps the Kubernetes or OpenBao client `P`, and adds a deadline to its calls.
#[derive(Debug)]
pub(crate) struct WithDeadlines<'a, P, C> {
    port: &'a P,
    clock: &'a C,
    /// The deadline for a call that sends requests to the API server.
    api: Duration,
}

impl<'a, P, C> WithDeadlines<'a, P, C> {
    /// Wraps `port`. `request` is the timeout for one request to the API server.
    pub(crate) const fn new(port: &'a P, clock: &'a C, request: Duration) -> Self {
        Self {
            port,
            clock,
            api: of_requests(request),
        }
    }

    /// The client itself, for a call whose caller has its own deadline.
    pub(crate) const fn without_deadline(&self) -> &'a P {
        self.port
    }
}

impl<P, C> Clone for WithDeadlines<'_, P, C> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<P, C> Copy for WithDeadlines<'_, P, C> {}

/// Implements trait methods that return `Result<T, PortError>` by calling the wrapped client with a
/// deadline. Each line gives a method's parameters and its `T`.
macro_rules! forward {
    (within $limit:expr; $(fn $name:ident($($parameter:ident: $kind:ty),*) -> $value:ty;)*) => {$(
        async fn $name(&self, $($parameter: $kind),*) -> Result<$value, PortError> {
            within(self.clock, $limit(self), self.port.$name($($parameter),*)).await
        }
    )*};
}

impl<P: Checkpoints, C: Clock> Checkpoints for WithDeadlines<'_, P, C> {
    forward! {
        within |it: &Self| it.api;
        fn cluster(freshness: Freshness) -> Cluster;
        fn take_lock(cluster: &Cluster, holder: &str, message: &str, mode: WriteMode) -> ();
        fn begin(cluster: &Cluster, record: &RunRecord, answers: Option<&PauseRequest>, mode: WriteMode) -> ();
        fn record(cluster: &Cluster, record: &RunRecord, mode: WriteMode) -> ();
        fn declare(cluster: &Cluster, version: &str, image: Option<&str>, mode: WriteMode) -> ();
        fn publish(cluster: &Cluster, progress: &Progress, mode: WriteMode) -> ();
        fn show_upgrading(cluster: &Cluster, reason: UpgradingReason, message: &str) -> ();
        fn publish_halt(cluster: &Cluster, halt: &Halt, at: Timestamp) -> ();
        fn complete(cluster: &Cluster, version: &str, mode: WriteMode) -> ();
        fn clear_failure(cluster: &Cluster, mode: WriteMode) -> ();
        fn request_retry(cluster: &Cluster, request: &str) -> ();
        fn reset_upgrade(cluster: &Cluster, version: &str, mode: WriteMode) -> ();
        fn publish_template(set: &Workload, template: &TemplateWrite<'_>, mode: WriteMode) -> Option<String>;
        fn complete_upgrade(cluster: &Cluster, voters: &Workload, version: &str, mode: WriteMode) -> ();
        fn hand_over(cluster: &Cluster, progress: &Progress, mode: WriteMode) -> ();
        fn relinquish(cluster: &Cluster, paused_before: Option<bool>, mode: WriteMode) -> ();
        fn request_pause(cluster: &Cluster, request: &PauseRequest) -> ();
        fn clear_pause(cluster: &Cluster, paused: Option<Option<bool>>) -> ();
        fn config(cluster: &Cluster) -> String;
        fn server() -> (String, Fact<i64>);
    }

    async fn review(&self, permissions: &[Permission]) -> Vec<(Permission, Fact<bool>)> {
        within_or(self.clock, self.api, self.port.review(permissions), |why| {
            permissions
                .iter()
                .map(|permission| {
                    (
                        permission.clone(),
                        Fact::Unknown(Cause::NoAnswer.because(why.clone())),
                    )
                })
                .collect()
        })
        .await
    }
}

impl<P: Colours, C: Clock> Colours for WithDeadlines<'_, P, C> {
    forward! {
        within |it: &Self| it.api;
        fn revisions(cluster: &Cluster) -> Vec<Revision>;
        fn coloured(cluster: &Cluster, revision: &Revision, freshness: Freshness) -> Option<Workload>;
        fn pattern(cluster: &Cluster, revision: &Revision) -> Option<Value>;
        fn config_of(cluster: &Cluster, revision: &Revision) -> Option<ConfigFile>;
        fn self_init(cluster: &Cluster) -> Option<ConfigFile>;
        fn replica_config(cluster: &Cluster) -> Option<ConfigFile>;
        fn volumes(cluster: &Cluster, revision: &Revision) -> Vec<Volume>;
        fn public_service(cluster: &Cluster) -> Option<PublicService>;
        fn other_services(cluster: &Cluster) -> Vec<PublicService>;
        fn server_role(cluster: &Cluster) -> Option<ServerRole>;
        fn allow_labels(cluster: &Cluster, pods: &[PodName], mode: WriteMode) -> ();
        fn room(like: &PodName) -> Room;
        fn hook_job(cluster: &Cluster) -> Option<HookJob>;
        fn make_hook(cluster: &Cluster, hook: &PromotionHook, run: &str, mode: WriteMode) -> ();
        fn delete_hook(job: &HookJob, mode: WriteMode) -> ();
        fn make_config(cluster: &Cluster, revision: &Revision, text: &str, mode: WriteMode) -> ();
        fn make_set(cluster: &Cluster, set: &Value, mode: WriteMode) -> Option<String>;
        fn move_public_service(public_service: &PublicService, revision: &Revision, mode: WriteMode) -> ();
        fn empty_self_init(file: &ConfigFile, mode: WriteMode) -> ();
        fn scale(workload: &Workload, replicas: u32, mode: WriteMode) -> ();
        fn update_config(file: &ConfigFile, text: &str, mode: WriteMode) -> ();
        fn set_config_hash(workload: &Workload, hash: &str, mode: WriteMode) -> ();
        fn retain_volumes(workload: &Workload, mode: WriteMode) -> ();
        fn delete_set(workload: &Workload, mode: WriteMode) -> ();
        fn delete_config(file: &ConfigFile, mode: WriteMode) -> ();
        fn delete_volume(volume: &Volume, mode: WriteMode) -> ();
        fn publish_colours(cluster: &Cluster, status: &BlueGreenStatus, mode: WriteMode) -> ();
    }

    async fn hook_evidence(&self, job: &HookJob) -> PodEvidence {
        within_or(self.clock, self.api, self.port.hook_evidence(job), |_| {
            PodEvidence::default()
        })
        .await
    }
}

impl<P: Leases, C: Clock> Leases for WithDeadlines<'_, P, C> {
    fn first_seen(&self, lease: &Lease) -> Option<Duration> {
        self.port.first_seen(lease)
    }

    forward! {
        within |it: &Self| it.api;
        fn lease() -> Option<Lease>;
        fn write_lease(current: Option<&Lease>, holder: Option<&str>, duration: Duration, now: Timestamp, mode: WriteMode) -> Lease;
    }
}

impl<P: Workloads, C: Clock> Workloads for WithDeadlines<'_, P, C> {
    forward! {
        within |it: &Self| it.api;
        fn workload(cluster: &Cluster, pool: Pool, freshness: Freshness) -> Option<Workload>;
        fn budget(cluster: &Cluster) -> Option<DisruptionBudget>;
        fn active_jobs(cluster: &Cluster) -> Vec<String>;
        fn claims(pods: &[PodName]) -> Vec<MountedClaim>;
        fn services() -> Vec<Service>;
        fn kube_nodes(names: &[String]) -> Option<Vec<KubeNode>>;
        fn hold(workload: &Workload, hold: Hold, mode: WriteMode) -> ();
        fn set_image(workload: &Workload, image: &str, mode: WriteMode) -> Option<String>;
        fn disown(workload: &Workload, mode: WriteMode) -> ();
        fn set_partition(workload: &Workload, partition: u32, mode: WriteMode) -> ();
        fn evict(pod: &PodRef, mode: WriteMode) -> ();
        fn delete_pod(pod: &PodRef, mode: WriteMode) -> ();
        fn unhold(workload: &Workload, normal: Hold, mode: WriteMode) -> ();
    }

    forward! {
        within |_| JOB;
        fn step_down_job(cluster: &Cluster, leader: &PodName) -> ();
    }

    async fn servers(
        &self,
        cluster: &Cluster,
        workload: &Workload,
        inspection: Inspection,
    ) -> Result<Vec<Server>, PortError> {
        let limit = of_requests(self.api);
        within(
            self.clock,
            limit,
            self.port.servers(cluster, workload, inspection),
        )
        .await
    }

    async fn changed(&self) {
        self.port.changed().await;
    }

    async fn evidence(&self, pod: &Pod, container: Option<&OtherContainer>) -> PodEvidence {
        within_or(
            self.clock,
            self.api,
            self.port.evidence(pod, container),
            |_| PodEvidence::default(),
        )
        .await
    }

    async fn log_lines(&self, pod: &Pod, text: &str) -> Vec<String> {
        within_or(self.clock, self.api, self.port.log_lines(pod, text), |_| {
            Vec::new()
        })
        .await
    }

    async fn warnings(&self, uid: &str) -> Vec<Warning> {
        within_or(self.clock, self.api, self.port.warnings(uid), |_| {
            Vec::new()
        })
        .await
    }
}

impl<P: BaoNodes, C: Clock> BaoNodes for WithDeadlines<'_, P, C> {
    async fn seal_status(&self, pod: &Pod) -> Result<SealStatus, PortError> {
        within_each_answer(self.clock, PROBE, Box::pin(self.port.seal_status(pod)))
            .await
            .map_err(PortError::no_answer)?
    }

    forward! {
        within |_| ALL_NAMESPACES;
        fn backends(leader: &Pod) -> Backends;
    }

    forward! {
        within |_| NODE;
        fn membership(leader: &Pod, pods: &[PodName]) -> Membership;
        fn could_lead(pod: &Pod) -> bool;
        fn step_down(leader: &Pod) -> ();
        fn promote(leader: &Pod, id: &PodName) -> ();
        fn demote(leader: &Pod, id: &PodName) -> ();
        fn remove_peer(leader: &Pod, id: &PodName) -> ();
        fn own_members(pod: &Pod, pods: &[PodName]) -> Membership;
        fn autopilot(leader: &Pod) -> Autopilot;
        fn touch(leader: &Pod) -> ();
        fn forward(standby: &Pod, leader: &Pod) -> ();
    }

    forward! {
        within |_| NODE * 2;
        fn login(leader: &Pod, paths: &[&str]) -> Login;
    }

    async fn connect(&self, pod: &Pod) {
        within_or(self.clock, CONNECT, self.port.connect(pod), drop).await;
    }

    async fn probe(&self, pod: &Pod) -> NodeView {
        let view = within_each_answer(self.clock, PROBE, Box::pin(self.port.probe(pod))).await;
        view.unwrap_or_else(|why| NodeView::unknown(Cause::NoAnswer.because(why)))
    }

    async fn snapshot(
        &self,
        leader: &Pod,
        file: &Path,
        at_least: u64,
        progress: &dyn Fn(u64),
    ) -> Result<SnapshotRecord, PortError> {
        self.port.snapshot(leader, file, at_least, progress).await
    }

    async fn revoke(&self) {
        within_or(self.clock, NODE, self.port.revoke(), |why| {
            tracing::debug!("could not revoke the token: {why}");
        })
        .await;
    }

    async fn certificate(&self, pod: &Pod, pods: &[PodName]) -> Fact<ServerCertificate> {
        within_or(self.clock, NODE, self.port.certificate(pod, pods), |why| {
            Fact::Unknown(Cause::NoAnswer.because(why))
        })
        .await
    }

    fn requests(&self) -> u64 {
        self.port.requests()
    }
}
