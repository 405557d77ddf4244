//! Reads and extends the Role with which the servers label their own pods (`docs/facts/operator.md`
//! P60).

use k8s_openapi::api::rbac::v1::{PolicyRule, Role};
use kube::ResourceExt;
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
        names::{MAINTENANCE, is_name},
        operator::locked_objects::LockedObject,
        workload::statefulsets::belongs,
    },
    model::{blue_green::server_role::ServerRole, cluster::Cluster, names::PodName},
    ports::{Clock, PortError, WriteMode},
};

impl<C: Clock + 'static> Kube<C> {
    pub(in crate::k8s::operator) async fn read_server_role(
        &self,
        cluster: &Cluster,
    ) -> Result<Option<ServerRole>, PortError> {
        let Some(mut role) = self.get_role(cluster).await? else {
            return Ok(None);
        };
        Ok(find_pod_names(&mut role).map(|names| {
            let names = names.iter().filter(|it| is_name(it));
            ServerRole {
                pods: names.cloned().map(PodName).collect(),
            }
        }))
    }

    pub(in crate::k8s::operator) async fn extend_server_role(
        &self,
        cluster: &Cluster,
        pods: &[PodName],
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = locate(cluster);
        let missing = || PortError::NotFound(object.what.clone());
        let mut role = self.get_role(cluster).await?.ok_or_else(missing)?;
        let names = find_pod_names(&mut role).ok_or_else(missing)?;
        for pod in pods {
            if !names.contains(&pod.0) {
                names.push(pod.0.clone());
            }
        }
        let maintenance = role.annotations().get(MAINTENANCE);
        let object = LockedObject {
            open: maintenance.is_some_and(|it| it == "true"),
            version: role.metadata.resource_version.as_deref(),
            ..object
        };
        let body = json!({ "rules": role.rules });
        self.write_locked::<Value>(&object, Patch::Merge, body, mode)
            .await
            .map(drop)
    }

    /// Reads with the identity that writes, so that `--as-operator` needs no permission on Roles.
    async fn get_role(&self, cluster: &Cluster) -> Result<Option<Role>, PortError> {
        if !(cluster.operator()).is_some_and(|it| it.profile.names_pods_in_role()) {
            return Ok(None);
        }
        let object = locate(cluster);
        let role = wire::get::<Role>(&self.locked, &object.what, &object.path).await?;
        Ok(role.filter(|it| belongs(it, cluster)))
    }
}

fn locate(cluster: &Cluster) -> LockedObject<'static> {
    let name = ServerRole::name_for(cluster);
    let namespace = &cluster.reference.namespace;
    LockedObject {
        what: format!("role {name}"),
        path: format!("/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/roles/{name}"),
        open: false,
        version: None,
    }
}

/// The names in the rule that allows patching pods. Returns `None` if the rule covers every pod.
fn find_pod_names(role: &mut Role) -> Option<&mut Vec<String>> {
    let patches_pods = |rule: &&mut PolicyRule| {
        rule.resources.iter().flatten().any(|it| it == "pods")
            && rule.verbs.iter().any(|it| it == "patch")
    };
    let found = role.rules.iter_mut().flatten().find(patches_pods)?;
    found.resource_names.as_mut().filter(|it| !it.is_empty())
}
