//! The admission lock: the operator's policy that denies direct changes to the objects it manages
//! (`docs/facts/operator.md` P12, P13, P14).

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    Kubernetes,
    caller::{Asked, Caller, OPERATOR},
    kind::Kind,
    object::annotation,
    status_body::Refusal,
    write::Terms,
};

/// Which version of the operator's admission lock is installed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Lock {
    /// No admission lock is installed.
    #[default]
    #[serde(skip)]
    Off,
    /// The admission lock of operators before 0.4.
    #[serde(rename = "before0.4", alias = "january")]
    Before0_4,
    /// The admission lock of operators from 0.4. It also covers PodDisruptionBudgets, Roles,
    /// ServiceAccounts and PersistentVolumeClaims, accepts the verb `maintenance`, and reserves the
    /// annotation `openbao.org/owner-uid`.
    #[serde(rename = "since0.4", alias = "today")]
    Since0_4,
    /// The admission lock of operators from 0.6. It is simulated like `Since0_4`.
    #[serde(rename = "since0.6")]
    Since0_6,
}

const MANAGED: &str = "Direct modification of OpenBao-managed resources is prohibited; modify the \
                       parent OpenBaoCluster/OpenBaoTenant instead.";
const RESERVED: &str = "Only the operator can set, change or remove openbao.org/owner-uid.";
const FROZEN: &str = "OpenBao controller cannot modify StatefulSet volumes";

/// A write that awaits admission. Writes to subresources are not checked.
pub(super) struct Attempt<'a> {
    pub(super) kind: Kind,
    pub(super) name: &'a str,
    pub(super) old: Option<&'a Value>,
    pub(super) new: Option<&'a Value>,
}

impl Kubernetes {
    /// Refuses a write that an admission policy denies, also in a dry run.
    pub(super) fn review(
        &mut self,
        attempt: &Attempt<'_>,
        terms: &Terms<'_>,
    ) -> Result<(), Refusal> {
        if terms.skips_admission {
            return Ok(());
        }
        if let (Kind::Role, Some(role)) = (attempt.kind, attempt.new)
            && !self.rights.holds_all(terms.caller, role)
        {
            let message = format!(
                "{} {:?} is forbidden: user {:?} is attempting to grant RBAC permissions not \
                 currently held",
                attempt.kind.resource(),
                attempt.name,
                terms.caller.user
            );
            return Err(Refusal::new(403, message));
        }
        if !self.lock.is_off() {
            let metadata = &attempt.old.or(attempt.new).unwrap_or(&Value::Null)["metadata"];
            let asked = Asked {
                group: self.generation.group(),
                resource: "openbaoclusters",
                verb: "maintenance",
                namespace: metadata["namespace"].as_str().unwrap_or_default(),
                name: metadata["labels"]["openbao.org/cluster"]
                    .as_str()
                    .unwrap_or_default(),
            };
            let may_maintain = self.may_maintain(terms.caller, asked);
            self.lock.check(attempt, terms.caller, may_maintain)?;
        }
        self.validate(attempt, terms.caller)
    }
}

impl Attempt<'_> {
    /// Whether the write adds, changes or removes the `openbao.org/owner-uid` annotation.
    fn changes_owner_uid(&self) -> bool {
        let [old, new] = [self.old, self.new].map(|it| annotation(it?, "openbao.org/owner-uid"));
        self.new.is_some() && old != new
    }
}

impl Lock {
    /// Whether no admission lock is installed.
    #[must_use]
    pub const fn is_off(&self) -> bool {
        matches!(self, Self::Off)
    }

    /// Returns an error if the admission lock denies the write.
    fn check(
        self,
        attempt: &Attempt<'_>,
        caller: &Caller,
        may_maintain: bool,
    ) -> Result<(), Refusal> {
        let covered = matches!(
            attempt.kind,
            Kind::Secret
                | Kind::ConfigMap
                | Kind::Service
                | Kind::Pod
                | Kind::StatefulSet
                | Kind::Job
                | Kind::EndpointSlice
        ) || (self != Self::Before0_4
            && matches!(
                attempt.kind,
                Kind::PodDisruptionBudget
                    | Kind::ServiceAccount
                    | Kind::PersistentVolumeClaim
                    | Kind::Role
            ));
        if self == Self::Off || !covered {
            return Ok(());
        }
        let denied =
            |policy, message| Err(Refusal::denied(attempt.kind, attempt.name, policy, message));
        if caller.user == OPERATOR {
            if let (Kind::StatefulSet, Some(old), Some(new)) =
                (attempt.kind, attempt.old, attempt.new)
                && frozen(old) != frozen(new)
            {
                return denied("lock-controller-statefulset-mutations", FROZEN);
            }
            return Ok(());
        }
        let is_kubernetes = caller
            .user
            .starts_with("system:serviceaccount:kube-system:");
        // The annotation is also reserved on unmanaged objects, and during maintenance.
        if self != Self::Before0_4 && !is_kubernetes && attempt.changes_owner_uid() {
            return denied("lock-managed-resource-mutations", RESERVED);
        }
        let either = |test: &dyn Fn(&Value) -> bool| {
            attempt.old.is_some_and(test) || attempt.new.is_some_and(test)
        };
        let managed = |object: &Value| {
            object["metadata"]["labels"]["app.kubernetes.io/managed-by"] == "openbao-operator"
        };
        let annotated =
            |object: &Value| annotation(object, "openbao.org/maintenance") == Some("true");
        let authority = caller.groups.iter().any(|group| group == "system:masters")
            || (self != Self::Before0_4 && may_maintain);
        if !either(&managed) || is_kubernetes || (either(&annotated) && authority) {
            return Ok(());
        }
        denied("lock-managed-resource-mutations", MANAGED)
    }
}

/// The parts of the template even the operator may not change.
fn frozen(set: &Value) -> Vec<&Value> {
    let spec = &set["spec"]["template"]["spec"];
    let mut parts = vec![
        &spec["volumes"],
        &spec["automountServiceAccountToken"],
        &spec["securityContext"],
    ];
    for kind in ["containers", "initContainers"] {
        for container in spec[kind].as_array().into_iter().flatten() {
            for field in ["command", "args", "securityContext", "volumeMounts"] {
                parts.push(&container[field]);
            }
        }
    }
    parts
}
