//! Decides what a restart would change for each server of a chart cluster.

use std::collections::BTreeSet;

use super::{image_version, versions::is_one_way};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    cluster::Cluster,
    config::{
        pending_change::{
            Difference, Doubt, LabelChanges, Pending, PendingChange, TemplateDifference,
        },
        setting::ChartCopy,
    },
    kubernetes::workload::Workload,
    names::{ClusterRef, PodName, PodRef},
    observation::Observation,
    run::record::RunRecord,
};

fn change(difference: &Difference, observed: &Observation) -> PendingChange {
    let name = &difference.pod.name;
    let mut settings = match &difference.template {
        TemplateDifference::Settings(names) => names.clone(),
        TemplateDifference::ProtectedLabels(labels) => {
            labels.keys().map(|it| format!("label {it}")).collect()
        }
        TemplateDifference::None | TemplateDifference::Labels(_) => Vec::new(),
    };
    settings.extend(difference.config.iter().flatten().cloned());
    // A crashing container has no file to read, and the write may be its correction.
    let is_crashing = observed
        .pod(name)
        .is_some_and(|it| it.restarts > 0 && !it.ready)
        && observed
            .node(name)
            .is_none_or(|it| it.health.known().is_none());
    if settings.is_empty() && is_crashing && difference.is_config_newer {
        settings.push("the configuration".to_owned());
    }
    match (&difference.config, &difference.template) {
        _ if !settings.is_empty() => PendingChange::Settings(settings),
        (Err(doubt), _) => PendingChange::Unknown(doubt.clone()),
        (Ok(_), TemplateDifference::Labels(labels)) => PendingChange::Labels(labels.clone()),
        (Ok(_), _) => PendingChange::Nothing,
    }
}

/// The cluster and its StatefulSet, or the pending change if their pods cannot be compared.
pub(crate) fn find_comparable(observed: &Observation) -> Result<(&Cluster, &Workload), Pending> {
    match (observed.with_user_template(), observed.voters.known()) {
        (Some(cluster), Some(set)) if set.is_observed() => Ok((cluster, set)),
        (None, _) if observed.cluster.known().is_some() => Err(Pending::UnderOperator),
        _ => Err(Pending::NotRead),
    }
}

impl Pending {
    pub(crate) fn of(differences: &[Difference], observed: &Observation) -> Self {
        let pods = differences.iter();
        Self::Compared(pods.map(|it| (it.clone(), change(it, observed))).collect())
    }

    fn pods(&self) -> impl Iterator<Item = &(Difference, PendingChange)> {
        match self {
            Self::Compared(pods) => pods.iter(),
            Self::UnderOperator | Self::NotRead | Self::Failed(_) => [].iter(),
        }
    }

    pub(crate) fn of_pod(&self, name: &PodName) -> Option<&(Difference, PendingChange)> {
        self.pods().find(|(it, _)| it.pod.name == *name)
    }

    pub(crate) fn changes(&self) -> impl Iterator<Item = (&PodRef, &PendingChange)> {
        self.pods().map(|(it, change)| (&it.pod, change))
    }

    /// The names of the settings that differ for any server.
    pub(crate) fn settings(&self) -> BTreeSet<&str> {
        let lists = self.changes().filter_map(|(_, it)| match it {
            PendingChange::Settings(names) => Some(names),
            _ => None,
        });
        lists.flatten().map(String::as_str).collect()
    }

    /// The number of pods that the upgrade replaces. A run also replaces those with an old label.
    pub(crate) fn restarts(&self) -> usize {
        let has_run = !self.settings().is_empty();
        let is_due = |(it, change): &&(Difference, PendingChange)| {
            matches!(change, PendingChange::Settings(_))
                || has_run && it.template != TemplateDifference::None
        };
        self.pods().filter(is_due).count()
    }

    /// The labels that the running pods can get. A part that can never be read does not prevent that.
    pub(crate) fn labels(&self) -> Vec<(PodRef, LabelChanges)> {
        let pods =
            self.pods()
                .filter_map(|(it, change)| match (change, &it.template) {
                    (PendingChange::Labels(labels), _)
                    | (
                        PendingChange::Unknown(Doubt::Hidden(_)),
                        TemplateDifference::Labels(labels),
                    ) => Some((it.pod.clone(), labels.clone())),
                    _ => None,
                });
        pods.collect()
    }

    /// The most serious reason why the change of a server is unknown.
    pub(crate) fn doubt(&self) -> Option<Doubt> {
        if let Self::Failed(why) = self {
            return Some(Doubt::Failed(why.clone()));
        }
        let doubts = self.changes().filter_map(|(_, it)| match it {
            PendingChange::Unknown(doubt) => Some(doubt),
            _ => None,
        });
        doubts.min().cloned()
    }

    pub(crate) fn changes_template(&self) -> bool {
        self.pods()
            .any(|(it, _)| it.template != TemplateDifference::None)
    }

    /// A pod whose template is the same as that of its replacement.
    pub(crate) fn pod_with_same_template(&self) -> Option<&PodName> {
        let same = self
            .pods()
            .find(|(it, _)| it.template == TemplateDifference::None);
        same.map(|(it, _)| &it.pod.name)
    }

