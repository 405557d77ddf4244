//! The temporary cluster into which `restore --reinitialize` restores its snapshot.

use super::View;
use crate::model::{
    assessment::ProblemId,
    names::PodName,
    repair::{ClaimState, Repair, Step},
};

/// What the server that receives the snapshot holds, after its old data was set aside.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Data {
    Nothing,
    /// The empty cluster that baoctl initialized. No client has a token for it.
    Temporary,
    Restored,
    /// A cluster that another client initialized.
    Foreign,
    Unknown,
}

pub(super) fn data(pod: &PodName, repair: &Repair, view: &View) -> Data {
    let is_initialized = view.health(pod).is_some_and(|it| it.initialized);
    let shares = if is_initialized {
        view.shares.get(pod)
    } else {
        None
    };
    let has_our_shares = shares.map(|it| Some(*it) == repair.temporary_shares);
    let Some(marker) = &repair.marker else {
        return match has_our_shares {
            _ if !is_initialized => Data::Nothing,
            Some(true) => Data::Temporary,
            Some(false) => Data::Foreign,
            None => Data::Unknown,
        };
    };
    // Until it restarts, a restored server can report the shares of the temporary cluster.
    let has_restarted = matches!(
        repair.steps[..repair.done],
        [.., Step::Bootstrap { .. }, Step::Replace { .. }]
    );
    match (view.has_marker(pod), has_our_shares) {
        _ if view.condition(pod) == Some(ProblemId::Blocked)
            && repair.step() == Some(&Step::Discard { pod: pod.clone() }) =>
        {
            Data::Nothing
        }
        (Some(true), _) => Data::Temporary,
        _ if marker.is_applied => Data::Restored,
        (Some(false), _) if marker.expires > view.observed.at => Data::Restored,
        (_, Some(false)) => Data::Restored,
        (_, Some(true)) if has_restarted && is_recognizable(repair) => Data::Temporary,
        _ => Data::Unknown,
    }
}

/// Whether the number of key shares identifies the temporary cluster. A repair of format 3 used one
/// share, which a snapshot can also have.
pub(super) fn is_recognizable(repair: &Repair) -> bool {
    repair.temporary_shares == Some(Repair::TEMPORARY_SHARES)
}

/// The other servers that have received a volume since the repair began, and so are not blocked.
pub(super) fn latecomers(repair: &Repair, view: &View) -> Vec<PodName> {
    let others = repair.volumes.iter().skip(1).map(|it| &it.pod);
    let is_bound = |pod: &PodName| {
        view.claim(pod)
            .is_some_and(|it| it.state == ClaimState::Bound)
    };
    others
        .filter(|pod| repair.was_never_blocked(pod) && is_bound(pod))
        .cloned()
        .collect()
}

/// The steps that set the new files of these servers aside, and stop the servers.
pub(super) fn discards(pods: Vec<PodName>) -> Vec<Step> {
    let mut steps: Vec<Step> = pods
        .iter()
        .map(|pod| Step::Discard { pod: pod.clone() })
        .collect();
    steps.push(Step::Replace { pods });
    steps
}

/// Returns the record with the steps that stop the cluster on `pod`, and start `pod` empty again.
pub(super) fn emptied(pod: &PodName, repair: &Repair, view: &View) -> Repair {
    let mut steps = discards([vec![pod.clone()], latecomers(repair, view)].concat());
    steps.push(Step::Unblock { pod: pod.clone() });
    repair.preceded_by(steps)
}

/// If a halt would leave the temporary cluster serving clients, returns the record whose next steps
/// stop it. The engine performs those that precede [`Step::Unblock`].
pub(crate) fn containment(repair: &Repair, view: &View) -> Option<Repair> {
    let Step::Bootstrap { pod } = repair.step()? else {
        return None;
    };
    (data(pod, repair, view) == Data::Temporary).then(|| emptied(pod, repair, view))
}
