//! Finds containers that start, but keep being stopped. Between two stops, such a server looks healthy.

use std::collections::{BTreeMap, BTreeSet};

use jiff::SignedDuration;

use super::{clusters::joined, pending_change, servers::Context};
use crate::{
    decide::facts::pod_failure,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Problem, ProblemId, Severity},
        cluster_health::ClusterHealth,
        fact::Fact,
        kubernetes::{
            warning::Warning,
            workload::{LastExit, Pod},
        },
        names::PodName,
        server::node::NodeView,
    },
};

/// A container that exits sooner has failed to start. If it runs now, that fault has ended.
const STARTED: SignedDuration = SignedDuration::from_secs(3);
/// A container that has run for longer is not in a loop, whatever its restart count is.
const STABLE: SignedDuration = SignedDuration::from_mins(30);
/// The kubelet throttles repeated events, so the last one can be this much older than its cause.
const THROTTLED: SignedDuration = SignedDuration::from_mins(15);

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Killer<'a> {
    Probe(&'a str),
    MemoryLimit,
    Unknown { code: i32 },
}

/// A server that cannot start can run for a while before it exits, for example if its seal times out.
const fn is_failed_start(exit: &LastExit) -> bool {
    exit.is_server && exit.code == 1
}

impl<'a> Context<'a> {
    /// The exits that may repeat, because the container has not yet run much longer than last time.
    pub(super) fn recent_exits(
        self,
        name: &PodName,
    ) -> impl Iterator<Item = &'a LastExit> + use<'a> {
        let pod = self.observed.pod(name).filter(|it| !it.terminating);
        let exits = pod.into_iter().flat_map(|it| &it.exits);
        exits.filter(move |it| {
            let ran = it.ended.duration_since(it.started);
            (STARTED..STABLE).contains(&ran)
                && (it.running_since)
                    .is_none_or(|since| self.observed.at.duration_since(since) < ran * 2 + STARTED)
        })
    }

    fn failed_probe(self, name: &PodName, exit: &LastExit) -> Option<&'a Warning> {
        if exit.is_out_of_memory || is_failed_start(exit) {
            return None;
        }
        exit.probe.as_ref()?;
        self.evidence.warnings.get(name)?.iter().find(|it| {
            it.message.starts_with("Liveness probe")
                && it
                    .last_seen
                    .is_some_and(|at| exit.ended.duration_since(at) < THROTTLED)
        })
    }

    /// Explains why a server waits for its keys again.
    pub(super) fn last_kill(self, name: &PodName) -> Option<String> {
        let exits = &self.observed.pod(name)?.exits;
        if let Some(exit) = exits.iter().find(|it| it.is_server && it.is_out_of_memory) {
            return Some(format!(
                "it ran out of memory (OOMKilled) at {}, so check its memory limit",
                exit.ended
            ));
        }
        let event = self
            .recent_exits(name)
            .find_map(|it| self.failed_probe(name, it))?;
        Some(format!("its liveness probe has restarted it: {event}"))
    }

    fn killer(self, name: &PodName, exit: &'a LastExit) -> Option<Killer<'a>> {
        match self.failed_probe(name, exit).and(exit.probe.as_deref()) {
            _ if exit.count < 2 => None,
            Some(probe) => Some(Killer::Probe(probe)),
            None if exit.is_out_of_memory => Some(Killer::MemoryLimit),
            // Some sidecars finish their work and start again.
            None if exit.code == 0 && exit.probe.is_none() => None,
            None => (exit.count > 2 && !is_failed_start(exit) && !exit.is_by_reboot())
                .then_some(Killer::Unknown { code: exit.code }),
        }
    }

    pub(super) fn keeps_being_stopped(self, name: &PodName) -> bool {
        self.recent_exits(name)
            .any(|it| it.is_server && self.killer(name, it).is_some())
    }

    /// The step that gives these pods a corrected template. They come before the healthy pods, which
    /// hold the quorum, and a run would need them to stay Ready.
    fn roll_out(self, pods: &[PodName], health: &ClusterHealth) -> Option<NextStep> {
        let cluster = self.observed.with_user_template()?;
        let set = self.observed.voters.known()?;
        let is_idle = cluster.run == Fact::Known(None);
        if !set.has_new_template_for(pods) {
            let status = Command::baoctl("status", &cluster.reference);
            return is_idle.then(|| NextStep::run("Then see how to roll that change out", status));
        }
        if is_idle && pod_failure::curable_voter(self.observed).is_some() {
            let upgrade = Command::baoctl("upgrade rolling", &cluster.reference);
            return Some(NextStep::run(
                "If the template has the correction, roll it out",
                upgrade.args((set.replicas <= 2).then_some("--allow-downtime")),
            ));
        }
        let serves = |pod: &Pod| {
            pod.ready
                || self
                    .observed
                    .node(&pod.pod.name)
                    .is_some_and(NodeView::is_unsealed)
        };
        let needs_downtime = health.voters == health.quorum;
        let may_stop_one = is_idle && health.serving == health.voters;
        let keeps_data = |pod: &Pod| {
            let found = self
                .evidence
                .servers()
                .iter()
                .find(|it| it.pod == pod.pod.name);
            let data = found.and_then(|it| it.running.as_ref().unwrap_or(&it.next).data_location());
            data.is_some_and(|it| it.backing.is_persistent())
        };
        let candidates = set.outdated().filter(|it| {
            pods.contains(&it.pod.name)
                && (!serves(it) || may_stop_one)
                && keeps_data(it)
                && set.held_up_by(&it.pod.name).is_none()
                && set.partition().is_none_or(|held| it.ordinal >= held)
        });
        match candidates.min_by_key(|it| (serves(it), health.leader.as_ref() == Some(&it.pod.name)))
        {
            Some(pod) if pod.image != set.image => pending_change::of_image(self.observed),
            Some(pod) => Some(NextStep::run(
                format!(
                    "If the template has the correction, recreate this pod{}. Then run baoctl \
                     status again",
                    if needs_downtime && serves(pod) {
                        ", which interrupts service"
                    } else {
                        ""
                    }
                ),
                self.kubectl("delete pod").arg(&pod.pod.name),
            )),
            None => may_stop_one.then(|| {
                NextStep::run(
                    "If the template has the correction, roll it out while every pod is Ready",
                    Command::baoctl("upgrade rolling", &cluster.reference),
                )
            }),
        }
    }
}

