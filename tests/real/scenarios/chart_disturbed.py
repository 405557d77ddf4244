"""Owns what happens to a cluster of the plain Helm chart beside its upgrade, or before it."""

from fixture import names
from fixture.waiting import until

from .base import Scenario, Stage, check, entry, image_of
from .chart import run_on, served, token, upgraded
from .events import on, started
from .typed import type_in

_CONSENT = ("--accept-one-way", "--allow-no-snapshot")


def roll(ctx, cluster, *flags):
    """Start the upgrade to whatever the template asks for."""
    return run_on(ctx, cluster, "upgrade", "rolling", "--yes", *flags)


def released(run):
    """The pods that baoctl let go, in their order."""
    # baoctl starts a release again if its observation was too old to send the request.
    pods = (event.body["action"]["pod"] for event in run.events if started("release")(event))
    return list({pod["uid"]: pod["name"] for pod in pods}.values())


def stopped(run, reason):
    """It halts for this, and the cluster serves."""
    run.finish(expect=5, seconds=120)
    halt, health = run.result["halt"], run.result["health"]
    check(halt["reason"] == reason, f"it stopped for {halt}")
    check(health["leader"] and health["serving"] >= health["quorum"], f"health {health}")


def moved(ctx, cluster, to):
    """A run whose template changes to this version once the first pod is new: it halts."""
    run = roll(ctx, cluster)
    run.until(on("podDone"))
    cluster.helm_upgrade(image_of(to))
    stopped(run, "TargetChanged")
    cluster.wait()
    return run


def reverted(ctx):
    """Argo CD puts the old image back when the first pod is new: a halt, and back with that one pod."""
    frm, to = "2.6.1", "2.6.2"
    cluster = upgraded(ctx, frm, to, leader=1)
    with served(ctx, cluster, frm) as beside:
        first = moved(ctx, cluster, frm)
        # A second pod can be evicted while helm runs. It can restart with either template.
        new = sorted(pod for pod, version in cluster.versions().items() if version == to)
        check(new and set(new) <= set(released(first)[:2]), f"{new} run {to} after {released(first)} were evicted")
        last = type_in(ctx, first, "baoctl resume", environment=token(cluster))
        last.finish()
    check(sorted(released(last)) == new, f"{new} went there, {released(last)} back")
    return entry(frm, frm, [first, last], beside)


def armed(ctx):
    """A drained node has made a pod new, and that one leads: it stays, the old ones are finished."""
    frm, to = "2.6.2", "2.7.2"
    cluster = upgraded(ctx, frm, to, leader=0)
    with served(ctx, cluster, to, led_early=True) as beside:
        old = cluster.delete_pod(2)
        until(lambda: cluster.node(2).uid != old, 60, "the pod is made anew", every=0.2)
        cluster.wait()
        cluster.place_leader(2, settle=False)
        run = roll(ctx, cluster, *_CONSENT).finish()
        check(cluster.leader_ordinal() == 2, f"{cluster.leader()} leads")
    check(not run.saw(started("stepDown")), "the new leader was stepped down")
    check(sorted(released(run)) == [f"{cluster.name}-0", f"{cluster.name}-1"], f"{released(run)} went")
    return entry(frm, to, [run], beside)


def five(ctx):
    """Five servers under `Parallel` whose budget lets two go at once: one at a time all the same."""
    frm, to = "2.6.1", "2.6.2"
    cluster = upgraded(ctx, frm, to, leader=3, policy="Parallel", replicas=5)
    with served(ctx, cluster, to) as beside:
        run = roll(ctx, cluster).finish()
    away = None
    for event in run.events:
        if started("release")(event):
            check(away is None, f"{event.pod} was let go while {away} was away")
            away = event.pod
        elif on("podDone")(event):
            away = None
    check(released(run) == [f"{cluster.name}-{ordinal}" for ordinal in (4, 2, 1, 0, 3)], f"{released(run)} went")
    return entry(frm, to, [run], beside, replicas=5)


def set_replaced(ctx):
    """The StatefulSet is deleted and made anew over its pods in the middle, as some chart upgrades need."""
    frm, to = "2.6.1", "2.6.2"
    cluster = upgraded(ctx, frm, to)
    path = names.path("statefulsets", cluster.namespace, cluster.name)
    with served(ctx, cluster, to) as beside:
        first = roll(ctx, cluster)
        first.until(on("podDone"))
        was = cluster.object("statefulsets", cluster.name)
        cluster.api.delete(path, {"propagationPolicy": "Orphan"})
        until(lambda: cluster.api.get(path) is None, 30, "the StatefulSet goes", every=0.2)
        meta = {key: was["metadata"][key] for key in ("name", "namespace", "labels", "annotations")}
        cluster.api.create(names.path("statefulsets", cluster.namespace), {**was, "metadata": meta, "status": None})
        stopped(first, "TargetChanged")
        cluster.wait()
        last = run_on(ctx, cluster, "resume", "--yes").finish()
    return entry(frm, to, [first, last], beside)


SCENARIOS = [
    Scenario("chart-reverted", Stage.CHART, "the template is put back when the first pod is new", reverted),
    Scenario("chart-armed", Stage.CHART, "a drained pod came back new and leads before the upgrade begins", armed),
    Scenario("chart-five", Stage.CHART, "five servers under `Parallel`, with a budget of two", five),
    Scenario("chart-set-replaced", Stage.CHART,
             "the StatefulSet is made anew over its pods in the middle", set_replaced)]
