//! The problems of a seal whose type changes.

use super::servers::Context;
use crate::{
    decide::facts::unseal,
    model::{
        assessment::{Problem, ProblemId},
        names::PodName,
        next_step::NextStep,
    },
};

pub(super) fn pending_change(context: Context<'_>) -> Option<Problem> {
    context.observed.user_managed()?;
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
    Some(
        Problem::new(ProblemId::SealChange, message)
            .on(pods)
            .steps([NextStep::note(revert)]),
    )
}

impl Context<'_> {
    pub(super) fn seal_migration(self, name: &PodName) -> Option<Problem> {
        let health = &self.observed.node(name)?.health;
        self.evidence.seal_migrations.get(name).filter(|it| **it)?;
        if health.unknown().is_some() {
            let message =
                format!("{name} is unsealed, but fails its health check during a seal migration");
            let wait = "Restart no server until a leader has logged \"seal migration complete\". \
                        Then restart this one if it is still not Ready";
            return Some(
                Problem::new(ProblemId::SealMigration, message).steps([NextStep::note(wait)]),
            );
        }
        if !health.known()?.sealed {
            return None;
        }
        let message =
            format!("{name} is sealed: it has started with another type of seal than its data has");
        let namespace = &self.observed.cluster.known()?.reference.namespace;
        Some(Problem::new(ProblemId::SealMigration, message).steps([
            NextStep::note(
                "To keep the previous seal, revert its stanza and restart this pod. That works \
                 until a server with the new seal has led",
            ),
            NextStep::run(
                "An interrupted migration can make the data unreadable, so keep a snapshot or a \
                 copy of a volume. To migrate, run this once for each key",
                unseal::command(name, Some(namespace)).arg("-migrate"),
            ),
        ]))
    }
}
