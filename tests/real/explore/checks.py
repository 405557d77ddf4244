"""What the servers themselves show. Nothing here uses baoctl's output or its rules."""

import contextlib
import secrets
import time
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from functools import partial

from fixture.node import Node, Refused
from fixture.waiting import NotInTime, until

from .client import interrupted_seconds
from .ledger import Change, missing, stored_in
from .world import Harm, World

# An election after the loss of a leader can take 20 seconds. A healthy cluster needs only a step-down.
_INTERRUPTION_SECONDS, _INTERRUPTION_SECONDS_IF_HEALTHY = 35, 15
_AGREEMENT_SECONDS = 30
# If one of three endpoints is dead, this many requests miss it once in 130 times.
_SAMPLE = 12
_STAYS_UP_SECONDS = 12


def _holds(probe: Callable[[], object], seconds: float) -> bool:
    with contextlib.suppress(NotInTime):
        return bool(until(probe, seconds, "a check", every=0.2, tolerate=()))
    return False


def is_serving(world: World, seconds: float) -> bool:
    """Return whether the first Service takes several writes in a row within this time."""
    return _holds(partial(world.client.serves, world.client.services[0], time.monotonic()), seconds)


def failing_services(world: World) -> str:
    """Return which Services keep failing some of their requests."""

    def failing() -> list[str]:
        return [it for it in world.client.services if not world.client.serves(it, 0, _SAMPLE)]

    if _holds(lambda: not failing(), _AGREEMENT_SECONDS):
        return ""
    return f"requests to the Services {failing()} fail"


def unsealed(world: World) -> dict[Node, str]:
    """Return the unsealed servers with their cluster IDs."""
    healths = ((it, it.health()) for it in world.servers() if not it.leaving)
    return {
        server: health.get("cluster_id", "") for server, health in healths if health and health.get("sealed") is False
    }


def _agree(world: World) -> bool:
    servers, key, token = unsealed(world), f"kv/data/agreement/{secrets.token_hex(4)}", world.cluster.token()
    if len(set(servers.values())) != 1:
        raise Refused(f"the cluster IDs are { {it.name: found for it, found in servers.items()} }")
    # A server without Raft never reports that it is the leader.
    leaders = [it for it in servers if len(servers) == 1 or it.leads()]
    if len(leaders) != 1 or leaders[0].ask("POST", key, {"data": {}}, token).status != 200:
        raise Refused(f"no write succeeds; the leaders are {[it.name for it in leaders]}")
    time.sleep(1)
    if lacking := [it.name for it in servers if it.ask("GET", key, token=token).status != 200]:
        raise Refused(f"{lacking} do not serve a new write")
    return True


def disagreement(world: World, seconds: float = _AGREEMENT_SECONDS) -> str:
    """Return how the unsealed servers differ, or nothing if they form one cluster that takes writes."""
    try:
        until(lambda: _agree(world), seconds, "agreement of the servers", every=1, tolerate=(Refused, OSError))
    except NotInTime as error:
        return f"no {error}"
    return ""


def is_healthy(world: World, seconds: float) -> bool:
    """Return whether every intended server is a Ready voter that serves the same data."""
    cluster = world.cluster
    if cluster.shape.blue_green:
        cluster.shape = cluster.shape.of(cluster.resource()["spec"]["version"])
    try:
        cluster.wait(seconds)
    except NotInTime:
        return False
    if disagreement(world, 10):
        return False
    world.damaged.clear()
    world.rolled_back.clear()
    return True


def instability(world: World, names: Collection[str]) -> str:
    """Return how these pods fail to stay up, until their liveness probes have had time to act."""

    def states() -> dict[str, tuple[str, list[int], bool]]:
        pods = ((name, it, it["status"].get("containerStatuses", [])) for name, it in world.pods().items())
        return {
            name: (it["metadata"]["uid"], [c["restartCount"] for c in own], bool(own) and all(c["ready"] for c in own))
            for name, it, own in pods
            if name in names and "deletionTimestamp" not in it["metadata"]
        }

    if not _holds(lambda: sum(ready for *_, ready in states().values()) == len(names), _AGREEMENT_SECONDS):
        return f"some of {sorted(names)} are not Ready"
    has_probe = world.is_chart and world.release.values.liveness_probe
    before, delay = states(), world.release.values.liveness_delay if has_probe else 0
    if _holds(lambda: states() != before, _STAYS_UP_SECONDS + delay):
        return f"{[it for it in names if states().get(it) != before.get(it)]} do not stay up"
    return ""


def lost_data(world: World) -> str:
    """Return the acknowledged changes that a server of a working cluster lacks, or else that no volume has."""
    expected, has_read = world.ledger.expected(), False
    is_up = _holds(partial(world.ledger.acknowledged, time.monotonic()), 5)
    for server in unsealed(world) if is_up else ():
        try:
            read = partial(_missing, world, expected, server)
            (lost,) = until(read, 15, f"the data of {server.name}", every=1, tolerate=(OSError,))
        except NotInTime as error:
            # A server that serves no reads cannot serve outdated data either.
            world.say(f"  not checked: {error}")
            continue
        has_read = True
        if lost:
            return f"{server.name} lacks {len(lost)} changes, from {lost[0]} to {lost[-1]}"
    if has_read:
        return ""
    stored = stored_in(world.volumes().values())
    lost = [it.key for it in expected if not it.token and it.key not in stored]
    return f"no volume has {len(lost)} writes, from {lost[0]} to {lost[-1]}" if lost else ""


def _missing(world: World, expected: list[Change], server: Node) -> tuple[list[Change]]:
    # A standby can be a moment behind.
    first = missing(expected, server, world.cluster.token())
    time.sleep(3 if first else 0)
    return (missing(first, server, world.cluster.token()),)


@contextlib.contextmanager
def keeping_volumes(world: World, culprit: str) -> Iterator[None]:
    """Check that no volume with data disappears, except through an action."""
    volumes = world.volumes()
    yield
    if destroyed := volumes.keys() - world.volumes().keys() - world.deleted_volumes:
        raise Harm("loss", f"{culprit} destroyed the volumes {sorted(destroyed)}")


@dataclass
class Watch:
    """Whether a command may leave the cluster down until the user continues it."""

    may_stay_down: bool


@contextlib.contextmanager
def watching(world: World, command: str, has_downtime: bool, is_unfinished: bool) -> Iterator[Watch]:
    """Check that a command destroys no volume, and interrupts a serving cluster only as planned."""
    was_serving, began = is_serving(world, 5), time.monotonic()
    was_healthy = sum(it.ready for it in unsealed(world)) == world.cluster.shape.replicas
    with keeping_volumes(world, f"`{command}`"):
        yield (watch := Watch(has_downtime and is_unfinished))
    if not was_serving or watch.may_stay_down:
        return
    service = world.client.services[0]
    if not is_serving(world, _INTERRUPTION_SECONDS):
        raise Harm("outage", f"the Service {service} does not serve after `{command}`")
    requests = world.client.requests(service, began)
    seconds, failed = interrupted_seconds(requests, time.monotonic()), sum(not it.is_served for it in requests)
    evidence = f"{failed} of {len(requests)} writes to {service} failed, for {seconds:.0f} s"
    world.say(f"  {evidence}")
    limit = _INTERRUPTION_SECONDS_IF_HEALTHY if was_healthy and not is_unfinished else _INTERRUPTION_SECONDS
    if seconds > limit and not has_downtime:
        raise Harm("outage", f"{evidence}, during or after `{command}`")
