//! Determines what a request from baoctl changed, for the invariant checker.

use http::{Method, Request};
use hyper::body::Bytes;
use serde_json::{Value, json};

use super::{
    ground_truth::tag,
    kubernetes::{Key, Kind},
    oracle::{SetSeen, View, WriteEffect},
    world::World,
};

/// Whether a request changes stored state. Access and identity reviews, token requests and dry runs
/// do not.
pub(super) fn is_write(request: &Request<Bytes>) -> bool {
    let path = request.uri().path();
    let tried = request
        .uri()
        .query()
        .is_some_and(|query| query.contains("dryRun="));
    // A deletion has its options in the body.
    let options = (request.method() == Method::DELETE).then(|| request.body());
    let options = options.and_then(|body| serde_json::from_slice::<Value>(body).ok());
    let tried = tried || options.is_some_and(|options| options["dryRun"][0] == "All");
    let reads_file = path.ends_with("/exec") && request.body().starts_with(b"[\"cat\"");
    request.method() != Method::GET
        && !tried
        && !path.contains("/selfsubject")
        && !path.ends_with("/token")
        && !reads_file
}

/// Whether an OpenBao request is a step-down.
pub(super) fn is_step_down(request: &Request<Bytes>) -> bool {
    request.uri().path() == "/v1/sys/step-down"
}

/// The Raft membership change that an OpenBao request asks for, if any.
pub(super) fn membership(request: &Request<Bytes>) -> Option<WriteEffect> {
    let what = request.uri().path().strip_prefix("/v1/sys/storage/raft/")?;
    let body: Value = serde_json::from_slice(request.body()).ok()?;
    let pod = body["server_id"].as_str()?.to_owned();
    match what {
        "promote" => Some(WriteEffect::Promote { pod }),
        "demote" => Some(WriteEffect::Demote { pod }),
        "remove-peer" => Some(WriteEffect::RemovePeer { pod }),
        _ => None,
    }
}

/// The state before a write, used to determine what the write changed.
pub(super) struct Before {
    current: String,
    done: Vec<u32>,
    /// Whether a run record existed.
    recorded: bool,
    /// Whether the ConfigMap or StatefulSet being written did not exist yet.
    missing: bool,
    /// The specs of the blue and green StatefulSets.
    specs: Vec<Option<Value>>,
}

impl World {
    pub(super) fn effects_before(&self, request: &Request<Bytes>) -> Before {
        Before {
            current: self.current_version(),
            done: self.completed_pods(),
            recorded: self.recorded().is_some(),
            missing: self.is_missing(request.uri().path()),
            specs: self.blue_green_specs(),
        }
    }

    /// The specs of the blue and green StatefulSets, without the replica count and claim retention
    /// policy.
    fn blue_green_specs(&self) -> Vec<Option<Value>> {
        let coloured = self.sets.len() > 1;
        let sets = self.sets.iter().filter(|_| coloured);
        let spec = |name: &String| {
            let key = Key::new(Kind::StatefulSet, &self.namespace, name);
            let mut spec = self.kubernetes.object(&key)?.get("spec")?.clone();
            spec.as_object_mut()?.remove("replicas");
            spec.as_object_mut()?
                .remove("persistentVolumeClaimRetentionPolicy");
            Some(spec)
        };
        sets.map(spec).collect()
    }

    /// Whether a rollback has put the old image back into a spec, and changed nothing else.
    fn restores_image(&self, old: &Value, new: &Value) -> bool {
        let image = &new["template"]["spec"]["containers"][0]["image"];
        let mut restored = old.clone();
        restored["template"]["spec"]["containers"][0]["image"] = image.clone();
        let tag = tag(image.as_str().unwrap_or_default());
        restored == *new && self.oracle.rolls_back_to(&tag)
    }

    /// Detects a spec change, other than scaling, to an existing blue or green StatefulSet.
    fn reshaped(&self, before: &Before) -> Option<WriteEffect> {
        let after = self.blue_green_specs();
        let changed = |(old, new): (&Option<Value>, &Option<Value>)| {
            let specs = old.as_ref().zip(new.as_ref());
            specs.is_some_and(|(old, new)| old != new && !self.restores_image(old, new))
        };
        let place = before.specs.iter().zip(&after).position(changed)?;
        let set = self.sets.get(place)?.clone();
        Some(WriteEffect::Reshaped { set })
    }

