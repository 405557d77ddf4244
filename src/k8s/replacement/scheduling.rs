//! Looks for a node that accepts a replacement. It reads other nodes only if the present one does not.

use std::rc::Rc;

use k8s_openapi::api::core::v1::{
    Node, NodeSelector, PersistentVolume, PersistentVolumeClaim, Pod, PodSpec,
};
use kube::{
    Api, ResourceExt as _,
    api::ListParams,
    core::{Selector, SelectorExt as _},
};

use super::{if_permitted, node_rules};
use crate::{
    k8s::{
        adapter::Kube,
        client::{
            errors::{clean, port_error},
            wire,
        },
        workload::quotas::{Amounts, mounts, requests, thousandths},
    },
    model::kubernetes::replacement::{Elsewhere, Rejection, Scheduling},
    ports::{Clock, PortError},
};

/// A node takes about 10 kB, and a cluster can have thousands.
const LISTED: u32 = 200;
/// After this many full nodes, the next is assumed to have room. Each needs a list of its pods.
const MEASURED: usize = 5;
/// Karpenter chooses the size of a new node for the pod.
const SIZED_ON_DEMAND: &str = "karpenter.sh/nodepool";

/// A running pod and its replacement.
pub(super) struct Pair<'a> {
    running: &'a Pod,
    next: Box<PodSpec>,
    requests: Amounts,
    /// Whether the template raises a request. Otherwise, the running pod leaves enough room.
    grows: bool,
    /// The cluster's pods.
    pods: &'a [Rc<Pod>],
}

fn node_name(pod: &Pod) -> Option<&String> {
    pod.spec.as_ref()?.node_name.as_ref()
}

impl<'a> Pair<'a> {
    /// `before` and `after` are the pods as their templates describe them.
    pub(super) fn new(
        running: &'a Pod,
        before: &Pod,
        after: &Pod,
        admitted: Option<&Pod>,
        pods: &'a [Rc<Pod>],
    ) -> Result<Self, PortError> {
        let old = requests(before)?;
        let held = requests(running)?;
        let grows = requests(after)?
            .iter()
            .any(|(resource, it)| Some(it) > old.get(resource).max(held.get(resource)));
        let pod = admitted.unwrap_or(after);
        let mut next = Box::new(pod.spec.clone().unwrap_or_default());
        if let (None, Some(now), Some(declared)) = (admitted, &running.spec, &before.spec) {
            // Without a dry run, assume that admission adds what it added to the running pod.
            let is_declared = |it: &&_| {
                declared.tolerations != now.tolerations
                    && declared.tolerations.iter().flatten().any(|own| own == *it)
            };
            let added = now
                .tolerations
                .iter()
                .flatten()
                .filter(|it| !is_declared(it));
            next.tolerations
                .get_or_insert_default()
                .extend(added.cloned());
            let keeps_class = next.priority_class_name == declared.priority_class_name;
            next.priority = if keeps_class {
                now.priority
            } else {
                Some(i32::MAX)
            };
        }
        Ok(Self {
            running,
            next,
            requests: requests(pod)?,
            grows,
            pods,
        })
    }

    /// The resource of which a node has too little, beside the `taken` amounts.
    fn lacking(&self, node: &Node, taken: &Amounts) -> Option<String> {
        let allocatable = node.status.as_ref()?.allocatable.as_ref()?;
        let (resource, _) = self.requests.iter().find(|(resource, needed)| {
            let needed = needed.saturating_add(taken.get(*resource).copied().unwrap_or_default());
            allocatable
                .get(*resource)
                .map_or(Ok(0), thousandths)
                .is_ok_and(|it| it < needed)
        })?;
        Some(clean(resource))
    }

    /// A pod of the cluster that the anti-affinity excludes. `nodes` are those that have been read.
    fn neighbor(&self, node: &Node, nodes: &[Node]) -> Option<String> {
        let rules = self.next.affinity.as_ref()?.pod_anti_affinity.as_ref()?;
        let terms = rules
            .required_during_scheduling_ignored_during_execution
            .as_ref()?;
        let mut terms = terms.iter().filter(|it| {
            it.namespaces.is_none()
                && it.namespace_selector.is_none()
                && it.match_label_keys.is_none()
                && it.mismatch_label_keys.is_none()
        });
        terms.find_map(|term| {
            let selector = Selector::try_from(term.label_selector.clone()?).ok()?;
            let place = node.labels().get(&term.topology_key)?;
            let is_near = |pod: &Pod| {
                nodes.iter().any(|it| {
                    it.metadata.name.as_ref() == node_name(pod)
                        && it.labels().get(&term.topology_key) == Some(place)
                })
            };
            let mut others = self.pods.iter().filter(|it| self.outlasts(it));
            Some(
                others
                    .find(|it| selector.matches(it.labels()) && is_near(it))?
                    .name_any(),
            )
        })
    }

    /// Whether another pod is still there when the replacement is scheduled.
    fn outlasts(&self, pod: &Pod) -> bool {
        let phase = pod.status.as_ref().and_then(|it| it.phase.as_deref());
        pod.metadata.uid != self.running.metadata.uid
            && pod.metadata.deletion_timestamp.is_none()
            && !matches!(phase, Some("Succeeded" | "Failed"))
            // The scheduler preempts a pod with a lower priority.
            && pod.spec.as_ref().and_then(|it| it.priority) >= self.next.priority
    }

    pub(super) fn rejection(&self, node: &Node, nodes: &[Node]) -> Option<Rejection> {
        let fits = !self.grows && node.metadata.name.as_ref() == node_name(self.running);
        let lacking = if fits {
            None
        } else {
            self.lacking(node, &Amounts::new())
        };
        (lacking.map(Rejection::TooSmall))
            .or_else(|| node_rules::rejection(&self.next, node))
            .or_else(|| self.neighbor(node, nodes).map(Rejection::Neighbor))
    }

