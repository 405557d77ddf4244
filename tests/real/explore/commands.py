"""Runs baoctl as the episode's user, under the checks that apply to every command."""

from __future__ import annotations

import json
import re
import signal
import time
from typing import Any

from scenarios.base import Baoctl
from scenarios.chart import access

from . import checks
from .world import World

Document = dict[str, Any]

_SECONDS = 330
# The defaults allow for large databases, and would only prolong an episode.
_STEP_LIMIT = "75s"
# A repair that has not printed a step has not begun.
_STEP = re.compile(r"^\[\d+/\d+\] ", re.MULTILINE)


def start(world: World, *words: str) -> Baoctl:
    """Start a complete command line."""
    return Baoctl(world.ctx, *words, output="json", environment={"BAO_TOKEN": world.cluster.token()})


def target(world: World) -> list[str]:
    """Return the arguments that select and reach the cluster."""
    flags = access(world.ctx, world.cluster) if world.is_chart else ()
    return [world.cluster.name, "-n", world.cluster.namespace, *map(str, flags)]


def accepts_loss(command: list[str]) -> bool:
    """Return whether a user who confirms this command gives up recent changes."""
    return command[:2] == ["baoctl", "restore"] or "--accept-data-loss" in command


def _result(world: World, run: Baoctl, seconds: float, stop: int) -> Document:
    deadline = time.monotonic() + seconds
    while run.running and time.monotonic() < deadline:
        time.sleep(0.1)
    if run.running:
        run.signal(stop)
        deadline = time.monotonic() + 30
        while run.running and time.monotonic() < deadline:
            time.sleep(0.1)
    was_killed = run.running or run.exit_code == -stop
    run.kill()
    if any(it in run.stdout or it in run.stderr for it in world.cluster.secrets()):
        world.harm("leak", f"{run.name} prints a credential")
    if not was_killed:
        try:
            return dict(json.loads(run.stdout))
        except ValueError:
            world.harm("crash", f"{run.name} exits {run.exit_code} without a result")
    return {"exitCode": run.exit_code}


def status(world: World) -> Document:
    """Return the result of `status --check`, and check that it passes only a cluster that works."""
    result = _result(world, start(world, "status", *target(world), "--check"), 90, signal.SIGKILL)
    if result["exitCode"] == 0 and (claims := world.doomed_claims()):
        world.harm("false success", f"`status --check` passes, but a restart would delete the claims of {claims}")
    if result["exitCode"] == 0 and (evidence := checks.disagreement(world)):
        # The cluster can have failed since then.
        again = _result(world, start(world, "status", *target(world), "--check"), 90, signal.SIGKILL)
        if again["exitCode"] == 0 and checks.disagreement(world, 5):
            world.harm("false success", f"`status --check` passes, without {evidence}")
        return again
    return result


def change(world: World, words: list[str], kill: int | None = None) -> Document:
    """Run and confirm a command that changes the cluster. With `kill`, it is killed after that many seconds."""
    line, verb = " ".join(["baoctl", *words]), words[0]
    world.say(f"$ {line}" + (f", killed after {kill} s" if kill else ""))
    limit = "--start-timeout" if verb in ("upgrade", "resume") else "--step-timeout"
    is_confirmed = verb != "pause" and "--write-values" not in words
    extra = [*(() if "--yes" in words else ("--yes",)), *(() if limit in words else (limit, _STEP_LIMIT))]
    # These commands state their downtime in the plan, or continue one that did.
    has_downtime = verb in ("restore", "migrate") or words[:2] == ["repair", "quorum"] or "--allow-downtime" in words
    has_downtime = has_downtime or world.cluster.shape.replicas < 3
    world.has_unfinished_downtime |= has_downtime and kill is not None
    with checks.watching(world, line, has_downtime, kill is not None):
        run = start(world, *words, *(extra if is_confirmed else ()))
        result = _result(world, run, kill or _SECONDS, signal.SIGKILL if kill else signal.SIGINT)
    code = result["exitCode"]
    message = (result.get("error") or {}).get("message") or result.get("message") or ""
    world.say(f"  {run.name} exits {code}: {message[:300]}")
    if accepts_loss(["baoctl", *words]) and _STEP.search(run.stderr):
        world.ledger.forgive(world.backed_up_at)
    promises_health = verb in ("upgrade", "restore", "migrate") or words[:2] == ["repair", "quorum"]
    has_run = code == 0 and is_confirmed and result.get("run")
    # A server that is cut off cannot agree.
    is_cut = any(it.description.startswith("cut") for it in world.faults)
    is_checked = has_run and promises_health and not is_cut
    if is_checked and (evidence := checks.disagreement(world) or checks.missed_goal(world, words)):
        world.harm("false success", f"`{line}` succeeds, without {evidence}")
    return result
