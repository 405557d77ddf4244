//! Decides whether the end of a pause may let the operator apply the spec.

use jiff::Timestamp;
use serde_json::json;

use crate::{
    decide::{
        facts::versions::is_reversible,
        run_choice::{pause::declared_upgrade, refusal::Refusal},
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        check::CheckId,
        cluster::Cluster,
        config::pending_spec::PendingSpec,
        image,
        image::is_same_image,
        operator::status::upgrade_status,
        version::Version,
        version_data::VersionData,
    },
};

/// Refuses to unpause an operator that would then upgrade the cluster without baoctl's checks and
/// consent. `templates` are the server images of the cluster's StatefulSets.
///
/// The operator only gets back a reversible upgrade that it had started before the pause.
pub(crate) fn refuse_to_unpause(
    cluster: &Cluster,
    templates: &[String],
    now: Timestamp,
) -> Result<(), Refusal> {
    let spec = &cluster.spec;
    if !unpauses(cluster) {
        return Ok(());
    }
    if upgrade_status(cluster).is_some_and(|it| it.is_overdue(now)) {
        let why = "cannot end the pause: the deadline of the operator's upgrade has passed, so it \
                   would report a failure and replace no more pods. The operator is still paused";
        return Err(Refusal::new(why).run(
            "To finish the upgrade with baoctl, which also ends the pause",
            declared_upgrade(cluster),
        ));
    }
    let current = cluster.current_version.as_deref();
    let has_image = templates.is_empty() || templates.iter().any(|it| is_rendered(cluster, it));
    let has_version = current.is_none_or(|it| is_same_version(it, &spec.version));
    if has_image && (has_version || continues_reversibly(cluster)) {
        return Ok(());
    }
    let target = match &spec.image {
        Some(image) if has_version => image,
        _ => &spec.version,
    };
    let steps = [NextStep::run(
        "To upgrade with baoctl, which also ends the pause",
        declared_upgrade(cluster),
    )];
    Err(Refusal::new(format!(
        "cannot end the pause: the spec declares {target}, and the operator would upgrade to it \
         without baoctl's checks, your consent or a snapshot. The operator is still paused"
    ))
    .steps(steps)
    .hint("Or revert spec.version and spec.image, and run this command again"))
}

/// Refuses to unpause an operator that would apply a change that can stop every server, and that no trial can
/// try. If the operator last saw no leader, the change may be the revert.
pub(crate) fn refuse_doubtful_spec(
    cluster: &Cluster,
    pending: &PendingSpec,
) -> Result<(), Refusal> {
    let has_no_spare = cluster.spec.replicas <= 2;
    let doubtful = [
        ("spec.audit", !pending.changed_devices.is_empty()),
        ("spec.unseal", pending.changes_seal),
    ];
    let field = (doubtful.into_iter())
        .find(|(field, is_fatal)| *is_fatal || has_no_spare && pending.fields.contains(*field));
    let has_leader = (cluster.operator())
        .and_then(|it| it.status.active_leader.as_ref())
        .is_some_and(|it| !it.is_empty());
    if !has_leader || !unpauses(cluster) {
        return Ok(());
    }
    let Some((field, _)) = field else {
        return Ok(());
    };
    Err(Refusal::new(format!(
        "cannot end the pause: the operator would apply the change to {field} without a trial, \
         and a mistake in it would stop the cluster. The operator is still paused"
    ))
    .hint("Revert that change, and run this command again")
    .run(
        "Or, once you have tried the change on another cluster",
        Command::baoctl("resume", &cluster.reference).flag("--ignore-check", CheckId::OperatorSpec),
    ))
}

/// The step that unpauses the operator without baoctl.
pub(crate) fn unpause_by_hand(cluster: &Cluster) -> NextStep {
    let patch = Command::kubectl(&cluster.reference.namespace, "patch openbaocluster")
        .arg(&cluster.reference.name)
        .merge_patch(&json!({ "spec": { "paused": false } }));
    NextStep::run(
        "To unpause the operator, which then applies the spec without baoctl's checks",
        patch,
    )
}

/// Whether the end of the pause lets an operator reconcile again.
fn unpauses(cluster: &Cluster) -> bool {
    cluster.is_reconciled() && cluster.is_paused() && cluster.paused_without_request() != Some(true)
}

fn is_same_version(a: &str, b: &str) -> bool {
    match (a.parse::<Version>(), b.parse::<Version>()) {
        (Ok(a), Ok(b)) => a == b,
        _ => a == b,
    }
}

