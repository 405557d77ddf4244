//! Makes the kubelet mount a seal's key that has just been restored.

use std::time::Duration;

use crate::{
    commands::{connect::session::KubeSession, preflight::reading::Reading},
    decide::{assessment::assess, facts::cure},
    model::{assessment::ProblemId, config::pending_change::PendingChange},
    ports::{Clock, within},
};

/// How long the kubelet takes to update the volumes of a pod that has changed.
const MOUNTED: Duration = Duration::from_secs(5);

/// A pipeline runs seconds after it has restored a key, and the kubelet can take a minute to mount that.
/// It does so at once for a pod that changes. Returns whether a file may now differ.
pub(super) async fn refresh<C: Clock + 'static>(
    kubernetes: &KubeSession<C>,
    reading: &Reading,
) -> bool {
    let clock = &kubernetes.clock;
    let assessment = assess(
        &cure::without_its_record(&reading.first.observed),
        &reading.evidence,
    );
    let mut has_changed = false;
    let observed = &reading.first.observed;
    let pods = observed.user_template().into_iter().flat_map(|it| &it.pods);
    for pod in pods.map(|it| &it.pod) {
        let mut changes = reading.evidence.pending.changes().filter(|it| it.0 == pod);
        if changes.all(|it| matches!(it.1, PendingChange::Nothing | PendingChange::Labels(_)))
            && !assessment.to_cure.contains(&pod.name)
            && assessment
                .condition_of(&pod.name)
                .is_some_and(|it| it.id == ProblemId::UnsealFailing)
        {
            let write = kubernetes.kube.mark_compared(pod, clock.wall());
            has_changed |= within(clock, kubernetes.request_timeout, write)
                .await
                .is_ok();
        }
    }
    if has_changed {
        clock.sleep(MOUNTED).await;
    }
    has_changed
}
