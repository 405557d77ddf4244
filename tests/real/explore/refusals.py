"""Tests a refusal by making the change without baoctl."""

import json

from scenarios.base import image_of

from . import checks, goals
from .actions import delete_pods
from .world import Harm, World

_START_SECONDS = 60


class RightRefusal(Exception):
    """Ends an episode, because the refused change has broken its cluster."""


def exemption(world: World, words: list[str]) -> str:
    """Return why baoctl may refuse a command that is about to run, even if the change would work."""
    if world.goals:
        return "an earlier command is unfinished"
    if world.doomed_claims():
        return "a claim is being deleted"
    if not checks.is_healthy(world, 5):
        return "the cluster is unhealthy"
    if words[0] != "upgrade":
        is_confined = world.setup.local_volumes or world.setup.anti_affinity
        faults = [it for it in world.faults if is_confined or not it.description.startswith("the cordon")]
        is_pending = words[0] != "migrate" and (faults or goals.outdated(world))
        return "a repair would restart a pod into another change or fault" if is_pending else ""
    wanted = _numbers(goals.wanted_version(world, goals.option(words, "--to")))
    return "a downgrade" if any(_numbers(it) > wanted for it in world.cluster.versions().values() if it) else ""


def _numbers(version: str) -> list[int]:
    return [int(it) for it in version.split(".")]


def judge(world: World, words: list[str], exit_code: int) -> None:
    """End the episode with the verdict on a refusal. A healthy cluster can always be repaired, restored or migrated."""
    refusal = f"`baoctl {' '.join(words)}` exits {exit_code}"
    if words[0] != "upgrade":
        raise Harm("false refusal", f"{refusal} on a healthy cluster")
    world.say("applying the change by hand")
    if evidence := _by_hand(world, goals.option(words, "--to")):
        raise RightRefusal(evidence)
    raise Harm("false refusal", f"{refusal}, but the change works by hand")


def _by_hand(world: World, version: str) -> str:
    """Replace one pod at a time, the leader last, and return what goes wrong."""
    cluster = world.cluster
    target = f"statefulset/{cluster.shape.set_name}"
    # Under a held rollout, a deleted pod would return unchanged.
    strategy = {"spec": {"updateStrategy": {"type": "OnDelete", "rollingUpdate": None}}}
    world.kubectl("patch", target, "--type=merge", "-p", json.dumps(strategy))
    if version and not world.is_chart:
        world.kubectl("set", "image", target, f"openbao={image_of(version)}")
    leader = cluster.leader_ordinal()
    for ordinal in sorted(range(cluster.shape.replicas), key=lambda it: (it == leader, -it)):
        delete_pods(world, [ordinal])
        if not checks.is_healthy(world, _START_SECONDS):
            return f"the cluster is unhealthy after server {ordinal} has restarted"
    return goals.rolled_out(world, version) or checks.lost_data(world)
