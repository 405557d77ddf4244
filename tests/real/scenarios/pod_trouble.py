"""Owns what keeps a new pod from coming up though its image is right: Kubernetes' own reasons."""


from fixture import names
from fixture.waiting import until

from .base import Scenario, Stage, built, check, entry, upgrade, watched
from .events import on
from .typed import type_in

FROM, TO = "2.6.1", "2.6.2"
QUOTA = "few-pods"
FINALIZER = "example.com/kept"


def told(run, words, pod=None, seconds=60):
    """Wait until a wait is told with these words; returns the event."""
    def matches(event):
        return event.type == "waiting" and any(
            pod in (None, blocker.get("pod")) and words in str(blocker)
            for blocker in event.body["blockers"])

    matches.label = f"a wait for {words!r}"
    return run.until(matches, seconds)


def refused_and_kept(ctx):
    """A quota that takes no pod, then a finalizer that lets none go; each halts by its name."""
    cluster, _ = built(ctx, FROM, TO)
    with watched(ctx, cluster, TO) as beside:
        # The three that are there stay; none can be made anew.
        cluster.api.create(names.path("resourcequotas", cluster.namespace), {
            "apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": QUOTA},
            "spec": {"hard": {"pods": "1"}}})
        # Preflight would find the quota, and the run must meet it.
        first = upgrade(ctx, TO, "--ignore-check", "workload.replacement")
        gone = first.until(on("podTerminating")).pod
        why = told(first, "exceeded quota", gone)
        check(why.body["blockers"][0]["kind"] == "podMissing", f"told as {why.body}")
        first.finish(expect=5)
        halt = first.result["halt"]
        check((halt["reason"], halt["pod"]) == ("PodRefused", gone), f"it stopped for {halt}")
        check(any("exceeded quota" in line for line in halt["evidence"]), f"evidence {halt['evidence']}")
        check(any(f"describe statefulset {cluster.name}" in line for line in halt["next"]),
              f"to look: {halt['next']}")
        cluster.api.delete(names.path("resourcequotas", cluster.namespace, QUOTA))
        # The controller has backed off for up to a minute by now.
        until(lambda: len(cluster.nodes()) == 3, 120, f"{gone} is made after all")

        kept = next(node.name for node in cluster.nodes()
                    if node.name not in (gone, cluster.leader()))
        cluster.patch("pods", kept, {"metadata": {"finalizers": [FINALIZER]}})
        second = type_in(ctx, first, "baoctl resume")
        told(second, FINALIZER, kept, 120)
        second.finish(expect=5)
        halt = second.result["halt"]
        check((halt["reason"], halt["pod"]) == ("StuckTerminating", kept), f"it stopped for {halt}")
        check(FINALIZER in halt["message"], f"the finalizer is not named: {halt['message']}")
        cluster.patch("pods", kept, {"metadata": {"finalizers": None}})
        last = type_in(ctx, second, "baoctl resume")
        last.finish()
    return entry(FROM, TO, [first, second, last], beside)


SCENARIOS = [
    Scenario("pod-refused-and-kept", Stage.ROLLING, "a quota that takes no pod, a finalizer that lets none go",
             refused_and_kept)]
