//! The durations and retry limits that the rules use, each with its reason.

use std::time::Duration;

/// How long a leader must have been active before baoctl moves leadership or removes a pod.
///
/// For 10 s after a step-down, the previous leader neither seeks leadership nor exits on SIGTERM.
/// If leadership is transferred back to it in that time, the cluster has no leader for up to 10 s
/// (`docs/facts/openbao.md` O6: exit after 10.0 s, gap 9.98 s). This value adds a margin of 2 s.
pub const LEADER_SETTLES: Duration = Duration::from_secs(12);

/// The minimum time between the two checks that a server must pass to count as caught up. It equals
/// the update interval of autopilot's state (O29), and is long enough for a leader under load to
/// commit more than one batch of entries.
pub const READING_INTERVAL: Duration = Duration::from_secs(2);

/// How long the OpenBaoCluster and the StatefulSets must stay unchanged before baoctl considers the
/// operator idle. baoctl waits this long after the operator acknowledges the pause, and again
/// before writing the final status. It is enough for a reconciliation in progress to finish,
/// because the operator reacts to a status write within about 0.1 s (`docs/facts/operator.md` P19).
pub const STILL_ACKNOWLEDGED: Duration = Duration::from_secs(1);

/// How long the OpenBaoCluster and the StatefulSets must stay unchanged if the operator does not
/// acknowledge the pause, because it is down or stuck. This is twice its shortest requeue interval
/// (5 s, P23), so a whole reconciliation period has passed without a write.
pub const STILL_UNACKNOWLEDGED: Duration = Duration::from_secs(10);

/// The maximum number of step-downs to make ordinal 0 the leader. A limit is needed because the
/// successor cannot be chosen: in one test, six consecutive step-downs alternated between the same
/// two servers (O7).
pub const TRIES_TO_LEAD_FIRST: usize = 4;

/// How many times one process may evict pods with the same name: once for the upgrade, and once
/// more if the pod broke or was lost meanwhile. A third eviction would indicate a loop.
pub const REPLACEMENTS_OF_ONE_POD: usize = 2;

/// The maximum number of times that baoctl asks a leader to step down, if that server is re-elected
/// or ignores the request (`docs/facts/openbao.md` O31).
pub const TRIES_TO_STEP_DOWN: usize = 3;

/// The minimum time between two step-down attempts (invariant L4).
pub const BETWEEN_STEP_DOWNS: Duration = Duration::from_secs(15);

/// The delay after an eviction whose precondition failed. Such an eviction still consumes the
/// disruption budget for up to two minutes (`docs/facts/kubernetes.md` K20).
pub const AFTER_CONFLICTING_EVICTION: Duration = Duration::from_secs(120);

/// The delay before retrying an eviction that was refused for a reason other than a failed
/// precondition. The disruption budget's controller needs 1-2 s to update it.
pub const AFTER_REFUSED_EVICTION: Duration = Duration::from_secs(2);

/// How long an accepted step-down may take before it counts as slow. The slowest of 20 measured
/// step-downs took 0.75 s (O8).
pub const STEP_DOWN_IS_SLOW: Duration = Duration::from_secs(5);

/// If a server still reports itself as leader this long after accepting a step-down, it has dropped
/// the request. It cannot just be slow, because a server that is still stepping down does not
/// respond to `sys/leader` at all.
pub const STEP_DOWN_FORGOTTEN: Duration = Duration::from_secs(15);

/// The default of `--step-down-timeout`. If a step-down hangs for this long, baoctl evicts the pod.
/// Even with a grace period of 30 s and the slowest measured election (18.9 s, O30), service is
/// then back within 90 s of the step-down.
pub(crate) const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(30);

/// The default time that a pod may take to start. It allows for moving a volume between nodes,
/// which takes 6-10 min (kubernetes#53059).
pub const START_TIMEOUT: Duration = Duration::from_mins(12);

/// The earliest time after a step-down at which there can be a new leader: the old leader always
/// waits half a second (O8). Polling earlier finds no leader and slows the successor.
pub const TRANSFER_BEGINS: Duration = Duration::from_millis(450);

/// The polling interval while leadership moves.
pub const RECHECK_LEADER: Duration = Duration::from_millis(50);

/// The polling interval during a blue/green cutover. Clients wait for baoctl to point the Service
/// at the new leader, so this interval adds to their outage. On real servers, writes stopped for
/// 676 ms with an interval of 50 ms, compared with 606 ms for a step-down alone.
pub const RECHECK_CUTOVER: Duration = Duration::from_millis(15);

/// The polling interval for state that only the servers report.
pub const RECHECK_NODE: Duration = Duration::from_millis(250);

/// The polling interval while waiting for a caught-up server to apply the next entry.
pub const RECHECK_ENTRY: Duration = Duration::from_millis(50);

/// The polling interval for state that Kubernetes watches report, in case an event is lost.
pub const RECHECK: Duration = Duration::from_secs(1);
