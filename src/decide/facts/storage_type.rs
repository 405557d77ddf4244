//! Detects servers that do not use Raft storage. baoctl's safety rules do not apply to them.

use crate::model::{
    config::{server_config::Server, store::Store},
    observation::Observation,
};

/// The storage type that the servers report, if none of them runs Raft.
pub(crate) fn other_than_raft(observed: &Observation) -> Option<&str> {
    let nodes = || observed.nodes.values();
    if nodes().any(|node| node.applied_index().is_some()) {
        return None;
    }
    let types: Vec<&str> = nodes()
        .filter_map(|node| node.health.known()?.storage.as_deref())
        .collect();
    if types.contains(&"raft") {
        return None;
    }
    types.first().copied()
}

/// Like [`other_than_raft`], but also knows the storage of servers that are empty or down.
pub(crate) fn in_use<'a>(observed: &'a Observation, servers: &'a [Server]) -> Option<&'a str> {
    if observed
        .nodes
        .values()
        .any(|it| it.applied_index().is_some())
    {
        return None;
    }
    let mut types: Vec<&str> = servers
        .iter()
        .filter_map(|it| reported(it, observed))
        .collect();
    if types.is_empty() {
        types.extend(
            servers
                .iter()
                .filter_map(|it| it.running.as_ref().unwrap_or(&it.next).storage.as_deref()),
        );
    }
    other_than_raft(observed).or(types.first().copied().filter(|_| !types.contains(&"raft")))
}

fn reported<'a>(server: &'a Server, observed: &'a Observation) -> Option<&'a str> {
    let asked = server
        .reported
        .as_ref()
        .and_then(|it| it.storage.as_deref());
    asked.or_else(|| {
        observed
            .node(&server.pod)?
            .health
            .known()?
            .storage
            .as_deref()
    })
}

/// Describes how a restart would separate an initialized server from its data.
pub(crate) fn pending_change(server: &Server, observed: &Observation) -> Option<String> {
    observed
        .node(&server.pod)?
        .health
        .known()
        .filter(|it| it.initialized)?;
    let (now, next) = match reported(server, observed).zip(server.next.storage.as_deref()) {
        // A file that baoctl cannot read may override the stanza that it can.
        Some((now, next))
            if now != next
                && (server.running.as_ref())
                    .is_none_or(|it| it.gap.is_none() || it.storage.as_deref() != Some(next)) =>
        {
            (format!("{now} storage"), format!("{next} storage"))
        }
        _ => {
            let running = server
                .running
                .as_ref()
                .filter(|it| Store::of(it).is_some())?;
            let pair = running.data_location().zip(server.next.data_location());
            let (now, next) = pair.filter(|(now, next)| !now.is_same_as(next))?;
            (now.to_string(), next.to_string())
        }
    };
    Some(format!(
        "{} has its data in {now}, but would restart without it, with {next}",
        server.pod
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::{
            example::Example,
            run_choice::{Goal, choose},
        },
        model::fact::Fact,
    };

    #[test]
    fn a_server_with_file_storage_is_refused_with_the_storage_type_in_the_message() {
        let mut world = Example::of("2.6.2", 1);
        if let Fact::Known(health) = &mut world.node(0).health {
            health.storage = Some("file".to_owned());
        }
        assert_eq!(
            other_than_raft(&world.observed),
            None,
            "it reports a Raft index"
        );
        if let Fact::Known(leader) = &mut world.node(0).leader {
            leader.applied_index = None;
        }
        let refusal = choose(&Goal::Restart, &world.beginning()).expect_err("no Raft");
        assert!(refusal.message.contains("file storage"), "{refusal:?}");
    }
}
