//! Compares a running pod with its replacement, and asks Kubernetes whether that can exist. This only
//! reads, and sends dry runs.

mod admission;
pub(super) mod changes;
pub(super) mod manifest;
mod node_rules;
mod pending;
mod probes;
pub(super) mod quota;
mod scheduling;
pub(super) mod stored;

#[cfg(test)]
mod tests;

use std::{rc::Rc, time::Duration};

use futures::future::try_join_all;
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{PersistentVolumeClaim, Pod, PodSpec, PodTemplateSpec},
};
use kube::{
    ResourceExt as _,
    core::{Selector, SelectorExt as _},
};
use serde_json::{Value, from_value, json};

use self::changes::Baseline;
pub(crate) use self::pending::Comparing;
use super::{
    adapter::Kube,
    names::CONTAINER,
    server_config::{Generated, RenderedObjects},
    workload::{
        quotas::{Amounts, requests},
        statefulsets,
    },
};
use crate::{
    k8s::client::errors::clean,
    model::{
        config::{
            change::{Aspect, Change, Code},
            checked_input::{Source, SourceVersion},
            pending_change::Difference,
            server_config::{self, Server},
        },
        kubernetes::{probe::Probe, replacement::Replacement, workload::Workload},
        names::{PodName, Pool},
    },
    ports::{Clock, Freshness, Inspection, PortError, Replacements, SendBy},
};

/// Where the replacements of a StatefulSet's pods come from.
#[derive(Clone, Copy)]
pub(crate) struct Rollout<'a> {
    pub(crate) workload: &'a Workload,
    /// Replaces the image of the template.
    pub(crate) image: Option<&'a str>,
    pub(crate) proposed: Option<&'a RenderedObjects>,
    /// The configuration of the servers, read with the same proposal.
    pub(crate) servers: &'a [Server],
}

impl<'a> Rollout<'a> {
    /// The replacements come from the template that the cluster has.
    pub(crate) const fn live(workload: &'a Workload, servers: &'a [Server]) -> Self {
        Self {
            workload,
            image: None,
            proposed: None,
            servers,
        }
    }
}

/// A running pod, and the StatefulSet with its template and with the next one.
pub(super) struct Comparison {
    pub(super) running: Rc<Pod>,
    /// If the pod's revision cannot be read, the template is the pod itself.
    pub(super) before: StatefulSet,
    after: StatefulSet,
    /// The templates of both, with the fields that our types lack.
    pub(super) old_template: Value,
    new_template: Value,
    pub(super) changes: Vec<Change>,
    pub(super) probes: Vec<Probe>,
}

fn template(set: &StatefulSet) -> PodTemplateSpec {
    set.spec.template.clone()
}

fn revision(pod: &Pod) -> &str {
    pod.labels()
        .get(manifest::REVISION)
        .map_or("", String::as_str)
}

fn forbidden_root(pod: &Pod) -> Option<String> {
    let spec = pod.spec.as_ref()?;
    let shared = spec.security_context.clone().unwrap_or_default();
    spec.init_containers
        .iter()
        .flatten()
        .chain(&spec.containers)
        .find_map(|it| {
            let own = it.security_context.clone().unwrap_or_default();
            (own.run_as_non_root.or(shared.run_as_non_root)?
                && own.run_as_user.or(shared.run_as_user)? == 0)
                .then(|| clean(&it.name))
        })
}

/// Returns `None` if the user may not send the request.
fn if_permitted<T>(result: Result<T, PortError>) -> Result<Option<T>, PortError> {
    match result {
        Err(PortError::Forbidden(_)) => Ok(None),
        result => result.map(Some),
    }
}

impl Comparison {
    pub(super) fn is_unchanged(&self) -> bool {
        self.changes.is_empty() && self.old_template["spec"] == self.new_template["spec"]
    }

    pub(super) fn old_spec(&self) -> PodSpec {
        template(&self.before).spec.unwrap_or_default()
    }

    fn claim_of_new_class(&self) -> Option<String> {
        let templates = self.after.spec.volume_claim_templates.iter().flatten();
        let (present, new): (Vec<_>, Vec<_>) =
            templates.partition(|it| statefulsets::has_claim(&self.running, &it.name_any()));
        let class = |it: &PersistentVolumeClaim| it.spec.as_ref()?.storage_class_name.clone();
        let found = new
            .iter()
            .find(|it| present.iter().all(|known| class(known) != class(it)))?;
        Some(format!("{}-{}", found.name_any(), self.running.name_any()))
    }

