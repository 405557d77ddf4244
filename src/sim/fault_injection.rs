//! Injects faults into the simulation, and ends them.

use http::Method;
use serde_json::json;

use super::{
    crash::Side,
    fault::Fault,
    fault_end::FaultEnd,
    fault_target::FaultTarget,
    kubernetes::{Injected, Kind, WriteFault, pinned},
    other_user::OTHER_USER,
    processes::Processes as _,
    sim_time::SimTime,
    world::World,
    written_to::WrittenTo,
};

/// `--node-monitor-grace-period` of the controller manager.
const HEARTBEATS_MISSED: std::time::Duration = std::time::Duration::from_secs(40);
/// How long a pod tolerates an unreachable node by default.
const TAINT_TOLERATED: std::time::Duration = std::time::Duration::from_secs(300);
/// The interval at which Raft entries reach a server with slow replication.
const SLOWNESS: std::time::Duration = std::time::Duration::from_secs(3);

/// When a fault ends. A fault without a duration outlasts the rehearsal.
fn end(now: SimTime, lasts: Option<std::time::Duration>) -> SimTime {
    /// Longer than any rehearsal.
    const FOR_EVER: std::time::Duration = std::time::Duration::from_secs(1_000_000);
    now + lasts.unwrap_or(FOR_EVER)
}

/// Builds a fault that rejects the next `left` writes with HTTP status `code`.
fn refused(code: u16, left: u32, to: Option<WrittenTo>) -> WriteFault {
    WriteFault {
        verb: "*".to_owned(),
        kind: None,
        sub: to.map(|to| to.subresource().to_owned()),
        left,
        code,
    }
}

impl World {
    /// Injects a fault now.
    pub(crate) fn strike(&mut self, fault: &Fault) {
        let now = self.now();
        let pod = fault.on().map(|on| self.who(on));
        self.record_strike(fault, pod.clone().flatten());
        self.oracle.fault(now, &format!("{fault:?}"));
        match fault {
            Fault::Crash { side, away } => {
                self.crash.stays_away(*away);
                match side {
                    Side::Before => self.crash.strike_next(),
                    side => self.crash.strike_at_next_write(*side),
                }
            }
            Fault::Suspend { lasts } => self.suspend(now + *lasts),
            Fault::SecondDriver {} => self.second_driver(),
            Fault::Answer { status, times, to } => {
                let fault = refused(*status, *times, *to);
                self.kubernetes.faults().writes.push(fault);
            }
            Fault::LoseRequests { times } => self.link.lost_requests += times,
            Fault::LoseReplies { times } => self.link.lost_replies += times,
            Fault::RepeatWrites { times } => self.link.repeated_writes += times,
            Fault::StaleWatches { lasts } => self.delay_watches(now + *lasts),
            Fault::ApiDown { lasts } => self.cut_api(now + *lasts),
            Fault::CutOff { lasts } => {
                self.link.cut_off_until = now + *lasts;
                self.delay_watches(now + *lasts);
            }
            Fault::CutConnections { lasts } => self.link.nodes_cut_until = now + *lasts,
            Fault::RevokeTokens {} => self.servers.revoke_tokens(now),
            Fault::ImageMissing {} | Fault::CrashLoop { .. } | Fault::SlowStart { .. } => {
                self.strike_image(fault);
            }
            Fault::ControllerStalled { lasts } => {
                self.kubernetes.faults().sets_stalled = Some(now + *lasts);
            }
            Fault::Unschedulable { lasts } => {
                let pods = self.pod_names();
                self.kubernetes.faults().unschedulable.extend(pods);
                if let Some(lasts) = lasts {
                    self.end_fault_at(now + *lasts, FaultEnd::Schedulable);
                }
            }
            Fault::SetPartition { to } => {
                let change = json!({ "spec": { "updateStrategy": {
                    "type": "RollingUpdate", "rollingUpdate": { "partition": to },
                } } });
                self.edit(Kind::StatefulSet, change);
            }
            Fault::Unpause {} if self.resource().is_none() => self.missed("there is no operator"),
            Fault::Unpause {} => {
                if self.unattended || self.link.is_cut_off(now) || !self.oracle.is_driven() {
                    let view = self.view();
                    self.oracle.unpaused_alone(&view);
                }
                self.edit(Kind::OpenBaoCluster, json!({ "spec": { "paused": false } }));
            }
            Fault::RequestPause {} => self.request_pause(),
            Fault::Commit { to } => self.commit(*to),
            Fault::RestartRollout {} => {
                let asked = json!({ "kubectl.kubernetes.io/restartedAt": now.wall().to_string() });
                let template = json!({ "metadata": { "annotations": asked } });
                self.edit(
                    Kind::StatefulSet,
                    json!({ "spec": { "template": template } }),
                );
            }
            Fault::SetVersion { to } => self.strike_version(to, now),
            Fault::CannotLead {} => {
                let image = self.target_image.clone();
                self.servers.fail_setups(&image, now);
            }
            Fault::AddVoter { id } => self.servers.add_voter(id, now),
            Fault::HookFails { times } => self.kubernetes.faults().failing_hooks += times,
            Fault::RefusePods { .. } | Fault::FailInit {} | Fault::HoldSidecar { .. } => {
                self.strike_new_pods(fault, now);
            }
            Fault::RefuseTransfer { times } => self.servers.refuse_transfers(*times, now),
            Fault::StepDown {} => self.servers.step_down(now),
            Fault::StuckTerminating { on, .. }
            | Fault::DeletePod { on }
            | Fault::Drain { on }
            | Fault::Sealed { on }
            | Fault::KillNode { on }
            | Fault::FreezeNode { on, .. }
            | Fault::CutNode { on, .. }
            | Fault::SlowReplication { on, .. }
            | Fault::HoldDownload { on, .. }
            | Fault::HoldVolume { on, .. }
            | Fault::LoseNode { on, .. }
            | Fault::IgnoreStepDowns { on }
            | Fault::Demote { on } => match pod.flatten() {
                Some(pod) => self.strike_pod(fault, &pod, now),
                None => self.missed(match on {
                    FaultTarget::Leader => "there was no leader",
                    _ => "there was no such pod",
                }),
            },
        }
    }

