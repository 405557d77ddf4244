//! Promotes, demotes and removes Raft members through the active server.

use serde::Serialize;

use crate::{
    bao::{
        auth::Jwt,
        call::{Call, accepted},
        client::BaoClient,
        rights::name_missing_rule,
        transport::Transport,
    },
    model::{kubernetes::workload::Pod, names::PodName},
    ports::{Clock, PortError},
};

/// A change to one Raft member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// Make it a voter.
    Promote,
    /// Make it a non-voter.
    Demote,
    /// Remove it from the Raft configuration.
    Remove,
}

impl Change {
    pub(super) const ALL: [Self; 3] = [Self::Promote, Self::Demote, Self::Remove];

    pub(super) const fn path(self) -> &'static str {
        match self {
            Self::Promote => "sys/storage/raft/promote",
            Self::Demote => "sys/storage/raft/demote",
            Self::Remove => "sys/storage/raft/remove-peer",
        }
    }
}

#[derive(Serialize)]
struct ChangeRequest<'a> {
    server_id: &'a str,
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Sends a membership change to the active server. Error messages differ between releases, and
    /// a change that is already in effect can also return an error (`docs/facts/openbao.md` O23).
    /// So callers only display the message, and read the Raft configuration to learn the result.
    pub(super) async fn change(
        &self,
        leader: &Pod,
        change: Change,
        id: &PodName,
    ) -> Result<(), PortError> {
        // A leader accepts its own removal, shuts down its Raft instance and never responds (O11).
        if change == Change::Remove && leader.pod.name == *id {
            return Err(PortError::Invalid(format!(
                "cannot remove {id} because it is the leader, and the removal would shut it down"
            )));
        }
        let body = ChangeRequest {
            server_id: id.as_str(),
        };
        let call = Call::put(change.path()).with(&body)?;
        let (answer, _) = self.send(leader, call).await?;
        accepted(answer.status(), answer.body()).map_err(|it| name_missing_rule(change.path(), it))
    }
}
