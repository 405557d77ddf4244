//! Rules for irreversible upgrades. Such an upgrade passes its *point of no return* when a server
//! of the new version first becomes leader. After that, the old version can no longer lead.

use crate::{
    decide::{
        Decision,
        facts::{
            leadership,
            versions::{has_point_of_no_return_ahead, is_one_way, may_be_one_way},
        },
        world::World,
    },
    model::{
        kubernetes::workload::Pod,
        names::PodName,
        observation::Observation,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
        server::node::NodeView,
        version::Version,
        version_data::VersionData,
    },
};

/// The newest version that is leading now or is recorded as having led.
#[must_use]
pub(crate) fn newest_led<'a>(run: &'a RunRecord, observed: &'a Observation) -> Option<&'a Version> {
    newest_leading(run, observed)
        .into_iter()
        .chain(&run.newest_active)
        .max()
}

/// The newest version that is leading or about to lead. A single voter counts as soon as it is
/// unsealed: it elects itself immediately, and may stop again before it is observed as leader.
#[must_use]
pub(crate) fn newest_leading<'a>(
    run: &RunRecord,
    observed: &'a Observation,
) -> Option<&'a Version> {
    let voters = observed.voters.known();
    let alone = voters.filter(|voters| voters.replicas == 1 && run.kind().replaces_pods());
    let unsealed = |pod: &Pod| {
        let node = observed.node(&pod.pod.name)?;
        let health = node.health.known()?;
        (!health.sealed).then(|| node.version()).flatten()
    };
    let alone = alone.and_then(|voters| voters.pods.first());
    let leading =
        leadership::claimants(observed).filter_map(|pod| observed.node(&pod.pod.name)?.version());
    leading.chain(alone.and_then(unsealed)).max()
}

/// Returns the newer version that has led, if that prevents `version` from becoming leader.
#[must_use]
pub(crate) fn find_lockout<'a>(
    version: &Version,
    run: &'a RunRecord,
    observed: &'a Observation,
) -> Option<&'a Version> {
    newest_led(run, observed).filter(|newest| is_one_way(version, newest))
}

/// Whether the run has yet to pass a point of no return. The record alone cannot answer this:
/// the new version may have become leader while baoctl was not running.
pub(crate) fn is_ahead(run: &RunRecord, observed: &Observation) -> bool {
    has_point_of_no_return_ahead(run) && find_lockout(&run.from, run, observed).is_none()
}

/// Whether the run starts an upgrade into a minor version that the data does not know, with no known
/// point of no return. Such an upgrade
/// needs the same consent and snapshot as an irreversible one. A recorded run already has both.
pub(crate) fn enters_unknown_version(
    data: &VersionData,
    run: &RunRecord,
    observed: &Observation,
) -> bool {
    let to = &run.target.version;
    let is_recorded = observed
        .recorded_run()
        .is_some_and(|it| it.target.version == *to);
    let has_led = newest_led(run, observed).is_some_and(|it| it.line() >= to.line());
    may_be_one_way(data, &run.from, to) && !is_one_way(&run.from, to) && !is_recorded && !has_led
}

/// Whether the run needs consent and a snapshot, because it has or may have a point of no return ahead.
pub(crate) fn needs_consent(data: &VersionData, run: &RunRecord, observed: &Observation) -> bool {
    is_ahead(run, observed) || enters_unknown_version(data, run, observed)
}

/// Whether the run rolls back an irreversible upgrade.
pub(crate) fn is_being_undone(run: &RunRecord) -> bool {
    (run.abandoned.as_ref()).is_some_and(|left| is_one_way(&run.target.version, left))
}

/// Whether a pod got the new version between two observations, while the run had yet to take the
/// snapshot that could undo it. The new server can lead before that snapshot is taken.
pub(crate) fn may_outrun_snapshot(
    run: &RunRecord,
    before: &Observation,
    now: &Observation,
) -> bool {
    let old_pods = |observed: &Observation| {
        let set = observed.voters.known()?;
        let pods = set.pods.iter();
        Some(
            pods.filter(|it| it.revision != set.update_revision && !it.terminating)
                .count(),
        )
    };
    let has_fewer = old_pods(before)
        .zip(old_pods(now))
        .is_some_and(|(a, b)| b < a);
    run.pending_snapshot().is_some()
        && run.template_image.is_none()
        && is_ahead(run, before)
        && (has_fewer && run.kind().has_user_template() || !is_ahead(run, now))
}

/// Returns true if a snapshot taken now can replace the one in the run record. There must be a
/// leader that reports its version, and `is_too_late_for_snapshot` must be false.
pub(crate) fn can_refresh_snapshot(run: &RunRecord, observed: &Observation) -> bool {
    let leader = leadership::leader(observed).ok();
    leader.is_some_and(|it| it.node.version().is_some()) && !is_too_late_for_snapshot(run, observed)
}

