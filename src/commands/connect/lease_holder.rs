//! Determines from the Lease whether a baoctl process is running on a cluster.

use std::time::Duration;

use jiff::Timestamp;

use crate::{model::fact::Fact, ports::Lease, ui::document::SilentDriver};

/// The clock skew to allow when checking whether a Lease has expired. Preflight warns about a
/// larger skew.
const CLOCKS: Duration = Duration::from_secs(5);

/// Returns the Lease's holder as a pair, of which at most one part is set: the first if the Lease
/// is current, and the second if it has expired.
///
/// The expiry check compares the holder's timestamp with the local clock, so clock skew can make it
/// wrong. That is acceptable because the result is not used to take the Lease, and preflight
/// reports a skew of more than a few seconds.
pub(crate) fn driver(
    lease: Fact<Option<Lease>>,
    now: Timestamp,
) -> (Fact<Option<String>>, Option<SilentDriver>) {
    let lease = match lease {
        Fact::Known(lease) => lease,
        Fact::Unknown(why) => return (Fact::Unknown(why), None),
    };
    let held = lease.and_then(|lease| Some((lease.holder?, lease.renewed_at, lease.duration)));
    let Some((holder, renewed_at, duration)) = held else {
        return (Fact::Known(None), None);
    };
    let Some(renewed_at) = renewed_at else {
        return (Fact::Known(Some(holder)), None);
    };
    let ago = since(renewed_at, now);
    if ago <= duration + CLOCKS {
        return (Fact::Known(Some(holder)), None);
    }
    let silent = SilentDriver {
        holder,
        renewed_at,
        ago_s: ago.as_secs(),
    };
    (Fact::Known(None), Some(silent))
}

/// The time since a renewal. It is zero if the holder's clock is ahead.
pub(crate) fn since(renewed_at: Timestamp, now: Timestamp) -> Duration {
    Duration::try_from(now.duration_since(renewed_at)).unwrap_or_default()
}

/// Watches a Lease that appears to have expired, to tell a dead holder from a live one whose clock
/// is skewed. A live holder renews its Lease every few seconds.
#[derive(Debug, Default)]
pub(crate) struct Silence(Option<(Timestamp, Duration)>);

/// Longer than the interval at which any baoctl process renews its Lease.
const RENEWED_WITHIN: Duration = Duration::from_secs(15);

impl Silence {
    /// Returns true if there is no doubt about whether the Lease's holder is alive. That is the
    /// case if the Lease has not expired (`silent` is `None`), or if it has been watched for
    /// `RENEWED_WITHIN` without a renewal. `now` is the local monotonic time.
    pub(crate) fn is_certain(&mut self, silent: Option<&SilentDriver>, now: Duration) -> bool {
        let Some(silent) = silent else {
            self.0 = None;
            return true;
        };
        match self.0 {
            Some((renewed_at, since)) if renewed_at == silent.renewed_at => {
                now.saturating_sub(since) > RENEWED_WITHIN
            }
            _ => {
                self.0 = Some((silent.renewed_at, now));
                false
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::model::names::ResourceVersion;

    use super::*;

    fn renewed(ago: i64, holder: Option<&str>) -> (Fact<Option<String>>, Option<SilentDriver>) {
        let now: Timestamp = "2026-11-28T12:00:00Z".parse().expect("a time");
        let lease = Lease {
            holder: holder.map(str::to_owned),
            renewed_at: Some(now - jiff::SignedDuration::from_secs(ago)),
            duration: Duration::from_secs(15),
            annotations: std::collections::BTreeMap::new(),
            resource_version: ResourceVersion("1".to_owned()),
        };
        driver(Fact::Known(Some(lease)), now)
    }

    #[test]
    fn a_lease_holder_counts_as_running_for_the_lease_duration_plus_clock_skew() {
        for ago in [-60, 0, 15, 20] {
            let (holder, silent) = renewed(ago, Some("alice/x"));
            assert_eq!(holder, Fact::Known(Some("alice/x".to_owned())), "{ago}");
            assert_eq!(silent, None, "{ago}");
        }
        let (holder, silent) = renewed(40, Some("alice/x"));
        assert_eq!(holder, Fact::Known(None));
        assert_eq!(silent.map(|silent| silent.ago_s), Some(40));
        assert_eq!(renewed(40, None), (Fact::Known(None), None));
    }

    #[test]
    fn clock_skew_does_not_make_a_renewing_lease_holder_look_dead() {
        let mut silence = Silence::default();
        let second = Duration::from_secs;
        let silent = |ago| renewed(ago, Some("alice/x")).1;
        assert!(silence.is_certain(None, second(0)), "there is no lease");
        // A holder that renews its lease is running, even if the local clock makes the lease look
        // old.
        for (ago, now) in [(60, 0), (55, 5), (50, 10), (45, 30)] {
            assert!(!silence.is_certain(silent(ago).as_ref(), second(now)));
        }
        assert!(!silence.is_certain(silent(45).as_ref(), second(40)));
        assert!(silence.is_certain(silent(45).as_ref(), second(46)));
    }
}