/// Whether a pod template with this image matches the spec. The operator's default image has the
/// version as its tag.
fn is_rendered(cluster: &Cluster, template: &str) -> bool {
    match &cluster.spec.image {
        Some(declared) => is_same_image(template, declared),
        None => image::tag(template)
            .filter(|tag| tag.parse::<Version>().is_ok())
            .is_none_or(|tag| is_same_version(tag, &cluster.spec.version)),
    }
}

/// Whether the operator has started the declared upgrade, and the cluster can return from it.
fn continues_reversibly(cluster: &Cluster) -> bool {
    let (Some(from), Some(to)) = (&cluster.current_version, cluster.operator_upgrade()) else {
        return false;
    };
    match (from.parse(), to.parse()) {
        (Ok(older), Ok(newer)) => {
            is_same_version(to, &cluster.spec.version)
                && is_reversible(VersionData::built_in(), &older, &newer)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::{Example, image},
        model::run::{intent::Order, pause::PauseRequest},
    };

    fn paused(mut cluster: Cluster) -> Cluster {
        cluster.operated().spec.paused = Some(true);
        cluster.pause_requested = Some(PauseRequest {
            by: "jane".to_owned(),
            at: "2026-11-28T12:00:00Z".parse().expect("a time"),
            reason: None,
            paused_before: None,
        });
        cluster
    }

    #[test]
    fn a_pause_ends_only_if_the_spec_declares_what_runs() {
        for (current, version, declared, ends) in [
            (Some("2.6.1"), "2.6.1", Some("2.6.1"), true),
            (Some("2.6.1"), "v2.6.1", None, true),
            (None, "2.6.1", None, true),
            (Some("2.6.1"), "2.6.2", None, false),
            (Some("2.6.1"), "2.7.2", Some("2.6.1"), false),
            (Some("2.6.1"), "2.6.1", Some("2.7.2"), false),
            (None, "2.7.2", None, false),
        ] {
            let mut cluster = paused(Example::three("2.6.1").cluster().clone());
            cluster.current_version = current.map(str::to_owned);
            cluster.spec.version = version.to_owned();
            cluster.spec.image = declared.map(image);
            let verdict = refuse_to_unpause(&cluster, &[image("2.6.1")], Timestamp::UNIX_EPOCH);
            assert_eq!(verdict.is_ok(), ends, "{current:?} {version} {declared:?}");
        }
    }

    #[test]
    fn a_pause_keeps_a_change_that_can_stop_a_serving_cluster() {
        for (field, replicas, changes_seal, leader, ends) in [
            ("spec.audit", 1, false, Some("prod-0"), false),
            ("spec.audit", 1, false, None, true),
            ("spec.audit", 3, false, Some("prod-0"), true),
            ("spec.resources", 1, false, Some("prod-0"), true),
            ("spec.unseal", 3, false, Some("prod-0"), true),
            ("spec.unseal", 3, true, Some("prod-0"), false),
        ] {
            let mut cluster = paused(Example::three("2.6.1").cluster().clone());
            cluster.spec.replicas = replicas;
            cluster.operated().status.active_leader = leader.map(str::to_owned);
            let pending = PendingSpec {
                fields: [field.to_owned()].into(),
                changes_seal,
                ..PendingSpec::default()
            };
            let verdict = refuse_doubtful_spec(&cluster, &pending);
            assert_eq!(verdict.is_ok(), ends, "{field} {replicas} {leader:?}");
        }
    }

    #[test]
    fn the_operator_gets_back_only_its_own_reversible_upgrade() {
        for (started, declared, ends) in [
            ("2.6.3", "2.6.3", true),
            ("2.6.3", "2.7.2", false),
            ("2.7.2", "2.7.2", false),
        ] {
            let mut world = Example::under_way("2.6.2", Order::LeaderLast);
            let mut cluster = paused(world.cluster().clone());
            let upgrade = cluster
                .operated()
                .status
                .upgrade
                .as_mut()
                .expect("an upgrade");
            upgrade.target_version = started.to_owned();
            cluster.spec.version = declared.to_owned();
            cluster.spec.image = Some(image(declared));
            let verdict = refuse_to_unpause(&cluster, &[image(started)], Timestamp::UNIX_EPOCH);
            assert_eq!(verdict.is_ok(), ends, "{started} {declared}");
        }
    }
}
