//! Delivers the requests of a repair, names its writes, and interrupts it at one of them.

use http::{Method, Request, Response};
use hyper::body::Bytes;
use serde_json::{Value, json};

use super::{Change, NAMESPACE, PODS, RECORD, key};
use crate::sim::{
    kubernetes::{Caller, Handled, Kind, Kubernetes},
    network::{Message, Reply},
    world::World,
    write_effect,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Moment {
    /// The process is killed, and the write is not applied.
    Before,
    /// The write is applied, and the process is killed.
    After,
    /// The write is applied and its response is lost. The process continues.
    Lost,
}

#[derive(Debug, Clone)]
pub(crate) struct Interruption {
    pub(crate) moment: Moment,
    pub(crate) write: String,
    /// What happens to the cluster at the same time.
    pub(crate) change: Change,
}

pub(super) fn body(request: &Request<Bytes>) -> Value {
    serde_json::from_slice(request.body()).unwrap_or_default()
}

pub(super) fn reply(status: u16, text: String) -> Reply {
    Reply::Whole(
        Response::builder()
            .status(status)
            .body(text.into())
            .expect("a response"),
    )
}

fn last_segment(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

/// The pod and the command of an `exec` request.
fn exec_of(request: &Request<Bytes>) -> Option<(&str, Vec<String>)> {
    let pod = last_segment(request.uri().path().strip_suffix("/exec")?);
    Some((pod, serde_json::from_slice(request.body()).ok()?))
}

/// Whether a write changes only the repair record, the Lease or a finished helper pod.
fn is_cleanup(write: &str) -> bool {
    ["record#", "patch-prod#", "lease#", "delete-baoctl-"]
        .iter()
        .any(|it| write.starts_with(it))
}

impl World {
    pub(in crate::sim) fn deliver_repair_request(&mut self, message: Message) {
        let (ticket, write) = match &message {
            _ if self.crash.struck() => return,
            Message::ToApi {
                ticket, request, ..
            } => (*ticket, self.kubernetes_write(request)),
            Message::ToNode {
                ticket,
                pod,
                request,
                ..
            } if self.is_reachable(pod) => (*ticket, openbao_write(request)),
            _ => return,
        };
        let interruption = write.as_ref().and_then(|name| self.count_write(name));
        let moment = interruption.as_ref().map(|it| it.moment);
        let reply = if moment == Some(Moment::Before) {
            None
        } else {
            self.repair
                .disruptions
                .extend(write.filter(|name| self.is_disruptive(name)));
            self.handle(message)
        };
        let Some(Interruption { moment, change, .. }) = interruption else {
            if let Some(reply) = reply {
                self.send_back(self.now, ticket, reply);
            }
            return;
        };
        self.servers.abandon(ticket, self.now);
        if moment == Moment::Lost {
            self.send_back(
                self.now,
                ticket,
                Reply::Broken("connection reset".to_owned()),
            );
        } else {
            self.crash.strike();
        }
        self.note(format!("interrupted: {moment:?}"));
        self.repair.is_change_late =
            change.disturbs() && self.common_data(self.wanted_pods()).is_ok();
        self.begin_change(change);
    }

    fn count_write(&mut self, name: &str) -> Option<Interruption> {
        let prefix = format!("{name}#");
        let earlier = self
            .repair
            .writes
            .iter()
            .filter(|it| it.starts_with(&prefix))
            .count();
        let write = format!("{prefix}{}", earlier + 1);
        self.note(format!("write {write}"));
        let interruption = self.repair.interruption.take_if(|it| it.write == write);
        self.repair.is_change_late &= is_cleanup(&write);
        self.repair.writes.push(write);
        interruption
    }

    fn is_disruptive(&self, write: &str) -> bool {
        let stopped = write
            .strip_prefix("delete-")
            .filter(|pod| PODS.contains(pod) && self.servers.has_quorum_without(""));
        stopped
            .or(write.strip_prefix("remove-peer-"))
            .is_some_and(|pod| !self.servers.has_quorum_without(pod))
    }

    /// Returns `None` if a server will respond later.
    fn handle(&mut self, message: Message) -> Option<Reply> {
        match message {
            Message::ToApi {
                request, caller, ..
            } => Some(self.handle_api(&request, &caller)),
            Message::ToNode {
                ticket,
                pod,
                uid,
                request,
                ..
            } => match self.kubernetes.pod_uid(NAMESPACE, &pod) {
                Some(found) if found == uid => {
                    self.servers.ask(&pod, &uid, request, ticket, self.now);
                    None
                }
                Some(_) => Some(Reply::Replaced),
                None => Some(Reply::Broken("pod not found".to_owned())),
            },
            Message::Back { .. } => None,
        }
    }

    /// Answers a scan in a container, if the API server has let the request through.
    pub(in crate::sim) fn with_scan(&self, request: &Request<Bytes>, answer: Reply) -> Reply {
        let is_admitted = matches!(&answer, Reply::Whole(it) if it.status() == 500);
        let scan = exec_of(request)
            .filter(|it| is_admitted && self.repair.scans_volumes && it.1.len() > 4);
        match scan.and_then(|(pod, command)| self.try_exec(pod, &command)) {
            Some(output) if output.code == 0 => reply(200, output.stdout),
            _ => answer,
        }
    }

    fn handle_api(&mut self, request: &Request<Bytes>, caller: &Caller) -> Reply {
        if let Some((pod, command)) = exec_of(request) {
            let failure = json!({ "status": "Failure", "code": 500, "message": "the command did not succeed" });
            let (status, text) = self
                .exec(pod, &command)
                .map_or((500, failure.to_string()), |it| (200, it));
            return reply(status, text);
        }
        if request.method() == Method::POST
            && write_effect::is_write(request)
            && self.kubernetes.create_member(&body(request)).is_some()
        {
            return reply(201, body(request).to_string());
        }
        if let Some(reply) = self.handle_cluster_scope(request) {
            return reply;
        }
        let logged = request.uri().path().strip_suffix("/log").map(last_segment);
        if logged.is_some_and(|pod| self.kubernetes.is_node_down(pod)) {
            let failure =
                json!({ "status": "Failure", "code": 500, "message": "no route to host" });
            return reply(500, failure.to_string());
        }
        match self.kubernetes.handle(request, caller, self.now) {
            Handled::Whole(response) => Reply::Whole(response),
            Handled::Watch(watching) => Reply::Watch(watching),
        }
    }

    /// Names a write. Reads, dry runs and renewals of the Lease have no name.
    fn kubernetes_write(&self, request: &Request<Bytes>) -> Option<String> {
        if let Some((pod, command)) = exec_of(request) {
            let output = self.try_exec(pod, &command)?;
            return (output.has_signalled || output.files != self.servers.files(pod))
                .then(|| format!("{}-{pod}", command.get(4).map_or("exec", String::as_str)));
        }
        write_effect::is_write(request).then_some(())?;
        let path = request.uri().path();
        let object = body(request);
        if let Some(server) = Kubernetes::server_of(&object) {
            let operation = object["spec"]["containers"][0]["command"][4].as_str()?;
            return Some(format!("{operation}-{server}"));
        }
        if path.contains("/leases") {
            let stored = self
                .kubernetes
                .object(&key(Kind::Lease, "baoctl-prod"))
                .unwrap_or(&Value::Null);
            if stored["metadata"]["annotations"][RECORD]
                != object["metadata"]["annotations"][RECORD]
            {
                return Some("record".to_owned());
            }
            return (stored["spec"]["holderIdentity"] != object["spec"]["holderIdentity"])
                .then(|| "lease".to_owned());
        }
        Some(format!(
            "{}-{}",
            request.method().as_str().to_lowercase(),
            last_segment(path)
        ))
    }
}

fn openbao_write(request: &Request<Bytes>) -> Option<String> {
    match last_segment(request.uri().path()) {
        _ if request.method() == Method::GET => None,
        "lookup" | "capabilities-self" | "login" | "renew-self" | "revoke-self" => None,
        "snapshot" | "snapshot-force" => Some("upload".to_owned()),
        "remove-peer" => Some(format!(
            "remove-peer-{}",
            body(request)["server_id"].as_str()?
        )),
        name => Some(name.to_owned()),
    }
}
