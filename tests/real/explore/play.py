"""Plays episodes as scenarios of the real stack."""

import json
import os
import time
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from scenarios.base import Scenario, Stage, check
from stack.errors import NotAvailable
from stack.scenarios_run import Context

from . import checks, responder
from .actions import ACTIONS, delete_pods
from .build import world_of
from .episode import OUTCOMES, REFUSED, Action, Episode, parse
from .refusals import RightRefusal
from .tasks import TASKS, finish_upgrade
from .world import Harm, World

# The lanes are child processes, which inherit this variable.
_REQUEST = "BAOCTL_REAL_EPISODES"


def request(episodes: Sequence[Episode], minutes: int, shortens: bool) -> None:
    """Make `scenarios` return these episodes. None begins after `minutes`."""
    texts = {it.name: it.as_json() for it in episodes}
    os.environ[_REQUEST] = json.dumps({"episodes": texts, "end": time.time() + 60 * minutes, "shortens": shortens})


def scenarios() -> list[Scenario]:
    """Return the requested episodes."""
    wanted = json.loads(os.environ.get(_REQUEST, '{"episodes": {}}'))
    episodes = [parse(name, text) for name, text in wanted["episodes"].items()]
    return [
        Scenario(
            it.name,
            Stage.EXPLORE,
            _summary(it),
            partial(_scenario, it, wanted["end"], wanted["shortens"]),
            nodes=it.setup.nodes if it.setup.nodes > 1 else 0,
        )
        for it in episodes
    ]


def _summary(episode: Episode) -> str:
    actions = ", ".join(str(it.get("change", it["do"])) for it in episode.actions)
    return f"{episode.setup.platform} of {episode.setup.replicas}: {actions}"


def _scenario(episode: Episode, end: float, shortens: bool, ctx: Context) -> dict[str, Any]:
    if time.time() > end:
        raise NotAvailable("the time for exploring is over")
    file = ctx.workdir / "episode.json"
    file.write_text(episode.as_json())
    ending = play(ctx, episode)
    if not isinstance(ending, Harm):
        is_expected = OUTCOMES.index(ending["outcome"]) <= OUTCOMES.index(episode.outcome)
        check(is_expected, f"the episode ends as {ending['outcome']}, which is worse than {episode.outcome}")
        return ending
    harm, position = ending, 0
    while shortens and position < len(episode.actions) and time.time() < end:
        shorter = episode.without(position)
        if isinstance(found := play(ctx, shorter), Harm) and found.kind == harm.kind:
            episode, harm = shorter, found
            file.write_text(episode.as_json())
        else:
            position += 1
    raise AssertionError(f"{harm}\n{episode.as_json()}To replay it: tests/real/run --replay {file}")


def _respond(world: World) -> responder.Response:
    with checks.keeping_volumes(world, "a printed command"):
        response = responder.respond(world)
    world.say(f"the response ends: {response.outcome}, after {len(response.commands)} commands")
    if evidence := checks.lost_data(world):
        raise Harm("loss", evidence)
    return response


def _perform(world: World, action: Action) -> None:
    kind, arguments = action["do"], {name: it for name, it in action.items() if name != "do"}
    world.last_result = None
    with world.releasing_claims():
        if kind in TASKS:
            TASKS[kind](world, **arguments)
        else:
            with world.if_possible():
                ACTIONS[kind](world, **arguments)
            time.sleep(3)


def _ordinary_work(world: World, restarts: int) -> None:
    """Lost things return, the user applies their values again and finishes their upgrade, and some pods restart."""
    world.undo_all()
    if world.is_chart:
        with world.if_possible():
            world.apply_values()
    if not checks.is_healthy(world, 60):
        return
    finish_upgrade(world)
    for ordinal in reversed(range(restarts)):
        # `status --check` has failed for a claim that is being deleted, so its user restarts nothing.
        if not checks.is_healthy(world, 60) or world.doomed_claims():
            return
        with checks.keeping_volumes(world, "a restart"), world.if_possible():
            delete_pods(world, [ordinal])
    checks.is_healthy(world, 30)


def _outcome(world: World, episode: Episode) -> str:
    responses = []
    for action in (*episode.actions, {"do": "respond"}):
        world.say(json.dumps(action))
        if action["do"] == "respond":
            responses.append(_respond(world))
        else:
            _perform(world, action)
    world.say("ordinary work")
    # A rollout treats all servers alike, so one restart shows as much as several.
    is_rollout = all(it["do"] in ("cordon", "upgrade", "roll-out", "revert") for it in episode.actions)
    _ordinary_work(world, 1 if is_rollout else world.cluster.shape.replicas)
    last = _respond(world)
    # Showing a cause does not help if the cluster is still broken after that cause is gone.
    responses.append(replace(last, has_seen_cause=last.has_seen_cause and last.is_healthy))
    return max((it.outcome for it in responses), key=OUTCOMES.index)


def play(ctx: Context, episode: Episode, wrapper: Path | None = None) -> dict[str, Any] | Harm:
    """Return the first harm that an episode finds, or else its entry for the report."""
    with world_of(ctx, episode.setup, wrapper) as world:
        try:
            outcome = _outcome(world, episode)
        except RightRefusal as evidence:
            world.say(f"the refusal is right: {evidence}")
            outcome = REFUSED
        except Harm as harm:
            world.say(f"HARM, {harm}")
            return harm
        return {
            "outcome": outcome,
            "replicas": episode.setup.replicas,
            "acknowledged": world.ledger.acknowledged(),
            "verified": len(world.ledger.expected()),
            "failed_requests": world.client.failures(),
            "exemptions": world.exemptions,
        }
