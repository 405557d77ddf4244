//! A run continues only while its new pods stay up.

use std::{collections::BTreeMap, time::Duration};

use jiff::Timestamp;

use super::{gates, replacement, verification};
use crate::{
    decide::{Decision, facts::leadership, world::World},
    model::{
        kubernetes::workload::{LastExit, Pod, Workload},
        names::PodName,
        run::halt::{Halt, HaltReason},
        server::node::NodeView,
    },
};

/// A container that exits sooner has not started.
const STARTED: Duration = Duration::from_secs(3);
/// A busy kubelet can take this long to report that a container has exited again.
const REPORTED: Duration = Duration::from_secs(10);
/// The longest time that a container must run to show that its last exit does not repeat.
const PROVEN: Duration = Duration::from_secs(100);

/// The new pods whose servers have started. A rollback or an outage must not wait for them.
pub(crate) fn to_watch<'a>(world: &World<'a>) -> Vec<(&'a Workload, &'a Pod)> {
    let run = world.run;
    let observed = world.observed;
    if run.abandoned.is_some()
        || replacement::is_waived(run)
        || leadership::leader(observed).is_err()
    {
        return Vec::new();
    }
    let pods = observed
        .workloads()
        .flat_map(|set| set.pods.iter().map(move |pod| (set, pod)));
    pods.filter(|(set, pod)| {
        gates::is_new(pod, set, run)
            && !pod.terminating
            && observed
                .node(&pod.pod.name)
                .is_some_and(NodeView::is_unsealed)
    })
    .collect()
}

/// Whether a decision counts on the new pods: it advances or completes the run.
pub(crate) fn is_needed(decision: &Decision, world: &World<'_>) -> bool {
    verification::advances(decision, world) || verification::concludes(decision, world)
}

/// How often each container had exited when this process first saw the pod work.
#[derive(Debug)]
pub(crate) struct FirstSeen {
    at: Duration,
    counts: BTreeMap<String, u32>,
    /// The latest start of each container, and when this process first saw it.
    starts: BTreeMap<String, (Timestamp, Duration)>,
}

/// Waits until one of the new pods has worked for the `window` in which a liveness probe can first stop it.
///
/// Nothing else tests such a probe: a command can pass on the trial's leader and fail on a standby,
/// and the trial runs no sidecar.
pub(crate) fn outlive_probe<'a>(
    pods: impl Iterator<Item = (&'a PodName, &'a FirstSeen)>,
    window: Duration,
    now: Duration,
) -> Option<Decision> {
    let (pod, seen) = pods.min_by_key(|it| it.1.at)?;
    (now.saturating_sub(seen.at) < window).then(|| {
        Decision::unseen(
            &format!("whether {pod} passes its new liveness probe"),
            &format!(
                "the kubelet needs up to {} s to show that",
                window.as_secs()
            ),
        )
    })
}

impl FirstSeen {
    pub(crate) fn new(exits: &[LastExit], at: Duration) -> Self {
        let start = |it: &LastExit| Some((it.container.clone(), (it.running_since?, at)));
        Self {
            at,
            starts: exits.iter().filter_map(start).collect(),
            counts: exits
                .iter()
                .map(|it| (it.container.clone(), it.count))
                .collect(),
        }
    }

