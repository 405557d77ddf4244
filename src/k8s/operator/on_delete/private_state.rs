//! Every write to the private state of an operator with `Protocol::OnDelete` (`docs/facts/operator.md` P68). Only a
//! rollback, or a run that the operator does not help, needs them. Upstream can change that state in any release, and
//! a wrong write makes the operator ignore the cluster, so each write first checks that the state is a tested one.

use std::rc::Rc;

use k8s_openapi::api::apps::v1::{ControllerRevision, StatefulSet};
use kube::{ResourceExt, api::DynamicObject};
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::clean, wire, wire::Patch},
        names::{
            OPERATOR_HOLDS, RENDERED_IMAGE, RENDERED_VERSION, REQUESTED_IMAGE, TEMPLATE_HASH,
            UPGRADE_ATTEMPT, core_path, statefulset_path,
        },
        operator::locked_objects::LockedObject,
        workload::{config_files::CONFIG, revisions, statefulset_writes::with_image, statefulsets},
    },
    model::{
        cluster::Cluster,
        image::is_same_image,
        kubernetes::workload::Workload,
        names::Pool,
        operator::{profile::OperatorProfile, status::upgrade_status},
        version::Version,
    },
    ports::{Clock, PortError, TemplateWrite, WriteMode},
};

/// The UID of the pod that the operator is about to delete. It applies no other template while this remains.
const REPLACEMENT: &str = "openbao.org/voter-replacement";
/// The other annotations with which the operator follows a rollout of the voters.
const ROLLOUT: [&str; 3] = [
    "openbao.org/voter-rollout-pending",
    "openbao.org/voter-rollout-observation",
    TEMPLATE_HASH,
];
/// The fields of `status.controllerState`.
const CONTROLLER_STATE: [&str; 4] = ["backup", "installation", "rolling", "servingVoters"];