    fn strike_version(&mut self, version: &str, now: SimTime) {
        // The template is a chart cluster's target, so this would only request another upgrade.
        if self.resource().is_none() && self.recorded().is_none() {
            return self.missed("no run was recorded");
        }
        self.ask_for(version, OTHER_USER, now);
    }

    /// Injects a fault that affects the target image.
    fn strike_image(&mut self, fault: &Fault) {
        // An admission policy may add the digest to the reference, which is still the same image.
        let references = [self.target_image.clone(), pinned(&self.target_image)];
        let faults = self.kubernetes.faults();
        match fault {
            Fault::ImageMissing {} => faults.missing_images.extend(references),
            Fault::CrashLoop { log } => {
                faults.crashing.extend(references.map(|it| (it, 1)));
                faults.last_line.clone_from(log);
            }
            Fault::SlowStart { by } => faults.slow_pulls.extend(references.map(|it| (it, by.0))),
            _ => {}
        }
    }

    /// Injects a fault that affects every pod created from now on.
    fn strike_new_pods(&mut self, fault: &Fault, now: SimTime) {
        let faults = self.kubernetes.faults();
        match fault {
            Fault::RefusePods { lasts } => faults.refused_pods = Some(end(now, *lasts)),
            Fault::FailInit {} => faults.injected = Some(Injected::Init),
            Fault::HoldSidecar { lasts } => {
                let ready_at = end(now, *lasts);
                faults.injected = Some(Injected::Sidecar { ready_at });
            }
            _ => {}
        }
    }

