//! The sequences of steps and the warnings that new and continued repairs share.

use super::{View, checks};
use crate::model::{
    names::PodName,
    repair::{Repair, Step},
};

/// The warnings about the remaining steps. They are repeated whenever a repair is continued.
pub(super) fn consequences(repair: &Repair, view: &View) -> Vec<String> {
    let mut warnings = Vec::new();
    for step in repair.remaining() {
        let warning = match step {
            Step::Upload | Step::Bootstrap { .. } => {
                "Everything written since the snapshot is lost. Tokens, policies, unseal keys and \
                 recovery keys return to those of the snapshot, and OpenBao at once revokes its \
                 expired leases"
                    .to_owned()
            }
            Step::Recover { pod, .. } if repair.volumes.len() == 1 || view.leader().is_some() => {
                format!("The cluster is down while {pod} restarts")
            }
            Step::Recover { pod, .. } => format!(
                "Writes that {pod} has not received are lost, and writes in its log that were \
                 never committed take effect. If your last backup is newer, restore that instead"
            ),
            Step::Unblock { pod } | Step::Renew { pod, .. } if !repair.is_absent(pod) => {
                checks::init_warning(pod, view)
            }
            _ => continue,
        };
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }
    warnings
}

/// The steps of a restore into running servers.
///
/// Every server restarts, because a running standby keeps granting access by its old policies.
pub(super) fn upload_steps(leader: &PodName, view: &View) -> Vec<Step> {
    let id = view.health(leader).and_then(|it| it.cluster_id.clone());
    let replicate = Step::Replicate {
        index: None,
        previous_cluster_id: id.unwrap_or_default(),
    };
    vec![
        Step::Save,
        Step::Upload,
        replicate,
        Step::RollingRestart,
        Step::Verify,
    ]
}

/// The steps that empty a server again, because it cannot join with the files that it has created.
pub(super) fn rejoin(pod: &PodName) -> [Step; 3] {
    [
        Step::Discard { pod: pod.clone() },
        Step::replace(pod),
        Step::Unblock { pod: pod.clone() },
    ]
}
