//! The admission policies of operators from 0.4, other than the lock on managed objects.

use serde_json::Value;

use super::{
    Kubernetes,
    admission::Attempt,
    caller::{Caller, OPERATOR},
    delegations::delegations,
    kind::Kind,
    status_body::Refusal,
};
use crate::model::version::Version;

const CLUSTER_POLICY: &str = "openbao-operator-openbao-validate-openbaocluster";
const DIGEST_POLICY: &str = "openbao-operator-openbao-enforce-managed-image-digests";

impl Kubernetes {
    /// Refuses a create or an update that one of the policies denies.
    pub(super) fn validate(
        &mut self,
        attempt: &Attempt<'_>,
        caller: &Caller,
    ) -> Result<(), Refusal> {
        let profile = self.generation.profile();
        if !profile.validates {
            return Ok(());
        }
        let Some(new) = attempt.new else {
            return Ok(());
        };
        let (policy, denial) = match attempt.kind {
            Kind::StatefulSet | Kind::Job => (DIGEST_POLICY, unpinned_image(new)),
            // The policy matches only the operator's own API group.
            kind if kind == profile.cluster => {
                let denial = self.missing_permission(kind, new, caller);
                let lowered = || lowered_version(attempt.old?, new);
                (CLUSTER_POLICY, denial.or_else(lowered))
            }
            _ => return Ok(()),
        };
        denial.map_or(Ok(()), |message| {
            Err(Refusal::denied(
                attempt.kind,
                attempt.name,
                policy,
                &message,
            ))
        })
    }

    /// Returns a denial if the caller lacks a permission that the spec requires. The policy checks
    /// the whole spec on every update, not only the fields that changed.
    fn missing_permission(
        &mut self,
        kind: Kind,
        cluster: &Value,
        caller: &Caller,
    ) -> Option<String> {
        delegations(kind, cluster).into_iter().find_map(|needed| {
            if needed.exempts_operator && caller.user == OPERATOR {
                return None;
            }
            let mut verbs = needed.verbs.iter();
            let granted = verbs.find(|verb| self.rights.grants(caller, needed.asked(verb)));
            let verb = granted.or(needed.verbs.first())?;
            let is_allowed = self.rights.permits(caller, needed.asked(verb));
            (!is_allowed).then(|| {
                format!(
                    "{} requires the verb {verb} on {} {:?}.",
                    needed.field, needed.resource, needed.name
                )
            })
        })
    }
}

/// Returns a denial if `spec.version` is below the current version, or below the target of an
/// upgrade that has made progress. Both rules read the stored status, and apply even if
/// `spec.version` does not change.
fn lowered_version(old: &Value, new: &Value) -> Option<String> {
    let version = |value: &Value| value.as_str()?.parse::<Version>().ok();
    let requested = version(&new["spec"]["version"])?;
    let is_below = |value: &Value| version(value).is_some_and(|floor| requested < floor);
    if is_below(&old["status"]["currentVersion"]) {
        return Some("spec.version must not be lower than status.currentVersion.".to_owned());
    }
    let upgrade = old["status"].get("upgrade")?;
    let completed = upgrade["completedPods"].as_array();
    let has_progress = completed.is_some_and(|pods| !pods.is_empty())
        || upgrade["currentPartition"].as_u64() < old["spec"]["replicas"].as_u64();
    (has_progress && is_below(&upgrade["targetVersion"])).then(|| {
        "spec.version must not be lower than status.upgrade.targetVersion once the rolling upgrade \
         has made progress."
            .to_owned()
    })
}

/// Returns a denial if a workload requires digests and an image has none. Not even the operator is
/// exempt.
fn unpinned_image(workload: &Value) -> Option<String> {
    let labels = &workload["metadata"]["labels"];
    if labels["app.kubernetes.io/managed-by"] != "openbao-operator"
        || labels["openbao.org/digest-enforcement"] != "required"
    {
        return None;
    }
    let pod = &workload["spec"]["template"]["spec"];
    let image = ["containers", "initContainers"]
        .into_iter()
        .filter_map(|list| pod[list].as_array())
        .flatten()
        .map(|container| container["image"].as_str().unwrap_or_default())
        .find(|image| !has_digest(image))?;
    Some(format!(
        "openbao.org/digest-enforcement=required allows only images with a digest, not {image}."
    ))
}

fn has_digest(image: &str) -> bool {
    image.rsplit_once("@sha256:").is_some_and(|(name, digest)| {
        let is_hex = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        !name.is_empty() && digest.len() == 64 && digest.bytes().all(is_hex)
    })
}
