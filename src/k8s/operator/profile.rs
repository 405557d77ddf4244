//! Discovers the API group and capabilities (the profile) of the operator that manages a cluster.
//! They are inferred from the fields and annotations that the operator wrote. A version string only
//! raises a doubt.

use std::rc::Rc;

use futures::future::join_all;
use k8s_openapi::{api::apps::v1::StatefulSet, apimachinery::pkg::apis::meta::v1::OwnerReference};
use kube::{Client, ResourceExt as _, core::DynamicObject};
use serde_json::Value;

use crate::{
    k8s::{
        adapter::Kube,
        client::{errors::port_error, wire},
        names,
        names::{RENDERED_IMAGE, TEMPLATE_HASH},
        workload::statefulsets,
    },
    model::{
        image,
        operator::profile::{Migration, OperatorGeneration, OperatorProfile, Protocol},
        platform::ApiGroup,
        version::Version,
    },
    ports::{Clock, PortError},
};

/// The annotation that the migration tool sets on the copy of an OpenBaoCluster in the new API
/// group.
pub(super) const MIGRATED_FROM: &str = "migration.kubebao.org/source-uid";

/// The result of looking up the OpenBaoCluster in one served API group.
enum Lookup {
    Found(Box<DynamicObject>),
    Missing,
    Forbidden(String),
}

impl<C: Clock + 'static> Kube<C> {
    /// Chooses the cluster's API group and discovers its operator. Later calls do nothing. `wanted`
    /// is the value of `--api-group`.
    pub(crate) async fn discover_operator(
        &self,
        wanted: Option<ApiGroup>,
    ) -> Result<(), PortError> {
        if self.profile.get().is_some() {
            return Ok(());
        }
        let lookups = self.lookups().await?;
        // List the StatefulSets only if an OpenBaoCluster could be read. An API server that has
        // just started returns 403 for everything, which `owned_sets` would mistake for a missing
        // permission.
        let is_found = lookups.iter().any(|(_, it)| matches!(it, Lookup::Found(_)));
        let sets = if is_found {
            self.owned_sets().await?
        } else {
            Vec::new()
        };
        let profile = choose(&lookups, &sets, wanted);
        let own = lookups
            .into_iter()
            .find(|(group, _)| *group == profile.group);
        if let Some((_, Lookup::Forbidden(why))) = own {
            return Err(PortError::Forbidden(why));
        }
        self.profile.get_or_init(|| profile);
        Ok(())
    }

    async fn owned_sets(&self) -> Result<Vec<Rc<StatefulSet>>, PortError> {
        let selector = names::selector(&self.reference);
        let mut sets = match self.list::<StatefulSet>("statefulsets", &selector).await {
            Ok((sets, _)) => sets,
            // Continue without the StatefulSets. The Role for `pause` that earlier baoctl releases
            // printed does not allow listing them.
            Err(PortError::Forbidden(_)) => Vec::new(),
            Err(error) => return Err(error),
        };
        sets.retain(|set| owner(set).is_some_and(|owner| owner.name == self.reference.name));
        Ok(sets)
    }

    /// The server images in the pod templates of the operator's StatefulSets.
    pub(crate) async fn template_images(&self) -> Result<Vec<String>, PortError> {
        let sets = self.owned_sets().await?;
        let servers = sets.iter().filter_map(|it| statefulsets::server(it));
        Ok(servers.filter_map(|it| it.image.clone()).collect())
    }

    async fn lookups(&self) -> Result<Vec<(ApiGroup, Lookup)>, PortError> {
        let lookup = async |group| {
            let path = names::cluster_path(group, &self.reference);
            let found = match wire::get(&self.own, &self.what(), &path).await {
                Ok(Some(object)) => Lookup::Found(Box::new(object)),
                Ok(None) => Lookup::Missing,
                Err(PortError::Forbidden(why)) => Lookup::Forbidden(why),
                Err(error) => return Err(error),
            };
            Ok((group, found))
        };
        let groups = served_groups(&self.own).await?;
        let lookups = join_all(groups.into_iter().map(lookup)).await;
        lookups.into_iter().collect()
    }

    /// Returns the discovered profile, or derives one from `object` if discovery has not run.
    pub(crate) fn profile_of(&self, object: &DynamicObject) -> OperatorProfile {
        let discovered = self.profile.get().copied();
        discovered.unwrap_or_else(|| of_object(object))
    }
}

