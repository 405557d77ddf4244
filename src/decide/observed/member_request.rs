//! Tracks repeated requests to change a Raft member.

use std::{collections::BTreeMap, time::Duration};

use crate::model::{names::PodName, run::action::MemberChange};

/// The longest gap between two requests that belong to the same series. baoctl repeats an
/// ineffective request after half of this time, so its retries stay in one series.
const ONE_SERIES: Duration = Duration::from_secs(30);

/// A series of requests for the same change that has not yet taken effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberRequest {
    /// The requested change.
    pub change: MemberChange,
    /// When it was first requested.
    pub first: Duration,
    /// When it was last requested.
    pub last: Duration,
}

impl MemberRequest {
    /// Starts a series with one request.
    #[must_use]
    pub const fn once(change: MemberChange, at: Duration) -> Self {
        Self {
            change,
            first: at,
            last: at,
        }
    }

    /// How long this change has been requested without effect. Zero if the last request was for
    /// another change, or is too old to belong to the same series.
    #[must_use]
    pub fn unheard_for(&self, change: MemberChange, now: Duration) -> Duration {
        if self.change == change && now.saturating_sub(self.last) <= ONE_SERIES {
            now.saturating_sub(self.first)
        } else {
            Duration::ZERO
        }
    }

    /// Records a request, continuing the member's series if there is one.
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
    fn a_different_or_much_later_request_restarts_the_request_timer() {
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
