//! Checks the cluster's final state.

use serde_json::Value;

use super::{Oracle, Verdict, View};
use crate::sim::sim_time::SimTime;

/// The Kubernetes objects and tokens that remain after the run.
#[derive(Debug, Clone, Copy)]
pub struct Left<'a> {
    /// The `OpenBaoCluster`, or null if no operator manages the cluster.
    pub cluster: &'a Value,
    /// The voters' StatefulSet. For blue/green, the one that the public Service selects.
    pub set: &'a Value,
    /// The names of any other voter StatefulSets that still exist.
    pub beside: &'a [String],
    /// The lease, if there is one.
    pub lease: Option<&'a Value>,
    /// `spec.paused` before the first process began.
    pub paused_before: Option<bool>,
    /// Which of the operator's controllers could not write their status, and
    /// why.
    pub refused: &'a [String],
    /// The OpenBao tokens that were issued to logins.
    pub tokens: &'a [String],
}

/// The results of the simulated client's requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Traffic {
    /// The number of client writes that OpenBao acknowledged.
    pub acknowledged: u64,
    /// The number of acknowledged writes that were lost.
    pub lost: u64,
    /// The longest time without an acknowledged write, in milliseconds.
    pub longest_gap_ms: u64,
    /// The number of client requests through the public Service that failed.
    pub failed: u64,
    /// The number of client requests that a server outside the Raft cluster responded to.
    pub misled: u64,
}

/// The annotation that stores the run record. A finished run must remove it.
const RUN: &str = "baoctl.openbao.org/run";

/// The annotation that requests a pause. A finished run must remove it, unless another user set it.
const PAUSE_REQUESTED: &str = "baoctl.openbao.org/pause-requested";

impl Oracle {
    /// A run must leave the chart cluster with exactly this update strategy.
    pub(crate) fn expect_strategy(&mut self, strategy: Value) {
        self.strategy = Some(strategy);
    }

    /// Runs the final checks and returns the result. `finished` is whether baoctl reported success.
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
        // Skip these checks if a user set another version after the run, which starts the
        // operator's own upgrade. Also skip them after a hand-over to a paused operator, which
        // cannot finish.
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

    /// Lists the parts of the upgrade that are incomplete or would block the operator.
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
        // A restart of a blue/green cluster keeps its StatefulSet, which uses `OnDelete`.
        let has_colours = text("/spec/upgrade/strategy") == Some("BlueGreen");
        let has_own_record = cluster.pointer("/status/controllerState").is_some();
        if has_own_record {
            wrong.extend(find_ignored(left.set, &self.target));
        }
        let rests = if has_colours || has_own_record {
            kind == Some("OnDelete")
        } else {
            kind == Some("RollingUpdate") && partition == 0
        };
        if view.selected.is_some() {
            wrong.extend(Self::unfinished_blue_green(view, left));
        } else if !rests {
            wrong.push(format!("the StatefulSet is left with {strategy:?}"));
        }
        // The run must not cause the operator's status writes to be rejected
        // (`docs/facts/operator.md` P17). After the operator's own upgrade, its controllers
        // conflict with each other anyway (P28).
        if !self.handed_over {
            wrong.extend(left.refused.iter().map(|why| format!("refused: {why}")));
        }
        let older = view.older_voters(&self.tag);
        if !older.is_empty() {
            wrong.push(format!("{} run another version", older.join(", ")));
        }
        wrong
    }

    /// Lists what is incomplete in a Helm chart cluster: all voters must run the target, and the
    /// StatefulSet must be as its owner wrote it.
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

    /// Lists the annotations, field managers and lease that baoctl failed to clean up.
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
        // `baoctl pause` also leaves a `managedFields` entry, which is expected during a pause.
        let managers = managers(left.cluster).filter(|_| !self.asked_to_pause);
        wrong.extend(managers.map(|manager| format!("managedFields has an entry of {manager}")));
        let holder = left
            .lease
            .and_then(|lease| lease.pointer("/spec/holderIdentity"))
            .and_then(Value::as_str)
            .unwrap_or_default();
        // baoctl tries to release the lease only once, so after a fault the next run may have to
        // wait for it to expire. Another run may also hold the lease by now.
        let other = holder.starts_with("baoctl/somebody/");
        if !holder.is_empty() && !other && self.last_fault.is_none() {
            wrong.push(format!("the lease is held by {holder}"));
        }
        wrong
    }

    /// L7: checks that a pause that another user requested is still in place.
    fn pause(&mut self, left: &Left<'_>, now: SimTime) {
        let annotations = left.cluster.pointer("/metadata/annotations");
        let stands = annotations.is_some_and(|all| all.get(PAUSE_REQUESTED).is_some());
        if self.asked_to_pause && !stands {
            let text = "a pause that another user requested was removed".to_owned();
            self.violated("L7", now, text);
        }
    }

    /// Checks that the retry request is still marked as handled. Otherwise, operator 0.4 or later
    /// would treat it as new when it is unpaused (P21).
    fn receipts(&mut self, left: &Left<'_>, now: SimTime) {
        let text = |pointer: &str| left.cluster.pointer(pointer).and_then(Value::as_str);
        let asked = text("/spec/upgrade/requests/retry");
        let handled = text("/status/upgradeRequests/lastHandledRetry");
        if asked != handled {
            let text = format!("the retry {asked:?} is new: {handled:?} was the last handled");
            self.violated("S8", now, text);
        }
    }

    /// S16: checks that no simulated token is stored in a Kubernetes object.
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

/// Lists the annotations with which operator 0.8 would apply no further change (`docs/facts/operator.md` P68).
fn find_ignored(set: &Value, version: &str) -> impl Iterator<Item = String> {
    let expected = [
        ("openbao.org/voter-template-version", Some(version)),
        ("openbao.org/voter-replacement", None),
    ];
    expected.into_iter().filter_map(|(key, value)| {
        let found = set["metadata"]["annotations"][key].as_str();
        (found != value).then(|| format!("annotation {key} is {found:?}"))
    })
}

/// Returns baoctl's field managers in an object's `managedFields`.
fn managers(object: &Value) -> impl Iterator<Item = &str> {
    let managers = object.pointer("/metadata/managedFields");
    let managers = managers.and_then(Value::as_array).into_iter().flatten();
    managers
        .filter_map(|entry| entry["manager"].as_str())
        .filter(|manager| manager.starts_with("baoctl"))
}