/// Returns the API groups in which the API server serves OpenBaoClusters, oldest first. If
/// discovery of a group is forbidden, assumes that the group is served.
///
/// This uses discovery rather than a request for an object. Such a request is authorized first, so
/// it can return 403 even for a group that does not exist.
pub(crate) async fn served_groups(client: &Client) -> Result<Vec<ApiGroup>, PortError> {
    let answers = join_all(ApiGroup::ALL.map(|group| serves(client, group))).await;
    let mut served = Vec::new();
    for (group, answer) in ApiGroup::ALL.into_iter().zip(answers) {
        match answer {
            Ok(true) | Err(PortError::Forbidden(_)) => served.push(group),
            Ok(false) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(served)
}

async fn serves(client: &Client, group: ApiGroup) -> Result<bool, PortError> {
    let resource = names::resource(group);
    match client.list_api_group_resources(&resource.api_version).await {
        Ok(list) => Ok((list.resources.iter()).any(|kind| kind.name == resource.plural)),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(false),
        Err(error) => Err(port_error(&format!("the {group} API group"), error)),
    }
}

/// The StatefulSet's owner reference to an OpenBaoCluster. If there are several, prefers the
/// controller.
pub(crate) fn owner(set: &StatefulSet) -> Option<&OwnerReference> {
    let owners = set.owner_references().iter();
    let owners = owners.filter(|owner| owner.kind == "OpenBaoCluster");
    owners.max_by_key(|owner| owner.controller == Some(true))
}

/// Derives the profile from an OpenBaoCluster alone.
pub(crate) fn of_object(object: &DynamicObject) -> OperatorProfile {
    let types = object.types.as_ref();
    let group = types.and_then(|types| ApiGroup::of(&types.api_version));
    let group = group.unwrap_or_default();
    OperatorProfile {
        group,
        protocol: detect_protocol(group, Some(object), &[]),
        migration: None,
        untested_release: None,
    }
}

fn detect_protocol(
    group: ApiGroup,
    object: Option<&DynamicObject>,
    sets: &[Rc<StatefulSet>],
) -> Protocol {
    if object.is_some_and(|it| has_on_delete_protocol(&it.data["status"])) {
        return Protocol::OnDelete;
    }
    Protocol::Partition(detect_generation(group, object, sets))
}

fn find_untested_release(sets: &[Rc<StatefulSet>]) -> Option<(u64, u64)> {
    let newest = sets.iter().filter_map(|it| rendering_release(it)).max();
    newest.filter(|it| *it > OperatorProfile::NEWEST_TESTED)
}

/// Whether an operator from 0.8 has written the status (P65). If it was installed during a pause, it has
/// written only its conditions. An earlier operator keeps those, but does not renew them.
fn has_on_delete_protocol(status: &Value) -> bool {
    let seen_by = |kind: &str| {
        let mut conditions = status["conditions"].as_array()?.iter();
        conditions.find(|it| it["type"] == kind)?["observedGeneration"].as_i64()
    };
    let fields = ["controllerState", "voters", "lastUpgrade"];
    fields.iter().any(|it| !status[it].is_null())
        || seen_by("VoterTemplateCurrent").is_some_and(|it| Some(it) >= seen_by("Available"))
}

/// The major and minor version of the operator that rendered a StatefulSet. Its init image has that tag.
fn rendering_release(set: &StatefulSet) -> Option<(u64, u64)> {
    let pod = set.spec.template.spec.as_ref()?;
    let containers = pod.init_containers.iter().flatten();
    let mut images = containers.filter_map(|it| it.image.as_deref());
    let own = images.find(|it| image::repository(it).ends_with("/openbao-init"))?;
    Some(image::tag(own)?.parse::<Version>().ok()?.line())
}

fn detect_generation(
    group: ApiGroup,
    object: Option<&DynamicObject>,
    sets: &[Rc<StatefulSet>],
) -> OperatorGeneration {
    use OperatorGeneration::{
        AcceptsStrategy, GuardsTemplate, ObservesGeneration, RecordsTemplate,
    };
    let in_status = |field| object.is_some_and(|it| it.data["status"].get(field).is_some());
    let on_a_set = |key| sets.iter().any(|set| set.annotations().contains_key(key));
    let evidence = [
        (ObservesGeneration, in_status("observedGeneration")),
        (AcceptsStrategy, in_status("acceptedUpgradeStrategy")),
        (RecordsTemplate, on_a_set(RENDERED_IMAGE)),
        (GuardsTemplate, on_a_set(TEMPLATE_HASH)),
    ];
    let shown = evidence.into_iter().filter(|(_, is_shown)| *is_shown);
    shown.fold(group.first_generation(), |newest, (it, _)| newest.max(it))
}

fn choose(
    lookups: &[(ApiGroup, Lookup)],
    sets: &[Rc<StatefulSet>],
    wanted: Option<ApiGroup>,
) -> OperatorProfile {
    let owners = sets.iter().filter_map(|set| owner(set));
    let owner = owners.filter_map(|it| ApiGroup::of(&it.api_version)).max();
    let newest = |is: fn(&Lookup) -> bool| {
        let found = lookups.iter().rev().find(|(_, lookup)| is(lookup));
        found.map(|(group, _)| *group)
    };
    let group = wanted
        .or(owner)
        .or_else(|| newest(|it| matches!(it, Lookup::Found(_))))
        .or_else(|| newest(|it| matches!(it, Lookup::Forbidden(_))))
        .or_else(|| newest(|_| true))
        .unwrap_or_default();
    let object = lookups.iter().find_map(|(of, lookup)| match lookup {
        Lookup::Found(object) if *of == group => Some(&**object),
        _ => None,
    });
    let is_copy = object.is_some_and(|it| it.annotations().contains_key(MIGRATED_FROM));
    let is_certain = match owner {
        Some(owner) if owner != group => false,
        Some(_) => !is_copy || wanted.is_some(),
        None => wanted.is_some(),
    };
    let mut others = lookups.iter().filter(|(other, _)| *other != group);
    let migration = others.find_map(|(other, lookup)| match lookup {
        Lookup::Found(_) => Some(Migration::UnderWay),
        Lookup::Forbidden(_) if !is_certain => Some(Migration::NotRuledOut(*other)),
        Lookup::Forbidden(_) | Lookup::Missing => None,
    });
    OperatorProfile {
        group,
        protocol: detect_protocol(group, object, sets),
        migration: object.and(migration),
        untested_release: find_untested_release(sets),
    }
}

#[cfg(test)]
mod tests {
    use ApiGroup::{KubeBao, OpenBao};
    use serde_json::json;

    use super::*;

    fn found(annotations: &Value) -> Lookup {
        let object = json!({ "metadata": { "name": "prod", "annotations": annotations },
            "status": { "acceptedUpgradeStrategy": "RollingUpdate" } });
        Lookup::Found(serde_json::from_value(object).expect("an object"))
    }

    fn set(group: ApiGroup, annotations: &Value) -> Vec<Rc<StatefulSet>> {
        let set = json!({ "metadata": { "annotations": annotations, "ownerReferences": [{
            "apiVersion": group.api_version(), "kind": "OpenBaoCluster", "name": "prod",
            "uid": "1", "controller": true }] } });
        vec![Rc::new(serde_json::from_value(set).expect("a StatefulSet"))]
    }

    #[test]
    fn the_group_and_the_migration_follow_the_owner_and_both_lookups() {
        use Lookup::Missing;
        let forbidden = || Lookup::Forbidden(String::new());
        let none = json!({});
        let plain = || found(&none);
        let copy = || found(&json!({ MIGRATED_FROM: "1" }));
        let under_way = Some(Migration::UnderWay);
        let unknown = |group| Some(Migration::NotRuledOut(group));
        // Columns: the lookups in the old and new API groups, the StatefulSet's owner,
        // `--api-group`, and the expected result.
        #[rustfmt::skip]
        let cases = [
            (plain(), Missing, Some(OpenBao), None, (OpenBao, None)),
            (Missing, copy(), Some(KubeBao), None, (KubeBao, None)),
            (Missing, plain(), None, None, (KubeBao, None)),
            (plain(), copy(), Some(OpenBao), None, (OpenBao, under_way)),
            (plain(), copy(), Some(KubeBao), None, (KubeBao, under_way)),
            (plain(), copy(), None, Some(OpenBao), (OpenBao, under_way)),
            (plain(), forbidden(), Some(OpenBao), None, (OpenBao, None)),
            (plain(), forbidden(), None, None, (OpenBao, unknown(KubeBao))),
            (plain(), forbidden(), None, Some(OpenBao), (OpenBao, None)),
            (plain(), forbidden(), Some(KubeBao), Some(OpenBao), (OpenBao, unknown(KubeBao))),
            (forbidden(), copy(), Some(KubeBao), None, (KubeBao, unknown(OpenBao))),
            (forbidden(), plain(), Some(KubeBao), None, (KubeBao, None)),
            (forbidden(), Missing, None, None, (OpenBao, None)),
        ];
        for (at, (old, new, owner, wanted, expected)) in cases.into_iter().enumerate() {
            let sets = owner.map_or_default(|group| set(group, &none));
            let profile = choose(&[(OpenBao, old), (KubeBao, new)], &sets, wanted);
            assert_eq!((profile.group, profile.migration), expected, "case {at}");
        }
    }

    #[test]
    fn a_later_protocol_shows_in_the_status_even_during_a_pause() {
        let condition = |kind, seen| json!({ "type": kind, "observedGeneration": seen });
        let conditions = |seen| {
            let all = [
                condition("Available", 4),
                condition("VoterTemplateCurrent", seen),
            ];
            json!({ "conditions": all })
        };
        assert!(has_on_delete_protocol(&json!({ "controllerState": {} })));
        assert!(has_on_delete_protocol(&conditions(4)));
        assert!(!has_on_delete_protocol(&conditions(3)));
        assert!(!has_on_delete_protocol(&Value::Null));
    }

    #[test]
    fn only_the_operators_init_image_shows_an_untested_release() {
        for (image, expected) in [
            ("mirror/kubebao/openbao-init:0.9.1", Some((0, 9))),
            ("mirror/openbao-init:1.0.0@sha256:00", Some((1, 0))),
            ("mirror/kubebao/openbao-init:0.8.9", None),
            ("mirror/kubebao/openbao-init:edge", None),
            ("busybox:1.37.0", None),
        ] {
            let pod =
                json!({ "containers": [], "initContainers": [{ "name": "a", "image": image }] });
            let set = json!({ "spec": { "selector": {}, "template": { "spec": pod } } });
            let set = Rc::new(serde_json::from_value(set).expect("a StatefulSet"));
            assert_eq!(find_untested_release(&[set]), expected, "{image}");
        }
    }

    #[test]
    fn the_generation_is_the_newest_for_which_there_is_evidence() {
        let generation = |group, annotations: Value| {
            let lookups = [(group, found(&json!({})))];
            choose(&lookups, &set(group, &annotations), None).protocol
        };
        let expected = [
            (OpenBao, json!({}), OperatorGeneration::AcceptsStrategy),
            (
                OpenBao,
                json!({ RENDERED_IMAGE: "a" }),
                OperatorGeneration::RecordsTemplate,
            ),
            (
                OpenBao,
                json!({ TEMPLATE_HASH: "a" }),
                OperatorGeneration::GuardsTemplate,
            ),
            (KubeBao, json!({}), OperatorGeneration::GuardsTemplate),
        ];
        for (group, annotations, expected) in expected {
            assert_eq!(
                generation(group, annotations),
                Protocol::Partition(expected)
            );
        }
    }
}
