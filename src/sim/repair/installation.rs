//! Builds a cluster of three servers that needs a repair, and a snapshot of its earlier data.

use std::time::Duration;

use serde_json::{Value, json};

use super::{Access, Change, NAMESPACE, NEW_VERSION, OLD_VERSION, PODS, claim_of, key};
use crate::sim::{
    fixture,
    kubernetes::{Kind, Provisioner},
    scenario::Scenario,
    servers::recovery::Data,
    world::World,
};

#[derive(Debug, Clone, Copy)]
pub(crate) struct Installation {
    /// The `cluster` fields of a scenario file.
    pub(crate) shape: &'static str,
    pub(crate) pod_management: &'static str,
    /// The ordinals that the `retry_join` stanzas list.
    pub(crate) retry_join: &'static [usize],
    /// Whether the operator's upgrade ServiceAccount exists.
    pub(crate) has_login: bool,
    pub(crate) provisioner: Provisioner,
    /// How long the provisioner takes to create a volume.
    pub(crate) provisioning: Duration,
    pub(crate) access: Access,
    /// Whether `prod-0` misses the last writes before the damage.
    pub(crate) has_lagging_server: bool,
    pub(crate) damage: Damage,
    /// Makes the snapshot differ from the cluster in more than its writes.
    pub(crate) edit_snapshot: fn(&mut Data),
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Damage {
    Changes(&'static [Change]),
    /// The pods with these ordinals are deleted with their volume claims. Deleting all of them is
    /// equivalent to a fresh installation.
    LostClaims(&'static [usize]),
}

impl Damage {
    /// Whether a node is dead or a server was scaled away.
    pub(crate) fn can_come_back(self) -> bool {
        let is_temporary = |it: &Change| matches!(it, Change::DeadNode(_) | Change::ScaledDown);
        matches!(self, Self::Changes(changes) if changes.iter().any(is_temporary))
    }
}

impl Installation {
    pub(crate) fn scenario(&self) -> Scenario {
        let text = format!(
            "name: repair\nto: {NEW_VERSION}\ncluster: {{ version: {OLD_VERSION}, {} }}",
            self.shape
        );
        Scenario::parse(&text).expect("a valid scenario")
    }

    pub(crate) fn build(&self) -> (World, Vec<u8>) {
        let scenario = self.scenario();
        let mut world = fixture::world(&scenario, 1);
        let wait = |world: &mut World, seconds| {
            world.go_on_alone(world.now + Duration::from_secs(seconds));
        };
        world.repair.is_enabled = true;
        world.repair.access = self.access;
        world.kubernetes.spread_pods(NAMESPACE);
        world
            .kubernetes
            .enable_storage(NAMESPACE, self.provisioner, self.provisioning);
        if scenario.cluster.is_chart() {
            world.set_version(OLD_VERSION);
            world
                .kubernetes
                .overwrite(&key(Kind::StatefulSet, "prod"), |set| {
                    set["spec"]["podManagementPolicy"] = json!(self.pod_management);
                });
            world
                .kubernetes
                .overwrite(&key(Kind::ConfigMap, "prod-config"), |map| {
                    self.set_addresses(&mut map["data"]["extraconfig-from-values.hcl"]);
                });
        } else if self.has_login {
            let account = json!({
                "kind": "ServiceAccount",
                "metadata": { "name": "prod-upgrade-serviceaccount", "namespace": NAMESPACE },
            });
            world
                .kubernetes
                .insert(account, "openbao-operator", world.now);
        } else {
            // Without a login, only the configuration shows the survivor's address.
            world
                .kubernetes
                .overwrite(&key(Kind::ConfigMap, "prod-config"), |map| {
                    if let Value::String(config) = &mut map["data"]["config.hcl"] {
                        config.push_str(
                            "\ncluster_addr = \"https://$${HOSTNAME}.prod.vault.svc:8201\"\n",
                        );
                    }
                });
        }
        let targets = self.retry_join.iter().map(|it| PODS[*it].to_owned());
        world.servers.enable_recovery(targets.collect(), world.now);
        world.servers.write_as_client(world.now);
        let snapshot = world.servers.edited_snapshot(self.edit_snapshot, world.now);
        if !matches!(self.damage, Damage::LostClaims([_, _, _])) {
            world.servers.write_as_client(world.now);
        }
        wait(&mut world, 2);
        if self.has_lagging_server {
            for other in &PODS[1..] {
                world.servers.cut(PODS[0], other, world.now);
            }
            wait(&mut world, 30);
            world.write_as_client();
            wait(&mut world, 2);
        }
        match self.damage {
            Damage::Changes(changes) => changes.iter().for_each(|it| world.begin_change(*it)),
            Damage::LostClaims(ordinals) => {
                for pod in ordinals.iter().map(|it| PODS[*it]) {
                    world.kubernetes.force_delete(&key(Kind::Pod, pod));
                    world.kubernetes.force_delete(&claim_of(pod));
                }
            }
        }
        wait(&mut world, 60);
        if self.has_lagging_server {
            world.reconnect(PODS[0]);
        }
        world.servers.forget_deletions();
        (world, snapshot)
    }

    fn set_addresses(&self, config: &mut Value) {
        let stanza = |ordinal: &usize| {
            format!(
                "  retry_join {{\n    leader_api_addr = \"https://prod-{ordinal}.prod.vault.svc:8200\"\n  }}\n"
            )
        };
        let (before, after) = config
            .as_str()
            .and_then(|it| it.split_once(&stanza(&0)))
            .expect("a retry_join stanza");
        let stanzas: Vec<String> = self.retry_join.iter().map(stanza).collect();
        let address = "\ncluster_addr = \"https://HOSTNAME.prod.vault.svc:8201\"\n";
        *config = json!([before, &stanzas.concat(), after, address].concat());
    }
}
