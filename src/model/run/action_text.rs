//! The descriptions of actions in plans, logs and tests.

use std::fmt;

use crate::model::run::action::{Action, Hold, OperatorTask, ReleaseBy};

impl fmt::Display for OperatorTask {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::PublishTemplate => "published the pod template",
            Self::CompleteUpgrade => "completed its record of the upgrade",
        })
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TakeLock { displaced: None } => f.write_str("acquire the operation lock"),
            Self::TakeLock {
                displaced: Some(holder),
            } => write!(f, "take over the operation lock from {holder}"),
            Self::Begin { record } if !record.kind().pauses_operator() => {
                write!(f, "record run {}", record.id)
            }
            Self::Begin { record } => {
                write!(f, "record run {} and pause the operator", record.id)
            }
            Self::TakeSnapshot { node, file } => write!(f, "save a snapshot from {node} to {file}"),
            Self::Record { .. } => f.write_str("update the run record"),
            Self::Declare {
                version,
                is_default_image: true,
                ..
            } => write!(f, "set spec.version to {version}"),
            Self::Declare { version, image, .. } => {
                write!(f, "set spec.version to {version} and spec.image to {image}")
            }
            Self::Publish {
                current_partition, ..
            } => write!(f, "publish progress, partition {current_partition}"),
            Self::ResetProgress => f.write_str("reset the progress of the abandoned upgrade"),
            Self::HoldUpgrade => f.write_str("keep the operator from continuing the upgrade"),
            Self::Unpause => f.write_str("unpause the operator to render the pod template"),
            Self::Delegate { task } => write!(f, "unpause the operator until it has {task}"),
            Self::RequestRetry { .. } => f.write_str("ask the operator to retry its upgrade"),
            Self::PublishHalt { halt, .. } => {
                write!(f, "record the halt reason {}", halt.reason.code())
            }
            Self::CommitEntry { node } => write!(f, "commit a Raft entry on {node}"),
            Self::Hold { pool, hold } => match hold {
                Hold::Partition(partition) => {
                    write!(f, "hold the {pool} with partition {partition}")
                }
                Hold::OnDelete => write!(f, "hold the {pool} with OnDelete"),
            },
            Self::SetImage { pool, image } => {
                write!(f, "set the image of the {pool} to {image}")
            }
            Self::DisownTemplate => f.write_str("release ownership of the pod template"),
            Self::StepDown { node } => write!(f, "step down {node}"),
            Self::Release { pod, by, .. } => match by {
                ReleaseBy::Partition(partition) => {
                    write!(f, "replace {pod} by setting partition {partition}")
                }
                ReleaseBy::Eviction => write!(f, "evict {pod}"),
                ReleaseBy::Deletion => write!(f, "delete pod {pod}"),
            },
            Self::WritePhase { status } => match &status.phase {
                Some(phase) => write!(f, "set the phase to {phase}"),
                None => f.write_str("write the phase"),
            },
            Self::EmptySelfInit => f.write_str("clear the self-init configuration"),
            Self::AllowLabels { revision } => {
                write!(f, "add the pods of {revision} to the servers' Role")
            }
            Self::CreateConfig { revision } => write!(f, "create the ConfigMap of {revision}"),
            Self::WriteVoterConfig { revision } => {
                write!(f, "write the voter configuration of {revision}")
            }
            Self::WriteReplicaConfig { revision } => {
                write!(f, "configure the read replicas to join {revision}")
            }
            Self::CreateStatefulSet { revision, image } => {
                write!(f, "create the StatefulSet of {revision} with {image}")
            }
            Self::RunHook { image } => write!(f, "run the pre-promotion hook {image}"),
            Self::DeleteHook { job, .. } => write!(f, "delete the Job {job}"),
            Self::ChangeMember { member, change, .. } => write!(f, "{change} {member}"),
            Self::MoveService { revision } => write!(f, "switch the Service to {revision}"),
            Self::RetainVolumes { revision } => {
                write!(f, "set the claim retention policy of {revision} to Retain")
            }
            Self::ScaleUp { revision, replicas } => write!(
                f,
                "scale the StatefulSet of {revision} back to {replicas} replicas"
            ),
            Self::ScaleToNone { revision } => {
                write!(f, "scale the StatefulSet of {revision} to 0 replicas")
            }
            Self::DeletePart { revision, part } => write!(f, "delete the {part} of {revision}"),
            Self::Unhold { pool } => {
                write!(f, "set the {pool} back to RollingUpdate, partition 0")
            }
            Self::Complete => f.write_str("write the final status"),
            Self::ClearFailure { pod } => {
                write!(
                    f,
                    "clear the operator's failure status so that it replaces {pod}"
                )
            }
            Self::HandOver { .. } => f.write_str("hand the upgrade over to the operator"),
            Self::Relinquish => f.write_str("return control to the operator"),
            Self::RemoveRecord => f.write_str("remove the run record"),
        }
    }
}
