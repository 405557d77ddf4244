//! Finds containers that start, but keep being stopped. Between two stops, such a server looks healthy.

use std::collections::BTreeMap;

use jiff::SignedDuration;

use super::{clusters::joined, pending_change, servers::Context};
use crate::model::{
    assessment::{Problem, ProblemId},
    command::Command,
    evidence::LastExit,
    fact::Fact,
    names::PodName,
    next_step::NextStep,
    node::NodeView,
    warning::Warning,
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

impl<'a> Context<'a> {
    /// The exits that may repeat, because the container has not yet run much longer than last time.
    pub(super) fn recent_exits(
        self,
        name: &PodName,
    ) -> impl Iterator<Item = &'a LastExit> + use<'a> {
        let pod = self.observed.pod(name).filter(|it| !it.terminating);
        let exits = pod
            .and(self.evidence.pods.get(name))
            .into_iter()
            .flat_map(|it| &it.exits);
        exits.filter(move |it| {
            let ran = it.ended.duration_since(it.started);
            (STARTED..STABLE).contains(&ran)
                && (it.running_since)
                    .is_none_or(|since| self.observed.at.duration_since(since) < ran * 2 + STARTED)
        })
    }

    fn failed_probe(self, name: &PodName, exit: &LastExit) -> Option<&'a Warning> {
        exit.probe
            .as_ref()
            .filter(|_| !exit.is_out_of_memory && exit.code != 1)?;
        self.evidence.warnings.get(name)?.iter().find(|it| {
            it.message.starts_with("Liveness probe")
                && it
                    .last_seen
                    .is_some_and(|at| exit.ended.duration_since(at) < THROTTLED)
        })
    }

    /// Explains why a server waits for its keys again.
    pub(super) fn probe_kill(self, name: &PodName) -> Option<String> {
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
            // A server exits with code 1 if it cannot start, and a rebooted node leaves 255.
            None => (exit.count > 2 && ![1, 255].contains(&exit.code))
                .then_some(Killer::Unknown { code: exit.code }),
        }
    }

    /// The step that gives the pods a corrected template. A run needs every pod Ready, but deleting a
    /// pod that is down takes nothing away.
    fn roll_out(self, pods: &[PodName]) -> Option<NextStep> {
        let (cluster, set) = (self.observed.user_managed()?, self.observed.voters.known()?);
        let down = set.outdated().find(|it| {
            let name = &it.pod.name;
            pods.contains(name)
                && !it.ready
                && !self.observed.node(name).is_some_and(NodeView::is_unsealed)
                && set.held_up_by(name).is_none()
                && set.partition().is_none_or(|held| it.ordinal >= held)
        });
        match down {
            Some(pod) if pod.image != set.image => pending_change::of_image(self.observed),
            Some(pod) => Some(NextStep::run(
                "If the template has the correction, recreate this pod, which is down. Then run \
                 baoctl status again",
                self.kubectl("delete pod").arg(&pod.pod.name),
            )),
            None if cluster.run != Fact::Known(None) => None,
            None if set.outdated().next().is_none() => Some(NextStep::run(
                "Then see how to roll that change out",
                Command::baoctl("status", &cluster.reference),
            )),
            None => Some(NextStep::run(
                "If the template has the correction, roll it out while every pod is Ready",
                Command::baoctl("upgrade rolling", &cluster.reference),
            )),
        }
    }
}

pub(super) fn problems(context: Context<'_>) -> Vec<Problem> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for name in context.evidence.pods.keys() {
        for exit in context.recent_exits(name) {
            if let Some(killer) = context.killer(name, exit) {
                groups
                    .entry((&exit.container, killer))
                    .or_default()
                    .push((name, exit));
            }
        }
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
            .steps(context.roll_out(&pods))
            .on(pods)
    });
    problems.collect()
}