    /// Whether the server's variables change what a command in its container does. Only its own words and the
    /// settings of an OpenBao client can refer to them.
    pub(super) fn affects_command(&self, words: &[String]) -> bool {
        const OF_CLIENT: [&str; 8] = [
            "ADDR",
            "AGENT_ADDR",
            "CACERT",
            "CAPATH",
            "CLIENT_CERT",
            "CLIENT_KEY",
            "SKIP_VERIFY",
            "TLS_SERVER_NAME",
        ];
        let is_used = |name: &str| {
            let setting = name.strip_prefix("BAO_").or(name.strip_prefix("VAULT_"));
            setting.is_some_and(|it| OF_CLIENT.contains(&it))
                || words.iter().any(|it| it.contains(name))
        };
        let [old, new] = [&self.before, &self.after].map(|set| {
            let variables = statefulsets::server(set).and_then(|it| it.env.as_ref());
            let used = variables
                .into_iter()
                .flatten()
                .filter(|it| is_used(&it.name));
            used.collect::<Vec<_>>()
        });
        old != new
    }

    /// Whether the server becomes a user to whom nothing gives the data's files, which only their owner can open.
    pub(super) fn may_lose_data_access(&self) -> bool {
        let identity = |set: &StatefulSet| {
            let spec = template(set).spec.unwrap_or_default();
            let server = spec.containers.into_iter().find(|it| it.name == CONTAINER);
            let own = server.and_then(|it| it.security_context?.run_as_user);
            let of_pod = spec.security_context.unwrap_or_default();
            (own.or(of_pod.run_as_user), of_pod.fs_group)
        };
        let (before, _) = identity(&self.before);
        let (user, group) = identity(&self.after);
        user != before && user != Some(0) && group.is_none()
    }

    /// Whether a required anti-affinity keeps the replacement from the other servers.
    pub(super) fn repels_own_kind(&self) -> bool {
        let template = template(&self.after);
        let labels = template
            .metadata
            .and_then(|it| it.labels)
            .unwrap_or_default();
        let terms = template.spec.and_then(|it| {
            it.affinity?
                .pod_anti_affinity?
                .required_during_scheduling_ignored_during_execution
        });
        let mut selectors = terms
            .into_iter()
            .flatten()
            .filter_map(|it| it.label_selector);
        selectors.any(|it| Selector::try_from(it).is_ok_and(|it| it.matches(&labels)))
    }

    /// By how much the replacement requests more than the running pod, and how much in total.
    pub(super) fn growth(&self) -> Result<Option<(Amounts, Amounts)>, PortError> {
        let before = requests(&self.pod_of(&self.before)?)?;
        let mut total = requests(&self.running)?;
        let mut increase = Amounts::new();
        for (resource, amount) in requests(&self.pod_of(&self.after)?)? {
            // The running pod also has what admission has added.
            let held = total.entry(resource.clone()).or_default();
            let more = amount.saturating_sub(*before.get(&resource).unwrap_or(held));
            *held = held.saturating_add(more);
            increase.extend((more > 0).then_some((resource, more)));
        }
        Ok((!increase.is_empty()).then_some((increase, total)))
    }

    /// The pod that `set` creates in place of the running one.
    fn manifest(&self, set: &StatefulSet, stored: &Value) -> Value {
        manifest::of(
            set,
            stored,
            revision(&self.running),
            &PodName(self.running.name_any()),
        )
    }

    /// That pod, with the requests that the API server gives it.
    fn pod_of(&self, set: &StatefulSet) -> Result<Pod, PortError> {
        let name = self.running.name_any();
        let mut pod: Pod = from_value(self.manifest(set, &Value::Null))
            .map_err(|_| PortError::other(format!("cannot build the replacement of {name}")))?;
        // Kubernetes copies a limit to a missing request in pods, but not in templates.
        let spec = pod.spec.get_or_insert_default();
        let containers = spec
            .init_containers
            .iter_mut()
            .flatten()
            .chain(&mut spec.containers);
        for resources in containers.filter_map(|it| it.resources.as_mut()) {
            for (resource, limit) in resources.limits.clone().into_iter().flatten() {
                resources
                    .requests
                    .get_or_insert_default()
                    .entry(resource)
                    .or_insert(limit);
            }
        }
        Ok(pod)
    }
}

