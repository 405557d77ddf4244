//! Checks the cluster's final state.

use serde_json::Value;

use super::{Oracle, Verdict, View};
use crate::sim::sim_time::SimTime;

/// The objects as they are at the end.
#[derive(Debug, Clone, Copy)]
pub struct Left<'a> {
    /// The `OpenBaoCluster`; nothing where no operator looks after the cluster.
    pub cluster: &'a Value,
    /// The voters' StatefulSet; under blue/green that of the colour clients are
    /// led to.
    pub set: &'a Value,
    /// StatefulSets of voters that are there beside it.
    pub beside: &'a [String],
    /// The lease, if there is one.
    pub lease: Option<&'a Value>,
    /// `spec.paused` before the first process began.
    pub paused_before: Option<bool>,
    /// Which of the operator's controllers could not write their status, and
    /// why.
    pub refused: &'a [String],
    /// The OpenBao tokens that logins were given.
    pub tokens: &'a [String],
}

/// What the client of the cluster has been told.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Writes it was told are done.
    pub acknowledged: u64,
    /// Those of them that are gone.
    pub lost: u64,
    /// The longest time without one, in milliseconds.
    pub longest_gap_ms: u64,
    /// Attempts through the public Service that came to nothing.
    pub failed: u64,
    /// Those that a server outside of the cluster answered.
    pub misled: u64,
}

/// What a run leaves on nothing.
const RUN: &str = "baoctl.openbao.org/run";

/// The same, but for a request of somebody else's.
const PAUSE_REQUESTED: &str = "baoctl.openbao.org/pause-requested";

impl Oracle {
    /// A run must leave the chart cluster with exactly this update strategy.
    pub(crate) fn expect_strategy(&mut self, strategy: Value) {
        self.strategy = Some(strategy);
    }

    /// The verdict. `finished` says that baoctl called the run done.
    pub fn verdict(
        &mut self,
        view: &View,
        left: &Left<'_>,
        traffic: Traffic,
        finished: bool,
        now: SimTime,
    ) -> Verdict {
        self.judge(view, now);
        self.check("S7");
        if view.selected.is_some() {
            self.check("G4");
        }
        if traffic.lost > 0 {
            let text = format!("{} acknowledged writes were lost", traffic.lost);
            self.violated("S7", now, text);
        }
        if traffic.misled > 0 {
            let text = format!(
                "a server that is not a Raft member responded to a client {} times",
                traffic.misled
            );
            self.violated("G4", now, text);
        }
        if finished {
            self.at_rest(view, left, now);
        }
        self.pause(left, now);
        self.receipts(left, now);
        self.secrets(left, now);
        Verdict {
            acknowledged: traffic.acknowledged,
            lost: traffic.lost,
            longest_gap_ms: traffic.longest_gap_ms,
            failed: traffic.failed,
            misled: traffic.misled,
            ..self.verdict.clone()
        }
    }

    fn at_rest(&mut self, view: &View, left: &Left<'_>, now: SimTime) {
        let mut wrong = self.left_behind(left);
        // Whoever asked for another version once the run was over has set the
        // operator to work: what it does is its own.
        // Nor does an operator that is paused finish what it was given.
        let waits = self.handed_over && self.asked_to_pause;
        if view.declared == self.target && !waits {
            wrong.extend(self.pending_rollout());
            wrong.extend(self.unfinished(view, left));
        }
        for id in ["S8", "L7"] {
            self.check(id);
        }
        if view.selected.is_some() {
            self.left_to_vote(view, now);
        }
        let went_back = self.back && !self.door_shut;
        if went_back {
            self.check("L6");
        }
        if !wrong.is_empty() {
            let text = format!("the cluster is not idle: {}", wrong.join("; "));
            self.violated("S8", now, text.clone());
            if went_back {
                self.violated("L6", now, text);
            }
        }
        let paused = left.cluster.pointer("/spec/paused");
        let paused = paused.and_then(Value::as_bool);
        if !self.asked_to_pause && paused.unwrap_or(false) != left.paused_before.unwrap_or(false) {
            self.violated("L7", now, format!("spec.paused is {paused:?}"));
        }
    }

