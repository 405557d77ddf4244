//! Progress messages for the actions of a run.

use super::run_text::RunText;
use crate::model::run::action::{Action, Hold, MemberChange, OperatorTask, ReleaseBy};

/// Returns true if the action is reported when it starts rather than when it completes. This
/// applies to disruptive actions and to snapshots, which can be slow.
pub(super) const fn is_long(action: &Action) -> bool {
    action.is_disruptive() || matches!(action, Action::TakeSnapshot { .. })
}

/// The message for an action that has started.
pub(super) fn begun(action: &Action, verbose: bool) -> String {
    match action {
        Action::StepDown { node } => format!("asking {node} to step down"),
        Action::Release { pod, by, .. } => match by {
            ReleaseBy::Partition(partition) if verbose => {
                format!("replacing {pod} by setting partition {partition}")
            }
            ReleaseBy::Partition(_) => format!("replacing {pod}"),
            ReleaseBy::Eviction => format!("replacing {pod} by eviction"),
            ReleaseBy::Deletion => format!("deleting pod {pod}"),
        },
        Action::ClearFailure { pod } => {
            format!("clearing the operator's failure status so that the operator replaces {pod}")
        }
        Action::TakeSnapshot { node, file } => {
            format!("taking a snapshot from {node} to {file}")
        }
        Action::Unpause => {
            "unpausing the operator to render the pod template; every pod is held".to_owned()
        }
        Action::Delegate {
            task: OperatorTask::PublishTemplate,
        } => "unpausing the operator until it has published the pod template".to_owned(),
        Action::Delegate {
            task: OperatorTask::CompleteUpgrade,
        } => "unpausing the operator until it has completed its record of the upgrade".to_owned(),
        Action::ScaleUp { revision, replicas } => format!(
            "green ({revision}) was scaled down outside this run; scaling it back to {replicas} \
             replicas"
        ),
        Action::ScaleToNone { revision } => {
            format!("scaling the retired servers ({revision}) to 0 replicas")
        }
        Action::DeletePart { revision, part } => {
            format!("deleting the {part} of the retired servers ({revision})")
        }
        Action::ChangeMember { member, change, .. } => match change {
            MemberChange::Promote => format!("promoting {member} to voter"),
            MemberChange::Demote => format!("demoting {member} to non-voter"),
            MemberChange::Remove => format!("removing {member} from the Raft configuration"),
        },
        Action::Relinquish => {
            "returning control to the operator and restoring spec.paused".to_owned()
        }
        Action::RemoveRecord => "removing the run record".to_owned(),
        other => other.to_string(),
    }
}

/// Returns the message for a completed action, or `None` if other messages report the action.
/// Routine bookkeeping also has no message, although `verbose` shows some of it.
pub(super) fn done(action: &Action, verbose: bool) -> Option<String> {
    Some(match action {
        Action::Hold { .. }
        | Action::Unhold { .. }
        | Action::ResetProgress
        | Action::HoldUpgrade
        | Action::AllowLabels { .. }
        | Action::WriteReplicaConfig { .. }
            if !verbose =>
        {
            return None;
        }
        Action::ResetProgress => "progress of the abandoned upgrade reset".to_owned(),
        Action::HoldUpgrade => {
            "upgrade marked as failed, so that the operator does not continue it".to_owned()
        }
        Action::TakeLock { displaced: None } => "operation lock acquired".to_owned(),
        Action::TakeLock {
            displaced: Some(holder),
        } => format!("operation lock taken over from {holder}"),
        Action::Begin { record } => RunText::of(record).begun.to_owned(),
        Action::Declare {
            version,
            is_default_image: true,
            ..
        } => format!("spec.version set to {version}"),
        Action::Declare { version, image, .. } => {
            format!("spec.version set to {version}, spec.image set to {image}")
        }
        Action::Hold {
            pool,
            hold: Hold::Partition(partition),
        } => format!(
            "StatefulSet of the {pool} set to partition {partition}: no pod below it is replaced"
        ),
        Action::Hold {
            pool,
            hold: Hold::OnDelete,
        } => format!(
            "StatefulSet of the {pool} set to OnDelete: pods change only when baoctl evicts them"
        ),
        Action::SetImage { pool, image } => {
            format!("StatefulSet of the {pool} set to image {image}")
        }
        Action::DisownTemplate => "ownership of the pod template released".to_owned(),
        Action::Unhold { pool } => {
            format!("StatefulSet of the {pool} reset to its normal update strategy")
        }
        Action::WritePhase { status } => {
            let phase = status.phase.as_ref().map_or("none", |phase| phase.as_str());
            format!("phase set to {phase}")
        }
        Action::EmptySelfInit => "self-init configuration cleared".to_owned(),
        Action::AllowLabels { revision } => {
            format!("pods of green ({revision}) added to the servers' Role")
        }
        Action::CreateConfig { revision } => format!("ConfigMap of green ({revision}) created"),
        Action::WriteVoterConfig { revision } => {
            format!("ConfigMap of green ({revision}) updated: servers now join as voters")
        }
        Action::WriteReplicaConfig { revision } => {
            format!("read replicas configured to join {revision}")
        }
        Action::CreateStatefulSet { revision, .. } => {
            format!("StatefulSet of green ({revision}) created")
        }
        Action::RunHook { image } => format!("pre-promotion hook {image} started"),
        Action::DeleteHook { job, .. } => format!("Job {job} deleted"),
        Action::MoveService { revision } => {
            format!("Service switched to the servers that stay ({revision})")
        }
        Action::RetainVolumes { revision } => {
            format!("claim retention policy of {revision} set to Retain")
        }
        Action::Complete => "final status written to the OpenBaoCluster".to_owned(),
        Action::HandOver { .. } => "upgrade handed over to the operator".to_owned(),
        Action::RequestRetry { .. } => "spec.upgrade.requests.retry set, because the operator has \
                                        marked its upgrade as failed"
            .to_owned(),
        Action::Delegate { .. }
        | Action::Unpause
        | Action::ScaleUp { .. }
        | Action::ScaleToNone { .. }
        | Action::DeletePart { .. }
        | Action::ClearFailure { .. }
        | Action::Relinquish
        | Action::RemoveRecord
        | Action::Record { .. }
        | Action::Publish { .. }
        | Action::StepDown { .. }
        | Action::Release { .. }
        | Action::ChangeMember { .. }
        | Action::PublishHalt { .. }
        | Action::CommitEntry { .. }
        | Action::TakeSnapshot { .. } => return None,
    })
}

/// Describes the action in the imperative, such as `replace prod-1`. Partitions and `OnDelete` are
/// mentioned only if `verbose` is set.
pub(super) fn label(action: &Action, verbose: bool) -> String {
    match action {
        _ if verbose => action.to_string(),
        Action::Publish { .. } => "publish progress".to_owned(),
        Action::Hold { pool, .. } => format!("hold the rollout of the {pool}"),
        Action::Unhold { pool } => format!("restore the update strategy of the {pool}"),
        Action::Release {
            pod,
            by: ReleaseBy::Partition(_),
            ..
        } => format!("replace {pod}"),
        _ => action.to_string(),
    }
}
