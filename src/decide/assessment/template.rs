//! Assesses the pod template of a Helm chart cluster.

use crate::{
    decide::facts::{
        data_version, image_version, leadership, plugin_advice, startup, storage_advice,
        storage_type, versions::is_one_way,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Problem, ProblemId},
        config::{server_config::Server, store::StoreKind},
        evidence::Evidence,
        fact::Fact,
        kubernetes::chart_hold::ALL_PODS,
        observation::Observation,
    },
};

/// The problem of a template whose pods would not start.
pub(super) fn problem(observed: &Observation, servers: &[Server]) -> Option<Problem> {
    let cluster = observed.with_user_template()?;
    let image = observed.voters.known()?.image.as_deref()?;
    let version = image_version::find(image, observed)?;
    servers.iter().find_map(|server| {
        let (why, plugin) = startup::template_fault(server, &version, observed)?;
        let stanza = plugin
            .iter()
            .flat_map(|it| plugin_advice::declare(it, &server.next.plugin_settings, true));
        // After a migration, older values can still name the file storage.
        let needs_migration = server.next.storage.as_deref() == Some("file")
            && storage_type::in_use(observed, servers).is_some();
        let migrate = if needs_migration {
            storage_advice::migrate(observed)
        } else {
            None
        };
        let check = Command::baoctl("preflight", &cluster.reference);
        Some(
            Problem::new(
                ProblemId::TemplateCannotStart,
                format!("a recreated pod would not start: {why}"),
            )
            .steps([NextStep::note(
                "Restart no pod until you have corrected or reverted the Helm values",
            )])
            .steps(stanza)
            .steps(migrate.map(|it| NextStep::run("To move the data to Raft", it)))
            .steps([NextStep::run("To check the rest of the change", check)]),
        )
    })
}

/// A template with an older version than the servers run. A rollback and a restore intend that.
pub(super) fn downgrade(observed: &Observation, evidence: &Evidence) -> Option<Problem> {
    observed
        .with_user_template()
        .filter(|it| it.run == Fact::Known(None))?;
    let running = data_version::downgraded_from(observed, evidence)?;
    let set = observed.voters.known()?;
    let effect = if set.partition() == Some(ALL_PODS) {
        "only baoctl's hold prevents a downgrade"
    } else {
        "any pod that restarts is downgraded"
    };
    let message = format!(
        "the pod template has {}, but the servers run {running}, so {effect}",
        set.image.as_ref()?
    );
    let step = NextStep::note(format!(
        "Set the image back to {running} in the Helm values now"
    ));
    let older = image_version::by_tag(set.image.as_deref()?, observed);
    let restore = older.filter(|it| is_one_way(it, &running)).map(|older| {
        NextStep::note(format!(
            "{older} cannot use this data. To return to it, restore a snapshot from before the \
             upgrade with --reinitialize"
        ))
    });
    Some(
        Problem::new(ProblemId::PendingDowngrade, message).steps([step].into_iter().chain(restore)),
    )
}

/// A template with which any restart can make an irreversible upgrade that no run has prepared.
pub(super) fn irreversible(observed: &Observation) -> Option<Problem> {
    let cluster = observed
        .with_user_template()
        .filter(|it| it.run == Fact::Known(None))?;
    let set = observed
        .voters
        .known()
        .filter(|it| it.partition() != Some(ALL_PODS))?;
    let next = image_version::by_tag(set.image.as_deref()?, observed)?;
    let running = leadership::leader(observed).ok()?.node.version()?;
    is_one_way(running, &next).then(|| {
        let message = format!(
            "the pod template has {next}, so any pod that restarts can upgrade the cluster from \
             {running} irreversibly, without a snapshot"
        );
        let storage = storage_type::other_than_raft(observed);
        // baoctl can neither upgrade nor migrate a server on an external database.
        let step = if storage.is_some_and(|it| StoreKind::named(it).is_none()) {
            NextStep::note("Either revert the change, or back up the storage and upgrade now")
        } else {
            NextStep::run(
                "Either revert the change, or accept it and run the upgrade now",
                Command::guided_upgrade(&cluster.reference),
            )
        };
        Problem::new(ProblemId::PendingIrreversible, message).steps([step])
    })
}