    /// Whether `path` refers to a ConfigMap or StatefulSet that does not exist.
    fn is_missing(&self, path: &str) -> bool {
        let mut parts = path.rsplit('/');
        let (Some(name), Some(plural)) = (parts.next(), parts.next()) else {
            return false;
        };
        let kind = match plural {
            "configmaps" => Kind::ConfigMap,
            "statefulsets" => Kind::StatefulSet,
            _ => return false,
        };
        let key = Key::new(kind, &self.namespace, name);
        self.kubernetes.object(&key).is_none()
    }

    /// Reports a successful write to the invariant checker.
    pub(super) fn check_write(&mut self, request: &Request<Bytes>, view: &View, before: &Before) {
        let path = request.uri().path().to_owned();
        self.check_recorded_snapshot();
        // Lease writes are handled separately, because other writes are checked against the Lease
        // holder.
        if path.contains("/leases") {
            let holder = self.lease_seen();
            let now = self.now();
            let holder = holder.as_ref().map(|(holder, _)| holder.as_str());
            self.oracle.leased(holder, view, now);
            // Without an OpenBaoCluster status, removing the run record is what marks success.
            if self.resource().is_none() && before.recorded && self.recorded().is_none() {
                let version = self.declared();
                let effect = WriteEffect::Success { version };
                self.oracle
                    .wrote(&effect, is_conditional(request), view, now);
            }
            return;
        }
        // `pause` and `resume` change a chart cluster's partition without holding the Lease. This
        // is allowed only if it causes no pod to be replaced.
        let is_pause = self.resource().is_none()
            && !before.recorded
            && path.contains("/statefulsets/")
            && self
                .effects(request, view, before)
                .iter()
                .all(|it| matches!(it, WriteEffect::Partition { .. }));
        // Under `--maintenance-override`, a run also deletes the account that it has created.
        let is_account = path.ends_with("/serviceaccounts")
            || path.ends_with(&format!(
                "/serviceaccounts/{}-upgrade-serviceaccount",
                self.cluster
            ));
        if is_pause || is_account || only_annotates_pod(request) {
            return;
        }
        let conditional =
            is_conditional(request) || makes(request, before) || ends_maintenance(request);
        let now = self.now();
        self.oracle.allow_discarding(self.disposable_sets());
        for effect in self.effects(request, view, before) {
            self.oracle.wrote(&effect, conditional, view, now);
        }
    }

    /// The StatefulSets whose claims the recorded run was asked to delete.
    fn disposable_sets(&self) -> Vec<String> {
        let [blue, green] = self.sets.as_slice() else {
            return Vec::new();
        };
        let record = self.recorded().map(serde_json::from_str::<Value>);
        let record = record.and_then(Result::ok).unwrap_or_default();
        let flag = |name: &str| record["blueGreen"][name] == true;
        let is_rolled_back = !record["abandoned"].is_null();
        let blue = (flag("deleteBlueVolumes") && !is_rolled_back).then_some(blue);
        let is_own = is_rolled_back && !self.oracle.protects_green_claims();
        let green = (flag("deleteLeftoverVolumes") || is_own).then_some(green);
        blue.into_iter().chain(green).cloned().collect()
    }

