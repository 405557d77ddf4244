//! Completes the record of a chosen run: with the flags before the checks, and with what these have read.

use std::path::{Path, PathBuf};

use jiff::{SignedDuration, Timestamp};

use super::{
    ExistingFile, GivenWaivers, Intent,
    waivers::{self, Declared},
};
use crate::{
    decide::{
        facts::{data_version, leadership, versions::consent},
        run_choice::{
            Beginning,
            work::{Facts, Run},
        },
        safety::{checked_input, irreversible, services},
        steps::order_choice,
    },
    model::{
        check::waiver::Waiver,
        config::{checked_input::ConfigVersion, server_config::Server},
        names::ClusterRef,
        observation::Observation,
        run::{intent::StepDownVia, record::RunRecord},
        survey::Survey,
    },
};

/// Names the files of snapshots on the machine that runs the command.
pub(crate) trait SnapshotFiles {
    /// If `path` names a directory, returns a new file in it.
    fn path(&self, path: &Path, cluster: &ClusterRef, now: Timestamp) -> PathBuf;

    /// Returns a name like `file` that does not exist, and is not the `recorded` one.
    fn first_unused(&self, file: &Path, recorded: Option<&str>) -> PathBuf;
}

/// Stores the flags in the run. Returns the intent as it applies to this run.
pub(crate) fn apply_intent(
    run: &mut Run,
    mut intent: Intent,
    mut given: GivenWaivers,
    facts: Facts<'_>,
    declared: &Declared<'_>,
    files: &impl SnapshotFiles,
) -> Intent {
    let record = &mut *run.record;
    let observed = facts.beginning.observed;
    facts.beginning.user.clone_into(&mut intent.user);
    let stored = facts.beginning.cluster.run.known().and_then(Option::as_ref);
    waivers::end_outdated(record, &intent, &mut given, stored, declared);
    given
        .flags
        .extend(consent(&intent.versions, intent.one_way_limit, record));
    let is_recovery = record.is_cure() || continues_through_outage(record, observed);
    if is_recovery && leadership::find_followed(observed).is_none() {
        intent.snapshot = None;
    }
    if given.flags.contains(&Waiver::AcceptOneWay) && !run.resumed {
        let cures = record.cures.clone();
        data_version::drop_guess(record, &cures, observed, facts.evidence);
    }
    let avoids_existing_file = match intent.existing_file {
        ExistingFile::Refuse => run.resumed || record.restarts_for_config || record.is_cure(),
        ExistingFile::Avoid => true,
        ExistingFile::Overwrite => false,
    };
    apply_flags(
        record,
        &intent,
        &given,
        avoids_existing_file,
        &facts.beginning,
        files,
    );
    record.until_no_return = intent.until_no_return.unwrap_or(record.until_no_return);
    intent
}

/// Chooses the order of a new run's pods, and the Services that it tracks. Returns the reason for the order.
pub(crate) fn apply_survey(run: &mut Run, intent: &Intent, survey: &Survey) -> String {
    let mut reason = "chosen when the run started".to_owned();
    if run.resumed {
        return reason;
    }
    let record = &mut *run.record;
    if record.kind().replaces_pods() {
        (record.order, reason) = order_choice::choose(intent.order, record, survey);
    }
    if let Some(all) = survey.evidence.services.known() {
        record.services = services::to_track(all, &survey.observed);
    }
    reason
}

/// Notes what the checks have covered. `first` and `compared` are the reads from which the run was chosen.
pub(crate) fn mark_checked(
    run: &mut Run,
    first: &Observation,
    compared: Option<&[Server]>,
    survey: &Survey,
) {
    let record = &mut *run.record;
    if record.kind().has_user_template() {
        // The first read counts, so that a commit between two reads is checked again.
        run.checked.config = ConfigVersion::of(compared.unwrap_or(survey.servers()));
        record.target.config_written_at = run.checked.config.written_at();
    }
    // A cure is chosen before the checks, so it excuses them even if its server has recovered since.
    let had_leader = leadership::find_followed(&survey.observed).is_some()
        && (!record.is_cure() || leadership::is_claimed(first));
    record.lacks_checks &= !had_leader && record.abandoned.is_none();
    run.checked.servers = survey.servers().to_vec();
    run.checked.had_old_pod = record.kind().replaces_pods()
        && !run.resumed
        && !record.took_over
        && checked_input::has_old_pod(record, first);
}

