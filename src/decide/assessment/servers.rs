//! Diagnoses a single server. At most one problem is reported for each: the cause, not its
//! symptoms.

use jiff::SignedDuration;

use crate::{
    decide::{
        facts::{
            absence, leadership, members,
            pod_failure::{self, Class},
            pod_state,
            server_log::{self, Logged},
            storage_advice::Release,
            unseal,
        },
        safety::seal::stall_message,
    },
    model::{
        advice::{command::Command, evidence_line::EvidenceLine, next_step::NextStep},
        assessment::{Problem, ProblemId},
        config::server_config,
        evidence::{Evidence, TestRead},
        fact::Fact,
        kubernetes::workload::{ContainerState, Pod},
        log_cause::LogCause,
        names::{PodName, Pool},
        observation::Observation,
        repair::Goal,
        run::halt_cause::HaltCause,
        server::{
            connection_failure::ConnectionFailure,
            node::{Health, NodeView},
        },
    },
};

/// The kubelet marks the pod of a restarted container as not Ready within this time.
const STATUS_DELAY: SignedDuration = SignedDuration::from_secs(10);

const RAISE_THRESHOLD: &str = "If autopilot removed it, raise dead_server_last_contact_threshold \
                               above the time that a restart takes";

/// The standbys that have not applied everything that the leader has committed.
pub(crate) fn find_lagging(observed: &Observation) -> impl Iterator<Item = &Pod> {
    let committed = find_committed(observed);
    let pods = observed.workloads().flat_map(|set| &set.pods);
    pods.filter(move |pod| {
        let node = observed.node(&pod.pod.name).filter(|it| !it.is_active());
        let applied = node.and_then(NodeView::applied_index);
        applied.is_some_and(|applied| Some(applied) < committed)
    })
}

fn find_committed(observed: &Observation) -> Option<u64> {
    let leader = observed.node(&leadership::find_followed(observed)?)?;
    leader.leader.known()?.committed_index
}

