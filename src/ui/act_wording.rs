//! The words for what a run does.

use crate::model::action::{Action, Hold, MemberChange, ReleaseBy};

/// Whether an act is announced when it begins, because what follows takes time.
pub(super) const fn is_long(action: &Action) -> bool {
    action.is_disruptive() || matches!(action, Action::TakeSnapshot { .. })
}

/// An act that has begun.
pub(super) fn begun(action: &Action) -> String {
    match action {
        Action::StepDown { node } => format!("asking {node} to step down"),
        Action::Release { pod, by, .. } => match by {
            ReleaseBy::Partition(partition) => {
                format!("releasing {pod}, partition {partition}")
            }
            ReleaseBy::Eviction => format!("releasing {pod} by eviction"),
            ReleaseBy::Deletion => format!("deleting pod {pod} (--allow-downtime)"),
        },
        Action::ClearFailure { pod } => {
            format!("clearing the operator's failure: it replaces {pod} itself then")
        }
        Action::TakeSnapshot { node, file } => {
            format!("taking a snapshot from {node} to {file}")
        }
        Action::ChangeMember { member, change, .. } => match change {
            MemberChange::Promote => format!("asking for a vote for {member}"),
            MemberChange::Demote => format!("asking to take {member}'s vote"),
            MemberChange::Remove => format!("removing member {member}"),
        },
        Action::Relinquish => "resuming the operator: spec.paused as it was before".to_owned(),
        Action::RemoveRecord => "removing the run record".to_owned(),
        other => other.to_string(),
    }
}

/// What an act came to; nothing for bookkeeping that follows every pod.
pub(super) fn done(action: &Action) -> Option<String> {
    Some(match action {
        Action::TakeLock { displaced: None } => "operation lock taken".to_owned(),
        Action::TakeLock {
            displaced: Some(holder),
        } => format!("operation lock taken over from {holder}"),
        Action::Begin { record } if record.follows_template() => "run recorded".to_owned(),
        Action::Begin { .. } => "operator paused (spec.paused=true), run recorded".to_owned(),
        Action::Declare { version, image } => {
            format!("spec.version is {version}, spec.image {image}")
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
        Action::DisownTemplate => "template left to whoever writes it".to_owned(),
        Action::Unhold { pool } => {
            format!("StatefulSet of the {pool} back at RollingUpdate, partition 0")
        }
        Action::WritePhase { status } => {
            let phase = status.phase.as_ref().map_or("none", |phase| phase.as_str());
            format!("phase {phase} written")
        }
        Action::EmptySelfInit => "self-init content emptied".to_owned(),
        Action::CreateConfig { revision } => format!("ConfigMap of {revision} made"),
        Action::WriteVoterConfig { revision } => {
            format!("ConfigMap of {revision} updated: servers now join as voters")
        }
        Action::CreateStatefulSet { revision, .. } => format!("StatefulSet of {revision} made"),
        Action::RunHook { image } => format!("pre-promotion hook {image} started"),
        Action::DeleteHook { job, .. } => format!("Job {job} deleted"),
        Action::MoveService { revision } => format!("Service moved to {revision}"),
        Action::RetainVolumes { revision } => {
            format!("claim retention policy of {revision} set to Retain")
        }
        Action::ScaleUp { revision, replicas } => format!(
            "green ({revision}) was scaled down outside this run; scaled it back to {replicas} replicas"
        ),
        Action::ScaleToNone { revision } => format!("{revision} scaled to none"),
        Action::DeletePart { revision, part } => format!("{part} of {revision} deleted"),
        Action::Complete => "status written: the upgrade is complete".to_owned(),
        Action::ClearFailure { .. } => "failure of the operator's own upgrade cleared".to_owned(),
        Action::HandOver { .. } => "status written: the upgrade is the operator's".to_owned(),
        Action::Relinquish => "resource given back to the operator".to_owned(),
        Action::RemoveRecord => "run record removed".to_owned(),
        Action::Record { .. }
        | Action::Publish { .. }
        | Action::StepDown { .. }
        | Action::Release { .. }
        | Action::ChangeMember { .. }
        | Action::PublishHalt { .. }
        | Action::CommitEntry { .. }
        | Action::TakeSnapshot { .. } => return None,
    })
}
