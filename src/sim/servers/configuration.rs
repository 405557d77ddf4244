//! The Raft configuration: the members that one log entry lists.

/// A member of the Raft configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The Raft node ID, which is the pod name in the operator's clusters.
    pub id: String,
    /// Whether the member is a voter.
    pub voter: bool,
}

/// A Raft configuration, which lists the voters and non-voters.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Configuration {
    /// The members, in the order in which they joined.
    pub members: Vec<Member>,
}

impl Configuration {
    /// Whether `id` is a voter, or `None` if it is not a member.
    #[must_use]
    pub fn voter(&self, id: &str) -> Option<bool> {
        let mut members = self.members.iter();
        members
            .find(|member| member.id == id)
            .map(|member| member.voter)
    }

    /// The voters' ids.
    pub fn voters(&self) -> impl Iterator<Item = &str> {
        let voters = self.members.iter().filter(|member| member.voter);
        voters.map(|member| member.id.as_str())
    }

    /// How many voters make a majority.
    #[must_use]
    pub fn quorum(&self) -> usize {
        self.voters().count() / 2 + 1
    }

    /// Returns a copy in which `id` has the given voter status, adding the member if needed.
    pub(super) fn with(&self, id: &str, voter: bool) -> Self {
        let mut changed = self.clone();
        let found = changed.members.iter_mut().find(|member| member.id == id);
        match found {
            Some(member) => member.voter = voter,
            None => changed.members.push(Member {
                id: id.to_owned(),
                voter,
            }),
        }
        changed
    }

    /// The Raft command and member ID that turned `before` into this configuration, or `None` if
    /// they are equal.
    pub(super) fn change_from(&self, before: &Self) -> Option<(&'static str, String)> {
        let changed = self.members.iter().find_map(|member| {
            let command = match (before.voter(&member.id), member.voter) {
                (Some(false) | None, true) => "AddVoter",
                (None, false) => "AddNonvoter",
                (Some(true), false) => "DemoteVoter",
                (Some(false), false) | (Some(true), true) => return None,
            };
            Some((command, member.id.clone()))
        });
        let mut gone = before.members.iter();
        changed.or_else(|| {
            let gone = gone.find(|member| self.voter(&member.id).is_none())?;
            Some(("RemoveServer", gone.id.clone()))
        })
    }

    /// Returns a copy without the member `id`.
    pub(super) fn without(&self, id: &str) -> Self {
        let members = self.members.iter().filter(|member| member.id != id);
        Self {
            members: members.cloned().collect(),
        }
    }
}