pub(super) fn add_problems(
    context: Context<'_>,
    health: &ClusterHealth,
    others: &mut Vec<Problem>,
) {
    // Another lasting problem, such as a pending change of the storage, can make a new pod harmful.
    let may_replace = others.iter().all(|it| {
        it.may_clear
            || it.severity == Severity::Warning
            || matches!(it.id, ProblemId::StartFailing | ProblemId::Sealed)
    });
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    let pods = context.observed.workloads().flat_map(|it| &it.pods);
    let names: BTreeSet<&PodName> = pods.map(|it| &it.pod.name).collect();
    for name in names {
        for exit in context.recent_exits(name) {
            if let Some(killer) = context.killer(name, exit) {
                groups
                    .entry((&exit.container, killer))
                    .or_default()
                    .push((name, exit));
            }
        }
    }
    if groups.is_empty() && may_replace {
        add_sidecar_steps(context, health, others);
    }
    let problems = groups.into_iter().map(|((container, killer), exits)| {
        let pods: Vec<PodName> = exits.iter().map(|it| it.0.clone()).collect();
        let (cause, fix) = match killer {
            Killer::Probe(probe) => (
                format!("its liveness probe ({probe}) fails"),
                NextStep::note(
                    "Correct or disable the liveness probe in your values. It must accept a \
                     standby and a sealed server",
                ),
            ),
            Killer::MemoryLimit => (
                "it runs out of memory".to_owned(),
                NextStep::note("Raise the container's memory limit"),
            ),
            Killer::Unknown { code } => (
                format!("it exits with code {code}"),
                NextStep::run(
                    "Correct the cause in its log",
                    context
                        .logs(&pods[0])
                        .flag("-c", container)
                        .arg("--previous"),
                ),
            ),
        };
        let counts = exits.iter().map(|(pod, it)| {
            format!(
                "{pod}: stopped {} times, last after running for {} s",
                it.count,
                it.ended.duration_since(it.started).as_secs()
            )
        });
        let event = exits
            .iter()
            .find_map(|(pod, it)| context.failed_probe(pod, it));
        let message = format!(
            "container {container} of {} keeps restarting, because {cause}",
            joined(&pods)
        );
        Problem::new(ProblemId::Restarting, message)
            .evidence(counts.chain(event.map(|it| format!("event: {it}"))))
            .steps([fix])
            .steps(context.roll_out(&pods, health).filter(|_| may_replace))
            .on(pods)
    });
    others.extend(problems);
}

/// A sidecar that exits at once is reported as a failed start, but has the same remedy.
fn add_sidecar_steps(context: Context<'_>, health: &ClusterHealth, problems: &mut [Problem]) {
    let observed = context.observed;
    let sidecar = |name: &PodName| pod_failure::failing_sidecar(observed.pod(name)?, observed);
    let pods: Vec<PodName> = observed
        .possible_voters()
        .filter(|it| sidecar(it).is_some())
        .collect();
    let mut failing = problems
        .iter_mut()
        .filter(|it| it.id == ProblemId::StartFailing);
    if let Some((container, problem)) =
        failing.find_map(|it| Some((sidecar(it.pods.first()?)?, it)))
        && let Some(step) = context.roll_out(&pods, health)
    {
        let fix = format!(
            "Correct or remove container {} in your values",
            container.name
        );
        problem.next_steps.extend([NextStep::note(fix), step]);
    }
}