impl<C: Clock + 'static> Kube<C> {
    /// Admission denies a `spec.version` below the current one, or below the target of an upgrade with progress.
    pub(in crate::k8s) async fn reset_operators_record(
        &self,
        cluster: &Cluster,
        version: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = self.object_of(cluster).await?;
        self.require_tested_state(&object)?;
        let mut status = json!({});

        if cluster.current_version.as_deref().and_then(parse) > parse(version) {
            status["currentVersion"] = json!(version);
        }
        if upgrade_status(cluster).is_some() {
            status["upgrade"] =
                json!({ "currentPartition": cluster.spec.replicas, "completedPods": null });
        }
        self.patch_status(&object, &status, mode).await.map(drop)
    }

    pub(in crate::k8s) async fn write_operators_template(
        &self,
        set: &Workload,
        write: &TemplateWrite<'_>,
        mode: WriteMode,
    ) -> Result<Option<String>, PortError> {
        self.require_tested_state(&*self.read_object().await?)?;
        let earlier = if write.is_rollback {
            self.find_earlier_template(set, write.image).await?
        } else {
            None
        };
        let (mut body, image) = match earlier {
            // A revision's data is the patch that restores its template.
            Some((revision, image)) => (revision.data.0.clone(), image),
            None => (
                json!({ "spec": with_image(write.image) }),
                write.image.to_owned(),
            ),
        };
        let mut annotations = json!({ RENDERED_IMAGE: image, UPGRADE_ATTEMPT: null });
        if write.pool == Pool::Voters {
            annotations[RENDERED_VERSION] = json!(write.version);
            annotations[REQUESTED_IMAGE] = json!(write.image);
            for key in ROLLOUT
                .into_iter()
                .chain(OPERATOR_HOLDS)
                .chain([REPLACEMENT])
            {
                annotations[key] = Value::Null;
            }
        }
        body["metadata"] = json!({ "annotations": annotations });
        let stored = self
            .patch_operators_set(set, Patch::Strategic, body, mode)
            .await?;
        Ok(statefulsets::image(&stored))
    }

    /// Returns the OpenBaoCluster as it is afterwards. The status comes last, because it shows that nothing remains.
    pub(in crate::k8s) async fn complete_operators_record(
        &self,
        cluster: &Cluster,
        voters: &Workload,
        version: &str,
        mode: WriteMode,
    ) -> Result<Rc<DynamicObject>, PortError> {
        let object = self.object_of(cluster).await?;
        let is_locked = cluster.lock().is_some_and(|it| it.operation == "Upgrade");
        let current = cluster.current_version.as_deref().and_then(parse);
        if !is_locked && upgrade_status(cluster).is_none() && current == parse(version) {
            return Ok(object);
        }
        self.require_tested_state(&object)?;

        let stored = self.same_set(voters).await?;
        let annotations = stored.annotations();
        if annotations.contains_key(REPLACEMENT)
            || annotations
                .get(RENDERED_VERSION)
                .is_some_and(|it| it != version)
        {
            let body = json!({ "metadata": { "annotations": { RENDERED_VERSION: version, REPLACEMENT: null } } });
            self.patch_operators_set(voters, Patch::Merge, body, mode)
                .await?;
        }

        let mut status = json!({ "currentVersion": version, "upgrade": null });
        if is_locked {
            status["operationLock"] = Value::Null;
        }
        for (parent, field) in [("controllerState", "rolling"), ("adminOps", "lastError")] {
            if !object.data["status"][parent][field].is_null() {
                status[parent] = json!({ field: null });
            }
        }
        self.patch_status(&object, &status, mode).await
    }

    fn require_tested_state(&self, object: &DynamicObject) -> Result<(), PortError> {
        let Some(evidence) = find_untested_state(self.profile_of(object), &object.data["status"])
        else {
            return Ok(());
        };
        let (major, minor) = OperatorProfile::NEWEST_TESTED;
        Err(PortError::Invalid(format!(
            "this step changes the operator's private state, which this baoctl knows only from \
             operator {major}.{minor}, but {evidence}; use a newer baoctl"
        )))
    }

    /// The template that the pods had before the upgrade, and its image. That can have a digest.
    async fn find_earlier_template(
        &self,
        set: &Workload,
        image: &str,
    ) -> Result<Option<(Rc<ControllerRevision>, String)>, PortError> {
        let all = self.owned_revisions(set).await?;
        let candidates = all.into_iter().filter_map(|it: Rc<ControllerRevision>| {
            let own = revisions::parse(&it).image?;
            (is_same_image(&own, image) && Some(&own) != set.image.as_ref()).then_some((it, own))
        });
        let is_running = |name: String| set.pods.iter().any(|pod| pod.revision == name);
        let found = candidates
            .max_by_key(|(it, own)| (is_running(it.name_any()), own == image, it.revision));
        if let Some((revision, _)) = &found {
            self.require_config(&revision.data.0["spec"]["template"])
                .await?;
        }
        Ok(found)
    }

    /// The operator removes a configuration once no pod uses it, and a pod without its file would never start.
    async fn require_config(&self, template: &Value) -> Result<(), PortError> {
        let mut volumes = template["spec"]["volumes"].as_array().into_iter().flatten();
        let Some(volume) = volumes.find(|it| it["name"] == "config") else {
            return Ok(());
        };
        let name = volume["configMap"]["name"].as_str().unwrap_or_default();
        let key = volume["configMap"]["items"][0]["key"]
            .as_str()
            .unwrap_or(CONFIG);
        let path = core_path(&self.reference.namespace, "configmaps", name);
        match wire::get::<Value>(&self.own, "the servers' ConfigMap", &path).await {
            Ok(Some(map)) if map["data"][key].is_null() => {
                Err(PortError::Invalid(clean(&format!(
                    "the operator has removed {key} from ConfigMap {name}, so no pod could start \
                     with the earlier template"
                ))))
            }
            // The Role does not include the read replicas' ConfigMap.
            Ok(_) | Err(PortError::Forbidden(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    async fn patch_operators_set(
        &self,
        set: &Workload,
        kind: Patch,
        body: Value,
        mode: WriteMode,
    ) -> Result<StatefulSet, PortError> {
        self.send_by.check(self.clock.as_ref())?;
        let object = LockedObject {
            what: format!("statefulset {}", set.name),
            path: statefulset_path(&self.reference.namespace, &set.name),
            open: set.maintenance,
            version: Some(&set.resource_version.0),
        };
        let stored: StatefulSet = self.write_locked(&object, kind, body, mode).await?;
        if mode == WriteMode::Real {
            let seen = Rc::new(stored.clone());
            self.watches
                .update_caches(|kinds| kinds.statefulsets.copy.saw(seen));
        }
        Ok(stored)
    }
}

fn parse(version: &str) -> Option<Version> {
    version.parse().ok()
}

/// The evidence that the operator keeps other state than the tested one.
fn find_untested_state(profile: OperatorProfile, status: &Value) -> Option<String> {
    if let Some((major, minor)) = profile.untested_release {
        return Some(format!("the init image shows operator {major}.{minor}"));
    }
    let mut fields = status["controllerState"].as_object().into_iter().flatten();
    if let Some((name, _)) = fields.find(|it| !CONTROLLER_STATE.contains(&it.0.as_str())) {
        return Some(format!(
            "status.controllerState has the unknown field {}",
            clean(name)
        ));
    }
    let execution = status["upgrade"]["executionID"].as_str();
    (status["upgrade"]["inputs"].is_object()
        && execution.is_some_and(|it| !it.starts_with("ondelete.")))
    .then(|| "status.upgrade.executionID has an unknown form".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_release_or_an_unknown_field_shows_untested_state() {
        let tested = OperatorProfile::default();
        let later = OperatorProfile {
            untested_release: Some((0, 9)),
            ..tested
        };
        let upgrade = |id| json!({ "controllerState": { "rolling": {} }, "upgrade": { "executionID": id, "inputs": {} } });
        assert_eq!(find_untested_state(tested, &upgrade("ondelete.1")), None);
        for (profile, status, evidence) in [
            (later, upgrade("ondelete.1"), "operator 0.9"),
            (tested, upgrade("v2.1"), "executionID"),
            (
                tested,
                json!({ "controllerState": { "rollback": {} } }),
                "rollback",
            ),
        ] {
            assert!(find_untested_state(profile, &status).is_some_and(|it| it.contains(evidence)));
        }
    }
}
