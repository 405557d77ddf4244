//! A change of a member's vote that was asked for.

use std::{collections::BTreeMap, time::Duration};

use crate::model::{action::MemberChange, names::PodName};

/// Requests further apart than this are about two things: one that is not carried out is
/// made again after half of it.
const ONE_SERIES: Duration = Duration::from_secs(30);

/// One change, as often as it was asked for without success.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberRequest {
    /// What was asked for.
    pub change: MemberChange,
    /// When for the first time.
    pub first: Duration,
    /// When for the last time.
    pub last: Duration,
}

impl MemberRequest {
    /// Asked for once.
    #[must_use]
    pub const fn once(change: MemberChange, at: Duration) -> Self {
        Self {
            change,
            first: at,
            last: at,
        }
    }

    /// How long this change has been asked for without success; no time where the last
    /// request lies too far back to be about the same.
    #[must_use]
    pub fn unheard_for(&self, change: MemberChange, now: Duration) -> Duration {
        if self.change == change && now.saturating_sub(self.last) <= ONE_SERIES {
            now.saturating_sub(self.first)
        } else {
            Duration::ZERO
        }
    }

    /// Takes note of a request.
    pub(crate) fn note(
        requests: &mut BTreeMap<PodName, Self>,
        member: &PodName,
        change: MemberChange,
        now: Duration,
    ) {
        let before = requests.get(member);
        let unheard = before.map_or(Duration::ZERO, |before| before.unheard_for(change, now));
        let request = Self {
            change,
            first: now.saturating_sub(unheard),
            last: now,
        };
        requests.insert(member.clone(), request);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_asked_for_long_after_is_asked_for_anew() {
        let mut requests = BTreeMap::new();
        let member = PodName::of("prod", 1);
        let mut ask = |change, at| {
            MemberRequest::note(&mut requests, &member, change, Duration::from_secs(at));
            requests[&member].first.as_secs()
        };
        assert_eq!(ask(MemberChange::Promote, 10), 10);
        assert_eq!(ask(MemberChange::Promote, 25), 10);
        assert_eq!(ask(MemberChange::Demote, 30), 30);
        assert_eq!(ask(MemberChange::Demote, 100), 100);
    }
}
