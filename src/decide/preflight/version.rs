//! Checks of the current and target versions.

use super::{
    Intent, Preflight, UpgradeLine, access::denies_downgrade, config::evaluate_pending, doubt,
    is_before_point_of_no_return, read_only, seal, with_image,
};
use crate::{
    decide::{
        diagnosis::{another_target, restore_path},
        facts::{
            data_version, downtime, image_version,
            versions::{
                NAMED_ADVISORIES, is_one_way, may_be_one_way, missing_fixes, stops_before_the_door,
            },
        },
        platform,
        run_choice::swap_tag,
        safety::irreversible,
    },
    model::{
        advice::next_step::NextStep,
        check::{
            CheckId,
            finding::{Finding, Verdict},
            missing_flag::MissingFlag,
            one_way_limit::OneWayLimit,
            remark::Remark,
            waiver::Waiver,
        },
        fact::Fact,
        run::{record::RunRecord, run_kind::TargetSource},
        version::Version,
        version_data::{Feature, VersionData},
    },
};

const NEWER_DATA: &str = "Use a newer baoctl, or pass newer facts with --version-data FILE";

/// Warns about changes in behavior, except those of a type of mount that is known to be unused.
pub(super) fn behavior(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionBehavior;
    let data = &preflight.intent.versions;
    let backends = preflight.survey.backends.as_ref().and_then(Fact::known);
    let all = backends.filter(|it| it.is_complete());
    let may_use =
        |kind: &str| all.is_none_or(|all| all.mounted.iter().any(|it| it.plugin.name == kind));
    let rows = data.behavior_changes(&preflight.run.from, &preflight.run.target.version);
    let relevant = rows
        .iter()
        .filter(|it| it.mount_type.as_deref().is_none_or(may_use));
    let has_backup = &preflight.survey.has_key_backup;
    let relevant =
        relevant.filter(|it| !it.affects_key_backups || *has_backup != Fact::Known(false));
    let changes: Vec<&str> = relevant.map(|it| &*it.change).collect();
    if changes.is_empty() {
        return Finding::pass(ID, "no known change");
    }
    let message = changes.join("; ");
    let (verdict, evidence) = match has_backup {
        Fact::Known(true) => (Verdict::Fail, "the cluster stores such a backup".to_owned()),
        Fact::Unknown(why)
            if affects_key_backups(preflight.intent, preflight.run, preflight.resuming)
                && !read_only::applies(preflight)
                && !preflight.survey.login_deferred =>
        {
            (
                Verdict::Unknown,
                format!("baoctl could not look for such a backup in a snapshot: {why}"),
            )
        }
        _ => return Finding::warn(ID, message),
    };
    if doubt::is_recovery(preflight) {
        return Finding::warn(ID, message);
    }
    Finding::new(ID, verdict, format!("{message}; {evidence}"))
        .remedy(
            "Save the backup first. bao operator rotate-keys -backup-retrieve prints it, with \
             -target=recovery for recovery keys",
        )
        .into_doubt()
}

/// Whether the upgrade makes backups of key shares unreadable, and no earlier command of the run has checked that.
pub(crate) fn affects_key_backups(intent: &Intent, run: &RunRecord, is_resumed: bool) -> bool {
    let rows = intent
        .versions
        .behavior_changes(&run.from, &run.target.version);
    (!is_resumed || run.lacks_checks) && rows.iter().any(|it| it.affects_key_backups)
}

/// Warns about known vulnerabilities in the target. A rollback passes, but its message still lists
/// the missing fixes.
pub(super) fn check_advisories(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionVulnerable;
    let data = &preflight.intent.versions;
    let to = &preflight.run.target.version;
    let (message, remedy) = match missing_fixes(data, to) {
        Some(message) => {
            let fixed = data.first_fixed(to).map(ToString::to_string);
            let fixed = fixed.as_deref().unwrap_or("a later release");
            (
                message,
                format!("To get every known fix, upgrade to {fixed}"),
            )
        }
        None if data.covers(to) => return Finding::pass(ID, "no known vulnerability"),
        None => (
            format!(
                "baoctl knows nothing about {to}, including its vulnerabilities and removed \
                 features"
            ),
            NEWER_DATA.to_owned(),
        ),
    };
    if is_rollback(preflight.run) {
        return Finding::pass(ID, message);
    }
    let ids = Some(data.advisories(to)).filter(|ids| ids.len() > NAMED_ADVISORIES);
    let list = ids.map(|ids| NextStep::detail(format!("Review {}", ids.join(", "))));
    Finding::warn(ID, message).remedy(remedy).steps(list)
}

