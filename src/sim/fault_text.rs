//! Describes faults for the rehearsal's output.

use std::time::Duration;

use super::{
    commits::Part, crash::Side, fault::Fault, fault_target::FaultTarget, written_to::WrittenTo,
};

impl Fault {
    /// Describes the fault: its F numbers, its effect and, if known, the affected pod.
    #[must_use]
    pub fn text(&self, pod: Option<&str>) -> String {
        let numbers: Vec<String> = self.numbers().iter().map(|n| format!("F{n}")).collect();
        let whom = match (pod, self.on()) {
            (Some(pod), _) => pod,
            (None, Some(FaultTarget::Pod(pod))) => pod,
            (None, Some(FaultTarget::Leader)) => "the leader",
            (None, Some(FaultTarget::Standby)) => "a standby",
            (None, None) => "",
        };
        let what = self.sentence(whom);
        if numbers.is_empty() {
            what
        } else {
            format!("{} {what}", numbers.join("/"))
        }
    }

    /// The fault's name in a scenario file.
    #[must_use]
    pub fn name(&self) -> String {
        let value = serde_json::to_value(self).unwrap_or_default();
        let name = value.as_object().and_then(|map| map.keys().next().cloned());
        name.unwrap_or_default()
    }

    #[expect(clippy::too_many_lines, reason = "one sentence for each fault")]
    fn sentence(&self, whom: &str) -> String {
        match self {
            Self::Crash { side, away } => {
                let moment = match side {
                    Side::Before => "before its next request",
                    Side::NoReply => "after its next write, before the response",
                    Side::After => "after the response to its next write",
                };
                match away {
                    Some(away) => format!(
                        "baoctl is killed {moment} and stays down for {}",
                        span(*away)
                    ),
                    None => format!("baoctl is killed {moment}"),
                }
            }
            Self::Suspend { lasts } => format!("baoctl is suspended for {}", span(*lasts)),
            Self::SecondDriver {} => "another baoctl run takes the lease".to_owned(),
            Self::Answer { status, times, to } => {
                let write = match to {
                    None => "write",
                    Some(WrittenTo::Eviction) => "eviction",
                    Some(WrittenTo::Status) => "status write",
                };
                format!("{} rejected with status {status}", next(*times, write))
            }
            Self::LoseRequests { times } => format!("{} lost", next(*times, "request")),
            Self::LoseReplies { times } => {
                format!("{} applied without a response", next(*times, "write"))
            }
            Self::RepeatWrites { times } => format!("{} sent twice", next(*times, "write")),
            Self::StaleWatches { lasts } => {
                format!("watches deliver no events for {}", span(*lasts))
            }
            Self::ApiDown { lasts } => {
                format!("the API server is unavailable for {}", span(*lasts))
            }
            Self::RevokeTokens {} => "every OpenBao token is revoked".to_owned(),
            Self::Unschedulable { lasts: Some(lasts) } => {
                format!("new pods cannot be scheduled for {}", span(*lasts))
            }
            Self::Unschedulable { lasts: None } => "new pods cannot be scheduled".to_owned(),
            Self::ImageMissing {} => "the target image cannot be pulled".to_owned(),
            Self::CrashLoop { .. } => "servers on the target version crash at startup".to_owned(),
            Self::SlowStart { by } => format!("pod startup takes {} longer", span(by.0)),
            Self::StuckTerminating { lasts, .. } => {
                format!("{whom} takes {} to terminate", span(*lasts))
            }
            Self::DeletePod { .. } => format!("{whom} is deleted manually"),
            Self::Drain { .. } => format!("{whom} is evicted by a drain"),
            Self::ControllerStalled { lasts } => {
                format!("the StatefulSet controller stalls for {}", span(*lasts))
            }
            Self::SetPartition { to } => format!("another user sets the partition to {to}"),
            Self::Unpause {} => "another user unpauses the operator".to_owned(),
            Self::RequestPause {} => "another user requests a pause".to_owned(),
            Self::Commit { to: Part::Config } => "a commit changes the configuration".to_owned(),
            Self::Commit { to: Part::Template } => "a commit changes the pod template".to_owned(),
            Self::RestartRollout {} => "another user triggers a rollout restart".to_owned(),
            Self::SetVersion { to } => format!("another user sets the version to {to}"),
            Self::Sealed { .. } => format!("{whom} stays sealed when it next starts"),
            Self::CannotLead {} => {
                "new servers on the target version cannot become leader".to_owned()
            }
            Self::AddVoter { id } => format!("another user adds the voter {id}"),
            Self::Demote { .. } => format!("another user demotes {whom} to a non-voter"),
            Self::HookFails { times } => {
                format!("{} set to fail", next(*times, "pre-promotion hook"))
            }
            Self::RefusePods { lasts } => format!("new pods are rejected{}", maybe(*lasts)),
            Self::HoldVolume { lasts, .. } => {
                format!(
                    "when {whom} is recreated, its volume stays attached to another node{}",
                    maybe(*lasts)
                )
            }
            Self::FailInit {} => "new pods get an init container that fails".to_owned(),
            Self::HoldSidecar { lasts } => {
                format!("new pods get a sidecar that is not ready{}", maybe(*lasts))
            }
            Self::LoseNode { lasts, .. } => {
                format!("the node of {whom} is down for {}", span(*lasts))
            }
            Self::RefuseTransfer { times } => {
                format!("{} ignored", next(*times, "step-down"))
            }
            Self::IgnoreStepDowns { .. } => format!("{whom} accepts step-downs but remains leader"),
            Self::StepDown {} => "another user makes the leader step down".to_owned(),
            Self::KillNode { .. } => format!("the server of {whom} is killed"),
            Self::FreezeNode { lasts, .. } => {
                format!("the server of {whom} hangs for {}", span(*lasts))
            }
            Self::CutNode { lasts, .. } => {
                format!(
                    "{whom} is cut off from the other servers for {}",
                    span(*lasts)
                )
            }
            Self::SlowReplication { lasts, .. } => {
                format!("{whom} receives Raft entries slowly for {}", span(*lasts))
            }
            Self::HoldDownload { lasts, .. } => {
                format!("a snapshot download blocks {whom} for {}", span(*lasts))
            }
            Self::CutOff { lasts } => {
                format!("baoctl loses all network access for {}", span(*lasts))
            }
            Self::CutConnections { lasts } => {
                format!("baoctl cannot reach any server for {}", span(*lasts))
            }
        }
    }
}

