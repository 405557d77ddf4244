//! Creates and deletes the ServiceAccount with which an upgrade logs in to OpenBao. Operators up to 0.7
//! create it only for their own upgrades, and later ones never do.

use k8s_openapi::api::core::v1::ServiceAccount;
use kube::ResourceExt as _;
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::wire,
        names,
        names::{MAINTENANCE, MAINTENANCE_OURS, OWNER_UID, core_path},
    },
    ports::{Clock, PortError, WriteMode},
};

impl<C: Clock + 'static> Kube<C> {
    pub(crate) async fn ensure_upgrade_account(&self) -> Result<(), PortError> {
        let name = names::upgrade_account(&self.reference);
        let what = format!("serviceaccount {name}");
        let path = core_path(&self.reference.namespace, "serviceaccounts", &name);
        let may_create = self.may_create_account.get();
        match wire::get::<ServiceAccount>(&self.own, &what, &path).await {
            Ok(None) if !may_create => return Err(PortError::NotFound(what)),
            Ok(None) => {}
            // A user who cannot read the account may still be allowed to request its token.
            Ok(Some(_)) | Err(PortError::Forbidden(_)) => return Ok(()),
            Err(error) => return Err(error),
        }
        let made = self.create_upgrade_account(&name, &what, &path).await;
        self.has_created_account.set(made.is_ok());
        match made {
            // A conflict means that the operator created the account first.
            Ok(_) | Err(PortError::Conflict { .. }) => Ok(()),
            Err(error @ (PortError::Forbidden(_) | PortError::Denied { .. })) => {
                tracing::info!("cannot create {what}: {error}");
                Err(PortError::NotFound(format!(
                    "{what}, which this command may not create,"
                )))
            }
            Err(error) => Err(error),
        }
    }

    async fn create_upgrade_account(
        &self,
        name: &str,
        what: &str,
        path: &str,
    ) -> Result<Value, PortError> {
        let profile = self.operator_profile();
        let marks = profile.marks_owned_objects();
        let mut body = self.upgrade_account(name);
        if !profile.creates_upgrade_login() {
            body["metadata"]["labels"] = json!({ "app.kubernetes.io/managed-by": wire::MANAGER });
        } else if let Some(cluster) = self.last_read()
            && marks
        {
            body["metadata"]["annotations"][OWNER_UID] = json!(cluster.uid);
        }
        let all = format!(
            "/api/v1/namespaces/{}/serviceaccounts",
            self.reference.namespace
        );
        let made = wire::create(&self.own, what, &all, &body, WriteMode::Real).await;
        // Since operator 0.4, its admission policy also protects ServiceAccounts.
        if !matches!(made, Err(PortError::Denied { .. })) {
            return made;
        }
        self.mark_owner(&mut body);
        if !self.as_operator && profile.keeps_unmarked_objects() {
            // The policy applies only to the operator's label. Its own first upgrade adopts the account.
            body["metadata"]["labels"]["app.kubernetes.io/managed-by"] = json!(wire::MANAGER);
            return wire::create(&self.own, what, &all, &body, WriteMode::Real).await;
        }
        if self.uses_maintenance() {
            body["metadata"]["annotations"] = json!({ MAINTENANCE: "true" });
        }
        // Mark the account as baoctl's, so that the run deletes it later. The account keeps the
        // maintenance annotation until it is deleted.
        if self.uses_maintenance() && marks {
            body["metadata"]["annotations"][MAINTENANCE_OURS] = json!("true");
        }
        let made = wire::create(&self.locked, what, &all, &body, WriteMode::Real).await?;
        if !self.uses_maintenance() || marks {
            return Ok(made);
        }
        let open = json!({ "metadata": { "annotations": { MAINTENANCE: null } } });
        wire::patch(
            &self.locked,
            what,
            path,
            wire::Patch::Merge,
            &open,
            WriteMode::Real,
        )
        .await
    }

    /// Says that this command has created the account, if it has.
    pub(crate) fn created_account(&self) -> Option<String> {
        let name = names::upgrade_account(&self.reference);
        self.has_created_account
            .get()
            .then(|| format!("baoctl has created ServiceAccount {name} for its login"))
    }

    /// Builds the account as the operator would. Without the owner reference or the role label, a
    /// newer operator does not accept the account as its own and refuses to upgrade
    /// (`docs/facts/operator.md` P13).
    fn upgrade_account(&self, name: &str) -> Value {
        let mut labels = names::labels(&self.reference);
        labels["openbao.org/service-account-role"] = json!("upgrade");
        let owners = self.last_read().into_iter().map(|cluster| {
            let mut owner = names::owner(&cluster);
            // Do not block the owner's deletion, which would require permission on the
            // OpenBaoCluster's finalizers.
            owner["blockOwnerDeletion"] = json!(false);
            owner
        });
        json!({
            "apiVersion": "v1",
            "kind": "ServiceAccount",
            "metadata": {
                "name": name,
                "namespace": self.reference.namespace,
                "labels": labels,
                "ownerReferences": owners.collect::<Vec<_>>(),
            },
        })
    }

    /// Deletes the account if baoctl created it with the maintenance permission and it lacks the
    /// operator's `owner-uid` annotation. Such an account would block a migration between API
    /// groups (P44). A failure is only logged.
    pub(crate) async fn remove_unmarked_account(&self) {
        if !self.uses_maintenance() || !self.operator_profile().marks_owned_objects() {
            return;
        }
        let name = names::upgrade_account(&self.reference);
        let what = format!("serviceaccount {name}");
        let path = core_path(&self.reference.namespace, "serviceaccounts", &name);
        let removal = async {
            let found = wire::get::<ServiceAccount>(&self.own, &what, &path).await?;
            let is_unmarked = |account: &ServiceAccount| {
                let has = |key| account.annotations().contains_key(key);
                has(MAINTENANCE_OURS) && !has(OWNER_UID)
            };
            let Some(uid) = found.filter(is_unmarked).and_then(|it| it.uid()) else {
                return Ok(());
            };
            self.may_create_account.set(false);
            wire::delete(&self.locked, &what, &path, &uid, WriteMode::Real).await
        };
        if let Err(error) = removal.await {
            tracing::warn!(
                "cannot delete {what}, which baoctl created: {error}. Delete it before you \
                 migrate to operator 0.7"
            );
        }
    }
}