/// Whether a reversible run that began without a snapshot has a server down. If no other server leads,
/// a snapshot that is added now would wait for the server that the run has yet to replace.
fn continues_through_outage(run: &RunRecord, observed: &Observation) -> bool {
    let (Some(stored), Some(voters)) = (observed.recorded_run(), observed.voters.known()) else {
        return false;
    };
    let ready = voters.pods.iter().filter(|it| it.ready).count();
    // A rollback postpones its snapshot until a server leads.
    run.abandoned.is_none()
        && stored.snapshot_wanted.is_none()
        && ready < voters.replicas as usize
        && !irreversible::is_ahead(run, observed)
}

/// Adds this invocation's waivers to the run, and decides which snapshot file it needs.
///
/// A resumed run avoids an existing file, which it may have written before it was killed. So does a run
/// that only applies a configuration, because a pipeline with a fixed name must not fail for that.
fn apply_flags(
    run: &mut RunRecord,
    intent: &Intent,
    given: &GivenWaivers,
    avoids_existing_file: bool,
    beginning: &Beginning<'_>,
    files: &impl SnapshotFiles,
) {
    let Beginning { observed, now, .. } = *beginning;
    for waiver in &given.flags {
        if !run.waives(waiver) {
            run.waivers.push(waiver.clone());
        }
    }
    for id in &given.accepted_doubts {
        if !run.accepts_doubt(*id) {
            run.accepted_doubts.push(*id);
        }
    }
    run.uses_step_down_job = intent.step_down == StepDownVia::Job;
    let stored = observed.recorded_run();
    let starts_rollback = run.abandoned.is_some() && stored.is_none_or(|it| it.abandoned.is_none());
    if starts_rollback
        && intent.snapshot.is_some()
        && !given.flags.contains(&Waiver::AllowNoSnapshot)
    {
        run.waivers.retain(|it| *it != Waiver::AllowNoSnapshot);
    }
    let snapshot = intent
        .snapshot
        .as_deref()
        .map(|it| files.path(it, &intent.cluster, now));
    if let Some(taken) = &run.snapshot {
        // The run already has a snapshot. Take a new one, which includes the later writes, only if
        // the old one is over an hour old, a rollback is starting, or a new one is already pending.
        // A different `--snapshot` name (for example, with a timestamp) is not enough.
        //
        // The new snapshot goes to a new file, even with `--force`. It is skipped if it would come
        // too late: in an upgrade, once a newer version has led and no irreversible step remains.
        let is_old = now.duration_since(taken.at) > SignedDuration::from_hours(1);
        let is_due = is_old || starts_rollback || run.pending_snapshot().is_some();
        run.snapshot_wanted = match &snapshot {
            Some(file) if is_due && !irreversible::is_too_late_for_snapshot(run, observed) => Some(
                files
                    .first_unused(file, Some(&taken.file))
                    .display()
                    .to_string(),
            ),
            _ => run.snapshot_wanted.as_ref().map(|_| taken.file.clone()),
        };
        return;
    }
    match &snapshot {
        Some(file) => {
            // Unless the run is known to be reversible, never overwrite an existing file: it may be
            // the only snapshot from before the point of no return.
            let is_protected = !irreversible::is_known_reversible(run, observed);
            let file = if is_protected || avoids_existing_file {
                files.first_unused(file, None)
            } else {
                file.clone()
            };
            run.snapshot_wanted = Some(file.display().to_string());
        }
        // No snapshot is needed, so clear the recorded path. A path stored in the cluster must not
        // decide where this machine writes.
        None if starts_rollback || run.waives(&Waiver::AllowNoSnapshot) => {
            run.snapshot_wanted = None;
        }
        None => {}
    }
}
