//! Fetches the Kubernetes warning events that explain why a pod is missing or slow to start.

use std::{collections::BTreeMap, time::Duration};

use futures::future::join_all;
use jiff::Timestamp;

use crate::{
    model::{
        kubernetes::{
            warning::Warning,
            workload::{ContainerState, Pod},
        },
        observation::Observation,
    },
    ports::Workloads,
};

/// How long a pod's container may take to start before the pod's warnings are fetched. A sandbox
/// and a container are created within a second or two, and by this time a slow or unmountable
/// volume has caused a warning.
const NOT_BEGUN: Duration = Duration::from_secs(4);
/// When to fetch warnings for a started pod that is not Ready. An operator-managed pod is Ready 6
/// to 7 s after its creation (`docs/facts/operator.md` P10).
const NOT_READY: Duration = Duration::from_secs(8);
/// When to fetch warnings for a StatefulSet that lacks a pod. A deleted pod is normally recreated
/// within 30 ms (`docs/facts/kubernetes.md` K23).
const MISSING: Duration = Duration::from_secs(2);
/// How long fetched warnings are cached.
const CACHE_TIME: Duration = Duration::from_secs(5);
/// The allowance for clock skew between baoctl and the cluster. A warning that predates the problem
/// by more than this is ignored. It belongs to an earlier problem, because Kubernetes keeps events
/// for an hour even if their cause is resolved.
const CLOCKS_DIFFER: Duration = Duration::from_secs(60);
/// The maximum age of a relevant StatefulSet warning, if the start of the problem was not observed.
/// A controller's exponential back-off retries after at most 16 min.
const RETRIED_WITHIN: Duration = Duration::from_secs(1000);
/// The maximum age of a relevant warning, for a pod that has not started or does not report when it
/// became unready. While a volume is missing, the kubelet repeats its warning every 2 min 3 s. An
/// older warning therefore means that the volume has since been mounted.
const MAX_WARNING_AGE: Duration = Duration::from_secs(123);
/// The maximum number of objects whose warnings are fetched at once.
const MOST: usize = 8;

/// Tracks the unready pods and the StatefulSets that lack a pod, by UID: since when they have been
/// in that state, and their latest warnings.
#[derive(Debug, Default)]
pub(super) struct Late {
    since: BTreeMap<String, Since>,
    asked: Option<Duration>,
    warnings: BTreeMap<String, Vec<Warning>>,
}

#[derive(Debug, Clone, Copy)]
struct Since {
    monotonic: Duration,
    wall: Timestamp,
}

/// An unready pod, or a StatefulSet that lacks a pod.
struct Want<'a> {
    uid: &'a str,
    /// How long this state is normal. Warnings are fetched only after that.
    usual: Duration,
    /// Warnings before this time are unrelated. `None` for a StatefulSet, which does not report
    /// since when it has lacked a pod.
    oldest: Option<Timestamp>,
}

impl Late {
    /// Adds warnings to the observation for the pods and StatefulSets that have been unready or
    /// incomplete for longer than usual.
    pub(super) async fn explain(
        &mut self,
        kube: &impl Workloads,
        observed: &mut Observation,
        now: Duration,
    ) {
        let wanting: Vec<Want<'_>> = wanting(observed).collect();
        if wanting.is_empty() {
            self.since.clear();
            self.warnings.clear();
            return;
        }
        let before = std::mem::take(&mut self.since);
        let at = observed.at;
        self.since = wanting
            .iter()
            .map(|want| {
                let since = before.get(want.uid).copied().unwrap_or(Since {
                    monotonic: now,
                    wall: at,
                });
                (want.uid.to_owned(), since)
            })
            .collect();
        let due: Vec<(&str, Timestamp)> = wanting
            .iter()
            .filter_map(|want| {
                let since = self.since.get(want.uid)?;
                let late = now.saturating_sub(since.monotonic) >= want.usual;
                let oldest = want.oldest.unwrap_or(since.wall - CLOCKS_DIFFER);
                late.then_some((want.uid, oldest))
            })
            .take(MOST)
            .collect();
        self.warnings
            .retain(|uid, _| due.iter().any(|(due, _)| due == uid));
        let fresh = self
            .asked
            .is_some_and(|asked| now.saturating_sub(asked) < CACHE_TIME);
        let known = due.iter().all(|(uid, _)| self.warnings.contains_key(*uid));
        if !(due.is_empty() || (fresh && known)) {
            self.asked = Some(now);
            self.warnings = ask(kube, &due).await;
        }
        fill(observed, &self.warnings);
    }
}

