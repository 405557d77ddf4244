"""The outage in which the new version has led unobserved, and every pod runs the old version again."""

import time
from typing import Any

from fixture.waiting import until
from stack.scenarios_run import Context

from .base import ON, PLAIN_ADMIN, Audit, Baoctl, Scenario, Stage, built, check, entry, upgrade, watched
from .events import on
from .going_back import FROM, TO, lead
from .rest import pod_uids

# Longer than the slowest measured election, so the missing leader is not an election in progress.
_LEADERLESS_SECONDS = 20


def rollback_refused(ctx: Context) -> dict[str, Any]:
    """A rollback is refused. The original command then ends the outage and keeps its snapshot."""
    # The standbys are below the leader's ordinal, so the partition recreates them on the old version.
    cluster, _ = built(ctx, FROM, TO, leader=2)
    snapshot = ctx.workdir / "prod.snap"
    with watched(ctx, cluster, TO) as beside:
        beside.led_early = True
        first = upgrade(ctx, TO, "--snapshot", snapshot, kill_at=on("podDone"))
        upgraded = first.killed().pod
        taken = snapshot.read_bytes()
        lead(cluster, upgraded)
        until(cluster.caught_up, 30, f"{upgraded} accepts a write")
        cluster.delete_pod(cluster.leader_ordinal())
        until(lambda: set(cluster.versions().values()) == {FROM}, 90, f"every server runs {FROM}")
        time.sleep(_LEADERLESS_SECONDS)
        check(cluster.leader() is None, f"{cluster.leader()} leads on {FROM}")
        logs = {pod: ctx.stack.kubectl("logs", "-n", cluster.namespace, pod).stdout for pod in cluster.shape.pods()}
        failures = {pod: log.count("post-unseal setup failed") for pod, log in logs.items()}
        ctx.say(f"  failed attempts to become active: {failures}")
        ctx.say(f"  {upgraded} has led on {TO}; every server runs {FROM}, and there is no leader")

        pods, audit = pod_uids(cluster), Audit(ctx.stack, PLAIN_ADMIN)
        rollback = Baoctl(ctx, "upgrade", "rollback", *ON, "--yes").finish(expect=3)
        error = rollback.result["error"]
        check("version.no-downgrade" in error["message"], f"the rollback was refused for another reason: {error}")
        check(not (changes := audit.changes()), f"the rollback wrote: {changes}")
        check(pod_uids(cluster) == pods, "the rollback replaced a pod")

        forward = upgrade(ctx, TO, "--snapshot", snapshot).finish()
    warnings = forward.result["warnings"]
    check(any("to restore service" in text for text in warnings), f"the outage was not reported: {warnings}")
    check(snapshot.read_bytes() == taken, "the snapshot file has changed")
    return entry(FROM, TO, [first, rollback, forward], beside)


SCENARIOS = [Scenario("none-can-lead", Stage.REAL, "no old server can lead: rollback is refused", rollback_refused)]
