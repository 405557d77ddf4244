//! The problems of a seal whose type changes, and the next step of a migration (`docs/facts/openbao.md` O52).

use std::{borrow::Cow, collections::BTreeSet};

use super::{clusters::joined, pending_change, servers::Context};
use crate::{
    decide::facts::{
        image_version, leadership,
        maintenance::{self, GUIDE},
        unseal,
    },
    model::{
        advice::{command::Command, evidence_line::EvidenceLine, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId},
        config::{pending_change::Doubt, server_config::SHAMIR},
        evidence::Evidence,
        fact::Fact,
        names::PodName,
        observation::Observation,
        server::node::{Health, NodeView},
    },
};

/// During a migration, a server that votes and serves clients fails `sys/health`. This counts it as unsealed.
pub(super) fn with_working_servers<'a>(
    observed: &'a Observation,
    evidence: &Evidence,
) -> Cow<'a, Observation> {
    let mut corrected = Cow::Borrowed(observed);
    let healthy = observed
        .nodes
        .values()
        .find(|it| it.is_unsealed())
        .and_then(|it| it.health.known());
    for (name, node) in observed
        .nodes
        .iter()
        .filter(|it| evidence.seal_migrations.get(it.0) == Some(&true))
    {
        if let (Fact::Unknown(_), Fact::Known(leader), Some(healthy)) =
            (&node.health, &node.leader, healthy)
        {
            let health = Fact::Known(Health {
                standby: !leader.is_self,
                version: None,
                node_id: None,
                ..healthy.clone()
            });
            corrected.to_mut().nodes.insert(
                name.clone(),
                NodeView {
                    health,
                    ..node.clone()
                },
            );
        }
    }
    corrected
}

pub(super) fn pending_change(context: Context<'_>) -> Option<Problem> {
    let cluster = &context.observed.with_user_template()?.reference;
    let has_data = |pod| {
        context
            .observed
            .node(pod)
            .and_then(|it| it.health.known())
            .is_some_and(|it| it.initialized)
    };
    // A server that waits for a migration reports the seal that its data does not have yet.
    let servers = (context.evidence.servers().iter())
        .filter(|it| has_data(&it.pod) && context.seal_migration(&it.pod).is_none());
    let (pods, changes): (Vec<_>, Vec<_>) = servers
        .filter_map(|it| Some((it.pod.clone(), it.seal_change()?)))
        .unzip();
    let (from, to) = changes.first()?;
    let message =
        format!("the seal changes from {from} to {to}, so a restarted server would not unseal");
    let revert = "Unless you are migrating the seal, restart no pod, and revert that change in \
                  the Helm values";
    let trial = (*from == SHAMIR).then(|| {
        context.upgrade_first().unwrap_or_else(|| {
            NextStep::run(
                format!("To migrate, read {GUIDE}, and try the new seal"),
                Command::baoctl("preflight", cluster).arg("--trial"),
            )
        })
    });
    Some(
        Problem::new(ProblemId::SealChange, message)
            .on(pods)
            .steps([NextStep::note(revert)])
            .steps(trial),
    )
}

