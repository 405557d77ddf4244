//! The next steps after a halt, for each reason and each state of the cluster.

use std::time::Duration;

use serde_json::json;

use super::{
    another_target, config_advice, halt_cause::Diagnosis, obstacles::obstacles, restore_path,
};
use crate::{
    decide::{
        facts::{leadership, members::promotion, pod_failure, start_steps_done::is_unrecorded},
        platform,
        safety::{gates, idle, irreversible, leader_candidates, pod_deletion::ClaimAtRisk},
        steps::{chart_partition, hung_step_down},
        waiting::blocked_eviction,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        blue_green::hook::HookJob,
        check::CheckId,
        fact::Fact,
        kubernetes::chart_hold::switch_to_on_delete,
        names::{ClusterRef, PodName},
        observation::Observation,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
            halt_cause::HaltCause,
            record::RunRecord,
            upgrade_line::UpgradeLine,
        },
        server::connection_failure::ConnectionFailure,
    },
};

/// The minimum `--start-timeout` to suggest for a pod that did not start in time.
const LONGER: Duration = Duration::from_mins(30);

const AFTER_THE_FIX: &str = "Fix the error above, then run";
const THEN: &str = "Then run";

/// A run that has halted, and what was observed afterwards.
pub(crate) struct Halted<'a> {
    pub halt: &'a Halt,
    /// Whether the OpenBao image may be the cause, because nothing points to another container or
    /// to the server's environment.
    pub image_in_question: bool,
    pub cluster: &'a ClusterRef,
    pub run: &'a RunRecord,
    pub observed: &'a Observation,
}

