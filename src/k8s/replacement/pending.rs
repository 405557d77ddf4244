//! Reads how each pod of a chart cluster differs from its replacement, and updates labels in place.

use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use serde_json::{Value, json};

use super::{
    admission::as_template,
    changes::{self, Baseline},
    if_permitted,
    manifest::{REVISION, named},
    stored, template,
};
use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
        names::{CONTAINER, core_path},
        server_config::{COMPARED_AT, RenderedObjects, failed_read},
    },
    model::{
        cluster::Cluster,
        config::{
            pending_change::{DERIVED_LABELS, Difference, Doubt, LabelChanges, TemplateDifference},
            server_config::{Gap, Server},
            setting::ChartCopy,
        },
        kubernetes::workload::{ContainerState, Workload},
        names::{PodRef, Pool},
        text::sanitize::sanitized,
    },
    ports::{Clock, Freshness, Inspection, PortError, WriteMode},
};

/// A request to a pod on a lost node would hang.
const STAT_TIMEOUT: Duration = Duration::from_secs(5);

/// Why the pods are compared.
#[derive(Clone, Copy)]
pub(crate) enum Comparing<'a> {
    /// This user will act on the result, so a dry run also tests the update of the labels.
    ToApply,
    /// The inspection says whether the containers are asked about their key files.
    ToReport(Inspection),
    Proposal(&'a RenderedObjects),
}

impl<'a> Comparing<'a> {
    const fn proposed(self) -> Option<&'a RenderedObjects> {
        match self {
            Self::Proposal(objects) => Some(objects),
            Self::ToApply | Self::ToReport(_) => None,
        }
    }
}

impl<C: Clock + 'static> Kube<C> {
    pub(crate) async fn read_differences(
        &self,
        cluster: &Cluster,
        set: &Workload,
        comparing: Comparing<'_>,
    ) -> Result<(Vec<Server>, Vec<Difference>), PortError> {
        let read =
            self.read_servers_with(cluster, set, Inspection::Containers, comparing.proposed());
        let servers = Box::pin(read).await?;
        let differences = self.differences_from(set, &servers, comparing).await?;
        Ok((servers, differences))
    }

    pub(super) async fn differences_from(
        &self,
        set: &Workload,
        servers: &[Server],
        comparing: Comparing<'_>,
    ) -> Result<Vec<Difference>, PortError> {
        let (live, pods) = futures::try_join!(
            self.statefulset(&set.name, Pool::Voters, Freshness::Watched),
            self.pods(Freshness::Watched),
        )?;
        // A pod must not get the observed revision because it matches a later template.
        let live = live.filter(|it| it.metadata.generation == Some(set.generation));
        let live = live.ok_or_else(|| PortError::Conflict {
            what: format!("statefulset {}", set.name),
        })?;
        let keys = servers.iter().map(async |server| match comparing {
            Comparing::ToReport(Inspection::Objects) => None,
            _ => Box::pin(self.changed_key(set, server)).await,
        });
        let keys = futures::future::join_all(keys).await;
        let new = Box::pin(self.next_template(&live, comparing.proposed())).await?;
        let new = stored::whole(
            &template(comparing.proposed().map_or(&live, |it| &it.set)),
            &new,
        );
        let mut differences = Vec::new();
        let mut selectors = None;
        for (server, changed_key) in servers.iter().zip(keys) {
            let Some(running) = pods.iter().find(|it| it.name_any() == server.pod.as_str()) else {
                continue;
            };
            let pod = PodRef {
                name: server.pod.clone(),
                uid: running.uid().unwrap_or_default(),
            };
            let old = Box::pin(self.template_of(&live, running)).await?;
            let mut template =
                of_template(running, old, new.clone(), comparing.proposed().is_some());
            if let TemplateDifference::Labels(labels) = &template {
                if selectors.is_none() {
                    selectors = Some(Box::pin(self.selectors()).await?);
                }
                if let Some(used) =
                    used_label(labels, running, selectors.as_deref().unwrap_or_default())
                {
                    template = TemplateDifference::Settings(vec![used]);
                } else if matches!(comparing, Comparing::ToApply) {
                    match self
                        .relabel(&pod, labels, &set.update_revision, WriteMode::DryRun)
                        .await
                    {
                        Err(error) if !error.is_transient() => {
                            template = TemplateDifference::ProtectedLabels(labels.clone());
                        }
                        result => result?,
                    }
                }
            }
            differences.push(Difference {
                changed_key,
                pod,
                template,
                config: of_config(server),
                copy: server.running.as_ref().map_or_default(|it| it.copy),
                is_config_newer: server
                    .running
                    .as_ref()
                    .is_some_and(|it| it.is_newer_than_pod),
            });
        }
        Ok(differences)
    }

    /// The kubelet gives a mounted file a new time only if the contents of its Secret change.
    pub(in crate::k8s) async fn changed_key(
        &self,
        set: &Workload,
        server: &Server,
    ) -> Option<String> {
        let pod = set
            .pods
            .iter()
            .find(|it| it.pod.name == server.pod && !it.has_silent_kubelet())?;
        let ContainerState::Running { since: Some(since) } = pod.container else {
            return None;
        };
        let references = server.running.as_ref()?.key_references.iter();
        for file in references.filter_map(|it| it.strip_prefix("file://")) {
            let words = ["stat", "-L", "-c", "%Y", "--", file];
            let time = self
                .exec_within(STAT_TIMEOUT, server.pod.as_str(), &words)
                .await
                .ok()?;
            if time.trim().parse::<i64>().ok()? > since.as_second() {
                return Some(sanitized(file, 253));
            }
        }
        None
    }

    /// The kind and the spec of each object that can select pods, and that the user may list.
    async fn selectors(&self) -> Result<Vec<(&'static str, String)>, PortError> {
        let kinds = [
            ("a Service", "api/v1", "services"),
            (
                "a PodDisruptionBudget",
                "apis/policy/v1",
                "poddisruptionbudgets",
            ),
            (
                "a NetworkPolicy",
                "apis/networking.k8s.io/v1",
                "networkpolicies",
            ),
        ];
        let mut specs = Vec::new();
        for (kind, group, plural) in kinds {
            let path = format!("/{group}/namespaces/{}/{plural}", self.reference.namespace);
            let list = if_permitted(wire::get::<Value>(&self.own, plural, &path).await)?
                .flatten()
                .unwrap_or_default();
            specs.extend(
                list["items"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .map(|it| (kind, it["spec"].to_string())),
            );
        }
        Ok(specs)
    }

    /// Gives a running pod these labels and this revision.
    pub(crate) async fn relabel(
        &self,
        pod: &PodRef,
        labels: &LabelChanges,
        revision: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let mut metadata = json!({ "labels": labels });
        metadata["labels"][REVISION] = json!(revision);
        self.patch_pod_metadata(pod, metadata, mode).await
    }

    pub(crate) async fn mark_compared(
        &self,
        pod: &PodRef,
        now: Timestamp,
    ) -> Result<(), PortError> {
        self.patch_pod_metadata(
            pod,
            json!({ "annotations": { COMPARED_AT: now } }),
            WriteMode::Real,
        )
        .await
    }

    /// The UID keeps the patch from a new pod.
    async fn patch_pod_metadata(
        &self,
        pod: &PodRef,
        mut metadata: Value,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        metadata["uid"] = json!(pod.uid);
        let body = json!({ "metadata": metadata });
        let path = core_path(&self.reference.namespace, "pods", pod.name.as_str());
        wire::patch::<Value>(
            &self.own,
            &format!("pod {}", pod.name),
            &path,
            Patch::Merge,
            &body,
            mode,
        )
        .await
        .map(drop)
    }
}

