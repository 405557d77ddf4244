//! The next steps for servers that do not use Raft storage.

use super::{leadership, unseal};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    assessment::{Assessment, Severity},
    chart::{CHART_LABEL, PLACEHOLDERS, TemplateOwner, helm_upgrade},
    cluster::Cluster,
    config::{
        server_config::{SHAMIR, Server, ServerConfig},
        storage::{Backing, Mount, innermost},
        store::{Store, StoreKind},
    },
    kubernetes::chart_hold::switch_to_on_delete,
    observation::Observation,
    repair::{FoundStore, Goal, Volume},
    server::node::NodeView,
};

/// `baoctl migrate`, if the cluster is a single server of the chart, and no run is unfinished.
pub(crate) fn migrate(observed: &Observation) -> Option<Command> {
    let cluster = observed.with_user_template()?;
    let applies = observed.voters.known()?.replicas == 1 && cluster.run.known()?.is_none();
    applies.then(|| Goal::Migrate.command(&cluster.reference, ""))
}

/// How to upgrade the servers that use this type of storage.
pub(crate) fn to_upgrade(storage: &str, observed: &Observation) -> Vec<NextStep> {
    let description = match StoreKind::named(storage) {
        Some(StoreKind::File) => {
            "OpenBao 2.7 cannot start with file storage. To move the data to Raft"
        }
        Some(_) => "To move the data to Raft, so that baoctl can upgrade and back up the server",
        None if storage == "postgresql" => return leader_last(observed),
        None => return Vec::new(),
    };
    Vec::from_iter(migrate(observed).map(|it| NextStep::run(description, it)))
}

/// Like [`to_upgrade`], but suggests no restart while there is a problem, and repeats no command.
pub(crate) fn unless_harmful(
    storage: &str,
    assessment: &Assessment,
    observed: &Observation,
) -> Vec<NextStep> {
    let problems = || assessment.problems.iter();
    let is_healthy = problems().all(|it| it.severity == Severity::Warning);
    let mut steps = to_upgrade(storage, observed);
    steps.retain(|step| {
        step.command.as_ref().is_none_or(|command| {
            (is_healthy || command.program == Command::BAOCTL)
                && problems()
                    .flat_map(|it| &it.next_steps)
                    .all(|it| it.command != step.command)
        })
    });
    steps
}

/// The steps with which the user applies the pending change to a standalone server, on its present storage.
pub(crate) fn plain_restart(server: &Server, observed: &Observation) -> Option<Vec<NextStep>> {
    migrate(observed)?;
    Store::of(&server.next).filter(|it| it.kind != StoreKind::Raft)?;
    let cluster = &observed.with_user_template()?.reference;
    let set = observed.voters.known()?;
    let mut steps = Vec::from_iter(
        set.withholds_template()
            .then(|| switch_to_on_delete(cluster)),
    );
    steps.push(NextStep::run(
        "To apply the change without a migration, restart the server. It is down until it is \
         unsealed",
        Command::kubectl(&cluster.namespace, "delete pod").arg(&server.pod),
    ));
    if server.next_seal() == Some(SHAMIR) {
        steps.push(NextStep::run(
            "Once the new pod runs, run this once for each unseal key",
            unseal::command(&server.pod, Some(&cluster.namespace)),
        ));
    }
    Some(steps)
}

fn leader_last(observed: &Observation) -> Vec<NextStep> {
    let (Some(cluster), Some(set)) = (observed.cluster.known(), observed.voters.known()) else {
        return Vec::new();
    };
    let mut steps = vec![NextStep::note(
        "Before an upgrade, back up the database with pg_dump. The upgrade to 2.7 is \
         irreversible: once a 2.7 server has led, no older server can",
    )];
    let mut outdated: Vec<_> = set
        .pods
        .iter()
        .filter(|it| it.revision != set.update_revision)
        .collect();
    let is_whole = set
        .pod_names()
        .all(|it| observed.node(&it).is_some_and(NodeView::is_unsealed));
    let Some(leader) = leadership::sole_claimant(observed)
        .filter(|_| is_whole && set.partition().is_none() && !outdated.is_empty())
    else {
        steps.push(NextStep::note(
            "While all servers are healthy, change the image, with the OnDelete update strategy. \
             Then delete the pods one at a time, the leader last",
        ));
        return steps;
    };
    outdated.sort_by_key(|it| it.pod == leader.pod);
    steps.extend(outdated.into_iter().map(|it| {
        let description = if it.pod == leader.pod {
            "Replace the leader last, which interrupts writes"
        } else {
            "Once the template has the new image, replace this standby, and wait until it is \
             unsealed"
        };
        NextStep::run(
            description,
            Command::kubectl(&cluster.reference.namespace, "delete pod").arg(&it.pod.name),
        )
    }));
    steps
}