impl Halted<'_> {
    /// The remedies of the assessment, followed by the commands that continue or undo the run.
    pub(crate) fn after(&self, diagnosis: Diagnosis, start_timeout: Duration) -> Vec<NextStep> {
        let own = match self.halt.cause {
            _ if diagnosis.is_lasting => {
                // A blue/green rollback removes green, and with it a problem in green.
                let rollback = if self.run.kind().changes_membership() {
                    self.rollback()
                } else {
                    None
                };
                let resume = self.to_resume("When the cluster is healthy, run");
                [resume].into_iter().chain(rollback).collect()
            }
            Some(cause) => self.after_cause(cause, start_timeout),
            None => self.next_steps(start_timeout),
        };
        let mut steps = diagnosis.remedies;
        steps.retain(|step| {
            let is_same =
                |it: &NextStep| it == step || it.command.is_some() && it.command == step.command;
            !own.iter().any(is_same)
        });
        steps.dedup();
        // The commands that only show details come last.
        let (details, mut steps): (Vec<_>, Vec<_>) = steps
            .into_iter()
            .partition(|it| it.command.as_ref().is_some_and(Command::only_reads));
        steps.extend(own);
        steps.extend(details);
        steps
    }

    /// The next steps after a halt whose cause is known. The usual steps for its reason are added
    /// only if a pod does not start, because they would otherwise restart a working server.
    fn after_cause(&self, cause: HaltCause, start_timeout: Duration) -> Vec<NextStep> {
        let waive =
            |description, id| NextStep::run(description, self.resume().flag("--ignore-check", id));
        let is_about_a_start = matches!(
            self.halt.reason,
            HaltReason::CrashLoop | HaltReason::PodNotReady | HaltReason::Sealed
        );
        let mut steps = Vec::from_iter(cause.remedy());
        match cause {
            HaltCause::Plugin | HaltCause::Seal if is_about_a_start => {
                steps.extend(self.next_steps(start_timeout));
            }
            HaltCause::Seal if self.halt.reason == HaltReason::WaitedTooLong => steps.extend([
                self.to_resume(THEN),
                waive(
                    "Only if you know that the new pods can use the seal",
                    CheckId::BaoSealService,
                ),
            ]),
            HaltCause::Plugin => {
                // A running server neither reads a corrected stanza nor downloads a plugin.
                steps.extend(self.restarts(self.new_standbys()));
                steps.push(self.to_resume(THEN));
            }
            HaltCause::Seal => steps.push(self.to_resume(THEN)),
            HaltCause::Claim => {
                steps.extend(ClaimAtRisk::remedy(self.cluster));
                steps.push(self.to_resume("When the pod has a claim that outlives it, run"));
            }
            HaltCause::Replacement => steps.extend([
                self.to_resume(AFTER_THE_FIX),
                waive(
                    "Only if you know that the pod can return",
                    CheckId::WorkloadReplacement,
                ),
            ]),
            HaltCause::OutdatedChecks => steps.extend(self.next_steps(start_timeout)),
            HaltCause::Unstable => {
                steps.push(self.to_resume(
                    "Correct the cause, such as a probe, sidecar or memory limit in the pod \
                     template. Then run",
                ));
                steps.extend(self.rollback());
                steps.extend(self.diagnosis());
            }
            HaltCause::Mount => {
                steps.push(self.to_resume("When the mounts work, run"));
                steps.extend(self.rollback());
                steps.push(waive(
                    "To continue without checking the mounts",
                    CheckId::VersionRemovedPlugins,
                ));
                steps.extend(self.diagnosis());
            }
            HaltCause::StepDownJob => steps.extend([
                self.to_resume(AFTER_THE_FIX),
                NextStep::run(
                    "To continue without the Job",
                    self.resume().flag("--step-down-via", "direct"),
                ),
            ]),
            HaltCause::OwnRequest => steps.extend([
                self.to_resume(AFTER_THE_FIX),
                NextStep::run(
                    "To continue with another OpenBao token",
                    self.resume().words("--token-file FILE"),
                ),
            ]),
        }
        steps
    }

    /// The next steps after the halt, in this order: the fixes and the command to continue, the
    /// alternatives, and the diagnostic commands.
    pub(crate) fn next_steps(&self, start_timeout: Duration) -> Vec<NextStep> {
        let Self {
            halt,
            run,
            observed,
            ..
        } = *self;
        // Start with any other problems that would block a resumed run. Skip them if this run has
        // lost its lock, Lease or record, or if the cluster is gone.
        let mut steps = if halt.is_by_another() {
            Vec::new()
        } else {
            obstacles(halt.pod.as_ref(), run, observed)
        };
        // If the halt names no pod, the run timed out waiting for a client write.
        if halt.reason == HaltReason::NotCaughtUp
            && halt.pod.is_none()
            && idle::cannot_write(observed)
        {
            let with_token = self.resume().words("--token-file FILE");
            steps.extend([
                idle::remedy(),
                self.to_resume(THEN),
                NextStep::run("Or let baoctl write", with_token),
            ]);
            return steps;
        }
        if self.replace_kept_server().is_none() {
            steps.extend(self.repair());
        }
        steps.extend(self.no_old_leader());
        steps.extend(self.rollback());
        let failure = halt
            .pod
            .as_ref()
            .and_then(|it| self.observed.node(it)?.connection_failure());
        let may_clear = !failure.is_some_and(ConnectionFailure::is_permanent);
        if may_clear
            && matches!(
                halt.reason,
                HaltReason::PodNotReady | HaltReason::NotCaughtUp
            )
        {
            let minutes = (start_timeout * 2).max(LONGER).as_secs() / 60;
            let command = self.resume().flag("--start-timeout", format!("{minutes}m"));
            steps.push(NextStep::run("To wait longer", command));
        }
        steps.extend(self.diagnosis());
        steps
    }

    /// The command that continues the run. If the cluster has no run record, the command starts the
    /// upgrade again, because `resume` would exit 0 and do nothing.
    fn resume(&self) -> Command {
        let stored = self.observed.cluster.known().map(|cluster| &cluster.run);
        if matches!(stored, Some(Fact::Known(None))) {
            UpgradeLine::to_start(self.run, self.cluster)
        } else {
            self.run.resume_command(self.cluster)
        }
    }

    fn to_resume(&self, description: impl Into<String>) -> NextStep {
        NextStep::run(description, self.resume())
    }

    fn baoctl(&self, description: &str, subcommand: &'static str) -> NextStep {
        NextStep::run(description, Command::baoctl(subcommand, self.cluster))
    }

    fn kubectl(&self, words: &'static str) -> Command {
        Command::kubectl(&self.cluster.namespace, words)
    }

    fn to_delete(&self, description: impl Into<String>, pod: &PodName) -> NextStep {
        NextStep::run(description, self.kubectl("delete pod").arg(pod))
    }

    fn has_leader(&self) -> bool {
        leadership::leader(self.observed).is_ok()
    }

    /// Whether the upgrade can still be rolled back, but the leader's step-down could make it
    /// irreversible by electing a server of the new version.
    fn is_at_point_of_no_return(&self) -> bool {
        leadership::leader(self.observed).is_ok_and(|leader| {
            let node = leader.pod.pod.clone();
            irreversible::is_ahead(self.run, self.observed)
                && irreversible::opens(&Action::StepDown { node }, self.run, self.observed)
        })
    }

    /// The steps that address this halt reason: usually a fix, then the command to resume.
    #[expect(clippy::too_many_lines, reason = "one arm for each halt reason")]
    fn repair(&self) -> Vec<NextStep> {
        let Self {
            halt,
            cluster,
            run,
            observed,
            ..
        } = *self;
        let pod = halt.pod.as_ref();
        let then = |mut steps: Vec<NextStep>, description: &str| {
            steps.push(self.to_resume(description));
            steps
        };
        match halt.reason {
            HaltReason::ImagePullFailed | HaltReason::CrashLoop if !self.image_in_question => {
                vec![self.to_resume(AFTER_THE_FIX)]
            }
            HaltReason::ImagePullFailed
            | HaltReason::CrashLoop
            | HaltReason::UnexpectedRevision => {
                let changes_settings =
                    run.kind().has_user_template() && run.from == run.target.version;
                let mut steps = vec![self.to_resume(
                    if halt.reason == HaltReason::CrashLoop && changes_settings {
                        "If the new values are the cause, correct or revert them. Then run"
                    } else if halt.reason == HaltReason::CrashLoop {
                        "When the server starts, run"
                    } else {
                        "When the image is correct and available, run"
                    },
                )];
                // Suggest another image only if switching to it can help. It cannot in a blue/green
                // upgrade, which would need a new green StatefulSet, or in a restart or rollback,
                // whose image is fixed. There must also be a leader: without one, only a rollback
                // may replace a pod.
                let keeps_image = run.kind().changes_membership() || run.is_restart();
                if !keeps_image && run.abandoned.is_none() && self.has_leader() {
                    steps.push(another_target::with_another_image(run, cluster));
                }
                steps
            }
            HaltReason::TargetChanged if is_unrecorded(observed) => {
                vec![self.baoctl("Nothing was started. To see the cluster's state", "status")]
            }
            HaltReason::TargetChanged => {
                if let Some(step) = another_target::to_corrected_spec(run, observed) {
                    return vec![step];
                }
                let steps = another_target::requested_rollback(run, observed, cluster);
                then(
                    steps.into_iter().collect(),
                    &another_target::resume_condition(run, observed),
                )
            }
            HaltReason::TemplateNotRendered => vec![
                self.to_resume(
                    "Check that the operator is running and can verify the image, if the cluster \
                     requires that. Then run",
                ),
                NextStep::run(
                    "To continue without the operator, which can then restart every pod again \
                     when it returns",
                    self.resume()
                        .flag("--ignore-check", CheckId::OperatorTemplate),
                ),
            ],
            HaltReason::CannotLead => then(
                self.restarts(leader_candidates::that_could_not(observed)),
                THEN,
            ),
            // Suggest a restart: when the leader's pod exits, leadership moves as in a step-down.
            HaltReason::StepDownIgnored | HaltReason::StepDownFailed => {
                let is_ignored = halt.reason == HaltReason::StepDownIgnored;
                match pod {
                    Some(pod) if is_ignored || !self.has_leader() => then(
                        vec![self.to_delete("To move leadership, restart this server", pod)],
                        THEN,
                    ),
                    _ => vec![self.to_resume(AFTER_THE_FIX)],
                }
            }
            HaltReason::LockLost | HaltReason::LeaseLost => self.lock_lost(),
            HaltReason::ClusterGone => Vec::new(),
            HaltReason::LeaderNotFirst | HaltReason::NotReplaced if self.descends() => {
                let leader = leadership::leader(observed).ok();
                let can_move = halt.reason == HaltReason::LeaderNotFirst
                    && leader.is_some_and(|it| {
                        chart_partition::immovable_leader(observed, it.pod).is_none()
                    });
                let again = can_move.then(|| self.to_resume("To try again"));
                again
                    .into_iter()
                    .chain([switch_to_on_delete(cluster), self.to_resume(THEN)])
                    .collect()
            }
            HaltReason::LeaderNotFirst => {
                let seen = observed.cluster.known();
                vec![
                    if seen.is_some_and(|cluster| cluster.rolling_upgrade().is_some()) {
                        self.to_resume("To try again")
                    } else {
                        // The record was removed, so nothing is unfinished.
                        let order = run.kind().replaces_pods().then_some("leader-last");
                        let line = UpgradeLine {
                            order,
                            ..UpgradeLine::of(run, cluster)
                        };
                        let command = line.command().words(run.verify_flag());
                        NextStep::run("To upgrade in an order that works with any leader", command)
                    },
                ]
            }
            HaltReason::VotersAreNoPods | HaltReason::Sealed => vec![self.to_resume(THEN)],
            // The assessment reports no member's role while a blue/green run changes them.
            HaltReason::NotVoter => {
                let members = observed.membership.known();
                let pod = if run.kind().changes_membership() {
                    pod
                } else {
                    None
                };
                then(Vec::from_iter(pod.map(|it| promotion(it, members))), THEN)
            }
            HaltReason::BeyondTheDoor | HaltReason::NoWayBack => {
                let mut steps = another_target::suggest_finishing(run, cluster);
                if irreversible::find_lockout(&run.from, run, observed).is_some() {
                    steps.extend(restore_path::next_steps(
                        &run.from,
                        run.snapshot.as_ref(),
                        cluster,
                        restore_path::Downgrade::of(!run.kind().has_user_template(), observed),
                    ));
                }
                steps
            }
            HaltReason::HookFailed => vec![
                self.to_resume("Fix what the hook found, then run it again"),
                another_target::require_git_revert(
                    self.baoctl("To remove green instead", "upgrade abort"),
                    run,
                    observed.cluster.known(),
                ),
            ],
            HaltReason::VerifyFailed if is_unrecorded(observed) => {
                vec![self.to_resume("Nothing was changed. Fix the failure, then run")]
            }
            HaltReason::VerifyFailed => vec![
                self.to_resume("Fix the failure, then run"),
                NextStep::run(
                    "To continue without verification",
                    Command::baoctl("resume", cluster).arg("--no-verify"),
                ),
            ],
            HaltReason::HookNotOurs => {
                let command = self
                    .kubectl("delete job")
                    .arg(HookJob::name_of(&cluster.name));
                then(
                    vec![NextStep::run(
                        "If that Job is no longer needed, delete it",
                        command,
                    )],
                    THEN,
                )
            }
            HaltReason::VolumesOwned => {
                then(platform::advice::keep_volumes(run, observed, cluster), THEN)
            }
            HaltReason::VolumesLeft => {
                let command =
                    Command::baoctl("upgrade bluegreen", cluster).arg("--delete-leftover-volumes");
                let description = "To delete those volumes with their data, and continue";
                vec![
                    NextStep::run(description, command.words(run.verify_flag())),
                    self.to_resume("Or remove the claims yourself, then run"),
                ]
            }
            HaltReason::NodeLost => {
                let node = pod.and_then(|pod| observed.pod(pod)?.node.as_deref());
                vec![self.to_resume(format!("When {} is back, run", node.unwrap_or("the node")))]
            }
            HaltReason::EvictionBlocked => {
                then(blocked_eviction::advice(run, observed, cluster), THEN)
            }
            HaltReason::NotInitialized
            | HaltReason::NodeIdChanged
            | HaltReason::ServiceMismatch => {
                config_advice::steps(halt, cluster, run, &self.resume())
            }
            HaltReason::NoLeader => {
                let hung = hung_step_down::suspect(run, observed).map(|pod| {
                    let pod = &pod.pod.name;
                    let description = format!(
                        "{pod} does not respond, but the other voters still follow it. If clients \
                         cannot write, restart it"
                    );
                    self.to_delete(description, pod)
                });
                then(Vec::from_iter(hung), AFTER_THE_FIX)
            }
            HaltReason::Denied if self.is_at_point_of_no_return() => vec![
                NextStep::note(format!(
                    "Act soon: if the leader fails now, a {} server takes over and you can no \
                     longer roll back",
                    run.target.version
                )),
                self.to_resume(AFTER_THE_FIX),
                NextStep::run(
                    "To continue with another OpenBao token",
                    self.resume().words("--token-file FILE"),
                ),
            ],
            HaltReason::SnapshotFailed => {
                let mut steps = vec![self.to_resume(AFTER_THE_FIX)];
                if observed.recorded_run().is_some() && !irreversible::is_ahead(run, observed) {
                    let resume = Command::baoctl("resume", cluster).words(run.verify_flag());
                    let waived = resume.arg("--allow-no-snapshot");
                    steps.push(NextStep::run("To continue without a snapshot", waived));
                }
                steps
            }
            HaltReason::Unpaused => {
                vec![self.to_resume("Make sure that nothing unpauses the operator again, then run")]
            }
            HaltReason::NoQuorumMargin
            | HaltReason::NotMember
            | HaltReason::RecordLost
            | HaltReason::LeaseUnavailable
            | HaltReason::WorkloadChanged
            | HaltReason::ForeignNode
            | HaltReason::Unschedulable
            | HaltReason::PodRefused
            | HaltReason::VolumeFailed
            | HaltReason::NetworkFailed
            | HaltReason::StuckTerminating
            | HaltReason::PodNotReady
            | HaltReason::NotCaughtUp
            | HaltReason::NotReplaced
            | HaltReason::Denied
            | HaltReason::Unobservable
            | HaltReason::WaitedTooLong => vec![self.to_resume(AFTER_THE_FIX)],
        }
    }

    fn new_standbys(&self) -> impl Iterator<Item = &PodName> {
        let sets = self.observed.workloads();
        let new = sets.flat_map(move |set| {
            set.pods
                .iter()
                .filter(move |pod| gates::is_new(pod, set, self.run))
        });
        new.map(|it| &it.pod.name)
            .filter(|pod| self.observed.node(pod).is_none_or(|it| !it.is_active()))
    }

    /// The steps to restart the servers that cannot lead, one at a time because each is a voter.
    fn restarts<'p>(&'p self, others: impl Iterator<Item = &'p PodName>) -> Vec<NextStep> {
        let first = self.halt.pod.as_ref();
        let others = others.filter(|other| Some(*other) != first);
        let mut before = None;
        let step = |pod| {
            let description = match before.replace(pod) {
                None => format!("Fix the error in the log of {pod}, then restart it"),
                Some(before) => format!("When {before} is serving again, restart {pod}"),
            };
            self.to_delete(description, pod)
        };
        first.into_iter().chain(others).map(step).collect()
    }

    fn lock_lost(&self) -> Vec<NextStep> {
        let mut steps = vec![self.baoctl("To see who holds the lock", "status")];
        let seen = self.observed.cluster.known();
        let lock = seen.and_then(|cluster| cluster.lock());
        let lock = lock.filter(|lock| !lock.is_baoctl() && lock.may_be_taken_over());
        let stored = seen.and_then(|cluster| cluster.run.known()?.as_ref());
        if self.halt.reason == HaltReason::LockLost && lock.is_some() {
            let command = Command::baoctl("resume", self.cluster).arg("--take-over");
            steps.push(NextStep::run(
                "To take over from the operator and finish the upgrade",
                command,
            ));
        } else if stored.is_some_and(|stored| stored.id == self.run.id) {
            steps.push(self.to_resume("If no other process is running the upgrade, run"));
        }
        steps
    }

    /// The steps for a `NoLeader` halt that an irreversible upgrade may have caused: once a server
    /// of the new version has been the leader, no server of the old version can be. Empty for any
    /// other halt.
    fn no_old_leader(&self) -> Vec<NextStep> {
        let Self {
            halt,
            run,
            observed,
            ..
        } = *self;
        let kept = self.replace_kept_server();
        let is_open = run.kind().replaces_pods()
            && (kept.is_some() || irreversible::may_have_led(run, observed).is_some());
        if halt.reason == HaltReason::NoLeader && run.abandoned.is_some() && is_open {
            let note = NextStep::note(format!(
                "If the logs contain \"failed to load response wrapping policy\", no {} server \
                 can lead again, and the rollback cannot finish",
                run.from
            ));
            let forward = another_target::suggest_finishing(run, self.cluster);
            return kept
                .into_iter()
                .flatten()
                .chain([note])
                .chain(forward)
                .collect();
        }
        let pod = irreversible::pod_to_end_outage(run, observed);
        if halt.reason != HaltReason::NoLeader {
            return Vec::new();
        }
        let Some(pod) = pod else {
            return Vec::new();
        };
        // With `OnDelete`, delete the pod, because a partition would switch to `RollingUpdate`.
        let replace = if run.kind().uses_partition() || self.descends() {
            let held = json!({ "spec": { "updateStrategy": {
                "type": "RollingUpdate", "rollingUpdate": { "partition": pod.ordinal },
            } } });
            let set = observed.set_of(&pod.pod.name).map_or("", |set| &set.name);
            self.kubectl("patch statefulset")
                .arg(set)
                .merge_patch(&held)
        } else {
            self.kubectl("delete pod").arg(&pod.pod.name)
        };
        let from = &run.from;
        let to = &run.target.version;
        let description = format!(
            "If the logs contain \"failed to load response wrapping policy\", a {to} server has \
             led and no {from} server can lead again. Upgrade one pod, and the next if no leader \
             is elected within 20 seconds"
        );
        vec![NextStep::run(description, replace), self.to_resume(THEN)]
    }

    /// The steps that replace a crashing server which the rollback of an irreversible upgrade keeps.
    fn replace_kept_server(&self) -> Option<[NextStep; 2]> {
        let run = self.run;
        let name = self.halt.pod.as_ref()?;
        let pod = self.observed.pod(name)?;
        let set = self.observed.set_of(name)?;
        let is_kept = self.halt.reason == HaltReason::NoLeader
            && irreversible::is_being_undone(run)
            && pod_failure::has_exited(pod)
            && !run.target.is_image(pod.image.as_deref())
            && run.target.is_image(set.image.as_deref());
        let description = format!(
            "If the new server has never been unsealed, it has not led. To return to {}",
            run.from
        );
        is_kept.then(|| {
            [
                NextStep::run(description, self.kubectl("delete pod").arg(name)),
                self.to_resume(THEN),
            ]
        })
    }

    fn descends(&self) -> bool {
        self.observed
            .voters
            .known()
            .is_some_and(|set| chart_partition::descends(self.run, set))
    }

    /// The rollback, if it is possible and could help.
    fn rollback(&self) -> Option<NextStep> {
        let Self {
            halt,
            run,
            observed,
            ..
        } = *self;
        let is_about_a_pod = matches!(
            halt.reason,
            HaltReason::ImagePullFailed
                | HaltReason::CrashLoop
                | HaltReason::UnexpectedRevision
                | HaltReason::Unschedulable
                | HaltReason::PodRefused
                | HaltReason::VolumeFailed
                | HaltReason::NetworkFailed
                | HaltReason::NodeLost
                | HaltReason::PodNotReady
                | HaltReason::Sealed
                | HaltReason::CannotLead
        );
        // A blue/green rollback removes the green servers, so it also clears these problems.
        let is_about_green = run.kind().changes_membership()
            && matches!(
                halt.reason,
                HaltReason::ForeignNode
                    | HaltReason::NotMember
                    | HaltReason::NotCaughtUp
                    | HaltReason::NotReplaced
                    | HaltReason::VolumesLeft
            );
        let is_rejected = halt.reason == HaltReason::VerifyFailed
            && run.abandoned.is_none()
            && !is_unrecorded(observed);
        let is_denied = halt.reason == HaltReason::Denied && self.is_at_point_of_no_return();
        let status = observed.cluster.known().and_then(|it| it.blue_green());
        let is_too_late = irreversible::find_lockout(&run.from, run, observed).is_some()
            || (run.blue_green.as_ref().zip(status))
                .is_some_and(|(colours, status)| status.removes_blue(&colours.green));
        // Without a leader, a rollback may replace only a pod that is failing because of its image.
        let is_replaced = matches!(
            halt.reason,
            HaltReason::ImagePullFailed | HaltReason::CrashLoop
        );
        let is_possible = (self.has_leader() || is_replaced && self.image_in_question)
            && !is_too_late
            && run.from != run.target.version;
        // If the cause is not the image, it must be fixed first: a rollback also recreates the pod,
        // and would hit the same problem.
        let would_recur =
            halt.reason.is_of_the_surroundings() || is_replaced && !self.image_in_question;
        let when = if would_recur && run.kind().replaces_pods() {
            " after the fix"
        } else {
            ""
        };
        ((is_about_a_pod || is_about_green || is_rejected || is_denied) && is_possible)
            .then(|| another_target::suggest_rollback(run, self.cluster, when))
            .map(|step| another_target::require_git_revert(step, run, observed.cluster.known()))
    }

    /// The read-only commands that help to find the cause.
    fn diagnosis(&self) -> Vec<NextStep> {
        let Self {
            halt,
            run,
            observed,
            ..
        } = *self;
        let mut steps = Vec::new();
        // Skip `NotVoter`: kubectl shows nothing about Raft voters.
        if let Some(pod) = halt.pod.as_ref()
            && halt.reason != HaltReason::NotVoter
        {
            let command = match (halt.reason, observed.set_of(pod)) {
                (HaltReason::CannotLead | HaltReason::StepDownIgnored, _) => {
                    self.kubectl("logs").arg(pod)
                }
                (_, Some(set)) if observed.pod(pod).is_none() => {
                    self.kubectl("describe statefulset").arg(&set.name)
                }
                _ => self.kubectl("describe pod").arg(pod),
            };
            steps.push(NextStep::run("For details", command));
        }
        let seen = observed.cluster.known().zip(observed.voters.known());
        if seen.is_some_and(|(cluster, voters)| {
            !platform::advice::list_replaced_by_unpausing(run, cluster, voters).is_empty()
        }) {
            steps.push(self.baoctl(
                "Before you unpause the operator, check which pods that would replace",
                "status",
            ));
        }
        if !self.has_leader() {
            steps.push(self.baoctl("To see the state of each server", "status"));
        }
        steps
    }
}
