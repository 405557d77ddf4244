//! The steps that start a server without data, and join it to the cluster.

use super::{Act, Decision, Grace, Pass, SETTLE, files, store};
use crate::{
    decide::repair::{checks, pins, steps},
    model::{
        names::PodName,
        repair::{FileOperation, Step},
    },
};

impl Pass<'_> {
    pub(super) fn unblock(self, name: &PodName) -> Decision {
        let view = self.view;
        if let Some(why) = view.has_self_init.unknown() {
            return Decision::Wait(format!("cannot read the configuration: {why}"));
        }
        if view
            .details(name)
            .is_some_and(|it| it.next.initializes_itself)
        {
            return Decision::Fail(checks::initializes_itself(name));
        }
        // Wait until the pod is scheduled, because the helper pod must run on the same node.
        let Some(pod) = view
            .observed
            .pod(name)
            .filter(|it| it.node.is_some() && !it.terminating)
        else {
            return self.wait_for(name);
        };
        // The operator has restored its `initialize` stanzas in the meantime, so this pod may have
        // them. Hide them again, and replace the pod.
        if pod.ordinal == 0 && view.has_self_init.known() == Some(&true) {
            let again = [Step::HideSelfInit, Step::replace(name)];
            return store(self.repair.preceded_by(again));
        }
        let is_blocked = !view.responds(name) && !self.repair.was_never_blocked(name);
        if is_blocked && pins::is_outdated(pod, view) {
            return store(self.repair.preceded_by([Step::replace(name)]));
        }
        // An empty server joins any leader that runs, and is open to initialization without one.
        let obstacle = match self.repair.temporary_server() {
            Some(first) => self.others_stopped(first),
            None => view.leader().is_none().then(|| self.no_leader()),
        };
        obstacle.unwrap_or_else(|| files(name, FileOperation::Unblock))
    }

    /// Asks an empty server to join, unless it does that first.
    fn send_join(self, pod: &PodName, is_voter: bool) -> Decision {
        let waiting = format!("{pod} has not joined yet");
        let send = || {
            self.request(
                Act::Join {
                    pod: pod.clone(),
                    is_voter,
                },
                waiting.clone(),
            )
        };
        let joins_itself = self
            .view
            .details(pod)
            .is_some_and(|it| it.next.joins_itself);
        match self.memory.since_first_act {
            // `retry_join` may not name the leader, so do not rely on it.
            None if joins_itself => self.after(Grace::RetryJoin, waiting.clone(), send),
            // The server may have begun to join the temporary cluster, and then rejects any other.
            Some(age) if age > SETTLE && self.repair.was_never_blocked(pod) => {
                store(self.repair.preceded_by(steps::rejoin(pod)))
            }
            _ => send(),
        }
    }

    pub(super) fn join(self, pod: &PodName, is_voter: bool) -> Decision {
        let view = self.view;
        if view.leader().is_none() {
            return self.no_leader();
        }
        match view.health(pod) {
            Some(health) if !health.initialized => return self.send_join(pod, is_voter),
            Some(health) if !health.sealed => {}
            _ => return self.wait_for(pod),
        }
        let Some(list) = view.list() else {
            if !self.is_healthy(pod) {
                return self.wait_for(pod);
            }
            let waiting = format!("autopilot needs time to promote {pod}");
            return self.after(Grace::Promotion, waiting, || {
                let why = format!("{pod} has joined and caught up, but neither the token nor the leader's log shows whether it votes. Check that with baoctl status and a valid token");
                Decision::Warn(why, Box::new(self.repair.advanced()))
            });
        };
        let Some(peer) = view.peer(pod) else {
            return Decision::Wait(format!("the leader does not list {pod} yet"));
        };
        if is_voter && !peer.voter {
            let waiting = format!("autopilot has not promoted {pod} yet");
            // Promote the server explicitly if its ID is on autopilot's list of permanent
            // non-voters, because autopilot never promotes those. An ID stays on that list even
            // after its server is removed (`docs/facts/openbao.md` O24).
            let is_held = list
                .autopilot
                .as_ref()
                .is_some_and(|it| it.non_voters.contains(&peer.id));
            return if is_held {
                self.request(
                    Act::Promote {
                        id: peer.id.clone(),
                    },
                    waiting,
                )
            } else {
                Decision::Wait(waiting)
            };
        }
        if self.is_healthy(pod) {
            Decision::Done
        } else {
            self.wait_for(pod)
        }
    }
}
