//! Assesses the pod template of a Helm chart cluster.

use crate::{
    decide::facts::{image_version, plugin_advice, startup, storage_advice, storage_type},
    model::{
        assessment::{Problem, ProblemId},
        command::Command,
        next_step::NextStep,
        observation::Observation,
        server_config::Server,
        server_details::ServerDetails,
    },
};

/// The problem of a template whose pods would not start. `servers` and `details` have the same order.
pub(super) fn problem(
    observed: &Observation,
    servers: &[Server],
    details: &[ServerDetails],
) -> Option<Problem> {
    let (cluster, image) = (
        observed.user_managed()?,
        observed.voters.known()?.image.as_deref()?,
    );
    let version = image_version::by_server(image, observed)
        .cloned()
        .or_else(|| image_version::by_tag(image, observed))?;
    servers.iter().zip(details).find_map(|(server, details)| {
        let (why, plugin) = startup::template_fault(server, details, &version, observed)?;
        let stanza = plugin
            .iter()
            .flat_map(|it| plugin_advice::declare(it, &details.next.plugins, true));
        // After a migration, older values can still name the file storage.
        let needs_migration = server.next.storage.as_deref() == Some("file")
            && storage_type::in_use(observed, servers).is_some();
        let migrate = storage_advice::migrate(observed).filter(|_| needs_migration);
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
