//! Detects servers that do not use Raft storage. baoctl's safety rules do not apply to them.

use crate::model::observation::Observation;

/// The storage type that the servers report, if none of them runs Raft.
pub(crate) fn other_than_raft(observed: &Observation) -> Option<&str> {
    let nodes = || observed.nodes.values();
    if nodes().any(|node| node.applied_index().is_some()) {
        return None;
    }
    let types: Vec<&str> = nodes()
        .filter_map(|node| node.health.known()?.storage.as_deref())
        .collect();
    types.first().copied().filter(|_| !types.contains(&"raft"))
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
    fn a_server_with_file_storage_is_refused_by_name() {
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
