"""Owns clusters of the plain Helm chart whose seal opens with keys that people hold."""

from fixture import KeyHolder

from .base import Scenario, Stage, check, entry
from .chart import run_on, served, upgraded
from .chart_disturbed import released
from .events import done
from .typed import type_in

_LATE = 20.0


def given(ctx):
    """Each new pod waits for whoever has the keys; no other goes meanwhile."""
    frm, to = "2.6.1", "2.6.2"
    cluster = upgraded(ctx, frm, to, shamir=True)
    runs = []
    with served(ctx, cluster, to) as beside:
        refused = run_on(ctx, cluster, "upgrade", "rolling", "--yes").finish(expect=3)
        check("--wait-for-unseal" in str(refused.result), f"the refusal is {refused.result['error']}")
        with KeyHolder(cluster, _LATE, mistaken=True) as holder:
            runs.append(run_on(ctx, cluster, "upgrade", "rolling", "--yes", "--wait-for-unseal",
                               kill_at=_sealed))
            runs[0].killed()
            runs.append(run_on(ctx, cluster, "resume", "--yes"))
            runs[-1].finish()
    check(sorted(holder.unsealed) == cluster.shape.pods(), f"unsealed were {holder.unsealed}")
    check(sorted(holder.refusals) == cluster.shape.pods(), f"wrong keys were refused by {holder.refusals}")
    told = {wait["pod"]: wait for run in runs for event in run.events for wait in _waits(event)}
    for pod in cluster.shape.pods():
        check(pod in told, f"nobody was told that {pod} needs its keys")
        check(told[pod]["unseal"].startswith("kubectl ")
              and all(it in told[pod]["unseal"] for it in (f"-n {cluster.namespace} ", f"exec -it {pod} ")), f"{told[pod]}")
        check(told[pod]["keys"]["needed"] == len(cluster.keys), f"{told[pod]}")
    return entry(frm, to, [refused, *runs], beside)


def two_sealed(ctx):
    """Somebody deletes a standby while the first pod is away: both wait for their keys, and the leader for them.

    The leader takes its lead up again, and may never step down afterwards (`docs/facts/openbao.md` O31).
    The run stops then, and ends once what it says is typed.
    """
    frm, to = "2.6.1", "2.6.2"
    cluster = upgraded(ctx, frm, to, leader=1, shamir=True)
    last, deleted = f"{cluster.name}-2", f"{cluster.name}-0"
    # By then one of the new pods may have been elected.
    with served(ctx, cluster, to, led_early=True) as beside, KeyHolder(cluster, _LATE):
        runs = [run_on(ctx, cluster, "upgrade", "rolling", "--yes", "--wait-for-unseal")]
        runs[0].until(done("release", last))
        cluster.delete_pod(0)
        runs[0].finish(expect=(0, 5))
        if runs[0].exit_code:
            check(runs[0].result["halt"]["reason"] == "StepDownIgnored", f"it stopped for {runs[0].result['halt']}")
            type_in(ctx, runs[0], "kubectl delete pod")
            runs.append(run_on(ctx, cluster, "resume", "--yes").finish())
    away = {wait["pod"] for event in runs[0].events for wait in _waits(event)}
    check({last, deleted} <= away, f"only {away} were seen to wait for their keys")
    check(deleted not in released(runs[0]), f"{deleted} was let go although it was new already")
    return entry(frm, to, runs, beside)


def _waits(event):
    found = event.body.get("blockers", ()) if event.type in ("waiting", "heartbeat") else ()
    return [blocker for blocker in found if blocker["kind"] == "nodeSealed"]


def _sealed(event):
    return bool(_waits(event))


_sealed.label = "a pod that waits for its keys"

SCENARIOS = [
    Scenario("chart-keys-killed", Stage.CHART,
             "late and wrong unseal keys, and a kill while a pod waits for them", given),
    Scenario("chart-keys-two", Stage.CHART,
             "a standby is deleted while the first pod is away: both are sealed", two_sealed)]