    /// What of the upgrade is not done, or would keep the operator from its
    /// work.
    fn unfinished(&self, view: &View, left: &Left<'_>) -> Vec<String> {
        let mut wrong = Vec::new();
        let cluster = left.cluster;
        if cluster.is_null() {
            return self.unfinished_template(view, left);
        }
        for field in ["upgrade", "operationLock"] {
            if cluster
                .pointer(&format!("/status/{field}"))
                .is_some_and(|value| !value.is_null())
            {
                wrong.push(format!("status.{field} is still set"));
            }
        }
        let text = |pointer: &str| cluster.pointer(pointer).and_then(Value::as_str);
        if text("/status/currentVersion") != Some(&self.target) {
            wrong.push(format!(
                "currentVersion is {:?}",
                text("/status/currentVersion")
            ));
        }
        let strategy = left.set.pointer("/spec/updateStrategy");
        let partition = strategy
            .and_then(|strategy| strategy.pointer("/rollingUpdate/partition"))
            .and_then(Value::as_u64)
            .unwrap_or(0);
        let kind = strategy.and_then(|strategy| strategy["type"].as_str());
        // A restart keeps the colour.
        let has_colours = text("/spec/upgrade/strategy") == Some("BlueGreen");
        let rests = if has_colours {
            kind == Some("OnDelete")
        } else {
            kind == Some("RollingUpdate") && partition == 0
        };
        if view.selected.is_some() {
            wrong.extend(Self::unfinished_colours(view, left));
        } else if !rests {
            wrong.push(format!("the StatefulSet is left with {strategy:?}"));
        }
        // Left so that the operator is refused (`docs/facts/operator.md` P17).
        // After an upgrade of its own its controllers refuse each other (P28).
        if !self.handed_over {
            wrong.extend(left.refused.iter().map(|why| format!("refused: {why}")));
        }
        let older = view.older_voters(&self.tag);
        if !older.is_empty() {
            wrong.push(format!("{} run another version", older.join(", ")));
        }
        wrong
    }

    /// The same where others write the template: the pods follow it, and it is as they
    /// wrote it.
    fn unfinished_template(&self, view: &View, left: &Left<'_>) -> Vec<String> {
        let mut wrong = Vec::new();
        let is_unchanged = self.strategy.as_ref().map_or(view.set.on_delete, |it| {
            *it == left.set["spec"]["updateStrategy"]
        });
        if !is_unchanged {
            wrong.push("the StatefulSet's strategy was changed".to_owned());
        }
        wrong.extend(managers(left.set).map(|manager| format!("{manager} wrote the StatefulSet")));
        let older = view.older_voters(&self.tag);
        if !older.is_empty() {
            wrong.push(format!("{} run another version", older.join(", ")));
        }
        wrong
    }

    /// What is left of baoctl itself.
    fn left_behind(&self, left: &Left<'_>) -> Vec<String> {
        let mut wrong = Vec::new();
        for object in [Some(left.cluster), left.lease].into_iter().flatten() {
            let annotations = object.pointer("/metadata/annotations");
            for key in [RUN, PAUSE_REQUESTED] {
                let theirs = self.asked_to_pause && key == PAUSE_REQUESTED;
                if !theirs && annotations.and_then(|all| all.get(key)).is_some() {
                    wrong.push(format!("annotation {key} is still set"));
                }
            }
        }
        // `baoctl pause` leaves one as well.
        let managers = managers(left.cluster).filter(|_| !self.asked_to_pause);
        wrong.extend(managers.map(|manager| format!("managedFields has an entry of {manager}")));
        let holder = left
            .lease
            .and_then(|lease| lease.pointer("/spec/holderIdentity"))
            .and_then(Value::as_str)
            .unwrap_or_default();
        // Giving the lease back is tried once: where that goes wrong, the next
        // run waits for the lease to end. Another driver may have it by then.
        let other = holder.starts_with("baoctl/somebody/");
        if !holder.is_empty() && !other && self.last_fault.is_none() {
            wrong.push(format!("the lease is held by {holder}"));
        }
        wrong
    }

    /// Whoever asked for a pause has not ended it.
    fn pause(&mut self, left: &Left<'_>, now: SimTime) {
        let annotations = left.cluster.pointer("/metadata/annotations");
        let stands = annotations.is_some_and(|all| all.get(PAUSE_REQUESTED).is_some());
        if self.asked_to_pause && !stands {
            let text = "a pause that another user requested was removed".to_owned();
            self.violated("L7", now, text);
        }
    }

    /// A request without its receipt is a new one: un-paused, an operator
    /// since 0.4 would obey it (P21).
    fn receipts(&mut self, left: &Left<'_>, now: SimTime) {
        let text = |pointer: &str| left.cluster.pointer(pointer).and_then(Value::as_str);
        let asked = text("/spec/upgrade/requests/retry");
        let handled = text("/status/upgradeRequests/lastHandledRetry");
        if asked != handled {
            let text = format!("the retry {asked:?} is new: {handled:?} was the last handled");
            self.violated("S8", now, text);
        }
    }

    /// No token of the embedded world may stand in an object.
    fn secrets(&mut self, left: &Left<'_>, now: SimTime) {
        self.check("S16");
        for object in [Some(left.cluster), Some(left.set), left.lease]
            .into_iter()
            .flatten()
        {
            let text = object.to_string();
            let holds = |token: &String| text.contains(token.as_str());
            if text.contains("sim-jwt.") || left.tokens.iter().any(holds) {
                self.violated(
                    "S16",
                    now,
                    "a token is stored in a Kubernetes object".to_owned(),
                );
            }
        }
    }
}

/// baoctl's own entries among the managers of an object's fields.
fn managers(object: &Value) -> impl Iterator<Item = &str> {
    let managers = object.pointer("/metadata/managedFields");
    let managers = managers.and_then(Value::as_array).into_iter().flatten();
    managers
        .filter_map(|entry| entry["manager"].as_str())
        .filter(|manager| manager.starts_with("baoctl"))
}