/// Whether the version from which the run starts comes only from a tag.
fn is_guess(preflight: &Preflight<'_>) -> bool {
    let is_down =
        !preflight.run.cures.is_empty() || data_version::needs_volume(&preflight.survey.observed);
    let read = [&preflight.survey.data_version, &preflight.run.newest_active];
    is_down
        && !preflight.resuming
        && read
            .into_iter()
            .flatten()
            .all(|it| *it != preflight.run.from)
}

/// Without the data's version, baoctl prints no command that takes the irreversible step.
fn on_a_guess(preflight: &Preflight<'_>, finding: Finding) -> Finding {
    let from = &preflight.run.from;
    let to = &preflight.run.target.version;
    if finding.missing_flags.is_empty() || !is_guess(preflight) {
        return finding;
    }
    let message = format!(
        "the data's version was not read, and if it is still {from}, the upgrade to {to} is \
         irreversible"
    );
    Finding::fail(finding.id, message).remedy(format!(
        "Return to the template that last served. If that has {to}, pass --accept-one-way={} \
         --allow-no-snapshot",
        OneWayLimit::of(to)
    ))
}

fn downgrade(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionNoDowngrade;
    let run = preflight.run;
    let from = &run.from;
    let to = &run.target.version;
    if is_guess(preflight) {
        let message = format!(
            "the template has {to}, but the data may belong to {from}, and no server shows its \
             version"
        );
        return Finding::fail(ID, message).remedy("Return to the template that last served");
    }
    if run.kind().has_user_template()
        && from.line() == to.line()
        && !preflight.intent.versions.is_irreversible(to, from)
    {
        let message = format!(
            "{to} is older than {from}, which the pods run. OpenBao does not support downgrades, \
             although baoctl knows of no change to the data between these versions"
        );
        return Finding::fail(ID, message).remedy(format!(
            "Set the image back to {from}, because any pod that restarts gets the template's \
             version\nTo revert anyway, pass --ignore-check {ID}, and take a snapshot with \
             --snapshot"
        ));
    }
    if preflight.intent.subject.is_proposed()
        || run.kind().target_source() != TargetSource::Template
    {
        let mut finding = Finding::fail(ID, format!("{to} is older than {from}"));
        if denies_downgrade(preflight) {
            finding = finding.remedy(format!(
                "The operator allows no downgrade. Prefer a later release to {to}"
            ));
        } else if from.line() == to.line() && !preflight.intent.versions.is_irreversible(to, from) {
            if preflight.run.waives(&finding.waiver()) {
                return finding;
            }
            let cluster = &preflight.intent.cluster;
            let downgrade = UpgradeLine::of(run, cluster)
                .command()
                .flag("--ignore-check", ID)
                .flag("--snapshot", format!("{}-{from}.snap", cluster.name));
            finding = finding.run(
                "OpenBao does not support downgrades, but baoctl knows of no change to the data \
                 between these versions. To go back and keep all writes",
                downgrade,
            );
        }
        return finding.steps(by_snapshot(preflight, to));
    }
    let message = format!(
        "the template has {to} and the pods run {from}, so any pod that restarts is downgraded"
    );
    if !preflight.run.cures.is_empty() && is_one_way(to, from) {
        let message =
            format!("a {from} server has been the leader, so a {to} server can no longer lead");
        return Finding::fail(ID, message)
            .remedy(format!("Keep {from}, and correct only the other values"))
            .steps(by_snapshot(preflight, to));
    }
    Finding::fail(ID, message).remedy(format!(
        "Set the image back to {from} now, for example by rolling the Helm release back to that \
         revision. Returning to {to} requires a snapshot from before the upgrade"
    ))
}

