//! The steps that start a server without data, and join it to the cluster.

use super::{Act, Decision, Grace, Pass, SETTLE, files, store};
use crate::{
    decide::repair::{checks, pins, removal, steps},
    model::{
        names::PodName,
        repair::{FileOperation, Goal, Step},
    },
};

impl Pass<'_> {
    /// Checks that an empty server would not initialize itself. Returns `None` if so. If the operator
    /// has restored its stanzas in the meantime, hides them again, and continues with the steps `then`.
    pub(super) fn may_start_empty(self, name: &PodName, then: &[Step]) -> Option<Decision> {
        let view = self.view;
        if let Some(why) = view.has_self_init.unknown() {
            return Some(Decision::Wait(format!(
                "cannot read the configuration: {why}"
            )));
        }
        if view
            .server(&view.configured_like(name))
            .is_some_and(|it| it.next.initializes_itself)
        {
            return Some(Decision::Fail(checks::initializes_itself(name)));
        }
        (*name == PodName::of(&self.set.name, 0) && view.has_self_init.known() == Some(&true)).then(
            || {
                store(
                    self.repair
                        .preceded_by([&[Step::HideSelfInit], then].concat()),
                )
            },
        )
    }

    pub(super) fn unblock(self, name: &PodName) -> Decision {
        let view = self.view;
        if self.repair.is_absent(name) {
            return self
                .may_start_empty(name, &[])
                .unwrap_or_else(|| files(name, FileOperation::Unblock));
        }
        if let Some(decision) = self.may_start_empty(name, &[Step::replace(name)]) {
            return decision;
        }
        // Wait until the pod is scheduled, because the helper pod must run on the same node.
        let Some(pod) = view
            .observed
            .pod(name)
            .filter(|it| it.node.is_some() && !it.terminating)
        else {
            return self.wait_for(name);
        };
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
    fn send_join(self, pod: &PodName, leader: &PodName, is_voter: bool) -> Decision {
        let waiting = format!("{pod} has not joined yet");
        let send = || {
            self.request(
                Act::Join {
                    pod: pod.clone(),
                    leader: leader.clone(),
                    is_voter,
                },
                waiting.clone(),
            )
        };
        match self.memory.since_first_act {
            // `retry_join` may not name the leader, so do not rely on it.
            None if self.view.joins_itself(pod) => {
                self.after(Grace::RetryJoin, waiting.clone(), send)
            }
            // The server may have begun to join the temporary cluster, and then rejects any other.
            Some(age) if age > SETTLE && self.repair.was_never_blocked(pod) => {
                store(self.repair.preceded_by(steps::rejoin(pod)))
            }
            _ => send(),
        }
    }

    /// Whether a Shamir server may hold the challenge of a former leader. Even the right keys then
    /// fail, until the server restarts and joins again.
    fn has_stale_join(self, pod: &PodName, leader: &PodName) -> bool {
        let view = self.view;
        let is_stale = if let Some(last) = &self.memory.last {
            last.has_succeeded
                && matches!(&last.act, Act::Join { leader: asked, .. } if asked != leader)
        } else {
            // An earlier process or another client sent the request. Start again only once.
            view.server(pod).is_some_and(|it| !it.next.joins_itself)
                && self.repair.completed().last() != Some(&Step::replace(pod))
        };
        is_stale && view.list().is_some() && view.peer(pod).is_none()
    }

    /// Replaces a rebuilt server that started while the template had another image. If it won an
    /// election, it would change the cluster's version.
    pub(super) fn correct_image(self) -> Option<Decision> {
        let repair = self.repair;
        let view = self.view;
        let name = repair.reached().find_map(|step| match step {
            Step::Unblock { pod } | Step::Renew { pod, .. } | Step::Join { pod, .. } => {
                pins::has_other_image(view.observed.pod(pod)?, self.set, view).then_some(pod)
            }
            _ => None,
        })?;
        if matches!(repair.goal, Goal::Member { .. })
            && let Err(why) = removal::may_remove(name, view)
        {
            return Some(Decision::Wait(why));
        }
        Some(store(match view.health(name) {
            Some(health) if !health.initialized && repair.changes_files_of(name) => {
                repair.preceded_by(steps::rejoin(name))
            }
            _ => repair.preceded_by([Step::replace(name)]),
        }))
    }

    pub(super) fn join(self, pod: &PodName, is_voter: bool) -> Decision {
        let view = self.view;
        let Some(leader) = view.leader().map(|it| &it.pod.name) else {
            return self.no_leader();
        };
        if let Some(decision) = self.old_data_at_join(pod).or_else(|| self.correct_image()) {
            return decision;
        }
        match view.health(pod) {
            Some(health) if !health.initialized => return self.send_join(pod, leader, is_voter),
            Some(health) if !health.sealed => {}
            Some(health)
                if health.keys.is_some_and(|it| it.given == 0)
                    && self.has_stale_join(pod, leader) =>
            {
                return store(self.repair.preceded_by([Step::replace(pod)]));
            }
            _ => return self.wait_for(pod),
        }
        // The final check waits for the votes, so that autopilot can promote the servers together.
        if self.is_healthy(pod) && self.repair.remaining().any(|it| *it == Step::Verify) {
            return Decision::Done;
        }
        self.membership(pod, is_voter)
    }

    /// Waits until a server that has joined is a healthy member with the planned role.
    pub(super) fn membership(self, pod: &PodName, is_voter: bool) -> Decision {
        let view = self.view;
        // A leader logs only the changes that it makes, and a member that stayed needs none.
        let is_current = view.other_list.is_none()
            || !self.repair.keeps_membership()
            || view.peer(pod).is_some_and(|it| it.voter);
        let Some(list) = view.list().filter(|_| is_current) else {
            if !self.is_healthy(pod) {
                return self.wait_for(pod);
            }
            let waiting = format!("autopilot needs time to promote {pod}");
            return self.after(Grace::Promotion, waiting, || {
                let why = format!(
                    "{pod} has joined and caught up, but neither the token nor the leader's log \
                     shows whether it votes. Check that with baoctl status and a valid token"
                );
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