/// Starts a sentence, such as "the next write is" or "the next 2 writes are".
fn next(times: u32, what: &str) -> String {
    if times == 1 {
        format!("the next {what} is")
    } else {
        format!("the next {times} {what}s are")
    }
}

/// Formats a suffix such as " for 20 s", or an empty string for a permanent fault.
fn maybe(lasts: Option<Duration>) -> String {
    lasts.map_or(String::new(), |lasts| format!(" for {}", span(lasts)))
}

fn span(span: Duration) -> String {
    if span.subsec_millis() == 0 {
        format!("{} s", span.as_secs())
    } else {
        format!("{:.1} s", span.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_description_includes_its_numbers_effect_and_target() {
        let lasts = Duration::from_millis(2500);
        let on = FaultTarget::Leader;
        let frozen = Fault::FreezeNode { on, lasts };
        assert_eq!(
            frozen.text(Some("prod-1")),
            "F36/F37 the server of prod-1 hangs for 2.5 s"
        );
        assert_eq!(
            frozen.text(None),
            "F36/F37 the server of the leader hangs for 2.5 s"
        );
        assert_eq!(frozen.name(), "freezeNode");
        let refused = Fault::Answer {
            status: 409,
            times: 2,
            to: None,
        };
        assert_eq!(
            refused.text(None),
            "F7/F8/F9/F13/F14 the next 2 writes are rejected with status 409"
        );
    }
}