pub(super) fn image_tag(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionImageTag;
    let data = &preflight.intent.versions;
    let run = preflight.run;
    let to = &run.target.version;
    let image = &run.target.image;
    let discontinued = |image: &str| {
        let row = data.discontinued(image, &run.from, to)?;
        let message = format!(
            "OpenBao does not publish images like {image} for {} and later ({data})",
            row.since
        );
        Some((message, &*row.instead))
    };
    if image.is_empty() {
        if let Some((message, instead)) = run.from_image.as_deref().and_then(discontinued) {
            return Finding::fail(ID, message)
                .remedy(instead)
                .run("Specify the image", with_image(preflight, "IMAGE"));
        }
        return Finding::fail(
            ID,
            "the target image cannot be derived from the current image",
        )
        .run("Specify the image", with_image(preflight, "IMAGE"));
    }
    let observed = &preflight.survey.observed;
    if let Some(tag) = image_version::contradiction(image, to, observed) {
        return Finding::fail(
            ID,
            format!("{image} is tagged {tag}, but the target version is {to}"),
        )
        .run(
            "Specify the image of the target version",
            with_image(
                preflight,
                swap_tag(image, &tag, to).as_deref().unwrap_or("IMAGE"),
            ),
        );
    }
    if let Some(finding) = platform::checks::check_target(preflight) {
        return finding;
    }
    // Only warn about an image that OpenBao does not publish, because the user may have built it.
    if let Some((message, instead)) = discontinued(image) {
        return Finding::warn(ID, message).remedy(instead);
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

/// Handles an upgrade that is irreversible according to the `--version-data` file, but not
/// according to the built-in data. A run tracks a point of no return only from the built-in data,
/// and a `resume` without the file would not know about this one.
///
/// The check therefore refuses to start such an upgrade. If the new version has already led, it
/// refuses a rollback, and only warns about finishing the upgrade.
pub(super) fn added_irreversible_step(
    preflight: &Preflight<'_>,
    data: &VersionData,
) -> Option<Finding> {
    const ID: CheckId = CheckId::VersionOneWayPair;
    let run = preflight.run;
    let from = &run.from;
    let to = &run.target.version;
    let is_added = |older: &Version, newer: &Version| {
        data.is_irreversible(older, newer) && !is_one_way(older, newer)
    };
    let led = irreversible::newest_led(run, &preflight.survey.observed);
    if let Some(led) = led.filter(|led| is_added(to, led)) {
        let message = format!(
            "a {led} server has been the leader, so a {to} server can no longer become leader"
        );
        return Some(Finding::fail(ID, message).remedy(format!(
            "Finish the upgrade to {led}. Returning to {to} requires a snapshot from before the \
             upgrade"
        )));
    }
    if !is_added(from, to) {
        return None;
    }
    if led.is_some_and(|led| !data.is_irreversible(led, to)) {
        let message = format!("the upgrade is already irreversible, so do not roll back to {from}");
        return Some(Finding::warn(ID, message));
    }
    let message = format!(
        "the upgrade from {from} to {to} is irreversible, and this baoctl release can protect \
         only the irreversible steps in its built-in data"
    );
    Some(
        Finding::fail(ID, message)
            .remedy(format!("Use a baoctl release that knows {to}"))
            .remedy(
                "Alternatively, omit --version-data and pass --snapshot FILE. baoctl then treats \
                 the upgrade as reversible, so ignore any advice to roll back",
            ),
    )
}

/// The finding of an upgrade that needs consent. `what` describes its risk.
fn require_consent(preflight: &Preflight<'_>, limit: Option<OneWayLimit>, what: &str) -> Finding {
    const ID: CheckId = CheckId::VersionOneWayPair;
    let to = &preflight.run.target.version;
    let is_accepted = preflight.run.waives(&Waiver::AcceptOneWay);
    if is_accepted {
        return Finding::warn(ID, format!("{what}; you accepted this"))
            .remark(Remark::AcceptedOneWay);
    }
    // Once a proposed template is applied, any restart makes the upgrade, so a later prompt is too late.
    let intent = preflight.intent;
    if intent.is_asked || intent.has_person && !intent.subject.is_proposed() {
        return Finding::warn(ID, format!("{what}; the upgrade asks you to confirm this"))
            .remark(Remark::OneWayToConfirm);
    }
    let flag = MissingFlag::AcceptOneWay(Some(OneWayLimit::of(to)));
    let accepted = limit.map(|it| format!("; you have accepted only upgrades up to {it}"));
    Finding::fail(ID, format!("{what}{}", accepted.unwrap_or_default()))
        .remedy(format!("To accept it, pass {flag}"))
        .needs(flag)
}

fn one_way(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionOneWayPair;
    let from = &preflight.run.from;
    let to = &preflight.run.target.version;
    let data = &preflight.intent.versions;
    let limit = preflight.intent.one_way_limit;
    if let Some(finding) = added_irreversible_step(preflight, data) {
        return finding;
    }
    if !is_one_way(from, to) {
        if let Some(finding) = seal::one_way(preflight) {
            return finding;
        }
        let left = preflight.run.leaves();
        if let Some(newer) = Some(left.max(to)).filter(|it| left != to && !data.covers(it)) {
            let message = if may_be_one_way(data, from, to) {
                format!("baoctl knows nothing about {newer}, so the upgrade may be irreversible")
            } else {
                format!("baoctl knows nothing about {newer}, so a rollback from it is untested")
            };
            if irreversible::enters_unknown_version(data, preflight.run, &preflight.survey.observed)
            {
                return require_consent(preflight, limit, &message);
            }
            return Finding::warn(ID, message).remedy(format!("Read the release notes of {newer}"));
        }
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
    let when = if downtime::is_unavoidable(preflight.run) {
        "with fewer than three servers, that can happen at the first new pod"
    } else {
        "baoctl delays that until the last step-down"
    };
    let what = format!(
        "the upgrade is irreversible once a {to} server becomes leader, because no {from} server \
         can lead after that; {when}"
    );
    require_consent(preflight, limit, &what)
}

/// The next steps for a rollback that comes too late: finish the upgrade, or restore a snapshot.
fn after_point_of_no_return(preflight: &Preflight<'_>) -> Vec<NextStep> {
    let run = preflight.run;
    let mut steps = another_target::suggest_finishing(run, &preflight.intent.cluster);
    steps.extend(by_snapshot(preflight, &run.from));
    steps
}

/// The steps to return to an older version. The data is not backward compatible, so that requires
/// restoring a snapshot.
fn by_snapshot(preflight: &Preflight<'_>, older: &Version) -> Vec<NextStep> {
    let snapshot = restore_path::restorable(preflight.run).snapshot;
    let has_operator = !preflight.run.kind().has_user_template();
    restore_path::next_steps(
        older,
        snapshot.as_ref(),
        &preflight.intent.cluster,
        restore_path::Downgrade::of(has_operator, &preflight.survey.observed),
    )
}

fn is_refused_by_operator(preflight: &Preflight<'_>) -> bool {
    let run = preflight.run;
    let cluster = preflight.survey.observed.cluster.known();
    cluster.is_some_and(|it| it.refuses_upgrade(&run.from, &run.target.version))
}

pub(super) fn storage(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::VersionRemovedStorage;
    let data = &preflight.intent.versions;
    let to = &preflight.run.target.version;
    let removed = data.removed(Feature::Storage, &preflight.run.from, to);
    if removed.is_empty() {
        return Finding::pass(ID, "the target version removes no storage type");
    }
    evaluate_pending(preflight, ID, |servers| {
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

pub(super) fn semver(preflight: &Preflight<'_>) -> Finding {
    let run = preflight.run;
    let from = &run.from;
    let to = &run.target.version;
    Finding::pass(CheckId::VersionSemver, format!("{from} to {to}"))
}

pub(super) fn no_downgrade(preflight: &Preflight<'_>) -> Finding {
    let run = preflight.run;
    let from = &run.from;
    let to = &run.target.version;
    if to < from {
        downgrade(preflight)
    } else if let Some(newest) = irreversible::find_lockout(to, run, &preflight.survey.observed) {
        Finding::fail(
            CheckId::VersionNoDowngrade,
            format!(
                "a {newest} server may have been the leader, after which a {to} server can no \
                 longer become leader"
            ),
        )
        .steps(after_point_of_no_return(preflight))
    } else if is_rollback(run) {
        Finding::pass(
            CheckId::VersionNoDowngrade,
            "the run rolls back to its original version",
        )
    } else if from == to {
        Finding::pass(CheckId::VersionNoDowngrade, "the version does not change")
            .remark(Remark::SameVersion)
    } else {
        Finding::pass(CheckId::VersionNoDowngrade, "the target version is newer")
    }
}

pub(super) fn known_bad_pair(preflight: &Preflight<'_>) -> Finding {
    let run = preflight.run;
    match preflight
        .intent
        .versions
        .bad_pair(&run.from, &run.target.version)
    {
        Some(why) => Finding::fail(CheckId::VersionKnownBadPair, why),
        None if is_refused_by_operator(preflight) => Finding::warn(
            CheckId::VersionKnownBadPair,
            "the operator refuses this upgrade, so you cannot hand it over. Its reason, that \
             standbys cannot forward requests across versions, is fixed in OpenBao 2.6.3",
        ),
        None => Finding::pass(CheckId::VersionKnownBadPair, "no known problem"),
    }
}

pub(super) fn one_way_pair(preflight: &Preflight<'_>) -> Finding {
    on_a_guess(preflight, one_way(preflight))
}

pub(super) fn skipped_minor(preflight: &Preflight<'_>) -> Finding {
    let run = preflight.run;
    let from = &run.from;
    let to = &run.target.version;
    // Saturate, because a server can report any version number.
    let steps = to.line().1.saturating_sub(from.line().1);
    if to.major() == from.major() && steps > 1 {
        Finding::warn(
            CheckId::VersionSkippedMinor,
            format!("the upgrade spans {steps} minor versions"),
        )
        .remedy("Read the upgrade notes of every version in between")
    } else {
        Finding::pass(CheckId::VersionSkippedMinor, "none")
    }
}

pub(super) fn major(preflight: &Preflight<'_>) -> Finding {
    let run = preflight.run;
    let from = &run.from;
    let to = &run.target.version;
    if to.major() > from.major() {
        Finding::warn(
            CheckId::VersionMajor,
            format!(
                "the major version changes from {} to {}",
                from.major(),
                to.major()
            ),
        )
        .remedy("Read the upgrade notes")
    } else {
        Finding::pass(CheckId::VersionMajor, "unchanged")
    }
}

/// Whether the run returns to its original version.
fn is_rollback(run: &RunRecord) -> bool {
    run.abandoned.is_some() && run.from == run.target.version
}
