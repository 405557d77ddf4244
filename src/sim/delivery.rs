//! Delivers requests to the simulated cluster, and responses to baoctl.

use std::time::Duration;

use http::Request;
use hyper::body::Bytes;

use super::{
    kubernetes::{Caller, Handled, Kubernetes},
    network::{Message, Reply},
    oracle::{View, WriteEffect},
    servers,
    sim_time::SimTime,
    world::World,
    write_effect,
};

/// The range of one-way latency from baoctl to the API server, or through it to a pod. These values
/// are typical of a small cluster on the same network.
const LATENCY: (Duration, Duration) = (Duration::from_micros(600), Duration::from_millis(4));

/// The header that makes a step-down conditional: only the addressed server may act on it.
const NOT_FORWARDED: &str = "x-vault-no-request-forwarding";

impl World {
    pub(super) fn collect_answers(&mut self) {
        for (ticket, left, reply) in self.servers.answers() {
            let reply = match reply {
                servers::Reply::Whole(response) => Reply::Whole(response),
                servers::Reply::Broken => Reply::Broken("connection closed".to_owned()),
            };
            self.send_back(left.max(self.now), ticket, reply);
        }
    }

    pub(super) fn arrive(&mut self, message: Message) {
        #[cfg(test)]
        if self.repair.is_enabled && !matches!(message, Message::Back { .. }) {
            return self.deliver_repair_request(message);
        }
        let now = self.now;
        match message {
            Message::ToApi {
                ticket,
                request,
                caller,
                last,
                silent,
            } => {
                let before = write_effect::is_write(&request)
                    .then(|| (self.view_of_write(), self.effects_before(&request)));
                let handled = if self.link.is_forbidden(now) {
                    Kubernetes::forbid(&request, &caller, now)
                } else {
                    self.kubernetes.handle(&request, &caller, now)
                };
                let reply = match handled {
                    Handled::Whole(response) => Reply::Whole(response),
                    Handled::Watch(watching) => Reply::Watch(watching),
                };
                if let (Some((view, before)), Reply::Whole(response)) = (before, &reply)
                    && response.status().is_success()
                {
                    self.check_write(&request, &view, &before);
                }
                #[cfg(test)]
                let reply = self.with_scan(&request, reply);
                if write_effect::is_write(&request) && self.link.is_repeated() {
                    self.repeat(&request, &caller);
                }
                if last {
                    self.crash.strike();
                } else if !silent {
                    self.send_back(now, ticket, reply);
                }
            }
            Message::ToNode {
                ticket,
                pod,
                uid,
                request,
                last,
            } => match self.kubernetes.pod_uid(&self.namespace, &pod) {
                Some(found) if found == uid => {
                    // A request whose token is rejected changes nothing, so it is not checked.
                    if write_effect::is_step_down(&request) && self.servers.lets_in(&request, now) {
                        let view = self.view_of_write();
                        let effect = WriteEffect::StepDown { pod: pod.clone() };
                        let own = request.headers().contains_key(NOT_FORWARDED);
                        self.oracle.wrote(&effect, own, &view, now);
                    }
                    let member = write_effect::membership(&request);
                    if let Some(effect) = member
                        && self.servers.lets_in(&request, now)
                    {
                        let view = self.view_of_write();
                        // A membership change counts as conditional, because it names the member.
                        self.oracle.wrote(&effect, true, &view, now);
                    }
                    self.servers.ask(&pod, &uid, request, ticket, now);
                    if last {
                        self.crash.strike();
                    }
                }
                Some(_) => self.send_back(now, ticket, Reply::Replaced),
                None => self.send_back(now, ticket, Reply::Broken("pod not found".to_owned())),
            },
            Message::Back { ticket, reply } => {
                if now < self.link.suspended_until {
                    let message = Message::Back { ticket, reply };
                    self.network.send(self.link.suspended_until, message);
                    return;
                }
                let waker = self.network.deliver(ticket, reply);
                self.woken.extend(waker);
            }
        }
    }

    /// Delivers a duplicate of a write, and reports a violation if the duplicate changes anything.
    fn repeat(&mut self, request: &Request<Bytes>, caller: &Caller) {
        let before = self.kubernetes.revision();
        let now = self.now;
        // No client waits for the response to the duplicate.
        let _ = self.kubernetes.handle(request, caller, now);
        if self.kubernetes.revision() != before {
            let what = format!("{} {}", request.method(), request.uri().path());
            self.oracle.changed_twice(&what, now);
        }
    }

    /// The actual cluster state that the invariant checker evaluates a write against.
    fn view_of_write(&mut self) -> View {
        let mut view = self.view();
        view.snapshot = self.snapshot_seen();
        view.hook_owed = self.hook_owed();
        view.input = self.input_seen();
        view
    }

    pub(super) fn latency(&mut self) -> Duration {
        self.rng.between(LATENCY.0, LATENCY.1) + self.link.far
    }

    pub(super) fn send_back(&mut self, left: SimTime, ticket: u64, reply: Reply) {
        let arrives = left + self.latency();
        self.network.send(arrives, Message::Back { ticket, reply });
    }
}
