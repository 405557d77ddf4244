//! Checks of the pair of versions.

use super::{Preflight, config::judge_replaced, is_before_point_of_no_return, plugins, seal};
use crate::{
    decide::{
        diagnosis::{another_target, restore_path},
        facts::{
            downtime, image_version,
            versions::{is_one_way, known_bad, removed_storage, stops_before_the_door, vulnerable},
        },
        operator::rendering,
        safety::irreversible,
    },
    model::{
        check_id,
        finding::{Finding, Verdict},
        next_step::NextStep,
        record_supplement::RecordSupplement,
        run_kind::TargetSource,
        version::Version,
        waiver::Waiver,
    },
};

pub(super) fn check(
    preflight: &Preflight<'_>,
    supplement: &RecordSupplement,
    findings: &mut Vec<Finding>,
) {
    let run = preflight.run;
    let (from, to) = (&run.from, &run.target.version);
    // Going back to the version a run came from is its own way out, for as long
    // as no node of the target was ever active.
    let back = run.abandoned.is_some() && from == to;
    findings.push(Finding::pass(
        check_id::VERSION_SEMVER,
        format!("{from} to {to}"),
    ));
    findings.push(image_tag(preflight, to));
    findings.push(if to < from {
        downgrade(preflight, supplement)
    } else if let Some(newest) = irreversible::shut_by(to, run, &preflight.survey.observed) {
        Finding::fail(
            check_id::VERSION_NO_DOWNGRADE,
            format!(
                "a {newest} server has been the leader, so a {to} server can no longer become \
                 leader"
            ),
        )
        .steps(after_point_of_no_return(preflight, supplement))
    } else {
        Finding::pass(
            check_id::VERSION_NO_DOWNGRADE,
            if back {
                "the run rolls back to its original version"
            } else if from == to {
                "the version does not change"
            } else {
                "the target version is newer"
            },
        )
    });
    findings.push(match known_bad(from, to) {
        Some(why) => Finding::fail(check_id::VERSION_KNOWN_BAD_PAIR, why),
        None if is_refused_by_operator(preflight) => Finding::warn(
            check_id::VERSION_KNOWN_BAD_PAIR,
            "the operator refuses this upgrade, so you cannot hand it over. Its reason, that \
             standbys cannot forward requests across versions, is fixed in OpenBao 2.6.3",
        ),
        None => Finding::pass(check_id::VERSION_KNOWN_BAD_PAIR, "no known problem"),
    });
    findings.push(one_way(preflight, from, to));
    findings.push(seal::removed(preflight));
    findings.push(storage(preflight));
    findings.push(plugins::check(preflight));
    findings.push(match vulnerable(to).filter(|_| !back) {
        Some(why) => {
            Finding::warn(check_id::VERSION_VULNERABLE, why).remedy("Upgrade to a later release")
        }
        None => Finding::pass(check_id::VERSION_VULNERABLE, "no known vulnerability"),
    });
    // A server may say any number.
    let steps = to.line().1.saturating_sub(from.line().1);
    findings.push(if to.major() == from.major() && steps > 1 {
        Finding::warn(
            check_id::VERSION_SKIPPED_MINOR,
            format!("the upgrade spans {steps} minor versions"),
        )
        .remedy("Read the upgrade notes of every version in between")
    } else {
        Finding::pass(check_id::VERSION_SKIPPED_MINOR, "none")
    });
    findings.push(if to.major() > from.major() {
        Finding::warn(
            check_id::VERSION_MAJOR,
            format!(
                "the major version changes from {} to {}",
                from.major(),
                to.major()
            ),
        )
        .remedy("Read the upgrade notes")
    } else {
        Finding::pass(check_id::VERSION_MAJOR, "unchanged")
    });
}

fn downgrade(preflight: &Preflight<'_>, supplement: &RecordSupplement) -> Finding {
    const ID: &str = check_id::VERSION_NO_DOWNGRADE;
    let run = preflight.run;
    let (from, to) = (&run.from, &run.target.version);
    if run.kind().target_source() != TargetSource::Template {
        return Finding::fail(ID, format!("{to} is older than {from}"))
            .steps(by_snapshot(preflight, supplement, to));
    }
    let message = format!(
        "the template has {to} and the pods run {from}, so any pod that restarts is downgraded"
    );
    Finding::fail(ID, message).remedy(format!(
        "Set the image back to {from} now, for example by rolling the Helm release back to that \
         revision. Returning to {to} requires a snapshot from before the upgrade"
    ))
}