/// Returns true if it is too late to replace the snapshot in the run record.
///
/// In an upgrade, it is too late once a newer version has led, unless a point of no return is still
/// ahead. In a rollback, it is too late only once the old version can no longer lead. Until then,
/// the old version can read a snapshot that the new version takes.
pub(crate) fn is_too_late_for_snapshot(run: &RunRecord, observed: &Observation) -> bool {
    match run.abandoned {
        Some(_) => find_lockout(&run.from, run, observed).is_some(),
        None => {
            !is_ahead(run, observed)
                && newest_led(run, observed).is_some_and(|newest| *newest > run.from)
        }
    }
}

/// Whether servers respond, but none of them claims to be the leader.
pub(crate) fn is_leaderless(observed: &Observation) -> bool {
    let mut nodes = observed.nodes.values();
    nodes.any(|node| node.leader.known().is_some()) && !leadership::is_claimed(observed)
}

/// The new version of an irreversible upgrade, if it may have been leader without being observed or
/// recorded. Returns `None` while any server claims to lead. Without a leader, only the servers'
/// logs can show whether it has led.
pub(crate) fn may_have_led<'a>(run: &'a RunRecord, observed: &Observation) -> Option<&'a Version> {
    let newest = run.abandoned.iter().chain([&run.target.version]).max()?;
    let is_unknown = is_leaderless(observed) && find_lockout(&run.from, run, observed).is_none();
    (is_unknown && is_one_way(&run.from, newest)).then_some(newest)
}

/// The servers whose election would pass the point of no return. Without the Raft configuration, each may vote.
pub(crate) fn newer_voters(run: &RunRecord, observed: &Observation) -> Vec<PodName> {
    let members = observed.membership.known();
    let names = observed.candidates_for_leader().map(|it| &it.pod.name);
    let newer = names.filter(|name| {
        let version = observed.node(name).and_then(NodeView::version);
        version.is_some_and(|it| is_one_way(&run.from, it))
            && members.is_none_or(|list| list.peer(name).is_some_and(|it| it.voter))
    });
    newer.cloned().collect()
}

/// Whether a rollback is safe to suggest: no newer version is known or suspected to have passed the
/// point of no return.
pub(crate) fn is_known_reversible(run: &RunRecord, observed: &Observation) -> bool {
    find_lockout(&run.from, run, observed).is_none() && may_have_led(run, observed).is_none()
}

/// Whether there is no leader after the point of no return. No step may then wait for a leader,
/// because only a new server can become one.
pub(crate) fn needs_new_leader(run: &RunRecord, observed: &Observation) -> bool {
    is_leaderless(observed) && find_lockout(&run.from, run, observed).is_some()
}

/// Returns true if an action can pass the point of no return, by causing an election that a new
/// server could win.
///
/// Just before a step-down, baoctl writes to the run record that the new version has led. That
/// write also counts, because later runs treat it as proof that the point was passed.
#[must_use]
pub(crate) fn opens(action: &Action, run: &RunRecord, observed: &Observation) -> bool {
    let is_beyond = |version: &Version| is_one_way(&run.from, version);
    let (leaves, restarts) = match action {
        Action::StepDown { node } => (&node.name, false),
        Action::Release { pod, .. } => (&pod.name, true),
        Action::Record { record } => {
            let shuts = record.newest_active.as_ref().is_some_and(is_beyond);
            let is_shut = newest_leading(run, observed).is_some_and(is_beyond);
            return has_point_of_no_return_ahead(run) && shuts && !is_shut;
        }
        _ => return false,
    };
    let is_new = |pod: &Pod| {
        let version = observed.node(&pod.pod.name).and_then(NodeView::version);
        version.is_some_and(is_beyond)
    };
    let voters: Vec<&Pod> = observed.candidates_for_leader().collect();
    let alone = voters.iter().all(|pod| pod.pod.name == *leaves);
    // Restarting one of two voters forces an election, which the new server can win.
    let forces_election = run.target.replicas == 2 && run.kind().replaces_pods();
    let mut leaders = leadership::claimants(observed).peekable();
    // Without a leader, the recreated pod may restore the quorum and be elected on the new version.
    let leaderless = leaders.peek().is_none();
    let leads = leaders.any(|pod| pod.pod.name == *leaves);
    let another = voters
        .iter()
        .any(|pod| pod.pod.name != *leaves && is_new(pod));
    has_point_of_no_return_ahead(run)
        && ((restarts && (alone || leaderless || forces_election)) || (leads && another))
}

