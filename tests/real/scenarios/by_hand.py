"""Owns the same upgrades by hand: what baoctl's one move of the leader is held against as well.

A step-down onto servers that have just started, and of another version, stops writes for longer
than one in a cluster at rest (641 to 746 ms, and 583 to 667 ms), whoever asks for it.
"""

from functools import partial

from .base import Scenario, Stage, built, check, entry, image_of
from .beside import Beside
from .rolling import PAIRS


def upgraded(cluster, to):
    """Replace every pod, the leader last; returns how long its step-down stopped writes, in ms."""
    server, *others = cluster.object("statefulsets", cluster.name)["spec"]["template"]["spec"]["containers"]
    cluster.patch("statefulsets", cluster.name, {"spec": {
        "updateStrategy": {"type": "OnDelete", "rollingUpdate": None},
        "template": {"spec": {"containers": [{**server, "image": image_of(to)}, *others]}}}})
    leader = cluster.leader_ordinal()
    # The operator would take the image back.
    with Beside(cluster, operator=False) as beside:
        for ordinal in reversed(range(cluster.shape.replicas)):
            if ordinal != leader:
                cluster.delete_pod(ordinal)
                cluster.wait()
        cluster.step_down()
        cluster.settle()
        cluster.delete_pod(leader)
        cluster.wait()
    check(set(cluster.versions().values()) == {to}, f"the servers say {cluster.versions()}")
    check(not (problems := beside.problems()), "; ".join(problems))
    return beside.gap_at_moves()


def by_hand(ctx, leader):
    """Both pairs, one after the other, as the measured upgrades do them."""
    versions = [to for _, to in PAIRS]
    cluster, _ = built(ctx, PAIRS[0][0], versions, leader=leader)
    gaps = [upgraded(cluster, to) for to in versions]
    ctx.say(f"  the step-downs stop writes for {gaps} ms")
    return entry(PAIRS[0][0], versions[-1], leader_ordinal=leader, by_hand_gap_ms=gaps)


SCENARIOS = [Scenario("by-hand-leader-1", Stage.BENCH, "the same upgrades by hand, to compare with",
                      partial(by_hand, leader=1), alone=True)]
