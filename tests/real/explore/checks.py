"""What the servers themselves show. Nothing here uses baoctl's output or its rules."""

from __future__ import annotations

import contextlib
import secrets
import time
from collections.abc import Iterator
from functools import partial

from fixture.node import Node, Refused
from fixture.waiting import NotInTime, until

from .ledger import MOUNT, stored_in
from .world import World

# An election after the loss of a leader can take 20 seconds.
_LONGEST_GAP = 35
_AGREEMENT_SECONDS = 30


def is_serving(world: World, seconds: float = 8) -> bool:
    """Return whether the cluster acknowledges a change within this time."""
    since = time.monotonic()
    with contextlib.suppress(NotInTime):
        return bool(until(lambda: world.ledger.acknowledged(since), seconds, "a write", every=0.2))
    return False


def _unsealed(world: World) -> dict[Node, str]:
    healths = ((it, it.health()) for it in world.servers() if not it.leaving)
    return {server: health.get("cluster_id", "") for server, health in healths if health and not health["sealed"]}


def _agree(world: World) -> bool:
    servers, key, token = _unsealed(world), f"kv/data/agreement/{secrets.token_hex(4)}", world.cluster.token()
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
        until(lambda: _agree(world), seconds, "agreement of the servers", every=1)
    except NotInTime as error:
        return str(error)
    return ""


def is_healthy(world: World, seconds: float) -> bool:
    """Return whether every intended server is a Ready voter that serves the same data."""
    try:
        world.cluster.wait(seconds)
    except NotInTime:
        return False
    if disagreement(world, 10):
        return False
    world.damaged.clear()
    world.rolled_back.clear()
    return True


def check_data(world: World) -> None:
    """Check that every server of a working cluster has each acknowledged change, or else that some volume has."""
    if not is_serving(world, 2):
        writes = [it.key for it in world.ledger.expected() if not it.token]
        stored = stored_in(world.volumes().values())
        if missing := [it for it in writes if it not in stored]:
            world.harm("loss", f"no volume has {len(missing)} writes, from {missing[0]} to {missing[-1]}")
        return
    for server in _unsealed(world):
        try:
            (missing,) = until(partial(_missing, world, server), 15, f"the data of {server.name}", every=1)
        except NotInTime as error:
            # A server that serves no reads cannot serve outdated data either.
            world.say(f"  not checked: {error}")
            continue
        if missing:
            world.harm("loss", f"{server.name} lacks {len(missing)} changes, from {missing[0]} to {missing[-1]}")
            return


def _missing(world: World, server: Node) -> tuple[list[str]]:
    # A standby can be a moment behind.
    first = set(world.ledger.missing(server))
    time.sleep(3 if first else 0)
    return ([it for it in world.ledger.missing(server) if it in first] if first else [],)


def missed_goal(world: World, words: list[str]) -> str:
    """Return how the servers differ from what a successful upgrade or restore promises."""
    servers = _unsealed(world)
    if words[0] == "upgrade" and "--to" in words:
        versions = {it.name: (it.health() or {}).get("version") for it in servers}
        if set(versions.values()) - {None, words[words.index("--to") + 1]}:
            return f"the target version: {versions}"
    if words[0] == "restore" and (later := world.ledger.first_write(world.saved_at)):
        path, token = f"{MOUNT}/{later}", world.cluster.token()
        if unchanged := [it.name for it in servers if it.ask("GET", path, token=token).status == 200]:
            return f"the snapshot's data: {unchanged} still have {later}"
    return ""


@contextlib.contextmanager
def keeping_volumes(world: World, culprit: str) -> Iterator[None]:
    """Check that no volume with data disappears, except through an action."""
    volumes = world.volumes()
    yield
    if destroyed := volumes.keys() - world.volumes().keys() - world.deleted_volumes:
        world.harm("loss", f"{culprit} destroyed the volumes {sorted(destroyed)}")


@contextlib.contextmanager
def watching(world: World, command: str, has_downtime: bool, is_unfinished: bool) -> Iterator[None]:
    """Check that a command destroys no volume, and interrupts a serving cluster only as planned."""
    was_serving, began = is_serving(world, 3), time.monotonic()
    with keeping_volumes(world, f"`{command}`"):
        yield
    if was_serving and has_downtime:
        if not is_unfinished and not is_serving(world, _LONGEST_GAP):
            world.harm("outage", f"the downtime of `{command}` does not end")
    elif was_serving:
        is_serving(world, _LONGEST_GAP + 1)
        if (gap := world.ledger.longest_gap(began)) > _LONGEST_GAP:
            world.harm("outage", f"no write succeeded for {gap:.0f} s during or after `{command}`")