    pub(super) fn is_full(
        &self,
        node: &Node,
        pods: &[Pod],
    ) -> Result<Option<Rejection>, PortError> {
        let mut taken = Amounts::new();
        for pod in pods.iter().filter(|it| self.outlasts(it)) {
            for (resource, amount) in requests(pod)? {
                let sum = taken.entry(resource).or_default();
                *sum = sum.saturating_add(amount);
            }
        }
        Ok(self.lacking(node, &taken).map(Rejection::Full))
    }
}

/// The node of a running pod.
pub(super) enum Present {
    Node(Box<Node>),
    Absent,
    NotPermitted,
}

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn node_of(&self, pod: &Pod) -> Result<Present, PortError> {
        let Some(name) = node_name(pod) else {
            return Ok(Present::Absent);
        };
        let read = wire::get(
            &self.own,
            &format!("node {name}"),
            &format!("/api/v1/nodes/{name}"),
        )
        .await;
        Ok(if_permitted(read)?.map_or(Present::NotPermitted, |it| {
            it.map_or(Present::Absent, Present::Node)
        }))
    }

    pub(super) async fn try_scheduling(
        &self,
        pair: &Pair<'_>,
        present: Present,
    ) -> Result<Scheduling, PortError> {
        let node = match present {
            Present::Node(node) => node,
            Present::Absent => return Ok(Scheduling::Possible),
            Present::NotPermitted => return Ok(Scheduling::NotPermitted("nodes")),
        };
        let mut near = vec![(*node).clone()];
        // A new rule can also exclude the other nodes of a zone.
        if pair
            .running
            .spec
            .as_ref()
            .is_some_and(|it| it.affinity != pair.next.affinity)
        {
            for pod in pair.pods {
                if let Present::Node(other) = self.node_of(pod).await? {
                    near.push(*other);
                }
            }
        }
        let mut rejection = pair.rejection(&node, &near);
        if rejection.is_none() && pair.grows {
            let Some(pods) = if_permitted(self.pods_on(&node).await)? else {
                return Ok(Scheduling::NotPermitted("the pods of other namespaces"));
            };
            rejection = pair.is_full(&node, &pods)?;
        }
        let Some(why) = rejection else {
            return Ok(Scheduling::Possible);
        };
        let elsewhere = if_permitted(Box::pin(self.elsewhere(pair, &node)).await)?;
        Ok(match elsewhere.unwrap_or(Some(Elsewhere::Unknown)) {
            Some(elsewhere) => Scheduling::Rejected {
                node: clean(&node.name_any()),
                why,
                elsewhere,
            },
            None => Scheduling::Possible,
        })
    }

    /// Returns `None` if another node may accept the pod.
    async fn elsewhere(
        &self,
        pair: &Pair<'_>,
        present: &Node,
    ) -> Result<Option<Elsewhere>, PortError> {
        let volumes = self.volume_affinities(pair.running).await?;
        if let Some((claim, _)) = volumes
            .iter()
            .find(|it| node_rules::confines(&it.1, present, &pair.next))
        {
            return Ok(Some(Elsewhere::Never {
                claim: clean(claim),
            }));
        }
        let list = Api::<Node>::all(self.own.clone())
            .list(&ListParams::default().limit(LISTED))
            .await;
        let list = list.map_err(|error| port_error("nodes", error))?;
        let candidates = list.iter().filter(|node| {
            node.metadata.name != present.metadata.name
                && volumes
                    .iter()
                    .all(|it| node_rules::selects(&it.1, node, &|_| true))
                && pair.rejection(node, &list.items).is_none()
        });
        for (number, node) in candidates.enumerate() {
            let pods = if_permitted(self.pods_on(node).await)?.unwrap_or_default();
            if number == MEASURED || pair.is_full(node, &pods)?.is_none() {
                return Ok(None);
            }
        }
        let is_too_small = |it: &Node| {
            pair.lacking(it, &Amounts::new()).is_some()
                && !it.labels().contains_key(SIZED_ON_DEMAND)
        };
        Ok(Some(
            if list
                .metadata
                .continue_
                .as_ref()
                .is_some_and(|it| !it.is_empty())
            {
                Elsewhere::Unknown
            } else if node_rules::names_nodes(&pair.next) {
                Elsewhere::OnlyNamedNodes
            } else if list.iter().all(is_too_small) {
                Elsewhere::OnLargerNode
            } else {
                Elsewhere::OnNewNode
            },
        ))
    }

    async fn pods_on(&self, node: &Node) -> Result<Vec<Pod>, PortError> {
        let params = ListParams::default().fields(&format!("spec.nodeName={}", node.name_any()));
        let list = Api::<Pod>::all(self.own.clone()).list(&params).await;
        Ok(list.map_err(|error| port_error("pods", error))?.items)
    }

    /// The node affinity of the pod's volumes, by claim.
    async fn volume_affinities(&self, pod: &Pod) -> Result<Vec<(String, NodeSelector)>, PortError> {
        let (claims, _) = self
            .list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
            .await?;
        let mut found = Vec::new();
        for claim in claims.iter().filter(|it| mounts(pod, &it.name_any())) {
            if let Some(name) = claim.spec.as_ref().and_then(|it| it.volume_name.as_ref()) {
                let path = format!("/api/v1/persistentvolumes/{name}");
                let volume =
                    wire::get::<PersistentVolume>(&self.own, "persistentvolumes", &path).await?;
                found
                    .extend(volume.and_then(|it| {
                        Some((claim.name_any(), it.spec?.node_affinity?.required?))
                    }));
            }
        }
        Ok(found)
    }
}