impl Context<'_> {
    pub(super) fn seal_migration(self, name: &PodName) -> Option<Problem> {
        let health = &self.observed.node(name)?.health;
        self.evidence.seal_migrations.get(name).filter(|it| **it)?;
        if health.known().is_none_or(|it| !it.sealed) {
            let message = format!(
                "{name} is unsealed, but can fail its health check during a seal migration"
            );
            let wait = "Unless baoctl status names one, restart no server until a leader has \
                        logged \"seal migration complete\". Then restart this one if it is still \
                        not Ready";
            return Some(
                Problem::new(ProblemId::SealMigration, message).steps([NextStep::note(wait)]),
            );
        }

        let message =
            format!("{name} is sealed: it has started with another type of seal than its data has");
        let namespace = &self.observed.cluster.known()?.reference.namespace;
        let command = unseal::command(name, Some(namespace)).arg("-migrate");
        if self.has_migrated() {
            return Some(
                Problem::new(ProblemId::SealMigration, message).steps([NextStep::run(
                    "It has missed the migration. Run this once for each key",
                    command,
                )]),
            );
        }
        Some(Problem::new(ProblemId::SealMigration, message).steps([
            NextStep::note(
                "To keep the previous seal, revert its stanza and restart this pod. That works \
                 until a server with the new seal has led",
            ),
            self.upgrade_first().unwrap_or_else(|| {
                NextStep::run(
                    "An interrupted migration can make the data unreadable, so keep a snapshot or \
                     a copy of a volume. To migrate, run this once for each key",
                    command,
                )
            }),
            NextStep::note(format!(
                "If it rejects your keys, restart no server, and read \"If a migration fails\" in \
                 {GUIDE}"
            )),
        ]))
    }

    /// The step that replaces those of a migration, if a server's version has no remedy for its failure.
    fn upgrade_first(self) -> Option<NextStep> {
        let oldest = maintenance::oldest_for_seal_migration();
        let pods = self.observed.workloads().flat_map(|it| &it.pods);
        let version = pods
            .filter_map(|it| image_version::of_pod(it, self.observed))
            .find(|it| *it < oldest)?;
        Some(NextStep::note(format!(
            "Do not migrate the seal on {version}, where only a snapshot can undo a failure. \
             Revert the seal stanza, and upgrade to {oldest} or later first"
        )))
    }

    /// Whether a restarted server would have auto-unseal.
    fn gets_auto_unseal(self) -> bool {
        self.observed.has_user_template()
            && self
                .evidence
                .servers()
                .iter()
                .any(|it| it.next.seal.as_deref().is_some_and(|it| it != SHAMIR))
    }

    /// Whether an unsealed server reports the new seal, and no migration.
    fn has_migrated(self) -> bool {
        self.gets_auto_unseal()
            && self.evidence.servers().iter().any(|it| {
                self.observed
                    .node(&it.pod)
                    .is_some_and(NodeView::is_unsealed)
                    && self.evidence.seal_migrations.get(&it.pod) == Some(&false)
                    && it.reported_seal().is_some_and(|it| it != SHAMIR)
                    && it.seal_change().is_none()
            })
    }

    fn failed_migration(self) -> Option<Problem> {
        let logs = &self.evidence.migration_logs;
        let ends = logs.iter().filter_map(|(pod, log)| {
            let is_stage = |line: &&String| {
                [
                    "migration initiated",
                    "migration error",
                    "migration complete",
                ]
                .iter()
                .any(|it| line.contains(it))
            };
            Some((pod, log.iter().rfind(is_stage)?))
        });
        let (pod, line) = ends
            .filter(|_| !self.has_migrated())
            .find(|it| !it.1.contains("migration complete"))?;
        let message = format!(
            "{pod} has begun a seal migration and has not completed it, so a restart can make all \
             data unreadable"
        );
        let rotation = leadership::find_followed(self.observed)
            .filter(|it| it != pod)
            .map(|leader| {
                let oldest = maintenance::oldest_for_seal_migration();
                let reported = self.observed.node(&leader).and_then(NodeView::version);
                if reported.is_none_or(|it| *it < oldest) {
                    return NextStep::note(format!(
                        "Keep {leader} running, and do not rotate its root key: before OpenBao \
                         {oldest}, that destroys the unseal keys"
                    ));
                }
                NextStep::run(
                    format!("While {leader} still leads, store a new root key with the old seal"),
                    Command::new("bao", "write -f sys/rotate/root"),
                )
            });
        Some(
            Problem::new(ProblemId::SealMigrationFailed, message)
                .on([pod.clone()])
                .evidence([EvidenceLine::log(None, line)])
                .steps([NextStep::note(
                    "Restart no server, and do not move the leader. A migration takes about a \
                     second, so first check once more",
                )])
                .steps(rotation)
                .steps([NextStep::note(format!(
                    "Then follow \"If a migration fails\" in {GUIDE}, which also shows how to \
                     restore the earlier snapshot"
                ))]),
        )
    }

    /// The next step if the values have the leader's Shamir seal again, but a standby would still migrate.
    fn reverted_migration(self, leader: &PodName) -> Option<(String, NextStep)> {
        self.observed.with_user_template()?;
        let server = self
            .evidence
            .servers()
            .iter()
            .find(|it| it.pod == *leader)?;
        let has_shamir = server.next.gap.is_none()
            && (server.keeps_its_seal() || server.reported_seal() == Some(SHAMIR));
        if !has_shamir || self.seal_migration(leader).is_some() {
            return None;
        }
        let pod = self
            .observed
            .voters
            .known()?
            .pod_names()
            .find(|it| self.seal_migration(it).is_some())?;
        Some((
            format!(
                "the seal stanza is reverted, but {pod} would still migrate the seal if it were \
                 elected"
            ),
            NextStep::run(
                format!("Restart {pod}, and unseal it as usual"),
                self.kubectl("delete pod").arg(&pod),
            ),
        ))
    }

    /// The stage of a migration in which every server is unsealed, and its next step.
    fn next_migration_step(self, assessment: &Assessment) -> Option<(String, NextStep)> {
        let set = self.observed.voters.known()?;
        let leader = leadership::find_followed(self.observed)?;
        let works = |pod: &PodName| {
            self.observed.pod(pod).is_some_and(|it| !it.terminating)
                && self.observed.node(pod).is_some_and(NodeView::is_unsealed)
                && assessment
                    .condition_of(pod)
                    .is_none_or(|it| it.id == ProblemId::SealMigration)
        };
        let is_same_image = set
            .pods
            .iter()
            .all(|it| pending_change::has_same_image(it, set));
        let is_blocked = [
            ProblemId::StorageChange,
            ProblemId::TemplateCannotStart,
            ProblemId::ServiceMissing,
        ]
        .iter()
        .any(|it| assessment.problem(*it).is_some());
        // Otherwise, a server that has the new seal could be taken for one that must restart.
        let is_compared = !matches!(self.evidence.pending.doubt(), Some(Doubt::Failed(_)));
        if !is_same_image || is_blocked || !is_compared || !set.pod_names().all(|it| works(&it)) {
            return None;
        }
        if !self.gets_auto_unseal() {
            return self.reverted_migration(&leader);
        }
        let old: Vec<PodName> = set
            .pod_names()
            .filter(|it| pending_change::describe(it, self.observed, self.evidence).is_some())
            .collect();
        let names = joined(&old);
        let mut standbys = old.iter().filter(|it| **it != leader);
        let delete = |pod| self.kubectl("delete pod").arg(pod);
        // With `OrderedReady`, a pod returns only if all lower ones are Ready. Until the migration, the
        // new pods are not Ready, and after it, the old ones are not.
        if self.has_migrated() {
            let step = match standbys.next() {
                Some(pod) => NextStep::run(
                    format!("Restart {pod}, which then needs no keys"),
                    delete(pod),
                ),
                None => NextStep::run(
                    "Move the leader to a server with the new seal",
                    maintenance::step_down(),
                ),
            };
            return (!old.is_empty()).then(|| {
                (
                    format!("the data has the new seal, and only {names} must still restart"),
                    step,
                )
            });
        }
        let step = match standbys.next_back() {
            Some(pod) if set.held_up_by(pod).is_some() => NextStep::note(format!(
                "Do not restart {pod}, because it would not return while a lower pod is not \
                 Ready. Revert the seal stanza, follow baoctl status, and begin again with the \
                 highest standby"
            )),
            Some(pod) => NextStep::run(format!("Restart {pod} with the new seal"), delete(pod)),
            None => NextStep::run(
                "To start the migration, which you cannot undo and must not interrupt, move the \
                 leader",
                maintenance::step_down(),
            ),
        };
        let step = self.upgrade_first().unwrap_or(step);
        old.contains(&leader).then(|| {
            (
                format!(
                    "a seal migration is being prepared, and the old seal is still in use on \
                     {names}"
                ),
                step,
            )
        })
    }
}