/// Adds warnings to a one-off observation for up to `MOST` unready pods and incomplete
/// StatefulSets, however long they have been in that state.
pub(super) async fn explain(kube: &impl Workloads, observed: &mut Observation) {
    let retried = observed.at - RETRIED_WITHIN;
    let wanting: Vec<(&str, Timestamp)> = wanting(observed)
        .map(|want| (want.uid, want.oldest.unwrap_or(retried)))
        .take(MOST)
        .collect();
    let warnings = ask(kube, &wanting).await;
    fill(observed, &warnings);
}

/// The StatefulSets that lack a pod, then the pods that are neither Ready nor terminating.
fn wanting(observed: &Observation) -> impl Iterator<Item = Want<'_>> {
    let sets = observed
        .workloads()
        .filter(|set| (set.pods.len() as u64) < u64::from(set.replicas))
        .map(|set| Want {
            uid: &set.uid,
            usual: MISSING,
            oldest: None,
        });
    let said = observed.at - MAX_WARNING_AGE - CLOCKS_DIFFER;
    let pods = observed
        .workloads()
        .flat_map(|set| &set.pods)
        .filter(|pod| !pod.ready && !pod.terminating)
        .map(move |pod| {
            let (usual, oldest) = if has_begun(pod) {
                let unready = pod.ready_since.map(|since| since - CLOCKS_DIFFER);
                (NOT_READY, unready.unwrap_or(said))
            } else {
                (NOT_BEGUN, said)
            };
            Want {
                uid: &pod.pod.uid,
                usual,
                oldest: Some(oldest),
            }
        });
    sets.chain(pods)
}

fn has_begun(pod: &Pod) -> bool {
    !matches!(
        pod.container,
        ContainerState::Absent | ContainerState::Waiting { .. }
    )
}

async fn ask(kube: &impl Workloads, about: &[(&str, Timestamp)]) -> BTreeMap<String, Vec<Warning>> {
    let asked = about.iter().map(|(uid, oldest)| async move {
        let mut warnings = kube.warnings(uid).await;
        warnings.retain(|warning| is_about_now(warning, *oldest));
        ((*uid).to_owned(), warnings)
    });
    join_all(asked).await.into_iter().collect()
}

/// Whether a warning is recent enough to concern the current problem.
fn is_about_now(warning: &Warning, oldest: Timestamp) -> bool {
    warning.last_seen.is_none_or(|seen| seen >= oldest)
}

fn fill(observed: &mut Observation, warnings: &BTreeMap<String, Vec<Warning>>) {
    let about = |uid: &str| warnings.get(uid).cloned().unwrap_or_default();
    for set in observed.workloads_mut() {
        set.warnings = about(&set.uid);
        for pod in &mut set.pods {
            pod.warnings = about(&pod.pod.uid);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{decide::example::Example, model::fact::Fact};

    fn wanted(example: &Example) -> Vec<(Duration, Option<Timestamp>)> {
        wanting(&example.observed)
            .map(|want| (want.usual, want.oldest))
            .collect()
    }

    #[test]
    fn events_are_not_fetched_for_healthy_or_terminating_pods() {
        let mut example = Example::three("2.6.2");
        assert_eq!(wanted(&example), []);
        if let Fact::Known(set) = &mut example.observed.voters {
            set.pods[1].ready = false;
            set.pods[1].terminating = true;
        }
        assert_eq!(wanted(&example), [], "one that goes need not come up");
    }

    #[test]
    fn missing_unstarted_and_unready_pods_each_have_their_own_lateness_threshold() {
        let mut example = Example::three("2.6.2");
        if let Fact::Known(set) = &mut example.observed.voters {
            set.pods[1].ready = false;
            set.pods[2].ready = false;
            set.pods[2].container = ContainerState::Absent;
            set.pods.remove(0);
        }
        // Warnings count from when the pod became unready, because its node could be the cause.
        let voters = example.observed.voters.known().expect("voters");
        let unready = voters.pods[0].ready_since.expect("a time");
        let said = example.observed.at - MAX_WARNING_AGE - CLOCKS_DIFFER;
        assert_eq!(
            wanted(&example),
            [
                (MISSING, None),
                (NOT_READY, Some(unready - CLOCKS_DIFFER)),
                (NOT_BEGUN, Some(said)),
            ]
        );
    }

    #[test]
    fn a_warning_older_than_the_current_problem_is_ignored() {
        let at = |second: i64| Timestamp::from_second(second).expect("a time");
        let warning = |last_seen| Warning {
            reason: "FailedCreate".to_owned(),
            message: "exceeded quota".to_owned(),
            last_seen,
        };
        assert!(!is_about_now(&warning(Some(at(99))), at(100)));
        assert!(is_about_now(&warning(Some(at(100))), at(100)));
        assert!(is_about_now(&warning(None), at(100)));
    }
}