    /// Halts after a later exit. After an earlier one, waits until the container has outlived it.
    pub(crate) fn objection(
        &mut self,
        pod: &PodName,
        exit: &LastExit,
        now: Duration,
        wall: Timestamp,
    ) -> Option<Decision> {
        let ran = exit.ended.duration_since(exit.started).unsigned_abs();
        // Some sidecars finish their work and start again.
        if !exit.is_server && exit.code == 0 && exit.probe.is_none() && ran >= STARTED {
            return None;
        }
        let how = if exit.is_out_of_memory {
            "ran out of memory".to_owned()
        } else {
            format!("exited with code {}", exit.code)
        };
        let what = format!(
            "container {} {how} after {} s",
            exit.container,
            ran.as_secs()
        );
        // A program can exit with the code of a reboot too, so that excuses only one exit.
        let expected = self
            .counts
            .get(&exit.container)
            .copied()
            .unwrap_or_default()
            + u32::from(exit.is_by_reboot());
        if exit.count > expected {
            let message = format!("the new pod {pod} does not stay up: {what}");
            return Some(Decision::Halt(
                Halt::new(HaltReason::CrashLoop, message).about(pod),
            ));
        }
        // A server exits with this code only if it cannot start, and it has started since.
        let has_recovered = exit.is_server && exit.code == 1;
        let running = exit.running_since.map(|since| {
            let by_node = Duration::try_from(wall.duration_since(since)).unwrap_or_default();
            let seen = self
                .starts
                .entry(exit.container.clone())
                .or_insert((since, now));
            if seen.0 != since {
                *seen = (since, now);
            }
            by_node.max(now.saturating_sub(seen.1))
        });
        let margin = if exit.count > 1 { REPORTED } else { STARTED };
        let is_proven = has_recovered || running >= Some((ran * 2 + margin).min(PROVEN));
        (!is_proven).then(|| {
            Decision::unseen(
                &format!("whether {pod} stays up"),
                &format!("{what}, and must run longer than that"),
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> (Duration, Timestamp) {
        let time = Duration::from_secs(seconds);
        (time, Timestamp::UNIX_EPOCH + time)
    }

    fn exit(is_server: bool, code: i32, ran: u64) -> LastExit {
        LastExit {
            container: "any".to_owned(),
            is_server,
            count: 1,
            code,
            is_out_of_memory: false,
            started: at(0).1,
            ended: at(ran).1,
            running_since: Some(at(ran).1),
            probe: None,
        }
    }

    #[test]
    fn an_exit_after_the_pod_has_worked_halts_the_run() {
        let mut seen = FirstSeen::new(&[], at(0).0);
        let pod = PodName::of("prod", 2);
        for (exit, halts) in [
            (exit(true, 0, 60), true),
            (exit(true, 255, 60), false),
            (
                LastExit {
                    count: 2,
                    ..exit(true, 255, 60)
                },
                true,
            ),
            (exit(false, 0, 0), true),
            (exit(false, 2, 60), true),
            (exit(false, 0, 60), false),
        ] {
            assert_eq!(
                matches!(
                    seen.objection(&pod, &exit, at(999).0, at(999).1),
                    Some(Decision::Halt(_))
                ),
                halts,
                "{exit:?}"
            );
        }
    }

    #[test]
    fn the_time_of_a_container_counts_from_its_latest_start() {
        let started = |seconds: Option<u64>| LastExit {
            count: 3,
            running_since: seconds.map(|it| at(it).1),
            ..exit(false, 1, 0)
        };
        let mut seen = FirstSeen::new(&[started(None)], at(5).0);
        let pod = PodName::of("prod", 0);
        for (now, is_proven) in [(41, false), (45, false), (51, true)] {
            assert_eq!(
                seen.objection(&pod, &started(Some(40)), at(now).0, at(now).1)
                    .is_none(),
                is_proven,
                "{now}"
            );
        }
    }

    #[test]
    fn a_container_must_outlive_an_earlier_exit() {
        let pod = PodName::of("prod", 2);
        let objection = |exit: LastExit, now| {
            FirstSeen::new(std::slice::from_ref(&exit), at(35).0).objection(
                &pod,
                &exit,
                at(now).0,
                at(now).1,
            )
        };
        assert!(matches!(
            objection(exit(true, 137, 30), 70),
            Some(Decision::Wait { .. })
        ));
        assert_eq!(objection(exit(true, 137, 30), 95), None);
        assert_eq!(objection(exit(true, 1, 30), 35), None);
    }
}
