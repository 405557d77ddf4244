"""Plays episodes as scenarios of the real stack."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from fixture import OperatorStandIn, build
from fixture.chart import build_chart
from fixture.cluster import OpenBaoCluster
from fixture.key_holder import KeyHolder
from fixture.outages import VOLUMES
from fixture.waiting import until
from scenarios import process
from scenarios.base import NAME, NAMESPACE, Scenario, check, image_of
from stack.errors import NotAvailable
from stack.scenarios_run import Context

from . import actions, checks, commands, ledger, responder
from .episode import NEW, OLD, OUTCOMES, PATCH, Episode, Setup, parse
from .world import World

# The lanes are child processes, which inherit this variable.
_REQUEST = "BAOCTL_REAL_EPISODES"
_GROUP = 14


def request(episodes: Sequence[Episode], minutes: int, shortens: bool) -> None:
    """Make `scenarios` return these episodes. None begins after `minutes`."""
    texts = {it.name: it.as_json() for it in episodes}
    os.environ[_REQUEST] = json.dumps({"episodes": texts, "end": time.time() + 60 * minutes, "shortens": shortens})


def scenarios() -> list[Scenario]:
    """Return the requested episodes."""
    wanted = json.loads(os.environ.get(_REQUEST, '{"episodes": {}}'))
    episodes = [parse(name, text) for name, text in wanted["episodes"].items()]
    return [
        Scenario(it.name, _GROUP, _summary(it), partial(_scenario, it, wanted["end"], wanted["shortens"]))
        for it in episodes
    ]


def _summary(episode: Episode) -> str:
    return f"{episode.setup.platform} of {episode.setup.replicas}: {', '.join(it['do'] for it in episode.actions)}"


def _scenario(episode: Episode, end: float, shortens: bool, ctx: Context) -> dict[str, Any]:
    if time.time() > end:
        raise NotAvailable("the time for exploring is over")
    file = ctx.workdir / "episode.json"
    file.write_text(episode.as_json())
    entry, harms = _play(ctx, episode)
    if not harms:
        is_expected = OUTCOMES.index(entry["outcome"]) <= OUTCOMES.index(episode.outcome)
        check(is_expected, f"the episode ends as {entry['outcome']}, not as {episode.outcome}")
        return entry
    position = 0
    while shortens and position < len(episode.actions) and time.time() < end:
        shorter = episode.without(position)
        if _kinds(found := _play(ctx, shorter)[1]) >= _kinds(harms):
            episode, harms = shorter, found
            file.write_text(episode.as_json())
        else:
            position += 1
    raise AssertionError(f"{'; '.join(harms)}\n{episode.as_json()}To replay it: tests/real/run --replay {file}")


def _kinds(harms: list[str]) -> set[str]:
    return {it.partition(":")[0] for it in harms}


def _build(ctx: Context, setup: Setup) -> OpenBaoCluster:
    ctx.stack.ensure_images(*map(image_of, (OLD, PATCH, NEW)))
    if setup.platform == "operator":
        cluster: OpenBaoCluster = build(ctx.stack, name=NAME, namespace=NAMESPACE, version=OLD)
        return cluster
    return build_chart(
        ctx.stack,
        NAME,
        NAMESPACE,
        OLD,
        standalone=setup.platform == "standalone",
        replicas=setup.replicas,
        shamir=setup.shamir,
        tls=setup.tls,
        update_strategy=setup.update_strategy,
        policy=setup.pod_management,
        retry_join=(0, 1, 2) if setup.retry_join else (),
        http_readiness=True,
    )


@contextlib.contextmanager
def _world(ctx: Context, setup: Setup) -> Iterator[World]:
    with contextlib.ExitStack() as stack:
        cluster = _build(ctx, setup)
        stack.callback(_remove, cluster)
        world = World(ctx, setup, cluster)
        stack.callback(shutil.rmtree, world.volume_backups, ignore_errors=True)
        stack.callback(_undo_faults, world)
        stack.callback(process.end_all)
        if setup.shamir:
            stack.enter_context(KeyHolder(cluster, after=1))
        if not world.is_chart:
            stack.enter_context(OperatorStandIn(cluster))
        cluster.admin("POST", f"sys/mounts/{ledger.MOUNT}", ledger.ENGINE)
        stack.enter_context(world.ledger)
        until(lambda: world.ledger.acknowledged() > 15, 60, "the first writes")
        # The margin lets every server apply the earlier changes before its volume is copied.
        world.backed_up_at = time.monotonic()
        time.sleep(1)
        if setup.platform != "standalone":
            world.snapshot.unlink(missing_ok=True)
            commands.start(world, "snapshot", "save", *commands.target(world), str(world.snapshot)).finish()
            world.saved_at = time.monotonic()
            world.back_up_volumes()
        yield world


def _remove(cluster: OpenBaoCluster) -> None:
    cluster.delete()
    for volume in cluster.api.get(VOLUMES)["items"]:
        cluster.api.delete(f"{VOLUMES}/{volume['metadata']['name']}")


def _undo_faults(world: World) -> None:
    for fault in reversed(list(world.faults)):
        world.undo(fault)


def _respond(world: World) -> responder.Response:
    with checks.keeping_volumes(world, "a printed command"):
        response = responder.respond(world)
    world.say(f"the response ends: {response.outcome}, after {len(response.commands)} commands")
    checks.check_data(world)
    return response


def _ordinary_work(world: World) -> None:
    """Lost things return, the user applies their values again, and each pod restarts."""
    _undo_faults(world)
    if world.is_chart:
        with world.if_possible():
            actions.apply_values(world)
    for ordinal in reversed(range(world.cluster.shape.replicas)):
        # `status --check` has failed for a claim that is being deleted, so its user restarts nothing.
        if not checks.is_healthy(world, 60) or world.doomed_claims():
            return
        with world.if_possible(), checks.keeping_volumes(world, "a restart"):
            actions.delete_pods(world, [ordinal])


def _play(ctx: Context, episode: Episode) -> tuple[dict[str, Any], list[str]]:
    with _world(ctx, episode.setup) as world:
        responses = []
        for action in (*episode.actions, {"do": "respond"}):
            world.say(json.dumps(action))
            if action["do"] == "respond":
                responses.append(_respond(world))
            else:
                with world.if_possible():
                    actions.perform(world, action)
                time.sleep(3)
            if world.harms:
                return {}, world.harms
        world.say("ordinary work")
        _ordinary_work(world)
        responses.append(last := _respond(world))
        # Showing a cause does not help if the cluster is still broken after that cause is gone.
        responses[-1] = replace(last, has_seen_cause=last.has_seen_cause and last.is_healthy)
        entry = {
            "outcome": max((it.outcome for it in responses), key=OUTCOMES.index),
            "replicas": episode.setup.replicas,
            "acknowledged": world.ledger.acknowledged(),
            "verified": len(world.ledger.expected()),
        }
        return entry, world.harms