/// Once a migration has begun, replaces the problems of its servers with one that has the next step.
pub(super) fn add_stage(assessment: &mut Assessment, context: Context<'_>) {
    let is_part = |it: &Problem| matches!(it.id, ProblemId::SealChange | ProblemId::SealMigration);
    let has_begun = assessment.problem(ProblemId::SealMigration).is_some()
        || assessment.problem(ProblemId::SealChange).is_some() && context.has_migrated();
    if let Some(failure) = context.failed_migration() {
        assessment
            .problems
            .iter_mut()
            .for_each(|it| it.next_steps.clear());
        assessment.problems.push(failure);
    } else if has_begun && let Some((message, step)) = context.next_migration_step(assessment) {
        let pods: BTreeSet<PodName> = assessment
            .problems
            .iter()
            .filter(|it| is_part(it))
            .flat_map(|it| it.pods.clone())
            .collect();
        assessment.problems.retain(|it| !is_part(it));
        assessment.problems.push(
            Problem::new(ProblemId::SealMigration, message)
                .on(pods)
                .steps([step]),
        );
    } else if has_begun {
        for change in assessment
            .problems
            .iter_mut()
            .filter(|it| it.id == ProblemId::SealChange)
        {
            change.next_steps = vec![NextStep::note(format!(
                "Restart no other pod until baoctl status names it. See {GUIDE}"
            ))];
        }
    }
}
