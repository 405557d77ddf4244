"""Outages that the run's own step-down causes, and that the run ends itself."""

from typing import Any

from stack.scenarios_run import Context

from .base import Scenario, Stage, built, check, entry, upgrade, watched
from .events import done, on, started
from .leading import SlowDownload
from .snapshots import filled

FROM, TO = "2.6.2", "2.7.2"
LONGEST_OUTAGE_MS = 90_000


def evicted(ctx: Context) -> dict[str, Any]:
    """A download blocks the step-down and never ends: baoctl evicts the old leader."""
    cluster, _ = built(ctx, FROM, TO)
    filled(cluster)
    cluster.wait()
    with watched(ctx, cluster, TO) as beside:
        run = upgrade(ctx, TO)
        for _ in range(2):
            run.until(on("podTerminating"))
        leader = cluster.leader()
        download = SlowDownload(cluster)
        try:
            asked = run.until(done("stepDown"))
            eviction = run.until(done("release", leader), 90)
            moved = run.until(on("leaderChanged"), 60)
            run.finish()
        finally:
            download.close()
    gap = beside.gap_at_moves()
    evicted_after, moved_after = (round(event.seen - asked.seen, 1) for event in (eviction, moved))
    ctx.say(f"  evicted after {evicted_after} s, new leader after {moved_after} s, no writes for {gap} ms")
    check(evicted_after >= 29, f"{leader} was evicted after only {evicted_after} s")
    check(gap < LONGEST_OUTAGE_MS, f"no write succeeded for {gap} ms")
    check(len([event for event in run.events if started("stepDown")(event)]) == 1, "more than one step-down")
    check(any("evicting the pod" in text for text in run.result["warnings"]), f"warnings {run.result['warnings']}")
    return entry(FROM, TO, [run], beside, evicted_after_s=evicted_after, moved_after_s=moved_after)


SCENARIOS = [
    Scenario("hung-step-down", Stage.ROLLING, "a download blocks the step-down until the leader is evicted", evicted)
]