fn image(template: &Value) -> Option<&Value> {
    named(&template["spec"]["containers"], CONTAINER)?.get("image")
}

/// `old` is the template of the pod's revision, if that can be read.
fn of_template(
    pod: &Pod,
    old: Option<Value>,
    mut new: Value,
    is_proposed: bool,
) -> TemplateDifference {
    let (mut old, baseline) = old.map_or_else(
        || (json!(as_template(pod)), Baseline::Pod),
        |it| (stored::whole(&stored::typed(&it), &it), Baseline::Template),
    );
    let mut labels = LabelChanges::new();
    for key in DERIVED_LABELS {
        let [before, after] = [&mut old, &mut new].map(|it| {
            let value = it
                .pointer_mut("/metadata/labels")?
                .as_object_mut()?
                .remove(key)?;
            value.as_str().map(str::to_owned)
        });
        labels.extend((before != after).then_some((key, after)));
    }
    let mut names = Vec::from_iter((image(&old) != image(&new)).then(|| "image".to_owned()));
    names.extend(
        changes::of_template(&old, baseline, &new, &[])
            .into_iter()
            .map(|it| it.name),
    );
    // The names omit defaults, which a proposal does not have yet, and the order of lists.
    let is_same = baseline == Baseline::Template && (old == new || is_proposed && names.is_empty());
    if !is_same {
        names.extend(names.is_empty().then(|| "the pod template".to_owned()));
        TemplateDifference::Settings(names)
    } else if labels.is_empty() {
        TemplateDifference::None
    } else {
        TemplateDifference::Labels(labels)
    }
}

/// Names a changed label that a selector, a scheduling rule or the downward API refers to.
fn used_label(labels: &LabelChanges, pod: &Pod, selectors: &[(&str, String)]) -> Option<String> {
    let own = ("the pod", json!(pod.spec).to_string());
    labels.keys().chain([&REVISION]).find_map(|key| {
        let mut specs = selectors.iter().chain([&own]);
        let (user, _) =
            specs.find(|(_, it)| it.contains(key) || it.contains("\"metadata.labels\""))?;
        Some(format!("label {key} (which {user} uses)"))
    })
}

fn of_config(server: &Server) -> Result<Vec<String>, Doubt> {
    let next = &server.next;
    let whole = || Ok(vec!["the configuration".to_owned()]);
    let Some(running) = &server.running else {
        return Err(Doubt::Failed(format!("{} was not found", server.pod)));
    };
    let mut gaps = running.gap.iter().chain(&server.next.gap);
    if let Some(error) = gaps.clone().find_map(failed_read) {
        return Err(Doubt::Failed(error.to_string()));
    }
    // If both lack the same part, the rest can still be compared.
    let changes = (running.gap == server.next.gap).then(|| changes::of_settings(running, next));
    let names: Vec<String> = changes.into_iter().flatten().map(|it| it.name).collect();
    let Some(gap) = gaps.next().filter(|_| names.is_empty()).map(Gap::to_string) else {
        return Ok(names);
    };
    let [was_invalid, is_invalid] =
        [running, next].map(|it| it.syntax_error.is_some() || it.invalid_setting.is_some());
    match running.copy {
        // No server can have started with one of the two files.
        _ if is_invalid != was_invalid => whole(),
        ChartCopy::Outdated => whole(),
        ChartCopy::Denied => Err(Doubt::Denied(gap)),
        ChartCopy::Failed => Err(Doubt::Failed(gap)),
        ChartCopy::Unneeded | ChartCopy::Current if server.changed_since_start.is_empty() => {
            Err(Doubt::Hidden(gap))
        }
        ChartCopy::Unneeded | ChartCopy::Current => Err(Doubt::Overwritten(gap)),
    }
}