    fn effects(&self, request: &Request<Bytes>, view: &View, before: &Before) -> Vec<WriteEffect> {
        let method = request.method();
        let path = request.uri().path();
        let name = path.rsplit('/').next().unwrap_or_default();
        if let Some(rest) = path.strip_suffix("/eviction") {
            return released(rest.rsplit('/').next().unwrap_or_default(), view);
        }
        if self.sets.len() > 1
            && let Some(effect) = self
                .blue_green_effect(request, view)
                .or_else(|| self.reshaped(before))
        {
            return vec![effect];
        }
        if method == Method::DELETE {
            return match path {
                _ if path.contains("/pods/") => released(name, view),
                _ if path.contains("/jobs/") => Vec::new(),
                _ => vec![WriteEffect::Deletion {
                    what: path.to_owned(),
                }],
            };
        }
        if path.contains("/statefulsets/") && name == self.first_set() {
            return set_effects(&view.set, &self.set_seen(), view, &self.outdated_voters());
        }
        let current = self.current_version();
        if current != before.current {
            return vec![WriteEffect::Success { version: current }];
        }
        let declared = self.declared();
        if declared != view.declared {
            return vec![WriteEffect::Declaration { version: declared }];
        }
        let mut ordinals = self.completed_pods();
        ordinals.retain(|ordinal| !before.done.contains(ordinal));
        if !ordinals.is_empty() {
            return vec![WriteEffect::Recorded { ordinals }];
        }
        vec![WriteEffect::Other {
            what: format!("{method} {path}"),
        }]
    }

    /// The UIDs of the voters on an old revision, if the operator can change the template
    /// without changing the version.
    fn outdated_voters(&self) -> Vec<String> {
        let key = Key::new(Kind::StatefulSet, &self.namespace, self.first_set());
        if !self.operator.guards_voters() {
            return Vec::new();
        }
        let Some(set) = self.kubernetes.set(&key) else {
            return Vec::new();
        };
        let pods = self.kubernetes.pods().into_iter();
        pods.filter(|pod| pod.set == key && pod.revision != set.update_revision)
            .map(|pod| pod.uid)
            .collect()
    }

    /// Classifies the writes that only a blue/green upgrade makes.
    fn blue_green_effect(&self, request: &Request<Bytes>, view: &View) -> Option<WriteEffect> {
        let path = request.uri().path();
        let name = path.rsplit('/').next()?;
        if request.method() == Method::DELETE {
            if path.contains("/persistentvolumeclaims/") {
                let pod = name.split_once('-').map_or(name, |(_, pod)| pod).to_owned();
                return Some(WriteEffect::Unclaimed { pod });
            }
            let what = path.to_owned();
            return match path {
                // Deleting a StatefulSet with the orphan policy leaves its pods running.
                _ if path.contains("/statefulsets/") => {
                    let key = Key::new(Kind::StatefulSet, &self.namespace, name);
                    let gone = self.kubernetes.object(&key).is_none();
                    let mut pods = self.kubernetes.pods_of(name);
                    let going = pods.any(|pod| pod.terminating);
                    Some(if gone && going {
                        let set = name.to_owned();
                        WriteEffect::Emptied { set }
                    } else {
                        WriteEffect::Other { what }
                    })
                }
                _ if path.contains("/configmaps/") => Some(WriteEffect::Other { what }),
                _ => None,
            };
        }
        let body: Value = serde_json::from_slice(request.body()).unwrap_or_default();
        if path.contains("/statefulsets/") && body["spec"]["replicas"] == 0 {
            let set = name.to_owned();
            return Some(WriteEffect::Emptied { set });
        }
        let selected = self.selected();
        if path.contains("/services/") && selected != view.selected {
            return selected.map(|set| WriteEffect::Select { set });
        }
        None
    }

    fn completed_pods(&self) -> Vec<u32> {
        self.resource()
            .and_then(|object| object.pointer("/status/upgrade/completedPods"))
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(|ordinal| u32::try_from(ordinal.as_u64()?).ok())
            .collect()
    }

    /// `status.currentVersion` as stored.
    pub(super) fn current_version(&self) -> String {
        self.resource()
            .and_then(|object| object.get("status")?.get("currentVersion")?.as_str())
            .unwrap_or_default()
            .to_owned()
    }
}

fn released(pod: &str, view: &View) -> Vec<WriteEffect> {
    view.pods
        .iter()
        .filter(|seen| seen.name == pod && !seen.terminating)
        .map(|seen| WriteEffect::Release {
            pod: seen.name.clone(),
            uid: seen.uid.clone(),
        })
        .collect()
}