    /// Injects a fault that affects a single pod.
    fn strike_pod(&mut self, fault: &Fault, pod: &str, now: SimTime) {
        let uid = self.kubernetes.pod_uid(&self.namespace, pod);
        let uid = uid.unwrap_or_default().to_owned();
        let lasts_without_it = matches!(
            fault,
            Fault::StuckTerminating { .. }
                | Fault::Sealed { .. }
                | Fault::CutNode { .. }
                | Fault::SlowReplication { .. }
                | Fault::HoldVolume { .. }
                | Fault::Demote { .. }
        );
        if uid.is_empty() && !lasts_without_it {
            self.missed(&format!("{pod} did not exist"));
        }
        match fault {
            Fault::StuckTerminating { lasts, .. } => {
                let until = now + *lasts;
                let stuck = &mut self.kubernetes.faults().stuck_terminating;
                stuck.insert(pod.to_owned(), until);
            }
            Fault::DeletePod { .. } => {
                self.kubernetes.delete_pod(&self.namespace, pod, false, now);
            }
            Fault::Drain { .. } => {
                let path = format!("/api/v1/namespaces/{}/pods/{pod}/eviction", self.namespace);
                let body = json!({
                    "apiVersion": "policy/v1",
                    "kind": "Eviction",
                    "metadata": { "name": pod, "namespace": self.namespace },
                });
                if !self.by_somebody(Method::POST, &path, body.to_string().into_bytes()) {
                    self.missed("the eviction was refused");
                }
            }
            Fault::HoldVolume { lasts, .. } => {
                let until = end(now, *lasts);
                let held = &mut self.kubernetes.faults().slow_volumes;
                held.insert(pod.to_owned(), until);
            }
            Fault::LoseNode { lasts, .. } => self.lose_node(pod, uid, now + *lasts),
            Fault::Demote { .. } => self.servers.take_vote(pod, now),
            Fault::Sealed { .. } => self.servers.keep_sealed(pod, true, now),
            Fault::IgnoreStepDowns { .. } => self.servers.ignore_step_downs(&uid, now),
            Fault::KillNode { .. } => self.servers.kill(&uid, now),
            Fault::FreezeNode { lasts, .. } => {
                self.freeze(uid, now + *lasts);
            }
            Fault::CutNode { lasts, .. } => {
                for other in self.pod_names() {
                    if other != pod {
                        self.servers.cut(pod, &other, now);
                    }
                }
                self.end_fault_at(now + *lasts, FaultEnd::Mend(pod.to_owned()));
            }
            Fault::SlowReplication { lasts, .. } => {
                self.servers.slow(pod, Some(SLOWNESS), now);
                self.end_fault_at(now + *lasts, FaultEnd::Hasten(pod.to_owned()));
            }
            Fault::HoldDownload { lasts, .. } => {
                self.servers.hold_download(pod, now);
                self.end_fault_at(now + *lasts, FaultEnd::Close(pod.to_owned()));
            }
            _ => {}
        }
    }

    /// Simulates a node outage: the pod's server and kubelet stop responding, without notice, until
    /// `back`.
    fn lose_node(&mut self, pod: &str, uid: String, back: SimTime) {
        let now = self.now();
        self.kubernetes
            .faults()
            .lost_nodes
            .insert(pod.to_owned(), back);
        self.freeze(uid.clone(), back);
        let missed = now + HEARTBEATS_MISSED;
        if missed < back {
            self.end_fault_at(missed, FaultEnd::NodeMissed(uid.clone()));
        }
        let tainted = missed + TAINT_TOLERATED;
        if tainted < back {
            let pod = pod.to_owned();
            self.end_fault_at(tainted, FaultEnd::NodeTainted { pod, uid });
        }
    }

    /// Keeps a server silent for the first half of every period, as a setup that keeps timing out does.
    /// Call it repeatedly for as long as the server is to flap.
    #[cfg(test)]
    pub(crate) fn flap(&mut self, pod: &str, period: std::time::Duration) {
        let now = self.now();
        let phase = now.since(SimTime::START).as_secs() % period.as_secs();
        if let Some(uid) = self.kubernetes.pod_uid(&self.namespace, pod)
            && phase == 0
        {
            self.freeze(uid.to_owned(), now + period / 2);
        }
    }

    /// Freezes a server until the given time, without shortening an existing freeze.
    fn freeze(&mut self, uid: String, until: SimTime) {
        let now = self.now();
        self.servers.pause(&uid, now);
        let frozen = self.frozen.entry(uid.clone()).or_insert(until);
        *frozen = until.max(*frozen);
        self.end_fault_at(until, FaultEnd::Thaw(uid));
    }

    fn who(&self, who: &FaultTarget) -> Option<String> {
        match who {
            FaultTarget::Pod(pod) => Some(self.of_that_ordinal(pod)),
            FaultTarget::Leader => self.servers.active_pod().map(str::to_owned),
            FaultTarget::Standby => {
                let active = self.servers.active_pod();
                self.pod_names()
                    .into_iter()
                    .find(|pod| Some(pod.as_str()) != active)
            }
        }
    }

    /// Resolves a scenario's pod name. Blue/green pods are not named `<cluster>-<ordinal>`, so such
    /// names are spread over the blue and green pods.
    fn of_that_ordinal(&self, name: &str) -> String {
        let pods = self.pod_names();
        let ordinal = name.strip_prefix(&format!("{}-", self.cluster));
        let ordinal = ordinal.and_then(|ordinal| ordinal.parse::<usize>().ok());
        let replicas = self.replicas() as usize;
        let there = pods.iter().any(|pod| pod == name);
        let one = if !there && replicas > 0 {
            ordinal.and_then(|ordinal| pods.get(ordinal * pods.len() / replicas))
        } else {
            None
        };
        one.map_or_else(|| name.to_owned(), Clone::clone)
    }
}
