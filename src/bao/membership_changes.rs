//! Changes of the raft membership, asked of the active node.

use serde::Serialize;

use crate::{
    bao::{
        auth::Jwt,
        call::{Call, accepted},
        client::BaoClient,
        rights::name_missing_rule,
        transport::Transport,
    },
    model::{names::PodName, workload::Pod},
    ports::{Clock, PortError},
};

/// What is to become of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// It gets a vote.
    Promote,
    /// It loses its vote.
    Demote,
    /// It is no member any more.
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
    /// Asks the active node for a change. What an error says differs from
    /// release to release, and a change that was there already is one of them
    /// (`docs/facts/openbao.md` O23): the texts are for people, and the
    /// configuration tells what came of it.
    pub(super) async fn change(
        &self,
        leader: &Pod,
        change: Change,
        id: &PodName,
    ) -> Result<(), PortError> {
        // Accepted, and never answered: the node shuts its own raft down (O11).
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