fn set_effects(
    before: &SetSeen,
    after: &SetSeen,
    view: &View,
    outdated: &[String],
) -> Vec<WriteEffect> {
    let mut effects = Vec::new();
    if before.version != after.version {
        effects.push(WriteEffect::Template {
            version: after.version.clone(),
        });
    }
    let free = |set: &SetSeen| {
        if set.on_delete {
            u32::MAX
        } else {
            set.partition
        }
    };
    let from = free(before);
    let to = free(after);
    if !before.on_delete && !after.on_delete && from != to {
        effects.push(WriteEffect::Partition { from, to });
    }
    if to < from {
        let let_go = view
            .pods
            .iter()
            .filter(|pod| (to..from).contains(&pod.ordinal))
            .filter(|pod| pod.version != after.version || outdated.contains(&pod.uid));
        effects.extend(let_go.map(|pod| WriteEffect::Release {
            pod: pod.name.clone(),
            uid: pod.uid.clone(),
        }));
    }
    if effects.is_empty() {
        effects.push(WriteEffect::Other {
            what: "statefulset".to_owned(),
        });
    }
    effects
}

/// Whether a write creates a blue/green object, and therefore needs no precondition. baoctl uses
/// server-side apply so that the operator owns the fields (`docs/facts/operator.md` P17). An apply
/// cannot require that the object is absent: resourceVersion and UID preconditions need an existing
/// object. An apply to an existing object is an ordinary write.
fn makes(request: &Request<Bytes>, before: &Before) -> bool {
    // A POST needs no precondition, because it fails if the name is taken.
    if request.method() == Method::POST && request.uri().path().ends_with("/jobs") {
        return true;
    }
    let kind = request.headers().get(http::header::CONTENT_TYPE);
    before.missing && kind.is_some_and(|kind| kind == "application/apply-patch+yaml")
}

/// Whether a write has a precondition: a resourceVersion, a UID or a JSON Patch `test`.
fn is_conditional(request: &Request<Bytes>) -> bool {
    let Ok(body) = serde_json::from_slice::<Value>(request.body()) else {
        return false;
    };
    let has = |pointer: &str| body.pointer(pointer).is_some_and(|value| !value.is_null());
    has("/metadata/resourceVersion")
        || has("/deleteOptions/preconditions/uid")
        || has("/preconditions/uid")
        || has("/preconditions/resourceVersion")
        || body
            .as_array()
            .is_some_and(|ops| ops.iter().any(|op| op["op"] == "test"))
}

/// Whether a write only removes the annotations of `--maintenance-override`, which no decision
/// depends on.
fn ends_maintenance(request: &Request<Bytes>) -> bool {
    let removed =
        json!({ "openbao.org/maintenance": null, "baoctl.openbao.org/maintenance": null });
    serde_json::from_slice::<Value>(request.body())
        .is_ok_and(|body| body == json!({ "metadata": { "annotations": removed } }))
}

/// An annotation of a pod restarts nothing, so a command writes it without the Lease.
fn only_annotates_pod(request: &Request<Bytes>) -> bool {
    let body = serde_json::from_slice::<Value>(request.body()).unwrap_or_default();
    let fields = body["metadata"].as_object().into_iter().flatten();
    request.uri().path().contains("/pods/")
        && body.as_object().is_some_and(|it| it.len() == 1)
        && fields.map(|it| it.0.as_str()).eq(["annotations", "uid"])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_counts_as_a_creation_only_if_it_is_an_apply_to_a_missing_object() {
        let apply = |kind: &str| {
            let body = json!({ "metadata": { "name": "prod-config-b" } }).to_string();
            Request::patch("/api/v1/namespaces/vault/configmaps/prod-config-b")
                .header(http::header::CONTENT_TYPE, kind)
                .body(Bytes::from(body))
                .expect("a request")
        };
        let before = |missing| Before {
            current: String::new(),
            done: Vec::new(),
            recorded: false,
            missing,
            specs: Vec::new(),
        };
        let applied = apply("application/apply-patch+yaml");
        assert!(!is_conditional(&applied));
        assert!(makes(&applied, &before(true)));
        assert!(!makes(&applied, &before(false)));
        let merged = apply("application/merge-patch+json");
        assert!(!makes(&merged, &before(true)));
    }
}