/// What precedes the pod's name in each server's data claim, if every configuration agrees.
pub(crate) fn data_prefix(servers: &[Server]) -> Option<String> {
    let mut prefixes = servers.iter().flat_map(|server| {
        let configs = server.running.iter().chain([&server.next]);
        configs.map(|it| data_mount(it)?.1.strip_suffix(server.pod.as_str()))
    });
    let first = prefixes.next()??;
    prefixes
        .all(|it| it == Some(first))
        .then(|| first.to_owned())
}

/// The mount of the claim that holds the configured storage, and the claim's name.
pub(crate) fn data_mount(config: &ServerConfig) -> Option<(&Mount, &String)> {
    let mounts = config.mounts.iter().map(|it| (it, it.path.as_str(), ""));
    let (mount, _) = innermost(config.path.as_deref()?, mounts)?;
    match &mount.backing {
        Backing::Claim(claim) => Some((mount, claim)),
        _ => None,
    }
}

/// All of the claim that holds the configured storage, as the server mounts it.
pub(crate) fn whole_volume(server: &Server) -> Option<Volume> {
    let (mount, claim) = data_mount(&server.next)?;
    Some(Volume {
        pod: server.pod.clone(),
        claim: claim.clone(),
        claim_uid: None,
        bound_to: None,
        directory: mount.sub_path.clone(),
        path: mount.path.clone(),
        node_id: None,
        has_data: true,
    })
}

/// A directory for Raft that contains none of the `found` stores.
pub(crate) fn new_raft_store(config: &ServerConfig, found: &[FoundStore]) -> Option<Store> {
    let root = &data_mount(config)?.0.path;
    let names = ["raft".to_owned()]
        .into_iter()
        .chain((2..100).map(|it| format!("raft-{it}")));
    let is_used = |new: &Store, old: &Store| {
        new.contains(&old.path)
            || old.kind == StoreKind::Raft && new.path == format!("{}/raft", old.path)
    };
    names
        .map(|it| Store::new(StoreKind::Raft, &format!("{root}/{it}")))
        .find(|new| found.iter().all(|it| !is_used(new, &it.store)))
}

/// The Helm release of a server.
#[derive(Clone, Copy)]
pub(crate) struct Release<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) server: &'a Server,
}

impl Release<'_> {
    /// The steps that configure `store`, and also the image `tag` if there is one. `purpose` begins
    /// the description of each.
    pub(crate) fn configure(
        self,
        purpose: &str,
        store: &Store,
        tag: Option<&str>,
    ) -> Vec<NextStep> {
        let stanza = store.stanza();
        let file = self.values_file(store);
        let write = Goal::Migrate
            .command(&self.cluster.reference, "")
            .flag("--write-values", &file)
            .flag("--storage", store.argument());
        let copy = format!("{purpose}, copy {file} into your values");
        vec![
            NextStep::run(
                format!("{purpose}, write a server.standalone.config that has `{stanza}`"),
                write,
            ),
            tag.map_or_else(|| self.apply(&copy), |it| self.select_version(&copy, it)),
        ]
    }

    /// The name of the file for the configuration with this storage.
    pub(crate) fn values_file(self, store: &Store) -> String {
        let label = match store.kind {
            StoreKind::Raft => store.path.rsplit('/').next().unwrap_or_default(),
            kind => kind.name(),
        };
        format!("{}-{label}.yaml", self.cluster.reference.name)
    }

    /// Like `set_tag`, but pins no tag, with which later chart bumps would silently keep this version.
    pub(crate) fn select_version(self, purpose: &str, tag: &str) -> NextStep {
        let mut step = self.apply(&format!(
            "{purpose}, choose a chart version that has OpenBao {tag}. Only if your values \
             already have a tag, set server.image.tag to {tag}"
        ));
        if let Some(TemplateOwner::HelmRelease(release)) = self.cluster.template_owner() {
            step.command = Some(helm_upgrade(
                release,
                &self.cluster.reference.namespace,
                None,
            ));
        }
        step
    }

    pub(crate) fn set_tag(self, purpose: &str, tag: &str) -> NextStep {
        self.apply(&format!(
            "{purpose}, set server.image.tag to {tag} in your values"
        ))
    }

    /// The step that applies the values after the user has made the `change`.
    pub(crate) fn apply(self, change: &str) -> NextStep {
        match (self.helm(), self.cluster.template_owner()) {
            (Some(helm), _) => {
                NextStep::run(format!("{change}, and apply them. {PLACEHOLDERS}"), helm)
            }
            (None, Some(owner)) => NextStep::note(format!("{change}, and let {owner} apply them")),
            (None, None) => NextStep::note(format!("{change}, and apply them")),
        }
    }

    pub(crate) fn helm(self) -> Option<Command> {
        let TemplateOwner::HelmRelease(release) = self.cluster.template_owner()? else {
            return None;
        };
        let chart = self.server.next_labels.get(CHART_LABEL).map(String::as_str);
        let namespace = &self.cluster.reference.namespace;
        Some(helm_upgrade(release, namespace, chart))
    }
}
