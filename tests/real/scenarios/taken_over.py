"""Owns the operator's own upgrade, stuck at its last pod, finished by baoctl."""

from contextlib import contextmanager
from threading import Thread

from fixture import names, stuck
from fixture.waiting import until

from . import allowed
from .base import Before, Scenario, Stage, at_rest, built, check, consent, entry, resume, watched
from .events import on, started
from .locked import locked, marks

FROM, TO = "2.6.2", "2.7.2"


def stuck_cluster(ctx):
    """A cluster whose operator could not finish, and how it was before that began."""
    cluster, _ = built(ctx, FROM, TO)
    before = Before(cluster)
    ctx.say("  making the operator's upgrade stick")
    stuck.make(cluster, TO)
    return cluster, before


def take_over(ctx):
    """Refused without --take-over; with it finished in one command, and nothing is left behind."""
    cluster, before = stuck_cluster(ctx)
    stood = Before(cluster)
    refused = resume(ctx).finish(expect=3)
    check("--take-over" in refused.result["error"]["hint"], refused.result["error"])
    now = Before(cluster)
    check((now.resting, now.uids) == (stood.resting, stood.uids), "something was changed")
    return _finished(ctx, cluster, before)


def take_over_cr_only(ctx):
    """Under the lock, as somebody who may not be the operator: it releases its last pod itself."""
    cluster, before = stuck_cluster(ctx)
    with locked(cluster, "before0.4"), _operator_goes_on(cluster):
        told = _finished(ctx, cluster, before, "--cr-only", released_by="clearFailure")
    check(not (left := marks(cluster)), f"left behind: {left}")
    return told


@contextmanager
def _operator_goes_on(cluster):
    """What the operator did in 1 to 2 s once neither its failure nor its deadline held it."""
    operator = cluster.api.acting_as(names.OPERATOR_USER, names.OPERATOR_GROUPS)

    def release():
        until(lambda: "startedAt" not in cluster.resource()["status"]["upgrade"], 120,
              "the upgrade has no beginning")
        operator.merge(names.path("statefulsets", cluster.namespace, cluster.name),
                       {"spec": {"updateStrategy": {"rollingUpdate": {
                           "maxUnavailable": None, "partition": 0}}}}, names.PATCHES)

    releases = Thread(target=release, daemon=True)
    releases.start()
    yield
    releases.join()


def _finished(ctx, cluster, before, *flags, released_by="release"):
    stood = {node.name: node.uid for node in cluster.nodes()}
    with watched(ctx, cluster, TO, rests=False) as beside:
        operator = beside.operator
        until(lambda: operator.conflicts, 20, "the operator is refused, as it is when stuck")
        run = resume(ctx, "--take-over", *consent(TO), *flags).finish()
        # From here on it must be neither refused nor tempted to begin again.
        operator.conflicts.clear()
        operator.hazards.clear()
        allowed.owner(before, "kubectl-patch")
        # Finished Jobs of the operator's; it removes them itself after their hour.
        allowed.found_later(before, cluster)
        at_rest(ctx, before, TO)
    check(run.saw(on("runStarted")).body["from"] == FROM, "it began somewhere else")
    done_here = [event.pod for event in run.events if started(released_by)(event)]
    check(done_here == [f"{cluster.name}-0"], f"released were {done_here}")
    kept = {node.name for node in cluster.nodes() if stood[node.name] == node.uid}
    check(kept == {f"{cluster.name}-1", f"{cluster.name}-2"}, f"only {kept} were left alone")
    check(beside.leaders["leader_moves"] == 1, f"{beside.leaders['leader_moves']} leader moves")
    return entry(FROM, TO, [run], beside, leader_ordinal=0)


SCENARIOS = [
    Scenario("take-over", Stage.REAL, "an upgrade the operator left stuck, finished in one command", take_over),
    Scenario("take-over-cr-only", Stage.ROLLING, "the same with writes to the resource alone", take_over_cr_only)]