/// Whether the server has a symptom that a log could explain: it does not start, it has not been
/// unsealed or has not joined, it has no leader, it does not replicate, or it did not serve a test
/// read. The leader's log explains why another server does not replicate.
pub(crate) fn shows_symptom(pod: &Pod, context: Context<'_>) -> bool {
    let name = &pod.pod.name;
    let Context { observed, evidence } = context;
    let is_stuck = |pod: &PodName| context.not_replicating(pod).is_some();
    match observed.node(name).and_then(|node| node.health.known()) {
        _ if evidence.external_seal.is_some()
            && leadership::find_stalled(observed) == Some(pod) =>
        {
            true
        }
        _ if context.infrastructure(name).is_some() => false,
        _ if pod_failure::to_blame(pod).is_some()
            || context.recent_exits(name).next().is_some() =>
        {
            true
        }
        None => {
            pod_failure::classify_server(pod) == Some(Class::CrashLoop)
                || pod_failure::has_exited(pod)
                || context.is_starting(name)
                || context.may_hang_in_setup(pod)
        }
        Some(health) if !health.initialized => leadership::is_claimed(observed),
        Some(health) if health.sealed => health.keys.is_none(),
        Some(_) if !leadership::is_claimed(observed) || is_stuck(name) => true,
        Some(health) if !health.standby && observed.nodes.keys().any(is_stuck) => true,
        Some(_) => (evidence.reads.get(name)).is_some_and(|read| *read != TestRead::Served),
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    pub(crate) observed: &'a Observation,
    pub(crate) evidence: &'a Evidence,
}

impl<'a> Context<'a> {
    pub(super) fn problem(self, name: &PodName) -> Option<Problem> {
        use ProblemId::{Empty, NotReplicating, Sealed, StartFailing, Unavailable};
        let mut problem = self
            .infrastructure(name)
            .or_else(|| self.recovery_mode(name))
            .or_else(|| self.differs(name))
            .or_else(|| self.find_stall(name))
            .or_else(|| self.seal_migration(name))
            .or_else(|| self.failed_setup(name))
            .or_else(|| self.find_unwritable(name))
            .or_else(|| self.assess_health(name))?;
        // These problems are only symptoms.
        let is_symptom = matches!(
            problem.id,
            Empty | NotReplicating | Sealed | StartFailing | Unavailable
        );
        let health = self.observed.node(name).and_then(|it| it.health.known());
        let awaits_keys = health.is_some_and(|it| it.initialized && it.keys.is_some());
        if is_symptom && !awaits_keys && problem.logged.is_none() {
            let is_new = |it: &EvidenceLine| !matches!(it, EvidenceLine::PodState(state) if problem.message.contains(state));
            let mut evidence = self.unexplained(name);
            evidence.retain(is_new);
            problem.evidence.extend(evidence);
        } else if awaits_keys {
            problem
                .evidence
                .extend(self.last_kill(name).map(EvidenceLine::Other));
        }
        Some(problem)
    }

    pub(crate) fn responds(self, name: &PodName) -> bool {
        self.observed
            .node(name)
            .is_some_and(|it| it.health.known().is_some())
    }

    /// The step that applies a chart cluster's values after the user has made the `change`.
    pub(super) fn apply_values(self, change: &str) -> NextStep {
        match self
            .observed
            .cluster
            .known()
            .zip(self.evidence.servers().first())
        {
            Some((cluster, server)) => Release { cluster, server }.apply(change),
            None => NextStep::note(format!("{change}, and apply them")),
        }
    }

    /// Whether a server's first container runs, but has not opened its listener.
    pub(super) fn is_starting(self, name: &PodName) -> bool {
        let is_running = |pod: &Pod| {
            matches!(pod.container, ContainerState::Running { .. })
                && pod.restarts == 0
                && !pod.container_ready
                && !pod.terminating
        };
        self.observed.pod(name).is_some_and(is_running)
            && self.infrastructure(name).is_none()
            && self
                .observed
                .node(name)
                .is_none_or(|it| it.health.known().is_none())
    }

    /// Whether a server that was Ready still runs, but responds to neither its probe nor baoctl.
    pub(super) fn is_frozen(self, pod: &Pod) -> bool {
        let ContainerState::Running {
            since: Some(started),
        } = pod.container
        else {
            return false;
        };
        !pod.ready
            && !pod.container_ready
            && !pod.terminating
            && !self.responds(&pod.pod.name)
            && pod
                .ready_since
                .is_some_and(|it| it.duration_since(started) > STATUS_DELAY)
            && leadership::find_followed(self.observed).is_some_and(|it| it != pod.pod.name)
    }

    fn recovery_mode(self, name: &PodName) -> Option<Problem> {
        let server = server_config::find(self.evidence.servers(), name)?;
        if !server.running.as_ref()?.is_in_recovery_mode || self.responds(name) {
            return None;
        }
        let message =
            format!("{name} runs in recovery mode, so it serves no requests and has no vote");
        let values = server
            .next
            .is_in_recovery_mode
            .then(|| self.apply_values("Remove -recovery from server.extraArgs in your values"));
        let restart = NextStep::run(
            "To leave that mode, restart the pod. Then run baoctl status again",
            self.kubectl("delete pod").arg(name),
        );
        let problem = Problem {
            may_clear: false,
            ..Problem::new(ProblemId::Unavailable, message)
        };
        Some(problem.steps(values).steps([restart]))
    }

    /// The log line that shows that a standby can never catch up, because its Raft log has another history.
    pub(super) fn divergence(self, name: &PodName) -> Option<&'a String> {
        self.log(name)
            .iter()
            .rfind(|it| it.contains(server_log::NO_COMMON_ENTRY))
    }

    fn differs(self, name: &PodName) -> Option<Problem> {
        let repair = self
            .evidence
            .repair
            .as_ref()
            .filter(|it| !it.reinitializes())?;
        let marker = repair.marker.as_ref()?;
        let leader = leadership::find_followed(self.observed)?;
        let has_marker = |pod| self.evidence.markers.get(pod)?.known().copied();
        // Another server may lack the marker only because it is behind.
        let is_comparable = marker.pod.as_ref() == Some(name)
            || find_lagging(self.observed).all(|it| it.pod.name != *name);
        let cancel = Goal::Cancel.command(&self.observed.cluster.known()?.reference, "");
        (is_comparable && has_marker(&leader)? && !has_marker(name)?).then(|| {
            Problem::new(
                ProblemId::DataDiffers,
                format!(
                    "{name} serves the snapshot of a failed restore, but the leader {leader} has \
                     the old data"
                ),
            )
            .steps([NextStep::run(
                "To keep the old data, and block that server",
                cancel,
            )])
        })
    }

    fn find_unwritable(self, name: &PodName) -> Option<Problem> {
        // The error is out of date if the server works. Its log may have been read for another reason.
        let has_symptom =
            !leadership::is_claimed(self.observed) || self.assess_health(name).is_some();
        if !has_symptom {
            return None;
        }
        let logged = server_log::unwritable_volume(self.log(name))?;
        let problem = if logged.cause == LogCause::FullVolume {
            let fix = "Expand its PersistentVolumeClaim, or remove files such as audit logs. Keep \
                       vault.db, raft/, node-id and baoctl-*. The server then continues";
            Problem::new(
                ProblemId::VolumeFull,
                format!("the Raft volume of {name} is full"),
            )
            .steps([NextStep::note(fix)])
        } else {
            broken_volume(format!("{name} cannot store entries: {}", logged.what))
        };
        Some(self.because(problem, name, logged))
    }

    fn find_stall(self, name: &PodName) -> Option<Problem> {
        let seal = self.evidence.external_seal.as_ref()?;
        let pod = leadership::find_stalled(self.observed).filter(|it| it.pod.name == *name)?;
        let line = server_log::unfinished_setup(self.log(name))?;
        let problem = Problem::new(ProblemId::SealStalled, stall_message(pod, seal));
        Some(
            problem
                .evidence([EvidenceLine::log(None, line)])
                .steps(HaltCause::Seal.remedy()),
        )
    }

    fn assess_health(self, name: &PodName) -> Option<Problem> {
        let node = self.observed.node(name);
        let pod = self.observed.pod(name).filter(|pod| !pod.terminating);
        match (pod, node.and_then(|node| node.health.known())) {
            (Some(pod), None) if pod_failure::class(pod).is_some() => {
                Some(self.explain_failure(pod))
            }
            // Kubernetes reports a crash loop only later, and not while a slow start is repeated.
            (Some(pod), None) if pod_failure::has_exited(pod) && self.has_lasting_cause(name) => {
                Some(self.explain_exit(name, &format!("{name} has exited")))
            }
            (Some(_), Some(health)) if !health.initialized => Some(empty(name)),
            (Some(_), Some(health))
                if self.evidence.temporary.get(name) == Some(&Fact::Known(true)) =>
            {
                Some(self.temporary(name, health))
            }
            (Some(_), Some(health)) if health.sealed => Some(self.explain_seal(name, health)),
            (Some(pod), Some(_)) => self
                .cut_off(name)
                .or_else(|| self.ahead(name))
                .or_else(|| self.missed_election(name))
                .or_else(|| self.too_old(name))
                .or_else(|| self.not_serving(name))
                .or_else(|| self.incomplete_read(name))
                .or_else(|| self.not_replicating(name))
                .or_else(|| pod_failure::class(pod).map(|_| self.explain_failure(pod)))
                .or_else(|| self.non_voter(name)),
            _ => {
                let why = absence::why(name, self.observed);
                let why = why.unwrap_or_else(|| "is terminating".to_owned());
                let problem = Problem::new(ProblemId::Unavailable, format!("{name} {why}"));
                let failure = self
                    .observed
                    .node(name)
                    .and_then(NodeView::connection_failure);
                let seal = (self.is_starting(name)
                    && !leadership::is_claimed(self.observed)
                    && !failure.is_some_and(ConnectionFailure::is_about_certificate))
                .then(|| {
                    NextStep::note(
                        "If this lasts, check the seal's key service. A server does not listen \
                         until that has responded",
                    )
                });
                let restart = pod.filter(|it| self.is_frozen(it)).map(|_| {
                    NextStep::run(
                        "Its server has stopped responding. If that lasts, restart the pod",
                        self.kubectl("delete pod").arg(name),
                    )
                });
                Some(
                    problem
                        .steps(seal)
                        .steps([self.details(name)])
                        .steps(restart),
                )
            }
        }
    }

    fn temporary(self, name: &PodName, health: &Health) -> Problem {
        let way_out = |description: &str| {
            let command =
                Command::baoctl("repair quorum", &self.observed.cluster.known()?.reference);
            Some(NextStep::run(description, command))
        };
        // A restored server reports the temporary shares until it is unsealed or restarts.
        if !self.observed.nodes.values().any(NodeView::is_unsealed) {
            return self.explain_seal(name, health).steps(way_out(
                "If it rejects your keys, it holds the temporary cluster of a cancelled restore. \
                 To see how to get your data back",
            ));
        }
        let message = format!(
            "{name} holds the temporary cluster of a cancelled restore, for which no keys exist"
        );
        let keep = NextStep::note(
            "Keep its volume. If it had data before that restore, the files are in a directory \
             baoctl-ID in its Raft path",
        );
        // While this server leads, no other problem shows a way out.
        let leads = leadership::find_followed(self.observed).as_ref() == Some(name);
        let problem = Problem {
            may_clear: false,
            ..Problem::new(ProblemId::Empty, message)
        };
        problem
            .steps([keep])
            .steps(way_out("To see how to get your data back").filter(|_| leads))
    }

    pub(super) fn kubectl(self, words: &'static str) -> Command {
        let cluster = self.observed.cluster.known();
        Command::kubectl(cluster.map_or("", |it| &it.reference.namespace), words)
    }

    pub(super) fn details(self, name: &PodName) -> NextStep {
        let command = match self.observed.set_of(name) {
            Some(set) if self.observed.pod(name).is_none() => {
                self.kubectl("describe statefulset").arg(&set.name)
            }
            _ => self.kubectl("describe pod").arg(name),
        };
        NextStep::run("For details", command)
    }

    pub(super) fn logs(self, name: &PodName) -> Command {
        self.kubectl("logs").arg(name)
    }

    pub(super) fn restart(self, name: &PodName) -> NextStep {
        NextStep::run("Then restart the pod", self.kubectl("delete pod").arg(name))
    }

    /// The server's log. Empty if that of another container was read instead.
    pub(crate) fn log(self, name: &PodName) -> &'a [String] {
        let is_own = self
            .observed
            .pod(name)
            .and_then(pod_failure::to_blame)
            .is_none();
        let log = if is_own {
            self.evidence.logs.get(name)
        } else {
            None
        };
        log.map_or(&[], Vec::as_slice)
    }

    /// Adds the cause that the server's log shows, and the lines that show it.
    pub(super) fn because(self, problem: Problem, name: &PodName, logged: Logged<'_>) -> Problem {
        let lines = server_log::quotable(self.log(name), logged).into_iter();
        Problem {
            logged: Some((logged.cause, logged.what)),
            ..problem.evidence(lines.map(|line| EvidenceLine::log(None, line)))
        }
    }

    fn explain_failure(self, pod: &Pod) -> Problem {
        let name = &pod.pod.name;
        let message = format!("pod {name} cannot start: {}", pod_state::state(pod));
        if pod_failure::has_unbound_claim(pod) {
            let message = format!(
                "{message}; create a PersistentVolume for its claim, or fix the StorageClass"
            );
            return Problem::new(ProblemId::StartFailing, message).steps([NextStep::run(
                "To see the claims",
                self.kubectl("describe pvc"),
            )]);
        }
        if pod_failure::classify_server(pod) != Some(Class::CrashLoop) {
            return Problem::new(ProblemId::StartFailing, message).steps([self.details(name)]);
        }
        self.explain_exit(name, &message)
    }

    /// Whether the server's log shows a failure of its seal or of a plugin.
    pub(super) fn origin(self, name: &PodName) -> Option<HaltCause> {
        server_log::failure(self.log(name))?.cause.origin()
    }

    /// Whether the next start fails too.
    fn has_lasting_cause(self, name: &PodName) -> bool {
        server_log::failure(self.log(name)).is_some_and(|it| {
            it.cause.origin().is_some()
                || matches!(
                    it.cause,
                    LogCause::CorruptData | LogCause::BrokenVolume | LogCause::MissingDirectory
                )
        })
    }

    fn explain_exit(self, name: &PodName, message: &str) -> Problem {
        // The kubelet keeps one stopped container, which is the current one until it restarts.
        let is_current = (self.observed.pod(name))
            .is_some_and(|it| matches!(it.container, ContainerState::Terminated { .. }));
        let logs = self.logs(name).args((!is_current).then_some("--previous"));
        let failing = |message| {
            Problem::new(ProblemId::StartFailing, message)
                .steps(self.origin(name).and_then(HaltCause::remedy))
                .steps([NextStep::run("To read the whole log", logs)])
        };
        let Some(logged) = server_log::failure(self.log(name)) else {
            return failing(message.to_owned());
        };
        let cannot_start = format!("{name} cannot start: {}", logged.what);
        let problem = match logged.cause {
            LogCause::CorruptData => Problem::new(ProblemId::CorruptData, cannot_start),
            LogCause::Blocked => Problem::new(ProblemId::Blocked, cannot_start),
            LogCause::BrokenVolume
                if !self
                    .evidence
                    .servers()
                    .iter()
                    .any(|it| it.next.has_read_only_data) =>
            {
                broken_volume(cannot_start)
            }
            _ => failing(format!("{message}; {}", logged.what)),
        };
        self.because(problem, name, logged)
    }

    fn explain_seal(self, name: &PodName, health: &Health) -> Problem {
        if let Some(keys) = health.keys {
            let given = keys.given;
            let needed = keys.needed;
            let message = format!("{name} is sealed, and has {given} of {needed} unseal keys");
            let cluster = self.observed.cluster.known();
            let command = unseal::command(name, cluster.map(|it| it.reference.namespace.as_str()));
            if members::is_removed(name, self.observed) && !members::are_changing(self.observed) {
                // The server may have been removed or may still be joining, so the message names
                // both cases. A joining Shamir server is missing from the Raft configuration until
                // it is unsealed.
                let message =
                    format!("{message}; it was removed from Raft, unless it is still joining");
                let unseal = "To let it join, or to compare its data with the leader's, run this \
                              once for each key";
                return Problem::new(ProblemId::Removed, message).steps([
                    NextStep::note(RAISE_THRESHOLD),
                    NextStep::run(unseal, command),
                ]);
            }
            return Problem::new(ProblemId::Sealed, message)
                .steps([NextStep::run("Run this once for each key", command)]);
        }
        let unexplained = |message| {
            // Another server has unsealed with the same seal, so a restart is likely to succeed.
            let can_unseal = self.observed.nodes.values().any(NodeView::is_unsealed);
            // Without a leader, a pod with a pending version could be elected, which may be irreversible.
            let is_current = (self.observed.pod(name).zip(self.observed.set_of(name)))
                .is_some_and(|(pod, set)| pod.revision == set.update_revision);
            let should_retry = leadership::is_claimed(self.observed) || can_unseal && is_current;
            let retry = should_retry.then(|| {
                let description = "With auto-unseal, restart the pod to try again";
                NextStep::run(description, self.kubectl("delete pod").arg(name))
            });
            Problem::new(ProblemId::Sealed, message)
                .steps([NextStep::run("To read its log", self.logs(name))])
                .steps(retry)
        };
        let Some(logged) = server_log::failure(self.log(name)) else {
            return unexplained(format!("{name} is sealed"));
        };
        let message = format!("{name} is sealed: {}", logged.what);
        let problem = match logged.cause {
            LogCause::SealKeyMissing => {
                let restore = NextStep::note(
                    "Put the key with the ID in the log back into the static seal, as its current \
                     or previous key",
                );
                Problem::new(ProblemId::SealKeyMissing, message)
                    .steps([restore, self.restart(name)])
            }
            LogCause::UnsealFailed => {
                let fix = NextStep::note("Fix the seal's error. The server keeps trying");
                let restart = NextStep::run(
                    "If you corrected the seal's key or configuration, restart the pod",
                    self.kubectl("delete pod").arg(name),
                );
                Problem::new(ProblemId::UnsealFailing, message).steps([fix, restart])
            }
            _ => unexplained(message),
        };
        self.because(problem, name, logged)
    }

    fn cut_off(self, name: &PodName) -> Option<Problem> {
        if let Some(address) = members::stale_address(name, self.observed) {
            let ip = self.observed.pod(name)?.ip.as_ref()?;
            let message = format!(
                "{name} receives no Raft entries: Raft lists it at {address}, but its IP is now \
                 {ip}"
            );
            let fix = NextStep::note(
                "Restart no other pod: each would be cut off too. First set cluster_addr to the \
                 pod's DNS name. In the Helm chart, remove server.ha.clusterAddr",
            );
            return Some(Problem::new(ProblemId::StaleAddress, message).steps([fix]));
        }
        let is_removed =
            members::is_removed(name, self.observed) && !members::are_changing(self.observed);
        is_removed.then(|| {
            let has_split = leadership::may_have_split_from(name, self.observed);
            let message = if has_split {
                format!(
                    "{name} is not in the leader's Raft configuration, and has not followed that \
                     leader, so it may have newer data"
                )
            } else {
                format!("{name} was removed from Raft, and no longer receives writes")
            };
            let advice = if has_split {
                "Run baoctl status again in a minute. After recovery mode, a server leads alone \
                 until the others elect a leader"
            } else {
                RAISE_THRESHOLD
            };
            // Only preflight knows the wanted size, and so whether the remaining voters keep a quorum.
            let scaling = self.observed.with_user_template().map(|_| {
                NextStep::note(
                    "If you are scaling down, repair nothing, and do not apply the values yet. \
                     Repeat baoctl preflight -f with them, and follow its steps",
                )
            });
            Problem::new(ProblemId::Removed, message)
                .steps(scaling)
                .steps([NextStep::note(advice)])
        })
    }

    /// A server skips every entry up to the index that it has applied.
    fn ahead(self, name: &PodName) -> Option<Problem> {
        let applied = self.observed.node(name)?.applied_index()?;
        let end = self.evidence.leader_behind.get(name)?;
        let leader = leadership::find_followed(self.observed).filter(|it| it != name)?;
        let message = format!(
            "{name} has other data than the leader: it has applied Raft index {applied}, but the \
             log of {leader} ends at {end}"
        );
        let note = format!(
            "Keep the volume of {name}, which may have newer data. Once the leader passes index \
             {applied}, the data still differs, but baoctl can no longer see that"
        );
        Some(Problem::new(ProblemId::AheadOfLeader, message).steps([NextStep::note(note)]))
    }

    /// A leader announces itself in the replicated data. A standby that has reached the leader's index
    /// without that announcement has skipped entries.
    fn missed_election(self, name: &PodName) -> Option<Problem> {
        let observed = self.observed;
        let later = self.evidence.named_later.get(name)?;
        let pod = leadership::sole_claimant(observed)?;
        let leader = leadership::Leader {
            pod,
            node: observed.node(&pod.pod.name)?,
        };
        let before = observed.node(name)?.leader.known()?;
        // A snapshot brings back the announcement of an earlier leader.
        let is_restoring = self.evidence.repair.iter().any(|it| it.marker.is_some());
        let has_missed = later.leader_address == before.leader_address
            && later.leader_cluster_address == before.leader_cluster_address
            && later.applied_index? >= find_committed(observed)?
            && leader.active_for()?.as_secs() >= 10
            && !is_restoring;
        if !has_missed {
            return None;
        }
        let address = later.leader_address.as_ref()?;
        let message = format!(
            "{name} has other data than the leader: it has reached the Raft index of {}, but \
             still names a former leader at {address}",
            pod.pod.name
        );
        let note = format!(
            "Keep the volume of {name}, which may have newer data. Restart no server: after an \
             election, the data still differs, but baoctl can no longer see that"
        );
        Some(Problem::new(ProblemId::AheadOfLeader, message).steps([NextStep::note(note)]))
    }

    fn not_replicating(self, name: &PodName) -> Option<Problem> {
        let applied = self.observed.node(name)?.applied_index()?;
        let committed = find_committed(self.observed)?;
        let leader = leadership::find_followed(self.observed)?;
        let is_stuck = *self.evidence.applied_later.get(name)? == applied && applied < committed;
        (is_stuck && !members::is_removed(name, self.observed)).then(|| {
            let message = format!(
                "{name} does not replicate: it stays at Raft index {applied}, and the leader is \
                 at {committed}"
            );
            if let Some(line) = self.divergence(name) {
                let message = format!(
                    "{message}; their Raft logs have diverged, as they do after recovery mode"
                );
                let problem = Problem {
                    may_clear: false,
                    ..Problem::new(ProblemId::NotReplicating, message)
                };
                return problem.evidence([EvidenceLine::log(None, line)]);
            }
            let logs = NextStep::run(
                "The leader logs why it cannot send entries",
                self.logs(&leader),
            );
            Problem::new(ProblemId::NotReplicating, message)
                .evidence(self.errors_of(&leader))
                .steps([self.outdated_tls_key(name, &leader).unwrap_or(logs)])
        })
    }

    /// A server loads the Raft TLS key of a restored snapshot only when it starts.
    fn outdated_tls_key(self, standby: &PodName, leader: &PodName) -> Option<NextStep> {
        self.errors_of(leader)
            .find(|it| it.content().contains(server_log::OTHER_TLS_KEY))?;
        let started = |name| match self.observed.pod(name)?.container {
            ContainerState::Running { since } => since,
            _ => None,
        };
        let (older, cost) = if started(leader)? < started(standby)? {
            (leader, ", which interrupts writes until it is unsealed")
        } else {
            (standby, "")
        };
        Some(NextStep::run(
            format!(
                "If you have restored another cluster's snapshot, {older} still has its earlier \
                 Raft TLS key. Restart it{cost}. Then run baoctl status again"
            ),
            self.kubectl("delete pod").arg(older),
        ))
    }

    fn non_voter(self, name: &PodName) -> Option<Problem> {
        let list = self.observed.membership.known()?;
        let mut voters = self.observed.workload(Pool::Voters)?.pod_names();
        let lacks_vote = !list.peer(name)?.voter && voters.any(|voter| voter == *name);
        let is_intended =
            members::are_changing(self.observed) || members::is_spare(name, self.observed);
        (lacks_vote && !is_intended).then(|| {
            Problem::new(
                ProblemId::NonVoter,
                format!("{name} is a member without a vote"),
            )
            .steps([members::promotion(name, Some(list))])
        })
    }
}

fn broken_volume(message: String) -> Problem {
    let fix = "Check that the volume is mounted as writable, and that its node reports no disk \
               error. Then restart the pod";
    Problem::new(ProblemId::VolumeUnavailable, message).steps([NextStep::note(fix)])
}

fn empty(name: &PodName) -> Problem {
    let step = NextStep::note(
        "If the cluster had data, do not initialize this server. Check that its storage and \
         volume are the previous ones",
    );
    Problem::new(
        ProblemId::Empty,
        format!("{name} has no data (not initialized)"),
    )
    .steps([step])
}