fn image_tag(preflight: &Preflight<'_>, to: &Version) -> Finding {
    const ID: &str = check_id::VERSION_IMAGE_TAG;
    let image = &preflight.run.target.image;
    if image.is_empty() {
        return Finding::fail(
            ID,
            "the target image cannot be derived from the current image",
        )
        .remedy("Specify the image with --image");
    }
    let observed = &preflight.survey.observed;
    if let Some(tag) = image_version::contradiction(image, to, observed) {
        return Finding::fail(
            ID,
            format!("{image} is tagged {tag}, but the target version is {to}"),
        )
        .remedy("Specify the image of the target version with --image");
    }
    match image_version::by_tag(image, observed) {
        Some(_) => Finding::pass(ID, image.clone()),
        None => Finding::warn(
            ID,
            format!("the tag of {image} does not indicate a version"),
        )
        .remedy("baoctl checks the version that each server reports after it starts"),
    }
}

fn one_way(preflight: &Preflight<'_>, from: &Version, to: &Version) -> Finding {
    const ID: &str = check_id::VERSION_ONE_WAY_PAIR;
    if !is_one_way(from, to) {
        return Finding::pass(ID, "the upgrade is reversible");
    }
    if stops_before_the_door(preflight.run) {
        return Finding::pass(
            ID,
            "the run stops before the irreversible step, which you confirm when you continue",
        );
    }
    if !is_before_point_of_no_return(preflight) {
        return Finding::pass(
            ID,
            format!(
                "the upgrade is already irreversible: a {from} server can no longer become leader"
            ),
        );
    }
    let accepted = preflight.run.waivers.contains(&Waiver::AcceptOneWay)
        || preflight.intent.waives(&Waiver::AcceptOneWay);
    let when = if downtime::is_unavoidable(preflight.run) {
        "with fewer than three servers, that can happen at the first new pod"
    } else {
        "baoctl delays that until the last step-down"
    };
    let what = format!(
        "the upgrade is irreversible once a {to} server becomes leader, because no {from} server \
         can lead after that; {when}"
    );
    if accepted {
        Finding::warn(ID, format!("{what}; you accepted this"))
    } else if preflight.invoker.asked {
        Finding::warn(
            ID,
            format!("{what}; baoctl asks you to confirm this separately"),
        )
    } else {
        Finding::fail(ID, what).remedy(
            "Pass --accept-one-way, or run the upgrade in a terminal and confirm at the prompt. \
             --yes does not confirm an irreversible upgrade",
        ).needs("--accept-one-way")
    }
}

/// Forward to what was given up, or by a snapshot.
fn after_point_of_no_return(
    preflight: &Preflight<'_>,
    supplement: &RecordSupplement,
) -> Vec<NextStep> {
    let run = preflight.run;
    let mut steps = another_target::forward(run, &preflight.intent.cluster);
    steps.extend(by_snapshot(preflight, supplement, &run.from));
    steps
}

/// The data is not backward compatible: an older version gets that of a
/// snapshot, or none.
fn by_snapshot(
    preflight: &Preflight<'_>,
    supplement: &RecordSupplement,
    older: &Version,
) -> Vec<NextStep> {
    let snapshot = restore_path::restorable(preflight.run, supplement).snapshot;
    restore_path::next_steps(older, snapshot.as_ref(), &preflight.intent.cluster)
}

/// Whether a check is not waived by its id: it has a flag of its own, or there
/// is no way on at all.
pub(super) fn is_not_waived_by_id(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    match finding.id.as_str() {
        check_id::VERSION_ONE_WAY_PAIR => is_before_point_of_no_return(preflight),
        check_id::VERSION_NO_DOWNGRADE => {
            let to = &preflight.run.target.version;
            irreversible::shut_by(to, preflight.run, &preflight.survey.observed).is_some()
        }
        // A run that cannot tell whose claims these are could delete the wrong ones.
        check_id::COLOURS_VOLUMES => preflight.resuming && finding.verdict == Verdict::Unknown,
        check_id::BACKUP_SNAPSHOT | check_id::CLUSTER_PAUSED_BY | check_id::CLUSTER_MIGRATION => {
            true
        }
        _ => false,
    }
}

fn is_refused_by_operator(preflight: &Preflight<'_>) -> bool {
    let (run, cluster) = (preflight.run, preflight.survey.observed.cluster.known());
    cluster.is_some_and(|it| rendering::is_refused(run, it))
}

fn storage(preflight: &Preflight<'_>) -> Finding {
    const ID: &str = check_id::VERSION_REMOVED_STORAGE;
    let to = &preflight.run.target.version;
    let removed = removed_storage(&preflight.run.from, to);
    if removed.is_empty() {
        return Finding::pass(ID, "the target version removes no storage type");
    }
    judge_replaced(preflight, ID, |servers| {
        let reported = servers
            .iter()
            .find_map(|it| it.reported.as_ref()?.storage.as_deref());
        match servers[0].next.storage.as_deref().or(reported) {
            Some(kind) if removed.contains(&kind) => {
                Finding::fail(ID, format!("{to} does not include {kind} storage")).remedy(
                    "Migrate to Raft storage first. Otherwise, the server exits with `unknown \
                     storage type`",
                )
            }
            Some(kind) => Finding::pass(ID, format!("storage {kind}")),
            None => Finding::skipped(ID, "the storage type is unknown; see workload.storage"),
        }
    })
}