/// Corrects the run record after a step-down request was denied. baoctl records the new version as
/// having led before it sends the request. If an old server still leads, the new version has not
/// led, and a rollback is possible (`docs/facts/openbao.md` O1).
pub(crate) fn after_denied_step_down(world: &World<'_>) -> Option<Action> {
    let leading = leadership::leader(world.observed).ok()?.node.version()?;
    let recorded = world.run.newest_active.as_ref()?;
    let is_unused = is_one_way(leading, recorded) && world.history.pending_step_down().is_none();
    is_unused.then(|| Action::Record {
        record: Box::new(RunRecord {
            newest_active: Some(leading.clone()),
            ..world.run.clone()
        }),
    })
}

/// Returns the pod to upgrade to end an outage in which all voters are unsealed and run the old
/// version, but none can lead. The caller checks that there is no leader.
///
/// This happens if a new server became leader without baoctl noticing, and its pod was then
/// recreated on the old version because its ordinal is below the partition.
#[must_use]
pub(crate) fn pod_to_end_outage<'a>(run: &RunRecord, observed: &'a Observation) -> Option<&'a Pod> {
    let target = &run.target;
    let voters = observed.voters.known()?;
    let has_begun = target.is_image(voters.image.as_deref());
    let is_old = |pod: &Pod| {
        let node = observed.node(&pod.pod.name);
        node.is_some_and(|node| {
            let version = node.version();
            node.is_unsealed() && version.is_some_and(|it| is_one_way(it, &target.version))
        })
    };
    let all = voters.pods.len() == voters.replicas as usize && voters.pods.iter().all(is_old);
    let stranded = run.kind().replaces_pods() && has_begun && all;
    let last = voters.pods.iter().max_by_key(|pod| pod.ordinal);
    if !stranded {
        return None;
    }
    last
}

/// Halts if the target version can no longer become leader. Each pod moved to that version would
/// leave one fewer server that can lead.
#[must_use]
pub(crate) fn halt(world: &World<'_>) -> Option<Halt> {
    let target = &world.run.target.version;
    let newest = find_lockout(target, world.run, world.observed)?;
    Some(Halt::new(
        HaltReason::BeyondTheDoor,
        format!(
            "a {newest} server may have been leader, after which {target} servers can no longer \
             become leader; continuing would leave the cluster without a leader"
        ),
    ))
}

/// During a rollback across an irreversible upgrade, waits for an agreed leader while a newer
/// server is running. That server may have passed the point of no return without ever reporting
/// itself as leader (`docs/facts/openbao.md` O2).
#[must_use]
pub(crate) fn unknown(world: &World<'_>) -> Option<Decision> {
    let target = &world.run.target.version;
    let newer = world
        .observed
        .nodes
        .values()
        .filter_map(NodeView::version)
        .any(|version| is_one_way(target, version));
    let leaderless = leadership::leader(world.observed).err()?;
    newer.then(|| Decision::wait(leaderless))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::{fact::Fact, names::Pool, run::action::ReleaseBy},
    };

    fn opens_by(world: &Example, step_down: bool, ordinal: usize) -> bool {
        let pod = world.voters().pods[ordinal].pod.clone();
        let action = if step_down {
            Action::StepDown { node: pod }
        } else {
            Action::Release {
                pool: Pool::Voters,
                pod,
                by: ReleaseBy::Eviction,
            }
        };
        opens(&action, &world.run, &world.observed)
    }

    #[test]
    fn an_action_is_irreversible_if_it_can_make_a_new_version_server_leader() {
        let mut world = Example::three("2.6.2");
        assert!(!opens_by(&world, true, 0), "all are old");
        assert!(!opens_by(&world, false, 2), "a standby goes");
        world.replace(2);
        assert!(opens_by(&world, true, 0));
        assert!(opens_by(&world, false, 0));
        assert!(!opens_by(&world, false, 1), "the leader stays");
        let mut leaderless = Example::three("2.6.2");
        if let Fact::Known(answer) = &mut leaderless.node(0).leader {
            answer.is_self = false;
        }
        assert!(opens_by(&leaderless, false, 1), "it may be elected");
        let mut record = world.run.clone();
        record.newest_active = Some("2.7.2".parse().expect("a version"));
        let record = Action::Record {
            record: Box::new(record),
        };
        assert!(opens(&record, &world.run, &world.observed));
        world.run.newest_active = Some("2.7.2".parse().expect("a version"));
        assert!(!opens_by(&world, true, 0), "it is behind us");
        assert!(opens_by(&Example::of("2.6.2", 2), false, 1), "it may win");
        assert!(
            opens_by(&Example::of("2.6.2", 1), false, 0),
            "it comes back new"
        );
    }
}