    /// Whether the template differs for some pods, and only in labels that they can get in place.
    pub(crate) fn has_only_new_labels(&self, set: &Workload) -> bool {
        let has_labels = |pod: &PodRef| {
            self.pods().any(|(it, _)| {
                it.pod == *pod && matches!(it.template, TemplateDifference::Labels(_))
            })
        };
        self.changes_template() && set.outdated().all(|it| has_labels(&it.pod))
    }

    /// The pods that match the template, but have an older configuration. With `or_suspected`, also
    /// those for which only the time of a write suggests that.
    pub(crate) fn with_old_config(&self, or_suspected: bool) -> impl Iterator<Item = &PodRef> {
        let found = self.pods().filter(move |(it, change)| {
            it.template == TemplateDifference::None
                && match change {
                    PendingChange::Settings(_) => true,
                    PendingChange::Unknown(doubt) => or_suspected && doubt.follows_write(),
                    PendingChange::Nothing | PendingChange::Labels(_) => false,
                }
        });
        found.map(|(it, _)| &it.pod)
    }

    /// The pods for which only their own file shows that nothing has changed.
    pub(crate) fn newly_compared(&self) -> impl Iterator<Item = &PodRef> {
        let found = self.pods().filter(|(it, change)| {
            it.copy == ChartCopy::Current && *change == PendingChange::Nothing
        });
        found.map(|(it, _)| &it.pod)
    }

    /// Whether a proposal changes only a ConfigMap that the servers are merely assumed to run.
    pub(crate) fn may_be_revert(&self) -> bool {
        self.pods().any(|(it, _)| {
            it.copy == ChartCopy::Denied
                && !matches!(it.template, TemplateDifference::Settings(_))
                && it.config.as_ref().is_ok_and(|it| !it.is_empty())
        })
    }

    /// Whether a proposal replaces the live objects of `observed` with what a server has served with, or
    /// may do so.
    pub(crate) fn is_revert(&self, observed: &Observation) -> bool {
        let live = observed.voters.known().map(|it| &it.update_revision);
        let mut same = self
            .pods()
            .filter(|(_, it)| !matches!(it, PendingChange::Settings(_)));
        self.may_be_revert()
            || same.any(|(it, _)| {
                observed.pod(&it.pod.name).is_some_and(|pod| {
                    super::cure::may_have_served(pod, observed)
                        && (Some(&pod.revision) != live
                            || matches!(it.copy, ChartCopy::Outdated | ChartCopy::Denied))
                })
            })
    }

    /// Whether the user may not read a server's file, or update its labels.
    pub(crate) fn lacks_permission(&self) -> bool {
        self.pods().any(|(it, _)| {
            it.copy == ChartCopy::Denied
                || matches!(it.template, TemplateDifference::ProtectedLabels(_))
        })
    }
}

/// The warning and the step for a server that runs with a seal key whose file has changed since.
pub(crate) fn changed_key(pending: &Pending, observed: &Observation) -> Option<(String, NextStep)> {
    let (pod, file) = pending.pods().find_map(|(it, _)| {
        observed.node(&it.pod.name).filter(|it| it.is_unsealed())?;
        Some((&it.pod.name, it.changed_key.as_ref()?))
    })?;
    let trial =
        Command::baoctl("preflight", &observed.with_user_template()?.reference).arg("--trial");
    Some((
        format!(
            "the seal's key file {file} has changed since {pod} started. Restart no server before \
             a trial has passed"
        ),
        NextStep::run("To try the key", trial),
    ))
}

/// The step that prints the Role with which baoctl restarts only the servers that change.
pub(crate) fn print_role(cluster: &ClusterRef) -> NextStep {
    NextStep::run(
        "To print a Role with which baoctl restarts only the servers whose settings change",
        Command::baoctl("rbac", cluster),
    )
}

pub(crate) fn restart_anyway(cluster: &ClusterRef) -> NextStep {
    NextStep::run(
        "If you have changed the configuration, apply it with",
        Command::baoctl("upgrade rolling", cluster).arg("--restart"),
    )
}

/// The warning for a change that baoctl refuses, but that the pod template or the ConfigMap already has.
pub(crate) fn next_restart(
    pending: &Pending,
    observed: &Observation,
    run: &RunRecord,
    lacks_only_flags: bool,
) -> Option<NextStep> {
    let set = observed.user_template()?;
    let is_applied = match pending {
        Pending::Compared(_) => pending.restarts() > 0,
        _ => set.outdated().next().is_some(),
    };
    if !is_applied || set.withholds_template() {
        return None;
    }
    let from = &run.from;
    let to = &run.target.version;
    let effect = if is_one_way(from, to) {
        format!(
            "starts {to} without these checks. If it becomes leader, only a snapshot can return \
             you to {from}"
        )
    } else {
        "gets it without these checks".to_owned()
    };
    // The kubelet automatically restarts a crashing container, which then reads the current ConfigMap.
    let failing = set
        .pods
        .iter()
        .find(|it| !it.ready && image_version::of_pod(it, observed).as_ref() == Some(to));
    let who = match failing {
        Some(it) if is_one_way(from, to) => {
            format!("{} may recover at any time, and then", it.pod.name)
        }
        _ => "the next pod that restarts".to_owned(),
    };
    let other = if lacks_only_flags {
        "accept it"
    } else {
        "fix the cause above"
    };
    Some(NextStep::note(format!(
        "The change is already applied, so {who} {effect}. Either revert the change, or {other}"
    )))
}
