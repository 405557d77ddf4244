"""Owns a new version whose nodes are Ready and could not lead: their audit sink cannot be written."""

from .base import Scenario, Stage, built, check, entry, upgrade, watched
from .events import on, started
from .typed import type_in

FROM, TO = "2.6.2", "2.7.2"
# On the volume, so that it outlives the pod.
SINK = "/bao/data/audit.log"
LAST_WORDS = "failed to setup audit table"


def cannot_lead(ctx):
    """The run halts while the old leader serves; mended as the halt says, it goes on.

    Only a node that becomes active opens the sink of 2.6; a folder in the file's place is
    found by the new version alone.
    """
    cluster, _ = built(ctx, FROM, TO, leader=1, audit_file=SINK)
    standbys = [pod for pod in cluster.shape.pods() if pod != cluster.leader()]
    for pod in standbys:
        ctx.stack.kubectl("exec", "-n", cluster.namespace, pod, "--", "sh", "-c", f"rm -f {SINK}; mkdir {SINK}")
    with watched(ctx, cluster, TO) as beside:
        run = upgrade(ctx, TO).finish(expect=5)
        halt, health = run.result["halt"], run.result["health"]
        check(halt["reason"] == "CannotLead" and halt["pod"] in standbys, f"it stopped for {halt}")
        check(any(LAST_WORDS in line for line in halt["evidence"]), f"{LAST_WORDS!r} is not in {halt['evidence']}")
        released = [event.pod for event in run.events if started("release")(event)]
        # With the other old standby there still is one that could lead.
        check(released == [halt["pod"]], f"released were {released}")
        check(not run.saw(started("stepDown")), "leadership was moved")
        check(health["leader"] == cluster.leader() and health["serving"] == 3, f"health {health}")
        for pod in standbys:
            ctx.stack.kubectl("exec", "-n", cluster.namespace, pod, "--", "rm", "-r", SINK)
        type_in(ctx, run, "kubectl delete pod", halt["pod"])
        last = type_in(ctx, run, "baoctl resume")
        last.finish()
    check(beside.leaders["leader_moves"] == 1, f"{beside.leaders['leader_moves']} leader moves")
    check(last.saw(on("pointOfNoReturn")), "nothing was done")
    return entry(FROM, TO, [run, last], beside)


SCENARIOS = [
    Scenario("cannot-lead", Stage.ROLLING, "new nodes are Ready, and their audit sink cannot be written", cannot_lead)]