impl<C: Clock + 'static> Kube<C> {
    pub(crate) async fn read_replacements(
        &self,
        rollout: Rollout<'_>,
        names: &[PodName],
    ) -> Result<Vec<Replacement>, PortError> {
        let name = &rollout.workload.name;
        let (live, pods, quotas) = futures::try_join!(
            self.statefulset(name, Pool::Voters, Freshness::Watched),
            self.pods(Freshness::Watched),
            self.quotas(),
        )?;
        let live = live.ok_or_else(|| PortError::NotFound(format!("statefulset {name}")))?;
        let selected = pods
            .iter()
            .filter(|it| names.contains(&PodName(it.name_any())));
        try_join_all(selected.map(async |running| {
            let compared = self.compare(&live, rollout, running).await?;
            let (dry_run, node) =
                futures::try_join!(Box::pin(self.dry_run(&compared)), self.node_of(running))?;
            let before = compared.pod_of(&compared.before)?;
            let after = compared.pod_of(&compared.after)?;
            let pair = scheduling::Pair::new(
                running,
                &before,
                &after,
                dry_run.admitted.as_deref(),
                &pods,
            )?;
            Ok(Replacement {
                pod: PodName(running.name_any()),
                exceeded_quota: quota::exceeded(
                    running,
                    &before,
                    &after,
                    dry_run.quota_error.as_deref(),
                    &quotas,
                )?,
                scheduling: Box::pin(self.try_scheduling(&pair, node)).await?,
                // If the running template has that pair too, admission corrects it.
                forbidden_root: if forbidden_root(&before).is_none() {
                    forbidden_root(&after)
                } else {
                    None
                },
                is_tied_to_node: after.spec.as_ref().is_some_and(node_rules::names_one_node),
                admission: dry_run.admission,
                claim_of_new_class: compared.claim_of_new_class(),
                changes: compared.changes,
                probes: compared.probes,
            })
        }))
        .await
    }

    pub(super) async fn compare(
        &self,
        live: &StatefulSet,
        rollout: Rollout<'_>,
        running: &Rc<Pod>,
    ) -> Result<Box<Comparison>, PortError> {
        let (old, baseline) = match Box::pin(self.template_of(live, running)).await? {
            Some(old) => (old, Baseline::Template),
            None => (json!(admission::as_template(running)), Baseline::Pod),
        };
        let new = Box::pin(self.next_template(live, rollout.proposed)).await?;
        let mut before = live.clone();
        let mut after = live.clone();
        if let Some(proposed) = rollout.proposed {
            after.spec.clone_from(&proposed.set.spec);
        }
        let spec = after.spec.template.spec.get_or_insert_default();
        if let Some(server) = spec.containers.iter_mut().find(|it| it.name == CONTAINER) {
            server.image = rollout.image.map(str::to_owned).or(server.image.take());
        }
        let name = PodName(running.name_any());
        let server = server_config::find(rollout.servers, &name);
        let probes = self.probes_of(server, spec);
        before.spec.template = stored::typed(&old);
        let old = stored::whole(&before.spec.template, &old);
        let new = stored::whole(&after.spec.template, &new);
        let mut changes = changes::of_template(&old, baseline, &new, &probes);
        // Users cannot change the operator's own programs.
        for change in &mut changes {
            if let (Generated::Operator, Aspect::Container(_, code)) =
                (self.layout().config, &mut change.aspect)
            {
                *code = Code::Same;
            }
        }
        changes.extend(server.into_iter().flat_map(changes::of_config));

        Ok(Box::new(Comparison {
            running: Rc::clone(running),
            before,
            after,
            old_template: old,
            new_template: new,
            changes,
            probes,
        }))
    }

    /// The stored template from which the replacements come.
    pub(super) async fn next_template(
        &self,
        live: &StatefulSet,
        proposed: Option<&RenderedObjects>,
    ) -> Result<Value, PortError> {
        match proposed {
            Some(proposed) => Ok(proposed.template.clone()),
            None => self.stored_template(live).await,
        }
    }
}

impl<C: Clock + 'static> Replacements for Kube<C> {
    async fn differences(
        &self,
        workload: &Workload,
        servers: &[Server],
        inspection: Inspection,
    ) -> Result<Vec<Difference>, PortError> {
        Box::pin(self.differences_from(workload, servers, Comparing::ToReport(inspection))).await
    }

    async fn replacements(
        &self,
        workload: &Workload,
        servers: &[Server],
        pods: &[PodName],
    ) -> Result<Vec<Replacement>, PortError> {
        let rollout = Rollout::live(workload, servers);
        Box::pin(self.read_replacements(rollout, pods)).await
    }

    async fn probes(
        &self,
        workload: &Workload,
        server: Option<&Server>,
    ) -> Result<Vec<Probe>, PortError> {
        // A service mesh rewrites the pod's own probes, and forwards them to these.
        let set = self
            .statefulset(&workload.name, Pool::Voters, Freshness::Watched)
            .await?;
        let spec = set.as_ref().and_then(|it| it.spec.template.spec.as_ref());
        Ok(spec.map_or_default(|it| self.probes_of(server, it)))
    }

    async fn liveness_window(
        &self,
        workload: &Workload,
        servers: &[Server],
    ) -> Result<Option<Duration>, PortError> {
        Box::pin(self.read_liveness_window(workload, servers)).await
    }

    async fn source_version(&self, source: &Source) -> Result<Option<SourceVersion>, PortError> {
        let read = self.read_source(source).await;
        let contents = read.map_err(|gap| PortError::other(gap.to_string()))?;
        Ok(contents.map(|it| it.version()))
    }

    fn send_by(&self) -> SendBy {
        self.send_by.clone()
    }
}
